//go:build faketime

// Pacing of busy clients. While a tester sleeps, its clients often make as many requests as the
// machine allows, so that the run would take as long as on the real clock. Here they work in bursts
// and pause between. Servers keep their speed, and no tester can expect a client to be fast.

package runtime

import "internal/stringslite"

const (
	// A tester's sleep of such a length is a rest. A longer one is a watchdog.
	shortestRestNS = 100e6
	longestRestNS  = 60e9
	// Clients pause so that the work of the run takes slowdown times as long, and each of their
	// rounds roundNS more.
	slowdown = 100
	roundNS  = 1e6
	// A pause takes between these.
	shortestPauseNS = 50e6
	longestPauseNS  = 500e6
	// leadNS before a rest ends nobody pauses, so that the tester's next fault hits busy servers.
	leadNS = 1.5e6
)

var pace struct {
	// rests are the times at which testers wake up.
	rests [16]int64
	// work is the run's when a client last began a round, and due the time that it has paid for.
	work, due int64
	// until is the end of the current pause.
	until int64
}

// noteSleep takes in that the code at pc sleeps for ns.
func noteSleep(pc uintptr, ns int64) {
	if ns < shortestRestNS || ns > longestRestNS || sim.paces == 0 {
		return
	}
	if file, _ := funcline1(findfunc(pc), pc-1, false); !stringslite.HasSuffix(file, "test.go") {
		return
	}
	if nextRest() == maxWhen {
		pace.work, pace.due = sim.work, faketime
	}
	for i, end := range pace.rests {
		if end <= faketime {
			pace.rests[i] = faketime + ns
			return
		}
	}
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

// GraderOpenLoop stands at the top of each loop in a test that does not count its rounds.
func GraderOpenLoop() {
	if faketime == 0 {
		return
	}
	getg().stretch.isClient = true
	rest := nextRest()
	// Pauses must not be why a test is late.
	if rest == maxWhen || faketime > (firstInstant+sim.limit)/2 {
		return
	}
	if faketime >= pace.until {
		pace.due = max(pace.due+(sim.work-pace.work)*slowdown+roundNS, faketime)
		pace.work = sim.work
		if pace.due-faketime < shortestPauseNS || rest-leadNS <= faketime {
			return
		}
		pace.until = min(pace.due, faketime+longestPauseNS, rest-leadNS)
		pace.due = pace.until
		sim.paused += pace.until - faketime
		sim.pacedRest = rest
	}
	timeSleep(pace.until - faketime)
}
