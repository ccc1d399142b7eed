//! How soon a majority that can talk has a new leader.
//!
//! It is measured while the network is reliable and the same servers, a majority, have been up and
//! connected. The clock starts when that began, or when one of them begins a later term although it
//! had a leader. It stops when a connected follower answers an AppendEntries of the latest term in
//! that term.
//!
//! Messages that cannot be read may be heartbeats. Once one has come, a leader's own word stops the
//! clock, too, and a leader that is overdue is not observed instead of late.

use labkit::PropertyCheck;
use labrt::time::Duration;
use raft_api::{ServerId, Term};

use super::up::Connectivity;
use super::{Seconds, unread_heartbeats};
use crate::name_servers;
use crate::traffic::{Reply, Request};

/// The name of the demand in reports.
pub(super) const PROPERTY: &str = "new leader in time";

/// Measures how long a majority is without a leader.
#[derive(Debug)]
pub(super) struct Succession {
    within: Duration,
    /// Since when those who are up have no leader; none while they have one or cannot elect one.
    leaderless: Option<Duration>,
    /// The latest term that any of those who are up has answered in or was asked in.
    latest: Term,
    /// The method of the latest exchange that could not be read, and when it was handled.
    unread: Option<(String, Duration)>,
    /// Why a leader that was overdue may have been there, with the remedy.
    hidden: Option<String>,
    checks: u64,
}

impl Succession {
    pub(super) fn new(within: Duration) -> Self {
        Self { within, leaderless: None, latest: 0, unread: None, hidden: None, checks: 0 }
    }

    pub(super) fn watched(&self) -> PropertyCheck {
        match &self.hidden {
            None if self.checks == 0 => PropertyCheck::new(
                PROPERTY,
                0,
                Some("no majority had a leader to elect".to_owned()),
            ),
            hidden => PropertyCheck::unless_hidden(PROPERTY, self.checks, hidden.clone()),
        }
    }

    /// The method of an unread exchange since the servers lost their leader.
    fn unread_meanwhile(&self) -> Option<&str> {
        let (method, at) = self.unread.as_ref()?;
        (*at >= self.leaderless?).then_some(method)
    }

    /// `server` says that it leads `term`.
    pub(super) fn leads(&mut self, server: ServerId, term: Term, up: &Connectivity) {
        if self.unread_meanwhile().is_some() && term >= self.latest && up.is_up(server) {
            self.leaderless = None;
            self.checks += 1;
        }
    }

    /// Others are up than before, or the network is another.
    pub(super) fn changed(&mut self, up: &Connectivity) {
        self.leaderless = up.can_elect().then(|| up.since());
    }

    /// `at` has answered a request.
    pub(super) fn handled(
        &mut self,
        at: ServerId,
        request: &Request<'_>,
        reply: &Reply,
        up: &Connectivity,
        now: Duration,
    ) {
        match (request, reply) {
            (Request::Vote(vote), Reply::Vote(reply)) => {
                self.term_seen(vote.term.max(reply.term), up, now);
            }
            (Request::Append(append), Reply::Append(reply)) => {
                self.term_seen(append.term.max(reply.term), up, now);
                let follows = reply.term == append.term && append.leader != at;
                if follows
                    && append.term == self.latest
                    && up.is_up(append.leader)
                    && up.is_up(at)
                    && self.leaderless.take().is_some()
                {
                    self.checks += 1;
                }
            }
            (Request::Other(_) | Request::Append(_), Reply::Other) => {
                self.unread = Some((request.method().to_owned(), now));
            }
            _ => {}
        }
    }

    fn term_seen(&mut self, term: Term, up: &Connectivity, now: Duration) {
        if term > self.latest {
            self.latest = term;
            if self.leaderless.is_none() && up.can_elect() {
                self.leaderless = Some(now);
            }
        }
    }

    /// Says that a leader is overdue.
    pub(super) fn late(&mut self, up: &Connectivity, now: Duration) -> Option<String> {
        let since = self.leaderless.filter(|since| now > *since + self.within)?;
        if let Some(method) = self.unread_meanwhile() {
            self.hidden = Some(unread_heartbeats(method));
            self.leaderless = None;
            return None;
        }
        Some(format!(
            "expected a new leader within {} s: {} have been up and connected on a reliable \
             network since {}, without a leader since {}, and at {} none of them had answered an \
             AppendEntries of the latest term, {}",
            self.within.as_secs_f64(),
            name_servers(&up.servers()),
            Seconds(up.since()),
            Seconds(since),
            Seconds(now),
            self.latest,
        ))
    }
}

#[cfg(test)]
mod tests {
    use raft_checkers::{AppendEntriesReply, RequestVoteArgs, RequestVoteReply};

    use super::*;
    use crate::traffic::{Append, Position};

    const MS: Duration = Duration::from_millis(1);

    struct Bench {
        up: Connectivity,
        succession: Succession,
        now: Duration,
    }

