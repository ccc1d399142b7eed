//! Finds the parts of the running program's executable in memory.

use std::ffi::{c_int, c_void};
use std::ops::Range;

/// The layout of the executable, without its shared libraries.
pub(super) struct Executable {
    /// The difference between an address in memory and the same address in the file.
    pub(super) base: usize,
    headers: &'static [libc::Elf64_Phdr],
    /// The address of the thread-local variables of the thread that created this value.
    thread_locals: usize,
}

impl Executable {
    /// Asks the dynamic linker for the layout. This function does not allocate, and may be called
    /// from a signal handler.
    pub(super) fn find() -> Self {
        unsafe extern "C" fn read_first_object(
            info: *mut libc::dl_phdr_info,
            _size: usize,
            result: *mut c_void,
        ) -> c_int {
            // SAFETY: The dynamic linker passes a valid `dl_phdr_info`, and the pointer that `find`
            // gave it. The program headers stay mapped until the process exits.
            unsafe {
                let info = &*info;
                *result.cast() = Executable {
                    base: info.dlpi_addr as usize,
                    headers: std::slice::from_raw_parts(info.dlpi_phdr, info.dlpi_phnum.into()),
                    thread_locals: info.dlpi_tls_data.expose_provenance(),
                };
            }
            // Stop the iteration, because the first object is the executable itself.
            1
        }
        let mut executable = Self { base: 0, headers: &[], thread_locals: 0 };
        // SAFETY: The pointer refers to a live variable of the type that the callback writes.
        unsafe { libc::dl_iterate_phdr(Some(read_first_object), (&raw mut executable).cast()) };
        executable
    }

    /// Returns whether `address` is in the executable.
    pub(super) fn contains(&self, address: usize) -> bool {
        self.segments(libc::PT_LOAD, 0).any(|segment| segment.contains(&address))
    }

    /// Returns the address ranges of the segments that have the type `kind` and all of `flags`.
    pub(super) fn segments(&self, kind: u32, flags: u32) -> impl Iterator<Item = Range<usize>> {
        let headers = self.headers.iter();
        headers.filter(move |header| header.p_type == kind && header.p_flags & flags == flags).map(
            |header| {
                let start = self.base + header.p_vaddr as usize;
                start..start + header.p_memsz as usize
            },
        )
    }

    /// Returns the part of the writable segments that the dynamic linker has made read-only.
    pub(super) fn read_only_after_start(&self) -> Range<usize> {
        self.segments(libc::PT_GNU_RELRO, 0).next().unwrap_or_default()
    }

    /// Returns the address range of the thread-local variables of the thread that called
    /// [`find`](Self::find).
    pub(super) fn thread_locals(&self) -> Range<usize> {
        let bytes = self.segments(libc::PT_TLS, 0).next().unwrap_or_default().len();
        self.thread_locals..self.thread_locals + bytes
    }
}
