// Package lab lets you write a server of a distributed-systems lab in Go.
//
// The grader starts one process for each server. Make the server in a function and give that to
// [RunNode]. The test talks to it through [Node.Init], [OnCall] and [Node.Emit]:
//
//	func main() { lab.RunNode(begin) }
//
//	func begin(node *lab.Node) {
//		lab.OnCall(node, func(message uint64) any {
//			for peer := range node.Servers {
//				node.Notify(peer, "Gossip.Hear", message)
//			}
//			return nil
//		})
//		lab.Receive(node, "Gossip.Hear", func(from int, message uint64) { node.Emit(message) })
//	}
//
// A Raft is a [Server], and its function goes to [Run] instead:
//
//	func main() { lab.Run(begin) }
//
//	func begin(node *lab.Node) lab.Server {
//		raft := &Raft{Node: node}
//		lab.Serve(node, "Raft.RequestVote", raft.requestVote)
//		node.Go(raft.elections)
//		return raft
//	}
//
// You can write a server in two ways, and mix them. Code that waits reads like the pseudocode of a
// paper: [Node.Call], [Node.Sleep] and [Node.Until] return when what they wait for has happened.
// Code that is driven by events says what happens then: [Send], [Node.SetTimer].
//
// # One goroutine at a time
//
// Start goroutines with [Node.Go], never with the go statement. Only one of them runs at any
// moment, and it runs until it waits. So no other goroutine changes your data between two waits,
// and you need no locks. After each wait, check what may have changed: does this server still
// lead? Wait with the methods of [Node] only: while a goroutine waits for a channel or a lock, no
// other runs that could end the wait.
//
// # Time and chance
//
// Time is the run's own: it stands still while your code runs. Use [Node.Now] and [Node.Sleep]
// instead of package time. Draw random numbers from [Node.Random] or the functions of math/rand,
// once the server has begun. Then a run can be repeated by its seed. These differ each time and
// would spoil that: math/rand/v2, crypto/rand, the order in which range visits a map, and the
// choice of a select statement.
//
// What you print, and what package log writes, goes to the log of the run.
package lab

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"os"
	"path"
	"runtime"
)

// NoServer stands for a sender that is not known, as in the labs raft and kv.
const NoServer = -1

// A Node is one life of one server: its place in the cluster, its clock, its network and its disk.
// After a crash, a new life begins with what was saved.
type Node struct {
	// Me is the number of this server, from 0.
	Me int
	// Servers is the number of servers in the cluster, this one included.
	Servers int
	// Random gives random numbers that depend on the run's seed alone.
	Random *rand.Rand
	// Kind names the contract that this server is to fulfil, for a lab that has several.
	Kind string

	now float64
	// first is the event init.
	first *event
	// handlers answer events by their type, and methods answer messages.
	handlers, methods map[string]handler
	machine           StateMachine
	calls             map[int]func(result json.RawMessage)
	timers            map[string]func()
	// sent and slept count the calls and the waits with a time limit.
	sent, slept int
	turns       turns
	actions     actions
}

// RunNode makes a server of any lab and lets it talk to the grader, until the process is ended.
func RunNode(begin func(node *Node)) {
	if in, err := os.Stdin.Stat(); err != nil || in.Mode()&os.ModeCharDevice != 0 {
		fmt.Fprintln(os.Stderr,
			"The grader must start this server. Run `grader run --node PROGRAM`")
		os.Exit(2)
	}
	// Standard output belongs to the conversation.
	out := os.Stdout
	os.Stdout = os.Stderr
	// Goroutines run in turns, and a turn that changes processor cores costs more.
	runtime.GOMAXPROCS(1)
	if err := converse(input{}, out, begin); err != nil {
		fmt.Fprintln(os.Stderr, "lab:", err)
		os.Exit(1)
	}
}

// Now returns the milliseconds since the run began.
func (n *Node) Now() float64 { return n.now }

// Go starts a goroutine. It runs when those that are ready already have had their turn.
func (n *Node) Go(f func()) { n.turns.start(f) }

// Sleep waits for so many milliseconds, at least 0.1.
func (n *Node) Sleep(ms float64) {
	n.UntilFor(ms, func() bool { return false })
}

// Until waits until a condition holds. The condition is looked at whenever other goroutines have
// run; it must not wait or change anything.
func (n *Node) Until(condition func() bool) { n.turns.wait(condition) }

