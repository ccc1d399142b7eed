//! Provides a global allocator that is faster than `malloc`, and that a worker can reset.
//!
//! A process has two arenas, and each is used by one thread without locks. The simulation has an
//! arena of its own, so the addresses in a run do not depend on what the process did before the
//! run. This matters for replays, because some hash maps derive their seed from an address.
//!
//! An arena rounds each size up to a *size class*, and keeps a list of free blocks for each class.
//! It never merges blocks. To limit the wasted memory, an arena is small. Large blocks, and blocks
//! that do not fit any more, come from the system's allocator.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::ops::Range;
use std::ptr;
use std::sync::atomic::{AtomicUsize, Ordering, compiler_fence};

use super::retire;
use crate::os::memory::{allow_access, reserve_addresses};

const ARENA_BYTES: usize = 64 << 20;
const MAX_BLOCK_BYTES: usize = 8 << 20;
/// The size of the smallest block. All blocks have at least this alignment.
const UNIT_BYTES: usize = 16;
/// Up to this size, every multiple of `UNIT_BYTES` is a size class. Above it, there are four
/// classes for each power of two.
const MAX_SMALL_BYTES: usize = 1024;
const CLASS_COUNT: usize = size_class(MAX_BLOCK_BYTES).0 + 1;

/// The start of the first arena, which the second arena follows. It is 0 if there are no arenas.
static FIRST_ARENA: AtomicUsize = AtomicUsize::new(0);
/// The start of the second arena, until a simulation takes that arena. Otherwise 0.
static UNUSED_ARENA: AtomicUsize = AtomicUsize::new(0);

/// The arena of one thread.
struct Arena {
    /// Whether allocations come from this arena instead of from the system.
    is_active: Cell<bool>,
    start: Cell<usize>,
    /// The start of the memory that has never been allocated.
    next: Cell<usize>,
    /// The address of the first free block of each size class, or 0. A free block begins with the
    /// address of the next free block.
    free_lists: [Cell<usize>; CLASS_COUNT],
}

thread_local! {
    static ARENA: Arena = const {
        Arena {
            is_active: Cell::new(false),
            start: Cell::new(0),
            next: Cell::new(0),
            free_lists: [const { Cell::new(0) }; CLASS_COUNT],
        }
    };
}

/// Maps both arenas, and makes the calling thread use the first. Call this function at most once.
pub(crate) fn prepare() {
    let Some(area) = reserve_addresses(2 * ARENA_BYTES).filter(allow_access) else { return };
    FIRST_ARENA.store(area.start, Ordering::Relaxed);
    UNUSED_ARENA.store(area.start + ARENA_BYTES, Ordering::Relaxed);
    ARENA.with(|arena| arena.activate(area.start));
}

/// Makes the calling thread use the simulation's arena, if that arena exists and is unused.
pub(crate) fn enter_simulation() {
    let start = UNUSED_ARENA.swap(0, Ordering::Relaxed);
    if start != 0 {
        ARENA.with(|arena| arena.activate(start));
    }
}

/// Returns the part of the calling thread's arena that has been allocated so far.
pub(super) fn used_range() -> Range<usize> {
    ARENA.with(|arena| arena.start.get()..arena.next.get())
}

/// Runs `work` with the system's allocator. Its allocations survive the reset of a worker, and do
/// not affect the addresses in the arena.
pub(in crate::os) fn bypass<T>(work: impl FnOnce() -> T) -> T {
    let was_active = ARENA.with(|arena| arena.is_active.replace(false));
    let result = work();
    ARENA.with(|arena| arena.is_active.set(was_active));
    result
}

/// Returns the index and the block size of the smallest size class that can hold `bytes` bytes.
#[inline]
const fn size_class(bytes: usize) -> (usize, usize) {
    if bytes <= MAX_SMALL_BYTES {
        let units = bytes.div_ceil(UNIT_BYTES);
        return (units, units * UNIT_BYTES);
    }
    let power = (bytes - 1).ilog2();
    // This is 5, 6, 7 or 8.
    let quarters = ((bytes - 1) >> (power - 2)) + 1;
    let earlier_classes =
        MAX_SMALL_BYTES / UNIT_BYTES + 4 * (power - MAX_SMALL_BYTES.ilog2()) as usize;
    (earlier_classes + quarters - 4, quarters << (power - 2))
}

