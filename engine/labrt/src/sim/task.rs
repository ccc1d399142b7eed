//! Stores the lab threads of a simulation in a table.
//!
//! A *slot* is an index into the table, and is reused after its thread exits. An *ordinal* is a
//! thread's number in order of creation, and is never reused. Traces and hashes use ordinals.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use super::coroutine::Worker;
use super::state::NEVER;
use crate::group::Group;
use crate::os::Frames;
use crate::waits::{BlockingCall, LOCK_WAIT};

/// An index into the table of threads.
pub(crate) type Slot = u32;

/// The code that a lab thread runs.
pub(crate) type Job = Box<dyn FnOnce()>;

/// A handle to one specific wait of one thread. After that wait has ended, the handle is stale, and
/// waking it has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Waiter {
    pub(crate) slot: Slot,
    /// The value of the thread's wait counter when this wait started.
    pub(crate) wait_id: u32,
}

/// A reference to a thread that may have exited. The ordinal distinguishes the thread from later
/// threads in the same slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TaskRef {
    pub(crate) slot: Slot,
    pub(crate) ordinal: u32,
}

/// The reason why a blocked thread was woken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WakeReason {
    /// The thread was woken explicitly, with this token.
    Notified(u32),
    /// The deadline was reached before the thread was woken.
    TimedOut,
}

/// The reason why a thread is blocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WaitFor {
    /// The scheduling policy has delayed the thread.
    Delay,
    /// The thread is paused until its group is resumed.
    Pause,
    /// A scenario has [stalled](crate::stall) the thread.
    Stall,
    Sleep,
    /// The thread waits for the mutex or read-write lock with this ID.
    Lock(u32),
    Condvar,
    /// The thread sends on a channel. The field is the only receiving thread, if known.
    Send(Option<TaskRef>),
    /// The thread receives from a channel. The field is the only sending thread, if known.
    Receive(Option<TaskRef>),
    Select,
    /// The thread waits for the value of a `sync::Slot`, such as the reply to an RPC. The field is
    /// the thread that will set the value, if known.
    Reply(Option<TaskRef>),
    /// The thread waits for another thread to exit.
    Join(TaskRef),
    /// The thread waits on a lock or condition variable of the standard library.
    StdLock,
    /// The thread waits for an event from outside this simulation, such as input from another
    /// process. Used when one simulation hosts the simulations of other processes.
    External,
}

impl WaitFor {
    /// Returns the thread that must end this wait, if the wait itself specifies that thread.
    pub(crate) fn peer(self) -> Option<TaskRef> {
        match self {
            Self::Send(peer) | Self::Receive(peer) | Self::Reply(peer) => peer,
            Self::Join(peer) => Some(peer),
            _ => None,
        }
    }

    /// Returns a description that completes the phrase "waits for …" in messages.
    pub(crate) fn description(self) -> &'static str {
        match self {
            Self::Delay => "its turn to run",
            Self::Pause => "the end of a pause that the test injected",
            Self::Stall => "the end of a stall that the test injected",
            Self::Sleep => "a `sleep` call to return",
            Self::Lock(_) => LOCK_WAIT,
            Self::Condvar => "a condition variable",
            Self::Send(_) => "a `send` on a channel to complete",
            Self::Receive(_) => "a message from a channel",
            Self::Select => "a channel in a `select!` to become ready",
            Self::Reply(_) => "a reply",
            Self::Join(_) => "a thread to exit",
            Self::StdLock => "a lock or condition variable from `std::sync`",
            Self::External => "an external event, such as input from another process",
        }
    }
}

/// The state of a slot in the thread table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// The slot contains no live thread.
    Free,
    /// The thread is running or ready to run.
    Runnable,
    /// The thread is blocked for the given reason.
    Blocked(WaitFor),
}

/// The name, server, group and caller ID of a new thread.
#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadIdentity {
    pub(crate) name: Option<Arc<str>>,
    pub(crate) server: Option<Arc<str>>,
    pub(crate) group: Option<Group>,
    pub(crate) caller_id: Option<u32>,
}

