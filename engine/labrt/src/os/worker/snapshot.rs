//! Saves and restores the statics, the thread-locals and the heap of a worker.
//!
//! The stacks of lab threads are not restored, because safe Rust cannot read the old contents of a
//! stack. The simulation's arena is not saved, because it is empty before a run.

use std::ops::Range;
use std::ptr;

use super::arena;
use crate::os::executable::Executable;

/// Maximum size of a snapshot. For larger statics, a new process is faster than a copy.
const MAX_BYTES: usize = 8 << 20;

/// Declares a static that keeps its value when a worker is restored. The value may own only memory
/// that was allocated in [`arena::bypass`].
macro_rules! kept_between_runs {
    ($item:item) => {
        #[unsafe(link_section = "labrt_kept")]
        $item
    };
}
pub(in crate::os) use kept_between_runs;

// The linker defines these symbols at both ends of the section.
unsafe extern "C" {
    static __start_labrt_kept: u8;
    static __stop_labrt_kept: u8;
}

/// The saved contents of memory areas, each with the address of the area.
pub(super) struct Snapshot(Vec<(usize, Vec<u8>)>);

impl Snapshot {
    /// Saves the statics, the calling thread's arena and thread-locals, and the memory of
    /// another thread, which must be idle. Returns `None` if the program cannot be restored.
    pub(super) fn take(other_thread: [Range<usize>; 2]) -> Option<Self> {
        // A statically linked C library has its variables among the statics of the executable, but
        // its heap elsewhere. Restoring only the variables would corrupt that heap.
        let has_static_libc = cfg!(target_feature = "crt-static");
        let probe = std::hint::black_box(Box::new(0_u8));
        if has_static_libc || !arena::used_range().contains(&(&raw const *probe).addr()) {
            return None;
        }
        drop(probe);
        let kept = (&raw const __start_labrt_kept).addr()..(&raw const __stop_labrt_kept).addr();
        // The saved thread-locals of this thread must say that the arena is active. So allocate the
        // copies first, and fill them after the end of `bypass`.
        let mut snapshot = arena::bypass(|| {
            let executable = Executable::find();
            let statics = (executable.segments(libc::PT_LOAD, libc::PF_W))
                .flat_map(|segment| without(segment, &executable.read_only_after_start()))
                .flat_map(|area| without(area, &kept));
            let others =
                [executable.thread_locals(), arena::used_range()].into_iter().chain(other_thread);
            let areas: Vec<_> = statics.chain(others).filter(|area| !area.is_empty()).collect();
            let is_small = areas.iter().map(Range::len).sum::<usize>() <= MAX_BYTES;
            let copies = areas.into_iter().map(|area| (area.start, vec![0; area.len()]));
            is_small.then(|| Self(copies.collect()))
        })?;
        for (address, copy) in &mut snapshot.0 {
            // SAFETY: The area is mapped, and no other thread is running.
            unsafe {
                ptr::with_exposed_provenance::<u8>(*address).copy_to(copy.as_mut_ptr(), copy.len());
            }
        }
        Some(snapshot)
    }

    /// Copies the saved contents back.
    ///
    /// # Safety
    /// No other thread may be running. No stack that will run again may refer to an allocation that
    /// was made after the snapshot.
    #[inline(never)]
    pub(super) unsafe fn restore(&self) {
        for (address, copy) in &self.0 {
            // Hide the address, so that the compiler assumes that any static may change.
            let area = std::hint::black_box(ptr::with_exposed_provenance_mut::<u8>(*address));
            // SAFETY: The area is writable, and the caller guarantees that nothing is using it.
            unsafe { area.copy_from_nonoverlapping(copy.as_ptr(), copy.len()) };
        }
    }
}

/// Returns the parts of `area` before and after `hole`. Either part may be empty.
fn without(area: Range<usize>, hole: &Range<usize>) -> [Range<usize>; 2] {
    [area.start..area.end.min(hole.start), area.start.max(hole.end)..area.end]
}
