//go:build go1.25

package main

import (
	"regexp"
	"strings"
	"testing"
)

const declarations = `import ("context"; "sync"; "sync/atomic"; "time")
type node struct { mu sync.Mutex; dead int32; calls int; hook func() bool; stop atomic.Bool }
type other struct { n int }
func (n *node) killed() bool { z := atomic.LoadInt32(&n.dead); return z == 1 }
func (n *node) Calls() int { n.mu.Lock(); defer n.mu.Unlock(); return n.calls }
func (n *node) count() bool { if n.calls > 0 { n.calls++ }; return true }
func (n *node) indirect() bool { return n.count() }
func (n *node) again() bool { return n.again() }
func (n *node) RLock() { n.calls++ }
func (o *other) killed() bool { o.n = 1; return true }
func f(n *node, o *other, c context.Context, ch chan int, all []int, wg sync.WaitGroup, x int) {
`

var loopID = regexp.MustCompile(`graderRuntime.GraderCount(From)?\(\d+\)`)

// instrumentedCode instruments statements, and abbreviates the result. # is the counting call, W
// marks fixed work, R is the state variable, and ! marks a branch with side effects.
func instrumentedCode(t *testing.T, file, code string) string {
	files := sources{file: declarations + code + "\n}"}
	_, texts := inspectSources(t, files, request{IsSeeded: true})
	text := strings.TrimSuffix(strings.TrimPrefix(texts[file], declarations), "\n}")
	return strings.NewReplacer(
		" "+countCall+";", "#", initialState, "0R", " graderRounds.Spin.Change();", "!",
		stateVariable, "R",
	).Replace(loopID.ReplaceAllString(text, "W$1"))
}

func TestUnboundedLoopGetsAStateVariable(t *testing.T) {
	for code, want := range map[string]string{
		"for { x++ }":                       "for R := 0R; ;{# R.Next(false); x++ }",
		"for /**/ ; x != 0; { x++ }":        "for R := 0R /**/ ; x != 0; {# R.Next(false); x++ }",
		"for i, j := 0, 1; ; i++ {}":        "for R, i, j := 0R, 0, 1; ; i++ {# R.Next(false);}",
		"for <-ch == 1<<x {}":               "for R := 0R; <-ch == 1<<x ;{# R.Next(false);}",
		"for time.Since(t) < 1 {}":          "for R := 0R; time.Since(t) < 1 ;{# R.Next(false);}",
		"for v, ok := <-ch; ok; {}":         "for v, ok := <-ch; ok; {#}",
		"for x = 0; ; {}":                   "for x = 0; ; {#}",
		"for i := 0; (i < x); i++ {}":       "for i := 0; (i < x); i++ {#}",
		"for range []struct{ a int }{} {}":  "for range []struct{ a int }{} {#}",
		"again: goto again; _ = `for { }`;": "again: #goto again; _ = `for { }`;",
	} {
		expect(t, instrumentedCode(t, "raft/latest.go", code), want, code)
	}
}

func TestBoundedLoopInATestIsMarkedAsFixedWork(t *testing.T) {
	for code, want := range map[string]string{
		"for i := 0; i < x; i++ {}":   "WFrom; for i := 0; i < x; i++ {# W;}",
		"a: for range all {}":         "WFrom; a: for range all {# W;}",
		"for range ch {}":             "for range ch {#}",
		"for range time.Tick(1) {}":   "for range time.Tick(1) {#}",
		"for { x++ }":                 "for R := 0R; ;{# R.Next(true); x++ }",
		"for time.Until(t) > 0 { x }": "for R := 0R; time.Until(t) > 0 ;{# R.Next(false); x }",
	} {
		expect(t, instrumentedCode(t, "raft/a_test.go", code), want, code)
	}
}

func TestBusyLoopGetsAMarkInEachBranchWithSideEffects(t *testing.T) {
	for _, want := range []string{
		"if n.killed() || n.stop.Load() || n.Calls() > len(all) { return }",
		"n.mu.Lock(); y := int64(x); n.mu.Unlock()",
		"if x > 0 { if x > 1 {! n.count() } } else if x < 0 {! x = 1 } else {! x++ }",
		"switch y := n.Calls(); y { case 1, 2:! x++; case 3: default:! go n.killed() }",
		"select { case x = <-ch:! case ch <- 1:! case <-c.Done():! default: if x > 0 {! x-- } }",
	} {
		got := instrumentedCode(t, "raft/a.go", "for { "+strings.ReplaceAll(want, "!", "")+" }")
		expect(t, got, "for R := 0R; ;{# R.Next(false); R.Spin.Next(); "+want+" }", want)
	}
}

func TestLoopThatAlwaysMayHaveSideEffectsIsNeverSkipped(t *testing.T) {
	for _, code := range []string{
		"x++", "x = 1", "x <<= 1", "y := <-ch", "ch <- 1", "go n.killed()", "wg.Done()",
		"atomic.AddInt32(&n.dead, 1)", "if time.Now().IsZero() { break }", "close(ch)",
		"if x > 0 {} else if n.count() {}", "switch { case n.count(): }", "n.indirect()",
		"select { case <-time.After(1): default: }", "select { case ch <- <-ch: default: }",
		"o.killed()", "n.hook()", "n.again()", "n.RLock()", "unknown()", "files.Load(x)",
	} {
		got := instrumentedCode(t, "raft/a.go", "for { "+code+" }")
		if strings.Contains(got, "Spin") {
			t.Errorf("the loop counts as idle: %s", got)
		}
	}
}
