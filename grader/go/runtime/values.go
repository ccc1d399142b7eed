//go:build faketime

// Values as JSON on the tape. They show what an RPC carries: exported fields, whatever pointers
// lead to, and no difference between nil and empty. So a value reads the same at both ends of a
// call.
//
// The package reflect would allocate, and to range over a map would draw from the seed.

package runtime

import (
	"internal/abi"
	"unsafe"
)

// Forms of a value.
const (
	asJSON = iota
	// asText is that of a value in an interface, such as a command: a string without zero fields.
	asText
	// asAddress tells objects by their addresses, and bytes by their number.
	asAddress
)

const (
	deepest = 10
	// A string of more than longestText bytes is shortened to its first headBytes, the hash of the
	// whole string, and its last tailBytes. The end stays visible, because appends change the end.
	longestText = 96
	headBytes   = 32
	tailBytes   = 40
	// The text of a command with more than longestCommand bytes is cut to keptBytes, and gets the
	// hash of the whole text. These limits leave room for a key, a shortened value and a few IDs.
	longestCommand = 256
	keptBytes      = 232
)

// parts returns the type of what an interface holds, and its data word.
func parts(value any) (*abi.Type, unsafe.Pointer) {
	held := efaceOf(&value)
	if held._type == nil || !held._type.IsDirectIface() {
		return held._type, held.data
	}
	// Hooks pass pointers, and a value reads the same as one to it.
	if held._type.Kind() == abi.Pointer && held.data != nil {
		return held._type.Elem(), held.data
	}
	return nil, nil
}

// inside returns the type and the place of what the pointer or the interface at a place leads to.
func inside(t *abi.Type, at unsafe.Pointer) (*abi.Type, unsafe.Pointer) {
	if t.Kind() == abi.Pointer {
		if at = *(*unsafe.Pointer)(at); at == nil {
			return nil, nil
		}
		return t.Elem(), at
	}
	held := (*eface)(at)._type
	if methods := (*iface)(at).tab; methods != nil && len(t.InterfaceType().Methods) > 0 {
		held = methods.Type
	}
	if at = add(at, unsafe.Sizeof(at)); held != nil && !held.IsDirectIface() {
		at = *(*unsafe.Pointer)(at)
	}
	return held, at
}

// indirect follows all pointers and interfaces. The type is nil where one of them is.
func indirect(t *abi.Type, at unsafe.Pointer) (*abi.Type, unsafe.Pointer) {
	for range deepest {
		if t == nil || t.Kind() != abi.Pointer && t.Kind() != abi.Interface {
			return t, at
		}
		t, at = inside(t, at)
	}
	return nil, nil
}

// addressOf returns the address of the object that value leads to; 0 if there is none.
func addressOf(value any) uintptr {
	if t, at := indirect(parts(value)); t != nil {
		return uintptr(at)
	}
	return 0
}

// addValues adds a field for each value of a hook of this kind, and ends the record.
func addValues(kind byte, values []any) {
	form := asJSON
	if kind == ofConstructor || kind == ofNetwork || kind == ofSave {
		form = asAddress
	}
	for _, value := range values {
		t, at := parts(value)
		addValue(t, at, form)
	}
	endRecord()
}

func addValue(t *abi.Type, at unsafe.Pointer, form int) {
	start := beginField()
	putValue(t, at, form, 0)
	endField(start)
}

// putValue writes the value of type t at a place, and tells whether it is zero.
func putValue(t *abi.Type, at unsafe.Pointer, form, depth int) (isZero bool) {
	isHeld := t != nil && t.Kind() == abi.Interface
	if t, at = indirect(t, at); t == nil || at == nil || depth > deepest || isFull {
		put("null")
		return true
	}
	kind := t.Kind()
	if abi.Int <= kind && kind <= abi.Uintptr {
		return putInteger(t, at)
	}
	if form == asJSON && isHeld || form != asText && kind == abi.String {
		putByte('"')
		start := pen
		isZero = putValue(t, at, asText, depth)
		shorten(start)
		putByte('"')
		return isZero
	}
	switch kind {
	case abi.Bool:
		put([2]string{"false", "true"}[*(*byte)(at)&1])
		return !*(*bool)(at)
	case abi.Float32:
		return putFloat(float64(*(*float32)(at)))
	case abi.Float64:
		return putFloat(*(*float64)(at))
	case abi.String:
		return putString(*(*string)(at))
	case abi.Struct:
		return putStruct(t.StructType(), at, form, depth)
	case abi.Array:
		return putList(t.Elem(), at, t.Len(), form, depth)
	case abi.Slice:
		return putList(t.Elem(), (*slice)(at).array, (*slice)(at).len, form, depth)
	case abi.Map:
		// A map begins with the number of its entries.
		if count := *(**int)(at); count != nil && *count > 0 {
			putSummary(*count, " entries", "", form)
			return false
		}
	}
	put("null")
	return true
}

