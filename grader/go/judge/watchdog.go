//go:build go1.25

package graderharness

import (
	"os"
	"syscall"
	"time"
	"unsafe"
)

// The clock of a bubble stands still while a goroutine computes, or waits for something that is
// not of the test's. These are how long it may do so.
const (
	longestComputing = 45 * time.Second
	longestWaiting   = 15 * time.Second
)

const (
	// lookEvery is how often we look at the process of a test in a bubble.
	lookEvery = time.Second
	// idle is the most processor time between two looks of a process that does little but wait.
	// Whoever computes on a busy machine gets more.
	idle = lookEvery / 20
)

// stopLate stops the process of a test whose time is over, and tells whether it did so. The process
// then prints where all goroutines are. If the machine has no time for it, that does not count.
func (o order) stopLate(process *os.Process, ended <-chan struct{}) bool {
	if o.Seeded {
		// The runtime has a watcher of its own.
		<-ended
		return false
	}
	if o.Clock != simulated {
		select {
		case <-ended:
			return false
		case <-time.After(seconds(o.Seconds)):
			return process.Signal(syscall.SIGQUIT) == nil
		}
	}
	looks := time.NewTicker(lookEvery)
	defer looks.Stop()
	used, waited := time.Duration(0), time.Duration(0)
	for used < longestComputing && waited < longestWaiting {
		select {
		case <-ended:
			return false
		case <-looks.C:
		}
		now := timeUsedBy(process.Pid)
		if now-used < idle {
			waited += lookEvery
		}
		used = now
	}
	return process.Signal(syscall.SIGQUIT) == nil
}

// timeUsedBy returns how much processor time a process has used.
func timeUsedBy(pid int) time.Duration {
	// The number of the clock that Linux has for each process.
	clock, now := ^pid<<3|2, syscall.Timespec{}
	const get = syscall.SYS_CLOCK_GETTIME
	_, _, _ = syscall.Syscall(get, uintptr(clock), uintptr(unsafe.Pointer(&now)), 0)
	return time.Duration(now.Nano())
}
