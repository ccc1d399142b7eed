//! Sets the resource limits (rlimits) of a process.

use std::fs;

use rustix::process::{Resource, Rlimit, getrlimit, getuid, setrlimit};

use crate::{Error, Limits};

/// Seconds of CPU time between SIGXCPU and SIGKILL. SIGXCPU is sent first because it shows why the
/// process was stopped.
const CPU_GRACE_S: u64 = 2;

/// Applies `limits` to this process, and disables core dumps. An existing hard limit is never
/// raised.
pub(super) fn set(limits: &Limits) -> Result<(), Error> {
    let Limits { address_bytes, processes, file_bytes, open_files, cpu_s } = *limits;
    let rlimits = [
        (Resource::Core, Some(0), 0),
        (Resource::As, address_bytes, 0),
        (Resource::Nproc, processes, 0),
        (Resource::Fsize, file_bytes, 0),
        (Resource::Nofile, open_files, 0),
        (Resource::Cpu, cpu_s, CPU_GRACE_S),
    ];
    for (resource, limit, grace) in rlimits {
        let Some(limit) = limit else { continue };
        let hard_limit = getrlimit(resource).maximum.unwrap_or(u64::MAX);
        let maximum = limit.saturating_add(grace).min(hard_limit);
        let new_limit = Rlimit { current: Some(limit.min(maximum)), maximum: Some(maximum) };
        setrlimit(resource, new_limit).map_err(|error| Error::Limit {
            resource: format!("{resource:?}"),
            error: error.into(),
        })?;
    }
    Ok(())
}

/// Returns the number of processes and threads of the current user. The kernel counts both toward
/// the same limit.
pub(super) fn count_user_processes() -> u64 {
    let user = getuid().as_raw().to_string();
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    let processes = entries.filter(|entry| {
        entry.file_name().as_encoded_bytes().first().is_some_and(u8::is_ascii_digit)
    });
    let threads = processes.filter_map(|entry| {
        let status = fs::read_to_string(entry.path().join("status")).ok()?;
        let field = |name: &str| {
            let line = status.lines().find_map(|line| line.strip_prefix(name))?;
            line.split_whitespace().next()
        };
        if field("Uid:")? == user { field("Threads:")?.parse::<u64>().ok() } else { None }
    });
    threads.sum()
}
