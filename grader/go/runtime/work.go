//go:build faketime

// The cost of computing. Switches, locks, allocations and rounds of loops move the clock and end a
// goroutine's turn. They follow from the seed, so the machine's speed and load decide nothing.

package runtime

import (
	"internal/runtime/sys"
	"internal/stringslite"
	_ "unsafe" // For go:linkname.
)

// The prices are about those of one core of a small server. A slower one would make solutions late.
// A faster one fails those that do something every 100 ms, such as trimming a log.
const (
	switchNS = 200
	// syncNS is the price of a lock or a select, and pollingNS that for a goroutine that never
	// waits. It most likely polls, and at the usual price would be slower than on the real clock.
	syncNS    = 10
	pollingNS = 400
	// Allocations are sampled, once in meanSample bytes on average. The price of an object stands
	// for the library's work with it, too.
	meanSample = 8 << 10
	objectNS   = 240
	bytesPerNS = 8
	// Rounds of loops are counted in batches, of meanRounds on average.
	meanRounds = 4096
	roundsNS   = meanRounds
	// The price of a socket stands for connecting and closing it, too.
	socketNS = 15e3
)

const (
	// A goroutine's first turn takes turnNS, or locksPerTurn locks, on average. Each further one
	// without a wait between takes twice as long, up to mostDoublings times, so that whoever has a
	// backlog catches up.
	turnNS        = 20e3
	locksPerTurn  = 8
	mostDoublings = 6
	// busyNS without a wait make a goroutine one that runs only after the others.
	busyNS = 50e6
)

// A stretch is a goroutine's time since it last waited for something other than a lock. It is
// allocated with each goroutine, so a larger type would give each seed another run.
type stretch struct {
	goid  uint64 // The runtime uses a g again.
	since int64
	turns uint8
	// isOver tells whether the goroutine waits, so that its next turn begins a new stretch.
	isOver bool
	// isOfTest is valid if isKnown.
	isOfTest, isKnown bool
	waits             uint32
	waitedFor         waitReason
	// isPaused tells whether the goroutine sleeps because clients are paced.
	isPaused bool
	// hasPolled tells whether the goroutine has slept in a tester's code since it began a round.
	hasPolled bool
	// news is the process's count of news when the goroutine began to wait for more.
	news uint32
}

func (s *stretch) isBusy() bool {
	return s.turns == mostDoublings && faketime-s.since > busyNS
}

// turnEnd is when the current turn ends at the latest.
var turnEnd int64

// charge moves the clock by the price of some work.
//
//go:nosplit
func charge(ns int64) {
	faketime += ns
	sim.work += ns
}

// noteSwitch takes in that gp runs now.
func noteSwitch(gp *g) {
	if s := &gp.stretch; s.goid != gp.goid {
		*s = stretch{goid: gp.goid, since: faketime}
	} else if s.isOver {
		s.since, s.turns, s.isOver = faketime, 0, false
	}
	charge(switchNS)
	branchIfDue()
	turnEnd = faketime + longestTurn(gp)
	spins.turns++
	sim.switches++
	sim.hash = (sim.hash ^ gp.goid ^ uint64(faketime)) * 1099511628211
	sim.now = faketime
}

// noteWait takes in that gp is about to wait.
func noteWait(gp *g, reason waitReason) {
	if isWatched() {
		recordStep()
	}
	switch reason {
	case waitReasonChanReceive, waitReasonChanSend, waitReasonSelect, waitReasonSleep,
		waitReasonIOWait, waitReasonSyncCondWait, waitReasonSyncWaitGroupWait, waitReasonZero:
		gp.stretch.isOver = true
		gp.stretch.waits++
		gp.stretch.waitedFor = reason
		if reason != waitReasonSleep {
			noteWaitForHelpers(gp)
		}
		if sim.busySince != 0 && isOfTest(gp) {
			sim.progress = faketime
		}
	case waitReasonSyncMutexLock, waitReasonSyncRWMutexRLock, waitReasonSyncRWMutexLock:
		noteLockWait(gp)
	}
}

