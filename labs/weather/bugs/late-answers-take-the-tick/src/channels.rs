//! Implements a faulty aggregator with one channel for each batch. The aggregator and its query
//! threads all receive from the same timer, so a query thread can consume the timer's only message.

use std::sync::Arc;

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{self, Receiver, Sender};
use labrt::time::Duration;
use labrt::{select, thread};

pub fn aggregator(
    k: usize,
    average_period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    for batch in 0.. {
        let timer = channel::after(average_period);
        let (sender, answers) = channel::bounded(k);
        for id in 0..k {
            let (sender, timer, query) =
                (sender.clone(), timer.clone(), Arc::clone(&get_weather_data));
            thread::spawn(move || {
                let report: WeatherReport = query(id, batch);
                select! {
                    send(sender, report) -> _ => {}
                    recv(timer) -> _ => {}
                }
            });
        }
        let (mut sum, mut count) = (0.0, 0);
        loop {
            select! {
                recv(answers) -> report => if let Ok(report) = report {
                    sum += report.value;
                    count += 1;
                },
                recv(timer) -> _ => break,
                recv(quit) -> _ => return,
            }
        }
        let report = WeatherReport { value: sum / f64::from(count), id: 0, batch };
        select! {
            send(out, report) -> _ => {}
            recv(quit) -> _ => return,
        }
    }
}
