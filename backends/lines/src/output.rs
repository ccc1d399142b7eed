//! The text that one process prints while it works on one event.

use std::path::Path;

/// Bytes that are kept of the beginning, and at least as many of the end. A report of endless
/// recursion fits into them.
const KEPT: usize = 1 << 20;
const GAP: &[u8] = "\n… too much was printed, and a part is left out\n".as_bytes();

/// Printed bytes, without the middle if there are too many.
#[derive(Default)]
pub(super) struct Output(Vec<u8>);

impl Output {
    pub(super) fn push(&mut self, bytes: &[u8]) {
        self.0.extend_from_slice(bytes);
        if self.0.len() > 3 * KEPT {
            self.0.splice(KEPT..self.0.len() - KEPT, GAP.iter().copied());
        }
    }

    pub(super) fn clear(&mut self) {
        self.0.clear();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Takes the text. Paths in `folder` become relative, since that copy is gone after the run.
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
    fn the_beginning_and_the_end_of_a_flood_are_kept() {
        let mut output = Output::default();
        output.push(b"first\n");
        (0..1000).for_each(|_| output.push(&[b'x'; 10_000]));
        output.push(b"\n/mine/last.py\n");
        let text = output.take(Path::new("/mine"));
        assert!(text.starts_with("first\n") && text.ends_with("\nlast.py\n"));
        assert!(text.len() <= 3 * KEPT && text.matches("left out").count() == 1);
    }
}
