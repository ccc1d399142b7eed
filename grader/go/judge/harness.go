//go:build go1.25

// Package graderharness is the part of the grader that is written in Go.
//
// It is in two programs. The judge has no line of a submission: it reads the request for a run,
// starts the other program for the test, and writes the record. The other one is the test binary of
// the submission's package. There, every package of the submission imports this one, so that Go
// initializes it first: before any code of the submission runs, the order for the test has been
// read.
package graderharness

import (
	"os"
	"syscall"
)

// entry is the file that the grader adds to the tests of a submission's package.
const entry = "grader_entry_test.go"

func init() {
	if os.Getenv(roleMarker) != "" {
		hideMemory()
		takeOrder()
	}
}

// hideMemory keeps the memory of this process from being read as a file, by others and by itself.
func hideMemory() {
	const setDumpable = 4
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, setDumpable, 0, 0)
}

// must ends the process where the machine does not do its part.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
