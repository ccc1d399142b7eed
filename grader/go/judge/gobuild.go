//go:build go1.25

package graderharness

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A run has no compiler. For tests that call `go build`, the judge's program stands in for `go`,
// and links the program that was built before the run to where it is wanted.

// refusedFile has the command that could not be answered.
func refusedFile() string {
	return filepath.Join(programFolder(), "refused")
}

// refusedGo is the end of a failed run that has asked `go` for more; nil for any other.
func refusedGo() *failure {
	command, err := os.ReadFile(refusedFile())
	if err != nil || !tested.RunsGo {
		return nil
	}
	message := fmt.Sprintf("the test ran `go %s`, which the grader does not support. Tests can "+
		"only run a plain `go build`, for a program whose name appears in a string in their "+
		"source code. Change the test, or exclude it", command)
	return &failure{Kind: "internal", Message: message}
}

// StandIn does the part of `go` or `id`, if this program was started by such a name, and does not
// return then.
func StandIn() {
	switch filepath.Base(os.Args[0]) {
	case "go":
		actAsGo()
	case "id":
		actAsID()
	}
}

func actAsGo() {
	if err := linkBuilt(os.Args[1:]); err != nil {
		command := []byte(strings.Join(os.Args[1:], " "))
		_ = os.WriteFile(refusedFile(), command, 0o666)
		fmt.Fprintln(os.Stderr, "go:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

// valueFlags are the options of `go build` whose value may be the next argument.
var valueFlags = []string{"-C", "-buildmode", "-gcflags", "-ldflags", "-mod", "-o", "-p", "-tags"}

func linkBuilt(arguments []string) error {
	if len(arguments) == 0 || arguments[0] != "build" {
		return fmt.Errorf("only `go build` works in a graded run")
	}
	flags, rest := map[string]string{}, arguments[1:]
	for ; len(rest) > 0 && strings.HasPrefix(rest[0], "-"); rest = rest[1:] {
		name, value, hasValue := strings.Cut(rest[0], "=")
		if !hasValue && slices.Contains(valueFlags, name) && len(rest) > 1 {
			rest, value = rest[1:], rest[1]
		}
		flags[name] = value
	}
	if flags["-tags"] != "" || strings.Contains(flags["-ldflags"], "-X") {
		return fmt.Errorf("the lab's programs are built without -tags and -X")
	}
	if err := os.Chdir(cmp.Or(flags["-C"], ".")); err != nil {
		return err
	}
	ending := ""
	if flags["-buildmode"] == "plugin" {
		ending = ".so"
	}
	if len(rest) == 0 {
		rest = []string{"."}
	}
	for i, target := range rest {
		// Several files are one program.
		if i > 0 && strings.HasSuffix(target, ".go") {
			break
		}
		if err := linkOne(target, ending, flags["-o"]); err != nil {
			return err
		}
	}
	return nil
}

// linkOne links the program of a file, a folder or an import path to output.
func linkOne(target, ending, output string) error {
	for _, source := range sourcesOf(target) {
		place, isFile := strings.CutSuffix(source, ".go")
		if !isFile {
			place = filepath.Join(source, filepath.Base(source))
		}
		program, err := os.Readlink(place + ending)
		if err != nil {
			continue
		}
		if about, err := os.Stat(output); output == "" || strings.HasSuffix(output, "/") ||
			err == nil && about.IsDir() {
			output = filepath.Join(output, filepath.Base(place)+ending)
		}
		_ = os.MkdirAll(filepath.Dir(output), 0o777)
		_ = os.Remove(output)
		return os.Symlink(program, output)
	}
	return fmt.Errorf("%s was not built before the run", target)
}

// sourcesOf returns the paths that a target may mean. An import path is looked for without its
// first parts, from each folder above this one.
func sourcesOf(target string) []string {
	path, _ := filepath.Abs(target)
	sources, parts := []string{path}, strings.Split(target, "/")
	if strings.HasPrefix(target, ".") || filepath.IsAbs(target) {
		return sources
	}
	for from := 1; from < len(parts); from++ {
		for folder, _ := os.Getwd(); len(folder) > 1; folder = filepath.Dir(folder) {
			sources = append(sources, filepath.Join(folder, filepath.Join(parts[from:]...)))
		}
	}
	return sources
}
