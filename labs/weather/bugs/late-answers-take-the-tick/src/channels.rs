//! One channel a batch, and one timer for all.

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
        let (tell, told) = channel::bounded(k);
        for id in 0..k {
            let (tell, timer, get) = (tell.clone(), timer.clone(), Arc::clone(&get_weather_data));
            thread::spawn(move || {
                let report: WeatherReport = get(id, batch);
                select! {
                    send(tell, report) -> _ => {}
                    recv(timer) -> _ => {}
                }
            });
        }
        let (mut sum, mut count) = (0.0, 0);
        loop {
            select! {
                recv(told) -> report => if let Ok(report) = report {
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
