//go:build go1.25

// Finds the functions that `go test` runs. After each build, the grader compares this list with the
// list that `go test` has compiled into the test binary.

package main

import (
	"go/ast"
	"go/doc"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

type test struct {
	Name      string `json:"name"`
	File      string `json:"file"`
	FirstLine int    `json:"first_line"`
	LastLine  int    `json:"last_line"`
}

// packageFiles returns the files of the tested package that `go` compiles.
func (l *lab) packageFiles(files []*file) []*file {
	return slices.DeleteFunc(slices.Clone(files), func(source *file) bool {
		return !source.isBuilt || source.folder() != l.Package
	})
}

// tests returns the tests, the fuzz tests, and the examples that have an expected output.
func (l *lab) tests() (tests []test) {
	hasInvalidTests := slices.ContainsFunc(l.packageFiles(l.invalidFiles), (*file).isTest)
	for _, source := range l.packageFiles(slices.Concat(l.files, l.invalidFiles)) {
		if !source.isTest() {
			continue
		}
		hasOutput := map[string]bool{}
		for _, example := range doc.Examples(source.File) {
			hasOutput["Example"+example.Name] = example.Output != "" || example.EmptyOutput
		}
		for _, function := range source.functions() {
			name := function.Name.Name
			isTest := startsWithWord(name, "Test") || startsWithWord(name, "Fuzz")
			if function.Recv == nil && (isTest || hasOutput[name]) && !isTestMain(function) {
				first, last := l.line(function.Pos()), l.line(function.End()-1)
				tests = append(tests, test{name, source.path, first, last})
			}
		}
	}
	// A syntax error can hide all tests. The lab then needs a test that shows the compiler's error.
	if tests == nil && hasInvalidTests {
		return []test{{Name: "TestBuild"}}
	}
	return tests
}

// startsWithWord reports whether name starts with word, and no lowercase letter follows.
func startsWithWord(name, word string) bool {
	rest, hasPrefix := strings.CutPrefix(name, word)
	next, _ := utf8.DecodeRuneInString(rest)
	return hasPrefix && !unicode.IsLower(next)
}

// isTestMain reports whether function replaces the main function of the test binary. A function
// called TestMain that takes a *testing.T is an ordinary test.
func isTestMain(function *ast.FuncDecl) bool {
	if function.Recv != nil || function.Name.Name != "TestMain" {
		return false
	}
	typeName := ""
	for identifier := range nodes[*ast.Ident](function.Type.Params) {
		typeName = identifier.Name
	}
	return typeName != "T"
}

// renameTestMain renames the lab's TestMain, so that the grader's TestMain can call it. It returns
// the package that must declare the grader's TestMain, and whether the lab has a TestMain.
func (l *lab) renameTestMain() (packageName string, hasTestMain bool) {
	for _, source := range l.packageFiles(slices.Concat(l.invalidFiles, l.files)) {
		packageName = strings.TrimSuffix(source.Name.Name, "_test")
		for _, function := range source.functions() {
			switch {
			case !source.isTest() || function.Recv != nil || function.Name.Name != "TestMain":
			case isTestMain(function):
				source.replace(function.Name.Pos(), function.Name.End(), "graderOwnMain")
				return source.Name.Name, true
			case source.Name.Name == packageName:
				// An ordinary test has the name, so use the package of the external tests.
				return packageName + "_test", false
			}
		}
	}
	return packageName, false
}
