// A server to be written. README.md shows the lab's calls, answers and events as JSON.
package main

import (
	"encoding/json"

	"server/lab"
)

// Server is one life of one server.
type Server struct {
	*lab.Node
}

func main() { lab.RunNode(begin) }

// begin starts a server, also after a crash.
func begin(node *lab.Node) {
	s := &Server{Node: node}
	// s.Init reads the value that the test starts this server with, if the lab has one. s.Load
	// reads what an earlier life has stored with s.Save.
	lab.OnCall(node, s.call)
	// Serve your own methods here, for example lab.Serve(node, "Lab.Ping", s.ping). Another server
	// calls one with s.Call, or sends it a one-way message with s.Notify.
}

// call answers a call of the test, and may wait. Give the parameter the type of the lab's calls: a
// number, a struct, or lab.Variant if there are several kinds.
func (s *Server) call(call json.RawMessage) any {
	// Report the lab's events with s.Emit. Return the answer, or nil if it has no data.
	s.Todo("answer the test's calls")
	return nil
}
