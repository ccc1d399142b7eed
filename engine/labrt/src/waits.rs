//! The waits of threads at one moment, told by cause: useful when something is awaited in vain.
//!
//! A thread that wants a lock is no cause. The cause is the thread that holds it, and what that
//! thread waits for itself.

use std::fmt::Write as _;
use std::panic::Location;
use std::time::Duration;

use protocol::clue::{LOOK_AT, WAITS_WITH_LOCK};
#[doc(inline)]
pub use protocol::node::{Held, Thread, Wait};

use crate::context::{self, Current};
use crate::sim::task::WaitFor;

/// The most causes that are told; of the others there is the number of threads.
const MOST_TOLD: usize = 8;
/// The most threads that a line names.
const MOST_NAMED: usize = 3;

/// No thread should wait so long while it holds a lock that others want.
const LONG: Duration = Duration::from_secs(1);

/// The waits of a thread that has nothing to do.
const IDLE: [WaitFor; 4] = [WaitFor::Sleep, WaitFor::Condvar, WaitFor::Receive, WaitFor::Select];

/// A call that a thread waits in, as its author knows it.
#[derive(Clone, Copy, Debug)]
pub struct Call {
    /// The thing that the caller waits for, whatever happens inside: `the reply to an RPC`.
    pub awaits: &'static str,
    /// Where the call was made; none where that is not known.
    pub at: Option<&'static Location<'static>>,
}

impl Call {
    /// Does `work`. If the thread has to wait meanwhile, it waits for this call.
    pub fn during<T>(self, work: impl FnOnce() -> T) -> T {
        let Current::Sim(sim) = context::current() else { return work() };
        let outer = sim.set_call(Some(self));
        let done = work();
        sim.set_call(outer);
        done
    }
}

/// The threads of the current world and what each is doing, in order of creation; none in the real
/// world, where that is not known. A guest's [host](crate::guest::Host) may ask, too.
///
/// ```
/// use labrt::thread::{Builder, sleep};
/// use labrt::time::Duration;
/// use labrt::waits::{Call, here, told};
/// use labrt::world::{Config, elapsed, run};
///
/// let lines = run(Config::sim(1), || {
///     let call = Call { awaits: "the reply to an RPC", at: None };
///     Builder::new().name("client").spawn(move || call.during(|| sleep(Duration::from_hours(1))));
///     sleep(Duration::from_secs(3));
///     told(&[here()], elapsed())
/// });
/// assert_eq!(lines.returned().unwrap()[0], "client has waited 3.0 s for the reply to an RPC");
/// ```
pub fn here() -> Vec<Thread> {
    context::sim().map(|sim| sim.threads(None)).unwrap_or_default()
}

/// Tells what the threads of these worlds wait for at the moment `now`, in one line for each cause.
/// Threads that hold a lock that others want come first. Then come the others, the longest wait
/// first: those that may keep others waiting, then those that wait for a lock with an unknown
/// holder, for something to read or for work, and last those that listen for connections.
///
/// ```
/// use labrt::waits::{Held, Thread, Wait, told};
/// use std::time::Duration;
///
/// let wait = |what: &str, lock| Wait { what: what.into(), lock, since: Some(Duration::ZERO) };
/// let holder = Thread {
///     name: "ticker".into(),
///     wait: Some(wait("a reply", None)),
///     at: Some("src/server.rs:20:9".into()),
///     holds: vec![Held { lock: 1, at: "src/server.rs:10:5".into() }],
/// };
/// let other = Thread {
///     name: "applier".into(),
///     wait: Some(wait("a lock", Some(1))),
///     at: Some("src/server.rs:70:5".into()),
///     holds: Vec::new(),
/// };
/// assert_eq!(
///     told(&[vec![holder, other]], Duration::from_secs(7)),
///     ["ticker has waited 7.0 s for a reply at src/server.rs:20:9, and holds the lock that it \
///       took at src/server.rs:10:5; 1 thread waits for that lock"]
/// );
/// ```
pub fn told(worlds: &[Vec<Thread>], now: Duration) -> Vec<String> {
    let mut causes = Vec::new();
    for world in worlds {
        for thread in world {
            match role(thread, world) {
                Role::Holds(held, wanted) => {
                    causes.push(Cause { threads: vec![thread], keeps: Some((held, wanted)) });
                }
                Role::Wants => {}
                Role::Other => add(&mut causes, thread),
            }
        }
    }
    let order = |cause: &Cause<'_>| {
        let wanted = cause.keeps.map_or(0, |(_, wanted)| wanted);
        (std::cmp::Reverse(wanted), cause.rank(), cause.since().unwrap_or(now))
    };
    causes.sort_by_key(order);
    let rest = causes.split_off(causes.len().min(MOST_TOLD));
    let mut lines: Vec<String> = causes.iter().map(|cause| cause.text(now)).collect();
    match rest.iter().map(|cause| cause.threads.len()).sum() {
        0 => {}
        1 => lines.push("and 1 more thread".into()),
        more => lines.push(format!("and {more} more threads")),
    }
    lines
}

