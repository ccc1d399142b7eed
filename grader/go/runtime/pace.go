//go:build faketime

// Pacing of busy clients. A tester's clients often make as many requests as the machine allows,
// until the tester wakes up or a server's timer fires. Such a run would take as long as on the real
// clock, so here they work in bursts and pause between. Servers keep their speed. Clients do not
// pause while the test changes something (see drivers.go).

package runtime

import "internal/stringslite"

const (
	// A tester's sleep of such a length is a rest. A longer one is a watchdog.
	shortestRestNS = 100e6
	longestRestNS  = 60e9
	// Clients pause so that the work of the run takes slowdown times as long, and each of their
	// rounds roundNS more.
	slowdown = 40
	roundNS  = 1e6
	// A pause takes between these.
	shortestPauseNS = 50e6
	longestPauseNS  = 500e6
	// leadNS before a rest ends nobody pauses, so that the tester's next fault hits busy servers.
	leadNS = 2e6
	// A loop is hot after so many rounds that each waited for others while the run was never idle.
	hotRounds = 30
	// A tester's loop that counts does fixed work from so many quick rounds on, in each of which
	// others ran. That is more than a loop over all servers has. Nobody pauses for fixedNS then.
	fixedRounds  = 16
	quickRoundNS = 5e6
	fixedNS      = 20e6
)

var pace struct {
	// rests are the times at which testers and drivers wake up. lastRest is the latest time of a
	// tester.
	rests    [16]int64
	lastRest int64
	// work is the run's when a client last began a round, and due the time that it has paid for.
	work, due int64
	// until is the end of the current pause, or else when a client last began a round.
	until int64
	// counted are the tester's loops that count, by their numbers. Goroutines share them.
	counted [256]struct {
		rounds, switches uint64
		at               int64
	}
	// fixedUntil is how long fixed work is taken to go on.
	fixedUntil int64
}

// GraderCountFrom stands before a tester's loop that counts its rounds.
//
//go:nosplit
func GraderCountFrom(loop uint8) {
	if faketime != 0 {
		pace.counted[loop].rounds = 0
	}
}

// GraderCount stands at the top of such a loop. Its work ends by itself, so a pause of whoever
// serves it would save nothing, and could make it miss a deadline.
//
//go:nosplit
func GraderCount(loop uint8) {
	counted := &pace.counted[loop]
	if faketime == 0 || counted.switches == sim.switches {
		return
	}
	if faketime-counted.at < quickRoundNS && getg().stretch.waitedFor != waitReasonSleep {
		if counted.rounds++; counted.rounds >= fixedRounds {
			pace.fixedUntil = faketime + fixedNS
		}
	}
	counted.switches, counted.at = sim.switches, faketime
}

// isInTester tells whether pc is in a file such as kv_test.go, test.go or kvtest.go.
func isInTester(pc uintptr) bool {
	file, _ := funcline1(findfunc(pc), pc, false)
	return stringslite.HasSuffix(file, "test.go")
}

// isOfTest tells whether gp is a test's own goroutine, or one that a tester has started.
func isOfTest(gp *g) bool {
	s := &gp.stretch
	if !s.isKnown {
		s.isKnown = true
		s.isOfTest = isInTester(gp.startpc) ||
			stringslite.HasPrefix(funcname(findfunc(gp.startpc)), "testing.")
	}
	return s.isOfTest
}

// isClient tells whether gp drives work, and does not serve it. A program's main goroutine does if
// it waits for other goroutines, as a worker does that asks for a task, and not for a socket.
func isClient(gp *g) bool {
	return isOfTest(gp) || gp.goid == 1 && gp.stretch.waitedFor != waitReasonIOWait
}

// noteSleep takes in that the code at pc sleeps for ns.
func noteSleep(pc uintptr, ns int64) {
	getg().stretch.hasPolled = ns >= leadNS && isInTester(pc-1)
	switch {
	case ns < leadNS || ns > longestRestNS:
	case ns >= shortestRestNS && isInTester(pc-1):
		if addRest(faketime + ns) {
			pace.lastRest = max(pace.lastRest, faketime+ns)
		}
	case isDriver(getg()) && hasFullSpeedBudget():
		addRest(faketime + ns)
	}
}

// addRest makes clients work at full speed shortly before end. It returns false if too many rests
// are in progress.
func addRest(end int64) bool {
	for i, other := range pace.rests {
		if other <= faketime {
			pace.rests[i] = end
			return true
		}
	}
	return false
}

// nextRest returns when the next rest ends.
func nextRest() int64 {
	next := int64(maxWhen)
	for _, end := range pace.rests {
		if end > faketime {
			next = min(next, end)
		}
	}
	return next
}

// GraderRounds is a variable of each loop in a lab's sources that does not count its rounds.
type GraderRounds struct {
	heat int32
	// waits of the goroutine, and jumps of the clock, when the last round began.
	waits uint32
	jumps uint64
	// Spin is used if the loop can have idle rounds.
	Spin GraderSpin
}

// Next stands at the top of such a loop. A tester's own loop is paced during all rests.
func (r *GraderRounds) Next(inTester bool) {
	if faketime != 0 {
		r.next(inTester)
	}
}

func (r *GraderRounds) next(inTester bool) {
	gp := getg()
	// This call takes as long as a few empty rounds.
	roundsLeft -= 4
	// A loop that takes from a queue goes round without waiting as soon as it falls behind.
	// A tester that polls is no busy client, even if a busy server keeps the run from being idle.
	if gp.stretch.waits != r.waits && sim.jumps == r.jumps && !gp.stretch.hasPolled {
		r.heat = min(r.heat+1, 2*hotRounds)
	} else {
		r.heat = max(r.heat-3, 0)
	}
	if inTester && pace.lastRest > faketime || r.heat >= hotRounds && isClient(gp) {
		holdBack()
	}
	r.waits, r.jumps, gp.stretch.hasPolled = gp.stretch.waits, sim.jumps, false
}

// holdBack makes a client pause if the run has worked more than its time allows.
func holdBack() {
	// Pauses must not be why a test is late.
	if sim.paces == 0 || faketime > (sim.start+sim.limit)/2 {
		return
	}
	gp := getg()
	noteClientRound(gp)
	if faketime < pace.fixedUntil {
		pace.work = sim.work
		return
	}
	if faketime >= pace.until && !beginPauseIfDue() {
		return
	}
	sleepUntilPauseEnds(gp)
}

// beginPauseIfDue accounts for the work since the last round of any client. It returns true if the
// clients must pause now.
func beginPauseIfDue() bool {
	work := sim.work - pace.work
	if faketime-pace.until > longestPauseNS {
		work = 0
	}
	clientWork := withoutBackground(work)
	pace.work, pace.until = sim.work, faketime
	rest := nextRest()
	if payForFullSpeed(clientWork, rest) {
		return false
	}
	pace.due = max(pace.due+work*currentSlowdown()+roundNS, faketime)
	if pace.due-faketime < shortestPauseNS {
		return false
	}
	end := min(pace.due, faketime+longestPauseNS, rest-leadNS-extraLead())
	if end <= faketime {
		return false
	}
	pace.until, pace.due = end, end
	sim.paused += end - faketime
	sim.pausedUntil = end
	drivers.pausedCount, drivers.pauseStart = 0, faketime
	return true
}
