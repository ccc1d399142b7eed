//! Prepares stacks and the heap once in a parent process. Each fork of that process then runs one
//! simulation.

use std::io;
use std::ops::Range;
use std::sync::OnceLock;

use corosensei::stack::{DefaultStack, Stack, StackPointer};

/// The stack of a lab thread. Its lowest page is a guard page.
pub(crate) enum ThreadStack {
    /// A stack that has a separate memory mapping.
    Mapped(DefaultStack),
    /// A part of a preallocated memory area, which stays mapped until the process exits.
    Preallocated(Range<StackPointer>),
}

// SAFETY: in both variants, the stack consists of whole pages that nothing else uses, and has a
// guard page below it.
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
        let is_accessible = reserved.is_some() && reserve.is_accessible;
        let area = reserved.or_else(|| reserve_addresses(count * size));
        let area = area.filter(|area| is_accessible || allow_access(area));
        let stack_at = move |bottom: usize| {
            let start = StackPointer::new(bottom)
                .filter(|_| is_accessible || install_guard_page(bottom))?;
            Some(Self::Preallocated(start..start.checked_add(size)?))
        };
        area.unwrap_or_default().step_by(size).map_while(stack_at)
    }
}

/// Address space that is reserved for stacks.
///
/// A thread's stack gets the same address whether or not the space was [made
/// accessible](Self::make_accessible) in advance. This matters because some hash maps derive their
/// seed from a stack address.
pub(crate) struct StackReserve {
    free: Range<usize>,
    is_accessible: bool,
}

impl StackReserve {
    pub(crate) const EMPTY: Self = Self { free: 0..0, is_accessible: false };

    /// Reserves address space for `count` stacks of `bytes` bytes each. The reserve is empty if the
    /// mapping fails.
    pub(crate) fn new(count: usize, bytes: usize) -> Self {
        Self {
            free: reserve_addresses(count * size_with_guard(bytes)).unwrap_or_default(),
            is_accessible: false,
        }
    }

    /// Makes all remaining stacks accessible, and returns their address range. `bytes` is the size
    /// of one stack.
    pub(crate) fn make_accessible(&mut self, bytes: usize) -> Range<usize> {
        let range = self.free.clone();
        self.is_accessible = allow_access(&range)
            && range.clone().step_by(size_with_guard(bytes)).all(install_guard_page);
        range
    }

    fn take(&mut self, bytes: usize) -> Option<Range<usize>> {
        let start = self.free.start;
        self.free.start = Some(start + bytes).filter(|&end| end <= self.free.end)?;
        Some(start..self.free.start)
    }
}

/// Returns the total size of a stack of `bytes` bytes and its guard page, rounded up to whole
/// pages.
fn size_with_guard(bytes: usize) -> usize {
    let page = page_bytes();
    page + bytes.next_multiple_of(page)
}

/// Reserves `bytes` bytes of address space. The memory is inaccessible until [`allow_access`] is
/// called.
fn reserve_addresses(bytes: usize) -> Option<Range<usize>> {
    let flags = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
    // SAFETY: the kernel chooses an unused address, so no existing mapping is affected.
    let area = unsafe { libc::mmap(std::ptr::null_mut(), bytes, libc::PROT_NONE, flags, -1, 0) };
    let start = area.expose_provenance();
    (area != libc::MAP_FAILED).then(|| start..start + bytes)
}

/// Makes an area from [`reserve_addresses`] readable and writable. Returns `true` on success.
fn allow_access(area: &Range<usize>) -> bool {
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
fn page_bytes() -> usize {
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
