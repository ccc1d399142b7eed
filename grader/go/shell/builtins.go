//go:build go1.25

package shell

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// lacking are the other builtins of bash, and tools that would see the real clock or processes.
var lacking = strings.Fields(`. alias bg builtin caller command coproc declare dirs disown enable
	eval exec fg getopts hash let mapfile popd pushd read readarray readonly select set shopt source
	suspend times trap type typeset ulimit umask unalias unset date killall pgrep pidof pkill ps`)

// builtin runs a builtin, or else a program.
func (sh *shell) builtin(name string, arguments []string) int {
	count, first := len(arguments), ""
	if count > 0 {
		first = arguments[0]
	}
	isOption := strings.HasPrefix(first, "-")
	switch {
	case name == ":" || name == "true" || name == "false":
		return statusOf(name != "false")
	case name == marker && first == "build":
		sh.build(sh.number(arguments[1]))
		return 0
	case name == "go" && first == "clean":
		return 0
	case name == marker:
		sh.note(statement{first, sh.number(arguments[1]), strings.Join(arguments[3:], " ")})
		return sh.call(arguments[2:])
	case name == "echo":
		return sh.echo(arguments)
	case name == "pwd" && count == 0:
		return sh.echo([]string{sh.variable("PWD")})
	case name == "cd" && count == 1 && !isOption:
		folder := filepath.Clean(sh.path(first))
		if about, err := os.Stat(folder); err != nil || !about.IsDir() {
			return sh.complain(1, "cd: "+first+": no such folder")
		}
		sh.folder = folder
		return 0
	case name == "exit" || name == "return" && sh.locals != nil:
		if count > 0 {
			sh.status = sh.number(first) & 0xff
		}
		panic(jump(name))
	case (name == "break" || name == "continue") && count == 0 && sh.loops > 0:
		panic(jump(name))
	case name == "shift" && count == 0 && len(sh.arguments) > 0:
		sh.arguments = sh.arguments[1:]
		return 0
	case (name == "export" || name == "local" && sh.locals != nil) && count > 0 && !isOption:
		for _, argument := range arguments {
			sh.declare(argument, name == "local")
		}
		return 0
	case name == "test":
		return sh.test(arguments)
	case name == "[" && count > 0 && arguments[count-1] == "]":
		return sh.test(arguments[:count-1])
	case name == "wait":
		return sh.wait(arguments)
	case name == "jobs" && count == 0 && sh.streams[1].Name() == os.DevNull:
		sh.jobs = slices.DeleteFunc(sh.jobs, (*job).hasEnded)
		return 0
	case name == "kill" && count > 0:
		return sh.kill(arguments)
	case name == "timeout":
		return sh.timeout(arguments)
	case slices.Contains(lacking, name):
		sh.unknown("`" + name + "`")
	case slices.Contains(partial, name):
		sh.unknown("`" + strings.TrimSpace(name+" "+first) + "`")
	}
	return sh.program(append([]string{name}, arguments...), deadline{})
}

// partial are the builtins above that have more forms in bash.
var partial = strings.Fields("go pwd cd return break continue shift export local [ jobs kill")

func (sh *shell) number(text string) int {
	number, err := strconv.Atoi(text)
	if err != nil {
		sh.unknown(strconv.Quote(text) + " as a number")
	}
	return number
}

func (sh *shell) echo(words []string) int {
	end := "\n"
	for len(words) > 0 && len(words[0]) > 1 && strings.TrimRight(words[0], "neE") == "-" {
		if words[0] != "-n" {
			sh.unknown("`echo " + words[0] + "`")
		}
		words, end = words[1:], ""
	}
	_, err := fmt.Fprint(sh.streams[1], strings.Join(words, " ")+end)
	return statusOf(err == nil)
}

// declare takes an argument of `local` or `export`.
func (sh *shell) declare(argument string, isLocal bool) {
	name, value, hasValue := strings.Cut(argument, "=")
	if _, isHidden := sh.locals[name]; isLocal && !isHidden {
		sh.locals[name], hasValue = sh.variable(name), true
	} else if !isLocal {
		sh.exported = append(sh.exported, name)
	}
	if hasValue {
		sh.assign(name, value)
	}
}

