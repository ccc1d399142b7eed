//! Describes a deadlock with a short message, and one line for each thread.

use std::time::Duration;

use protocol::clue::WAITS_WITH_LOCK;
use protocol::hint::Part;

use super::{Held, Thread, WaitKind, format_duration, server_of, wait_time};
use crate::os::source_paths::{is_submission_code, is_toolkit_code, without_column};
use crate::verdict::{RuntimeFailure, VerdictKind};

/// Describes a cycle in which each thread waits for the next thread, and the last thread waits for
/// the first.
///
/// The description starts with the same thread wherever the cycle was entered, so that the runs
/// with one mistake have one location. That thread preferably waits while it holds a lock.
pub(crate) fn cycle(threads: &[&Thread]) -> RuntimeFailure {
    let holds_awaited_lock =
        |thread| threads.iter().any(|waiter| awaited_hold(waiter, thread).is_some());
    // Leave out the toolkit's threads that only pass on a call.
    let mut shown = threads.to_vec();
    if threads.iter().any(|thread| own_location(thread).is_some()) {
        shown.retain(|thread| own_location(thread).is_some() || holds_awaited_lock(thread));
    }
    let first = (0..shown.len()).min_by_key(|index| {
        let thread = shown[*index];
        let location = thread.at.as_deref().filter(|at| is_submission_code(at));
        (location.is_none(), !holds_awaited_lock(thread), awaits_lock(thread), location)
    });
    shown.rotate_left(first.unwrap_or_default());

    let names = Names::new(&shown);
    let blockers = shown.iter().cycle().skip(1);
    let details = shown.iter().zip(blockers).map(|(thread, next)| names.wait_line(thread, next));
    let message = match (&shown[..], names.common_server) {
        ([thread], _) => format!("{} waits for itself", thread.name),
        (_, Some(server)) => format!("{} threads of {server} wait for each other", shown.len()),
        (_, None) => format!("{} threads wait for each other", shown.len()),
    };
    let mut failure = deadlock_at(shown[0], message).with_details(details.collect());
    // Blame the order of the locks only if every thread holds a lock and waits for a lock.
    if shown.len() > 1 && threads.iter().all(|thread| awaits_lock(thread)) {
        let advice = "the order of the locks, which must be the same in all threads";
        failure.hint = Some(Box::new(Part::Locking.advise(advice)));
    }
    failure
}

/// Describes a lock that is never released. The first thread of `chain` holds the lock, and each
/// thread of `chain` waits for the next thread. `waiters` wait for the lock.
pub(super) fn blocked_holder(
    chain: &[&Thread],
    waiters: &[&Thread],
    now: Duration,
) -> RuntimeFailure {
    let holder = chain[0];
    let last = chain[chain.len() - 1];
    let names = Names::new(&[chain, waiters].concat());
    let mut details: Vec<String> =
        chain.array_windows().map(|[thread, next]| names.wait_line(thread, next)).collect();
    details.push(names.duration_line(last, now));
    details.extend(waiters.iter().map(|waiter| names.wait_line(waiter, holder)));
    let message = format!("{} {WAITS_WITH_LOCK} {}", holder.name, wait_reason(holder));
    let blamed = if own_location(holder).is_some() { holder } else { last };
    deadlock_at(blamed, message).with_details(details)
}

/// Describes the `waiters` of locks from the standard library that are never released.
pub(super) fn std_lock(waiters: &[&Thread], now: Duration) -> RuntimeFailure {
    let names = Names::new(waiters);
    let mut details: Vec<String> =
        waiters.iter().map(|waiter| names.duration_line(waiter, now)).collect();
    details.push("use the locks of `labrt::sync` to see which thread holds the lock".into());
    let message = format!("{} waits for a lock that is never released", waiters[0].name);
    deadlock_at(waiters[0], message).with_details(details)
}

#[track_caller]
fn deadlock_at(thread: &Thread, message: String) -> RuntimeFailure {
    let mut failure = RuntimeFailure::new(VerdictKind::Deadlock, message);
    failure.location = own_location(thread).map(str::to_owned);
    failure
}

/// Formats the lines about the threads of one deadlock.
struct Names<'a> {
    /// The server to which all threads belong. The message specifies this server, so the lines
    /// leave it out.
    common_server: Option<&'a str>,
}

impl<'a> Names<'a> {
    fn new(threads: &[&'a Thread]) -> Self {
        let is_common =
            |server: &&str| threads.iter().all(|thread| server_of(thread) == Some(*server));
        Self { common_server: server_of(threads[0]).filter(is_common) }
    }

    fn name<'t>(&self, thread: &'t Thread) -> &'t str {
        &thread.name[self.common_server.map_or(0, |server| server.len() + 1)..]
    }

    /// Describes where and why `thread` waits for `blocker`.
    fn wait_line(&self, thread: &Thread, blocker: &Thread) -> String {
        let other = self.name(blocker);
        let kind = thread.wait.as_ref().map(|wait| wait.kind);
        let reason = match (awaited_hold(thread, blocker), kind) {
            (Some(held), _) => format!("a lock that {other} took at {}", without_column(&held.at)),
            (_, Some(WaitKind::Send)) => format!("{other} to receive from a channel"),
            (_, Some(WaitKind::Event)) => format!("a message from {other}"),
            (_, Some(WaitKind::Rpc)) => format!("{other} to reply to an RPC"),
            (_, Some(WaitKind::Join)) => format!("{other} to exit"),
            _ => wait_reason(thread).to_owned(),
        };
        format!("{} waits{} for {reason}", self.name(thread), at_location(thread))
    }

    /// Describes a wait for a thread that the runtime does not know.
    fn duration_line(&self, thread: &Thread, now: Duration) -> String {
        let time = format_duration(wait_time(thread, now));
        let name = self.name(thread);
        let location = at_location(thread);
        format!("{name} has waited {time}{location} for {}", wait_reason(thread))
    }
}

/// Returns the lock of `holder` for which `waiter` is waiting.
fn awaited_hold<'a>(waiter: &Thread, holder: &'a Thread) -> Option<&'a Held> {
    let lock = waiter.wait.as_ref()?.lock?;
    holder.holds.iter().find(|held| held.lock == lock)
}

fn awaits_lock(thread: &Thread) -> bool {
    thread.wait.as_ref().is_some_and(|wait| wait.lock.is_some())
}

fn wait_reason(thread: &Thread) -> &str {
    thread.wait.as_ref().map_or("", |wait| &wait.what)
}

/// Returns where `thread` waits, unless that location is in the toolkit.
fn own_location(thread: &Thread) -> Option<&str> {
    thread.at.as_deref().filter(|location| !is_toolkit_code(location))
}

fn at_location(thread: &Thread) -> String {
    own_location(thread).map_or_default(|location| format!(" at {}", without_column(location)))
}
