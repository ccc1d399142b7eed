//go:build go1.25

package graderharness

import (
	"os"
	"slices"
	"strings"
)

// IsSimulated tells whether this process is a test's, on a simulated clock.
func IsSimulated() bool {
	return given != nil && given.Clock == simulated
}

// NeedsRealClock ends the test's process, so that the run is made again on the real clock.
func NeedsRealClock(why string) {
	outcome{Secret: given.Secret, Undecided: why}.tell()
	os.Exit(1)
}

// isUnsupportedBySynctest tells whether the test ended at a feature that `synctest` lacks, such as
// t.Run, before anything had gone wrong. In every other run that needs the real clock, the
// submission may have stalled or failed.
func (left remains) isUnsupportedBySynctest() bool {
	if !left.order.needsBubble() || left.stopped || len(left.printed.complaints) > 0 ||
		left.printed.race != nil {
		return false
	}
	if len(left.printed.crash) == 0 {
		return left.outcome.Undecided != ""
	}
	first := left.printed.crash[0]
	return strings.Contains(first, "asynctimerchan") || strings.Contains(first, "synctest")
}

// needsRealClock is the kind of failure that makes the grader repeat a run on the real clock.
const needsRealClock = "needs-real-clock"

// undecided is the failure of a run that the simulated clock cannot judge.
func undecided(why string, details []string) *failure {
	message := "this run cannot be graded on the simulated clock: " + why
	return &failure{Kind: needsRealClock, Message: message, Details: details}
}

// beyondSimulation are the ends of a run with a seed that say nothing of the submission.
var beyondSimulation = map[uint64]string{
	processorIsOver: "the test either computes a lot or is stuck, and used more CPU time than " +
		"`--time-limit` allows",
	standsStill:       "a goroutine is stuck in a system call, or is busy outside the lab's code",
	toolGoesOn:        "the test started an external program that did not exit",
	toolStartsProgram: "an external program started one of the lab's programs",
	notSimulated: "a process was suspended, an external program was sent a signal, " +
		"the test started too many processes, or this machine hides child processes",
}

// doubts are the reasons why a run that fails is made again on the real clock.
var doubts = map[uint64]string{
	1: "the test waited for an external program that sleeps in real time",
	2: "the test read a file's timestamp, which comes from the real clock",
}

// cannotJudge says why the simulated clock could not go on; nothing if it could.
func (left remains) cannotJudge(all []goroutine) string {
	first := ""
	if len(left.printed.crash) > 0 {
		first = left.printed.crash[0]
	}
	switch {
	case left.order.Clock != simulated:
		return ""
	case left.outcome.Undecided != "":
		return left.outcome.Undecided
	case left.trace.Over == allAsleep && slices.ContainsFunc(all, goroutine.isOutside):
		return "all goroutines are blocked, and at least one is waiting for I/O, such as a socket"
	case left.order.Seeded:
		return beyondSimulation[left.trace.Over]
	case left.state.ExitCode() != crashStatus:
		return ""
	case left.stopped:
		return "a goroutine runs without ever blocking, or waits for something outside the test"
	case strings.Contains(first, "all goroutines are asleep"):
		return "a goroutine waits for a mutex, or for a channel created before the test started"
	case strings.Contains(first, "asynctimerchan"):
		return "the lab stops or resets timers. The `synctest` clock supports that only if " +
			"go.mod specifies Go 1.23 or later"
	case strings.Contains(first, "synctest"):
		return nameCrash(first).Message
	default:
		return ""
	}
}
