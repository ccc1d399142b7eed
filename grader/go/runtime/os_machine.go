//go:build faketime

// The machine as a run with a seed sees it: the same user, the same host, and the same order of a
// folder's entries everywhere.

package os

import (
	"internal/byteorder"
	"internal/goarch"
	"internal/stringslite"
	"slices"
	"syscall"
	"unsafe"
)

//go:linkname runtime_isSeeded
func runtime_isSeeded() bool

// seenID returns the id of a user or a group that the run sees. Labs name their sockets after it.
func seenID(real int) int {
	if runtime_isSeeded() {
		// It has no entry in /etc/passwd. The judge's identity.go tells it to scripts.
		return 60706
	}
	return real
}

// readEntries is ReadDirent, but with a seed it reads all entries at once, and sorts them. Each
// file system has an order of its own. The buffer is replaced if it is too small.
func (f *File) readEntries(buffer *[]byte) (int, error) {
	if !runtime_isSeeded() {
		return f.pfd.ReadDirent(*buffer)
	}
	all, count, err := f.entries(*buffer, func(string) bool { return true })
	if err != nil || count == 0 {
		return 0, err
	}
	each := make([][]byte, 0, count)
	for rest := all; len(rest) > 0; rest = rest[len(firstEntry(rest)):] {
		each = append(each, firstEntry(rest))
	}
	slices.SortFunc(each, func(one, other []byte) int {
		return slices.Compare(one[nameAt:], other[nameAt:])
	})
	if len(*buffer) < len(all) {
		*buffer = make([]byte, len(all))
	}
	length := 0
	for _, entry := range each {
		length += copy((*buffer)[length:], entry)
	}
	return length, nil
}

// GraderNames returns the names in a folder that are wanted, sorted. The others cost nothing, so
// they do not change the run. Whoever says which are wanted must not allocate or keep a name.
func GraderNames(folder *File, isWanted func(name string) bool) []string {
	all, count, _ := folder.entries(make([]byte, blockSize), isWanted)
	each := make([]string, 0, count)
	for ; len(all) > 0; all = all[len(firstEntry(all)):] {
		each = append(each, nameOf(all))
	}
	slices.Sort(each)
	return each
}

// entries returns the wanted ones of those that are left. Their order decides no allocation.
func (f *File) entries(block []byte, isWanted func(string) bool) (all []byte, count int, _ error) {
	isTemp := stringslite.HasPrefix(stringslite.TrimPrefix(f.name, "/var"), "/tmp")
	for {
		length, err := f.pfd.ReadDirent(block)
		if err != nil || length <= 0 {
			return all, count, err
		}
		for rest := block[:length]; len(rest) > 0; rest = rest[len(firstEntry(rest)):] {
			entry, name := firstEntry(rest), nameOf(rest)
			if name == "." || name == ".." || isTemp && f.isMount(entry) || !isWanted(name) {
				continue
			}
			if len(all)+len(entry) > cap(all) {
				all = append(make([]byte, 0, max(2*cap(all), 1<<10)), all...)
			}
			all, count = append(all, entry...), count+1
		}
	}
}

// The places of the fields in an entry.
const (
	lengthAt = unsafe.Offsetof(syscall.Dirent{}.Reclen)
	kindAt   = unsafe.Offsetof(syscall.Dirent{}.Type)
	nameAt   = unsafe.Offsetof(syscall.Dirent{}.Name)
)

func firstEntry(entries []byte) []byte {
	return entries[:byteorder.LEUint16(entries[lengthAt:])]
}

func nameOf(entry []byte) string {
	return unsafe.String(&entry[nameAt], slices.Index(entry[nameAt:], 0))
}

// isMount tells whether an entry of f is a folder on another device. The sandbox mounts such ones
// in a run's /tmp, as the way to programs that lie in the machine's.
func (f *File) isMount(entry []byte) bool {
	const statAt = 262*goarch.IsAmd64 + 79*goarch.IsArm64
	device := func(name *byte) uint64 {
		var about syscall.Stat_t
		syscall.RawSyscall6(statAt, uintptr(f.pfd.Sysfd), uintptr(unsafe.Pointer(name)),
			uintptr(unsafe.Pointer(&about)), 0, 0, 0)
		return about.Dev
	}
	return entry[kindAt] == syscall.DT_DIR &&
		device(&entry[nameAt]) != device(unsafe.StringData(".\x00"))
}
