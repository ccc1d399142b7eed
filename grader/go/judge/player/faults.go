//go:build go1.25

package player

import (
	"fmt"
	"slices"
	"time"
)

// faults are those that last until they are healed.
type faults struct {
	network   conditions
	isOffline []bool
	cutCalls  map[link]bool
	// cutReplies has the number by which the trace knows each cut.
	cutReplies map[link]int
	holds      []*hold
	// begun counts the faults that have such a number.
	begun int
}

// A link leads from one server to another.
type link struct{ from, to int }

// anyServer stands in the link of a hold that does not name that side.
const anyServer = -1

// A hold keeps back the messages that its event chooses.
type hold struct {
	event
	link
	number int
	since  time.Time
	// held has a function for each message, which delivers or drops it.
	held []func(isDelivered bool)
}

func newFaults() faults {
	return faults{
		network: given.Network, isOffline: make([]bool, given.Servers),
		cutCalls: map[link]bool{}, cutReplies: map[link]int{},
	}
}

// route returns the network's conditions, and whether a request gets through this end now.
func (c *cluster) route(through end) (conditions, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	from, to := through.from.server, through.to
	isCut := c.isOffline[from] || c.isOffline[to] || c.cutCalls[link{from, to}]
	return c.network, c.running[to] != nil && !isCut
}

// mayReply tells whether a reply gets back to the caller of this end.
func (c *cluster) mayReply(through end) bool {
	_, isOpen := c.route(through)
	c.mu.Lock()
	defer c.mu.Unlock()
	return isOpen && c.cutReplies[link{through.to, through.from.server}] == 0
}

// setNetwork changes the network's conditions.
func (c *cluster) setNetwork(network conditions) {
	c.locked(func() { c.network = network })
	flag := map[bool]int{true: 1}
	c.trace("reliable", 0, flag[network.Delay == 0 && network.Loss+network.ReplyLoss == 0])
	c.trace("long delays", 0, flag[network.Hangs])
	c.trace("long reordering", 0, flag[network.Late > 0])
	if network.Duplicate > 0 {
		c.trace(fmt.Sprintf("fault:duplicate %d %% of the requests", network.Duplicate), 0, 1)
	} else if given.Network.Duplicate > 0 {
		c.trace("fault:stop duplicating requests", 0, 0)
	}
}

// cut loses the calls on a link, and perhaps the replies that travel in the same direction.
func (c *cluster) cut(at link, withReplies bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cutCalls[at] = true
	c.trace("cut link", at.from, at.to)
	if withReplies && c.cutReplies[at] == 0 {
		c.begun++
		c.cutReplies[at] = c.begun
		c.trace(fmt.Sprintf("fault:cut replies %d→%d", at.from, at.to), c.begun, 1)
	}
}

// mend ends all cuts.
func (c *cluster) mend() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.cutCalls) > 0 {
		c.trace("mend links", 0, 0)
	}
	for at, number := range c.cutReplies {
		c.trace(fmt.Sprintf("fault:mend replies %d→%d", at.from, at.to), number, 0)
	}
	clear(c.cutCalls)
	clear(c.cutReplies)
}

func (c *cluster) beginHold(chosen event, at link) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.begun++
	c.holds = append(c.holds, &hold{event: chosen, link: at, number: c.begun, since: time.Now()})
	c.trace("fault:"+chosen.Text, c.begun, 1)
}

// endHolds releases or discards the oldest hold, or all. It returns the number of their messages.
func (c *cluster) endHolds(verb string, areAll bool) (messages int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for isFirst := true; len(c.holds) > 0 && (isFirst || areAll); isFirst = false {
		oldest := c.holds[0]
		c.holds = c.holds[1:]
		what := oldest.Text[len("hold "):]
		text := fmt.Sprintf("fault:%s %s (%d held)", verb, what, len(oldest.held))
		c.trace(text, oldest.number, 0)
		for _, finish := range oldest.held {
			go finish(verb == "release")
		}
		messages += len(oldest.held)
	}
	return messages
}

// holdRequest tells whether a hold has taken the request. Nobody will get its reply then.
func (c *cluster) holdRequest(sent request) bool {
	return c.offer(link{sent.from.server, sent.to}, sent.method, false, func(isDelivered bool) {
		if isDelivered {
			c.deliver(sent, "released")
		}
	})
}

// holdReply waits while a hold has the reply to a request, and tells whether the reply arrives.
func (c *cluster) holdReply(sent request) bool {
	arrives := make(chan bool)
	finish := func(isDelivered bool) { arrives <- isDelivered }
	return !c.offer(link{sent.to, sent.from.server}, sent.method, true, finish) || <-arrives
}

// offer gives a message to the first hold that chooses it, and tells whether there is one.
func (c *cluster) offer(at link, method string, isReply bool, finish func(bool)) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, h := range c.holds {
		isOnLink := (h.from == anyServer || h.from == at.from) &&
			(h.to == anyServer || h.to == at.to)
		isOfMethod := slices.Contains([]string{"", method, bare(method)}, h.Method)
		isInTime := h.During == nil || time.Since(h.since) <= *h.During
		if h.Replies == isReply && isOnLink && isOfMethod && isInTime {
			h.held = append(h.held, finish)
			return true
		}
	}
	return false
}
