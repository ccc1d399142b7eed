//! Resolves addresses to functions and source lines, using the running program's debug information.
//!
//! A guest simulation (one whose clock another process controls) has no file access. Its process
//! must therefore [open](open) the executable before it gives up that access. Reading the debug
//! information is slow and needs a large stack (see [`with_stack`](crate::with_stack)).
//!
//! ```
//! use labrt::symbols;
//!
//! fn elect() {}
//!
//! symbols::open();
//! // Add 1, because `look_up` expects a return address and resolves the byte before it.
//! symbols::look_up(elect as fn() as usize + 1, |symbol| println!("{:?}", symbol.readable_name()));
//! ```

use std::ffi::c_void;
use std::fs::File;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::path::{Path, PathBuf};
use std::ptr;
use std::sync::{Mutex, OnceLock, PoisonError};

use addr2line::gimli::{self, Dwarf, EndianSlice, NativeEndian};
use addr2line::{Context, Location};
use object::read::elf::ElfFile64;
use object::{Object, ObjectSection, SymbolMap, SymbolMapName};

/// The function and the source location that an address resolves to.
#[derive(Clone, Copy, Debug)]
pub struct Symbol<'a> {
    /// The path of the source file, as it was passed to the compiler.
    pub file: Option<&'a Path>,
    /// The line number, starting at 1. It is 0 if the line is unknown.
    pub line: u32,
    /// The column number, starting at 1. It is 0 if the column is unknown.
    pub column: u32,
    /// The mangled name of the function.
    pub name: Option<&'a str>,
}

impl Symbol<'_> {
    /// Returns the demangled name of the function.
    pub fn readable_name(&self) -> Option<String> {
        Some(rustc_demangle::demangle(self.name?).to_string())
    }
}

/// Maps the running program's executable into memory for the rest of the process. Repeated calls
/// have no effect.
pub fn open() {
    mapped_executable();
}

/// Resolves the return address `address`, and calls `callback` for each function that contains the
/// call, innermost first. There are several functions if some were inlined, and none if the address
/// is unknown.
pub fn look_up(address: usize, mut callback: impl FnMut(Symbol<'_>)) {
    with_debug_info(address, |debug_info, address| debug_info.look_up(address, &mut callback));
}

/// Returns the root source file, such as `…/src/lib.rs`, of the crate that contains the return
/// address `address`. Returns `None` if the crate is unknown.
///
/// This function is fast. In contrast, the first [lookup](look_up) of an address in a crate takes
/// time proportional to the size of the crate, and the standard library is large.
pub(super) fn crate_root_file(address: usize) -> Option<PathBuf> {
    with_debug_info(address, |debug_info, address| debug_info.crate_root_file(address).cloned())
}

/// Returns whether `address` is in the program's executable rather than in a shared library. This
/// function may be called from a signal handler.
pub(crate) fn is_in_executable(address: usize) -> bool {
    executable_layout().1.contains(&address)
}

/// The contents of the executable, mapped into memory.
static EXECUTABLE: OnceLock<Option<&'static [u8]>> = OnceLock::new();
/// The parsed debug information. It is loaded on the first lookup.
static DEBUG_INFO: Mutex<Option<DebugInfo>> = Mutex::new(None);

type Bytes = EndianSlice<'static, NativeEndian>;

struct DebugInfo {
    /// The address ranges of each crate's code, together with the crate's root source file.
    crates: Vec<(gimli::Range, PathBuf)>,
    lines: Context<Bytes>,
    /// The symbol table, which lists the functions that were not inlined. It provides the names
    /// that are missing in `lines`.
    functions: SymbolMap<SymbolMapName<'static>>,
}

/// Returns the contents of the executable. The first call maps the executable into memory.
fn mapped_executable() -> Option<&'static [u8]> {
    *EXECUTABLE.get_or_init(|| {
        let file = File::open("/proc/self/exe").ok()?;
        let length = usize::try_from(file.metadata().ok()?.len()).ok()?;
        let protection = libc::PROT_READ;
        let flags = libc::MAP_PRIVATE;
        // SAFETY: the kernel chooses an unused address, so no existing mapping is affected.
        let mapping =
            unsafe { libc::mmap(ptr::null_mut(), length, protection, flags, file.as_raw_fd(), 0) };
        // SAFETY: the executable of a running program is not modified, and the mapping is never
        // removed.
        (mapping != libc::MAP_FAILED)
            .then(|| unsafe { std::slice::from_raw_parts(mapping.cast(), length) })
    })
}

