//go:build go1.25

package shell

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// A job is a command in the background.
type job struct {
	id     string
	status int
	ended  chan struct{}
	// started is closed when a process or `sleep` takes the signals, which is all the job does.
	started chan struct{}
	signals chan syscall.Signal
	// isTimed tells whether that runs under `timeout`.
	isTimed atomic.Bool
}

func (j *job) hasEnded() bool {
	select {
	case <-j.ended:
		return true
	default:
		return false
	}
}

// firstID is above all process ids of Linux, so that no tool takes a job for a real process.
const firstID = 5_000_000

// Exit statuses of bash and `timeout`.
const (
	timedOut  = 124
	notFound  = 127
	signalled = 128
)

func (sh *shell) background(n node) {
	j := &job{
		id:      strconv.Itoa(firstID + int(sh.ids.Add(1))),
		ended:   make(chan struct{}),
		started: make(chan struct{}),
		signals: make(chan syscall.Signal),
	}
	sub, wake := sh.fork(), sh.jobEnded
	if n.Kind == "Command" || n.Kind == "Redirected" && n.Parts[0].Kind == "Command" {
		sub.own = j
	}
	sh.jobs, sh.variables["!"], sh.status = append(sh.jobs, j), j.id, 0
	sh.allJobs.Store(j.id, j)
	go func() {
		j.status = sub.finish(n)
		close(j.ended)
		select {
		case wake <- struct{}{}:
		default:
		}
	}()
}

func (sh *shell) job(id string) *job {
	found, isKnown := sh.allJobs.Load(id)
	if !isKnown {
		sh.unknown(strconv.Quote(id) + " as the process ID of a background job")
	}
	return found.(*job)
}

func (sh *shell) wait(ids []string) (status int) {
	if slices.Equal(ids, []string{"-n"}) {
		for len(sh.jobs) > 0 {
			if at := slices.IndexFunc(sh.jobs, (*job).hasEnded); at >= 0 {
				return sh.wait([]string{sh.jobs[at].id})
			}
			<-sh.jobEnded
		}
		return notFound
	}
	for len(ids) == 0 && len(sh.jobs) > 0 {
		sh.wait([]string{sh.jobs[0].id})
	}
	for _, id := range ids {
		j := sh.job(id)
		if !slices.Contains(sh.jobs, j) && !j.hasEnded() {
			return sh.complain(notFound, "wait: pid "+id+" is not a child of this shell")
		}
		<-j.ended
		status = j.status
		sh.jobs = slices.DeleteFunc(sh.jobs, func(other *job) bool { return other == j })
	}
	return status
}

func (sh *shell) signal(name string) syscall.Signal {
	switch strings.TrimPrefix(name, "SIG") {
	case "0":
		return 0
	case "9", "KILL":
		return syscall.SIGKILL
	case "15", "TERM":
	default:
		sh.unknown("the signal " + name)
	}
	return syscall.SIGTERM
}

func (sh *shell) kill(ids []string) (status int) {
	signal := syscall.SIGTERM
	if name, isOption := strings.CutPrefix(ids[0], "-"); isOption {
		signal, ids = sh.signal(name), ids[1:]
	}
	for _, id := range ids {
		j := sh.job(id)
		if j.hasEnded() {
			status = sh.complain(1, "kill: ("+id+") - No such process")
			continue
		} else if signal == 0 {
			continue
		}
		// Bash leaves the children of a subshell or of a killed `timeout` running.
		select {
		case <-j.ended:
			continue
		case <-j.started:
		case <-time.After(time.Second):
			sh.unknown("`kill` on a subshell")
		}
		if signal == syscall.SIGKILL && j.isTimed.Load() {
			sh.unknown("`kill -9` on a `timeout` command")
		}
		select {
		case <-j.ended:
		case j.signals <- signal:
		}
	}
	return status
}

// A deadline is what `timeout` imposes: a signal after some time, and SIGKILL after the grace.
type deadline struct {
	after, grace time.Duration
	signal       syscall.Signal
}

func (sh *shell) duration(text string) time.Duration {
	if !strings.ContainsAny(text, "smh") {
		text += "s"
	}
	duration, err := time.ParseDuration(text)
	if err != nil || duration < 0 {
		sh.unknown(strconv.Quote(text) + " as a duration")
	}
	return duration
}

func (sh *shell) timeout(words []string) int {
	limit := deadline{signal: syscall.SIGTERM}
	for ; len(words) > 1 && (words[0] == "-k" || words[0] == "-s"); words = words[2:] {
		if words[0] == "-k" {
			limit.grace = sh.duration(words[1])
		} else {
			limit.signal = sh.signal(words[1])
		}
	}
	if len(words) < 2 {
		sh.unknown("`timeout` without a command")
	}
	limit.after = sh.duration(words[0])
	return sh.program(words[1:], limit)
}

// after is time.After, except that zero is never, as for `timeout`.
func after(duration time.Duration) <-chan time.Time {
	if duration == 0 {
		return nil
	}
	return time.After(duration)
}

// program runs a program to its end, and returns its exit status.
func (sh *shell) program(words []string, limit deadline) int {
	ended := make(chan int, 2)
	send, err := sh.start(words, ended)
	if errors.Is(err, exec.ErrNotFound) || errors.Is(err, os.ErrNotExist) {
		return sh.complain(notFound, words[0]+": command not found")
	} else if err != nil {
		sh.giveUp(fmt.Sprintf("%s:%d could not start a program: %v", sh.script, sh.line, err))
	}
	var signals chan syscall.Signal
	if sh.own != nil {
		signals = sh.own.signals
		sh.own.isTimed.Store(limit.after > 0)
		close(sh.own.started)
	}
	late, isLate := after(limit.after), false
	for {
		select {
		case status := <-ended:
			if isLate && status != signalled+int(syscall.SIGKILL) {
				return timedOut
			}
			return status
		case signal := <-signals:
			send(signal)
		case <-late:
			if !isLate {
				text := fmt.Sprintf("`timeout` ended %s after %v", words[0], limit.after)
				sh.note(statement{"event", sh.line, text})
			}
			send(limit.signal)
			late, isLate = after(limit.grace), true
			limit = deadline{signal: syscall.SIGKILL}
		}
	}
}

// start starts a program, whose exit status goes to ended, and returns how to send it a signal.
func (sh *shell) start(words []string, ended chan<- int) (func(syscall.Signal), error) {
	if words[0] == "sleep" && len(words) == 2 {
		timer := time.AfterFunc(sh.duration(words[1]), func() { ended <- 0 })
		return func(signal syscall.Signal) {
			if timer.Stop() {
				ended <- signalled + int(signal)
			}
		}, nil
	}
	command := exec.Command(words[0], words[1:]...)
	command.Dir, command.Env = sh.folder, os.Environ()
	for _, name := range sh.exported {
		command.Env = append(command.Env, name+"="+sh.variable(name))
	}
	command.Stdin, command.Stdout, command.Stderr = sh.streams[0], sh.streams[1], sh.streams[2]
	if err := command.Start(); err != nil {
		return nil, err
	}
	go func() {
		_ = command.Wait()
		ended <- exitStatus(command.ProcessState)
	}()
	return func(signal syscall.Signal) { _ = command.Process.Signal(signal) }, nil
}

// exitStatus is `$?` after a process.
func exitStatus(state *os.ProcessState) int {
	if status := state.Sys().(syscall.WaitStatus); status.Signaled() {
		return signalled + int(status.Signal())
	}
	return state.ExitCode()
}
