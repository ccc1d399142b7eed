//! Commands: started, applied, agreed upon.

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use labrt::trace;
use protocol::trace::TraceEvent;
use raft_api::{Command, LogIndex, ServerId, Started, Term};
use rand::RngExt;

use super::leader::also;
use super::watch::Committed;
use super::{Cluster, name_servers};
use crate::hashes;
use crate::limits::{AGREE, APPLY, WAIT_LOOKS};

/// Between two looks at what was applied.
const LOOK: Duration = Duration::from_millis(20);
/// Between two rounds of asking when no server accepts.
const ASK: Duration = Duration::from_millis(50);

/// [`Cluster::wait`] sleeps this long at first, twice as long after each look,
const WAIT_FIRST: Duration = Duration::from_millis(10);
/// and no longer once it is this long.
const WAIT_LONG: Duration = Duration::from_secs(1);

/// The outcome of one attempt to agree, for the message when all fail.
struct Attempt {
    server: ServerId,
    started: Started,
    seen: Committed,
}

/// The servers that have accepted the command when an agreement fails.
#[derive(Default)]
struct Attempts {
    accepted: u32,
    last: Option<Attempt>,
}

impl Cluster {
    /// Which servers have applied `index` since their last start, and what.
    pub fn committed(&self, index: LogIndex) -> Committed {
        self.applied().at(index)
    }

    /// Expects that no server has applied `index`.
    pub fn nobody_committed(&self, index: LogIndex) -> Result {
        match self.committed(index) {
            Committed { command: None, .. } => Ok(()),
            Committed { servers, command: Some(command) } => {
                let (who, has) = (name_servers(&servers), has_or_have(servers.len()));
                let message = format!(
                    "expected nothing committed at index {index} yet; {who} {has} applied \
                     {command} there"
                );
                Err(self.misplaced(index, message))
            }
        }
    }

    /// Waits until `n` servers have applied `index` and returns the command. With a `term`, it
    /// gives up as soon as a server is in a later one: none, and no failure, since a new leader
    /// need not keep the entry.
    pub fn wait(&self, index: LogIndex, n: usize, term: Option<Term>) -> Result<Option<Command>> {
        let began = Instant::now();
        let since = labrt::world::elapsed();
        let mut pause = WAIT_FIRST;
        for _ in 0..WAIT_LOOKS.count() {
            if self.committed(index).servers.len() >= n {
                break;
            }
            thread::sleep(pause);
            if pause < WAIT_LONG {
                pause *= 2;
            }
            if term.is_some_and(|term| self.any_beyond(term)) {
                return Ok(None);
            }
        }
        let seen = self.committed(index);
        if seen.servers.len() >= n {
            return Ok(seen.command);
        }
        Err(self.ctx().overdue(format!(
            "expected {} to apply index {index}; after {:.1} s {}{}",
            servers(n),
            began.elapsed().as_secs_f64(),
            seen.describe(&self.connected()),
            self.what_keeps(index, &seen, since),
        )))
    }

    /// The end of a failure: what keeps others from applying `index`, too, as far as that is known.
    /// It was waited for `since` that time of the run.
    fn what_keeps(&self, index: LogIndex, seen: &Committed, since: Duration) -> String {
        let (safety, connected) = (&self.lab().observers.safety, self.connected());
        also(
            safety.note(|checkers| checkers.why_unapplied(index, &connected, &seen.servers, since)),
        )
    }

    /// Gets `n` servers to apply `command` and returns its index. A command that was accepted and
    /// then lost with its leader is started anew, so it may end up in the log twice.
    pub fn agree(&self, command: impl Into<Command>, n: usize) -> Result<LogIndex> {
        self.reach_agreement(&command.into(), n, true, AGREE.time())
    }

    /// As [`agree`](Self::agree), within another time than the courses' ten seconds.
    pub fn agree_within(
        &self,
        command: impl Into<Command>,
        n: usize,
        within: Duration,
    ) -> Result<LogIndex> {
        self.reach_agreement(&command.into(), n, true, within)
    }

    /// As [`agree`](Self::agree), but the first server that accepts the command must bring it
    /// about.
    pub fn agree_at_once(&self, command: impl Into<Command>, n: usize) -> Result<LogIndex> {
        self.reach_agreement(&command.into(), n, false, AGREE.time())
    }

    /// Agrees on a random command.
    pub fn agree_on_any(&self, n: usize) -> Result<LogIndex> {
        self.agree(random_command(), n)
    }

    fn reach_agreement(
        &self,
        command: &Command,
        n: usize,
        retry: bool,
        within: Duration,
    ) -> Result<LogIndex> {
        let began = Instant::now();
        let since = labrt::world::elapsed();
        let mut attempts = Attempts::default();
        let mut asked = 0;
        while began.elapsed() < within {
            let Some((server, started)) = self.ask_around(&mut asked, command) else {
                thread::sleep(ASK);
                continue;
            };
            let seen = self.applied_in_time(started.index, n, command);
            if seen.agrees(n, command) {
                trace::emit(
                    TraceEvent::Agree,
                    n as u32,
                    hashes::entry_hash(started.index, command),
                    format_args!("{command} at index {} is on {}", started.index, servers(n)),
                );
                return Ok(started.index);
            }
            attempts.accepted += 1;
            attempts.last = Some(Attempt { server, started, seen });
            if !retry {
                break;
            }
        }
        let (servers, waited) = (servers(n), began.elapsed().as_secs_f64());
        let (safety, connected) = (&self.lab().observers.safety, self.connected());
        Err(self.ctx().overdue(match safety.note(|it| it.stuck_after_snapshot(&connected)) {
            Some(cause) => format!("{cause}; so {servers} do not agree within {waited:.1} s"),
            None => format!(
                "expected {servers} to agree on command {command}; after {waited:.1} s {}",
                attempts.describe(self, since),
            ),
        }))
    }

