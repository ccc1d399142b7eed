//go:build go1.25

// Finds and redirects the uses of library features that affect how a lab is run.

package main

import (
	"fmt"
	"go/ast"
	"go/constant"
	"go/token"
	"go/types"
	"slices"
	"strings"
)

// redirectedFunctions lists, by package, the functions that ../judge/std replaces. Unlike a patch
// to the runtime, this works with every clock.
var redirectedFunctions = map[string][]string{
	"log":     {"Fatal", "Fatalf", "Fatalln"},
	"runtime": {"Caller"},
}

func (l *lab) redirectCalls() {
	for _, source := range l.files {
		for selector := range nodes[*ast.SelectorExpr](source.File) {
			importPath, name := l.packageMember(selector)
			if slices.Contains(redirectedFunctions[importPath], name) {
				source.replace(selector.X.Pos(), selector.X.End(), "graderStd")
				source.addImport("graderStd", "graderharness/std")
				// Go rejects an unused import, so add a use of the original function.
				end := source.start + token.Pos(len(source.text))
				source.insert(end, fmt.Sprintf("\nvar _ = %s.%s\n", selector.X, name))
			}
		}
	}
}

// environmentVariables returns the names that are passed to os.Getenv or os.LookupEnv. A name must
// be a constant, or a global variable that is initialized with a constant.
func (l *lab) environmentVariables() (names []string) {
	initialValues := map[types.Object]ast.Expr{}
	for _, source := range l.files {
		for spec := range nodes[*ast.ValueSpec](source.File) {
			for index, value := range spec.Values[:min(len(spec.Names), len(spec.Values))] {
				initialValues[l.Defs[spec.Names[index]]] = value
			}
		}
	}
	for _, source := range l.files {
		for call := range nodes[*ast.CallExpr](source.File) {
			importPath, name := l.packageMember(call.Fun)
			if importPath != "os" || name != "Getenv" && name != "LookupEnv" || call.Args == nil {
				continue
			}
			value := l.Types[call.Args[0]].Value
			if variable, ok := call.Args[0].(*ast.Ident); ok && value == nil {
				value = l.Types[initialValues[l.Uses[variable]]].Value
			}
			if value != nil && value.Kind() == constant.String {
				names = append(names, constant.StringVal(value))
			}
		}
	}
	return names
}

// reusesTimers reports whether the lab may depend on the timers of Go before 1.23. In those
// versions, a tick stayed in the timer's channel after Stop or Reset, and len counted it.
func (l *lab) reusesTimers() bool {
	createsTimer, reusesTimer := false, false
	isDeferred := map[*ast.CallExpr]bool{}
	for _, source := range l.files {
		for statement := range nodes[*ast.DeferStmt](source.File) {
			isDeferred[statement.Call] = true
		}
		for call := range nodes[*ast.CallExpr](source.File) {
			if callee := l.callee(call); isDeclaredIn(callee, "time") && !isDeferred[call] {
				createsTimer = createsTimer || hasAnyPrefix(callee.Name(), "NewTimer", "NewTicker")
				reusesTimer = reusesTimer || hasAnyPrefix(callee.Name(), "Reset", "Stop")
			}
			if l.Types[call.Fun].IsBuiltin() && len(call.Args) == 1 {
				argument := l.TypeOf(call.Args[0])
				reusesTimer = reusesTimer || fmt.Sprint(argument) == "<-chan time.Time"
			}
		}
	}
	return createsTimer && reusesTimer
}

// stubWords typically appear in the error messages of a stub for a package that needs cgo.
var stubWords = []string{"cgo", "stub", "support", "implemented", "available"}

// cgoPackages maps each package that uses cgo to whether the package also works without cgo. That
// is a guess, based on the files that Go compiles only if cgo is off. The package needs cgo if
// there are no such files, or if their strings contain one of the stubWords.
func (l *lab) cgoPackages() map[string]bool {
	packages, hasFallback, hasStub := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, source := range l.files {
		if source.isTest() {
			continue
		}
		isBuiltWithCgo := l.matchesConstraints(source, true)
		if isBuiltWithCgo && source.imports("C") {
			packages[source.folder()] = false
		} else if !isBuiltWithCgo && l.matchesConstraints(source, false) {
			hasFallback[source.folder()] = true
			for literal := range nodes[*ast.BasicLit](source.File) {
				text := strings.ToLower(unquote(literal))
				isInText := func(word string) bool { return strings.Contains(text, word) }
				if slices.ContainsFunc(stubWords, isInText) && !source.imports(unquote(literal)) {
					hasStub[source.folder()] = true
				}
			}
		}
	}
	for folder := range packages {
		packages[folder] = hasFallback[folder] && !hasStub[folder]
	}
	return packages
}