/// Explains why nothing goes on: adds to `message` the thread that keeps others waiting, if there
/// is one, and tells what [all wait for](told). That thread holds a lock that others want, and has
/// waited for a second or more for something that is no lock.
///
/// ```
/// use labrt::waits::{Held, Thread, Wait, explained};
/// use std::time::Duration;
///
/// let wait = |what: &str, lock| Wait { what: what.into(), lock, since: Some(Duration::ZERO) };
/// let holds = vec![Held { lock: 1, at: "src/server.rs:10:5".into() }];
/// let thread = |name: &str, wait, holds| Thread { name: name.into(), wait, at: None, holds };
/// let holder = thread("ticker", Some(wait("the reply to an RPC", None)), holds);
/// let other = thread("applier", Some(wait("a lock", Some(1))), Vec::new());
/// let (message, _) =
///     explained("no leader after 7 s".into(), &[vec![holder, other]], Duration::from_secs(7));
/// assert_eq!(
///     message,
///     "no leader after 7 s; ticker holds a lock while it waits for the reply to an RPC"
/// );
/// ```
pub fn explained(message: String, worlds: &[Vec<Thread>], now: Duration) -> (String, Vec<String>) {
    // The culprit replaces the message's own guess at the code.
    let facts = message.split(LOOK_AT).next().unwrap_or_default();
    let with_culprit = culprit(&message, worlds, now).map(|culprit| format!("{facts}; {culprit}"));
    (with_culprit.unwrap_or(message), told(worlds, now))
}

/// Describes that thread. It prefers one of the server with whose name `message` begins.
fn culprit(message: &str, worlds: &[Vec<Thread>], now: Duration) -> Option<String> {
    let holders = worlds.iter().flat_map(|world| {
        world.iter().filter_map(|thread| match role(thread, world) {
            Role::Holds(_, wanted) => Some((thread, thread.wait.as_ref()?, wanted)),
            _ => None,
        })
    });
    let waits_long = |wait: &Wait| {
        wait.lock.is_none() && wait.since.is_some_and(|since| now.saturating_sub(since) >= LONG)
    };
    let is_elsewhere = |thread: &Thread| thread.name.split('/').next() != message.split(':').next();
    let (thread, wait, _) =
        holders.filter(|(_, wait, _)| waits_long(wait)).min_by_key(|(thread, wait, wanted)| {
            (is_elsewhere(thread), std::cmp::Reverse(*wanted), wait.since)
        })?;
    let name = if thread.name.is_empty() { "a thread" } else { &thread.name };
    Some(format!("{name} {WAITS_WITH_LOCK} {}", wait.what))
}

/// Relation of a thread to the others.
enum Role<'a> {
    /// It holds this lock, and this many threads wait for it.
    Holds(&'a Held, usize),
    /// It waits for a lock whose holder is told.
    Wants,
    /// Neither.
    Other,
}

fn role<'a>(thread: &'a Thread, world: &[Thread]) -> Role<'a> {
    let wanted = |lock: u32| world.iter().filter(|other| wants(other, lock)).count();
    let kept = thread.holds.iter().map(|held| (held, wanted(held.lock)));
    if let Some((held, wanted)) = kept.max_by_key(|(_, wanted)| *wanted).filter(|kept| kept.1 > 0) {
        return Role::Holds(held, wanted);
    }
    let lock = thread.wait.as_ref().and_then(|wait| wait.lock);
    let holds = |lock| world.iter().any(|other| other.holds.iter().any(|held| held.lock == lock));
    if lock.is_some_and(holds) { Role::Wants } else { Role::Other }
}

/// A thread of which nothing is known but that it lives.
pub(crate) fn unknown() -> Thread {
    Thread { name: String::new(), wait: None, at: None, holds: Vec::new() }
}

