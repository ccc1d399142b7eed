//go:build faketime

// The recording of a run: what servers and clients call, answer, apply, save and print. The grader
// puts hooks into the lab's sources, and its crate `recording` reads what they write.
//
// A hook allocates nothing, draws nothing and takes no time on the run's clock. So a run is the
// same whether it is recorded or not.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// Kinds of records. The record of a hook's end has the kind in lower case.
const (
	ofConstructor = 'M'
	ofHandler     = 'H'
	ofMethod      = 'X'
	ofCall        = 'C'
	ofNetwork     = 'N'
	ofSave        = 'S'
	ofCopy        = 'D'
	ofReceive     = 'A'
	ofPrint       = 'P'
	ofProgram     = 'B'
	ofExit        = 'K'
	ofStep        = 'T'
	ofWholeValues = 'V'
	ofEnd         = 'a' - 'A'
)

// Classes of the objects that take part in a run.
const (
	aClient = iota
	aServer
	aRaft
)

// An owner is the object that a goroutine works for, and hands on to those that it starts. It is
// the object's address, or the number of its constructor's call. The test's goroutines have none.
type owner uint64

const (
	ownerIsRaft owner = 1 << (62 + iota)
	ownerIsNumber
	// manyRafts owns a channel that several Rafts were given.
	manyRafts = ^owner(0)
	// manyOthers owns a channel that several objects were given, none of which is a Raft.
	manyOthers = ownerIsNumber
)

// made has the addresses of the latest objects, by the numbers of their constructors' calls.
var made [1024]struct{ number, address owner }

// is tells whether o is the object at this address.
func (o owner) is(address uintptr) bool {
	if known := &made[o%owner(len(made))]; known.number == o {
		o = known.address
	}
	return o&^ownerIsRaft == owner(address)
}

// embedded is a ring buffer that maps the addresses of embedded structs to their Rafts.
var embedded struct {
	entries [8192]struct{ part, whole uintptr }
	count   int
}

// GraderJoinParts is deferred in the constructor of a Raft. Calls of the methods of the Raft's
// embedded structs are then recorded as calls of the Raft.
//
//go:noinline
func GraderJoinParts(result any) {
	if t, at := indirect(parts(hidden([]any{result})[0])); t != nil && faketime != 0 {
		systemstack(func() { joinParts(t, at, uintptr(at), 0) })
	}
}

// joinParts maps the struct of type t at an address, and the structs that it embeds, to a Raft.
func joinParts(t *abi.Type, at unsafe.Pointer, whole uintptr, depth int) {
	if t == nil || t.Kind() != abi.Struct || depth > deepest {
		return
	}
	entry := &embedded.entries[embedded.count%len(embedded.entries)]
	entry.part, entry.whole = uintptr(at), whole
	embedded.count++
	for _, field := range t.StructType().Fields {
		if field.Embedded() {
			partType, part := indirect(field.Typ, add(at, field.Offset))
			joinParts(partType, part, whole, depth+1)
		}
	}
}

// wholeRaft returns the address of the Raft that embeds an object, or else the object's address.
// The newest entry counts, because addresses are reused.
func wholeRaft(object uintptr) uintptr {
	oldest := max(embedded.count-len(embedded.entries), 0)
	for index := embedded.count - 1; index >= oldest; index-- {
		if entry := embedded.entries[index%len(embedded.entries)]; entry.part == object {
			return entry.whole
		}
	}
	return object
}

// A GraderHook is a call of a hooked function that is under way.
type GraderHook struct {
	// kind is 0 if the call is of no interest.
	kind, class byte
	isRecorded  bool
	// hasWholeValues is set for a key/value operation, whose values are also recorded unshortened.
	hasWholeValues bool
	number         uint64
	caller, own    owner
}

// GraderEnter stands at the top of a hooked function, with its receiver and its parameters.
//
//go:noinline
func GraderEnter(kind, class byte, name string, receiver any, values ...any) (hook GraderHook) {
	if faketime == 0 {
		return hook
	}
	gp, object, all := getg(), addressOf(receiver), hidden(values)
	systemstack(func() {
		if class == aRaft {
			object = wholeRaft(object)
		}
		if hook = enter(gp, kind, class, object); hook.kind == ofConstructor {
			claimChannels(all, hook.own)
		}
		if hook.isRecorded {
			beginRecord(kind, class, hook.caller, max(owner(object), hook.own), hook.number)
			addText(name)
			addValues(kind, all)
			if kind == ofMethod && class == aClient &&
				(name == "Get" || name == "Put" || name == "Append") {
				hook.hasWholeValues = true
				noteWholeValues(hook.number, all)
			}
		}
	})
	return hook
}

// enter decides whether a call is recorded, and whom gp works for during it.
func enter(gp *g, kind, class byte, object uintptr) GraderHook {
	hook := GraderHook{kind: kind, class: class, caller: gp.owner, isRecorded: true}
	inRaft, isChecked := gp.owner&ownerIsRaft != 0, class == aRaft
	switch kind {
	case ofConstructor:
		if inRaft || gp.owner != 0 && class == aClient {
			return GraderHook{}
		}
		hook.own, isChecked = ownerIsNumber|owner(tape.numbers+1), class != aClient
	case ofHandler, ofMethod:
		// A helper's methods work for whoever calls them. With net/rpc, a server's own goroutines
		// call its handlers.
		isHelper := class != aRaft && kind == ofMethod && gp.owner != 0
		if isHelper || class == aRaft && gp.owner.is(object) {
			return GraderHook{}
		}
		hook.own = owner(object)
	case ofCall:
		if gp.isInCall {
			return GraderHook{}
		}
		gp.isInCall, isChecked = true, inRaft
	case ofSave, ofCopy:
		isChecked = true
	}
	if hook.own != 0 {
		if class == aRaft {
			hook.own |= ownerIsRaft
		}
		gp.owner = hook.own
	}
	tape.numbers++
	hook.number = tape.numbers
	hook.isRecorded = tape.wanted == everything || tape.wanted == onlyRaft && isChecked
	return hook
}

