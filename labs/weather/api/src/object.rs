//! Wraps an aggregator in a `labapi::Object`, so that a node can host it. Solutions do not need
//! this module.

#![allow(clippy::disallowed_types, reason = "a host's own lock is no point of choice")]

use std::borrow::Cow;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};

use labapi::host::without_our_places;
use labapi::{Contract, Env, Object, Submission, decode, encode};
use labrt::channel::{self, Receiver, Sender};
use labrt::group::Group;
use labrt::thread::Builder;
use labrt::time::Duration;
use labrt::waits::{self, Thread};
use serde::{Deserialize, Serialize};

use crate::{Aggregator, Aggregators, GetWeatherData, Solution, WeatherReport};

/// The `labapi` contract of the weather lab. The aggregator does not start until it receives
/// `Call::Run`.
///
/// The object has one peer, which answers for all stations. That peer receives a station number and
/// a batch number, and returns a [`WeatherReport`].
#[derive(Debug)]
pub struct Weather;

impl Contract for Weather {
    const KIND: &'static str = "weather";
    // Let the calls of several test threads overlap, without a delay on the simulated clock.
    // Simultaneous calls have no defined order. The tests check exact times, so they would notice
    // any time that the aggregator's process gained or lost.
    const GATHERS_CALLS: bool = true;
    /// The solution to run, the number of stations, and the averaging period.
    type Init = (Solution, usize, Duration);
    type Call = Call;
    type Answer = Answer;
    type Event = ();

    fn thread(call: &Call) -> Option<Cow<'static, str>> {
        matches!(call, Call::Run | Call::Report(_)).then(|| "caller".into())
    }

    /// Formats a call as the Rust operation that it stands for, such as `out.recv()`. Writes
    /// nothing for a call that only inspects the aggregator, so that the log omits that call.
    fn format_call(_: &str, call: &Call, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match call {
            Call::Run => f.write_str("aggregator(…)"),
            Call::Report(_) => f.write_str("out.recv()"),
            Call::Quit => f.write_str("quit.send(())"),
            Call::CloseQuit => f.write_str("drop(quit)"),
            Call::Threads | Call::LockedAt | Call::Symbol => Ok(()),
        }
    }

    fn format_answer(answer: &Answer, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match answer {
            Answer::Report(Some(WeatherReport { value, batch, .. })) => {
                write!(f, "the report of batch {batch} with the average {value:.3}")
            }
            Answer::Report(None) => f.write_str("no report"),
            _ => Ok(()),
        }
    }
}

/// A call of an [`AggregatorHost`](crate::AggregatorHost) method, with its arguments.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the trait says what each does")]
pub enum Call {
    Run,
    Report(Duration),
    Quit,
    Threads,
    LockedAt,
    Symbol,
    CloseQuit,
}

/// The return value of an `AggregatorHost` method.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the trait says what each is")]
pub enum Answer {
    Done,
    Report(Option<WeatherReport>),
    Threads(Vec<Thread>),
    Place(Option<String>),
    Symbol(Option<String>),
}

/// Registers the two weather aggregators in `submission`.
pub fn implement(submission: Submission, aggregators: Aggregators) -> Submission {
    submission.implement::<Weather, _>(move |(solution, k, period), Env { peers, .. }| {
        let get_weather_data: GetWeatherData = Arc::new(move |station, batch| {
            let call = waits::BlockingCall { awaits: "a weather station's answer", at: None };
            let reply = call.during(|| peers[0].exchange("Station.Ask", encode(&(station, batch))));
            reply.ok().and_then(|reply| decode(&reply)).expect("stations answer or hang")
        });
        let (out, reports) = channel::bounded(0);
        let (quit, quit_receiver) = channel::bounded(1);
        let aggregator = aggregators.of(solution);
        let main = Box::new(move || aggregator(k, period, get_weather_data, out, quit_receiver));
        let (main, group) = (Mutex::new(Some(main as _)), Group::new());
        let quit = Mutex::new(Some(Arc::new(quit)));
        Arc::new(HostedAggregator { aggregator, main, reports, quit, group })
    })
}

struct HostedAggregator {
    aggregator: Aggregator,
    /// The closure that runs the aggregator. It is `None` after the aggregator has been started.
    main: Mutex<Option<Box<dyn FnOnce() + Send>>>,
    reports: Receiver<WeatherReport>,
    /// The only sender of the channel `quit`, or `None` after the channel has been closed. The
    /// `Arc` lets a call release the lock before it sends, because a send may switch threads.
    quit: Mutex<Option<Arc<Sender<()>>>>,
    /// The aggregator's threads. The group excludes the host's threads, which only wait for the
    /// aggregator.
    group: Group,
}

impl Object<Weather> for HostedAggregator {
    fn call(&self, call: Call) -> Answer {
        match call {
            Call::Run => {
                let main = self.main.lock().unwrap_or_else(PoisonError::into_inner).take();
                // Ignore the result of `join`, because a panic in the aggregator has already ended
                // the run.
                main.map(|main| Builder::new().name("main").group(&self.group).spawn(main).join());
                Answer::Done
            }
            Call::Report(timeout) => Answer::Report(self.reports.recv_timeout(timeout).ok()),
            Call::Quit => {
                let quit = self.quit.lock().unwrap_or_else(PoisonError::into_inner).clone();
                // Ignore a full channel, because it already contains a quit message.
                let _ = quit.map(|quit| quit.try_send(()));
                Answer::Done
            }
            Call::CloseQuit => {
                let quit = self.quit.lock().unwrap_or_else(PoisonError::into_inner).take();
                drop(quit);
                Answer::Done
            }
            Call::Threads => Answer::Threads(without_our_places(self.group.threads())),
            Call::LockedAt => Answer::Place(self.group.locked_at().map(ToString::to_string)),
            Call::Symbol => Answer::Symbol(find_symbol(self.aggregator)),
        }
    }
}

/// Stack size for reading debug information, in bytes. The normal stack of a `labrt` thread is too
/// small for that work.
const STACK_BYTES: usize = 16 << 20;

/// Looks up the symbol of `aggregator` in this program's debug information.
fn find_symbol(aggregator: Aggregator) -> Option<String> {
    let mut symbol = None;
    // Add 1, because `look_up` expects a return address, which points just after an instruction. If
    // calls were inlined at this address, the aggregator's own frame is reported last.
    let address = aggregator as usize + 1;
    labrt::with_stack(STACK_BYTES, || {
        labrt::symbols::look_up(address, |frame| symbol = frame.name.map(str::to_owned));
    });
    symbol
}
