// Raft, as in Figures 2 and 13 of the extended paper. Section numbers (§) are the paper's.
package main

import (
	"strconv"

	"raft/lab"
)

// Periods are in milliseconds.
const (
	// A leader sends to each follower this often (§5.2).
	heartbeat = 100
	// The election timer runs for a time between these (§5.2, §9.3): longer than three heartbeats.
	shortestElection = 350
	longestElection  = 700
	// A candidate asks again after this time if a ballot or its answer got lost (§5.1).
	ballotInterval = 100
	// A follower that has not answered for this long gets heartbeats without entries.
	silence = 1000
	// The most entries in one message.
	mostEntries = 1000
	// The most calls to one server that wait for an answer.
	mostCalls = 50
)

type role int

const (
	follower role = iota
	candidate
	leader
)

// Entry is a command in the log.
type Entry struct {
	Term    int         `json:"term"`
	Command lab.Command `json:"command"`
}

// vote is what a server must remember of elections.
type vote struct {
	Term int
	// For is the server that this one has voted for in the term, or nobody.
	For int
}

const nobody = -1

// Raft is one server.
type Raft struct {
	*lab.Node
	role     role
	vote     vote
	snapshot snapshot
	// log has the entries after the snapshot.
	log   []Entry
	peers []*peer
	// committed is the highest index that is known to be committed; all up to it are applied.
	committed int
}

// peer is what a server knows of another one.
type peer struct {
	id int
	// nextIndex and matchIndex are those of a leader (Figure 2).
	nextIndex, matchIndex int
	// sent counts a leader's messages; isBusy says that the latest one waits for its answer.
	sent   int
	isBusy bool
	// heard is when it last answered.
	heard float64
	// calls counts the calls that wait for an answer.
	calls int
}

func main() { lab.Run(begin) }

// begin continues where an earlier life of this server ended.
func begin(node *lab.Node) lab.Server {
	r := &Raft{Node: node, vote: vote{For: nobody}}
	r.Load("vote", &r.vote)
	if r.Load("snapshot", &r.snapshot) {
		r.restore()
	}
	for entry := (Entry{}); r.Load(strconv.Itoa(r.lastIndex()+1), &entry); entry = (Entry{}) {
		r.log = append(r.log, entry)
	}
	for id := range r.Servers {
		if id != r.Me {
			r.peers = append(r.peers, &peer{id: id, heard: r.Now()})
		}
	}
	lab.Serve(node, "Raft.RequestVote", r.requestVote)
	lab.Serve(node, "Raft.AppendEntries", r.appendEntries)
	lab.Serve(node, "Raft.InstallSnapshot", r.installSnapshot)
	r.restartElectionTimer()
	return r
}

// State returns the current term, and whether this server leads it.
func (r *Raft) State() (term int, leads bool) { return r.vote.Term, r.role == leader }

func (r *Raft) setVote(term, candidate int) {
	r.vote = vote{term, candidate}
	r.Save("vote", r.vote)
}

func (r *Raft) lastIndex() int { return r.snapshot.Index + len(r.log) }

// after returns the entries after an index, which is the snapshot's or later.
func (r *Raft) after(index int) []Entry { return r.log[index-r.snapshot.Index:] }

// termAt returns the term of the entry at an index; for all in the snapshot, that of its last.
func (r *Raft) termAt(index int) int {
	if index <= r.snapshot.Index {
		return r.snapshot.Term
	}
	return r.after(index - 1)[0].Term
}

// write replaces the log from the index first on.
func (r *Raft) write(first int, entries []Entry) {
	for index := first + len(entries); index <= r.lastIndex(); index++ {
		r.Save(strconv.Itoa(index), nil)
	}
	for i, entry := range entries {
		r.Save(strconv.Itoa(first+i), entry)
	}
	r.log = append(r.log[:first-1-r.snapshot.Index], entries...)
}

// call calls a peer and waits for the answer, unless too many calls wait for it already.
func (r *Raft) call(peer *peer, method string, args, reply any) bool {
	if peer.calls == mostCalls {
		return false
	}
	peer.calls++
	answered := r.Call(peer.id, method, args, reply)
	peer.calls--
	if answered {
		peer.heard = r.Now()
	}
	return answered
}

// observe makes this server a follower in a later term, whoever shows it (§5.1).
func (r *Raft) observe(term int) {
	if term > r.vote.Term {
		r.setVote(term, nobody)
		r.stepDown()
	}
}

// follows returns whether a leader's term is current. If so, this server follows that leader.
func (r *Raft) follows(term int) bool {
	r.observe(term)
	if term < r.vote.Term {
		return false
	}
	r.role = follower
	r.restartElectionTimer()
	return true
}

func (r *Raft) stepDown() {
	if r.role == leader {
		r.restartElectionTimer()
	}
	r.role = follower
}

// is returns whether this server still has the role that it had in that term.
func (r *Raft) is(role role, term int) bool { return r.role == role && r.vote.Term == term }
