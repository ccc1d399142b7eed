//! Rules for the process of a run.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use confine::rules::TEMP;
use confine::{Limits, Rules};
use protocol::Clock;

use crate::shares::cores;
use crate::{Allowance, Program};

/// Addresses that a run may reserve beyond the memory that it may use: the stacks of as many
/// threads as a world can hold, most of which are never touched, and what the C library reserves
/// for them.
const RESERVED_BYTES: u64 = 12 << 30;

/// Threads beside those of the lab: a few of the runtime's.
const OWN_THREADS: u64 = 64;
/// Threads of a lab on the real clock: those that the runtime starts at most, and as many again
/// that a solution may start itself.
const REAL_THREADS: u64 = 16_000;
/// Processes and their threads, where a run has several.
pub const PROCESSES: u64 = 1_000;
/// Programs that a test may have started at a time. Each may have a thread for every core.
const STARTED: u64 = 100;

/// Open files. A merge of many runs takes some.
const OPEN_FILES: u64 = 1_000;
/// Open files and sockets of each process, where a run may have sockets. A test of CS350's weather
/// lab has a hundred stations and never closes a connection.
const OPEN_SOCKETS: u64 = 10_000;

/// The longest file that a trace may become, in bytes.
const TRACE_BYTES: u64 = 4 << 30;

/// Files that say which address `localhost` has, and the like.
const NAMES: [&str; 5] =
    ["/etc/hosts", "/etc/nsswitch.conf", "/etc/protocols", "/etc/resolv.conf", "/etc/services"];

/// Says how many connections may wait at a socket, a local one too.
const BACKLOG: &str = "/proc/sys/net/core/somaxconn";

/// Variables of ours that say what a log shows, and change nothing else.
const KEPT: [&str; 1] = ["RUST_BACKTRACE"];

/// Places where a run may leave something.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Places<'a> {
    /// The run's folder for temporary files, if it has one.
    pub(crate) scratch: Option<&'a Path>,
    /// The file that it writes its trace to, if that is wanted.
    pub(crate) trace: Option<&'a Path>,
    /// The folder in which it finds its schedule, if it needs that.
    pub(crate) schedule: Option<&'a Path>,
}

/// Returns the rules for a run of `program` on `clock`: it may compute, read its own source, and
/// leave nothing but at these places.
pub(crate) fn of_run(
    program: &Program,
    clock: Clock,
    allowance: &Allowance,
    places: Places<'_>,
) -> Rules {
    let mut rules = Rules::of_system();
    rules.write.extend(places.scratch.into_iter().chain(places.trace).map(Path::to_owned));
    rules.read.extend(places.schedule.map(Path::to_owned));
    // A command's folders may hold the program that it starts.
    let sources = if program.command.is_some() { &mut rules.execute } else { &mut rules.read };
    sources.extend(program.sources.iter().cloned());
    if allowance.is_apart() {
        rules.execute.push(program.path.clone());
    }
    rules.execute.extend(program.starts.iter().flatten().cloned());
    if allowance.nodes {
        // Each of its processes keeps its own entry only.
        rules.read.push("/proc".into());
    }
    rules.processes = allowance.is_apart();
    rules.sockets = allowance.processes;
    rules.network = allowance.processes && program.network;
    rules.read.extend(rules.sockets.then(|| BACKLOG.into()));
    if rules.network {
        rules.read.extend(NAMES.map(PathBuf::from));
    }
    rules.limits = Limits {
        address_bytes: allowance.memory_bytes.map(|bytes| bytes.saturating_add(RESERVED_BYTES)),
        processes: Some(match clock {
            _ if program.starts.is_some() => PROCESSES + STARTED * cores() as u64,
            _ if allowance.processes => PROCESSES,
            Clock::Sim if allowance.nodes => PROCESSES,
            Clock::Sim => OWN_THREADS,
            Clock::Real => OWN_THREADS + REAL_THREADS,
        }),
        file_bytes: match places {
            Places { trace: Some(_), .. } => Some(TRACE_BYTES),
            Places { scratch: Some(_), .. } => allowance.disk_bytes,
            Places { scratch: None, trace: None, .. } => Some(0),
        },
        open_files: Some(if allowance.processes { OPEN_SOCKETS } else { OPEN_FILES }),
        cpu_s: allowance.cpu.map(|cpu| cpu.as_secs().max(1)),
    };
    if let (Some(scratch), Some(_)) = (places.scratch, &program.starts) {
        // A run's tests may write a script there, and start it.
        rules.execute.push(scratch.to_owned());
        rules.own_modes = true;
        rules.execute.extend(program.judge.iter().map(|judge| judge.path.clone()));
        let can_mount = program.sandbox.as_ref().is_some_and(|it| it.can_mount_temp(&rules));
        rules.temp = can_mount.then(|| scratch.to_owned());
    }
    let temp = if rules.temp.is_some() { Some(Path::new(TEMP)) } else { places.scratch };
    rules.environment = environment(program, temp);
    if clock == Clock::Sim && !allowance.processes {
        rules.environment.push(("GLIBC_TUNABLES".into(), protocol::GLIBC_TUNABLES.into()));
    }
    rules
}

/// Returns the limits that the kernel sets for a run of `program` that writes no file.
pub fn limits(program: &Program, clock: Clock, allowance: &Allowance) -> Limits {
    of_run(program, clock, allowance, Places::default()).limits
}

/// Returns the environment of a run, or where it is not confined, the variables that are added to
/// ours.
fn environment(program: &Program, scratch: Option<&Path>) -> Vec<(OsString, OsString)> {
    let mut environment: Vec<(OsString, OsString)> =
        vec![(protocol::RUN_MARKER.into(), "1".into())];
    if program.sandbox.is_some() {
        environment.push(("PATH".into(), "/usr/local/bin:/usr/bin:/bin".into()));
        environment.push(("LANG".into(), "C.UTF-8".into()));
        let kept = KEPT.iter().filter_map(|&name| Some((name.into(), std::env::var_os(name)?)));
        environment.extend(kept);
    }
    environment.extend(scratch.map(|path| ("TMPDIR".into(), path.into())));
    environment.extend(program.env.iter().cloned());
    environment
}