// UntilFor waits until a condition holds, but for no longer than so many milliseconds. It returns
// whether the condition holds.
func (n *Node) UntilFor(ms float64, condition func() bool) bool {
	if condition() {
		return true
	}
	n.slept++
	name, late := fmt.Sprint("wait ", n.slept), false
	n.timers[name] = func() { late = true }
	n.actions.setTimer(name, ms)
	n.Until(func() bool { return late || condition() })
	if !late {
		n.StopTimer(name)
	}
	return condition()
}

// Call calls a method of another server and waits for the answer, which it stores in what reply
// points to. It returns false if no answer came: the message was lost, or its answer was. That can
// take seconds.
func (n *Node) Call(to int, method string, args, reply any) bool {
	var result json.RawMessage
	answered := false
	n.call(to, method, args, func(answer json.RawMessage) { result, answered = answer, true })
	n.Until(func() bool { return answered })
	return decode(method, result, reply)
}

// Send calls a method of another server and does not wait. Later, then runs with the answer, or
// with nil if none came.
func Send[Reply any](n *Node, to int, method string, args any, then func(reply *Reply)) {
	n.call(to, method, args, func(answer json.RawMessage) {
		n.Go(func() {
			reply := new(Reply)
			if !decode(method, answer, reply) {
				reply = nil
			}
			then(reply)
		})
	})
}

func (n *Node) call(to int, method string, args any, then func(result json.RawMessage)) {
	n.calls[n.sent] = then
	n.actions.send(n.sent, to, method, args)
	n.sent++
}

// Notify sends a one-way message to a method of another server. No answer comes, and the message
// may get lost.
func (n *Node) Notify(to int, method string, args any) { n.actions.notify(to, method, args) }

// Serve lets other servers call a method, such as "Raft.RequestVote". Use it before the function
// that you gave to [Run] or [RunNode] returns. Each call runs in a goroutine of its own and may
// wait. A reply of nil looks like a lost one; return struct{}{} if there is nothing to say.
func Serve[Args, Reply any](n *Node, method string, handle func(args Args) Reply) {
	ServeFrom(n, method, func(_ int, args Args) Reply { return handle(args) })
}

// ServeFrom is [Serve] for a handler that needs the number of the sender, or [NoServer].
func ServeFrom[Args, Reply any](n *Node, method string, handle func(from int, args Args) Reply) {
	n.actions.serve(method)
	n.methods[method] = func(event *event) any {
		var args Args
		decode(method, event.Args, &args)
		return handle(event.From, args)
	}
}

// Receive is [ServeFrom] for a method without a reply, such as one that gets one-way messages.
func Receive[Args any](n *Node, method string, handle func(from int, args Args)) {
	ServeFrom(n, method, func(from int, args Args) struct{} {
		handle(from, args)
		return struct{}{}
	})
}

// SetTimer sets the timer of this name anew: then runs in so many milliseconds, at least 0.1, once.
func (n *Node) SetTimer(name string, ms float64, then func()) {
	n.timers[name] = func() { n.Go(then) }
	n.actions.setTimer(name, ms)
}

// StopTimer stops the timer of this name, if it is set.
func (n *Node) StopTimer(name string) {
	if n.timers[name] != nil {
		delete(n.timers, name)
		n.actions.stopTimer(name)
	}
}

// Save stores a value under a key, so that it survives a crash; nil removes it. The value is
// anything that package encoding/json can write. What is saved is safe before any message leaves
// that was sent after it.
func (n *Node) Save(key string, value any) { n.actions.save(key, value) }

// Load reads what an earlier life saved under a key, and returns whether there is something.
func (n *Node) Load(key string, value any) bool { return decode(key, n.first.Saved[key], value) }

// Todo ends the run as "not implemented", with text and the place of this call.
func (n *Node) Todo(text string) {
	_, file, line, _ := runtime.Caller(1)
	location := fmt.Sprintf("%s:%d", path.Base(file), line)
	n.actions.add(`{"type":"todo","text":%s,"location":%s}`, text, location)
}

// encode writes JSON. A value that has none is an error in the program, which ends.
func encode(value any) json.RawMessage {
	encoded, err := json.Marshal(value)
	if err != nil {
		panic(fmt.Sprintf("lab: cannot write the value %v as JSON: %v", value, err))
	}
	return encoded
}

// decode reads JSON, and returns whether there is some. Data of a wrong type is an error in the
// program, which ends.
func decode(what string, data json.RawMessage, value any) bool {
	if data == nil || string(data) == "null" {
		return false
	}
	if err := json.Unmarshal(data, value); err != nil {
		panic(fmt.Sprintf("lab: cannot decode the JSON for `%s`: %v. The JSON is %s",
			what, err, data))
	}
	return true
}
