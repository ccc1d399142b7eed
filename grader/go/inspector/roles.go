//go:build go1.25

// Finds the types that take part in a run: Rafts, other servers, clients, the network and the
// stable storage. The result does not depend on which files come from the course, so a student's
// own build is the same as the graded build.

package main

import (
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
)

// A class is the role of an object. The values match those in ../runtime/record.go.
type class int

const (
	client class = iota
	server
	raft
)

type typeSet map[*types.TypeName]bool

type roles struct {
	*lab
	classes map[*types.TypeName]class
	// rpcCalls contains the network's functions that send a request. endpoints contains their
	// receivers, such as ClientEnd, and networks contains the types that create endpoints.
	rpcCalls            map[*function]bool
	endpoints, networks typeSet
	storages            typeSet
	// testerPackages contains the import paths of the packages that only support the tests.
	testerPackages map[string]bool
}

func (l *lab) findRoles() *roles {
	r := &roles{
		lab: l, classes: map[*types.TypeName]class{},
		rpcCalls: map[*function]bool{}, endpoints: typeSet{}, networks: typeSet{},
		storages: typeSet{}, testerPackages: map[string]bool{},
	}
	for _, source := range l.files {
		// Go's convention for such a package is a name like `testutil` or `httptest`.
		name := source.Name.Name
		isTester := strings.HasPrefix(name, "test") ||
			strings.HasSuffix(name, "test") && source.imports("testing")
		if isTester && source.folder() != l.GradedPackage {
			r.testerPackages[source.folder()] = true
		}
	}
	r.findNetwork()
	for _, method := range l.functions {
		receiver := method.receiverType()
		if method.isStorageWrite() {
			r.storages[receiver] = true
		}
		if receiver == nil || r.endpoints[receiver] || r.networks[receiver] || r.isTester(method) {
			continue
		}
		if role, ok := r.impliedClass(method); ok {
			r.classes[receiver] = max(role, r.classes[receiver])
		}
	}
	for _, constructor := range l.functions {
		if constructor.isRaftConstructor() && !r.isTester(constructor) {
			r.addRaft(l.returnedType(constructor))
		}
	}
	return r
}

// isTester reports whether the function belongs to the tests or to their helpers.
func (r *roles) isTester(f *function) bool {
	receiver := f.Signature().Recv()
	return f.file.isTest() || r.testerPackages[f.file.folder()] ||
		containsType(f.parameters(), holdsTest) || receiver != nil && holdsTest(receiver.Type())
}

// holdsTest reports whether t is a type such as *testing.T, or a struct with such a field.
func holdsTest(t types.Type) bool {
	return isTestState(t) || containsType(fields(typeName(t)), isTestState)
}

func isTestState(t types.Type) bool {
	name := typeName(t)
	return name != nil && name.Pkg() != nil && name.Pkg().Path() == "testing"
}

// findNetwork finds the functions like `Call(method string, args, reply any) bool`. A method of a
// Raft's peers may have any name. A function that only forwards to another one does not count.
func (r *roles) findNetwork() {
	peerTypes := typeSet{}
	for _, constructor := range r.functions {
		for _, parameter := range constructor.parameters() {
			if isPeerList(parameter.Type()) && constructor.isRaftConstructor() {
				peerTypes[typeName(parameter.Type().Underlying().(*types.Slice).Elem())] = true
			}
		}
	}
	isCall := func(f *function) bool {
		return f != nil && len(f.parameters()) == 3 && takesRequest(f.parameters()) &&
			matches(f.results(), isBoolOrError) && !r.testerPackages[f.file.folder()] &&
			(f.Name() == "Call" || f.Exported() && peerTypes[f.receiverType()])
	}
	for _, f := range r.functions {
		if isCall(f) && !slices.ContainsFunc(r.callees(f), isCall) {
			r.rpcCalls[f] = true
			r.endpoints[f.receiverType()] = f.receiverType() != nil
		}
	}
	for _, method := range r.functions {
		if r.createsEndpoint(method) && method.receiverType() != nil {
			r.networks[method.receiverType()] = true
		}
	}
}

// createsEndpoint reports whether the method is like the network's `MakeEnd(name) *ClientEnd`.
func (r *roles) createsEndpoint(method *function) bool {
	isEndpoint := func(t types.Type) bool {
		return r.endpoints[typeName(t)] && typeName(t).Pkg() == method.Pkg()
	}
	return method.Exported() && len(method.parameters()) == 1 &&
		matches(method.results(), isEndpoint)
}

// callees returns the functions of the lab that f calls directly.
func (l *lab) callees(f *function) (callees []*function) {
	for call := range nodes[*ast.CallExpr](f.syntax.Body) {
		if callee := l.declared[l.callee(call)]; callee != nil {
			callees = append(callees, callee)
		}
	}
	return callees
}

