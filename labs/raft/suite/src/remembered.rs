//! Workload: servers that crash right after their term or their vote has changed.
//!
//! Both are on stable storage before a server answers (Figure 2, §5.1). What a server does not save
//! is missed only when the very next thing is a crash: whatever it saves later hides it. So each of
//! the ways in which term and vote change comes last before a crash here: a message of a leader
//! that is accepted and one that is refused, a vote that is given and one that is refused, and an
//! answer of somebody who knows better. In one more test, a server crashes at the very moment at
//! which it does something that the others count on. Whoever watches the run compares what a server
//! says then with what it has said before ([`safety`](super::safety)).

use labkit::Result;
use labrt::thread;
use labrt::time::{Duration, Instant};
use raft_api::{ServerId, Term};
use rand::RngExt;
use scenario::Trigger;

use super::{Cluster, election_time, filters, late_votes};

/// Between two looks at a term that is about to change.
const LOOK: Duration = Duration::from_millis(1);
/// By now a server has answered the message with which it has entered a term. Before that it need
/// not have stored it.
const ANSWERED: Duration = Duration::from_millis(30);
/// By now its leader has called it, and it has answered.
const CALLED: Duration = Duration::from_millis(250);

impl Cluster {
    /// Waits until `server` is in `term` or a later one and has said so, for an election's time at
    /// the most. Returns whether it is.
    fn enters(&self, server: ServerId, term: Term) -> bool {
        let began = Instant::now();
        while self.state(server).is_some_and(|(now, _)| now < term)
            && began.elapsed() < election_time()
        {
            thread::sleep(LOOK);
        }
        let has_entered = began.elapsed() < election_time();
        thread::sleep(ANSWERED);
        has_entered
    }

    /// Restarts `server`, and has it say its term before anybody can tell it a later one.
    pub(crate) fn restart_and_ask(&self, server: ServerId) -> Result {
        self.start(server)?;
        self.state(server);
        self.connect(server);
        Ok(())
    }
}

/// How often [`new_terms`] does what it does; every other time a follower lacks an entry.
const ROUNDS: u32 = 6;

/// The steps of [`new_terms`].
pub const NEW_TERMS_STEPS: &[&str] = &[
    "1. Agree on three servers",
    "2. Crash a follower; every other time, agree without it",
    "3. Restart the leader, so that the other two have a later term",
    "4. Lose every reply, and start the follower, which hears of that term",
    "5. Restart it at once: it is still in that term",
    "6. Stop losing replies, and agree on three servers",
    "7. Disconnect the leader until there is another",
    "8. Let it call the others, who answer that there is a later term",
    "9. Let the others call it; it answers in that term",
    "10. Restart it: it is still in that term",
];

/// Three servers. One hears of a new term, from its leader's message or from the answer to its own,
/// and crashes.
pub fn new_terms(cluster: &Cluster) -> Result {
    let mut commands = 1..;
    let mut agree = |n| cluster.agree(commands.next().unwrap_or_default(), n);

    cluster.steer("a new term survives a restart", ROUNDS, |round| {
        cluster.step(1);
        agree(3)?;

        cluster.step(2);
        let leader = cluster.one_leader()?;
        let away = cluster.after(leader, 1);
        cluster.crash(away);
        if round % 2 == 0 {
            agree(2)?;
        }

        cluster.step(3);
        cluster.restart(leader)?;
        cluster.one_leader()?;
        let term = cluster.latest_term();

        cluster.step(4);
        cluster.reliable(false);
        cluster.restart(away)?;
        let is_told = cluster.enters(away, term);

        cluster.step(5);
        cluster.restart_and_ask(away)?;

        cluster.step(6);
        cluster.reliable(true);
        agree(3)?;

        cluster.step(7);
        let old = cluster.one_leader()?;
        cluster.disconnect(old);
        cluster.one_leader()?;
        let term = cluster.latest_term();

        cluster.step(8);
        for other in [1, 2].map(|k| cluster.after(old, k)) {
            cluster.cut(other, old);
        }
        cluster.connect(old);
        let is_answered = cluster.enters(old, term);

        cluster.step(9);
        cluster.heal_links();
        thread::sleep(CALLED);

        cluster.step(10);
        cluster.restart_and_ask(old)?;
        Ok(is_told && is_answered)
    })?;
    agree(3)?;
    Ok(())
}

