//! Tracks the children of this process, and kills the orphaned processes that it adopts.
//!
//! An orphan is a process whose parent has exited. The kernel reparents an orphan to the nearest
//! ancestor that is a subreaper, or else to the init process. To leave no processes behind, a
//! program becomes a subreaper and kills its orphans after each job. The children that the program
//! started itself are registered in this module, so that they are not killed as orphans.

use std::collections::HashSet;
use std::io::{self, Read};
use std::ops::{Deref, DerefMut};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, RwLock};

use rustix::process::{Pid, Signal, WaitOptions, getpgid, getpgrp, kill_process, waitpid};

use crate::process_tree::{own_children, own_tree};

/// Whether this process is a subreaper, which means that it adopts orphaned descendants.
static IS_SUBREAPER: AtomicBool = AtomicBool::new(false);

/// IDs of the registered child processes, which must not be killed as orphans.
static REGISTERED_PIDS: Mutex<Option<HashSet<Pid>>> = Mutex::new(None);

/// Prevents a new child process from being mistaken for an orphan. `register` holds a read lock
/// until the child is registered. `end_orphans` holds the write lock.
static SPAWN_LOCK: RwLock<()> = RwLock::new(());

fn with_registered_pids<T>(action: impl FnOnce(&mut HashSet<Pid>) -> T) -> T {
    let mut pids: MutexGuard<'_, _> =
        REGISTERED_PIDS.lock().unwrap_or_else(PoisonError::into_inner);
    action(pids.get_or_insert_default())
}

/// A registered child process, which `end_orphans` does not kill until this value is dropped. Wait
/// for the child before dropping this value.
#[derive(Debug)]
pub struct Registered {
    child: Child,
    _registration: Registration,
}

impl Deref for Registered {
    type Target = Child;

    fn deref(&self) -> &Child {
        &self.child
    }
}

impl DerefMut for Registered {
    fn deref_mut(&mut self) -> &mut Child {
        &mut self.child
    }
}

/// A guard that prevents a child process from being killed as an orphan, until the guard is
/// dropped.
#[derive(Debug)]
pub struct Registration(Pid);

impl Registration {
    /// Returns the process ID of the child.
    pub fn pid(&self) -> Pid {
        self.0
    }
}

impl Drop for Registration {
    fn drop(&mut self) {
        with_registered_pids(|pids| pids.remove(&self.0));
    }
}

/// Spawns and registers a child process. A program that adopts orphans must register all of its
/// children, or they are killed as orphans.
///
/// # Errors
/// Fails if [`Command::spawn`] fails.
pub fn spawn(command: &mut Command) -> io::Result<Registered> {
    let mut child = None;
    let registration = register(|| Ok(Pid::from_child(child.insert(command.spawn()?))))?;
    Ok(Registered { child: child.expect("it has started"), _registration: registration })
}

/// Calls `start` to create a child process, and registers the process ID that it returns. Use this
/// instead of [`spawn`] if the child is not created from a `Command`.
///
/// # Errors
/// Fails if `start` fails.
pub fn register(start: impl FnOnce() -> io::Result<Pid>) -> io::Result<Registration> {
    let _spawn_guard = SPAWN_LOCK.read().unwrap_or_else(PoisonError::into_inner);
    let pid = start()?;
    with_registered_pids(|pids| pids.insert(pid));
    Ok(Registration(pid))
}

/// Runs `command` to completion and returns its standard output. Fails if the exit status is not 0.
pub(crate) fn capture_stdout(command: &mut Command) -> io::Result<Vec<u8>> {
    let mut child = spawn(command.stdout(Stdio::piped()))?;
    let mut output = Vec::new();
    let read_result = child.stdout.take().map_or(Ok(0), |mut pipe| pipe.read_to_end(&mut output));
    let status = child.wait()?;
    read_result?;
    if status.success() { Ok(output) } else { Err(io::Error::other(status.to_string())) }
}

/// Makes this process a subreaper, so that it adopts its orphaned descendants. Existing children
/// are registered, so they are not treated as orphans.
///
/// # Errors
/// Fails if the kernel refuses to make this process a subreaper.
pub fn adopt_orphans() -> io::Result<()> {
    let _spawn_guard = SPAWN_LOCK.write().unwrap_or_else(PoisonError::into_inner);
    if !adopts_orphans() {
        let existing_pids = own_children();
        with_registered_pids(|pids| pids.extend(existing_pids));
        rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
        IS_SUBREAPER.store(true, Ordering::Release);
    }
    Ok(())
}

/// Returns whether this process adopts its orphaned descendants.
pub fn adopts_orphans() -> bool {
    IS_SUBREAPER.load(Ordering::Acquire)
}

/// Kills all adopted orphans and their descendants. Skips orphans that are in the process group of
/// a registered child. Does nothing unless [orphans are adopted](adopt_orphans).
pub fn end_orphans() {
    if !adopts_orphans() {
        return;
    }
    let _spawn_guard = SPAWN_LOCK.write().unwrap_or_else(PoisonError::into_inner);
    loop {
        let orphans: Vec<_> = own_children().into_iter().filter(|&pid| is_orphan(pid)).collect();
        if orphans.is_empty() {
            return;
        }
        for pid in orphans {
            let _ = kill_process(pid, Signal::KILL);
            // Wait until the killed orphan has exited. Only then does this process adopt the
            // orphan's children.
            let _ = waitpid(Some(pid), WaitOptions::empty());
        }
    }
}

/// Kills all descendants that are in other process groups than this process, and lets no thread
/// start another child. Call this right before this process exits or replaces its program.
///
/// A descendant in this process's own group is spared, because it may belong to the user. For
/// example, a shell starts `tee` as such a child for `> >(tee log)`.
pub fn end_all() {
    // Do not wait for the lock, because the thread that holds it may be stuck.
    std::mem::forget(SPAWN_LOCK.try_write());
    for pid in own_tree() {
        if getpgid(Some(pid)).is_ok_and(|group| group != getpgrp()) {
            let _ = kill_process(pid, Signal::KILL);
        }
    }
}

fn is_orphan(pid: Pid) -> bool {
    let group = getpgid(Some(pid)).ok();
    with_registered_pids(|pids| {
        !pids.contains(&pid) && !group.is_some_and(|group| pids.contains(&group))
    })
}
