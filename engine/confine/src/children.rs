//! Tracks the children of this process, and kills the orphaned processes that it adopts.
//!
//! An orphan is a process whose parent has exited. The kernel reparents an orphan to the nearest
//! ancestor that is a subreaper, or else to the init process. To leave no processes behind, a
//! program becomes a subreaper and kills its orphans after each job. The children that the program
//! started itself are registered in this module, so that they are not killed as orphans.

use std::collections::HashSet;
use std::fs;
use std::io::{self, Read};
use std::ops::{Deref, DerefMut};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError, RwLock};

use rustix::process::{Pid, Signal, WaitOptions, getpgid, kill_process, waitpid};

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
/// Fails if the system does not support subreapers. Only Linux supports them.
#[cfg(target_os = "linux")]
pub fn adopt_orphans() -> io::Result<()> {
    let _spawn_guard = SPAWN_LOCK.write().unwrap_or_else(PoisonError::into_inner);
    if !adopts_orphans() {
        let existing_pids = child_pids();
        with_registered_pids(|pids| pids.extend(existing_pids));
        rustix::process::set_child_subreaper(Some(rustix::process::getpid()))?;
        IS_SUBREAPER.store(true, Ordering::Release);
    }
    Ok(())
}

/// Would make this process adopt its orphaned descendants, which only Linux supports.
///
/// # Errors
/// Always fails on this platform.
#[cfg(not(target_os = "linux"))]
pub fn adopt_orphans() -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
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
        let orphans: Vec<_> = child_pids().into_iter().filter(|&pid| is_orphan(pid)).collect();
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

fn is_orphan(pid: Pid) -> bool {
    let group = getpgid(Some(pid)).ok();
    with_registered_pids(|pids| {
        !pids.contains(&pid) && !group.is_some_and(|group| pids.contains(&group))
    })
}

/// Returns the IDs of the children of all threads of this process, including zombie processes.
fn child_pids() -> Vec<Pid> {
    let threads = fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    let lists: io::Result<Vec<String>> = threads
        .filter_map(|thread| match fs::read_to_string(thread.path().join("children")) {
            // Skip a thread that has exited since the listing, because it has no children.
            Err(_) if !thread.path().exists() => None,
            result => Some(result),
        })
        .collect();
    match lists {
        Ok(lists) => {
            lists.iter().flat_map(|list| list.split_whitespace()).filter_map(parse_pid).collect()
        }
        // Some kernels do not provide the `children` files, so scan all processes instead.
        Err(_) => scan_proc_for_children(),
    }
}

/// Returns the IDs of this process's children by reading the parent ID of every process in `/proc`.
fn scan_proc_for_children() -> Vec<Pid> {
    let own_pid = std::process::id().to_string();
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let children = entries.filter_map(|entry| {
        let pid = parse_pid(entry.file_name().to_str()?)?;
        let stat = fs::read_to_string(entry.path().join("stat")).ok()?;
        // The format is `PID (NAME) STATE PARENT …`. Split at the last `)`, because the name may
        // contain any character.
        let parent = stat.rsplit_once(')')?.1.split_whitespace().nth(1)?;
        (parent == own_pid).then_some(pid)
    });
    children.collect()
}

fn parse_pid(text: &str) -> Option<Pid> {
    text.parse().ok().and_then(Pid::from_raw)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn both_ways_of_finding_children_agree() {
        let mut child = spawn(Command::new("/bin/sleep").arg("1000")).unwrap();
        let pid = Pid::from_child(&child);
        assert!(child_pids().contains(&pid));
        assert!(scan_proc_for_children().contains(&pid));
        child.kill().unwrap();
        child.wait().unwrap();
        assert!(!child_pids().contains(&pid));
    }
}
