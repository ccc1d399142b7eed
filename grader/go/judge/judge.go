//go:build go1.25

package graderharness

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// Judge reads the request, runs the test in a process of its own and writes the record.
func Judge(about string) {
	hideMemory()
	resolveTemp()
	syscall.Umask(0o022)
	asked := new(request)
	must(json.NewDecoder(os.Stdin).Decode(asked))
	must(json.NewEncoder(os.Stdout).Encode(asked.carryOut(about)))
}

// carryOut makes the run.
func (asked *request) carryOut(about string) *record {
	runProbe = asked.Probe
	recording := asked.openRecording()
	at := asked.setUp(about)
	order := order{
		Secret:  rand.Text(),
		Test:    tested.Functions[asked.Test],
		Clock:   asked.Clock,
		Seconds: tested.Seconds,
		Seeded:  tested.Seeded && asked.Clock == simulated,
		Seed:    asked.Seed,
		Start:   tested.Start * int64(time.Second),
		core:    asked.Core,
	}
	order.recording = recording
	if asked.Limits.Seconds != nil {
		order.Seconds = *asked.Limits.Seconds
	}
	if asked.Level > 0 && tested.KnowsLevel {
		order.flags = []string{fmt.Sprintf("-vlevel=%d", asked.Level)}
	}
	told := &record{
		Protocol: protocol,
		Nonce:    asked.Nonce,
		Test:     asked.Test,
		Seed:     asked.Seed,
		Clock:    asked.Clock,
		Verdict:  "fail",
	}
	if told.Failure = tested.Unbuilt; told.Failure != nil {
		return told
	}
	if order.needsBubble() && tested.StartsPrograms {
		told.Failure = undecided("the tests start other programs, and only the `seeded` clock "+
			"can simulate several processes", nil)
		told.IsUnsupported = true
		return told
	}
	begun := time.Now()
	left := order.carryOut(at, os.Stderr)
	// Where the runtime listens to signals, it notices no deadlock any more. So not every test
	// does.
	order.Signals = left.wantsSignals()
	first := left.failure(asked.Limits)
	told.Failure = first
	order.unpaced = left.mayBlamePacing(first) && asked.failsAgain(order, about, first)
	if order.Signals || order.unpaced {
		fmt.Fprintln(os.Stderr, "\nrunning the test again,", order.secondAttempt())
		clearTemp()
		left = order.carryOut(asked.setUp(about), os.Stderr)
		told.Failure = left.failure(asked.Limits)
	}
	if told.Failure != nil && told.Failure.Kind == needsRealClock {
		told.Failure = cmp.Or(asked.stallFailure(left, about), told.Failure)
	}
	told.Failure = tested.excuse(explainMissingProgram(left.explainLocks(told.Failure)))
	told.WallSeconds, told.VirtualSeconds = time.Since(begun).Seconds(), left.seconds()
	told.CPUSeconds = totalCPUTime.Seconds()
	told.IsReplacement, told.WasPaced = order.unpaced, left.trace.Paused > 0
	told.IsUnsupported = left.isUnsupportedBySynctest()
	told.figures = left.printed.figures
	told.Steps, told.TraceHash = left.trace.Switches, left.hash()
	if told.Failure == nil {
		told.Verdict = "pass"
	} else {
		told.Cause = left.howItEnded()
	}
	if told.Failure == nil && order.unpaced {
		told.Warnings = []string{"the test passed with its clients at full speed, but failed " +
			"at " + cmp.Or(first.Location, "its time limit") +
			" when the grader paused the clients to speed up the simulation"}
	}
	return told
}

// failsAgain tells whether the test fails at the same place with another seed. A test that needs
// fast clients always does. A rare bug does not, and a run without pacing would hide it.
func (asked *request) failsAgain(other order, about string, first *failure) bool {
	control, _ := asked.runControl(other.withOtherSeed(0), about, other.processorTime())
	again := control.failure(asked.Limits)
	return again != nil && again.Kind == first.Kind && again.Location == first.Location
}

// secondAttempt says how it differs from the first.
func (o order) secondAttempt() string {
	if o.unpaced {
		return "without pausing the test's clients"
	}
	return "with support for `signal.Notify`"
}

// remains are what the process of a test leaves.
type remains struct {
	order   order
	outcome outcome
	state   *os.ProcessState
	printed *output
	trace   trace
	// stopped tells whether we ended the process because its time was over.
	stopped bool
}

