//! Implements the aggregator that uses channels and no lock.
//!
//! Each batch has a separate channel, whose receiver is dropped when the batch ends. A late answer
//! therefore cannot reach another batch. Sending the late answer fails, and the sending thread
//! exits.

use std::sync::Arc;

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{self, Receiver, Sender};
use labrt::time::{Duration, Instant};
use labrt::{select, thread};

use crate::average::Average;
use crate::delivery::{DeliveryOutcome, deliver};

/// A station's answer, together with the time at which the answer arrived.
type TimedAnswer = (Instant, WeatherReport);

/// Reports the average temperature of the stations `0..k` every `average_period`, until a message
/// arrives on `quit`.
pub fn aggregator(
    k: usize,
    average_period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    let mut batch_start = Instant::now();
    for batch in 0.. {
        let end = batch_start + average_period;
        let (sender, answers) = channel::unbounded();
        query_stations(k, batch, &get_weather_data, &sender);
        let Some(average) = collect_answers(&answers, end, &quit) else { return };
        drop(answers);
        let report = WeatherReport { value: average.value(), id: 0, batch };
        match deliver(report, end, &out, &quit) {
            DeliveryOutcome::Next(next) => batch_start = next,
            DeliveryOutcome::Quit => return,
        }
    }
}

/// Spawns one thread for each station. Each thread queries its station and sends the answer to
/// `sender`.
fn query_stations(
    k: usize,
    batch: usize,
    get_weather_data: &GetWeatherData,
    sender: &Sender<TimedAnswer>,
) {
    for id in 0..k {
        let (sender, get_weather_data) = (sender.clone(), Arc::clone(get_weather_data));
        thread::spawn(move || {
            let report = get_weather_data(id, batch);
            // Ignore a send error, which only means that the batch has ended and its receiver was
            // dropped.
            let _ = sender.send((Instant::now(), report));
        });
    }
}

/// Returns the average of the answers that arrive until `end`. Returns `None` if a message arrives
/// on `quit` first.
fn collect_answers(
    answers: &Receiver<TimedAnswer>,
    end: Instant,
    quit: &Receiver<()>,
) -> Option<Average> {
    let mut average = Average::default();
    let timer = channel::after(end.duration_since(Instant::now()));
    loop {
        select! {
            recv(answers) -> answer => {
                if let Ok((_, report)) = answer {
                    average.add(report.value);
                }
            }
            recv(timer) -> _ => break,
            recv(quit) -> _ => return None,
        }
    }
    // If the timer and an answer are ready at the same time, `select!` may choose the timer. Drain
    // the channel, so that every answer that arrived in time is included.
    for (arrived_at, report) in answers.try_iter() {
        if arrived_at <= end {
            average.add(report.value);
        }
    }
    Some(average)
}
