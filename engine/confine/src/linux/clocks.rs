//! Tests whether a process can disable its direct access to the machine's clocks. Without that
//! access, the process needs a system call to read the time.

use std::{fs, io};

use rustix::process::TimeStampCounterReadability::{RaiseSIGSEGV, Readable};
use rustix::process::set_time_stamp_counter_readability;

use crate::Error;

/// Checks that direct access to the clocks can be disabled. This process keeps its access to the
/// clocks.
pub(super) fn check_can_disable() -> Result<(), Error> {
    // Two clocks need no system call: the CPU's timestamp counter, and the kernel's `[vvar]` memory
    // pages. Check both.
    let result =
        [RaiseSIGSEGV, Readable].into_iter().try_for_each(set_time_stamp_counter_readability);
    result.map_err(|error| Error::Clocks(error.into()))?;
    match fs::read_to_string("/proc/self/smaps") {
        Ok(maps) if is_vvar_sealed(&maps) => Err(Error::Clocks(io::Error::other(
            "the kernel does not allow removing the `[vvar]` memory pages, which contain the \
             current time",
        ))),
        _ => Ok(()),
    }
}

/// Returns whether the `[vvar]` pages, in which the kernel publishes the time, are sealed and so
/// cannot be replaced. Newer kernels can be configured to seal them.
fn is_vvar_sealed(maps: &str) -> bool {
    let mut lines = maps.lines().skip_while(|line| !line.contains("[vvar"));
    let flags = lines.find_map(|line| line.strip_prefix("VmFlags:"));
    flags.is_some_and(|flags| flags.split_whitespace().any(|flag| flag == "sl"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sealed_vvar_mapping_is_detected_from_the_vm_flags() {
        let maps = |flags: &str| {
            format!(
                "7ff0-7ff1 rw-p 0 00:00 0 [heap]\nVmFlags: rd sl\n\
                 7ffa-7ffe r--p 0 00:00 0 [vvar]\nSize: 16 kB\nVmFlags: {flags}\n"
            )
        };
        assert!(is_vvar_sealed(&maps("rd mr de sl")));
        assert!(!is_vvar_sealed(&maps("rd mr de")));
        assert!(!is_vvar_sealed(""));
    }
}
