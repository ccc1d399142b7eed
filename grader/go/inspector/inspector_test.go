//go:build go1.25

package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"
)

// sources maps the paths of a lab's files to their code. The package clause is added to the code,
// and files whose path starts with `!` come from the course.
type sources map[string]string

// inspectSources inspects a lab whose tested package is `lab/raft`. It also returns the
// instrumented code of each file.
func inspectSources(t *testing.T, files sources, wanted request) (inspection, sources) {
	t.Helper()
	texts := map[string]map[string]any{}
	for name, code := range files {
		name, isFromCourse := strings.CutPrefix(name, "!")
		if !strings.Contains(code, "package ") {
			code = "package " + strings.Split(name, "/")[0] + "\n" + code
		}
		texts["lab/"+name] = map[string]any{"text": code, "is_from_course": isFromCourse}
	}
	encoded, _ := json.Marshal(texts)
	if err := json.Unmarshal(encoded, &wanted.Files); err != nil {
		t.Fatal(err)
	}
	wanted.Package, wanted.GradedPackage, wanted.ChecksTypes = "lab/raft", "lab/raft", true
	lab, err := load(wanted)
	if err != nil {
		t.Fatal(err)
	}
	result, instrumented := lab.inspect(), sources{}
	for name, file := range wanted.Files {
		edits := slices.SortedStableFunc(slices.Values(result.Edits[name]), func(a, b edit) int {
			return cmp.Or(a.Start-b.Start, a.End-b.End)
		})
		text := file.Text
		for _, change := range slices.Backward(edits) {
			text = text[:change.Start] + change.Text + text[change.End:]
		}
		_, instrumented[strings.TrimPrefix(name, "lab/")], _ = strings.Cut(text, "\n")
	}
	return result, instrumented
}

func expect(t *testing.T, got any, want, context string) {
	t.Helper()
	if text := fmt.Sprint(got); text != want {
		t.Errorf("%s\n got: %s\nwant: %s", context, text, want)
	}
}

func testNames(result inspection) (names []string) {
	for _, test := range result.Tests {
		names = append(names, test.Name)
	}
	return names
}

func TestListContainsExactlyTheFunctionsThatGoTestRuns(t *testing.T) {
	for code, want := range map[string]string{
		"func TestA(\n\tt *testing.T,\n) {}":                       "[TestA]",
		"func Test(*T) {}\nfunc Test_b(t *T) {}":                   "[Test Test_b]",
		"func TestÄ(t *T) {}\nfunc Testä(t *T) {}":                 "[TestÄ]",
		"func FuzzA(f *F) {}\nfunc BenchmarkA(b *B) {}":            "[FuzzA]",
		"func (s suite) TestA(t *T) {}\n/* func TestB(t *T) {} */": "[]",
		"func TestMain(m *testing.M) {}":                           "[]",
		"func TestMain(t *testing.T) {}":                           "[TestMain]",
		"func ExampleA() {\n// Output:\n}\nfunc ExampleB() {}":     "[ExampleA]",
		"func ExampleA() {\n// Output: 1\nf()\n// adds\n}":         "[]",
		"//go:build go1.999\n\npackage raft\nfunc TestA(t *T) {}":  "[]",
		"//go:build race\n\npackage raft\nfunc TestA(t *T) {}":     "[TestA]",
		"package raft_test\nfunc TestA(t *T) {}":                   "[TestA]",
		"package 1\nfunc TestA(t *T) {}":                           "[TestBuild]",
	} {
		wanted := request{Tags: []string{"race"}}
		result, _ := inspectSources(t, sources{"raft/a_test.go": code}, wanted)
		expect(t, testNames(result), want, code)
	}
}

func TestGradersTestMainAvoidsTheNameOfTheLabsTestMain(t *testing.T) {
	for code, want := range map[string]string{
		"func TestMain(m *testing.M) {}": "raft true func graderOwnMain(m *testing.M) {}",
		"func TestMain(t *testing.T) {}": "raft_test false func TestMain(t *testing.T) {}",
	} {
		result, texts := inspectSources(t, sources{"raft/a_test.go": code}, request{})
		got := []any{result.TestMainPackage, result.HasTestMain, texts["raft/a_test.go"]}
		expect(t, got, "["+want+"]", code)
	}
}

