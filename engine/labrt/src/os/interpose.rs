//! Redirects the C library calls of lab threads to the simulation.
//!
//! The functions in this module replace the C library's functions in every program that links this
//! crate. For a lab thread in a simulation, they have these effects on the standard library:
//!
//! - `sleep` takes no wall-clock time.
//! - `Instant` reads the simulated clock.
//! - Locks block only the lab thread.
//! - `HashMap` gets its hash keys from the seed.
//!
//! For other threads, the functions normally call the original function, which is looked up once
//! with `dlsym(RTLD_NEXT)`. A few functions, such as `exit` and `write`, also do extra work outside
//! a simulation. New OS threads are [registered](threads).

use std::cell::Cell;
use std::ffi::{CStr, c_char, c_int, c_long, c_uint, c_void};
use std::mem::{MaybeUninit, transmute};
use std::panic::Location;
use std::ptr;
use std::slice;
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};
use std::time::Duration;

use crate::context;
use crate::disk::{self, Held};
use crate::os::{self, Frames, threads, worker};
use crate::panics;
use crate::printing;
use crate::sim::Sim;
use crate::thread;
use crate::trace;
use crate::verdict::{RuntimeFailure, VerdictKind};
use crate::world::EndReason;

/// The Unix timestamp at which the simulated calendar time starts (1 January 2024, 00:00 UTC).
const START_UNIX_SECONDS: i64 = 1_704_067_200;

/// An original function of the C library. Its address is looked up on first use.
struct LibcFunction {
    name: &'static CStr,
    address: AtomicPtr<c_void>,
}

impl LibcFunction {
    const fn new(name: &'static CStr) -> Self {
        Self { name, address: AtomicPtr::new(ptr::null_mut()) }
    }

    fn address(&self) -> *mut c_void {
        let cached = self.address.load(Ordering::Relaxed);
        if !cached.is_null() {
            return cached;
        }
        // SAFETY: the name is null-terminated.
        let address = unsafe { libc::dlsym(libc::RTLD_NEXT, self.name.as_ptr().cast::<c_char>()) };
        if address.is_null() {
            os::write_stderr("labrt: cannot find a required function in the C library\n");
            os::exit_now(96);
        }
        self.address.store(address, Ordering::Relaxed);
        address
    }
}

/// Calls the C library's original function with the given name, signature and arguments.
macro_rules! original {
    ($name:literal: fn($($type:ty),*) -> $result:ty; $($argument:expr),*) => {{
        static ORIGINAL: LibcFunction = LibcFunction::new($name);
        let address = ORIGINAL.address();
        // SAFETY: the address belongs to the C library's function of this name, and the macro's
        // caller specifies the documented signature of that function.
        let function: unsafe extern "C" fn($($type),*) -> $result = unsafe { transmute(address) };
        // SAFETY: the caller's arguments are forwarded unchanged.
        unsafe { function($($argument),*) }
    }};
}

fn set_errno(value: c_int) {
    // SAFETY: `__errno_location` returns a valid pointer to this thread's `errno`.
    unsafe { *libc::__errno_location() = value };
}

/// Returns a placeholder source location for calls from the standard library, whose real call site
/// is unknown.
fn placeholder_location() -> &'static Location<'static> {
    Location::caller()
}

/// Fills `buffer` with bytes derived from the seed if this OS thread runs a simulation. Otherwise,
/// calls the original `getrandom`.
///
/// # Safety
/// The requirements of `getrandom(2)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn getrandom(buffer: *mut c_void, length: usize, flags: c_uint) -> isize {
    if let Some(sim) = context::current_sim() {
        let bytes = if length == 0 {
            &mut []
        } else {
            // SAFETY: the caller guarantees that `buffer` has `length` writable bytes.
            unsafe { slice::from_raw_parts_mut(buffer.cast::<u8>(), length) }
        };
        if sim.fill_system_random(bytes).is_some() {
            return length.cast_signed();
        }
    }
    original!(c"getrandom": fn(*mut c_void, usize, c_uint) -> isize; buffer, length, flags)
}

