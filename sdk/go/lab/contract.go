package lab

import "encoding/json"

// Init stores the value that the test starts this server with in what value points to. It returns
// false if the lab has none.
func (n *Node) Init(value any) bool { return decode("init", n.first.Init, value) }

// OnCall lets the test call this server. Use it before the function that you gave to [RunNode]
// returns. Each call runs in a goroutine of its own and may wait. If the lab's answer has no data,
// let Answer be any, and return nil.
func OnCall[Call, Answer any](n *Node, handle func(call Call) Answer) {
	n.handlers["call"] = func(event *event) any {
		var call Call
		decode("OnCall", event.Call, &call)
		return handle(call)
	}
}

// Emit tells the test of one of the lab's events, such as the delivery of a message.
func (n *Node) Emit(event any) { n.actions.add(`{"type":"emit","event":%s}`, event) }

// A Variant is one of several kinds of calls, answers or events. In JSON it is a name, as in
// "Leads", or a name with data, as in {"Put":["x",1]}.
type Variant struct {
	Name string
	// Data is nil for a variant that is only a name.
	Data any
}

// Read stores the variant's data in what value points to.
func (v Variant) Read(value any) { decode(v.Name, encode(v.Data), value) }

// MarshalJSON writes the name, or an object with the data under the name.
func (v Variant) MarshalJSON() ([]byte, error) {
	if v.Data == nil {
		return json.Marshal(v.Name)
	}
	return json.Marshal(map[string]any{v.Name: v.Data})
}

// UnmarshalJSON reads a name, or an object with one field. Data becomes a [json.RawMessage].
func (v *Variant) UnmarshalJSON(text []byte) error {
	var fields map[string]json.RawMessage
	if json.Unmarshal(text, &fields) != nil || len(fields) != 1 {
		v.Data = nil
		return json.Unmarshal(text, &v.Name)
	}
	for name, data := range fields {
		*v = Variant{name, data}
	}
	return nil
}
