//go:build go1.25

// Package std has the functions that a lab's sources call in place of some of Go's library.
//
// A submission can call all that is here, so this package knows no secret.
package std

import (
	"fmt"
	"log"
	"os"
	"runtime"
	"strings"
)

// sources is the import path of the lab, and after "=" its folder in this run.
var sources = os.Getenv("GRADER_SOURCES")

// isTest tells whether the judge started this process. A test may read what its programs print.
var isTest = len(os.Args) > 1 && os.Args[1] == "-test.paniconexit0"

// Caller is runtime.Caller, but names a file of the lab by its path in this run, where the files
// beside it can be read. The compiler knows only its import path.
func Caller(skip int) (pc uintptr, file string, line int, ok bool) {
	pc, file, line, ok = runtime.Caller(skip + 1)
	module, folder, _ := strings.Cut(sources, "=")
	if inside, isOfLab := strings.CutPrefix(file, module+"/"); isOfLab && module != "" {
		// Programs and vendored packages are compiled in folders of the grader's.
		if before, after, isProgram := strings.Cut(inside, "grader-program-"); isProgram {
			_, name, _ := strings.Cut(after, "/")
			inside = before + name
		}
		file = folder + "/" + strings.Replace(inside, "grader-vendor/", "vendor/", 1)
	}
	return pc, file, line, ok
}

// Fatal is log.Fatal.
func Fatal(values ...any) {
	fatal(fmt.Sprint(values...))
}

// Fatalf is log.Fatalf.
func Fatalf(format string, values ...any) {
	fatal(fmt.Sprintf(format, values...))
}

// Fatalln is log.Fatalln.
func Fatalln(values ...any) {
	fatal(fmt.Sprintln(values...))
}

// fatal logs message and exits. It also tells the judge the message and its place, since a lab may
// have changed the format of the log, or switched it off.
func fatal(message string) {
	_ = log.Output(3, message)
	if _, file, line, _ := runtime.Caller(2); isTest {
		const longest = 8 << 10
		message = message[:min(len(message), longest)]
		fmt.Fprintf(os.NewFile(2, "stderr"), "\x00log.Fatal at %s:%d %q\n", file, line, message)
	}
	os.Exit(1)
}
