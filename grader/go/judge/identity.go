//go:build go1.25

package graderharness

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
)

const (
	// user is the name of whoever runs a test, on every machine.
	user = "student"
	// userID is the id of that user and of their group in a run with a seed, as in os_machine.go.
	userID = "60706"
)

// actAsID answers as the command `id` would for that user. Scripts ask it for the name of a socket
// that a program has made with os.Getuid. Other questions go to the machine's command.
func actAsID() {
	switch strings.Join(os.Args[1:], " ") {
	case "-u", "-g", "--user", "--group", "-ru", "-ur", "-r -u", "-u -r":
		fmt.Println(userID)
	case "-un", "-nu", "-u -n", "-n -u":
		fmt.Println(user)
	default:
		_, others, _ := strings.Cut(os.Getenv("PATH"), ".grader:")
		must(os.Setenv("PATH", cmp.Or(others, "/usr/bin:/bin")))
		real, err := exec.LookPath("id")
		must(err)
		must(syscall.Exec(real, os.Args, os.Environ()))
	}
	os.Exit(0)
}
