//! What the program's own debugging information says of an address in it.
//!
//! A guest has no access to files, so its process [opens](open) the program before it gives that
//! up. Reading it is slow and needs much stack: see [`with_stack`](crate::with_stack).
//!
//! ```
//! use labrt::symbols;
//!
//! fn elect() {}
//!
//! symbols::open();
//! // A return address is behind its call, so the byte before it is looked up.
//! symbols::look_up(elect as fn() as usize + 1, |symbol| println!("{:?}", symbol.readable_name()));
//! ```

use std::path::{Path, PathBuf};

/// A function that an address lies in.
#[derive(Clone, Copy, Debug)]
pub struct Symbol<'a> {
    /// The source file, as the compiler was given it.
    pub file: Option<&'a Path>,
    /// Line of the file, from 1; 0 when it is not known.
    pub line: u32,
    /// Column of the line, from 1; 0 when it is not known.
    pub column: u32,
    /// The name as the linker knows it, mangled.
    pub name: Option<&'a str>,
}

impl Symbol<'_> {
    /// Returns the name as it stands in the source.
    pub fn readable_name(&self) -> Option<String> {
        Some(rustc_demangle::demangle(self.name?).to_string())
    }
}

/// Opens the program's file for good, if that has not been done.
pub fn open() {
    #[cfg(target_os = "linux")]
    program::open();
}

