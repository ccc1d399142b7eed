//! Takes a snapshot of this process's memory, and restores the memory from that snapshot.
//!
//! Restoring does not allocate, because a run may have left the heap in any state.

use std::fs::{self, File};
use std::io::Read;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{ptr, slice};

use libc::{MAP_ANONYMOUS, MAP_FAILED, MAP_FIXED, MAP_NORESERVE, MAP_PRIVATE};
use libc::{PROT_NONE, PROT_READ, PROT_WRITE};

/// Maximum number of memory mappings in a snapshot. Before Linux 6.13, each thread stack that is
/// allocated in advance needs two mappings.
const MAX_MAPPINGS: usize = 512;

/// Maximum resident memory of a fork server, in KiB. The fork server exits if it uses more memory
/// after a run, because that memory would count toward the next run's limit.
const MAX_RESIDENT_KIB: usize = 32 << 10;

/// A reserved address range that is smaller than this size is treated as a guard area, which runs
/// do not modify.
const GUARD_BYTES: usize = 1 << 20;

/// A copy of this process's memory at one point in time, except for the main thread's stack.
pub(super) struct Snapshot {
    mappings: [Mapping; MAX_MAPPINGS],
    mapping_count: usize,
    /// The end of the heap, as returned by `brk`.
    heap_end: libc::c_long,
    page_size: usize,
    /// A buffer with the saved pages of all writable mappings, stored consecutively.
    saved_pages: *mut u8,
    /// One flag per writable page, which is 1 if the page has ever been used. Unused pages still
    /// contain only zeros.
    used_flags: &'static mut [u8],
}

#[derive(Clone, Copy)]
struct Mapping {
    start: usize,
    end: usize,
    kind: MappingKind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum MappingKind {
    /// Writable memory that is initialized from a file, such as global variables.
    Data,
    /// Writable memory that is initialized with zeros.
    Anonymous,
    /// A reserved address range without access permissions, such as the range into which a thread's
    /// heap grows.
    Reserved,
    /// Memory that is not restored, such as code, constants and the snapshot's own buffer.
    NotRestored,
    /// The stack of the main thread. Runs do not map anything above this stack.
    Stack,
}

impl Snapshot {
    /// Takes a snapshot of this process, which must be single-threaded. The address range `stacks`
    /// must be unused, and is excluded. Returns `None` if the snapshot cannot be taken, for example
    /// because the system does not report the memory mappings.
    pub(super) fn take(stacks: Range<usize>) -> Option<Self> {
        // SAFETY: Both calls take and return only integers. `brk(0)` changes nothing and returns
        // the current end of the heap.
        let (page_size, heap_end) = unsafe {
            (libc::sysconf(libc::_SC_PAGESIZE) as usize, || libc::syscall(libc::SYS_brk, 0))
        };
        let mappings = [Mapping { start: 0, end: 0, kind: MappingKind::NotRestored }; MAX_MAPPINGS];
        let (copy, used) = (ptr::null_mut(), &mut []);
        let mut snapshot = Self {
            mappings,
            mapping_count: 0,
            heap_end: heap_end(),
            page_size,
            saved_pages: copy,
            used_flags: used,
        };

        snapshot.read_mappings(slice::from_ref(&stacks))?;
        let bytes: usize = writable_mappings(snapshot.mappings()).map(Mapping::bytes).sum();
        let total_bytes = bytes + (bytes / page_size).next_multiple_of(page_size);
        snapshot.saved_pages = map_far_away(total_bytes)?;
        // SAFETY: These bytes of the new mapping are initialized to zero, and no other reference
        // points to them.
        snapshot.used_flags = unsafe {
            slice::from_raw_parts_mut(snapshot.saved_pages.add(bytes), bytes / page_size)
        };
        snapshot.read_mappings(&[
            stacks,
            snapshot.saved_pages.addr()..snapshot.saved_pages.addr() + total_bytes,
        ])?;
        // Reading `/proc/self/maps` allocates, so check that the heap and the writable mappings
        // have not grown.
        let is_same =
            writable_mappings(snapshot.mappings()).map(Mapping::bytes).sum::<usize>() == bytes;
        (is_same && heap_end() == snapshot.heap_end).then_some(())?;

        // SAFETY: Both pointers refer to whole pages. Nothing accesses the pages concurrently,
        // because the process is single-threaded.
        snapshot.for_each_used_page(|live, copy| unsafe {
            ptr::copy_nonoverlapping(live, copy, page_size);
        })?;
        Some(snapshot)
    }

