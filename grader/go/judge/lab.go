//go:build go1.25

package graderharness

import (
	"archive/zip"
	"encoding/json"
	"os"
	"path/filepath"
)

// A lab is what the judge has to know of a submission. It is an argument of its program.
type lab struct {
	// Folders are those of its packages by their import paths, seen from the lab's own; that of the
	// tested package is empty.
	Folders map[string]string `json:"folders"`
	// OwnFiles and CourseFiles are the sources of the submission and of the course, as the compiler
	// names them.
	OwnFiles    []string `json:"own_files"`
	CourseFiles []string `json:"course_files"`
	// SparesCourse tells whether no goroutine is interrupted by chance in the course's sources.
	SparesCourse bool `json:"spares_course"`
	// Functions are the names of the tests' functions, by the tests' ids.
	Functions map[string]string `json:"functions"`
	// Seconds are how long a test may take, on the clock in use, where nobody sets a limit.
	Seconds float64 `json:"seconds"`
	// Seeded tells whether its runtime has a clock of its own, and a run follows from its seed.
	Seeded bool `json:"seeded"`
	// Paces tells whether busy clients may be paused.
	Paces bool `json:"paces"`
	// Start is when a simulated clock begins, in seconds since 1970.
	Start int64 `json:"start"`
	// StartsPrograms tells whether its tests may start other processes.
	StartsPrograms bool `json:"starts_programs"`
	// RunsGo tells whether they may call `go`.
	RunsGo bool `json:"runs_go"`
	// ReusesTimers tells whether it may behave differently with the timers of before Go 1.23.
	ReusesTimers bool `json:"reuses_timers"`
	// Module is the import path of Top, the lab's own folder in the run's temporary one.
	Module string `json:"module"`
	Top    string `json:"top"`
	// Aliases are further places of folders, and these folders, in the run's temporary one.
	Aliases map[string]string `json:"aliases"`
	// Folder is the working folder of its tests, seen from the run's temporary one.
	Folder string `json:"folder"`
	// Data is a zip file with the files that each run gets, if there are any.
	Data string `json:"data"`
	// Links are its programs and plugins, by their places in the run's temporary folder.
	Links map[string]string `json:"links"`
	// Programs are the executables among them that were built with the tests' runtime.
	Programs []string `json:"programs"`
	// Unbuilt is the failure of all its tests, where there is no test binary.
	Unbuilt *failure `json:"unbuilt"`
	// Obstacle says why a correct submission may fail here, if it may.
	Obstacle string `json:"obstacle"`
	// Flags are options that the tests get.
	Flags []string `json:"flags"`
	// ForeignFlags are the names of those that the course's sources do not mention.
	ForeignFlags []string `json:"foreign_flags"`
	// KnowsLevel tells whether they have an option for the level of their log.
	KnowsLevel bool `json:"knows_level"`
}

// tested is the lab that is judged.
var tested lab

// excuse returns what becomes of a run's failure, which may be nil, in a lab with an obstacle.
func (l lab) excuse(failed *failure) *failure {
	if failed == nil || l.Obstacle == "" ||
		failed.Kind == "not-implemented" || failed.Kind == "needs-real-clock" {
		return failed
	}
	details := append([]string{"the test failed with: " + failed.Message}, failed.Details...)
	return &failure{
		Kind: "undetermined", Key: keyObstacle, Message: l.Obstacle, Location: failed.Location,
		Details: details,
	}
}

// labFolder returns the path of the lab's own folder in this run.
func labFolder() string {
	return filepath.Join(os.TempDir(), tested.Top)
}

// programFolder returns the path of the folder with a link to each executable of this run.
func programFolder() string {
	return filepath.Join(os.TempDir(), ".grader")
}

// linked returns the path of a link with this name there. Tests know executables only by these
// links, which are the same wherever the files lie.
func linked(executable, name string) string {
	link := filepath.Join(programFolder(), name)
	must(os.MkdirAll(programFolder(), 0o777))
	if err := os.Symlink(executable, link); !os.IsExist(err) {
		must(err)
	}
	return link
}

// A site is the place of one run.
type site struct {
	// program is the test binary, and link the path by which it knows itself.
	program, link string
	// folder is the working folder of the test, in the run's temporary folder.
	folder string
	// programs are the other executables that were built with the test binary's runtime.
	programs []string
}

// scenarioTest is the function that plays a scenario.
const scenarioTest = "TestGraderScenario"

// setUp sets tested to the lab with the requested test, and lays out its files.
func (asked *request) setUp(about string) site {
	must(json.Unmarshal([]byte(about), &tested))
	top := os.TempDir()
	if tested.Data != "" {
		data, err := zip.OpenReader(tested.Data)
		must(err)
		must(os.CopyFS(top, data))
		must(data.Close())
	}
	if asked.Scenario != "" {
		tested.Functions = map[string]string{asked.Test: scenarioTest}
		file := filepath.Join(top, "grader-scenario.json")
		must(os.WriteFile(file, []byte(asked.Scenario), 0o666))
	}
	folder := filepath.Join(top, tested.Folder)
	must(os.MkdirAll(folder, 0o777))
	// Our stand-ins come first, so that no program of the lab takes their names in PATH.
	if tested.RunsGo {
		linked(os.Args[0], "go")
	}
	if tested.Seeded && asked.Clock == simulated {
		linked(os.Args[0], "id")
	}
	linkPrograms(top)
	for alias, folder := range tested.Aliases {
		// The lab may have something else of that name.
		_ = os.Symlink(filepath.Base(folder), filepath.Join(top, alias))
	}
	at := site{program: asked.Node.Path, folder: folder, programs: tested.Programs}
	at.link = linked(at.program, filepath.Base(at.program))
	return at
}
