//go:build go1.25

package graderharness

import (
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// inBubble returns the same test on a virtual clock: when all its goroutines wait, time goes on to
// where one of them need not wait any more.
func inBubble(body func(*testing.T)) func(*testing.T) {
	return func(t *testing.T) {
		defer func() {
			// A tester leaves servers behind. Nobody waits for them on the real clock, either.
			left := recover()
			if left != nil && !strings.Contains(fmt.Sprint(left), "blocked goroutines remain") {
				panic(left)
			}
		}()
		if given.Signals {
			listenToSignals()
		}
		late := make(chan bool)
		go endWhen(late)
		synctest.Test(t, func(t *testing.T) {
			// The clock of a bubble begins in 2000.
			time.Sleep(time.Until(time.Unix(0, given.Start)))
			time.AfterFunc(seconds(given.Seconds), func() { close(late) })
			body(t)
		})
	}
}

// listenToSignals makes what the runtime needs for signals. It is made at the first use, and must
// not belong to the bubble.
func listenToSignals() {
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGWINCH)
	signal.Stop(signals)
}

// endWhen ends a test that is late. It gives the runtime a moment to notice that all goroutines
// wait for each other, which it cannot as long as there is a timer.
func endWhen(late chan bool) {
	<-late
	time.Sleep(time.Second)
	must(syscall.Kill(syscall.Getpid(), syscall.SIGQUIT))
}

// seconds as a duration.
func seconds(number float64) time.Duration {
	return time.Duration(number * float64(time.Second))
}
