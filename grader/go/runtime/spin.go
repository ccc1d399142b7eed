//go:build faketime

// Idle spins. A loop whose round has changed nothing will go round in the same way until something
// else has happened. Its goroutine is parked until then, so that the clock can jump. The grader
// reads from the sources which rounds change nothing, and a round that reads the time is not one.

package runtime

import (
	"internal/runtime/sys"
	"unsafe"
)

const (
	// A loop is parked after so many idle rounds. One with an unpaired lock shows its fault before.
	idleRounds = 16
	// longestParkNS keeps what the judge knows of a busy loop up to date.
	longestParkNS = busyNS / 2
)

var spins struct {
	parked gList
	// turns counts those of this process's goroutines that may have changed something, and seen is
	// that count when the parked ones were last woken.
	turns, seen uint64
	// until is when they are woken at the latest: no timer that they could poll is due before.
	until int64
}

// GraderSpin is the state of a loop in a lab's sources that can have idle rounds.
type GraderSpin struct {
	// rounds have been idle in a row.
	rounds int32
	// switches is the run's count when the last round began, and wasWoken whether a turn did, too.
	switches uint64
	wasWoken bool
}

// Change stands at the top of each block in such a loop that may change something.
func (s *GraderSpin) Change() {
	s.rounds = 0
}

// Next stands at the top of such a loop.
//
//go:noinline
func (s *GraderSpin) Next() {
	if faketime == 0 {
		return
	}
	gp := getg()
	// What a round has read may be out of date if another goroutine ran meanwhile.
	isIdle := s.rounds == idleRounds && s.switches == sim.switches && gp.bubble == nil
	if isIdle {
		if s.wasWoken {
			spins.turns--
		}
		parkSpin(gp, sys.GetCallerPC())
	}
	s.rounds, s.switches, s.wasWoken = min(s.rounds+1, idleRounds), sim.switches, isIdle
}

// parkSpin makes gp, which spins in the loop at pc, wait until something may have changed.
func parkSpin(gp *g, pc uintptr) {
	// A turn that ended within a round would count as a change.
	gp.stretch.turns = mostDoublings
	noteBusy(gp, pc)
	notePolledTimer(gp.m.p.ptr().timers.wakeTime())
	gopark(enlistSpin, nil, waitReasonPreempted, traceBlockGeneric, 1)
}

func enlistSpin(gp *g, _ unsafe.Pointer) bool {
	spins.parked.push(gp)
	return true
}

// notePolledTimer takes in that a spin may see a timer fire at when, which is 0 if it is stopped.
func notePolledTimer(when int64) {
	if when != 0 {
		spins.until = min(spins.until, when)
	}
}

// wakeSpins lets the parked goroutines go round once more, if something may have changed.
func wakeSpins() {
	if !spins.parked.empty() && (spins.turns != spins.seen || faketime >= spins.until) {
		spins.seen, spins.until = spins.turns, faketime+longestParkNS
		injectglist(&spins.parked)
	}
}

// nextWake returns when this process has something to do, if no goroutine can run before.
func nextWake() int64 {
	if spins.parked.empty() {
		return timeSleepUntil()
	}
	return min(timeSleepUntil(), spins.until)
}
