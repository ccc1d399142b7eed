//! Implements the coordinator's table of task states (§3.2).
//!
//! This module uses no threads or sockets, and does not read the clock. The caller passes the
//! current time as an argument.

use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

/// Identifies a task by its kind and its 0-based number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Task {
    /// A map task, which processes one input file.
    Map(u32),
    /// A reduce task, which processes one partition of the keys.
    Reduce(u32),
}

/// The action that a worker must take after it requests a task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NextAction {
    /// The worker must run this task.
    Run(Task),
    /// No task is available yet. Contains the time at which the oldest running task becomes
    /// overdue, if there is such a time.
    Wait(Option<Instant>),
    /// All tasks are done.
    AllDone,
}

/// The numbers of finished tasks and of all tasks in a job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// Number of map tasks that are done.
    pub maps_done: u32,
    /// Total number of map tasks.
    pub maps: u32,
    /// Number of reduce tasks that are done.
    pub reduces_done: u32,
    /// Total number of reduce tasks.
    pub reduces: u32,
}

/// The states of all map tasks and reduce tasks of a job.
#[derive(Debug)]
pub(crate) struct Tasks {
    maps: Phase,
    reduces: Phase,
}

/// The states of the tasks in the map phase or in the reduce phase.
#[derive(Debug)]
struct Phase {
    states: Vec<TaskState>,
    done_count: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum TaskState {
    Idle,
    Running {
        /// Time at which the task was last assigned to a worker.
        assigned_at: Instant,
        /// Whether the task was assigned to a second worker as a backup task, before it was overdue
        /// (§3.6).
        has_backup: bool,
    },
    Done,
}

impl Tasks {
    /// Creates a table in which all tasks are idle.
    pub(crate) fn new(maps: u32, reduces: u32) -> Self {
        Self { maps: Phase::new(maps), reduces: Phase::new(reduces) }
    }

    /// Selects a task for a worker that requests one at the time `now`, and marks the task as
    /// running.
    ///
    /// A task that has been running for `reissue_after` or longer is considered lost, and is
    /// assigned again. If `use_backups` is set and no other task is available, the worker gets a
    /// copy of the longest-running task that has no backup yet (§3.6).
    pub(crate) fn assign_next(
        &mut self,
        now: Instant,
        reissue_after: Duration,
        use_backups: bool,
    ) -> NextAction {
        let (phase, make_task): (_, fn(u32) -> Task) = match (&mut self.maps, &mut self.reduces) {
            // Reduce tasks must not start until all map tasks are done.
            (maps, _) if !maps.is_done() => (maps, Task::Map),
            (_, reduces) if !reduces.is_done() => (reduces, Task::Reduce),
            _ => return NextAction::AllDone,
        };
        if let Some(number) =
            phase.first_idle_task().or_else(|| phase.overdue_task(now, reissue_after))
        {
            phase.states[number] = TaskState::Running { assigned_at: now, has_backup: false };
            return NextAction::Run(make_task(number as u32));
        }
        if let Some(number) = phase.backup_candidate().filter(|_| use_backups) {
            phase.states[number] = TaskState::Running { assigned_at: now, has_backup: true };
            return NextAction::Run(make_task(number as u32));
        }
        NextAction::Wait(
            phase
                .oldest_assignment_time()
                .and_then(|assigned_at| assigned_at.checked_add(reissue_after)),
        )
    }

    /// Marks `task` as done. Only the first report for a task has an effect. Returns `false` if the
    /// task was already done or does not exist.
    pub(crate) fn finish(&mut self, task: Task) -> bool {
        let (phase, number) = self.phase_and_index(task);
        let Some(state @ (TaskState::Idle | TaskState::Running { .. })) =
            phase.states.get_mut(number)
        else {
            return false;
        };
        *state = TaskState::Done;
        phase.done_count += 1;
        true
    }

    /// Marks a running `task` as idle again, because the assignment did not reach the worker.
    pub(crate) fn unassign(&mut self, task: Task) {
        let (phase, number) = self.phase_and_index(task);
        if let Some(state @ TaskState::Running { .. }) = phase.states.get_mut(number) {
            *state = TaskState::Idle;
        }
    }

    /// Returns whether `task` exists and is not done yet.
    pub(crate) fn is_pending(&mut self, task: Task) -> bool {
        let (phase, number) = self.phase_and_index(task);
        phase.states.get(number).is_some_and(|state| *state != TaskState::Done)
    }

    /// Returns whether all map tasks and reduce tasks are done.
    pub(crate) fn all_done(&self) -> bool {
        self.maps.is_done() && self.reduces.is_done()
    }

    /// Returns the numbers of finished tasks and of all tasks in both phases.
    pub(crate) fn progress(&self) -> Progress {
        Progress {
            maps_done: self.maps.done_count,
            maps: self.maps.states.len() as u32,
            reduces_done: self.reduces.done_count,
            reduces: self.reduces.states.len() as u32,
        }
    }

    fn phase_and_index(&mut self, task: Task) -> (&mut Phase, usize) {
        match task {
            Task::Map(number) => (&mut self.maps, number as usize),
            Task::Reduce(number) => (&mut self.reduces, number as usize),
        }
    }
}

impl Phase {
    fn new(tasks: u32) -> Self {
        Self { states: vec![TaskState::Idle; tasks as usize], done_count: 0 }
    }

    fn is_done(&self) -> bool {
        self.done_count as usize == self.states.len()
    }

    fn first_idle_task(&self) -> Option<usize> {
        self.states.iter().position(|state| *state == TaskState::Idle)
    }

