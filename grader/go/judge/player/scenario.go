//go:build go1.25

package player

import (
	"encoding/json"
	"os"
	"path/filepath"
	"time"
)

// A scenario is what the grader's scenarios.rs makes of a scenario's text.
type scenario struct {
	Servers int
	Network conditions
	// Apply is the time that a state machine takes for a command, until the network heals.
	Apply time.Duration
	// Snapshots has, for each server, the number of commands between two snapshots, or 0.
	Snapshots []int
	Until     time.Duration
	Events    []event
	// Recovery is the time in which servers must agree once the network has healed.
	Recovery time.Duration
	// LongestWait limits one wait for a server to do something, and TotalWait all of them.
	LongestWait, TotalWait time.Duration
}

// conditions are those of the network. The numbers are percentages.
type conditions struct {
	Latency, Delay                   time.Duration
	Loss, ReplyLoss, Late, Duplicate int
	Hangs                            bool
}

// An event uses only the fields that its verb needs.
type event struct {
	At   time.Duration
	Text string
	Verb string
	// Who is the target of the event, or the sender on a link. To is the receiver.
	Who, To target
	Groups  [][]target
	Count   int
	// Replies, Method and During choose the messages of a hold. For a stall, During is the maximum
	// duration, and Who.Word is the place, padded with spaces.
	Replies bool
	Method  string
	During  *time.Duration
}

// A target names servers by a word, such as "leader". With the word "server", it has a number.
type target struct {
	Word   string
	Server int
}

// given is read before any code of the submission runs.
var given = readScenario()

func readScenario() (read scenario) {
	file := filepath.Join(os.TempDir(), "grader-scenario.json")
	text, err := os.ReadFile(file)
	must(err)
	must(os.Remove(file))
	must(json.Unmarshal(text, &read))
	return read
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}
