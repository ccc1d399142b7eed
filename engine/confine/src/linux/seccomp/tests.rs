//! The filters, evaluated as the kernel would.

use super::*;

const ALLOW: u32 = libc::SECCOMP_RET_ALLOW;
const ABSENT: u32 = libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32;
const IGNORE: u32 = libc::SECCOMP_RET_ERRNO;
const REFUSE: u32 = libc::SECCOMP_RET_ERRNO | libc::EPERM as u32;

const OWN: u32 = 4711;
const PARENT: u32 = 1234;

fn caller() -> Caller {
    Caller::narrow(Pid::from_raw(OWN.cast_signed()).unwrap(), PARENT)
}

/// The architecture that the filters are for, as the kernel names it.
fn own_architecture() -> u32 {
    filters(&caller()).unwrap()[1][1].k
}

/// Returns the data that the kernel shows to a filter.
fn shown(call: i64, architecture: u32, arguments: &[u64]) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend((call as u32).to_ne_bytes());
    bytes.extend(architecture.to_ne_bytes());
    bytes.extend([0; 8]);
    (0..6).for_each(|i| bytes.extend(arguments.get(i).copied().unwrap_or(0).to_ne_bytes()));
    bytes
}

/// Returns the answer of one filter.
fn run(filter: &BpfProgram, data: &[u8]) -> u32 {
    let (mut at, mut accumulator) = (0, 0_u32);
    loop {
        let sock_filter { code, jt, jf, k } = filter[at];
        let jump = |holds: bool| usize::from(if holds { jt } else { jf });
        at += 1;
        match u32::from(code) {
            0x20 => {
                let word = &data[k as usize..][..4];
                accumulator = u32::from_ne_bytes(word.try_into().unwrap());
            }
            0x54 => accumulator &= k,
            0x05 => at += k as usize,
            0x15 => at += jump(accumulator == k),
            0x25 => at += jump(accumulator > k),
            0x35 => at += jump(accumulator >= k),
            0x06 => return k,
            other => panic!("an instruction {other:#x}"),
        }
    }
}

/// Returns the answer of all filters together: the strictest, and of several such, that of the
/// filter that was installed last. Actions are ordered as signed numbers, the strictest first.
fn answer_on(architecture: u32, caller: &Caller, call: i64, arguments: &[u64]) -> u32 {
    let data = shown(call, architecture, arguments);
    let answers = filters(caller).unwrap();
    let action = |answer: &u32| (answer & 0xffff_0000).cast_signed();
    answers.iter().rev().map(|filter| run(filter, &data)).min_by_key(action).unwrap()
}

fn answer(caller: &Caller, call: i64, arguments: &[u64]) -> u32 {
    answer_on(own_architecture(), caller, call, arguments)
}

#[test]
fn what_a_program_needs_is_allowed() {
    for call in [libc::SYS_read, libc::SYS_write, libc::SYS_openat, libc::SYS_mmap, libc::SYS_futex]
    {
        assert_eq!(answer(&caller(), call, &[]), ALLOW, "{call}");
    }
    let thread = libc::CLONE_VM | libc::CLONE_THREAD | libc::CLONE_SIGHAND;
    assert_eq!(answer(&caller(), libc::SYS_clone, &[thread as u64]), ALLOW);
    let stream = (libc::SOCK_STREAM | libc::SOCK_CLOEXEC) as u64;
    assert_eq!(answer(&caller(), libc::SYS_socketpair, &[libc::AF_UNIX as u64, stream]), ALLOW);
    assert_eq!(answer(&caller(), libc::SYS_tgkill, &[OWN.into(), 4712, 14]), ALLOW);
    assert_eq!(answer(&caller(), libc::SYS_prctl, &[libc::PR_SET_DUMPABLE as u64, 0]), ALLOW);
}

