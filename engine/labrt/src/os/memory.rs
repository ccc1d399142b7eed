//! Prepares stacks and the heap once in a parent process. Each fork of that process then runs one
//! simulation.

use std::io;
use std::ops::Range;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use corosensei::stack::{DefaultStack, Stack, StackPointer};

use super::worker::{self, kept_between_runs};

/// Preallocated stacks begin at different multiples of this offset within a page. Otherwise, the
/// most used bytes of all stacks would compete for the same few lines of the CPU's cache.
const STACK_OFFSET_BYTES: usize = 320;
const STACK_OFFSET_COUNT: usize = 13;

kept_between_runs! {
    /// The end of the stacks in the [`StackReserve`] that are already accessible.
    static OPENED_RESERVE_END: AtomicUsize = AtomicUsize::new(0);
}

/// The stack of a lab thread. Its lowest page is a guard page.
pub(crate) enum ThreadStack {
    /// A stack that has a separate memory mapping.
    Mapped(DefaultStack),
    /// A part of a preallocated memory area, which stays mapped until the process exits.
    Preallocated(Range<StackPointer>),
}

// SAFETY: in both variants, the stack has an aligned base and a guard page below it, and nothing
// else uses its memory.
unsafe impl Stack for ThreadStack {
    fn base(&self) -> StackPointer {
        match self {
            Self::Mapped(stack) => stack.base(),
            Self::Preallocated(range) => range.end,
        }
    }

    fn limit(&self) -> StackPointer {
        match self {
            Self::Mapped(stack) => stack.limit(),
            Self::Preallocated(range) => range.start,
        }
    }
}

impl ThreadStack {
    /// Returns the address range of the stack's guard page.
    pub(crate) fn guard_page(&self) -> Range<usize> {
        self.limit().get()..self.limit().get() + page_bytes()
    }

    /// Maps a single stack of `bytes` bytes.
    pub(crate) fn new(bytes: usize) -> io::Result<Self> {
        worker::retire();
        DefaultStack::new(bytes).map(Self::Mapped)
    }

    /// Allocates up to `count` stacks of `bytes` bytes each in one contiguous area. The area is
    /// taken from `reserve` if that has enough space, and is newly mapped otherwise.
    pub(crate) fn allocate_many(
        count: usize,
        bytes: usize,
        reserve: &mut StackReserve,
    ) -> impl Iterator<Item = Self> + use<> {
        let size = size_with_guard(bytes);
        let reserved = reserve.take(count * size);
        let is_accessible = reserved.as_ref().is_some_and(|area| {
            OPENED_RESERVE_END.fetch_max(area.end, Ordering::Relaxed) >= area.end
        });
        let area = reserved.or_else(|| reserve_addresses(count * size));
        let open = |area: &Range<usize>| {
            allow_access(area) && area.clone().step_by(size).all(install_guard_page)
        };
        let area = area.filter(|area| is_accessible || open(area)).unwrap_or_else(|| {
            // A later run of a worker would take the area for accessible.
            worker::retire();
            0..0
        });
        let stack_at = move |(index, bottom): (usize, usize)| {
            let start = StackPointer::new(bottom)?;
            let offset = index % STACK_OFFSET_COUNT * STACK_OFFSET_BYTES;
            Some(Self::Preallocated(start..start.checked_add(size - offset)?))
        };
        area.step_by(size).enumerate().map_while(stack_at)
    }
}

/// Address space that is reserved for stacks.
///
/// The stacks in this space have the same addresses in every run, even in a worker. This matters
/// because some hash maps derive their seed from a stack address.
pub(crate) struct StackReserve {
    free: Range<usize>,
}

impl StackReserve {
    pub(crate) const EMPTY: Self = Self { free: 0..0 };

    /// Reserves address space for `count` stacks of `bytes` bytes each. The reserve is empty if the
    /// mapping fails.
    pub(crate) fn new(count: usize, bytes: usize) -> Self {
        Self { free: reserve_addresses(count * size_with_guard(bytes)).unwrap_or_default() }
    }

    fn take(&mut self, bytes: usize) -> Option<Range<usize>> {
        let start = self.free.start;
        self.free.start = Some(start + bytes).filter(|&end| end <= self.free.end)?;
        Some(start..self.free.start)
    }
}

