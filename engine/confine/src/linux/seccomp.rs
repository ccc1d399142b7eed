//! Filters of system calls.
//!
//! Two are in force at once, and the stricter decides. One looks at the number of a call: some are
//! refused, with EPERM; others, and all numbers that this crate does not know, are answered with
//! ENOSYS, as by a kernel that does not have them, so that the C library falls back to older ones.
//! The other one looks at arguments. It also kills a process that makes a call of another
//! architecture.

use rustix::process::{Pid, getpid};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompFilter, TargetArch, apply_filter, apply_filter_all_threads,
    sock_filter,
};

use super::syscalls::{self, Treatment};
use crate::Error;
use crate::order::Order;

/// The process that makes the calls.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "eight permissions, all independent")]
pub(super) struct Caller {
    /// Id of the process itself.
    pub(super) own: u32,
    /// Id of the process that gave the order.
    pub(super) parent: u32,
    /// See [`Rules::processes`](crate::Rules::processes).
    pub(super) processes: bool,
    /// See [`Rules::sockets`](crate::Rules::sockets).
    pub(super) sockets: bool,
    /// See [`Rules::network`](crate::Rules::network).
    pub(super) network: bool,
    /// See [`Rules::modes`](crate::Rules::modes).
    pub(super) modes: bool,
    /// Whether it is told that modes have changed, where it may not change them.
    pub(super) believes_modes: bool,
    /// Whether it must not learn anything of others, either.
    pub(super) alone: bool,
    /// Whether it may all the same look at files by their paths, as interpreters must.
    pub(super) looks: bool,
    /// Whether all that it may do is compute, and use what it has open.
    pub(super) only_computes: bool,
}

impl Caller {
    /// This process, under `order`.
    pub(super) fn new(order: &Order) -> Self {
        let rules = &order.rules;
        Self {
            processes: rules.processes,
            sockets: rules.sockets,
            network: rules.network,
            modes: rules.modes || (rules.own_modes && order.id.is_some()),
            believes_modes: rules.own_modes,
            ..Self::narrow(getpid(), order.parent)
        }
    }

    /// The process `own`, which may do nothing special.
    pub(super) fn narrow(own: Pid, parent: u32) -> Self {
        let own = own.as_raw_nonzero().get().cast_unsigned();
        let (processes, sockets, network, modes) = (false, false, false, false);
        Self {
            own,
            parent,
            processes,
            sockets,
            network,
            modes,
            believes_modes: false,
            alone: false,
            looks: true,
            only_computes: false,
        }
    }

    /// The process `own`, which has nothing to do with any other.
    pub(super) fn alone(own: Pid) -> Self {
        Self { alone: true, looks: false, ..Self::narrow(own, 0) }
    }

    /// The process `own`, which also has no clock, no files, and no thread but one.
    pub(super) fn guest(own: Pid) -> Self {
        Self { only_computes: true, ..Self::alone(own) }
    }
}

/// Filters this thread's calls from now on, and those of all that it becomes or starts.
pub(super) fn enforce(caller: &Caller) -> Result<(), Error> {
    // One that only computes has one thread, unless somebody started others before it was ours.
    let apply = if caller.only_computes { apply_filter_all_threads } else { apply_filter };
    for filter in filters(caller).map_err(|error| Error::Seccomp(error.into()))? {
        apply(&filter).map_err(|error| Error::Seccomp(error.into()))?;
    }
    Ok(())
}

/// Adds a filter that refuses these calls, too.
pub(super) fn add(refused: syscalls::Conditions) -> Result<(), Error> {
    let filter = by_arguments(refused).map_err(|it| Error::Seccomp(it.into()))?;
    apply_filter(&filter).map_err(|error| Error::Seccomp(error.into()))
}

fn by_arguments(conditions: syscalls::Conditions) -> Result<BpfProgram, seccompiler::BackendError> {
    let target: TargetArch = std::env::consts::ARCH.try_into()?;
    let refused = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    SeccompFilter::new(conditions, SeccompAction::Allow, refused, target)?.try_into()
}

fn filters(caller: &Caller) -> Result<[BpfProgram; 2], seccompiler::BackendError> {
    let mut filters =
        [by_number(&syscalls::treatments(caller)), by_arguments(syscalls::conditions(caller))?];
    if caller.only_computes {
        // The first one lets no other be installed.
        filters.reverse();
    }
    Ok(filters)
}

/// The filter that gives each number its fate.
///
/// The kernel tries a filter with every number when it is installed, so a list of comparisons one
/// after the other would cost more than the rest of a launch.
fn by_number(treatments: &[(u32, Treatment)]) -> BpfProgram {
    // The number is the first word of what the kernel shows to a filter.
    let mut program = vec![statement(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0)];
    program.extend(search(treatments));
    program
}

/// Finds the fate of the number by halving.
fn search(treatments: &[(u32, Treatment)]) -> BpfProgram {
    if let [(_, fate)] = treatments {
        let answer = |with| statement(libc::BPF_RET | libc::BPF_K, 0, with);
        let error = |error: i32| answer(libc::SECCOMP_RET_ERRNO | error.cast_unsigned());
        return match fate {
            Treatment::Made => vec![answer(libc::SECCOMP_RET_ALLOW)],
            Treatment::Refused => vec![error(libc::EPERM)],
            Treatment::Absent => vec![error(libc::ENOSYS)],
            Treatment::Ignored => vec![error(0)],
            Treatment::Own => vec![
                statement(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, FIRST_ARGUMENT),
                statement(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, 1, 0),
                error(libc::ENOSYS),
                answer(libc::SECCOMP_RET_ALLOW),
            ],
        };
    }
    let (low, high) = treatments.split_at(treatments.len() / 2);
    let first_high = high[0].0;
    let (low, high) = (search(low), search(high));
    let over_low = u8::try_from(low.len()).expect("half of the table is short");
    let compare = statement(libc::BPF_JMP | libc::BPF_JGE | libc::BPF_K, over_low, first_high);
    [vec![compare], low, high].concat()
}

/// Where the kernel shows the lower half of a call's first argument, on machines of ours: all have
/// the lower half first.
const FIRST_ARGUMENT: u32 = 16;

/// An instruction. One that compares goes over `jump` others if the comparison holds.
fn statement(code: u32, jump: u8, k: u32) -> sock_filter {
    sock_filter { code: code as u16, jt: jump, jf: 0, k }
}

#[cfg(test)]
mod tests;
