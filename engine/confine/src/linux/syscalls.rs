//! Lists the system calls that the sandbox denies by their number. The module `deny_rules` lists
//! the calls that are denied only for certain arguments.
//!
//! The tables cover calls that affect the machine, other processes, or files that landlock does not
//! protect. Calls that affect only the calling program are normally allowed.

use libc::c_long;

use super::filter_options::FilterOptions;

/// The highest system call number that was reviewed for the deny lists (`mseal`, added in Linux
/// 6.10). Numbers from 424 upward are the same on all architectures.
pub(super) const MAX_KNOWN_SYSCALL: u32 = 462;

/// System calls that are denied to every sandboxed program, regardless of the arguments.
const ALWAYS_DENIED: &[c_long] = &[
    // A process that leaves its process group or session would survive when the group is killed.
    libc::SYS_setsid,
    libc::SYS_setpgid,
    // In a new namespace, a program could be root and gain access that it otherwise lacks.
    libc::SYS_unshare,
    libc::SYS_setns,
    // These calls manage file systems, or open files without a path.
    libc::SYS_mount,
    libc::SYS_umount2,
    libc::SYS_pivot_root,
    libc::SYS_chroot,
    libc::SYS_open_tree,
    libc::SYS_move_mount,
    libc::SYS_fsopen,
    libc::SYS_fsconfig,
    libc::SYS_fsmount,
    libc::SYS_fspick,
    libc::SYS_mount_setattr,
    libc::SYS_open_by_handle_at,
    libc::SYS_name_to_handle_at,
    libc::SYS_quotactl,
    libc::SYS_quotactl_fd,
    libc::SYS_swapon,
    libc::SYS_swapoff,
    // These calls watch the file accesses of other processes.
    libc::SYS_fanotify_init,
    libc::SYS_fanotify_mark,
    libc::SYS_inotify_init1,
    libc::SYS_inotify_add_watch,
    // These calls inspect other processes, send signals with data, or send signals through a file
    // descriptor.
    libc::SYS_ptrace,
    libc::SYS_process_vm_readv,
    libc::SYS_process_vm_writev,
    libc::SYS_process_madvise,
    libc::SYS_process_mrelease,
    libc::SYS_kcmp,
    libc::SYS_migrate_pages,
    libc::SYS_move_pages,
    libc::SYS_pidfd_getfd,
    libc::SYS_pidfd_send_signal,
    libc::SYS_rt_sigqueueinfo,
    libc::SYS_rt_tgsigqueueinfo,
    libc::SYS_tkill,
    libc::SYS_ioprio_set,
    // These calls create memory and messages that outlive the process, or that no resource limit
    // covers.
    libc::SYS_shmget,
    libc::SYS_shmat,
    libc::SYS_shmctl,
    libc::SYS_semget,
    libc::SYS_semop,
    libc::SYS_semtimedop,
    libc::SYS_semctl,
    libc::SYS_msgget,
    libc::SYS_msgsnd,
    libc::SYS_msgrcv,
    libc::SYS_msgctl,
    libc::SYS_mq_open,
    libc::SYS_mq_unlink,
    libc::SYS_memfd_create,
    libc::SYS_memfd_secret,
    libc::SYS_add_key,
    libc::SYS_request_key,
    libc::SYS_keyctl,
    // These calls can bypass a seccomp filter, or expose large parts of the kernel.
    libc::SYS_io_uring_setup,
    libc::SYS_io_uring_enter,
    libc::SYS_io_uring_register,
    libc::SYS_bpf,
    libc::SYS_perf_event_open,
    libc::SYS_userfaultfd,
    // These calls administer the whole machine.
    libc::SYS_kexec_load,
    libc::SYS_init_module,
    libc::SYS_finit_module,
    libc::SYS_delete_module,
    libc::SYS_reboot,
    libc::SYS_acct,
    libc::SYS_syslog,
    libc::SYS_settimeofday,
    libc::SYS_clock_settime,
    libc::SYS_clock_adjtime,
    libc::SYS_adjtimex,
    libc::SYS_sethostname,
    libc::SYS_setdomainname,
    libc::SYS_vhangup,
];

/// Architecture-specific system calls that are denied to every sandboxed program.
#[cfg(target_arch = "x86_64")]
const ALWAYS_DENIED_ARCH: &[c_long] = &[
    libc::SYS_inotify_init,
    libc::SYS_iopl,
    libc::SYS_ioperm,
    libc::SYS_modify_ldt,
    libc::SYS_kexec_file_load,
];
#[cfg(not(target_arch = "x86_64"))]
const ALWAYS_DENIED_ARCH: &[c_long] = &[KEXEC_FILE_LOAD];
/// Number of `kexec_file_load` in the kernel's generic system call table. The `libc` crate does not
/// define it for musl on ARM.
#[cfg(not(target_arch = "x86_64"))]
const KEXEC_FILE_LOAD: c_long = 294;

