//go:build faketime

// The system calls that the simulation makes itself, unknown to the scheduler.

package runtime

import (
	"internal/goarch"
	"internal/runtime/atomic"
	"unsafe"
)

// Their numbers on x86-64 and on ARM64.
const (
	sysClock       = 228*goarch.IsAmd64 + 113*goarch.IsArm64
	sysDup         = 292*goarch.IsAmd64 + 24*goarch.IsArm64
	sysEpollCreate = 291*goarch.IsAmd64 + 20*goarch.IsArm64
	sysEpollCtl    = 233*goarch.IsAmd64 + 21*goarch.IsArm64
	sysEpollWait   = 281*goarch.IsAmd64 + 22*goarch.IsArm64
	sysFutex       = 202*goarch.IsAmd64 + 98*goarch.IsArm64
	sysGetppid     = 110*goarch.IsAmd64 + 173*goarch.IsArm64
	sysKill        = 62*goarch.IsAmd64 + 129*goarch.IsArm64
	sysPidfdOpen   = 434
	sysPoll        = 271*goarch.IsAmd64 + 73*goarch.IsArm64
	sysPread       = 17*goarch.IsAmd64 + 67*goarch.IsArm64
	sysSetAffinity = 203*goarch.IsAmd64 + 122*goarch.IsArm64
)

// call makes a system call. It must not grow the stack, since its arguments may point there.
//
//go:nosplit
func call(number, a1, a2, a3, a4 uintptr) (result, errno uintptr) {
	result, _, errno = systemCall(number, a1, a2, a3, a4, 0, 0)
	return result, errno
}

//go:nosplit
func address[T any](of *T) uintptr {
	return uintptr(unsafe.Pointer(of))
}

// moveFile gives an open file another descriptor, which children inherit.
func moveFile(from, to uintptr) {
	if _, err := call(sysDup, from, to, 0, 0); err != 0 {
		throw("a run needs a limit of at least 1024 open files")
	}
	closefd(int32(from))
}

// clockNS returns the time on one of the system's clocks; 0 if there is no such clock.
//
//go:nosplit
func clockNS(clock uintptr) int64 {
	var now [2]int64
	call(sysClock, clock, address(&now), 0, 0)
	return now[0]*1e9 + now[1]
}

// cpuOf returns the processor time that a process has used.
func cpuOf(pid int32) int64 {
	return clockNS(uintptr(^int(pid)<<3 | 2))
}

// ring wakes whoever waits for a bell in shared memory.
func ring(bell *uint32) {
	atomic.Xadd(bell, 1)
	call(sysFutex, address(bell), 1 /* FUTEX_WAKE */, 2, 0)
}

// awaitRing waits while a bell has this count, for at most ns if that is not negative.
func awaitRing(bell *uint32, count uint32, ns int64) {
	if ns < 0 {
		call(sysFutex, address(bell), 0 /* FUTEX_WAIT */, uintptr(count), 0)
		return
	}
	patience := [2]int64{ns / 1e9, ns % 1e9}
	call(sysFutex, address(bell), 0, uintptr(count), address(&patience))
}

// awaitExit waits at most ns for the end of a process, and tells whether it has come.
func awaitExit(pid int32, ns int64) bool {
	const noSuchProcess = 3
	file, err := call(sysPidfdOpen, uintptr(pid), 0, 0, 0)
	if err != 0 {
		return err == noSuchProcess
	}
	wanted, patience := [2]int32{int32(file), 1 /* POLLIN */}, [2]int64{ns / 1e9, ns % 1e9}
	count, err := call(sysPoll, address(&wanted), 1, address(&patience), 0)
	for err == _EINTR {
		count, err = call(sysPoll, address(&wanted), 1, address(&patience), 0)
	}
	closefd(int32(file))
	return err == 0 && count == 1
}
