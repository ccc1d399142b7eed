//! An aggregator as an object that a node can host. Solutions need nothing of this.

#![allow(clippy::disallowed_types, reason = "a host's own lock is no point of choice")]

use std::borrow::Cow;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use labapi::host::without_our_places;
use labapi::{Contract, Env, Object, Submission, decode, encode};
use labrt::channel::{self, Receiver, Sender};
use labrt::group::Group;
use labrt::thread::Builder;
use labrt::time::Duration;
use labrt::waits::{self, Thread};
use serde::{Deserialize, Serialize};

use crate::{Aggregator, Aggregators, Function, GetWeatherData, Solution, WeatherReport};

/// The contract of an aggregator that does not run yet. Its only peer answers for all stations: it
/// takes the numbers of a station and a batch, and gives a [`WeatherReport`].
#[derive(Debug)]
pub struct Weather;

impl Contract for Weather {
    const KIND: &'static str = "weather";
    // Simultaneous calls have no order, and time that a node gains or loses would show.
    const GATHERS_CALLS: bool = true;
    /// The solution, the number of stations and the period.
    type Init = (Solution, usize, Duration);
    type Call = Call;
    type Answer = Answer;
    type Event = ();

    fn thread(call: &Call) -> Option<Cow<'static, str>> {
        matches!(call, Call::Run | Call::Report(_)).then(|| "caller".into())
    }
}

/// A method of [`AggregatorHost`](crate::AggregatorHost), with its arguments.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the trait says what each does")]
pub enum Call {
    Run,
    Report(Duration),
    Quit,
    Threads,
    LockedAt,
    Function,
}

/// The result of a call.
#[derive(Debug, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the trait says what each is")]
pub enum Answer {
    Done,
    Report(Option<WeatherReport>),
    Threads(Vec<Thread>),
    Place(Option<String>),
    Function(Function),
}

/// Adds the two aggregators to `submission`.
pub fn implement(submission: Submission, both: Aggregators) -> Submission {
    submission.implement::<Weather, _>(move |(solution, k, period), Env { peers, .. }| {
        let get_weather_data: GetWeatherData = Arc::new(move |station, batch| {
            let call = waits::Call { awaits: "the answer of a weather station", at: None };
            let reply = call.during(|| peers[0].exchange("Station.Ask", encode(&(station, batch))));
            reply.ok().and_then(|reply| decode(&reply)).expect("stations answer or hang")
        });
        let (out, reports) = channel::bounded(0);
        let (quit, quitting) = channel::bounded(1);
        let aggregator = both.of(solution);
        let main = Box::new(move || aggregator(k, period, get_weather_data, out, quitting));
        let (main, group) = (Mutex::new(Some(main as _)), Group::new());
        Arc::new(Hosted { aggregator, main, reports, quit, group })
    })
}

struct Hosted {
    aggregator: Aggregator,
    /// Runs the aggregator; none once it runs.
    main: Mutex<Option<Box<dyn FnOnce() + Send>>>,
    reports: Receiver<WeatherReport>,
    quit: Sender<()>,
    /// The aggregator's threads, without those that only wait for it.
    group: Group,
}

impl Object<Weather> for Hosted {
    fn call(&self, call: Call) -> Answer {
        match call {
            Call::Run => {
                let main = self.main.lock().unwrap_or_else(PoisonError::into_inner).take();
                // A panic has ended the world.
                main.map(|main| Builder::new().name("main").group(&self.group).spawn(main).join());
                Answer::Done
            }
            Call::Report(timeout) => Answer::Report(self.reports.recv_timeout(timeout).ok()),
            Call::Quit => {
                // There is room for one, and more than one says the same.
                let _ = self.quit.try_send(());
                Answer::Done
            }
            Call::Threads => Answer::Threads(without_our_places(self.group.threads())),
            Call::LockedAt => Answer::Place(self.group.locked_at().map(ToString::to_string)),
            Call::Function => Answer::Function(function(self.aggregator)),
        }
    }
}

/// Bytes of stack for a look at debugging information: a lab thread has little.
const STACK_BYTES: usize = 16 << 20;

/// Where this program's debugging information has `aggregator`.
fn function(aggregator: Aggregator) -> Function {
    let mut found = Function::default();
    // An address is taken for that of a return, which lies behind the call. Of calls that were
    // inlined there, the function's own frame is the last.
    let within = aggregator as usize + 1;
    labrt::with_stack(STACK_BYTES, || {
        labrt::symbols::look_up(within, |frame| {
            let file = frame.file.filter(|file| file.is_absolute());
            found = Function {
                symbol: frame.name.map(str::to_owned),
                file: file.and_then(Path::to_str).map(str::to_owned),
            };
        });
    });
    found
}