    /// Restores the memory to the state of the snapshot, and unmaps everything that was mapped
    /// since then. Returns `None` if the restore may be incomplete. The process must then exit.
    ///
    /// # Safety
    /// No other thread or process may be using this memory. The caller must not hold any heap
    /// allocation that was made after the snapshot.
    pub(super) unsafe fn restore(&mut self) -> Option<()> {
        // SAFETY: The memory beyond the saved end of the heap is not in use.
        (unsafe { libc::syscall(libc::SYS_brk, self.heap_end) } == self.heap_end).then_some(())?;
        for pair in self.mappings().windows(2) {
            let [Mapping { start, end, kind }, next] = [pair[0], pair[1]];
            // Leave a margin below the stack, because the stack may have grown since the snapshot.
            let margin = if next.kind == MappingKind::Stack { GUARD_BYTES } else { 0 };
            let gap = next.start.saturating_sub(end + margin);
            // SAFETY: This address range was unmapped at the time of the snapshot, so only the
            // finished run could have used it.
            let is_free = gap == 0 || unsafe { libc::munmap(pointer_at(end).cast(), gap) } == 0;
            let is_reserved = kind != MappingKind::Reserved || end - start < GUARD_BYTES || {
                let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED;
                // SAFETY: This address range was inaccessible at the time of the snapshot, so it
                // contains no live data.
                MAP_FAILED
                    != unsafe {
                        libc::mmap(pointer_at(start).cast(), end - start, PROT_NONE, flags, -1, 0)
                    }
            };
            (is_free && is_reserved).then_some(())?;
        }
        let page_size = self.page_size;
        // SAFETY: Both pointers refer to whole pages, and the caller guarantees that nothing else
        // uses them.
        self.for_each_used_page(|live, copy| unsafe {
            // Copy only the pages that have changed, because a short run modifies few pages and
            // reading is faster than writing.
            if slice::from_raw_parts(live, page_size) != slice::from_raw_parts(copy, page_size) {
                ptr::copy_nonoverlapping(copy, live, page_size);
            }
        })
    }

    fn mappings(&self) -> &[Mapping] {
        &self.mappings[..self.mapping_count]
    }

    /// Calls `visit` for every writable page that has ever been used, with the page's address and
    /// the address of its saved copy. Returns `None` if the used pages cannot be determined
    /// reliably, or if the process uses too much memory.
    fn for_each_used_page(&mut self, visit: impl Fn(*mut u8, *mut u8)) -> Option<()> {
        const PAGES_PER_BATCH: usize = 4096;
        let (page_size, mut first_page) = (self.page_size, 0);
        for mapping in writable_mappings(&self.mappings[..self.mapping_count]) {
            for start in (mapping.start..mapping.end).step_by(PAGES_PER_BATCH * page_size) {
                let pages = PAGES_PER_BATCH.min((mapping.end - start) / page_size);
                let mut resident = [1; PAGES_PER_BATCH];
                if mapping.kind == MappingKind::Anonymous {
                    let (start, resident_ptr) = (pointer_at(start).cast(), resident.as_mut_ptr());
                    // SAFETY: `mincore` writes one byte per page, and `resident` has room for at
                    // least `pages` bytes.
                    (unsafe { libc::mincore(start, pages * page_size, resident_ptr) } == 0)
                        .then_some(())?;
                }
                let used = &mut self.used_flags[first_page..first_page + pages];
                used.iter_mut()
                    .zip(resident)
                    .for_each(|(used, is_resident)| *used |= is_resident & 1);
                for index in memchr::memchr_iter(1, used) {
                    visit(
                        pointer_at(start + index * page_size),
                        self.saved_pages.wrapping_add((first_page + index) * page_size),
                    );
                }
                first_page += pages;
            }
        }
        // Fail if any memory is swapped out, because `mincore` cannot distinguish a swapped page
        // from an unused page.
        let mut status = [0; 8 << 10];
        let status = read_into_buffer("/proc/self/status", &mut status)?;
        let kilobytes = |name| -> Option<usize> {
            status.split_once(name)?.1.split_whitespace().next()?.parse().ok()
        };
        (kilobytes("VmSwap:")? == 0 && kilobytes("RssAnon:")? < MAX_RESIDENT_KIB).then_some(())
    }