/// The state of one lab thread in a simulation.
pub(crate) struct Task {
    pub(crate) slot: Slot,
    pub(crate) ordinal: u32,
    pub(crate) status: Status,
    /// The ID of the thread's current or next wait. It is incremented whenever a wait ends.
    pub(crate) wait_id: u32,
    pub(crate) wake_reason: WakeReason,
    /// The start of the current wait, in simulated nanoseconds. It is moved forward to exclude the
    /// pauses of the thread's server.
    pub(crate) wait_start: u64,
    /// The deadline of the most recent wait, in simulated nanoseconds on the thread's local clock.
    /// It is `NEVER` if that wait has no timeout.
    pub(crate) deadline: u64,
    /// Number of nested calls in which the thread, usually a thread of the test, [runs as a
    /// server](crate::thread::with_server).
    pub(crate) server_visits: u32,
    /// Whether the thread is [exempt](crate::machine::outside) from the pauses and the clock drift
    /// of its server.
    pub(crate) is_off_machine: bool,
    /// Whether the thread belongs to a server that has [crashed](crate::machine::crash).
    pub(crate) is_crashed: bool,
    /// Whether the thread is [exempt](crate::stall::exempt) from stalls.
    pub(crate) is_exempt_from_stalls: bool,
    /// The source location of the call that spawned the thread.
    pub(crate) spawned_at: &'static Location<'static>,
    /// The source location of the thread's last call into labrt.
    pub(crate) location: &'static Location<'static>,
    /// The thread's backtrace. It is set only while the thread sleeps through the standard library.
    pub(crate) sleep_backtrace: Option<Box<Frames>>,
    /// Number of steps since the thread last rested, for example in a long sleep. It is used to
    /// detect [busy-waiting](super::busy).
    pub(crate) busy_steps: u32,
    /// The source location to report if the thread is busy-waiting. The locations of the thread's
    /// steps are compared once the thread has taken `BUSY_WARNING_STEPS` steps. The location that
    /// comes first in the source code is kept.
    pub(crate) busy_location: Option<&'static Location<'static>>,
    /// The value of `busy_steps` and the source location at the thread's latest receive from a
    /// closed channel.
    pub(crate) closed_receive: Option<(u32, &'static Location<'static>)>,
    /// Number of locks that the thread holds.
    pub(crate) held_lock_count: u32,
    /// The high-level call, such as an RPC, that the thread is executing. It is set by
    /// `BlockingCall::during`.
    pub(crate) call: Option<BlockingCall>,
    pub(crate) name: Option<Arc<str>>,
    pub(crate) server: Option<Arc<str>>,
    pub(crate) group: Option<Group>,
    pub(crate) caller_id: Option<u32>,
    pub(crate) job: Option<Job>,
    /// The thread's coroutine. It is boxed, because every switch moves it out of the table and
    /// back.
    pub(crate) worker: Option<Box<Worker>>,
}

impl Task {
    /// Returns whether the current wait ends at a deadline.
    pub(crate) fn has_timeout(&self) -> bool {
        self.deadline != NEVER
    }

    /// Returns whether the thread belongs to `server`.
    pub(crate) fn belongs_to(&self, server: &str) -> bool {
        self.server.as_deref() == Some(server)
    }

    /// Excludes the interval between `from` and `to`, in simulated nanoseconds, from the duration
    /// of the current wait.
    pub(crate) fn exclude_from_wait(&mut self, from: u64, to: u64) {
        self.wait_start += to.saturating_sub(from.max(self.wait_start));
    }

    /// Returns the display name of the thread, such as `server 2/ticker`, `main` or `thread 7`.
    pub(crate) fn label(&self) -> String {
        self.borrowed_label().to_string()
    }

    /// Returns the display name of the thread as a value that can be formatted without allocating.
    pub(crate) fn borrowed_label(&self) -> Label<'_> {
        Label { server: self.server.as_deref(), name: self.name.as_deref(), ordinal: self.ordinal }
    }
}

/// The display name of a thread. It consists of the thread's server, and its name or creation
/// number.
#[derive(Clone, Copy)]
pub(crate) struct Label<'a> {
    pub(crate) server: Option<&'a str>,
    pub(crate) name: Option<&'a str>,
    pub(crate) ordinal: u32,
}

impl fmt::Display for Label<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(server) = self.server {
            write!(f, "{server}/")?;
        }
        match self.name {
            Some(name) => f.write_str(name),
            None => write!(f, "thread {}", self.ordinal),
        }
    }
}

/// The table of all lab threads in a simulation.
#[derive(Default)]
pub(crate) struct Tasks {
    slots: Vec<Task>,
    free_slots: Vec<Slot>,
    created_count: u32,
    live_count: usize,
}

