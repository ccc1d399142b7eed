//go:build go1.25

package player

import (
	"reflect"
	"sync"
	"sync/atomic"
	"time"
)

// A cluster is the servers of a run, and the network between them.
type cluster struct {
	Lab
	wire *wire
	// tasks start goroutines that the recording ascribes to no server.
	tasks chan func()
	calls atomic.Int64
	// isWrong tells whether a state machine has got something that it cannot take.
	isWrong atomic.Bool

	// mu guards the fields below. Nobody holds it during a call into the submission.
	mu sync.Mutex
	// running has the current life of each server, or nil.
	running []*life
	// ends and writers also keep ended lives in memory, since the recording goes by addresses.
	ends    map[any]end
	writers map[any]*life
	disks   []any
	faults
	agreement
	awaited *awaited
}

// A life is one instance of a server, from its start to its crash.
type life struct {
	server int
	// raft is set before ready is closed.
	raft         raft
	ready, ended chan struct{}
	// applied is the last index in its state machine.
	applied atomic.Int64
	// isCandidate tells whether its last request asked for a vote. The cluster's lock guards it.
	isCandidate bool
	// needsRepair is true if the server has rejected a leader's request, and has accepted no
	// entries since then. The cluster's lock guards this field.
	needsRepair bool
}

// An end leads from a life to a server.
type end struct {
	from *life
	to   int
}

// current is the cluster that Call and Saved serve.
var current *cluster

func newCluster(lab Lab) *cluster {
	c := &cluster{
		Lab: lab, wire: newWire(), tasks: make(chan func()),
		running: make([]*life, given.Servers), ends: map[any]end{}, writers: map[any]*life{},
		faults: newFaults(), agreement: newAgreement(),
	}
	for range given.Servers {
		c.disks = append(c.disks, reflect.New(lab.parameter(2).Elem()).Interface())
	}
	go func() {
		for task := range c.tasks {
			go task()
		}
	}()
	return c
}

// locked runs change with the cluster's lock.
func (c *cluster) locked(change func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change()
}

// lifeOf returns the current life of a server, or nil.
func (c *cluster) lifeOf(server int) *life {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.running[server]
}

// start makes a server from its disk, and connects it.
func (c *cluster) start(server int) {
	born := &life{server: server, ready: make(chan struct{}), ended: make(chan struct{})}
	peers := reflect.MakeSlice(c.parameter(0), given.Servers, given.Servers)
	var disk any
	c.locked(func() {
		for to := range given.Servers {
			peers.Index(to).Set(reflect.New(c.parameter(0).Elem().Elem()))
			c.ends[peers.Index(to).Interface()] = end{born, to}
		}
		disk = c.disks[server]
		c.writers[disk], c.isOffline[server] = born, false
	})
	applyCh := reflect.MakeChan(reflect.ChanOf(reflect.BothDir, c.parameter(3).Elem()), 0)
	go c.newMachine(born, disk).serve(applyCh)
	arguments := []reflect.Value{peers, reflect.ValueOf(server), reflect.ValueOf(disk), applyCh}
	born.raft = reflect.ValueOf(c.Make).Call(arguments)[0].Interface().(raft)
	close(born.ready)
	c.locked(func() { c.running[server] = born })
}

// crash ends a life. It leaves the network before its disk is copied, so that nobody learns of
// anything that the copy lacks.
func (c *cluster) crash(dying *life) {
	var disk any
	c.locked(func() {
		close(dying.ended)
		c.running[dying.server], disk = nil, c.disks[dying.server]
	})
	disk = invoke(disk, c.Copy)[0].Interface()
	c.locked(func() { c.disks[dying.server] = disk })
	if c.Kill != "" {
		c.tasks <- func() {
			exemptFromStalls()
			invoke(dying.raft, c.Kill)
		}
	}
}

func isClosed(signal chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}

// patience is how long a scenario waits for Start or GetState. They may wait for a lock whose
// holder waits for a later event. Start may also be stalled.
const patience = 50 * time.Millisecond

// briefly returns the result of call, or the zero value if that takes too long.
func briefly[T any](call func() T) (result T) {
	done := make(chan T, 1)
	go func() { done <- call() }()
	select {
	case result = <-done:
	case <-time.After(patience):
	}
	return result
}