/// Reads the simulated clock if the caller is a lab thread in a simulation. CPU-time clocks are not
/// simulated.
///
/// # Safety
/// The requirements of `clock_gettime(2)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_gettime(clock: libc::clockid_t, time: *mut libc::timespec) -> c_int {
    let base_seconds = match clock {
        libc::CLOCK_MONOTONIC
        | libc::CLOCK_MONOTONIC_RAW
        | libc::CLOCK_MONOTONIC_COARSE
        | libc::CLOCK_BOOTTIME => Some(0),
        libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE => Some(START_UNIX_SECONDS),
        _ => None,
    };
    if let (Some(base_seconds), Some(sim)) = (base_seconds, context::sim_in_task()) {
        sim.scheduling_point(trace::CLOCK, 0, 0, placeholder_location());
        let now = Duration::from_nanos(sim.local_now());
        // SAFETY: the caller guarantees that `time` points to a writable `timespec`.
        unsafe {
            (*time).tv_sec = base_seconds + now.as_secs().cast_signed();
            (*time).tv_nsec = c_long::from(now.subsec_nanos());
        }
        return 0;
    }
    original!(c"clock_gettime": fn(libc::clockid_t, *mut libc::timespec) -> c_int; clock, time)
}

/// Converts a `timespec` to nanoseconds. Returns `None` if `time` is null or invalid.
///
/// # Safety
/// `time` must be null or point to a `timespec`.
unsafe fn timespec_to_nanos(time: *const libc::timespec) -> Option<u64> {
    // SAFETY: the caller guarantees that `time` is null or points to a `timespec`.
    let time = unsafe { time.as_ref() }?;
    let seconds = u64::try_from(time.tv_sec).ok()?;
    let nanoseconds = u64::try_from(time.tv_nsec).ok().filter(|ns| *ns < 1_000_000_000)?;
    seconds.checked_mul(1_000_000_000)?.checked_add(nanoseconds)
}

/// Sleeps on the simulated clock if the caller is a lab thread in a simulation.
///
/// # Safety
/// The requirements of `nanosleep(2)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn nanosleep(
    time: *const libc::timespec,
    remaining: *mut libc::timespec,
) -> c_int {
    // SAFETY: the caller of `nanosleep` guarantees that `time` points to a `timespec`.
    if let (Some(sim), Some(ns)) = (context::sim_in_task(), unsafe { timespec_to_nanos(time) }) {
        sim.sleep_for_std(ns, placeholder_location());
        return 0;
    }
    original!(
        c"nanosleep": fn(*const libc::timespec, *mut libc::timespec) -> c_int; time, remaining
    )
}

/// Sleeps on the simulated clock if the caller is a lab thread in a simulation.
///
/// # Safety
/// The requirements of `clock_nanosleep(2)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn clock_nanosleep(
    clock: libc::clockid_t,
    flags: c_int,
    time: *const libc::timespec,
    remaining: *mut libc::timespec,
) -> c_int {
    // SAFETY: the caller of `clock_nanosleep` guarantees that `time` points to a `timespec`.
    if let (Some(sim), Some(ns)) = (context::sim_in_task(), unsafe { timespec_to_nanos(time) }) {
        let ns = if flags & libc::TIMER_ABSTIME == 0 { ns } else { nanos_until(sim, clock, ns) };
        sim.sleep_for_std(ns, placeholder_location());
        return 0;
    }
    original!(
        c"clock_nanosleep":
            fn(libc::clockid_t, c_int, *const libc::timespec, *mut libc::timespec) -> c_int;
        clock, flags, time, remaining
    )
}

/// Returns the number of simulated nanoseconds from now until `clock` reaches the absolute time
/// `ns`.
fn nanos_until(sim: &Sim, clock: libc::clockid_t, ns: u64) -> u64 {
    let base =
        if clock == libc::CLOCK_REALTIME { START_UNIX_SECONDS as u64 * 1_000_000_000 } else { 0 };
    ns.saturating_sub(base).saturating_sub(sim.local_now())
}

