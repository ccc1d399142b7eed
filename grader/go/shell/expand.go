//go:build go1.25

package shell

import (
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// A field is a word after expansion. In its pattern, the quoted characters are escaped.
type field struct{ text, pattern string }

// An expansion collects the fields of words.
type expansion struct {
	fields []field
	// isOpen tells whether more text goes to the last field.
	isOpen bool
	// splits tells whether blanks outside of quotes end a field.
	splits bool
}

var escapes = strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`)

func (e *expansion) add(text string, isQuoted bool) {
	if text == "" && !isQuoted {
		return
	}
	if !e.isOpen {
		e.fields, e.isOpen = append(e.fields, field{}), true
	}
	last := &e.fields[len(e.fields)-1]
	last.text += text
	if isQuoted {
		text = escapes.Replace(text)
	}
	last.pattern += text
}

// addValue adds the value of a variable or a substitution.
func (e *expansion) addValue(value string, isQuoted bool) {
	for e.splits && !isQuoted {
		blank := strings.IndexAny(value, " \t\n")
		if blank < 0 {
			break
		}
		e.add(value[:blank], false)
		value, e.isOpen = value[blank+1:], false
	}
	e.add(value, isQuoted)
}

func (sh *shell) expand(e *expansion, n node, isQuoted bool) {
	switch n.Kind {
	case "Bare", "Literal":
		e.add(n.Text, n.Kind == "Literal")
	case "Word", "Quoted":
		if len(n.Parts) == 0 {
			e.add("", true)
		}
		for _, part := range n.Parts {
			sh.expand(e, part, n.Kind == "Quoted")
		}
	case "Assignment":
		e.add(n.Text+"="+sh.text(n.Parts...), true)
	case "Variable":
		if n.Text != "@" || !e.splits {
			e.addValue(sh.variable(n.Text), isQuoted)
			return
		}
		for i, argument := range sh.arguments {
			e.isOpen = e.isOpen && i == 0
			e.addValue(argument, isQuoted)
		}
	case "Output":
		sub := sh.fork()
		file := sub.captured(n.Parts[0])
		defer file.Close()
		output, _ := io.ReadAll(file)
		sh.status = sub.status
		value := strings.ReplaceAll(string(output), "\x00", "")
		e.addValue(strings.TrimRight(value, "\n"), isQuoted)
	default:
		sh.unknown(n.Text)
	}
}

// whole expands parts to one field, with no splitting and no search for files.
func (sh *shell) whole(parts ...node) field {
	e := expansion{fields: []field{{}}, isOpen: true}
	for _, part := range parts {
		sh.expand(&e, part, false)
	}
	return e.fields[0]
}

func (sh *shell) text(parts ...node) string {
	return sh.whole(parts...).text
}

// fields expands the words of a command.
func (sh *shell) fields(words []node) (all []string) {
	e := expansion{splits: true}
	for _, word := range words {
		e.isOpen = false
		sh.expand(&e, word, false)
	}
	for _, one := range e.fields {
		var found []string
		if wildcard.MatchString(one.pattern) {
			found = sh.glob("", one.pattern)
			slices.Sort(found)
		}
		if found == nil {
			found = []string{one.text}
		}
		all = append(all, found...)
	}
	return all
}

var (
	wildcard = regexp.MustCompile(`(?s)^(\\.|[^\\])*([*?]|\[.+\])`)
	escaped  = regexp.MustCompile(`\\(.)`)
	special  = regexp.MustCompile(`[*?[\\]`)
	// plain are the names of variables, and dynamic those that bash sets itself.
	plain   = regexp.MustCompile(`^[A-Za-z_]\w*$`)
	dynamic = regexp.MustCompile(`^(_|BASH.*|EPOCH.*|S?RANDOM|SECONDS|LINENO|FUNCNAME|PIPESTATUS|` +
		`E?UID|PPID|GROUPS|HOST(NAME|TYPE)|MACHTYPE|OLDPWD|SHELL(OPTS)?|SHLVL|IFS|OPTIND)$`)
)

// glob returns the files in folder, which is empty or ends with a slash, that match pattern.
func (sh *shell) glob(folder, pattern string) (found []string) {
	first, rest, goesOn := strings.Cut(pattern, "/")
	names := []string{escaped.ReplaceAllString(first, "$1")}
	if wildcard.MatchString(first) {
		// With Glob, files that do not match cost nothing, so they do not change the run.
		place := special.ReplaceAllString(sh.path(folder+"."), `\$0`)
		paths, _ := filepath.Glob(place + "/" + sh.adapted(first))
		names = nil
		for _, one := range paths {
			if name := filepath.Base(one); name[0] != '.' || first[0] == '.' {
				names = append(names, name)
			}
		}
	}
	for _, name := range names {
		if goesOn {
			found = append(found, sh.glob(folder+name+"/", rest)...)
		} else if _, err := os.Lstat(sh.path(folder + name)); err == nil {
			found = append(found, folder+name)
		}
	}
	return found
}

// matches tells whether text matches a pattern, in which a slash is a character like any other.
func (sh *shell) matches(pattern, text string) bool {
	does, _ := path.Match(sh.adapted(pattern), strings.ReplaceAll(text, "/", "\x00"))
	return does
}

// adapted returns a pattern of bash as one of Go, with zero bytes for its slashes.
func (sh *shell) adapted(pattern string) string {
	adapted := strings.NewReplacer(`\\`, `\\`, `\[`, `\[`, "[!", "[^", "/", "\x00").Replace(pattern)
	if _, err := path.Match(adapted, ""); err != nil || strings.Contains(pattern, "[:") {
		sh.unknown("the pattern " + strconv.Quote(pattern))
	}
	return adapted
}

func (sh *shell) variable(name string) string {
	if value, isSet := sh.variables[name]; isSet {
		return value
	}
	number, err := strconv.Atoi(name)
	switch {
	case name == "?":
		return strconv.Itoa(sh.status)
	case name == "#":
		return strconv.Itoa(len(sh.arguments))
	case name == "@" || name == "*":
		return strings.Join(sh.arguments, " ")
	case name == "PWD":
		folder, _ := filepath.Abs(sh.folder)
		return folder
	case err == nil && number > len(sh.arguments):
		return ""
	case err == nil && number > 0:
		return sh.arguments[number-1]
	case !plain.MatchString(name) || dynamic.MatchString(name):
		sh.unknown("`${" + name + "}`")
	}
	return os.Getenv(name)
}
