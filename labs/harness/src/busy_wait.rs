//! Reports threads that busy-wait, which means that they poll in a loop instead of blocking.
//!
//! A busy wait causes a warning, or a failure if the course sets a limit and the run exceeds it.

use labrt::world::Busy;
use protocol::{Failure, FailureKind, Warning};

/// Advice that is appended to each message about a busy-waiting thread.
const ADVICE: &str = "If the loop waits for an event, make it sleep or block";

/// Returns the runtime's `notes`, preceded by a warning for each busy-waiting thread. A loop gets
/// no warning if a note, such as the note about a closed channel, is about the same location.
pub(crate) fn add_warnings(busy_threads: &[Busy], notes: Vec<Warning>) -> Vec<Warning> {
    let is_explained = |busy: &Busy| notes.iter().any(|note| note.location() == Some(&busy.at));
    let unexplained = busy_threads.iter().filter(|busy| !is_explained(busy));
    [unexplained.map(format_warning).collect(), notes].concat()
}

/// Formats the warning for a busy-waiting thread.
fn format_warning(busy: &Busy) -> Warning {
    let message = format!("busy wait: {} (at {}). {ADVICE}", describe_thread(busy), busy.at);
    Warning::at(&busy.at, message)
}

/// Returns a failure if the number of busy-waiting threads exceeds `limit`.
pub(crate) fn check_limit(limit: Option<u64>, busy_threads: &[Busy]) -> Option<Failure> {
    let first = busy_threads
        .first()
        .filter(|_| limit.is_some_and(|limit| busy_threads.len() as u64 > limit))?;
    let message = format!("{}. {ADVICE}", describe_thread(first));
    Some(Failure {
        location: Some(first.at.clone()),
        ..Failure::new(FailureKind::BusyWait, message)
    })
}

fn describe_thread(busy: &Busy) -> String {
    let name =
        if busy.thread.is_empty() { "a thread" } else { &format!("thread `{}`", busy.thread) };
    format!("{name} checks a condition in a loop without blocking")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn busy_waiting_fails_the_run_only_above_the_thread_limit() {
        let busy = Busy { thread: "applier".to_owned(), at: "src/apply.rs:7:9".to_owned() };
        let expected = "busy wait: thread `applier` checks a condition in a loop without blocking \
                        (at src/apply.rs:7:9). If the loop waits for an event, make it sleep or \
                        block";
        assert_eq!(format_warning(&busy), Warning::at("src/apply.rs:7:9", expected));
        let busy_threads = [busy];
        assert!(
            check_limit(None, &busy_threads).is_none()
                && check_limit(Some(1), &busy_threads).is_none()
        );
        let failure = check_limit(Some(0), &busy_threads).expect("one is too many");
        assert_eq!(failure.kind, FailureKind::BusyWait);
        assert_eq!(failure.location.as_deref(), Some("src/apply.rs:7:9"));
    }
}
