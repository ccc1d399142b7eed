//! Tests the programs in the READMEs of `raft` and `labrpc`. `cargo test --doc` runs the programs.

use std::collections::BTreeSet;
use std::fs;
use std::io::Write;
use std::process::{Command, Stdio};

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};

use crate::files::repository_root;

/// Returns the Rust programs in the README of `library`. Panics on a code block that rustdoc would
/// not run, except for a manifest.
fn programs(library: &str) -> Vec<String> {
    let path = repository_root().join(library).join("README.md");
    let readme = fs::read_to_string(path).expect("a README");
    let mut events = Parser::new(&readme);
    let mut programs = Vec::new();
    while let Some(event) = events.next() {
        let Event::Start(Tag::CodeBlock(kind)) = event else { continue };
        if kind == CodeBlockKind::Fenced("toml".into()) {
            continue;
        }
        assert_eq!(kind, CodeBlockKind::Fenced("rust".into()), "in the README of {library}");
        let code = events.by_ref().map_while(|event| match event {
            Event::Text(text) => Some(text.into_string()),
            _ => None,
        });
        programs.push(code.collect());
    }
    programs
}

/// Returns `program` as rustfmt formats it with this repository's settings. Panics on invalid
/// syntax, which includes a line that rustdoc would hide.
fn formatted(program: &str) -> String {
    let mut command = Command::new("rustfmt");
    command.current_dir(repository_root()).stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut rustfmt = command.spawn().expect("rustfmt is installed");
    rustfmt.stdin.take().expect("a pipe").write_all(program.as_bytes()).expect("written");
    let output = rustfmt.wait_with_output().expect("rustfmt exits");
    assert!(output.status.success(), "rustfmt rejects this program:\n{program}");
    String::from_utf8(output.stdout).expect("UTF-8")
}

/// Returns the first segment of each path in `program`, unless the program imports that name. Names
/// of types and the contents of comments are skipped.
fn named_crates(program: &str) -> BTreeSet<&str> {
    let is_word_char = |c: char| c.is_alphanumeric() || c == '_';
    let mut imported_names = BTreeSet::new();
    let mut crates = BTreeSet::new();
    for line in program.lines().map(str::trim).filter(|line| !line.starts_with("//")) {
        if let Some(path) = line.strip_prefix("use ") {
            let mut words = path.split(|c| !is_word_char(c));
            crates.extend(words.next());
            imported_names.extend(words);
            continue;
        }
        let paths = line.split(|c| !is_word_char(c) && !matches!(c, ':' | '.'));
        let roots = paths.filter_map(|path| Some(path.split_once("::")?.0));
        let is_module = |root: &&str| root.starts_with(char::is_lowercase) && !root.contains('.');
        crates.extend(roots.filter(is_module).filter(|root| !imported_names.contains(root)));
    }
    crates
}

#[test]
fn first_program_in_the_readme_of_raft_has_at_most_30_lines_and_needs_two_crates() {
    let program = &programs("raft")[0];
    assert!(program.lines().count() <= 30, "{} lines", program.lines().count());
    assert_eq!(Vec::from_iter(named_crates(program)), ["labrpc", "raft"]);
}

#[test]
fn programs_in_the_readmes_of_the_libraries_are_complete_and_formatted() {
    for (library, dependencies) in [("raft", &["labrpc", "raft"][..]), ("labrpc", &["labrpc"])] {
        for program in programs(library) {
            assert!(program.contains("\nfn main() {\n"), "no `main` in:\n{program}");
            snapbox::assert_data_eq!(&program, snapbox::Data::text(formatted(&program)).raw());
            // A doctest can use all dependencies of its library, but a reader's project cannot.
            let mut crates = named_crates(&program);
            crates.retain(|name| !dependencies.contains(name) && !["std", "i64"].contains(name));
            assert!(crates.is_empty(), "this program also needs {crates:?}:\n{program}");
        }
    }
}
