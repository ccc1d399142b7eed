//! Lists the system calls that the sandbox denies.
//!
//! Some calls are always denied, and others are denied only for certain arguments. The tables cover
//! calls that affect the machine, other processes, or files that landlock does not protect. Calls
//! that affect only the calling program are normally allowed.

use std::collections::BTreeMap;

use libc::c_long;
use seccompiler::SeccompCmpArgLen::{Dword, Qword};
use seccompiler::SeccompCmpOp::{Eq, Ge, MaskedEq, Ne};
use seccompiler::{SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompRule};

use super::seccomp::FilterOptions;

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
const COMPUTE_ONLY_CALLS: &[c_long] = &[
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
const FORK_CALLS: &[c_long] = &[libc::SYS_fork, libc::SYS_vfork];
#[cfg(not(target_arch = "x86_64"))]
const FORK_CALLS: &[c_long] = &[];

/// System calls that create sockets, except for connected socket pairs.
const SOCKET_CALLS: &[c_long] = &[libc::SYS_socket];

/// The `clone` flags that create a new namespace.
const NAMESPACE_FLAGS: [i32; 7] = [
    libc::CLONE_NEWNS,
    libc::CLONE_NEWCGROUP,
    libc::CLONE_NEWUTS,
    libc::CLONE_NEWIPC,
    libc::CLONE_NEWUSER,
    libc::CLONE_NEWPID,
    libc::CLONE_NEWNET,
];

/// Socket types that a process without the socket permission may not use for socket pairs. A
/// datagram socket could send to any address.
const DATAGRAM_SOCKET_TYPES: [i32; 2] = [libc::SOCK_DGRAM, libc::SOCK_RAW];

/// The `ioctl` requests that inject input into a terminal or take control of a terminal.
#[allow(clippy::unnecessary_cast, reason = "with musl, libc has them as another type")]
const TERMINAL_IOCTLS: [u64; 3] =
    [libc::TIOCSTI as u64, libc::TIOCLINUX as u64, libc::TIOCSCTTY as u64];

/// Type letters of the `ioctl` requests that read or change the file system's attributes of a file.
const FILE_IOCTL_TYPES: [u8; 3] = *b"fvX";

/// Limits on the resources that the kernel counts per user instead of per process.
#[allow(clippy::unnecessary_cast, reason = "with musl, libc has them as another type")]
const PER_USER_LIMITS: [u64; 4] = [
    libc::RLIMIT_NPROC as u64,
    libc::RLIMIT_SIGPENDING as u64,
    libc::RLIMIT_MSGQUEUE as u64,
    libc::RLIMIT_MEMLOCK as u64,
];

/// Number of the first real-time signal. Unlike other signals, real-time signals are queued.
const FIRST_REALTIME_SIGNAL: u64 = 32;

/// The first argument of `setpriority` that selects a single process.
const PRIO_PROCESS: u64 = 0;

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

/// Maps a system call number to rules about its arguments. The call is denied if any of its rules
/// matches.
pub(super) type DenyRules = BTreeMap<i64, Vec<SeccompRule>>;

/// Returns the rules that deny system calls based on their arguments, for a process with the given
/// `options`.
pub(super) fn deny_rules(options: &FilterOptions) -> DenyRules {
    let mut calls = self_only_rules(options);
    calls.extend(process_rules(options));
    calls.extend(socket_rules(options));
    if options.is_isolated {
        calls.extend(side_channel_rules());
    }
    if !options.may_stat_paths {
        // Allow `stat` only with the flag `AT_EMPTY_PATH`, which callers set to query an open file
        // descriptor. A filter cannot read the path itself.
        let by_path = |flags: u8| vec![match_all([arg_masked_eq(flags, libc::AT_EMPTY_PATH, 0)])];
        calls.extend([(libc::SYS_newfstatat, by_path(3)), (libc::SYS_statx, by_path(2))]);
    }
    if !options.may_change_modes && !options.fakes_mode_changes {
        // Deny `utimensat` only if it has a path. Without a path, the call refers to an open file,
        // and `actions_by_number` makes the call report success without any effect.
        calls.insert(libc::SYS_utimensat, vec![match_all([ArgCondition(1, Qword, Ne, 0)])]);
    }
    if options.is_compute_only {
        calls.retain(|call, _| COMPUTE_ONLY_CALLS.contains(call));
        let operation = FUTEX_OPERATION_MASK & !libc::FUTEX_PRIVATE_FLAG;
        let with_timeout =
            |wait| match_all([arg_masked_eq(1, operation, wait), ArgCondition(3, Qword, Ne, 0)]);
        calls.entry(libc::SYS_futex).or_default().extend(FUTEX_WAIT_OPERATIONS.map(with_timeout));
        let (with_files, with_time) = (arg_ne(1, 0), ArgCondition(2, Qword, Ne, 0));
        calls.insert(libc::SYS_ppoll, vec![match_all([with_files]), match_all([with_time])]);
        // Deny all other `madvise` operations, because their results depend on the memory usage of
        // other processes.
        let advice = [libc::MADV_DONTNEED as u64, MADV_GUARD_INSTALL];
        calls.insert(libc::SYS_madvise, vec![match_all(advice.map(|value| arg_ne(2, value)))]);
    }
    calls
}

/// Returns the rules for a process that a fork server has forked. The rules deny the system calls
/// that only the fork server itself may make.
pub(super) fn fork_deny_rules(options: &FilterOptions) -> DenyRules {
    let mut calls = process_rules(options);
    // An empty list of rules denies the system call unconditionally.
    calls.extend(FORK_CALLS.iter().map(|call| (*call, Vec::new())));
    calls.insert(libc::SYS_prlimit64, vec![match_all([arg_ne(0, 0)])]);
    calls
}

/// Returns the rules that deny starting a child process and calling `kill`. Threads and sibling
/// processes can still be started.
pub(super) fn child_process_deny_rules() -> DenyRules {
    let child = match_all([arg_masked_eq(0, libc::CLONE_THREAD | libc::CLONE_PARENT, 0)]);
    let always_denied = FORK_CALLS.iter().chain(&[libc::SYS_kill]).map(|call| (*call, Vec::new()));
    always_denied.chain([(libc::SYS_clone, vec![child])]).collect()
}

/// Returns the rules for system calls that a process may apply only to itself.
fn self_only_rules(options: &FilterOptions) -> DenyRules {
    let other_process = || vec![match_all([arg_ne(0, 0)])];
    let (pid, pdeathsig, dumpable) =
        (options.pid, libc::PR_SET_PDEATHSIG as u64, libc::PR_SET_DUMPABLE as u64);
    let limits =
        [vec![match_all([arg_ne(0, 0), arg_ne(0, pid.into())])], per_user_limit_rules(options)];
    DenyRules::from([
        (libc::SYS_prlimit64, limits.concat()),
        (libc::SYS_sched_setaffinity, other_process()),
        (libc::SYS_sched_setscheduler, other_process()),
        (libc::SYS_sched_setparam, other_process()),
        (libc::SYS_sched_setattr, other_process()),
        (
            libc::SYS_setpriority,
            vec![match_all([arg_ne(0, PRIO_PROCESS)]), match_all([arg_ne(1, 0)])],
        ),
        (libc::SYS_ioctl, ioctl_rules(options)),
        // The process must keep SIGKILL as its parent-death signal. It also must not become
        // dumpable, because other processes could then read its memory.
        (
            libc::SYS_prctl,
            vec![
                match_all([arg_eq(0, pdeathsig), arg_ne(1, libc::SIGKILL as u64)]),
                match_all([arg_eq(0, dumpable), arg_ne(1, 0)]),
            ],
        ),
    ])
}

/// Returns the rules that deny the `ioctl` requests for controlling a terminal. If
/// `options.is_isolated` is set, the rules also deny requests for file attributes. A file's owner
/// could use these attributes to pass data to other processes.
fn ioctl_rules(options: &FilterOptions) -> Vec<SeccompRule> {
    let terminal = TERMINAL_IOCTLS.map(|request| match_all([arg_eq(1, request)]));
    let file =
        FILE_IOCTL_TYPES.map(|kind| match_all([arg_masked_eq(1, 0xff00, i32::from(kind) << 8)]));
    [&terminal[..], if options.is_isolated { &file } else { &[] }].concat()
}

/// Returns the rules that prevent an isolated process from setting a per-user resource limit. By
/// lowering such a limit until it is reached, a process could learn how much the user's other
/// processes use.
fn per_user_limit_rules(options: &FilterOptions) -> Vec<SeccompRule> {
    let sets_limit = |limit| match_all([arg_eq(1, limit), ArgCondition(2, Qword, Ne, 0)]);
    if options.is_isolated { PER_USER_LIMITS.map(sets_limit).into() } else { Vec::new() }
}

/// Returns the rules that deny file locks and queries about other processes. Unlike the calls in
/// [`SIDE_CHANNEL_CALLS`], these calls leak information only with certain arguments.
fn side_channel_rules() -> DenyRules {
    let locks = [
        libc::F_SETLK,
        libc::F_SETLKW,
        libc::F_OFD_SETLK,
        libc::F_OFD_SETLKW,
        libc::F_SETLEASE,
        libc::F_NOTIFY,
        F_SET_RW_HINT,
        F_SET_FILE_RW_HINT,
    ];
    let other_process = || vec![match_all([arg_ne(0, 0)])];
    // Match the CPU clock of a process that is selected by its ID. Thread clocks need no rule,
    // because the kernel lets only their own process read them.
    let process_clock = ArgCondition(0, Dword, MaskedEq(0x8000_0004), 0x8000_0000);
    let with_o_path =
        |flags: u8| vec![match_all([arg_masked_eq(flags, libc::O_PATH, libc::O_PATH)])];
    DenyRules::from([
        #[cfg(target_arch = "x86_64")]
        (libc::SYS_open, with_o_path(1)),
        (libc::SYS_openat, with_o_path(2)),
        // Allow Unix stream socket pairs without flags, because Java 17 creates such a pair before
        // it opens a file channel. Deny all other socket pairs. Python's `asyncio` sets a flag, so
        // it fails here. This is intended, because `asyncio` would otherwise wait for a clock that
        // does not advance.
        (
            libc::SYS_socketpair,
            vec![
                match_all([arg_ne(0, libc::AF_UNIX as u64)]),
                match_all([arg_ne(1, libc::SOCK_STREAM as u64)]),
            ],
        ),
        (libc::SYS_fcntl, locks.map(|lock| match_all([arg_eq(1, lock as u64)])).into()),
        (libc::SYS_clock_gettime, vec![match_all([process_clock])]),
        (libc::SYS_getpriority, vec![match_all([arg_ne(1, 0)])]),
        (libc::SYS_ioprio_get, vec![match_all([arg_ne(1, 0)])]),
        (libc::SYS_sched_getscheduler, other_process()),
        (libc::SYS_sched_getparam, other_process()),
        (libc::SYS_sched_getattr, other_process()),
        (libc::SYS_getpgid, other_process()),
        (libc::SYS_getsid, other_process()),
        (
            libc::SYS_futex,
            FUTEX_WAKE_OPERATIONS
                .map(|wake| match_all([arg_masked_eq(1, FUTEX_OPERATION_MASK, wake)]))
                .into(),
        ),
        // Deny anonymous shared memory, because it gets an inode number from a shared counter.
        // Shared file mappings get no new number, and Java needs them. Also deny huge pages and
        // droppable pages, because both reveal the memory usage of other processes.
        (
            libc::SYS_mmap,
            [SHARED_ANONYMOUS_FLAGS, libc::MAP_HUGETLB, MAP_DROPPABLE]
                .map(|flags| match_all([arg_masked_eq(3, flags, flags)]))
                .into(),
        ),
    ])
}

/// Flags for `mmap` and `madvise` that the `libc` crate does not define for every target.
const MAP_DROPPABLE: i32 = 8;
const MADV_GUARD_INSTALL: u64 = 102;

/// The `fcntl` commands that store a hint on a file, which a later reader can retrieve. The `libc`
/// crate does not define them for every target.
const F_SET_RW_HINT: i32 = 1036;
const F_SET_FILE_RW_HINT: i32 = 1038;

/// The `mmap` flags for shared memory that is not backed by a file.
const SHARED_ANONYMOUS_FLAGS: i32 = libc::MAP_SHARED | libc::MAP_ANONYMOUS;

/// Bit mask that selects the operation and the `FUTEX_PRIVATE_FLAG` of a futex call.
const FUTEX_OPERATION_MASK: i32 = !libc::FUTEX_CLOCK_REALTIME;

/// Futex operations that can wake threads of another process through a shared file mapping. The
/// operations that wait must stay allowed, because joining a thread needs them.
const FUTEX_WAKE_OPERATIONS: [i32; 5] = [
    libc::FUTEX_WAKE,
    libc::FUTEX_REQUEUE,
    libc::FUTEX_CMP_REQUEUE,
    libc::FUTEX_WAKE_OP,
    libc::FUTEX_WAKE_BITSET,
];

/// Futex operations that block, with an optional timeout.
const FUTEX_WAIT_OPERATIONS: [i32; 5] = [
    libc::FUTEX_WAIT,
    libc::FUTEX_WAIT_BITSET,
    libc::FUTEX_LOCK_PI,
    FUTEX_LOCK_PI2,
    libc::FUTEX_WAIT_REQUEUE_PI,
];

/// A futex operation that the `libc` crate does not define for every target.
const FUTEX_LOCK_PI2: i32 = 13;

/// Returns the rules that restrict creating processes and sending signals.
fn process_rules(options: &FilterOptions) -> DenyRules {
    let FilterOptions { pid, parent_pid, .. } = *options;
    if options.may_spawn {
        let new_namespace = NAMESPACE_FLAGS.map(|flag| match_all([arg_masked_eq(0, flag, flag)]));
        let to_parent = match_all([arg_eq(0, parent_pid.into())]);
        // Deny signals to a process group or to all processes, which `kill` selects with a process
        // ID of 0 or less. The filter compares unsigned values, so a negative ID is at least
        // `1 << 31`.
        let to_many = [match_all([arg_eq(0, 0)]), match_all([ArgCondition(0, Dword, Ge, 1 << 31)])];
        return DenyRules::from([
            (libc::SYS_clone, new_namespace.into()),
            (libc::SYS_kill, [to_many.into(), vec![to_parent.clone()]].concat()),
            (libc::SYS_tgkill, vec![to_parent]),
        ]);
    }
    // Deny real-time signals to an isolated process, because they are queued and the kernel counts
    // queued signals per user.
    let to_others = |signal| {
        let queued = options
            .is_isolated
            .then(|| match_all([ArgCondition(signal, Dword, Ge, FIRST_REALTIME_SIGNAL)]));
        [vec![match_all([arg_ne(0, pid.into())])], queued.into_iter().collect()].concat()
    };
    DenyRules::from([
        (libc::SYS_clone, vec![match_all([arg_masked_eq(0, libc::CLONE_THREAD, 0)])]),
        (libc::SYS_kill, to_others(1)),
        (libc::SYS_tgkill, to_others(2)),
    ])
}

/// Returns the rules that restrict sockets. Unix sockets need the socket permission, and internet
/// sockets also need the network permission. Without these permissions, only connected socket pairs
/// are allowed.
fn socket_rules(options: &FilterOptions) -> DenyRules {
    let not_local = || match_all([arg_ne(0, libc::AF_UNIX as u64)]);
    if options.may_use_sockets && options.may_use_network {
        // Deny all other address families, so that the program cannot change routes or other
        // network settings.
        let [unix, v4, v6] = [libc::AF_UNIX, libc::AF_INET, libc::AF_INET6];
        let other_family = match_all([unix, v4, v6].map(|family| arg_ne(0, family as u64)));
        return DenyRules::from([
            (libc::SYS_socket, vec![other_family]),
            (libc::SYS_socketpair, vec![not_local()]),
        ]);
    }
    if options.may_use_sockets {
        return DenyRules::from([
            (libc::SYS_socket, vec![not_local()]),
            (libc::SYS_socketpair, vec![not_local()]),
        ]);
    }
    // Compare only the lowest four bits of the socket type, because the other bits are flags.
    let datagrams = DATAGRAM_SOCKET_TYPES
        .map(|kind| match_all([ArgCondition(1, Dword, MaskedEq(0xf), kind as u64)]));
    DenyRules::from([(libc::SYS_socketpair, [vec![not_local()], datagrams.into()].concat())])
}

/// A condition on one argument of a system call. The first field is the argument's index, starting
/// at 0.
struct ArgCondition(u8, SeccompCmpArgLen, SeccompCmpOp, u64);

fn arg_eq(index: u8, value: u64) -> ArgCondition {
    ArgCondition(index, Dword, Eq, value)
}

fn arg_ne(index: u8, value: u64) -> ArgCondition {
    ArgCondition(index, Dword, Ne, value)
}

/// Returns the condition `argument & mask == value` for the system call argument at `index`.
fn arg_masked_eq(index: u8, mask: i32, value: i32) -> ArgCondition {
    ArgCondition(
        index,
        Dword,
        MaskedEq(u64::from(mask.cast_unsigned())),
        value.cast_unsigned().into(),
    )
}

/// Returns a seccomp rule that matches if all `conditions` are true.
fn match_all<const N: usize>(conditions: [ArgCondition; N]) -> SeccompRule {
    let conditions = conditions.map(|ArgCondition(index, length, operator, value)| {
        SeccompCondition::new(index, length, operator, value).expect("there are six arguments")
    });
    SeccompRule::new(conditions.into()).expect("there is a condition")
}