impl Tasks {
    /// Adds a runnable thread to the table. Reuses a free slot if there is one.
    pub(crate) fn add(
        &mut self,
        identity: ThreadIdentity,
        location: &'static Location<'static>,
        job: Job,
        worker: Box<Worker>,
    ) -> TaskRef {
        let ThreadIdentity { name, server, group, caller_id } = identity;
        if let Some(group) = &group {
            group.add_thread();
        }
        let ordinal = self.created_count;
        self.created_count += 1;
        self.live_count += 1;
        let reused_slot = self.free_slots.pop();
        let slot = reused_slot.unwrap_or(self.slots.len() as Slot);
        let task = Task {
            slot,
            ordinal,
            status: Status::Runnable,
            wait_id: reused_slot.map_or(0, |slot| self.slots[slot as usize].wait_id),
            wake_reason: WakeReason::Notified(0),
            wait_start: 0,
            deadline: 0,
            server_visits: 0,
            is_off_machine: false,
            is_crashed: false,
            is_exempt_from_stalls: false,
            spawned_at: location,
            location,
            sleep_backtrace: None,
            busy_steps: 0,
            busy_location: None,
            closed_receive: None,
            held_lock_count: 0,
            call: None,
            name,
            server,
            group,
            caller_id,
            job: Some(job),
            worker: Some(worker),
        };
        if reused_slot.is_some() {
            self.slots[slot as usize] = task;
        } else {
            self.slots.push(task);
        }
        TaskRef { slot, ordinal }
    }

    /// Removes the lab thread in `slot`, and returns the `Worker` that ran it. All `Waiter` handles
    /// that refer to the thread become stale.
    pub(crate) fn remove(&mut self, slot: Slot) -> Option<Box<Worker>> {
        let task = self.get_mut(slot);
        task.status = Status::Free;
        task.wait_id = task.wait_id.wrapping_add(1);
        if let Some(group) = task.group.take() {
            group.remove_thread();
        }
        let worker = task.worker.take();
        self.free_slots.push(slot);
        self.live_count -= 1;
        worker
    }

    #[inline]
    pub(crate) fn get(&self, slot: Slot) -> &Task {
        &self.slots[slot as usize]
    }

    #[inline]
    pub(crate) fn get_mut(&mut self, slot: Slot) -> &mut Task {
        &mut self.slots[slot as usize]
    }

    /// Returns the thread that `task` refers to, or `None` if the thread has exited.
    pub(crate) fn get_if_alive(&self, task: TaskRef) -> Option<&Task> {
        let candidate = self.slots.get(task.slot as usize)?;
        (candidate.status != Status::Free && candidate.ordinal == task.ordinal).then_some(candidate)
    }

    /// Returns whether the thread is still blocked in the wait that `waiter` refers to.
    #[inline]
    pub(crate) fn is_waiting(&self, waiter: Waiter) -> bool {
        let task = self.get(waiter.slot);
        task.wait_id == waiter.wait_id && matches!(task.status, Status::Blocked(_))
    }

    /// Decrements the number of locks that the thread holds.
    #[inline]
    pub(crate) fn record_unlock(&mut self, task: TaskRef) {
        let holder = self.get_mut(task.slot);
        if holder.ordinal == task.ordinal {
            holder.held_lock_count = holder.held_lock_count.saturating_sub(1);
        }
    }

    /// Removes and returns the workers of all threads. The threads cannot run afterwards.
    pub(crate) fn take_workers(&mut self) -> Vec<Worker> {
        self.slots.iter_mut().filter_map(|task| task.worker.take()).map(|worker| *worker).collect()
    }

    /// Returns the number of live threads.
    pub(crate) fn live_count(&self) -> usize {
        self.live_count
    }

    /// Returns the live threads, in no particular order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Task> {
        self.slots.iter().filter(|task| task.status != Status::Free)
    }

    /// Returns the live threads, in no particular order.
    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Task> {
        self.slots.iter_mut().filter(|task| task.status != Status::Free)
    }

    /// Returns the live threads, in order of creation.
    pub(crate) fn in_creation_order(&self) -> Vec<&Task> {
        let mut tasks: Vec<&Task> = self.iter().collect();
        tasks.sort_by_key(|task| task.ordinal);
        tasks
    }
}
