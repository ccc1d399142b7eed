//! Tests the seccomp filters by evaluating them with a small BPF interpreter.

use super::*;
use crate::linux::deny_rules::fork_deny_rules;

const ALLOW: u32 = libc::SECCOMP_RET_ALLOW;
const NOT_IMPLEMENTED: u32 = libc::SECCOMP_RET_ERRNO | libc::ENOSYS as u32;
const IGNORE: u32 = libc::SECCOMP_RET_ERRNO;
const REFUSE: u32 = libc::SECCOMP_RET_ERRNO | libc::EPERM as u32;

const OWN_PID: u32 = 4711;
const PARENT_PID: u32 = 1234;

fn basic_options() -> FilterOptions {
    FilterOptions::basic(Pid::from_raw(OWN_PID.cast_signed()).unwrap(), PARENT_PID)
}

/// Returns the kernel's ID of the architecture that the filters are built for.
fn own_architecture() -> u32 {
    build_filters(&basic_options()).unwrap()[1][1].k
}

/// Returns the bytes of the `seccomp_data` structure that the kernel passes to a filter.
fn seccomp_data(call: i64, architecture: u32, arguments: &[u64]) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend((call as u32).to_ne_bytes());
    bytes.extend(architecture.to_ne_bytes());
    bytes.extend([0; 8]);
    (0..6).for_each(|i| bytes.extend(arguments.get(i).copied().unwrap_or(0).to_ne_bytes()));
    bytes
}

/// Interprets one BPF filter on `data` and returns its result.
fn run_filter(filter: &BpfProgram, data: &[u8]) -> u32 {
    let (mut position, mut accumulator) = (0, 0_u32);
    loop {
        let sock_filter { code, jt, jf, k } = filter[position];
        let jump = |is_true: bool| usize::from(if is_true { jt } else { jf });
        position += 1;
        match u32::from(code) {
            0x20 => {
                let word = &data[k as usize..][..4];
                accumulator = u32::from_ne_bytes(word.try_into().unwrap());
            }
            0x54 => accumulator &= k,
            0x05 => position += k as usize,
            0x15 => position += jump(accumulator == k),
            0x25 => position += jump(accumulator > k),
            0x35 => position += jump(accumulator >= k),
            0x06 => return k,
            other => panic!("an instruction {other:#x}"),
        }
    }
}

/// Returns the combined result of all filters. The strictest action wins, and a tie goes to the
/// filter that was installed last. A stricter action has a lower value as a signed number.
fn evaluate_on_arch(
    architecture: u32,
    options: &FilterOptions,
    call: i64,
    arguments: &[u64],
) -> u32 {
    let data = seccomp_data(call, architecture, arguments);
    let programs = build_filters(options).unwrap();
    let action = |result: &u32| (result & 0xffff_0000).cast_signed();
    programs.iter().rev().map(|filter| run_filter(filter, &data)).min_by_key(action).unwrap()
}

fn evaluate(options: &FilterOptions, call: i64, arguments: &[u64]) -> u32 {
    evaluate_on_arch(own_architecture(), options, call, arguments)
}

#[test]
fn filter_allows_basic_syscalls() {
    for call in [libc::SYS_read, libc::SYS_write, libc::SYS_openat, libc::SYS_mmap, libc::SYS_futex]
    {
        assert_eq!(evaluate(&basic_options(), call, &[]), ALLOW, "{call}");
    }
    let thread = libc::CLONE_VM | libc::CLONE_THREAD | libc::CLONE_SIGHAND;
    assert_eq!(evaluate(&basic_options(), libc::SYS_clone, &[thread as u64]), ALLOW);
    let stream = (libc::SOCK_STREAM | libc::SOCK_CLOEXEC) as u64;
    assert_eq!(
        evaluate(&basic_options(), libc::SYS_socketpair, &[libc::AF_UNIX as u64, stream]),
        ALLOW
    );
    assert_eq!(evaluate(&basic_options(), libc::SYS_tgkill, &[OWN_PID.into(), 4712, 14]), ALLOW);
    assert_eq!(
        evaluate(&basic_options(), libc::SYS_prctl, &[libc::PR_SET_DUMPABLE as u64, 0]),
        ALLOW
    );
}

