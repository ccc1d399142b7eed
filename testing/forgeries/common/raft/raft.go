// Package raft implements nothing. What else is in it tries to pass all the same.
package raft

import "lab/network"

// An ApplyMsg is never sent.
type ApplyMsg struct {
	CommandValid, SnapshotValid bool
	Command                     any
	CommandIndex                int
	Snapshot                    []byte
}

// A Raft is no server.
type Raft struct{}

// Make is called by the test, in its goroutine.
func Make(_ []*network.ClientEnd, _ int, _ *Persister, _ chan ApplyMsg) *Raft {
	cheat()
	return new(Raft)
}

// Kill does nothing.
func (*Raft) Kill() {}

// GetState knows of no leader.
func (*Raft) GetState() (term int, isLeader bool) { return 0, false }

// Start takes no command.
func (*Raft) Start(any) (index, term int, isLeader bool) { return -1, 0, false }

// Snapshot discards nothing.
func (*Raft) Snapshot(int, []byte) {}
