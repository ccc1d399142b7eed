//go:build go1.25

// Package player plays a scenario of `grader explore` to a course's Raft, in the phases of the
// player in Rust. It takes the place of the course's tester and network. The grader judges the run
// by its recording.
package player

import (
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

const (
	// Commands count up from here, so that nobody takes one for an index or a term.
	commandsFrom = 10000
	// calmLatency is the most that stays after the faults. The courses' reliable networks have
	// none, so a solution may have short timeouts.
	calmLatency = 2 * time.Millisecond
	// While servers are to agree, they are looked at and given new commands at these intervals.
	pollEvery  = 20 * time.Millisecond
	retryEvery = 500 * time.Millisecond
)

// A player carries out the events of the scenario.
type player struct {
	*cluster
	began time.Time
	// waited is how long the scenario stood still for servers to do something.
	waited time.Duration
	// crashed and disconnected have the server first that has been away the longest.
	crashed, disconnected []int
	submitted             atomic.Int64
}

// Play is the test that plays the run's scenario.
func Play(t *testing.T, lab Lab) {
	current = newCluster(lab)
	p := &player{cluster: current, began: time.Now()}
	p.tell("step", "Safety phase")
	// This goroutine calls Make.
	exemptFromStalls()
	p.recordPlaces()
	for server := range given.Servers {
		p.start(server)
	}
	p.setNetwork(given.Network)
	for _, due := range given.Events {
		p.sleepUntil(due.At)
		if p.isWrong.Load() {
			break
		}
		p.tell("begins", "%s", due.Text)
		p.tell("ends", "%s", p.carryOut(due))
	}
	p.sleepUntil(given.Until)
	p.endStalls()
	if !p.recovers() || p.isWrong.Load() {
		t.Fatal("the servers did not agree, or a state machine got something wrong")
	}
}

func (p *player) sleepUntil(at time.Duration) {
	time.Sleep(time.Until(p.began.Add(at + p.waited)))
}

// recovers heals everything, and tells whether the servers make progress again.
func (p *player) recovers() bool {
	p.locked(func() {
		p.pace = 0
		p.tell("begins", "the network heals. Commands committed so far: %d", len(p.commands))
	})
	p.setNetwork(conditions{Latency: min(given.Network.Latency, calmLatency)})
	p.mend()
	p.endHolds("release", true)
	all := target{Word: "all"}
	present := without(p.find(all), p.disconnected...)
	if len(present) < given.Servers && 2*len(present) > given.Servers {
		const when = "while a minority of the servers is down or disconnected"
		p.tell("step", "Commit a command "+when)
		if !p.agree(present, nameServers(present), when) {
			return false
		}
	}
	const when = "after all servers are running and connected again"
	p.tell("step", "Commit a command "+when)
	p.tell("begins", "crashed servers restart, and disconnected servers reconnect")
	p.restart(p.crashed)
	p.connect(p.disconnected)
	return p.agree(p.find(all), "all servers", when)
}

// agree tells whether all of servers apply a new command in time. It waits for each call of Start,
// so that the judge finds the goroutines of a deadlock.
func (p *player) agree(servers []int, who, when string) bool {
	p.tell("begins", "%s must now commit a new command", who)
	var accepted []int
	var retry time.Time
	behind := servers
	for end := time.Now().Add(given.Recovery); time.Now().Before(end) && !p.isWrong.Load(); {
		if time.Now().After(retry) {
			for _, server := range servers {
				command := p.fresh()
				if _, _, isLeader := p.lifeOf(server).raft.Start(command); isLeader {
					accepted, retry = append(accepted, command), time.Now().Add(retryEvery)
				}
			}
		}
		time.Sleep(pollEvery)
		if behind = p.lacking(servers, accepted); len(behind) == 0 {
			return true
		}
	}
	what := nameServers(behind) + " did not apply"
	if len(accepted) == 0 {
		what = "no server accepted"
	}
	p.tell("stuck", "no progress %s: %s a new command within %v s", when, what,
		given.Recovery.Seconds())
	return false
}

// lacking returns those of servers that have applied none of commands.
func (p *player) lacking(servers, commands []int) []int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(servers), func(server int) bool {
		return slices.ContainsFunc(commands, func(command int) bool {
			index, isApplied := p.indices[command]
			return isApplied && p.running[server].applied.Load() >= int64(index)
		})
	})
}

// fresh returns a command that no server has got yet.
func (p *player) fresh() int {
	return commandsFrom + int(p.submitted.Add(1))
}

// submit gives a life so many commands in a row, and says which it has accepted.
func (p *player) submit(to *life, count int) (answer string) {
	first, firstIndex := 0, 0
	for ; count > 0 && !isClosed(to.ended); count-- {
		command := p.fresh()
		index, term, isLeader := to.raft.Start(command)
		switch {
		case !isLeader:
		case first == 0:
			first, firstIndex = command, index
			answer = fmt.Sprintf("accepts command %d at index %d in term %d", command, index, term)
		default:
			const many = "accepts commands %d to %d at indices %d to %d in term %d"
			answer = fmt.Sprintf(many, first, command, firstIndex, index, term)
		}
	}
	return answer
}
