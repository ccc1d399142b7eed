//! Builds the rules that deny system calls only for certain arguments. The module `syscalls` lists
//! the calls that are denied by their number.

use std::collections::BTreeMap;

use seccompiler::SeccompCmpArgLen::{Dword, Qword};
use seccompiler::SeccompCmpOp::{Eq, Ge, MaskedEq, Ne};
use seccompiler::{SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompRule};

use super::filter_options::FilterOptions;
use super::syscalls::{COMPUTE_ONLY_CALLS, FORK_CALLS};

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
        let with_files = arg_ne(1, 0);
        let with_time = ArgCondition(2, Qword, Ne, 0);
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
/// `syscalls::SIDE_CHANNEL_CALLS`, these calls leak information only with certain arguments.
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