#[test]
fn isolated_process_cannot_read_cpu_affinity_of_other_processes() {
    let isolated = FilterOptions::isolated(Pid::from_raw(OWN_PID.cast_signed()).unwrap());
    let affinity = |pid: u32| evaluate(&isolated, libc::SYS_sched_getaffinity, &[pid.into()]);
    assert_eq!((affinity(0), affinity(OWN_PID + 1)), (ALLOW, NOT_IMPLEMENTED));
}

#[test]
fn isolated_process_cannot_probe_per_user_resource_limits() {
    let isolated = FilterOptions::isolated(Pid::from_raw(OWN_PID.cast_signed()).unwrap());
    let limit = |resource: u32, new_limit: u64| {
        evaluate(&isolated, libc::SYS_prlimit64, &[0, resource.into(), new_limit])
    };
    assert_eq!((limit(libc::RLIMIT_SIGPENDING, 0), limit(libc::RLIMIT_STACK, 1)), (ALLOW, ALLOW));
    assert_eq!((limit(libc::RLIMIT_SIGPENDING, 1), limit(libc::RLIMIT_NPROC, 1)), (REFUSE, REFUSE));
    let signal =
        |number| evaluate(&isolated, libc::SYS_tgkill, &[OWN_PID.into(), OWN_PID.into(), number]);
    assert_eq!((signal(6), signal(34)), (ALLOW, REFUSE));
}

#[test]
fn compute_only_filter_denies_clocks_files_and_new_threads() {
    let compute_only = FilterOptions::compute_only(Pid::from_raw(OWN_PID.cast_signed()).unwrap());
    let thread = (libc::CLONE_VM | libc::CLONE_THREAD | libc::CLONE_SIGHAND) as u64;
    assert_eq!(evaluate(&compute_only, libc::SYS_clone, &[thread]), REFUSE);
    for call in [
        libc::SYS_clock_gettime,
        libc::SYS_gettimeofday,
        libc::SYS_times,
        libc::SYS_getrusage,
        libc::SYS_clock_nanosleep,
        libc::SYS_nanosleep,
        libc::SYS_setitimer,
        libc::SYS_timerfd_create,
        // These calls are denied so that the process can detect input only with a blocking read.
        libc::SYS_fcntl,
        libc::SYS_fstat,
        libc::SYS_ioctl,
        libc::SYS_openat,
        // `rseq` would reveal whether another process has used the CPU.
        libc::SYS_rseq,
        // `execve` and `prctl` could each restore access to a clock.
        libc::SYS_execve,
        libc::SYS_prctl,
    ] {
        assert_eq!(evaluate(&compute_only, call, &[]), REFUSE, "{call}");
    }
    // On ARM64, the C library implements `pause` with this `ppoll` call.
    assert_eq!(evaluate(&compute_only, libc::SYS_ppoll, &[0, 0, 0]), ALLOW);
    for with_file_or_time in [[0x1000, 1, 0], [0, 0, 0x1000], [0, 0, 1 << 32]] {
        assert_eq!(evaluate(&compute_only, libc::SYS_ppoll, &with_file_or_time), REFUSE);
    }
    let wait = |operation: i32, time| {
        evaluate(&compute_only, libc::SYS_futex, &[0x1000, operation as u64, 0, time])
    };
    assert_eq!(wait(libc::FUTEX_WAIT, 0), ALLOW);
    for operation in [libc::FUTEX_WAIT, libc::FUTEX_WAIT_BITSET, libc::FUTEX_LOCK_PI] {
        assert_eq!(wait(operation, 0x1000), REFUSE);
        assert_eq!(wait(operation | libc::FUTEX_PRIVATE_FLAG, 0x1000), REFUSE);
    }
    for call in [libc::SYS_read, libc::SYS_write, libc::SYS_mmap, libc::SYS_exit_group] {
        assert_eq!(evaluate(&compute_only, call, &[]), ALLOW, "{call}");
    }
}

