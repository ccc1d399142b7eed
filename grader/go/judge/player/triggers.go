//go:build go1.25

package player

import (
	"reflect"
	"slices"
	"strings"
	"time"
)

// An awaited is the server that a scenario waits for, such as the next "voter". Messages are told
// apart by their names here. A wrong guess only moves a fault, and accuses nobody.
type awaited struct {
	word string
	// times is how often one server must do it, and done how often each has.
	times int
	done  map[*life]int
	found chan int
}

// saver is the word for a server that crashes right after it has saved.
const saver = "saver"

// next waits for a server that does what word says so many times. It returns that server, or none.
func (c *cluster) next(word string, times int, timeout time.Duration) []int {
	wanted := &awaited{word, times, map[*life]int{}, make(chan int, 1)}
	c.locked(func() { c.awaited = wanted })
	select {
	case server := <-wanted.found:
		return []int{server}
	case <-time.After(timeout):
	}
	isFound := false
	c.locked(func() { isFound, c.awaited = c.awaited == nil, nil })
	if isFound {
		return []int{<-wanted.found}
	}
	return nil
}

// notice takes in that a life does what word says.
func (c *cluster) notice(actor *life, word string) {
	var met *awaited
	c.locked(func() {
		wanted := c.awaited
		if wanted == nil || wanted.word != word || c.running[actor.server] != actor {
			return
		}
		if wanted.done[actor]++; wanted.done[actor] >= wanted.times {
			met, c.awaited = wanted, nil
		}
	})
	if met != nil {
		if word == saver {
			c.crash(actor)
		}
		met.found <- actor.server
	}
}

// Saved is called after each write to a disk.
func Saved(disk any) {
	var writer *life
	current.locked(func() { writer = current.writers[disk] })
	if writer != nil {
		current.notice(writer, saver)
	}
}

func (c *cluster) noticeRequest(sent request) {
	asks, hasAsked := sent.asksForVote(), false
	c.locked(func() { hasAsked, sent.from.isCandidate = sent.from.isCandidate, asks })
	if asks {
		c.notice(sent.from, "candidate")
	} else if hasAsked {
		c.notice(sent.from, "winner")
	}
}

func (c *cluster) noticeReply(receiver *life, sent request, reply reflect.Value) {
	isNo := func(name string, value reflect.Value) bool {
		return value.Kind() == reflect.Bool && !value.Bool() &&
			hasAny(name, "grant", "vote", "succ", "accept", "ok")
	}
	isList := func(_ string, value reflect.Value) bool {
		return value.Kind() == reflect.Slice && value.Len() > 0
	}
	isSnapshot := hasAny(sent.method, "snap", "install")
	switch {
	case hasField(reply, isNo):
		c.notice(receiver, "refuser")
		if !sent.asksForVote() && !isSnapshot {
			c.swapNeedsRepair(receiver, true)
			c.notice(receiver, "entry-refuser")
		}
	case sent.asksForVote():
		c.notice(receiver, "voter")
	case hasField(sent.arguments, isList):
		c.notice(receiver, "follower")
		if c.swapNeedsRepair(receiver, false) && !isSnapshot {
			c.notice(receiver, "repaired-follower")
		}
	}
	if isSnapshot {
		c.notice(receiver, "snapshot-installer")
	}
}

// swapNeedsRepair sets the field needsRepair of server, and returns the previous value.
func (c *cluster) swapNeedsRepair(server *life, needsRepair bool) (previous bool) {
	c.locked(func() { previous, server.needsRepair = server.needsRepair, needsRepair })
	return previous
}

func (sent request) asksForVote() bool {
	return hasAny(sent.method, "vote", "elect", "ballot")
}

func hasAny(name string, pieces ...string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(pieces, func(piece string) bool {
		return strings.Contains(name, piece)
	})
}

func hasField(message reflect.Value, fits func(name string, value reflect.Value) bool) bool {
	message = reflect.Indirect(message)
	for i := 0; message.Kind() == reflect.Struct && i < message.NumField(); i++ {
		if fits(message.Type().Field(i).Name, message.Field(i)) {
			return true
		}
	}
	return false
}
