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

    /// Maps up to `count` stacks of `bytes` in one area, which is a part of `reserve` if that has
    /// room.
    pub(crate) fn area(
        count: usize,
        bytes: usize,
        reserve: &mut Reserve,
    ) -> impl Iterator<Item = Self> + use<> {
        let size = with_guard(bytes);
        let reserved = reserve.take(count * size);
        let is_open = reserved.is_some() && reserve.is_open;
        let area = reserved.or_else(|| map(count * size));
        let area = area.filter(|area| is_open || open(area));
        let stack = move |bottom: usize| {
            let start = StackPointer::new(bottom).filter(|_| is_open || guard(bottom))?;
            Some(Self::Prepared(start..start.checked_add(size)?))
        };
        area.unwrap_or_default().step_by(size).map_while(stack)
    }
}

/// Addresses that are kept for stacks. A thread's stack lies at the same place whether they are
/// [opened](Self::open) in advance or not, and some hash maps take their seed from that place.
pub(crate) struct Reserve {
    free: Range<usize>,
    is_open: bool,
}

impl Reserve {
    pub(crate) const NONE: Self = Self { free: 0..0, is_open: false };

    /// Keeps addresses for `count` stacks of `bytes`, or for none if the system refuses.
    pub(crate) fn new(count: usize, bytes: usize) -> Self {
        Self { free: map(count * with_guard(bytes)).unwrap_or_default(), is_open: false }
    }

    /// Makes all its stacks of `bytes` ready for use, and returns their addresses.
    pub(crate) fn open(&mut self, bytes: usize) -> Range<usize> {
        let all = self.free.clone();
        self.is_open = open(&all) && all.clone().step_by(with_guard(bytes)).all(guard);
        all
    }

    fn take(&mut self, bytes: usize) -> Option<Range<usize>> {
        let start = self.free.start;
        self.free.start = Some(start + bytes).filter(|&end| end <= self.free.end)?;
        Some(start..self.free.start)
    }
}

/// The size of a stack of `bytes` and its guard page.
fn with_guard(bytes: usize) -> usize {
    let page = page_bytes();
    page + bytes.next_multiple_of(page)
}

/// Takes free addresses, which cannot be used until they are [opened](open).
fn map(bytes: usize) -> Option<Range<usize>> {
    let kind = libc::MAP_PRIVATE | libc::MAP_ANONYMOUS;
    // SAFETY: the kernel chooses a free place.
    let area = unsafe { libc::mmap(std::ptr::null_mut(), bytes, libc::PROT_NONE, kind, -1, 0) };
    let start = area.expose_provenance();
    (area != libc::MAP_FAILED).then(|| start..start + bytes)
}

/// Lets addresses from [`map`] be read and written.
fn open(area: &Range<usize>) -> bool {
    let start = std::ptr::with_exposed_provenance_mut(area.start);
    // SAFETY: nobody uses the area yet.
    unsafe { libc::mprotect(start, area.len(), libc::PROT_READ | libc::PROT_WRITE) == 0 }
}

/// Makes a guard of the page at `address`, which is in an area from [`map`].
fn guard(address: usize) -> bool {
    let (bottom, page) = (std::ptr::with_exposed_provenance_mut(address), page_bytes());
    // SAFETY: nobody uses the page yet.
    unsafe {
        libc::madvise(bottom, page, MADV_GUARD_INSTALL) == 0
            && *GUARDS_WORK.get_or_init(|| is_unreadable(bottom.cast()))
            || libc::mprotect(bottom, page, libc::PROT_NONE) == 0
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
