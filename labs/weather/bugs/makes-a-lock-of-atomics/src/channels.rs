//! Implements a faulty channel solution, which uses a spin lock built from atomics instead of
//! channels.
//!
//! The lock protects the number of the current batch and its average. A thread that has received an
//! answer takes the lock and checks whether its batch is still the current batch. If not, the
//! thread drops the answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::SeqCst};

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{Receiver, RecvTimeoutError, Sender};
use labrt::thread;
use labrt::time::{Duration, Instant};

use crate::delivery::{DeliveryOutcome, deliver};

/// The current batch's sequence number and running sum, protected by a spin lock.
#[derive(Debug, Default)]
struct CurrentBatch {
    is_locked: AtomicBool,
    batch: AtomicUsize,
    /// The sum of the temperatures, stored as the bits of an `f64`.
    sum: AtomicU64,
    count: AtomicU64,
}

impl CurrentBatch {
    fn with_lock<T>(&self, work: impl FnOnce() -> T) -> T {
        while self.is_locked.compare_exchange(false, true, SeqCst, SeqCst).is_err() {
            thread::yield_now();
        }
        let result = work();
        self.is_locked.store(false, SeqCst);
        result
    }

    /// Adds the temperature in `report` to the sum, if the report belongs to the current batch.
    fn add(&self, report: WeatherReport) {
        self.with_lock(|| {
            if self.batch.load(SeqCst) == report.batch {
                let sum = f64::from_bits(self.sum.load(SeqCst)) + report.value;
                self.sum.store(sum.to_bits(), SeqCst);
                self.count.store(self.count.load(SeqCst) + 1, SeqCst);
            }
        });
    }

    /// Closes the current batch, opens the next batch, and returns the average of the closed batch.
    fn close(&self) -> f64 {
        self.with_lock(|| {
            let sum = f64::from_bits(self.sum.load(SeqCst));
            let average = sum / self.count.load(SeqCst) as f64;
            self.batch.store(self.batch.load(SeqCst) + 1, SeqCst);
            self.sum.store(0, SeqCst);
            self.count.store(0, SeqCst);
            average
        })
    }
}

/// Reports the average temperature of the stations `0..k` every `average_period`, until a message
/// arrives on `quit`.
pub fn aggregator(
    k: usize,
    average_period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    let current = Arc::new(CurrentBatch::default());
    let mut batch_start = Instant::now();
    for batch in 0.. {
        let end = batch_start + average_period;
        query_stations(k, batch, &get_weather_data, &current);
        match quit.recv_timeout(end.duration_since(Instant::now())) {
            Err(RecvTimeoutError::Timeout) => {}
            Ok(()) | Err(RecvTimeoutError::Disconnected) => return,
        }
        let report = WeatherReport { value: current.close(), id: 0, batch };
        match deliver(report, end, &out, &quit) {
            DeliveryOutcome::Next(next) => batch_start = next,
            DeliveryOutcome::Quit => return,
        }
    }
}

/// Spawns one thread for each station. Each thread queries its station and adds the answer to the
/// current batch.
fn query_stations(
    k: usize,
    batch: usize,
    get_weather_data: &GetWeatherData,
    current: &Arc<CurrentBatch>,
) {
    for id in 0..k {
        let (current, get_weather_data) = (Arc::clone(current), Arc::clone(get_weather_data));
        thread::spawn(move || current.add(get_weather_data(id, batch)));
    }
}
