//! An aggregator that is built unlike the reference: all batches share one channel, each answer
//! says to which batch it belongs, and a ticker says when a batch ends.

use std::sync::Arc;

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{self, Receiver, Sender};
use labrt::sync::Mutex;
use labrt::time::Duration;
use labrt::{select, thread};

use crate::rules::rules;

/// Sum of the stations' values in one batch, and their number.
#[derive(Default)]
struct Sum {
    value: f64,
    count: usize,
}

/// Serves as both solutions, so that a bug shows in the tests of both. `LOCKS` adds the lock that
/// one must take and the other must not.
pub(crate) fn aggregator<const LOCKS: bool>(
    k: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    let (answer, answers) = channel::unbounded::<WeatherReport>();
    let ends = channel::tick((rules().batch_time)(period));
    if rules().leaks_a_thread {
        thread::spawn(move || {
            loop {
                thread::sleep(period);
            }
        });
    }
    let mut batch = 0;
    let mut sum = Sum::default();
    ask(k, batch, &get_weather_data, &answer);
    loop {
        select! {
            recv(answers) -> answer => if let Ok(report) = answer
                && (report.batch == batch || !rules().drops_late_answers)
            {
                add(&mut sum, report.value, LOCKS);
            },
            recv(ends) -> _ => {
                let Sum { value, count } = std::mem::take(&mut sum);
                let count = (rules().divisor)(count, k);
                let report = WeatherReport { value: value / count as f64, id: 0, batch };
                if rules().hears_quit_while_sending {
                    select! {
                        send(out, report) -> _ => {}
                        recv(quit) -> _ => return,
                    }
                } else {
                    let _ = out.send(report);
                }
                batch += 1;
                ask(k, batch, &get_weather_data, &answer);
            },
            recv(quit) -> _ => return,
        }
    }
}

fn add(sum: &mut Sum, value: f64, locks: bool) {
    let value = if locks { *Mutex::new(value).lock() } else { value };
    sum.value += value;
    sum.count += 1;
}

fn ask(k: usize, batch: usize, get_weather_data: &GetWeatherData, answer: &Sender<WeatherReport>) {
    for id in (0..k).chain(rules().asks_again) {
        let (answer, get_weather_data) = (answer.clone(), Arc::clone(get_weather_data));
        thread::spawn(move || answer.send(get_weather_data(id, batch)));
    }
}
