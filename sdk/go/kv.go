package main

import (
	"encoding/json"

	"raft/lab"
)

// A key/value service on the Raft (§8). Reads go through the log.

const (
	execute = "Kv.Execute"
	// A request waits so many milliseconds for its entry: a leader that is cut off never commits.
	patience = 500
	// A client pauses so long when it has asked all servers in vain.
	pause = 100
)

func init() { lab.RegisterKV(beginServer, beginClient) }

// Request is a call with its number. A retry has the same number.
type Request struct {
	lab.KVCall
	Client   int `json:"client"`
	Sequence int `json:"sequence"`
}

// Response is the answer to a Request.
type Response struct {
	Done  bool   `json:"done"`
	Value string `json:"value"`
}

// store is the state that a snapshot holds.
type store struct {
	Values map[string]string
	// Latest is the duplicate table: the latest request of each client that has taken effect.
	Latest map[int]int
}

// KVServer is the state machine of a Raft.
type KVServer struct {
	store
	raft          *Raft
	applied       int
	snapshotEvery int
}

func beginServer(node *lab.Node, snapshotEvery int) lab.Server {
	s := &KVServer{store: store{map[string]string{}, map[int]int{}}, snapshotEvery: snapshotEvery}
	node.ApplyTo(s)
	s.raft = begin(node).(*Raft)
	lab.Serve(node, execute, s.execute)
	return s.raft
}

func (s *KVServer) execute(request Request) Response {
	// A command is a string, so the request is encoded twice.
	index, _, leads := s.raft.Start(lab.Command(encode(encode(request))))
	if !leads {
		return Response{}
	}
	s.raft.UntilFor(patience, func() bool { return s.applied >= index })
	// Another leader's entry may stand at that index, so only the table tells.
	response := Response{Done: s.hasApplied(request)}
	if response.Done && request.Op == "get" {
		response.Value = s.Values[request.Key]
	}
	return response
}

func (s *KVServer) hasApplied(request Request) bool {
	return request.Sequence <= s.Latest[request.Client]
}

// Apply carries out a request, unless it is a duplicate.
func (s *KVServer) Apply(index int, command lab.Command) {
	request := decode[Request](decode[string](string(command)))
	if !s.hasApplied(request) {
		s.Latest[request.Client] = request.Sequence
		switch request.Op {
		case "put":
			s.Values[request.Key] = request.Value
		case "append":
			s.Values[request.Key] += request.Value
		}
	}
	s.applied = index
	if s.snapshotEvery > 0 && index-s.raft.snapshot.Index >= s.snapshotEvery {
		s.raft.Snapshot(index, encode(s.store))
	}
}

// Restore replaces the state with a snapshot.
func (s *KVServer) Restore(index int, data string) {
	s.store, s.applied = decode[store](data), index
}

// beginClient makes a client, which finds the leader and tries until it has an answer.
func beginClient(node *lab.Node) {
	sequence, server := 0, 0
	lab.OnCall(node, func(call lab.KVCall) string {
		sequence++
		request := Request{call, node.Me, sequence}
		for {
			for range node.Servers {
				var response Response
				if node.Call(server, execute, request, &response) && response.Done {
					return response.Value
				}
				server = (server + 1) % node.Servers
			}
			node.Sleep(pause)
		}
	})
}

func encode(value any) string {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func decode[T any](text string) (value T) {
	if err := json.Unmarshal([]byte(text), &value); err != nil {
		panic(err)
	}
	return value
}
