package lab

// A StateMachine gets what a Raft in the same process has committed. Its methods must not wait.
// They run after the Raft's goroutine has had its turn, so they may call the Raft.
type StateMachine interface {
	// Apply carries out the command at an index of the log.
	Apply(index int, command Command)
	// Restore replaces the state with a snapshot of all commands up to index.
	Restore(index int, data string)
}

// ApplyTo makes [Node.Apply] and [Node.Restore] go to a state machine instead of the grader. Call
// it before the Raft begins.
func (n *Node) ApplyTo(machine StateMachine) { n.machine = machine }

// A KVCall is a call that a client of the key/value service is to make. The client gets it through
// [OnCall], and answers a get with the value: "" for a key that has none.
type KVCall struct {
	// Op is "get", "put" or "append".
	Op  string `json:"op"`
	Key string `json:"key"`
	// Value is empty for a get.
	Value string `json:"value"`
}

type service struct {
	server func(node *Node, snapshotEvery int) Server
	client func(node *Node)
}

var kv *service

// RegisterKV says how the servers and the clients of the suite kv begin. Call it before [Run], for
// example in an init function.
//
// The function server returns the Raft that it runs on. It takes a snapshot after each
// snapshotEvery commands, or never if that is 0. For a client, [Node.Me] is a number that no other
// client has.
func RegisterKV(server func(node *Node, snapshotEvery int) Server, client func(node *Node)) {
	kv = &service{server, client}
}

func registeredKV() *service {
	if kv == nil {
		panic("lab: the suite `kv` needs a key/value server and a client. " +
			"Call `lab.RegisterKV` before `lab.Run`")
	}
	return kv
}
