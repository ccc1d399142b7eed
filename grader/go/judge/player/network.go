//go:build go1.25

package player

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"time"
)

// These times are those of the toolkit's network in Rust.
const (
	// A call that reaches nobody fails within failsWithin, or hangsFor if calls may hang.
	failsWithin = 100 * time.Millisecond
	hangsFor    = 7 * time.Second
	// A late reply takes at least lateFrom, and up to lateBy more.
	lateFrom = 200 * time.Millisecond
	lateBy   = 2 * time.Second
	// A duplicate is late by up to lateBy, halved up to so many times.
	halvings = 14
)

// A request is a call on its way.
type request struct {
	end
	// number counts all calls in the order in which they are recorded.
	number    int
	method    string
	arguments reflect.Value
}

// Call takes the place of the Call of the course's network.
func Call(through any, method string, arguments, reply any) bool {
	c := current
	sent := request{number: int(c.calls.Add(1) - 1), method: method}
	sent.arguments = c.wire.copyAs(reflect.TypeOf(arguments), reflect.ValueOf(arguments))
	c.locked(func() { sent.end = c.ends[through] })
	if !isClosed(sent.from.ended) {
		if answer := c.carry(sent); !isClosed(sent.from.ended) {
			if answer.IsValid() {
				c.wire.copyTo(reply, answer)
			}
			return answer.IsValid()
		}
	}
	// A crashed server that tries again at once would only cost time.
	time.Sleep(hangsFor)
	return false
}

// carry takes a request to its handler, and returns the reply. That is invalid if the call fails.
func (c *cluster) carry(sent request) (nothing reflect.Value) {
	network, isOpen := c.route(sent.end)
	c.noticeRequest(sent)
	fail := func(event string, within time.Duration) reflect.Value {
		c.trace(event, sent.number, 0)
		time.Sleep(upTo(within))
		return nothing
	}
	if !isOpen && network.Hangs {
		return fail("unreachable", hangsFor)
	}
	if isOpen {
		time.Sleep(upTo(network.Latency) + upTo(network.Delay))
		_, isOpen = c.route(sent.end)
	}
	switch {
	case !isOpen:
		return fail("unreachable", failsWithin)
	case happens(network.Loss):
		return fail("request lost", 0)
	case c.holdRequest(sent):
		return fail("request held", failsWithin)
	case happens(network.Duplicate):
		time.AfterFunc(upTo(lateBy>>rand.N(halvings+1)), func() { c.deliver(sent, "duplicate") })
	}
	answer := c.deliver(sent, "handle")
	if !answer.IsValid() || !c.mayReply(sent.end) || happens(network.ReplyLoss) {
		return nothing
	}
	if happens(network.Late) {
		time.Sleep(lateFrom + upTo(upTo(lateBy)))
	}
	time.Sleep(upTo(network.Latency))
	if !c.holdReply(sent) {
		return nothing
	}
	return answer
}

// deliver runs the handler of a request, and returns its reply. That is invalid if the server is
// down, or crashes first. The event says in which way the request arrives.
func (c *cluster) deliver(sent request, event string) (nothing reflect.Value) {
	receiver := c.lifeOf(sent.to)
	if receiver == nil {
		return nothing
	}
	handler := reflect.ValueOf(receiver.raft).MethodByName(bare(sent.method))
	if !handler.IsValid() || handler.Type().NumIn() != 2 {
		panic(fmt.Sprintf("no server has a handler %q; check the name in this call", sent.method))
	}
	arguments := c.wire.copyAs(handler.Type().In(0), sent.arguments)
	reply, done := reflect.New(handler.Type().In(1).Elem()), make(chan struct{})
	c.tasks <- func() {
		if !isClosed(receiver.ended) {
			c.trace(event, sent.number, 0)
			handler.Call([]reflect.Value{arguments, reply})
		}
		close(done)
	}
	select {
	case <-done:
	case <-receiver.ended:
	}
	if isClosed(receiver.ended) {
		return nothing
	}
	reply = c.wire.copyAs(reply.Type(), reply)
	c.noticeReply(receiver, sent, reply)
	return reply
}

// bare returns a method without its service.
func bare(method string) string {
	return method[strings.LastIndex(method, ".")+1:]
}

// upTo draws a time. It is never 0, so that a server which retries at once lets time pass.
func upTo(longest time.Duration) time.Duration {
	return 50*time.Microsecond + rand.N(longest+1)
}

func happens(percent int) bool {
	return percent > 0 && rand.N(100) < percent
}
