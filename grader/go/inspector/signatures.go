//go:build go1.25

// Recognizes the functions of a lab by the types of their parameters and results.

package main

import (
	"go/ast"
	"go/types"
	"slices"
)

// A typeTest reports whether a type has a certain form.
type typeTest func(types.Type) bool

// is reports whether the underlying type of t is a Kind, such as *types.Chan.
func is[Kind types.Type](t types.Type) bool {
	if t == nil {
		return false
	}
	_, ok := t.Underlying().(Kind)
	return ok
}

func isBasic(kind types.BasicKind) typeTest {
	return func(t types.Type) bool { return types.Identical(t.Underlying(), types.Typ[kind]) }
}

var isBool, isInt, isString = isBasic(types.Bool), isBasic(types.Int), isBasic(types.String)

func isEmptyInterface(t types.Type) bool {
	methods, ok := t.Underlying().(*types.Interface)
	return ok && methods.Empty()
}

func isError(t types.Type) bool {
	return types.Identical(t, types.Universe.Lookup("error").Type())
}

func isBoolOrError(t types.Type) bool {
	return isBool(t) || isError(t)
}

func isBytes(t types.Type) bool {
	return types.Identical(t.Underlying(), types.NewSlice(types.Typ[types.Byte]))
}

// isPeerList reports whether t is a slice of pointers, such as []*ClientEnd.
func isPeerList(t types.Type) bool {
	slice, ok := t.Underlying().(*types.Slice)
	return ok && is[*types.Pointer](slice.Elem())
}

// typeName returns the declaration of a named type, or of the named type that t points to. It
// returns nil for all other types.
func typeName(t types.Type) *types.TypeName {
	if is[*types.Pointer](t) {
		t = t.Underlying().(*types.Pointer).Elem()
	}
	if named, ok := types.Unalias(t).(*types.Named); ok {
		return named.Obj()
	}
	return nil
}

// fields returns the fields of a struct type, or nil for all other types.
func fields(name *types.TypeName) []*types.Var {
	if name == nil || !is[*types.Struct](name.Type()) {
		return nil
	}
	return slices.Collect(name.Type().Underlying().(*types.Struct).Fields())
}

func isDeclaredIn(callee *types.Func, importPath string) bool {
	return callee != nil && callee.Pkg() != nil && callee.Pkg().Path() == importPath
}

// matches reports whether there is one test for each variable, and each variable passes its test.
func matches(variables []*types.Var, tests ...typeTest) bool {
	return slices.EqualFunc(variables, tests, func(variable *types.Var, test typeTest) bool {
		return test(variable.Type())
	})
}

// containsType reports whether one of the variables passes the test.
func containsType(variables []*types.Var, test typeTest) bool {
	return slices.ContainsFunc(variables, func(v *types.Var) bool { return test(v.Type()) })
}

func (f *function) parameters() []*types.Var {
	return slices.Collect(f.Signature().Params().Variables())
}

func (f *function) results() []*types.Var {
	return slices.Collect(f.Signature().Results().Variables())
}

// receiverType returns the type of a method with a pointer receiver, or nil for other functions.
func (f *function) receiverType() *types.TypeName {
	if receiver := f.Signature().Recv(); receiver != nil && is[*types.Pointer](receiver.Type()) {
		return typeName(receiver.Type())
	}
	return nil
}

// isHandler reports whether labrpc or net/rpc would treat the method as an RPC handler.
func (f *function) isHandler() bool {
	parameters, declarations := f.parameters(), f.syntax.Type.Params.List
	if !f.Exported() || len(parameters) != 2 {
		return false
	}
	// A reply from a third-party package has no type, so its syntax counts too.
	_, hasStar := declarations[len(declarations)-1].Type.(*ast.StarExpr)
	isPointer := hasStar || is[*types.Pointer](parameters[1].Type())
	return isPointer && (matches(f.results()) || matches(f.results(), isError))
}

// takesRequest reports whether the last parameters are a method name, a request and a reply.
func takesRequest(parameters []*types.Var) bool {
	last := parameters[max(len(parameters)-3, 0):]
	return matches(last, isString, isEmptyInterface, isEmptyInterface)
}

// isRaftConstructor reports whether the function takes peers, a server ID and an apply channel.
func (f *function) isRaftConstructor() bool {
	parameters := f.parameters()
	return f.syntax.Recv == nil && len(f.results()) > 0 && containsType(parameters, isPeerList) &&
		containsType(parameters, is[*types.Chan]) && containsType(parameters, isInteger)
}

func isInteger(t types.Type) bool {
	basic, ok := t.Underlying().(*types.Basic)
	return ok && basic.Info()&types.IsInteger != 0
}

// startsAgreement reports whether the method is like Raft's `Start(command) (int, int, bool)`.
func (f *function) startsAgreement() bool {
	return matches(f.parameters(), isEmptyInterface) && matches(f.results(), isInt, isInt, isBool)
}

// isKeyLookup reports whether the method is like `Get(key string) string`.
func (f *function) isKeyLookup() bool {
	results := f.results()
	return f.Name() == "Get" && matches(f.parameters(), isString) &&
		len(results) > 0 && isString(results[0].Type())
}

// isStorageWrite reports whether the method writes to stable storage, such as Persister.Save.
func (f *function) isStorageWrite() bool {
	isOther := func(t types.Type) bool { return !isBytes(t) }
	return f.receiverType() != nil && hasAnyPrefix(f.Name(), "Save", "Write") &&
		len(f.parameters()) > 0 && !containsType(f.parameters(), isOther) && matches(f.results())
}
