//! Prints the output of a run while the run is in progress.

use std::io::Write;

/// Maximum number of output bytes to print. Without a limit, a run could print gigabytes.
const MAX_SHOWN_BYTES: usize = 64 << 20;

/// Forwards chunks of a run's output to a writer, up to a size limit.
pub(crate) struct LiveLog<W> {
    out: W,
    /// Number of bytes that may still be printed. `None` after the truncation notice has been
    /// printed.
    remaining_bytes: Option<usize>,
}

impl<W: Write> LiveLog<W> {
    /// Creates a live log that writes to `out`.
    pub(crate) fn new(out: W) -> Self {
        Self { out, remaining_bytes: Some(MAX_SHOWN_BYTES) }
    }

    /// Prints the next chunk of output, up to the size limit. Prints a notice once when the limit
    /// is exceeded. Write errors are ignored, so that the run continues.
    pub(crate) fn show(&mut self, text: &str) {
        let Some(remaining) = self.remaining_bytes else { return };
        let shown = &text[..text.floor_char_boundary(remaining)];
        let _ = self.out.write_all(shown.as_bytes());
        self.remaining_bytes = (shown.len() == text.len()).then(|| remaining - shown.len());
        if self.remaining_bytes.is_none() {
            let _ = writeln!(
                self.out,
                "\n[… the output exceeds {} MiB, so the rest is not shown …]",
                MAX_SHOWN_BYTES >> 20
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn live_log_truncates_output_at_the_size_limit() {
        let mut out = Vec::new();
        let mut live = LiveLog::new(&mut out);
        let chunk = "äb\n".repeat(1 << 20);
        (0..20).for_each(|_| live.show(&chunk));
        let text = String::from_utf8(out).expect("whole characters");
        assert!(text.len() < MAX_SHOWN_BYTES + 100, "{}", text.len());
        assert!(text.ends_with("\n[… the output exceeds 64 MiB, so the rest is not shown …]\n"));
    }
}
