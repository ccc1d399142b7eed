//! Builds and installs the seccomp filters that restrict system calls.
//!
//! Two filters are active, and the stricter result applies. The first filter checks the system call
//! number. It denies some calls with EPERM. It returns ENOSYS for some other calls and for all
//! unknown numbers, so that the C library falls back to older calls.
//!
//! The second filter checks the arguments. It also kills a process that makes a system call of
//! another architecture.

use rustix::process::{Pid, getpid};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompFilter, TargetArch, apply_filter, apply_filter_all_threads,
    sock_filter,
};

use super::syscalls::{self, SyscallAction};
use crate::Error;
use crate::launch_config::LaunchConfig;

/// The IDs and permissions of a process, from which its seccomp filters are built.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "eight permissions, all independent")]
pub(super) struct FilterOptions {
    /// ID of the process that the filters apply to.
    pub(super) pid: u32,
    /// ID of the process that started the sandboxed process.
    pub(super) parent_pid: u32,
    /// Whether the process may start other processes. See
    /// [`Rules::processes`](crate::Rules::processes).
    pub(super) may_spawn: bool,
    /// Whether the process may use Unix sockets. See [`Rules::sockets`](crate::Rules::sockets).
    pub(super) may_use_sockets: bool,
    /// Whether the process may use a network. See [`Rules::network`](crate::Rules::network).
    pub(super) may_use_network: bool,
    /// Whether the process may change file modes and owners. See
    /// [`Rules::modes`](crate::Rules::modes).
    pub(super) may_change_modes: bool,
    /// Whether a forbidden change of file modes reports success instead of an error.
    pub(super) fakes_mode_changes: bool,
    /// Whether to also deny the system calls that reveal information about other processes.
    pub(super) is_isolated: bool,
    /// Whether the process may query file metadata by path, which interpreters need. If this is
    /// false, socket pairs are also denied.
    pub(super) may_stat_paths: bool,
    /// Whether the process may only compute and use its open file descriptors.
    pub(super) is_compute_only: bool,
}

impl FilterOptions {
    /// Returns the filter options that `config` specifies for the current process.
    pub(super) fn new(config: &LaunchConfig) -> Self {
        let rules = &config.rules;
        Self {
            may_spawn: rules.processes,
            may_use_sockets: rules.sockets,
            may_use_network: rules.network,
            may_change_modes: rules.modes || (rules.own_modes && config.id.is_some()),
            fakes_mode_changes: rules.own_modes,
            ..Self::basic(getpid(), config.parent)
        }
    }

    /// Returns the filter options for a process that has no special permissions.
    pub(super) fn basic(pid: Pid, parent_pid: u32) -> Self {
        let raw_pid = pid.as_raw_nonzero().get().cast_unsigned();
        let (processes, sockets, network, modes) = (false, false, false, false);
        Self {
            pid: raw_pid,
            parent_pid,
            may_spawn: processes,
            may_use_sockets: sockets,
            may_use_network: network,
            may_change_modes: modes,
            fakes_mode_changes: false,
            is_isolated: false,
            may_stat_paths: true,
            is_compute_only: false,
        }
    }

    /// Returns the filter options for a process that must not observe or affect any other process.
    pub(super) fn isolated(pid: Pid) -> Self {
        Self { is_isolated: true, may_stat_paths: false, ..Self::basic(pid, 0) }
    }

    /// Returns the filter options for an isolated process that also cannot read a clock, open files
    /// or start threads.
    pub(super) fn compute_only(pid: Pid) -> Self {
        Self { is_compute_only: true, ..Self::isolated(pid) }
    }
}

/// Installs the seccomp filters on this thread. Every thread and program that it starts or executes
/// inherits the filters.
pub(super) fn enforce(options: &FilterOptions) -> Result<(), Error> {
    // Filter all threads of a compute-only process, because untrusted code may have started threads
    // before this function runs.
    let apply = if options.is_compute_only { apply_filter_all_threads } else { apply_filter };
    for filter in build_filters(options).map_err(|error| Error::Seccomp(error.into()))? {
        apply(&filter).map_err(|error| Error::Seccomp(error.into()))?;
    }
    Ok(())
}