/// Yields to the other lab threads if the caller is a lab thread in a simulation.
#[unsafe(no_mangle)]
extern "C" fn sched_yield() -> c_int {
    if let Some(sim) = context::sim_in_task() {
        sim.yield_now(placeholder_location());
        return 0;
    }
    original!(c"sched_yield": fn() -> c_int;)
}

/// The start routine of a new OS thread, and its argument.
struct ThreadStart {
    function: extern "C-unwind" fn(*mut c_void) -> *mut c_void,
    argument: *mut c_void,
}

/// Registers a new OS thread in the thread list, and then runs its start routine. This function
/// owns no values with destructors during that call, because `pthread_exit` may remove its stack
/// frame.
extern "C-unwind" fn thread_main(start: *mut c_void) -> *mut c_void {
    // SAFETY: `pthread_create` allocated the box and passed it only to this call.
    let ThreadStart { function, argument } = *unsafe { Box::from_raw(start.cast::<ThreadStart>()) };
    threads::register_current_thread();
    function(argument)
}

/// Creates an OS thread and adds it to the thread list. If a lab thread in a simulation calls this
/// function, the run fails, because the simulation could not observe the new thread.
///
/// # Safety
/// The requirements of `pthread_create(3)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn pthread_create(
    thread: *mut libc::pthread_t,
    attributes: *const libc::pthread_attr_t,
    function: extern "C-unwind" fn(*mut c_void) -> *mut c_void,
    argument: *mut c_void,
) -> c_int {
    worker::retire();
    if let Some(sim) = context::sim_in_task() {
        let text = "started an OS thread, which the simulation cannot control. Start threads with \
                    `labrt::thread::spawn` instead";
        sim.fail(VerdictKind::ForeignThread, text, &Frames::capture());
    }
    let start = Box::into_raw(Box::new(ThreadStart { function, argument }));
    let error = original!(
        c"pthread_create":
            fn(*mut libc::pthread_t, *const libc::pthread_attr_t,
               extern "C-unwind" fn(*mut c_void) -> *mut c_void, *mut c_void) -> c_int;
        thread, attributes, thread_main, start.cast::<c_void>()
    );
    if error != 0 {
        // SAFETY: no thread was created, so this function still owns the box.
        drop(unsafe { Box::from_raw(start) });
    }
    error
}

/// Turns an abort in a lab thread of a simulation into a failure of the run. If the cause of the
/// abort is a panic that could not unwind, the failure describes that panic.
///
/// On the real clock, an abort with any other cause aborts the process. The caller may be std's
/// stack overflow handler, where nothing else can be done.
#[unsafe(no_mangle)]
extern "C" fn abort() -> ! {
    panics::end_instead_of_abort();
    if let Some(sim) = context::sim_in_task() {
        let text = "terminated the process by calling `abort`";
        sim.fail(VerdictKind::Abort, text, &Frames::capture());
    }
    original!(c"abort": fn() -> !;)
}

/// Turns an `exit` in a lab thread into a failure of the run. This applies to every exit code,
/// because the test has not finished.
///
/// # Safety
/// The requirements of `exit(3)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn exit(status: c_int) -> ! {
    let text = format!("called `exit` with status {status} before the test finished");
    if let Some(sim) = context::sim_in_task() {
        sim.fail(VerdictKind::Exit, &text, &Frames::capture());
    }
    if let Some(world) = context::current_real_world() {
        let verdict = RuntimeFailure::new(VerdictKind::Exit, format!("{} {text}", thread::label()));
        world.end(EndReason::Verdict(verdict.with_backtrace(&Frames::capture())));
    }
    original!(c"exit": fn(c_int) -> !; status)
}

