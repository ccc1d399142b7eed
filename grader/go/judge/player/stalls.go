//go:build go1.25

// The event `stall` delays goroutines at one place. A place is a line of the Raft's code that
// takes a lock or starts a goroutine.

package player

import (
	"fmt"
	"math/rand/v2"
	"path"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"
	_ "unsafe" // For go:linkname.
)

// The runtime's stalls.go defines and documents these three functions.

//go:linkname setStallHook runtime.setStallHook
func setStallHook(hook func(goid uint64, callers [8]uintptr, mutex, readers *int32))

//go:linkname exemptFromStalls runtime.exemptFromStalls
func exemptFromStalls()

//go:linkname mayHoldLock runtime.mayHoldLock
func mayHoldLock(mutex, readers *int32) bool

// stallPercent is the chance that a goroutine stalls at the chosen place. A race needs a fast
// goroutine as well as a slow one.
const stallPercent = 50

type takenLock struct{ mutex, readers *int32 }

type stallState struct {
	// folder contains the Raft's constructor. Only lines in or below this folder are places.
	folder string
	// faultNumber identifies the current fault in the trace.
	faultNumber int

	// mu guards the fields below.
	mu sync.Mutex
	// places caches the place of each call stack, or "" if the stack has no place.
	places map[[8]uintptr]string
	// reached lists the places in the order in which goroutines first reached them.
	reached []string
	// locks has the locks that each goroutine may still hold, by the goroutine's ID.
	locks map[uint64][]takenLock
	// chosen is the end of the path of the place at which goroutines stall, or "".
	chosen      string
	maxDuration time.Duration
}

// stalls is nil if the scenario has no stall event.
var stalls *stallState

// recordPlaces starts to record the reached places, if the scenario has a stall event.
func (c *cluster) recordPlaces() {
	if !slices.ContainsFunc(given.Events, func(due event) bool { return due.Verb == "stall" }) {
		return
	}
	constructor := runtime.FuncForPC(reflect.ValueOf(c.Make).Pointer())
	file, _ := constructor.FileLine(constructor.Entry())
	stalls = &stallState{
		folder: path.Dir(file) + "/",
		places: map[[8]uintptr]string{}, locks: map[uint64][]takenLock{},
	}
	setStallHook(stallIfChosen)
}

// beginStalls carries out a stall event, and returns the words that follow it in the history.
func (c *cluster) beginStalls(due event) string {
	s := stalls
	s.mu.Lock()
	defer s.mu.Unlock()
	// Always draw, so that the run stays the same if the scenario specifies the drawn place.
	number, place := rand.Int(), due.requestedPlace()
	if place == "" && len(s.reached) == 0 {
		return ": skipped, because the Raft has not taken a lock or started a goroutine yet"
	} else if place == "" {
		place = strings.TrimPrefix(s.reached[number%len(s.reached)], s.folder)
	}
	c.traceEndOfStalls()
	s.chosen, s.maxDuration = place, *due.During
	c.locked(func() { c.begun++; s.faultNumber = c.begun })
	c.trace("fault:stall threads at "+place, s.faultNumber, 1)
	return " at " + place
}

// endStalls ends the fault, and warns about each requested place that no goroutine has reached.
func (c *cluster) endStalls() {
	s := stalls
	if s == nil {
		return
	}
	setStallHook(nil)
	s.mu.Lock()
	defer s.mu.Unlock()
	c.traceEndOfStalls()
	s.chosen = ""
	for _, due := range given.Events {
		requested := due.requestedPlace()
		isRequested := func(place string) bool { return isSamePlace(place, requested) }
		if requested != "" && !slices.ContainsFunc(s.reached, isRequested) {
			c.tell("unreached-stall", "no goroutine stalled at %s, because this is not one of the "+
				"lines at which goroutines could stall in this run: %s", requested,
				strings.ReplaceAll(strings.Join(s.reached, ", "), s.folder, ""))
		}
	}
}

func (c *cluster) traceEndOfStalls() {
	if stalls.chosen != "" {
		c.trace("fault:stop stalling threads at "+stalls.chosen, stalls.faultNumber, 0)
	}
}

// requestedPlace returns the place that a stall event specifies, or "".
func (due event) requestedPlace() string {
	if due.Verb != "stall" {
		return ""
	}
	return strings.TrimSpace(due.Who.Word)
}

// isSamePlace tells whether requested is place, or place without its leading folders.
func isSamePlace(place, requested string) bool {
	rest, isSuffix := strings.CutSuffix(place, requested)
	return isSuffix && (rest == "" || strings.HasSuffix(rest, "/"))
}

// stallIfChosen is the runtime's hook.
func stallIfChosen(goid uint64, callers [8]uintptr, mutex, readers *int32) {
	s := stalls
	s.mu.Lock()
	place, isCached := s.places[callers]
	if !isCached {
		place = s.findPlace(callers[0], mutex != nil)
		s.places[callers] = place
	}
	// A stalled goroutine that holds a lock would stop the whole server.
	isReached := place != "" && !s.updateLocks(goid, takenLock{mutex, readers})
	if isReached && !slices.Contains(s.reached, place) {
		s.reached = append(s.reached, place)
	}
	isChosen, maxDuration := isReached && isSamePlace(place, s.chosen), s.maxDuration
	s.mu.Unlock()
	if isChosen && happens(stallPercent) {
		duration, name := rand.N(maxDuration+1), strings.TrimPrefix(place, s.folder)
		const format = "stall:a goroutine waits for %.3f s at %s"
		current.trace(fmt.Sprintf(format, duration.Seconds(), name), 0, 0)
		time.Sleep(duration)
	}
}

// updateLocks records that the current goroutine is about to take the lock wanted. It returns
// whether the goroutine may hold a lock already.
func (s *stallState) updateLocks(goid uint64, wanted takenLock) (holdsLock bool) {
	if wanted.mutex == nil {
		return false
	}
	held := slices.DeleteFunc(s.locks[goid], func(lock takenLock) bool {
		return !mayHoldLock(lock.mutex, lock.readers)
	})
	s.locks[goid] = held
	if !slices.Contains(held, wanted) {
		s.locks[goid] = append(held, wanted)
	}
	return len(held) > 0
}

// findPlace returns the place of the lock call that has called the hook, or else the place of the
// go statement at pc. It returns "" for a line outside the Raft's code.
func (s *stallState) findPlace(pc uintptr, isLock bool) (place string) {
	stack := []uintptr{pc}
	if isLock {
		// Skip Callers, findPlace and stallIfChosen.
		stack = make([]uintptr, 12)
		stack = stack[:runtime.Callers(3, stack)]
	}
	diskMethod := "(*" + current.parameter(2).Elem().Name() + ")."
	for frames, hasMore := runtime.CallersFrames(stack), true; hasMore; {
		var frame runtime.Frame
		frame, hasMore = frames.Next()
		if folder := path.Dir(frame.File); folder == "runtime" || folder == "sync" {
			continue
		}
		isInFolder := strings.HasPrefix(frame.File, s.folder)
		if !isInFolder || strings.Contains(frame.Function, diskMethod) {
			break
		}
		place = fmt.Sprintf("%s:%d", frame.File, frame.Line)
		// Each call of a wrapper such as rf.lock() is a place of its own.
		if !strings.HasSuffix(strings.ToLower(frame.Function), "lock") {
			break
		}
	}
	return place
}
