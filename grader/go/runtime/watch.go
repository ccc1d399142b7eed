//go:build faketime

// The watcher: a thread of the test's process, in place of sysmon. It changes nothing in a run that
// goes on. It takes the turn from a process that has died, and ends a run that cannot go on.

package runtime

import "internal/runtime/atomic"

const (
	// lookNS is the real time between two looks.
	lookNS = 10e6
	// ownNS is the most processor time that a look itself takes.
	ownNS = lookNS / 20
	// A run stands still if nothing is charged while it is blocked, or computes, for so long.
	blockedNS   = 5e9
	uncountedNS = 20e9
	// The scheduler ends a run that has used up its CPU time, because it can then show the stack of
	// every goroutine. The watcher steps in only after graceNS of further CPU time.
	graceNS = 1e9
)

//go:nowritebarrierrec
func watch() {
	lock(&sched.lock)
	sched.nmsys++
	checkdead()
	unlock(&sched.lock)

	var alarm uint32
	var work, blocked, uncounted int64
	for sim.cpu <= sim.cpuLimit+graceNS && blocked < blockedNS && uncounted < uncountedNS {
		awaitRing(&sim.alarm, alarm, lookNS)
		if now := atomic.Load(&sim.alarm); now != alarm || sim.work != work {
			alarm, work, blocked, uncounted = now, sim.work, 0, 0
		}
		holder := &sim.processes[atomic.Load(&sim.holder)]
		used := max(cpuOf(holder.pid)-holder.cpu, 0)
		holder.cpu += used
		sim.cpu += used
		if uncounted += used; used < ownNS {
			blocked += lookNS
		} else {
			// On a busy machine, a process that computes gets no CPU between most looks. Each
			// time slice therefore cancels some of the time that was counted as blocked.
			blocked = max(blocked-used*(lookNS/ownNS), 0)
		}
		if holder != self && hasDied(holder) {
			bury(holder)
			handOn()
		}
	}
	if sim.over == 0 {
		sim.over = standsStill
		if sim.cpu > sim.cpuLimit {
			sim.over = processorIsOver
		}
		// The runtime then prints where all goroutines are, unless the test catches the signal.
		raiseproc(_SIGQUIT)
	}
	usleep(blockedNS / 1000)
	exit(2)
}

// hasDied tells whether a process has ended during its turn.
func hasDied(holder *process) bool {
	pid, patience := holder.pid, int64(0)
	if atomic.Load(&holder.state) == leaving {
		patience = blockedNS
	}
	// Meanwhile it may have handed the turn on, and have been killed by the next.
	return awaitExit(pid, patience) && atomic.Load(&sim.holder) == holder.index() &&
		holder.pid == pid
}
