//! Where the processes of a job wait, when something does not come.

use labkit::{Failure, FailureKind};
use labrt::thread::sleep;
use labrt::time::{Duration, Instant};
use labrt::waits::{Thread, told};

use super::TestJob;
use crate::process::{Process, still_running};

/// How long a process may take to say where it waits. To look up the places takes seconds.
const ANSWER: Duration = Duration::from_secs(10);
const TICK: Duration = Duration::from_millis(5);

/// The time on a process's own clock, and its threads then.
type Seen = (Duration, Vec<Thread>);

impl TestJob<'_> {
    /// A failure since something expected has not come: it says where coordinator and workers wait.
    pub(crate) fn overdue(&mut self, message: impl Into<String>) -> Failure {
        self.overdue_with(message, None)
    }

    /// The same, with a process that is not in [`processes`](Self::processes).
    pub(super) fn overdue_with(
        &mut self,
        message: impl Into<String>,
        other: Option<&mut Process>,
    ) -> Failure {
        let answers = self.ask_where(other);
        let mut failure = self.failure(message);
        // Where a process waits says that it is running.
        let waits = |line: &String| answers.iter().any(|(name, _)| *line == still_running(name));
        failure.details.retain(|line| !waits(line));
        failure.details.extend(on_one_clock(answers.into_iter().map(|(_, seen)| seen).collect()));
        Failure { kind: FailureKind::Liveness, ..failure }
    }

    /// Asks the processes that run, and `other`, what their threads wait for. Returns those that
    /// have an answer, by name.
    fn ask_where(&mut self, mut other: Option<&mut Process>) -> Vec<(String, Seen)> {
        if self.look.ask().is_err() {
            return Vec::new();
        }
        let look = self.look.clone();
        let asked = Instant::now();
        loop {
            let processes = self.processes().chain(other.as_deref_mut());
            let running: Vec<(u32, String)> = processes.filter_map(running).collect();
            let answer = |(id, name): &(u32, String)| {
                let (now, threads) = look.answer(*id)?;
                Some((name.clone(), (now, of(name, threads))))
            };
            let mut answers: Vec<_> = running.iter().filter_map(answer).collect();
            if answers.len() == running.len() || asked.elapsed() > ANSWER {
                answers.retain(|(_, (_, threads))| !threads.is_empty());
                return answers;
            }
            sleep(TICK);
        }
    }
}

fn running(process: &mut Process) -> Option<(u32, String)> {
    process.end().is_none().then(|| (process.id(), process.name.clone()))
}

/// Threads of the process of this name.
fn of(name: &str, mut threads: Vec<Thread>) -> Vec<Thread> {
    for thread in &mut threads {
        name.clone_into(&mut thread.name);
    }
    threads
}

/// Says what the threads of several processes wait for; each process has a clock of its own.
fn on_one_clock(mut processes: Vec<Seen>) -> Vec<String> {
    let latest = processes.iter().map(|(now, _)| *now).max().unwrap_or_default();
    for (now, threads) in &mut processes {
        let waits = threads.iter_mut().filter_map(|thread| thread.wait.as_mut());
        for since in waits.filter_map(|wait| wait.since.as_mut()) {
            *since += latest.saturating_sub(*now);
        }
    }
    let threads: Vec<_> = processes.into_iter().map(|(_, threads)| threads).collect();
    told(&threads, latest)
}

#[cfg(test)]
mod tests {
    use labrt::waits::Wait;

    use super::*;

    #[test]
    fn each_process_has_a_clock_of_its_own() {
        let thread = |what: &str, since| Thread {
            name: String::new(),
            wait: Some(Wait {
                what: what.into(),
                lock: None,
                since: Some(Duration::from_secs(since)),
            }),
            at: Some("src/lib.rs:7:1".into()),
            holds: Vec::new(),
        };
        let coordinator = of("coordinator", vec![thread("a lock", 1), thread("a lock", 2)]);
        let worker = of("worker 1", vec![thread("something to read", 3)]);
        let lines = on_one_clock(vec![
            (Duration::from_secs(9), coordinator),
            (Duration::from_secs(5), worker),
        ]);
        assert_eq!(
            lines,
            [
                "coordinator (2 threads) have waited up to 8.0 s for a lock at src/lib.rs:7:1",
                "worker 1 has waited 2.0 s for something to read at src/lib.rs:7:1",
            ]
        );
    }
}
