package main

// Snapshots to be written (§7, Figure 13). First add this line to begin, in raft.go:
//
//	lab.Serve(node, "Raft.InstallSnapshot", r.installSnapshot)
//
// After a restart, begin hands the saved snapshot to the state machine with Restore, before any
// command. All up to the index of a restored snapshot counts as committed and applied.
//
// A leader sends its snapshot to a follower that needs entries which are discarded. The answer
// counts as a success up to that index.
//
// An AppendEntries may begin before the snapshot's index. Those entries are committed, so they
// match: skip them, and go on with the rest.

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

// Snapshot says that data is the state machine's state after the command at index.
func (r *Raft) Snapshot(index int, data string) {
	// Unless this server has a later snapshot, save this one with the term of the entry at index,
	// and discard the log up to there.
}

func (r *Raft) installSnapshot(message Install) (reply InstallReply) {
	// Treat term and timer as for an AppendEntries. Ignore a snapshot that ends at or before the
	// last applied index. Otherwise save it, keep the entries after it only if the log matches it,
	// and hand it to the state machine with Restore.
	reply.Term, _ = r.State()
	return reply
}
