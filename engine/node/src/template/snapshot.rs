//! A copy of this process's memory, by which all of it is put back as it was.
//!
//! Putting it back allocates nothing: a run may have left the heap in any state.

use std::fs::{self, File};
use std::io::Read;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{ptr, slice};

use libc::{MAP_ANONYMOUS, MAP_FAILED, MAP_FIXED, MAP_NORESERVE, MAP_PRIVATE};
use libc::{PROT_NONE, PROT_READ, PROT_WRITE};

/// Before Linux 6.13, each prepared stack is two mappings.
const MOST_MAPPINGS: usize = 512;

/// A server gives up when runs have left it with more memory, which counts against the next one.
const MOST_KILOBYTES: usize = 32 << 10;

/// Free addresses of less than this are a guard, which no run changes.
const GUARD_BYTES: usize = 1 << 20;

/// The memory of this process at one moment, except for the stack of its first thread.
pub(super) struct Snapshot {
    mappings: [Mapping; MOST_MAPPINGS],
    count: usize,
    /// The end of the heap, as `brk` has it.
    heap_end: libc::c_long,
    page: usize,
    /// The pages of all writable mappings, one after the other.
    copy: *mut u8,
    /// For each of these pages, whether anybody has used it so far. The others are still zero.
    used: &'static mut [u8],
}

#[derive(Clone, Copy)]
struct Mapping {
    start: usize,
    end: usize,
    kind: Kind,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    /// Variables that begin with what a file holds.
    Data,
    /// Writable memory that begins as zeros.
    Anonymous,
    /// Addresses that are kept free, such as those into which a thread's heap grows.
    Reserved,
    /// Code, constants, and the snapshot's own memory.
    Kept,
    /// The stack of the first thread. No run maps anything above it.
    Stack,
}

impl Snapshot {
    /// Takes the snapshot, in a process that has one thread. It leaves out `stacks`, on which
    /// nothing lives yet. `None` if the system does not tell enough.
    pub(super) fn take(stacks: Range<usize>) -> Option<Self> {
        // SAFETY: both calls take and return numbers. `brk` refuses 0, and returns the end.
        let (page, heap_end) = unsafe {
            (libc::sysconf(libc::_SC_PAGESIZE) as usize, || libc::syscall(libc::SYS_brk, 0))
        };
        let mappings = [Mapping { start: 0, end: 0, kind: Kind::Kept }; MOST_MAPPINGS];
        let (copy, used) = (ptr::null_mut(), &mut []);
        let mut this = Self { mappings, count: 0, heap_end: heap_end(), page, copy, used };

        this.read_mappings(slice::from_ref(&stacks))?;
        let bytes: usize = writable(this.mappings()).map(Mapping::bytes).sum();
        let all = bytes + (bytes / page).next_multiple_of(page);
        this.copy = map_far_away(all)?;
        // SAFETY: these bytes of the new mapping are zero, and nothing else points at them.
        this.used = unsafe { slice::from_raw_parts_mut(this.copy.add(bytes), bytes / page) };
        this.read_mappings(&[stacks, this.copy.addr()..this.copy.addr() + all])?;
        // The lists were read into the heap, which must not have grown by that.
        let is_same = writable(this.mappings()).map(Mapping::bytes).sum::<usize>() == bytes;
        (is_same && heap_end() == this.heap_end).then_some(())?;

        // SAFETY: both are whole pages that nobody else uses, in a process with one thread.
        this.for_used_pages(|live, copy| unsafe { ptr::copy_nonoverlapping(live, copy, page) })?;
        Some(this)
    }

    /// Puts the memory back: what was mapped since is gone, and each byte is what it was. `None`
    /// if that is not certain; the process can then only end.
    ///
    /// # Safety
    /// Nobody else may use this memory, and the caller may hold nothing that it got from the heap
    /// after the snapshot.
    pub(super) unsafe fn restore(&mut self) -> Option<()> {
        // SAFETY: nobody uses what lies beyond the heap's old end.
        (unsafe { libc::syscall(libc::SYS_brk, self.heap_end) } == self.heap_end).then_some(())?;
        for pair in self.mappings().windows(2) {
            let [Mapping { start, end, kind }, next] = [pair[0], pair[1]];
            // The stack may have grown since.
            let room = if next.kind == Kind::Stack { GUARD_BYTES } else { 0 };
            let gap = next.start.saturating_sub(end + room);
            // SAFETY: nothing was there at the snapshot, so only the run knew of it.
            let is_free = gap == 0 || unsafe { libc::munmap(address(end).cast(), gap) } == 0;
            let is_reserved = kind != Kind::Reserved || end - start < GUARD_BYTES || {
                let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE | MAP_FIXED;
                // SAFETY: nothing could be stored there at the snapshot.
                MAP_FAILED
                    != unsafe {
                        libc::mmap(address(start).cast(), end - start, PROT_NONE, flags, -1, 0)
                    }
            };
            (is_free && is_reserved).then_some(())?;
        }
        let page = self.page;
        // SAFETY: both are whole pages, and the caller says that nobody else uses them.
        self.for_used_pages(|live, copy| unsafe {
            // A short run leaves most pages alone, and reading is faster than writing.
            if slice::from_raw_parts(live, page) != slice::from_raw_parts(copy, page) {
                ptr::copy_nonoverlapping(copy, live, page);
            }
        })
    }

    fn mappings(&self) -> &[Mapping] {
        &self.mappings[..self.count]
    }