    /// Returns the number, the assignment time and the backup flag of each running task.
    fn running_tasks(&self) -> impl Iterator<Item = (usize, Instant, bool)> {
        self.states.iter().enumerate().filter_map(|(number, state)| match *state {
            TaskState::Running { assigned_at, has_backup } => {
                Some((number, assigned_at, has_backup))
            }
            TaskState::Idle | TaskState::Done => None,
        })
    }

    /// Returns the number of the longest-running task, if that task has been running for
    /// `reissue_after` or longer.
    fn overdue_task(&self, now: Instant, reissue_after: Duration) -> Option<usize> {
        let (number, assigned_at, _) =
            self.running_tasks().min_by_key(|&(_, assigned_at, _)| assigned_at)?;
        (now.saturating_duration_since(assigned_at) >= reissue_after).then_some(number)
    }

    /// Returns the number of the longest-running task that has no backup yet.
    fn backup_candidate(&self) -> Option<usize> {
        let without_backup = self.running_tasks().filter(|&(_, _, has_backup)| !has_backup);
        without_backup.min_by_key(|&(_, assigned_at, _)| assigned_at).map(|(number, _, _)| number)
    }

    /// Returns the time at which the longest-running task was assigned.
    fn oldest_assignment_time(&self) -> Option<Instant> {
        self.running_tasks().map(|(_, assigned_at, _)| assigned_at).min()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const REISSUE_AFTER: Duration = Duration::from_secs(10);

    struct Table {
        tasks: Tasks,
        start: Instant,
        use_backups: bool,
    }

    impl Table {
        fn new(maps: u32, reduces: u32) -> Self {
            Self { tasks: Tasks::new(maps, reduces), start: Instant::now(), use_backups: false }
        }

        fn instant_at(&self, seconds: u64) -> Instant {
            self.start + Duration::from_secs(seconds)
        }

        fn next(&mut self, seconds: u64) -> NextAction {
            self.tasks.assign_next(self.instant_at(seconds), REISSUE_AFTER, self.use_backups)
        }
    }

    #[test]
    fn reduce_tasks_start_only_after_all_map_tasks_finish() {
        let mut table = Table::new(2, 1);
        assert_eq!(table.next(0), NextAction::Run(Task::Map(0)));
        assert_eq!(table.next(1), NextAction::Run(Task::Map(1)));
        assert!(table.tasks.finish(Task::Map(1)));
        assert_eq!(table.next(2), NextAction::Wait(Some(table.instant_at(10))));
        assert!(table.tasks.finish(Task::Map(0)));
        assert_eq!(table.next(3), NextAction::Run(Task::Reduce(0)));
        assert!(!table.tasks.all_done());
        assert!(table.tasks.finish(Task::Reduce(0)));
        assert_eq!(table.next(4), NextAction::AllDone);
        assert!(table.tasks.all_done());
    }

    #[test]
    fn task_is_reassigned_only_after_the_timeout() {
        let mut table = Table::new(1, 1);
        assert_eq!(table.next(0), NextAction::Run(Task::Map(0)));
        assert_eq!(table.next(9), NextAction::Wait(Some(table.instant_at(10))));
        assert_eq!(table.next(10), NextAction::Run(Task::Map(0)));
        assert_eq!(table.next(19), NextAction::Wait(Some(table.instant_at(20))));
        assert_eq!(table.next(20), NextAction::Run(Task::Map(0)));
    }

    #[test]
    fn scheduler_ignores_the_second_completion_of_a_task() {
        let mut table = Table::new(1, 2);
        table.next(0);
        table.next(10);
        assert!(table.tasks.finish(Task::Map(0)));
        assert_eq!(table.next(11), NextAction::Run(Task::Reduce(0)));
        assert!(!table.tasks.finish(Task::Map(0)));
        assert_eq!(table.next(12), NextAction::Run(Task::Reduce(1)));
        assert!(!table.tasks.is_pending(Task::Map(0)));
        let progress = table.tasks.progress();
        assert_eq!((progress.maps_done, progress.reduces_done), (1, 0));
    }

    #[test]
    fn unassigned_task_can_be_reassigned_immediately() {
        let mut table = Table::new(1, 1);
        table.next(0);
        table.tasks.unassign(Task::Map(0));
        assert_eq!(table.next(1), NextAction::Run(Task::Map(0)));
        assert!(table.tasks.finish(Task::Map(0)));
        table.tasks.unassign(Task::Map(0));
        assert_eq!(table.next(2), NextAction::Run(Task::Reduce(0)));
    }

    #[test]
    fn scheduler_starts_one_backup_per_task_in_order_of_age() {
        let mut table = Table::new(2, 1);
        table.use_backups = true;
        assert_eq!(table.next(0), NextAction::Run(Task::Map(0)));
        assert_eq!(table.next(1), NextAction::Run(Task::Map(1)));
        assert_eq!(table.next(2), NextAction::Run(Task::Map(0)));
        assert_eq!(table.next(3), NextAction::Run(Task::Map(1)));
        assert_eq!(table.next(4), NextAction::Wait(Some(table.instant_at(12))));
    }

    #[test]
    fn scheduler_ignores_an_unknown_task_number() {
        let mut table = Table::new(1, 1);
        assert!(!table.tasks.finish(Task::Reduce(7)));
        assert!(!table.tasks.is_pending(Task::Map(1)));
    }

    #[test]
    fn job_without_inputs_still_runs_the_reduce_task() {
        assert_eq!(Table::new(0, 1).next(0), NextAction::Run(Task::Reduce(0)));
    }
}
