//go:build go1.25

// Connects a course's Raft to the scenario player in ../judge/player. The network's Call method
// forwards to the player, and the storage notifies the player of each save.

package main

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

type raftInterface struct {
	Constructor             string `json:"constructor"`
	CopyMethod              string `json:"copy_method"`
	KillMethod              string `json:"kill_method"`
	HasSnapshots            bool   `json:"has_snapshots"`
	HasUnsupportedSnapshots bool   `json:"has_unsupported_snapshots"`
	AsksToInstall           bool   `json:"asks_to_install"`
	ReadsSnapshot           bool   `json:"reads_snapshot"`
}

// connectPlayer instruments the lab for scenarios, and returns the interface of its Raft. If the
// lab lacks a part of the interface, it returns a description of that part instead.
func (r *roles) connectPlayer() (found *raftInterface, missingPart string) {
	constructor := r.playableConstructor()
	if constructor == nil {
		return nil, "a function like `Make(peers []*ClientEnd, me int, persister *Persister, " +
			"applyCh chan ApplyMsg)`"
	}
	parameters := constructor.parameters()
	endpoint := typeName(parameters[0].Type().Underlying().(*types.Slice).Elem())
	if !r.endpoints[endpoint] {
		return nil, "a network package inside the lab with the method " +
			"`Call(method, args, reply) bool`"
	}
	storage := typeName(parameters[2].Type())
	copyMethods := slices.DeleteFunc(r.methods(storage), func(method *function) bool {
		return !method.Exported() || !r.copiesStorage(method)
	})
	if len(copyMethods) == 0 {
		return nil, "a persister type with methods like `Save` and `Copy`"
	}
	methods := r.raftMethods(constructor)
	hasMethod := func(name string, parameters []typeTest, results ...typeTest) bool {
		return slices.ContainsFunc(methods, func(method *function) bool {
			return method.Name() == name && matches(method.parameters(), parameters...) &&
				(results == nil || matches(method.results(), results...))
		})
	}
	if !hasMethod("Start", []typeTest{isEmptyInterface}, isInt, isInt, isBool) {
		return nil, "the method `Start(command) (int, int, bool)`"
	}
	if !hasMethod("GetState", nil, isInt, isBool) {
		return nil, "the method `GetState() (int, bool)`"
	}
	isCalled := r.namesCalledByTester(constructor)
	asksToInstall := isCalled["CondInstallSnapshot"]
	canInstall := hasMethod("CondInstallSnapshot", []typeTest{isInt, isInt, isBytes}, isBool)
	supportsSnapshots := hasMethod("Snapshot", []typeTest{isInt, isBytes}) &&
		(canInstall || !asksToInstall)
	found = &raftInterface{
		Constructor:             constructor.Name(),
		CopyMethod:              copyMethods[0].Name(),
		HasSnapshots:            isCalled["Snapshot"] && supportsSnapshots,
		HasUnsupportedSnapshots: isCalled["Snapshot"] && !supportsSnapshots,
		AsksToInstall:           asksToInstall,
		// MIT's tester of 2021 calls ReadSnapshot only to copy the snapshot.
		ReadsSnapshot: isCalled["ReadSnapshot"] && (isCalled["ingestSnap"] || !asksToInstall),
	}
	for _, name := range []string{"Stop", "Kill"} {
		if hasMethod(name, nil) {
			found.KillMethod = name
		}
	}
	r.addPlayerCalls(endpoint, storage)
	return found, ""
}

// playableConstructor returns the tested package's function that is like MIT's Make, or nil. If
// there are several, it prefers Make itself, and then a function that the tests call.
func (r *roles) playableConstructor() (best *function) {
	isCalled := r.namesCalledByTester(nil)
	for _, f := range r.functions {
		isPlayable := f.isRaftConstructor() && len(f.results()) == 1 &&
			matches(f.parameters(), isPeerList, isInt, is[*types.Pointer], is[*types.Chan])
		if isPlayable && f.file.folder() == r.Package && !f.file.isTest() &&
			(best == nil || f.Name() == "Make" || best.Name() != "Make" && isCalled[f.Name()]) {
			best = f
		}
	}
	return best
}

// raftMethods returns the methods of the Raft that the constructor creates.
func (r *roles) raftMethods(constructor *function) []*function {
	if name := r.returnedType(constructor); name != nil {
		return r.methods(name)
	}
	return slices.DeleteFunc(slices.Clone(r.functions), func(method *function) bool {
		return r.classes[method.receiverType()] != raft
	})
}

// namesCalledByTester returns the names of the functions that the tester of the package calls. The
// tester consists of the files that use the package testing, or that call the Raft's constructor.
func (r *roles) namesCalledByTester(constructor *function) map[string]bool {
	testerFiles := map[*file]bool{}
	for _, f := range r.functions {
		isTester := f.file.usesTesting() || slices.Contains(r.callees(f), constructor)
		if isTester && f.file.folder() == r.Package {
			testerFiles[f.file] = true
		}
	}
	isCalled := map[string]bool{}
	for source := range testerFiles {
		for call := range nodes[*ast.CallExpr](source.File) {
			if callee := r.callee(call); callee != nil {
				isCalled[callee.Name()] = true
			}
		}
	}
	return isCalled
}

func (r *roles) addPlayerCalls(endpoint, storage *types.TypeName) {
	for _, f := range r.functions {
		body, receiver := f.syntax.Body, f.Signature().Recv()
		// Students may annotate the HTML page of MIT's tester, which works only while that tester
		// runs.
		isAnnotation := r.testerPackages[f.file.folder()] && f.Exported() &&
			strings.Contains(f.Name(), "Annotat")
		switch {
		case r.rpcCalls[f] && f.receiverType() == endpoint:
			arguments := expression("", receiver)
			for _, parameter := range f.parameters() {
				arguments += ", " + expression("", parameter)
			}
			f.file.prepend(body, "return graderPlayer.Call(%s)", arguments)
			f.file.addImport("graderPlayer", "graderharness/player")
		case f.isStorageWrite() && f.receiverType() == storage:
			f.file.prepend(body, "defer graderPlayer.Saved(%s)", expression("", receiver))
			f.file.addImport("graderPlayer", "graderharness/player")
		case isAnnotation && matches(f.results()):
			f.file.prepend(body, "return")
		case isAnnotation && matches(f.results(), isInteger):
			f.file.prepend(body, "return 0")
		}
	}
}