    impl Bench {
        /// Three servers on a reliable network, up since 0 s.
        fn new() -> Self {
            let mut bench = Self {
                up: Connectivity::new(3, true, Duration::ZERO),
                succession: Succession::new(Duration::from_secs(5)),
                now: Duration::ZERO,
            };
            for server in 0..3 {
                bench.change(|up| up.runs(server, true));
                bench.change(|up| up.connects(server, true));
            }
            bench
        }

        fn change(&mut self, change: impl FnOnce(&mut Connectivity)) {
            if self.up.change(self.now, change) {
                self.succession.changed(&self.up);
            }
        }

        /// Lets `ms` milliseconds pass. Returns the message if a new leader is late then.
        fn after(&mut self, ms: u32) -> Option<String> {
            self.now += MS * ms;
            self.succession.late(&self.up, self.now)
        }

        fn append(&mut self, leader: ServerId, at: ServerId, term: Term, answer: Term) {
            let prev = Position::default();
            let append = Append { term, leader, prev, entries: Vec::new(), commit: 0 };
            let reply = AppendEntriesReply { term: answer, success: true, next_index: 1 };
            let (request, reply) = (Request::Append(append), Reply::Append(reply));
            self.succession.handled(at, &request, &reply, &self.up, self.now);
        }

        fn vote(&mut self, candidate_id: ServerId, at: ServerId, term: Term) {
            let args = RequestVoteArgs { term, candidate_id, last_log_index: 0, last_log_term: 0 };
            let reply = Reply::Vote(RequestVoteReply { term, vote_granted: true });
            self.succession.handled(at, &Request::Vote(args), &reply, &self.up, self.now);
        }
    }

    #[test]
    fn nobody_ever_leads() {
        let mut bench = Bench::new();
        assert_eq!(bench.after(4_999), None);
        bench.vote(0, 1, 4);
        assert_eq!(
            bench.after(2).unwrap(),
            "expected a new leader within 5 s: servers 0, 1 and 2 have been up and connected on a \
             reliable network since 0.000 s, without a leader since 0.000 s, and at 5.001 s none \
             of them had answered an AppendEntries of the latest term, 4"
        );
    }

    #[test]
    fn a_leader_is_one_whose_append_was_answered_in_its_term_and_stays_until_a_later_one() {
        let mut bench = Bench::new();
        bench.append(0, 1, 3, 3);
        assert_eq!(bench.after(20_000), None);
        bench.vote(2, 1, 4);
        bench.append(0, 1, 3, 4);
        assert_eq!(bench.after(5_000), None);
        let late = bench.after(1).expect("nobody leads term 4");
        assert!(late.contains("since 0.000 s, without a leader since 20.000 s"), "{late}");
        bench.append(2, 1, 4, 4);
        assert_eq!(bench.after(20_000), None);
        assert_eq!(bench.succession.watched().checks, 2);
    }

    #[test]
    fn the_clock_starts_anew_when_other_servers_are_up_or_the_network_changes() {
        let mut bench = Bench::new();
        bench.append(0, 1, 1, 1);
        bench.after(1_000);
        bench.change(|up| up.connects(0, false));
        bench.append(0, 1, 1, 1);
        assert_eq!(bench.after(5_000), None, "an old leader that is gone does not count");
        assert!(bench.after(1).is_some());
        bench.change(|up| up.connects(1, false));
        assert_eq!(bench.after(20_000), None, "one of three is no majority");
        bench.change(|up| up.connects(0, true));
        bench.after(4_000);
        bench.change(|up| up.reliable(false));
        assert_eq!(bench.after(20_000), None, "the network may be why");
        bench.change(|up| up.reliable(true));
        assert_eq!(bench.after(5_000), None);
        assert!(bench.after(1).is_some());
        bench.append(2, 0, 1, 1);
        bench.change(|up| up.reliable(true));
        assert_eq!(bench.after(20_000), None, "nothing has changed");
    }

    #[test]
    fn what_does_not_speak_append_entries_is_not_observed() {
        let mut bench = Bench::new();
        let request = Request::Other("Raft.Beat");
        bench.succession.handled(1, &request, &Reply::Other, &bench.up, bench.now);
        assert_eq!(bench.after(20_000), None);
        let watched = bench.succession.watched();
        assert!(watched.avoidable && watched.not_observed.unwrap().contains("Raft.Beat"));
    }

    #[test]
    fn an_unread_message_excuses_only_the_time_in_which_it_came() {
        let mut bench = Bench::new();
        let request = Request::Other("Raft.Hello");
        bench.succession.handled(1, &request, &Reply::Other, &bench.up, bench.now);
        bench.succession.leads(0, 1, &bench.up);
        assert_eq!(bench.after(20_000), None);
        bench.vote(2, 1, 4);
        bench.succession.leads(2, 4, &bench.up);
        assert!(bench.after(5_001).is_some());
    }
}