fn wants(thread: &Thread, lock: u32) -> bool {
    thread.wait.as_ref().is_some_and(|wait| wait.lock == Some(lock))
}

/// Whether two threads wait for the same, in the same place.
fn is_like(one: &Thread, other: &Thread) -> bool {
    let what = |thread: &Thread| thread.wait.as_ref().map(|wait| wait.what.clone());
    one.at == other.at && what(one) == what(other)
}

/// Threads that wait for the same.
struct Cause<'a> {
    threads: Vec<&'a Thread>,
    /// The lock that the only one of them holds, and how many threads wait for it.
    keeps: Option<(&'a Held, usize)>,
}

fn add<'a>(causes: &mut Vec<Cause<'a>>, thread: &'a Thread) {
    let same = |cause: &&mut Cause<'a>| cause.keeps.is_none() && is_like(cause.threads[0], thread);
    match causes.iter_mut().find(same) {
        Some(cause) => cause.threads.push(thread),
        None => causes.push(Cause { threads: vec![thread], keeps: None }),
    }
}

impl Cause<'_> {
    /// How little it explains.
    fn rank(&self) -> u8 {
        match self.threads[0].wait.as_ref().map(|wait| &*wait.what) {
            Some("somebody to connect") => 2,
            Some("a lock" | "something to read") => 1,
            // Each server has such threads, which wait for work.
            Some(what) if self.threads.len() > 1 && IDLE.map(WaitFor::text).contains(&what) => 1,
            _ => 0,
        }
    }

    /// When the first of them began to wait.
    fn since(&self) -> Option<Duration> {
        self.threads.iter().filter_map(|thread| thread.wait.as_ref()?.since).min()
    }

    fn text(&self, now: Duration) -> String {
        let is_one = self.threads.len() == 1;
        let mut text = self.names();
        match &self.threads[0].wait {
            Some(wait) => {
                text += if is_one { " has waited" } else { " have waited" };
                if let Some(since) = self.since() {
                    let most = if is_one { "" } else { "up to " };
                    let _ = write!(text, " {most}{}", lasted(now.saturating_sub(since)));
                }
                let _ = write!(text, " for {}", wait.what);
            }
            None if self.threads[0].at.is_none() => text += if is_one { " lives" } else { " live" },
            None => text += if is_one { " is ready to run" } else { " are ready to run" },
        }
        if let Some(at) = &self.threads[0].at {
            let _ = write!(text, " at {at}");
        }
        if let Some((held, wanted)) = self.keeps {
            let who = if wanted == 1 {
                "1 thread waits".into()
            } else {
                format!("{wanted} threads wait")
            };
            let _ = write!(
                text,
                ", and holds the lock that it took at {}; {who} for that lock",
                held.at
            );
        }
        text
    }

    /// `server 0/applier, server 1/applier and 3 more`; their number where they have no names.
    fn names(&self) -> String {
        let mut names: Vec<(&str, usize)> = Vec::new();
        for thread in &self.threads {
            match names.iter_mut().find(|(name, _)| *name == thread.name) {
                Some((_, count)) => *count += 1,
                None => names.push((&thread.name, 1)),
            }
        }
        let text = |&(name, count): &(&str, usize)| match (name, count) {
            ("", 1) => "a thread".to_owned(),
            ("", _) => format!("{count} threads"),
            (_, 1) => name.to_owned(),
            (_, _) => format!("{name} ({count} threads)"),
        };
        let shown = if names.len() > MOST_NAMED { MOST_NAMED - 1 } else { names.len() };
        let mut parts: Vec<String> = names[..shown].iter().map(text).collect();
        let more: usize = names[shown..].iter().map(|(_, count)| count).sum();
        if more > 0 {
            parts.push(format!("{more} more"));
        }
        let last = parts.pop().unwrap_or_default();
        if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) }
    }
}