    /// Goes once round the connected servers, beginning after the one asked last, until one
    /// accepts.
    fn ask_around(&self, asked: &mut ServerId, command: &Command) -> Option<(ServerId, Started)> {
        for _ in self.servers() {
            *asked = self.after(*asked, 1);
            if !self.is_connected(*asked) {
                continue;
            }
            if let Some(started) = self.submit(*asked, command) {
                return Some((*asked, started));
            }
        }
        None
    }

    /// Waits until `n` servers agree on `command` at `index`, or time is up. Returns what is
    /// applied there by then.
    fn applied_in_time(&self, index: LogIndex, n: usize, command: &Command) -> Committed {
        let began = Instant::now();
        loop {
            let seen = self.committed(index);
            if seen.agrees(n, command) || began.elapsed() >= APPLY.time() {
                return seen;
            }
            thread::sleep(LOOK);
        }
    }

    /// Starts `count` random commands on `server`, whether it accepts them or not.
    pub fn submit_any(&self, server: ServerId, count: usize) {
        for _ in 0..count {
            self.submit(server, &random_command());
        }
    }

    /// Starts `command` on `leader`, which must accept it.
    pub fn leader_accepts(&self, leader: ServerId, command: impl Into<Command>) -> Result<Started> {
        let command = command.into();
        self.submit(leader, &command).ok_or_else(|| {
            self.ctx().failure(format!(
                "expected server {leader}, which claimed leadership, to accept command {command}; \
                 it refused"
            ))
        })
    }

    /// Expects that a command has got an index of `expected`.
    pub fn index_within(
        &self,
        command: impl Into<Command>,
        index: LogIndex,
        expected: std::ops::RangeInclusive<LogIndex>,
    ) -> Result {
        if expected.contains(&index) {
            return Ok(());
        }
        let (first, last) = (expected.start(), expected.end());
        let range = match last - first {
            0 => format!("{first}"),
            _ => format!("{first} to {last}"),
        };
        let command = command.into();
        let message =
            format!("expected command {command} at index {range}; it is at index {index}");
        Err(if index > *last {
            self.misplaced(index, message)
        } else {
            self.ctx().failure(message)
        })
    }
}

impl Committed {
    fn agrees(&self, n: usize, command: &Command) -> bool {
        self.servers.len() >= n && self.command.as_ref() == Some(command)
    }
}

impl Committed {
    /// One line on which servers have applied which command there, and which of the `connected`
    /// ones have applied none.
    pub(super) fn describe(&self, connected: &[ServerId]) -> String {
        let Some(command) = &self.command else {
            return "no server has applied that index".to_owned();
        };
        let count = self.servers.len();
        let lacks = |server: &&ServerId| !self.servers.contains(server);
        let others: Vec<ServerId> = connected.iter().filter(lacks).copied().collect();
        let others = match others.len() {
            0 => String::new(),
            count => format!("; {} {} not", name_servers(&others), has_or_have(count)),
        };
        format!("{} {} applied {command} there{others}", servers(count), has_or_have(count))
    }
}

impl Attempts {
    /// `since` is the time of the run at which the first attempt began.
    fn describe(&self, cluster: &Cluster, since: Duration) -> String {
        let connected = cluster.connected();
        let Some(Attempt { server, started: Started { index, term }, seen }) = &self.last else {
            // Nobody is asked once more: whoever hangs would keep the verdict back.
            let winner = cluster.lab().observers.safety.latest_winner();
            let why = match (cluster.why_nobody_leads(since), winner) {
                (why, Some((server, term))) if why.is_empty() && connected.contains(&server) => {
                    format!(", not even server {server}, elected in term {term}")
                }
                (why, _) => why,
            };
            return format!("none of {} has accepted it{why}", name_servers(&connected));
        };
        let accepted = match self.accepted {
            1 => format!("server {server} has accepted it"),
            n => format!("it was accepted {n} times, last by server {server}"),
        };
        let why = cluster.what_keeps(*index, seen, since);
        let seen = seen.describe(&connected);
        format!("{accepted} at index {index} in term {term}, and {seen}{why}")
    }
}

fn has_or_have(count: usize) -> &'static str {
    if count == 1 { "has" } else { "have" }
}

/// "1 server", "3 servers".
fn servers(count: usize) -> String {
    match count {
        1 => "1 server".to_string(),
        n => format!("{n} servers"),
    }
}

/// A command that no other will equal.
pub fn random_command() -> Command {
    Command::Int(labrt::rand::rng().random_range(0..i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_is_said_who_has_not_applied_an_index() {
        let seen = |servers: &[ServerId]| Committed {
            servers: servers.to_vec(),
            command: (!servers.is_empty()).then_some(Command::Int(100)),
        };
        let all = [0, 1, 2, 3, 4];
        for (seen, connected, expected) in [
            (seen(&[]), &all[..], "no server has applied that index"),
            (seen(&all), &all, "5 servers have applied 100 there"),
            (seen(&[0, 1, 2, 4]), &all, "4 servers have applied 100 there; server 3 has not"),
            (seen(&[2]), &all[..3], "1 server has applied 100 there; servers 0 and 1 have not"),
        ] {
            assert_eq!(seen.describe(connected), expected);
        }
    }
}
