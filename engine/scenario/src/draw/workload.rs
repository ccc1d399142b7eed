//! Generates the commands of each workload, and the faults that are part of the workload.

use super::Timeline;
use super::mix::Workload;
use crate::event::{Action, Back, Trigger, Victim};

/// The approximate time in milliseconds at which the first leader is elected. Earlier events for
/// the leader would have no effect.
const FIRST_LEADER_MS: u32 = 400;

pub(super) fn add_workload(timeline: &mut Timeline, workload: Workload) {
    match workload {
        Workload::Steady => add_steady(timeline),
        Workload::Bursts => add_bursts(timeline),
        Workload::Figure8 => add_figure8(timeline),
        Workload::Churn => add_churn(timeline),
        Workload::Idle => add_idle(timeline),
        Workload::Elections => add_elections(timeline),
    }
}

fn submit(to: Victim, count: u32) -> Action {
    Action::Submit { to, count }
}

fn add_steady(timeline: &mut Timeline) {
    let gap_ms = timeline.rng.log_uniform(60, 400);
    for at in timeline.random_times(FIRST_LEADER_MS, gap_ms) {
        let to = if timeline.rng.chance(15) { Victim::All } else { Victim::Leader };
        timeline.schedule(at, submit(to, 1));
    }
}

fn add_bursts(timeline: &mut Timeline) {
    let max_burst_size = timeline.rng.log_uniform(4, 40);
    for at in timeline.random_times(FIRST_LEADER_MS, 500) {
        let count = timeline.rng.in_range(2..=max_burst_size);
        timeline.schedule(at, submit(Victim::Leader, count));
    }
}

fn add_idle(timeline: &mut Timeline) {
    for at in timeline.random_times(FIRST_LEADER_MS, 2500) {
        timeline.schedule(at, submit(Victim::Leader, 1));
    }
}

/// Adds events in which each election winner fails immediately, and recovers after the next
/// election.
fn add_elections(timeline: &mut Timeline) {
    add_idle(timeline);
    let by_crash = timeline.rng.chance(30);
    let fault = if by_crash { Action::Crash } else { Action::Disconnect };
    let repair = if by_crash { Action::Start } else { Action::Connect };
    for (number, at) in timeline.random_times(0, 100).into_iter().enumerate() {
        timeline.schedule(at, fault(Victim::Next(Trigger::Wins)));
        if number > 0 {
            timeline.schedule(at, repair(Back::Longest));
        }
    }
}

/// Adds events that imitate Figure 8 of the Raft paper.
///
/// A command is submitted to every server, and the leader fails soon afterwards, usually before the
/// command is committed. Whenever too few servers remain, the server that has been away the longest
/// returns. That server may have entries that were never committed.
fn add_figure8(timeline: &mut Timeline) {
    let gap_ms = timeline.rng.log_uniform(100, 450);
    let by_crash = timeline.rng.chance(60);
    let failure_percent = timeline.rng.in_range(50..=100);
    let max_delay_ms = timeline.rng.choose(&[5, 15, 60]);
    let mut absent_count = 0;
    for at in timeline.random_times(FIRST_LEADER_MS, gap_ms) {
        timeline.schedule(at, submit(Victim::All, 1));
        let is_long_delay = timeline.rng.chance(10);
        let fault = at + timeline.rng.in_range(0..=if is_long_delay { 500 } else { max_delay_ms });
        if timeline.rng.chance(failure_percent) {
            let action = if by_crash { Action::Crash } else { Action::Disconnect };
            timeline.schedule(fault, action(Victim::Leader));
            absent_count += 1;
        }
        if timeline.servers - absent_count <= timeline.servers / 2 {
            let repair = if by_crash { Action::Start } else { Action::Connect };
            timeline.schedule(fault + 1, repair(Back::Longest));
            absent_count -= 1;
        }
    }
}

/// Submits commands to every server while random servers fail and recover.
fn add_churn(timeline: &mut Timeline) {
    let gap_ms = timeline.rng.log_uniform(80, 300);
    for at in timeline.random_times(FIRST_LEADER_MS, gap_ms) {
        let server = timeline.random_server();
        let action = match timeline.rng.in_range(0..10) {
            0..5 => submit(Victim::All, 1),
            5 => Action::Crash(Victim::Server(server)),
            6 => Action::Disconnect(Victim::Server(server)),
            7 => Action::Restart(Victim::Server(server)),
            8 => Action::Start(Back::Longest),
            _ => Action::Connect(Back::Longest),
        };
        timeline.schedule(at, action);
    }
}
