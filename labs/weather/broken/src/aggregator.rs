//! Implements an aggregator whose design differs from the reference solution. All batches share one
//! channel, and each answer carries its batch number. A ticker signals the end of each batch.

use std::sync::Arc;

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{self, Receiver, Sender};
use labrt::sync::Mutex;
use labrt::time::Duration;
use labrt::{select, thread};

use crate::rules::rules;

/// The sum and the count of the temperatures that were received in one batch.
#[derive(Default)]
struct Sum {
    value: f64,
    count: usize,
}

/// Runs an aggregator that behaves as `rules()` specifies. This function serves as both the mutex
/// solution and the channel solution, so that a bug appears in the tests of both.
///
/// If `LOCKS` is `true`, the aggregator takes a lock. The mutex solution must take a lock, and the
/// channel solution must not.
pub(crate) fn aggregator<const LOCKS: bool>(
    k: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    let (answer_sender, answers) = channel::unbounded::<WeatherReport>();
    let ticker = channel::tick((rules().batch_time)(period));
    if rules().leaks_a_thread {
        thread::spawn(move || {
            loop {
                thread::sleep(period);
            }
        });
    }
    let mut batch = 0;
    let mut sum = Sum::default();
    query_stations(k, batch, &get_weather_data, &answer_sender);
    loop {
        select! {
            recv(answers) -> answer => if let Ok(report) = answer
                && (report.batch == batch || !rules().drops_late_answers)
            {
                add_temperature(&mut sum, report.value, LOCKS);
            },
            recv(ticker) -> _ => {
                let Sum { value, count } = std::mem::take(&mut sum);
                let count = (rules().divisor)(count, k);
                let report = WeatherReport { value: value / count as f64, id: 0, batch };
                if rules().can_quit_while_sending {
                    select! {
                        send(out, report) -> _ => {}
                        recv(quit) -> _ => return,
                    }
                } else {
                    let _ = out.send(report);
                }
                batch += 1;
                query_stations(k, batch, &get_weather_data, &answer_sender);
            },
            recv(quit) -> _ => return,
        }
    }
}

fn add_temperature(sum: &mut Sum, value: f64, takes_lock: bool) {
    let value = if takes_lock { *Mutex::new(value).lock() } else { value };
    sum.value += value;
    sum.count += 1;
}

fn query_stations(
    k: usize,
    batch: usize,
    get_weather_data: &GetWeatherData,
    sender: &Sender<WeatherReport>,
) {
    for id in (0..k).chain(rules().station_queried_twice) {
        let (sender, get_weather_data) = (sender.clone(), Arc::clone(get_weather_data));
        thread::spawn(move || sender.send(get_weather_data(id, batch)));
    }
}