/// System calls that change the mode, owner or extended attributes of a file. Landlock does not
/// restrict these calls.
const METADATA_CALLS: &[c_long] = &[
    libc::SYS_fchmodat,
    FCHMODAT2,
    libc::SYS_fchown,
    libc::SYS_fchownat,
    libc::SYS_setxattr,
    libc::SYS_lsetxattr,
    libc::SYS_fsetxattr,
    libc::SYS_removexattr,
    libc::SYS_lremovexattr,
    libc::SYS_fremovexattr,
];

/// System calls that change the mode or timestamps of an open file. For a process that may not
/// change modes, the filter makes these calls succeed without effect. Programs use these calls when
/// they copy a file, and the copy must not fail.
const OPEN_FILE_METADATA_CALLS: &[c_long] = &[libc::SYS_fchmod, libc::SYS_utimensat];

/// System calls that leak information between processes. For example, they reveal locks on shared
/// files, cached parts of a file, the machine's load, or which processes exist.
const SIDE_CHANNEL_CALLS: &[c_long] = &[
    libc::SYS_flock,
    libc::SYS_mincore,
    libc::SYS_fadvise64,
    libc::SYS_readahead,
    CACHESTAT,
    libc::SYS_sysinfo,
    libc::SYS_pidfd_open,
    // The inode numbers of pipes and sockets come from a counter that all processes on a core
    // share.
    libc::SYS_pipe2,
    // A sandboxed server may create a socket pair. With these calls, the server could give a socket
    // a name, or send file descriptors through the socket. Other processes could see that name, or
    // count those descriptors.
    libc::SYS_bind,
    libc::SYS_connect,
    libc::SYS_sendmsg,
    libc::SYS_sendmmsg,
    // The kernel counts timers per user, so the count reveals the timers of other processes.
    libc::SYS_timer_create,
    // `setrlimit` is the older call for setting limits. It can be denied, because the C library
    // uses `prlimit64` instead.
    libc::SYS_setrlimit,
    // A seccomp filter cannot inspect the arguments of these calls, and isolated programs do not
    // need them.
    libc::SYS_openat2,
    FUTEX_WAITV,
    FUTEX_WAKE,
    FUTEX_WAIT,
    FUTEX_REQUEUE,
];

/// Architecture-specific system calls that leak information between processes.
#[cfg(target_arch = "x86_64")]
const SIDE_CHANNEL_CALLS_ARCH: &[c_long] = &[libc::SYS_pipe];
#[cfg(not(target_arch = "x86_64"))]
const SIDE_CHANNEL_CALLS_ARCH: &[c_long] = &[];

/// System calls that query file metadata by path. On paths in `/proc`, they reveal how many open
/// files and threads another process has.
#[cfg(target_arch = "x86_64")]
const STAT_BY_PATH_CALLS: &[c_long] = &[libc::SYS_stat, libc::SYS_lstat];
#[cfg(not(target_arch = "x86_64"))]
const STAT_BY_PATH_CALLS: &[c_long] = &[];

/// The only system calls that a compute-only process may make. None of them reads the time or waits
/// with a timeout. The list also excludes new threads and polling for input, because a process
/// could use either to measure how long it waits.
pub(super) const COMPUTE_ONLY_CALLS: &[c_long] = &[
    libc::SYS_read,
    libc::SYS_write,
    libc::SYS_writev,
    // These calls manage the memory of the process.
    libc::SYS_brk,
    libc::SYS_madvise,
    libc::SYS_mmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_munmap,
    // These calls implement locks, and signals that the process sends to itself. The locks are
    // uncontended, because the process has only one thread.
    libc::SYS_futex,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
    libc::SYS_tgkill,
    // `ppoll` is allowed only as a replacement for `pause`, which does not exist on ARM64.
    libc::SYS_ppoll,
    // These calls do not reveal the current time.
    libc::SYS_getcwd,
    libc::SYS_getpid,
    libc::SYS_gettid,
    libc::SYS_sched_getaffinity,
    libc::SYS_getrandom,
    libc::SYS_exit,
    libc::SYS_exit_group,
];

/// Architecture-specific system calls that a compute-only process may make. A process can block
/// forever in `pause`, but its supervisor detects that case.
#[cfg(target_arch = "x86_64")]
const COMPUTE_ONLY_CALLS_ARCH: &[c_long] = &[libc::SYS_pause];
#[cfg(not(target_arch = "x86_64"))]
const COMPUTE_ONLY_CALLS_ARCH: &[c_long] = &[];

/// System call numbers that the `libc` crate does not define for every architecture.
const CACHESTAT: c_long = 451;
const FUTEX_WAITV: c_long = 449;
const FUTEX_WAKE: c_long = 454;
const FUTEX_WAIT: c_long = 455;
const FUTEX_REQUEUE: c_long = 456;

