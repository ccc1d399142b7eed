//go:build faketime

// This file stands in place of the runtime's own time_fake.go. Outside of a run with a seed, the
// runtime does what it always does. In one, it has a simulated clock, runs one goroutine at a time,
// and draws everything that is random from the seed.

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

const (
	// askNS passes whenever somebody asks for the time: many take it for a random number, and no
	// two of them should get the same.
	askNS = 1000
	// Nobody wakes up in time. On Linux, a program sleeps up to a millisecond too long, and
	// whatever has ended by then goes on together. One sleep in 600 takes up to four more. With
	// these numbers, servers that all have the same timeout part as often as on the real clock.
	oversleptNS = 1e6
	delayNS     = 4e6
	delayedOf   = 600
	// parkingNS is the most real time to wait for a thread. The watcher must not take that wait for
	// a run that stands still.
	parkingNS = blockedNS / 5
)

// faketime is the time in nanoseconds since 1970, or zero on the real clock.
var faketime int64

// seedinit begins this process's part in a run with a seed, if it is in one.
func seedinit() {
	if !joinWorld() {
		return
	}
	randomizeScheduler = true
	// A collector that works beside the program would do so at the machine's speed.
	debug.gcstoptheworld = 2
	// Encoding an RPC takes a deep stack, and growing one for each takes a tenth of a run.
	startingStackSize, debug.adaptivestackstart, debug.gcshrinkstackoff = 16<<10, 0, 1
	// The size of huge pages decides how long the scavenger works, and the sandbox hides it.
	physHugePageSize = 0
	// The system gives these bytes to seed the runtime with. It refuses them if all are zero.
	for i := range startupRand {
		startupRand[i] = byte(seeded()>>32) | 1
	}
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
	sim.random += 0x9e3779b97f4a7c15
	branchIfDue()
	z := sim.random * branchFactor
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

// isSeeded tells whether this process is in a run with a seed.
//
//go:linkname isSeeded os.runtime_isSeeded
func isSeeded() bool {
	return faketime != 0
}

// noteFileTime takes in that somebody reads when a file was changed, which is by the real clock.
//
//go:linkname noteFileTime os.runtime_noteFileTime
func noteFileTime() {
	if faketime == 0 {
		return
	}
	// The package net only looks whether /etc/hosts has changed.
	if _, file, _, _ := Caller(2); !stringslite.HasPrefix(file, "net/") {
		sim.doubt = fileTime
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
	if mp != nil || faketime == 0 {
		return mp
	}
	// The limit is a time, since one yield takes milliseconds on a busy machine.
	end := nanotime1() + parkingNS
	for mp == nil && isThreadAboutToPark() && nanotime1() < end {
		unlock(&sched.lock)
		osyield()
		lock(&sched.lock)
		mp = mget()
	}
	return mp
}

// isThreadAboutToPark tells whether a thread runs besides this one, though there is work for one
// only. A program with C, as one that loads plugins is, has an extra M that is no thread.
func isThreadAboutToPark() bool {
	threads := mcount() - int32(extraMLength.Load()+extraMInUse.Load())
	return threads-sched.nmidle-sched.nmidlelocked-sched.nmsys > 1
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
		countTowardsTurn(askNS)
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
