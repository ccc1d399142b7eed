//go:build faketime

// The world of a run: the memory that all its processes share, and their turns. One process runs at
// a time. The clock jumps when none has anything to do, and no bytes wait in a socket or a pipe.

package runtime

import (
	"internal/runtime/atomic"
	"unsafe"
)

const (
	// givenFile is the descriptor at which the judge gives the world to the test's process. Others
	// inherit it at worldFile, and at pollFile an epoll instance that watches each one's own.
	givenFile = 4
	worldFile = 1022
	pollFile  = 1023
	// logFile is the standard error of the test's process, which the judge reads.
	logFile = 1020

	worldBytes = 32 << 10
	worldMagic = 0x646c726f7762616c // "labworld"

	mostProcesses = 256
	// quantumNS is how long a process computes before it polls, and lets others run.
	quantumNS = 500e3
	// handOverNS is the price of a switch between processes.
	handOverNS = 15e3
)

// A world begins with what the judge writes and reads: the fields up to busyFile are those of
// trace in the harness's trace.go.
type world struct {
	magic    uint64
	random   uint64
	start    int64 // Of the clock, in nanoseconds since 1970.
	limit    int64 // Of the clock.
	cpuLimit int64
	core     int64 // That all processes share, or -1.
	paces    uint64
	// programs are device and inode of the executables that have this runtime.
	programs [128][2]uint64
	// files mark the lab's sources, plus 1 for the course's. spares is 1 if the run spares those.
	files  [256]uint64
	spares uint64
	// These are the run's probe, on its clock: see probe.go.
	branchSeed                   uint64
	branchAt, watchFrom, watchTo int64

	hash     uint64 // Of the order in which goroutines ran, and when.
	switches uint64
	now      int64
	work     int64 // The part of the time that was charged for computing.
	cpu      int64 // The processor time that was really used.
	over     uint64
	// doubt says why a failure of this run may be the simulation's, if it may.
	doubt uint64
	// paused is the length of all pauses of clients, and pausedUntil the end of the last.
	paused, pausedUntil int64
	// progress is when a goroutine of the test last began to wait while another was busy. That one
	// has not waited from busySince to busyAt, when it was in a loop at this place.
	progress, busySince, busyAt, busyLine int64
	busyFile                              [256]byte

	// jumps counts how often the whole run was idle.
	jumps uint64
	// holder is the index of the process whose turn it is.
	holder uint32
	// alarm wakes the watcher.
	alarm     uint32
	started   int32
	used      int32 // Entries of processes that have ever been.
	processes [mostProcesses]process
}

// Why a run is over before its test is.
const (
	timeIsOver = 1 + iota
	processorIsOver
	allAsleep
	standsStill
	toolGoesOn
	toolStartsProgram
	notSimulated
)

// Reasons for doubt.
const (
	slowTool = 1 + iota
	fileTime
)

var (
	sim *world
	// self is this process. The test's own is the first.
	self *process
	// polled is when it last looked at its sockets.
	polled int64
)

// joinWorld tells whether this process is in a run with a seed, and if so waits for its first turn.
func joinWorld() bool {
	switch {
	case mapWorld(worldFile):
		joinAsChild()
	case mapWorld(givenFile):
		poller, _ := call(sysEpollCreate, 0, 0, 0, 0)
		moveFile(poller, pollFile)
		moveFile(givenFile, worldFile)
		call(sysDup, 2, logFile, 0, 0)
		if tape.wanted != nothing {
			moveFile(givenPipe, pipeFile)
		}
		if sim.core >= 0 && sim.core < 1024 {
			var cores [16]uint64
			cores[sim.core/64] = 1 << (sim.core % 64)
			call(sysSetAffinity, 0, unsafe.Sizeof(cores), address(&cores), 0)
		}
		sim.random = seeded() // Neighbours would draw nearly the same.
		sim.now, sim.used = sim.start, 1
		self = &sim.processes[0]
		*self = process{state: alive, pid: int32(getpid()), id: firstID, parent: 1}
	default:
		return false
	}
	faketime, self.hasRun = sim.now, true
	if !isRoot() {
		charge(startNS)
		noteProgram()
	}
	polled = faketime
	return true
}

// mapWorld maps the file with this descriptor, if it is a world.
func mapWorld(file int32) bool {
	var magic uint64
	if call(sysPread, uintptr(file), address(&magic), 8, 0); magic != worldMagic {
		return false
	}
	const bytes = worldBytes + unsafe.Sizeof(tapeMemory{})
	memory, err := mmap(nil, bytes, _PROT_READ|_PROT_WRITE, 1 /* MAP_SHARED */, file, 0)
	if err != 0 || unsafe.Sizeof(world{}) > worldBytes {
		throw("the world cannot be mapped")
	}
	sim, tape = (*world)(memory), (*tapeMemory)(add(memory, worldBytes))
	return true
}

func isRoot() bool {
	return self == &sim.processes[0]
}

// ownerOf finds the index of a process in an event. The field's type depends on the processor and
// on the version of Go.
func ownerOf(event *epollEvent) *byte {
	return (*byte)(unsafe.Pointer(&event.Data))
}

// sharePoller lets all processes see when this one's sockets and pipes are ready.
func sharePoller(poller int32) {
	event := epollEvent{Events: 1 /* EPOLLIN */}
	*ownerOf(&event) = byte(self.index())
	call(sysEpollCtl, pollFile, 1 /* EPOLL_CTL_ADD */, uintptr(poller), address(&event))
}

