//! Describes what threads are waiting for, grouped by cause. This helps to explain why a program
//! makes no progress.
//!
//! A thread that waits for a lock is usually not listed as a cause. The cause is the thread that
//! holds the lock, together with whatever that thread is waiting for.

mod deadlock;
pub(crate) mod deadlock_text;

use std::fmt::Write as _;
use std::panic::Location;
use std::time::Duration;

use protocol::clue::WAITS_WITH_LOCK;
#[doc(inline)]
pub use protocol::node::{Held, Thread, Wait, WaitKind};
use protocol::{Warning, WarningKind};

pub(crate) use self::deadlock::ENDLESS_WAIT;
pub use self::deadlock::{deadlock, lasting_cycle, standstill_deadlock};
use crate::context::{self, Runtime};
use crate::os::source_paths;
pub use crate::sim::Snapshot;

/// Maximum number of causes that are described. For the remaining causes, only the number of
/// threads is shown.
const MAX_CAUSES: usize = 8;
/// Maximum number of thread names in one line of the description.
const MAX_NAMES_PER_LINE: usize = 3;

/// A thread is blamed if it waits at least this long while it holds a lock that other threads need.
pub(crate) const LONG_WAIT: Duration = Duration::from_secs(1);

/// The words with which [`explained`] appends a blamed thread to a message.
pub(crate) const LIKELY_CAUSE: &str = ". Likely cause: ";

/// Description of a wait for a lock. Waits are sorted by comparing their descriptions with this
/// constant, `READ_WAIT` and `ACCEPT_WAIT`. Code that describes a thread must therefore use these
/// constants.
pub(crate) const LOCK_WAIT: &str = "a lock";
/// Description of a wait for a lock of the standard library.
pub(crate) const STD_LOCK_WAIT: &str = "a lock from `std::sync`";
/// Description of a wait for input from a socket or a file.
pub(crate) const READ_WAIT: &str = "data to read";
/// Description of a wait for a client on a listening socket.
pub(crate) const ACCEPT_WAIT: &str = "an incoming connection";

/// A high-level call, such as an RPC. Diagnostics show this call instead of the low-level wait
/// inside it.
#[derive(Clone, Copy, Debug)]
pub struct BlockingCall {
    /// A description of what the caller waits for, such as `the reply to an RPC`.
    pub awaits: &'static str,
    /// The source location of the call, if it is known.
    pub at: Option<&'static Location<'static>>,
}

impl BlockingCall {
    /// Runs `work`. If the thread blocks during `work`, diagnostics report that it is waiting for
    /// this call.
    pub fn during<T>(self, work: impl FnOnce() -> T) -> T {
        let Runtime::Sim(sim) = context::runtime() else { return work() };
        let outer_call = sim.set_call(Some(self));
        let result = work();
        sim.set_call(outer_call);
        result
    }
}

/// Returns the state of each thread of the current simulation, in order of creation. The result is
/// empty on the real clock. The [`Host`](crate::guest::Host) of a guest simulation may also call
/// this function.
///
/// ```
/// use labrt::thread::{Builder, sleep};
/// use labrt::time::Duration;
/// use labrt::waits::{BlockingCall, here, told};
/// use labrt::world::{Config, elapsed, run};
///
/// let lines = run(Config::sim(1), || {
///     let call = BlockingCall { awaits: "the reply to an RPC", at: None };
///     Builder::new().name("client").spawn(move || call.during(|| sleep(Duration::from_hours(1))));
///     sleep(Duration::from_secs(3));
///     told(&[here()], elapsed())
/// });
/// assert_eq!(lines.returned().unwrap()[0], "client has waited 3.0 s for the reply to an RPC");
/// ```
pub fn here() -> Vec<Thread> {
    context::current_sim().map_or_default(|sim| sim.threads(None))
}

