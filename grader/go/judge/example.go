//go:build go1.25

package graderharness

import (
	"fmt"
	"io"
	"os"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
)

// asTest returns a test that compares what example prints with its comment, as `go test` does.
func asTest(example testing.InternalExample) func(*testing.T) {
	return func(t *testing.T) {
		got := strings.TrimSpace(printedBy(example.F))
		want := strings.TrimSpace(example.Output)
		lines := func(text string) []string { return slices.Sorted(strings.SplitSeq(text, "\n")) }
		if got == want || example.Unordered && slices.Equal(lines(got), lines(want)) {
			return
		}
		order := ""
		if example.Unordered {
			order = ", in any order"
		}
		// t.Fatal would name this file.
		function := runtime.FuncForPC(reflect.ValueOf(example.F).Pointer())
		file, line := function.FileLine(function.Entry())
		fmt.Printf("\n%sthe example printed %q, expected %q%s\n", fatal, got, want, order)
		fmt.Printf("\t%s:%d\n", file, line)
		t.Fail()
	}
}

// printedBy returns what body writes to standard output. That goes to a file, since the clock of a
// bubble stands still while a goroutine reads a pipe.
func printedBy(body func()) string {
	file, err := os.CreateTemp("", "example-")
	must(err)
	defer file.Close()
	must(os.Remove(file.Name()))
	defer func(stdout *os.File) { os.Stdout = stdout }(os.Stdout)
	os.Stdout = file
	body()
	text, err := io.ReadAll(io.NewSectionReader(file, 0, 1<<62))
	must(err)
	return string(text)
}
