//! Runs randomly generated exploration scenarios on the reference Raft. The reference must violate
//! no property and always recover. The scenarios must also cause real activity, such as commits and
//! leader changes.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "lives outside the world")]

use harness::Work;
use harness::here::{self, Run};
use labkit::{Failure, FailureKind};
use labrt::time::Duration;
use labrt::world::Config;
use raft_suite::explore;
use scenario::{OptionalFault, Options, Scenario};

/// Time for which a scenario waits at its end, until the threads of the killed servers have exited.
const THREAD_EXIT_DEADLINE: Duration = Duration::from_secs(10);

fn run_scenario(scenario: &Scenario, submission: contracts::Submission, seed: u64) -> Run {
    here::run(
        Work::Scenario(explore::EXPLORER, scenario.clone()),
        submission,
        Config::sim(seed),
        |context| context,
    )
}

/// Runs `scenario` on the reference Raft. Returns the history of events, the result of the run, and
/// the simulated time from the healing of the network to the shutdown of the servers.
fn run_on_reference(
    scenario: &Scenario,
    seed: u64,
) -> (Vec<String>, Result<(), Failure>, Duration) {
    let Run { result, is_verdict, tally, stats } = run_scenario(scenario, raft::submission(), seed);
    let history = tally.history;
    assert!(!is_verdict, "{result:?} after {history:#?}");
    let heal_line =
        history.iter().find(|line| line.contains("the network heals")).expect("the end");
    let heal_secs: f64 =
        heal_line.split_whitespace().next().and_then(|s| s.parse().ok()).expect("a time");
    let heal_time = Duration::from_secs_f64(heal_secs);
    (history, result, stats.time.saturating_sub(heal_time + THREAD_EXIT_DEADLINE))
}

/// Returns the terms in which a command was accepted, according to `history`.
fn terms_with_commands(history: &[String]) -> std::collections::BTreeSet<&str> {
    let suffixes = history.iter().flat_map(|line| line.split("in term ").skip(1));
    suffixes.filter_map(|rest| rest.split([',', ' ']).next()).collect()
}

#[test]
fn reference_raft_passes_random_scenarios_with_commits_and_crashes() {
    const RUNS: u64 = 150;
    let (mut committed, mut changed_leader, mut crashed_leader) = (0, 0, 0);
    let mut slowest = Duration::ZERO;
    for seed in 0..RUNS {
        let options = Options { faults: OptionalFault::ALL.into(), ..Options::default() };
        let scenario = Scenario::draw(seed, &options);
        let (history, ended, recovery) = run_on_reference(&scenario, seed);
        slowest = slowest.max(recovery);
        assert_eq!(ended, Ok(()), "seed {seed}: {scenario}\n{history:#?}");
        let has = |text: &str| history.iter().any(|line| line.contains(text));
        committed += u64::from(!has("committed so far: 0"));
        changed_leader += u64::from(terms_with_commands(&history).len() > 1);
        crashed_leader += u64::from(has("crash leader: server") || has("restart leader: server"));
    }
    eprintln!(
        "of {RUNS} runs {committed} committed in the safety phase, {changed_leader} had commands \
         accepted in two terms or more, {crashed_leader} crashed a leader; the slowest recovery \
         took {slowest:?}"
    );
    assert!(slowest < explore::RECOVERY / 2, "{slowest:?}");
    assert!(committed > RUNS / 2, "{committed}");
    assert!(changed_leader > RUNS / 4, "{changed_leader}");
    assert!(crashed_leader > RUNS / 8, "{crashed_leader}");
}

