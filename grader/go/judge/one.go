//go:build go1.25

package graderharness

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"syscall"
	"testing"
	"time"
	"unsafe"
)

// An order tells the process of a test what to do. It comes on standard input.
type order struct {
	// Secret proves that an outcome is ours.
	Secret string
	// Test is the name of its function.
	Test    string
	Clock   string
	Seconds float64
	// Seeded tells whether the runtime has the simulated clock, and the run follows from Seed.
	Seeded bool
	Seed   uint64
	// Start is when a simulated clock begins, in nanoseconds since 1970.
	Start int64
	// Signals tells whether the test wants to be told of signals.
	Signals bool

	// flags are further options for the test.
	flags []string
	// core is the processor core for all processes of the run, if they share one.
	core *int64
	// unpaced tells whether clients run at full speed.
	unpaced bool
	// recording is where the run is recorded, if it is.
	recording recording
}

// needsBubble tells whether the simulated clock is that of a bubble.
func (o order) needsBubble() bool {
	return o.Clock == simulated && !o.Seeded
}

// An outcome is how a test ended that came to its end.
type outcome struct {
	Secret  string
	Failed  bool
	Skipped bool
	// Seconds on the clock in use.
	Seconds float64
	// Undecided says why the test needs the real clock, if it does.
	Undecided string
}

func (o outcome) tell() {
	must(json.NewEncoder(os.NewFile(outcomes, "outcomes")).Encode(o))
}

// outcomes is the descriptor that the outcome goes to.
const outcomes = 3

// given is the order, in the process of a test.
var given *order

// takeOrder reads the order before any code of the submission runs.
func takeOrder() {
	syscall.CloseOnExec(outcomes)
	// The programs that the test starts get no order.
	must(os.Unsetenv(roleMarker))
	given = new(order)
	must(json.NewDecoder(os.Stdin).Decode(given))
	nothing, err := os.Open(os.DevNull)
	must(err)
	must(syscall.Dup3(int(nothing.Fd()), 0, 0))
}

// Prepare leaves m the test, the example or the fuzz test that was ordered, which then tells its
// outcome itself. Whatever a TestMain does after it, no test passes by that.
func Prepare(m *testing.M) {
	if given == nil {
		return
	}
	tests := field[[]testing.InternalTest](m, "tests")
	examples := field[[]testing.InternalExample](m, "examples")
	fuzzTests := field[[]testing.InternalFuzzTarget](m, "fuzzTargets")
	for _, example := range *examples {
		*tests = append(*tests, testing.InternalTest{Name: example.Name, F: asTest(example)})
	}
	*examples = nil
	*tests = slices.DeleteFunc(*tests, func(test testing.InternalTest) bool {
		return test.Name != given.Test
	})
	*fuzzTests = slices.DeleteFunc(*fuzzTests, func(test testing.InternalFuzzTarget) bool {
		return test.Name != given.Test
	})
	if len(*fuzzTests) > 0 {
		*fuzzTests = (*fuzzTests)[:1]
		(*fuzzTests)[0].Fn = observed((*fuzzTests)[0].Fn, func(func(*testing.F)) func(*testing.F) {
			return func(*testing.F) { NeedsRealClock("`synctest` does not support fuzz tests") }
		})
		return
	}
	*tests = []testing.InternalTest{{Name: given.Test, F: observed(asOne(*tests), inBubble)}}
}

// asOne returns a test that runs all of tests, which have one name. There are two if a package and
// its external tests both have it, and none if a build constraint excludes its file.
func asOne(tests []testing.InternalTest) func(*testing.T) {
	return func(t *testing.T) {
		switch len(tests) {
		case 0:
			t.SkipNow()
		case 1:
			tests[0].F(t)
		default:
			for _, test := range tests {
				t.Run(test.Name, test.F)
			}
		}
	}
}

// field returns the unexported field at path in the struct that from points to. The package testing
// has no other way to its tests and to their deadline. In a version of Go without the field,
// writing to the result has no effect.
func field[T any](from any, path ...string) *T {
	value := reflect.ValueOf(from)
	for _, name := range path {
		if value = value.Elem().FieldByName(name); !value.IsValid() {
			return new(T)
		}
	}
	return (*T)(unsafe.Pointer(value.UnsafeAddr()))
}

// observed returns the same test, on the clock that was ordered; when all of it is over, it tells
// how it ended. bubbled puts it on the clock of a bubble.
func observed[T testing.TB](body func(T), bubbled func(func(T)) func(T)) func(T) {
	result := outcome{Secret: given.Secret}
	noting := func(t T) {
		begun := time.Now()
		// With -test.timeout, a timer would keep the runtime from noticing a deadlock.
		*field[time.Time](t, "tstate", "deadline") = begun.Add(seconds(given.Seconds))
		// The first cleanup runs last, after parallel subtests.
		t.Cleanup(func() {
			result.Skipped, result.Seconds = t.Skipped(), time.Since(begun).Seconds()
		})
		body(t)
	}
	if given.needsBubble() {
		noting = bubbled(noting)
	}
	return func(t T) {
		t.Cleanup(func() {
			result.Failed = t.Failed()
			result.tell()
		})
		noting(t)
	}
}