fn is_in_any_arena(block: *mut u8) -> bool {
    let first = FIRST_ARENA.load(Ordering::Relaxed);
    first != 0 && block.addr().wrapping_sub(first) < 2 * ARENA_BYTES
}

impl Arena {
    fn activate(&self, start: usize) {
        self.free_lists.iter().for_each(|list| list.set(0));
        self.start.set(start);
        self.next.set(start);
        self.is_active.set(true);
    }

    #[inline]
    fn owns(&self, block: *mut u8) -> bool {
        self.is_active.get() && block.addr().wrapping_sub(self.start.get()) < ARENA_BYTES
    }

    /// Takes a block for `layout` from its free list. The size must not exceed `MAX_BLOCK_BYTES`.
    #[inline]
    fn reuse_block(&self, layout: Layout) -> Option<*mut u8> {
        let list = &self.free_lists[size_class(layout.size()).0];
        let block = ptr::with_exposed_provenance_mut::<usize>(list.get());
        let is_aligned = layout.align() <= UNIT_BYTES || list.get() & (layout.align() - 1) == 0;
        (self.is_active.get() && !block.is_null() && is_aligned).then(|| {
            // SAFETY: A free block is aligned, and begins with the address of the next free block.
            list.set(unsafe { block.read() });
            block.cast()
        })
    }

    /// Returns a block from this arena or from the system.
    ///
    /// # Safety
    /// The size of `layout` must not be 0.
    #[inline(never)]
    unsafe fn allocate(&self, layout: Layout) -> *mut u8 {
        // SAFETY: The caller guarantees that the size is not 0.
        self.take_block(layout).unwrap_or_else(|| unsafe { self.system().alloc(layout) })
    }

    /// Returns a block for `layout`, or `None` if the block must come from the system.
    fn take_block(&self, layout: Layout) -> Option<*mut u8> {
        if !self.is_active.get() || layout.size() > MAX_BLOCK_BYTES {
            return None;
        }
        if let Some(block) = self.reuse_block(layout) {
            return Some(block);
        }
        let (_, bytes) = size_class(layout.size());
        let align_mask = layout.align() - 1;
        let address = self.next.get().checked_add(align_mask)? & !align_mask;
        if address.wrapping_sub(self.start.get()) > ARENA_BYTES.wrapping_sub(bytes) {
            return None;
        }
        self.next.set(address.wrapping_add(bytes));
        Some(ptr::with_exposed_provenance_mut(address))
    }

    /// Returns the system's allocator. A worker cannot undo a run's use of that allocator.
    #[cold]
    fn system(&self) -> System {
        if self.is_active.get() {
            retire();
        }
        System
    }
}

/// The global allocator of the programs that execute runs. It behaves like the system's allocator
/// until [`prepare_memory`](crate::host::prepare_memory) is called.
#[derive(Debug)]
pub struct Allocator;

