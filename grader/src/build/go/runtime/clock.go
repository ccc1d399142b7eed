//go:build faketime

// This file stands in place of the runtime's own time_fake.go. Without a seed in the environment
// the runtime does what it always does. With one, it has a clock of its own, runs one goroutine at
// a time, and draws everything that is random from the seed.

package runtime

import "unsafe"

const (
	// seedVariable gives the seed and the time limits in nanoseconds: 7,120000000000,120000000000
	seedVariable = "GRADER_SEED="
	// traceFile is the descriptor of the file that the trace goes to.
	traceFile = 4
	// firstInstant is when the clock begins, in nanoseconds since 1970: 2009-11-10 23:00 UTC.
	firstInstant = 1257894000000000000
	// mostSwitches may happen in one instant. After that each takes a moment, so that goroutines
	// that wait for a time by asking again and again see it come.
	mostSwitches = 100_000
	switchNS     = 1000
	// askNS passes whenever somebody asks for the time: many take it for a random number, and no
	// two of them should get the same.
	askNS = 1000
	// Nobody wakes up in time. On Linux, a program sleeps up to a millisecond too long, and
	// whatever has ended by then goes on together. One sleep in 600 takes up to four more. With
	// these numbers, servers that all have the same timeout part as often as on the real clock.
	oversleptNS = 1e6
	delayNS     = 4e6
	delayedOf   = 600
	// patienceNS is how long goroutines may compute, or be in a system call, before all of them
	// wait. After that the clock goes on with the time that is really spent.
	patienceNS = 200e6
	watchNS    = 10e6
	// locksPerTurn is after how many locks on average another goroutine gets its turn.
	locksPerTurn = 8
	// meanSlice is after how many allocated bytes on average another goroutine gets its turn.
	meanSlice = 8 << 10
)

// faketime is the time in nanoseconds since 1970, or zero on the real clock.
var faketime int64

// run is what the runtime knows of a run with a seed.
var run struct {
	random   uint64
	limit    int64 // Of faketime.
	cpuLimit int64
	trace    *runTrace
	// jumps counts how often all goroutines waited, so that the clock went on.
	jumps uint64
	// instant is the time of the last switch, and begun the number of the first switch in it.
	instant int64
	begun   uint64
}

// A runTrace is what the judge reads when the process has ended, however it did.
type runTrace struct {
	hash     uint64 // Of the order in which goroutines ran, and when.
	switches uint64
	elapsed  int64 // Nanoseconds on the clock.
	// forced tells whether the machine's own time has decided something, so that the seed does not
	// fix the run.
	forced uint64
	// isOver says which limit has ended the run, if one has.
	isOver uint64
	// busy is the part of elapsed that passed only because somebody computed.
	busy int64
}

const (
	timeIsOver      = 1
	processorIsOver = 2
)

// seedinit begins a run with a seed, if the environment gives one.
func seedinit() {
	numbers, ok := seedVariables()
	if !ok {
		return
	}
	page, err := mmap(nil, physPageSize, _PROT_READ|_PROT_WRITE, 1 /* MAP_SHARED */, traceFile, 0)
	if err != 0 {
		throw("the trace cannot be written")
	}
	closefd(traceFile)
	run.trace = (*runTrace)(page)
	run.random = numbers[0]
	run.random = seeded() // Neighbours would draw nearly the same.
	run.limit = firstInstant + int64(numbers[1])
	run.cpuLimit = int64(numbers[2])
	faketime = firstInstant
	randomizeScheduler = true
	// A collector that works beside the program would do so at the machine's speed.
	debug.gcstoptheworld = 2
	// The system gives these bytes to seed the runtime with. It refuses them if all are zero.
	for i := range startupRand {
		startupRand[i] = byte(seeded()>>32) | 1
	}
}

// seedVariables reads the numbers from the environment, which has not been taken in yet.
func seedVariables() (numbers [3]uint64, ok bool) {
	for i := argc + 1; argv_index(argv, i) != nil; i++ {
		p := argv_index(argv, i)
		text := unsafe.String(p, findnull(p))
		if len(text) < len(seedVariable) || text[:len(seedVariable)] != seedVariable {
			continue
		}
		at := 0
		for _, digit := range []byte(text[len(seedVariable):]) {
			if digit == ',' {
				at++
			} else {
				numbers[at] = numbers[at]*10 + uint64(digit-'0')
			}
		}
		return numbers, true
	}
	return numbers, false
}

// hasSeed tells whether a goroutine that asks draws from the seed. Threads without one must not:
// when they run is up to the machine.
//
//go:nosplit
func hasSeed() bool {
	return faketime != 0 && getg().m.p != 0
}

