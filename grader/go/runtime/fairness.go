//go:build faketime

// Fair turns. However many goroutines and processes compute without end, one that wakes up runs
// within a few milliseconds, as on a machine with cores to spare.

package runtime

const (
	// Turns from the longTurn-th of a stretch on are long. All who have such turns share latencyNS.
	longTurn  = 4
	latencyNS = 4e6
	// A process that has woken up is drawn wokenWeight times as often as one that only computes.
	wokenWeight = 32
	// mostMoved goroutines leave the global queue at a time.
	mostMoved = 64
)

// hasLongTurns tells whether gp's current or next turn is long.
func hasLongTurns(gp *g) bool {
	s := &gp.stretch
	return s.goid == gp.goid && !s.isOver && s.turns >= longTurn
}

// longestTurn returns how long the turn may take that gp begins.
func longestTurn(gp *g) int64 {
	if !hasLongTurns(gp) {
		return latencyNS
	}
	others, _ := countRunnable()
	for i := range sim.used {
		if sim.processes[i].computes() {
			others++
		}
	}
	return latencyNS / (1 + others + int64(sched.runq.size))
}

// countRunnable counts the goroutines in the local queue that wait for a long turn, and the others.
func countRunnable() (long, short int64) {
	count := func(gp *g) {
		if hasLongTurns(gp) {
			long++
		} else {
			short++
		}
	}
	pp := getg().m.p.ptr()
	if pp.runnext != 0 {
		count(pp.runnext.ptr())
	}
	for i := pp.runqhead; i != pp.runqtail; i++ {
		count(pp.runq[i%uint32(len(pp.runq))].ptr())
	}
	return long, short
}

// onlyComputes tells whether goroutines can run, but none that has just woken up.
func onlyComputes() bool {
	long, short := countRunnable()
	return short == 0 && (long > 0 || !sched.runq.empty())
}

// serveGlobalQueue moves its goroutines to the local one. The scheduler takes one in 61 turns from
// there, which is too seldom if turns are long. Busy goroutines stay while a short turn is due.
func serveGlobalQueue() {
	long, short := countRunnable()
	if long == 0 || sched.runq.empty() {
		return
	}
	var moved gQueue
	lock(&sched.lock)
	for range min(sched.runq.size, mostMoved) {
		if gp := sched.runq.pop(); short > 0 && hasLongTurns(gp) && gp.stretch.isBusy() {
			sched.runq.pushBack(gp)
		} else {
			moved.pushBack(gp)
		}
	}
	unlock(&sched.lock)
	for !moved.empty() {
		runqput(getg().m.p.ptr(), moved.pop(), false)
	}
}

// computes tells whether p waits for its turn only to go on with long turns.
func (p *process) computes() bool {
	return p.state == alive && !p.hasInput && sim.now < p.computesUntil
}

// weight returns how likely p is drawn, compared with others that have something to do.
func (p *process) weight() uint64 {
	if p.computes() {
		return 1
	}
	return wokenWeight
}
