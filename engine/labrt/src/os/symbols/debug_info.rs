//! Reads the running program's debug information.

use std::collections::BTreeMap;
use std::fs::File;
use std::os::fd::AsRawFd;
use std::path::Path;
use std::ptr;
use std::sync::{Mutex, OnceLock, PoisonError};

use addr2line::gimli::{self, Dwarf, EndianSlice, NativeEndian};
use addr2line::{Context, Location};
use object::read::elf::ElfFile64;
use object::{Object, ObjectSection, ObjectSymbol};

use super::Symbol;
use crate::os::executable::Executable;
use crate::os::worker::{arena, kept_between_runs};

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
pub fn look_up(address: usize, callback: impl FnMut(Symbol<'_>)) {
    let symbols = with_debug_info(address, |debug_info, address| Some(debug_info.symbols(address)));
    symbols.unwrap_or_default().iter().copied().for_each(callback);
}

/// Returns the root source file, such as `…/src/lib.rs`, of the crate that contains the return
/// address `address`. Returns `None` if the crate is unknown.
///
/// This function is fast. In contrast, the first [lookup](look_up) of an address in a crate takes
/// time proportional to the size of the crate, and the standard library is large.
pub(in crate::os) fn crate_root_file(address: usize) -> Option<&'static Path> {
    with_debug_info(address, |debug_info, address| debug_info.crate_root_file(address))
}

/// Returns the mangled name of the function that contains the return address `address` and was not
/// inlined. Like [`crate_root_file`], this is faster than a [lookup](look_up).
pub(in crate::os) fn function_name(address: usize) -> Option<&'static str> {
    with_debug_info(address, |debug_info, address| {
        if !debug_info.function_names.contains_key(&address) {
            debug_info.function_names.insert(address, debug_info.name_in_symbol_table(address));
        }
        debug_info.function_names[&address]
    })
}

kept_between_runs! {
    /// The contents of the executable, mapped into memory.
    static EXECUTABLE: OnceLock<Option<&'static [u8]>> = OnceLock::new();
}
kept_between_runs! {
    /// The parsed debug information. It is loaded on the first lookup, which takes longer than most
    /// runs.
    static DEBUG_INFO: Mutex<Option<DebugInfo>> = Mutex::new(None);
}

type Bytes = EndianSlice<'static, NativeEndian>;

struct DebugInfo {
    file: ElfFile64<'static, object::NativeEndian>,
    /// The address ranges of each crate's code, together with the crate's root source file.
    crates: Vec<(gimli::Range, &'static Path)>,
    lines: Context<Bytes>,
    /// The results of earlier lookups, by address.
    symbols: BTreeMap<u64, &'static [Symbol<'static>]>,
    /// The results of earlier searches in the symbol table, by address.
    function_names: BTreeMap<u64, Option<&'static str>>,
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
        Some(Self {
            file,
            crates,
            lines,
            symbols: BTreeMap::new(),
            function_names: BTreeMap::new(),
        })
    }

    fn crate_root_file(&self, address: u64) -> Option<&'static Path> {
        let contains_address =
            |(range, _): &&(gimli::Range, _)| (range.begin..range.end).contains(&address);
        self.crates.iter().find(contains_address).map(|(_, file)| *file)
    }

    /// Returns the functions that contain `address`, innermost first.
    fn symbols(&mut self, address: u64) -> &'static [Symbol<'static>] {
        if !self.symbols.contains_key(&address) {
            self.symbols.insert(address, self.read_symbols(address).leak());
        }
        self.symbols[&address]
    }

    fn read_symbols(&self, address: u64) -> Vec<Symbol<'static>> {
        let leak = |text: &str| &*text.to_owned().leak();
        let mut symbols = Vec::new();
        let Ok(mut frames) = self.lines.find_frames(address).skip_all_loads() else {
            return symbols;
        };
        while let Ok(Some(frame)) = frames.next() {
            let name = frame.function.as_ref().and_then(|function| function.raw_name().ok());
            let has_no_line =
                frame.location.as_ref().is_none_or(|location| location.line.is_none());
            // Earlier instructions say nothing about the callers of an inlined function.
            let is_innermost = symbols.is_empty();
            let location = if has_no_line && is_innermost {
                self.line_before(address)
            } else {
                frame.location
            };
            let location = location.as_ref();
            symbols.push(Symbol {
                file: location.and_then(|location| location.file).map(leak).map(Path::new),
                line: location.and_then(|location| location.line).unwrap_or_default(),
                column: location.and_then(|location| location.column).unwrap_or_default(),
                name: name.as_deref().map(leak).or_else(|| self.name_in_symbol_table(address)),
            });
        }
        symbols
    }

    /// Returns the name of the function that contains `address` and was not inlined. The symbol
    /// table provides the names that are missing in `lines`.
    fn name_in_symbol_table(&self, address: u64) -> Option<&'static str> {
        let mut functions = self.file.symbols().filter(ObjectSymbol::is_definition);
        let function =
            functions.find(|function| address.wrapping_sub(function.address()) < function.size());
        function?.name().ok()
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
fn read_crate_ranges(dwarf: &Dwarf<Bytes>) -> Vec<(gimli::Range, &'static Path)> {
    let to_string = |bytes: Bytes| String::from_utf8_lossy(bytes.slice()).into_owned();
    let mut crate_ranges = Vec::new();
    let mut units = dwarf.units();
    while let Ok(Some(header)) = units.next() {
        let Ok(unit) = dwarf.unit(header) else { continue };
        let Some(name) = unit.name.map(to_string) else { continue };
        let folder = unit.comp_dir.map_or_default(to_string);
        let file = Path::new(&folder).join(name.split("/@/").next().unwrap_or_default());
        let file = &*file.leak();
        let Ok(mut ranges) = dwarf.unit_ranges(&unit) else { continue };
        while let Ok(Some(range)) = ranges.next() {
            crate_ranges.push((range, file));
        }
    }
    crate_ranges
}

/// Calls `query` with the debug information, and with the address of the call that precedes the
/// return address `address`. Returns `None` if the address is outside the executable.
///
/// `query` bypasses the arena, because the debug information parses its tables on demand and caches
/// them. The result must therefore not own memory.
fn with_debug_info<T: Copy>(
    address: usize,
    query: impl FnOnce(&mut DebugInfo, u64) -> Option<T>,
) -> Option<T> {
    let executable = Executable::find();
    if !executable.contains(address) {
        return None;
    }
    arena::bypass(|| {
        let mut debug_info = DEBUG_INFO.lock().unwrap_or_else(PoisonError::into_inner);
        if debug_info.is_none() {
            *debug_info = DebugInfo::read();
        }
        query(debug_info.as_mut()?, (address - executable.base - 1) as u64)
    })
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
        assert!(file.unwrap().ends_with("os/symbols/debug_info.rs"));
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
