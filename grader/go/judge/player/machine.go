//go:build go1.25

package player

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"reflect"
	"time"
)

// An agreement is what the state machines of a cluster share.
type agreement struct {
	// commands are those that were applied, by index.
	commands map[int]any
	// indices has the index of each command that was applied.
	indices map[int]int
	// snapshots has the index of each snapshot that was taken, by its bytes.
	snapshots map[string]int
	// pace is the time that a command takes.
	pace time.Duration
}

func newAgreement() agreement {
	return agreement{map[int]any{}, map[int]int{}, map[string]int{}, given.Apply}
}

// A machine is the service on top of one life of a Raft. The grader's checkers judge the commands.
// They cannot read snapshots, so those are checked here, as the course's tester does.
type machine struct {
	*cluster
	*life
	// interval is the number of commands between two snapshots, or 0.
	interval int
	// origin says where the last snapshot came from, for a failure's message.
	origin string
}

func (c *cluster) newMachine(owner *life, disk any) *machine {
	m := &machine{c, owner, given.Snapshots[owner.server], "started without a snapshot"}
	if m.interval > 0 && c.ReadsSnapshot {
		if data := invoke(disk, "ReadSnapshot")[0].Bytes(); len(data) > 0 {
			index := m.indexOf(data, "has saved")
			m.applied.Store(int64(index))
			m.origin = fmt.Sprintf("started from the saved snapshot of index %d", index)
		}
	}
	return m
}

// serve reads applyCh. It goes on after a crash, so that no sender keeps a lock from Kill.
func (m *machine) serve(applyCh reflect.Value) {
	for message := range applyCh.Seq() {
		message = reflect.Indirect(message)
		switch {
		case isClosed(m.ended):
		case field(message, false, "SnapshotValid"):
			m.install(message)
		case field(message, true, "CommandValid") && !field(message, false, "UseSnapshot"):
			m.apply(field(message, 0, "CommandIndex", "Index"), field[any](message, nil, "Command"))
		}
	}
}

func (m *machine) apply(index int, command any) {
	last := int(m.applied.Load())
	if m.interval > 0 && m.ReadsSnapshot && index != last+1 {
		m.fail("gap", "applies index %d, but its service expects index %d; the service %s",
			index, last+1, m.origin)
	}
	if index <= last {
		return
	}
	var pace time.Duration
	m.locked(func() {
		m.commands[index], pace = command, m.pace
		if number, isOurs := command.(int); isOurs {
			m.indices[number] = index
		}
	})
	m.applied.Store(int64(index))
	time.Sleep(pace)
	if m.interval > 0 && index%m.interval == 0 && isClosed(m.ready) && !isClosed(m.ended) {
		invoke(m.raft, "Snapshot", index, m.encode(index))
	}
}

func (m *machine) install(message reflect.Value) {
	if m.interval == 0 {
		return
	}
	index, data := field(message, 0, "SnapshotIndex"), field[[]byte](message, nil, "Snapshot")
	if m.AsksToInstall {
		<-m.ready
		term := field(message, 0, "SnapshotTerm")
		if !invoke(m.raft, "CondInstallSnapshot", term, index, data)[0].Bool() {
			return
		}
	}
	if index == 0 && len(data) == 0 {
		return
	}
	if taken := m.indexOf(data, "gives its service"); taken != index {
		m.fail("snapshot", "gives its service a snapshot for index %d, with the data of index %d",
			index, taken)
	}
	m.applied.Store(int64(index))
	m.origin = fmt.Sprintf("last got a snapshot of index %d", index)
}

// encode returns the snapshot at an index, in the format of MIT's tester. Some Rafts read it.
func (m *machine) encode(index int) []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	log := make([]any, min(index, len(m.commands))+1)
	for i := range log {
		log[i] = m.commands[i]
	}
	var data bytes.Buffer
	encoder := gob.NewEncoder(&data)
	must(encoder.Encode(index))
	must(encoder.Encode(log))
	m.snapshots[data.String()] = index
	return data.Bytes()
}

// indexOf returns the index at which a snapshot was taken. If none has these bytes, the run fails.
func (m *machine) indexOf(data []byte, verb string) (index int) {
	m.locked(func() { index = m.snapshots[string(data)] })
	if index == 0 {
		m.fail("snapshot", "%s a snapshot of %d bytes that no service has taken", verb, len(data))
	}
	return index
}

// fail reports the first thing that a state machine cannot take.
func (m *machine) fail(kind, format string, values ...any) {
	if !isClosed(m.ended) && !m.isWrong.Swap(true) {
		text := fmt.Sprintf("%s:server %d %s", kind, m.server, fmt.Sprintf(format, values...))
		m.Note(false, text, m.server, int(m.applied.Load()))
	}
}
