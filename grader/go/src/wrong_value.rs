//! Adds the explanation of a key/value store's wrong answer to the failure of the course's test.

use protocol::{FailureKey, FailureKind, LogFocus};
use recording::Diagnosis;
use runner::{Ending, RunResult};

/// Number of characters that are kept at the start of a long message from the tester.
const HEAD_CHARS: usize = 90;
/// Number of characters that are kept at the end of a long message from the tester.
const TAIL_CHARS: usize = 50;
/// A message is shortened only if that removes at least this many bytes.
const MIN_REMOVED_BYTES: usize = 100;

/// Puts `explanation` at the start of the failure's details, if the course's test has failed a
/// check or run out of time. Returns whether the failure has been explained.
///
/// The tester's long detail lines are shortened, so that they do not hide the explanation.
pub(crate) fn add_explanation(
    result: &mut RunResult,
    explanation: &Diagnosis,
    log_focus: Option<LogFocus>,
) -> bool {
    let (Ending::Failed(failure), Some(record)) = (&mut result.ending, &mut result.record) else {
        return false;
    };
    if !matches!(failure.kind, FailureKind::Check | FailureKind::TimeLimit) {
        return false;
    }
    failure.details.iter_mut().for_each(shorten);
    explanation.add_to(failure);
    record.failure = Some(failure.clone());
    record.log_focus = log_focus;
    true
}

/// Shortens the message of a failed check, because the course's tester may include very long values
/// in it. The run's log still contains the whole message.
///
/// Call this function for every run of a key/value lab, even if the run gets no explanation.
/// Otherwise a replay with an explanation would have a different message than the original run.
pub(crate) fn shorten_message(result: &mut RunResult) {
    if let (Ending::Failed(failure), Some(record)) = (&mut result.ending, &mut result.record)
        && failure.kind == FailureKind::Check
    {
        shorten(&mut failure.message);
        // The long values differ between runs, and must not put each run into its own group.
        failure.key = FailureKey::from_text(&failure.full_message());
        record.failure = Some(failure.clone());
    }
}

/// Removes the middle of `text` if the text is long.
fn shorten(text: &mut String) {
    let head_end = text.char_indices().nth(HEAD_CHARS);
    let tail_start = text.char_indices().nth_back(TAIL_CHARS - 1);
    if let Some(((head_end, _), (tail_start, _))) = head_end.zip(tail_start)
        && head_end + MIN_REMOVED_BYTES <= tail_start
    {
        text.replace_range(head_end..tail_start, " … ");
    }
}
