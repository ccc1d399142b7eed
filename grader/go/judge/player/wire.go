//go:build go1.25

package player

import (
	"bytes"
	"encoding/gob"
	"reflect"
	"sync"
)

// A wire copies messages with gob, as the courses' networks do. All of them pass through one
// stream, since most of gob's time goes into beginning a new one.
type wire struct {
	mu      sync.Mutex
	buffer  bytes.Buffer
	encoder *gob.Encoder
	decoder *gob.Decoder
}

func newWire() *wire {
	w := new(wire)
	w.encoder, w.decoder = gob.NewEncoder(&w.buffer), gob.NewDecoder(&w.buffer)
	return w
}

// copyTo decodes message into what pointer points to.
func (w *wire) copyTo(pointer any, message reflect.Value) {
	w.mu.Lock()
	defer w.mu.Unlock()
	must(w.encoder.EncodeValue(message))
	must(w.decoder.Decode(pointer))
}

// copyAs returns a copy of message that has the wanted type.
func (w *wire) copyAs(wanted reflect.Type, message reflect.Value) reflect.Value {
	pointer := reflect.New(wanted)
	w.copyTo(pointer.Interface(), message)
	return pointer.Elem()
}
