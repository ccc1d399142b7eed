//go:build faketime

// What Go's runtime knows of system calls, since version 1.26.

package runtime

import "internal/runtime/syscall/linux"

// systemCall makes a system call that the scheduler is not told of.
//
//go:nosplit
func systemCall(num, a1, a2, a3, a4, a5, a6 uintptr) (r1, r2, errno uintptr) {
	return linux.Syscall6(num, a1, a2, a3, a4, a5, a6)
}

type epollEvent = linux.EpollEvent