/// `57.7 s`, `20 ms`.
fn lasted(time: Duration) -> String {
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

    fn thread(name: &str, what: &str, line: u32) -> Thread {
        let since = NOW.checked_sub(Duration::from_secs(line.into()));
        Thread {
            name: name.into(),
            wait: Some(Wait { what: what.into(), lock: None, since }),
            at: Some(format!("src/lib.rs:{line}:1")),
            holds: Vec::new(),
        }
    }

    fn wants(lock: u32, thread: Thread) -> Thread {
        let wait = thread.wait.map(|wait| Wait { lock: Some(lock), ..wait });
        Thread { wait, ..thread }
    }

    fn holds(lock: u32, thread: Thread) -> Thread {
        Thread { holds: vec![Held { lock, at: format!("src/lib.rs:{lock}0:9") }], ..thread }
    }

    #[test]
    fn a_lock_is_told_once_with_its_holder() {
        let one = (2..9).map(|line| wants(1, thread("handler", "a lock", line)));
        let one = one.chain([holds(1, thread("ticker", "a reply", 1))]).collect();
        // In another world the same number is another lock.
        let other =
            vec![thread("sleeper", "the end of a sleep", 3), wants(1, thread("b", "a lock", 2))];
        assert_eq!(
            told(&[one, other], NOW),
            [
                "ticker has waited 1.0 s for a reply at src/lib.rs:1:1, and holds the lock that it \
                 took at src/lib.rs:10:9; 7 threads wait for that lock",
                "sleeper has waited 3.0 s for the end of a sleep at src/lib.rs:3:1",
                "b has waited 2.0 s for a lock at src/lib.rs:2:1",
            ]
        );
    }

    #[test]
    fn a_chain_of_locks_is_told_link_by_link() {
        let first = holds(1, thread("a", "a reply", 1));
        let second = holds(2, wants(1, thread("b", "a lock", 2)));
        let third = [3, 4].map(|line| wants(2, thread("c", "a lock", line)));
        let world = [vec![first, second], third.to_vec()].concat();
        assert_eq!(
            told(&[world], NOW),
            [
                "b has waited 2.0 s for a lock at src/lib.rs:2:1, and holds the lock that it took \
                 at src/lib.rs:20:9; 2 threads wait for that lock",
                "a has waited 1.0 s for a reply at src/lib.rs:1:1, and holds the lock that it took \
                 at src/lib.rs:10:9; 1 thread waits for that lock",
            ]
        );
    }

    #[test]
    fn threads_that_wait_for_the_same_are_told_together() {
        let servers = |count: u32| {
            let one = |server| vec![thread(&format!("server {server}/applier"), "a signal", 5)];
            told(&(0..count).map(one).collect::<Vec<_>>(), NOW)
        };
        assert_eq!(
            servers(1),
            ["server 0/applier has waited 5.0 s for a signal at src/lib.rs:5:1"]
        );
        let both = "server 0/applier and server 1/applier have waited up to 5.0 s for a signal at \
                    src/lib.rs:5:1";
        assert_eq!(servers(2), [both]);
        let all = "server 0/applier, server 1/applier and 3 more have waited up to 5.0 s for a \
                   signal at src/lib.rs:5:1";
        assert_eq!(servers(5), [all]);
        let world = [3, 3, 3].map(|line| thread("handler", "a signal", line)).to_vec();
        let same = "handler (3 threads) have waited up to 3.0 s for a signal at src/lib.rs:3:1";
        assert_eq!(told(&[world], NOW), [same]);
    }

    #[test]
    fn who_has_waited_longest_comes_first_and_the_rest_is_counted() {
        let world: Vec<Thread> = (1..=10).map(|line| thread("t", "a message", line)).collect();
        let lines = told(&[world], NOW);
        assert_eq!(lines[0], "t has waited 10.0 s for a message at src/lib.rs:10:1");
        assert_eq!((lines.len(), lines[8].as_str()), (9, "and 2 more threads"));
    }

    #[test]
    fn what_explains_most_comes_first() {
        let world = vec![
            thread("listener", "somebody to connect", 9),
            thread("handler", "something to read", 8),
            thread("main", "a lock", 7),
            thread("handler", "a channel to take its message", 6),
        ];
        let lines = told(&[world], NOW);
        let order = ["a channel to take", "something to read", "a lock", "somebody to connect"];
        assert_eq!(lines.len(), order.len());
        for (line, what) in lines.iter().zip(order) {
            assert!(line.contains(what), "{lines:?}");
        }
    }

    #[test]
    fn what_is_not_known_is_left_out() {
        assert_eq!(told(&[vec![unknown()]], NOW), ["a thread lives"]);
        assert_eq!(told(&[vec![unknown(); 2]], NOW), ["2 threads live"]);
        assert_eq!(told(&[], NOW), [""; 0]);
    }
}
