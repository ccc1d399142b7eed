//go:build go1.25

package graderharness

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/fnv"
	"io"
	"math"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"
)

// terms are what the runtime is told of a run with a seed. They and the trace have the layout of
// world in the runtime's world.go.
type terms struct {
	Magic, Seed uint64
	// Start and Limit are on the run's clock.
	Start, Limit  int64
	ProcessorTime time.Duration
	// Core is the one that all processes share, or -1.
	Core int64
	// Paces is 1 if busy clients may be paced.
	Paces uint64
	// Programs are device and inode of the executables that have the runtime.
	Programs [128][2]uint64
	// Files mark the lab's sources, plus 1 for the course's. Spares is 1 if the run spares those.
	Files  [256]uint64
	Spares uint64
	// These are the run's probe, on its clock.
	BranchSeed                   uint64
	BranchAt, WatchFrom, WatchTo int64
}

// A trace is what the runtime notes of a run with a seed.
type trace struct {
	// Hash of the order in which goroutines ran, and when.
	Hash     uint64
	Switches uint64
	// Now is the last time on the run's clock, of which Work was charged for computing.
	Now           int64
	Work          time.Duration
	ProcessorTime time.Duration
	// Over says why the run was ended, if it was.
	Over uint64
	// Doubt says why a failure of this run may be the simulation's, if it may.
	Doubt uint64
	// Paused is how long clients were held back, and PausedUntil the end of the last pause.
	Paused      time.Duration
	PausedUntil int64
	// A goroutine has not waited from BusySince to BusyAt, when it was at this line and file.
	// Progress is when a goroutine of the test last did something meanwhile.
	Progress, BusySince, BusyAt, BusyLine int64
	BusyFile                              [256]byte
}

// Why a run is over before its test is.
const (
	timeIsOver = 1 + iota
	processorIsOver
	allAsleep
	standsStill
	toolGoesOn
	toolStartsProgram
	notSimulated
)

const (
	worldBytes = 32 << 10
	worldMagic = 0x646c726f7762616c
)

// testersFile matches the usual names of a course's files, which may lie among a student's own.
const testersFile = `/(lab(rpc|gob)|network|(tester|kvtest)\d*)/|[/_](config|persister|test)\.go$`

// runProbe is the probe of the judge's run. It is no field of the order, since the test's process
// allocates that, and a larger one would give each seed another run.
var runProbe probe

// processorTime is what a run with a seed may really use: more than its test would have on the real
// clock.
func (o order) processorTime() time.Duration {
	return seconds(o.Seconds) + 5*time.Second
}

// prepare makes command one for a run with a seed, and returns the file that its trace goes to.
func (o order) prepare(command *exec.Cmd, at site, maxCPU time.Duration) *os.File {
	told := terms{
		Magic:         worldMagic,
		Seed:          o.Seed,
		Start:         o.Start,
		Limit:         o.Start + int64(seconds(o.Seconds)),
		ProcessorTime: maxCPU,
		Core:          -1,
		BranchAt:      math.MaxInt64,
	}
	if o.core != nil {
		told.Core = *o.core
	}
	if tested.Paces && !o.unpaced {
		told.Paces = 1
	}
	if tested.SparesCourse {
		copy(told.Files[:], append(marks(tested.OwnFiles, 0), marks(tested.CourseFiles, 1)...))
		told.Spares = 1
	}
	if branch := runProbe.Branch; branch != nil {
		told.BranchAt, told.BranchSeed = o.Start+branch.At, branch.Seed
	}
	if watch := runProbe.Watch; watch != nil && o.recording.pipe != nil {
		told.WatchFrom, told.WatchTo = o.Start+watch.From, o.Start+watch.To
		isTesters := regexp.MustCompile(testersFile).MatchString
		own := slices.DeleteFunc(slices.Clone(tested.OwnFiles), isTesters)
		copy(told.Files[:], marks(own, 0))
	}
	// A program beyond these sends its run to the real clock.
	programs := append([]string{at.program}, at.programs...)
	for i, program := range programs[:min(len(programs), len(told.Programs))] {
		var about syscall.Stat_t
		must(syscall.Stat(program, &about))
		told.Programs[i] = [2]uint64{uint64(about.Dev), about.Ino}
	}
	notes, err := os.CreateTemp("", "trace-")
	must(err)
	must(os.Remove(notes.Name()))
	must(binary.Write(notes, binary.NativeEndian, &told))
	command.ExtraFiles = append(command.ExtraFiles, notes)
	// The testing package takes this from the number of processors, which is 1 here.
	command.Args = append(command.Args, "-test.parallel=8")
	return notes
}

// marks returns the numbers by which the runtime's course.go knows files, each plus whose.
func marks(files []string, whose uint64) (all []uint64) {
	for _, file := range files {
		hash := fnv.New64a()
		hash.Write([]byte(file))
		all = append(all, hash.Sum64()&^1|whose)
	}
	return all
}

// readTrace reads what the runtime has written, and closes the file.
func readTrace(notes *os.File) trace {
	read, begin := trace{}, int64(binary.Size(terms{}))
	must(binary.Read(io.NewSectionReader(notes, begin, worldBytes), binary.NativeEndian, &read))
	must(notes.Close())
	return read
}

func (t trace) elapsed() time.Duration {
	return time.Duration(max(t.Now-tested.Start*int64(time.Second), 0))
}

// busyLoop returns the place of a loop that has not waited for the second half of the run.
func (t trace) busyLoop() (place string, found bool) {
	if t.BusySince == 0 || t.BusySince > t.half() || t.BusyAt < t.half() {
		return "", false
	}
	file, _ := ofSubmission(string(bytes.TrimRight(t.BusyFile[:], "\x00")))
	return fmt.Sprintf("%s:%d", file, t.BusyLine), true
}

// half is the middle of the run on its clock.
func (t trace) half() int64 {
	return t.Now - int64(t.elapsed()/2)
}

// aftermath is how long after a pause a failure may be one for work that was too slow. A pause
// may end up to 200 ms before the tester wakes up (see the runtime's drivers.go).
const aftermath = 250 * time.Millisecond

// mayBlamePacing tells whether a run may have failed only because its clients were held back: the
// tester complained during a pause or just after, or the pauses made the test late.
func (left remains) mayBlamePacing(why *failure) bool {
	t := left.trace
	// Testers end the process for wrong results, which a second attempt could hide.
	if why == nil || t.Paused == 0 || why == left.printed.logFatal {
		return false
	}
	// Slow clients cannot make a correct service give wrong answers.
	if strings.Contains(why.Message, "not linearizable") {
		return false
	}
	if why.Kind == "time-limit" {
		return t.Paused > t.elapsed()/4
	}
	return why.Kind == "check" && time.Duration(t.Now-t.PausedUntil) < aftermath
}

// seconds that the run took on its clock, if that is known.
func (left remains) seconds() float64 {
	if left.order.Seeded {
		return left.trace.elapsed().Seconds()
	}
	return left.outcome.Seconds
}

// hash of a run: two runs are the same if it is. None if the machine's own time has ended the run.
func (left remains) hash() string {
	if !left.order.Seeded || left.trace.Over == processorIsOver || left.trace.Over > allAsleep {
		return ""
	}
	return fmt.Sprintf("%016x", left.trace.Hash^left.printed.hash.Sum64())
}
