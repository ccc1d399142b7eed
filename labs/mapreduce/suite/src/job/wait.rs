//! How one waits for a job, and what must not happen meanwhile.

use labkit::{Failure, FailureKind};
use labrt::thread::sleep;
use labrt::time::{Duration, Instant};

use super::{JOB, REDUCES, SOON, TestJob};
use crate::app::App;
use crate::output::Output;
use crate::probe::open_calls;
use crate::process::Process;

/// How many calls that have not ended a failure shows.
const SHOWN_CALLS: usize = 5;
/// How often the output is looked at while the job goes on.
const BETWEEN_LOOKS: Duration = Duration::from_millis(500);
/// How often processes are looked at.
const TICK: Duration = Duration::from_millis(5);
/// Exit status of a worker that found no coordinator, and says so.
const FOUND_NOBODY: i32 = 1;
/// How long a coordinator's process may go on when nobody can reach it any more.
const LAST_MOMENT: Duration = Duration::from_secs(1);

fn not_within(what: &str, within: Duration) -> String {
    format!("expected {what} within {} s", within.as_secs())
}

impl TestJob<'_> {
    /// Waits until `look` has something to say. `what` is what is waited for.
    ///
    /// No process may meanwhile end otherwise than with success or as planned, and the coordinator
    /// may not be left alone.
    pub(crate) fn wait_for<T>(
        &mut self,
        what: &str,
        within: Duration,
        mut look: impl FnMut(&mut Self) -> Result<Option<T>, Failure>,
    ) -> Result<T, Failure> {
        self.poll(what, within, |job| match look(job)? {
            Some(seen) => Ok(Some(seen)),
            None => job.expect_no_accident().map(|()| None),
        })
    }

    /// The same, however processes end.
    pub(crate) fn poll<T>(
        &mut self,
        what: &str,
        within: Duration,
        mut look: impl FnMut(&mut Self) -> Result<Option<T>, Failure>,
    ) -> Result<T, Failure> {
        let start = Instant::now();
        loop {
            if let Some(seen) = look(self)? {
                return Ok(seen);
            }
            if start.elapsed() > within {
                return Err(self.overdue(not_within(what, within)));
            }
            sleep(TICK);
        }
    }

    /// Waits until a process that is not in [`processes`](Self::processes) ends, in whatever way.
    /// `who` is the process, in words.
    pub(crate) fn wait_for_end(
        &mut self,
        process: &mut Process,
        who: &str,
        within: Duration,
    ) -> Result<(), Failure> {
        let start = Instant::now();
        while process.end().is_none() {
            if start.elapsed() > within {
                let message = not_within(&format!("{who} to end"), within);
                return Err(self.overdue_with(message, Some(process)));
            }
            sleep(TICK);
        }
        Ok(())
    }

    /// Waits for `within`, and that `holds` all the time.
    pub(crate) fn watch_for(
        &mut self,
        within: Duration,
        mut holds: impl FnMut(&mut Self) -> Result<(), Failure>,
    ) -> Result<(), Failure> {
        let start = Instant::now();
        while start.elapsed() < within {
            holds(self)?;
            self.expect_no_accident()?;
            sleep(TICK);
        }
        Ok(())
    }

    /// Waits until the job ends, compares its output, and waits until all workers have ended.
    pub(crate) fn finish(&mut self, app: &App) -> Result<(), Failure> {
        self.wait_for_job(app)?;
        self.expect_output(app)?;
        self.wait_for_workers(SOON.time())
    }

    /// Waits until the coordinator ends. Once the whole output is there, that must be soon.
    pub(crate) fn wait_for_job(&mut self, app: &App) -> Result<(), Failure> {
        let expected = self.expected(app)?;
        let (mut last_look, mut whole_since) = (Instant::now(), None);
        self.wait_for("the job to end", JOB.time(), |job| {
            if last_look.elapsed() > BETWEEN_LOOKS {
                last_look = Instant::now();
                let whole = job.output()?.difference(&expected).is_none();
                whole_since = whole_since.or(whole.then_some(last_look));
            }
            if whole_since.is_some_and(|since| since.elapsed() > SOON.time()) {
                let message = "the output has been complete for 10 s, but the job has not ended";
                return Err(job.overdue(message));
            }
            Ok(job.is_job_over()?.then_some(()))
        })
    }

    /// Whether the coordinator has ended, which must be with success.
    pub(crate) fn is_job_over(&mut self) -> Result<bool, Failure> {
        match self.coordinator.as_mut().and_then(Process::end) {
            None => Ok(false),
            Some(end) if end.status.success() => Ok(true),
            Some(_) => self.expect_no_accident().map(|()| false),
        }
    }

    /// Waits until all workers have ended, which must be with success or as planned.
    pub(crate) fn wait_for_workers(&mut self, within: Duration) -> Result<(), Failure> {
        self.poll("every worker to end when the job is done", within, |job| {
            job.expect_no_accident()?;
            Ok(job.workers.iter_mut().all(|worker| worker.end().is_some()).then_some(()))
        })?;
        self.expect_no_accident()
    }

    /// Compares the output with what it must be.
    pub(crate) fn expect_output(&mut self, app: &App) -> Result<(), Failure> {
        let expected = self.expected(app)?;
        match self.output()?.difference(&expected) {
            None => Ok(()),
            Some(how) => {
                Err(self
                    .failure(format!("the output differs from that of a sequential run: {how}")))
            }
        }
    }

    /// The expected output.
    pub(crate) fn expected(&self, app: &App) -> Result<Output, Failure> {
        let expected = Output::expected(app.pure(), &self.inputs, REDUCES);
        expected.map_err(|error| self.ctx.failure(error.to_string()))
    }

    /// The output that is there.
    pub(crate) fn output(&self) -> Result<Output, Failure> {
        Output::read(&self.out(), REDUCES).map_err(|wrong| self.ctx.failure(wrong.message))
    }

    /// A failure with the state of all processes and of the job. Paths in it are those within the
    /// folder.
    pub(crate) fn failure(&mut self, message: impl Into<String>) -> Failure {
        let mut details: Vec<String> = self.processes().map(Process::describe).collect();
        details.extend(open_calls(&self.journal()).take(SHOWN_CALLS));
        let message = message.into();
        details.retain(|detail| *detail != message);
        let folder = format!("{}/", self.folder.path().display());
        let within = |text: String| text.replace(&folder, "");
        let details = details.into_iter().map(within).collect();
        Failure { details, ..self.ctx.failure(within(message)) }
    }

    /// No process has ended otherwise than with success or as planned, and the coordinator is not
    /// deserted.
    fn expect_no_accident(&mut self) -> Result<(), Failure> {
        let by_accident = |process: &mut Process| {
            let end = process.end()?;
            let as_planned = end.status.success() || end.planned;
            (!as_planned).then(|| (end.status.code(), process.describe()))
        };
        let accidents: Vec<_> = self.processes().filter_map(by_accident).collect();
        for (code, accident) in accidents {
            // Who comes when the job is over finds no coordinator, and may say so.
            if code != Some(FOUND_NOBODY) || !self.is_over_soon() {
                return Err(self.failure(accident));
            }
        }
        self.expect_not_deserted()
    }

    /// Whether the coordinator has ended with success, or does so in a moment: it may still be at
    /// it when nobody can reach it any more.
    fn is_over_soon(&mut self) -> bool {
        let start = Instant::now();
        loop {
            match self.coordinator.as_mut().and_then(Process::end) {
                Some(end) => return end.status.success(),
                None if start.elapsed() > LAST_MOMENT => return false,
                None => sleep(TICK),
            }
        }
    }

    pub(crate) fn is_coordinator_at_work(&mut self) -> bool {
        self.coordinator.as_mut().is_some_and(|process| process.end().is_none())
    }

    /// A coordinator that is at work and that all workers have left for a while is a failure.
    pub(crate) fn expect_not_deserted(&mut self) -> Result<(), Failure> {
        let at_work = self.is_coordinator_at_work();
        let mut running = self.workers.iter_mut().filter_map(|w| w.end().is_none().then_some(()));
        if !at_work || running.next().is_some() || self.workers.is_empty() {
            self.deserted = None;
            return Ok(());
        }
        let since = *self.deserted.get_or_insert_with(Instant::now);
        if since.elapsed() > SOON.time() {
            let failure = self.overdue("all workers have ended, but the job has not");
            return Err(Failure { kind: FailureKind::Check, ..failure });
        }
        Ok(())
    }
}
