//! Finds out what the OS threads of a process wait for, and since when: for processes that live on
//! the real clock and use the standard library's threads, locks and channels. On Linux; elsewhere
//! nothing is known.

#[cfg(target_os = "linux")]
use std::collections::BTreeMap;
use std::time::{Duration, Instant};

#[cfg(target_os = "linux")]
use crate::os::threads::{self, Id};
use crate::waits::Thread;
#[cfg(target_os = "linux")]
use crate::waits::Wait;

/// Remembers since when each thread of this process rests. That is as exact as the looks at them
/// are frequent.
///
/// ```
/// use labrt::survey::Survey;
///
/// let mut survey = Survey::default();
/// survey.look(); // now and then, while the process works
/// for thread in survey.threads() {
///     println!("after {:?}: a thread is at {:?}", survey.now(), thread.at);
/// }
/// ```
#[derive(Debug)]
pub struct Survey {
    began: Instant,
    #[cfg(target_os = "linux")]
    rests: BTreeMap<Id, IdleThread>,
}

/// A thread that has not used the processor for a while.
#[cfg(target_os = "linux")]
#[derive(Clone, Copy, Debug)]
struct IdleThread {
    /// Processor time that it had used by then.
    used: Duration,
    since: Duration,
}

impl Default for Survey {
    fn default() -> Self {
        Self {
            began: Instant::now(),
            #[cfg(target_os = "linux")]
            rests: BTreeMap::new(),
        }
    }
}

impl Survey {
    /// The time since the survey was made: the clock of the threads' waits.
    pub fn now(&self) -> Duration {
        self.began.elapsed()
    }
}

#[cfg(not(target_os = "linux"))]
impl Survey {
    /// Does nothing: threads cannot be looked at here.
    pub fn look(&mut self) {}

    /// Nothing, for that reason.
    pub fn threads(&mut self) -> Vec<Thread> {
        Vec::new()
    }
}

#[cfg(target_os = "linux")]
impl Survey {
    /// Looks which threads have worked since the last time. It disturbs none of them.
    pub fn look(&mut self) {
        let now = self.now();
        let rest = |id: Id| {
            let used = threads::processor_time(id)?;
            let before = self.rests.get(&id).filter(|rest| rest.used == used);
            Some((id, before.copied().unwrap_or(IdleThread { used, since: now })))
        };
        self.rests = threads::others().into_iter().filter_map(rest).collect();
    }

    /// The threads that have code of the submission on their stack, and what each is doing. Each is
    /// interrupted for a moment. Finding out where it is takes seconds.
    pub fn threads(&mut self) -> Vec<Thread> {
        self.look();
        let stacks = self.rests.iter().filter_map(|(id, rest)| Some((rest, threads::stack(*id)?)));
        // First all are asked, so that they are seen at about the same time.
        let stacks: Vec<_> = stacks.collect();
        let thread = |(rest, frames): (&IdleThread, crate::os::Frames)| {
            let (place, inside) = frames.own_place()?;
            let wait = inside.iter().find_map(|function| awaited(function)).map(|what| Wait {
                what: what.to_owned(),
                lock: None,
                since: Some(rest.since),
            });
            Some(Thread { at: Some(place), wait, ..crate::waits::unknown() })
        };
        stacks.into_iter().filter_map(thread).collect()
    }
}

/// Returns what a thread in this function waits for, if the function is one that waits: the first
/// row whose file and function match. The name of an inlined function says nothing of its type.
#[cfg(target_os = "linux")]
fn awaited((file, function): &(String, String)) -> Option<&'static str> {
    const FUNCTIONS: [(&str, &str, &str); 24] = [
        ("api/src/process/remote", "map", "the test's map function"),
        ("api/src/process/remote", "reduce", "the test's reduce function"),
        ("condvar", "wait", "a condition variable"),
        ("barrier", "wait", "others at a barrier"),
        ("mutex", "lock", "a lock"),
        ("rwlock", "read", "a lock"),
        ("rwlock", "write", "a lock"),
        ("mpmc", "send", "a channel to take its message"),
        ("mpsc", "send", "a channel to take its message"),
        ("channel", "send", "a channel to take its message"),
        ("mpmc", "recv", "a message from a channel"),
        ("mpsc", "recv", "a message from a channel"),
        ("channel", "recv", "a message from a channel"),
        ("thread", "sleep", "the end of a sleep"),
        ("thread", "join", "the end of a thread"),
        ("thread", "park", "being unparked"),
        ("process", "wait", "the end of a process"),
        ("net", "accept", "somebody to connect"),
        ("net", "connect", "a connection"),
        ("net", "read", "something to read"),
        ("net", "recv", "something to read"),
        ("net", "write", "somebody to read what it writes"),
        ("io", "read", "something to read"),
        ("io", "write", "the end of a write"),
    ];
    let is_in =
        |(part, name, _): &&(&str, &str, &str)| file.contains(part) && function.starts_with(name);
    FUNCTIONS.iter().find(is_in).map(|(_, _, what)| *what)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_function_says_what_is_awaited_in_it() {
        for (file, function, what) in [
            ("library/std/src/sync/poison/mutex.rs", "lock", Some("a lock")),
            ("library/std/src/sync/mpsc/mod.rs", "send", Some("a channel to take its message")),
            ("library/std/src/thread/functions.rs", "sleep_ms", Some("the end of a sleep")),
            ("library/std/src/os/unix/net/listener.rs", "accept", Some("somebody to connect")),
            ("library/core/src/ops/function.rs", "call_once", None),
        ] {
            assert_eq!(awaited(&(file.into(), function.into())), what, "{file}: {function}");
        }
    }
}
