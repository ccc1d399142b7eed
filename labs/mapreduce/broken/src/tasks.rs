//! Tracks the state of each task of a job.

use std::time::{Duration, Instant};

use contracts::mapreduce::Job;

use crate::rules::{Progress, rules};
use crate::wire::{Answer, Task};

/// The map tasks and reduce tasks of a job, with their states.
pub(crate) struct Tasks {
    maps: Phase,
    reduces: Phase,
    reissue_after: Duration,
    /// The reason why the job failed, or `None` if no worker has reported a failure.
    pub(crate) failure_reason: Option<String>,
}

struct Phase {
    tasks: Vec<(Task, TaskState)>,
    /// Number of task completions that were counted in this phase.
    finished_count: usize,
}

#[derive(Clone, Copy)]
enum TaskState {
    Idle,
    Running(Instant),
    Finished,
}

impl Tasks {
    pub(crate) fn new(job: &Job) -> Self {
        let map_task = |(number, file): (usize, &std::path::PathBuf)| Task::Map {
            number,
            file: file.clone(),
            reduces: job.reduces,
        };
        let maps = job.files.len();
        let reduce_task = |number| Task::Reduce { number, maps };
        Self {
            maps: Phase::new(job.files.iter().enumerate().map(map_task)),
            reduces: Phase::new((0..job.reduces as usize).map(reduce_task)),
            reissue_after: job.reissue_after,
            failure_reason: None,
        }
    }

    /// Returns the response to a worker that requests a task. If a task is available, marks that
    /// task as running.
    pub(crate) fn assign_next(&mut self) -> Answer {
        if self.is_done() || self.failure_reason.is_some() {
            return Answer::Over;
        }
        let is_map_phase_done = (rules().is_map_phase_done)(self.maps.progress());
        let map_task = self.maps.assign_task(self.reissue_after);
        let task = map_task.or_else(|| {
            let reduces = is_map_phase_done.then_some(&mut self.reduces)?;
            reduces.assign_task(self.reissue_after)
        });
        task.map_or(Answer::Wait, Answer::Do)
    }

    pub(crate) fn finish(&mut self, task: &Task) {
        match *task {
            Task::Map { number, .. } => self.maps.finish(number),
            Task::Reduce { number, .. } => self.reduces.finish(number),
        }
    }

    /// Returns whether both phases of the job are complete.
    pub(crate) fn is_done(&self) -> bool {
        (rules().is_map_phase_done)(self.maps.progress())
            && (rules().is_reduce_phase_done)(self.reduces.progress())
    }
}

impl Phase {
    fn new(tasks: impl Iterator<Item = Task>) -> Self {
        Self { tasks: tasks.map(|task| (task, TaskState::Idle)).collect(), finished_count: 0 }
    }

    fn progress(&self) -> Progress {
        let handed_out = self.tasks.iter().filter(|(_, state)| !matches!(state, TaskState::Idle));
        Progress {
            tasks: self.tasks.len(),
            handed_out: handed_out.count(),
            finished: self.finished_count,
        }
    }

    /// Marks the first idle or overdue task as running, and returns that task. Returns `None` if
    /// the rules do not allow any task to be assigned.
    fn assign_task(&mut self, reissue_after: Duration) -> Option<Task> {
        let is_running = |(_, state): &&(Task, TaskState)| matches!(state, TaskState::Running(_));
        let running_count = self.tasks.iter().filter(is_running).count();
        let is_assignable = |(_, state): &&mut (Task, TaskState)| match state {
            TaskState::Idle => (rules().may_start_task)(running_count),
            TaskState::Running(since) => (rules().should_reissue)(since.elapsed(), reissue_after),
            TaskState::Finished => false,
        };
        let (task, state) = self.tasks.iter_mut().find(is_assignable)?;
        *state = TaskState::Running(Instant::now());
        Some(task.clone())
    }

    fn finish(&mut self, number: usize) {
        let Some((_, state)) = self.tasks.get_mut(number) else { return };
        if (rules().counts_completion)(matches!(state, TaskState::Finished)) {
            self.finished_count += 1;
        }
        *state = TaskState::Finished;
    }
}
