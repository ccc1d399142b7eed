//go:build faketime

// The system calls about processes, as a run sees them. On the simulated clock the runtime answers.

package syscall

func runtime_ownIDs() (id, parent int)
func runtime_adopt(pid int, file [2]uint64, readsPipe bool) int
func runtime_isProgram(file [2]uint64) bool
func runtime_reap(id int, mayWait bool) (pid, found int)
func runtime_sendSignal(id int, signal uint32) bool
func runtime_noteBlocking()
func runtime_noteSocket()

// roomyPipe is the most bytes that Linux lets anybody's pipe hold.
const roomyPipe = 1 << 20

func isSimulated() bool {
	id, _ := runtime_ownIDs()
	return id != 0
}

// A program that waits in the kernel for a pipe of another would keep the turn for ever. The pipe
// of the judge, which the variable names, stays as it is.
func init() {
	log, _ := Getenv(logVariable)
	for file := range 3 {
		if isSimulated() && isPipe(uintptr(file)) && nameOfPipe(file) != log && log != "" {
			SetNonblock(file, true)
		}
	}
	if logPipe = log; log == "" && isSimulated() {
		logPipe = nameOfPipe(2)
	}
}

const logVariable = "GRADER_LOG_PIPE"

var logPipe string

// nameOfPipe returns its inode, in as many letters for each.
func nameOfPipe(file int) string {
	var about Stat_t
	Fstat(file, &about)
	var name [16]byte
	for i := range name {
		name[i] = 'a' + byte(about.Ino>>(4*i)&15)
	}
	return string(name[:])
}

func isPipe(file uintptr) bool {
	var about Stat_t
	return Fstat(int(file), &about) == nil && about.Mode&S_IFMT == S_IFIFO
}

// noteBlocking takes in that a file is made blocking.
func noteBlocking(file int) {
	var about Stat_t
	if isSimulated() && Fstat(file, &about) == nil && about.Mode&S_IFMT == S_IFSOCK {
		runtime_noteBlocking()
	}
}

func forkExec(program string, arguments []string, attr *ProcAttr) (pid int, err error) {
	var how ProcAttr
	if attr != nil {
		how = *attr
	}
	if how.Sys != nil {
		// All processes of a run end with its group, so the sandbox lets none leave that.
		sys := *how.Sys
		sys.Setpgid, sys.Setsid, how.Sys = false, false, &sys
	}
	how.Env = how.Env[:len(how.Env):len(how.Env)]
	how.Env = append(how.Env, tempVariable+"="+filledOwn, logVariable+"="+logPipe)
	if !isSimulated() {
		return realForkExec(forTool, program, arguments, &how)
	}
	// Nobody reads or writes while a tool runs.
	for _, file := range how.Files {
		fcntl(int(file), F_SETPIPE_SZ, roomyPipe)
	}
	path, about := program, Stat_t{}
	if how.Dir != "" && path != "" && path[0] != '/' {
		path = how.Dir + "/" + path
	}
	Stat(path, &about)
	readsPipe := len(how.Files) > 0 && isPipe(how.Files[0])
	file, convert := [2]uint64{uint64(about.Dev), about.Ino}, forTool
	if runtime_isProgram(file) {
		convert = SlicePtrFromStrings
	}
	if pid, err = realForkExec(convert, program, arguments, &how); err != nil {
		return 0, err
	}
	return runtime_adopt(pid, file, readsPipe), nil
}

func Wait4(id int, status *WaitStatus, options int, usage *Rusage) (int, error) {
	// Small ids are real: realForkExec waits for a child that could not be started.
	if !isSimulated() || id > 0 && id <= 1<<22 {
		return realWait4(id, status, options, usage)
	}
	pid, found := runtime_reap(id, options&WNOHANG == 0)
	if found < 0 {
		return -1, ECHILD
	}
	var err error
	if found > 0 {
		_, err = realWait4(pid, status, 0, usage)
	}
	return found, err
}

// Kill takes a group for its leader, since forkExec makes no groups.
func Kill(id int, signal Signal) error {
	if id < -1 {
		id = -id
	}
	if !isSimulated() {
		return realKill(id, signal)
	}
	if !runtime_sendSignal(id, uint32(signal)) {
		return ESRCH
	}
	return nil
}

func Getpid() int {
	if id, _ := runtime_ownIDs(); id != 0 {
		return id
	}
	return realGetpid()
}

func Getppid() int {
	if id, parent := runtime_ownIDs(); id != 0 {
		return parent
	}
	return realGetppid()
}
