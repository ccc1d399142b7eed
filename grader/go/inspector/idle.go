//go:build go1.25

// Finds loop iterations without side effects, so that ../runtime/spin.go can skip a busy wait.
//
// Code is idle if it only reads memory, declares variables, takes and releases locks, polls
// channels that are not ready, and calls idle functions. Code that reads the time is not idle.

package main

import (
	"go/ast"
	"go/token"
	"slices"
	"strings"
)

var (
	// idleMethods are the methods of locks and atomic values that do not count as a side effect.
	idleMethods  = []string{"Load", "Lock", "RLock", "RUnlock", "Unlock"}
	idleBuiltIns = []string{"cap", "len", "max", "min"}
)

type idleAnalysis struct {
	*lab
	// isIdleFunction caches the result for each analysed function.
	isIdleFunction map[*function]bool
}

// loopChanges returns the start of each branch in the loop that may have side effects. The second
// result is false if every iteration may have side effects.
func (a idleAnalysis) loopChanges(loop *ast.ForStmt) ([]token.Pos, bool) {
	if !a.isIdle(loop.Init, loop.Cond, loop.Post) {
		return nil, false
	}
	return a.blockChanges(loop.Body.List...)
}

// blockChanges returns the start of each nested block or case that may have side effects. The
// second result is false if code outside these branches may have side effects.
func (a idleAnalysis) blockChanges(statements ...ast.Stmt) (changes []token.Pos, isIdle bool) {
	addBranch := func(start token.Pos, body []ast.Stmt) {
		if inner, isIdle := a.blockChanges(body...); isIdle {
			changes = append(changes, inner...)
		} else {
			changes = append(changes, start)
		}
	}
	for pending := slices.Clone(statements); len(pending) > 0; pending = pending[1:] {
		// alwaysRun contains the parts of the statement that are outside its branches.
		var alwaysRun []ast.Node
		switch statement := pending[0].(type) {
		case *ast.BlockStmt:
			addBranch(statement.Lbrace+1, statement.List)
		case *ast.IfStmt:
			alwaysRun = []ast.Node{statement.Init, statement.Cond}
			pending = append(pending, statement.Body, statement.Else)
		case *ast.SwitchStmt:
			alwaysRun = []ast.Node{statement.Init, statement.Tag}
			pending = append(pending, statement.Body.List...)
		case *ast.TypeSwitchStmt:
			alwaysRun = []ast.Node{statement.Init, statement.Assign}
			pending = append(pending, statement.Body.List...)
		case *ast.SelectStmt:
			pending = append(pending, statement.Body.List...)
		case *ast.CaseClause:
			for _, value := range statement.List {
				alwaysRun = append(alwaysRun, value)
			}
			addBranch(statement.Colon+1, statement.Body)
		case *ast.CommClause:
			if statement.Comm == nil {
				addBranch(statement.Colon+1, statement.Body)
			} else {
				alwaysRun = a.selectOperands(statement.Comm)
				changes = append(changes, statement.Colon+1)
			}
		default:
			alwaysRun = []ast.Node{statement}
		}
		if !a.isIdle(alwaysRun...) {
			return nil, false
		}
	}
	return changes, true
}

// selectOperands returns the expressions of a select case that are evaluated even if the case is
// not chosen. A context's Done method has no side effects, so its call is replaced by the context.
func (a idleAnalysis) selectOperands(communication ast.Stmt) []ast.Node {
	var received ast.Expr
	switch communication := communication.(type) {
	case *ast.SendStmt:
		return []ast.Node{communication.Chan, communication.Value}
	case *ast.AssignStmt:
		received = communication.Rhs[0]
	case *ast.ExprStmt:
		received = communication.X
	}
	receive, ok := ast.Unparen(received).(*ast.UnaryExpr)
	if !ok {
		return []ast.Node{communication}
	}
	if call, ok := receive.X.(*ast.CallExpr); ok {
		if callee := a.callee(call); isDeclaredIn(callee, "context") && callee.Name() == "Done" {
			return []ast.Node{call.Fun}
		}
	}
	return []ast.Node{receive.X}
}

// isIdle reports whether some expressions or simple statements have no side effects. A part of the
// code may be nil.
func (a idleAnalysis) isIdle(code ...ast.Node) bool {
	return !slices.ContainsFunc(code, func(part ast.Node) bool {
		if part == nil {
			return false
		}
		for node := range ast.Preorder(part) {
			if !a.isIdleNode(node) {
				return true
			}
		}
		return false
	})
}

// isIdleNode reports whether a node has no side effects, apart from those of its children.
func (a idleAnalysis) isIdleNode(node ast.Node) bool {
	switch node := node.(type) {
	case *ast.CallExpr:
		return a.isIdleCall(node)
	case *ast.UnaryExpr:
		return node.Op != token.ARROW
	case *ast.AssignStmt:
		return node.Tok == token.DEFINE
	case *ast.BranchStmt:
		return node.Tok != token.GOTO
	case *ast.DeclStmt, *ast.DeferStmt, *ast.EmptyStmt, *ast.ExprStmt, *ast.ReturnStmt:
		return true
	case *ast.FuncLit, ast.Stmt:
		return false
	}
	return true
}

func (a idleAnalysis) isIdleCall(call *ast.CallExpr) bool {
	callee := a.callee(call)
	if declared := a.declared[callee]; declared != nil {
		if _, isKnown := a.isIdleFunction[declared]; !isKnown {
			// A recursive call reads this preliminary result.
			a.isIdleFunction[declared] = false
			changes, isIdle := a.blockChanges(declared.syntax.Body.List...)
			a.isIdleFunction[declared] = isIdle && len(changes) == 0
		}
		return a.isIdleFunction[declared]
	}
	switch called := ast.Unparen(call.Fun).(type) {
	case *ast.Ident:
		if a.Types[called].IsBuiltin() {
			return slices.Contains(idleBuiltIns, called.Name)
		}
	case *ast.SelectorExpr:
		if isDeclaredIn(callee, "sync/atomic") {
			return strings.HasPrefix(callee.Name(), "Load")
		}
		// The locks of third-party packages have no types, so their methods are known only by name.
		if a.Uses[called.Sel] == nil || isDeclaredIn(callee, "sync") {
			return len(call.Args) == 0 && slices.Contains(idleMethods, called.Sel.Name)
		}
	}
	return a.Types[call.Fun].IsType()
}
