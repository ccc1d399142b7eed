//go:build go1.25

package main

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const network = `type End struct{}
type Net struct{}
type Disk struct{}
func (e *End) Call(method string, args, reply any) bool { return true }
func (n *Net) MakeEnd(name any) *End { return &End{} }
func (n *Net) Enable(name any, on bool) {}
func (n *Net) AddServer(name any, server *Net) {}
func (d *Disk) Save(state []byte) {}
func (d *Disk) Copy() *Disk { return d }`

const (
	raftHead = `import "lab/labrpc"
type Raft struct{ peers []*labrpc.End }
func Make(peers []*labrpc.End, me int, disk *labrpc.Disk, ch chan int) *Raft { return &Raft{} }
`
	voteHandler = "func (r *Raft) RequestVote(args *int, reply *int) {}\n"
	raftMethods = `func (r *Raft) Start(command any) (int, int, bool) { return 0, 0, false }
func (r *Raft) GetState() (term int, _ bool) { return }
func (r *Raft) helper() {}
`
	plainRaft = raftHead + voteHandler + raftMethods
)

var hookPattern = regexp.MustCompile(`GraderEnter\('(.)', (\d), "(\w+)|Grader(JoinParts)`)

// hookList returns the sorted hooks in a lab's code, each as its kind, its class and its name.
func hookList(texts ...string) (hooks []string) {
	for _, match := range hookPattern.FindAllStringSubmatch(strings.Join(texts, "\n"), -1) {
		hooks = append(hooks, strings.Join(match[1:], ""))
	}
	slices.Sort(hooks)
	return hooks
}

// raftHooks inspects the files together with the network, and returns the hooks in the files.
func raftHooks(t *testing.T, files sources) (inspection, []string) {
	files["labrpc/a.go"] = network
	result, texts := inspectSources(t, files, request{IsSeeded: true, ForScenarios: true})
	delete(texts, "labrpc/a.go")
	return result, hookList(slices.Collect(maps.Values(texts))...)
}

func TestRaftGetsTheSameHooksHoweverItIsSpelledOrSplit(t *testing.T) {
	for _, file := range []string{"vote", "candidatestate", "config", "latest", "test"} {
		for _, change := range [][]string{
			{},
			{"me int", "me ID", "type Raft", "type ID = int\ntype Raft"},
			{"reply *int", "reply Reply", "type Raft", "type Reply = *int\ntype Raft"},
			{"command any", "\ncommand interface{},\n"},
			{") *Raft {", ") any {"},
			{"&Raft{}", "build()", "type Raft", "var build func() *Raft\ntype Raft"},
			{`"lab/labrpc"`, `(. "lab/labrpc"; _ "testing")`, "labrpc.", ""},
			{"(r *Raft) helper() {}", "(r *Raft) send(m string, a, b any) bool { return true }"},
		} {
			replace := strings.NewReplacer(change...).Replace
			result, hooks := raftHooks(t, sources{
				"raft/raft.go":         replace(raftHead + raftMethods),
				"raft/" + file + ".go": replace(voteHandler),
			})
			context := file + " " + strings.Join(change, " ")
			expect(t, hooks, "[H2RequestVote JoinParts M2raft X2GetState X2Start]", context)
			expect(t, result.Raft+result.MissingPart, "Hooked", context)
		}
	}
}

func TestRaftIsRecognizedByStartIfNoHandlerIsNamedAfterVotes(t *testing.T) {
	code := strings.ReplaceAll(plainRaft, "RequestVote", "Elect")
	_, hooks := raftHooks(t, sources{"raft/a.go": code})
	expect(t, hooks, "[H2Elect JoinParts M2raft X2GetState X2Start]", "")
	result, hooks := raftHooks(t, sources{"raft/a.go": strings.ReplaceAll(code, "any", "string")})
	expect(t, hooks, "[H1Elect M1raft X1GetState X1Start]", "without Start")
	expect(t, result.Raft, "Unhooked", "without Start")
}

