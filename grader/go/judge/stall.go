//go:build go1.25

// Tells a stalled run from a run that the simulation cannot judge.
//
// Two endings of a seeded run are ambiguous. A run that uses up its CPU time may retry forever, or
// may just compute a lot. A run in which everything blocks while a goroutine waits for a socket may
// be deadlocked, or may wait for something outside the simulation. Repeating such a run on the real
// clock would hide a rare stall, so the judge first compares the run with control runs of the same
// test. The run fails only if a control run shows that the test does not need what this run took.

package graderharness

import (
	"fmt"
	"io"
	"time"
)

const (
	// controlSeeds is the number of other seeds to try. A control run may stall too.
	controlSeeds = 2
	// A run counts as stalled if a control run passes with at most 1/cpuMargin of the run's CPU
	// time, and in at most 1/timeMargin of the run's simulated time. Both conditions are needed.
	// Heavy work is expensive in every run. And background work that goes on until a timer fires
	// can cost much more in simulation, but only before that timer is due.
	cpuMargin  = 5
	timeMargin = 2
	// Simulation never makes the same work this many times more expensive than the real clock does.
	simulationCPUMargin = 50
)

// stallFailure returns the failure of a run that the simulation could not finish, if control runs
// show that the run has stalled. Otherwise, it returns nil.
func (asked *request) stallFailure(run remains, about string) *failure {
	if run.trace.Doubt != 0 || run.outcome.Undecided != "" {
		return nil
	}
	all := goroutines(run.printed.crash)
	switch run.trace.Over {
	case processorIsOver:
		if evidence, found := asked.findCheapPass(run, about); found {
			return &failure{
				Kind:     "time-limit",
				Key:      keyUsedUpCPU,
				Message:  "the test made no progress until the run had used up its CPU time",
				Location: placeOfTest(all),
				Details: append(waits(all), evidence,
					"if this run only needs more CPU time, raise `--time-limit`"),
			}
		}
	case allAsleep:
		if asked.blocksOnlyWithThisSeed(run, about) {
			return run.crashed(all)
		}
	}
	return nil
}

// findCheapPass looks for a control run that passes with far less time and CPU time than run has
// used. If there is such a control run, it returns a sentence that compares the two runs.
func (asked *request) findCheapPass(run remains, about string) (evidence string, found bool) {
	maxCPU, maxTime := run.cpuTime()/cpuMargin, run.trace.elapsed()/timeMargin
	compare := func(where string, control remains) string {
		return fmt.Sprintf("this run was stopped after %.2f s of simulated time and %.1f s of "+
			"CPU time. %s, the whole test takes %.2f s and %.1f s of CPU time",
			run.seconds(), run.cpuTime().Seconds(), where,
			control.seconds(), control.cpuTime().Seconds())
	}
	for number := range controlSeeds {
		control, passed := asked.runControl(run.order.withOtherSeed(number), about, maxCPU)
		if passed && control.trace.elapsed() <= maxTime {
			return compare("With another seed", control), true
		}
	}
	// Every seed may stall. A busy machine makes the following run slower, which can only count in
	// favor of the submission.
	onRealClock := run.order
	onRealClock.Clock, onRealClock.Seeded, onRealClock.Seconds = "real", false, maxTime.Seconds()
	control, passed := asked.runControl(onRealClock, about, maxCPU)
	// The real clock has no pacing. A test that needs much work may be quick there and still use up
	// its CPU time in simulation, so the pauses count only if the control run did almost no work.
	isFaster := control.seconds() <= (run.trace.unpaused() / timeMargin).Seconds()
	if !isFaster {
		maxCPU = run.cpuTime() / simulationCPUMargin
	}
	return compare("On the real clock", control), passed && control.cpuTime() <= maxCPU
}

// blocksOnlyWithThisSeed returns whether the test passes with another seed, and blocks in the same
// way again with the seed of run. The repetition rules out a packet that the kernel delivered late.
func (asked *request) blocksOnlyWithThisSeed(run remains, about string) bool {
	maxCPU := run.order.processorTime()
	for number := range controlSeeds {
		if _, passed := asked.runControl(run.order.withOtherSeed(number), about, maxCPU); passed {
			again, _ := asked.runControl(run.order, about, maxCPU)
			return again.trace.Over == allAsleep && again.trace.Hash == run.trace.Hash
		}
	}
	return false
}

// runControl runs the test without recording it or showing its output. A seeded run is stopped when
// it has used maxCPU.
func (asked *request) runControl(o order, about string, maxCPU time.Duration) (remains, bool) {
	o.recording = recording{}
	clearTemp()
	control := o.carryOutWithin(asked.setUp(about), io.Discard, maxCPU)
	return control, !control.stopped && control.failure(asked.Limits) == nil
}

// withOtherSeed returns the order for the control run with this number.
func (o order) withOtherSeed(number int) order {
	o.Seed = ^o.Seed + uint64(number)
	return o
}

// unpaused returns the simulated duration of the run, without the pauses that pacing has added.
func (t trace) unpaused() time.Duration {
	return max(t.elapsed()-t.Paused, 0)
}
