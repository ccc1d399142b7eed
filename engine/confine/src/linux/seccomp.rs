//! Builds and installs the seccomp filters that restrict system calls.
//!
//! Two filters are active, and the stricter result applies. The first filter checks the system call
//! number. It denies some calls with EPERM. It returns ENOSYS for some other calls and for all
//! unknown numbers, so that the C library falls back to older calls.
//!
//! The second filter checks the arguments. It also kills a process that makes a system call of
//! another architecture.
//!
//! A compute-only process gets both filters joined into one, because each installation is slow.

use rustix::process::{Pid, getpid};
use seccompiler::{
    BpfProgram, SeccompAction, SeccompFilter, TargetArch, apply_filter, apply_filter_all_threads,
    sock_filter,
};

use super::deny_rules::{DenyRules, deny_rules};
use super::filter_options::FilterOptions;
use super::syscalls::{self, SyscallAction};
use crate::Error;

/// Installs the seccomp filters on this thread. Every thread and program that it starts or executes
/// inherits the filters.
pub(super) fn enforce(options: &FilterOptions) -> Result<(), Error> {
    for filter in build_filters(options).map_err(|error| Error::Seccomp(error.into()))? {
        apply_filter(&filter).map_err(|error| Error::Seccomp(error.into()))?;
    }
    Ok(())
}

/// The filter for compute-only processes. A process builds the filter once, and each of its forks
/// installs the filter.
#[derive(Debug)]
pub(crate) struct ComputeOnlyFilter(BpfProgram);

impl ComputeOnlyFilter {
    /// The placeholder for the ID of the process that installs the filter. No process has this ID,
    /// and no rule uses this number for another purpose.
    const PLACEHOLDER_PID: Pid = Pid::from_raw(0x7abc_def1).expect("the number is positive");

    pub(crate) fn build() -> Result<Self, Error> {
        let [by_number, mut program] =
            build_filters(&FilterOptions::compute_only(Self::PLACEHOLDER_PID))
                .map_err(|error| Error::Seccomp(error.into()))?;
        // If the rules for the arguments allow a call, jump to the filter for the numbers.
        let allow = bpf_instruction(libc::BPF_RET | libc::BPF_K, 0, libc::SECCOMP_RET_ALLOW);
        for (remaining, instruction) in (0..).zip(program.iter_mut().rev()) {
            if *instruction == allow {
                *instruction = bpf_instruction(libc::BPF_JMP | libc::BPF_JA, 0, remaining);
            }
        }
        program.extend(by_number);
        Ok(Self(program))
    }

    /// Permanently restricts this process to its own memory and its open file descriptors.
    pub(crate) fn enforce(&self) -> Result<(), Error> {
        super::forbid_new_privileges()?;
        // Filter all threads, because untrusted code may have started threads before this function
        // runs.
        apply_filter_all_threads(&self.for_process(getpid()))
            .map_err(|error| Error::Seccomp(error.into()))
    }

    fn for_process(&self, pid: Pid) -> BpfProgram {
        let [placeholder, pid] =
            [Self::PLACEHOLDER_PID, pid].map(|id| id.as_raw_pid().cast_unsigned());
        let mut program = self.0.clone();
        for instruction in &mut program {
            if instruction.k == placeholder {
                instruction.k = pid;
            }
        }
        program
    }
}

/// Installs an additional seccomp filter that denies the system calls in `denied_calls`.
pub(super) fn add_filter(denied_calls: DenyRules) -> Result<(), Error> {
    let filter = argument_filter(denied_calls).map_err(|error| Error::Seccomp(error.into()))?;
    apply_filter(&filter).map_err(|error| Error::Seccomp(error.into()))
}

fn argument_filter(conditions: DenyRules) -> Result<BpfProgram, seccompiler::BackendError> {
    let target: TargetArch = std::env::consts::ARCH.try_into()?;
    let deny_action = SeccompAction::Errno(libc::EPERM.cast_unsigned());
    SeccompFilter::new(conditions, SeccompAction::Allow, deny_action, target)?.try_into()
}

fn build_filters(options: &FilterOptions) -> Result<[BpfProgram; 2], seccompiler::BackendError> {
    Ok([
        number_filter(&syscalls::actions_by_number(options)),
        argument_filter(deny_rules(options))?,
    ])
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
