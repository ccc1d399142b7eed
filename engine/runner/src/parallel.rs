//! The pool of worker threads, for uploads, submissions and runs.

use std::num::NonZero;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use crossbeam_channel::{RecvTimeoutError, bounded};

/// What the workers tell the calling thread about jobs `J` and their results `R`.
#[derive(Debug)]
pub enum Message<J, R> {
    /// A worker begins this job.
    Started(J),
    /// The job has ended.
    Finished(J, Box<R>),
    /// No worker has said anything for half a second.
    Quiet,
}

/// Lets `workers` threads `take` jobs until there is none, and do `work` on each. The messages
/// that `work` sends go to `on_message` on the calling thread. Once `backlog` messages wait, so do
/// the workers.
pub fn run<J: Send, R: Send>(
    workers: usize,
    backlog: usize,
    take: impl Fn() -> Option<J> + Sync,
    work: impl Fn(J, &dyn Fn(Message<J, R>)) + Sync,
    mut on_message: impl FnMut(Message<J, R>),
) {
    thread::scope(|scope| {
        // Should `on_message` panic, the receiver goes, and no worker waits for it.
        let (sender, messages) = bounded(backlog);
        for _ in 0..workers {
            let (sender, take, work) = (sender.clone(), &take, &work);
            scope.spawn(move || {
                while let Some(job) = take() {
                    work(job, &|message| drop(sender.send(message)));
                }
            });
        }
        drop(sender);
        loop {
            match messages.recv_timeout(Duration::from_millis(500)) {
                Ok(message) => on_message(message),
                Err(RecvTimeoutError::Timeout) => on_message(Message::Quiet),
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
    });
}

/// Does `work` for each of `items`, on all processors, and returns what it gave, in their order.
pub fn map<T: Sync, R: Send>(items: &[T], work: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let threads = thread::available_parallelism().map_or(1, NonZero::get);
    let next = AtomicUsize::new(0);
    let mut results: Vec<Option<R>> = items.iter().map(|_| None).collect();
    run(
        threads.min(items.len()),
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
    fn results_come_in_the_order_of_the_items() {
        for many in [0, 1, 2, 7, 100] {
            let items: Vec<usize> = (0..many).collect();
            let doubled: Vec<usize> = items.iter().map(|item| item * 2).collect();
            assert_eq!(map(&items, |item| item * 2), doubled);
        }
    }
}
