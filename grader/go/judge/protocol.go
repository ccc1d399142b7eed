//go:build go1.25

package graderharness

// These are the messages of the crate protocol, as far as they matter here.

// protocol is the version of the messages.
const protocol = 7

// roleMarker is set in the environment of the process that a run starts for its test.
const roleMarker = "LAB_HARNESS_ROLE"

// simulated is the clock on which sleeping costs nothing.
const simulated = "sim"

// A request asks for one run.
type request struct {
	Nonce  string `json:"nonce"`
	Test   string `json:"test"`
	Seed   uint64 `json:"seed"`
	Clock  string `json:"clock"`
	Level  uint8  `json:"vlevel"`
	Trace  string `json:"trace"`
	Limits limits `json:"limits"`
	Core   *int64 `json:"core"`
	Probe  probe  `json:"probe"`
	Node   struct {
		Path string `json:"path"`
	} `json:"node"`

	// Scenario is for the player, in the form of its scenario.go.
	Scenario string `json:"scenario"`
}

// A probe is what `grader replay --why` asks of a run. Times are nanoseconds since it began.
type probe struct {
	Branch *struct {
		At   int64  `json:"at_ns"`
		Seed uint64 `json:"seed"`
	} `json:"branch"`
	Watch *struct {
		From int64 `json:"from_ns"`
		To   int64 `json:"to_ns"`
	} `json:"watch"`
}

// limits of one run. None of them stands for the test's own.
type limits struct {
	Seconds *float64 `json:"time_s,omitempty"`
	RPCs    *int64   `json:"rpcs,omitempty"`
	Bytes   *int64   `json:"bytes,omitempty"`
}

// A record says how a run went.
type record struct {
	Protocol       int      `json:"protocol"`
	Nonce          string   `json:"nonce"`
	Test           string   `json:"test"`
	Seed           uint64   `json:"seed"`
	Clock          string   `json:"clock"`
	Verdict        string   `json:"verdict"`
	Failure        *failure `json:"failure,omitempty"`
	Cause          string   `json:"cause,omitempty"`
	IsReplacement  bool     `json:"is_replacement,omitempty"`
	IsUnsupported  bool     `json:"is_unsupported,omitempty"`
	WasPaced       bool     `json:"was_paced,omitempty"`
	Warnings       []string `json:"warnings,omitempty"`
	VirtualSeconds float64  `json:"virtual_s"`
	WallSeconds    float64  `json:"wall_s"`
	CPUSeconds     float64  `json:"cpu_s"`
	figures
	Steps     uint64 `json:"steps"`
	TraceHash string `json:"trace_hash"`
}

// figures are the numbers with which a tester ends a test that passed.
type figures struct {
	Servers int64 `json:"servers"`
	RPCs    int64 `json:"rpcs"`
	Bytes   int64 `json:"bytes"`
	Commits int64 `json:"commits"`
}

// A failure says why a run did not pass.
type failure struct {
	Kind     string   `json:"kind"`
	Message  string   `json:"message"`
	Step     string   `json:"step,omitempty"`
	Location string   `json:"location,omitempty"`
	Details  []string `json:"details,omitempty"`
	Key      key      `json:"key,omitempty"`
}

// A key tells which check of the judge has found a failure. Reports group failures by their key.
// A failure that quotes the test or the Go runtime has no key, and is grouped by its text.
type key uint32

// Replay commands contain a hash of these numbers, so add new keys at the end.
const (
	keyBusyLoop key = iota + 1
	keyUnknownFlag
	keySkipped
	keyLate
	keyExceededLimit
	keyBlockedOnMutex
	keyUsedUpCPU
	keyObstacle
)