// SAFETY: Each block of an arena has the size of its class, is aligned as requested, and is either
// in use or in one free list. Only one thread allocates from an arena. The address of a block shows
// whether the block belongs to an arena or to the system.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        ARENA.with(|arena| {
            // This condition lets the compiler drop most branches for the usual block.
            let is_usual = layout.size() <= MAX_SMALL_BYTES && layout.align() <= UNIT_BYTES;
            let reused = if is_usual { arena.reuse_block(layout) } else { None };
            // SAFETY: The caller guarantees that the layout is valid for an allocation.
            reused.unwrap_or_else(|| unsafe { arena.allocate(layout) })
        })
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        ARENA.with(|arena| match arena.take_block(layout) {
            Some(block) => {
                // SAFETY: The block is unused, and has at least this size.
                unsafe { block.write_bytes(0, layout.size()) };
                block
            }
            // SAFETY: The caller guarantees that the layout is valid for an allocation.
            None => unsafe { arena.system().alloc_zeroed(layout) },
        })
    }

    /// Frees a block. A block in another thread's arena is leaked.
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        ARENA.with(|arena| {
            if arena.owns(block) {
                let list = &arena.free_lists[size_class(layout.size()).0];
                // SAFETY: The caller no longer uses the block, which has room for an address.
                unsafe { block.cast::<[u8; size_of::<usize>()]>().write(list.get().to_ne_bytes()) };
                // A signal handler may allocate, so the list must be valid at every instruction.
                compiler_fence(Ordering::SeqCst);
                list.set(block.expose_provenance());
            } else if !is_in_any_arena(block) {
                // SAFETY: The system has allocated the block with this layout.
                unsafe { arena.system().dealloc(block, layout) };
            }
        });
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, new_bytes: usize) -> *mut u8 {
        ARENA.with(|arena| {
            if arena.owns(block) && size_class(new_bytes).0 == size_class(layout.size()).0 {
                return block;
            }
            if !is_in_any_arena(block) {
                // SAFETY: The system has allocated the block, and the caller guarantees the rest.
                return unsafe { arena.system().realloc(block, layout, new_bytes) };
            }
            // SAFETY: The caller guarantees that the new layout is valid, and that `block` has
            // `layout`. Two blocks that are both in use do not overlap.
            unsafe {
                let moved =
                    self.alloc(Layout::from_size_align_unchecked(new_bytes, layout.align()));
                if !moved.is_null() {
                    ptr::copy_nonoverlapping(block, moved, new_bytes.min(layout.size()));
                    self.dealloc(block, layout);
                }
                moved
            }
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn size_classes_are_consecutive_and_waste_at_most_a_quarter() {
        let mut previous = (0, 0);
        while previous.1 < MAX_BLOCK_BYTES {
            let smallest = previous.1 + 1;
            let (class, bytes) = size_class(smallest);
            assert_eq!((class, size_class(bytes)), (previous.0 + 1, (class, bytes)));
            assert!(bytes % UNIT_BYTES == 0 && bytes - smallest <= UNIT_BYTES.max(smallest / 4));
            previous = (class, bytes);
        }
        assert_eq!(previous.0 + 1, CLASS_COUNT);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(40))]

        /// The sizes reach beyond the largest block, and their sum can exceed the arena.
        #[test]
        fn blocks_are_aligned_and_keep_their_contents(
            steps in prop::collection::vec((0..8_usize, 0..24_u32, 1..64_usize, 0..13_u32), 0..80),
        ) {
            let area = reserve_addresses(2 * ARENA_BYTES).filter(allow_access).unwrap();
            FIRST_ARENA.store(area.start, Ordering::Relaxed);
            ARENA.with(|arena| arena.activate(area.start));
            let mut blocks: [Option<(*mut u8, Layout)>; 8] = [None; 8];
            for (index, power, extra, align_power) in steps {
                let bytes = (1 << power) + extra;
                let mark = index as u8 + 1;
                // SAFETY: Each block is used with its layout, and only until it is freed.
                blocks[index] = unsafe {
                    let has_ends = |block: *mut u8, bytes: usize, expected| {
                        [block.read(), block.add(bytes - 1).read()] == [expected; 2]
                    };
                    let (block, align) = if let Some((block, layout)) = blocks[index].take() {
                        prop_assert!(has_ends(block, layout.size(), mark));
                        if extra % 2 == 0 {
                            Allocator.dealloc(block, layout);
                            continue;
                        }
                        let moved = Allocator.realloc(block, layout, bytes);
                        prop_assert!(has_ends(moved, bytes.min(layout.size()), mark));
                        (moved, layout.align())
                    } else {
                        let layout = Layout::from_size_align(bytes, 1 << align_power).unwrap();
                        let block = Allocator.alloc_zeroed(layout);
                        prop_assert!(has_ends(block, bytes, 0));
                        (block, layout.align())
                    };
                    prop_assert_eq!(block.addr() % align, 0);
                    block.write_bytes(mark, bytes);
                    Some((block, Layout::from_size_align(bytes, align).unwrap()))
                };
            }
        }
    }
}
