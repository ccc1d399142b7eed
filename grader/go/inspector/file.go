//go:build go1.25

// A source file, and the edits that instrument it. No edit changes a line number.

package main

import (
	"fmt"
	"go/ast"
	"go/token"
	"iter"
	"path"
	"slices"
	"strconv"
	"strings"
)

type file struct {
	*ast.File
	// path consists of the import path of the file's folder and the file name.
	path, text string
	// start is the position of the first byte.
	start        token.Pos
	isFromCourse bool
	// isBuilt is false if build constraints exclude the file. Such a file has no types.
	isBuilt bool
	edits   []edit
}

// An edit replaces the bytes from Start up to End with Text.
type edit struct {
	Start int    `json:"start"`
	End   int    `json:"end"`
	Text  string `json:"text"`
}

func (f *file) folder() string {
	return path.Dir(f.path)
}

// packagePath returns the import path of the file's package. External tests form their own package.
func (f *file) packagePath() string {
	if f.isTest() && strings.HasSuffix(f.Name.Name, "_test") {
		return f.folder() + "_test"
	}
	return f.folder()
}

func (f *file) isTest() bool {
	return strings.HasSuffix(f.path, "_test.go")
}

// usesTesting reports whether the file contains tests or their helpers.
func (f *file) usesTesting() bool {
	return f.isTest() || f.imports("testing")
}

func (f *file) imports(wanted string) bool {
	return slices.ContainsFunc(f.Imports, func(spec *ast.ImportSpec) bool {
		return unquote(spec.Path) == wanted
	})
}

// functions returns the declarations of the file's functions and methods.
func (f *file) functions() (declarations []*ast.FuncDecl) {
	for _, declaration := range f.Decls {
		if function, ok := declaration.(*ast.FuncDecl); ok {
			declarations = append(declarations, function)
		}
	}
	return declarations
}

func (f *file) replace(start, end token.Pos, text string) {
	f.edits = append(f.edits, edit{int(start - f.start), int(end - f.start), text})
}

func (f *file) insert(position token.Pos, text string) {
	f.replace(position, position, text)
}

// prepend inserts statements at the start of a block.
func (f *file) prepend(block *ast.BlockStmt, format string, arguments ...any) {
	f.insert(block.Lbrace+1, " "+fmt.Sprintf(format, arguments...)+";")
}

// addImport imports a package under the name alias. Repeated calls have no effect.
func (f *file) addImport(alias, importPath string) {
	text := fmt.Sprintf("; import %s %q", alias, importPath)
	if !slices.ContainsFunc(f.edits, func(existing edit) bool { return existing.Text == text }) {
		f.insert(f.Name.End(), text)
	}
}

// nodes yields root and its descendants, if they have the type Node.
func nodes[Node ast.Node](root ast.Node) iter.Seq[Node] {
	return func(yield func(Node) bool) {
		for node := range ast.Preorder(root) {
			if wanted, ok := node.(Node); ok && !yield(wanted) {
				return
			}
		}
	}
}

// returnStatements returns the return statements of a function, except those in its closures.
func returnStatements(declaration *ast.FuncDecl) (statements []*ast.ReturnStmt) {
	ast.Inspect(declaration.Body, func(node ast.Node) bool {
		if statement, ok := node.(*ast.ReturnStmt); ok {
			statements = append(statements, statement)
		}
		_, isClosure := node.(*ast.FuncLit)
		return !isClosure
	})
	return statements
}

// unquote returns the value of a string literal, or an empty string for most other literals.
func unquote(literal *ast.BasicLit) string {
	text, _ := strconv.Unquote(literal.Value)
	return text
}
