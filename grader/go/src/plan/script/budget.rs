//! Limits the work on a script. Variables, loops and functions let a short script expand to a huge
//! amount of text.

use super::syntax::ParseResult;

/// The number of bytes that may still be copied or searched.
pub(super) struct Budget(pub(super) usize);

impl Budget {
    /// Subtracts `bytes` from the budget. If the budget is too small, returns an error for `line`.
    pub(super) fn spend(&mut self, bytes: usize, line: usize) -> ParseResult<()> {
        self.0 = self.0.checked_sub(bytes).ok_or_else(|| {
            let message = "the script is too large to analyze after its variables and functions \
                           are expanded. Divide the script into smaller scripts";
            (line, message.to_owned())
        })?;
        Ok(())
    }
}
