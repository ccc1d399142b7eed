//! Implements a faulty channel solution that protects its sum with a lock from the standard
//! library. The runtime cannot detect this lock, so only an inspection of the code finds it.

use std::sync::{Arc, Mutex};

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{Receiver, RecvTimeoutError, Sender};
use labrt::time::Duration;
use labrt::{select, thread};

/// The sum and the count of the temperatures that were received in one batch.
type Sums = Arc<Mutex<(f64, u32)>>;

/// Reports the average temperature of the stations `0..k` every `period`, until a message arrives
/// on `quit`.
pub fn aggregator(
    k: usize,
    period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    for batch in 0.. {
        let sums = Sums::default();
        for id in 0..k {
            let (sums, get_weather_data) = (Arc::clone(&sums), Arc::clone(&get_weather_data));
            thread::spawn(move || {
                let value = get_weather_data(id, batch).value;
                if let Ok(mut sums) = sums.lock() {
                    sums.0 += value;
                    sums.1 += 1;
                }
            });
        }
        if quit.recv_timeout(period) != Err(RecvTimeoutError::Timeout) {
            return;
        }
        let (sum, count) = sums.lock().map_or((0.0, 0), |sums| *sums);
        let report = WeatherReport { value: sum / f64::from(count), id: 0, batch };
        select! {
            send(out, report) -> _ => {}
            recv(quit) -> _ => return,
        }
    }
}
