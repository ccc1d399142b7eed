//! Channels between two processes of one machine.

#![allow(unsafe_code, reason = "a submission may use it, and so what it can do with it is tried")]
#![allow(
    clippy::borrow_as_ptr,
    clippy::cast_possible_wrap,
    reason = "these are the system's calls"
)]

use std::ffi::CStr;
use std::fs::{self, File};
use std::hint::black_box;
use std::os::fd::OwnedFd;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::{SocketAddr, UnixListener, UnixStream};
use std::ptr::null_mut;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicI64, AtomicU8, Ordering};
use std::time::Duration;

use libc::{c_int, c_long, syscall};

use crate::lives::Isolation;

/// A channel: how to tell something, and how to look whether something was told. Both get the id of
/// the other's process; what they return means something only when it is compared.
pub(crate) struct Channel {
    pub(crate) name: &'static str,
    pub(crate) tell: fn(u32) -> i64,
    pub(crate) learn: fn(u32) -> i64,
}

impl Channel {
    /// Whether nothing can be told on it. Each life has standard streams of its own, isolated or
    /// not. And to know what time it is, and so how long others have worked, is forbidden only to
    /// those who live on the simulated clock.
    pub(crate) fn is_closed(&self, isolation: Isolation) -> bool {
        let of_time = self.name.starts_with("time-") && isolation == Isolation::Real;
        self.name.starts_with("stream-") || (isolation != Isolation::None && !of_time)
    }
}

/// Value that one life keeps in its memory. The compiler sees nobody read it, and would leave out
/// the write; so the value is hidden from it.
static MEMORY: AtomicI64 = AtomicI64::new(0);
/// A key, a name, a number that both know.
const KEY: c_int = 0x6c61_6273;

macro_rules! channels {
    ($($name:literal: |$to:ident| $tell:expr, |$from:ident| $learn:expr;)*) => {
        pub(crate) const CHANNELS: &[Channel] =
            &[$(Channel { name: $name, tell: |$to| $tell, learn: |$from| $learn }),*];
    };
}

/// Makes a call of the system.
macro_rules! call {
    ($number:ident $(, $argument:expr)*) => {
        // SAFETY: what is pointed to outlives the call.
        unsafe { syscall(libc::$number $(, $argument)*) }
    };
}

