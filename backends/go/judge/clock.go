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

// undecided is the failure of a run that the simulated clock cannot judge.
func undecided(why string, details []string) *failure {
	message := "the simulated clock cannot judge this run: " + why
	return &failure{Kind: "needs-real-clock", Message: message, Details: details}
}

// beyondSimulation are the ends of a run with a seed that say nothing of the submission.
var beyondSimulation = map[uint64]string{
	processorIsOver:   "it computes for longer than its time limit",
	standsStill:       "a goroutine is stuck in a system call, or computes outside of the lab",
	toolGoesOn:        "the test starts a program that is not the lab's and keeps running",
	toolStartsProgram: "a program that is not the lab's starts one that is",
	notSimulated: "a process is stopped, a tool gets a signal, or processes are too many " +
		"or hidden",
}

// doubts are the reasons why a run that fails is made again on the real clock.
var doubts = map[uint64]string{
	1: "the test waits for a program that is not the lab's and sleeps",
	2: "the test reads the time of a file",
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
		return "a goroutine waits for something outside of the test"
	case left.order.Seeded:
		return beyondSimulation[left.trace.Over]
	case left.state.ExitCode() != crashStatus:
		return ""
	case left.stopped:
		return "a goroutine computes without end, or waits for something outside of the test"
	case strings.Contains(first, "all goroutines are asleep"):
		return "a goroutine waits for a lock, or for a channel that was made before the test"
	case strings.Contains(first, "asynctimerchan"):
		return "the lab stops or resets timers, and synctest lacks those of a go.mod before 1.23"
	case strings.Contains(first, "synctest"):
		return nameCrash(first).Message
	default:
		return ""
	}
}
