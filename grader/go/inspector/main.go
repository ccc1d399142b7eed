//go:build go1.25

// The inspector reads a lab's sources with Go's own parser and type checker. It lists the lab's
// tests, recognizes its servers, and computes the edits that instrument the sources.
//
// It reads request.json from the working directory, and writes inspection.json. The types in
// ../src/build/inspection.rs document the fields of both files.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
)

type request struct {
	Files map[string]struct {
		Text         string `json:"text"`
		IsFromCourse bool   `json:"is_from_course"`
	} `json:"files"`
	Package       string   `json:"package"`
	GradedPackage string   `json:"graded_package"`
	Calls         []string `json:"calls"`
	Tags          []string `json:"tags"`
	UsesCgo       bool     `json:"uses_cgo"`
	ChecksTypes   bool     `json:"checks_types"`
	IsSeeded      bool     `json:"is_seeded"`
	ForScenarios  bool     `json:"for_scenarios"`
}

type inspection struct {
	Edits             map[string][]edit `json:"edits"`
	ExcludedFiles     []string          `json:"excluded_files,omitempty"`
	Tests             []test            `json:"tests,omitempty"`
	TestMainPackage   string            `json:"test_main_package"`
	HasTestMain       bool              `json:"has_test_main"`
	ForbiddenCode     []finding         `json:"forbidden_code,omitempty"`
	TestHelpers       []finding         `json:"test_helpers,omitempty"`
	CgoPackages       map[string]bool   `json:"cgo_packages"`
	Variables         []string          `json:"variables,omitempty"`
	ReusesTimers      bool              `json:"reuses_timers"`
	HasKeyValueClient bool              `json:"has_key_value_client"`
	Raft              string            `json:"raft"`
	RaftInterface     *raftInterface    `json:"raft_interface"`
	MissingPart       string            `json:"missing_part"`
}

func main() {
	var wanted request
	input, err := os.ReadFile("request.json")
	exitOn(err)
	exitOn(json.Unmarshal(input, &wanted))
	lab, err := load(wanted)
	exitOn(err)
	output, err := json.Marshal(lab.inspect())
	exitOn(err)
	exitOn(os.WriteFile("inspection.json", output, 0o644))
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// inspect runs all analyses. Edits at the same offset are applied in the order of these calls.
func (l *lab) inspect() inspection {
	roles := l.findRoles()
	result := inspection{
		Edits:             map[string][]edit{},
		Tests:             l.tests(),
		ForbiddenCode:     l.forbiddenCode(),
		TestHelpers:       l.submittedTestHelpers(),
		CgoPackages:       l.cgoPackages(),
		Variables:         l.environmentVariables(),
		ReusesTimers:      l.reusesTimers(),
		HasKeyValueClient: roles.hasKeyValueClient(),
		Raft:              roles.raftDetection(),
	}
	result.TestMainPackage, result.HasTestMain = l.renameTestMain()
	l.redirectCalls()
	if l.IsSeeded {
		roles.addHooks()
		l.instrumentLoops()
	}
	if l.ForScenarios {
		result.RaftInterface, result.MissingPart = roles.connectPlayer()
	}
	for _, source := range slices.Concat(l.files, l.invalidFiles) {
		if source.edits != nil {
			result.Edits[source.path] = source.edits
		}
		if !source.isBuilt {
			result.ExcludedFiles = append(result.ExcludedFiles, source.path)
		}
	}
	return result
}
