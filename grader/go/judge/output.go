//go:build go1.25

package graderharness

import (
	"bufio"
	"cmp"
	"hash"
	"hash/fnv"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An output is what the process of a test prints, read line by line. It proves nothing; it says why
// a test failed that did, and what one took that passed.
type output struct {
	// log gets each line, except those with registers.
	log *bufio.Writer
	// isPlayed tells whether the test plays a scenario.
	isPlayed bool
	// partial is a line whose end is still to come.
	partial string
	// complaints are what the testing package prints of a test that failed.
	complaints []string
	// logged is what a test logs, and is printed at once with -test.v.
	logged []string
	// fatal is what a tester prints that does not tell the testing package why it ends a test, as
	// MIT's since 2025: a line such as `Fatal: no leader`, and right after it, places.
	fatal   []string
	inFatal bool
	// fatalLines are the lines of that reason, as long as no place has followed them.
	fatalLines []string
	// testFatal is the failure for the first call of t.Fatal, unless such a reason came before it.
	testFatal *failure
	// failed is the name of the last test or subtest that the testing package called failed.
	failed string
	// logFatal is the failure for a call of log.Fatal in the test's own process.
	logFatal *failure
	// before are the last lines before the testing package said that the test failed.
	before []string
	// unknown is an option that the tests do not have.
	unknown string
	// crash is what the runtime printed last, from the line that says why.
	crash []string
	// crashLines counts the lines of the process whose goroutines are being listed.
	crashLines int
	// firstCrash is the first of several, since each process of a run may have one.
	firstCrash []string
	crashes    int
	// race is the first data race, as the race detector tells it: two goroutines, each with how it
	// uses the memory, and its calls. inRace tells whether the next line belongs to it.
	race   []string
	inRace bool
	// last are the last lines that are not empty, and stamped the last message of the package log,
	// with all lines after it, if they are few. What the runtime prints in the end is
	// not among them.
	last    []string
	stamped []string
	// reportStart are the lines up to the first frame of the latest report with stack traces, such
	// as the report of a deadlock detector. sinceFrame counts the lines after the latest frame.
	reportStart []string
	sinceFrame  int
	// endsWithReport tells whether nothing follows that report. last is then the report's start.
	endsWithReport bool
	// hash of all lines before a crash. What the runtime prints then has addresses in it.
	hash hash.Hash64
	figures
}

func newOutput(log io.Writer) *output {
	return &output{log: bufio.NewWriter(log), hash: fnv.New64a()}
}

// fatal begins a line with the reason why a test ends.
const fatal = "Fatal: "

// readFatal takes in a line if it is the first such reason, or one of its places.
func (o *output) readFatal(line string) {
	if strings.HasPrefix(line, fatal) {
		if o.inFatal = o.fatal == nil; o.inFatal {
			o.fatal, o.fatalLines = []string{line}, []string{line}
		}
		return
	}
	// Only a place proves that the lines before it belong to the reason.
	if o.inFatal && len(o.fatal) == 1 {
		if !justPlace.MatchString(line) {
			o.fatalLines = append(o.fatalLines, line)
			o.inFatal = len(o.fatalLines) < mostDetails && !strings.HasPrefix(line, "--- ") &&
				o.crash == nil
			return
		}
		if len(o.fatalLines) > 1 {
			o.fatal[0] = headline(o.fatalLines)
		}
	}
	o.inFatal = o.inFatal && justPlace.MatchString(line) && len(o.fatal) < mostDetails
	if o.inFatal {
		o.fatal = append(o.fatal, line)
	}
}

// logFatalMark begins the line in which the package std tells of a call of log.Fatal.
const logFatalMark = "\x00log.Fatal at "

// testFatalMark begins the line in which the seeded runtime announces a call of t.Fatal.
const testFatalMark = "\x00t.Fatal at "

// readLogFatal reads the rest of either line: lab/raft/config.go:173 "apply error"
// The name of the function replaces an empty message.
func readLogFatal(call, function string) *failure {
	at, quoted, _ := strings.Cut(call, " \"")
	message, _ := strconv.Unquote("\"" + quoted)
	lines := strings.Split(strings.TrimSpace(message), "\n")
	why := &failure{Kind: "check", Message: cmp.Or(headline(lines), function)}
	if place, ok := ofSubmission(at); ok {
		why.Location = place
	}
	if len(lines) > 1 {
		why.Details = lines[:min(len(lines), longestMessage)]
	}
	return why
}

// headline joins the lines of a message. Those after the first are often long values, of which it
// keeps the beginning.
func headline(lines []string) string {
	const longest = 40
	words := strings.Fields(lines[0])
	for _, line := range lines[1:min(len(lines), mostDetails)] {
		if letters := []rune(strings.TrimSpace(line)); len(letters) > longest {
			line = string(letters[:longest]) + "…"
		}
		words = append(words, strings.Fields(line)...)
	}
	return strings.Join(words, " ")
}

// withoutLabFolder returns line with the lab's files named as the compiler names them. The path of
// a run's folder is drawn by the machine.
func withoutLabFolder(line string) string {
	if tested.Top == "" || !strings.Contains(line, tested.Top) {
		return line
	}
	line = strings.ReplaceAll(line, labFolder()+"/", tested.Module+"/")
	return strings.ReplaceAll(line, seenTemp+"/"+tested.Top+"/", tested.Module+"/")
}

var (
	logged    = regexp.MustCompile(`^ +\S+\.go:\d+: `)
	justPlace = regexp.MustCompile(`^\s*\S+\.go:\d+$`)
	// register and addresses are what a crash says for those who debug the runtime.
	register  = regexp.MustCompile(`^(\w{2,6} +0x[0-9a-f]+|PC=0x.*)$`)
	addresses = regexp.MustCompile(` fp=0x\w+ sp=0x\w+ pc=0x\w+$`)
	// playerResult is how a scenario's test ends. It is hidden, since the checkers decide.
	playerResult = regexp.MustCompile(
		`^(PASS$|FAIL$|--- FAIL: ` + scenarioTest + ` | +player\.go:\d+: )`)
	// stamp is how the package log begins a message.
	stamp = regexp.MustCompile(`^\d{4}/\d\d/\d\d \d\d:\d\d:\d\d(\.\d+)? `)
)

const (
	// longestLine has so many bytes; a longer one is cut into several.
	longestLine = 1 << 16
	// mostLines are kept of each process in a crash, which lists all goroutines.
	mostLines = 20_000
	// lastLines are quoted where nothing else explains an end.
	lastLines = 5
	// longestMessage has so many lines. What comes after more of them does not belong to it.
	longestMessage = 50
)

// Write takes in a piece of the output.
func (o *output) Write(piece []byte) (int, error) {
	o.partial += string(piece)
	for {
		end := strings.IndexByte(o.partial, '\n')
		if end < 0 && len(o.partial) < longestLine {
			return len(piece), o.log.Flush()
		}
		if end < 0 {
			end = len(o.partial) - 1
		}
		o.read(o.partial[:end])
		o.partial = o.partial[end+1:]
	}
}

// end takes in that nothing more comes.
func (o *output) end() {
	if o.partial != "" {
		_, _ = o.Write([]byte("\n"))
	}
	o.endsWithReport = o.crash == nil && o.reportStart != nil && o.sinceFrame == 0
	if o.endsWithReport {
		o.last = o.reportStart
	}
}

// read takes in a line.
func (o *output) read(line string) {
	if before, call, ok := strings.Cut(line, logFatalMark); ok {
		if o.logFatal == nil {
			o.logFatal = readLogFatal(withoutLabFolder(call), "log.Fatal")
		}
		if line = before; line == "" {
			return
		}
	}
	if before, call, ok := strings.Cut(line, testFatalMark); ok {
		if o.testFatal == nil && o.fatal == nil && o.logFatal == nil {
			o.testFatal = readLogFatal(withoutLabFolder(call), "t.Fatal")
			o.testFatal.Location, _, _ = strings.Cut(call, " \"")
		}
		if line = before; line == "" {
			return
		}
	}
	if o.crash != nil {
		if register.MatchString(line) {
			return
		}
		line = addresses.ReplaceAllString(line, "")
	}
	if !o.isPlayed || !playerResult.MatchString(line) {
		_, _ = o.log.WriteString(line + "\n")
	}
	line = withoutLabFolder(line)
	o.readFatal(line)
	if o.crash == nil && header.MatchString(line) {
		o.findCrash()
	}
	switch {
	case strings.HasPrefix(strings.TrimSpace(line), "--- FAIL: "):
		o.complaints, o.before = []string{}, slices.Clone(o.last)
		o.failed, _, _ = strings.Cut(strings.TrimPrefix(strings.TrimSpace(line), "--- FAIL: "), " ")
	case o.complaints != nil && strings.HasPrefix(line, "    "):
		o.complaints = append(o.complaints, strings.TrimSpace(line))
	case o.complaints == nil && logged.MatchString(line) && len(o.logged) < mostLines:
		o.logged = append(o.logged, strings.TrimSpace(line))
	case strings.HasPrefix(line, "panic: "), strings.HasPrefix(line, "fatal error: "),
		strings.HasPrefix(line, "SIGQUIT: "):
		o.crash, o.crashLines = []string{}, 0
		o.crashes++
	case strings.HasPrefix(line, processHeading):
		o.crashLines = 0
	}
	if option, ok := strings.CutPrefix(line, "flag provided but not defined: "); ok {
		o.unknown = option
	}
	o.readRace(line)
	if o.crash == nil {
		// Where the run's folder is not mounted, tools name it by a path that the machine draws.
		seen := strings.ReplaceAll(line, os.TempDir(), seenTemp)
		_, _ = io.WriteString(o.hash, strings.ReplaceAll(seen, "/var/tmp", seenTemp)+"\n")
	} else if o.crashLines++; o.crashLines <= mostLines {
		o.crash = append(o.crash, line)
	}
	if o.crashes == 1 {
		o.firstCrash = o.crash
	}
	if o.crash == nil && strings.TrimSpace(line) != "" {
		o.last = append(o.last, line)
		o.last = o.last[max(0, len(o.last)-lastLines):]
		o.readReport(line)
		if found := stamp.FindString(line); found != "" {
			o.stamped = []string{line[len(found):]}
		} else if len(o.stamped) == longestMessage {
			o.stamped = nil
		} else if len(o.stamped) > 0 {
			o.stamped = append(o.stamped, line)
		}
	}
	if _, numbers, ok := strings.Cut(line, "... Passed --"); ok {
		o.figures = readFigures(numbers)
	}
}

// readReport takes in the latest line of o.last. Stack traces belong to one report if only a few
// lines are between them.
func (o *output) readReport(line string) {
	// A log message may also start with a place, but a colon follows that place.
	first, _, _ := strings.Cut(strings.TrimSpace(line), " ")
	if o.sinceFrame++; !strings.Contains(first, "/") || !justPlace.MatchString(first) {
		return
	}
	if o.reportStart == nil || o.sinceFrame > lastLines {
		o.reportStart = slices.Clone(o.last)
	}
	o.sinceFrame = 0
}

// crashWithin finds the runtime's words after a print that has not ended its line.
var crashWithin = regexp.MustCompile(`(?:panic|fatal error): .*`)

// findCrash looks among the last lines for the beginning of a crash whose goroutines follow.
func (o *output) findCrash() {
	for i, line := range slices.Backward(o.last) {
		if found := crashWithin.FindString(line); found != "" {
			o.crash = append([]string{found}, o.last[i+1:]...)
			o.crashes++
			o.last = o.last[:i]
			return
		}
	}
}

// dataRace is the first line about a data race, and started begins the lines that say where its
// goroutines came from.
const (
	dataRace = "WARNING: DATA RACE"
	started  = "Goroutine "
)

// readRace takes in a line if it belongs to the first data race.
func (o *output) readRace(line string) {
	if line == dataRace && o.race == nil {
		o.inRace = true
	} else if strings.HasPrefix(line, started) || len(o.race) == mostLines {
		o.inRace = false
	}
	if o.inRace {
		o.race = append(o.race, line)
	}
}

var number = regexp.MustCompile(`[0-9.]+`)

// readFigures reads the numbers of a line such as
//
//	... Passed --   3.1  3   58   15842    0
//	... Passed --  time  3.1s #peers 3 #RPCs    58 #Ops    0
//
// They are seconds, servers and calls; and in the first form, bytes and commands. What the second
// counts at its end are calls of a client.
func readFigures(line string) figures {
	numbers := []int64{}
	for _, found := range number.FindAllString(line, -1) {
		whole, _, _ := strings.Cut(found, ".")
		value, _ := strconv.ParseInt(whole, 10, 32)
		numbers = append(numbers, value)
	}
	switch len(numbers) {
	case 4:
		return figures{Servers: numbers[1], RPCs: numbers[2]}
	case 5:
		return figures{
			Servers: numbers[1], RPCs: numbers[2], Bytes: numbers[3], Commits: numbers[4],
		}
	default:
		return figures{}
	}
}