/// Calls `each` with the functions that the call before this return address is in, the innermost
/// first: more than one where functions were inlined, none where nothing is known.
pub fn look_up(address: usize, mut each: impl FnMut(Symbol<'_>)) {
    #[cfg(target_os = "linux")]
    program::look_up(address, &mut each);
}

/// The first source file of the crate whose code this return address is in: `src/lib.rs`, below the
/// folder that it was compiled in. None where that is not known.
///
/// It is known at once. To [look up](look_up) the first address in a crate takes as long as the
/// crate is large, and the standard library is.
pub(super) fn crate_of(address: usize) -> Option<PathBuf> {
    #[cfg(target_os = "linux")]
    return program::crate_of(address);
    #[cfg(not(target_os = "linux"))]
    return None;
}

/// Whether the address is in the program itself, and not in a library, where that is known. It may
/// be asked in a signal handler.
pub(crate) fn contains(address: usize) -> bool {
    #[cfg(target_os = "linux")]
    return program::contains(address);
    #[cfg(not(target_os = "linux"))]
    return address != 0;
}

/// The file of the running program.
#[cfg(target_os = "linux")]
mod program {
    use std::ffi::c_void;
    use std::fs::File;
    use std::ops::Range;
    use std::os::fd::AsRawFd;
    use std::path::PathBuf;
    use std::ptr;
    use std::sync::{Mutex, OnceLock, PoisonError};

    use addr2line::gimli::{self, Dwarf, EndianSlice, NativeEndian};
    use addr2line::{Context, Location};
    use object::read::elf::ElfFile64;
    use object::{Object, ObjectSection, SymbolMap, SymbolMapName};

    use super::{Path, Symbol};

    /// The file, as bytes.
    static FILE: OnceLock<Option<&'static [u8]>> = OnceLock::new();
    /// What it says, once somebody has asked.
    static PROGRAM: Mutex<Option<Program>> = Mutex::new(None);

    type Bytes = EndianSlice<'static, NativeEndian>;

    struct Program {
        /// Where the code of each crate is, and the crate's first file.
        crates: Vec<(gimli::Range, PathBuf)>,
        lines: Context<Bytes>,
        /// Functions that were not inlined; the lines have no names for all of them.
        functions: SymbolMap<SymbolMapName<'static>>,
    }

    pub(super) fn open() -> Option<&'static [u8]> {
        *FILE.get_or_init(|| {
            let file = File::open("/proc/self/exe").ok()?;
            let length = usize::try_from(file.metadata().ok()?.len()).ok()?;
            let (access, kind) = (libc::PROT_READ, libc::MAP_PRIVATE);
            // SAFETY: the kernel chooses a free place.
            let place =
                unsafe { libc::mmap(ptr::null_mut(), length, access, kind, file.as_raw_fd(), 0) };
            // SAFETY: the file of a running program is not written to, and the memory stays.
            (place != libc::MAP_FAILED)
                .then(|| unsafe { std::slice::from_raw_parts(place.cast(), length) })
        })
    }

    impl Program {
        fn read() -> Option<Self> {
            let file = ElfFile64::<object::NativeEndian>::parse(open()?).ok()?;
            let section = |id: addr2line::gimli::SectionId| -> Result<_, object::Error> {
                let section = file.section_by_name(id.name());
                let bytes = section.map_or(Ok(&[][..]), |section| section.data())?;
                Ok(EndianSlice::new(bytes, NativeEndian))
            };
            let dwarf = Dwarf::load(section).ok()?;
            let crates = crates(&dwarf);
            let lines = Context::from_dwarf(dwarf).ok()?;
            Some(Self { crates, lines, functions: file.symbol_map() })
        }

        fn crate_of(&self, address: u64) -> Option<&PathBuf> {
            let is_there =
                |(range, _): &&(gimli::Range, _)| (range.begin..range.end).contains(&address);
            self.crates.iter().find(is_there).map(|(_, file)| file)
        }

        fn look_up(&self, address: u64, each: &mut impl FnMut(Symbol<'_>)) -> Option<()> {
            let own_name = self.functions.containing(address).map(SymbolMapName::name);
            let mut frames = self.lines.find_frames(address).skip_all_loads().ok()?;
            while let Some(frame) = frames.next().ok()? {
                let name = frame.function.as_ref().and_then(|function| function.raw_name().ok());
                let of_none = frame.location.as_ref().is_none_or(|place| place.line.is_none());
                let place = if of_none { self.line_before(address) } else { frame.location };
                let place = place.as_ref();
                each(Symbol {
                    file: place.and_then(|place| place.file).map(Path::new),
                    line: place.and_then(|place| place.line).unwrap_or_default(),
                    column: place.and_then(|place| place.column).unwrap_or_default(),
                    name: name.as_deref().or(own_name),
                });
            }
            Some(())
        }

        /// The line of the closest instruction before this one that belongs to any: the compiler
        /// moves some to where they belong to none.
        fn line_before(&self, address: u64) -> Option<Location<'_>> {
            /// Bytes that are looked at.
            const NEAR: u64 = 64;
            let lines = (1..NEAR).map(|back| self.lines.find_location(address - back).ok()?);
            lines.flatten().find(|place| place.line.is_some())
        }
    }

    /// Each crate is compiled in several parts, and each part has its places and a name like
    /// `src/lib.rs/@/mine.0123456789abcdef-cgu.0`. What cannot be read is left out.
    fn crates(dwarf: &Dwarf<Bytes>) -> Vec<(gimli::Range, PathBuf)> {
        let text = |bytes: Bytes| String::from_utf8_lossy(bytes.slice()).into_owned();
        let (mut found, mut parts) = (Vec::new(), dwarf.units());
        while let Ok(Some(part)) = parts.next() {
            let Ok(part) = dwarf.unit(part) else { continue };
            let Some(name) = part.name.map(text) else { continue };
            let folder = part.comp_dir.map(text).unwrap_or_default();
            let file = Path::new(&folder).join(name.split("/@/").next().unwrap_or_default());
            let Ok(mut ranges) = dwarf.unit_ranges(&part) else { continue };
            while let Ok(Some(range)) = ranges.next() {
                found.push((range, file.clone()));
            }
        }
        found
    }

    pub(super) fn look_up(address: usize, each: &mut impl FnMut(Symbol<'_>)) {
        with_program(address, |program, address| program.look_up(address, each));
    }

    pub(super) fn crate_of(address: usize) -> Option<PathBuf> {
        with_program(address, |program, address| program.crate_of(address).cloned())
    }

    /// Asks the program about the call before this return address, if it is in it.
    fn with_program<T>(address: usize, ask: impl FnOnce(&Program, u64) -> Option<T>) -> Option<T> {
        let (start, in_memory) = place();
        if !in_memory.contains(&address) {
            return None;
        }
        let mut program = PROGRAM.lock().unwrap_or_else(PoisonError::into_inner);
        if program.is_none() {
            *program = Program::read();
        }
        ask(program.as_ref()?, (address - start - 1) as u64)
    }

    pub(super) fn contains(address: usize) -> bool {
        place().1.contains(&address)
    }

    /// Where in memory the program's address 0 is, and where all of it is.
    fn place() -> (usize, Range<usize>) {
        unsafe extern "C" fn first(
            about: *mut libc::dl_phdr_info,
            _size: usize,
            to: *mut c_void,
        ) -> i32 {
            // SAFETY: the linker passes the description of a program, and what we gave it.
            let (about, to) = unsafe { (&*about, &mut *to.cast::<(usize, Range<usize>)>()) };
            // SAFETY: that is where the headers are, and how many.
            let headers = unsafe {
                std::slice::from_raw_parts(about.dlpi_phdr, usize::from(about.dlpi_phnum))
            };
            let start = about.dlpi_addr as usize;
            let end = |header: &libc::Elf64_Phdr| (header.p_vaddr + header.p_memsz) as usize;
            let loaded = headers.iter().filter(|header| header.p_type == libc::PT_LOAD);
            // A program at fixed addresses has its address 0 at 0, where nothing of it is.
            let first = loaded.clone().map(|header| header.p_vaddr as usize).min().unwrap_or(0);
            *to = (start, start + first..start + loaded.map(end).max().unwrap_or_default());
            // The first is the program itself.
            1
        }
        let mut found = (0, 0..0);
        // SAFETY: the function gets a place for what it finds.
        unsafe { libc::dl_iterate_phdr(Some(first), (&raw mut found).cast()) };
        found
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[inline(never)]
    fn looked_for() -> u32 {
        line!()
    }

    #[test]
    fn a_function_is_found_by_its_address() {
        let mut found = Vec::new();
        let address = looked_for as fn() -> u32 as usize + 1;
        look_up(address, |symbol| {
            found.push((symbol.readable_name(), symbol.file.map(Path::to_owned), symbol.line));
        });
        let (name, file, line) = found.pop().expect("a function");
        assert!(name.unwrap().contains("tests::looked_for"));
        assert!(file.unwrap().ends_with("os/symbols.rs"));
        assert!(looked_for().abs_diff(line) < 3, "{line}");
    }

    #[test]
    fn a_crate_is_known_by_its_first_file() {
        let own = crate_of(looked_for as fn() -> u32 as usize + 1).expect("this crate");
        assert!(own.ends_with("labrt/src/lib.rs"), "{own:?}");
        let of_std = crate_of(std::env::current_dir as fn() -> _ as usize + 1).expect("std");
        assert!(of_std.ends_with("library/std/src/lib.rs"), "{of_std:?}");
    }

    #[test]
    fn nothing_is_known_of_an_address_elsewhere() {
        assert_eq!(crate_of(1), None);
        look_up(1, |symbol| panic!("{symbol:?}"));
    }
}
