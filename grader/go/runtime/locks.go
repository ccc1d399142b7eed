//go:build faketime

// Who holds a lock. Go's mutexes do not know their holders, so a list of goroutines shows only who
// waits. Nothing here allocates or can end a turn, so the run stays the same.

package runtime

import (
	"internal/goarch"
	"internal/stringslite"
	"unsafe"
)

// A hold is the last time that a mutex was taken.
type hold struct {
	mutex  uintptr
	holder guintptr
	goid   uint64 // The runtime uses a g again.
	// callers are the innermost return addresses, of which the first ones are in the package sync.
	callers [3]uintptr
	// isAwaited tells whether a goroutine waits for this mutex. No other one then gets the entry.
	isAwaited bool
}

// holds is a cache, by the address of the mutex.
var holds [4093]hold

//go:nosplit
func holdOf(mutex uintptr) *hold {
	return &holds[mutex%uintptr(len(holds))]
}

// noteWanted takes in that the current goroutine may have to wait for mutex. A larger g would
// change what is allocated, and this runtime is never built with the race detector. For a read
// lock, readers points to the number of readers. It is nil otherwise.
//
//go:linkname noteWanted sync.runtime_noteWanted
//go:nosplit
func noteWanted(mutex, readers *int32) {
	offerLockStall(mutex, readers)
	getg().racectx = uintptr(unsafe.Pointer(mutex))
}

// noteTaken takes in that the current goroutine has taken mutex.
//
//go:linkname noteTaken sync.runtime_noteTaken
//go:nosplit
func noteTaken(mutex uintptr) {
	h := holdOf(mutex)
	if !hasSeed() || h.isAwaited && h.mutex != mutex {
		return
	}
	*h = hold{mutex: mutex, holder: getg().guintptr(), goid: getg().goid}
	for i, frame := 0, getfp(); i < len(h.callers) && frame != 0; i++ {
		h.callers[i] = *(*uintptr)(unsafe.Pointer(frame + goarch.PtrSize))
		frame = *(*uintptr)(unsafe.Pointer(frame))
	}
}

// noteLockWait takes in that gp is about to wait for a lock.
func noteLockWait(gp *g) {
	gp.waitsince = faketime
	if h := holdOf(gp.racectx); h.mutex == gp.racectx {
		h.isAwaited = true
	}
}

// printLockWait adds to the heading of gp, at the end of a run, since when it waits for a lock and
// who has taken that where. The holder's id is 0 if it has ended. The judge reads these words.
func printLockWait(gp *g) {
	if faketime == 0 || sim.over == 0 || !gp.waitreason.isMutexWait() || gp.waitsince == 0 {
		return
	}
	print(", since ", gp.waitsince)
	h := holdOf(gp.racectx)
	// A writer waits for readers, and those are not noted.
	if h.mutex != gp.racectx || h.holder == 0 || gp.waitreason == waitReasonSyncRWMutexLock {
		return
	}
	id := h.goid
	if holder := h.holder.ptr(); holder.goid != id || readgstatus(holder) == _Gdead {
		id = 0
	}
	for _, pc := range h.callers {
		if function := findfunc(pc); function.valid() {
			inlined, frame := newInlineUnwinder(function, pc-1)
			if file, line := inlined.fileLine(frame); !stringslite.HasPrefix(file, "sync/") {
				print(", taken by ", id, " at ", file, ":", line)
				return
			}
		}
	}
}
