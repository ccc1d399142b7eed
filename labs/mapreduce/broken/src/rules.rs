//! The rules of coordinator and worker, as values.

use std::sync::OnceLock;
use std::time::Duration;

use contracts::mapreduce::{Application, Error, bucket};

/// How far the tasks of a phase are.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    pub(crate) tasks: usize,
    pub(crate) handed_out: usize,
    /// How many completions count.
    pub(crate) finished: usize,
}

/// Behaviour of a worker when there is no task for it.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Idle {
    /// It asks again after this time.
    Sleep(Duration),
    /// It asks again at once.
    Spin,
    /// It ends.
    Leave,
}

/// The other workers' pretended work on the input files, while one does the whole job.
pub(crate) type Pretence = fn(&dyn Application, &[&str]) -> Result<(), Error>;

/// The decisions that coordinator and worker can get wrong.
#[expect(clippy::struct_excessive_bools, reason = "the rules are independent")]
pub(crate) struct Rules {
    /// Whether a task that was handed out this long ago is handed out again.
    pub(crate) is_due: fn(since: Duration, reissue_after: Duration) -> bool,
    /// Whether a task may start while so many others of its phase run.
    pub(crate) starts_beside: fn(running: usize) -> bool,
    /// Whether the completion of a task counts.
    pub(crate) counts: fn(already_finished: bool) -> bool,
    /// Whether the reduces may start.
    pub(crate) maps_are_over: fn(Progress) -> bool,
    /// Whether the job is done.
    pub(crate) reduces_are_over: fn(Progress) -> bool,
    pub(crate) idle: Idle,
    /// Whether a worker ends when it cannot reach the coordinator.
    pub(crate) gives_up: bool,
    /// The reduce task of a key.
    pub(crate) bucket: fn(key: &str, reduces: u32) -> u32,
    /// The values of a key that are reduced.
    pub(crate) values: fn(Vec<String>) -> Vec<String>,
    /// The text of an input file; `None` if it is not text.
    pub(crate) text: fn(Vec<u8>) -> Option<String>,
    /// Whether an output file is written under another name first.
    pub(crate) renames: bool,
    pub(crate) heeds_write_errors: bool,
    /// Whether a coordinator checks its input files before it starts.
    pub(crate) checks_inputs: bool,
    /// Whether a coordinator may take over a socket.
    pub(crate) takes_socket: fn(in_use: bool) -> bool,
    /// Whether a worker tells the coordinator why a task failed.
    pub(crate) reports: bool,
    /// Whether the submission has the course's own application.
    pub(crate) has_credit: bool,
    /// Whether a credit score counts.
    pub(crate) is_good: fn(score: u32) -> bool,
    /// If set, there is no RPC, and one worker does the whole job.
    pub(crate) alone: Option<Pretence>,
}

pub(crate) const CORRECT: Rules = Rules {
    is_due: |since, reissue_after| since >= reissue_after,
    starts_beside: |_| true,
    counts: |already_finished| !already_finished,
    maps_are_over: |maps| maps.finished >= maps.tasks,
    reduces_are_over: |reduces| reduces.finished >= reduces.tasks,
    idle: Idle::Sleep(Duration::from_millis(20)),
    gives_up: true,
    bucket,
    values: |values| values,
    text: |bytes| String::from_utf8(bytes).ok(),
    renames: true,
    heeds_write_errors: true,
    checks_inputs: true,
    takes_socket: |in_use| !in_use,
    reports: true,
    has_credit: true,
    is_good: |score| score > 400,
    alone: None,
};

/// A static, because `Coordinator::make` and a worker get only their job.
static CHOSEN: OnceLock<&Rules> = OnceLock::new();

/// Sets the rules of this process, and panics if it has others already.
pub(crate) fn choose(rules: &'static Rules) {
    assert!(std::ptr::eq(*CHOSEN.get_or_init(|| rules), rules), "a process has only one bug");
}

/// The rules of this process.
pub(crate) fn rules() -> &'static Rules {
    CHOSEN.get().expect("a submission has chosen them")
}
