//! Tests the style checks on sample source files, using the real rustfmt and clippy of the current
//! toolchain.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "it starts tools")]

use std::fs;
use std::io::Write;
use std::path::Path;
use std::process::{Command, Output, Stdio};

use insta::assert_snapshot;
use style::{Findings, Rule, Sources, ToolError, ToolOutput, check, suite, tools};

/// Writes `files` to a temporary package folder, and returns the folder and the sources. The first
/// file is the crate root.
fn write_package(files: &[(&str, &str)]) -> (tempfile::TempDir, Sources) {
    let folder = tempfile::tempdir().unwrap();
    for name in ["src", "thresholds"] {
        fs::create_dir(folder.path().join(name)).unwrap();
    }
    fs::write(folder.path().join("thresholds/clippy.toml"), "").unwrap();
    let mut sources = Sources::new();
    for (path, text) in files {
        fs::write(folder.path().join(path), text).unwrap();
        sources.insert((*path).to_owned(), (*text).to_owned());
    }
    (folder, sources)
}

/// Runs rustfmt and clippy on the package in `folder`, and returns their output.
fn run_tools(folder: &Path, sources: &Sources) -> ToolOutput {
    let formatted = |text: &str| {
        let output = rustfmt(folder, text);
        let stderr = String::from_utf8(output.stderr).unwrap();
        if output.status.success() {
            Ok(String::from_utf8(output.stdout).unwrap())
        } else {
            Err(ToolError(stderr))
        }
    };
    ToolOutput {
        formatted: sources.iter().map(|(path, text)| (path.clone(), formatted(text))).collect(),
        diagnostics: Ok(clippy(folder)),
    }
}

fn rustfmt(folder: &Path, text: &str) -> Output {
    let mut child = Command::new("rustfmt")
        .args(tools::rustfmt("2024", None))
        .current_dir(folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("rustfmt is there: `rustup component add rustfmt`");
    child.stdin.take().unwrap().write_all(text.as_bytes()).unwrap();
    child.wait_with_output().unwrap()
}

fn clippy(folder: &Path) -> String {
    let output = Command::new("clippy-driver")
        .args(["--edition", "2024", "--crate-name", "sample", "--crate-type", "lib"])
        .args(["--emit", "metadata", "--out-dir", "out", "src/lib.rs"])
        .args(tools::clippy())
        .env(tools::CONFIG_FOLDER, folder.join("thresholds"))
        .current_dir(folder)
        .output()
        .expect("clippy-driver is there: `rustup component add clippy`");
    String::from_utf8(output.stderr).unwrap()
}

fn check_files(files: &[(&str, &str)]) -> Findings {
    let (folder, sources) = write_package(files);
    check(&sources, &run_tools(folder.path(), &sources))
}

fn format_report(outcome: &Findings) -> String {
    let lines = Rule::ALL.map(|rule| {
        let verdict =
            suite::failure(outcome, rule).map_or("kept".to_owned(), |failure| failure.to_string());
        format!("{rule}\n  {verdict}\n")
    });
    lines.concat()
}

#[test]
fn style_check_reports_violations_in_messy_code() {
    let messy = [
        ("src/lib.rs", include_str!("samples/messy.rs")),
        ("src/log.rs", include_str!("samples/log.rs")),
    ];
    assert_snapshot!(format_report(&check_files(&messy)));
}

/// This test also detects lint names that the toolchain does not know, because clippy would warn
/// about them.
#[test]
fn style_check_reports_nothing_for_clean_code() {
    let (folder, sources) = write_package(&[("src/lib.rs", include_str!("samples/clean.rs"))]);
    let tool_output = run_tools(folder.path(), &sources);
    assert_eq!(tool_output.diagnostics.as_deref(), Ok(""));
    let outcome = check(&sources, &tool_output);
    assert!(outcome.findings().is_empty(), "{:?}", outcome.findings());
    for summary in outcome.summary() {
        assert_eq!((summary.findings, summary.unknown), (0, None));
        assert_eq!(suite::failure(&outcome, summary.rule), None);
    }
}

#[test]
fn code_that_does_not_compile_is_only_partly_checked() {
    let outcome =
        check_files(&[("src/lib.rs", "//! A server.\n\npub fn f() -> u8 {\n    g() // TODO\n}\n")]);
    assert_snapshot!(format_report(&outcome));
}

#[test]
fn code_with_a_syntax_error_does_not_pass_the_style_check() {
    let outcome = check_files(&[("src/lib.rs", "//! A server.\n\npub fn f( -> u8 {}\n")]);
    assert_snapshot!(format_report(&outcome));
}

/// A submission's `rustfmt.toml` applies as it does for `cargo fmt`, except for settings that
/// disable all formatting.
#[test]
fn rustfmt_toml_cannot_disable_the_formatting_check() {
    let text = "//! A server.\n\nfn f() {\n  g( )\n}\n";
    let with = |settings: &str| {
        let (folder, sources) = write_package(&[("src/lib.rs", text)]);
        fs::write(folder.path().join("rustfmt.toml"), settings).unwrap();
        check(&sources, &run_tools(folder.path(), &sources)).of(Rule::Formatting).count()
    };
    assert_eq!(with(""), 1);
    assert_eq!(with("disable_all_formatting = true\n"), 1);
    let text_in_form = with("tab_spaces = 2\n");
    assert_eq!(text_in_form, 1, "the brackets remain");
}

/// A submission can neither turn warnings into errors, nor suppress the finding for an `allow`
/// attribute without a reason.
#[test]
fn submission_cannot_silence_clippy_without_a_reason() {
    let outcome = check_files(&[(
        "src/lib.rs",
        "//! A server.\n#![deny(warnings)]\n#![allow(clippy::allow_attributes_without_reason)]\n\n\
         /// It ends.\n#[allow(clippy::exit)]\npub fn f() {\n    std::process::exit(1)\n}\n",
    )]);
    let found: Vec<String> = outcome.findings().iter().map(ToString::to_string).collect();
    let message =
        "`allow` attribute without specifying a reason (clippy::allow_attributes_without_reason)";
    assert_eq!(found, [format!("src/lib.rs:3: {message}"), format!("src/lib.rs:6: {message}")]);
}
