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
	// To save the whole log each time is too slow for the thousands of entries in 4b. Before that
	// suite, save each entry under its index as the key, save nil for a removed one, and change
	// begin to match.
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
	// Elections (§5.2): set the election timer with r.SetTimer. All times are in milliseconds. Draw
	// 400 to 800 from r.Random, anew each time. Restart the timer only when this server hears from
	// the current leader, grants a vote, starts an election, or stops leading.
	//
	// When the election timer runs out and this server does not lead: begin a new term, vote for
	// this server, save both, and send "Raft.RequestVote" to all others at once, with lab.Send.
	// Every 100 ms, ask those again who have not answered. With the votes of a majority, its own
	// included, it leads.
	// It adds no blank entry (§8): the courses' tests expect the first command at index 1.
	//
	// A leader sends "Raft.AppendEntries" to all others as soon as it has won. It does so again
	// every 100 ms, but no more often while it has no new entries. A follower gets all entries from
	// its next index on; if it has not answered since it last got some, it gets a heartbeat.
	// After a success, the follower matches up to the last entry that was sent; a late answer never
	// lowers that. After a refusal, go on from NextIndex, but stay above what matches.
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

// In every message and every answer, a later term makes this server a follower in that term, with
// no vote (§5.1). A message of an earlier term is refused. An answer counts only if the term and
// the role are still those in which it was asked for. With lab.Send, it is nil if it was lost.
func (r *Raft) requestVote(ballot Ballot) VoteReply {
	// Vote for one candidate in a term, also when it asks again, and only for a log that is at
	// least as up to date (§5.4.1).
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
	// A heartbeat takes the same steps (§5.3):
	// 1. The sender leads this term, so a candidate gives up. Restart the election timer.
	// 2. Refuse if the log has no entry of PrevLogTerm at PrevLogIndex. Then NextIndex is one past
	//    the end of a log that is too short, or else the first index of the conflicting term.
	// 3. Remove entries only from the first conflict on, append what is missing, and save.
	// 4. The message ends at PrevLogIndex plus the number of its entries. Commit as far as the
	//    leader has, but not past that end, and never go back. Call Apply for each newly committed
	//    entry, in order.
	// 5. On success, NextIndex is one past that end.
	return AppendReply{Term: r.term, NextIndex: 1}
}

// Start adds a command to the log, if this server leads, and returns its index and the term.
func (r *Raft) Start(command lab.Command) (index, term int, leads bool) {
	// A leader appends the command to its log, saves it, and sends it to the others (§5.3). An
	// entry is committed, with all before it, when a majority has it and it is of this term
	// (§5.4.2). The leader counts itself, and applies committed entries, too.
	return 0, r.term, false
}

// State returns the current term, and whether this server leads it.
func (r *Raft) State() (term int, leads bool) { return r.term, r.leads }
