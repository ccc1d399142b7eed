//! A weather aggregator.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use contracts::Submission;
use contracts::weather::{Aggregator, AggregatorHost, GetWeatherData, Solution, WeatherReport};
use labrt::channel::{self, Receiver, Sender};
use labrt::group::Group;
use labrt::thread::Builder;
use labrt::time::Duration;
use labrt::waits::Thread;
use node_protocol::weather::Function;
use node_protocol::{Call, Event, Output, Value};

use crate::mail::Mail;
use crate::threads::sent;

/// An aggregator in this process.
pub struct Local {
    aggregator: Aggregator,
    k: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
    /// The aggregator's ends of the channels, until it runs.
    ends: Mutex<Option<(Sender<WeatherReport>, Receiver<()>)>>,
    reports: Receiver<WeatherReport>,
    quit: Sender<()>,
    group: Group,
}

impl Local {
    /// `aggregator`, to be run with these arguments.
    pub fn new(
        aggregator: Aggregator,
        k: usize,
        period: Duration,
        get_weather_data: GetWeatherData,
    ) -> Self {
        let (out, reports) = channel::bounded(0);
        let (quit, quitting) = channel::bounded(1);
        let (ends, group) = (Mutex::new(Some((out, quitting))), Group::new());
        Self { aggregator, k, period, get_weather_data, ends, reports, quit, group }
    }
}

impl AggregatorHost for Local {
    fn run(&self) {
        let ends = self.ends.lock().unwrap_or_else(PoisonError::into_inner).take();
        let Some((out, quitting)) = ends else { return };
        let Self { aggregator, k, period, .. } = *self;
        let get_weather_data = Arc::clone(&self.get_weather_data);
        let thread = Builder::new().name("main").group(&self.group);
        // A panic has ended the world.
        let _ = thread.spawn(move || aggregator(k, period, get_weather_data, out, quitting)).join();
    }

    fn report(&self, timeout: Duration) -> Option<WeatherReport> {
        self.reports.recv_timeout(timeout).ok()
    }

    fn quit(&self) {
        // There is room for one, and more than one says the same.
        let _ = self.quit.try_send(());
    }

    fn threads(&self) -> Option<Vec<Thread>> {
        Some(self.group.threads())
    }

    fn locked_at(&self) -> Option<Option<String>> {
        Some(self.group.locked_at().map(ToString::to_string))
    }

    fn function(&self) -> Function {
        function(self.aggregator)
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

/// Hosts an aggregator of `k` stations with this period, in nanoseconds. Returns when the
/// submission has none.
pub(crate) fn host(
    mail: &Arc<Mail>,
    submission: &Submission,
    solution: Solution,
    k: usize,
    period: u64,
) {
    let Some(aggregators) = submission.aggregators() else { return };
    let asks = Arc::clone(mail);
    let get_weather_data: GetWeatherData = Arc::new(move |station, batch| asks.ask(station, batch));
    let period = Duration::from_nanos(period);
    let local = Local::new(aggregators.of(solution), k, period, get_weather_data);
    let local = Arc::new(local);
    mail.tell(Output::Ready { methods: Vec::new(), open: false });
    loop {
        match mail.next() {
            Event::Call { id, call } => take(mail, &local, id, call),
            Event::Told { id, report } => mail.told(id, report),
            _ => {}
        }
    }
}

fn take(mail: &Arc<Mail>, local: &Arc<Local>, id: u32, call: Call) {
    let value = match call {
        Call::Aggregate => {
            return wait(mail, local, id, |local| {
                local.run();
                Value::Done
            });
        }
        Call::NextReport(timeout) => {
            return wait(mail, local, id, move |local| {
                Value::Report(local.report(Duration::from_nanos(timeout)))
            });
        }
        Call::Quit => {
            local.quit();
            Value::Done
        }
        Call::Threads => {
            local.threads().map_or(Value::Declined, |threads| Value::Threads(sent(threads)))
        }
        Call::LockedAt => local.locked_at().map_or(Value::Declined, Value::Place),
        Call::Function => Value::Function(local.function()),
        _ => Value::Declined,
    };
    mail.tell(Output::Returned { id, value });
}

/// Makes a call that waits, on a thread of its own.
fn wait(
    mail: &Arc<Mail>,
    local: &Arc<Local>,
    id: u32,
    call: impl FnOnce(&Local) -> Value + Send + 'static,
) {
    let (mail, local) = (Arc::clone(mail), Arc::clone(local));
    Builder::new().name("caller").spawn(move || {
        let value = call(&local);
        mail.tell(Output::Returned { id, value });
    });
}