// impliedClass returns the class that a method implies for its receiver, if there is one.
func (r *roles) impliedClass(method *function) (class, bool) {
	switch {
	case method.isHandler() && strings.Contains(strings.ToLower(method.Name()), "vote"):
		return raft, true
	case method.isHandler():
		return server, true
	}
	// The clerk of a sharded service may leave all RPCs to the clerks of the replica groups.
	isClerk := method.isKeyLookup() && method.receiverType().Name() == "Clerk"
	return client, isClerk || r.sendsRPCs(method, map[*function]bool{})
}

// sendsRPCs reports whether f sends a request, either itself or through functions without a
// receiver.
func (r *roles) sendsRPCs(f *function, visited map[*function]bool) bool {
	visited[f] = true
	for call := range nodes[*ast.CallExpr](f.syntax.Body) {
		callee := r.callee(call)
		if callee == nil {
			continue
		}
		helper := r.declared[callee]
		isHelper := helper != nil && helper.syntax.Recv == nil && !visited[helper]
		// A lab's own network may have a Call method with other parameters.
		isNamed := callee.Name() == "Call" || slices.Contains(r.Calls, callee.Name())
		if isNamed || takesRequest(slices.Collect(callee.Signature().Params().Variables())) ||
			isHelper && r.sendsRPCs(helper, visited) {
			return true
		}
	}
	return false
}

// returnedType returns the struct type of a constructor's first result, even if the result is
// declared as an interface. It returns nil if that type is unknown.
func (l *lab) returnedType(constructor *function) *types.TypeName {
	name := typeName(constructor.results()[0].Type())
	for _, statement := range returnStatements(constructor.syntax) {
		if fields(name) == nil && len(statement.Results) > 0 {
			name = typeName(l.TypeOf(statement.Results[0]))
		}
	}
	if fields(name) == nil {
		return nil
	}
	return name
}

// methods returns the lab's methods of a pointer to the type, including those of embedded structs.
func (l *lab) methods(name *types.TypeName) (methods []*function) {
	if name == nil {
		return nil
	}
	for selection := range types.NewMethodSet(types.NewPointer(name.Type())).Methods() {
		if method := l.declared[selection.Obj().(*types.Func).Origin()]; method != nil {
			methods = append(methods, method)
		}
	}
	return methods
}

// addRaft classifies the type that a Raft's constructor returns, if that type acts as a Raft.
func (r *roles) addRaft(name *types.TypeName) {
	methods := r.methods(name)
	hasVotes := slices.ContainsFunc(methods, func(method *function) bool {
		return r.classes[method.receiverType()] == raft
	})
	if !slices.ContainsFunc(methods, (*function).isHandler) ||
		!hasVotes && !slices.ContainsFunc(methods, (*function).startsAgreement) {
		return
	}
	// Only the Raft calls the objects in its named fields, so these objects are no servers.
	for _, field := range fields(name) {
		if !field.Embedded() {
			delete(r.classes, typeName(field.Type()))
		}
	}
	r.classes[name] = raft
	for _, method := range methods {
		isObserved := method.isHandler() || method.startsAgreement() ||
			slices.Contains([]string{"GetState", "Kill", "Snapshot", "Stop"}, method.Name())
		if part := method.receiverType(); isObserved && part != nil {
			r.classes[part] = raft
		}
	}
}

// hasKeyValueClient reports whether the lab has a client of a key/value store.
func (r *roles) hasKeyValueClient() bool {
	return slices.ContainsFunc(r.functions, func(method *function) bool {
		role, hasRole := r.classes[method.receiverType()]
		return hasRole && role == client && method.isKeyLookup()
	})
}

// raftDetection returns the name of a variant of RaftDetection in ../src/observer.rs.
func (r *roles) raftDetection() string {
	isExpected := strings.HasPrefix(path.Base(r.GradedPackage), "raft")
	for _, source := range r.files {
		// A service's lab includes the Raft that it is built on, in a package such as `raft1`.
		isExpected = isExpected || strings.TrimRight(source.Name.Name, "0123456789") == "raft"
		for name := range nodes[*ast.Ident](source.File) {
			isExpected = isExpected || strings.Contains(strings.ToLower(name.Name), "appendentr")
		}
	}
	detection := "Absent"
	if isExpected {
		detection = "Unhooked"
	}
	for name, role := range r.classes {
		// A vote handler alone may also belong to a two-phase commit.
		hasStart := slices.ContainsFunc(r.methods(name), (*function).startsAgreement)
		if role == raft && (isExpected || hasStart) {
			detection = "Hooked"
		}
	}
	return detection
}

func hasAnyPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(word string) bool {
		return strings.HasPrefix(name, word)
	})
}