// seeded returns the next number that follows from the seed (splitmix64).
//
//go:nosplit
func seeded() uint64 {
	run.random += 0x9e3779b97f4a7c15
	z := run.random
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// unseeded returns a random number below n for what depends on the thread.
//
//go:nosplit
func unseeded(n uint32) uint32 {
	mp := getg().m
	mp.cheaprand += 0x9e3779b9
	z := uint32(mp.cheaprand)
	z = (z ^ z>>16) * 0x21f0aaad
	z = (z ^ z>>15) * 0x735a2d97
	return uint32(uint64(z^z>>15) * uint64(n) >> 32)
}

// fillSeeded does for crypto/rand what seeded does for the rest.
//
//go:linkname fillSeeded crypto/internal/sysrand.fillSeeded
func fillSeeded(b []byte) bool {
	if faketime == 0 {
		return false
	}
	for i := range b {
		b[i] = byte(seeded() >> 32)
	}
	return true
}

// noteSwitch takes in that gp runs now.
func noteSwitch(gp *g) {
	trace := run.trace
	trace.switches++
	trace.hash = (trace.hash ^ gp.goid ^ uint64(faketime)) * 1099511628211
	if faketime != run.instant {
		run.instant, run.begun = faketime, trace.switches
	} else if trace.switches-run.begun > mostSwitches {
		faketime += switchNS
		run.instant = faketime
	}
	trace.elapsed = faketime - firstInstant
}

// sliceEnds lets another goroutine run as soon as this one calls a function.
func sliceEnds(mp *m) {
	if gp := mp.curg; gp != nil {
		gp.preempt = true
		gp.stackguard0 = stackPreempt
	}
}

// mayTurn lets another goroutine run now and then, where this one is about to take a lock.
//
//go:linkname mayTurn sync.runtime_mayTurn
func mayTurn() {
	if hasSeed() && seeded()%locksPerTurn == 0 {
		goschedguarded()
	}
}

// late returns when a sleep or a timer ends that should end at when. A ticker keeps its period.
func late(when, period int64) int64 {
	isOurs := hasSeed() && period == 0 && getg().bubble == nil && when < maxWhen-delayNS
	if isOurs && seeded()%delayedOf == 0 {
		return when + int64(seeded()%delayNS)
	}
	return when
}

// freeThread returns a thread that has nothing to do, or nil if there is none. With a seed it waits
// for one that is about to have nothing to do. The caller holds the scheduler's lock.
func freeThread() *m {
	mp := mget()
	for try := 0; try < 20_000 && mp == nil && faketime != 0 && isThreadAboutToPark(); try++ {
		unlock(&sched.lock)
		osyield()
		lock(&sched.lock)
		mp = mget()
	}
	return mp
}

// isThreadAboutToPark tells whether a thread runs besides this one, though there is work for one
// only.
func isThreadAboutToPark() bool {
	return mcount()-sched.nmidle-sched.nmidlelocked-sched.nmsys > 1
}

// jump moves the clock to a moment after when, where somebody need not wait any more. The caller
// holds the scheduler's lock.
func jump(when int64) {
	faketime = max(faketime, when+int64(seeded()%oversleptNS))
	run.jumps++
	if faketime > run.limit {
		run.trace.elapsed = run.limit - firstInstant
		run.trace.isOver = timeIsOver
		unlock(&sched.lock)
		fatal("the time limit is over")
	}
}

// watch does the part of sysmon that is left with a seed: it ends what would never end, and notes
// that it did so.
//
//go:nowritebarrierrec
func watch() {
	lock(&sched.lock)
	sched.nmsys++
	checkdead()
	unlock(&sched.lock)

	var begun, last int64 // Processor time when all goroutines last waited, and a moment ago.
	var jumps uint64
	var call uint32
	var inCall int64
	for {
		usleep(watchNS / 1000)
		used := clockNS(2 /* CLOCK_PROCESS_CPUTIME_ID */)
		if pp := allp[0]; !isInCall(pp) || pp.syscalltick != call {
			call, inCall = pp.syscalltick, 0
		} else {
			inCall += watchNS
		}
		if run.jumps != jumps {
			jumps, begun = run.jumps, used
		}
		isComputing := used-begun > patienceNS
		if isComputing {
			faketime += used - last
			run.trace.busy += used - last
		}
		// After that, since the verdict depends on it: on a loaded machine much may have passed.
		endLate(used)
		if isComputing || inCall > patienceNS {
			run.trace.forced = 1
			retake(nanotime1())
		}
		last = used
	}
}

// endLate ends a run that never waits, once a limit is exceeded. The runtime then prints where all
// goroutines are.
func endLate(used int64) {
	switch {
	case run.trace.isOver != 0:
		return
	case used > run.cpuLimit:
		run.trace.isOver = processorIsOver
	case faketime > run.limit:
		run.trace.isOver = timeIsOver
	default:
		return
	}
	raiseproc(_SIGQUIT)
}

// clockNS returns the time on one of the system's clocks.
//
//go:nosplit
func clockNS(clock uintptr) int64 {
	number := uintptr(228)
	if GOARCH == "arm64" {
		number = 113
	}
	var now [2]int64
	systemCall(number, clock, uintptr(noescape(unsafe.Pointer(&now))), 0, 0, 0, 0)
	return now[0]*1e9 + now[1]
}

//go:linkname nanotime
//go:nosplit
func nanotime() int64 {
	if faketime == 0 {
		return nanotime1()
	}
	return faketime
}

//go:linkname time_now time.now
func time_now() (sec int64, nsec int32, mono int64) {
	if hasSeed() {
		faketime += askNS
	}
	now := faketime
	if now == 0 {
		now = clockNS(0 /* CLOCK_REALTIME */)
	}
	return now / 1e9, int32(now % 1e9), nanotime()
}

//go:nowritebarrierrec
func write(fd uintptr, p unsafe.Pointer, n int32) int32 {
	return write1(fd, p, n)
}
