//go:build go1.25

package graderharness

import (
	"os"
	"path/filepath"
	"strings"
)

const (
	// seenTemp is the run's temporary folder, as our runtime shows it.
	seenTemp = "/tmp"
	// room is the length of that folder's path in a run with a seed, as in syscall_temp.go.
	room = 512
)

// seen returns a path in the run's temporary folder as the test knows it. A run with a seed knows
// no path of the machine, since whatever takes memory changes the run.
func (o order) seen(path string) string {
	if o.Seeded {
		return seenTemp + strings.TrimPrefix(path, os.TempDir())
	}
	return path
}

// tempVariables tell the test where its temporary files go. Unless the run's folder is mounted at
// /tmp, our runtime puts it in place of that in all paths.
func (o order) tempVariables() []string {
	temp, own := os.TempDir(), ""
	if tested.Seeded && temp != seenTemp {
		temp, own = seenTemp, temp
	}
	if o.Seeded {
		own += strings.Repeat("/", max(room-len(own), 0))
	}
	return []string{"HOME=" + temp, "TMPDIR=" + temp, "GRADER_TMP=" + own}
}

// resolveTemp names the run's temporary folder as the kernel does, without symbolic links.
func resolveTemp() {
	if resolved, err := filepath.EvalSymlinks(os.TempDir()); err == nil {
		must(os.Setenv("TMPDIR", resolved))
	}
}

// clearTemp removes what an attempt has left. What cannot be removed is the sandbox's.
func clearTemp() {
	entries, err := os.ReadDir(os.TempDir())
	must(err)
	for _, entry := range entries {
		_ = os.RemoveAll(filepath.Join(os.TempDir(), entry.Name()))
	}
}