func TestForbiddenCodeIsFoundHoweverThePackageIsImported(t *testing.T) {
	for code, want := range map[string]string{
		"import \"reflect\"\nvar a = reflect.NewAt":                          "[3]",
		"import r `reflect`\nvar a = r.\nNewAt":                              "[4]",
		"import . \"testing\"\nvar a = RunTests":                             "[3]",
		"func len() {}\nconst (\na, true = 1, 2\n)\ntype error int":          "[2 4 6]",
		"import \"testing\"\nfunc RunTests() { log.NewAt(); testing.Short }": "[]",
		"func max() { true := 1 }\nfunc (r *R) len() {}":                     "[]",
	} {
		result, _ := inspectSources(t, sources{"raft/a_windows.go": code}, request{})
		lines := []int{}
		for _, finding := range result.ForbiddenCode {
			lines = append(lines, finding.Line)
		}
		expect(t, lines, want, code)
	}
}

func TestSubmittedTestHelperIsRefusedOnlyIfTheCourseUsesIt(t *testing.T) {
	helpers := "import check \"testing\"\nfunc unused(t *check.T) {}\n" +
		"func setUp(done func(), t *check.T) {}\nfunc Make() {}"
	for call, want := range map[string]int{"setUp(nil, nil)": 1, "Make()": 0} {
		files := sources{"raft/a.go": helpers, "!raft/a_test.go": "func f() { " + call + " }"}
		result, _ := inspectSources(t, files, request{})
		expect(t, len(result.TestHelpers), fmt.Sprint(want), call)
	}
}

func TestOnlyCallsOfTheStandardLibraryAreRedirected(t *testing.T) {
	_, texts := inspectSources(t, sources{"raft/a.go": `import ("log"; rt "runtime")
func a(rf R) { log.Fatal(); rf.log.Fatal(); rt.Caller(0); log := rf.log; log.Fatal() }`}, request{})
	expect(t, texts["raft/a.go"], `import ("log"; rt "runtime")
func a(rf R) { graderStd.Fatal(); rf.log.Fatal(); graderStd.Caller(0); log := rf.log; log.Fatal() }
var _ = log.Fatal

var _ = rt.Caller
`, "")
}

func TestEnvironmentVariablesAreFoundThroughConstantsAndGlobals(t *testing.T) {
	result, _ := inspectSources(t, sources{"raft/a.go": `import "os"
const a = "LAB_" + "A"
var b, unused = "B", "U"
func f(c string) { os.Getenv(a); os.Getenv(b); os.Getenv(c); os.LookupEnv("D") }`}, request{})
	expect(t, result.Variables, "[LAB_A B D]", "")
}

func TestTimerCountsAsReusedIfItIsResetOrMeasured(t *testing.T) {
	for code, want := range map[string]string{
		"timer.Reset(1)": "true", "_ = len(timer.C)": "true",
		"defer timer.Stop()": "false", "server.Stop()": "false",
	} {
		text := "import \"time\"\nfunc f() { timer := time.NewTimer(1); " + code + " }"
		result, _ := inspectSources(t, sources{"raft/a.go": text}, request{})
		expect(t, result.ReusesTimers, want, code)
	}
}

// Students hand in code with errors. The compiler must then report the right lines.
func TestInspectionOfDamagedCodeKeepsAllLinesAndDoesNotPanic(t *testing.T) {
	random := rand.New(rand.NewSource(1))
	code := plainRaft + "\nfunc f ( ) { a : for i := 0 ; i < 1 ; { " +
		"select { case <- c : goto a \n default : } } }"
	for range 1500 {
		words := strings.Split(code, " ")
		index := random.Intn(len(words))
		words[index] = append(words, "", "_", "nil", "func", "...")[random.Intn(len(words)+5)]
		damaged := strings.Join(words, " ")
		files := sources{"raft/a_test.go": damaged, "labrpc/a.go": network}
		if index%4 != 0 {
			files = sources{"raft/a.go": damaged, "labrpc/a.go": network}
		}
		_, texts := inspectSources(t, files, request{IsSeeded: true, ForScenarios: true})
		lineCount := strings.Count(texts["raft/a.go"]+texts["raft/a_test.go"], "\n")
		expect(t, lineCount, fmt.Sprint(strings.Count(damaged, "\n")), damaged)
	}
}