/// Describes what threads are waiting for at the time `now`, with one line for each cause. `worlds`
/// contains one list of threads for each simulation or process.
///
/// The causes are listed in the following order. Within each of the last three categories, the
/// longest wait comes first.
///
/// 1. Threads that hold a lock that other threads are waiting for.
/// 2. Other threads that may be delaying the rest.
/// 3. Groups of idle threads, and threads that wait for data or for a lock with an unknown holder.
/// 4. Threads that listen for connections.
pub fn told(worlds: &[Vec<Thread>], now: Duration) -> Vec<String> {
    describe_waits(worlds, now).into_iter().map(|line| line.message).collect()
}

/// Returns the lines of [`told`], each with the source location that the line is about.
pub(crate) fn describe_waits(worlds: &[Vec<Thread>], now: Duration) -> Vec<Warning> {
    group_waits(worlds, now, |_, role| !matches!(role, LockRole::Waiter))
}

/// Describes the threads that `is_listed` accepts.
fn group_waits(
    worlds: &[Vec<Thread>],
    now: Duration,
    is_listed: impl Fn(&Thread, &LockRole<'_>) -> bool,
) -> Vec<Warning> {
    let mut causes = Vec::new();
    for world in worlds {
        for thread in world {
            match lock_role(thread, world) {
                role if !is_listed(thread, &role) => {}
                LockRole::Holder(held, waiter_count) => {
                    causes.push(WaitCause {
                        threads: vec![thread],
                        contended_lock: Some((held, waiter_count)),
                    });
                }
                _ => add_to_causes(&mut causes, thread),
            }
        }
    }
    let sort_key = |cause: &WaitCause<'_>| {
        let waiter_count = cause.contended_lock.map_or(0, |(_, waiter_count)| waiter_count);
        (std::cmp::Reverse(waiter_count), cause.rank(), cause.earliest_wait_start().unwrap_or(now))
    };
    causes.sort_by_key(sort_key);
    let omitted = causes.split_off(causes.len().min(MAX_CAUSES));
    let mut lines: Vec<Warning> = causes.iter().map(|cause| cause.describe(now)).collect();
    match omitted.iter().map(|cause| cause.threads.len()).sum() {
        0 => {}
        1 => lines.push("and 1 more thread".into()),
        count => lines.push(format!("and {count} more threads").into()),
    }
    lines
}

/// Explains why a program makes no progress. Returns the extended `message`, and lines like those
/// of [`told`]. The lines describe the threads that hold a lock or have been blocked for long, and
/// the test's calls to the submission. Idle threads are left out.
///
/// If one thread is blocking the others, a description of that thread is appended to `message`.
/// Such a thread holds a lock that other threads need, and has waited at least one second for
/// something other than a lock.
pub fn explained(message: String, worlds: &[Vec<Thread>], now: Duration) -> (String, Vec<String>) {
    let with_culprit = describe_culprit(&message, worlds, now)
        .map(|culprit| format!("{message}{LIKELY_CAUSE}{culprit}"));
    let is_starved = |thread: &Thread| {
        thread.wait.as_ref().is_some_and(|wait| wait.lock.is_some())
            && wait_time(thread, now) >= LONG_WAIT
    };
    // A running thread usually releases its lock in a moment.
    let has_starved_thread = worlds.iter().flatten().any(is_starved);
    let suspects = group_waits(worlds, now, |thread, role| match role {
        LockRole::Holder(..) => thread.wait.is_some() || has_starved_thread,
        _ => is_suspect(thread, now),
    });
    (with_culprit.unwrap_or(message), suspects.into_iter().map(|line| line.message).collect())
}

/// Returns whether `thread` may explain a lack of progress, although no other thread waits for its
/// locks. A thread that sleeps or waits for work explains nothing.
fn is_suspect(thread: &Thread, now: Duration) -> bool {
    use WaitKind::{Join, Lock, Send, StdLock};
    let Some(wait) = &thread.wait else { return false };
    let is_blocked = !thread.holds.is_empty() || matches!(wait.kind, Lock | StdLock | Join | Send);
    let is_in_submission = thread.at.as_deref().is_some_and(source_paths::is_submission_code);
    is_in_submission
        && (thread.works_for.is_some() || is_blocked && wait_time(thread, now) >= LONG_WAIT)
}

