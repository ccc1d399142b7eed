//go:build go1.25

package graderharness

import (
	"os"
	"slices"
)

// switches returns the variables that a replay passes on, such as VERBOSE=1. They are the judge's
// arguments after the lab; a graded run has none.
func switches() []string {
	return os.Args[min(3, len(os.Args)):]
}

// environment returns the variables of a test's process. Of two with one name, the later counts.
func (o order) environment(at site) []string {
	login := []string{"USER=" + user, "LOGNAME=" + user, "SHELL=/bin/sh"}
	inherited := os.Environ()
	if o.Seeded {
		// Whatever takes memory changes the run. So the environment is always the same, and the
		// machine's time zone is not read.
		inherited = []string{"LANG=C.UTF-8", "TZ=UTC"}
	}
	all := slices.Concat(login, inherited, switches(), o.tempVariables(), []string{
		"PATH=" + o.seen(programFolder()) + ":" + os.Getenv("PATH"),
		"PWD=" + o.seen(at.folder),
		"GRADER_SOURCES=" + tested.Module + "=" + o.seen(labFolder()),
		roleMarker + "=test",
	})
	if o.needsBubble() && !tested.ReusesTimers {
		// A bubble refuses the timers of before Go 1.23, and this lab cannot tell the difference.
		all = append(all, "GODEBUG=asynctimerchan=0")
	}
	return all
}
