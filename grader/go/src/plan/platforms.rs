//! Recognizes the file names that Go reserves for other systems and processors.

use std::path::Path;

/// The operating system names (`GOOS` values) that Go recognizes as a file name suffix.
const SYSTEMS: &str = "aix android darwin dragonfly freebsd hurd illumos ios js linux nacl netbsd \
                       openbsd plan9 solaris wasip1 windows zos";
/// The architecture names (`GOARCH` values) that Go recognizes as a file name suffix.
const ARCHITECTURES: &str = "386 amd64 amd64p32 arm armbe arm64 arm64be loong64 mips mipsle \
                             mips64 mips64le mips64p32 mips64p32le ppc ppc64 ppc64le riscv \
                             riscv64 s390 s390x sparc sparc64 wasm";

/// Go's name (`GOARCH`) for this machine's processor architecture.
const HOST_ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// Returns whether the system and architecture suffixes of `file`, such as `disk_windows_amd64.go`,
/// match this machine. A name without such suffixes always matches.
pub(crate) fn is_for_this_machine(file: &Path) -> bool {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let mut parts: Vec<_> = stem.trim_suffix("_test").split('_').skip(1).collect();
    [(ARCHITECTURES, HOST_ARCHITECTURE), (SYSTEMS, "linux")].iter().all(|(names, host)| {
        let suffix = parts.pop_if(|part| names.split(' ').any(|name| name == *part));
        suffix.is_none_or(|suffix| suffix == *host)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn file_name_suffix_of_another_platform_excludes_the_file() {
        for (file, expected) in [
            ("a_test.go", true),
            ("windows_test.go", true),
            ("a_linux_test.go", true),
            ("a_windows_test.go", false),
            ("a_linux_wasm_test.go", false),
            ("a_sparc64_test.go", false),
        ] {
            assert_eq!(is_for_this_machine(Path::new(file)), expected, "{file}");
        }
    }
}
