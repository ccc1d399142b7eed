//! The weather contract: CS350 HW1.
//!
//! There are `k` weather stations, numbered `0..k`. Every period the aggregator asks each of them
//! once for its temperature and reports the average of the answers that came within the period. A
//! station may answer late, or never.
//!
//! There are two solutions with one signature, [`Aggregator`]: one that uses channels and no lock,
//! and one that uses locks.

mod data;
pub mod object;

use std::sync::Arc;
use std::time::Duration;

use labrt::channel::{Receiver, Sender};
use labrt::waits::Thread;

pub use self::data::{Function, Solution, WeatherReport};

/// Asks the station of the first number for its report in the batch of the second: an RPC, which
/// blocks until the station answers. It may never answer.
pub type GetWeatherData = Arc<dyn Fn(usize, usize) -> WeatherReport + Send + Sync>;

/// A solution: `aggregator(k, average_period, get_weather_data, out, quit)`.
///
/// It asks the stations `0..k` at the start of each batch, each once, and sends one report to `out`
/// at the end of each, which is `average_period` after the last. An answer that comes later than
/// the end of its batch is ignored. It returns at once when a message comes from `quit`, even while
/// nobody takes its report from `out`; no report follows, and every thread that it started ends as
/// soon as the call that it is in returns.
pub type Aggregator = fn(usize, Duration, GetWeatherData, Sender<WeatherReport>, Receiver<()>);

/// The two solutions of a submission.
#[derive(Clone, Copy, Debug)]
pub struct Aggregators {
    /// The solution that uses channels and no lock.
    pub channels: Aggregator,
    /// The solution that uses locks.
    pub mutex: Aggregator,
}

impl Aggregators {
    /// This one of the two.
    pub fn of(self, solution: Solution) -> Aggregator {
        match solution {
            Solution::Channels => self.channels,
            Solution::Mutex => self.mutex,
        }
    }
}

/// The host of an aggregator for a test, in this process or in another. It has the other ends of
/// the aggregator's channels.
pub trait AggregatorHost: Send + Sync {
    /// Runs it; returns when it has returned. Only the first call does anything.
    fn run(&self);

    /// Takes its next report; none when there is none within `timeout`, or there will be no more.
    fn report(&self, timeout: Duration) -> Option<WeatherReport>;

    /// Tells it to quit, and does not wait until it has.
    fn quit(&self);

    /// Returns what each living thread that the aggregator has started is doing; none where that is
    /// not known.
    fn threads(&self) -> Option<Vec<Thread>>;

    /// Returns where one of its threads first took a lock that the runtime knows, if one did; none
    /// where that is not known.
    fn locked_at(&self) -> Option<Option<String>>;

    /// Returns where the aggregator is to be found.
    fn function(&self) -> Function;
}
