//! Stacks and heap, prepared once by a process whose forks each run a world.

use std::io;
use std::ops::Range;
use std::sync::OnceLock;

use corosensei::stack::{DefaultStack, Stack, StackPointer};

/// The stack of a lab thread. Its lowest page is a guard.
pub(crate) enum ThreadStack {
    /// A mapping of its own.
    Own(DefaultStack),
    /// A part of an area that stays until the process ends.
    Prepared(Range<StackPointer>),
}

// SAFETY: both kinds are whole pages that nothing else uses, above a guard page.
unsafe impl Stack for ThreadStack {
    fn base(&self) -> StackPointer {
        match self {
            Self::Own(stack) => stack.base(),
            Self::Prepared(range) => range.end,
        }
    }

    fn limit(&self) -> StackPointer {
        match self {
            Self::Own(stack) => stack.limit(),
            Self::Prepared(range) => range.start,
        }
    }
}

impl ThreadStack {
    /// Addresses of its guard page.
    pub(crate) fn guard(&self) -> Range<usize> {
        self.limit().get()..self.limit().get() + page_bytes()
    }

    /// Maps one stack of `bytes`.
    pub(crate) fn new(bytes: usize) -> io::Result<Self> {
        DefaultStack::new(bytes).map(Self::Own)
    }

    /// Maps up to `count` stacks of `bytes` in one area.
    pub(crate) fn area(count: usize, bytes: usize) -> impl Iterator<Item = Self> {
        let page = page_bytes();
        let size = page + bytes.next_multiple_of(page);
        let (access, kind) =
            (libc::PROT_READ | libc::PROT_WRITE, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        // SAFETY: the kernel chooses a free place.
        let area = unsafe { libc::mmap(std::ptr::null_mut(), count * size, access, kind, -1, 0) };
        let count = if area == libc::MAP_FAILED { 0 } else { count };
        let stack = move |number: usize| {
            let bottom = area.wrapping_byte_add(number * size);
            // SAFETY: the page is of the new area, which nobody uses yet.
            let is_guarded = unsafe {
                libc::madvise(bottom, page, MADV_GUARD_INSTALL) == 0
                    && *GUARDS_WORK.get_or_init(|| is_unreadable(bottom.cast()))
                    || libc::mprotect(bottom, page, libc::PROT_NONE) == 0
            };
            let start = StackPointer::new(bottom.expose_provenance()).filter(|_| is_guarded)?;
            Some(Self::Prepared(start..start.checked_add(size)?))
        };
        (0..count).map_while(stack)
    }
}

/// The size of a page: 4 KiB on x86-64, and 4, 16 or 64 KiB on ARM64.
fn page_bytes() -> usize {
    // SAFETY: it takes and returns numbers.
    unsafe { libc::sysconf(libc::_SC_PAGESIZE) as usize }
}

/// Makes guard pages without splitting a mapping, which keeps a fork cheap. Linux 6.13 has it.
const MADV_GUARD_INSTALL: libc::c_int = 102;

static GUARDS_WORK: OnceLock<bool> = OnceLock::new();

/// Whether the kernel refuses to read at `address`. Emulators accept advice that they ignore.
fn is_unreadable(address: *const libc::c_char) -> bool {
    // SAFETY: only the kernel reads there, and it checks the address.
    let failed = unsafe { libc::access(address, libc::F_OK) } != 0;
    failed && io::Error::last_os_error().raw_os_error() == Some(libc::EFAULT)
}

/// Starts and ends a thread, whose stack and heap the C library keeps for the next one. That heap
/// has room for `bytes`, which must be fewer than the threshold for mappings below.
pub(crate) fn prepare_thread(bytes: usize) {
    let grow = move || drop(std::hint::black_box(Vec::<u8>::with_capacity(bytes)));
    let _ = std::thread::Builder::new().spawn(grow).map(std::thread::JoinHandle::join);
}

/// Lets the heap grow in large steps. A thread's heap would take one `mprotect` for each page.
pub(crate) fn grow_heap_in_steps() {
    // The first setting stops glibc from adapting the other two, whose defaults are 128 KiB.
    #[cfg(target_env = "gnu")]
    for (setting, bytes) in [
        (libc::M_TOP_PAD, 1 << 20),
        (libc::M_MMAP_THRESHOLD, 4 << 20),
        (libc::M_TRIM_THRESHOLD, 8 << 20),
    ] {
        // SAFETY: it takes and returns numbers.
        unsafe { libc::mallopt(setting, bytes) };
    }
}
