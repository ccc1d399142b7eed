//! Decides whether the messages of a call are delivered, delayed or lost.
//!
//! The decision is made once, when the request is sent, and covers both the request and the reply.
//! It is a pure function of the network settings (`Knobs`), the current conditions and the random
//! numbers. The `exchange` module carries out the decision.

use labrt::time::Duration;
use rand::{Rng, RngExt};

use crate::knobs::{Chance, Knobs, Spread};

/// The state of the network at the moment when a request is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "four switches, all independent")]
pub(crate) struct Conditions {
    /// Whether the client end is enabled and connected to a running server.
    pub(crate) reachable: bool,
    /// Whether the network is in reliable mode. An unreliable network loses and delays requests,
    /// and loses replies.
    pub(crate) reliable: bool,
    /// Whether calls to an unreachable server take a long time to fail.
    pub(crate) long_delays: bool,
    /// Whether replies may be delayed for a long time.
    pub(crate) long_reordering: bool,
}

/// The network's decision about a call: whether its request is delivered, and after what delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// No server is reachable through the client end.
    Unreachable { fails_after: Duration },
    /// The request is lost, so the handler never runs.
    RequestLost { fails_after: Duration },
    /// The request is delivered and the handler runs.
    Delivered { after: Duration, reply: ReplyFate },
}

/// The network's decision about a reply: whether it is delivered, and after what delay.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ReplyFate {
    /// The reply is lost. The call fails immediately after the handler has run.
    Lost,
    /// The reply is delivered after the given delay.
    Delivered { after: Duration },
}

impl Conditions {
    /// Returns `true` if no message can be lost or delayed, so that no random numbers are needed.
    pub(crate) fn are_perfect(self, knobs: &Knobs) -> bool {
        self.reachable && self.reliable && !self.long_reordering && knobs.latency.is_zero()
    }
}

impl Fate {
    /// The request and the reply are both delivered without delay.
    pub(crate) const NO_DELAY: Self =
        Self::Delivered { after: Duration::ZERO, reply: ReplyFate::NO_DELAY };

    /// Decides randomly whether a call's request and reply are delivered, delayed or lost. Does not
    /// use `rng` if the conditions allow no faults or delays.
    pub(crate) fn decide(knobs: &Knobs, conditions: Conditions, rng: &mut impl Rng) -> Self {
        if conditions.are_perfect(knobs) {
            return Self::NO_DELAY;
        }
        if !conditions.reachable {
            let max_delay =
                if conditions.long_delays { knobs.unreachable_long } else { knobs.unreachable };
            return Self::Unreachable { fails_after: random_delay_up_to(max_delay, rng) };
        }
        let delay = if conditions.reliable {
            Duration::ZERO
        } else {
            random_delay_up_to(knobs.request_delay, rng)
        };
        if !conditions.reliable && random_bool(knobs.request_loss, rng) {
            return Self::RequestLost { fails_after: delay };
        }
        let delay = delay + random_latency(knobs, rng);
        Self::Delivered { after: delay, reply: ReplyFate::decide(knobs, conditions, rng) }
    }
}

impl ReplyFate {
    /// The reply is delivered without delay.
    pub(crate) const NO_DELAY: Self = Self::Delivered { after: Duration::ZERO };

    pub(crate) fn decide(knobs: &Knobs, conditions: Conditions, rng: &mut impl Rng) -> Self {
        if !conditions.reliable && random_bool(knobs.reply_loss, rng) {
            return Self::Lost;
        }
        let is_late = conditions.long_reordering && random_bool(knobs.late_reply, rng);
        let delay = if is_late { random_late_reply_delay(knobs, rng) } else { Duration::ZERO };
        Self::Delivered { after: delay + random_latency(knobs, rng) }
    }
}

/// Returns a random base delay for one message. Does not use `rng` if the network has no latency.
fn random_latency(knobs: &Knobs, rng: &mut impl Rng) -> Duration {
    if knobs.latency.is_zero() {
        return Duration::ZERO;
    }
    rng.random_range(knobs.latency_least..=knobs.latency)
}

fn random_late_reply_delay(knobs: &Knobs, rng: &mut impl Rng) -> Duration {
    let max_delay = match knobs.late_reply_spread {
        Spread::Uniform => knobs.late_reply_extra,
        Spread::Nested => random_delay_up_to(knobs.late_reply_extra, rng),
    };
    knobs.late_reply_least + random_delay_up_to(max_delay, rng)
}

fn random_delay_up_to(max_delay: Duration, rng: &mut impl Rng) -> Duration {
    rng.random_range(Duration::ZERO..=max_delay)
}

fn random_bool(chance: Chance, rng: &mut impl Rng) -> bool {
    rng.random_ratio(chance.num, chance.den)
}

#[cfg(test)]
mod tests;
