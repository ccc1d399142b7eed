//go:build go1.25

package shell

import (
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
)

// prelude comes before the script, on its first line, so that line numbers stay.
//
// Statements go to a socket, which the script's programs inherit but cannot read back, and begin
// with a secret. The sandbox refuses a new process group, without which plain `timeout` signals the
// whole run; in a subshell, its function passes on the signal of `kill $!`.
var prelude = strings.Join([]string{
	marker + `() { if [[ $1 = build ]]; then LINKS return 0; fi;`,
	`printf 'SECRET %s %s %s\0' "$1" "$2" "${*:4}" >&SOCKET || builtin exit 1; "${@:3}"; };`,
	`exit() { local status=$?; ` + marker + ` exit "${BASH_LINENO[0]}" :;`,
	`builtin exit "${1-$status}"; };`,
	`go() { [[ $1 = clean ]] || command go "$@"; };`,
	`timeout() { if [[ $BASHPID = "$$" ]]; then command timeout --foreground "$@"; return; fi;`,
	`command timeout --foreground "$@" <&0 & trap "kill $!; builtin exit 143" TERM;`,
	`local status=0; wait $! || status=$?; trap - TERM; return $status; };`,
}, " ")

// socket is the descriptor of that socket, above those that scripts use.
const socket = 63

// shared finds the folders that all programs of a machine write to.
var shared = regexp.MustCompile(`([\s="'<>(-])(/var)?/tmp([\s/"';)]|$)`)

// bash returns the script's exit status, and the line at which it ended.
func (r *run) bash(text string) (status, line int) {
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	must(err)
	ours, theirs := os.NewFile(uintptr(ends[0]), "ours"), os.NewFile(uintptr(ends[1]), "theirs")
	if own := os.Getenv("GRADER_TMP"); own != "" {
		text = shared.ReplaceAllString(text, "${1}"+strings.ReplaceAll(own, "$", "$$")+"${3}")
	}
	secret, links := rand.Text(), ""
	for _, one := range r.programs {
		links += fmt.Sprintf("[[ $2 != %d ]] || { mkdir -p %s; ln -sf %s %s; }; ",
			one.line, quoted(filepath.Dir(one.place)), quoted(one.built), quoted(one.place))
	}
	blanks := strings.NewReplacer("SECRET", secret, "SOCKET", strconv.Itoa(socket), "LINKS", links)
	begin := blanks.Replace(prelude)
	command := exec.Command("bash", "-s")
	command.Args[0] = r.name()
	// In braces, bash reads all of the text before it starts a program.
	command.Stdin = strings.NewReader(begin + " { " + text + "\n} </dev/null; builtin exit\n")
	command.Stdout, command.Stderr = os.Stdout, os.Stderr
	command.ExtraFiles = append(make([]*os.File, socket-3), theirs)
	must(command.Start())
	read := make(chan []byte)
	go func() {
		all, _ := io.ReadAll(ours)
		read <- all
	}()
	_ = command.Wait()
	// Programs in the background may still have the socket.
	must(syscall.Shutdown(int(theirs.Fd()), syscall.SHUT_WR))
	for _, record := range strings.Split(string(<-read), secret+" ")[1:] {
		record, _, _ = strings.Cut(record, "\x00")
		kind, record, _ := strings.Cut(record, " ")
		number, said, _ := strings.Cut(record, " ")
		line, _ = strconv.Atoi(number)
		r.note(statement{kind, line, said})
	}
	return exitStatus(command.ProcessState), line
}

func quoted(word string) string {
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}