/// Returns for how long `thread` has been waiting at the time `now`.
fn wait_time(thread: &Thread, now: Duration) -> Duration {
    let since = thread.wait.as_ref().and_then(|wait| wait.since);
    since.map_or_default(|since| now.saturating_sub(since))
}

/// Returns the server to which `thread` belongs, such as `server 2`.
fn server_of(thread: &Thread) -> Option<&str> {
    thread.name.split_once('/').map(|(server, _)| server)
}

/// Returns whether [`explained`] blames a thread that waits while it holds a lock.
pub fn has_culprit(worlds: &[Vec<Thread>], now: Duration) -> bool {
    describe_culprit("", worlds, now).is_some()
}

/// Describes a thread that has waited for a long time while it holds a lock that other threads
/// need. If `message` starts with the name of a server, threads of that server are preferred.
#[doc(hidden)]
pub fn describe_culprit(message: &str, worlds: &[Vec<Thread>], now: Duration) -> Option<Warning> {
    let holders = worlds.iter().flat_map(|world| {
        world.iter().filter_map(|thread| match lock_role(thread, world) {
            LockRole::Holder(held, waiter_count) => {
                Some((thread, thread.wait.as_ref()?, held, waiter_count))
            }
            _ => None,
        })
    });
    let is_long_wait = |wait: &Wait| {
        wait.lock.is_none()
            && wait.since.is_some_and(|since| now.saturating_sub(since) >= LONG_WAIT)
    };
    let is_on_other_server =
        |thread: &Thread| thread.name.split('/').next() != message.split(':').next();
    let (thread, wait, held, _) = holders.filter(|(_, wait, ..)| is_long_wait(wait)).min_by_key(
        |(thread, wait, _, waiter_count)| {
            (is_on_other_server(thread), std::cmp::Reverse(*waiter_count), wait.since)
        },
    )?;
    let name = if thread.name.is_empty() { "a thread" } else { &thread.name };
    let (at, location) = match thread.at.as_ref().filter(|at| source_paths::is_submission_code(at))
    {
        Some(at) => (at, format!(" at {at}")),
        None => (&held.at, format!(" (the thread took the lock at {})", held.at)),
    };
    Some(Warning::at(at, format!("{name} {WAITS_WITH_LOCK} {}{location}", wait.what)))
}

/// The role of a thread in the contention for locks.
enum LockRole<'a> {
    /// The thread holds this lock, and the given number of threads are waiting for it.
    Holder(&'a Held, usize),
    /// The thread waits for a lock whose holder is described separately.
    Waiter,
    /// The thread holds no contended lock, and does not wait for a lock with a known holder.
    Other,
}

fn lock_role<'a>(thread: &'a Thread, world: &[Thread]) -> LockRole<'a> {
    let count_waiters =
        |lock: u32| world.iter().filter(|other| waits_for_lock(other, lock)).count();
    let held_locks = thread.holds.iter().map(|held| (held, count_waiters(held.lock)));
    if let Some((held, waiter_count)) =
        held_locks.max_by_key(|(_, waiter_count)| *waiter_count).filter(|held_lock| held_lock.1 > 0)
    {
        return LockRole::Holder(held, waiter_count);
    }
    let lock = thread.wait.as_ref().and_then(|wait| wait.lock);
    let is_held = |lock| world.iter().any(|other| other.holds.iter().any(|held| held.lock == lock));
    if lock.is_some_and(is_held) { LockRole::Waiter } else { LockRole::Other }
}

