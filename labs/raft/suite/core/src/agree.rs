//! Submits commands to a cluster and waits until the servers have applied them.

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use labrt::trace;
use protocol::hint::Explanation;
use protocol::trace::TraceEvent;
use raft_api::{Command, LogIndex, ServerId, Started, Term};
use rand::RngExt;

use super::leader::reason_suffix;
use super::watch::Committed;
use super::{Cluster, name_servers};
use crate::hashes;
use crate::limits::{AGREE_TIMEOUT, APPLY_TIMEOUT, MAX_COMMIT_POLLS};

/// Interval between two checks of whether the servers have applied a command.
const APPLY_POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Delay before a command is submitted again after every connected server has refused it.
const SUBMIT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// Initial delay between two checks in [`Cluster::wait`]. The delay doubles after each check.
const INITIAL_BACKOFF: Duration = Duration::from_millis(10);
/// The delay between two checks in `Cluster::wait` stops doubling once it reaches this value.
const BACKOFF_THRESHOLD: Duration = Duration::from_secs(1);

/// One failed attempt to get a command applied. The failure message describes the last attempt.
struct Attempt {
    server: ServerId,
    started: Started,
    committed: Committed,
}

/// Summary of the attempts in which a server accepted the command, but too few servers applied it.
#[derive(Default)]
struct Attempts {
    accepted_count: u32,
    last: Option<Attempt>,
}

impl Cluster {
    /// Returns the servers that have applied `index` since their last start, and the command that
    /// they applied.
    pub fn committed(&self, index: LogIndex) -> Committed {
        self.applied().at(index)
    }

    /// Checks that no server has applied `index`.
    pub fn nobody_committed(&self, index: LogIndex) -> Result {
        match self.committed(index) {
            Committed { command: None, .. } => Ok(()),
            Committed { servers, command: Some(command) } => {
                let (names, verb) = (name_servers(&servers), has_or_have(servers.len()));
                let message = format!(
                    "expected index {index} to be uncommitted, but {names} {verb} already applied \
                     command {command} at that index"
                );
                Err(self.wrong_index_failure(index, message))
            }
        }
    }

    /// Waits until `min_servers` servers have applied `index`, and returns the applied command.
    ///
    /// If `term` is given, returns `None` as soon as any server is in a later term. This is not a
    /// failure, because a new leader does not have to keep the entry.
    pub fn wait(
        &self,
        index: LogIndex,
        min_servers: usize,
        term: Option<Term>,
    ) -> Result<Option<Command>> {
        let start_time = Instant::now();
        let since = labrt::world::elapsed();
        let mut pause = INITIAL_BACKOFF;
        for _ in 0..MAX_COMMIT_POLLS.count() {
            if self.committed(index).servers.len() >= min_servers {
                break;
            }
            thread::sleep(pause);
            if pause < BACKOFF_THRESHOLD {
                pause *= 2;
            }
            if term.is_some_and(|term| self.any_beyond(term)) {
                return Ok(None);
            }
        }
        let committed = self.committed(index);
        if committed.servers.len() >= min_servers {
            return Ok(committed.command);
        }
        let reason = self.unapplied_reason(index, &committed, since);
        let waited = start_time.elapsed().as_secs_f64();
        let outcome = match reason.hint {
            Some(_) => format!(" within {waited:.1} s"),
            None => format!(". After {waited:.1} s, {}", committed.describe(&self.connected())),
        };
        let servers = format_server_count(min_servers);
        let expected = format!("expected {servers} to apply the entry at index {index}{outcome}");
        Err(self.ctx().overdue(reason.prefixed(expected)))
    }

    /// Returns a suffix for a failure message that explains why the remaining servers have not
    /// applied `index`. The suffix is empty if the reason is unknown.
    ///
    /// `since` is the elapsed time of the run when the wait began.
    fn unapplied_reason(
        &self,
        index: LogIndex,
        committed: &Committed,
        since: Duration,
    ) -> Explanation {
        let (safety, connected) = (&self.lab().observers.safety, self.connected());
        reason_suffix(safety.with_checkers(|checkers| {
            checkers.why_unapplied(index, &connected, &committed.servers, since)
        }))
    }

    /// Submits `command`, waits until `min_servers` servers have applied it, and returns its log
    /// index.
    ///
    /// If a leader accepts the command and then loses it, the command is submitted again. The log
    /// may therefore contain the command twice.
    pub fn agree(&self, command: impl Into<Command>, min_servers: usize) -> Result<LogIndex> {
        self.reach_agreement(&command.into(), min_servers, true, AGREE_TIMEOUT.time())
    }

