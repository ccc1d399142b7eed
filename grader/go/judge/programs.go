//go:build go1.25

package graderharness

import (
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// linkPrograms puts the lab's programs and plugins at their places in the folder top.
func linkPrograms(top string) {
	for _, place := range slices.Sorted(maps.Keys(tested.Links)) {
		executable, link := tested.Links[place], filepath.Join(top, place)
		program := linked(executable, filepath.Base(executable))
		// A guessed place may be taken by a folder, or lie below a file.
		if os.MkdirAll(filepath.Dir(link), 0o777) == nil {
			if err := os.Symlink(program, link); !os.IsExist(err) {
				must(err)
			}
		}
		// After `go install` it would be in PATH, behind the system's programs.
		name := filepath.Base(place)
		if slices.Contains(tested.Programs, executable) {
			if _, err := exec.LookPath(name); err != nil {
				linked(executable, name)
			}
		}
	}
}

// explainMissingProgram says where the lab's programs are, if the test could not start one.
func explainMissingProgram(failed *failure) *failure {
	if failed == nil || !strings.Contains(failed.Message, "fork/exec ") &&
		!strings.Contains(failed.Message, "executable file not found") {
		return failed
	}
	places := []string{}
	for _, place := range slices.Sorted(maps.Keys(tested.Links)) {
		seen, _ := filepath.Rel(tested.Folder, place)
		places = append(places, seen)
	}
	built := "No such program was found"
	if len(places) > 0 {
		built = "These programs were built: " + strings.Join(places, ", ")
	}
	why := "the grader does not run Makefiles. It builds a `package main` only if the name of " +
		"its folder or file appears in a string in the tests. " + built
	failed.Details = append([]string{why}, failed.Details...)
	return failed
}