// tend is called before the scheduler looks for a goroutine. Without it, a process that always has
// one would never let others run.
func tend() {
	if faketime > sim.limit {
		endRun(timeIsOver)
	}
	if sim.cpu > sim.cpuLimit {
		endRun(processorIsOver)
	}
	if self.news != seenNews {
		spreadNews()
	}
	if faketime-polled > quantumNS {
		lookAround()
	}
	wakeSpins()
}

// lookAround lets other processes run, and polls the sockets.
func lookAround() {
	serveGlobalQueue()
	// Beside a busy loop, the process never becomes idle.
	if pendingTools > 0 && faketime-polled > busyNS && onlyComputes() {
		settleTools()
	}
	if pendingTools > 0 {
		return
	}
	if sim.used > 1 {
		if onlyComputes() {
			self.computesUntil = nextWake()
		}
		giveWay(faketime)
		self.computesUntil = 0
	}
	poll()
}

// idle is called when no goroutine can run. It returns when that may have changed.
func idle() {
	if pendingTools > 0 {
		settleTools()
	} else if sim.used > 1 || !netpollAnyWaiters() || !poll() {
		giveWay(nextWake())
		if self.hasInput {
			poll()
		}
	}
}

// poll readies the goroutines whose sockets and pipes are ready, and tells whether there are any.
func poll() bool {
	polled, self.hasInput = faketime, false
	if !netpollinited() || sim.used == 1 && !netpollAnyWaiters() {
		return false
	}
	ready, delta := netpoll(0)
	found := !ready.empty()
	injectglist(&ready)
	netpollAdjustWaiters(delta)
	return found
}

// giveWay lets other processes run, and returns at wake, or when something has come for this one.
func giveWay(wake int64) {
	self.wake, sim.now = wake, faketime
	handOn()
	awaitTurn()
	polled = faketime
	if sim.over != 0 {
		endRun(sim.over)
	}
}

// handOn gives the turn to a process that has something to do, and moves the clock until one has.
func handOn() {
	if sim.used > 1 {
		var events [mostProcesses]epollEvent
		count, err := call(sysEpollWait, pollFile, address(&events), mostProcesses, 0)
		for i := uintptr(0); err == 0 && i < count; i++ {
			sim.processes[*ownerOf(&events[i])].hasInput = true
		}
	}
	next, wake := drawProcess()
	switch {
	case next != nil:
	case wake == maxWhen:
		sim.over = allAsleep
	case wake > sim.limit:
		sim.now, sim.over = sim.limit, timeIsOver
	default:
		sim.now = wake + int64(seeded()%oversleptNS)
		// A run that waits for a program to start is not idle.
		if next, _ = drawProcess(); next.hasRun {
			sim.jumps++
		}
	}
	if sim.over != 0 {
		next = &sim.processes[0]
	}
	giveTurn(next)
}

// drawProcess returns one of the processes that have something to do, or else when one will have.
func drawProcess() (drawn *process, wake int64) {
	total := uint64(0)
	wake = maxWhen
	for i := range sim.used {
		one := &sim.processes[i]
		if one.state != alive {
			continue
		}
		wake = min(wake, one.wake)
		if one.hasInput || one.wake <= sim.now {
			weight := one.weight()
			if total += weight; total == weight || seeded()%total < weight {
				drawn = one
			}
		}
	}
	return drawn, wake
}

func giveTurn(to *process) {
	if to.index() == sim.holder {
		return
	}
	sim.now += handOverNS
	sim.work += handOverNS
	sim.hash = (sim.hash ^ uint64(to.id)) * 1099511628211
	atomic.Store(&sim.holder, to.index())
	ring(&to.bell)
}

func awaitTurn() {
	for {
		bell := atomic.Load(&self.bell)
		if atomic.Load(&sim.holder) == self.index() {
			faketime = sim.now
			if sim.over != 0 && !isRoot() {
				systemstack(listOwnGoroutines)
			}
			return
		}
		awaitRing(&self.bell, bell, -1)
	}
}

// endRun ends the run before its test is over. Each process prints where its goroutines are.
func endRun(why uint64) {
	sim.over, sim.now = why, min(faketime, sim.limit)
	for !isRoot() {
		giveTurn(&sim.processes[0])
		awaitTurn()
	}
	systemstack(exitWithAllGoroutines)
}

// exitWithAllGoroutines prints the goroutines of the test's process in the form of a fatal error.
// Then each living program gets one more turn, in which it prints its own goroutines.
func exitWithAllGoroutines() {
	reason, end := "the grader ends this run", sim.now
	if sim.over == allAsleep {
		reason = "all goroutines are asleep - deadlock!"
	}
	print("fatal error: ", reason, "\n")
	tracebackothers(getg())
	for i := int32(1); i < sim.used; i++ {
		if program := &sim.processes[i]; program.state == alive && program.hasRun {
			giveTurn(program)
			awaitTurn()
		}
	}
	sim.now = end
	exit(2)
}

// listOwnGoroutines prints the goroutines of a program, below a heading that the judge reads.
func listOwnGoroutines() {
	// The test may have discarded or redirected the program's standard error.
	moveFile(logFile, 2)
	print("\ngoroutines of process ", self.id-firstID, ":")
	for _, argument := range argslice {
		print(" ", argument)
	}
	print("\n")
	tracebackothers(getg())
}
