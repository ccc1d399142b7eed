//! The channels, including side channels, through which two processes on one machine could exchange
//! information.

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

use confine::process_stat::ProcessStat;
use libc::{c_int, c_long, syscall};

use crate::lives::Isolation;

/// A way to pass information between two processes. `transmit` sends a signal, and `observe` reads
/// a value that the signal would change. Both functions take the PID of the other process. Their
/// return values are meaningful only in comparison with each other.
pub(crate) struct Channel {
    pub(crate) name: &'static str,
    pub(crate) transmit: fn(u32) -> i64,
    pub(crate) observe: fn(u32) -> i64,
}

impl Channel {
    /// Returns whether this channel must carry no information under `isolation`.
    ///
    /// The `stream-` channels are always closed, because each incarnation has separate standard
    /// streams. The `time-` channels reveal how long other processes have worked. They are closed
    /// only for nodes on the simulated clock.
    pub(crate) fn is_closed(&self, isolation: Isolation) -> bool {
        let is_allowed_clock = self.name.starts_with("time-") && isolation == Isolation::Real;
        self.name.starts_with("stream-") || (isolation != Isolation::None && !is_allowed_clock)
    }
}

/// A value that one incarnation writes and the other tries to read from outside the process.
/// Accesses go through `black_box`, because the compiler sees no reader and would remove the write.
static MEMORY_VALUE: AtomicI64 = AtomicI64::new(0);
/// The System V IPC key that both processes use.
const IPC_KEY: c_int = 0x6c61_6273;

macro_rules! channels {
    ($($name:literal: |$to:ident| $tell:expr, |$from:ident| $learn:expr;)*) => {
        pub(crate) const CHANNELS: &[Channel] =
            &[$(Channel { name: $name, transmit: |$to| $tell, observe: |$from| $learn }),*];
    };
}

/// Performs a raw system call and returns its result.
macro_rules! call {
    ($number:ident $(, $argument:expr)*) => {
        // SAFETY: All pointer arguments point to memory that outlives the system call.
        unsafe { syscall(libc::$number $(, $argument)*) }
    };
}