/// Installs an additional seccomp filter that denies the system calls in `denied_calls`.
pub(super) fn add_filter(denied_calls: syscalls::DenyRules) -> Result<(), Error> {
    let filter = argument_filter(denied_calls).map_err(|error| Error::Seccomp(error.into()))?;
    apply_filter(&filter).map_err(|error| Error::Seccomp(error.into()))
}

fn argument_filter(
    conditions: syscalls::DenyRules,
) -> Result<BpfProgram, seccompiler::BackendError> {
    let target: TargetArch = std::env::consts::ARCH.try_into()?;
    let deny_action = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    SeccompFilter::new(conditions, SeccompAction::Allow, deny_action, target)?.try_into()
}

fn build_filters(options: &FilterOptions) -> Result<[BpfProgram; 2], seccompiler::BackendError> {
    let mut filters = [
        number_filter(&syscalls::actions_by_number(options)),
        argument_filter(syscalls::deny_rules(options))?,
    ];
    if options.is_compute_only {
        // Install the filter for system call numbers last, because it denies the call that installs
        // filters.
        filters.reverse();
    }
    Ok(filters)
}

/// Builds the filter that chooses an action from the system call number.
///
/// The filter uses a binary search. The kernel evaluates a filter for every number during
/// installation, so a linear search would take longer than the rest of the launch.
fn number_filter(actions: &[(u32, SyscallAction)]) -> BpfProgram {
    // Load the system call number, which is the first word of the kernel's `seccomp_data`.
    let mut program = vec![bpf_instruction(libc::BPF_LD | libc::BPF_W | libc::BPF_ABS, 0, 0)];
    program.extend(binary_search_code(actions));
    program
}

/// Generates BPF code that finds the action for a system call number by binary search.
fn binary_search_code(actions: &[(u32, SyscallAction)]) -> BpfProgram {
    if let [(_, action)] = actions {
        let return_value = |value| bpf_instruction(libc::BPF_RET | libc::BPF_K, 0, value);
        let error = |error: i32| return_value(libc::SECCOMP_RET_ERRNO | error.cast_unsigned());
        return match action {
            SyscallAction::Allow => vec![return_value(libc::SECCOMP_RET_ALLOW)],
            SyscallAction::Deny => vec![error(libc::EPERM)],
            SyscallAction::NotImplemented => vec![error(libc::ENOSYS)],
            SyscallAction::FakeSuccess => vec![error(0)],
            SyscallAction::AllowForSelf => vec![
                bpf_instruction(
                    libc::BPF_LD | libc::BPF_W | libc::BPF_ABS,
                    0,
                    FIRST_ARGUMENT_OFFSET,
                ),
                bpf_instruction(libc::BPF_JMP | libc::BPF_JEQ | libc::BPF_K, 1, 0),
                error(libc::ENOSYS),
                return_value(libc::SECCOMP_RET_ALLOW),
            ],
        };
    }
    let (low, high) = actions.split_at(actions.len() / 2);
    let first_high = high[0].0;
    let (low, high) = (binary_search_code(low), binary_search_code(high));
    let low_len = u8::try_from(low.len()).expect("half of the table is short");
    let compare = bpf_instruction(libc::BPF_JMP | libc::BPF_JGE | libc::BPF_K, low_len, first_high);
    [vec![compare], low, high].concat()
}

/// Byte offset in `seccomp_data` of the lower 32 bits of the first system call argument. All
/// supported architectures are little-endian.
const FIRST_ARGUMENT_OFFSET: u32 = 16;

/// Creates a BPF instruction. A comparison instruction skips the next `jump` instructions if the
/// comparison is true.
fn bpf_instruction(code: u32, jump: u8, k: u32) -> sock_filter {
    sock_filter { code: code as u16, jt: jump, jf: 0, k }
}

#[cfg(test)]
mod tests;