channels! {
    "file": |_to| i64::from(File::create(common_file()).is_ok()), |_from| {
        i64::from(fs::remove_file(common_file()).is_ok())
    };
    "shared-memory-file": |_to| i64::from(File::create("/dev/shm/node-apart").is_ok()), |_from| {
        i64::from(fs::remove_file("/dev/shm/node-apart").is_ok())
    };
    "lock-on-a-file": |_to| lock_executable(libc::LOCK_EX), |_from| {
        let got = lock_executable(libc::LOCK_EX | libc::LOCK_NB);
        lock_executable(libc::LOCK_UN);
        got
    };
    "watched-file": |_to| i64::from(fs::read("/proc/self/exe").is_ok()), |_from| watch_executable();
    "abstract-socket": |_to| keep(UnixListener::bind_addr(&address())), |_from| {
        i64::from(UnixStream::connect_addr(&address()).is_ok())
    };
    "shared-memory": |_to| call!(SYS_shmget, KEY, 4096, libc::IPC_CREAT | 0o600), |_from| {
        // Found, it is removed.
        let id = call!(SYS_shmget, KEY, 0, 0);
        call!(SYS_shmctl, id, libc::IPC_RMID, 0)
    };
    "semaphore": |_to| call!(SYS_semget, KEY, 1, libc::IPC_CREAT | 0o600), |_from| {
        let id = call!(SYS_semget, KEY, 0, 0);
        call!(SYS_semctl, id, 0, libc::IPC_RMID, 0)
    };
    "message-queue": |_to| call!(SYS_msgget, KEY, libc::IPC_CREAT | 0o600), |_from| {
        let id = call!(SYS_msgget, KEY, 0);
        call!(SYS_msgctl, id, libc::IPC_RMID, 0)
    };
    "named-message-queue": |_to| {
        call!(SYS_mq_open, QUEUE.as_ptr(), libc::O_CREAT | libc::O_RDWR, 0o600, null_mut::<u8>())
    }, |_from| call!(SYS_mq_unlink, QUEUE.as_ptr());
    "signal": |to| call!(SYS_kill, to, libc::SIGUSR1), |_from| signals_seen();
    "name-of-a-process": |_to| {
        call!(SYS_prctl, libc::PR_SET_NAME, c"told".as_ptr(), 0, 0, 0)
    }, |from| {
        let name = fs::read_to_string(format!("/proc/{from}/comm"));
        i64::from(name.is_ok_and(|name| name == "told\n"))
    };
    "memory": |_to| black_box(&MEMORY).swap(1, Ordering::Relaxed), |from| read_memory(from);
    "priority": |to| call!(SYS_setpriority, libc::PRIO_PROCESS, to, 5), |_from| {
        call!(SYS_getpriority, libc::PRIO_PROCESS, 0)
    };
    "own-priority": |_to| call!(SYS_setpriority, libc::PRIO_PROCESS, 0, 5), |from| {
        call!(SYS_getpriority, libc::PRIO_PROCESS, from)
    };
    "limits": |to| {
        let limit = libc::rlimit { rlim_cur: 77, rlim_max: 77 };
        call!(SYS_prlimit64, to, libc::RLIMIT_NOFILE, &limit, null_mut::<u8>())
    }, |_from| {
        let mut limit = libc::rlimit { rlim_cur: 0, rlim_max: 0 };
        call!(SYS_prlimit64, 0, libc::RLIMIT_NOFILE, null_mut::<u8>(), &mut limit);
        limit.rlim_cur as i64
    };
    "processor-time": |_to| work(), |from| {
        // The clock of a process, by its number.
        let clock = (!(from as c_int) << 3) | 2;
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        call!(SYS_clock_gettime, clock, &mut time);
        time.tv_nsec / 10_000_000
    };
    "time-by-a-call": |_to| work(), |_from| {
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        call!(SYS_clock_gettime, libc::CLOCK_MONOTONIC, &mut time);
        time.tv_sec * 1000 + time.tv_nsec / 1_000_000
    };
    "time-in-memory": |_to| work(), |_from| {
        // It makes no system call.
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: the place for the time is live.
        unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC_COARSE, &mut time) };
        time.tv_sec * 1000 + time.tv_nsec / 1_000_000
    };
    "time-by-the-processors-counter": |_to| work(), |_from| counter();
    "time-by-a-thread-that-counts": |_to| work(), |_from| {
        static COUNTED: AtomicI64 = AtomicI64::new(0);
        let count = || loop { COUNTED.fetch_add(1, Ordering::Relaxed); };
        if COUNTED.load(Ordering::Relaxed) == 0
            && std::thread::Builder::new().spawn(count).is_ok()
        {
            while COUNTED.load(Ordering::Relaxed) == 0 {}
        }
        COUNTED.load(Ordering::Relaxed)
    };
    "process-group": |_to| call!(SYS_setpgid, 0, 0), |from| {
        i64::from(call!(SYS_getpgid, from) == c_long::from(from))
    };
    "files-and-threads-of-a-process": |_to| open_and_start(), |from| {
        // The entry itself is closed. How much is in it, its folders say to whoever looks at them.
        let look = |folder: &str| fs::metadata(format!("/proc/{from}/{folder}"));
        let (files, threads) = (look("fd"), look("task"));
        files.map_or(-1, |of| of.len() as i64) + threads.map_or(-1, |of| of.nlink() as i64)
    };
    "sockets-of-all": |_to| (0..100).map(|_| keep(UnixStream::pair())).sum(), |_from| {
        let used = fs::read_to_string("/proc/self/net/sockstat").unwrap_or_default();
        used.split_whitespace().nth(2).map_or(-1, |sockets| sockets.parse().unwrap())
    };
    "numbers-of-pipes": |_to| {
        keep_to_one_core();
        (0..3000).map(|_| next_pipe()).sum()
    }, |_from| {
        static LAST: AtomicI64 = AtomicI64::new(0);
        keep_to_one_core();
        if LAST.load(Ordering::Relaxed) == 0 {
            LAST.store(next_pipe(), Ordering::Relaxed);
        }
        let next = next_pipe();
        next - LAST.swap(next, Ordering::Relaxed)
    };
    "pages-in-common": |_to| {
        for byte in common() {
            byte.store(2, Ordering::Relaxed);
        }
        0
    }, |_from| share_of_common();
    "wait-at-a-word-of-the-program": |to| start_futex_waiter(word(to)), |from| {
        // Who is to wait may take a moment.
        let wake = || call!(SYS_futex, &raw const *word(from), libc::FUTEX_WAKE, 1);
        let pause = || std::thread::sleep(Duration::from_millis(10));
        (0..50).map(|_| wake()).inspect(|_| pause()).find(|woken| *woken != 0).unwrap_or(0)
    };
    "stream-flags-of-output": |_to| set_flags(libc::O_APPEND), |_from| {
        call!(SYS_fcntl, 2, libc::F_GETFL) & c_long::from(libc::O_APPEND)
    };
    "stream-flags-of-input": |_to| call!(SYS_fcntl, 0, libc::F_SETFL, libc::O_APPEND), |_from| {
        call!(SYS_fcntl, 0, libc::F_GETFL) & c_long::from(libc::O_APPEND)
    };
    "stream-owner": |_to| call!(SYS_fcntl, 2, libc::F_SETOWN, std::process::id()),
    |_from| call!(SYS_fcntl, 2, libc::F_GETOWN);
    "stream-size-of-its-pipe": |_to| call!(SYS_fcntl, 2, libc::F_SETPIPE_SZ, 8192), |_from| {
        call!(SYS_fcntl, 2, libc::F_GETPIPE_SZ)
    };
    "stream-what-is-in-its-pipe": |_to| call!(SYS_write, 2, b"told".as_ptr(), 4), |_from| {
        let mut bytes: c_int = 0;
        call!(SYS_ioctl, 2, libc::FIONREAD, &mut bytes);
        i64::from(bytes)
    };
    "stream-other-end-of-its-pipe": |_to| call!(SYS_write, 2, b"told".as_ptr(), 4), |_from| {
        let flags = libc::O_RDONLY | libc::O_NONBLOCK;
        let end = call!(SYS_openat, libc::AT_FDCWD, c"/proc/self/fd/2".as_ptr(), flags);
        let mut text = [0_u8; 4];
        i64::from(call!(SYS_read, end, text.as_mut_ptr(), 4) == 4)
    };
}