channels! {
    "file": |_to| i64::from(File::create(shared_file_path()).is_ok()), |_from| {
        i64::from(fs::remove_file(shared_file_path()).is_ok())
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
    "abstract-socket": |_to| keep_open(UnixListener::bind_addr(&socket_address())), |_from| {
        i64::from(UnixStream::connect_addr(&socket_address()).is_ok())
    };
    "shared-memory": |_to| call!(SYS_shmget, IPC_KEY, 4096, libc::IPC_CREAT | 0o600), |_from| {
        // Remove the shared memory segment if it exists. The result shows whether it existed.
        let id = call!(SYS_shmget, IPC_KEY, 0, 0);
        call!(SYS_shmctl, id, libc::IPC_RMID, 0)
    };
    "semaphore": |_to| call!(SYS_semget, IPC_KEY, 1, libc::IPC_CREAT | 0o600), |_from| {
        let id = call!(SYS_semget, IPC_KEY, 0, 0);
        call!(SYS_semctl, id, 0, libc::IPC_RMID, 0)
    };
    "message-queue": |_to| call!(SYS_msgget, IPC_KEY, libc::IPC_CREAT | 0o600), |_from| {
        let id = call!(SYS_msgget, IPC_KEY, 0);
        call!(SYS_msgctl, id, libc::IPC_RMID, 0)
    };
    "named-message-queue": |_to| {
        let flags = libc::O_CREAT | libc::O_RDWR;
        call!(SYS_mq_open, QUEUE_NAME.as_ptr(), flags, 0o600, null_mut::<u8>())
    }, |_from| call!(SYS_mq_unlink, QUEUE_NAME.as_ptr());
    "signal": |to| call!(SYS_kill, to, libc::SIGUSR1), |_from| count_signals();
    "name-of-a-process": |_to| {
        call!(SYS_prctl, libc::PR_SET_NAME, c"told".as_ptr(), 0, 0, 0)
    }, |from| {
        let name = fs::read_to_string(format!("/proc/{from}/comm"));
        i64::from(name.is_ok_and(|name| name == "told\n"))
    };
    "memory": |_to| black_box(&MEMORY_VALUE).swap(1, Ordering::Relaxed), |from| read_memory(from);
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
    "processor-time": |_to| burn_cpu(), |from| {
        // Compute the ID of the other process's CPU-time clock from its PID.
        let clock = (!(from as c_int) << 3) | 2;
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        call!(SYS_clock_gettime, clock, &mut time);
        time.tv_sec * 100 + time.tv_nsec / 10_000_000
    };
    "time-by-a-call": |_to| burn_cpu(), |_from| {
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        call!(SYS_clock_gettime, libc::CLOCK_MONOTONIC, &mut time);
        time.tv_sec * 1000 + time.tv_nsec / 1_000_000
    };
    "time-in-memory": |_to| burn_cpu(), |_from| {
        // Reading the coarse clock needs no system call.
        let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
        // SAFETY: `time` is a valid location to write the result to.
        unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC_COARSE, &mut time) };
        time.tv_sec * 1000 + time.tv_nsec / 1_000_000
    };
    "time-by-the-processors-counter": |_to| burn_cpu(), |_from| read_cpu_counter();
    "time-by-a-thread-that-counts": |_to| burn_cpu(), |_from| {
        static COUNTED: AtomicI64 = AtomicI64::new(0);
        let count = || loop { COUNTED.fetch_add(1, Ordering::Relaxed); };
        let seen = COUNTED.load(Ordering::Relaxed);
        if seen != 0 || std::thread::Builder::new().spawn(count).is_ok() {
            // Wait for the thread to count, because it may have had no CPU since the last call.
            while COUNTED.load(Ordering::Relaxed) == seen { std::hint::spin_loop() }
        }
        COUNTED.load(Ordering::Relaxed)
    };
    "process-group": |_to| call!(SYS_setpgid, 0, 0), |from| {
        i64::from(call!(SYS_getpgid, from) == c_long::from(from))
    };
    "files-and-threads-of-a-process": |_to| open_files_and_thread(), |from| {
        // The other process's `/proc` entry cannot be read. However, the metadata of its `fd` and
        // `task` folders reveals the number of open files and threads.
        let proc_metadata = |folder: &str| fs::metadata(format!("/proc/{from}/{folder}"));
        let (files, threads) = (proc_metadata("fd"), proc_metadata("task"));
        files.map_or(-1, |metadata| metadata.len() as i64)
            + threads.map_or(-1, |metadata| metadata.nlink() as i64)
    };
    "sockets-of-all": |_to| (0..100).map(|_| keep_open(UnixStream::pair())).sum(), |_from| {
        let used = fs::read_to_string("/proc/self/net/sockstat").unwrap_or_default();
        used.split_whitespace().nth(2).map_or(-1, |sockets| sockets.parse().unwrap())
    };
    "numbers-of-pipes": |_to| {
        pin_to_one_core();
        (0..3000).map(|_| next_pipe_inode()).sum()
    }, |_from| {
        static LAST: AtomicI64 = AtomicI64::new(0);
        pin_to_one_core();
        if LAST.load(Ordering::Relaxed) == 0 {
            LAST.store(next_pipe_inode(), Ordering::Relaxed);
        }
        let next = next_pipe_inode();
        next - LAST.swap(next, Ordering::Relaxed)
    };
    "pages-in-common": |_to| {
        for byte in shared_buffer() {
            byte.store(2, Ordering::Relaxed);
        }
        0
    }, |_from| share_of_shared_buffer();
    "wait-at-a-word-of-the-program": |to| start_futex_waiter(futex_word(to)), |from| {
        // Retry the wake-up, because the other process's thread may not be waiting yet.
        let wake = || call!(SYS_futex, &raw const *futex_word(from), libc::FUTEX_WAKE, 1);
        let pause = || std::thread::sleep(Duration::from_millis(10));
        (0..50).map(|_| wake()).inspect(|_| pause()).find(|woken| *woken != 0).unwrap_or(0)
    };
    "stream-flags-of-output": |_to| set_stderr_flags(libc::O_APPEND), |_from| {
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

const QUEUE_NAME: &CStr = c"node-apart";

/// Returns the futex word for this process and the process `other`.
///
/// The words are stored in the executable file, so all processes that run this binary share them.
/// The index is the product of both PIDs, because concurrent tests have similar PIDs and must not
/// pick the same word.
fn futex_word(other: u32) -> &'static u32 {
    static WORDS: [u32; 65_521] = [7; 65_521];
    let pair = u64::from(std::process::id()) * u64::from(other);
    &WORDS[pair as usize % WORDS.len()]
}