// Leave is deferred in a hooked function, with its reply and its results.
//
//go:noinline
func (hook GraderHook) Leave(values ...any) {
	if hook.kind == 0 {
		return
	}
	gp, all := getg(), hidden(values)
	systemstack(func() {
		gp.owner, gp.isInCall = hook.caller, gp.isInCall && hook.kind != ofCall
		if hook.kind == ofConstructor && len(all) > 0 {
			known := &made[hook.own%owner(len(made))]
			known.number, known.address = hook.own, owner(addressOf(all[0]))
		}
		// A function that panics has given no answer.
		if hook.isRecorded && gp._panic == nil && hook.kind != ofSave && hook.kind != ofCopy {
			beginRecord(hook.kind+ofEnd, hook.class, hook.caller, hook.own, hook.number)
			addValues(hook.kind, all)
			if hook.hasWholeValues {
				noteWholeValues(hook.number, all)
			}
		}
	})
}

// longestWholeValue is the maximum length in bytes of a string that noteWholeValues records.
const longestWholeValue = 1 << 20

// noteWholeValues records the arguments or the results of the call with this number, so that the
// grader can check the history of a key/value store. A field is "s" followed by a string, or "n"
// followed by an integer. The field is empty for other values, and for a string that is too long.
func noteWholeValues(number uint64, values []any) {
	beginRecord(ofWholeValues, aClient, 0, 0, number)
	for _, value := range values {
		start := beginField()
		switch t, at := indirect(parts(value)); {
		case t == nil:
		case t.Kind() == abi.String && len(*(*string)(at)) <= longestWholeValue:
			putByte('s')
			put(*(*string)(at))
		case abi.Int <= t.Kind() && t.Kind() <= abi.Uintptr:
			putByte('n')
			putInteger(t, at)
		}
		endField(start)
	}
	endRecord()
}

// hidden keeps the compiler from moving what values point to into the heap.
//
//go:nosplit
func hidden(values []any) []any {
	return *(*[]any)(abi.NoEscape(unsafe.Pointer(&values)))
}

// claimChannels makes the channels among a constructor's parameters those of its object. A Raft
// takes precedence over other objects, such as the service that reads the Raft's apply channel.
func claimChannels(values []any, by owner) {
	for _, value := range values {
		if t, at := indirect(parts(value)); t != nil && t.Kind() == abi.Chan {
			switch c := *(**hchan)(at); {
			case c == nil:
			case c.owner&by&ownerIsRaft != 0:
				c.owner = manyRafts
			case c.owner == 0 || by&ownerIsRaft != 0:
				c.owner = by
			case c.owner&ownerIsRaft == 0:
				c.owner = manyOthers
			}
		}
	}
}

// noteReceive records what somebody has received from an object's channel, such as an applyCh.
//
//go:noinline
func noteReceive(c *hchan, value unsafe.Pointer) {
	value = abi.NoEscape(value)
	systemstack(func() {
		if tape.wanted == everything || tape.wanted == onlyRaft && c.owner&ownerIsRaft != 0 {
			beginRecord(ofReceive, 0, c.owner, 0, 0)
			addValue(c.elemtype, value, asJSON)
			endRecord()
		}
	})
}

// notePrint records what a goroutine writes to the standard output or to standard error.
//
//go:linkname notePrint os.runtime_notePrint
//go:noinline
func notePrint(text []byte) {
	if faketime == 0 {
		return
	}
	by := getg().owner
	systemstack(func() {
		if tape.wanted == everything {
			beginRecord(ofPrint, 0, by, 0, 0)
			addText(unsafe.String(unsafe.SliceData(text), min(len(text), longestPrint)))
			endRecord()
		}
	})
}

// longestPrint is the most bytes that are recorded of one write.
const longestPrint = 64 << 10

// GraderSend records a call of net/rpc, unless it is part of one that is recorded already. Another
// goroutine ends such a call.
//
//go:noinline
func GraderSend(method string, arguments any) GraderHook {
	hook := GraderEnter(ofCall, 0, "", nil, method, arguments)
	if hook.kind != 0 {
		getg().isInCall = false
	}
	return hook
}

// GraderDone records the end of a call of net/rpc.
//
//go:noinline
func GraderDone(hook GraderHook, reply any, isAnswered bool) {
	hook.caller = getg().owner
	hook.Leave(reply, isAnswered)
}

// noteProgram records which program a process of the run is.
func noteProgram() {
	if tape.wanted == everything {
		beginRecord(ofProgram, 0, 0, 0, 0)
		addText(gostringnocopy(argv_index(argv, 0)))
		endRecord()
	}
}

// noteExit records that a process has ended.
func noteExit(id int32, ending uint16) {
	systemstack(func() {
		if tape.wanted != nothing {
			beginRecord(ofExit, 0, 0, owner(id), uint64(ending))
			endRecord()
		}
	})
}
