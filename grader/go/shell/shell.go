//go:build go1.25

package shell

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
)

// A node is a part of a script's syntax tree. The kinds are explained in the parser, syntax.rs.
type node struct {
	Kind  string
	Line  int
	Text  string
	Parts []node
}

// A shell is the state of bash or of one of its subshells, which one goroutine runs.
type shell struct {
	*run
	folder    string
	variables map[string]string
	exported  []string
	functions map[string]node
	arguments []string
	// locals are the values that `local` has hidden in the innermost function; nil outside of one.
	locals  map[string]string
	streams [3]*os.File
	status  int
	line    int
	loops   int
	jobs    []*job
	// jobEnded wakes `wait -n`.
	jobEnded chan struct{}
	// own is the job that this shell is, if `kill` can reach its command.
	own *job
}

// A jump is the panic with which `exit`, `return`, `break` and `continue` unwind.
type jump string

// catch runs body, and tells whether it ended with the jump `to`.
func catch(to jump, body func()) (caught bool) {
	defer func() {
		left := recover()
		if caught = left == to; !caught && left != nil {
			panic(left)
		}
	}()
	body()
	return false
}

// unknown gives the run to bash, since a guess could change the verdict. It does not return.
func (sh *shell) unknown(what string) {
	sh.giveUp(fmt.Sprintf("%s:%d uses %s, which the simulated shell does not support",
		sh.script, sh.line, what))
}

// complain prints an error as bash does, and returns status.
func (sh *shell) complain(status int, why any) int {
	fmt.Fprintf(sh.streams[2], "%s: line %d: %v\n", sh.script, sh.line, why)
	return status
}

// path returns the name by which this process finds a file of the shell's.
func (sh *shell) path(name string) string {
	if name == "" || strings.HasPrefix(name, "/") {
		return name
	}
	return sh.folder + "/" + name
}

// fork returns a subshell.
func (sh *shell) fork() *shell {
	sub := *sh
	sub.variables, sub.functions = maps.Clone(sh.variables), maps.Clone(sh.functions)
	sub.exported, sub.locals = slices.Clone(sh.exported), maps.Clone(sh.locals)
	sub.jobs, sub.jobEnded, sub.own, sub.loops = nil, make(chan struct{}, 1), nil, 0
	return &sub
}

// finish runs n as the shell's whole work, and returns its exit status.
func (sh *shell) finish(n node) int {
	catch("exit", func() { catch("return", func() { sh.execute(n) }) })
	return sh.status
}

// execute runs n, and tells whether it succeeded.
func (sh *shell) execute(n node) bool {
	sh.line = n.Line
	switch n.Kind {
	case "List":
		for _, statement := range n.Parts {
			sh.execute(statement)
		}
	case "And", "Or":
		if sh.execute(n.Parts[0]) == (n.Kind == "And") {
			sh.execute(n.Parts[1])
		}
	case "Not":
		sh.status = statusOf(!sh.execute(n.Parts[0]))
	case "If":
		if sh.execute(n.Parts[0]) {
			sh.execute(n.Parts[1])
		} else if len(n.Parts) > 2 {
			sh.execute(n.Parts[2])
		} else {
			sh.status = 0
		}
	case "Loop":
		sh.loop(n.Parts[1], func() bool { return sh.execute(n.Parts[0]) == (n.Text == "while") })
	case "For":
		words := sh.fields(n.Parts[1:])
		sh.loop(n.Parts[0], func() bool {
			if len(words) == 0 {
				return false
			}
			sh.variables[n.Text], words = words[0], words[1:]
			return true
		})
	case "Function":
		sh.functions[n.Text], sh.status = n.Parts[0], 0
	case "Subshell":
		sh.status = sh.fork().finish(n.Parts[0])
	case "Background":
		sh.background(n.Parts[0])
	case "Pipeline":
		sh.pipeline(n.Parts)
	case "Redirected":
		sh.redirected(n.Parts[0], n.Parts[1:])
	case "Condition":
		sh.status = sh.condition(n.Parts)
	case "Command":
		sh.command(n.Parts)
	default:
		sh.unknown(n.Text)
	}
	return sh.status == 0
}

func statusOf(succeeded bool) int {
	if succeeded {
		return 0
	}
	return 1
}

func (sh *shell) loop(body node, goesOn func() bool) {
	sh.loops++
	defer func() { sh.loops-- }()
	status := 0
	round := func() {
		for goesOn() {
			status = 0
			sh.execute(body)
			status = sh.status
		}
	}
	catch("break", func() {
		for catch("continue", round) {
		}
	})
	sh.status = status
}

