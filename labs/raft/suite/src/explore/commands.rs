//! Raft's meaning for the words of a scenario.

use labkit::player::{Trigger, Workload};
use labrt::time::Duration;
use raft_api::{Command, ServerId, Started};

use crate::Cluster;

/// Fresh commands for a cluster.
pub(super) struct Commands<'a> {
    pub(super) cluster: &'a Cluster,
    /// The time that its state machines take for a command.
    pub(super) pace: Duration,
    /// The last command that was given to a server.
    pub(super) last: i64,
}

impl Commands<'_> {
    /// A command that was not there before.
    pub(super) fn fresh(&mut self) -> Command {
        self.last += 1;
        Command::Int(self.last)
    }
}

impl Workload for Commands<'_> {
    fn submit(&mut self, servers: &[ServerId], count: u32) -> String {
        let mut answers = Vec::new();
        for &server in servers {
            for _ in 0..count {
                let command = self.fresh();
                if let Some(started) = self.cluster.submit(server, &command) {
                    answers.push((server, command, started));
                }
            }
        }
        accepted(&answers)
    }

    /// The leader of the highest term, of the servers that run.
    fn leader(&self) -> Option<ServerId> {
        let claims = self.cluster.running().into_iter().filter_map(|server| {
            let (term, leads) = self.cluster.state(server)?;
            leads.then_some((term, server))
        });
        claims.max().map(|(_, leader)| leader)
    }

    fn next(&self, trigger: Trigger, timeout: Duration) -> Option<ServerId> {
        self.cluster.next(trigger, timeout)
    }

    /// The checkers learn from its answer what it has remembered.
    fn restarted(&self, server: ServerId) {
        self.cluster.state(server);
    }

    /// Tells all servers, also those that have just started, how long their state machines take.
    fn rejoined(&self) {
        if !self.pace.is_zero() {
            self.cluster.slow_down(self.pace);
        }
    }
}

/// The commands that were accepted, in words: ": server 2 accepts 7 at index 3 in term 1".
fn accepted(answers: &[(ServerId, Command, Started)]) -> String {
    let (Some(first), Some(last)) = (answers.first(), answers.last()) else {
        return ": no server accepts it".to_owned();
    };
    let same = answers.iter().all(|(server, ..)| *server == first.0);
    if same && answers.len() > 1 {
        let (server, from, Started { index, term }) = first;
        let (_, to, Started { index: to_index, .. }) = last;
        return format!(
            ": server {server} accepts {from} to {to} at indices {index} to {to_index} in term \
             {term}"
        );
    }
    let one = |(server, command, Started { index, term }): &(ServerId, Command, Started)| {
        format!("server {server} accepts {command} at index {index} in term {term}")
    };
    format!(": {}", answers.iter().map(one).collect::<Vec<_>>().join(", "))
}