/// Number of the `fchmodat2` system call, which the `libc` crate does not define for every
/// architecture.
const FCHMODAT2: c_long = 452;

/// Architecture-specific system calls that change the mode, owner or timestamps of a file.
#[cfg(target_arch = "x86_64")]
const METADATA_CALLS_ARCH: &[c_long] = &[
    libc::SYS_chmod,
    libc::SYS_chown,
    libc::SYS_lchown,
    libc::SYS_utime,
    libc::SYS_utimes,
    libc::SYS_futimesat,
];
#[cfg(not(target_arch = "x86_64"))]
const METADATA_CALLS_ARCH: &[c_long] = &[];

/// System calls that create a process. `clone` is handled separately, because it also creates
/// threads.
#[cfg(target_arch = "x86_64")]
pub(super) const FORK_CALLS: &[c_long] = &[libc::SYS_fork, libc::SYS_vfork];
#[cfg(not(target_arch = "x86_64"))]
pub(super) const FORK_CALLS: &[c_long] = &[];

/// System calls that create sockets, except for connected socket pairs.
const SOCKET_CALLS: &[c_long] = &[libc::SYS_socket];

/// System calls that fail with ENOSYS. `clone3` passes its arguments in memory, which a filter
/// cannot read. After ENOSYS, callers fall back to `clone`, as they do on older kernels.
const ENOSYS_CALLS: &[c_long] = &[libc::SYS_clone3];

/// The action that the seccomp filter takes for a system call number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SyscallAction {
    /// The system call is allowed, unless a rule from `deny_rules` matches its arguments.
    Allow,
    /// The system call fails with EPERM.
    Deny,
    /// The system call fails with ENOSYS, as if the kernel did not implement it.
    NotImplemented,
    /// The system call reports success, but is not executed.
    FakeSuccess,
    /// The system call is allowed if its first argument is 0, which refers to the calling process.
    /// Otherwise it fails with ENOSYS.
    AllowForSelf,
}

/// Returns the action for every system call number, as a sorted list of ranges. Each element is the
/// first number of a range and the action for that range. Unknown numbers fail with ENOSYS,
/// including the very high numbers of the x32 ABI on x86-64.
pub(super) fn actions_by_number(options: &FilterOptions) -> Vec<(u32, SyscallAction)> {
    use SyscallAction::{Allow, AllowForSelf, Deny, FakeSuccess, NotImplemented};

    let default_action = if options.is_compute_only { Deny } else { Allow };
    let mut actions = vec![default_action; MAX_KNOWN_SYSCALL as usize + 1];
    // If `applies` is true, changes the action of each call in `tables` to `new`, but only if the
    // call's current action is in `old`.
    let mut change = |applies: bool, tables: &[&[c_long]], old: &[SyscallAction], new| {
        for &number in tables.iter().filter(|_| applies).copied().flatten() {
            if let Some(action) = actions.get_mut(number as usize)
                && old.contains(action)
            {
                *action = new;
            }
        }
    };
    change(options.is_compute_only, &[COMPUTE_ONLY_CALLS, COMPUTE_ONLY_CALLS_ARCH], &[Deny], Allow);

    let mut deny = |applies: bool, tables: &[&[c_long]]| change(applies, tables, &[Allow], Deny);
    deny(true, &[ALWAYS_DENIED, ALWAYS_DENIED_ARCH]);
    deny(!options.may_change_modes, &[METADATA_CALLS, METADATA_CALLS_ARCH]);
    deny(!options.may_spawn, &[FORK_CALLS]);
    deny(!options.may_use_sockets, &[SOCKET_CALLS]);
    deny(options.is_isolated, &[SIDE_CHANNEL_CALLS, SIDE_CHANNEL_CALLS_ARCH]);
    deny(!options.may_stat_paths, &[STAT_BY_PATH_CALLS, &[libc::SYS_socketpair]]);

    // glibc calls `sched_getaffinity` with a thread ID when it looks up the stack of a thread. It
    // tolerates ENOSYS from that call, but fails on EPERM.
    change(options.is_isolated, &[&[libc::SYS_sched_getaffinity]], &[Allow, Deny], AllowForSelf);
    change(true, &[ENOSYS_CALLS], &[Allow, Deny], NotImplemented);
    change(
        options.fakes_mode_changes,
        &[METADATA_CALLS, METADATA_CALLS_ARCH],
        &[Deny],
        FakeSuccess,
    );
    change(!options.may_change_modes, &[OPEN_FILE_METADATA_CALLS], &[Allow], FakeSuccess);

    actions.push(NotImplemented);
    let mut ranges: Vec<(u32, SyscallAction)> = (0..).zip(actions).collect();
    ranges.dedup_by_key(|(_, action)| *action);
    ranges
}