// cpuTime returns the CPU time that the processes of the test have used.
func (left remains) cpuTime() time.Duration {
	return max(left.state.UserTime()+left.state.SystemTime(), left.trace.ProcessorTime)
}

// totalCPUTime is the CPU time of all attempts and control runs that this judge has started.
var totalCPUTime time.Duration

// carryOut runs the test in a process of its own.
func (o order) carryOut(at site, shown io.Writer) remains {
	return o.carryOutWithin(at, shown, o.processorTime())
}

// carryOutWithin is like carryOut, but stops a seeded run when it has used maxCPU.
func (o order) carryOutWithin(at site, shown io.Writer, maxCPU time.Duration) remains {
	left := remains{order: o, printed: newOutput(shown)}
	left.printed.isPlayed = o.Test == scenarioTest
	result, results, err := os.Pipe()
	must(err)
	text, err := json.Marshal(o)
	must(err)
	// Without a time limit of the testing package's own, the runtime notices a deadlock.
	flags := slices.Concat([]string{"-test.paniconexit0", "-test.timeout=0"}, tested.Flags, o.flags)
	command := exec.Command(at.program, flags...)
	command.Args[0], command.ExtraFiles = o.seen(at.link), []*os.File{results}
	command.Dir, command.Env = at.folder, o.environment(at)
	var notes *os.File
	if o.Seeded {
		notes = o.prepare(command, at, maxCPU)
		o.recording.begin(command, notes)
	}
	input := filled(text)
	defer input.Close()
	log, logs, err := os.Pipe()
	must(err)
	command.Stdin, command.Stdout, command.Stderr = input, logs, logs
	must(command.Start())
	ended, stopped := make(chan struct{}), make(chan bool)
	go func() { stopped <- o.stopLate(command.Process, ended) }()
	go func() {
		_ = command.Wait()
		close(ended)
		_ = log.SetReadDeadline(time.Now())
	}()
	_, _ = io.Copy(left.printed, log)
	left.stopped, left.state = <-stopped, command.ProcessState
	_, _ = left.printed.Write(rest(log))
	left.printed.end()
	if len(left.printed.crash) > 0 || left.printed.endsWithReport {
		// Reports quote only what follows this heading.
		const heading = "before the list of goroutines, the test printed"
		if last := strings.Join(left.printed.last, "\n"); strings.TrimSpace(last) == "" {
			fmt.Fprintf(shown, "\n%s nothing\n", heading)
		} else {
			fmt.Fprintf(shown, "\n%s:\n%s\n", heading, last)
		}
	}
	if o.Seeded {
		o.recording.end(notes)
		left.trace = readTrace(notes)
	}
	totalCPUTime += left.cpuTime()
	logs.Close()
	results.Close()
	// A test ends once. Whoever else has said so knew the secret, and had no right to it.
	told, answers := outcome{}, json.NewDecoder(bytes.NewReader(rest(result)))
	if answers.Decode(&told) == nil && told.Secret == o.Secret && !answers.More() {
		left.outcome = told
	}
	return left
}

// rest returns what is in a pipe now, and closes it. Programs that the test has started may still
// hold its other end.
func rest(pipe *os.File) []byte {
	const ioctl, waiting = syscall.SYS_IOCTL, syscall.TIOCINQ
	defer pipe.Close()
	count := int32(0)
	_, _, _ = syscall.Syscall(ioctl, pipe.Fd(), waiting, uintptr(unsafe.Pointer(&count)))
	text := make([]byte, count)
	must(pipe.SetReadDeadline(time.Time{}))
	_, err := io.ReadFull(pipe, text)
	must(err)
	return text
}

// filled returns the end of a pipe that text can be read from at once, however busy the machine is.
func filled(text []byte) *os.File {
	input, inputs, err := os.Pipe()
	must(err)
	_, err = inputs.Write(text)
	must(err)
	must(inputs.Close())
	return input
}

// wantsSignals tells whether the test failed because it asked for signals on the simulated clock.
func (left remains) wantsSignals() bool {
	isNotify := func(line string) bool { return strings.HasPrefix(line, "os/signal.Notify(") }
	return !left.order.Signals && left.order.needsBubble() &&
		slices.ContainsFunc(left.printed.crash, isNotify)
}
