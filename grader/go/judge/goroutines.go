//go:build go1.25

package graderharness

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A goroutine is one of those that the runtime lists when a process dies.
type goroutine struct {
	// id is unique only within the process.
	id string
	// process counts the started programs from 1. It is 0 for the test's own process.
	process int
	// command is the command line of such a program.
	command string
	// state says what it was doing: running, or what it waited for.
	state string
	// durable tells whether a virtual clock may go on while it waits.
	durable bool
	// frames are its calls in the submission and its tests, the innermost first.
	frames []frame
	lock   lockWait
}

// processHeading begins the line that the seeded runtime prints before a program's goroutines.
const processHeading = "goroutines of process "

// String says where it is and what it does there. The place is in the student's code if possible,
// because the innermost call is often in the course's RPC library.
func (one goroutine) String() string {
	call := one.frames[max(slices.IndexFunc(one.frames, isStudentFrame), 0)]
	return call.function + " at " + call.place + " (" + one.state + ")"
}

// isOutside tells whether it is in the test's process, and waits for a file, a socket or another
// process. Other processes do not count, because a server always waits for its next request.
func (one goroutine) isOutside() bool {
	return one.state == "IO wait" && one.process == 0
}

// lockRank is 1 if it waits for a lock, and 0 otherwise.
func (one goroutine) lockRank() int {
	if strings.HasPrefix(one.state, "sync.") && strings.HasSuffix(one.state, "Lock") {
		return 1
	}
	return 0
}

// studentRank is 1 if any of its calls is in the student's code, and 0 otherwise.
func (one goroutine) studentRank() int {
	if slices.ContainsFunc(one.frames, isStudentFrame) {
		return 1
	}
	return 0
}

// A frame is a call.
type frame struct {
	// function without its arguments: raft.(*Raft).tick
	function string
	// place is relative to the package: raft.go:88
	place string
	// isStudents tells whether the place is in the student's code.
	isStudents bool
}

func isStudentFrame(call frame) bool {
	return call.isStudents
}

var (
	header = regexp.MustCompile(`^goroutine \d+ .*?\[([^\]]*)\]:$`)
	access = regexp.MustCompile(`^(?:Previous )?(\w+(?: \w+)?) at 0x\w+ by .*:$`)
	place  = regexp.MustCompile(`^\s+(\S+\.go):(\d+)`)
)

// creator is how the line about whoever started a goroutine begins, which is no call of its own.
const creator = "created by "

// goroutines reads them from the lines of a crash, or of a data race. Those without a call in the
// submission are left out.
func goroutines(lines []string) []goroutine {
	all := []goroutine{}
	function, process, command := "", 0, ""
	isTesters := regexp.MustCompile(testersFile).MatchString
	for _, line := range lines {
		if heading, ok := strings.CutPrefix(line, processHeading); ok {
			heading, command, _ = strings.Cut(heading, ": ")
			process, _ = strconv.Atoi(heading)
		} else if found := access.FindStringSubmatch(line); found != nil {
			all = append(all, goroutine{state: strings.ToLower(found[1])})
		} else if found := header.FindStringSubmatch(line); found != nil {
			state, _, _ := strings.Cut(found[1], ",")
			state, durable := strings.CutSuffix(state, " (durable)")
			id, lock := strings.Fields(line)[1], readLockWait(found[1])
			all = append(all, goroutine{id, process, command, state, durable, nil, lock})
		} else if found := place.FindStringSubmatch(line); found != nil && len(all) > 0 {
			file, ok := ofSubmission(found[1])
			if ok && !strings.HasPrefix(function, creator) {
				last := &all[len(all)-1]
				// The staged copy of a program has its main function under another name.
				name := strings.Replace(short(function), ".graderOwnMain", ".main", 1)
				isStudents := !isTesters(found[1]) && !slices.ContainsFunc(tested.CourseFiles,
					func(course string) bool { return strings.HasSuffix(found[1], course) })
				last.frames = append(last.frames, frame{name, file + ":" + found[2], isStudents})
			}
		} else {
			function = strings.TrimSpace(line)
		}
	}
	kept := all[:0]
	for _, one := range all {
		if len(one.frames) > 0 {
			kept = append(kept, one)
		}
	}
	return kept
}

// ofSubmission returns the path of a file relative to the tested package, or else to the lab, if
// the file belongs to the submission or its tests. The compiler has left away where they are.
func ofSubmission(file string) (string, bool) {
	folder, ok := tested.Folders[path.Dir(file)]
	name := path.Base(file)
	return path.Join(folder, name), ok && name != entry && name != "grader_player_test.go"
}

// short returns the function of a line such as lab/raft.(*Raft).tick(0xc000132000).
func short(line string) string {
	if arguments := strings.LastIndex(line, "("); arguments > 0 && strings.HasSuffix(line, ")") {
		line = line[:arguments]
	}
	// The compiler writes a dot in the name of a package so.
	return strings.ReplaceAll(line[strings.LastIndex(line, "/")+1:], "%2e", ".")
}
