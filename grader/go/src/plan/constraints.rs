//! Evaluates Go's build constraints, which are the file name suffixes and comments that exclude a
//! file from a build.

use std::iter::Peekable;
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

/// Maximum length of a build constraint that is evaluated, in bytes. The limit exists because the
/// parser is recursive.
const MAX_CONSTRAINT_BYTES: usize = 1000;

/// Returns whether `go test` without flags compiles `file`, whose contents are `text`.
pub(crate) fn is_built(file: &Path, text: &str) -> bool {
    is_built_if(file, text, is_set)
}

/// Like [`is_built`], but with cgo enabled.
pub(crate) fn is_built_with_cgo(file: &Path, text: &str) -> bool {
    is_built_if(file, text, |tag| tag == "cgo" || is_set(tag))
}

/// A function that returns whether a build tag is set.
type TagPredicate = fn(&str) -> bool;

fn is_built_if(file: &Path, text: &str, is_set: TagPredicate) -> bool {
    let head = || text.lines().map(str::trim).take_while(|line| !line.starts_with("package "));
    let is_satisfied = match head().find_map(|line| line.strip_prefix("//go:build ")) {
        Some(constraint) if constraint.len() > MAX_CONSTRAINT_BYTES => true,
        Some(constraint) => {
            let mut expression = constraint.chars().filter(|letter| *letter != ' ').peekable();
            evaluate_or(&mut expression, is_set)
        }
        // In the old `// +build` syntax, a space means "or" and a comma means "and".
        None => head().filter_map(|line| line.strip_prefix("// +build ")).all(|line| {
            let is_tag_satisfied =
                |tag: &str| is_set(tag.trim_start_matches('!')) != tag.starts_with('!');
            line.split_whitespace().any(|term| term.split(',').all(is_tag_satisfied))
        }),
    };
    is_satisfied && suffixes_match_host(&file.file_stem().unwrap_or_default().to_string_lossy())
}

/// Returns whether the system and architecture suffixes of a file `stem`, such as
/// `disk_windows_amd64_test`, match this machine. A stem without such suffixes always matches.
fn suffixes_match_host(stem: &str) -> bool {
    let mut parts: Vec<_> = stem.trim_suffix("_test").split('_').skip(1).collect();
    [ARCHITECTURES, SYSTEMS].iter().all(|names| {
        parts.pop_if(|part| names.split(' ').any(|name| name == *part)).is_none_or(is_set)
    })
}

/// Returns whether the build tag `tag` is set. `race` and `cgo` are never set, even with `--race`,
/// so tests that need these tags are skipped.
fn is_set(tag: &str) -> bool {
    ["gc", "linux", "unix", HOST_ARCHITECTURE].contains(&tag) || tag.starts_with("go1.")
}

/// Evaluates a build constraint of the form `a || b`.
fn evaluate_or(rest: &mut Peekable<impl Iterator<Item = char>>, is_set: TagPredicate) -> bool {
    let mut is_satisfied = evaluate_and(rest, is_set);
    while rest.next_if_eq(&'|').and_then(|_| rest.next()).is_some() {
        is_satisfied |= evaluate_and(rest, is_set);
    }
    is_satisfied
}

/// Evaluates a build constraint of the form `a && b`.
fn evaluate_and(rest: &mut Peekable<impl Iterator<Item = char>>, is_set: TagPredicate) -> bool {
    let mut is_satisfied = evaluate_operand(rest, is_set);
    while rest.next_if_eq(&'&').and_then(|_| rest.next()).is_some() {
        is_satisfied &= evaluate_operand(rest, is_set);
    }
    is_satisfied
}

/// Evaluates a build constraint of the form `!a`, `(a)` or a single tag.
fn evaluate_operand(rest: &mut Peekable<impl Iterator<Item = char>>, is_set: TagPredicate) -> bool {
    if rest.next_if_eq(&'!').is_some() {
        return !evaluate_operand(rest, is_set);
    }
    if rest.next_if_eq(&'(').is_some() {
        let is_satisfied = evaluate_or(rest, is_set);
        rest.next();
        return is_satisfied;
    }
    is_set(
        &std::iter::from_fn(|| rest.next_if(|letter| !"|&)".contains(*letter))).collect::<String>(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn build_constraints_in_file_names_and_comments_exclude_files() {
        for (file, head, expected) in [
            ("a_test.go", "", true),
            ("windows_test.go", "", true),
            ("a_linux_test.go", "", true),
            ("a_windows_test.go", "", false),
            ("a_linux_wasm_test.go", "", false),
            ("a_sparc64_test.go", "", false),
            ("a_test.go", "//go:build integration", false),
            ("a_test.go", "//go:build !race && (darwin || linux) && go1.21", true),
            ("a_test.go", "//go:build linux || darwin && slow", true),
            ("a_test.go", "//go:build !(linux || darwin)", false),
            ("a_test.go", "// +build darwin linux,!slow", true),
            ("a_test.go", "// +build linux\n// +build slow", false),
        ] {
            let text = format!("{head}\n\npackage a\n//go:build no\n");
            assert_eq!(is_built(Path::new(file), &text), expected, "{file} {head}");
        }
    }
}
