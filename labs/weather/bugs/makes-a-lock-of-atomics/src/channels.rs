//! The solution that says that it uses channels.
//!
//! The lock guards the batch that is open now and its average. A thread that brings an answer looks
//! under the lock whether its batch is still the open one, and drops the answer if it is not.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering::SeqCst};

use contracts::weather::{GetWeatherData, WeatherReport};
use labrt::channel::{Receiver, RecvTimeoutError, Sender};
use labrt::thread;
use labrt::time::{Duration, Instant};

use crate::delivery::{Delivered, deliver};

/// The batch that is open now.
#[derive(Debug, Default)]
struct Open {
    is_taken: AtomicBool,
    batch: AtomicUsize,
    /// The bits of the sum.
    sum: AtomicU64,
    count: AtomicU64,
}

impl Open {
    fn locked<T>(&self, work: impl FnOnce() -> T) -> T {
        while self.is_taken.compare_exchange(false, true, SeqCst, SeqCst).is_err() {
            thread::yield_now();
        }
        let done = work();
        self.is_taken.store(false, SeqCst);
        done
    }

    /// Takes in an answer, if it belongs to this batch.
    fn add(&self, report: WeatherReport) {
        self.locked(|| {
            if self.batch.load(SeqCst) == report.batch {
                let sum = f64::from_bits(self.sum.load(SeqCst)) + report.value;
                self.sum.store(sum.to_bits(), SeqCst);
                self.count.store(self.count.load(SeqCst) + 1, SeqCst);
            }
        });
    }

    /// Closes it, opens the next, and says the average.
    fn close(&self) -> f64 {
        self.locked(|| {
            let sum = f64::from_bits(self.sum.load(SeqCst));
            let average = sum / self.count.load(SeqCst) as f64;
            self.batch.store(self.batch.load(SeqCst) + 1, SeqCst);
            self.sum.store(0, SeqCst);
            self.count.store(0, SeqCst);
            average
        })
    }
}

/// Reports the average temperature of the stations `0..k` every `average_period`, until `quit`.
pub fn aggregator(
    k: usize,
    average_period: Duration,
    get_weather_data: GetWeatherData,
    out: Sender<WeatherReport>,
    quit: Receiver<()>,
) {
    let open = Arc::new(Open::default());
    let mut begin = Instant::now();
    for batch in 0.. {
        let end = begin + average_period;
        ask(k, batch, &get_weather_data, &open);
        match quit.recv_timeout(end.duration_since(Instant::now())) {
            Err(RecvTimeoutError::Timeout) => {}
            Ok(()) | Err(RecvTimeoutError::Disconnected) => return,
        }
        let report = WeatherReport { value: open.close(), id: 0, batch };
        match deliver(report, end, &out, &quit) {
            Delivered::Next(next) => begin = next,
            Delivered::Quit => return,
        }
    }
}

/// Asks every station, each in a thread of its own.
fn ask(k: usize, batch: usize, get_weather_data: &GetWeatherData, open: &Arc<Open>) {
    for id in 0..k {
        let (open, get_weather_data) = (Arc::clone(open), Arc::clone(get_weather_data));
        thread::spawn(move || open.add(get_weather_data(id, batch)));
    }
}
