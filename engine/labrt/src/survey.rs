//! Finds out what the OS threads of a process are waiting for, and for how long.
//!
//! This module is for processes that run on the real clock and use the standard library's threads,
//! locks and channels.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::os::threads::{self, ThreadId};
use crate::waits::{ACCEPT_WAIT, LOCK_WAIT, READ_WAIT, Thread, Wait};

/// Tracks how long each thread of this process has been idle. The precision depends on how often
/// `look` is called.
///
/// ```
/// use labrt::survey::Survey;
///
/// let mut survey = Survey::default();
/// survey.look(); // Call this periodically while the process runs.
/// for thread in survey.threads() {
///     println!("after {:?}: a thread is at {:?}", survey.now(), thread.at);
/// }
/// ```
#[derive(Debug)]
pub struct Survey {
    start_time: Instant,
    idle_threads: BTreeMap<ThreadId, IdleThread>,
}

/// A thread that has not used any CPU time since an earlier sample.
#[derive(Clone, Copy, Debug)]
struct IdleThread {
    /// Total CPU time that the thread had used when it became idle.
    cpu_time: Duration,
    idle_since: Duration,
}

impl Default for Survey {
    fn default() -> Self {
        Self { start_time: Instant::now(), idle_threads: BTreeMap::new() }
    }
}

impl Survey {
    /// Returns the time since the survey was created. The start times of the threads' waits use
    /// this clock.
    pub fn now(&self) -> Duration {
        self.start_time.elapsed()
    }

    /// Samples the CPU time of the other threads, to find out which of them have run since the
    /// previous call. No thread is interrupted.
    pub fn look(&mut self) {
        let now = self.now();
        let sample_thread = |id: ThreadId| {
            let cpu_time = threads::thread_cpu_time(id)?;
            let unchanged = self.idle_threads.get(&id).filter(|idle| idle.cpu_time == cpu_time);
            Some((id, unchanged.copied().unwrap_or(IdleThread { cpu_time, idle_since: now })))
        };
        self.idle_threads =
            threads::other_threads().into_iter().filter_map(sample_thread).collect();
    }

    /// Returns the state of each thread that has code of the submission on its stack.
    ///
    /// Each thread is interrupted briefly. Resolving the source locations takes several seconds.
    pub fn threads(&mut self) -> Vec<Thread> {
        self.look();
        let stacks = self
            .idle_threads
            .iter()
            .filter_map(|(id, idle)| Some((idle, threads::capture_backtrace(*id)?)));
        // Capture all stacks before resolving any of them, so that they show about the same moment.
        let stacks: Vec<_> = stacks.collect();
        let describe_thread = |(idle, frames): (&IdleThread, crate::os::Frames)| {
            let (location, callees) = frames.submission_call_site()?;
            let wait = callees.iter().find_map(|function| wait_reason(function)).map(|reason| {
                Wait { what: reason.to_owned(), since: Some(idle.idle_since), ..Wait::default() }
            });
            Some(Thread { at: Some(location), wait, ..Thread::default() })
        };
        stacks.into_iter().filter_map(describe_thread).collect()
    }
}

/// Returns what a thread in the given function is waiting for, or `None` if the function is not
/// known to block.
///
/// The first table row that matches both the file and the function is used. The file is needed
/// because the name of an inlined function does not include its type.
fn wait_reason((file, function): &(String, String)) -> Option<&'static str> {
    const BLOCKING_FUNCTIONS: [(&str, &str, &str); 24] = [
        ("api/src/process/remote", "map", "the test's map function to return"),
        ("api/src/process/remote", "reduce", "the test's reduce function to return"),
        ("condvar", "wait", "a condition variable"),
        ("barrier", "wait", "other threads to reach a barrier"),
        ("mutex", "lock", LOCK_WAIT),
        ("rwlock", "read", LOCK_WAIT),
        ("rwlock", "write", LOCK_WAIT),
        ("mpmc", "send", "a `send` on a channel to complete"),
        ("mpsc", "send", "a `send` on a channel to complete"),
        ("channel", "send", "a `send` on a channel to complete"),
        ("mpmc", "recv", "a message from a channel"),
        ("mpsc", "recv", "a message from a channel"),
        ("channel", "recv", "a message from a channel"),
        ("thread", "sleep", "a `sleep` call to return"),
        ("thread", "join", "a thread to exit"),
        ("thread", "park", "a call to `unpark`"),
        ("process", "wait", "a child process to exit"),
        ("net", "accept", ACCEPT_WAIT),
        ("net", "connect", "a network connection to open"),
        ("net", "read", READ_WAIT),
        ("net", "recv", READ_WAIT),
        ("net", "write", "a write to a socket to complete"),
        ("io", "read", READ_WAIT),
        ("io", "write", "a write operation to complete"),
    ];
    let is_match = |(path_part, name, _): &&(&str, &str, &str)| {
        file.contains(path_part) && function.starts_with(name)
    };
    BLOCKING_FUNCTIONS.iter().find(is_match).map(|(_, _, reason)| *reason)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wait_reason_is_derived_from_the_blocking_std_function() {
        for (file, function, expected) in [
            ("library/std/src/sync/poison/mutex.rs", "lock", Some(LOCK_WAIT)),
            ("library/std/src/sync/mpsc/mod.rs", "send", Some("a `send` on a channel to complete")),
            ("library/std/src/thread/functions.rs", "sleep_ms", Some("a `sleep` call to return")),
            ("library/std/src/os/unix/net/listener.rs", "accept", Some(ACCEPT_WAIT)),
            ("library/core/src/ops/function.rs", "call_once", None),
        ] {
            assert_eq!(
                wait_reason(&(file.into(), function.into())),
                expected,
                "{file}: {function}"
            );
        }
    }
}