/// How often [`many_candidates`] restarts a server.
const RESTARTS: u32 = 150;
/// One of so many restarts is not the voter's.
const OTHERS: u32 = 4;
/// Between two restarts, in milliseconds: as long as it takes until one of four candidates asks.
const PAUSE_MS: std::ops::RangeInclusive<u64> = 10..=130;

/// The steps of [`many_candidates`].
pub const MANY_CANDIDATES_STEPS: &[&str] = &[
    "1. Agree on five servers",
    "2. Crash one, and agree on the other four",
    "3. Let four of them, including that one, ask only the fifth for its vote",
    "4. Restart the fifth again and again, and sometimes one of the others",
    "5. Heal the network, and agree on five servers",
    "6. Restart a voter, and let a candidate ask it whose log is shorter, or longer but older",
];

/// Five servers. Four stand for election, none of which can win, and ask one voter, who crashes
/// between any two of them.
pub fn many_candidates(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(1, 5)?;

    cluster.step(2);
    let leader = cluster.one_leader()?;
    let [behind, voter] = [1, 2].map(|k| cluster.after(leader, k));
    cluster.crash(behind);
    cluster.agree(2, 4)?;

    cluster.step(3);
    let term = cluster.term_of(voter);
    let candidates = || cluster.servers().filter(|server| *server != voter);
    let ballots = cluster.hold(filters::ballots().sent_to_any(candidates()));
    if cluster.pre_votes() {
        // The candidates need each other's pre-votes.
        cluster.restart(leader)?;
    } else {
        for from in cluster.servers() {
            candidates().filter(|to| *to != from).for_each(|to| cluster.cut(from, to));
        }
    }
    cluster.restart(behind)?;

    cluster.step(4);
    for restart in 1..=RESTARTS {
        let pause = labrt::rand::rng().random_range(PAUSE_MS);
        thread::sleep(Duration::from_millis(pause));
        let other = cluster.after(voter, 1 + (restart / OTHERS) as usize % 4);
        cluster.restart_and_ask(if restart % OTHERS == 0 { other } else { voter })?;
    }

    cluster.step(5);
    cluster.steered_into("a voter is safe among many candidates", cluster.term_of(voter) > term);
    ballots.discard();
    cluster.heal_links();
    cluster.agree(3, 5)?;

    cluster.step(6);
    late_votes::outdated_candidates(cluster)
}

/// How often [`right_after`] restarts a server.
const MOMENTS: u32 = 40;

/// The steps of [`right_after`].
pub const RIGHT_AFTER_STEPS: &[&str] = &[
    "1. Agree on five servers",
    "2. Restart the leader, or start a command",
    "3. Restart the next server that stands, votes, refuses, takes entries or wins, at that moment",
    "4. Agree on five servers",
];

/// Five servers. Each crashes right after others have seen what it must have saved before.
pub fn right_after(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree(0, 5)?;

    cluster.steer("a server saves before it answers", MOMENTS, |moment| {
        let trigger = Trigger::ALL[(moment - 1) as usize % Trigger::ALL.len()];
        cluster.step(2);
        let leader = cluster.one_leader()?;
        if trigger == Trigger::Follows {
            cluster.submit(leader, &i64::from(moment).into());
        } else {
            cluster.restart(leader)?;
        }

        cluster.step(3);
        let Some(server) = cluster.next(trigger, election_time()) else { return Ok(false) };
        cluster.restart_and_ask(server)?;
        Ok(matches!(trigger, Trigger::Votes | Trigger::Follows))
    })?;

    cluster.step(4);
    cluster.agree_on_any(5)?;
    Ok(())
}
