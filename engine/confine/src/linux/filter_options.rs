//! Describes what the seccomp filters of a process must allow.

use rustix::process::{Pid, getpid};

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
        let processes = false;
        let sockets = false;
        let network = false;
        let modes = false;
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
