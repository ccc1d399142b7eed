//! The table of lab threads of a simulated world.
//!
//! A *slot* is a place in the table and is used again after its thread has ended; an *ordinal* is
//! the thread's number in order of creation and never is. Traces and hashes speak of ordinals.

use std::fmt;
use std::panic::Location;
use std::sync::Arc;

use super::coroutine::Worker;
use crate::group::Group;
use crate::os::Frames;
use crate::waits::Call;

/// A place in the table of threads.
pub(crate) type Slot = u32;

/// The code that a lab thread runs.
pub(crate) type Job = Box<dyn FnOnce()>;

/// One wait of one thread. When the wait has ended, the waiter is stale and wakes nobody.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Waiter {
    pub(crate) slot: Slot,
    /// The thread's count of waits when this one began.
    pub(crate) wait: u32,
}

/// A thread that may have ended: its slot, and its ordinal to tell it from a successor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TaskRef {
    pub(crate) slot: Slot,
    pub(crate) ordinal: u32,
}

/// How a wait ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Woken {
    /// Somebody woke the thread, and passed this along.
    By(u32),
    /// The deadline came first.
    TimedOut,
}

/// Reason why a thread is blocked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WaitFor {
    /// A delay that the policy chose.
    Delay,
    /// A pause, which lasts until its group is resumed.
    Pause,
    Sleep,
    /// A mutex, or a read-write lock; the number is the lock's.
    Lock(u32),
    Condvar,
    Send,
    Receive,
    Select,
    /// The value of a slot: an RPC's reply.
    Reply,
    /// The end of another thread.
    Join(TaskRef),
    /// A lock or condition variable of the standard library.
    StdLock,
    /// Something from outside the world.
    Outside,
}

impl WaitFor {
    /// For people: "waits for …".
    pub(crate) fn text(self) -> &'static str {
        match self {
            Self::Delay => "its turn",
            Self::Pause => "being resumed",
            Self::Sleep => "the end of a sleep",
            Self::Lock(_) => "a lock",
            Self::Condvar => "a condition variable",
            Self::Send => "a channel to take its message",
            Self::Receive => "a message from a channel",
            Self::Select => "one of several channels",
            Self::Reply => "a reply",
            Self::Join(_) => "the end of a thread",
            Self::StdLock => "a lock or condition variable of std",
            Self::Outside => "something from outside",
        }
    }
}

/// State of a slot and its thread.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// Nobody lives in this slot.
    Free,
    /// Running, or ready to.
    Runnable,
    /// Waiting.
    Blocked(WaitFor),
}

/// Name, server and group of a new thread, and whom it works for.
#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadIdentity {
    pub(crate) name: Option<Arc<str>>,
    pub(crate) server: Option<Arc<str>>,
    pub(crate) group: Option<Group>,
    pub(crate) works_for: Option<u32>,
}

/// One lab thread.
pub(crate) struct Task {
    pub(crate) ordinal: u32,
    pub(crate) status: Status,
    /// Counts waits; the current or next one has this number.
    pub(crate) wait: u32,
    pub(crate) woken: Woken,
    /// When the current wait began, in virtual nanoseconds; later by the pauses of its machine.
    pub(crate) since: u64,
    /// The deadline of its last wait that had one, in virtual nanoseconds on its own clock.
    pub(crate) deadline: u64,
    /// Whether it is [off its machine](crate::machine::outside).
    pub(crate) is_outside: bool,
    /// Whether it is left over from a server that has [crashed](crate::machine::crash).
    pub(crate) is_crashed: bool,
    /// Where the thread last called into labrt.
    pub(crate) at: &'static Location<'static>,
    /// The thread's stack, while it sleeps by the standard library.
    pub(crate) stack: Option<Box<Frames>>,
    /// Steps since its last [rest](super::busy).
    pub(crate) steps: u32,
    /// Once these are many: the first place in the source at which it made one.
    pub(crate) busy_at: Option<&'static Location<'static>>,
    /// How many locks it holds.
    pub(crate) holds: u32,
    /// The call that it is in, where one was announced.
    pub(crate) call: Option<Call>,
    pub(crate) name: Option<Arc<str>>,
    pub(crate) server: Option<Arc<str>>,
    pub(crate) group: Option<Group>,
    pub(crate) works_for: Option<u32>,
    pub(crate) job: Option<Job>,
    pub(crate) worker: Option<Worker>,
}

impl Task {
    /// Whether the thread belongs to `server`.
    pub(crate) fn is_of(&self, server: &str) -> bool {
        self.server.as_deref() == Some(server)
    }

