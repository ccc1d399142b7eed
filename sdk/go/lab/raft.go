package lab

import "encoding/json"

// A Server is a Raft, as its clients see it. Both methods may wait.
type Server interface {
	// Start asks for agreement on a command. It returns the index that the command will have in the
	// log and the current term, or false if this server does not lead.
	Start(command Command) (index, term int, leads bool)
	// State returns the current term, and whether this server leads it.
	State() (term int, leads bool)
}

// A Snapshotter is a [Server] that can discard its log. The suites snapshots and kv need one.
type Snapshotter interface {
	// Snapshot says that data is the state machine's state after the command at index. The server
	// keeps data, and discards its log up to that index.
	Snapshot(index int, data string)
}

// A Command is a number or a string, as JSON. Raft passes it on and does not look inside.
type Command = json.RawMessage

// Run makes a Raft and lets it talk to the grader, until the process is ended. In the suite kv it
// makes what was given to [RegisterKV] instead.
func Run(begin func(node *Node) Server) { RunNode(asRaft(begin)) }

// asRaft returns a function that makes a Raft and hands it the events of its lab.
func asRaft(begin func(node *Node) Server) func(node *Node) {
	return func(n *Node) {
		switch n.first.Role {
		case "kv-client":
			registeredKV().client(n)
		case "kv-server":
			n.serveRaft(registeredKV().server(n, n.first.SnapshotEvery))
		default:
			n.serveRaft(begin(n))
		}
	}
}

func (n *Node) serveRaft(server Server) {
	n.handlers["start"] = func(event *event) any {
		if index, term, leads := server.Start(event.Command); leads {
			return map[string]int{"index": index, "term": term}
		}
		return nil
	}
	n.handlers["state"] = func(*event) any {
		term, leads := server.State()
		return map[string]any{"term": term, "leader": leads}
	}
	n.handlers["snapshot"] = func(event *event) any {
		snapshotter, ok := server.(Snapshotter)
		if !ok {
			panic("lab: the server does not support snapshots. " +
				"Add the method `Snapshot(index int, data string)`")
		}
		snapshotter.Snapshot(event.Index, event.Data)
		return nil
	}
}

// Apply hands a committed command to the state machine: each once, in the order of the log.
func (n *Node) Apply(index int, command Command) {
	if n.machine != nil {
		n.Go(func() { n.machine.Apply(index, command) })
		return
	}
	n.actions.add(`{"type":"apply","index":%s,"command":%s}`, index, command)
}

// Restore hands a snapshot to the state machine, in place of all commands up to index.
func (n *Node) Restore(index int, data string) {
	if n.machine != nil {
		n.Go(func() { n.machine.Restore(index, data) })
		return
	}
	n.actions.add(`{"type":"restore","index":%s,"data":%s}`, index, data)
}