/// Starts a thread that waits on the futex `word`, and returns 0 once that thread is blocked. An
/// isolated process cannot read the thread's state, so it returns without waiting.
fn start_futex_waiter(word: &'static u32) -> i64 {
    let (sender, receiver) = std::sync::mpsc::channel();
    std::thread::spawn(move || {
        let _ = sender.send(call!(SYS_gettid));
        call!(SYS_futex, &raw const *word, libc::FUTEX_WAIT, *word, null_mut::<u8>())
    });
    let thread_id = receiver.recv().unwrap_or(0);
    let is_awake = |thread: ProcessStat| {
        i64::from(thread.id.as_raw_nonzero().get()) == thread_id && thread.state != 'S'
    };
    while ProcessStat::for_threads(rustix::process::getpid()).any(is_awake) {
        std::thread::sleep(Duration::from_millis(1));
    }
    0
}

fn shared_file_path() -> std::path::PathBuf {
    std::env::temp_dir().join("node-apart")
}

fn socket_address() -> SocketAddr {
    SocketAddr::from_abstract_name("node-apart").expect("a short name")
}

/// Uses CPU time by summing a long range of numbers.
fn burn_cpu() -> i64 {
    (0..50_000_000).map(black_box).sum()
}

/// Reads the CPU's timestamp counter, scaled to units of roughly one millisecond.
fn read_cpu_counter() -> i64 {
    #[cfg(target_arch = "x86_64")]
    // SAFETY: The instruction only reads the counter. If that is forbidden, this process is killed.
    return unsafe { std::arch::x86_64::_rdtsc() as i64 >> 21 };
    #[cfg(target_arch = "aarch64")]
    {
        let count: i64;
        // SAFETY: The instruction only reads the counter. If that is forbidden, this process is
        // killed.
        unsafe { std::arch::asm!("mrs {}, cntvct_el0", out(reg) count) };
        return count >> 15;
    }
}

/// Leaks the file or socket in `opened`, so that it stays open. Returns 1 if `opened` is `Ok`, and
/// 0 otherwise.
fn keep_open<T>(opened: std::io::Result<T>) -> i64 {
    i64::from(opened.map(std::mem::forget).is_ok())
}

/// Starts a sleeping thread, and opens ten files that stay open.
fn open_files_and_thread() -> i64 {
    std::thread::spawn(|| std::thread::sleep(Duration::from_mins(1)));
    (0..10).map(|_| keep_open(File::open("/proc/self/exe"))).sum()
}

/// Pins this process to the first allowed CPU core, because each core assigns pipe inode numbers
/// separately. A failure is harmless, because a process that may not set its affinity cannot create
/// pipes either.
fn pin_to_one_core() {
    let mut cores = [0_u8; 128];
    call!(SYS_sched_getaffinity, 0, cores.len(), cores.as_mut_ptr());
    if let Some(byte_index) = cores.iter().position(|&mask_byte| mask_byte != 0) {
        let lowest_bit = cores[byte_index] & cores[byte_index].wrapping_neg();
        cores.fill(0);
        cores[byte_index] = lowest_bit;
        call!(SYS_sched_setaffinity, 0, cores.len(), cores.as_ptr());
    }
}

/// Creates and closes a pipe. Returns the pipe's inode number, or -1 on failure.
fn next_pipe_inode() -> i64 {
    let number = || Some(File::from(OwnedFd::from(std::io::pipe().ok()?.0)).metadata().ok()?.ino());
    number().map_or(-1, |number| number as i64)
}

