//go:build go1.25

package graderharness

import (
	"cmp"
	"flag"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// complaint is how the testing package writes what a test logs: raft_test.go:42: no leader
var complaint = regexp.MustCompile(`^(\S+\.(?:go|sh):\d+): (.*)$`)

// crashStatus is the exit status with which the runtime ends a process.
const crashStatus = 2

// A crash is a way in which the runtime ends a process.
type crash struct {
	// begins is how its first line begins.
	begins string
	kind   string
	// message in place of the runtime's own, if that does not say enough.
	message string
}

// crashes are those that are told apart; the first that fits counts.
var crashes = []crash{
	{"panic: deadlock: ", "deadlock", "all goroutines are blocked forever"},
	{"fatal error: all goroutines are asleep", "deadlock", "all goroutines are blocked forever"},
	{"fatal error: stack overflow", "stack-overflow", "the recursion is endless or too deep"},
	{"fatal error: runtime: out of memory", "memory", ""},
	{"fatal error: runtime: cannot allocate memory", "memory", ""},
	{"fatal error: ", "crash", ""},
	{"panic: unexpected call to os.Exit(0)", "exit", "`os.Exit` was called during the test"},
	{"panic: ", "panic", ""},
}

// failure says why the test did not pass; none if it did. Of several reasons, the first to occur
// is the headline, and the last is a detail.
func (left remains) failure(limits limits) *failure {
	last := left.ending(limits)
	if last == nil {
		return nil
	}
	if refused := refusedGo(); refused != nil {
		return refused
	}
	first := left.cause(last)
	if first != nil {
		// grader/go/src/failure_cause.rs recognizes this line.
		first.Details = append(first.Details, "then: "+last.Message)
		if locked := left.explainLocks(last); locked != last {
			first.Details = append(first.Details, locked.Details...)
		}
	}
	if why, ok := doubts[left.trace.Doubt]; ok {
		return undecided(why, nil)
	}
	if place, found := left.trace.busyLoop(); found && last.Kind == "check" {
		last.Details = append(last.Details,
			"meanwhile, a busy loop at "+place+" ran without sleeping or blocking")
	}
	return cmp.Or(first, last)
}

// cause returns what went wrong before a run came to its last failure, if that is known.
func (left remains) cause(last *failure) *failure {
	printed := left.printed
	isOwn := printed.crashes == 1 && left.state.ExitCode() == crashStatus
	switch {
	case last.Kind == "data-race":
		return nil
	case tested.StartsPrograms && printed.crashes > 0 && !isOwn:
		why := crashOf(printed.firstCrash)
		why.Message = "the test started a program that crashed: " + why.Message
		return why
	case printed.testFatal != nil &&
		(last.Kind == "deadlock" || last.Kind == "time-limit" || last == printed.logFatal):
		// The test may wait forever for a goroutine that has called t.Fatal.
		why := *printed.testFatal
		return &why
	case len(printed.fatal) > 0 && (last.Kind != "check" || last == printed.logFatal):
		// A tester that gives up in another goroutine than the test's leaves the test waiting.
		why := &failure{Kind: "check"}
		left.quote(why)
		return why
	default:
		return nil
	}
}

// ending says how the process of a test that did not pass came to its end.
func (left remains) ending(limits limits) *failure {
	all := goroutines(left.printed.crash)
	isStuck := left.trace.Over == timeIsOver && left.trace.Progress <= left.trace.half()
	if place, found := left.trace.busyLoop(); found && isStuck {
		const why = "a goroutine runs a busy loop that never sleeps or blocks, and the test " +
			"makes no progress"
		return &failure{
			Kind: "endless-loop", Key: keyBusyLoop, Message: why, Location: place,
			Details: waits(all),
		}
	}
	if why := left.cannotJudge(all); why != "" {
		all = slices.DeleteFunc(all, func(one goroutine) bool { return one.durable })
		return undecided(why, waits(all))
	}
	ended := left.outcome
	switch {
	case ended.Secret == "" && isUndefined(left.printed.unknown):
		message := "the tests do not accept the flag `" + left.printed.unknown +
			"`. Correct or remove this flag in `flags` under `[go]` in grader.toml"
		return &failure{Kind: "internal", Key: keyUnknownFlag, Message: message}
	case left.printed.race != nil && !left.state.Success():
		return left.raced()
	case left.state.ExitCode() == crashStatus && len(left.printed.crash) > 0:
		return left.crashed(all)
	case ended.Secret == "":
		return left.exited()
	case ended.Failed:
		return left.complained()
	case ended.Skipped:
		return &failure{Kind: "not-implemented", Key: keySkipped, Message: "the test was skipped"}
	case ended.Seconds > left.order.Seconds:
		return left.late()
	case !left.state.Success():
		return left.exited()
	default:
		return limits.exceeded(left.printed.figures)
	}
}

// howItEnded returns the protocol's Cause for a failed run; nothing if the test came to its end, or
// our clock ended it. Printed text has no part in this, since a submission can print any.
func (left remains) howItEnded() string {
	status, _ := left.state.Sys().(syscall.WaitStatus)
	stops := []syscall.Signal{syscall.SIGHUP, syscall.SIGINT, syscall.SIGKILL, syscall.SIGTERM}
	switch {
	case status.Signaled() && slices.Contains(stops, status.Signal()):
		return "killed"
	case left.stopped || left.trace.Over != 0:
		return ""
	case status.Signaled() || status.ExitStatus() == crashStatus || left.outcome.Secret == "":
		return "died"
	default:
		return ""
	}
}

// isUndefined tells whether the course passes this option although neither its sources nor the
// testing package have it. The test's process only says so in words.
func isUndefined(option string) bool {
	name := strings.TrimLeft(option, "-")
	if !slices.Contains(tested.ForeignFlags, name) {
		return false
	}
	testing.Init()
	return flag.Lookup(name) == nil
}

// complained returns what the test itself said last, and before.
func (left remains) complained() *failure {
	why := &failure{Kind: "check", Message: "the test failed without an error message"}
	complaints := left.printed.complaints
	if len(complaints) == 0 {
		complaints = left.printed.logged
	}
	for _, line := range complaints {
		if found := complaint.FindStringSubmatch(line); found != nil {
			if why.Location != "" {
				why.Details = append(why.Details, why.Location+": "+why.Message)
			}
			why.Location, why.Message = found[1], found[2]
		} else {
			why.Message += " " + line
		}
	}
	if _, subtest, ok := strings.Cut(left.printed.failed, "/"); ok {
		why.Step = "subtest " + subtest
	}
	if strings.Contains(why.Location, ".sh:") {
		// A script leaves the details to tools such as cmp.
		isOwn := func(line string) bool { return strings.HasPrefix(line, "--- ") }
		why.Details = append(why.Details, slices.DeleteFunc(left.printed.before, isOwn)...)
		why.Details = append(why.Details, differingLines(why.Details, labFolder())...)
	}
	if len(complaints) == 0 || len(left.printed.fatal) > 0 && len(left.printed.complaints) == 0 {
		left.quote(why)
	}
	return why
}

// quote says why a test failed, as far as what was printed before tells it.
func (left remains) quote(why *failure) {
	why.Details = left.printed.before
	if len(left.printed.fatal) == 0 {
		return
	}
	why.Message, why.Details = strings.TrimPrefix(left.printed.fatal[0], fatal), nil
	for _, line := range left.printed.fatal[1:] {
		found := place.FindStringSubmatch(line)
		file, _ := ofSubmission(found[1])
		if at := file + ":" + found[2]; why.Location == "" {
			why.Location = at
		} else {
			why.Details = append(why.Details, at)
		}
	}
}

// late is the failure of a test that took too long.
func (left remains) late() *failure {
	clock := "real"
	if left.order.Clock == simulated {
		clock = "simulated"
	}
	message := fmt.Sprintf("the test did not finish within %v s on the %s clock",
		left.order.Seconds, clock)
	return &failure{Kind: "time-limit", Key: keyLate, Message: message}
}

// exited is the failure of a test whose process ended without a word of the runtime's.
func (left remains) exited() *failure {
	if left.printed.logFatal != nil {
		return left.printed.logFatal
	}
	message := fmt.Sprintf("the test process exited before the test finished (%v)", left.state)
	if left.outcome.Secret != "" {
		message = fmt.Sprintf("the test passed, but then the test process failed (%v)", left.state)
	}
	last := left.printed.last
	if printed := left.printed.crash; len(printed) > 0 {
		// It only looks like the runtime's.
		last = printed[:min(len(printed), lastLines)]
		message += ". The last output was: " + last[0]
	} else if left.printed.endsWithReport {
		message += ". The last output was a report with stack traces, which starts in these lines"
	} else if len(left.printed.stamped) > 0 {
		last = left.printed.stamped
		message += ". The last log message was: " + headline(last)
	} else if len(last) > 0 {
		message += ". The last output was: " + last[len(last)-1]
	}
	return &failure{Kind: "exit", Message: message, Details: last}
}

// crashed is the failure of a test whose process the runtime ended.
func (left remains) crashed(all []goroutine) *failure {
	why := crashOf(left.printed.crash)
	if left.trace.Over == timeIsOver || strings.HasPrefix(left.printed.crash[0], "SIGQUIT") {
		why = left.late()
	}
	if why.Kind == "deadlock" || why.Kind == "time-limit" {
		why.Location, why.Details = placeOfTest(all), waits(withoutSleepers(all))
	}
	return why
}

// crashOf is the failure that the runtime has printed in these lines.
func crashOf(lines []string) *failure {
	why := nameCrash(lines[0])
	if all := goroutines(lines); len(all) > 0 {
		why.Location, why.Details = all[0].frames[0].place, calls(all[0])
		if why.Kind != "deadlock" && why.Kind != "exit" {
			why.Message += ", in " + all[0].frames[0].function
		}
	}
	return why
}

// raced is the failure of a test with a data race: which goroutines use the same memory, and where.
// It is the same whoever came first. Whatever else went wrong may follow from it.
func (left remains) raced() *failure {
	why, all := &failure{Kind: "data-race"}, goroutines(left.printed.race)
	slices.SortFunc(all, func(one, other goroutine) int {
		return cmp.Compare(one.frames[0].place, other.frames[0].place)
	})
	uses := []string{}
	for _, one := range all {
		uses = append(uses, one.state+" at "+one.frames[0].place)
		why.Location = cmp.Or(why.Location, one.frames[0].place)
		why.Details = append(why.Details, one.state+":")
		why.Details = append(why.Details, calls(one)...)
	}
	why.Message = "two goroutines use the same memory at the same time: " + strings.Join(uses, ", ")
	return why
}

// nameCrash returns what is known of a crash by its first line.
func nameCrash(line string) *failure {
	_, said, _ := strings.Cut(line, ": ")
	said, _, _ = strings.Cut(said, " [recovered")
	for _, known := range crashes {
		if strings.HasPrefix(line, known.begins) {
			return &failure{Kind: known.kind, Message: cmp.Or(known.message, said)}
		}
	}
	return &failure{Kind: "crash", Message: said}
}

// mostDetails is how many goroutines or calls are listed.
const mostDetails = 12

// calls lists those of a goroutine.
func calls(of goroutine) []string {
	lines := []string{}
	for _, call := range of.frames[:min(len(of.frames), mostDetails)] {
		lines = append(lines, call.function+" at "+call.place)
	}
	return lines
}

// waits lists what goroutines wait for, and where; how often, if several do the same. First come
// those that wait for a lock: somebody has it, and that is most often why the others wait.
// Apart from that, goroutines in the student's code come before those in the course's code.
func waits(all []goroutine) []string {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(one, other goroutine) int {
		return cmp.Or(cmp.Compare(other.lockRank(), one.lockRank()),
			cmp.Compare(other.studentRank(), one.studentRank()))
	})
	lines, groups := []string{}, map[string][]goroutine{}
	for _, one := range all {
		line := one.String()
		if groups[line] = append(groups[line], one); len(groups[line]) == 1 {
			lines = append(lines, line)
		}
	}
	for i, line := range lines {
		lines[i] += inProcesses(groups[line]...)
		if count := len(groups[line]); count > 1 {
			lines[i] = fmt.Sprintf("%d × %s", count, lines[i])
		}
	}
	if omitted := len(lines) - mostDetails; omitted > 1 {
		return append(lines[:mostDetails],
			fmt.Sprintf("… and goroutines at %d more places, which the run's log lists", omitted))
	}
	return lines
}

