//go:build faketime

// A run's own /tmp, where the machine cannot mount one.

package syscall

import "internal/stringslite"

// shared are folders that all programs of a machine write to. The sandbox lets nobody in, and runs
// at the same time would find each other's files.
var shared = [...]string{"/var/tmp", "/tmp"}

// tempVariable names the folder that stands for them, if one must.
const tempVariable = "GRADER_TMP"

var own, _ = Getenv(tempVariable)

// ownTemp returns path, or, if it is in a shared folder, the same in the run's own. That may lie in
// a shared one itself.
func ownTemp(path string) string {
	if folder := sharedAt(path); folder != "" {
		return own + path[len(folder):]
	}
	return path
}

// sharedAt returns the shared folder with which text begins, if it is to be replaced.
func sharedAt(text string) string {
	if own == "" || stringslite.HasPrefix(text, own) {
		return ""
	}
	for _, folder := range shared {
		rest, ok := stringslite.CutPrefix(text, folder)
		if ok && (rest == "" || rest[0] == '/' || isBetweenWords(rest[0])) {
			return folder
		}
	}
	return ""
}

func isBetweenWords(letter byte) bool {
	return stringslite.IndexByte(" \t\n\"'=:;,<>()|&", letter) >= 0
}

// withOwnTemp returns arguments or variables for another program, with each path in them as ownTemp
// has it. A tool makes its system calls itself.
func withOwnTemp(texts []string) []string {
	changed := make([]string, len(texts))
	for i, text := range texts {
		for at := len(text) - 1; at >= 0 && own != ""; at-- {
			if text[at] == '/' && (at == 0 || isBetweenWords(text[at-1])) {
				text = text[:at] + ownTemp(text[at:])
			}
		}
		changed[i] = text
	}
	return changed
}
