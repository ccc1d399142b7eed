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
	sysOpen        = 257*goarch.IsAmd64 + 56*goarch.IsArm64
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

const noSuchFile, noSuchProcess = 2, 3

// awaitExit waits at most ns for the end of a process, and tells whether it has come.
func awaitExit(pid int32, ns int64) bool {
	file, err := call(sysPidfdOpen, uintptr(pid), 0, 0, 0)
	if err != 0 {
		return err == noSuchProcess || pollExit(pid, ns)
	}
	wanted, patience := [2]int32{int32(file), 1 /* POLLIN */}, [2]int64{ns / 1e9, ns % 1e9}
	count, err := call(sysPoll, address(&wanted), 1, address(&patience), 0)
	for err == _EINTR {
		count, err = call(sysPoll, address(&wanted), 1, address(&patience), 0)
	}
	closefd(int32(file))
	return err == 0 && count == 1
}

// pollExit is awaitExit for kernels without pidfd_open, which came with Linux 5.3.
func pollExit(pid int32, ns int64) bool {
	const monotonic, pauseUS = 1, 200
	for end := clockNS(monotonic) + ns; ; usleep(pauseUS) {
		if _, hasEnded := statusOf(pid); hasEnded {
			return true
		}
		if clockNS(monotonic) >= end {
			return false
		}
	}
}

// seesExit tells whether awaitExit works for a child that nobody has waited for.
func seesExit(child int32) bool {
	if file, err := call(sysPidfdOpen, uintptr(child), 0, 0, 0); err == 0 {
		closefd(int32(file))
		return true
	}
	// /proc may be hidden, or be that of another namespace.
	parent, _ := statusOf(child)
	return parent == getpid()
}

// statusOf reads /proc/PID/stat. A process has ended, and closed its files, when it is a zombie
// without other threads. The parent is 0 where it is not known.
func statusOf(pid int32) (parent int, hasEnded bool) {
	var digits [20]byte
	var text [512]byte
	length := copy(text[:], "/proc/")
	length += copy(text[length:], itoa(digits[:], uint64(pid)))
	copy(text[length:], "/stat")
	file, err := call(sysOpen, 0, address(&text), _O_CLOEXEC, 0)
	if err != 0 {
		return 0, err == noSuchFile || err == noSuchProcess
	}
	count, err := call(sysPread, file, address(&text), uintptr(len(text)), 0)
	closefd(int32(file))
	if err != 0 {
		return 0, err == noSuchProcess
	}
	// Fields count from the last parenthesis, since the name before it may hold anything.
	const stateField, parentField, threadsField = 1, 2, 18
	field, threads, isZombie := 0, 0, false
	for _, letter := range text[:count] {
		switch {
		case letter == ')':
			field, parent, threads = 0, 0, 0
		case letter == ' ':
			field++
		case field == stateField:
			isZombie = letter == 'Z' || letter == 'X'
		case field == parentField:
			parent = 10*parent + int(letter-'0')
		case field == threadsField:
			threads = 10*threads + int(letter-'0')
		}
	}
	return parent, isZombie && threads <= 1
}
