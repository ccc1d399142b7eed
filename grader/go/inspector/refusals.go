//go:build go1.25

// Finds code with which a submission could fake a pass. ../src/build/refusals.rs decides which
// files count, and checks imports and embedded files.

package main

import (
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
)

// A finding is a reason to refuse a submission.
type finding struct {
	File   string `json:"file"`
	Line   int    `json:"line"`
	Reason string `json:"reason"`
}

// forbiddenFunctions lists functions by their packages. NewAt reinterprets arbitrary memory, and
// WriteHeapDump writes all memory to a file. MainStart and RunTests can run fake tests.
var forbiddenFunctions = map[string][]string{
	"reflect":       {"NewAt"},
	"runtime/debug": {"WriteHeapDump"},
	"testing":       {"MainStart", "RunTests"},
}

// redefinableBuiltIns cannot change the meaning of a test, or are newer than the labs that define
// them.
var redefinableBuiltIns = []string{"any", "clear", "comparable", "max", "min", "print", "println"}

// forbiddenCode checks each file without using types, because a file that is excluded from this
// build may be part of another executable.
func (l *lab) forbiddenCode() (findings []finding) {
	for _, source := range l.files {
		refuse := func(name *ast.Ident, format string) {
			reason := fmt.Sprintf(format, name.Name)
			findings = append(findings, finding{source.path, l.line(name.Pos()), reason})
		}
		for _, name := range topLevelNames(source) {
			isBuiltIn := types.Universe.Lookup(name.Name) != nil
			if isBuiltIn && !slices.Contains(redefinableBuiltIns, name.Name) {
				refuse(name, "this declaration redefines Go's built-in name `%s`. "+
					"Choose a different name")
			}
		}
		for _, spec := range source.Imports {
			if name := forbiddenUse(source, spec); name != nil {
				refuse(name, "submissions may not use the function `%s`")
			}
		}
	}
	return findings
}

func topLevelNames(source *file) (names []*ast.Ident) {
	ast.Inspect(source.File, func(node ast.Node) bool {
		switch node := node.(type) {
		case *ast.File, *ast.GenDecl:
			return true
		case *ast.FuncDecl:
			if node.Recv == nil {
				names = append(names, node.Name)
			}
		case *ast.TypeSpec:
			names = append(names, node.Name)
		case *ast.ValueSpec:
			names = append(names, node.Names...)
		}
		return false
	})
	return names
}

// forbiddenUse returns the first use of a forbidden function of an imported package, or nil.
func forbiddenUse(source *file, spec *ast.ImportSpec) *ast.Ident {
	forbidden, qualifier := forbiddenFunctions[unquote(spec.Path)], path.Base(unquote(spec.Path))
	if forbidden == nil {
		return nil
	}
	if spec.Name != nil {
		qualifier = spec.Name.Name
	}
	previous := ""
	for name := range nodes[*ast.Ident](source.File) {
		if slices.Contains(forbidden, name.Name) && (qualifier == "." || qualifier == previous) {
			return name
		}
		previous = name.Name
	}
	return nil
}

// submittedTestHelpers finds submitted functions that take a *testing.T, and that the course's
// files use. The course has then left a part of its tests out of its folder, so the submission
// would supply the checks that judge it.
func (l *lab) submittedTestHelpers() (findings []finding) {
	isReported := map[*file]bool{}
	for _, source := range l.files {
		for name := range nodes[*ast.Ident](source.File) {
			object, _ := l.Uses[name].(*types.Func)
			if object == nil || !source.isFromCourse {
				continue
			}
			helper := l.declared[object.Origin()]
			if helper != nil && !helper.file.isFromCourse && !isReported[helper.file] &&
				helper.Pkg() == l.packages[source.folder()] &&
				containsType(helper.parameters(), isTestState) {
				isReported[helper.file] = true
				reason := fmt.Sprintf("the course's tests call `%s`, but a submission may not "+
					"supply a part of the tests. The course must add this file to its tests folder",
					helper.Name())
				findings = append(findings, finding{helper.file.path, l.line(helper.Pos()), reason})
			}
		}
	}
	return findings
}
