//! Tests the runtime with a global allocator that reads the clock, as some allocators do to release
//! memory periodically. The runtime allocates while it handles a call from a lab thread. It must
//! not mistake the allocator's clock call for a call from that thread.

#![allow(unsafe_code, reason = "a global allocator is unsafe")]
#![allow(clippy::disallowed_methods, reason = "the allocator knows nothing of labrt")]

mod common;

use std::alloc::{GlobalAlloc, Layout, System};
use std::hint::black_box;
use std::time::Instant;

use labrt::channel;
use labrt::thread;

struct ClockReadingAllocator;

// SAFETY: Every call is forwarded unchanged to the system allocator.
unsafe impl GlobalAlloc for ClockReadingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        black_box(Instant::now());
        // SAFETY: The caller guarantees the requirements of `GlobalAlloc::alloc`.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, memory: *mut u8, layout: Layout) {
        // SAFETY: The caller guarantees the requirements of `GlobalAlloc::dealloc`.
        unsafe { System.dealloc(memory, layout) }
    }
}

#[global_allocator]
static ALLOCATOR: ClockReadingAllocator = ClockReadingAllocator;

#[test]
fn simulation_works_with_an_allocator_that_reads_the_clock() {
    common::in_simulated_worlds(|| {
        let (send, receive) = channel::unbounded();
        for number in 0..20 {
            let send = send.clone();
            thread::spawn(move || send.send((thread::label(), vec![number; 100])).unwrap());
        }
        drop(send);
        assert_eq!(receive.iter().count(), 20);
    });
}