    /// Calls `each` with every writable page that was ever used, and with the place of its copy.
    fn for_used_pages(&mut self, each: impl Fn(*mut u8, *mut u8)) -> Option<()> {
        const PAGES_AT_ONCE: usize = 4096;
        let (page, mut number) = (self.page, 0);
        for mapping in writable(&self.mappings[..self.count]) {
            for start in (mapping.start..mapping.end).step_by(PAGES_AT_ONCE * page) {
                let pages = PAGES_AT_ONCE.min((mapping.end - start) / page);
                let mut resident = [1; PAGES_AT_ONCE];
                if mapping.kind == Kind::Anonymous {
                    let (start, answer) = (address(start).cast(), resident.as_mut_ptr());
                    // SAFETY: the kernel writes one byte for each page.
                    (unsafe { libc::mincore(start, pages * page, answer) } == 0).then_some(())?;
                }
                let used = &mut self.used[number..number + pages];
                used.iter_mut().zip(resident).for_each(|(used, now)| *used |= now & 1);
                for at in memchr::memchr_iter(1, used) {
                    each(address(start + at * page), self.copy.wrapping_add((number + at) * page));
                }
                number += pages;
            }
        }
        // A page in swap looks like one that was never used.
        let mut status = [0; 8 << 10];
        let status = read("/proc/self/status", &mut status)?;
        let kilobytes = |name| -> Option<usize> {
            status.split_once(name)?.1.split_whitespace().next()?.parse().ok()
        };
        (kilobytes("VmSwap:")? == 0 && kilobytes("RssAnon:")? < MOST_KILOBYTES).then_some(())
    }

    /// Lists the mappings up to the first thread's stack. The addresses `kept` are not put back.
    fn read_mappings(&mut self, kept: &[Range<usize>]) -> Option<()> {
        self.count = 0;
        for line in fs::read_to_string("/proc/self/maps").ok()?.lines() {
            let Mapping { mut start, end: last, kind } = Mapping::parse(line)?;
            // The kernel joins neighbours, so a line may reach into what is kept.
            while start < last {
                let borders = kept.iter().flat_map(|range| [range.start, range.end]);
                let end = borders.filter(|&border| border > start).fold(last, usize::min);
                let is_kept = kept.iter().any(|range| range.contains(&start));
                self.push(Mapping { start, end, kind: if is_kept { Kind::Kept } else { kind } })?;
                start = end;
            }
            if kind == Kind::Stack {
                return Some(());
            }
        }
        None
    }

    fn push(&mut self, next: Mapping) -> Option<()> {
        match self.mappings[..self.count].last_mut() {
            Some(last) if (last.end, last.kind) == (next.start, next.kind) => last.end = next.end,
            _ => {
                *self.mappings.get_mut(self.count)? = next;
                self.count += 1;
            }
        }
        Some(())
    }
}

impl Mapping {
    /// Reads a line of `/proc/self/maps`. `None` for shared memory, which cannot be put back.
    fn parse(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace();
        let (start, end) = words.next()?.split_once('-')?;
        let (access, is_file) = (words.next()?, words.nth(2)? != "0");
        let kind = match access.as_bytes() {
            _ if words.next() == Some("[stack]") => Kind::Stack,
            [_, b'w', _, b's'] => return None,
            [_, b'w', ..] if is_file => Kind::Data,
            [_, b'w', ..] => Kind::Anonymous,
            b"---p" if !is_file => Kind::Reserved,
            _ => Kind::Kept,
        };
        let number = |text| usize::from_str_radix(text, 16).ok();
        Some(Self { start: number(start)?, end: number(end)?, kind })
    }

    fn bytes(&self) -> usize {
        self.end - self.start
    }
}

fn writable(all: &[Mapping]) -> impl Iterator<Item = &Mapping> {
    all.iter().filter(|it| matches!(it.kind, Kind::Data | Kind::Anonymous))
}

fn address(number: usize) -> *mut u8 {
    ptr::with_exposed_provenance_mut(number)
}

/// Reads a whole file into `buffer`; `None` if it does not fit.
fn read<'a>(path: &str, buffer: &'a mut [u8]) -> Option<&'a str> {
    let (mut file, mut length) = (File::open(path).ok()?, 0);
    while length < buffer.len() {
        match file.read(&mut buffer[length..]).ok()? {
            0 => return str::from_utf8(&buffer[..length]).ok(),
            bytes => length += bytes,
        }
    }
    None
}

/// Maps `bytes` of zeros between two guards, away from where the kernel puts mappings. So a run
/// gets the addresses that it gets in a process without them, such as that of a replay.
pub(super) fn map_far_away(bytes: usize) -> Option<*mut u8> {
    /// At least a page on each system.
    const GUARD: usize = 128 << 10;
    static NEXT: AtomicUsize = AtomicUsize::new(0);
    let all = bytes + 2 * GUARD;
    // Mappings go down from the stack, or up from a third of the way to it. Only the first call
    // looks at the stack: from another depth, the next area would overlap the last one.
    let first = ((&raw const all).addr() / 4).next_multiple_of(GUARD);
    let _ = NEXT.compare_exchange(0, first, Ordering::Relaxed, Ordering::Relaxed);
    let hint = NEXT.fetch_add(all.next_multiple_of(GUARD), Ordering::Relaxed);
    let flags = MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE;
    // SAFETY: without `MAP_FIXED` the kernel chooses a free place, and only that is opened.
    unsafe {
        let area = libc::mmap(address(hint).cast(), all, PROT_NONE, flags, -1, 0);
        let inside = area.wrapping_byte_add(GUARD);
        let is_mapped =
            area != MAP_FAILED && libc::mprotect(inside, bytes, PROT_READ | PROT_WRITE) == 0;
        is_mapped.then_some(inside.cast())
    }
}
