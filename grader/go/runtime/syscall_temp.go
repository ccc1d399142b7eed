//go:build faketime

// A run's own /tmp, where the machine cannot mount one.
//
// The size of each allocation decides when turns end. So a run with a seed holds no path of the
// machine, and this file allocates the same whatever that path is, and also where /tmp is mounted.

package syscall

import (
	"internal/stringslite"
	"unsafe"
)

// shared are folders that all programs of a machine write to. The sandbox lets nobody in, and runs
// at the same time would find each other's files.
var shared = [...]string{"/var/tmp", temp}

const (
	temp = "/tmp"
	// tempVariable names the folder that stands for them, if one must. In a run with a seed, the
	// judge's temp.go fills it up with slashes to room bytes.
	tempVariable = "GRADER_TMP"
	room         = 512
	// programs is the folder in which the judge links each of the lab's executables by its name.
	programs = temp + "/.grader/"

	// shortcut leads to the run's folder through the descriptor shortcutFile.
	shortcut     = "/proc/self/fd/1020"
	shortcutFile = 1020
)

var (
	filledOwn, _ = Getenv(tempVariable)
	own          = withoutSlashes(filledOwn)
	// ownForSockets is short, since the path of a socket has at most 107 bytes.
	ownForSockets = shortened(own)
)

func withoutSlashes(path string) string {
	for stringslite.HasSuffix(path, "/") {
		path = path[:len(path)-1]
	}
	return path
}

// shortened returns the shortcut to folder, if that is shorter and /proc has it.
func shortened(folder string) string {
	const onlyPath = 0x200000 // O_PATH
	var path [PathMax]byte
	if len(folder) <= len(shortcut) || copy(path[:], folder) == len(path) {
		return folder
	}
	file, _, err := RawSyscall(SYS_OPENAT, 0, uintptr(unsafe.Pointer(&path)), onlyPath)
	if err != 0 {
		return folder
	}
	RawSyscall(SYS_DUP3, file, shortcutFile, O_CLOEXEC)
	RawSyscall(SYS_CLOSE, file, 0, 0)
	copy(path[:], shortcut+"/.\x00")
	if _, _, err := RawSyscall(SYS_FACCESSAT, 0, uintptr(unsafe.Pointer(&path)), 0); err != 0 {
		return folder
	}
	return shortcut
}

// moved returns text with folder in place of a shared one at its start, or with inWords, at the
// start of each word. A path that is in the run's folder stays, which may lie in a shared one.
func moved(text, folder string, inWords bool) string {
	sharedAt := func(at int) string {
		if text[at] != '/' || at > 0 && !(inWords && isBetweenWords(text[at-1])) {
			return ""
		}
		return sharedStart(text[at:])
	}
	count := 0
	for at := range len(text) {
		if sharedAt(at) != "" {
			count++
		}
	}
	if count == 0 {
		return text
	}
	changed := make([]byte, 0, len(text)+count*room)
	for at := 0; at < len(text); {
		if found := sharedAt(at); found != "" && !stringslite.HasPrefix(text[at:], own) {
			changed, at = append(changed, folder...), at+len(found)
		} else {
			changed, at = append(changed, text[at]), at+1
		}
	}
	return unsafe.String(&changed[0], len(changed))
}

// sharedStart returns the shared folder with which text begins, if any.
func sharedStart(text string) string {
	for _, folder := range shared {
		rest, ok := stringslite.CutPrefix(text, folder)
		if ok && (rest == "" || rest[0] == '/' || isBetweenWords(rest[0])) {
			return folder
		}
	}
	return ""
}

func isBetweenWords(letter byte) bool {
	return stringslite.IndexByte("\x00 \t\n\"'=:;,<>()|&", letter) >= 0
}

// forKernel returns a path that ends with a zero byte as the machine knows it.
func forKernel(path []byte) *byte {
	return unsafe.StringData(moved(unsafe.String(&path[0], len(path)), own, false))
}

// forTool is SlicePtrFromStrings for the arguments or the variables of a program that makes its
// system calls itself.
func forTool(texts []string) ([]*byte, error) {
	all, err := SlicePtrFromStrings(texts)
	for i := 0; err == nil && i < len(texts); i++ {
		if !stringslite.HasPrefix(texts[i], tempVariable+"=") {
			all[i] = unsafe.StringData(moved(unsafe.String(all[i], len(texts[i])+1), own, true))
		}
	}
	return all, err
}

// fromKernel returns a path of the machine as a run with a seed knows it. It overwrites path.
func fromKernel(path []byte) []byte {
	text := unsafe.String(unsafe.SliceData(path), len(path))
	for _, folder := range [...]string{own, ownForSockets, shared[0]} {
		rest, ok := stringslite.CutPrefix(text, folder)
		if isSimulated() && ok && folder != "" && (rest == "" || rest[0] == '/') {
			path = path[len(folder)-len(temp):]
			copy(path, temp)
			break
		}
	}
	return path
}

// Readlink names the running executable by its link in programs.
func Readlink(path string, buf []byte) (int, error) {
	var whole [PathMax]byte
	length, err := realReadlink(path, whole[:])
	if err != nil {
		return length, err
	}
	target := fromKernel(whole[:length])
	if path == "/proc/self/exe" {
		name := len(target)
		for name > 0 && target[name-1] != '/' {
			name--
		}
		if link := programs + string(target[name:]); Stat(link, new(Stat_t)) == nil {
			return copy(buf, link), nil
		}
	}
	return copy(buf, target), nil
}

// Lstat takes the links in programs for files, so that nobody follows them out of the run.
func Lstat(path string, about *Stat_t) error {
	inside := stringslite.TrimPrefix(stringslite.TrimPrefix(path, own), temp)
	if stringslite.HasPrefix(inside, programs[len(temp):]) {
		return Stat(path, about)
	}
	return realLstat(path, about)
}
