//! Builds the sandbox rules for the process of a run.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use confine::rules::TEMP;
use confine::{Limits, Rules};
use protocol::Clock;

use crate::shares::cores;
use crate::{Allowance, Program};

/// Address space that a run may reserve in addition to its memory limit. It covers the mostly
/// unused stacks of the maximum number of lab threads, and the C library's reservations for those
/// threads.
const EXTRA_ADDRESS_BYTES: u64 = 12 << 30;

/// Number of threads that are allowed for the runtime itself, in addition to the lab's threads.
const MAX_RUNTIME_THREADS: u64 = 64;
/// Maximum number of lab threads on the real clock. Half of this is the runtime's own limit, and
/// the other half is for threads that a solution starts directly.
const MAX_REAL_CLOCK_THREADS: u64 = 16_000;
/// Maximum total number of processes and threads in a run that has several processes. Some runs get
/// a higher limit, for example if their test starts other programs.
pub const PROCESSES: u64 = 1_000;
/// Number of concurrent programs to allow for a test that starts programs. Each program may have
/// one thread per core.
const MAX_STARTED_PROGRAMS: u64 = 100;

/// Maximum number of open files for each process of a run. The limit leaves room for code that
/// merges many files.
const MAX_OPEN_FILES: u64 = 1_000;
/// Maximum number of open files and sockets per process, for a run that may use sockets. The limit
/// is high because of the weather lab of the course CS350. One of its tests has a hundred weather
/// stations and never closes a connection.
const MAX_OPEN_FILES_WITH_SOCKETS: u64 = 10_000;

/// Maximum size of a trace file, in bytes.
const MAX_TRACE_BYTES: u64 = 4 << 30;

/// System files that are needed to resolve network names, such as `localhost`.
const NAME_RESOLUTION_FILES: [&str; 5] =
    ["/etc/hosts", "/etc/nsswitch.conf", "/etc/protocols", "/etc/resolv.conf", "/etc/services"];

/// The file that gives the maximum number of pending connections of a socket. The limit also
/// applies to Unix sockets.
const MAX_BACKLOG_FILE: &str = "/proc/sys/net/core/somaxconn";

/// Environment variables that a sandboxed run inherits from this process. They affect only the log
/// output.
const INHERITED_VARIABLES: [&str; 1] = ["RUST_BACKTRACE"];

/// The files and folders that are created for one run.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RunPaths<'a> {
    /// The run's folder for temporary files, if it has one.
    pub(crate) scratch: Option<&'a Path>,
    /// The file to which the run writes its trace, if a trace was requested.
    pub(crate) trace: Option<&'a Path>,
    /// The folder from which the run reads the scheduling statistics of its threads, if it needs
    /// them.
    pub(crate) schedule: Option<&'a Path>,
}

/// Returns the sandbox rules for a run of `program` on `clock`. The run may read its own source
/// code, and may write only to the temporary folder and the trace file in `paths`.
pub(crate) fn for_run(
    program: &Program,
    clock: Clock,
    allowance: &Allowance,
    paths: RunPaths<'_>,
) -> Rules {
    let mut rules = Rules::for_system_programs();
    rules.write.extend(paths.scratch.into_iter().chain(paths.trace).map(Path::to_owned));
    rules.read.extend(paths.schedule.map(Path::to_owned));
    // If the servers are started by a command, make the source folders executable, because they may
    // contain the server program.
    let sources = if program.command.is_some() { &mut rules.execute } else { &mut rules.read };
    sources.extend(program.sources.iter().cloned());
    if allowance.is_multi_process() {
        rules.execute.push(program.path.clone());
    }
    rules.execute.extend(program.program_folders.iter().flatten().cloned());
    if allowance.nodes {
        // Allow reading all of `/proc`. Each node later restricts itself to its own files there.
        rules.read.push("/proc".into());
    }
    rules.processes = allowance.is_multi_process();
    rules.sockets = allowance.processes;
    rules.network = allowance.processes && program.network;
    rules.read.extend(rules.sockets.then(|| MAX_BACKLOG_FILE.into()));
    if rules.network {
        rules.read.extend(NAME_RESOLUTION_FILES.map(PathBuf::from));
    }
    rules.limits = limits_with_paths(program, clock, allowance, paths);
    if let (Some(scratch), Some(_)) = (paths.scratch, &program.program_folders) {
        // Allow execution in the temporary folder, because tests may write a script there and run
        // it.
        rules.execute.push(scratch.to_owned());
        rules.own_modes = true;
        rules.execute.extend(program.judge.iter().map(|judge| judge.path.clone()));
        let can_mount =
            program.sandbox.as_ref().is_some_and(|sandbox| sandbox.can_mount_temp(&rules));
        rules.temp = can_mount.then(|| scratch.to_owned());
    }
    let temp = if rules.temp.is_some() { Some(Path::new(TEMP)) } else { paths.scratch };
    rules.environment = environment(program, temp);
    if allowance.is_fully_simulated(clock) {
        rules.environment.push(("GLIBC_TUNABLES".into(), protocol::GLIBC_TUNABLES.into()));
    }
    rules
}

/// Returns the kernel's resource limits for a run of `program` that writes no files.
pub fn limits(program: &Program, clock: Clock, allowance: &Allowance) -> Limits {
    limits_with_paths(program, clock, allowance, RunPaths::default())
}

/// Returns the kernel's resource limits for a run of `program` that may write to `paths`.
fn limits_with_paths(
    program: &Program,
    clock: Clock,
    allowance: &Allowance,
    paths: RunPaths<'_>,
) -> Limits {
    Limits {
        address_bytes: allowance
            .memory_bytes
            .map(|bytes| bytes.saturating_add(EXTRA_ADDRESS_BYTES)),
        processes: Some(match clock {
            _ if program.program_folders.is_some() => {
                PROCESSES + MAX_STARTED_PROGRAMS * cores() as u64
            }
            _ if allowance.processes => PROCESSES,
            Clock::Sim if allowance.nodes => PROCESSES,
            Clock::Sim => MAX_RUNTIME_THREADS,
            Clock::Real => MAX_RUNTIME_THREADS + MAX_REAL_CLOCK_THREADS,
        }),
        file_bytes: match paths {
            RunPaths { trace: Some(_), .. } => Some(MAX_TRACE_BYTES),
            RunPaths { scratch: Some(_), .. } => allowance.disk_bytes,
            RunPaths { scratch: None, trace: None, .. } => Some(0),
        },
        open_files: Some(if allowance.processes {
            MAX_OPEN_FILES_WITH_SOCKETS
        } else {
            MAX_OPEN_FILES
        }),
        cpu_s: allowance.cpu.map(|cpu| cpu.as_secs().max(1)),
    }
}

/// Returns the environment variables of a run. For a run without a sandbox, they are added to the
/// environment of this process.
fn environment(program: &Program, scratch: Option<&Path>) -> Vec<(OsString, OsString)> {
    let mut environment: Vec<(OsString, OsString)> =
        vec![(protocol::RUN_MARKER.into(), "1".into())];
    if program.sandbox.is_some() {
        environment.push(("PATH".into(), "/usr/local/bin:/usr/bin:/bin".into()));
        environment.push(("LANG".into(), "C.UTF-8".into()));
        let inherited = INHERITED_VARIABLES
            .iter()
            .filter_map(|&name| Some((name.into(), std::env::var_os(name)?)));
        environment.extend(inherited);
    }
    environment.extend(scratch.map(|path| ("TMPDIR".into(), path.into())));
    environment.extend(program.env.iter().cloned());
    environment
}
