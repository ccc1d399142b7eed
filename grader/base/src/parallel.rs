//! Provides a pool of worker threads that process uploads, submissions and runs in parallel.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, bounded};
use runner::shares::cores;

/// A progress message that the worker pool delivers to the calling thread. `J` is the job type, and
/// `R` is the result type.
#[derive(Debug)]
pub enum Message<J, R> {
    /// A worker has started this job.
    Started(J),
    /// A worker has finished this job with the given result.
    Finished(J, Box<R>),
    /// No worker has sent a message for half a second.
    Quiet,
}

/// Time for which messages are collected before they are handled. Handling a batch is several times
/// cheaper than waking up for each message, when the code is no longer in the CPU's caches.
const BATCH_TIME: Duration = Duration::from_millis(20);

/// Runs jobs on `workers` threads. Each thread calls `take` until it returns `None`, and calls
/// `work` on each job. The messages that `work` sends are passed to `on_message` on the calling
/// thread. Workers block when `backlog` messages are queued.
pub fn run<J: Send, R: Send>(
    workers: usize,
    backlog: usize,
    take: impl Fn() -> Option<J> + Sync,
    work: impl Fn(J, &dyn Fn(Message<J, R>)) + Sync,
    mut on_message: impl FnMut(Message<J, R>),
) {
    let caller = &thread::current();
    thread::scope(|scope| {
        // Create the channel inside the scope. If `on_message` panics, the receiver is then
        // dropped, and no worker stays blocked on sending.
        let (sender, messages) = bounded(backlog);
        for _ in 0..workers {
            let (sender, take, work) = (sender.clone(), &take, &work);
            scope.spawn(move || {
                let send = |message| {
                    if sender.len() >= backlog / 2 {
                        caller.unpark();
                    }
                    drop(sender.send(message));
                };
                while let Some(job) = take() {
                    work(job, &send);
                }
                drop(sender);
                caller.unpark();
            });
        }
        drop(sender);
        loop {
            match messages.recv_timeout(Duration::from_millis(500)) {
                Ok(message) => {
                    on_message(message);
                    if messages.is_empty() {
                        thread::park_timeout(BATCH_TIME);
                    }
                }
                Err(RecvTimeoutError::Timeout) => on_message(Message::Quiet),
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
    });
}

/// Calls `work` on each item in parallel on all cores. Returns the results in the order of `items`.
pub fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let mut results: Vec<Option<R>> = items.iter().map(|_| None).collect();
    run(
        cores().min(items.len()),
        items.len(),
        || Some(next.fetch_add(1, Ordering::Relaxed)).filter(|index| *index < items.len()),
        |index, send| send(Message::Finished(index, Box::new(work(&items[index])))),
        |message| {
            if let Message::Finished(index, result) = message {
                results[index] = Some(*result);
            }
        },
    );
    results.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parallel_map_preserves_the_input_order() {
        for count in [0, 1, 2, 7, 100] {
            let items: Vec<usize> = (0..count).collect();
            let doubled: Vec<usize> = items.iter().map(|item| item * 2).collect();
            assert_eq!(map(&items, |item| item * 2), doubled);
        }
    }
}