// pipeline runs one command after the other, because a tool outside of the simulated clock must
// not wait for one inside.
func (sh *shell) pipeline(commands []node) {
	input := sh.streams[0]
	for i, command := range commands {
		sub := sh.fork()
		sub.streams[0] = input
		if i == len(commands)-1 {
			sh.status = sub.finish(command)
		} else {
			input = sub.captured(command)
			defer input.Close()
		}
	}
}

// captured runs n as the shell's whole work, and returns a file with its output.
func (sh *shell) captured(n node) *os.File {
	file, err := os.CreateTemp("", ".output-")
	if err != nil {
		sh.giveUp(err.Error())
	}
	_ = os.Remove(file.Name())
	sh.streams[1] = file
	sh.finish(n)
	if len(sh.jobs) > 0 {
		sh.unknown("a background job in a pipeline or a command substitution")
	}
	_, _ = file.Seek(0, 0)
	return file
}

// modes are the flags with which redirections open their files.
var modes = map[string]int{
	"<":  os.O_RDONLY,
	">":  os.O_WRONLY | os.O_CREATE | os.O_TRUNC,
	">>": os.O_WRONLY | os.O_CREATE | os.O_APPEND,
}

// redirected runs n with other streams. It leaves their files to the garbage collector, since a
// background job may still have them.
func (sh *shell) redirected(n node, redirections []node) {
	defer func(streams [3]*os.File) { sh.streams = streams }(sh.streams)
	for _, one := range redirections {
		operator, targets := strings.TrimLeft(one.Text, "012&"), sh.fields(one.Parts)
		from := strings.TrimSuffix(one.Text, operator)
		if from == "" {
			from = strconv.Itoa(statusOf(operator[0] == '<'))
		}
		mode, opens := modes[operator]
		copies := operator == ">&" && len(targets) == 1 && (targets[0] == "1" || targets[0] == "2")
		if len(targets) != 1 || len(from) != 1 || !opens && !copies {
			sh.unknown("the redirection `" + one.Text + "`")
		}
		var file *os.File
		var err error
		if copies {
			file = sh.streams[targets[0][0]-'0']
		} else if i := slices.Index(devices, targets[0]); i >= 0 {
			file = sh.streams[i]
		} else if file, err = os.OpenFile(sh.path(targets[0]), mode, 0o666); err != nil {
			sh.status = sh.complain(1, err)
			return
		}
		if from == "&" {
			sh.streams[1], sh.streams[2] = file, file
		} else {
			sh.streams[from[0]-'0'] = file
		}
	}
	sh.execute(n)
}

// devices are the names of the streams.
var devices = []string{"/dev/stdin", "/dev/stdout", "/dev/stderr"}

// command runs assignments and words.
func (sh *shell) command(parts []node) {
	first := slices.IndexFunc(parts, func(part node) bool { return part.Kind != "Assignment" })
	if first < 0 {
		for _, assignment := range parts {
			sh.assign(assignment.Text, sh.text(assignment.Parts...))
		}
		if !slices.ContainsFunc(parts, hasOutput) {
			sh.status = 0
		}
		return
	}
	words := sh.fields(parts[first:])
	if len(words) == 0 {
		sh.command(parts[:first])
		return
	}
	if first > 0 {
		defer func(exported []string) { sh.exported = exported }(sh.exported)
	}
	for _, assignment := range parts[:first] {
		name := assignment.Text
		defer sh.assign(name, sh.variable(name))
		sh.assign(name, sh.text(assignment.Parts...))
		sh.exported = append(sh.exported, name)
	}
	sh.status = sh.call(words)
}

func hasOutput(n node) bool {
	return n.Kind == "Output" || slices.ContainsFunc(n.Parts, hasOutput)
}

func (sh *shell) assign(name, value string) {
	if name == "IFS" || name == "PATH" || name == "CDPATH" || name == "GLOBIGNORE" {
		sh.unknown("an assignment to " + name)
	}
	sh.variables[name] = value
}

// call runs a function, a builtin or a program.
func (sh *shell) call(words []string) int {
	body, isFunction := sh.functions[words[0]]
	if !isFunction {
		return sh.builtin(words[0], words[1:])
	}
	arguments, locals, own := sh.arguments, sh.locals, sh.own
	sh.arguments, sh.locals, sh.own = words[1:], map[string]string{}, nil
	catch("return", func() { sh.execute(body) })
	maps.Copy(sh.variables, sh.locals)
	sh.arguments, sh.locals, sh.own = arguments, locals, own
	return sh.status
}
