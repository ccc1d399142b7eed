//! Tells the reader of a step which servers the letters in the step's text refer to.
//!
//! The text of a step is fixed, so it calls the servers A, B and so on. The events of a run use the
//! servers' IDs, which depend on the seed.

use std::fmt;

/// The IDs of the servers that the steps currently call A, B, and so on.
#[derive(Default)]
pub(super) struct ServerLetters {
    pub(super) servers: Vec<usize>,
    step_number: usize,
}

impl ServerLetters {
    /// Records that step `number` begins. If the test returns to an earlier step, the letters are
    /// cleared, because the new round may assign them to other servers.
    pub(super) fn begin_step(&mut self, number: usize) {
        if number <= self.step_number {
            self.servers.clear();
        }
        self.step_number = number;
    }

    /// Returns `step`, followed by the meaning of its letters, such as `(B = server 2)`.
    pub(super) fn explain(&self, step: &str) -> impl fmt::Display {
        fmt::from_fn(move |f| {
            f.write_str(step)?;
            let words = step.split(|c: char| !c.is_alphanumeric());
            let is_used = |letter: char| words.clone().any(|word| word.chars().eq([letter]));
            let mut used = ('A'..='Z').zip(&self.servers).filter(|(letter, _)| is_used(*letter));
            let Some((letter, server)) = used.next() else { return Ok(()) };
            write!(f, " ({letter} = server {server}")?;
            used.try_for_each(|(letter, server)| write!(f, ", {letter} = server {server}"))?;
            f.write_str(")")
        })
    }
}
