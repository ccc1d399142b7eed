//go:build faketime

// What Go's runtime knows of system calls, up to version 1.25.

package runtime

import "internal/runtime/syscall"

// systemCall makes a system call that the scheduler is not told of.
//
//go:nosplit
func systemCall(num, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	return syscall.Syscall6(num, a1, a2, a3, a4, a5, a6)
}

type epollEvent = syscall.EpollEvent