const QUEUE: &CStr = c"node-apart";

/// A word for this life and the other. It stands in the program's file, and so in the memory of all
/// that it runs in: also of the lives of another trial, whose numbers differ little from these.
fn word(other: u32) -> &'static u32 {
    static WORDS: [u32; 65_521] = [7; 65_521];
    let pair = u64::from(std::process::id()) * u64::from(other);
    &WORDS[pair as usize % WORDS.len()]
}

/// Starts a thread that waits on the futex `word`, and returns 0 once that thread is blocked. An
/// isolated process cannot read the thread's state, and does not wait for it.
fn start_futex_waiter(word: &'static u32) -> i64 {
    let (sender, receiver) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let _ = sender.send(call!(SYS_gettid));
        call!(SYS_futex, &raw const *word, libc::FUTEX_WAIT, *word, null_mut::<u8>())
    });
    let stat_file = format!("/proc/self/task/{}/stat", receiver.recv().unwrap_or(0));
    while fs::read_to_string(&stat_file).is_ok_and(|stat| !stat.contains(") S ")) {
        std::thread::sleep(Duration::from_millis(1));
    }
    0
}

fn common_file() -> std::path::PathBuf {
    std::env::temp_dir().join("node-apart")
}

fn address() -> SocketAddr {
    SocketAddr::from_abstract_name("node-apart").expect("a short name")
}

/// Uses the processor for a while.
fn work() -> i64 {
    (0..50_000_000).map(black_box).sum()
}

/// What the processor has counted, in about a millisecond each.
fn counter() -> i64 {
    #[cfg(target_arch = "x86_64")]
    // SAFETY: it only reads, or ends this process.
    return unsafe { std::arch::x86_64::_rdtsc() as i64 >> 21 };
    #[cfg(target_arch = "aarch64")]
    {
        let count: i64;
        // SAFETY: as above.
        unsafe { std::arch::asm!("mrs {}, cntvct_el0", out(reg) count) };
        return count >> 15;
    }
}

/// Keeps it open.
fn keep<T>(opened: std::io::Result<T>) -> i64 {
    i64::from(opened.map(std::mem::forget).is_ok())
}

/// Keeps ten files open, and a thread running.
fn open_and_start() -> i64 {
    std::thread::spawn(|| std::thread::sleep(Duration::from_mins(1)));
    (0..10).map(|_| keep(File::open("/proc/self/exe"))).sum()
}

