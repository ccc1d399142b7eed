//go:build faketime

// Sockets that were made blocking. File.Fd does that to a connection's copy, and so to the
// connection. It stays so for raw system calls and for children, until Go's own library uses it.

package runtime

import _ "unsafe" // For go:linkname.

var (
	// blockings counts how often this process has made a socket blocking.
	blockings uint32
	// restored has, for each small descriptor, that count when it was last known not to block.
	restored [1024]uint32
)

//go:linkname noteBlocking syscall.runtime_noteBlocking
func noteBlocking() {
	blockings++
}

// restoreNonblocking keeps the next use of a file that the poller watches from waiting in the
// kernel.
func restoreNonblocking(file uintptr) {
	const getFlags, setFlags = 3, 4
	if blockings == 0 {
		return
	}
	if file < uintptr(len(restored)) {
		if restored[file] == blockings {
			return
		}
		restored[file] = blockings
	}
	if flags, err := fcntl(int32(file), getFlags, 0); err == 0 && flags&_O_NONBLOCK == 0 {
		fcntl(int32(file), setFlags, flags|_O_NONBLOCK)
	}
}