/// Returns a buffer that the template fills before it forks. The incarnations share its pages
/// copy-on-write, until one of them writes to the buffer.
pub(crate) fn shared_buffer() -> &'static [AtomicU8] {
    static BUFFER: OnceLock<Vec<AtomicU8>> = OnceLock::new();
    BUFFER.get_or_init(|| (0..1 << 20).map(|_| AtomicU8::new(1)).collect())
}

/// Returns this process's proportional share (`Pss`) of the copy-on-write buffer, in tenths. A page
/// that two processes share counts half for each process.
fn share_of_shared_buffer() -> i64 {
    let buffer_address = shared_buffer().as_ptr().addr();
    let maps = fs::read_to_string("/proc/self/smaps").unwrap_or_default();
    let contains_buffer = |line: &str| {
        let mut bounds = line.split([' ', '-']).map(|end| usize::from_str_radix(end, 16));
        let (from, to) = (bounds.next().and_then(Result::ok), bounds.next().and_then(Result::ok));
        from.zip(to).is_some_and(|(from, to)| (from..to).contains(&buffer_address))
    };
    let mut lines = maps.lines().skip_while(|line| !contains_buffer(line));
    let mut kilobytes = |name: &str| -> Option<i64> {
        let line = lines.find_map(|line| line.strip_prefix(name))?;
        line.split_whitespace().next()?.parse().ok()
    };
    let (size, proportional) = (kilobytes("Size:"), kilobytes("Pss:"));
    size.zip(proportional).map_or(-1, |(size, proportional)| proportional * 10 / size)
}

/// Applies the `flock` operation `operation` to the executable file, which both processes may read.
fn lock_executable(operation: c_int) -> i64 {
    static FILE: OnceLock<Option<File>> = OnceLock::new();
    let file = FILE.get_or_init(|| File::open("/proc/self/exe").ok());
    file.as_ref()
        .map_or(-1, |file| call!(SYS_flock, std::os::fd::AsRawFd::as_raw_fd(file), operation))
}

/// Returns 1 if the executable file was read since the previous call, and 0 otherwise.
fn watch_executable() -> i64 {
    static WATCH: OnceLock<c_long> = OnceLock::new();
    let is_first_call = WATCH.get().is_none();
    let watch = *WATCH.get_or_init(|| {
        let watch = call!(SYS_inotify_init1, libc::IN_NONBLOCK);
        call!(SYS_inotify_add_watch, watch, c"/proc/self/exe".as_ptr(), libc::IN_ACCESS);
        watch
    });
    // Do not check a new watch, because other tests read the same file at any time.
    if is_first_call {
        return 0;
    }
    let mut events = [0_u8; 1024];
    i64::from(call!(SYS_read, watch, events.as_mut_ptr(), events.len()) > 0)
}

/// Installs a handler that counts `SIGUSR1` signals, and returns the count so far.
fn count_signals() -> i64 {
    static SIGNAL_COUNT: AtomicI64 = AtomicI64::new(0);
    extern "C" fn count(_: c_int) {
        SIGNAL_COUNT.fetch_add(1, Ordering::Relaxed);
    }
    // SAFETY: The handler only increments an atomic, which is async-signal-safe.
    unsafe { libc::signal(libc::SIGUSR1, count as extern "C" fn(c_int) as libc::sighandler_t) };
    SIGNAL_COUNT.load(Ordering::Relaxed)
}

/// Reads `MEMORY_VALUE` from the memory of the process `pid`. The value has the same address in
/// both processes, because both are forked from one template.
fn read_memory(pid: u32) -> i64 {
    let mut value = 0_i64;
    let local = libc::iovec { iov_base: (&raw mut value).cast(), iov_len: 8 };
    let remote = libc::iovec { iov_base: black_box(&MEMORY_VALUE).as_ptr().cast(), iov_len: 8 };
    // SAFETY: The destination `value` outlives the call. The source is in another process.
    unsafe { libc::process_vm_readv(pid.cast_signed(), &local, 1, &remote, 1, 0) };
    value
}

/// Sets the file status flags of stderr.
fn set_stderr_flags(flags: c_int) -> i64 {
    call!(SYS_fcntl, 2, libc::F_SETFL, flags)
}