/// Returns the total size of a stack of `bytes` bytes, its offset and its guard page, rounded up to
/// whole pages.
fn size_with_guard(bytes: usize) -> usize {
    let page = page_bytes();
    page + (bytes + (STACK_OFFSET_COUNT - 1) * STACK_OFFSET_BYTES).next_multiple_of(page)
}

/// Reserves `bytes` bytes of address space. The memory is inaccessible until [`allow_access`] is
/// called.
pub(super) fn reserve_addresses(bytes: usize) -> Option<Range<usize>> {
    worker::retire();
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS | libc::MAP_NORESERVE;
    // SAFETY: the kernel chooses an unused address, so no existing mapping is affected.
    let area = unsafe { libc::mmap(std::ptr::null_mut(), bytes, libc::PROT_NONE, flags, -1, 0) };
    let start = area.expose_provenance();
    (area != libc::MAP_FAILED).then(|| start..start + bytes)
}

/// Makes an area from [`reserve_addresses`] readable and writable. Returns `true` on success.
pub(super) fn allow_access(area: &Range<usize>) -> bool {
    let start = std::ptr::with_exposed_provenance_mut(area.start);
    // SAFETY: the area is not in use yet.
    unsafe { libc::mprotect(start, area.len(), libc::PROT_READ | libc::PROT_WRITE) == 0 }
}

/// Turns the page at `address` into a guard page, and returns `true` on success. The page must be
/// in an area from [`reserve_addresses`].
fn install_guard_page(address: usize) -> bool {
    let (bottom, page) = (std::ptr::with_exposed_provenance_mut(address), page_bytes());
    // SAFETY: the page is not in use yet.
    unsafe {
        libc::madvise(bottom, page, MADV_GUARD_INSTALL) == 0
            && *MADV_GUARD_WORKS.get_or_init(|| is_unreadable(bottom.cast()))
            || libc::mprotect(bottom, page, libc::PROT_NONE) == 0
    }
}

/// Returns the page size in bytes. It is 4 KiB on x86-64, and 4, 16 or 64 KiB on ARM64.
pub(super) fn page_bytes() -> usize {
    // SAFETY: `sysconf` takes and returns only integers.
    unsafe { libc::sysconf(libc::_SC_PAGESIZE) as usize }
}

/// The `madvise` option that installs guard pages without splitting a mapping, which keeps `fork`
/// cheap. It is available since Linux 6.13.
const MADV_GUARD_INSTALL: libc::c_int = 102;

static MADV_GUARD_WORKS: OnceLock<bool> = OnceLock::new();

/// Returns whether the kernel fails to read from `address`. This check is needed because emulators
/// accept `madvise` options that they then ignore.
fn is_unreadable(address: *const libc::c_char) -> bool {
    // SAFETY: only the kernel reads from the address, and it validates the address first.
    let failed = unsafe { libc::access(address, libc::F_OK) } != 0;
    failed && io::Error::last_os_error().raw_os_error() == Some(libc::EFAULT)
}

/// Spawns and joins a thread, so that the C library caches its stack and heap for the next thread.
/// The heap is grown to `bytes` bytes. `bytes` must be below the `M_MMAP_THRESHOLD` that
/// `grow_heap_in_steps` sets.
pub(crate) fn prepare_thread(bytes: usize) {
    let grow = move || drop(std::hint::black_box(Vec::<u8>::with_capacity(bytes)));
    let _ = std::thread::Builder::new().spawn(grow).map(std::thread::JoinHandle::join);
}

/// Configures the allocator to grow the heap in large steps. Otherwise, a thread's heap would need
/// one `mprotect` call for each page.
pub(crate) fn grow_heap_in_steps() {
    // Setting `M_TOP_PAD` stops glibc from adjusting the two thresholds automatically. They must be
    // set too, because their defaults are only 128 KiB.
    #[cfg(target_env = "gnu")]
    for (setting, bytes) in [
        (libc::M_TOP_PAD, 1 << 20),
        (libc::M_MMAP_THRESHOLD, 4 << 20),
        (libc::M_TRIM_THRESHOLD, 8 << 20),
    ] {
        // SAFETY: `mallopt` takes and returns only integers.
        unsafe { libc::mallopt(setting, bytes) };
    }
}