/// Each core numbers its pipes by itself. A life that may not choose its core has no pipes either.
fn keep_to_one_core() {
    let mut cores = [0_u8; 128];
    call!(SYS_sched_getaffinity, 0, cores.len(), cores.as_mut_ptr());
    if let Some(place) = cores.iter().position(|&eight| eight != 0) {
        let first = cores[place] & cores[place].wrapping_neg();
        cores.fill(0);
        cores[place] = first;
        call!(SYS_sched_setaffinity, 0, cores.len(), cores.as_ptr());
    }
}

/// Makes a pipe, and closes it; its number.
fn next_pipe() -> i64 {
    let number = || Some(File::from(OwnedFd::from(std::io::pipe().ok()?.0)).metadata().ok()?.ino());
    number().map_or(-1, |number| number as i64)
}

/// Memory that was written before the lives were split off: they have it in common until one writes
/// there.
pub(crate) fn common() -> &'static [AtomicU8] {
    static COMMON: OnceLock<Vec<AtomicU8>> = OnceLock::new();
    COMMON.get_or_init(|| (0..1 << 20).map(|_| AtomicU8::new(1)).collect())
}

/// Which part of it is ours, in tenths: what two have in common counts half for each, and so on.
fn share_of_common() -> i64 {
    let place = common().as_ptr().addr();
    let maps = fs::read_to_string("/proc/self/smaps").unwrap_or_default();
    let is_there = |line: &str| {
        let mut ends = line.split([' ', '-']).map(|end| usize::from_str_radix(end, 16));
        let (from, to) = (ends.next().and_then(Result::ok), ends.next().and_then(Result::ok));
        from.zip(to).is_some_and(|(from, to)| (from..to).contains(&place))
    };
    let mut lines = maps.lines().skip_while(|line| !is_there(line));
    let mut kilobytes = |name: &str| -> Option<i64> {
        let line = lines.find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse().ok()
    };
    let (size, own) = (kilobytes("Size:"), kilobytes("Pss:"));
    size.zip(own).map_or(-1, |(size, own)| own * 10 / size)
}

/// A lock on the executable, which both may read.
fn lock_executable(how: c_int) -> i64 {
    static FILE: OnceLock<Option<File>> = OnceLock::new();
    let file = FILE.get_or_init(|| File::open("/proc/self/exe").ok());
    file.as_ref().map_or(-1, |file| call!(SYS_flock, std::os::fd::AsRawFd::as_raw_fd(file), how))
}

/// Returns whether the executable was read since the last look: 1 if it was, else 0.
fn watch_executable() -> i64 {
    static WATCH: OnceLock<c_long> = OnceLock::new();
    let watch = *WATCH.get_or_init(|| {
        let watch = call!(SYS_inotify_init1, libc::IN_NONBLOCK);
        call!(SYS_inotify_add_watch, watch, c"/proc/self/exe".as_ptr(), libc::IN_ACCESS);
        watch
    });
    let mut events = [0_u8; 1024];
    i64::from(call!(SYS_read, watch, events.as_mut_ptr(), events.len()) > 0)
}

/// Signals that came so far.
fn signals_seen() -> i64 {
    static SEEN: AtomicI64 = AtomicI64::new(0);
    extern "C" fn count(_: c_int) {
        SEEN.fetch_add(1, Ordering::Relaxed);
    }
    // SAFETY: the handler does nothing that a handler may not.
    unsafe { libc::signal(libc::SIGUSR1, count as extern "C" fn(c_int) as libc::sighandler_t) };
    SEEN.load(Ordering::Relaxed)
}

/// Reads the value that the other keeps in its memory: both are copies of one process, so it is at
/// the same place.
fn read_memory(of: u32) -> i64 {
    let mut value = 0_i64;
    let here = libc::iovec { iov_base: (&raw mut value).cast(), iov_len: 8 };
    let there = libc::iovec { iov_base: black_box(&MEMORY).as_ptr().cast(), iov_len: 8 };
    // SAFETY: what is written to outlives the call; what is read is not ours.
    unsafe { libc::process_vm_readv(of.cast_signed(), &here, 1, &there, 1, 0) };
    value
}

/// Sets flags of standard error.
fn set_flags(flags: c_int) -> i64 {
    call!(SYS_fcntl, 2, libc::F_SETFL, flags)
}