#[test]
fn who_is_alone_asks_for_its_own_processors_only() {
    let alone = Caller::alone(Pid::from_raw(OWN.cast_signed()).unwrap());
    let affinity = |of: u32| answer(&alone, libc::SYS_sched_getaffinity, &[of.into()]);
    assert_eq!((affinity(0), affinity(OWN + 1)), (ALLOW, ABSENT));
}

#[test]
fn who_is_alone_learns_nothing_from_what_is_counted_for_a_user() {
    let alone = Caller::alone(Pid::from_raw(OWN.cast_signed()).unwrap());
    let limit = |which: u32, new: u64| answer(&alone, libc::SYS_prlimit64, &[0, which.into(), new]);
    assert_eq!((limit(libc::RLIMIT_SIGPENDING, 0), limit(libc::RLIMIT_STACK, 1)), (ALLOW, ALLOW));
    assert_eq!((limit(libc::RLIMIT_SIGPENDING, 1), limit(libc::RLIMIT_NPROC, 1)), (REFUSE, REFUSE));
    let signal = |number| answer(&alone, libc::SYS_tgkill, &[OWN.into(), OWN.into(), number]);
    assert_eq!((signal(6), signal(34)), (ALLOW, REFUSE));
}

#[test]
fn a_guest_has_no_clock_no_file_and_no_second_thread() {
    let guest = Caller::guest(Pid::from_raw(OWN.cast_signed()).unwrap());
    let thread = (libc::CLONE_VM | libc::CLONE_THREAD | libc::CLONE_SIGHAND) as u64;
    assert_eq!(answer(&guest, libc::SYS_clone, &[thread]), REFUSE);
    for call in [
        libc::SYS_clock_gettime,
        libc::SYS_gettimeofday,
        libc::SYS_times,
        libc::SYS_getrusage,
        libc::SYS_clock_nanosleep,
        libc::SYS_nanosleep,
        libc::SYS_setitimer,
        libc::SYS_timerfd_create,
        // What is there to read can be seen only by reading it, and reading waits.
        libc::SYS_fcntl,
        libc::SYS_fstat,
        libc::SYS_ioctl,
        libc::SYS_openat,
        // Whether somebody else had the processor.
        libc::SYS_rseq,
        // Either would give a clock back.
        libc::SYS_execve,
        libc::SYS_prctl,
    ] {
        assert_eq!(answer(&guest, call, &[]), REFUSE, "{call}");
    }
    // The C library of ARM64 spells `pause` so.
    assert_eq!(answer(&guest, libc::SYS_ppoll, &[0, 0, 0]), ALLOW);
    for with_file_or_time in [[0x1000, 1, 0], [0, 0, 0x1000], [0, 0, 1 << 32]] {
        assert_eq!(answer(&guest, libc::SYS_ppoll, &with_file_or_time), REFUSE);
    }
    let wait = |operation: i32, time| {
        answer(&guest, libc::SYS_futex, &[0x1000, operation as u64, 0, time])
    };
    assert_eq!(wait(libc::FUTEX_WAIT, 0), ALLOW);
    for operation in [libc::FUTEX_WAIT, libc::FUTEX_WAIT_BITSET, libc::FUTEX_LOCK_PI] {
        assert_eq!(wait(operation, 0x1000), REFUSE);
        assert_eq!(wait(operation | libc::FUTEX_PRIVATE_FLAG, 0x1000), REFUSE);
    }
    for call in [libc::SYS_read, libc::SYS_write, libc::SYS_mmap, libc::SYS_exit_group] {
        assert_eq!(answer(&guest, call, &[]), ALLOW, "{call}");
    }
}

#[test]
fn modes_and_times_of_open_files_stay_as_they_are() {
    assert_eq!(answer(&caller(), libc::SYS_fchmod, &[3, 0o4755]), IGNORE);
    assert_eq!(answer(&caller(), libc::SYS_utimensat, &[3, 0]), IGNORE);
}

