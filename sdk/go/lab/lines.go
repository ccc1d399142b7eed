package lab

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand"
	"os"
)

// event is what has happened. Each type of event has some of the fields.
type event struct {
	Type string
	Now  float64
	// ID is nil for an event that takes no answer.
	ID      *int
	Kind    string
	Me      int
	Servers int
	Seed    uint64
	Reseed  *uint64
	Saved   map[string]json.RawMessage
	Init    json.RawMessage
	Call    json.RawMessage
	From    int
	Method  string
	Args    json.RawMessage
	Result  json.RawMessage
	Name    string

	// Only Raft and the key/value service have these.
	Command       Command
	Index         int
	Data          string
	Role          string
	SnapshotEvery int `json:"snapshot_every"`
}

// A handler returns the answer to an event. It may wait.
type handler func(event *event) any

// converse answers one event after the other, until there are no more.
func converse(in io.Reader, out io.Writer, begin func(node *Node)) error {
	node := &Node{
		handlers: map[string]handler{},
		methods:  map[string]handler{},
		calls:    map[int]func(json.RawMessage){},
		timers:   map[string]func(){},
		turns:    turns{over: make(chan struct{})},
	}
	lines := bufio.NewReader(in)
	for {
		line, err := lines.ReadBytes('\n')
		if err == io.EOF {
			return nil
		}
		event := event{From: NoServer}
		if err == nil {
			err = json.Unmarshal(line, &event)
		}
		if err != nil {
			return err
		}
		if event.Type == "call" && event.Call == nil {
			// A call of the key/value service has its fields in the event itself.
			event.Call = line
		}
		node.handle(&event, begin)
		node.turns.run()
		node.actions.add(`{"type":"done"}`)
		if _, err := out.Write(node.actions.text.Bytes()); err != nil {
			return err
		}
		node.actions.text.Reset()
	}
}

func (n *Node) handle(event *event, begin func(node *Node)) {
	n.now = event.Now
	if event.Reseed != nil {
		n.Random.Seed(int64(*event.Reseed))
		seedGlobal(int64(*event.Reseed))
	}
	switch event.Type {
	case "init":
		n.Me, n.Servers, n.Kind, n.first = event.Me, event.Servers, event.Kind, event
		n.Random = rand.New(rand.NewSource(int64(event.Seed)))
		seedGlobal(int64(event.Seed))
		begin(n)
	case "reply":
		then := n.calls[*event.ID]
		delete(n.calls, *event.ID)
		then(event.Result)
	case "timer":
		then := n.timers[event.Name]
		delete(n.timers, event.Name)
		then()
	case "message":
		n.answer(event, n.methods[event.Method],
			"the RPC `"+event.Method+"`. Register a handler with `lab.Serve`")
	case "call":
		n.answer(event, n.handlers["call"],
			"the test's calls. Register a handler with `lab.OnCall`")
	default:
		n.answer(event, n.handlers[event.Type], "the Raft event `"+event.Type+"`. Start a Raft "+
			"with `lab.Run`. If this is not a Raft lab, check `implements` in node.toml")
	}
}

// seedGlobal makes the functions of package math/rand follow from the seed. Their numbers are not
// those of Node.Random.
func seedGlobal(seed int64) {
	// If go.mod says 1.24 or later, Seed does nothing without this setting.
	settings := os.Getenv("GODEBUG")
	os.Setenv("GODEBUG", settings+",randseednop=0")
	rand.Seed(^seed)
	os.Setenv("GODEBUG", settings)
}

// answer runs a handler in a goroutine. If there is none, missing names what would have set one.
func (n *Node) answer(event *event, handle handler, missing string) {
	if handle == nil {
		panic("lab: the server has no handler for " + missing)
	}
	n.Go(func() {
		if result := handle(event); event.ID != nil {
			n.actions.reply(*event.ID, result)
		}
	})
}

// actions are what the grader is to do, one on each line.
type actions struct {
	text bytes.Buffer
}

// add adds an action; each %s in its format stands for a value, which becomes JSON.
func (a *actions) add(format string, values ...any) {
	for i, value := range values {
		values[i] = encode(value)
	}
	fmt.Fprintf(&a.text, format+"\n", values...)
}

func (a *actions) reply(id int, result any) {
	a.add(`{"type":"reply","id":%s,"result":%s}`, id, result)
}

func (a *actions) send(id, to int, method string, args any) {
	a.add(`{"type":"send","id":%s,"to":%s,"method":%s,"args":%s}`, id, to, method, args)
}

func (a *actions) notify(to int, method string, args any) {
	a.add(`{"type":"send","to":%s,"method":%s,"args":%s}`, to, method, args)
}

func (a *actions) setTimer(name string, ms float64) {
	a.add(`{"type":"timer","name":%s,"after":%s}`, name, ms)
}

func (a *actions) stopTimer(name string) { a.add(`{"type":"timer","name":%s}`, name) }

func (a *actions) save(key string, value any) {
	a.add(`{"type":"save","key":%s,"value":%s}`, key, value)
}

func (a *actions) serve(method string) { a.add(`{"type":"serve","method":%s}`, method) }
