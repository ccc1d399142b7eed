//! Adds the explanation of a key/value store's wrong answer to the failure of the course's test.

use protocol::{FailureKind, LogFocus, cut, harmless};
use runner::{Ending, RunResult};

/// Number of characters that are kept at the start of a long message from the tester.
const HEAD_CHARS: usize = 90;
/// Number of characters that are kept at the end of such a message.
const TAIL_CHARS: usize = 50;

/// Puts `explanation` at the start of the failure's details, if a check of the course's test has
/// failed. Returns whether the failure has been explained.
///
/// Testers print whole values, which would push the explanation off the screen. Their messages are
/// therefore shortened. The run's log still contains the whole messages.
pub(crate) fn add_explanation(
    result: &mut RunResult,
    explanation: &[String],
    log_focus: Option<LogFocus>,
) -> bool {
    let (Ending::Failed(failure), Some(record)) = (&mut result.ending, &mut result.record) else {
        return false;
    };
    if failure.kind != FailureKind::Check || explanation.is_empty() {
        return false;
    }
    failure.details.iter_mut().chain([&mut failure.message]).for_each(shorten);
    failure.details.splice(0..0, explanation.iter().map(|line| cut(&harmless::line(line))));
    record.failure = Some(failure.clone());
    record.log_focus = log_focus;
    true
}

/// Removes the middle of `text` if the text is long.
fn shorten(text: &mut String) {
    let head_end = text.char_indices().nth(HEAD_CHARS);
    let tail_start = text.char_indices().nth_back(TAIL_CHARS - 1);
    if let Some(((head_end, _), (tail_start, _))) = head_end.zip(tail_start)
        && head_end + " … ".len() < tail_start
    {
        text.replace_range(head_end..tail_start, " … ");
    }
}
