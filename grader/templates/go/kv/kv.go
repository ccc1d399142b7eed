package main

import "raft/lab"

// A key/value service to be written, on your Raft (§8).

func init() { lab.RegisterKV(beginServer, beginClient) }

// Request is what a client sends. Add what a server needs to recognize a retry.
type Request struct {
	lab.KVCall
}

// Response is the answer to a Request.
type Response struct {
	Done  bool
	Value string
}

// KVServer is the state machine of a Raft.
type KVServer struct {
	raft *Raft
	// It takes a snapshot after so many commands; 0 for never.
	snapshotEvery int
}

func beginServer(node *lab.Node, snapshotEvery int) lab.Server {
	s := &KVServer{snapshotEvery: snapshotEvery}
	node.ApplyTo(s)
	s.raft = begin(node).(*Raft)
	lab.Serve(node, "Kv.Execute", s.execute)
	return s.raft
}

func (s *KVServer) execute(request Request) Response {
	// Give the request to s.raft.Start as a command, which is a string in JSON; a get, too. Wait
	// until it is applied (UntilFor), but for 500 ms at most: a leader that is cut off never
	// commits. Another leader's entry may come to stand at its index, so answer that it is done
	// only if this request has taken effect.
	return Response{}
}

// Apply carries out a committed command. It must not wait.
func (s *KVServer) Apply(index int, command lab.Command) {
	// A request may be in the log twice, and takes effect once: note the number of each client's
	// latest one. When a snapshot is due, give the whole state to s.raft.Snapshot, including those
	// numbers.
}

// Restore replaces the state with a snapshot of all commands up to index.
func (s *KVServer) Restore(index int, data string) {}

// beginClient makes a client. Its number is node.Me, and it gets one call at a time.
func beginClient(node *lab.Node) {
	lab.OnCall(node, func(call lab.KVCall) string {
		// Number the calls; a retry keeps its number. Call "Kv.Execute" of one server after the
		// other with node.Call, until one has done it. Begin with the one that answered last, and
		// wait 100 ms when all were asked in vain. Return the value of a get: "" for a key that has
		// none.
		node.Todo("send the call to the servers")
		return ""
	})
}
