//! A workload that checks that a server keeps its vote for the whole term (§5.2).
//!
//! A forgotten vote only shows if a rival candidate of the same term asks afterwards, which random
//! faults rarely arrange. This workload holds back the requests of such a rival. It then leads the
//! voter through the events that do not end a term, and delivers the rival's request after each
//! event. The checkers report a second vote, so the workload does not have to know which event
//! makes a server forget.
//!
//! The voter's log is behind at the election. The leader's first requests are therefore rejected,
//! and later requests replace entries or install a snapshot.

use labkit::cluster::{Hold, Messages};
use labkit::{Result, Test};
use labrt::thread;
use labrt::time::Instant;
use raft_api::{PRE_VOTE, REQUEST_VOTE, ServerId};
use rand::RngExt;
use rand::seq::SliceRandom;

use crate::steering::{DELIVERY_TIME, SHORT_WAIT, wait_until};
use crate::{Cluster, VoteRequests, election_time};

/// Number of commands that are committed without the voter.
pub(crate) const MISSED_COMMANDS: usize = 3;
/// Number of uncommitted entries that make the voter's log longer than the other logs, even if the
/// leaders add blank entries.
const STALE_ENTRIES: usize = MISSED_COMMANDS + 3;
/// Number of the voter's replies that reach the leader one at a time. Most leaders have repaired
/// the voter's log before the last reply.
const REPAIR_STEPS: usize = 4;
const ELECTION_METHODS: [&str; 2] = [REQUEST_VOTE, PRE_VOTE];

/// The fields that the tests with the workload [`kept_votes`] have in common.
pub(crate) const TEST: Test = Test {
    id: "kept-votes",
    steps: &[
        "1. Commit commands without one server (the voter). Its log is then shorter than the other \
         logs, or conflicts with them",
        "2. Let two servers start an election in the same term. Delay the vote requests of one \
         candidate (the rival), and let the voter elect the other candidate",
        "3. Let the leader repair the voter's log, one request at a time. Before a request, the \
         voter may restart or ask for pre-votes. Deliver the rival's request after each event",
        "4. Restart the leader, and deliver the rival's request to the voter and to the old leader",
        "5. Reconnect all servers, and commit a command on all three",
    ],
    points: 0,
    time_limit_s: 300.0,
    ..Test::DEFAULT
};

/// How the voter's log differs from the candidates' logs.
#[derive(Clone, Copy, Debug)]
enum VoterLog {
    Shorter,
    /// The log is longer, but ends with uncommitted entries of an earlier term.
    Conflicting,
}

/// The voter's latest action before a request from the leader arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum VoterState {
    Following,
    Restarted,
    /// The voter's election timer has expired. Only a Raft with pre-votes then stays in its term.
    AskingForPreVotes,
}

/// A term in which `voter` has elected a leader, and has not seen the requests of a rival.
struct Election<'a> {
    cluster: &'a Cluster,
    voter: ServerId,
    rival_requests: VoteRequests,
}

/// Checks on three servers that no event within a term makes a server forget its vote.
pub(crate) fn kept_votes(cluster: &Cluster) -> Result {
    cluster.step(1);
    cluster.agree_on_any(3)?;
    let any_log =
        if labrt::rand::rng().random() { VoterLog::Shorter } else { VoterLog::Conflicting };
    // Restart the voter only in the last round. A report then points to persistence only if the
    // vote has survived all other events.
    for (property, log, restarts) in [
        ("a voter with a shorter log keeps its vote", VoterLog::Shorter, false),
        ("a voter with a conflicting log keeps its vote", VoterLog::Conflicting, false),
        ("a voter that restarts during a repair keeps its vote", any_log, true),
    ] {
        cluster.run_if_votes_readable(property, || {
            let is_reached = run_round(cluster, log, restarts)?;
            cluster.step(5);
            cluster.recover_cluster().map(|()| is_reached)
        })?;
    }
    Ok(())
}

/// Runs steps 1 to 4. Returns whether the voter voted in a term that had a rival candidate.
fn run_round(cluster: &Cluster, log: VoterLog, restarts: bool) -> Result<bool> {
    cluster.step(1);
    let voter = leave_voter_behind(cluster, log)?;

    cluster.step(2);
    let leader = cluster.one_leader()?;
    let mut withheld = withhold_leader_requests(cluster, voter);
    let Some(election) = Election::arrange(cluster, voter, leader)? else {
        withheld.discard();
        return Ok(false);
    };

    cluster.step(3);
    for (state, is_reply_delivered) in draw_repair(cluster, restarts) {
        if cluster.observed_term(voter) > election.rival_requests.term {
            break;
        }
        withheld = election.pass_leader_request(&withheld, state, is_reply_delivered)?;
    }
    withheld.discard();

    cluster.step(4);
    // Without replies, no server wins a pre-vote. The servers then keep asking each other within
    // the term. A voter that ignores candidates while it has a leader also answers now.
    let replies = cluster.hold(Messages::replies());
    cluster.restart_and_check_term(leader)?;
    cluster.deliver_vote_request(&election.rival_requests, voter);
    election.deliver_rival_requests();
    replies.discard();
    Ok(true)
}

