//! Disables a process's direct access to the system's clocks.
//!
//! A program normally reads the time without a system call. It uses memory that the kernel shares
//! with all processes, and the CPU's timestamp counter. A system call filter cannot block either of
//! these sources.

use std::io;

/// Forces this thread, and all threads and processes that it starts, to read the time with a system
/// call. Afterwards, reading the CPU's timestamp counter crashes the process. The process must be
/// single-threaded.
///
/// # Errors
/// Fails if the kernel rejects the request, or if the CPU's counter cannot be disabled.
pub(crate) fn disable_direct_access() -> io::Result<()> {
    let maps = std::fs::read_to_string("/proc/self/maps")?;
    for (start, length) in maps.lines().filter_map(parse_vvar_mapping) {
        let (protection, flags) = (libc::PROT_READ, libc::MAP_PRIVATE | libc::MAP_ANONYMOUS);
        let address = std::ptr::with_exposed_provenance_mut(start);
        // SAFETY: only the kernel's vDSO functions read this memory. They treat zeroes as an
        // unknown clock source and fall back to a system call. For a coarse clock, they return the
        // time 0.
        let mapped =
            unsafe { libc::mmap(address, length, protection, flags | libc::MAP_FIXED, -1, 0) };
        if mapped == libc::MAP_FAILED {
            return Err(io::Error::last_os_error());
        }
    }
    set_counter_access(libc::PR_TSC_SIGSEGV)
}

/// Allows this thread to read the CPU's timestamp counter again.
pub(crate) fn enable_cpu_counter() {
    // Ignore errors. If the system does not support this setting, the counter was never disabled.
    let _ = set_counter_access(libc::PR_TSC_ENABLE);
}

fn set_counter_access(access: std::ffi::c_int) -> io::Result<()> {
    // SAFETY: this `prctl` call takes and returns only integers.
    let failed = unsafe { libc::prctl(libc::PR_SET_TSC, access) } != 0;
    if failed { Err(io::Error::last_os_error()) } else { Ok(()) }
}

/// Parses a line of `/proc/self/maps`. Returns the start and length of the mapping if it contains
/// the kernel's time data. There are several such mappings, and their names all start with `[vvar`.
fn parse_vvar_mapping(line: &str) -> Option<(usize, usize)> {
    let (range, rest) = line.split_once(' ')?;
    let (start, end) = range.split_once('-')?;
    let [start, end] = [start, end].map(|end| usize::from_str_radix(end, 16).ok());
    rest.contains("[vvar").then_some((start?, end? - start?))
}
