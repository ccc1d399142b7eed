//go:build go1.25

// Inserts calls of the hooks in ../runtime/record.go into a lab's functions, so that runs of the
// lab are recorded.
//
//	recorded event              hooked code
//	a request and its outcome   `Call(method string, args, reply any)`, or the net/rpc client
//	the receiver and the reply  a handler: an exported method such as `Get(args A, reply *R)`
//	a server starts             a function that creates an object with handlers, or a new process
//	a server crashes            `Kill`, `Stop`, a copy of the server's storage, or a process exit
//	a command is applied        a receive from a channel that was passed to a server's constructor
//	state is persisted          a method `Save…` or `Write…` that takes only bytes
//	a client operation          an exported method of an object that sends RPCs, or of a `Clerk`
//	a network partition         the network's `Enable(end, on)`

package main

import (
	"cmp"
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Kinds of hooks. The values match those in ../runtime/record.go.
const (
	ofConstructor = 'M'
	ofHandler     = 'H'
	ofMethod      = 'X'
	ofCall        = 'C'
	ofNetwork     = 'N'
	ofSave        = 'S'
	ofCopy        = 'D'
)

// A hook describes what is recorded of each call of a function.
type hook struct {
	kind  byte
	class class
	name  string
	// onEntry and onExit contain Go expressions. The function's results are added to onExit.
	onEntry, onExit []string
}

func (r *roles) addHooks() {
	for _, f := range r.functions {
		if found := r.hookFor(f); found.kind != 0 {
			found.insertInto(f)
		}
	}
}

// hookFor returns the hook of a function. The hook's kind is 0 if the function is not recorded.
func (r *roles) hookFor(f *function) hook {
	found := hook{name: f.Name()}
	parameters := f.parameters()
	for _, parameter := range parameters {
		// An address can be stored in an interface without copying the value.
		found.onEntry = append(found.onEntry, expression("&", parameter))
	}
	role, hasRole := r.classes[f.receiverType()]
	switch {
	case r.rpcCalls[f] || slices.Contains(r.Calls, f.Name()):
		return rpcHook(f)
	case r.managesNetwork(f):
		found.kind = ofNetwork
	case f.isStorageWrite():
		found.kind = ofSave
	case r.copiesStorage(f):
		found.kind = ofCopy
	case r.isTester(f):
	case f.syntax.Recv == nil:
		return r.constructorHook(f, found.onEntry)
	case hasRole && f.isHandler():
		found.kind, found.class = ofHandler, role
		found.onEntry, found.onExit = found.onEntry[:1], []string{expression("", parameters[1])}
	case hasRole && (f.Exported() || f.Name() == "kill"):
		found.kind, found.class = ofMethod, role
	}
	return found
}

// expression returns the name of a variable after an operator, or nil if the variable has no name.
func expression(operator string, variable *types.Var) string {
	if variable.Name() == "" || variable.Name() == "_" {
		return "nil"
	}
	return operator + variable.Name()
}

// rpcHook returns the hook of a function that sends a request. The request and the reply follow the
// method's name. If there is no such name, the last parameter is the request.
func rpcHook(f *function) hook {
	parameters := f.parameters()
	method, message := strconv.Quote(f.Name()), parameters[max(len(parameters)-1, 0):]
	for index, parameter := range parameters {
		if isString(parameter.Type()) && index+1 < len(parameters) {
			method, message = expression("", parameter), parameters[index+1:]
		}
	}
	parts := []string{"nil", "nil"}
	for index, parameter := range message[:min(len(message), 2)] {
		parts[index] = expression("", parameter)
	}
	// If the function has no reply parameter, its first result may be the reply.
	results := f.results()
	if len(message) < 2 && len(results) > 0 && !isBoolOrError(results[0].Type()) {
		parts = parts[:1]
	}
	onEntry := []string{method, parts[0]}
	return hook{kind: ofCall, name: f.Name(), onEntry: onEntry, onExit: parts[1:]}
}

// managesNetwork reports whether the method creates, connects, enables or disables an endpoint, or
// sets a mode of the network.
func (r *roles) managesNetwork(method *function) bool {
	parameters, receiver := method.parameters(), method.receiverType()
	if !r.networks[receiver] && !r.endpoints[receiver] || !method.Exported() || parameters == nil {
		return false
	}
	isSetter := isBool(parameters[len(parameters)-1].Type()) || method.Name() == "Connect"
	return isSetter && matches(method.results()) || r.createsEndpoint(method)
}

// copiesStorage reports whether the method is like `Persister.Copy() *Persister`.
func (r *roles) copiesStorage(method *function) bool {
	isSameType := func(t types.Type) bool {
		return is[*types.Pointer](t) && typeName(t) == method.receiverType()
	}
	return r.storages[method.receiverType()] && matches(method.parameters()) &&
		matches(method.results(), isSameType)
}

// constructorHook returns the hook of a function without a receiver. The function is recorded if it
// creates a server or a client of its own package.
func (r *roles) constructorHook(f *function, onEntry []string) hook {
	found := hook{onEntry: onEntry, name: strings.ReplaceAll(path.Base(f.file.folder()), " ", "_")}
	if matches(f.results()) {
		return found
	}
	for _, parameter := range f.parameters() {
		found.name += " " + cmp.Or(parameter.Name(), "_")
	}
	created := r.createdTypes(f)
	// A Raft's constructor may call another function to create the object. A service's constructor
	// may have the same parameters.
	makesRaft := f.isRaftConstructor() && r.classes[r.returnedType(f)] != server
	for name, role := range r.classes {
		if name.Pkg() == f.Pkg() && (created[name] || makesRaft && role == raft) {
			found.kind, found.class = ofConstructor, max(role, found.class)
		}
	}
	return found
}

// createdTypes returns each type T that the function creates with `T{…}` or `new(T)`.
func (l *lab) createdTypes(f *function) typeSet {
	created := typeSet{}
	for node := range nodes[ast.Expr](f.syntax.Body) {
		_, isCreation := node.(*ast.CompositeLit)
		if call, isCall := node.(*ast.CallExpr); isCall {
			name, _ := call.Fun.(*ast.Ident)
			isCreation = l.Uses[name] == types.Universe.Lookup("new")
		}
		if isCreation {
			created[typeName(l.TypeOf(node))] = true
		}
	}
	return created
}

func (h hook) insertInto(f *function) {
	results, ok := nameResults(f)
	if !ok {
		return
	}
	receiver := "nil"
	if f.receiverType() != nil {
		receiver = expression("", f.Signature().Recv())
	}
	arguments := []string{fmt.Sprintf("%q, %d, %q", h.kind, h.class, h.name), receiver}
	f.file.prepend(f.syntax.Body, "defer graderHooks.GraderEnter(%s).Leave(%s)",
		strings.Join(append(arguments, h.onEntry...), ", "),
		strings.Join(append(h.onExit, results...), ", "))
	if h.class == raft && f.isRaftConstructor() {
		f.file.prepend(f.syntax.Body, "defer graderHooks.GraderJoinParts(%s)", results[0])
	}
	f.file.addImport("graderHooks", "runtime")
}

// nameResults gives a name to each result of a function, and returns expressions for the results'
// addresses. It fails if the function has unnamed results and a bare return. Such code is invalid,
// and the names would hide the compiler's error.
func nameResults(f *function) (addresses []string, ok bool) {
	results := f.syntax.Type.Results
	if results.NumFields() == 0 {
		return nil, true
	}
	isBare := func(statement *ast.ReturnStmt) bool { return statement.Results == nil }
	if results.List[0].Names == nil && slices.ContainsFunc(returnStatements(f.syntax), isBare) {
		return nil, false
	}
	if !results.Opening.IsValid() {
		f.file.insert(results.Pos(), "(")
		f.file.insert(results.End(), ")")
	}
	for _, field := range results.List {
		if field.Names == nil {
			name := fmt.Sprintf("graderResult%d", len(addresses))
			f.file.insert(field.Pos(), name+" ")
			addresses = append(addresses, "&"+name)
		}
		for _, identifier := range field.Names {
			name := identifier.Name
			if name == "_" {
				name = fmt.Sprintf("graderResult%d", len(addresses))
				f.file.replace(identifier.Pos(), identifier.End(), name)
			}
			addresses = append(addresses, "&"+name)
		}
	}
	return addresses, true
}
