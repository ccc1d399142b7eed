//go:build faketime

// The lives of a run's processes. A program with this runtime takes turns with the others. Any
// other is a tool, which runs to its end while the clock stands still.

package runtime

import (
	"internal/runtime/atomic"
	"unsafe"
)

const (
	// firstID is beyond Linux's process ids, so that one of ours never means a real process.
	firstID = 5_000_000
	// A program gets its first turn between loadNS and twice that after it was started, so that
	// its parent goes on first. Then it pays startNS.
	loadNS  = 1e6
	startNS = 4e6
	// A tool that does not compute for slowToolNS is slow, and after toolPatienceNS it is no tool.
	slowToolNS     = 200e6
	toolPatienceNS = 2e9
)

// States of a process.
const (
	unused = iota
	starting
	alive
	leaving
	tool
	dead
)

// Ways in which a process ends. They must match `Exit` in the crate `recording`.
const (
	exited    = 1 << 8
	signalled = 2 << 8
)

type process struct {
	state uint32
	// bell rings when its turn comes, and when its state changes at the start.
	bell uint32
	// pid is its real id. The run sees id and parent, which follow from the seed.
	pid, id, parent int32
	// news counts the deaths of its children and the signals to it.
	news     uint32
	signals  uint64
	wake     int64
	cpu      int64
	hasInput bool
	hasRun   bool
	// ending is exited plus its exit code, or signalled plus the signal. It stays 0 after a panic.
	ending uint16
	// computesUntil is its next timer, if all its goroutines that can run have long turns.
	computesUntil int64
}

func (p *process) index() uint32 {
	first := uintptr(unsafe.Pointer(&sim.processes))
	return uint32((uintptr(unsafe.Pointer(p)) - first) / unsafe.Sizeof(*p))
}

var (
	// seenNews is the count of news that this process has spread to its listeners.
	seenNews  uint32
	listeners gList
	// pendingTools are those of this process that read from a pipe and have not been waited for.
	pendingTools int
	// caught are the signals that wait for the package os/signal.
	caught uint64
)

// findProcess returns the process with this id; nil if there is none.
func findProcess(id int32) *process {
	for i := range sim.used {
		if one := &sim.processes[i]; one.state != unused && one.id == id {
			return one
		}
	}
	return nil
}

// joinAsChild waits until the parent has entered this process, and then for its turn.
func joinAsChild() {
	pid := int32(getpid())
	for self == nil {
		parent, _ := call(sysGetppid, 0, 0, 0, 0)
		isExpected := false
		for i := range sim.processes {
			one := &sim.processes[i]
			state := atomic.Load(&one.state)
			if state == starting && one.pid == pid {
				self = one
			} else if state == tool && one.pid == pid {
				parent = 0
			}
			isExpected = isExpected || state == alive && one.pid == int32(parent)
		}
		if !isExpected || parent == 0 {
			sim.over = toolStartsProgram
			exit(1)
		}
		osyield()
	}
	atomic.Store(&self.state, alive)
	ring(&self.bell)
	awaitTurn()
}

// ownIDs returns the ids of this process and of its parent; zeros on the real clock.
//
//go:linkname ownIDs syscall.runtime_ownIDs
func ownIDs() (id, parent int) {
	if faketime == 0 {
		return 0, 0
	}
	if found := findProcess(self.parent); found == nil || found.state == dead {
		return int(self.id), 1
	}
	return int(self.id), int(self.parent)
}

// adopt enters a child that was started from this file, and returns its id.
//
//go:linkname adopt syscall.runtime_adopt
func adopt(pid int, file [2]uint64, readsPipe bool) int {
	mp := acquirem()
	if !seesExit(int32(pid)) {
		endRun(notSimulated)
	}
	child := newProcess()
	sim.started++
	*child = process{pid: int32(pid), id: firstID + sim.started, parent: self.id}
	child.wake = faketime + loadNS + int64(seeded()%loadNS)
	if isProgram(file) {
		atomic.Store(&child.state, starting)
		// Until then it has copies of this process's sockets.
		for atomic.Load(&child.state) == starting {
			if awaitRing(&child.bell, 0, lookNS); awaitExit(child.pid, 0) {
				bury(child)
			}
		}
	} else {
		atomic.Store(&child.state, tool)
		if readsPipe {
			pendingTools++
		} else {
			awaitTool(child)
		}
	}
	releasem(mp)
	return int(child.id)
}

//go:linkname isProgram syscall.runtime_isProgram
func isProgram(file [2]uint64) bool {
	for _, program := range &sim.programs {
		if program == file && file != [2]uint64{} {
			return true
		}
	}
	return false
}

// newProcess returns an entry that is unused, or that of a dead orphan.
func newProcess() *process {
	for i := range sim.used {
		one := &sim.processes[i]
		if one.state == unused {
			return one
		}
		if parent := findProcess(one.parent); one.state == dead {
			if parent == nil || parent.state == dead {
				return one
			}
		}
	}
	if sim.used == mostProcesses {
		endRun(notSimulated)
	}
	sim.used++
	return &sim.processes[sim.used-1]
}

