//! Scenarios in the form of `judge/player/scenario.go`, and the parts that Go cannot play.

use std::io;
use std::time::Duration;

use protocol::{Clock, Request};
use runner::Allowance;
use scenario::{
    Action, Back, Event, Holds, Messages, OptionalFault, Scenario, TRIGGER_TIMEOUT,
    TRIGGER_TIMEOUT_IN_ALL, Victim,
};
use serde_json::{Value, json};

/// The kind of Raft's contract.
pub const RAFT: &str = "raft";
/// The kind of the contract of a Raft with snapshots.
pub const SNAPSHOTS: &str = "raft-snapshots";

/// The optional faults that the player has. All servers share one runtime, and so one clock, and a
/// paused goroutine could hold a lock of Go's library.
pub const FAULTS: [OptionalFault; 3] =
    [OptionalFault::Hold, OptionalFault::Duplicate, OptionalFault::Link];

/// The sizes of drawn clusters. The courses' tests have none below three, and many of their Rafts
/// never elect a lone server.
pub const SERVERS: [usize; 2] = [3, 5];

/// The time to agree after the faults, and the extra time if calls may hang, as in Rust.
const RECOVERY: Duration = Duration::from_secs(10);
const HANGING: Duration = Duration::from_secs(7);
/// The most time that one event waits for calls of `Start` and `GetState`, about.
const WAIT_PER_EVENT: Duration = Duration::from_millis(500);

/// Returns `scenario` for the player, or names the part that cannot be played.
pub fn translate(scenario: &Scenario, has_snapshots: bool) -> Result<Value, String> {
    let refusal = |part: &str| format!("a lab in Go cannot play `{part}`; leave it out");
    let event = |Event { at, action }: &Event| {
        let mut event = translate_action(action).ok_or_else(|| refusal(&action.to_string()))?;
        event["at"] = ns(at.0).into();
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
            return Err("this lab has no `Snapshot(index, data)`; leave `snapshots` out".to_owned());
        }
        _ => {}
    }
    let network = scenario.network;
    let interval = |server| scenario.snapshot_interval(server).unwrap_or(0);
    Ok(json!({
        "servers": scenario.servers,
        "network": {
            "latency": ns(network.latency_ms),
            "delay": ns(network.delay_ms),
            "loss": network.loss,
            "replyLoss": network.reply_loss,
            "late": network.late,
            "duplicate": network.duplicate,
            "hangs": network.hangs,
        },
        "apply": ns(scenario.apply_ms),
        "snapshots": (0..scenario.servers).map(interval).collect::<Vec<_>>(),
        "until": ns(scenario.until.0),
        "events": events,
        "recovery": recovery(scenario).as_nanos() as u64,
        "longestWait": ns(TRIGGER_TIMEOUT.0),
        "totalWait": ns(TRIGGER_TIMEOUT_IN_ALL.0),
    }))
}

/// Puts the scenario of `request`, if it has one, into the player's form.
pub(crate) fn translate_request(request: &mut Request, has_snapshots: bool) -> io::Result<()> {
    let Some(text) = &mut request.scenario else { return Ok(()) };
    let scenario = text.parse().map_err(io::Error::other)?;
    *text = translate(&scenario, has_snapshots).map_err(io::Error::other)?.to_string();
    request.limits.time_s.get_or_insert(time_limit(&scenario).as_secs_f64());
    Ok(())
}

/// The resources of a scenario's run. The judge ends one that computes for too long, before these
/// run out.
pub fn allowance() -> Allowance {
    Allowance { processes: true, ..Allowance::for_test(Clock::Real, 600.0) }
}

/// The time limit of a run. Only a call that never returns reaches it. The judge calls that a
/// deadlock if it lasts through the second half.
fn time_limit(scenario: &Scenario) -> Duration {
    let faults = Duration::from_nanos(ns(scenario.until.0) + ns(TRIGGER_TIMEOUT_IN_ALL.0));
    let calls = WAIT_PER_EVENT * scenario.events.len() as u32;
    Duration::from_secs((faults.max(calls) + 4 * recovery(scenario)).as_secs())
}

fn recovery(scenario: &Scenario) -> Duration {
    RECOVERY + HANGING * u32::from(scenario.network.hangs) + scenario.catch_up_time()
}

fn ns(ms: u32) -> u64 {
    u64::from(ms) * 1_000_000
}

/// The fields of an event besides its time and text; none if Go cannot play it.
fn translate_action(action: &Action) -> Option<Value> {
    let event = |verb: &str, who: Value| json!({ "verb": verb, "who": who });
    let cut = |verb: &str, from, to, replies: bool| {
        Some(json!({ "verb": verb, "who": target(from)?, "to": target(to)?, "replies": replies }))
    };
    let holds = |which| word(if which == Holds::All { "all" } else { "oldest" });
    Some(match *action {
        Action::Submit { to, count } => {
            json!({ "verb": "submit", "who": target(to)?, "count": count })
        }
        Action::Crash(victim) => event("crash", target(victim)?),
        Action::Restart(victim) => event("restart", target(victim)?),
        Action::CrashAfterSave { nth, restarts } => {
            let verb = if restarts { "restart" } else { "crash" };
            json!({ "verb": verb, "who": word("saver"), "count": nth })
        }
        Action::Start(back) => event("start", returning(back)?),
        Action::Disconnect(victim) => event("disconnect", target(victim)?),
        Action::Connect(back) => event("connect", returning(back)?),
        Action::Partition(ref groups) => {
            let group = |members: &Vec<Victim>| members.iter().copied().map(target).collect();
            let groups: Option<Vec<Value>> = groups.iter().map(group).collect();
            json!({ "verb": "partition", "groups": groups? })
        }
        Action::Cut { from, to } => cut("cut", from, to, false)?,
        Action::CutWithReplies { from, to } => cut("cut", from, to, true)?,
        Action::CutBothWays(one, other) => cut("cut both ways", one, other, false)?,
        Action::Heal => event("heal", Value::Null),
        Action::Hold(Messages { are_replies, ref method, from, to, during }) => json!({
            "verb": "hold",
            "who": from.map_or(Some(Value::Null), target)?,
            "to": to.map_or(Some(Value::Null), target)?,
            "replies": are_replies,
            "method": method,
            "during": during.map(|time| ns(time.0)),
        }),
        Action::Release(which) => event("release", holds(which)),
        Action::Discard(which) => event("discard", holds(which)),
        Action::Call { .. } | Action::Pause(_) | Action::Resume(_) | Action::Drift(..) => {
            return None;
        }
    })
}

fn target(victim: Victim) -> Option<Value> {
    Some(match victim {
        Victim::Server(server) => json!({ "word": "server", "server": server }),
        Victim::Leader => word("leader"),
        Victim::Others => word("others"),
        Victim::All => word("all"),
        Victim::Next(trigger) => word(trigger.who()),
        Victim::Client(_) | Victim::Clients | Victim::Role(_) => return None,
    })
}

fn returning(back: Back) -> Option<Value> {
    match back {
        Back::Longest => Some(word("longest")),
        Back::Server(server) => target(Victim::Server(server)),
        Back::All => target(Victim::All),
    }
}

fn word(word: &str) -> Value {
    json!({ "word": word })
}