impl DebugInfo {
    fn read() -> Option<Self> {
        let file = ElfFile64::<object::NativeEndian>::parse(mapped_executable()?).ok()?;
        let section = |id: addr2line::gimli::SectionId| -> Result<_, object::Error> {
            let section = file.section_by_name(id.name());
            let bytes = section.map_or(Ok(&[][..]), |section| section.data())?;
            Ok(EndianSlice::new(bytes, NativeEndian))
        };
        let dwarf = Dwarf::load(section).ok()?;
        let crates = read_crate_ranges(&dwarf);
        let lines = Context::from_dwarf(dwarf).ok()?;
        Some(Self { crates, lines, functions: file.symbol_map() })
    }

    fn crate_root_file(&self, address: u64) -> Option<&PathBuf> {
        let contains_address =
            |(range, _): &&(gimli::Range, _)| (range.begin..range.end).contains(&address);
        self.crates.iter().find(contains_address).map(|(_, file)| file)
    }

    fn look_up(&self, address: u64, callback: &mut impl FnMut(Symbol<'_>)) -> Option<()> {
        let symbol_name = self.functions.containing(address).map(SymbolMapName::name);
        let mut frames = self.lines.find_frames(address).skip_all_loads().ok()?;
        while let Some(frame) = frames.next().ok()? {
            let name = frame.function.as_ref().and_then(|function| function.raw_name().ok());
            let has_no_line =
                frame.location.as_ref().is_none_or(|location| location.line.is_none());
            let location = if has_no_line { self.line_before(address) } else { frame.location };
            let location = location.as_ref();
            callback(Symbol {
                file: location.and_then(|location| location.file).map(Path::new),
                line: location.and_then(|location| location.line).unwrap_or_default(),
                column: location.and_then(|location| location.column).unwrap_or_default(),
                name: name.as_deref().or(symbol_name),
            });
        }
        Some(())
    }

    /// Returns the location of the nearest instruction before `address` that has a source line.
    /// This is needed because the compiler moves some instructions and leaves them without a
    /// line.
    fn line_before(&self, address: u64) -> Option<Location<'_>> {
        /// Limit on how many bytes are searched backwards.
        const MAX_DISTANCE: u64 = 64;
        let lines =
            (1..MAX_DISTANCE).map(|distance| self.lines.find_location(address - distance).ok()?);
        lines.flatten().find(|location| location.line.is_some())
    }
}

/// Returns the address ranges of all crates, together with each crate's root source file.
///
/// A crate is compiled in several codegen units. Each unit has its own address ranges, and a
/// name like `src/lib.rs/@/mine.0123456789abcdef-cgu.0`. Units that cannot be read are skipped.
fn read_crate_ranges(dwarf: &Dwarf<Bytes>) -> Vec<(gimli::Range, PathBuf)> {
    let to_string = |bytes: Bytes| String::from_utf8_lossy(bytes.slice()).into_owned();
    let mut crate_ranges = Vec::new();
    let mut units = dwarf.units();
    while let Ok(Some(header)) = units.next() {
        let Ok(unit) = dwarf.unit(header) else { continue };
        let Some(name) = unit.name.map(to_string) else { continue };
        let folder = unit.comp_dir.map_or_default(to_string);
        let file = Path::new(&folder).join(name.split("/@/").next().unwrap_or_default());
        let Ok(mut ranges) = dwarf.unit_ranges(&unit) else { continue };
        while let Ok(Some(range)) = ranges.next() {
            crate_ranges.push((range, file.clone()));
        }
    }
    crate_ranges
}