    /// Like [`agree`](Self::agree), but uses the given `timeout` instead of the default of ten
    /// seconds.
    pub fn agree_within(
        &self,
        command: impl Into<Command>,
        min_servers: usize,
        timeout: Duration,
    ) -> Result<LogIndex> {
        self.reach_agreement(&command.into(), min_servers, true, timeout)
    }

    /// Like [`agree`](Self::agree), but does not retry. The first server that accepts the command
    /// must get it committed.
    pub fn agree_at_once(
        &self,
        command: impl Into<Command>,
        min_servers: usize,
    ) -> Result<LogIndex> {
        self.reach_agreement(&command.into(), min_servers, false, AGREE_TIMEOUT.time())
    }

    /// Submits a random command, waits until `min_servers` servers have applied it, and returns its
    /// log index.
    pub fn agree_on_any(&self, min_servers: usize) -> Result<LogIndex> {
        self.agree(random_command(), min_servers)
    }

    fn reach_agreement(
        &self,
        command: &Command,
        min_servers: usize,
        retry: bool,
        timeout: Duration,
    ) -> Result<LogIndex> {
        let start_time = Instant::now();
        let since = labrt::world::elapsed();
        let mut attempts = Attempts::default();
        let mut last_asked = 0;
        while start_time.elapsed() < timeout {
            let Some((server, started)) = self.submit_round_robin(&mut last_asked, command) else {
                thread::sleep(SUBMIT_RETRY_DELAY);
                continue;
            };
            let committed = self.poll_for_agreement(started.index, min_servers, command);
            if committed.has_agreement(min_servers, command) {
                trace::emit(
                    TraceEvent::Agree,
                    min_servers as u32,
                    hashes::entry_hash(started.index, command),
                    format_args!(
                        "command {command} at index {} is applied on {}",
                        started.index,
                        format_server_count(min_servers)
                    ),
                );
                return Ok(started.index);
            }
            attempts.accepted_count += 1;
            attempts.last = Some(Attempt { server, started, committed });
            if !retry {
                break;
            }
        }
        let (servers, waited) =
            (format_server_count(min_servers), start_time.elapsed().as_secs_f64());
        let (safety, connected) = (&self.lab().observers.safety, self.connected());
        let stuck = safety.with_checkers(|checkers| checkers.stuck_after_snapshot(&connected));
        if let Some(cause) = stuck {
            return Err(self.ctx().overdue(cause.prefixed(format!(
                "expected {servers} to apply a new command within {waited:.1} s. Cause: "
            ))));
        }
        let message = attempts.describe(self, since).prefixed(format!(
            "expected {servers} to apply command {command} within {waited:.1} s"
        ));
        Err(self.ctx().overdue(message).distinguished_by(attempts.last.is_some()))
    }

    /// Submits `command` to each connected server in turn, starting after `last_asked`, until a
    /// server accepts it. Returns that server and its response, or `None` if all servers refuse.
    fn submit_round_robin(
        &self,
        last_asked: &mut ServerId,
        command: &Command,
    ) -> Option<(ServerId, Started)> {
        for _ in self.servers() {
            *last_asked = self.after(*last_asked, 1);
            if !self.is_connected(*last_asked) {
                continue;
            }
            if let Some(started) = self.submit(*last_asked, command) {
                return Some((*last_asked, started));
            }
        }
        None
    }

    /// Waits until `min_servers` servers have applied `command` at `index`, or until the timeout
    /// expires. Returns the command applied at `index` by then, and the servers that applied it.
    fn poll_for_agreement(
        &self,
        index: LogIndex,
        min_servers: usize,
        command: &Command,
    ) -> Committed {
        let start_time = Instant::now();
        loop {
            let committed = self.committed(index);
            if committed.has_agreement(min_servers, command)
                || start_time.elapsed() >= APPLY_TIMEOUT.time()
            {
                return committed;
            }
            thread::sleep(APPLY_POLL_INTERVAL);
        }
    }

    /// Submits `count` random commands to `server`, and ignores whether the server accepts them.
    pub fn submit_any(&self, server: ServerId, count: usize) {
        for _ in 0..count {
            self.submit(server, &random_command());
        }
    }