// endsTurn draws whether gp's turn ends with this share of a first turn.
func endsTurn(gp *g, share, of uint64) bool {
	s := &gp.stretch
	if isDrawn := seeded()%(of<<s.turns) < share; faketime < turnEnd && (!isDrawn || isSpared(gp)) {
		return false
	}
	s.turns = min(s.turns+1, mostDoublings)
	return true
}

// endTurn lets the other goroutines run. The scheduler's global queue is served seldom, so only a
// busy goroutine goes there.
func endTurn(gp *g) {
	if !canPreemptM(gp.m) {
		return
	}
	if gp.stretch.isBusy() {
		goschedguarded()
	} else {
		goyield()
	}
}

// countTowardsTurn takes in work of the current goroutine that has moved the clock by ns. A turn
// that ends with it ends at the next call of a function.
func countTowardsTurn(ns int64) {
	if gp := getg().m.curg; gp != nil && !gp.preempt && endsTurn(gp, uint64(ns), turnNS) {
		gp.preempt = true
		gp.stackguard0 = stackPreempt
	}
}

// noteAllocation takes in a sample.
func noteAllocation(size uintptr) {
	// The sample stands for as many objects of its size as it has room for.
	bytes := uint64(size) + meanSample
	ns := bytes/uint64(max(size, 16))*objectNS + bytes/bytesPerNS
	charge(int64(ns))
	countTowardsTurn(int64(ns))
}

// noteSocket takes in that a goroutine is about to open a socket.
//
//go:linkname noteSocket syscall.runtime_noteSocket
func noteSocket() {
	if hasSeed() {
		charge(socketNS)
		countTowardsTurn(socketNS)
	}
}

// noteLock takes in that a goroutine is about to take a lock.
//
//go:linkname noteLock sync.runtime_noteLock
func noteLock() {
	if !hasSeed() {
		return
	}
	if isWatched() {
		recordStep()
	}
	gp := getg()
	charge(syncPrice())
	// This share of a turn is more than the price's.
	if endsTurn(gp, 1, locksPerTurn) {
		endTurn(gp)
	}
}

// noteSelect takes in that a goroutine is about to select.
func noteSelect() {
	ns := syncPrice()
	charge(ns)
	countTowardsTurn(ns)
}

// syncPrice returns what a lock or a select costs the current goroutine.
func syncPrice() int64 {
	if getg().stretch.isBusy() {
		return pollingNS
	}
	return syncNS
}

// roundsLeft of the current batch.
var roundsLeft int32

// GraderLoop stands at the top of each loop in a lab's sources. It is small enough to be inlined.
func GraderLoop() {
	if faketime != 0 {
		roundsLeft--
		if roundsLeft < 0 {
			noteRounds()
		}
	}
}

// noteRounds takes in a batch.
//
//go:noinline
func noteRounds() {
	gp := getg()
	roundsLeft = int32(seeded() % (2 * meanRounds))
	charge(roundsNS)
	noteBusy(gp, sys.GetCallerPC())
	if endsTurn(gp, roundsNS, turnNS) {
		endTurn(gp)
	}
}

// noteBusy leaves the judge the place of the loop at pc, if gp is busy and no other goroutine that
// still runs has done without a wait for longer. It does so seldom, since that takes a while.
func noteBusy(gp *g, pc uintptr) {
	if !gp.stretch.isBusy() || faketime-sim.busyAt < latencyNS {
		return
	}
	if gp.stretch.since > sim.busySince && faketime-sim.busyAt < busyNS {
		return
	}
	sim.busySince, sim.busyAt = gp.stretch.since, faketime
	inlined, frame := newInlineUnwinder(findfunc(pc), pc-1)
	file, line := inlined.fileLine(frame)
	for frame.valid() && stringslite.HasPrefix(file, "runtime/") {
		if frame = inlined.next(frame); frame.valid() {
			file, line = inlined.fileLine(frame)
		}
	}
	clear(sim.busyFile[:])
	copy(sim.busyFile[:], file)
	sim.busyLine = int64(line)
}
