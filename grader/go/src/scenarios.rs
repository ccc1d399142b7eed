//! Converts scenarios to the JSON format that `judge/player/scenario.go` reads, and rejects the
//! actions that labs in Go do not support.

use std::io;
use std::time::Duration;

use protocol::{Clock, Request};
use runner::Allowance;
use scenario::stall::Stall;
use scenario::{
    Action, Back, Event, Holds, Messages, OptionalFault, Scenario, TRIGGER_TIMEOUT,
    TRIGGER_TIMEOUT_IN_ALL, Victim,
};
use serde_json::{Value, json};

/// Name of the contract kind for a Raft.
pub(crate) const RAFT: &str = "raft";
/// Name of the contract kind for a Raft that supports snapshots.
pub const SNAPSHOTS: &str = "raft-snapshots";

/// All optional faults that scenarios for labs in Go support.
///
/// Clock drift is not supported, because all servers share one runtime and one clock. Pauses are
/// not supported, because a paused goroutine could hold a lock in Go's standard library.
pub const SUPPORTED_FAULTS: &[OptionalFault] =
    &[OptionalFault::Hold, OptionalFault::Duplicate, OptionalFault::Link, OptionalFault::Stall];

/// Cluster sizes for randomly generated scenarios. Course tests use at least three servers, and
/// many student Rafts never elect a leader in a one-server cluster.
pub const SERVERS: [usize; 2] = [3, 5];

/// Time that a cluster has to reach agreement after the faults end. Labs in Rust use the same
/// value.
const RECOVERY_TIME: Duration = Duration::from_secs(10);
/// Additional recovery time if the scenario lets RPCs hang. Labs in Rust use the same value.
const HANGING_RPC_TIME: Duration = Duration::from_secs(7);
/// Approximate maximum time that one scenario event waits for calls of `Start` and `GetState`.
const MAX_WAIT_PER_EVENT: Duration = Duration::from_millis(500);
/// Length to which the place of a stall is padded, in bytes.
///
/// In Go, the size of each allocation affects the run. With the padding, a run stays the same if
/// its scenario specifies the place that the seed has chosen.
const PADDED_PLACE_BYTES: usize = 200;

/// Converts `scenario` to the JSON that the Go code in `judge/player` reads. Returns an error
/// message if the scenario uses a feature that this lab does not support.
pub fn translate(scenario: &Scenario, has_snapshots: bool) -> Result<Value, String> {
    let refusal = |part: &str| {
        format!(
            "labs in Go do not support `{part}` in scenarios. Remove `{part}` from the scenario"
        )
    };
    let event = |Event { at, action }: &Event| {
        let mut event = translate_action(action).ok_or_else(|| refusal(&action.to_string()))?;
        event["at"] = ms_to_ns(at.0).into();
        let mut action = action.clone();
        // The scenario player appends the place of a stall to the text.
        if let Action::Stall(stall) = &mut action {
            stall.place = None;
        }
        event["text"] = action.to_string().into();
        Ok(event)
    };
    let events = scenario.events.iter().map(event).collect::<Result<Vec<_>, String>>()?;
    match scenario {
        Scenario { clients: 1.., .. } => return Err(refusal("clients")),
        Scenario { value_bytes: 1.., .. } => return Err(refusal("values")),
        Scenario { contract: Some(kind), .. } if kind != RAFT => {
            return Err(refusal(&format!("contract {kind}")));
        }
        Scenario { snapshots: 1.., .. } if !has_snapshots => {
            return Err("this lab does not use a method `Snapshot(index, data)`, so a scenario \
                        cannot take snapshots. Remove `snapshots` from the scenario"
                .to_owned());
        }
        _ => {}
    }
    let network = scenario.network;
    let interval = |server| scenario.snapshot_interval(server).unwrap_or(0);
    Ok(json!({
        "servers": scenario.servers,
        "network": {
            "latency": ms_to_ns(network.latency_ms),
            "delay": ms_to_ns(network.delay_ms),
            "loss": network.loss,
            "replyLoss": network.reply_loss,
            "late": network.late,
            "duplicate": network.duplicate,
            "hangs": network.hangs,
        },
        "apply": ms_to_ns(scenario.apply_ms),
        "snapshots": (0..scenario.servers).map(interval).collect::<Vec<_>>(),
        "until": ms_to_ns(scenario.until.0),
        "events": events,
        "recovery": recovery_time(scenario).as_nanos() as u64,
        "longestWait": ms_to_ns(TRIGGER_TIMEOUT.0),
        "totalWait": ms_to_ns(TRIGGER_TIMEOUT_IN_ALL.0),
    }))
}

/// Replaces the scenario text in `request` with the JSON that `judge/player` reads, and sets a time
/// limit if the request has none. Does nothing if the request has no scenario.
pub(crate) fn translate_request(request: &mut Request, has_snapshots: bool) -> io::Result<()> {
    let Some(text) = &mut request.scenario else { return Ok(()) };
    let scenario = text.parse().map_err(io::Error::other)?;
    *text = translate(&scenario, has_snapshots).map_err(io::Error::other)?.to_string();
    request.limits.time_s.get_or_insert(time_limit(&scenario).as_secs_f64());
    Ok(())
}