    /// Reads the memory mappings of this process, up to the main thread's stack. The address ranges
    /// in `excluded` are marked as not restored.
    fn read_mappings(&mut self, excluded: &[Range<usize>]) -> Option<()> {
        self.mapping_count = 0;
        for line in fs::read_to_string("/proc/self/maps").ok()?.lines() {
            let Mapping { mut start, end: last, kind } = Mapping::parse(line)?;
            // Split each mapping at the borders of the excluded ranges, because the kernel merges
            // adjacent mappings.
            while start < last {
                let borders = excluded.iter().flat_map(|range| [range.start, range.end]);
                let end = borders.filter(|&border| border > start).fold(last, usize::min);
                let is_excluded = excluded.iter().any(|range| range.contains(&start));
                self.push(Mapping {
                    start,
                    end,
                    kind: if is_excluded { MappingKind::NotRestored } else { kind },
                })?;
                start = end;
            }
            if kind == MappingKind::Stack {
                return Some(());
            }
        }
        None
    }

    fn push(&mut self, next: Mapping) -> Option<()> {
        match self.mappings[..self.mapping_count].last_mut() {
            Some(last) if (last.end, last.kind) == (next.start, next.kind) => last.end = next.end,
            _ => {
                *self.mappings.get_mut(self.mapping_count)? = next;
                self.mapping_count += 1;
            }
        }
        Some(())
    }
}

impl Mapping {
    /// Parses one line of `/proc/self/maps`. Returns `None` for a malformed line, and for writable
    /// shared memory, which cannot be restored.
    fn parse(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let (start, end) = words.next()?.split_once('-')?;
        let (access, is_file) = (words.next()?, words.nth(2)? != "0");
        let kind = match access.as_bytes() {
            _ if words.next() == Some("[stack]") => MappingKind::Stack,
            [_, b'w', _, b's'] => return None,
            [_, b'w', ..] if is_file => MappingKind::Data,
            [_, b'w', ..] => MappingKind::Anonymous,
            b"---p" if !is_file => MappingKind::Reserved,
            _ => MappingKind::NotRestored,
        };
        let number = |text| usize::from_str_radix(text, 16).ok();
        Some(Self { start: number(start)?, end: number(end)?, kind })
    }

    fn bytes(&self) -> usize {
        self.end - self.start
    }
}

fn writable_mappings(mappings: &[Mapping]) -> impl Iterator<Item = &Mapping> {
    mappings
        .iter()
        .filter(|mapping| matches!(mapping.kind, MappingKind::Data | MappingKind::Anonymous))
}

fn pointer_at(address: usize) -> *mut u8 {
    ptr::with_exposed_provenance_mut(address)
}

/// Reads a whole file into `buffer` without allocating. Returns `None` if the file cannot be read
/// or does not fit.
fn read_into_buffer<'a>(path: &str, buffer: &'a mut [u8]) -> Option<&'a str> {
    let (mut file, mut length) = (File::open(path).ok()?, 0);
    while length < buffer.len() {
        match file.read(&mut buffer[length..]).ok()? {
            0 => return str::from_utf8(&buffer[..length]).ok(),
            bytes => length += bytes,
        }
    }
    None
}

/// Maps `bytes` bytes of zeroed memory between two guard areas, far from the addresses that the
/// kernel normally uses. These mappings therefore do not affect the addresses that a run gets. The
/// run gets the same addresses in a process without these mappings, for example in a replay.
pub(super) fn map_far_away(bytes: usize) -> Option<*mut u8> {
    /// Size of each guard area. It is at least one page on every system.
    const GUARD_AREA_BYTES: usize = 128 << 10;
    static NEXT_ADDRESS: AtomicUsize = AtomicUsize::new(0);
    let total_bytes = bytes + 2 * GUARD_AREA_BYTES;
    // Start at a quarter of the stack's address, because the kernel places mappings downward from
    // the stack or upward from a third of the stack's address. Only the first call uses the stack's
    // address. A later call may run at a different stack depth, so its area could otherwise overlap
    // the previous area.
    let first = ((&raw const total_bytes).addr() / 4).next_multiple_of(GUARD_AREA_BYTES);
    let _ = NEXT_ADDRESS.compare_exchange(0, first, Ordering::Relaxed, Ordering::Relaxed);
    let hint =
        NEXT_ADDRESS.fetch_add(total_bytes.next_multiple_of(GUARD_AREA_BYTES), Ordering::Relaxed);
    let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    // SAFETY: Without `MAP_FIXED`, the kernel chooses an unused address range. `mprotect` changes
    // only that new range.
    unsafe {
        let area = libc::mmap(pointer_at(hint).cast(), total_bytes, PROT_NONE, flags, -1, 0);
        let inside = area.wrapping_byte_add(GUARD_AREA_BYTES);
        let is_mapped =
            area != MAP_FAILED && libc::mprotect(inside, bytes, PROT_READ | PROT_WRITE) == 0;
        is_mapped.then_some(inside.cast())
    }
}
