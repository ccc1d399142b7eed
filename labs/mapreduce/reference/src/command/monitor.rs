//! Waits for a job to end, and shows the job's progress.

use std::io::IsTerminal;
use std::time::Duration;

use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use mapreduce::{Coordinator, Progress};

use super::exit::Result;
use super::signals::Interrupt;

/// Interval between progress updates, signal checks and calls of the `on_poll` callback. The end of
/// the job is detected immediately.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Waits until the job has ended, and calls `on_poll` periodically in the meantime. The job fails
/// if `on_poll` returns an error or if a termination signal arrives.
pub(crate) fn wait_for_job(
    coordinator: &Coordinator,
    interrupt: &Interrupt,
    mut on_poll: impl FnMut(Progress) -> Result,
) -> Result {
    let bars = ProgressBars::new();
    while !coordinator.wait(POLL_INTERVAL)? {
        let progress = coordinator.progress();
        bars.show(progress);
        if let Err(error) =
            interrupt.pending_error().map_or(Ok(()), Err).and_then(|()| on_poll(progress))
        {
            coordinator.fail(&error.message);
            // Report success if the job finished before the call to `fail`.
            return if coordinator.wait(Duration::ZERO).is_ok_and(|done| done) {
                Ok(())
            } else {
                Err(error)
            };
        }
    }
    Ok(())
}

/// The progress bars for the map and reduce phases. Contains `None` if standard error is not a
/// terminal. The bars are erased when this value is dropped.
struct ProgressBars(Option<(MultiProgress, [ProgressBar; 2])>);

impl ProgressBars {
    fn new() -> Self {
        Self(std::io::stderr().is_terminal().then(|| {
            let screen = MultiProgress::new();
            let style = ProgressStyle::with_template("{prefix:>6} {bar:40} {pos}/{len}");
            let style = style.expect("a valid template");
            let bars = ["map", "reduce"].map(|name| {
                let bar = ProgressBar::new(0).with_prefix(name).with_style(style.clone());
                screen.add(bar)
            });
            (screen, bars)
        }))
    }

    fn show(&self, progress: Progress) {
        let Some((_, [map, reduce])) = &self.0 else { return };
        for (bar, done, total) in [
            (map, progress.maps_done, progress.maps),
            (reduce, progress.reduces_done, progress.reduces),
        ] {
            bar.set_length(total.into());
            bar.set_position(done.into());
        }
    }
}

impl Drop for ProgressBars {
    fn drop(&mut self) {
        if let Some((screen, _)) = &self.0 {
            let _ = screen.clear();
        }
    }
}
