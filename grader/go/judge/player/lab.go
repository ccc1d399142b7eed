//go:build go1.25

package player

import (
	"fmt"
	"reflect"
)

// A Lab is the interface that a course hands out. The grader finds it in the sources.
type Lab struct {
	// Make is the constructor: func(peers []*End, me int, disk *Persister, ch chan ApplyMsg) Raft.
	Make any
	// Copy and Kill name the methods that copy a disk and stop a Raft. Kill may be empty.
	Copy, Kill string
	// AsksToInstall tells whether the service calls CondInstallSnapshot.
	AsksToInstall bool
	// ReadsSnapshot tells whether a service restarts from the snapshot on its disk, and expects
	// each index after a snapshot exactly once.
	ReadsSnapshot bool
	// Note adds to the run's recording. A note that is only for the trace may be left out.
	Note func(isForTrace bool, text string, object, data int)
}

// raft has the methods that are the same in all courses.
type raft interface {
	Start(command any) (index, term int, isLeader bool)
	GetState() (term int, isLeader bool)
}

// tell sends the grader a note for the run's report.
func (lab Lab) tell(kind, format string, values ...any) {
	lab.Note(false, kind+":"+fmt.Sprintf(format, values...), 0, 0)
}

// trace records an event by its name in the protocol's TraceEvent. A text follows after a colon.
func (lab Lab) trace(event string, object, data int) {
	lab.Note(true, event, object, data)
}

// parameter returns the type of a parameter of the constructor.
func (lab Lab) parameter(place int) reflect.Type {
	return reflect.TypeOf(lab.Make).In(place)
}

// invoke calls a method whose receiver's type only the lab knows.
func invoke(receiver any, method string, arguments ...any) []reflect.Value {
	values := make([]reflect.Value, len(arguments))
	for i, argument := range arguments {
		values[i] = reflect.ValueOf(argument)
	}
	return reflect.ValueOf(receiver).MethodByName(method).Call(values)
}

// field returns the first field of message that has one of names, or else the fallback.
func field[T any](message reflect.Value, fallback T, names ...string) T {
	for _, name := range names {
		if value := message.FieldByName(name); value.IsValid() {
			found, _ := value.Interface().(T)
			return found
		}
	}
	return fallback
}
