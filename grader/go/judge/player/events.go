//go:build go1.25

package player

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// carryOut does what an event says. It returns the words that follow the event in the history.
func (p *player) carryOut(due event) string {
	switch due.Verb {
	case "submit":
		return p.submitTo(p.find(due.Who), due.Count)
	case "crash", "restart":
		servers := p.strike(due)
		if due.Verb == "restart" {
			p.restart(servers)
		}
		return due.Who.named(servers)
	case "disconnect":
		servers := p.find(due.Who)
		p.disconnect(without(servers, p.disconnected...))
		return due.Who.named(servers)
	case "start":
		return due.Who.bringBack(p.crashed, p.restart)
	case "connect":
		return due.Who.bringBack(p.disconnected, p.connect)
	case "partition":
		return p.partition(due.Groups)
	case "cut", "cut both ways", "hold":
		return p.disturbLink(due)
	case "release", "discard":
		return fmt.Sprintf(": %d held", p.endHolds(due.Verb, due.Who.Word == "all"))
	case "wait":
		return due.Who.named(p.find(due.Who))
	case "stall":
		return p.beginStalls(due)
	case "heal":
		p.mend()
		p.connect(p.disconnected)
		return ""
	default:
		panic("the player has no event " + due.Verb)
	}
}

func (p *player) submitTo(servers []int, count int) string {
	var answers []string
	for _, server := range servers {
		to := p.lifeOf(server)
		switch answer := briefly(func() []string { return []string{p.submit(to, count)} }); {
		case answer == nil:
			answers = append(answers, fmt.Sprintf("server %d is still in Start", server))
		case answer[0] != "":
			answers = append(answers, fmt.Sprintf("server %d %s", server, answer[0]))
		}
	}
	if len(answers) == 0 {
		return ": no server accepts a command"
	}
	return ": " + strings.Join(answers, ", ")
}

// strike crashes the servers of an event, and returns them.
func (p *player) strike(due event) (servers []int) {
	if due.Who.Word == saver {
		servers = p.await(saver, due.Count)
	} else {
		servers = p.find(due.Who)
		for _, server := range servers {
			p.crash(p.lifeOf(server))
		}
	}
	p.crashed, p.disconnected = append(p.crashed, servers...), without(p.disconnected, servers...)
	return servers
}

func (p *player) restart(servers []int) {
	p.crashed = without(p.crashed, servers...)
	for _, server := range servers {
		p.start(server)
		// The checkers learn from the answer which term the server has remembered.
		p.ledTerm(server)
	}
}

func (p *player) disconnect(servers []int) {
	p.disconnected = append(p.disconnected, servers...)
	for _, server := range servers {
		p.locked(func() { p.isOffline[server] = true })
		p.trace("disconnect server", server, 0)
	}
}

func (p *player) connect(servers []int) {
	p.disconnected = without(p.disconnected, servers...)
	for _, server := range servers {
		p.trace("connect server", server, 0)
		p.locked(func() { p.isOffline[server] = false })
	}
}

func (p *player) partition(groups [][]target) (whom string) {
	sides := make([]int, given.Servers)
	for place, group := range slices.Backward(groups) {
		for _, member := range group {
			for _, server := range p.parties(member) {
				sides[server] = place + 1
				whom += member.named([]int{server})
			}
		}
	}
	p.mend()
	for from := range sides {
		for to := range sides {
			if sides[from] != sides[to] {
				p.cut(link{from, to}, false)
			}
		}
	}
	return whom
}

// disturbLink cuts the link of an event, or holds its messages.
func (p *player) disturbLink(due event) string {
	from, to := p.parties(due.Who), p.parties(due.To)
	switch {
	case len(from) == 0 || len(to) == 0:
		return noLeader
	case due.Verb == "hold":
		p.beginHold(due, link{from[0], to[0]})
	case due.Verb == "cut":
		p.cut(link{from[0], to[0]}, due.Replies)
	default:
		p.cut(link{from[0], to[0]}, false)
		p.cut(link{to[0], from[0]}, false)
	}
	return due.Who.named(from) + due.To.named(to)
}

// parties returns the server at one side of a link, whether or not it runs.
func (p *player) parties(who target) []int {
	switch who.Word {
	case "":
		return []int{anyServer}
	case "server":
		return []int{who.Server}
	default:
		return p.find(who)
	}
}

// find returns the running servers that are meant.
func (p *player) find(who target) []int {
	var running []int
	for server := range given.Servers {
		if p.lifeOf(server) != nil && (who.Word != "server" || who.Server == server) {
			running = append(running, server)
		}
	}
	switch who.Word {
	case "all", "server":
		return running
	case "leader":
		return p.leaderAmong(running)
	case "others":
		return without(running, p.leaderAmong(running)...)
	default:
		return p.await(who.Word, 1)
	}
}

// leaderAmong returns the one of servers that claims to lead the highest term, or none.
func (p *player) leaderAmong(servers []int) (leader []int) {
	highest := 0
	for _, server := range servers {
		if term := p.ledTerm(server); term != nil && *term >= highest {
			leader, highest = []int{server}, *term
		}
	}
	return leader
}

// ledTerm returns the term that a server claims to lead, or nil.
func (p *player) ledTerm(server int) *int {
	asked := p.lifeOf(server)
	return briefly(func() *int {
		exemptFromStalls()
		if term, isLeader := asked.raft.GetState(); isLeader {
			return &term
		}
		return nil
	})
}

// await waits for a server for the time that is left. The scenario stands still meanwhile.
func (p *player) await(word string, times int) []int {
	began := time.Now()
	servers := p.next(word, times, min(given.LongestWait, given.TotalWait-p.waited))
	p.waited += time.Since(began)
	return servers
}

// bringBack calls repair with those servers of away that are meant, and names them.
func (who target) bringBack(away []int, repair func([]int)) string {
	switch {
	case len(away) == 0 || who.Word == "server" && !slices.Contains(away, who.Server):
		return ": skipped, because no matching server was down or disconnected"
	case who.Word == "server":
		away = []int{who.Server}
	case who.Word == "longest":
		away = away[:1]
	}
	repair(away)
	return who.named(away)
}

const noLeader = ": skipped, because there is no leader"

// named says which servers were found, unless the event says so itself.
func (who target) named(servers []int) string {
	switch {
	case len(servers) > 0 && (who.Word == "server" || who.Word == ""):
		return ""
	case len(servers) > 0:
		return ": " + nameServers(servers)
	case who.Word == "leader":
		return noLeader
	case who.Word == "server":
		return ": skipped, because this server is not running"
	case who.Word == "all" || who.Word == "others":
		return ": skipped, because no matching server is running"
	default:
		return ": skipped, because no server matched this event before the timeout"
	}
}

// nameServers returns "server 1", or "servers 0, 1 and 2".
func nameServers(servers []int) string {
	var numbers []string
	for _, server := range servers {
		numbers = append(numbers, strconv.Itoa(server))
	}
	last := len(numbers) - 1
	if last == 0 {
		return "server " + numbers[0]
	}
	return "servers " + strings.Join(numbers[:last], ", ") + " and " + numbers[last]
}

// without returns a copy of servers that lacks the unwanted ones.
func without(servers []int, unwanted ...int) []int {
	return slices.DeleteFunc(slices.Clone(servers), func(server int) bool {
		return slices.Contains(unwanted, server)
	})
}
