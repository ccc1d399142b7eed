//go:build faketime

// Suspends the pacing of clients while the test changes something.
//
// Many bugs need a client's request in the middle of another operation, such as the move of a
// shard. A paced client would nearly always miss that moment. A driver is a goroutine that performs
// such an operation for the test. Clients work at full speed shortly before a driver's sleep ends,
// and shortly after a driver has woken up for any reason. A tester, as in pace.go, is the code in a
// course's test files. A driver may also sleep or wait inside the student's code.

package runtime

const (
	// Clients work at full speed for this long, plus one of their rounds, after a driver wakes up.
	fullSpeedNS = 500e3
	// The work at full speed may take 1/fullSpeedShare of the test's time. Without this budget, a
	// driver that polls would turn pacing off. Several clients get a quarter of it, because they
	// are more likely to hit an operation, and because their history is more expensive to check.
	fullSpeedShare = 45
	// The budget may be spent this far in advance, or up to the end of a tester's sleep.
	advanceNS = 1e9
	// A longer round of a client is a retry after a failure, and counts as this long.
	longestRoundNS = 100e6
	// A paced client that waits this many times outside a paced loop can become a driver.
	clientWaits = 64
)

var drivers struct {
	// wokeAt is when a driver last woke up.
	wokeAt int64
	// round estimates how long one round of a client takes.
	round int64
	// The budget grows with time. paidUntil is when it will have covered the work done so far.
	paidUntil int64
	// pauseStart is when the latest pause began, or 0 once a client has begun a round after it.
	pauseStart int64
	// background is the work per millisecond during that pause, such as for heartbeats.
	background int64
	// known and clients are indexed by goroutine ID. A collision only makes pacing less exact.
	known   [8]knownDriver
	clients [251]pacedClient
	// paused are the clients of the latest pause. Further clients sleep until its planned end.
	paused      [64]guintptr
	pausedCount int
}

// A knownDriver is a goroutine of the test that may have helpers.
type knownDriver struct {
	id uint64
	// firstHelperID is the lowest ID of the goroutines that it has started since it last woke up.
	firstHelperID uint64
	// isWaiting tells whether it is waiting for other goroutines.
	isWaiting bool
}

// A pacedClient is a goroutine that has begun a round of a paced loop.
type pacedClient struct {
	id         uint64
	roundStart int64
	// lastWait is the goroutine's number of waits from which it no longer counts as a client.
	lastWait uint32
}

func driverSlot(id uint64) *knownDriver {
	return &drivers.known[id%uint64(len(drivers.known))]
}

func clientSlot(gp *g) *pacedClient {
	return &drivers.clients[gp.goid%uint64(len(drivers.clients))]
}

// isDriver tells whether gp performs an operation for the test. A driver is a goroutine of the test
// that is not a paced client, or a helper for which such a goroutine waits.
func isDriver(gp *g) bool {
	if isOfTest(gp) {
		client := clientSlot(gp)
		return client.id != gp.goid || gp.stretch.waits >= client.lastWait
	}
	parent := driverSlot(gp.parentGoid)
	return parent.isWaiting && parent.id == gp.parentGoid && gp.goid >= parent.firstHelperID
}

// noteWaitForHelpers records that gp is about to wait for other goroutines. If gp is a driver, the
// goroutines that it has started since it last woke up become its helpers.
func noteWaitForHelpers(gp *g) {
	if !isOfTest(gp) || !isDriver(gp) {
		return
	}
	slot := driverSlot(gp.goid)
	if slot.id != gp.goid {
		*slot = knownDriver{id: gp.goid}
	}
	slot.isWaiting = true
}

// noteWake lets the clients work at full speed if gp, which has just woken up, is a driver.
func noteWake(gp *g) {
	mp := acquirem()
	if isDriver(gp) {
		if isOfTest(gp) {
			*driverSlot(gp.goid) = knownDriver{id: gp.goid, firstHelperID: mp.p.ptr().goidcache}
		}
		drivers.wokeAt = faketime
		if hasFullSpeedBudget() {
			endPause()
		}
	}
	releasem(mp)
}

// noteClientRound records that the client gp begins a round.
func noteClientRound(gp *g) {
	client := clientSlot(gp)
	if client.id == gp.goid {
		drivers.round = max(min(faketime-client.roundStart, longestRoundNS), drivers.round/8*7)
	}
	*client = pacedClient{gp.goid, faketime, gp.stretch.waits + clientWaits}
}

func hasFullSpeedBudget() bool {
	return drivers.paidUntil < max(faketime, pace.lastRest)+advanceNS
}

// withoutBackground returns the part of work that the clients have caused since their last round.
// The rest of the work would also have been done during a pause.
func withoutBackground(work int64) int64 {
	if start := drivers.pauseStart; start != 0 {
		drivers.pauseStart, drivers.background = 0, work*1e6/max(faketime-start, shortestPauseNS)
		return 0
	}
	return max(work-(faketime-pace.until)/1e6*drivers.background, 0)
}

// payForFullSpeed charges work to the budget and returns true, if clients must not pause now. rest
// is the next time at which a tester or a driver wakes up.
func payForFullSpeed(work, rest int64) bool {
	isNeeded := faketime < drivers.wokeAt+fullSpeedNS+drivers.round ||
		faketime >= rest-leadNS-2*drivers.round
	if !isNeeded || !hasFullSpeedBudget() {
		return false
	}
	if drivers.pausedCount > 1 {
		work *= 4
	}
	drivers.paidUntil = max(drivers.paidUntil, faketime) + work*fullSpeedShare + roundNS
	return true
}

// extraLead returns a random time of one to two rounds, by which a pause must end earlier. A slow
// client is then at a random point of its round when a driver wakes up.
func extraLead() int64 {
	if !hasFullSpeedBudget() {
		return 0
	}
	return drivers.round + int64(seeded()%uint64(drivers.round+1))
}

// currentSlowdown returns the slowdown for the work between pauses. Clients do less of that work
// while the budget for full speed is spent in advance.
func currentSlowdown() int64 {
	if drivers.paidUntil > faketime {
		return 3 * slowdown
	}
	return slowdown
}

// sleepUntilPauseEnds makes the client gp sleep until pace.until, or until endPause is called.
func sleepUntilPauseEnds(gp *g) {
	if drivers.pausedCount < len(drivers.paused) {
		drivers.paused[drivers.pausedCount].set(gp)
		drivers.pausedCount++
	}
	gp.stretch.isPaused = true
	timeSleep(pace.until - faketime)
	gp.stretch.isPaused, clientSlot(gp).roundStart = false, faketime
}

// endPause wakes the paused clients, if a pause is in progress.
func endPause() {
	if faketime >= pace.until {
		return
	}
	sim.paused -= pace.until - faketime
	pace.until, sim.pausedUntil = faketime, faketime
	for _, client := range drivers.paused[:drivers.pausedCount] {
		// The timer of a goroutine that is not asleep must not fire.
		if gp := client.ptr(); gp.stretch.isPaused && readgstatus(gp) == _Gwaiting &&
			gp.waitreason == waitReasonSleep {
			gp.timer.reset(faketime, 0)
		}
	}
}
