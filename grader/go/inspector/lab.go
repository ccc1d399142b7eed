//go:build go1.25

// Parses the files of a lab, and checks their types.

package main

import (
	"errors"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// typedStandardPackages lists the standard packages whose types the analyses need. Other packages
// outside the lab are not read, to save time. Their members have no type.
var typedStandardPackages = []string{
	"context", "maps", "net/rpc", "slices", "sync", "sync/atomic", "testing", "time",
}

// A lab contains the syntax trees and the types of the files in a request.
type lab struct {
	request
	types.Info
	fileSet *token.FileSet
	// files and invalidFiles are sorted by path. The invalid files have a syntax error, so they get
	// no types and no edits.
	files, invalidFiles []*file
	// functions contains the functions and methods that have types and a body, in source order.
	functions []*function
	declared  map[*types.Func]*function
	// packages caches the result of Import. A nil entry is a package that is being checked.
	packages map[string]*types.Package
}

// A function is a function or a method that the lab declares.
type function struct {
	*types.Func
	syntax *ast.FuncDecl
	file   *file
}

// load parses the requested files. Errors in the code are left for the compiler to report.
func load(wanted request) (*lab, error) {
	l := &lab{
		request:  wanted,
		fileSet:  token.NewFileSet(),
		declared: map[*types.Func]*function{},
		packages: map[string]*types.Package{},
		Info: types.Info{
			Types: map[ast.Expr]types.TypeAndValue{},
			Defs:  map[*ast.Ident]types.Object{},
			Uses:  map[*ast.Ident]types.Object{},
		},
	}
	for _, name := range slices.Sorted(maps.Keys(wanted.Files)) {
		text := wanted.Files[name].Text
		start := token.Pos(l.fileSet.Base())
		const mode = parser.ParseComments | parser.AllErrors | parser.SkipObjectResolution
		syntax, err := parser.ParseFile(l.fileSet, name, text, mode)
		// The compiler has no limit on nesting, so it might build code that was never inspected.
		if err != nil && strings.Contains(err.Error(), "nesting depth") {
			return nil, err
		}
		source := &file{File: syntax, path: name, text: text, start: start}
		source.isFromCourse = wanted.Files[name].IsFromCourse
		source.isBuilt = l.matchesConstraints(source, wanted.UsesCgo)
		if err == nil {
			l.files = append(l.files, source)
		} else {
			l.invalidFiles = append(l.invalidFiles, source)
		}
	}
	if wanted.ChecksTypes {
		l.checkTypes()
	}
	return l, nil
}

// matchesConstraints reports whether `go` compiles the file, given its name and its build tags.
func (l *lab) matchesConstraints(source *file, usesCgo bool) bool {
	context := build.Default
	context.CgoEnabled, context.BuildTags = usesCgo, l.Tags
	context.OpenFile = func(string) (io.ReadCloser, error) {
		return io.NopCloser(strings.NewReader(source.text)), nil
	}
	matches, err := context.MatchFile(path.Split(source.path))
	return (matches || err != nil) && (usesCgo || !source.imports("C"))
}

func (l *lab) checkTypes() {
	for _, source := range l.files {
		_, _ = l.Import(source.packagePath())
		for _, declaration := range source.functions() {
			if object, ok := l.Defs[declaration.Name].(*types.Func); ok && declaration.Body != nil {
				l.declared[object] = &function{object, declaration, source}
				l.functions = append(l.functions, l.declared[object])
			}
		}
	}
}

// Import implements types.Importer.
func (l *lab) Import(importPath string) (*types.Package, error) {
	if _, isKnown := l.packages[importPath]; !isKnown {
		l.packages[importPath] = nil
		l.packages[importPath] = l.checkPackage(importPath)
	}
	if l.packages[importPath] == nil {
		return nil, errors.ErrUnsupported
	}
	return l.packages[importPath], nil
}

// checkPackage returns the types of a package, or nil if its sources are not available.
func (l *lab) checkPackage(importPath string) *types.Package {
	config := types.Config{Importer: l, Error: func(error) {}}
	var syntax []*ast.File
	for _, source := range l.files {
		if source.isBuilt && source.packagePath() == importPath {
			syntax = append(syntax, source.File)
		}
	}
	if slices.Contains(typedStandardPackages, importPath) {
		syntax, config.IgnoreFuncBodies = l.parseStandardPackage(importPath), true
	}
	if len(syntax) == 0 {
		return nil
	}
	checked, _ := config.Check(importPath, l.fileSet, syntax, &l.Info)
	return checked
}

func (l *lab) parseStandardPackage(importPath string) (syntax []*ast.File) {
	folder := filepath.Join(build.Default.GOROOT, "src", importPath)
	entries, err := os.ReadDir(folder)
	exitOn(err)
	for _, entry := range entries {
		name := entry.Name()
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			continue
		}
		if matches, _ := build.Default.MatchFile(folder, name); matches {
			name = filepath.Join(folder, name)
			parsed, err := parser.ParseFile(l.fileSet, name, nil, parser.SkipObjectResolution)
			exitOn(err)
			syntax = append(syntax, parsed)
		}
	}
	return syntax
}

// line returns the line number of a position. It ignores //line comments.
func (l *lab) line(position token.Pos) int {
	return l.fileSet.PositionFor(position, false).Line
}

// callee returns the function or the method that call invokes, or nil if that is unknown.
func (l *lab) callee(call *ast.CallExpr) *types.Func {
	for called := call.Fun; ; {
		switch expression := ast.Unparen(called).(type) {
		case *ast.IndexExpr:
			called = expression.X
		case *ast.IndexListExpr:
			called = expression.X
		case *ast.SelectorExpr:
			called = expression.Sel
		case *ast.Ident:
			if object, ok := l.Uses[expression].(*types.Func); ok {
				return object.Origin()
			}
			return nil
		default:
			return nil
		}
	}
}

// packageMember returns the import path and the name of an expression such as `log.Fatal`. It
// returns empty strings for any other expression.
func (l *lab) packageMember(expression ast.Expr) (importPath, name string) {
	if selector, ok := expression.(*ast.SelectorExpr); ok {
		qualifier, _ := selector.X.(*ast.Ident)
		if imported, ok := l.Uses[qualifier].(*types.PkgName); ok {
			return imported.Imported().Path(), selector.Sel.Name
		}
	}
	return "", ""
}