/// Returns the resource limits for one run of a scenario. If a run computes for too long, the judge
/// stops the run before these limits are reached.
pub fn allowance() -> Allowance {
    Allowance { processes: true, ..Allowance::for_test(Clock::Real, 600.0) }
}

/// Returns the time limit for a run of `scenario`.
///
/// A run reaches this limit only if a call never returns. The judge reports a deadlock if the call
/// waits for a lock during the whole second half of the run.
fn time_limit(scenario: &Scenario) -> Duration {
    let fault_time =
        Duration::from_nanos(ms_to_ns(scenario.until.0) + ms_to_ns(TRIGGER_TIMEOUT_IN_ALL.0));
    let call_time = MAX_WAIT_PER_EVENT * scenario.events.len() as u32;
    Duration::from_secs((fault_time.max(call_time) + 4 * recovery_time(scenario)).as_secs())
}

fn recovery_time(scenario: &Scenario) -> Duration {
    RECOVERY_TIME + HANGING_RPC_TIME * u32::from(scenario.network.hangs) + scenario.catch_up_time()
}

fn ms_to_ns(ms: u32) -> u64 {
    u64::from(ms) * 1_000_000
}

/// Converts `action` to the JSON fields of an event, without the time and the description. Returns
/// `None` if labs in Go do not support the action.
fn translate_action(action: &Action) -> Option<Value> {
    let event = |verb: &str, who: Value| json!({ "verb": verb, "who": who });
    let cut = |verb: &str, from, to, replies: bool| {
        let (from, to) = (translate_victim(from)?, translate_victim(to)?);
        Some(json!({ "verb": verb, "who": from, "to": to, "replies": replies }))
    };
    let hold_selector = |which| selector(if which == Holds::All { "all" } else { "oldest" });
    Some(match *action {
        Action::Submit { to, count } => {
            json!({ "verb": "submit", "who": translate_victim(to)?, "count": count })
        }
        Action::Crash(victim) => event("crash", translate_victim(victim)?),
        Action::Restart(victim) => event("restart", translate_victim(victim)?),
        Action::CrashAfterSave { nth, restarts } => {
            let verb = if restarts { "restart" } else { "crash" };
            json!({ "verb": verb, "who": selector("saver"), "count": nth })
        }
        Action::Start(back) => event("start", translate_returning_server(back)?),
        Action::Disconnect(victim) => event("disconnect", translate_victim(victim)?),
        Action::Connect(back) => event("connect", translate_returning_server(back)?),
        Action::Partition(ref groups) => {
            let group =
                |members: &Vec<Victim>| members.iter().copied().map(translate_victim).collect();
            let groups: Option<Vec<Value>> = groups.iter().map(group).collect();
            json!({ "verb": "partition", "groups": groups? })
        }
        Action::Cut { from, to } => cut("cut", from, to, false)?,
        Action::CutWithReplies { from, to } => cut("cut", from, to, true)?,
        Action::CutBothWays(first, second) => cut("cut both ways", first, second, false)?,
        Action::Wait(trigger) => event("wait", selector(trigger.who())),
        Action::Heal => event("heal", Value::Null),
        Action::Hold(Messages { are_replies, ref method, from, to, during }) => json!({
            "verb": "hold",
            "who": from.map_or(Some(Value::Null), translate_victim)?,
            "to": to.map_or(Some(Value::Null), translate_victim)?,
            "replies": are_replies,
            "method": method,
            "during": during.map(|time| ms_to_ns(time.0)),
        }),
        Action::Release(which) => event("release", hold_selector(which)),
        Action::Discard(which) => event("discard", hold_selector(which)),
        Action::Stall(Stall { ref place, max_duration, .. }) => {
            let place = place.as_deref().unwrap_or_default();
            let padding = " ".repeat(PADDED_PLACE_BYTES.saturating_sub(place.len()));
            let who = selector(&format!("{place}{padding}"));
            json!({ "verb": "stall", "who": who, "during": ms_to_ns(max_duration.0) })
        }
        Action::Call { .. } | Action::Pause(_) | Action::Resume(_) | Action::Drift(..) => {
            return None;
        }
    })
}

fn translate_victim(victim: Victim) -> Option<Value> {
    Some(match victim {
        Victim::Server(server) => json!({ "word": "server", "server": server }),
        Victim::Leader => selector("leader"),
        Victim::Others => selector("others"),
        Victim::All => selector("all"),
        Victim::Next(trigger) => selector(trigger.who()),
        Victim::Client(_) | Victim::Clients | Victim::Role(_) => return None,
    })
}

fn translate_returning_server(back: Back) -> Option<Value> {
    match back {
        Back::Longest => Some(selector("longest")),
        Back::Server(server) => translate_victim(Victim::Server(server)),
        Back::All => translate_victim(Victim::All),
    }
}

fn selector(word: &str) -> Value {
    json!({ "word": word })
}
