//! The kernel's means.
//!
//! | module | what |
//! | --- | --- |
//! | `landlock` | files, TCP, signals and abstract sockets to the outside |
//! | `seccomp` | filters of system calls |
//! | `syscalls` | which system calls these refuse |
//! | `clocks` | whether a process can give up the machine's clocks |
//! | `namespace` | namespaces of a program's own |
//! | `network` | a network of a program's own |
//! | `temp` | a `/tmp` of a program's own |
//! | `identity` | another user |
//! | `limits` | resource limits of a process |

mod clocks;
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

use crate::order::{Found, Order};
use crate::protection::NotInForce;
use crate::{Error, Rules, Seal, entry};
use seccomp::Caller;

/// A program's own entry in `/proc`: all of it.
const ENTRY: &[&str] = &["/proc/self"];

/// Files of that entry that give no access to the program's memory. A program that forbids others
/// to read its memory forbids it to itself as well, but not if it is root.
const ENTRY_OF_ROOT: &[&str] = &["/proc/self/maps", "/proc/self/stat", "/proc/self/status"];

/// Files of that entry that say nothing of others. The rest do: with how many processes a page is
/// shared, which sockets there are, how long others had the processor.
const ENTRY_OF_SEALED: &[&str] = &["/proc/self/maps"];

/// Confines this process as `order` says, for good. It must have one thread.
///
/// The order of the steps matters: each takes away something that an earlier one needs.
pub(crate) fn confine(order: &Order) -> Result<(), Error> {
    forgo_privileges()?;
    limits::set(&order.rules.limits)?;
    if order.rules.network && order.own_network {
        network::take_own(order.id.is_some())?;
    }
    if let Some(folder) = &order.rules.temp {
        temp::take_own(folder, &order.rules, order.id.is_some())?;
    }
    let entry = entry_of(order);
    let files = order.landlock.then(|| landlock::prepare(&order.rules, entry)).transpose()?;
    identity::take(order.id)?;
    end_with(order.parent)?;
    if let Some(files) = files {
        landlock::enforce(files)?;
    }
    if order.seccomp {
        seccomp::enforce(&Caller::new(order))?;
    }
    Ok(())
}

/// Confines the fork of a fork server as `order` says. It has the server's user and filters.
pub(crate) fn confine_fork(order: &Order) -> Result<(), Error> {
    limits::set(&order.rules.limits)?;
    end_with(order.parent)?;
    if order.landlock {
        landlock::enforce(landlock::prepare(&order.rules, entry_of(order))?)?;
    }
    if order.seccomp && !order.rules.processes {
        seccomp::add(syscalls::of_fork(&Caller::new(order)))?;
    }
    Ok(())
}

/// Keeps a fork server and its forks from starting children.
pub(crate) fn keep_to_siblings(order: &Order) -> Result<(), Error> {
    if order.seccomp { seccomp::add(syscalls::of_children()) } else { Ok(()) }
}

fn entry_of(order: &Order) -> &'static [&'static str] {
    let stays_root = order.id.is_none() && geteuid().is_root();
    if stays_root { ENTRY_OF_ROOT } else { ENTRY }
}

/// Makes the kernel end this process when the one that gave the order ends. A change of user undoes
/// this.
fn end_with(parent: u32) -> Result<(), Error> {
    set_parent_process_death_signal(Some(Signal::KILL))
        .map_err(|error| Error::Parent(error.into()))?;
    let now = getppid().map(|parent| parent.as_raw_nonzero().get().cast_unsigned());
    if now == Some(parent) { Ok(()) } else { Err(Error::Orphan) }
}

/// Keeps this process from all others, for good. It may then use the files of `rules`; and where it
/// `looks`, ask about files by their paths.
pub(crate) fn seal(by: Seal, rules: &Rules, looks: bool) -> Result<(), Error> {
    if by.files {
        let files = landlock::prepare(rules, ENTRY_OF_SEALED)?;
        ENTRY_OF_SEALED.iter().try_for_each(|file| entry::hold(file)).map_err(Error::Entry)?;
        landlock::enforce(files)?;
    }
    if by.calls {
        seccomp::enforce(&Caller { looks, ..Caller::alone(getpid()) })?;
    }
    Ok(())
}

/// Leaves this process nothing but its memory and what it has open, for good.
pub(crate) fn seal_guest() -> Result<(), Error> {
    forgo_privileges()?;
    seccomp::enforce(&Caller::guest(getpid()))
}

fn forgo_privileges() -> Result<(), Error> {
    set_no_new_privs(true).map_err(|error| Error::Privileges(error.into()))
}

/// Tries everything on this process.
pub(crate) fn probe(id: Option<u32>) -> Found {
    let processes = limits::processes_of_user();
    let network = network::take_own(id.is_some());
    let temp = temp::try_it(id.is_some());
    let files = forgo_privileges().and_then(|()| landlock::prepare(&Rules::default(), ENTRY));
    let clocks = clocks::try_to_close();
    let id = id.map(|id| refused(identity::take(Some(id))));
    let landlock = files.and_then(landlock::enforce);
    let seccomp = seccomp::enforce(&Caller::narrow(getpid(), 1));
    Found {
        landlock: refused(landlock),
        seccomp: refused(seccomp),
        clocks: refused(clocks),
        network: refused(network),
        temp: refused(temp),
        id,
        processes,
    }
}

/// The same, as it is told to whoever started this process.
fn refused<T>(found: Result<T, Error>) -> Result<T, NotInForce> {
    found.map_err(|error| NotInForce::Refused(error.to_string()))
}
