//! Searches a compiled library for static variables, which all servers in one process share.
//!
//! The compiler puts each static and each thread-local into a section of its own. That section is
//! writable if the variable is mutable or has interior mutability. The search reads only the
//! section headers of the library's object files, so it also works after an incremental build,
//! which emits no LLVM IR.

use object::elf::{SHF_ALLOC, SHF_WRITE};
use object::read::archive::ArchiveFile;
use object::read::elf::{FileHeader, SectionHeader};
use object::{FileKind, NativeEndian};

/// Name prefixes of the writable sections that only the loader writes to. They contain constants
/// with pointers, and the address of the routine that unwinds the stack.
const LOADER_SECTIONS: [&str; 2] = [".data.rel.ro", ".data.DW.ref."];
/// The mangled name of the static that each call of a `tracing` macro defines.
const TRACING_CALL_SITE: &str = "10___CALLSITE";

/// Returns whether `library`, the contents of an `.rlib` file, may define a variable. Returns
/// `true` if the file has an unknown format.
pub(super) fn may_define_variables(library: &[u8]) -> bool {
    let objects = object_files(library).unwrap_or_default();
    objects.is_empty() || objects.into_iter().any(|file| defines_variable(file).unwrap_or(true))
}

fn object_files(library: &[u8]) -> object::Result<Vec<&[u8]>> {
    let members = ArchiveFile::parse(library)?.members().map(|member| member?.data(library));
    let mut files = members.collect::<object::Result<Vec<_>>>()?;
    files.retain(|file| FileKind::parse(*file) == Ok(FileKind::Elf64));
    Ok(files)
}

fn defines_variable(file: &[u8]) -> object::Result<bool> {
    let header = object::elf::FileHeader64::<NativeEndian>::parse(file)?;
    let endian = header.endian()?;
    let sections = header.sections(endian, file)?;
    for section in sections.iter() {
        let is_writable = section.sh_flags(endian).contains(SHF_ALLOC | SHF_WRITE);
        let name = String::from_utf8_lossy(sections.section_name(endian, section)?);
        let is_exempt = LOADER_SECTIONS.iter().any(|prefix| name.starts_with(prefix))
            || name.contains(TRACING_CALL_SITE);
        if is_writable && section.sh_size(endian) > 0 && !is_exempt {
            return Ok(true);
        }
    }
    Ok(false)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn library_in_an_unknown_format_may_define_variables() {
        let with_member = |member: &[u8]| {
            let header = format!("!<arch>\n{:48}{:<10}`\n", "a.o/", member.len());
            [header.as_bytes(), member].concat()
        };
        let truncated_elf = b"\x7fELF\x02\x01\x01 and nothing else";
        for library in [Vec::new(), with_member(b"no ELF file"), with_member(truncated_elf)] {
            assert!(may_define_variables(&library), "{library:?}");
        }
    }
}
