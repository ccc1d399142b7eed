//go:build faketime

// A probe of `grader replay --why` gives a run other random numbers from some moment on, or
// records the lines at which goroutines lock and wait. Recording changes nothing in the run.

package runtime

import _ "unsafe" // For go:linkname.

// branchFactor multiplies every random number: 1 before the run branches, and another odd number
// after that. So two sources of math/rand with the same seed still agree.
//
//go:linkname branchFactor
var branchFactor uint64 = 1

// branchIfDue lets the run branch, if its clock has reached the moment for that.
//
//go:nosplit
func branchIfDue() {
	if faketime >= sim.branchAt {
		branchFactor = sim.branchSeed | 1
	}
}

// isWatched tells whether the steps of goroutines are recorded at this moment.
//
//go:nosplit
func isWatched() bool {
	return faketime <= sim.watchTo && faketime >= sim.watchFrom
}

// recordStep records the innermost line of the submission that the current goroutine is in.
//
//go:noinline
func recordStep() {
	gp := getg()
	var calls [32]uintptr
	count := callers(1, calls[:])
	systemstack(func() {
		for _, pc := range calls[:count] {
			function := findfunc(pc - 1)
			if !function.valid() {
				continue
			}
			inlined, frame := newInlineUnwinder(function, pc-1)
			file, line := inlined.fileLine(frame)
			if isOfCourse, isKnown := whoseFile(file); isKnown && !isOfCourse {
				beginRecord(ofStep, 0, gp.owner, 0, uint64(line))
				addText(inlined.srcFunc(frame).name())
				addText(file)
				endRecord()
				return
			}
		}
	})
}