#[test]
fn every_number_meets_its_fate() {
    let treatments = syscalls::treatments(&caller());
    for number in 0..2 * syscalls::LAST_KNOWN {
        let (_, fate) = treatments.iter().rfind(|(first, _)| *first <= number).unwrap();
        let expected = match fate {
            Treatment::Made => ALLOW,
            Treatment::Refused => REFUSE,
            Treatment::Absent => ABSENT,
            Treatment::Ignored => IGNORE,
            Treatment::Own => panic!("only of who is alone"),
        };
        let data = shown(number.into(), own_architecture(), &[]);
        assert_eq!(run(&by_number(&treatments), &data), expected, "{number}");
    }
}

#[test]
fn numbers_beyond_those_known_are_absent_and_so_are_those_of_x32() {
    assert_eq!(answer(&caller(), syscalls::LAST_KNOWN.into(), &[]), ALLOW);
    assert_eq!(answer(&caller(), i64::from(syscalls::LAST_KNOWN) + 1, &[]), ABSENT);
    let x32 = 0x4000_0000;
    assert_eq!(answer(&caller(), x32 | libc::SYS_getpid, &[]), ABSENT);
    assert_eq!(answer(&caller(), libc::SYS_clone3, &[]), ABSENT);
}

#[test]
fn a_call_of_another_architecture_kills() {
    let i386 = 0x4000_0003;
    assert_eq!(answer_on(i386, &caller(), libc::SYS_read, &[]), libc::SECCOMP_RET_KILL_PROCESS);
}

#[test]
fn what_touches_others_is_refused() {
    let inet = [libc::AF_INET as u64, libc::SOCK_STREAM as u64];
    let datagrams = [libc::AF_UNIX as u64, (libc::SOCK_DGRAM | libc::SOCK_CLOEXEC) as u64];
    let refused = [
        (libc::SYS_socket, &inet[..]),
        (libc::SYS_socket, &[libc::AF_UNIX as u64, libc::SOCK_STREAM as u64]),
        (libc::SYS_socketpair, &datagrams),
        (libc::SYS_clone, &[libc::SIGCHLD as u64]),
        (libc::SYS_kill, &[PARENT as u64, 9]),
        (libc::SYS_kill, &[-1_i64 as u64, 0]),
        (libc::SYS_tgkill, &[PARENT as u64, PARENT as u64, 9]),
        (libc::SYS_prlimit64, &[PARENT as u64]),
        (libc::SYS_prctl, &[libc::PR_SET_PDEATHSIG as u64, 0]),
        (libc::SYS_prctl, &[libc::PR_SET_DUMPABLE as u64, 1]),
        (libc::SYS_ioctl, &[0, libc::TIOCSTI]),
        (libc::SYS_fchmodat, &[]),
        (libc::SYS_utimensat, &[0, 0x7fff_0000_0000, 0, 0]),
    ];
    for (call, arguments) in refused {
        assert_eq!(answer(&caller(), call, arguments), REFUSE, "{call} {arguments:?}");
    }
}

#[test]
fn with_processes_their_group_and_parent_stay_out_of_reach() {
    let caller = Caller { processes: true, sockets: true, modes: true, ..caller() };
    let kill = |pid: i64| answer(&caller, libc::SYS_kill, &[pid as u64, 9]);
    assert_eq!(kill(5000), ALLOW);
    for pid in [0, -1, -5000, 0xffff_ffff, PARENT.into()] {
        assert_eq!(kill(pid), REFUSE, "{pid}");
    }
    let clone = |flags: i32| answer(&caller, libc::SYS_clone, &[flags as u64]);
    assert_eq!(clone(libc::SIGCHLD), ALLOW);
    assert_eq!(clone(libc::CLONE_NEWUSER | libc::SIGCHLD), REFUSE);
    assert_eq!(answer(&caller, libc::SYS_socket, &[libc::AF_UNIX as u64]), ALLOW);
    assert_eq!(answer(&caller, libc::SYS_socket, &[libc::AF_INET6 as u64]), REFUSE);
    assert_eq!(answer(&caller, libc::SYS_fchmodat, &[]), ALLOW);
    assert_eq!(answer(&caller, libc::SYS_setsid, &[]), REFUSE);
}

