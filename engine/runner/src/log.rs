//! Stores the output of a process up to a size limit, and finds panics in it.

use std::collections::VecDeque;
use std::io;
use std::path::Path;

use confine::Job;
use protocol::trace::stderr::{FRAME_PREFIX, OVERFLOW, Panic};

/// The first and last bytes of a process's output, and the number of bytes that were omitted
/// between them.
#[derive(Clone, Debug, Default)]
pub struct Log {
    limit: usize,
    head: Vec<u8>,
    tail: VecDeque<u8>,
    omitted_bytes: u64,
}

impl Log {
    /// Creates an empty log that keeps the first `limit` bytes and the last `limit` bytes.
    pub(crate) fn new(limit: usize) -> Self {
        Self { limit, ..Self::default() }
    }

    /// Appends `bytes` to the log, and drops bytes from the middle if the log is full.
    pub(crate) fn push(&mut self, bytes: &[u8]) {
        let room = self.limit - self.head.len();
        let (first, rest) = bytes.split_at(room.min(bytes.len()));
        self.head.extend_from_slice(first);
        // If the new chunk is longer than the limit, keep only its end.
        let skipped = rest.len().saturating_sub(self.limit);
        let rest = &rest[skipped..];
        let overflow = (self.tail.len() + rest.len()).saturating_sub(self.limit);
        self.tail.drain(..overflow);
        self.tail.extend(rest);
        self.omitted_bytes += (skipped + overflow) as u64;
    }

    /// Returns whether the log is empty.
    pub fn is_empty(&self) -> bool {
        self.head.is_empty() && self.tail.is_empty()
    }

    /// Returns the number of bytes that were omitted from the middle of the output.
    pub fn cut(&self) -> u64 {
        self.omitted_bytes
    }

    /// Returns the stored output. If bytes were omitted, a line with their count appears in their
    /// place.
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut bytes = self.head.clone();
        if self.omitted_bytes > 0 {
            bytes.extend(format!("\n[… {} bytes omitted …]\n", self.omitted_bytes).into_bytes());
        }
        let (front, back) = self.tail.as_slices();
        bytes.extend_from_slice(front);
        bytes.extend_from_slice(back);
        bytes
    }

    fn text(&self) -> String {
        String::from_utf8_lossy(&self.to_bytes()).into_owned()
    }

    /// Writes the stored output to the file at `path`, and replaces any existing file.
    ///
    /// # Errors
    /// Fails if the file cannot be created or written.
    pub fn write_to(&self, path: &Path) -> io::Result<()> {
        std::fs::write(path, self.to_bytes())
    }

    /// Returns the last `lines` non-blank lines of the output, in their original order. Rust's
    /// backtraces are left out, because they would displace all other lines.
    pub fn last_lines(&self, lines: usize) -> Vec<String> {
        let text = self.text();
        let mut is_in_backtrace = false;
        let is_shown = |line: &&str| {
            is_in_backtrace =
                line.ends_with("stack backtrace:") || is_in_backtrace && continues_backtrace(line);
            !is_in_backtrace && !line.contains(FRAME_PREFIX) && !line.trim().is_empty()
        };
        let shown: Vec<&str> = text.lines().filter(is_shown).collect();
        shown[shown.len().saturating_sub(lines)..].iter().map(|line| (*line).to_owned()).collect()
    }

    /// Returns the error message of the sandbox launcher, if the launcher failed to start the
    /// program.
    pub(crate) fn launcher_error(&self, job: &Job) -> Option<String> {
        job.refusal(&self.text()).map(str::to_owned)
    }

    /// Returns the last message about a failed memory allocation, which the standard library prints
    /// before it aborts.
    pub(crate) fn failed_allocation(&self) -> Option<String> {
        let text = self.text();
        let failed =
            |line: &&str| line.starts_with(ALLOCATION_ERROR_PREFIX) && line.ends_with(" failed");
        text.lines().rev().find(failed).map(str::to_owned)
    }

    /// Returns whether the stored output contains `text`.
    pub(crate) fn contains(&self, text: &str) -> bool {
        self.text().contains(text)
    }

    /// Returns the panics in the output, in order. Panics that are located in the standard library
    /// are skipped, such as those that precede an abort.
    pub(crate) fn panics(&self) -> Vec<Panic> {
        let text = self.text();
        let lines: Vec<_> = text.lines().collect();
        (0..lines.len())
            .filter_map(|i| Panic::read(&lines[i..]))
            .filter(|panic| !is_in_std(panic))
            .collect()
    }

    /// Returns the last message about a stack overflow, if the output contains one.
    pub(crate) fn stack_overflow(&self) -> Option<String> {
        let text = self.text();
        text.lines().rev().find_map(|line| line.strip_prefix(OVERFLOW)).map(str::to_owned)
    }
}