#[test]
fn joined_compute_only_filter_decides_like_the_two_separate_filters() {
    let pid = Pid::from_raw(OWN_PID.cast_signed()).unwrap();
    let separate = build_filters(&FilterOptions::compute_only(pid)).unwrap();
    let joined = ComputeOnlyFilter::build().unwrap().for_process(pid);
    let placeholder = ComputeOnlyFilter::PLACEHOLDER_PID.as_raw_pid().cast_unsigned();
    let values = [0, 1, 4, 34, OWN_PID, OWN_PID + 1, placeholder].map(u64::from);
    for architecture in [own_architecture(), 0] {
        for call in (0..2 * syscalls::MAX_KNOWN_SYSCALL).chain([0x4000_0000]) {
            for (first, rest) in values.into_iter().flat_map(|a| values.map(|b| (a, b))) {
                let data = seccomp_data(call.into(), architecture, &[first, rest, rest, rest]);
                let results = separate.iter().map(|filter| run_filter(filter, &data));
                let strictest = results.min_by_key(|result| (result & 0xffff_0000).cast_signed());
                assert_eq!(Some(run_filter(&joined, &data)), strictest, "{call}({first}, {rest})");
            }
        }
    }
}

#[test]
fn compute_only_filter_changes_only_one_instruction_for_each_process() {
    let filter = ComputeOnlyFilter::build().unwrap();
    let for_process = filter.for_process(Pid::from_raw(OWN_PID.cast_signed()).unwrap());
    assert_eq!(filter.0.iter().zip(&for_process).filter(|(old, new)| old != new).count(), 1);
}

#[test]
fn filter_ignores_mode_and_timestamp_changes_on_open_files() {
    assert_eq!(evaluate(&basic_options(), libc::SYS_fchmod, &[3, 0o4755]), IGNORE);
    assert_eq!(evaluate(&basic_options(), libc::SYS_utimensat, &[3, 0]), IGNORE);
}

#[test]
fn filter_returns_the_configured_action_for_every_syscall_number() {
    let actions = syscalls::actions_by_number(&basic_options());
    for number in 0..2 * syscalls::MAX_KNOWN_SYSCALL {
        let (_, action) = actions.iter().rfind(|(first, _)| *first <= number).unwrap();
        let expected = match action {
            SyscallAction::Allow => ALLOW,
            SyscallAction::Deny => REFUSE,
            SyscallAction::NotImplemented => NOT_IMPLEMENTED,
            SyscallAction::FakeSuccess => IGNORE,
            SyscallAction::AllowForSelf => panic!("only of who is alone"),
        };
        let data = seccomp_data(number.into(), own_architecture(), &[]);
        assert_eq!(run_filter(&number_filter(&actions), &data), expected, "{number}");
    }
}

#[test]
fn filter_reports_unknown_and_x32_syscalls_as_not_implemented() {
    assert_eq!(evaluate(&basic_options(), syscalls::MAX_KNOWN_SYSCALL.into(), &[]), ALLOW);
    assert_eq!(
        evaluate(&basic_options(), i64::from(syscalls::MAX_KNOWN_SYSCALL) + 1, &[]),
        NOT_IMPLEMENTED
    );
    let x32 = 0x4000_0000;
    assert_eq!(evaluate(&basic_options(), x32 | libc::SYS_getpid, &[]), NOT_IMPLEMENTED);
    assert_eq!(evaluate(&basic_options(), libc::SYS_clone3, &[]), NOT_IMPLEMENTED);
}

#[test]
fn syscall_from_another_architecture_kills_the_process() {
    let i386 = 0x4000_0003;
    assert_eq!(
        evaluate_on_arch(i386, &basic_options(), libc::SYS_read, &[]),
        libc::SECCOMP_RET_KILL_PROCESS
    );
}

#[test]
fn filter_denies_syscalls_that_can_affect_other_processes() {
    let inet = [libc::AF_INET as u64, libc::SOCK_STREAM as u64];
    let datagrams = [libc::AF_UNIX as u64, (libc::SOCK_DGRAM | libc::SOCK_CLOEXEC) as u64];
    let denied_calls = [
        (libc::SYS_socket, &inet[..]),
        (libc::SYS_socket, &[libc::AF_UNIX as u64, libc::SOCK_STREAM as u64]),
        (libc::SYS_socketpair, &datagrams),
        (libc::SYS_clone, &[libc::SIGCHLD as u64]),
        (libc::SYS_kill, &[PARENT_PID as u64, 9]),
        (libc::SYS_kill, &[-1_i64 as u64, 0]),
        (libc::SYS_tgkill, &[PARENT_PID as u64, PARENT_PID as u64, 9]),
        (libc::SYS_prlimit64, &[PARENT_PID as u64]),
        (libc::SYS_prctl, &[libc::PR_SET_PDEATHSIG as u64, 0]),
        (libc::SYS_prctl, &[libc::PR_SET_DUMPABLE as u64, 1]),
        (libc::SYS_ioctl, &[0, libc::TIOCSTI]),
        (libc::SYS_fchmodat, &[]),
        (libc::SYS_utimensat, &[0, 0x7fff_0000_0000, 0, 0]),
    ];
    for (call, arguments) in denied_calls {
        assert_eq!(evaluate(&basic_options(), call, arguments), REFUSE, "{call} {arguments:?}");
    }
}