fn waits_for_lock(thread: &Thread, lock: u32) -> bool {
    thread.wait.as_ref().is_some_and(|wait| wait.lock == Some(lock))
}

/// Returns whether two threads are waiting for the same thing at the same source location.
fn has_same_wait(first: &Thread, second: &Thread) -> bool {
    let wait_reason = |thread: &Thread| thread.wait.as_ref().map(|wait| wait.what.clone());
    let is_test_call = |thread: &Thread| thread.works_for.is_some();
    first.at == second.at
        && is_test_call(first) == is_test_call(second)
        && wait_reason(first) == wait_reason(second)
}

/// A group of threads that are waiting for the same thing. It is described in one line.
struct WaitCause<'a> {
    threads: Vec<&'a Thread>,
    /// The contended lock that the thread holds, and the number of threads that wait for it. If
    /// this is set, `threads` contains exactly one thread.
    contended_lock: Option<(&'a Held, usize)>,
}

fn add_to_causes<'a>(causes: &mut Vec<WaitCause<'a>>, thread: &'a Thread) {
    let is_same_cause = |cause: &&mut WaitCause<'a>| {
        cause.contended_lock.is_none() && has_same_wait(cause.threads[0], thread)
    };
    match causes.iter_mut().find(is_same_cause) {
        Some(cause) => cause.threads.push(thread),
        None => causes.push(WaitCause { threads: vec![thread], contended_lock: None }),
    }
}

impl WaitCause<'_> {
    /// Returns the sort rank of this cause. A cause with a lower rank is more likely to explain a
    /// stall.
    fn rank(&self) -> u8 {
        let Thread { wait: Some(wait), works_for: None, .. } = self.threads[0] else { return 0 };
        match &*wait.what {
            ACCEPT_WAIT => 2,
            LOCK_WAIT | READ_WAIT => 1,
            // Rank these threads as unimportant, because every server has idle threads that wait
            // for work.
            _ if self.threads.len() > 1
                && matches!(wait.kind, WaitKind::Timed | WaitKind::Event) =>
            {
                1
            }
            _ => 0,
        }
    }

    /// Returns the earliest time at which one of the threads started to wait.
    fn earliest_wait_start(&self) -> Option<Duration> {
        self.threads.iter().filter_map(|thread| thread.wait.as_ref()?.since).min()
    }

    fn describe(&self, now: Duration) -> Warning {
        let is_single = self.threads.len() == 1;
        let mut text = self.format_names();
        match &self.threads[0].wait {
            Some(wait) => {
                text += if is_single { " has waited" } else { " have waited" };
                if let Some(since) = self.earliest_wait_start() {
                    let prefix = if is_single { "" } else { "up to " };
                    let _ = write!(text, " {prefix}{}", format_duration(now.saturating_sub(since)));
                }
                let _ = write!(text, " for {}", wait.what);
            }
            None if self.threads[0].at.is_none() => {
                text += if is_single { " is still alive" } else { " are still alive" }
            }
            None => text += if is_single { " is ready to run" } else { " are ready to run" },
        }
        if let Some(location) = &self.threads[0].at {
            let _ = write!(text, " at {location}");
        }
        if let Some((held, waiter_count)) = self.contended_lock {
            let waiters_text = if waiter_count == 1 {
                "1 thread is waiting".into()
            } else {
                format!("{waiter_count} threads are waiting")
            };
            let _ = write!(
                text,
                ", while holding a lock that it took at {} ({waiters_text} for that lock)",
                held.at
            );
        }
        if let (None, [Thread { holds, .. }]) = (self.contended_lock, &self.threads[..])
            && let Some(held) = holds.first()
        {
            let _ = write!(text, ", while holding a lock that it took at {}", held.at);
        }
        let location =
            self.contended_lock.map(|(held, _)| &held.at).or(self.threads[0].at.as_ref());
        Warning { message: text, kind: location.cloned().map(WarningKind::Location) }
    }

    /// Formats the names of the threads, such as `server 0/applier, server 1/applier and 3 more`.
    /// Unnamed threads are shown as a count.
    fn format_names(&self) -> String {
        let mut names: Vec<(&str, usize)> = Vec::new();
        for thread in &self.threads {
            match names.iter_mut().find(|(name, _)| *name == thread.name) {
                Some((_, count)) => *count += 1,
                None => names.push((&thread.name, 1)),
            }
        }
        let format_name = |&(name, count): &(&str, usize)| match (name, count) {
            ("", 1) => "a thread".to_owned(),
            ("", _) => format!("{count} threads"),
            (_, 1) => name.to_owned(),
            (_, _) => format!("{name} ({count} threads)"),
        };
        let shown_count =
            if names.len() > MAX_NAMES_PER_LINE { MAX_NAMES_PER_LINE - 1 } else { names.len() };
        let mut parts: Vec<String> = names[..shown_count].iter().map(format_name).collect();
        let omitted_count: usize = names[shown_count..].iter().map(|(_, count)| count).sum();
        if omitted_count > 0 {
            parts.push(format!("{omitted_count} more"));
        }
        let last = parts.pop().unwrap_or_default();
        if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) }
    }
}