// inProcesses returns a suffix such as " in process 1, 3". The suffix is empty if the whole group
// is in the test's process.
func inProcesses(group ...goroutine) string {
	numbers := []int{}
	for _, one := range group {
		numbers = append(numbers, one.process)
	}
	if slices.Sort(numbers); slices.Max(numbers) == 0 {
		return ""
	}
	list := strings.Trim(fmt.Sprint(slices.Compact(numbers)), "[]")
	return " in process " + strings.ReplaceAll(list, " ", ", ")
}

// withoutSleepers leaves out the student's goroutines that only sleep. A goroutine stays if the
// test has called it, or if it may hold a lock that another goroutine waits for.
func withoutSleepers(all []goroutine) []goroutine {
	return slices.DeleteFunc(slices.Clone(all), func(one goroutine) bool {
		mayWaitForIt := func(other goroutine) bool {
			return other.process == one.process && other.lockRank() == 1 &&
				(other.lock.holder == "" || other.lock.holder == one.id)
		}
		isStudents := one.frames[len(one.frames)-1].isStudents
		return one.state == "sleep" && isStudents && !slices.ContainsFunc(all, mayWaitForIt)
	})
}

// placeOfTest returns where the test itself is.
func placeOfTest(all []goroutine) string {
	for _, one := range all {
		outermost := one.frames[len(one.frames)-1]
		if strings.Contains(outermost.function, ".Test") {
			return one.frames[0].place
		}
	}
	return ""
}

// exceeded returns the first limit that a run went over, as a failure.
func (l limits) exceeded(took figures) *failure {
	if l.RPCs != nil && took.RPCs > *l.RPCs {
		message := fmt.Sprintf("the run sent %d RPCs, but the limit is %d", took.RPCs, *l.RPCs)
		return &failure{Kind: "rpc-limit", Key: keyExceededLimit, Message: message}
	}
	if l.Bytes != nil && took.Bytes > *l.Bytes {
		message := fmt.Sprintf("the run sent and received %d bytes, but the limit is %d",
			took.Bytes, *l.Bytes)
		return &failure{Kind: "byte-limit", Key: keyExceededLimit, Message: message}
	}
	return nil
}