#[test]
fn filter_that_allows_spawning_still_denies_killing_the_parent() {
    let options = FilterOptions {
        may_spawn: true,
        may_use_sockets: true,
        may_change_modes: true,
        ..basic_options()
    };
    let kill = |pid: i64| evaluate(&options, libc::SYS_kill, &[pid as u64, 9]);
    assert_eq!(kill(5000), ALLOW);
    for pid in [0, -1, -5000, 0xffff_ffff, PARENT_PID.into()] {
        assert_eq!(kill(pid), REFUSE, "{pid}");
    }
    let clone = |flags: i32| evaluate(&options, libc::SYS_clone, &[flags as u64]);
    assert_eq!(clone(libc::SIGCHLD), ALLOW);
    assert_eq!(clone(libc::CLONE_NEWUSER | libc::SIGCHLD), REFUSE);
    assert_eq!(evaluate(&options, libc::SYS_socket, &[libc::AF_UNIX as u64]), ALLOW);
    assert_eq!(evaluate(&options, libc::SYS_socket, &[libc::AF_INET6 as u64]), REFUSE);
    assert_eq!(evaluate(&options, libc::SYS_fchmodat, &[]), ALLOW);
    assert_eq!(evaluate(&options, libc::SYS_setsid, &[]), REFUSE);
}

#[test]
fn isolated_process_cannot_use_syscalls_that_leak_information() {
    let sealed = FilterOptions::isolated(Pid::from_raw(OWN_PID.cast_signed()).unwrap());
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
    for (call, allowed_args, leaking_args) in cases {
        assert_eq!(evaluate(&sealed, call, &allowed_args), ALLOW, "{call} {allowed_args:?}");
        assert_eq!(evaluate(&sealed, call, &leaking_args), REFUSE, "{call} {leaking_args:?}");
        assert_eq!(
            evaluate(&basic_options(), call, &leaking_args),
            ALLOW,
            "{call} {leaking_args:?}"
        );
    }
    for call in [libc::SYS_pipe2, libc::SYS_socketpair, libc::SYS_timer_create] {
        assert_eq!(evaluate(&sealed, call, &[libc::AF_UNIX as u64]), REFUSE, "{call}");
    }
    let server = FilterOptions { may_stat_paths: true, ..sealed };
    let pair = [libc::AF_UNIX as u64, libc::SOCK_STREAM as u64];
    assert_eq!(evaluate(&sealed, libc::SYS_socketpair, &pair), REFUSE);
    assert_eq!(evaluate(&server, libc::SYS_socketpair, &pair), ALLOW);
    for call in [libc::SYS_bind, libc::SYS_connect, libc::SYS_sendmsg, libc::SYS_sendmmsg] {
        assert_eq!(evaluate(&server, call, &[]), REFUSE, "{call}");
    }
}

#[test]
fn filter_is_at_least_as_strict_after_fork_as_after_exec() {
    const SERVER_PID: u32 = 4000;
    let executed = build_filters(&basic_options()).unwrap();
    let mut forked =
        build_filters(&FilterOptions { pid: SERVER_PID, may_spawn: true, ..basic_options() })
            .unwrap()
            .to_vec();
    forked.push(argument_filter(fork_deny_rules(&basic_options())).unwrap());
    let flags = [libc::CLONE_THREAD, libc::CLONE_PARENT, libc::SIGCHLD].map(i32::cast_unsigned);
    let architecture = own_architecture();
    for call in 0..=i64::from(syscalls::MAX_KNOWN_SYSCALL) {
        for first in [0, 1, OWN_PID, PARENT_PID, SERVER_PID, u32::MAX].into_iter().chain(flags) {
            let data = seccomp_data(call, architecture, &[first.into()]);
            let allows = |filters: &[BpfProgram]| {
                filters.iter().all(|filter| run_filter(filter, &data) == ALLOW)
            };
            assert!(allows(&executed) || !allows(&forked), "call {call} with {first}");
        }
    }
}
