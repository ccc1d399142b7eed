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
	// Signals tells whether the test wants to be told of signals.
	Signals bool

	// flags are further options for the test.
	flags []string
	// core is the processor core for all processes of the run, if they share one.
	core *int64
	// unpaced tells whether clients run at full speed.
	unpaced bool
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

// Prepare leaves m the test that was ordered, which then tells its outcome itself. Whatever a
// TestMain does after it, no test passes by that.
func Prepare(m *testing.M) {
	if given == nil {
		return
	}
	// This field has been there since Go 1.4. There is no other way to the tests.
	field := reflect.ValueOf(m).Elem().FieldByName("tests")
	tests := (*[]testing.InternalTest)(unsafe.Pointer(field.UnsafeAddr()))
	*tests = slices.DeleteFunc(*tests, func(test testing.InternalTest) bool {
		return test.Name != given.Test
	})
	for i := range *tests {
		(*tests)[i].F = observed((*tests)[i].F)
	}
}

// observed returns the same test, on the clock that was ordered; when all of it is over, it tells
// how it ended.
func observed(body func(*testing.T)) func(*testing.T) {
	result := outcome{Secret: given.Secret}
	noting := func(t *testing.T) {
		begun := time.Now()
		defer func() {
			result.Skipped, result.Seconds = t.Skipped(), time.Since(begun).Seconds()
		}()
		body(t)
	}
	if given.needsBubble() {
		noting = inBubble(noting)
	}
	return func(t *testing.T) {
		t.Cleanup(func() {
			result.Failed = t.Failed()
			result.tell()
		})
		noting(t)
	}
}
