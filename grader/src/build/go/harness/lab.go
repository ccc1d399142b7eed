//go:build go1.25

package graderharness

import (
	"archive/zip"
	"encoding/json"
	"os"
)

// A lab is what the judge has to know of a submission. It is an argument of its program.
type lab struct {
	// Folders are those of its packages by their import paths, seen from the lab's own; that of the
	// tested package is empty.
	Folders map[string]string `json:"folders"`
	// Functions are the names of the tests' functions, by the tests' ids.
	Functions map[string]string `json:"functions"`
	// Seconds are how long a test may take, on the clock in use, where nobody sets a limit.
	Seconds float64 `json:"seconds"`
	// Seeded tells whether its runtime has a clock of its own, and a run follows from its seed.
	Seeded bool `json:"seeded"`
	// StartsPrograms tells whether its tests may start other processes.
	StartsPrograms bool `json:"starts_programs"`
	// HasData tells whether files for the tests are at the end of its program, as a zip file.
	HasData bool `json:"has_data"`
	// Flags are options that the tests get.
	Flags []string `json:"flags"`
	// KnowsLevel tells whether they have an option for the level of their log.
	KnowsLevel bool `json:"knows_level"`
}

// tested is the lab that is judged.
var tested lab

// A site is the place of one run.
type site struct {
	// program is the test binary.
	program string
	// folder is the working folder of the test, in the run's temporary folder.
	folder string
	// programs are the other executables that were built with the test binary's runtime.
	programs []string
}

// setUp sets tested to the lab with the requested test, and lays out its files.
func (asked *request) setUp(about string) site {
	must(json.Unmarshal([]byte(about), &tested))
	if tested.HasData {
		data, err := zip.OpenReader(asked.Node.Path)
		must(err)
		must(os.CopyFS(os.TempDir(), data))
		must(data.Close())
	}
	return site{program: asked.Node.Path, folder: os.TempDir()}
}