// condition evaluates the words of `[[ … ]]`.
func (sh *shell) condition(words []node) int {
	for _, operator := range []string{"(", "||", "&&"} {
		at := slices.IndexFunc(words, func(word node) bool {
			return word.Kind == "Bare" && strings.Contains(word.Text, operator)
		})
		if at < 0 {
			continue
		} else if operator == "(" {
			sh.unknown("parentheses in `[[`")
		}
		if status := sh.condition(words[:at]); (status == 0) == (operator == "||") {
			return status
		}
		return sh.condition(words[at+1:])
	}
	var fields []field
	var texts []string
	for i, word := range words {
		fields = append(fields, sh.whole(word))
		texts = append(texts, fields[i].text)
	}
	isNegated := len(texts)%2 == 0 && len(texts) > 2 && texts[0] == "!"
	if isNegated {
		fields, texts = fields[1:], texts[1:]
	}
	if len(texts) == 3 && slices.Contains([]string{"=", "==", "!="}, texts[1]) {
		return statusOf(sh.matches(fields[2].pattern, texts[0]) != (texts[1] == "!=") != isNegated)
	}
	if len(texts) == 3 && comparisons[texts[1]] != nil {
		// Here, bash takes them for arithmetic.
		for _, operand := range []string{texts[0], texts[2]} {
			if strconv.Itoa(sh.number(operand)) != operand {
				sh.unknown("arithmetic")
			}
		}
	}
	return statusOf(sh.test(texts) == 0 != isNegated)
}

// comparisons are the results of cmp.Compare that satisfy each operator for numbers.
var comparisons = map[string][]int{
	"-eq": {0}, "-ne": {-1, 1}, "-lt": {-1}, "-le": {-1, 0}, "-gt": {1}, "-ge": {0, 1},
}

// malformed is the status of a test whose operand is no number.
const malformed = 2

// test evaluates the arguments of `test` or `[`.
func (sh *shell) test(words []string) int {
	count := len(words)
	switch {
	case count < 2:
		return statusOf(count == 1 && words[0] != "")
	case count == 3 && slices.Contains([]string{"=", "==", "!="}, words[1]):
		return statusOf((words[0] == words[2]) != (words[1] == "!="))
	case count == 3 && comparisons[words[1]] != nil:
		left, wrong := strconv.Atoi(strings.TrimSpace(words[0]))
		right, err := strconv.Atoi(strings.TrimSpace(words[2]))
		if wrong != nil || err != nil {
			return sh.complain(malformed, "[: integer expression expected")
		}
		return statusOf(slices.Contains(comparisons[words[1]], cmp.Compare(left, right)))
	case count == 2 && (words[0] == "-n" || words[0] == "-z"):
		return statusOf((words[1] == "") == (words[0] == "-z"))
	case count == 2 && slices.Contains([]string{"-e", "-f", "-d", "-s", "-S", "-x"}, words[0]):
		about, err := os.Stat(sh.path(words[1]))
		return statusOf(err == nil && map[string]bool{
			"-e": true, "-f": about.Mode().IsRegular(), "-d": about.IsDir(), "-s": about.Size() > 0,
			"-S": about.Mode()&os.ModeSocket != 0, "-x": about.Mode()&0o100 != 0,
		}[words[0]])
	}
	for _, operator := range []string{"-o", "-a"} {
		if at := slices.Index(words[1:count-1], operator) + 1; at > 0 && words[at-1] != "!" {
			left, right := sh.test(words[:at]), sh.test(words[at+1:])
			if operator == "-a" || max(left, right) == malformed {
				return max(left, right)
			}
			return min(left, right)
		}
	}
	if words[0] != "!" {
		sh.unknown("the condition " + strconv.Quote(strings.Join(words, " ")))
	}
	return []int{1, 0, malformed}[sh.test(words[1:])]
}
