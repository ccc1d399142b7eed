//go:build go1.25

package graderharness

import (
	"encoding/binary"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// A recording is the pipe through which the grader reads what happens in a run with a seed.
type recording struct {
	pipe *os.File
	// wanted is as in tapeHead.
	wanted uint64
}

// A tapeHead is the beginning of tapeMemory in the runtime's tape.go, which follows the world.
type tapeHead struct {
	// Wanted is 1 for what Raft's checkers need, and 2 for all that a trace shows.
	Wanted, Used, Numbers uint64
}

const (
	tapeBytes = 4 << 20
	// headerBytes is the size of a record's header, and kindAt the place of its kind.
	headerBytes = 48
	kindAt      = 40
)

// openRecording opens the pipe that the grader has left in the run's folder, if it has.
func (asked *request) openRecording() recording {
	path := filepath.Join(os.TempDir(), "grader-recording")
	pipe, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return recording{}
	}
	must(os.Remove(path))
	opened := recording{pipe: os.NewFile(uintptr(pipe), path), wanted: 1}
	if asked.Trace != "" {
		opened.wanted = 2
	}
	return opened
}

// begin gives the tape in notes and the pipe to command. Its first record tells the grader to
// forget an earlier attempt.
func (r recording) begin(command *exec.Cmd, notes *os.File) {
	head := tapeHead{Wanted: r.wanted}
	must(notes.Truncate(worldBytes + int64(binary.Size(head)) + tapeBytes))
	must(binary.Write(io.NewOffsetWriter(notes, worldBytes), binary.NativeEndian, &head))
	if r.pipe != nil {
		first := [headerBytes]byte{0: headerBytes, kindAt: 'R'}
		_, _ = r.pipe.Write(first[:])
		command.ExtraFiles = append(command.ExtraFiles, r.pipe)
	}
}

// end sends the records that are left on the tape in notes.
func (r recording) end(notes *os.File) {
	var head tapeHead
	tape := io.NewSectionReader(notes, worldBytes, int64(binary.Size(head))+tapeBytes)
	if r.pipe != nil && binary.Read(tape, binary.NativeEndian, &head) == nil {
		_, _ = io.CopyN(r.pipe, tape, int64(head.Used))
	}
}
