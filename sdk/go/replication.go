package main

import (
	"slices"

	"raft/lab"
)

// Log replication (§5.3).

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

// lead makes this server the leader of its term.
func (r *Raft) lead() {
	r.role = leader
	r.StopTimer("election")
	for _, peer := range r.peers {
		peer.nextIndex, peer.matchIndex = r.lastIndex()+1, 0
		peer.isBusy, peer.heard = false, r.Now()
	}
	term := r.vote.Term
	r.Go(func() {
		for r.is(leader, term) {
			for _, peer := range r.peers {
				r.Go(func() { r.replicate(peer) })
			}
			r.Sleep(heartbeat)
		}
	})
}

// Start adds a command to the log, if this server leads.
func (r *Raft) Start(command lab.Command) (index, term int, leads bool) {
	if r.role != leader {
		return 0, 0, false
	}
	r.write(r.lastIndex()+1, []Entry{{r.vote.Term, command}})
	r.commit()
	for _, peer := range r.peers {
		if !peer.isBusy {
			r.Go(func() { r.replicate(peer) })
		}
	}
	return r.lastIndex(), r.vote.Term, true
}

// replicate sends a peer the entries that it lacks, until it has them all or does not answer.
func (r *Raft) replicate(peer *peer) {
	term := r.vote.Term
	for r.is(leader, term) {
		peer.sent++
		peer.isBusy = true
		number := peer.sent
		var answered bool
		switch {
		case r.Now()-peer.heard > silence:
			answered = r.sendEntries(peer, 0)
		case peer.nextIndex <= r.snapshot.Index:
			answered = r.sendSnapshot(peer)
		default:
			answered = r.sendEntries(peer, mostEntries)
		}
		if peer.sent == number {
			peer.isBusy = false
		}
		if !answered || peer.isBusy || peer.nextIndex > r.lastIndex() {
			return
		}
	}
}

// sendEntries sends a peer up to most entries, and returns whether the peer has answered. Answers
// may come late and in any order.
func (r *Raft) sendEntries(peer *peer, most int) bool {
	before := max(peer.nextIndex-1, r.snapshot.Index)
	entries := r.after(before)[:min(most, r.lastIndex()-before)]
	args := Append{r.vote.Term, r.Me, before, r.termAt(before), entries, r.committed}
	var reply AppendReply
	answered := r.call(peer, "Raft.AppendEntries", args, &reply)
	r.observe(reply.Term)
	if !answered || !r.is(leader, args.Term) {
		return answered
	}
	if reply.Success {
		r.matches(peer, before+len(entries))
	} else if before == peer.nextIndex-1 {
		peer.nextIndex = max(min(reply.NextIndex, before), peer.matchIndex+1)
	}
	return true
}

// matches notes that a peer has this leader's log up to an index.
func (r *Raft) matches(peer *peer, index int) {
	if index > peer.matchIndex {
		peer.matchIndex, peer.nextIndex = index, index+1
		r.commit()
	}
}

// commit commits what a majority holds, if it ends with an entry of this term (§5.4.2).
func (r *Raft) commit() {
	held := []int{r.lastIndex()}
	for _, peer := range r.peers {
		held = append(held, peer.matchIndex)
	}
	slices.Sort(held)
	index := held[(r.Servers-1)/2]
	if r.termAt(index) == r.vote.Term {
		r.commitUpTo(index)
	}
}

func (r *Raft) commitUpTo(index int) {
	for r.committed < index {
		r.committed++
		r.Apply(r.committed, r.after(r.committed - 1)[0].Command)
	}
}

// appendEntries answers a leader.
func (r *Raft) appendEntries(args Append) AppendReply {
	if !r.follows(args.Term) {
		return AppendReply{r.vote.Term, false, 0}
	}
	before := args.PrevLogIndex
	if before > r.lastIndex() {
		return AppendReply{r.vote.Term, false, r.lastIndex() + 1}
	}
	// Entries in the snapshot are committed, so they are the leader's, too.
	if conflict := r.termAt(before); before >= r.snapshot.Index && conflict != args.PrevLogTerm {
		first := before
		for first-1 > r.snapshot.Index && r.termAt(first-1) == conflict {
			first--
		}
		return AppendReply{r.vote.Term, false, first}
	}
	r.store(before, args.Entries)
	last := before + len(args.Entries)
	r.commitUpTo(min(args.LeaderCommit, last))
	return AppendReply{r.vote.Term, true, last + 1}
}

// store adds entries after the index before. Those that are there already stay, and so does what
// follows them: only a conflict proves that to be wrong.
func (r *Raft) store(before int, entries []Entry) {
	for i, entry := range entries {
		index := before + i + 1
		if index <= r.snapshot.Index {
			continue
		}
		if index > r.lastIndex() || r.termAt(index) != entry.Term {
			r.write(index, entries[i:])
			return
		}
	}
}
