//! Tests the search for locks on small packages in temporary folders.

use std::fs;

use super::*;

/// Writes `files` to a temporary package, and searches it for locks starting at `start_file`.
fn scan_package(files: &[(&str, &str)], start_file: &str) -> SourceScan {
    let folder = tempfile::tempdir().expect("a folder");
    fs::write(folder.path().join("Cargo.toml"), "").expect("written");
    for (name, text) in files {
        let file = folder.path().join(name);
        fs::create_dir_all(file.parent().expect("a folder")).expect("made");
        fs::write(file, text).expect("written");
    }
    scan_source(&folder.path().join(start_file))
}

fn found_at(locations: &[&str]) -> SourceScan {
    SourceScan::Found(locations.iter().map(ToString::to_string).collect())
}

#[test]
fn lock_scan_ignores_labrt_locks_comments_and_strings() {
    let text = "use labrt::sync::{Mutex, RwLock};\nuse std::sync::Arc;\n// std::sync::Mutex\nfn \
                f() { let _ = (Mutex::new(1), RwLock::new(2), Arc::new(\"std::sync::Mutex\")); }";
    assert_eq!(scan_package(&[("src/lib.rs", text)], "src/lib.rs"), SourceScan::Clean);
}

#[test]
fn lock_scan_finds_locks_with_any_import_style() {
    for (text, locations) in [
        ("use std::sync::Mutex; struct A(Mutex<u8>);", &["src/lib.rs:1: std::sync::Mutex"][..]),
        ("\nfn f() { std::sync::RwLock::new(1); }", &["src/lib.rs:2: std::sync::RwLock"]),
        (
            "use std::{sync::{self, Arc}};\nfn f() { sync::Mutex::new(1); }",
            &["src/lib.rs:2: std::sync::Mutex"],
        ),
        ("use std::sync as s;\nstruct A(s::Condvar);", &["src/lib.rs:2: std::sync::Condvar"]),
        ("use std::sync::*;\nstruct A(Mutex<u8>);", &["src/lib.rs:2: std::sync::Mutex"]),
        (
            "use std::sync::Mutex as Channel;\nstruct A(Channel<u8>);",
            &["src/lib.rs:1: std::sync::Mutex", "src/lib.rs:2: std::sync::Mutex"],
        ),
        ("fn f() {\n    use parking_lot::Mutex; Mutex::new(1);\n}", &["src/lib.rs:2: parking_lot"]),
        (
            "thread_local! {\n    static A: std::sync::Mutex<u8> = todo!();\n}",
            &["src/lib.rs:2: std::sync::Mutex"],
        ),
    ] {
        assert_eq!(
            scan_package(&[("src/lib.rs", text)], "src/lib.rs"),
            found_at(locations),
            "{text}"
        );
    }
}

#[test]
fn lock_scan_ignores_an_import_only_if_no_reachable_module_uses_it() {
    let scan = |aggregator: &str| {
        let files = [
            ("src/lib.rs", "mod channels;\nmod tools;"),
            ("src/channels.rs", aggregator),
            ("src/tools.rs", "pub use std::sync::Mutex as Cell;\npub fn f() {}"),
        ];
        scan_package(&files, "src/channels.rs")
    };
    for unused in ["use std::sync::{Mutex, RwLock};", "fn g() { crate::tools::f() }"] {
        assert_eq!(scan(unused), SourceScan::Clean, "{unused}");
    }
    for used in [
        "struct A(crate::tools::Cell<u8>);",
        "use crate::tools::Cell;\nstruct A(Cell<u8>);",
        "use crate::tools::Cell as Slot;\nfn g() { make!(Slot); }",
    ] {
        assert_eq!(scan(used), found_at(&["src/tools.rs:1: std::sync::Mutex"]), "{used}");
    }
}

#[test]
fn lock_scan_result_is_unknown_if_a_macro_may_hide_a_lock() {
    let text = "macro_rules! of { ($a:ident $b:ident) => { use std::$a::$b as Cell; } }\n\
                of!(sync Mutex);";
    let SourceScan::Unknown(reason) = scan_package(&[("src/lib.rs", text)], "src/lib.rs") else {
        panic!("a macro decides what the name means");
    };
    let expected = "the meaning of `Mutex` at src/lib.rs:2 depends on a macro, which this check \
                    cannot expand. Use `grader run`, which checks the compiled code";
    assert_eq!(reason, expected);
    for import in ["use labrt::sync::Mutex;", "use labrt::sync::*;"] {
        let text = format!("{import}\nfn f() {{ of!(Mutex); }}");
        assert_eq!(
            scan_package(&[("src/lib.rs", &text)], "src/lib.rs"),
            SourceScan::Clean,
            "{import}"
        );
    }
}

#[test]
fn lock_scan_follows_only_the_modules_that_a_file_uses() {
    let files = [
        ("src/lib.rs", "mod channels;\nmod raft;\npub mod tools;"),
        ("src/channels.rs", "mod deep;\nuse crate::tools::hidden::Cell;\nuse self::deep as d;"),
        (
            "src/channels/deep.rs",
            "macro_rules! m { () => { pub(crate) fn m() {} } }\npub(crate) fn f() { \
             super::super::tools::g(); }",
        ),
        ("src/raft.rs", "use std::sync::Mutex; type Lock = Mutex<u8>;\nmod log;"),
        ("src/raft/log.rs", "use super::*;\nstruct A(Mutex<u8>);"),
        ("src/tools/mod.rs", "pub mod hidden;\npub mod unused;\npub fn g() {}"),
        ("src/tools/hidden.rs", "pub type Cell = std::sync::Mutex<u8>;"),
        ("src/tools/unused.rs", "pub type Cell = std::sync::Mutex<u8>;"),
    ];
    let hidden = found_at(&["src/tools/hidden.rs:1: std::sync::Mutex"]);
    assert_eq!(scan_package(&files, "src/channels.rs"), hidden);
    assert_eq!(scan_package(&files, "src/channels/deep.rs"), SourceScan::Clean);
    assert_eq!(scan_package(&files, "src/raft.rs"), found_at(&["src/raft.rs:1: std::sync::Mutex"]));
    assert_eq!(
        scan_package(&files, "src/raft/log.rs"),
        found_at(&["src/raft.rs:1: std::sync::Mutex"])
    );
}

#[test]
fn lock_scan_ignores_test_code() {
    let text = "#[cfg(test)]\nmod tests {\n    use std::sync::Mutex;\n}\n#[test]\nfn t() { \
                std::sync::Mutex::new(1); }\nmod inner {\n    pub struct A;\n}";
    assert_eq!(scan_package(&[("src/lib.rs", text)], "src/lib.rs"), SourceScan::Clean);
}

#[test]
fn lock_scan_reports_modules_that_cannot_be_found() {
    let source = "mod gone;\nfn f() { gone::g() }";
    let SourceScan::Unknown(reason) = scan_package(&[("src/lib.rs", source)], "src/lib.rs") else {
        panic!("a module is missing that is used");
    };
    assert!(reason.contains("gone"), "{reason}");
    assert_eq!(scan_package(&[("src/lib.rs", "mod gone;")], "src/lib.rs"), SourceScan::Clean);
    let SourceScan::Unknown(reason) = scan_package(&[("src/lib.rs", ""), ("a.rs", "")], "a.rs")
    else {
        panic!("the file is no module");
    };
    assert!(reason.contains("a.rs` is not a module of its package's library"), "{reason}");
}
