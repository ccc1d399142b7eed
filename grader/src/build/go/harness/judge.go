//go:build go1.25

package graderharness

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// Judge reads the request, runs the test in a process of its own and writes the record.
func Judge(about string) {
	hideMemory()
	asked := new(request)
	must(json.NewDecoder(os.Stdin).Decode(asked))
	must(json.NewEncoder(os.Stdout).Encode(asked.carryOut(asked.setUp(about))))
}

// carryOut makes the run.
func (asked *request) carryOut(at site) *record {
	order := order{
		Secret:  rand.Text(),
		Test:    tested.Functions[asked.Test],
		Clock:   asked.Clock,
		Seconds: tested.Seconds,
		Seeded:  tested.Seeded && asked.Clock == simulated,
		Seed:    asked.Seed,
	}
	if asked.Limits.Seconds != nil {
		order.Seconds = *asked.Limits.Seconds
	}
	if asked.Level > 0 && tested.KnowsLevel {
		tested.Flags = append(tested.Flags, fmt.Sprintf("-vlevel=%d", asked.Level))
	}
	begun := time.Now()
	left := order.carryOut(at)
	if left.wantsSignals() {
		// Where the runtime listens to signals, it notices no deadlock any more. So not every test
		// does.
		order.Signals = true
		left = order.carryOut(at)
	}
	told := &record{
		Protocol:    protocol,
		Nonce:       asked.Nonce,
		Test:        asked.Test,
		Seed:        asked.Seed,
		Clock:       asked.Clock,
		Verdict:     "pass",
		Failure:     left.failure(asked.Limits),
		Warnings:    left.warnings(),
		WallSeconds: time.Since(begun).Seconds(),
		CPUSeconds:  (left.state.UserTime() + left.state.SystemTime()).Seconds(),
		figures:     left.printed.figures,
		Steps:       left.trace.Switches,
		TraceHash:   left.hash(),
	}
	told.VirtualSeconds = left.seconds()
	if told.Failure != nil {
		told.Verdict = "fail"
	}
	return told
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

// carryOut runs the test in a process of its own.
func (o order) carryOut(at site) remains {
	left := remains{order: o, printed: newOutput()}
	result, results, err := os.Pipe()
	must(err)
	text, err := json.Marshal(o)
	must(err)
	// Without a time limit of the testing package's own, the runtime notices a deadlock.
	flags := append([]string{"-test.paniconexit0", "-test.timeout=0"}, tested.Flags...)
	command := exec.Command(at.program, flags...)
	command.ExtraFiles = []*os.File{results}
	// A test may write files where it starts. Their names are the same in each run.
	command.Dir = at.folder
	command.Env = append(os.Environ(), roleMarker+"=test", "TMPDIR=.")
	if o.needsBubble() {
		command.Env = append(command.Env, "GODEBUG=asynctimerchan=0")
	}
	var notes *os.File
	if o.Seeded {
		notes = o.prepare(command)
	}
	input := filled(text)
	defer input.Close()
	command.Stdin = input
	printed := io.MultiWriter(os.Stderr, left.printed)
	command.Stdout, command.Stderr = printed, printed
	// Whatever the test has started may still hold its streams open.
	command.WaitDelay = time.Second
	must(command.Start())
	ended, stopped := make(chan struct{}), make(chan bool)
	go func() { stopped <- o.stopLate(command.Process, ended) }()
	_ = command.Wait()
	close(ended)
	left.state, left.stopped = command.ProcessState, <-stopped
	if len(left.printed.crash) > 0 && len(left.printed.last) > 0 {
		// Reports quote the end of a log.
		last := strings.Join(left.printed.last, "\n")
		fmt.Fprintf(os.Stderr, "\nbefore the list of goroutines, it printed:\n%s\n", last)
	}
	if o.Seeded {
		left.trace = readTrace(notes)
	}
	results.Close()
	must(result.SetReadDeadline(time.Now().Add(command.WaitDelay)))
	// A test ends once. Whoever else has said so knew the secret, and had no right to it.
	told, answers := outcome{}, json.NewDecoder(result)
	if answers.Decode(&told) == nil && told.Secret == o.Secret && !answers.More() {
		left.outcome = told
	}
	return left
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
