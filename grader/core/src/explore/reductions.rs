//! Proposes smaller variants of a failing scenario, which may fail in the same way.
//!
//! The caller runs the candidates, takes the first that fails in the same way, and requests new
//! candidates for it.
//!
//! The largest reductions come first. They remove servers, or half of the events at once (delta
//! debugging, Zeller and Hildebrandt 2002). Later candidates remove single events or network
//! conditions, simplify events, or shorten the gaps between events. Each candidate is smaller, as
//! the tests measure with `size`, so the process terminates.

use std::collections::BTreeSet;

use scenario::{Action, Event, Millis, Network, Scenario, Victim};

/// Truncates `scenario` just after the time `seen`, at which a failure was observed. Returns `None`
/// if the scenario already ends by then.
///
/// Later events cannot have caused the failure, so the same seed still fails at the same time.
pub(super) fn up_to(scenario: &Scenario, seen: Millis) -> Option<Scenario> {
    let until = Millis(seen.0.saturating_add(1));
    if until >= scenario.until {
        return None;
    }
    let events = scenario.events.iter().filter(|event| event.at <= until).cloned().collect();
    Some(Scenario { until, events, ..scenario.clone() })
}

/// Returns smaller variants of `scenario`, with the largest reductions first. Each variant can be
/// parsed back from its text.
///
/// `boldness` is the maximum number of consecutive events that are removed at once. A value of 0 is
/// treated as 1.
pub(super) fn candidates(
    scenario: &Scenario,
    boldness: usize,
) -> impl Iterator<Item = Scenario> + '_ {
    with_fewer_servers(scenario)
        .chain(without_events(scenario, boldness))
        .chain(with_fewer_conditions(scenario))
        .chain(with_simpler_events(scenario))
        .chain(with_shorter_times(scenario))
}

/// Returns candidates that each lack one chunk of consecutive events. The chunk size is halved
/// repeatedly, down to single events.
fn without_events(
    scenario: &Scenario,
    max_chunk_size: usize,
) -> impl Iterator<Item = Scenario> + '_ {
    let count = scenario.events.len();
    let sizes =
        std::iter::successors(Some(count.min(max_chunk_size.max(1))), |size| Some(size / 2));
    sizes.take_while(|size| *size > 0).flat_map(move |size| {
        // Remove the last events first, because they are the least likely to have caused the
        // failure.
        (0..count.div_ceil(size)).rev().map(move |part| {
            let removed_range = part * size..((part + 1) * size).min(count);
            let clone_if_retained = |(index, event): (usize, &Event)| {
                (!removed_range.contains(&index)).then(|| event.clone())
            };
            let events = scenario.events.iter().enumerate().filter_map(clone_if_retained).collect();
            Scenario { events, ..scenario.clone() }
        })
    })
}

/// Returns candidates with fewer servers or fewer clients. Events that refer to a removed server or
/// client are dropped.
fn with_fewer_servers(scenario: &Scenario) -> impl Iterator<Item = Scenario> + '_ {
    let Scenario { servers, clients, .. } = *scenario;
    let fewer_servers = (3..servers).step_by(2).map(move |servers| (servers, clients));
    let fewer_clients: BTreeSet<usize> = [1, 2, clients / 2, clients.saturating_sub(1)].into();
    let fewer_clients = fewer_clients.into_iter().filter(move |count| (1..clients).contains(count));
    let sizes = fewer_servers.chain(fewer_clients.map(move |clients| (servers, clients)));
    sizes.map(move |(servers, clients)| {
        let events = scenario.events.iter().filter_map(|event| {
            let action = restrict_to_cluster(&event.action, servers, clients)?;
            Some(Event { action, ..event.clone() })
        });
        Scenario { servers, clients, events: events.collect(), ..scenario.clone() }
    })
}

/// Restricts `action` to a cluster with the given numbers of servers and clients. Returns `None` if
/// the action cannot apply to that cluster.
fn restrict_to_cluster(action: &Action, servers: usize, clients: usize) -> Option<Action> {
    if let Action::Partition(groups) = action {
        let groups: Vec<Vec<Victim>> = groups
            .iter()
            .map(|group| {
                group.iter().copied().filter(|victim| victim.exists_in(servers, clients)).collect()
            })
            .filter(|group: &Vec<Victim>| !group.is_empty())
            .collect();
        return (!groups.is_empty()).then_some(Action::Partition(groups));
    }
    action.fits(servers, clients).then(|| action.clone())
}

