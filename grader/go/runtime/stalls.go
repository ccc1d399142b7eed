//go:build faketime

// Support for the scenario event `stall`. The runtime calls a hook before a server's goroutine
// takes a lock, and before a new goroutine runs. The player's stalls.go implements the hook.
//
// The addresses of a program's types affect its runs. This file therefore adds no field to g, and
// most of its code is reachable only from setStallHook. The linker removes that code from the
// programs with a course's tests, so the types in these programs rarely move.

package runtime

import "unsafe"

// A stallHook gets the current goroutine's ID and its innermost return addresses. For a new
// goroutine, mutex is nil, and the only address is that of the go statement. readers is nil unless
// the goroutine takes a read lock.
type stallHook = func(goid uint64, callers [8]uintptr, mutex, readers *int32)

// stallFuncs has the hook or 0, and the functions stallBeforeLock and wrapBody. The fields are not
// pointers, because the size of the global pointers affects when the garbage collector runs.
var stallFuncs struct{ hook, beforeLock, wrapBody uintptr }

// setStallHook installs hook, which must be a top-level function or nil.
//
//go:linkname setStallHook
func setStallHook(hook stallHook) {
	*(*func(*int32, *int32))(unsafe.Pointer(&stallFuncs.beforeLock)) = stallBeforeLock
	*(*func(*g, uintptr, *funcval) *funcval)(unsafe.Pointer(&stallFuncs.wrapBody)) = wrapBody
	*(*stallHook)(unsafe.Pointer(&stallFuncs.hook)) = hook
}

// exemptFromStalls turns the hook off for the current goroutine and for its go statements. The
// flag is raceignore, which is free because this runtime is never built with the race detector.
//
//go:linkname exemptFromStalls
func exemptFromStalls() {
	getg().raceignore = 1
}

// mayStall tells whether there is a hook, and gp runs a server's code without being exempt.
//
//go:nosplit
func mayStall(gp *g) bool {
	return stallFuncs.hook != 0 && gp.owner != 0 && !gp.isInCall && gp.raceignore == 0
}

// offerLockStall is called before the current goroutine takes a lock.
//
//go:nosplit
func offerLockStall(mutex, readers *int32) {
	if mayStall(getg()) {
		(*(*func(*int32, *int32))(unsafe.Pointer(&stallFuncs.beforeLock)))(mutex, readers)
	}
}

// entryFunction returns the function with which newg begins. parent has started newg at pc, in
// order to run body.
func entryFunction(newg, parent *g, pc uintptr, body *funcval) *funcval {
	newg.raceignore = 0
	if !mayStall(parent) {
		return body
	}
	wrap := *(*func(*g, uintptr, *funcval) *funcval)(unsafe.Pointer(&stallFuncs.wrapBody))
	return wrap(newg, pc, body)
}

func wrapBody(newg *g, pc uintptr, body *funcval) *funcval {
	// The hook must not delay a goroutine that the runtime waits for, such as a collector's worker.
	if funcpkgpath(findfunc(pc)) == "runtime" {
		return body
	}
	newg.param = unsafe.Pointer(body)
	entry := stallBeforeBody
	return *(**funcval)(unsafe.Pointer(&entry))
}

func stallBeforeBody() {
	gp := getg()
	body := *(*func())(unsafe.Pointer(&gp.param))
	gp.param = nil
	callStallHook([8]uintptr{gp.gopc}, nil, nil)
	body()
}

func stallBeforeLock(mutex, readers *int32) {
	var callers [8]uintptr
	fpTracebackPCs(unsafe.Pointer(getfp()), callers[:])
	callStallHook(callers, mutex, readers)
}

func callStallHook(callers [8]uintptr, mutex, readers *int32) {
	if gp, hook := getg(), *(*stallHook)(unsafe.Pointer(&stallFuncs.hook)); hook != nil {
		// The hook takes locks too.
		gp.raceignore = 1
		hook(gp.goid, callers, mutex, readers)
		gp.raceignore = 0
	}
}

// mayHoldLock tells whether the current goroutine may still hold a lock that it has taken earlier.
// The answer can be a false yes, because the runtime does not know who holds a read lock.
//
//go:linkname mayHoldLock
func mayHoldLock(mutex, readers *int32) bool {
	if readers != nil {
		return *readers != 0
	}
	const lockedBit = 1
	address := uintptr(unsafe.Pointer(mutex))
	h := holdOf(address)
	return *mutex&lockedBit != 0 && (h.mutex != address || h.goid == getg().goid)
}