func putInteger(t *abi.Type, at unsafe.Pointer) (isZero bool) {
	// Both machines that have this runtime store the lowest byte first.
	number, unused := uint64(0), 64-8*t.Size_
	memmove(noescape(unsafe.Pointer(&number)), at, t.Size_)
	if signed := int64(number<<unused) >> unused; t.Kind() < abi.Uint && signed < 0 {
		putByte('-')
		number = uint64(-signed)
	}
	putNumber(number, 10)
	return number == 0
}

// putFloat writes three decimals.
func putFloat(number float64) (isZero bool) {
	if number < 0 {
		putByte('-')
	}
	thousandths := uint64(min(abs(number), 1e15) * 1000)
	putNumber(thousandths/1000, 10)
	putByte('.')
	for unit := uint64(100); unit > 0; unit /= 10 {
		putNumber(thousandths/unit%10, 10)
	}
	return number == 0
}

// putString writes text, and leaves out the middle of a long text.
func putString(text string) (isZero bool) {
	if len(text) <= longestText {
		putLetters(text)
		return text == ""
	}
	putLetters(text[:letterStart(text, headBytes)])
	put("…#")
	putNumber(hashOf(text), 16)
	put("…")
	putLetters(text[letterStart(text, len(text)-tailBytes):])
	return false
}

// letterStart returns the offset of the UTF-8 sequence that contains the byte at offset.
func letterStart(text string, offset int) int {
	for earliest := offset - 3; offset > earliest && text[offset]&0xc0 == 0x80; {
		offset--
	}
	return offset
}

// putLetters writes text with other letters in place of those that JSON escapes.
func putLetters(text string) {
	for _, letter := range text {
		if letter < ' ' || letter == '\\' {
			putByte(' ')
		} else if letter == '"' {
			putByte('\'')
		} else if letter < runeSelf {
			putByte(byte(letter))
		} else {
			var bytes [4]byte
			for _, one := range bytes[:encoderune(bytes[:], letter)] {
				putByte(one)
			}
		}
	}
}

func putStruct(t *abi.StructType, at unsafe.Pointer, form, depth int) (isZero bool) {
	if form == asAddress {
		putObject(t, at)
		return false
	}
	putByte('{')
	first, isZero := pen, true
	for i := range t.Fields {
		field, before := &t.Fields[i], pen
		if !field.Name.IsExported() {
			continue
		}
		if pen > first {
			putByte(", "[form])
		}
		putQuoted(field.Name.Name(), form)
		putByte(':')
		isEmpty := putValue(field.Typ, add(at, field.Offset), form, depth+1)
		if isZero = isZero && isEmpty; isEmpty && form == asText {
			pen = before
		}
	}
	putByte('}')
	return isZero
}

// putObject writes the address of an object, and how many bytes it holds, as a storage does.
func putObject(t *abi.StructType, at unsafe.Pointer) {
	bytes := 0
	for i := range t.Fields {
		if held := t.Fields[i].Typ; held.Kind() == abi.Slice && held.Elem().Kind() == abi.Uint8 {
			bytes += (*slice)(add(at, t.Fields[i].Offset)).len
		}
	}
	put(`{"at":`)
	putNumber(uint64(uintptr(at)), 10)
	put(`,"bytes":`)
	putNumber(uint64(bytes), 10)
	putByte('}')
}

func putList(of *abi.Type, first unsafe.Pointer, count, form, depth int) (isZero bool) {
	switch {
	case of.Kind() == abi.Uint8 && form == asAddress:
		putNumber(uint64(count), 10)
	case of.Kind() == abi.Uint8 && count > 0:
		putSummary(count, " bytes #", unsafe.String((*byte)(first), count), form)
	default:
		putByte('[')
		for i := 0; i < count && !isFull; i++ {
			if i > 0 {
				putByte(", ,"[form])
			}
			putValue(of, add(first, uintptr(i)*of.Size_), form, depth+1)
		}
		putByte(']')
	}
	return count == 0
}

// putSummary writes, in place of a list, how much it has, and the hash of its content if it has
// one.
func putSummary(count int, unit, content string, form int) {
	put([...]string{`["`, `[`, `["`}[form])
	putNumber(uint64(count), 10)
	if put(unit); content != "" {
		putNumber(hashOf(content), 16)
	}
	put([...]string{`"]`, `]`, `"]`}[form])
}

func putQuoted(name string, form int) {
	if form == asText {
		put(name)
		return
	}
	putByte('"')
	put(name)
	putByte('"')
}

// shorten replaces the end of the text that has begun at start with a hash, if the text is long.
func shorten(start uint64) {
	if isFull || pen-start <= longestCommand {
		return
	}
	hash := hashOf(unsafe.String(&tape.bytes[start], pen-start))
	for pen = start + keptBytes; tape.bytes[pen]&0xc0 == 0x80; {
		pen--
	}
	put("…#")
	putNumber(hash, 16)
}

// hashOf is the same in each process, unlike the runtime's own hashes.
func hashOf(text string) uint64 {
	hash := uint64(len(text))
	for ; len(text) >= 8; text = text[8:] {
		word := readUnaligned64(unsafe.Pointer(unsafe.StringData(text)))
		hash = (hash ^ word) * 0x9e3779b97f4a7c15
		hash ^= hash >> 29
	}
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * 1099511628211
	}
	return hash >> 24
}
