//! Defines the network's delays and loss rates, with presets that match the courses' published
//! testers.
//!
//! Delays are measured in simulated time on the simulated clock, and in wall-clock time on the real
//! clock. The published testers choose random delays in whole milliseconds. This crate uses the
//! same ranges, but does not round to milliseconds.

use labrt::time::Duration;

/// A probability, expressed as the fraction `num / den`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Chance {
    /// The numerator of the probability. Must not be greater than `den`.
    pub num: u32,
    /// The denominator of the probability. Must be at least 1.
    pub den: u32,
}

/// The probability distribution of a random delay between zero and a maximum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Spread {
    /// All delays are equally likely.
    Uniform,
    /// Short delays are more likely. An upper bound is chosen uniformly, and then the delay is
    /// chosen uniformly below that bound.
    Nested,
}

/// The delays and loss rates of a network. Most of them apply only while the corresponding fault
/// mode of the `Network` is enabled.
///
/// The presets [`comp385`](Self::comp385) and [`cs350`](Self::cs350) match the testers of those
/// courses.
///
/// ```
/// # use labrpc::{Network, RpcError, Server, Service};
/// use labrpc::knobs::{Chance, Knobs};
/// use labrt::world::{Config, run};
///
/// // With these settings, an unreliable network loses all replies, but no requests.
/// let request_loss = Chance { num: 0, den: 1 };
/// let reply_loss = Chance { num: 1, den: 1 };
/// let knobs = Knobs { request_loss, reply_loss, ..Knobs::comp385() };
/// let outcome = run(Config::sim(1), move || {
///     let network = Network::with_knobs(knobs);
/// #     let end = network.make_end("0 to 1");
/// #     let raft = Service::new("Raft").method("Term", |(): ()| 3_u64);
/// #     network.add_server("1", Server::new().service(raft));
/// #     network.connect("0 to 1", "1");
/// #     network.enable("0 to 1", true);
///     network.reliable(false);
///     (end.call::<_, u64>("Raft.Term", &()), network.rpc_count("1"))
/// });
/// assert_eq!(outcome.returned().unwrap(), (Err(RpcError::Failed), 1));
/// ```
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Knobs {
    /// Whether the network starts in long-delay mode, in which `unreachable_long` applies.
    pub long_delays: bool,
    /// Maximum time until a call to an unreachable server fails. The actual time is chosen
    /// uniformly between zero and this value.
    pub unreachable: Duration,
    /// Maximum time until a call to an unreachable server fails while long delays are enabled.
    pub unreachable_long: Duration,
    /// Maximum base delay of a delivered request or reply. Each base delay is chosen uniformly
    /// between `latency_least` and this value. Delays from faults are added to it.
    pub latency: Duration,
    /// Minimum base delay of a delivered request or reply. Must not be greater than `latency`.
    pub latency_least: Duration,
    /// Maximum extra delay of a request on an unreliable network. The delay is chosen uniformly
    /// between zero and this value. If the request is lost, the call fails after this delay.
    pub request_delay: Duration,
    /// Probability that an unreliable network loses a request. The handler of a lost request never
    /// runs.
    pub request_loss: Chance,
    /// Probability that an unreliable network loses a reply, after the handler has run.
    pub reply_loss: Chance,
    /// Probability that a delivered reply is late, while long reordering is enabled.
    pub late_reply: Chance,
    /// Minimum delay of a late reply, while long reordering is enabled.
    pub late_reply_least: Duration,
    /// Maximum random delay that is added to `late_reply_least` for a late reply.
    pub late_reply_extra: Duration,
    /// Distribution of the random delay that is added to `late_reply_least` for a late reply.
    pub late_reply_spread: Spread,
}

impl Knobs {
    /// Returns the network settings of the COMP385 course's tester. Long delays are enabled from
    /// the start.
    pub const fn comp385() -> Self {
        Self {
            long_delays: true,
            unreachable: Duration::from_millis(100),
            unreachable_long: Duration::from_secs(7),
            latency: Duration::ZERO,
            latency_least: Duration::ZERO,
            request_delay: Duration::from_millis(29),
            request_loss: Chance { num: 10, den: 100 },
            reply_loss: Chance { num: 10, den: 100 },
            late_reply: Chance { num: 66, den: 100 },
            late_reply_least: Duration::from_millis(200),
            late_reply_extra: Duration::from_secs(2),
            late_reply_spread: Spread::Uniform,
        }
    }

    /// Returns the network settings of the CS350 course's tester. Long delays are disabled until a
    /// test enables them.
    pub const fn cs350() -> Self {
        Self {
            long_delays: false,
            request_delay: Duration::from_millis(26),
            late_reply: Chance { num: 600, den: 900 },
            late_reply_spread: Spread::Nested,
            ..Self::comp385()
        }
    }
}

impl Default for Knobs {
    /// Returns [`Knobs::comp385`].
    fn default() -> Self {
        Self::comp385()
    }
}