/// The start of the standard library's message about a failed memory allocation.
const ALLOCATION_ERROR_PREFIX: &str = "memory allocation of ";

/// Returns whether `line` can be part of a backtrace that the standard library prints with
/// `RUST_BACKTRACE=1`. The judge may have put the name of a process in front of the line.
fn continues_backtrace(line: &str) -> bool {
    line.starts_with("  ")
        || line.contains(":   ")
        || line.contains("note: Some details are omitted")
}

/// Returns whether the location of `panic` is in the standard library instead of in the program.
fn is_in_std(panic: &Panic) -> bool {
    panic.location.starts_with("/rustc/") || panic.location.starts_with("library/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_log_keeps_the_first_and_last_bytes() {
        let mut log = Log::new(4);
        for piece in ["ab", "cdef", "g", "hijklmnop", "q"] {
            log.push(piece.as_bytes());
        }
        assert_eq!(log.cut(), 9);
        let text = String::from_utf8(log.to_bytes()).unwrap();
        assert_eq!(text, "abcd\n[… 9 bytes omitted …]\nnopq");
    }

    #[test]
    fn log_keeps_all_output_within_the_size_limit() {
        let mut log = Log::new(3);
        log.push(b"abcdef");
        assert_eq!((log.to_bytes(), log.cut()), (b"abcdef".to_vec(), 0));
    }

    #[test]
    fn log_parser_finds_a_panic_with_the_message_on_the_next_line() {
        let mut log = Log::new(1000);
        log.push(b"labrt: thread 'a' panicked at src/x.rs:1:2: no\nmore\n");
        log.push(b"thread 'main' (77) panicked at src/y.rs:3:4:\nboom\nnote: run with\n");
        let panic = log.panics().pop().expect("there are two");
        assert_eq!((&*panic.location, &*panic.message), ("src/y.rs:3:4", "boom"));
    }

    #[test]
    fn log_parser_returns_the_destructor_panic_after_a_double_panic() {
        let mut log = Log::new(1000);
        log.push(b"labrt: thread 'a' panicked at src/x.rs:1:2: first\n");
        log.push(b"labrt: thread 'a' panicked at src/x.rs:3:4: second\n");
        log.push(b"labrt: thread 'a' panicked at /rustc/1/core/src/panicking.rs:5:6: ");
        log.push(b"panic in a destructor during cleanup\n");
        assert_eq!(log.panics().pop().unwrap().message, "second");
    }

    #[test]
    fn log_parser_finds_a_stack_overflow_message() {
        let mut log = Log::new(1000);
        assert_eq!(log.stack_overflow(), None);
        log.push(b"labrt: stack overflow: a used up its 256 KiB of stack\nmore");
        assert_eq!(log.stack_overflow().as_deref(), Some("a used up its 256 KiB of stack"));
    }

    #[test]
    fn log_parser_finds_a_failed_allocation_message() {
        let mut log = Log::new(1000);
        log.push(b"memory allocation of things has not failed yet\n");
        assert_eq!(log.failed_allocation(), None);
        log.push(b"memory allocation of 7 bytes failed\nmore\n");
        assert_eq!(log.failed_allocation().unwrap(), "memory allocation of 7 bytes failed");
    }

    #[test]
    fn last_lines_leaves_out_a_backtrace() {
        let mut log = Log::new(1000);
        log.push(b"boom\nstack backtrace:\n   0: mine::tick\n             at src/lib.rs:3:4\n");
        log.push(b"note: Some details are omitted, run with `RUST_BACKTRACE=full`\nbye\n  now\n");
        assert_eq!(log.last_lines(9), ["boom", "bye", "  now"]);
    }

    #[test]
    fn last_lines_returns_non_empty_lines_in_order() {
        let mut log = Log::new(1000);
        log.push(b"one\n\ntwo\nthree\n\n");
        assert_eq!(log.last_lines(2), ["two", "three"]);
    }
}
