package lab

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

const start = `{"now":0,"type":"init","me":0,"servers":3,"seed":7,"saved":{"term":4},` +
	`"kind":"count","init":{"Limit":9}}`

type nobody struct{}

func (nobody) Start(Command) (int, int, bool) { return 0, 0, false }
func (nobody) State() (int, bool)             { return 0, false }

// told gives the events to a server, and returns the actions by which it answers each.
func told(t *testing.T, begin func(node *Node), events ...string) [][]string {
	t.Helper()
	raft := asRaft(func(node *Node) Server {
		begin(node)
		return nobody{}
	})
	in := strings.NewReader(start + "\n" + strings.Join(events, "\n") + "\n")
	var out bytes.Buffer
	if err := converse(in, &out, raft); err != nil {
		t.Fatal(err)
	}
	var answers [][]string
	for _, answer := range strings.SplitAfter(out.String(), `{"type":"done"}`+"\n") {
		lines := strings.Split(answer, "\n")
		answers = append(answers, lines[:max(0, len(lines)-2)])
	}
	return answers[:len(answers)-1]
}

func expect(t *testing.T, got []string, wanted ...string) {
	t.Helper()
	if strings.Join(got, "\n") != strings.Join(wanted, "\n") {
		t.Errorf("got\n%s\nwanted\n%s", strings.Join(got, "\n"), strings.Join(wanted, "\n"))
	}
}

func TestCallWaitsForItsAnswer(t *testing.T) {
	begin := func(node *Node) {
		for peer := 1; peer < 3; peer++ {
			node.Go(func() {
				reply := 0
				answered := node.Call(peer, "Raft.Add", []int{peer}, &reply)
				node.Save(fmt.Sprint(peer), fmt.Sprint(answered, reply))
			})
		}
	}
	answers := told(t, begin,
		`{"now":1,"type":"reply","id":1,"result":5}`,
		`{"now":2,"type":"reply","id":0,"result":null}`)
	expect(t, answers[0],
		`{"type":"send","id":0,"to":1,"method":"Raft.Add","args":[1]}`,
		`{"type":"send","id":1,"to":2,"method":"Raft.Add","args":[2]}`)
	expect(t, answers[1], `{"type":"save","key":"2","value":"true 5"}`)
	expect(t, answers[2], `{"type":"save","key":"1","value":"false 0"}`)
}

func TestAWaitEndsByItsConditionOrItsTime(t *testing.T) {
	happened := false
	begin := func(node *Node) {
		node.Go(func() {
			for range 2 {
				node.Save("happened", node.UntilFor(50, func() bool { return happened }))
			}
		})
		node.SetTimer("event", 70, func() { happened = true })
	}
	answers := told(t, begin,
		`{"now":50,"type":"timer","name":"wait 1"}`, `{"now":70,"type":"timer","name":"event"}`)
	expect(t, answers[0],
		`{"type":"timer","name":"event","after":70}`,
		`{"type":"timer","name":"wait 1","after":50}`)
	expect(t, answers[1],
		`{"type":"save","key":"happened","value":false}`,
		`{"type":"timer","name":"wait 2","after":50}`)
	expect(t, answers[2],
		`{"type":"timer","name":"wait 2"}`,
		`{"type":"save","key":"happened","value":true}`)
}

func TestGoroutinesRunInTurnsAndInOrder(t *testing.T) {
	var order []string
	begin := func(node *Node) {
		for _, name := range []string{"a", "b", "c"} {
			node.Go(func() {
				node.Go(func() { order = append(order, name+"2") })
				order = append(order, name+"1")
				node.Sleep(1)
				order = append(order, name+"3")
			})
		}
	}
	told(t, begin, `{"now":1,"type":"timer","name":"wait 2"}`,
		`{"now":1,"type":"timer","name":"wait 1"}`, `{"now":1,"type":"timer","name":"wait 3"}`)
	expect(t, order, "a1", "b1", "c1", "a2", "b2", "c2", "b3", "a3", "c3")
}

func TestEventsHaveHandlers(t *testing.T) {
	type args struct{ A, B int }
	begin := func(node *Node) {
		term := 0
		node.Save("loaded", node.Load("term", &term) && !node.Load("other", &term))
		Serve(node, "Lab.Add", func(args args) int { return args.A + args.B + term })
		Send(node, 1, "Lab.Add", args{1, 2}, func(reply *int) { node.Save("reply", reply) })
		node.StopTimer("none")
	}
	answers := told(t, begin,
		`{"now":1,"type":"message","id":0,"method":"Lab.Add","args":{"A":1,"B":2}}`,
		`{"now":1,"type":"reply","id":0,"result":3}`,
		`{"now":1,"type":"start","id":1,"command":"x"}`,
		`{"now":1,"type":"state","id":2}`)
	expect(t, answers[0],
		`{"type":"save","key":"loaded","value":true}`,
		`{"type":"serve","method":"Lab.Add"}`,
		`{"type":"send","id":0,"to":1,"method":"Lab.Add","args":{"A":1,"B":2}}`)
	expect(t, answers[1], `{"type":"reply","id":0,"result":7}`)
	expect(t, answers[2], `{"type":"save","key":"reply","value":3}`)
	expect(t, answers[3], `{"type":"reply","id":1,"result":null}`)
	expect(t, answers[4], `{"type":"reply","id":2,"result":{"leader":false,"term":0}}`)
}

func TestCallsHaveAnswersAndEvents(t *testing.T) {
	begin := func(node *Node) {
		var init struct{ Limit int }
		node.Init(&init)
		OnCall(node, func(call Variant) any {
			if call.Name == "Limit" {
				return Variant{node.Kind, init.Limit}
			}
			var amount uint64
			call.Read(&amount)
			node.Emit([]any{call, amount, Variant{Name: "Full"}})
			return nil
		})
	}
	answers := told(t, begin,
		`{"now":1,"type":"call","id":0,"call":"Limit"}`,
		`{"now":1,"type":"call","id":1,"call":{"Add":18446744073709551615}}`)
	expect(t, answers[1], `{"type":"reply","id":0,"result":{"count":9}}`)
	expect(t, answers[2],
		`{"type":"emit","event":[{"Add":18446744073709551615},18446744073709551615,"Full"]}`,
		`{"type":"reply","id":1,"result":null}`)
}

func TestOneWayMessagesHaveASenderAndNoReply(t *testing.T) {
	begin := func(node *Node) {
		Receive(node, "Lab.Hear", func(from, news int) { node.Notify(news, "Lab.Hear", from) })
	}
	answers := told(t, begin,
		`{"now":1,"type":"message","from":0,"method":"Lab.Hear","args":2}`,
		`{"now":1,"type":"message","id":0,"from":null,"method":"Lab.Hear","args":1}`)
	expect(t, answers[1], `{"type":"send","to":2,"method":"Lab.Hear","args":0}`)
	expect(t, answers[2],
		`{"type":"send","to":1,"method":"Lab.Hear","args":-1}`,
		`{"type":"reply","id":0,"result":{}}`)
}

func TestAConditionMustNotWait(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("expected a panic, because the startup function waits")
		}
	}()
	told(t, func(node *Node) { node.Sleep(1) })
}