/// Calls `query` with the debug information, and with the address of the call that precedes the
/// return address `address`. Returns `None` if the address is outside the executable.
fn with_debug_info<T>(
    address: usize,
    query: impl FnOnce(&DebugInfo, u64) -> Option<T>,
) -> Option<T> {
    let (start, loaded_range) = executable_layout();
    if !loaded_range.contains(&address) {
        return None;
    }
    let mut debug_info = DEBUG_INFO.lock().unwrap_or_else(PoisonError::into_inner);
    if debug_info.is_none() {
        *debug_info = DebugInfo::read();
    }
    query(debug_info.as_ref()?, (address - start - 1) as u64)
}

/// Returns the base address of the executable, and the address range that it occupies in
/// memory.
fn executable_layout() -> (usize, Range<usize>) {
    unsafe extern "C" fn read_first_object(
        info: *mut libc::dl_phdr_info,
        _size: usize,
        result: *mut c_void,
    ) -> i32 {
        // SAFETY: the dynamic linker passes a valid `dl_phdr_info`, and the pointer that we
        // gave to `dl_iterate_phdr`.
        let (program_info, layout) =
            unsafe { (&*info, &mut *result.cast::<(usize, Range<usize>)>()) };
        // SAFETY: `dlpi_phdr` points to an array of `dlpi_phnum` program headers.
        let headers = unsafe {
            std::slice::from_raw_parts(program_info.dlpi_phdr, usize::from(program_info.dlpi_phnum))
        };
        let start = program_info.dlpi_addr as usize;
        let end = |header: &libc::Elf64_Phdr| (header.p_vaddr + header.p_memsz) as usize;
        let segments = headers.iter().filter(|header| header.p_type == libc::PT_LOAD);
        // Start the range at the first segment. An executable with fixed addresses has the base
        // address 0, but nothing is loaded there.
        let lowest_address =
            segments.clone().map(|header| header.p_vaddr as usize).min().unwrap_or(0);
        *layout =
            (start, start + lowest_address..start + segments.map(end).max().unwrap_or_default());
        // Return 1 to stop the iteration, because the first object is the executable itself.
        1
    }
    let mut layout = (0, 0..0);
    // SAFETY: the pointer refers to a live variable of the type that the callback writes.
    unsafe { libc::dl_iterate_phdr(Some(read_first_object), (&raw mut layout).cast()) };
    layout
}

#[cfg(test)]
mod tests {
    use super::*;

    #[inline(never)]
    fn looked_for() -> u32 {
        line!()
    }

    #[test]
    fn symbol_lookup_finds_a_function_by_address() {
        let mut symbols = Vec::new();
        let address = looked_for as fn() -> u32 as usize + 1;
        look_up(address, |symbol| {
            symbols.push((symbol.readable_name(), symbol.file.map(Path::to_owned), symbol.line));
        });
        let (name, file, line) = symbols.pop().expect("a function");
        assert!(name.unwrap().contains("tests::looked_for"));
        assert!(file.unwrap().ends_with("os/symbols.rs"));
        assert!(looked_for().abs_diff(line) < 3, "{line}");
    }

    #[test]
    fn crate_root_file_is_found_from_a_function_address() {
        let labrt_root =
            crate_root_file(looked_for as fn() -> u32 as usize + 1).expect("this crate");
        assert!(labrt_root.ends_with("labrt/src/lib.rs"), "{labrt_root:?}");
        let std_root =
            crate_root_file(std::env::current_dir as fn() -> _ as usize + 1).expect("std");
        assert!(std_root.ends_with("library/std/src/lib.rs"), "{std_root:?}");
    }

    #[test]
    fn symbol_lookup_finds_nothing_for_an_invalid_address() {
        assert_eq!(crate_root_file(1), None);
        look_up(1, |symbol| panic!("{symbol:?}"));
    }
}
