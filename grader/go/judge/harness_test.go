//go:build go1.25

package graderharness

import (
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestATesterEndsWithItsFigures(t *testing.T) {
	for line, expected := range map[string]figures{
		"  ... Passed --   3.1  3   58   15842    7":                 {3, 58, 15842, 7},
		"  ... Passed --  time  3.1s #peers 3 #RPCs    58 #Ops    7": {3, 58, 0, 0},
		"  ... Passed --": {},
	} {
		read := newOutput(io.Discard)
		for _, piece := range []string{line[:8], line[8:], "\nPASS\n"} {
			if _, err := read.Write([]byte(piece)); err != nil {
				t.Fatal(err)
			}
		}
		if read.figures != expected {
			t.Errorf("%s: %+v", line, read.figures)
		}
	}
}

func TestACrashIsToldByTheCallsOfTheSubmission(t *testing.T) {
	tested.Folders = map[string]string{"lab/raft": "", "lab/network": "network"}
	lines := strings.Split(`goroutine 7 [sync.Mutex.Lock, 2 minutes]:
sync.(*Mutex).Lock(...)
	sync/mutex.go:46
lab/raft.(*Raft).tick(0xc000132000)
	lab/raft/raft.go:88 +0x1d
lab/network.(*Network).Call(0xc000132000, {0x1, 0x2})
	lab/network/network.go:9 +0x2
created by lab/raft.Make in goroutine 6
	lab/raft/raft.go:60 +0x5

goroutine 1 gp=0xc000002380 m=nil [chan receive (durable)]:
lab/raft.TestMain(0x1)
	lab/raft/grader_entry_test.go:9 +0x1`, "\n")
	expected := []goroutine{{id: "7", state: "sync.Mutex.Lock", frames: []frame{
		{"raft.(*Raft).tick", "raft.go:88", true},
		{"network.(*Network).Call", "network/network.go:9", false},
	}}}
	if found := goroutines(lines); !reflect.DeepEqual(found, expected) {
		t.Errorf("%+v", found)
	}
}

func TestWhoExitsIsQuotedFromTheLastMessageOn(t *testing.T) {
	read := newOutput(io.Discard)
	text := "2026/12/22 03:20:11 snapshot 0 is wrong:\n  N1: 4 tokens\n\npanic: over\nregisters\n"
	if _, err := read.Write([]byte("started\n" + text)); err != nil {
		t.Fatal(err)
	}
	last, stamped := read.last, read.stamped
	wanted := []string{"snapshot 0 is wrong:", "  N1: 4 tokens"}
	if len(last) != 3 || !reflect.DeepEqual(stamped, wanted) {
		t.Errorf("%q, %q", last, stamped)
	}
}

func TestAPanicIsFoundAfterAPrintWithoutALineEnd(t *testing.T) {
	tested.Folders = map[string]string{"lab/raft": ""}
	read := newOutput(io.Discard)
	text := "term 3panic: boom\n\ngoroutine 7 [running]:\nlab/raft.f()\n\tlab/raft/raft.go:8\n"
	if _, err := read.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if why := crashOf(read.crash); why.Message != "boom, in raft.f" || why.Location != "raft.go:8" {
		t.Errorf("%+v", why)
	}
}

func TestWhoWaitsForALockIsNamedFirst(t *testing.T) {
	all := []goroutine{
		{state: "chan receive", frames: []frame{{"raft.apply", "raft.go:1", true}}},
		{state: "sync.RWMutex.RLock", frames: []frame{{"raft.tick", "raft.go:2", true}}},
	}
	if lines := waits(all); lines[0] != "raft.tick at raft.go:2 (sync.RWMutex.RLock)" {
		t.Errorf("%q", lines)
	}
}

func TestADataRaceIsToldByItsFirstReport(t *testing.T) {
	tested.Folders = map[string]string{"lab/raft": ""}
	read := newOutput(io.Discard)
	report := `==================
WARNING: DATA RACE
Write at 0x00c000014128 by goroutine 7:
  lab/raft.(*Raft).tick()
      lab/raft/raft.go:88 +0xb8

Previous read at 0x00c000014128 by main goroutine:
  bytes.(*Buffer).Len()
      bytes/buffer.go:40 +0xb8
  lab/raft.(*Raft).GetState()
      lab/raft/raft.go:75 +0x47

Goroutine 7 (running) created at:
  lab/raft.Make()
      lab/raft/raft.go:60 +0x9d2
==================
`
	if _, err := read.Write([]byte(report + report)); err != nil {
		t.Fatal(err)
	}
	why := remains{printed: read}.raced()
	message := "two goroutines use the same memory at the same time: " +
		"read at raft.go:75, write at raft.go:88"
	if why.Message != message || why.Location != "raft.go:75" || len(why.Details) != 4 {
		t.Errorf("%+v", why)
	}
}

func TestStudentGoroutinesAreListedBeforeTesterGoroutines(t *testing.T) {
	all := []goroutine{
		{state: "select", frames: []frame{{"labrpc.run", "labrpc/labrpc.go:1", false}}},
		{state: "sleep", frames: []frame{{"raft.tick", "raft.go:2", true}}},
	}
	if lines := waits(all); lines[0] != "raft.tick at raft.go:2 (sleep)" {
		t.Errorf("%q", lines)
	}
}

func TestSleepingGoroutineIsListedOnlyIfItHoldsALock(t *testing.T) {
	tick := []frame{{"raft.tick", "raft.go:2", true}}
	kept := withoutSleepers([]goroutine{
		{id: "1", state: "sleep", frames: tick},
		{id: "2", state: "sleep", frames: tick},
		{id: "3", state: "sync.Mutex.Lock", frames: tick, lock: lockWait{holder: "2"}},
	})
	if len(kept) != 2 || kept[0].id != "2" {
		t.Errorf("%+v", kept)
	}
}

func TestFatalMessageWithSeveralLinesIsJoined(t *testing.T) {
	read := newOutput(io.Discard)
	text := "Fatal: expected:\na\nreceived:\nb\n    lab/kv/kv_test.go:8\nother output\n"
	if _, err := read.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if len(read.fatal) != 2 || read.fatal[0] != "Fatal: expected: a received: b" {
		t.Errorf("%q", read.fatal)
	}
}

func TestLineThatCmpReportsIsQuotedFromTheExistingFiles(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(folder+"/expected", []byte("a 1\nb 2\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	quotes := differingLines([]string{"- expected differ: byte 7, line 2"}, folder)
	if !reflect.DeepEqual(quotes, []string{`line 2 of expected: "b 2"`}) {
		t.Errorf("%q", quotes)
	}
}

func TestLockHolderIsFoundInTheProcessOfTheWaiter(t *testing.T) {
	tested.Folders = map[string]string{"lab/raft": "", "lab/labrpc": "labrpc"}
	read := newOutput(io.Discard)
	const tick = "\ngoroutine 7 [chan receive]:\nlab/raft.tick()\n\tlab/raft/raft.go:1\n"
	text := "fatal error: the grader ends this run\n" + strings.Repeat("\n", mostLines) +
		"goroutines of process 1: ../main/raftd 0" + tick +
		"goroutines of process 2: ../main/raftd 1" + tick +
		`goroutines of process 10: ../main/raftd 2
goroutine 7 [select]:
lab/labrpc.Call()
	lab/labrpc/labrpc.go:9
lab/raft.send()
	lab/raft/raft.go:3
goroutine 8 [sync.Mutex.Lock, since 5, taken by 7 at lab/raft/raft.go:2]:
lab/raft.Start()
	lab/raft/raft.go:4
`
	if _, err := read.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	blocked := &failure{Kind: "deadlock", Details: waits(goroutines(read.crash))}
	expected := []string{
		"the goroutine in raft.send at raft.go:3 (select) holds the lock that it took at " +
			"raft.go:2 in process 10",
		"raft.Start at raft.go:4 (sync.Mutex.Lock) in process 10",
		"2 × raft.tick at raft.go:1 (chan receive) in process 1, 2",
		"raft.send at raft.go:3 (select) in process 10",
		"process 10 is `../main/raftd 2`",
	}
	why := remains{printed: read}.explainLocks(blocked)
	if !reflect.DeepEqual(why.Details, expected) {
		t.Errorf("%q", why.Details)
	}
}

func TestFinalReportWithStackTracesIsQuotedFromItsStart(t *testing.T) {
	const stack = "lab/raft/raft.go:3 raft.tick\nlab/raft/raft.go:9 raft.Make\n\n"
	earlier := "warning\n" + stack + strings.Repeat("lab/raft/raft.go:5: tick\n", lastLines)
	report := earlier + "DEADLOCK\n" + strings.Repeat("goroutine 7:\n"+stack, 9)
	for text, expected := range map[string]string{report: "DEADLOCK", report + "bye\n": "bye"} {
		read := newOutput(io.Discard)
		if _, err := read.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
		if read.end(); !slices.Contains(read.last, expected) {
			t.Errorf("%q", read.last)
		}
	}
}
