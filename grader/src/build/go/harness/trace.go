//go:build go1.25

package graderharness

import (
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// A trace is what the runtime notes of a run with a seed. Its layout is that of runTrace in the
// runtime's clock.go.
type trace struct {
	// Hash of the order in which goroutines ran, and when.
	Hash     uint64
	Switches uint64
	// Nanoseconds that the run took on its clock.
	Nanoseconds int64
	// Forced is not 0 if the machine's own time has decided something.
	Forced uint64
	// Over says which limit has ended the run, if one did.
	Over uint64
	// Busy are the nanoseconds that passed only because a goroutine computed.
	Busy int64
}

const (
	timeIsOver      = 1
	processorIsOver = 2
)

// traceBytes are what the runtime wants to have.
const traceBytes = 1 << 12

// mostProcessorTime is what a run with a seed may use at most.
const mostProcessorTime = 30 * time.Second

// processorTime is what this run may use. Computing takes no time on its clock, but on the real
// one, the test would be late.
func (o order) processorTime() time.Duration {
	return min(seconds(o.Seconds), mostProcessorTime)
}

// prepare makes command one for a run with a seed, and returns the file that its trace goes to.
func (o order) prepare(command *exec.Cmd) *os.File {
	notes, err := os.CreateTemp("", "trace-")
	must(err)
	must(os.Remove(notes.Name()))
	must(notes.Truncate(traceBytes))
	command.ExtraFiles = append(command.ExtraFiles, notes)
	// The testing package takes this from the number of processors, which is 1 here.
	command.Args = append(command.Args, "-test.parallel=8")
	// Whatever takes memory changes the run. So the environment is always the same.
	command.Env = []string{
		roleMarker + "=test",
		"GOMAXPROCS=1",
		fmt.Sprintf("GRADER_SEED=%d,%d,%d", o.Seed, seconds(o.Seconds), o.processorTime()),
	}
	for _, name := range []string{"HOME", "LANG", "PATH", "TMPDIR"} {
		command.Env = append(command.Env, name+"="+os.Getenv(name))
	}
	return notes
}

// readTrace reads what the runtime has written, and closes the file.
func readTrace(notes *os.File) trace {
	read := trace{}
	must(binary.Read(io.NewSectionReader(notes, 0, traceBytes), binary.NativeEndian, &read))
	must(notes.Close())
	return read
}

// seconds that the run took on its clock, if that is known.
func (left remains) seconds() float64 {
	if left.order.Seeded {
		return time.Duration(left.trace.Nanoseconds).Seconds()
	}
	return left.outcome.Seconds
}

// warnings are what a person should know of a run that is no failure.
func (left remains) warnings() []string {
	if left.trace.Forced == 0 {
		return nil
	}
	return []string{"the seed does not fix this run: the test computed, or was in a system " +
		"call, for more than 0.2 s without a pause"}
}

// hash of a run: two runs are the same if it is. None if not even the seed fixes the run.
func (left remains) hash() string {
	if !left.order.Seeded || left.trace.Forced != 0 {
		return ""
	}
	return fmt.Sprintf("%016x", left.trace.Hash^left.printed.hash.Sum64())
}