/// Formats a duration for display, such as `57.7 s` or `20 ms`.
fn format_duration(time: Duration) -> String {
    if time < Duration::from_secs(1) {
        format!("{} ms", time.as_millis())
    } else {
        format!("{:.1} s", time.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Duration = Duration::from_secs(10);

    fn waiting_thread(name: &str, reason: &str, line: u32) -> Thread {
        let since = NOW.checked_sub(Duration::from_secs(line.into()));
        Thread {
            name: name.into(),
            wait: Some(Wait { what: reason.into(), since, ..Wait::default() }),
            at: Some(format!("src/lib.rs:{line}:1")),
            ..Thread::default()
        }
    }

    fn waiting_for_lock(lock: u32, thread: Thread) -> Thread {
        let wait = thread.wait.map(|wait| Wait { lock: Some(lock), kind: WaitKind::Lock, ..wait });
        Thread { wait, ..thread }
    }

    fn holding_lock(lock: u32, thread: Thread) -> Thread {
        Thread { holds: vec![Held { lock, at: format!("src/lib.rs:{lock}0:9") }], ..thread }
    }

    #[test]
    fn wait_report_groups_lock_waiters_under_the_lock_holder() {
        let waiters =
            (2..9).map(|line| waiting_for_lock(1, waiting_thread("handler", "a lock", line)));
        let first_world =
            waiters.chain([holding_lock(1, waiting_thread("ticker", "a reply", 1))]).collect();
        // Lock IDs are local to a simulation, so ID 1 refers to a different lock in the second
        // list.
        let second_world = vec![
            waiting_thread("sleeper", "the end of a sleep", 3),
            waiting_for_lock(1, waiting_thread("b", "a lock", 2)),
        ];
        assert_eq!(
            told(&[first_world, second_world], NOW),
            [
                "ticker has waited 1.0 s for a reply at src/lib.rs:1:1, while holding a lock that \
                 it took at src/lib.rs:10:9 (7 threads are waiting for that lock)",
                "sleeper has waited 3.0 s for the end of a sleep at src/lib.rs:3:1",
                "b has waited 2.0 s for a lock at src/lib.rs:2:1",
            ]
        );
    }

    #[test]
    fn wait_report_lists_each_holder_in_a_chain_of_locks() {
        let first = holding_lock(1, waiting_thread("a", "a reply", 1));
        let second = holding_lock(2, waiting_for_lock(1, waiting_thread("b", "a lock", 2)));
        let third = [3, 4].map(|line| waiting_for_lock(2, waiting_thread("c", "a lock", line)));
        let world = [vec![first, second], third.to_vec()].concat();
        assert_eq!(
            told(&[world], NOW),
            [
                "b has waited 2.0 s for a lock at src/lib.rs:2:1, while holding a lock that it \
                 took at src/lib.rs:20:9 (2 threads are waiting for that lock)",
                "a has waited 1.0 s for a reply at src/lib.rs:1:1, while holding a lock that it \
                 took at src/lib.rs:10:9 (1 thread is waiting for that lock)",
            ]
        );
    }

    #[test]
    fn wait_report_groups_threads_blocked_at_the_same_line() {
        let servers = |count: u32| {
            let server_threads =
                |server| vec![waiting_thread(&format!("server {server}/applier"), "a signal", 5)];
            told(&(0..count).map(server_threads).collect::<Vec<_>>(), NOW)
        };
        assert_eq!(
            servers(1),
            ["server 0/applier has waited 5.0 s for a signal at src/lib.rs:5:1"]
        );
        let two_servers = "server 0/applier and server 1/applier have waited up to 5.0 s for a \
                    signal at src/lib.rs:5:1";
        assert_eq!(servers(2), [two_servers]);
        let five_servers = "server 0/applier, server 1/applier and 3 more have waited up to 5.0 s \
                   for a signal at src/lib.rs:5:1";
        assert_eq!(servers(5), [five_servers]);
        let world = [3, 3, 3].map(|line| waiting_thread("handler", "a signal", line)).to_vec();
        let same_name =
            "handler (3 threads) have waited up to 3.0 s for a signal at src/lib.rs:3:1";
        assert_eq!(told(&[world], NOW), [same_name]);
    }

    #[test]
    fn wait_report_lists_the_longest_waiting_threads_first() {
        let world: Vec<Thread> =
            (1..=10).map(|line| waiting_thread("t", "a message", line)).collect();
        let lines = told(&[world], NOW);
        assert_eq!(lines[0], "t has waited 10.0 s for a message at src/lib.rs:10:1");
        assert_eq!((lines.len(), lines[8].as_str()), (9, "and 2 more threads"));
    }

    #[test]
    fn wait_report_lists_the_most_informative_wait_reasons_first() {
        let world = vec![
            waiting_thread("listener", ACCEPT_WAIT, 9),
            waiting_thread("handler", READ_WAIT, 8),
            waiting_thread("main", "a lock", 7),
            waiting_thread("handler", "a channel to take its message", 6),
        ];
        let lines = told(&[world], NOW);
        let order = ["a channel to take", READ_WAIT, "a lock", ACCEPT_WAIT];
        assert_eq!(lines.len(), order.len());
        for (line, reason) in lines.iter().zip(order) {
            assert!(line.contains(reason), "{lines:?}");
        }
    }

    #[test]
    fn explanation_blames_a_waiting_holder_and_leaves_out_idle_threads() {
        let world = vec![
            waiting_thread("sleeper", "a timer", 9),
            waiting_for_lock(1, waiting_thread("applier", "a lock", 3)),
            Thread {
                works_for: Some(0),
                ..waiting_for_lock(1, waiting_thread("start", "a lock", 2))
            },
            holding_lock(1, waiting_thread("ticker", "a reply", 7)),
        ];
        let (message, details) = explained("no leader".into(), &[world], NOW);
        let cause = "ticker holds a lock while it waits for a reply at src/lib.rs:7:1";
        assert_eq!(message, format!("no leader. Likely cause: {cause}"));
        let names: Vec<_> = details.iter().filter_map(|line| line.split(' ').next()).collect();
        assert_eq!(names, ["ticker", "start", "applier"]);
    }

    #[test]
    fn wait_report_omits_unknown_thread_details() {
        assert_eq!(told(&[vec![Thread::default()]], NOW), ["a thread is still alive"]);
        assert_eq!(told(&[vec![Thread::default(); 2]], NOW), ["2 threads are still alive"]);
        assert_eq!(told(&[], NOW), [""; 0]);
    }
}
