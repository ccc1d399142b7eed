//go:build go1.25

package graderharness

import (
	"os"
	"path/filepath"
	"strings"
)

// tempVariables tell the test where its temporary files go; the first is TMPDIR. Unless the run's
// folder is mounted at /tmp, our runtime puts it in place of that in all paths.
func tempVariables(at site) []string {
	own := os.TempDir()
	if !tested.Seeded || own == "/tmp" {
		return []string{"TMPDIR=" + own}
	}
	// A test that starts its own binary again must find it there, too.
	if below, ok := strings.CutPrefix(at.program, "/tmp/"); ok && tested.StartsPrograms {
		top, _, _ := strings.Cut(below, "/")
		_ = os.Symlink("/tmp/"+top, filepath.Join(own, top))
	}
	return []string{"TMPDIR=/tmp", "GRADER_TMP=" + own}
}

// clearTemp removes what an attempt has left. What cannot be removed is the sandbox's.
func clearTemp() {
	entries, err := os.ReadDir(os.TempDir())
	must(err)
	for _, entry := range entries {
		_ = os.RemoveAll(filepath.Join(os.TempDir(), entry.Name()))
	}
}