/// Returns candidates with fewer network conditions, or without the apply delay, the snapshots or
/// the value padding.
fn with_fewer_conditions(scenario: &Scenario) -> impl Iterator<Item = Scenario> + '_ {
    let network = scenario.network;
    let candidates = [
        Network::default(),
        Network { latency_ms: network.latency_ms, ..Network::default() },
        Network { latency_ms: 0, ..network },
        Network { delay_ms: 0, ..network },
        Network { loss: 0, ..network },
        Network { reply_loss: 0, ..network },
        Network { late: 0, ..network },
        Network { duplicate: 0, ..network },
        Network { hangs: false, ..network },
    ];
    let without_apply_delay = Scenario { apply_ms: 0, ..scenario.clone() };
    candidates
        .into_iter()
        .filter(move |candidate| candidate.conditions() < network.conditions())
        .map(move |network| Scenario { network, ..scenario.clone() })
        .chain((scenario.apply_ms > 0).then_some(without_apply_delay))
        .chain((scenario.snapshots > 0).then(|| Scenario { snapshots: 0, ..scenario.clone() }))
        .chain((scenario.value_bytes > 0).then(|| Scenario { value_bytes: 0, ..scenario.clone() }))
}

/// Returns candidates in which the action of one event is simplified.
fn with_simpler_events(scenario: &Scenario) -> impl Iterator<Item = Scenario> + '_ {
    scenario.events.iter().enumerate().flat_map(move |(index, event)| {
        simpler_actions(&event.action).into_iter().map(move |action| {
            let mut candidate = scenario.clone();
            candidate.events[index].action = action;
            candidate
        })
    })
}

fn simpler_actions(action: &Action) -> Vec<Action> {
    let targets_many = |victim: &Victim| matches!(victim, Victim::All | Victim::Others);
    match action {
        Action::Submit { to, count } => {
            let fewer = [1, count / 2].into_iter().filter(|fewer| fewer < count && *fewer > 0);
            let mut simpler: Vec<Action> =
                fewer.map(|count| Action::Submit { to: *to, count }).collect();
            simpler.dedup();
            if targets_many(to) {
                simpler.push(Action::Submit { to: Victim::Leader, count: *count });
            }
            simpler
        }
        &Action::Call { client, access, count } => {
            let single_client = Action::Call { client: Victim::Client(0), access, count };
            let fewer = (count > 1).then_some(Action::Call { client, access, count: count / 2 });
            fewer.into_iter().chain((client == Victim::Clients).then_some(single_client)).collect()
        }
        Action::Crash(victim) if targets_many(victim) => vec![Action::Crash(Victim::Leader)],
        Action::Restart(victim) if targets_many(victim) => vec![Action::Restart(Victim::Leader)],
        Action::Disconnect(victim) if targets_many(victim) => {
            vec![Action::Disconnect(Victim::Leader)]
        }
        Action::Partition(groups) => smaller_groups(groups),
        _ => Vec::new(),
    }
}

/// Returns variants of a partition that lack one group, or one member of a group.
fn smaller_groups(groups: &[Vec<Victim>]) -> Vec<Action> {
    let mut simpler = Vec::new();
    for (index, group) in groups.iter().enumerate() {
        let mut remaining = groups.to_vec();
        if groups.len() > 1 {
            remaining.remove(index);
            simpler.push(Action::Partition(remaining.clone()));
        }
        for member in 0..group.len() {
            if group.len() > 1 {
                let mut remaining = groups.to_vec();
                remaining[index].remove(member);
                simpler.push(Action::Partition(remaining));
            }
        }
    }
    simpler
}

/// Returns candidates that end earlier, or in which one gap between events is halved. Very short
/// gaps are not changed, because race conditions depend on them.
fn with_shorter_times(scenario: &Scenario) -> impl Iterator<Item = Scenario> + '_ {
    /// Gaps up to this length in milliseconds are not worth shortening.
    const MIN_GAP_MS: u32 = 50;
    let last = scenario.events.last().map_or(Millis(0), |event| event.at);
    let spare = scenario.until.0 - last.0;
    let end = [last.0, last.0 + spare / 2]
        .into_iter()
        .filter(move |_| spare > MIN_GAP_MS)
        .map(move |until| Scenario { until: Millis(until), ..scenario.clone() });
    let previous_time_ms =
        |index: usize| index.checked_sub(1).map_or(0, |before| scenario.events[before].at.0);
    let pauses = (0..scenario.events.len())
        .map(move |index| (index, scenario.events[index].at.0 - previous_time_ms(index)))
        .filter(|(_, pause)| *pause > MIN_GAP_MS)
        .map(move |(index, pause)| {
            let cut = pause / 2;
            let mut candidate = scenario.clone();
            candidate.until.0 -= cut;
            candidate.events[index..].iter_mut().for_each(|event| event.at.0 -= cut);
            candidate
        });
    end.chain(pauses)
}

#[cfg(test)]
mod tests {
    use scenario::{OptionalFault, Options};

    use super::*;