#[test]
fn scenario_history_records_the_effect_of_each_event() {
    let text = "servers 5; until 6s; 1 submit; 1.5 disconnect leader; 1.6 submit 0; 3 connect; 3.1 \
                partition leader 1; 3.2 submit all x2; 3.4 heal; 4 crash 2; 4.1 crash 2; 4.2 \
                start; 4.3 start; 5 cut leader to 3; 5.2 restart all; 5.21 restart voter; \
                5.8 crash winner; 5.9 heal";
    let (history, ended, _) = run_on_reference(&text.parse().expect("a scenario"), 3);
    assert_eq!(ended, Ok(()));
    let history = history.join("\n");
    for expected in [
        "submit: server ",
        " accepts command 1 at index 1 in term 1",
        "disconnect leader: server ",
        "connect: server ",
        "partition leader 1: server ",
        "crash 2\n",
        "crash 2: skipped, because this server is not running",
        "start: server 2",
        "start: skipped, because no matching server was down",
        "cut leader to 3: server ",
        "restart all: servers 0, 1, 2, 3 and 4",
        "restart voter: server ",
        "crash winner: ",
        "the network heals. Commands committed so far: ",
        "all servers must now commit command ",
    ] {
        assert!(history.contains(expected), "{expected:?} is not in\n{history}");
    }
}

#[test]
fn run_stays_the_same_if_the_scenario_specifies_the_place_that_the_seed_chose() {
    let scenario: Scenario =
        "servers 3; until 4s; 1 submit; 1 stall; 1.5 submit x3; 2 restart leader".parse().unwrap();
    for seed in 0..10 {
        let original = run_scenario(&scenario, raft::submission(), seed);
        let with_place = scenario.with_stall_places(&original.tally.history);
        assert!(with_place.to_string().contains("1 stall at raft/src/"), "{with_place}");
        let repeated = run_scenario(&with_place, raft::submission(), seed);
        assert_eq!((repeated.result, repeated.stats.hash), (Ok(()), original.stats.hash));
        assert_eq!(repeated.tally.warnings, []);
    }
}

#[test]
fn stall_at_a_line_that_no_thread_reaches_causes_a_warning() {
    let scenario = "servers 3; until 1s; 0 stall at src/lock.rs:1".parse().unwrap();
    let warnings = run_scenario(&scenario, raft::submission(), 1).tally.warnings;
    assert!(warnings[0].message.starts_with("no thread stalled at src/lock.rs:1,"), "{warnings:?}");
    assert!(warnings[0].is_about_scenario());
}

#[test]
fn scenario_event_never_selects_a_crashed_server() {
    // Try many crash times during the first election, so that some crashes happen while a
    // RequestVote call is in flight.
    for millis in (300..600).step_by(5) {
        let text = format!(
            "servers 3; latency 50ms; until 1s; 0.{millis} crash 0; 0.{millis} disconnect refuser; \
             1 connect"
        );
        let (history, ended, _) = run_on_reference(&text.parse().expect("a scenario"), 1);
        assert_eq!(ended, Ok(()));
        assert!(!history.join("\n").contains("refuser: server 0"), "{history:#?}");
    }
}

#[test]
fn scenario_without_progress_is_a_liveness_failure() {
    for (away, message, step) in [
        (
            "",
            "no progress after all servers are running and connected again: ",
            "Commit a command after all servers are running and connected again",
        ),
        (
            "; 0.5 crash 0",
            "no progress while a minority of the servers is down or disconnected: ",
            "Commit a command while a minority of the servers is down or disconnected",
        ),
    ] {
        let scenario: Scenario = format!("servers 3; until 1s{away}").parse().expect("a scenario");
        let failure =
            run_scenario(&scenario, deaf::submission(), 1).result.expect_err("no progress");
        assert_eq!(failure.kind, FailureKind::Liveness);
        assert!(failure.message.starts_with(message), "{failure}");
        assert_eq!(failure.step.as_deref(), Some(step));
    }
}

/// A Raft that does nothing. It violates no safety property, but never makes progress.
mod deaf {
    use std::sync::Arc;

    use contracts::Submission;
    use contracts::raft::{Command, Config, Raft, Started, Term};
    use labrpc::Service;

    struct IdleRaft;

    pub(super) fn submission() -> Submission {
        Submission::new("deaf").raft::<IdleRaft>()
    }

    impl Raft for IdleRaft {
        fn make(_: Config) -> Arc<Self> {
            Arc::new(Self)
        }

        fn start(&self, _: Command) -> Option<Started> {
            None
        }

        fn state(&self) -> (Term, bool) {
            (0, false)
        }

        fn kill(&self) {}

        fn services(self: Arc<Self>) -> Vec<Service> {
            Vec::new()
        }
    }
}
