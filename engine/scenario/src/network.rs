//! Defines the network conditions that apply during a scenario's safety phase, which lasts until
//! all faults are repaired.

/// The network conditions of a scenario. A value of zero disables the condition.
///
/// The latency applies even to a reliable network, and remains after all faults are repaired.
/// Without latency, a simulated call takes almost no time, so hardly anything could happen between
/// a request and its reply.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Network {
    /// Maximum latency of a request or a reply, in milliseconds. Each latency is chosen uniformly
    /// between zero and this value, so messages can overtake each other.
    pub latency_ms: u32,
    /// Maximum additional delay of a request, in milliseconds. Each delay is chosen uniformly
    /// between zero and this value.
    pub delay_ms: u32,
    /// Percentage of requests that are lost.
    pub loss: u32,
    /// Percentage of replies that are lost after the handler has run.
    pub reply_loss: u32,
    /// Percentage of replies that arrive 0.2 to 2.2 s late.
    pub late: u32,
    /// Percentage of requests between servers that are delivered a second time, up to 2 s later.
    pub duplicate: u32,
    /// Whether a call to an unreachable server may hang for up to 7 s before it fails. Otherwise,
    /// the call fails within 0.1 s.
    pub hangs: bool,
}

/// Maximum value in milliseconds for the latency and the delay of a network.
pub const MAX_MS: u32 = 10_000;

impl Network {
    /// Returns whether the network loses messages, or delays requests beyond the latency.
    pub fn is_unreliable(&self) -> bool {
        self.delay_ms > 0 || self.loss > 0 || self.reply_loss > 0
    }

    /// Returns the number of network conditions that are enabled.
    pub fn conditions(&self) -> usize {
        let Self { latency_ms, delay_ms, loss, reply_loss, late, duplicate, hangs } = *self;
        let values = [latency_ms, delay_ms, loss, reply_loss, late, duplicate];
        values.iter().filter(|value| **value > 0).count() + usize::from(hangs)
    }
}
