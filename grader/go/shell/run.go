//go:build go1.25

// Package shell runs one test of a course's bash script.
//
// Bash, sleep and timeout cannot be on the simulated clock, so there an interpreter runs the test.
// It knows the part of bash that such scripts use, and hands every other run to the real clock,
// where bash itself runs the same text.
//
// The interpreter of mvdan.cc/sh knows more syntax, but has neither `kill` nor `wait -n`, with
// which these scripts control their jobs. It and the modules that it needs would also have to ship
// inside the grader, because this package is built on a course's machine, without a network.
package shell

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"graderharness"
)

// marker is the command that split.rs puts before each verdict, remark and `go build`:
// `grader_says KIND LINE echo …`. Only its execution counts, so no output can forge a verdict.
const marker = "grader_says"

// A statement is a marked command that was executed, or an event that may explain a failure.
type statement struct {
	// kind is pass, fail, remark, event, or begin, before which nothing counts.
	kind string
	line int
	text string
}

// A program was built beforehand. The `go build` in its line links it into its place.
type program struct {
	line         int
	built, place string
	// sources is the folder of its Go files. A run lacks them, but the script may go there.
	sources string
}

// A run is the state that all shells of a test share.
type run struct {
	script   string
	programs []program
	// giveUp ends the process, and has the run made again on the real clock.
	giveUp     func(why string)
	ids        atomic.Int32
	allJobs    sync.Map
	mutex      sync.Mutex
	statements []statement
}

// longestText is the most characters of a statement. It may quote a submission's output.
const longestText = 200

func (r *run) note(said statement) {
	text := strings.Join(strings.Fields(said.text), " ")
	said.text = fmt.Sprintf("%.*s", longestText, strings.TrimPrefix(text, "--- "))
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if said.kind == "begin" {
		r.statements = nil
	}
	r.statements = append(r.statements, said)
}

// Run runs the test with this text of the file script, whose syntax tree is in JSON. Paths start
// at the lab's folder.
func Run(t *testing.T, script string, programs []program, text, tree string) {
	r := &run{script: script, giveUp: graderharness.NeedsRealClock}
	lab, err := os.Getwd()
	must(err)
	for _, one := range programs {
		built, err := os.Readlink(one.built)
		must(err)
		must(os.MkdirAll(filepath.Join(lab, one.sources), 0o777))
		one.built, one.place = built, filepath.Join(lab, one.place)
		r.programs = append(r.programs, one)
	}
	must(os.Chdir(filepath.Dir(script)))
	var status, line int
	if graderharness.IsSimulated() {
		status, line = r.interpret(tree)
	} else {
		status, line = r.bash(text)
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	for _, complaint := range complaints(r.statements, status, line) {
		fmt.Fprintf(t.Output(), "%s:%d: %s\n", script, complaint.line, complaint.text)
		t.Fail()
	}
}

// name is the script's `$0`.
func (r *run) name() string {
	return "./" + filepath.Base(r.script)
}

// build stands for the `go build` in this line.
func (r *run) build(line int) {
	for _, one := range r.programs {
		if one.line == line {
			_ = os.MkdirAll(filepath.Dir(one.place), 0o777)
			_ = os.Remove(one.place)
			_ = os.Symlink(one.built, one.place)
		}
	}
}

// interpret returns the script's exit status, and the line at which it ended.
func (r *run) interpret(tree string) (status, line int) {
	var root node
	must(json.Unmarshal([]byte(tree), &root))
	nothing, err := os.Open(os.DevNull)
	must(err)
	folder, err := os.Getwd()
	must(err)
	sh := &shell{
		run:    r,
		folder: folder,
		variables: map[string]string{
			"0": r.name(), "$": strconv.Itoa(firstID), "!": "", "OSTYPE": "linux-gnu",
		},
		functions: map[string]node{},
		streams:   [3]*os.File{nothing, os.Stdout, os.Stderr},
		jobEnded:  make(chan struct{}, 1),
	}
	return sh.finish(root), sh.line
}

// complaints say why a test failed; none if it passed. The last one is the headline.
func complaints(statements []statement, status, line int) []statement {
	var events []statement
	var texts []string
	var hasPassed bool
	var failedAt int
	for _, said := range statements {
		switch said.kind {
		case "pass":
			hasPassed = true
		case "event":
			events = append(events, said)
		case "fail", "remark":
			if !slices.Contains(texts, said.text) {
				texts = append(texts, said.text)
			}
			if said.kind == "fail" {
				failedAt = cmp.Or(failedAt, said.line)
			}
		}
	}
	switch {
	case failedAt != 0:
		line = failedAt
	case status != 0:
		texts = append(texts, fmt.Sprintf("the script ended with exit status %d", status))
	case !hasPassed:
		texts = append(texts, "the script gave no verdict")
	default:
		return nil
	}
	return append(events, statement{line: line, text: strings.Join(texts, "; ")})
}

// must ends the process where the machine does not do its part.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
