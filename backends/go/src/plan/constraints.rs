//! Build constraints: the names and the comments by which `go` leaves a file out.

use std::iter::Peekable;
use std::path::Path;

/// The systems and the architectures that may end a file's name.
const SYSTEMS: &str = "aix android darwin dragonfly freebsd hurd illumos ios js linux nacl netbsd \
                       openbsd plan9 solaris wasip1 windows zos";
const ARCHITECTURES: &str = "386 amd64 arm arm64 loong64 mips mips64 mips64le mipsle ppc64 ppc64le \
                             riscv64 s390x wasm";

/// Go's name for this machine.
const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// Most bytes of a constraint that is read. The parser recurses.
const MAX_BYTES: usize = 1000;

/// Whether `go test` without options compiles `file`, which has this `text`.
pub(crate) fn is_built(file: &Path, text: &str) -> bool {
    is_built_if(file, text, is_set)
}

/// Like [`is_built`], where cgo is turned on.
pub(crate) fn is_built_with_cgo(file: &Path, text: &str) -> bool {
    is_built_if(file, text, |tag| tag == "cgo" || is_set(tag))
}

/// Says whether a build tag is set.
type Tags = fn(&str) -> bool;

fn is_built_if(file: &Path, text: &str, is_set: Tags) -> bool {
    let head = || text.lines().map(str::trim).take_while(|line| !line.starts_with("package "));
    let holds = match head().find_map(|line| line.strip_prefix("//go:build ")) {
        Some(constraint) if constraint.len() > MAX_BYTES => true,
        Some(constraint) => {
            let mut expression = constraint.chars().filter(|letter| *letter != ' ').peekable();
            any_of(&mut expression, is_set)
        }
        // In the older form, a blank means "or" and a comma "and".
        None => head().filter_map(|line| line.strip_prefix("// +build ")).all(|line| {
            let holds = |tag: &str| is_set(tag.trim_start_matches('!')) != tag.starts_with('!');
            line.split_whitespace().any(|all| all.split(',').all(holds))
        }),
    };
    holds && name_fits(&file.file_stem().unwrap_or_default().to_string_lossy())
}

/// Whether a name such as `disk_windows_amd64_test` is for this machine.
fn name_fits(stem: &str) -> bool {
    let mut parts: Vec<_> = stem.strip_suffix("_test").unwrap_or(stem).split('_').skip(1).collect();
    [ARCHITECTURES, SYSTEMS]
        .iter()
        .all(|known| parts.pop_if(|part| known.split(' ').any(|it| it == *part)).is_none_or(is_set))
}

/// Whether the build tag `tag` is set. `race` and `cgo` never are, even with `--race`, so tests
/// that need one of them are left out.
fn is_set(tag: &str) -> bool {
    ["gc", "linux", "unix", ARCHITECTURE].contains(&tag) || tag.starts_with("go1.")
}

/// Evaluates `a || b`.
fn any_of(rest: &mut Peekable<impl Iterator<Item = char>>, is_set: Tags) -> bool {
    let mut holds = all_of(rest, is_set);
    while rest.next_if_eq(&'|').and_then(|_| rest.next()).is_some() {
        holds |= all_of(rest, is_set);
    }
    holds
}

/// Evaluates `a && b`.
fn all_of(rest: &mut Peekable<impl Iterator<Item = char>>, is_set: Tags) -> bool {
    let mut holds = operand(rest, is_set);
    while rest.next_if_eq(&'&').and_then(|_| rest.next()).is_some() {
        holds &= operand(rest, is_set);
    }
    holds
}

/// Evaluates `!a`, `(a)` or a tag.
fn operand(rest: &mut Peekable<impl Iterator<Item = char>>, is_set: Tags) -> bool {
    if rest.next_if_eq(&'!').is_some() {
        return !operand(rest, is_set);
    }
    if rest.next_if_eq(&'(').is_some() {
        let holds = any_of(rest, is_set);
        rest.next();
        return holds;
    }
    is_set(&std::iter::from_fn(|| rest.next_if(|it| !"|&)".contains(*it))).collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_and_comments_leave_a_file_out() {
        for (file, head, expected) in [
            ("a_test.go", "", true),
            ("windows_test.go", "", true),
            ("a_linux_test.go", "", true),
            ("a_windows_test.go", "", false),
            ("a_linux_wasm_test.go", "", false),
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
