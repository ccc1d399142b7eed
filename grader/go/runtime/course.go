//go:build faketime

// Runs that spare the course's own code: no turn ends there by chance. A failure that they do not
// show needs a race between two places in the course's files.

package runtime

// isSpared tells whether the run spares the course's code, and gp is in it or in a library that it
// has called.
func isSpared(gp *g) bool {
	if sim.spares == 0 || getg() != gp {
		return false
	}
	var calls [48]uintptr
	for _, pc := range calls[:callers(0, calls[:])] {
		function := findfunc(pc - 1)
		if !function.valid() {
			continue
		}
		file, _ := funcline1(function, pc-1, false)
		if isOfCourse, isKnown := whoseFile(file); isKnown {
			return isOfCourse
		}
	}
	return false
}

// whoseFile tells whether a file is the course's, and whether it belongs to the lab at all.
func whoseFile(file string) (isOfCourse, isKnown bool) {
	mark := markOf(file)
	for i := 0; i < len(sim.files) && sim.files[i] != 0; i++ {
		if sim.files[i]&^1 == mark {
			return sim.files[i]&1 != 0, true
		}
	}
	return false, false
}

// markOf returns the hash of a file's name (FNV-1a), without its lowest bit.
func markOf(file string) uint64 {
	hash := uint64(14695981039346656037)
	for i := range len(file) {
		hash = (hash ^ uint64(file[i])) * 1099511628211
	}
	return hash &^ 1
}