    /// Submits `command` to `leader`. Returns an error if the leader refuses the command.
    pub fn leader_accepts(&self, leader: ServerId, command: impl Into<Command>) -> Result<Started> {
        let command = command.into();
        self.submit(leader, &command).ok_or_else(|| {
            self.ctx().failure(format!(
                "server {leader} claimed to be the leader, but then refused to accept command \
                 {command}"
            ))
        })
    }

    /// Checks that `index`, the log index that `command` received, is in the range `expected`.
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
        let message = format!(
            "expected command {command} at log index {range}, but the command is at index {index}"
        );
        Err(if index > *last {
            self.wrong_index_failure(index, message)
        } else {
            self.ctx().failure(message)
        })
    }
}

impl Committed {
    fn has_agreement(&self, min_servers: usize, command: &Command) -> bool {
        self.servers.len() >= min_servers && self.command.as_ref() == Some(command)
    }
}

impl Committed {
    /// Returns one line of text that reports how many servers have applied the command, and which
    /// of the `connected` servers have not.
    #[doc(hidden)]
    pub fn describe(&self, connected: &[ServerId]) -> String {
        let Some(command) = &self.command else {
            return "no server has applied an entry at that index".to_owned();
        };
        let count = self.servers.len();
        let has_not_applied = |server: &&ServerId| !self.servers.contains(server);
        let others: Vec<ServerId> = connected.iter().filter(has_not_applied).copied().collect();
        let others = match others.len() {
            0 => String::new(),
            count => format!(", but {} {} not", name_servers(&others), has_or_have(count)),
        };
        format!(
            "{} {} applied command {command} at that index{others}",
            format_server_count(count),
            has_or_have(count)
        )
    }
}

impl Attempts {
    /// Returns the end of a failure message, which gives the reason for the failed attempts, or
    /// else describes them. `since` is the elapsed time of the run when the first attempt began.
    fn describe(&self, cluster: &Cluster, since: Duration) -> Explanation {
        let connected = cluster.connected();
        let Some(Attempt { server, started: Started { index, term }, committed }) = &self.last
        else {
            // Use the checkers' data instead of querying the servers again, because a server that
            // hangs would delay the verdict.
            let winner = cluster.lab().observers.safety.latest_winner();
            let reason = match (cluster.no_leader_reason(since), winner) {
                (reason, Some((server, term)))
                    if reason.facts.is_empty() && connected.contains(&server) =>
                {
                    Explanation::without_hint(format!(
                        ". Even server {server}, which was elected leader in term {term}, did not \
                         accept the command"
                    ))
                }
                (reason, _) => reason,
            };
            return reason.prefixed(", but no server accepted it");
        };
        let reason = cluster.unapplied_reason(*index, committed, since);
        if reason.hint.is_some() {
            return reason;
        }
        let accepted = match self.accepted_count {
            1 => format!("Server {server} accepted the command"),
            n => format!("The command was accepted {n} times, most recently by server {server}"),
        };
        let description = committed.describe(&connected);
        reason.prefixed(format!(
            ". {accepted} at index {index} in term {term}. So far, {description}"
        ))
    }
}

fn has_or_have(count: usize) -> &'static str {
    if count == 1 { "has" } else { "have" }
}

/// Formats `count` as "1 server" or "3 servers".
fn format_server_count(count: usize) -> String {
    match count {
        1 => "1 server".to_string(),
        n => format!("{n} servers"),
    }
}

/// Returns a random integer command. The range is so large that the command is unique in practice.
pub fn random_command() -> Command {
    Command::Int(labrt::rand::rng().random_range(0..i64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_lists_the_servers_that_have_not_applied_an_index() {
        let applied_by = |servers: &[ServerId]| Committed {
            servers: servers.to_vec(),
            command: (!servers.is_empty()).then_some(Command::Int(100)),
        };
        let all = [0, 1, 2, 3, 4];
        for (committed, connected, expected) in [
            (applied_by(&[]), &all[..], "no server has applied an entry at that index"),
            (applied_by(&all), &all, "5 servers have applied command 100 at that index"),
            (
                applied_by(&[0, 1, 2, 4]),
                &all,
                "4 servers have applied command 100 at that index, but server 3 has not",
            ),
            (
                applied_by(&[2]),
                &all[..3],
                "1 server has applied command 100 at that index, but servers 0 and 1 have not",
            ),
        ] {
            assert_eq!(committed.describe(connected), expected);
        }
    }
}