// awaitTool waits for the end of a tool, in real time.
func awaitTool(child *process) {
	used, idle := int64(0), int64(0)
	for !awaitExit(child.pid, lookNS) {
		if now := cpuOf(child.pid); now != used {
			used = now
		} else {
			idle += lookNS
		}
		if idle > slowToolNS {
			sim.doubt = slowTool
		}
		if idle > toolPatienceNS {
			endRun(toolGoesOn)
		}
		ring(&sim.alarm)
	}
	if sim.over != 0 {
		endRun(sim.over)
	}
	bury(child)
}

// settleTools waits for the pending tools. All goroutines wait, so these have all their input.
func settleTools() {
	for i := range sim.used {
		if one := &sim.processes[i]; one.state == tool && one.parent == self.id {
			awaitTool(one)
		}
	}
	pendingTools = 0
	self.news++
}

// awaitTools keeps a goroutine from reading a pipe while a tool may be writing to it.
//
//go:linkname awaitTools os.runtime_awaitTools
func awaitTools() {
	for faketime != 0 {
		seen := self.news
		if pendingTools == 0 {
			return
		}
		awaitNews(seen)
	}
}

// bury takes in that a process has ended, and all its files are closed.
func bury(one *process) {
	atomic.Store(&one.state, dead)
	noteExit(one.id, one.ending)
	if parent := findProcess(one.parent); parent != nil {
		tell(parent)
	}
}

func tell(one *process) {
	one.news++
	one.wake, one.computesUntil = min(one.wake, sim.now), 0
}

// leave tells the watcher that this process is about to end, which it would find out later anyway.
func leave(ending uint16) {
	if faketime != 0 && !isRoot() {
		sim.now = faketime
		self.ending = ending
		atomic.Store(&self.state, leaving)
		ring(&sim.alarm)
	}
}

// reap waits for the end of the child with this id, or of any if it is below 1. It returns the real
// id, and the one that the run sees: 0 if it may not wait for it, -1 without such a child.
//
//go:linkname reap syscall.runtime_reap
func reap(id int, mayWait bool) (pid, found int) {
	for {
		seen, exists := self.news, false
		for i := range sim.used {
			one := &sim.processes[i]
			if one.state == unused || one.parent != self.id || id > 0 && int(one.id) != id {
				continue
			}
			if exists = true; one.state == dead {
				one.state = unused
				return int(one.pid), int(one.id)
			}
		}
		if !exists {
			return 0, -1
		}
		if !mayWait {
			return 0, 0
		}
		awaitNews(seen)
	}
}

// sendSignal sends a signal, or none if it is 0, and tells whether there is such a process.
//
//go:linkname sendSignal syscall.runtime_sendSignal
func sendSignal(id int, signal uint32) bool {
	mp := acquirem()
	one := findProcess(int32(id))
	switch {
	case one == nil || signal == 0 || one.state == dead:
	case signal == _SIGSTOP || signal == _SIGTSTP || one.state == tool:
		endRun(notSimulated)
	case signal == _SIGKILL:
		if one.ending = signalled + _SIGKILL; one == self {
			leave(one.ending)
		}
		call(sysKill, uintptr(one.pid), _SIGKILL, 0, 0)
		for !awaitExit(one.pid, lookNS) {
		}
		bury(one)
	default:
		one.signals |= 1 << (signal % 64)
		tell(one)
	}
	releasem(mp)
	return one != nil
}

// spreadNews acts on signals, and wakes the goroutines that wait for news.
func spreadNews() {
	seenNews = self.news
	for signal := uint32(1); signal < 64 && self.signals != 0; signal++ {
		bit := uint64(1) << signal
		if self.signals&bit == 0 {
			continue
		}
		self.signals &^= bit
		flags := sigtable[signal].flags
		if sig.wanted[signal/32]&(1<<(signal%32)) != 0 {
			caught |= bit
		} else if !signal_ignored(signal) && flags&(_SigKill|_SigThrow) != 0 {
			leave(signalled + uint16(signal))
			dieFromSignal(signal)
		}
	}
	injectglist(&listeners)
}

// awaitSignal returns the next signal that the program has asked for.
func awaitSignal() uint32 {
	for {
		seen := self.news
		for signal := range uint32(64) {
			if caught&(1<<signal) != 0 {
				caught &^= 1 << signal
				return signal
			}
		}
		awaitNews(seen)
	}
}

// awaitNews parks the goroutine until the count of news is no longer seen.
func awaitNews(seen uint32) {
	getg().stretch.news = seen
	gopark(listen, nil, waitReasonZero, traceBlockGeneric, 1)
}

func listen(gp *g, _ unsafe.Pointer) bool {
	if gp.stretch.news != self.news {
		return false
	}
	listeners.push(gp)
	return true
}