func TestMethodsOfEmbeddedStructsBelongToTheRaft(t *testing.T) {
	parts := "type node struct{}\ntype voter struct{}\ntype log struct{}\nfunc (*log) Len() {}\n" +
		strings.ReplaceAll(voteHandler, "Raft", "voter") +
		strings.ReplaceAll(raftMethods, "Raft", "node")
	head := strings.Replace(raftHead, "End }", "End; *node; voter; log }", 1)
	result, hooks := raftHooks(t, sources{"raft/a.go": head + parts})
	expect(t, hooks, "[H2RequestVote JoinParts M2raft X2GetState X2Start]", "")
	expect(t, result.MissingPart, "", "")
}

func TestObjectToWhichARaftDelegatesGetsNoHooks(t *testing.T) {
	code := strings.Replace(plainRaft, "End }", "End; votes *voter }", 1) +
		"type voter struct{}\nfunc (*voter) HandleVote(args *int, reply *int) {}"
	_, hooks := raftHooks(t, sources{"raft/a.go": code})
	expect(t, hooks, "[H2RequestVote JoinParts M2raft X2GetState X2Start]", "")
}

func TestTesterGetsNoHooks(t *testing.T) {
	handler := "\nfunc (c *checker) Check(args int, reply *int) {}"
	_, hooks := raftHooks(t, sources{
		"raft/a.go":    "import \"testing\"\ntype checker struct{ t *testing.T }" + handler,
		"kv/a_test.go": "type checker struct{}" + handler,
		"kvtest/a.go":  "import \"testing\"\ntype checker struct{}" + handler,
		"tester/a.go":  network + "\ntype checker struct{}" + handler,
	})
	expect(t, hooks, "[D0Copy S0Save]", "")
}

func TestNetworkIsHookedEvenIfItsCallHasAnotherName(t *testing.T) {
	renamed := strings.Replace(network, "Call", "Ask", 1)
	files := sources{"raft/a.go": plainRaft, "labrpc/a.go": renamed}
	_, texts := inspectSources(t, files, request{IsSeeded: true})
	expect(t, hookList(texts["labrpc/a.go"]), "[C0Ask D0Copy N0Enable N0MakeEnd S0Save]", "")
}

func TestClientIsRecognizedThroughAGenericHelper(t *testing.T) {
	result, hooks := raftHooks(t, sources{"raft/a.go": `import "lab/labrpc"
type Store struct{}
func ask[Reply any](end *labrpc.End) (reply Reply) { end.Call("Get", 0, &reply); return }
func (s *Store) Get(key string) string { return ask[string](nil) }`})
	expect(t, hooks, "[X0Get]", "")
	expect(t, result.HasKeyValueClient, "true", "")
}

func TestClientIsRecognizedByACallMethodWithOtherParameters(t *testing.T) {
	_, hooks := raftHooks(t, sources{"raft/a.go": `type Net struct{}
type Store struct{ net Net }
func (Net) Call(to int, message any) {}
func (s *Store) Put(key string) { s.net.Call(0, key) }`})
	expect(t, hooks, "[X0Put]", "")
}

func TestHookRecordsTheRequestTheReplyAndTheResults(t *testing.T) {
	for code, want := range map[string]string{
		"(to, m string, a, r any) {}":        `{("ask", nil, m, a).Leave(r);}`,
		"(to int, m int) {}":                 `{("ask", nil, "ask", m).Leave(nil);}`,
		"(m int) int { return 1 }":           `(r0 int) {("ask", nil, "ask", m).Leave(&r0);`,
		"(_ int) (_, ok bool) { return }":    `(r0, ok bool) {("ask", nil, "ask", nil)`,
		"(m int) bool { return }":            `(m int) bool { return }`,
		"() bool { go func() { return }() }": `(r0 bool) {(`,
	} {
		wanted := request{IsSeeded: true, Calls: []string{"ask"}}
		_, texts := inspectSources(t, sources{"raft/a.go": "func ask" + code}, wanted)
		shorten := strings.NewReplacer(
			" defer graderHooks.GraderEnter('C', 0, ", "(", "graderResult", "r",
		)
		if got := shorten.Replace(texts["raft/a.go"]); !strings.Contains(got, want) {
			t.Errorf("got %s, which does not contain %s", got, want)
		}
	}
}
