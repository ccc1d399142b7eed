//go:build go1.25

package graderharness

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
)

// A lockWait is what the seeded runtime knows of a goroutine that waits for a lock.
type lockWait struct {
	// since is a time on the run's clock, or 0 if the goroutine waits for no lock.
	since int64
	// holder is the id of the goroutine that has the lock, or endedID.
	holder string
	// takenAt is where the holder took it. It is empty if the holder is unknown.
	takenAt string
}

// endedID stands for the id of a goroutine that is no more.
const endedID = "0"

// lockWaitWords is compiled only when needed. This package is in the test's process too, where each
// allocation would change the runs that seeds stand for.
const lockWaitWords = `, since (\d+)(?:, taken by (\d+) at (\S+\.go:\d+))?`

// readLockWait reads the words in the brackets of a goroutine's heading.
func readLockWait(words string) lockWait {
	found := regexp.MustCompile(lockWaitWords).FindStringSubmatch(words)
	if found == nil {
		return lockWait{}
	}
	since, _ := strconv.ParseInt(found[1], 10, 64)
	if place, ok := ofSubmission(found[3]); ok && found[3] != "" {
		return lockWait{since: since, holder: found[2], takenAt: place}
	}
	return lockWait{since: since}
}

// explainLocks returns why with the holder of a lock first, if goroutines wait for that for good.
// A test that is late because they have waited through most of its run is deadlocked, although
// other goroutines go on.
func (left remains) explainLocks(why *failure) *failure {
	if why == nil || why.Kind != "time-limit" && why.Kind != "deadlock" {
		return why
	}
	all := goroutines(left.printed.crash)
	waiter, found := longestWaiter(all)
	if !found || why.Kind == "time-limit" && waiter.lock.since > left.trace.half() {
		return why
	}
	told := &failure{Kind: "deadlock", Message: why.Message, Location: waiter.frames[0].place}
	held := ""
	if waiter.lock.takenAt != "" {
		told.Location, held = blameHolder(all, waiter)
		told.Details = []string{held + inProcesses(waiter)}
	}
	told.Details = append(told.Details, why.Details...)
	if waiter.process != 0 {
		told.Details = append(told.Details,
			fmt.Sprintf("process %d is `%s`", waiter.process, waiter.command))
	}
	if why.Kind == "time-limit" {
		told.Key = keyBlockedOnMutex
		told.Message = "goroutines were blocked on a mutex for most of the run"
		told.Details = append(told.Details, "then: "+why.Message)
		if held != "" {
			told.Message += ". The mutex is held at " + told.Location
		}
	}
	return told
}

// longestWaiter returns the goroutine that has waited for a lock the longest. Behind it, there may
// be a chain of holders that wait for other locks; it then returns the last waiter of that chain.
func longestWaiter(all []goroutine) (waiter goroutine, found bool) {
	for _, one := range all {
		if one.lock.since != 0 && (!found || one.lock.since < waiter.lock.since) {
			waiter, found = one, true
		}
	}
	for seen := []string{waiter.id}; found; seen = append(seen, waiter.id) {
		holder, ok := findHolder(all, waiter)
		if !ok || holder.lock.takenAt == "" || slices.Contains(seen, holder.id) {
			break
		}
		waiter = holder
	}
	return waiter, found
}

// blameHolder returns the place where the lock that waiter wants is held, and a line about it.
func blameHolder(all []goroutine, waiter goroutine) (place, line string) {
	lock := waiter.lock
	holder, found := findHolder(all, waiter)
	switch {
	case lock.holder == endedID:
		return lock.takenAt, "a goroutine took the lock at " + lock.takenAt +
			" and exited without unlocking it"
	case !found:
		return lock.takenAt, "the lock was taken at " + lock.takenAt
	case holder.id == waiter.id:
		return holder.frames[0].place, fmt.Sprintf(
			"the goroutine in %v waits for a lock that it already took at %s", holder, lock.takenAt)
	default:
		return placeNear(holder, lock.takenAt), fmt.Sprintf(
			"the goroutine in %v holds the lock that it took at %s", holder, lock.takenAt)
	}
}

// placeNear returns where holder waits in the package of the place takenAt. Its innermost frame
// may be the course's, such as the network's Call.
func placeNear(holder goroutine, takenAt string) string {
	for _, frame := range holder.frames {
		if path.Dir(frame.place) == path.Dir(takenAt) {
			return frame.place
		}
	}
	return holder.frames[0].place
}

// findHolder returns the goroutine that holds the lock that waiter wants.
func findHolder(all []goroutine, waiter goroutine) (goroutine, bool) {
	isHolder := func(one goroutine) bool {
		return one.process == waiter.process && one.id == waiter.lock.holder
	}
	if at := slices.IndexFunc(all, isHolder); at >= 0 {
		return all[at], true
	}
	return goroutine{}, false
}
