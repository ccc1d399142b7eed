//! Which system calls are refused.
//!
//! Some are refused whatever they are asked, others for some of their arguments. The tables name
//! what a program can do to others: to the machine, to other processes, to files that landlock does
//! not watch over. What a call can do to the program itself is its own business.

use std::collections::BTreeMap;

use libc::c_long;
use seccompiler::SeccompCmpArgLen::{Dword, Qword};
use seccompiler::SeccompCmpOp::{Eq, Ge, MaskedEq, Ne};
use seccompiler::{SeccompCmpArgLen, SeccompCmpOp, SeccompCondition, SeccompRule};

use super::seccomp::Caller;

/// The highest number that was looked at for these tables: `mseal`, of Linux 6.10. From 424 on,
/// numbers are the same on all architectures.
pub(super) const LAST_KNOWN: u32 = 462;

/// Refused to everybody, whatever the arguments.
const NEVER: &[c_long] = &[
    // A process that leaves its group or its session is not killed with it.
    libc::SYS_setsid,
    libc::SYS_setpgid,
    // Namespaces, in which it would be root and could reach what it otherwise cannot.
    libc::SYS_unshare,
    libc::SYS_setns,
    // File systems, and files other than by their path.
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
    // Watching what others do to files.
    libc::SYS_fanotify_init,
    libc::SYS_fanotify_mark,
    libc::SYS_inotify_init1,
    libc::SYS_inotify_add_watch,
    // Looking into other processes, and signals that carry a message or go to a descriptor.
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
    // Memory and messages that outlive a process, or that no limit counts.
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
    // Ways around a filter of calls, and large parts of the kernel.
    libc::SYS_io_uring_setup,
    libc::SYS_io_uring_enter,
    libc::SYS_io_uring_register,
    libc::SYS_bpf,
    libc::SYS_perf_event_open,
    libc::SYS_userfaultfd,
    // The machine itself.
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

/// The same, where the architecture has them.
#[cfg(target_arch = "x86_64")]
const NEVER_HERE: &[c_long] = &[
    libc::SYS_inotify_init,
    libc::SYS_iopl,
    libc::SYS_ioperm,
    libc::SYS_modify_ldt,
    libc::SYS_kexec_file_load,
];
#[cfg(not(target_arch = "x86_64"))]
const NEVER_HERE: &[c_long] = &[KEXEC_FILE_LOAD];
/// Its number in the kernel's generic table. `libc` lacks the name for musl on ARM.
#[cfg(not(target_arch = "x86_64"))]
const KEXEC_FILE_LOAD: c_long = 294;

/// Modes, owners, attributes and times of files by path. Landlock does not watch over them.
const MODES: &[c_long] = &[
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

/// Modes and times of open files. A program that copies a file sets them, and must not fail; so it
/// is told that it has, and nothing changes.
const OF_OPEN_FILES: &[c_long] = &[libc::SYS_fchmod, libc::SYS_utimensat];

/// Calls that tell a program of others, or are seen by them: locks on files that both may read,
/// which parts of a file are in memory, how busy the machine is, and which processes there are.
const TELLING: &[c_long] = &[
    libc::SYS_flock,
    libc::SYS_mincore,
    libc::SYS_fadvise64,
    libc::SYS_readahead,
    CACHESTAT,
    libc::SYS_sysinfo,
    libc::SYS_pidfd_open,
    // Pipes and sockets are numbered for all processes of a core together.
    libc::SYS_pipe2,
    // A server may have a pair of sockets. Others would see its name, and count the descriptors
    // that are on their way through it.
    libc::SYS_bind,
    libc::SYS_connect,
    libc::SYS_sendmsg,
    libc::SYS_sendmmsg,
    // Timers are counted for all processes of a user together.
    libc::SYS_timer_create,
    // The older way to set limits; the C library uses the newer one.
    libc::SYS_setrlimit,
    // What a filter cannot look into, and nobody here needs.
    libc::SYS_openat2,
    FUTEX_WAITV,
    FUTEX_WAKE,
    FUTEX_WAIT,
    FUTEX_REQUEUE,
];

/// The same, where the architecture has them.
#[cfg(target_arch = "x86_64")]
const TELLING_HERE: &[c_long] = &[libc::SYS_pipe];
#[cfg(not(target_arch = "x86_64"))]
const TELLING_HERE: &[c_long] = &[];

/// Looking at a file by its path also tells of those in the entries of other processes in `/proc`:
/// how many files they have open, and how many threads.
#[cfg(target_arch = "x86_64")]
const LOOKS: &[c_long] = &[libc::SYS_stat, libc::SYS_lstat];
#[cfg(not(target_arch = "x86_64"))]
const LOOKS: &[c_long] = &[];

/// All calls of a process that only computes and uses what it has open. None of them tells the time
/// or waits for one: with a second thread, or any way to notice that data has come before it is
/// read, a process could count how long it waits.
const COMPUTING: &[c_long] = &[
    libc::SYS_read,
    libc::SYS_write,
    libc::SYS_writev,
    // Memory.
    libc::SYS_brk,
    libc::SYS_madvise,
    libc::SYS_mmap,
    libc::SYS_mprotect,
    libc::SYS_mremap,
    libc::SYS_munmap,
    // Locks, which in a process of one thread are free, and signals to itself.
    libc::SYS_futex,
    libc::SYS_rt_sigaction,
    libc::SYS_rt_sigprocmask,
    libc::SYS_rt_sigreturn,
    libc::SYS_sigaltstack,
    libc::SYS_tgkill,
    // Only in place of `pause`, which ARM64 lacks.
    libc::SYS_ppoll,
    // What is the same at any time.
    libc::SYS_getcwd,
    libc::SYS_getpid,
    libc::SYS_gettid,
    libc::SYS_sched_getaffinity,
    libc::SYS_getrandom,
    libc::SYS_exit,
    libc::SYS_exit_group,
];

/// The same, where the architecture has them. One that waits for ever is found by its watcher.
#[cfg(target_arch = "x86_64")]
const COMPUTING_HERE: &[c_long] = &[libc::SYS_pause];
#[cfg(not(target_arch = "x86_64"))]
const COMPUTING_HERE: &[c_long] = &[];

/// Not in every architecture's list of names.
const CACHESTAT: c_long = 451;
const FUTEX_WAITV: c_long = 449;
const FUTEX_WAKE: c_long = 454;
const FUTEX_WAIT: c_long = 455;
const FUTEX_REQUEUE: c_long = 456;

/// Not in every architecture's list of names.
const FCHMODAT2: c_long = 452;

#[cfg(target_arch = "x86_64")]
const MODES_HERE: &[c_long] = &[
    libc::SYS_chmod,
    libc::SYS_chown,
    libc::SYS_lchown,
    libc::SYS_utime,
    libc::SYS_utimes,
    libc::SYS_futimesat,
];
#[cfg(not(target_arch = "x86_64"))]
const MODES_HERE: &[c_long] = &[];

/// New processes, but for `clone`, which also makes threads.
#[cfg(target_arch = "x86_64")]
const FORKS: &[c_long] = &[libc::SYS_fork, libc::SYS_vfork];
#[cfg(not(target_arch = "x86_64"))]
const FORKS: &[c_long] = &[];

/// Sockets other than connected pairs.
const SOCKETS: &[c_long] = &[libc::SYS_socket];

/// Namespaces that `clone` can make.
const NAMESPACES: [i32; 7] = [
    libc::CLONE_NEWNS,
    libc::CLONE_NEWCGROUP,
    libc::CLONE_NEWUTS,
    libc::CLONE_NEWIPC,
    libc::CLONE_NEWUSER,
    libc::CLONE_NEWPID,
    libc::CLONE_NEWNET,
];

/// Kinds of sockets that a pair may not have: datagrams can be sent to any address.
const DATAGRAMS: [i32; 2] = [libc::SOCK_DGRAM, libc::SOCK_RAW];

/// Requests to a terminal that type into it, or make it ours.
#[allow(clippy::unnecessary_cast, reason = "with musl, libc has them as another type")]
const TERMINAL: [u64; 3] = [libc::TIOCSTI as u64, libc::TIOCLINUX as u64, libc::TIOCSCTTY as u64];

/// Kinds of requests that read and change what a file system knows of a file, by the letter that
/// the kernel gives them.
const FILE_REQUESTS: [u8; 3] = *b"fvX";

/// Limits on what is counted for all processes of a user together.
#[allow(clippy::unnecessary_cast, reason = "with musl, libc has them as another type")]
const SHARED_LIMITS: [u64; 4] = [
    libc::RLIMIT_NPROC as u64,
    libc::RLIMIT_SIGPENDING as u64,
    libc::RLIMIT_MSGQUEUE as u64,
    libc::RLIMIT_MEMLOCK as u64,
];

/// The first signal of which several can wait for the same thread.
const FIRST_QUEUED: u64 = 32;

/// `setpriority` for one process.
const PRIO_PROCESS: u64 = 0;

/// Calls that are answered with ENOSYS. The arguments of `clone3` are in memory, which a filter
/// cannot read. Its callers fall back to `clone`, as on a kernel that does not have it.
const ABSENT: &[c_long] = &[libc::SYS_clone3];

/// What is done with a call, whatever its arguments.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Treatment {
    /// It is made, unless its arguments are refused.
    Made,
    /// It is answered with EPERM.
    Refused,
    /// It is answered with ENOSYS.
    Absent,
    /// It is answered as if it had been made, and is not.
    Ignored,
    /// It is made where its first argument is 0, which stands for the caller, and absent otherwise.
    Own,
}

/// Returns the fate of each call of `caller`, whatever its arguments: that of the first number, and
/// each number from which on the fate is another. Unknown numbers are absent, among them those of
/// x86-64's x32 calls, which are very high.
pub(super) fn treatments(caller: &Caller) -> Vec<(u32, Treatment)> {
    let fate = |number: u32| {
        let is_in = |tables: &[&[c_long]]| {
            tables.iter().any(|table| table.contains(&c_long::from(number.cast_signed())))
        };
        let refused = is_in(&[NEVER, NEVER_HERE])
            || (!caller.modes && is_in(&[MODES, MODES_HERE]))
            || (!caller.processes && is_in(&[FORKS]))
            || (!caller.sockets && is_in(&[SOCKETS]))
            || (caller.alone && is_in(&[TELLING, TELLING_HERE]))
            || (!caller.looks && is_in(&[LOOKS, &[libc::SYS_socketpair]]))
            || (caller.only_computes && !is_in(&[COMPUTING, COMPUTING_HERE]));
        match refused {
            // Where glibc asks how a thread's stack lies, it asks for this, too, by the thread's
            // number. It does without if there is no such call, and fails if that is refused.
            _ if caller.alone && is_in(&[&[libc::SYS_sched_getaffinity]]) => Treatment::Own,
            _ if number > LAST_KNOWN || is_in(&[ABSENT]) => Treatment::Absent,
            true if caller.believes_modes && is_in(&[MODES, MODES_HERE]) => Treatment::Ignored,
            true => Treatment::Refused,
            false if !caller.modes && is_in(&[OF_OPEN_FILES]) => Treatment::Ignored,
            false => Treatment::Made,
        }
    };
    let mut treatments = vec![(0, fate(0))];
    for number in 1..=LAST_KNOWN + 1 {
        if treatments.last().is_some_and(|(_, last)| *last != fate(number)) {
            treatments.push((number, fate(number)));
        }
    }
    treatments
}

/// Calls that are refused for some of their arguments: when one of the rules holds for them.
pub(super) type Conditions = BTreeMap<i64, Vec<SeccompRule>>;

/// Those of `caller`.
pub(super) fn conditions(caller: &Caller) -> Conditions {
    let mut calls = for_others(caller);
    calls.extend(processes(caller));
    calls.extend(sockets(caller));
    if caller.alone {
        calls.extend(telling());
    }
    if !caller.looks {
        // Of an open file, without a path, anything may be asked.
        let by_path = |flags: u8| vec![all([masked(flags, libc::AT_EMPTY_PATH, 0)])];
        calls.extend([(libc::SYS_newfstatat, by_path(3)), (libc::SYS_statx, by_path(2))]);
    }
    if !caller.modes && !caller.believes_modes {
        // Without a path it is about an open file, and ignored.
        calls.insert(libc::SYS_utimensat, vec![all([Argument(1, Qword, Ne, 0)])]);
    }
    if caller.only_computes {
        calls.retain(|call, _| COMPUTING.contains(call));
        let operation = WHICH_FUTEX & !libc::FUTEX_PRIVATE_FLAG;
        let until = |wait| all([masked(1, operation, wait), Argument(3, Qword, Ne, 0)]);
        calls.entry(libc::SYS_futex).or_default().extend(WAITS.map(until));
        let (with_files, with_time) = (is_not(1, 0), Argument(2, Qword, Ne, 0));
        calls.insert(libc::SYS_ppoll, vec![all([with_files]), all([with_time])]);
        // The rest depends on how much memory others use.
        let advice = [libc::MADV_DONTNEED as u64, MADV_GUARD_INSTALL];
        calls.insert(libc::SYS_madvise, vec![all(advice.map(|it| is_not(2, it)))]);
    }
    calls
}

/// The calls that a fork server may make, and its fork `caller` may not.
pub(super) fn of_fork(caller: &Caller) -> Conditions {
    let mut calls = processes(caller);
    // Without a rule, a call is always refused.
    calls.extend(FORKS.iter().map(|call| (*call, Vec::new())));
    calls.insert(libc::SYS_prlimit64, vec![all([is_not(0, 0)])]);
    calls
}

/// The calls that start a child or signal a process. Threads and siblings can still be started.
pub(super) fn of_children() -> Conditions {
    let child = all([masked(0, libc::CLONE_THREAD | libc::CLONE_PARENT, 0)]);
    let always = FORKS.iter().chain(&[libc::SYS_kill]).map(|call| (*call, Vec::new()));
    always.chain([(libc::SYS_clone, vec![child])]).collect()
}

/// Those that a process may make for itself only.
fn for_others(caller: &Caller) -> Conditions {
    let of_other = || vec![all([is_not(0, 0)])];
    let (own, pdeathsig, dumpable) =
        (caller.own, libc::PR_SET_PDEATHSIG as u64, libc::PR_SET_DUMPABLE as u64);
    let limits = [vec![all([is_not(0, 0), is_not(0, own.into())])], shared_limits(caller)];
    Conditions::from([
        (libc::SYS_prlimit64, limits.concat()),
        (libc::SYS_sched_setaffinity, of_other()),
        (libc::SYS_sched_setscheduler, of_other()),
        (libc::SYS_sched_setparam, of_other()),
        (libc::SYS_sched_setattr, of_other()),
        (libc::SYS_setpriority, vec![all([is_not(0, PRIO_PROCESS)]), all([is_not(1, 0)])]),
        (libc::SYS_ioctl, ioctls(caller)),
        // It ends with whoever started it, and its memory stays unreadable.
        (
            libc::SYS_prctl,
            vec![
                all([is(0, pdeathsig), is_not(1, libc::SIGKILL as u64)]),
                all([is(0, dumpable), is_not(1, 0)]),
            ],
        ),
    ])
}

/// Requests to a terminal; and to a file, whose owner can leave something there for others to read.
fn ioctls(caller: &Caller) -> Vec<SeccompRule> {
    let terminal = TERMINAL.map(|request| all([is(1, request)]));
    let file = FILE_REQUESTS.map(|kind| all([masked(1, 0xff00, i32::from(kind) << 8)]));
    [&terminal[..], if caller.alone { &file } else { &[] }].concat()
}

/// Setting a limit on what is counted for all processes of a user together. Whoever lowers it until
/// it is reached learns how much the others have.
fn shared_limits(caller: &Caller) -> Vec<SeccompRule> {
    let set = |limit| all([is(1, limit), Argument(2, Qword, Ne, 0)]);
    if caller.alone { SHARED_LIMITS.map(set).into() } else { Vec::new() }
}

/// Locks on files, and questions about other processes: as [`TELLING`], for some arguments.
fn telling() -> Conditions {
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
    let of_other = || vec![all([is_not(0, 0)])];
    // The clock of a whole process, by its number; those of single threads are only told to their
    // own.
    let of_process = Argument(0, Dword, MaskedEq(0x8000_0004), 0x8000_0000);
    let only_a_path = |flags: u8| vec![all([masked(flags, libc::O_PATH, libc::O_PATH)])];
    Conditions::from([
        #[cfg(target_arch = "x86_64")]
        (libc::SYS_open, only_a_path(1)),
        (libc::SYS_openat, only_a_path(2)),
        // Java 17 makes one pair without flags before it opens a file's channel. Python's `asyncio`
        // sets a flag, and is better refused than left to wait for a clock that stands still.
        (
            libc::SYS_socketpair,
            vec![
                all([is_not(0, libc::AF_UNIX as u64)]),
                all([is_not(1, libc::SOCK_STREAM as u64)]),
            ],
        ),
        (libc::SYS_fcntl, locks.map(|lock| all([is(1, lock as u64)])).into()),
        (libc::SYS_clock_gettime, vec![all([of_process])]),
        (libc::SYS_getpriority, vec![all([is_not(1, 0)])]),
        (libc::SYS_ioprio_get, vec![all([is_not(1, 0)])]),
        (libc::SYS_sched_getscheduler, of_other()),
        (libc::SYS_sched_getparam, of_other()),
        (libc::SYS_sched_getattr, of_other()),
        (libc::SYS_getpgid, of_other()),
        (libc::SYS_getsid, of_other()),
        (libc::SYS_futex, SHARED_WAKES.map(|wake| all([masked(1, WHICH_FUTEX, wake)])).into()),
        // Shared memory has a number, too. Pages of a file do not, and Java reads its own so.
        // There are only so many huge pages, and others go when memory is short.
        (
            libc::SYS_mmap,
            [SHARED_MEMORY, libc::MAP_HUGETLB, MAP_DROPPABLE]
                .map(|flags| all([masked(3, flags, flags)]))
                .into(),
        ),
    ])
}

/// Not in every list of names.
const MAP_DROPPABLE: i32 = 8;
const MADV_GUARD_INSTALL: u64 = 102;

/// What a file remembers for its next reader; not in every list of names.
const F_SET_RW_HINT: i32 = 1036;
const F_SET_FILE_RW_HINT: i32 = 1038;

/// Flags of memory that is shared, but not that of a file.
const SHARED_MEMORY: i32 = libc::MAP_SHARED | libc::MAP_ANONYMOUS;

/// Mask for the operation of a futex call, and for whether the futex is one of this process only.
const WHICH_FUTEX: i32 = !libc::FUTEX_CLOCK_REALTIME;

/// Operations that wake threads which wait at a word of a file, maybe in another process. (Waiting
/// must be allowed: a thread that waits for the end of another one needs it.)
const SHARED_WAKES: [i32; 5] = [
    libc::FUTEX_WAKE,
    libc::FUTEX_REQUEUE,
    libc::FUTEX_CMP_REQUEUE,
    libc::FUTEX_WAKE_OP,
    libc::FUTEX_WAKE_BITSET,
];

/// Operations that wait, until a certain time if one is given.
const WAITS: [i32; 5] = [
    libc::FUTEX_WAIT,
    libc::FUTEX_WAIT_BITSET,
    libc::FUTEX_LOCK_PI,
    FUTEX_LOCK_PI2,
    libc::FUTEX_WAIT_REQUEUE_PI,
];

/// Not in every list of names.
const FUTEX_LOCK_PI2: i32 = 13;

/// New processes, and signals.
fn processes(caller: &Caller) -> Conditions {
    let Caller { own, parent, .. } = *caller;
    if caller.processes {
        let new = NAMESPACES.map(|flag| all([masked(0, flag, flag)]));
        let to_parent = all([is(0, parent.into())]);
        // To a whole group, or to everybody. As a process id the argument is signed.
        let to_many = [all([is(0, 0)]), all([Argument(0, Dword, Ge, 1 << 31)])];
        return Conditions::from([
            (libc::SYS_clone, new.into()),
            (libc::SYS_kill, [to_many.into(), vec![to_parent.clone()]].concat()),
            (libc::SYS_tgkill, vec![to_parent]),
        ]);
    }
    // Real-time signals queue up, and are counted for all processes of a user together.
    let to_others = |signal| {
        let queued = caller.alone.then(|| all([Argument(signal, Dword, Ge, FIRST_QUEUED)]));
        [vec![all([is_not(0, own.into())])], queued.into_iter().collect()].concat()
    };
    Conditions::from([
        (libc::SYS_clone, vec![all([masked(0, libc::CLONE_THREAD, 0)])]),
        (libc::SYS_kill, to_others(1)),
        (libc::SYS_tgkill, to_others(2)),
    ])
}

/// Sockets other than local ones, and those of the internet; without a permission, all but
/// connected pairs.
fn sockets(caller: &Caller) -> Conditions {
    let not_local = || all([is_not(0, libc::AF_UNIX as u64)]);
    if caller.sockets && caller.network {
        // Routes, and what else could be changed there, are nobody's business.
        let [unix, v4, v6] = [libc::AF_UNIX, libc::AF_INET, libc::AF_INET6];
        let foreign = all([unix, v4, v6].map(|family| is_not(0, family as u64)));
        return Conditions::from([
            (libc::SYS_socket, vec![foreign]),
            (libc::SYS_socketpair, vec![not_local()]),
        ]);
    }
    if caller.sockets {
        return Conditions::from([
            (libc::SYS_socket, vec![not_local()]),
            (libc::SYS_socketpair, vec![not_local()]),
        ]);
    }
    // The rest of the type are flags.
    let datagrams = DATAGRAMS.map(|kind| all([Argument(1, Dword, MaskedEq(0xf), kind as u64)]));
    Conditions::from([(libc::SYS_socketpair, [vec![not_local()], datagrams.into()].concat())])
}

/// A condition on an argument, counted from 0.
struct Argument(u8, SeccompCmpArgLen, SeccompCmpOp, u64);

fn is(index: u8, value: u64) -> Argument {
    Argument(index, Dword, Eq, value)
}

fn is_not(index: u8, value: u64) -> Argument {
    Argument(index, Dword, Ne, value)
}

/// Of the bits of `mask`, exactly those of `value` are set.
fn masked(index: u8, mask: i32, value: i32) -> Argument {
    Argument(index, Dword, MaskedEq(u64::from(mask.cast_unsigned())), value.cast_unsigned().into())
}

/// All conditions hold.
fn all<const N: usize>(conditions: [Argument; N]) -> SeccompRule {
    let conditions = conditions.map(|Argument(index, length, operator, value)| {
        SeccompCondition::new(index, length, operator, value).expect("there are six arguments")
    });
    SeccompRule::new(conditions.into()).expect("there is a condition")
}