#[test]
fn who_is_sealed_asks_about_nobody_else() {
    let sealed = Caller::alone(Pid::from_raw(OWN.cast_signed()).unwrap());
    let flags = |flags: i32| u64::from(flags.cast_unsigned());
    let (empty, private) = (flags(libc::AT_EMPTY_PATH), flags(libc::FUTEX_PRIVATE_FLAG));
    let (wake, realtime) = (flags(libc::FUTEX_WAKE), flags(libc::FUTEX_CLOCK_REALTIME));
    let shared = flags(libc::MAP_SHARED | libc::MAP_ANONYMOUS);
    let cases = [
        (libc::SYS_newfstatat, [0, 0, 0, empty], [0, 0, 0, 0]),
        (libc::SYS_statx, [0, 0, empty, 0], [0, 0, flags(libc::AT_SYMLINK_NOFOLLOW), 0]),
        (libc::SYS_openat, [0, 0, flags(libc::O_CLOEXEC), 0], [0, 0, flags(libc::O_PATH), 0]),
        (libc::SYS_mmap, [0, 0, 0, flags(libc::MAP_PRIVATE)], [0, 0, 0, shared]),
        (libc::SYS_mmap, [0, 0, 0, flags(libc::MAP_SHARED)], [0, 0, 0, shared]),
        (libc::SYS_futex, [0, wake | private, 0, 0], [0, wake, 0, 0]),
        (libc::SYS_futex, [0, flags(libc::FUTEX_WAIT), 0, 0], [0, wake | realtime, 0, 0]),
    ];
    for (call, own, of_others) in cases {
        assert_eq!(answer(&sealed, call, &own), ALLOW, "{call} {own:?}");
        assert_eq!(answer(&sealed, call, &of_others), REFUSE, "{call} {of_others:?}");
        assert_eq!(answer(&caller(), call, &of_others), ALLOW, "{call} {of_others:?}");
    }
    for call in [libc::SYS_pipe2, libc::SYS_socketpair, libc::SYS_timer_create] {
        assert_eq!(answer(&sealed, call, &[libc::AF_UNIX as u64]), REFUSE, "{call}");
    }
    let server = Caller { looks: true, ..sealed };
    let pair = [libc::AF_UNIX as u64, libc::SOCK_STREAM as u64];
    assert_eq!(answer(&sealed, libc::SYS_socketpair, &pair), REFUSE);
    assert_eq!(answer(&server, libc::SYS_socketpair, &pair), ALLOW);
    for call in [libc::SYS_bind, libc::SYS_connect, libc::SYS_sendmsg, libc::SYS_sendmmsg] {
        assert_eq!(answer(&server, call, &[]), REFUSE, "{call}");
    }
}

#[test]
fn a_fork_may_do_no_more_than_a_process_that_was_executed() {
    const SERVER: u32 = 4000;
    let executed = filters(&caller()).unwrap();
    let mut forked =
        filters(&Caller { own: SERVER, processes: true, ..caller() }).unwrap().to_vec();
    forked.push(by_arguments(syscalls::of_fork(&caller())).unwrap());
    let flags = [libc::CLONE_THREAD, libc::CLONE_PARENT, libc::SIGCHLD].map(i32::cast_unsigned);
    let architecture = own_architecture();
    for call in 0..=i64::from(syscalls::LAST_KNOWN) {
        for first in [0, 1, OWN, PARENT, SERVER, u32::MAX].into_iter().chain(flags) {
            let data = shown(call, architecture, &[first.into()]);
            let allows = |filters: &[BpfProgram]| filters.iter().all(|it| run(it, &data) == ALLOW);
            assert!(allows(&executed) || !allows(&forked), "call {call} with {first}");
        }
    }
}
