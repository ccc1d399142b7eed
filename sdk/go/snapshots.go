package main

import "strconv"

// Snapshots (§7).

// snapshot stands for all entries up to Index.
type snapshot struct {
	Index int
	// Term is the term of the entry at Index.
	Term int
	Data string
}

// Install has the arguments of InstallSnapshot.
type Install struct {
	Term              int    `json:"term"`
	LeaderID          int    `json:"leader_id"`
	LastIncludedIndex int    `json:"last_included_index"`
	LastIncludedTerm  int    `json:"last_included_term"`
	Data              string `json:"data"`
}

// InstallReply is the answer to an Install.
type InstallReply struct {
	Term int `json:"term"`
}

// Snapshot keeps a snapshot of the state machine, unless the leader has sent a later one.
func (r *Raft) Snapshot(index int, data string) {
	if index > r.snapshot.Index {
		r.compact(snapshot{index, r.termAt(index), data})
	}
}

// compact replaces the log up to a snapshot. What follows stays if the log matches the snapshot.
func (r *Raft) compact(next snapshot) {
	lastDiscarded := r.lastIndex()
	if next.Index <= r.lastIndex() && r.termAt(next.Index) == next.Term {
		lastDiscarded = next.Index
	}
	for index := r.snapshot.Index + 1; index <= lastDiscarded; index++ {
		r.Save(strconv.Itoa(index), nil)
	}
	r.log, r.snapshot = r.after(lastDiscarded), next
	r.Save("snapshot", next)
}

// sendSnapshot sends a peer the snapshot, and returns whether the peer has answered.
func (r *Raft) sendSnapshot(peer *peer) bool {
	args := Install{r.vote.Term, r.Me, r.snapshot.Index, r.snapshot.Term, r.snapshot.Data}
	var reply InstallReply
	answered := r.call(peer, "Raft.InstallSnapshot", args, &reply)
	r.observe(reply.Term)
	if answered && r.is(leader, args.Term) {
		r.matches(peer, args.LastIncludedIndex)
	}
	return answered
}

// installSnapshot answers a leader. A late snapshot would take the state machine back.
func (r *Raft) installSnapshot(args Install) InstallReply {
	if r.follows(args.Term) && args.LastIncludedIndex > r.committed {
		r.compact(snapshot{args.LastIncludedIndex, args.LastIncludedTerm, args.Data})
		r.restore()
	}
	return InstallReply{r.vote.Term}
}

// restore hands the snapshot to the state machine.
func (r *Raft) restore() {
	r.committed = r.snapshot.Index
	r.Restore(r.snapshot.Index, r.snapshot.Data)
}
