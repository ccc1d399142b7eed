//! Which tasks there are, and how they fare.

use std::time::{Duration, Instant};

use contracts::mapreduce::Job;

use crate::rules::{Progress, rules};
use crate::wire::{Answer, Task};

/// All tasks of a job.
pub(crate) struct Tasks {
    maps: Phase,
    reduces: Phase,
    reissue_after: Duration,
    /// Why the job cannot be finished.
    pub(crate) failed: Option<String>,
}

struct Phase {
    tasks: Vec<(Task, State)>,
    /// How many completions count.
    finished: usize,
}

#[derive(Clone, Copy)]
enum State {
    Idle,
    Running(Instant),
    Finished,
}

impl Tasks {
    pub(crate) fn new(job: &Job) -> Self {
        let map = |(number, file): (usize, &std::path::PathBuf)| Task::Map {
            number,
            file: file.clone(),
            reduces: job.reduces,
        };
        let maps = job.files.len();
        let reduce = |number| Task::Reduce { number, maps };
        Self {
            maps: Phase::new(job.files.iter().enumerate().map(map)),
            reduces: Phase::new((0..job.reduces as usize).map(reduce)),
            reissue_after: job.reissue_after,
            failed: None,
        }
    }

    /// Answers a worker that has nothing to do.
    pub(crate) fn next(&mut self) -> Answer {
        if self.is_over() || self.failed.is_some() {
            return Answer::Over;
        }
        let maps_are_over = (rules().maps_are_over)(self.maps.progress());
        let first = self.maps.hand_out(self.reissue_after);
        let task = first.or_else(|| {
            let reduces = maps_are_over.then_some(&mut self.reduces)?;
            reduces.hand_out(self.reissue_after)
        });
        task.map_or(Answer::Wait, Answer::Do)
    }

    pub(crate) fn finish(&mut self, task: &Task) {
        match *task {
            Task::Map { number, .. } => self.maps.finish(number),
            Task::Reduce { number, .. } => self.reduces.finish(number),
        }
    }

    /// Whether the job is done.
    pub(crate) fn is_over(&self) -> bool {
        (rules().maps_are_over)(self.maps.progress())
            && (rules().reduces_are_over)(self.reduces.progress())
    }
}

impl Phase {
    fn new(tasks: impl Iterator<Item = Task>) -> Self {
        Self { tasks: tasks.map(|task| (task, State::Idle)).collect(), finished: 0 }
    }

    fn progress(&self) -> Progress {
        let handed_out = self.tasks.iter().filter(|(_, state)| !matches!(state, State::Idle));
        Progress {
            tasks: self.tasks.len(),
            handed_out: handed_out.count(),
            finished: self.finished,
        }
    }

    /// A task that nobody works at, or not in time.
    fn hand_out(&mut self, reissue_after: Duration) -> Option<Task> {
        let running = |(_, state): &&(Task, State)| matches!(state, State::Running(_));
        let beside = self.tasks.iter().filter(running).count();
        let open = |(_, state): &&mut (Task, State)| match state {
            State::Idle => (rules().starts_beside)(beside),
            State::Running(since) => (rules().is_due)(since.elapsed(), reissue_after),
            State::Finished => false,
        };
        let (task, state) = self.tasks.iter_mut().find(open)?;
        *state = State::Running(Instant::now());
        Some(task.clone())
    }

    fn finish(&mut self, number: usize) {
        let Some((_, state)) = self.tasks.get_mut(number) else { return };
        if (rules().counts)(matches!(state, State::Finished)) {
            self.finished += 1;
        }
        *state = State::Finished;
    }
}
