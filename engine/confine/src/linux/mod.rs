//! Implements the sandbox with the features of the Linux kernel.
//!
//! | module | purpose |
//! | --- | --- |
//! | `landlock` | restricts files, TCP, signals and abstract sockets |
//! | `seccomp` | builds and installs system call filters |
//! | `filter_options` | describes what the filters must allow |
//! | `syscalls` | lists the system calls that the filters deny by number |
//! | `deny_rules` | lists the system calls that the filters deny for certain arguments |
//! | `clocks` | tests whether access to the machine's clocks can be disabled |
//! | `namespace` | creates private namespaces |
//! | `network` | creates a private network |
//! | `temp` | mounts a private `/tmp` |
//! | `identity` | switches to another user |
//! | `limits` | sets the resource limits of a process |

mod clocks;
mod deny_rules;
mod filter_options;
mod identity;
mod landlock;
mod limits;
mod namespace;
mod network;
mod seccomp;
mod syscalls;
mod temp;

use rustix::process::{Signal, geteuid, getpid, getppid, set_parent_process_death_signal};
use rustix::thread::set_no_new_privs;

use crate::launch_config::{LaunchConfig, ProbeResult};
use crate::protection::NotInForce;
use crate::{Error, Rules, Seal, entry};
use deny_rules::fork_deny_rules;
use filter_options::FilterOptions;
pub(crate) use seccomp::ComputeOnlyFilter;

/// The part of `/proc` that a program may read by default, which is its whole `/proc/self` folder.
const PROC_PATHS_DEFAULT: &[&str] = &["/proc/self"];

/// The files in `/proc/self` that a program may read if it runs as root. These files do not expose
/// the program's memory. Other users need no such list, because a non-dumpable process cannot read
/// its own memory through `/proc` unless it runs as root.
const PROC_PATHS_FOR_ROOT: &[&str] = &["/proc/self/maps", "/proc/self/stat", "/proc/self/status"];

/// The files in `/proc/self` that a fully isolated process may read. The remaining files reveal
/// information about other processes, such as shared pages, existing sockets and CPU usage.
const PROC_PATHS_FOR_SEALED: &[&str] = &["/proc/self/maps"];

/// Permanently confines this process as `config` specifies. The process must be single-threaded.
///
/// The order of the steps matters, because later steps remove permissions that earlier steps need.
pub(crate) fn confine(config: &LaunchConfig) -> Result<(), Error> {
    forbid_new_privileges()?;
    limits::set(&config.rules.limits)?;
    if config.rules.network && config.own_network {
        network::enter_private_network(config.id.is_some())?;
    }
    if let Some(folder) = &config.rules.temp {
        temp::mount_private_temp(folder, &config.rules, config.id.is_some())?;
    }
    let proc_paths = readable_proc_paths(config);
    let ruleset =
        config.landlock.then(|| landlock::prepare(&config.rules, proc_paths)).transpose()?;
    identity::drop_privileges(config.id)?;
    exit_with_parent(config.parent)?;
    if let Some(ruleset) = ruleset {
        landlock::enforce(ruleset)?;
    }
    if config.seccomp {
        seccomp::enforce(&FilterOptions::new(config))?;
    }
    Ok(())
}

/// Confines a process that a fork server created, as `config` specifies. The process has already
/// inherited the server's user ID and seccomp filters.
pub(crate) fn confine_fork(config: &LaunchConfig) -> Result<(), Error> {
    limits::set(&config.rules.limits)?;
    exit_with_parent(config.parent)?;
    if config.landlock {
        landlock::enforce(landlock::prepare(&config.rules, readable_proc_paths(config))?)?;
    }
    if config.seccomp && !config.rules.processes {
        seccomp::add_filter(fork_deny_rules(&FilterOptions::new(config)))?;
    }
    Ok(())
}

fn readable_proc_paths(config: &LaunchConfig) -> &'static [&'static str] {
    let stays_root = config.id.is_none() && geteuid().is_root();
    if stays_root { PROC_PATHS_FOR_ROOT } else { PROC_PATHS_DEFAULT }
}

/// Makes the kernel kill this process when the process `parent` exits. Changing the user ID resets
/// this setting.
fn exit_with_parent(parent: u32) -> Result<(), Error> {
    set_parent_process_death_signal(Some(Signal::KILL))
        .map_err(|error| Error::Parent(error.into()))?;
    let current_parent = getppid().map(|parent| parent.as_raw_nonzero().get().cast_unsigned());
    if current_parent == Some(parent) { Ok(()) } else { Err(Error::Orphan) }
}

/// Permanently isolates this process from all other processes. The process can still use the files
/// that `rules` list. If `may_stat_paths` is true, it can also query file metadata by path.
pub(crate) fn seal(mechanisms: Seal, rules: &Rules, may_stat_paths: bool) -> Result<(), Error> {
    if mechanisms.files {
        let ruleset = landlock::prepare(rules, PROC_PATHS_FOR_SEALED)?;
        PROC_PATHS_FOR_SEALED
            .iter()
            .try_for_each(|file| entry::hold(file))
            .map_err(Error::Entry)?;
        landlock::enforce(ruleset)?;
    }
    if mechanisms.calls {
        seccomp::enforce(&FilterOptions { may_stat_paths, ..FilterOptions::isolated(getpid()) })?;
    }
    Ok(())
}

fn forbid_new_privileges() -> Result<(), Error> {
    set_no_new_privs(true).map_err(|error| Error::Privileges(error.into()))
}

/// Tests which protections the machine supports, by applying each of them to this process.
pub(crate) fn probe(id: Option<u32>) -> ProbeResult {
    let processes = limits::count_user_processes();
    let network = network::enter_private_network(id.is_some());
    let temp = temp::probe_mounts(id.is_some());
    let ruleset = forbid_new_privileges()
        .and_then(|()| landlock::prepare(&Rules::default(), PROC_PATHS_DEFAULT));
    let clocks = clocks::check_can_disable();
    let id = id.map(|id| to_probe_status(identity::drop_privileges(Some(id))));
    let landlock = ruleset.and_then(landlock::enforce);
    let seccomp = seccomp::enforce(&FilterOptions::basic(getpid(), 1));
    ProbeResult {
        landlock: to_probe_status(landlock),
        seccomp: to_probe_status(seccomp),
        clocks: to_probe_status(clocks),
        network: to_probe_status(network),
        temp: to_probe_status(temp),
        id,
        processes,
    }
}

/// Converts a sandbox error into a `NotInForce` value, which can be serialized for the parent
/// process.
fn to_probe_status<T>(result: Result<T, Error>) -> Result<T, NotInForce> {
    result.map_err(|error| NotInForce::Refused(error.to_string()))
}