/// Crashes a server, and commits commands without it. Returns the ID of that server.
fn leave_voter_behind(cluster: &Cluster, log: VoterLog) -> Result<ServerId> {
    let leader = cluster.one_leader()?;
    let voter = match log {
        VoterLog::Shorter => cluster.after(leader, 1),
        VoterLog::Conflicting => {
            cluster.disconnect(leader);
            cluster.submit_any(leader, STALE_ENTRIES);
            thread::sleep(DELIVERY_TIME);
            leader
        }
    };
    cluster.crash(voter);
    (0..MISSED_COMMANDS).try_for_each(|_| cluster.agree_on_connected())?;
    Ok(voter)
}

/// Holds back the leader's requests to `voter`, even if another server forwards them.
fn withhold_leader_requests(cluster: &Cluster, voter: ServerId) -> Hold {
    cluster.hold(Messages::requests().to(voter).except_methods(&ELECTION_METHODS))
}

/// Returns the voter's state for each request of the leader, and whether the leader gets the reply.
///
/// A leader repeats its request until it gets a reply. Each step of the repair therefore reaches
/// the voter in every state, in a random order.
fn draw_repair(cluster: &Cluster, restarts: bool) -> Vec<(VoterState, bool)> {
    let mut states = vec![VoterState::Following];
    states.extend(restarts.then_some(VoterState::Restarted));
    states.extend(cluster.pre_votes().then_some(VoterState::AskingForPreVotes));
    let draw_step = |_| {
        states.shuffle(&mut labrt::rand::rng());
        let is_last = (1..=states.len()).map(|position| position == states.len());
        states.iter().copied().zip(is_last).collect::<Vec<_>>()
    };
    (0..REPAIR_STEPS).flat_map(draw_step).collect()
}

impl<'a> Election<'a> {
    /// Lets `leader` and the third server start an election in the same term, which `leader` wins
    /// with the vote of the crashed `voter`. Returns `None` if the servers chose different terms.
    fn arrange(cluster: &'a Cluster, voter: ServerId, leader: ServerId) -> Result<Option<Self>> {
        let rival = cluster.third_server(voter, leader);
        let old_term = cluster.term_of(leader);
        // The rival needs a running server only for a pre-vote. Without pre-votes, a leader that
        // has lost its majority might start an election too early.
        if !cluster.pre_votes() {
            cluster.crash(leader);
        }
        let Some(rival_requests) = cluster.hold_vote_requests(rival, old_term)? else {
            return Ok(None);
        };
        let term = rival_requests.term;
        cluster.crash(rival);
        cluster.heal_links();
        cluster.restart(leader)?;
        cluster.restart(voter)?;

        let start_time = Instant::now();
        while !wait_until(2 * SHORT_WAIT, || cluster.observed_term(leader) >= term)
            && start_time.elapsed() < 4 * election_time()
        {
            // A restart keeps the voter's election timer from expiring first.
            if !cluster.pre_votes() {
                cluster.restart(voter)?;
            }
        }
        let has_won = wait_until(2 * SHORT_WAIT, || cluster.state(leader) == Some((term, true)));
        // The rival now follows the leader, because some leaders step down without a majority.
        cluster.restart(rival)?;
        Ok(has_won.then_some(Self { cluster, voter, rival_requests }))
    }

    /// Puts the voter into `state`, and ends the hold `withheld` until the voter has answered the
    /// leader once. Returns the hold for the leader's next requests.
    fn pass_leader_request(
        &self,
        withheld: &Hold,
        state: VoterState,
        is_reply_delivered: bool,
    ) -> Result<Hold> {
        let &Self { cluster, voter, .. } = self;
        let pre_votes = cluster.hold(Messages::replies().to(voter));
        match state {
            VoterState::Following => {}
            VoterState::Restarted => cluster.restart_and_check_term(voter)?,
            VoterState::AskingForPreVotes => {
                pre_votes.wait_for(1, 2 * election_time());
                // The replies arrive either before or after the leader's request.
                if labrt::rand::rng().random() {
                    pre_votes.release();
                    thread::sleep(DELIVERY_TIME);
                }
            }
        }
        self.deliver_rival_requests();

        let replies =
            cluster.hold(Messages::replies().from(voter).except_methods(&ELECTION_METHODS));
        withheld.discard();
        replies.wait_for(1, election_time());
        let withheld = withhold_leader_requests(cluster, voter);
        pre_votes.release();
        self.deliver_rival_requests();
        if is_reply_delivered {
            replies.release();
        } else {
            replies.discard();
        }
        Ok(withheld)
    }

    /// Delivers the rival's requests once. The leader gets its request too, because it must keep
    /// its vote for itself.
    fn deliver_rival_requests(&self) {
        self.rival_requests.requests.iter().for_each(|sent| self.cluster.repeat(sent.clone()));
        thread::sleep(DELIVERY_TIME);
    }
}
