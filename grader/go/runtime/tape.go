//go:build faketime

// The tape of a run: the memory in which all its processes collect records, and the pipe that it is
// emptied into. The judge sends what is left on it at the end, so a crash loses nothing.
//
// A record is a header and then its fields, each after its length. Only one goroutine of a run runs
// at a time, and it writes a record on the system's stack, where nothing preempts it.

package runtime

import "unsafe"

const (
	// givenPipe is the descriptor at which the judge gives the pipe to the test's process. Others
	// inherit it at pipeFile.
	givenPipe = 5
	pipeFile  = 1021

	// The tape takes memory only as far as it is used: up to flushBytes, and then one more record.
	tapeBytes  = 4 << 20
	flushBytes = 64 << 10
	// spareBytes are kept for what follows a field that does not fit.
	spareBytes = 4 << 10
)

// What is wanted on a tape.
const (
	nothing = iota
	onlyRaft
	everything
)

// A tapeMemory follows the world in its file. It begins as tapeHead in the judge's recording.go.
type tapeMemory struct {
	wanted uint64
	// used are the bytes of whole records.
	used uint64
	// numbers have been given to so many calls.
	numbers uint64
	bytes   [tapeBytes]byte
}

var tape *tapeMemory

// A header begins each record.
type header struct {
	// length is that of the whole record.
	length      uint32
	process     int32
	ns          int64
	caller      owner
	object      owner
	number      uint64
	kind, class byte
	_           [6]byte
}

// pen is the end of the record that is being written, and isFull whether its field has lost bytes.
var (
	pen    uint64
	isFull bool
)

func beginRecord(kind, class byte, caller, object owner, number uint64) {
	ns := max(faketime, sim.now) - sim.start
	begun := (*header)(unsafe.Pointer(&tape.bytes[tape.used]))
	*begun = header{0, self.id, ns, caller, object, number, kind, class, [6]byte{}}
	pen, isFull = tape.used+uint64(unsafe.Sizeof(*begun)), false
}

func endRecord() {
	putLength(tape.used, pen-tape.used)
	if tape.used = pen; tape.used < flushBytes {
		return
	}
	for sent := uint64(0); sent < tape.used; {
		count := write1(pipeFile, unsafe.Pointer(&tape.bytes[sent]), int32(tape.used-sent))
		if count < 0 && count != -_EINTR {
			break
		}
		sent += uint64(max(count, 0))
	}
	tape.used = 0
}

// beginField returns the place of a new field's first byte.
func beginField() uint64 {
	pen = min(pen+4, tapeBytes)
	return pen
}

// endField ends the field that has begun at start. One that does not fit is left empty.
func endField(start uint64) {
	if isFull {
		pen, isFull = start, false
	}
	putLength(start-4, pen-start)
}

// addText adds a field with these bytes.
func addText(text string) {
	start := beginField()
	put(text)
	endField(start)
}

func putLength(at, length uint64) {
	for i := range uint64(4) {
		tape.bytes[at+i] = byte(length >> (8 * i))
	}
}

func put(text string) {
	if pen+uint64(len(text)) > tapeBytes-spareBytes {
		isFull = true
		return
	}
	pen += uint64(copy(tape.bytes[pen:], text))
}

func putByte(one byte) {
	if pen >= tapeBytes-spareBytes {
		isFull = true
		return
	}
	tape.bytes[pen] = one
	pen++
}

func putNumber(number, base uint64) {
	var digits [20]byte
	first := len(digits)
	for first == len(digits) || number > 0 {
		first--
		digits[first] = "0123456789abcdef"[number%base]
		number /= base
	}
	for _, digit := range digits[first:] {
		putByte(digit)
	}
}