    /// Takes the time `from` one virtual nanosecond up `to` another out of the current wait.
    pub(crate) fn discount(&mut self, from: u64, to: u64) {
        self.since += to.saturating_sub(from.max(self.since));
    }

    /// The thread's name for people: `server 2/ticker`, `main`, `thread 7`.
    pub(crate) fn label(&self) -> String {
        self.name().to_string()
    }

    /// The same, to be formatted without allocating.
    pub(crate) fn name(&self) -> Label<'_> {
        Label { server: self.server.as_deref(), name: self.name.as_deref(), ordinal: self.ordinal }
    }
}

/// A thread's name for people, from the server it belongs to, its own name, and its number.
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

/// All lab threads of a world.
#[derive(Default)]
pub(crate) struct Tasks {
    slots: Vec<Task>,
    free: Vec<Slot>,
    created: u32,
    live: usize,
}

impl Tasks {
    /// Adds a thread that is ready to run, in a free slot.
    pub(crate) fn add(
        &mut self,
        identity: ThreadIdentity,
        at: &'static Location<'static>,
        job: Job,
        worker: Worker,
    ) -> TaskRef {
        let ThreadIdentity { name, server, group, works_for } = identity;
        if let Some(group) = &group {
            group.joined();
        }
        let ordinal = self.created;
        self.created += 1;
        self.live += 1;
        let reused = self.free.pop();
        let task = Task {
            ordinal,
            status: Status::Runnable,
            wait: reused.map_or(0, |slot| self.slots[slot as usize].wait),
            woken: Woken::By(0),
            since: 0,
            deadline: 0,
            is_outside: false,
            is_crashed: false,
            at,
            stack: None,
            steps: 0,
            busy_at: None,
            holds: 0,
            call: None,
            name,
            server,
            group,
            works_for,
            job: Some(job),
            worker: Some(worker),
        };
        let slot = if let Some(slot) = reused {
            self.slots[slot as usize] = task;
            slot
        } else {
            self.slots.push(task);
            self.slots.len() as Slot - 1
        };
        TaskRef { slot, ordinal }
    }

    /// Takes the thread out of its slot; its waiters are stale from now on. Returns its worker.
    pub(crate) fn remove(&mut self, slot: Slot) -> Option<Worker> {
        let task = self.get_mut(slot);
        task.status = Status::Free;
        task.wait = task.wait.wrapping_add(1);
        if let Some(group) = task.group.take() {
            group.left();
        }
        let worker = task.worker.take();
        self.free.push(slot);
        self.live -= 1;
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

    /// The thread, unless it has ended.
    pub(crate) fn alive(&self, task: TaskRef) -> Option<&Task> {
        let candidate = self.slots.get(task.slot as usize)?;
        (candidate.status != Status::Free && candidate.ordinal == task.ordinal).then_some(candidate)
    }

    /// Whether the wait is still going on.
    #[inline]
    pub(crate) fn is_waiting(&self, waiter: Waiter) -> bool {
        let task = self.get(waiter.slot);
        task.wait == waiter.wait && matches!(task.status, Status::Blocked(_))
    }

    /// The current wait of a thread of this table.
    pub(crate) fn waiter(&self, task: &Task) -> Waiter {
        let slot = self.slots.iter().position(|other| other.ordinal == task.ordinal);
        Waiter { slot: slot.unwrap_or_default() as Slot, wait: task.wait }
    }

    /// Counts a lock that the thread holds no longer.
    #[inline]
    pub(crate) fn let_go(&mut self, task: TaskRef) {
        let holder = self.get_mut(task.slot);
        if holder.ordinal == task.ordinal {
            holder.holds = holder.holds.saturating_sub(1);
        }
    }

    /// Takes the workers away from all threads: nothing of theirs will run any more.
    pub(crate) fn take_workers(&mut self) -> Vec<Worker> {
        self.slots.iter_mut().filter_map(|task| task.worker.take()).collect()
    }

    /// How many threads live.
    pub(crate) fn live(&self) -> usize {
        self.live
    }

    /// The living threads, in any order.
    pub(crate) fn iter_mut(&mut self) -> impl Iterator<Item = &mut Task> {
        self.slots.iter_mut().filter(|task| task.status != Status::Free)
    }

    /// The living threads, in order of creation.
    pub(crate) fn by_age(&self) -> Vec<&Task> {
        let mut tasks: Vec<&Task> =
            self.slots.iter().filter(|task| task.status != Status::Free).collect();
        tasks.sort_by_key(|task| task.ordinal);
        tasks
    }
}
