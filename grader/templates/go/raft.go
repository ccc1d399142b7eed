// A Raft to be written. Sections (§) and figures are those of the extended Raft paper.
package main

import "raft/lab"

// Entry is a command in the log.
type Entry struct {
	Term    int         `json:"term"`
	Command lab.Command `json:"command"`
}

// Raft is one server.
type Raft struct {
	*lab.Node
	// Persistent state (Figure 2). Call Save whenever it changes, before you answer or send
	// anything.
	term     int
	votedFor int
	log      []Entry
	// Volatile state (Figure 2). The first entry of the log has the index 1.
	leads     bool
	committed int
}

func main() { lab.Run(begin) }

// begin continues where an earlier life of this server ended.
func begin(node *lab.Node) lab.Server {
	r := &Raft{Node: node, votedFor: -1}
	r.Load("term", &r.term)
	r.Load("voted for", &r.votedFor)
	r.Load("log", &r.log)
	lab.Serve(node, "Raft.RequestVote", r.requestVote)
	lab.Serve(node, "Raft.AppendEntries", r.appendEntries)
	// Elections (§5.2): wait until this server has heard of no leader for several heartbeats. Draw
	// the time from r.Random, so that not all servers stand at once. Then begin a new term, vote
	// for this server, save both, and call "Raft.RequestVote" on all others at once, each in a
	// goroutine. With the votes of a majority it leads.
	// It adds no blank entry (§8): the courses' tests expect the first command at index 1.
	// A leader calls "Raft.AppendEntries" on all others, some ten times a second.
	r.Todo("start elections, and remove this line")
	return r
}

// Ballot has the arguments of RequestVote.
type Ballot struct {
	Term         int `json:"term"`
	CandidateID  int `json:"candidate_id"`
	LastLogIndex int `json:"last_log_index"`
	LastLogTerm  int `json:"last_log_term"`
}

// VoteReply is the answer to a Ballot.
type VoteReply struct {
	Term        int  `json:"term"`
	VoteGranted bool `json:"vote_granted"`
}

// In every message and every answer, a later term makes this server a follower (§5.1).
func (r *Raft) requestVote(ballot Ballot) VoteReply {
	// Vote once in a term, and only for a log that is at least as up to date (§5.4.1).
	return VoteReply{Term: r.term}
}

// Append has the arguments of AppendEntries. Without entries it is a heartbeat.
type Append struct {
	Term         int     `json:"term"`
	LeaderID     int     `json:"leader_id"`
	PrevLogIndex int     `json:"prev_log_index"`
	PrevLogTerm  int     `json:"prev_log_term"`
	Entries      []Entry `json:"entries"`
	LeaderCommit int     `json:"leader_commit"`
}

// AppendReply is the answer to an Append.
type AppendReply struct {
	Term    int  `json:"term"`
	Success bool `json:"success"`
	// NextIndex is where the leader should go on.
	NextIndex int `json:"next_index"`
}

func (r *Raft) appendEntries(message Append) AppendReply {
	// Refuse what does not fit to the log (§5.3), and say with NextIndex where the leader should go
	// on. Remove only entries that conflict. Then commit as far as the leader has, and call Apply
	// for each committed entry, in order.
	return AppendReply{Term: r.term, NextIndex: 1}
}

// Start adds a command to the log, if this server leads, and returns its index and the term.
func (r *Raft) Start(command lab.Command) (index, term int, leads bool) {
	// Save the entry and send it to the others (§5.3). It is committed when a majority has it and
	// it is of this term (§5.4.2).
	return 0, r.term, false
}

// State returns the current term, and whether this server leads it.
func (r *Raft) State() (term int, leads bool) { return r.term, r.leads }
