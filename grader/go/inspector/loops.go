//go:build go1.25

// Inserts calls into the runtime at the start of each loop body, so that an iteration takes
// simulated time. ../runtime/pace.go and ../runtime/spin.go contain most of the called functions.

package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/scanner"
	"go/token"
	"go/types"
	"path"
	"slices"
	"strings"
)

const (
	countCall = "graderRuntime.GraderLoop()"
	// stateVariable is added to unbounded loops, and to loops that may busy-wait.
	stateVariable = "graderRounds"
	initialState  = "(graderRuntime.GraderRounds{})"
)

func (l *lab) instrumentLoops() {
	idle := idleAnalysis{l, map[*function]bool{}}
	for _, source := range l.files {
		// Pacing follows the tests and the helpers that start their clients, such as `kvtest.go`.
		isTester := strings.HasSuffix(source.path, "test.go") && source.usesTesting()
		editCount := len(source.edits)
		// A label must directly precede its loop, so calls are inserted before the label.
		starts := map[ast.Stmt]token.Pos{}
		for statement := range nodes[ast.Stmt](source.File) {
			start := cmp.Or(starts[statement], statement.Pos())
			switch statement := statement.(type) {
			case *ast.LabeledStmt:
				starts[statement.Stmt] = start
			case *ast.BranchStmt:
				// A goto can form a loop.
				if statement.Tok == token.GOTO {
					source.insert(statement.Pos(), " "+countCall+";")
				}
			case *ast.RangeStmt:
				source.prepend(statement.Body, countCall)
				if isTester && !is[*types.Chan](l.TypeOf(statement.X)) {
					markFixedWork(source, start, statement.Body)
				}
			case *ast.ForStmt:
				idle.instrument(source, statement, start, isTester)
			}
		}
		if len(source.edits) > editCount {
			source.addImport("graderRuntime", "runtime")
		}
	}
}

func (a idleAnalysis) instrument(source *file, loop *ast.ForStmt, start token.Pos, isTester bool) {
	source.prepend(loop.Body, countCall)
	usesTime := a.usesTime(loop.Init) || a.usesTime(loop.Cond) || a.usesTime(loop.Post)
	isPaced := usesTime || !hasOrderComparison(loop.Cond)
	if isTester && !isPaced {
		markFixedWork(source, start, loop.Body)
	}
	changes, maySpin := a.loopChanges(loop)
	if !isPaced && !maySpin || !declareState(source, loop) {
		return
	}
	if isPaced {
		// The runtime may pause a tester's loop while the tester sleeps. It must not pause a loop
		// with a deadline, because the pause would use up the loop's time.
		source.prepend(loop.Body, "%s.Next(%t)", stateVariable, isTester && !usesTime)
	}
	if maySpin {
		source.prepend(loop.Body, "%s.Spin.Next()", stateVariable)
		for _, position := range changes {
			source.insert(position, " "+stateVariable+".Spin.Change();")
		}
	}
}

// markFixedWork tells the runtime that the tester does a fixed amount of work in a loop, so that no
// client is paused.
func markFixedWork(source *file, start token.Pos, body *ast.BlockStmt) {
	// Two loops may get the same ID. The runtime then pauses the clients a little more or less.
	loopID := byte(start - source.start)
	for _, letter := range []byte(path.Base(source.path)) {
		loopID += letter
	}
	source.insert(start, fmt.Sprintf("graderRuntime.GraderCountFrom(%d); ", loopID))
	source.prepend(body, "graderRuntime.GraderCount(%d)", loopID)
}

// hasOrderComparison reports whether a loop condition has a bound, such as `i < n`.
func hasOrderComparison(condition ast.Expr) bool {
	operation, ok := ast.Unparen(condition).(*ast.BinaryExpr)
	if ok && (operation.Op == token.LAND || operation.Op == token.LOR) {
		return hasOrderComparison(operation.X) || hasOrderComparison(operation.Y)
	}
	comparisons := []token.Token{token.LSS, token.LEQ, token.GTR, token.GEQ}
	return ok && slices.Contains(comparisons, operation.Op)
}

// usesTime reports whether a part of a loop header uses the package time. The arguments of calls do
// not count, because `int(limit/time.Second)` is a fixed bound.
func (l *lab) usesTime(part ast.Node) (usesTime bool) {
	if part == nil {
		return false
	}
	ast.Inspect(part, func(node ast.Node) bool {
		if call, isCall := node.(*ast.CallExpr); isCall {
			usesTime = usesTime || l.usesTime(call.Fun)
			return false
		}
		expression, _ := node.(ast.Expr)
		importPath, _ := l.packageMember(expression)
		usesTime = usesTime || importPath == "time"
		return true
	})
	return usesTime
}

// declareState declares stateVariable in the loop's init statement. It returns false if the
// variable cannot be added to that statement.
func declareState(source *file, loop *ast.ForStmt) bool {
	header := loop.For + token.Pos(len("for"))
	if loop.Init == nil {
		source.insert(header, " "+stateVariable+" := "+initialState)
		if firstToken(source.text[header-source.start:loop.Body.Lbrace-source.start]) != ";" {
			source.insert(header, ";")
			source.insert(loop.Body.Lbrace, ";")
		}
		return true
	}
	init, ok := loop.Init.(*ast.AssignStmt)
	if !ok || init.Tok != token.DEFINE || len(init.Lhs) != len(init.Rhs) {
		return false
	}
	source.insert(header, " "+stateVariable+",")
	source.insert(init.TokPos+token.Pos(len(":=")), " "+initialState+",")
	return true
}

// firstToken returns the first token of code. The syntax tree has no semicolons, so it does not
// distinguish `for ; ok; {` from `for ok {`.
func firstToken(code string) string {
	var tokens scanner.Scanner
	tokens.Init(token.NewFileSet().AddFile("", -1, len(code)), []byte(code), nil, 0)
	_, first, _ := tokens.Scan()
	return first.String()
}