    /// Returns a measure of the scenario's size, which every shrinking candidate reduces.
    ///
    /// The tuple is compared lexicographically. Its elements are:
    ///
    /// 1. the number of events;
    /// 2. the number of servers and clients;
    /// 3. the number of commands;
    /// 4. the number of conditions, such as message loss;
    /// 5. the number of partition group members, plus the number of targets such as `all` that can
    ///    be simplified;
    /// 6. the end time in milliseconds;
    /// 7. the sum of the event times in milliseconds.
    fn size(scenario: &Scenario) -> (usize, usize, u64, usize, usize, u32, u64) {
        let members = |event: &Event| match &event.action {
            Action::Partition(groups) => groups.iter().map(Vec::len).sum(),
            Action::Submit { to: Victim::All | Victim::Others, .. }
            | Action::Crash(Victim::All | Victim::Others)
            | Action::Restart(Victim::All | Victim::Others)
            | Action::Disconnect(Victim::All | Victim::Others)
            | Action::Call { client: Victim::Clients, .. } => 1,
            _ => 0,
        };
        (
            scenario.events.len(),
            scenario.servers + scenario.clients,
            scenario.commands(),
            scenario.network.conditions()
                + usize::from(scenario.apply_ms > 0)
                + usize::from(scenario.snapshots > 0)
                + usize::from(scenario.value_bytes > 0),
            scenario.events.iter().map(members).sum(),
            scenario.until.0,
            scenario.events.iter().map(|event| u64::from(event.at.0)).sum(),
        )
    }

    #[test]
    fn every_shrink_candidate_is_a_smaller_valid_scenario() {
        let faults = OptionalFault::ALL.into();
        let all_faults = Options { faults, snapshots: true, ..Options::default() };
        let with_clients =
            Options { clients: vec![1, 3, 30], contract: Some("kv".into()), ..all_faults.clone() };
        let variants = [Options::default(), all_faults, with_clients];
        for (seed, options) in (0..40).zip(variants.iter().cycle()) {
            let scenario = Scenario::draw(seed, options);
            for candidate in candidates(&scenario, seed as usize) {
                assert!(size(&candidate) < size(&scenario), "{candidate}\nof\n{scenario}");
                assert_eq!(candidate.to_string().parse(), Ok(candidate));
            }
        }
    }

    /// Repeatedly replaces `scenario` with its first candidate that still fails, until no candidate
    /// fails.
    fn shrink_fully(mut scenario: Scenario, fails: impl Fn(&Scenario) -> bool) -> Scenario {
        loop {
            let smaller = candidates(&scenario, usize::MAX).find(|candidate| fails(candidate));
            match smaller {
                Some(smaller) => scenario = smaller,
                None => return scenario,
            }
        }
    }

    #[test]
    fn shrinking_keeps_only_the_events_that_cause_the_failure() {
        let text = "servers 7; latency 3ms; loss 10%; hangs; until 8s; 0.5 submit all x9; \
                    1 crash leader; 2 partition 0 1 | 2 3; 3 start; 4 restart 6; 5 submit; 6 heal";
        let scenario: Scenario = text.parse().unwrap();
        let fails = |candidate: &Scenario| {
            let crash = candidate.events.iter().position(|e| matches!(e.action, Action::Crash(_)));
            let start = candidate.events.iter().position(|e| matches!(e.action, Action::Start(_)));
            crash.zip(start).is_some_and(|(crash, start)| crash < start)
                && candidate.network.loss > 0
        };
        let smallest = shrink_fully(scenario, fails);
        let Scenario { servers, network, events, .. } = &smallest;
        assert_eq!((*servers, network.conditions(), events.len()), (3, 1, 2), "{smallest}");
        assert!(smallest.until < Millis(200), "{smallest}");
    }

    #[test]
    fn shrinking_removes_groups_and_members_from_a_partition() {
        let scenario: Scenario = "servers 5; until 3s; 2 partition leader 1 | 2 3".parse().unwrap();
        let smallest = shrink_fully(scenario, |candidate| !candidate.events.is_empty());
        let Action::Partition(groups) = &smallest.events[0].action else { panic!("{smallest}") };
        assert_eq!((groups.len(), groups[0].len()), (1, 1), "{smallest}");
    }

    #[test]
    fn shrinking_removes_events_after_the_failure_time() {
        let scenario: Scenario =
            "servers 3; until 8s; 1 submit; 2 crash 0; 2.5 start 0; 7 heal".parse().unwrap();
        let cut = up_to(&scenario, Millis(2100)).unwrap();
        assert_eq!(cut.to_string(), "servers 3; until 2.101s; 1 submit; 2 crash 0");
        assert_eq!(up_to(&scenario, Millis(8500)), None);
    }
}
