//! Searches a compiled library for static variables, which all servers in one process share.
//!
//! The compiler puts each static and each thread-local into a section of its own. That section is
//! writable if the variable is mutable or has interior mutability. The search reads only the
//! section headers of the library's object files, so it also works after an incremental build,
//! which emits no LLVM IR.

/// The first bytes of an `.rlib` file, which is an `ar` archive.
const ARCHIVE_MAGIC: &[u8] = b"!<arch>\n";
/// Size of the header of each file in an archive.
const MEMBER_HEADER_BYTES: usize = 60;
/// The first bytes of an ELF file for a 64-bit little-endian machine.
const ELF_MAGIC: &[u8] = b"\x7fELF\x02\x01";
/// The flags `SHF_WRITE` and `SHF_ALLOC` of a section that a running program can write to.
const WRITABLE: usize = 0b11;

/// Name prefixes of the writable sections that only the loader writes to. They contain constants
/// with pointers, and the address of the routine that unwinds the stack.
const LOADER_SECTIONS: [&str; 2] = [".data.rel.ro", ".data.DW.ref."];
/// The mangled name of the static that each call of a `tracing` macro defines.
const TRACING_CALL_SITE: &str = "10___CALLSITE";

/// Returns whether `library`, the contents of an `.rlib` file, may define a variable. Returns
/// `true` if the file has an unknown format.
pub(super) fn may_define_variables(library: &[u8]) -> bool {
    let is_variable = |section: &String| {
        !LOADER_SECTIONS.iter().any(|prefix| section.starts_with(prefix))
            && !section.contains(TRACING_CALL_SITE)
    };
    let mut objects = archive_members(library).unwrap_or_default();
    objects.retain(|member| member.starts_with(ELF_MAGIC));
    objects.is_empty()
        || objects.into_iter().any(|object| {
            writable_sections(object).is_none_or(|sections| sections.iter().any(is_variable))
        })
}

/// Returns the contents of each file in `archive`.
fn archive_members(archive: &[u8]) -> Option<Vec<&[u8]>> {
    let (mut rest, mut members) = (archive.strip_prefix(ARCHIVE_MAGIC)?, Vec::new());
    while !rest.is_empty() {
        let (header, body) = rest.split_at_checked(MEMBER_HEADER_BYTES)?;
        let size: usize = str::from_utf8(&header[48..58]).ok()?.trim_end().parse().ok()?;
        members.push(body.get(..size)?);
        rest = body.get(size.next_multiple_of(2)..).unwrap_or_default();
    }
    Some(members)
}

/// Returns the names of the writable sections in the ELF file `object`, except for empty sections.
/// The variables have the names of the fields in the ELF specification.
fn writable_sections(object: &[u8]) -> Option<Vec<String>> {
    let e_shoff = number::<8>(object, 40)?;
    let (e_shentsize, e_shnum) = (number::<2>(object, 58)?, number::<2>(object, 60)?);
    let header = |index: usize| object.get(e_shoff.checked_add(index * e_shentsize)?..);
    let names = object.get(number::<8>(header(number::<2>(object, 62)?)?, 24)?..)?;
    let mut sections = Vec::new();
    for index in 0..e_shnum {
        let header = header(index)?;
        let (sh_flags, sh_size) = (number::<8>(header, 8)?, number::<8>(header, 32)?);
        if sh_flags & WRITABLE == WRITABLE && sh_size > 0 {
            let name = names.get(number::<4>(header, 0)?..)?.split(|byte| *byte == 0).next()?;
            sections.push(String::from_utf8_lossy(name).into_owned());
        }
    }
    // A file with more than 65 279 sections stores their number elsewhere.
    (e_shnum > 0).then_some(sections)
}

/// Reads the little-endian number of `N` bytes at `offset`.
fn number<const N: usize>(bytes: &[u8], offset: usize) -> Option<usize> {
    let mut padded = [0; 8];
    padded[..N].copy_from_slice(bytes.get(offset..)?.first_chunk::<N>()?);
    u64::from_le_bytes(padded).try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn library_in_an_unknown_format_may_define_variables() {
        let with_member = |member: &[u8]| {
            [ARCHIVE_MAGIC, format!("{:48}{:<10}`\n", "a.o/", member.len()).as_bytes(), member]
                .concat()
        };
        assert_eq!(archive_members(&with_member(b"odd")), Some(vec![&b"odd"[..]]));
        for library in [Vec::new(), with_member(b"no ELF file"), with_member(ELF_MAGIC)] {
            assert!(may_define_variables(&library), "{library:?}");
        }
    }
}