/// Writes to a file descriptor. If a test has installed a simulated [disk](crate::disk), that disk
/// may stall the write partway through. A lab thread's writes to stdout and stderr are also passed
/// to the callback in [`printing`].
///
/// # Safety
/// The requirements of `write(2)` apply.
#[unsafe(no_mangle)]
unsafe extern "C" fn write(fd: c_int, bytes: *const c_void, count: usize) -> isize {
    let write_range = |from: usize, to: usize| {
        // SAFETY: the caller guarantees `count` readable bytes, and `from` is at most `count`.
        let (bytes, count) = (unsafe { bytes.byte_add(from) }, to - from);
        original!(c"write": fn(c_int, *const c_void, usize) -> isize; fd, bytes, count)
    };
    let stall =
        disk::installed_disk().and_then(|disk| disk.holds_up(regular_file_inode(fd)?, count));
    let Some(Held { after, wait }) = stall else {
        let written = write_range(0, count);
        if matches!(fd, libc::STDOUT_FILENO | libc::STDERR_FILENO) && written > 0 {
            // SAFETY: the kernel has just read `written` bytes from this address.
            printing::notify_listener(unsafe {
                slice::from_raw_parts(bytes.cast(), written.cast_unsigned())
            });
        }
        return written;
    };
    let first_result = if after == 0 { 0 } else { write_range(0, after.min(count)) };
    let Ok(written) = usize::try_from(first_result) else { return first_result };
    wait();
    let second_result = write_range(written, count);
    if second_result < 0 && written > 0 { first_result } else { first_result + second_result }
}

/// Returns the inode number of the open file `fd`, or `None` if it is not a regular file.
fn regular_file_inode(fd: c_int) -> Option<u64> {
    let mut stat = MaybeUninit::<libc::stat>::zeroed();
    // SAFETY: the buffer is large enough for a `libc::stat`, and zeroed memory is a valid value of
    // that type.
    let stat = unsafe {
        if libc::fstat(fd, stat.as_mut_ptr()) != 0 {
            return None;
        }
        stat.assume_init()
    };
    (stat.st_mode & libc::S_IFMT == libc::S_IFREG).then_some(stat.st_ino)
}

/// Replaces the C library's generic `syscall` function, which std uses to wait on futexes.
///
/// The original function is variadic. On the supported platforms, variadic integer arguments are
/// passed in the same way as named arguments. A function with seven integer parameters can
/// therefore replace it. The C library's implementation works in the same way.
///
/// # Safety
/// The requirements of `syscall(2)` apply.
#[unsafe(no_mangle)]
#[allow(clippy::many_single_char_names, reason = "arguments of a generic call have no names")]
unsafe extern "C" fn syscall(
    number: c_long,
    a: c_long,
    b: c_long,
    c: c_long,
    d: c_long,
    e: c_long,
    f: c_long,
) -> c_long {
    if number == libc::SYS_futex {
        record_parker_address(a as usize);
        if let Some(sim) = context::sim_in_task() {
            let word = ptr::with_exposed_provenance::<AtomicU32>(a as usize);
            let time = ptr::with_exposed_provenance::<libc::timespec>(d as usize);
            // SAFETY: the caller guarantees that the arguments are valid for a futex call.
            return match unsafe { simulate_futex(sim, word, b as c_int, c as u32, time) } {
                FutexResult::Woken(lab_threads) if (lab_threads as u32) < c as u32 => {
                    // Also wake OS threads outside the simulation, because they may be waiting on
                    // the same futex, such as the lock of stdout.
                    let remaining = c - lab_threads;
                    // SAFETY: a futex wake uses only the address, and does not access other memory.
                    lab_threads + unsafe { original_syscall(number, a, b, remaining, d, e, f) }
                }
                FutexResult::Woken(count) => count,
                FutexResult::Waited => 0,
                FutexResult::Failed(error) => {
                    set_errno(error);
                    -1
                }
            };
        }
    }
    // SAFETY: the caller's arguments are forwarded unchanged.
    unsafe { original_syscall(number, a, b, c, d, e, f) }
}

