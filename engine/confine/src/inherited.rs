//! Closes the file descriptors that this process inherited from its parent.

use std::fs::{self, DirEntry};
use std::os::fd::RawFd;

/// Closes all file descriptors except stdin, stdout and stderr, because inherited descriptors give
/// access to the parent's files and pipes. Call this function before the process opens any file.
pub fn close() {
    let folders = ["/proc/self/fd", "/dev/fd"];
    let entries = folders.iter().find_map(|path| fs::read_dir(path).ok());
    let parse_fd = |entry: DirEntry| entry.file_name().to_str()?.parse::<RawFd>().ok();
    // Collect the descriptors first, so that the directory handle is closed before the loop closes
    // any descriptor.
    let open_fds: Vec<_> = entries.into_iter().flatten().flatten().filter_map(parse_fd).collect();
    for fd in open_fds.into_iter().filter(|&fd| fd > 2) {
        // Ignore errors, because the descriptor of the directory listing is already closed.
        let _ = nix::unistd::close(fd);
    }
}
