//! Buffers the text that a server process prints while it handles one event.

use std::path::Path;

/// Number of bytes that are kept at the start of overlong output. At least as many bytes are kept
/// at the end. This is enough for the stack trace of an infinite recursion.
const RETAINED_BYTES: usize = 1 << 20;
const TRUNCATION_MARKER: &[u8] =
    "\n… some output is omitted here, because the program printed too much\n".as_bytes();

/// A buffer for printed output. If the output grows too large, its middle part is dropped.
#[derive(Default)]
pub(super) struct OutputBuffer(Vec<u8>);

impl OutputBuffer {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
        if self.0.len() > 3 * RETAINED_BYTES {
            self.0.splice(
                RETAINED_BYTES..self.0.len() - RETAINED_BYTES,
                TRUNCATION_MARKER.iter().copied(),
            );
        }
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the buffered text and clears the buffer. Paths inside `folder` are made relative,
    /// because `folder` is a temporary copy that is deleted after the run.
    pub(super) fn take(&mut self, folder: &Path) -> String {
        let text = String::from_utf8_lossy(&std::mem::take(&mut self.0)).into_owned();
        let folders = [folder.canonicalize().ok(), Some(folder.to_owned())];
        let folders = folders.iter().flatten().filter(|folder| folder.parent().is_some());
        folders.fold(text, |text, folder| text.replace(&format!("{}/", folder.display()), ""))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_buffer_keeps_the_start_and_end_of_very_long_output() {
        let mut output = OutputBuffer::default();
        output.push(b"first\n");
        (0..1000).for_each(|_| output.push(&[b'x'; 10_000]));
        output.push(b"\n/mine/last.py\n");
        let text = output.take(Path::new("/mine"));
        assert!(text.starts_with("first\n") && text.ends_with("\nlast.py\n"));
        assert!(text.len() <= 3 * RETAINED_BYTES && text.matches("is omitted here").count() == 1);
    }
}