/// Calls the C library's original `syscall` function.
///
/// # Safety
/// The requirements of `syscall(2)` apply.
#[allow(clippy::many_single_char_names, reason = "arguments of a generic call have no names")]
unsafe fn original_syscall(
    number: c_long,
    a: c_long,
    b: c_long,
    c: c_long,
    d: c_long,
    e: c_long,
    f: c_long,
) -> c_long {
    original!(
        c"syscall": fn(c_long, c_long, c_long, c_long, c_long, c_long, c_long) -> c_long;
        number, a, b, c, d, e, f
    )
}

/// The result of a futex call by a lab thread.
enum FutexResult {
    /// The call woke the given number of lab threads.
    Woken(c_long),
    /// The thread waited and was woken.
    Waited,
    /// The call failed with the given `errno` value.
    Failed(c_int),
}

/// Simulates a futex call by a lab thread.
///
/// The only supported kind of wait is `FUTEX_WAIT_BITSET`, which the standard library's locks use.
/// Any other wait ends the simulation with a failure. `std::thread::park` also fails, because it
/// waits on a futex that all lab threads share.
///
/// # Safety
/// `word` must be the address of a futex. `time` must be null or point to a `timespec`.
unsafe fn simulate_futex(
    sim: &Sim,
    word: *const AtomicU32,
    operation: c_int,
    value: u32,
    time: *const libc::timespec,
) -> FutexResult {
    match operation & !(libc::FUTEX_PRIVATE_FLAG | libc::FUTEX_CLOCK_REALTIME) {
        libc::FUTEX_WAKE | libc::FUTEX_WAKE_BITSET => {
            FutexResult::Woken(sim.futex_wake(word.addr(), value as usize) as u32 as c_long)
        }
        libc::FUTEX_WAIT_BITSET if word.addr() != PARKER_ADDRESS.get() => {
            // SAFETY: the caller guarantees that `word` is the address of a futex.
            if unsafe { (*word).load(Ordering::SeqCst) } != value {
                return FutexResult::Failed(libc::EAGAIN);
            }
            // SAFETY: the caller guarantees that `time` is null or points to a `timespec`.
            let deadline = unsafe { timespec_to_nanos(time) };
            if sim.futex_wait(word.addr(), value, deadline) {
                FutexResult::Waited
            } else {
                FutexResult::Failed(libc::ETIMEDOUT)
            }
        }
        _ => {
            let text = "blocked in a call that would stop the whole simulation. The simulation \
                        does not support `std::sync::mpsc`, `crossbeam-channel` or \
                        `std::thread::park`. Use `labrt::channel` instead";
            sim.fail(VerdictKind::BlockedOutside, text, &Frames::capture())
        }
    }
}

thread_local! {
    /// The address of the futex that `std::thread::park` uses on this OS thread. All lab threads
    /// share this futex, so parking cannot work in a lab thread.
    static PARKER_ADDRESS: Cell<usize> = const { Cell::new(0) };
    /// Whether `detect_parker_address` is running, so that the next futex address is recorded.
    static IS_DETECTING_PARKER: Cell<bool> = const { Cell::new(false) };
}

/// Finds the address of the futex that `std::thread::park` uses on this OS thread. It parks briefly
/// and records the address in the futex call. Processes that are forked later inherit the result.
pub(super) fn detect_parker_address() {
    if PARKER_ADDRESS.get() != 0 {
        return;
    }
    IS_DETECTING_PARKER.set(true);
    std::thread::park_timeout(Duration::from_nanos(1));
    IS_DETECTING_PARKER.set(false);
}

/// Returns the address range of the futex that [`detect_parker_address`] has found on this thread.
pub(super) fn parker_futex() -> std::ops::Range<usize> {
    let address = PARKER_ADDRESS.get();
    if address == 0 { 0..0 } else { address..address + size_of::<AtomicU32>() }
}

fn record_parker_address(word: usize) {
    if IS_DETECTING_PARKER.get() {
        PARKER_ADDRESS.set(word);
    }
}
