//! End-to-end tests of `grader class`, from a learning platform's download of submissions to the
//! grades that are exported back to the platform.

mod alternatives;
mod archives;
mod canvas_files;
mod downloads;
mod feedback;
mod generated;
mod gradebooks;
mod lasting;
mod policy;
mod repairs;
mod repositories;
mod review;
mod tables;
mod untested;

use std::fs;
use std::io::{Cursor, Write};

use flate2::Compression;
use flate2::write::GzEncoder;
use zip::write::{SimpleFileOptions, ZipWriter};

use crate::toolkit::{grader, lib_source};
use crate::{TestDir, read_json};

/// A list of files, each given as a path and its content.
type Files = Vec<(String, Vec<u8>)>;

const MANIFEST: &str = "[package]\nname = 'raft'\nversion = '0.1.0'\nedition = '2024'\n\
                        [dependencies]\ncontracts = { path = 'toolkit/contracts' }\n";

const LATE_SETTINGS: &str = "[late]\ndue = 2026-12-01T23:59:00\ntime-zone = 'America/New_York'\n\
                    days = 3\npenalty = 10\n";

fn file(path: &str, content: impl AsRef<[u8]>) -> Files {
    vec![(path.to_owned(), content.as_ref().to_vec())]
}

/// Returns the files of a Rust submission in `folder`. The submission gets 4 points if `outcome` is
/// `"good"`, 3 if it is `"half"`, and 0 if it is `"bad"`.
fn package_files(folder: &str, outcome: &str) -> Files {
    let sources = file(&format!("{folder}src/lib.rs"), lib_source(outcome));
    [file(&format!("{folder}Cargo.toml"), MANIFEST), sources].concat()
}

fn zip(files: &[Files]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (path, content) in files.concat() {
        zip.start_file(path, SimpleFileOptions::default()).expect("begun");
        zip.write_all(&content).expect("written");
    }
    zip.finish().expect("ended").into_inner()
}

/// Returns a tar.gz archive of `files`. Each entry has the Unix time `modified` as its modification
/// time.
fn tar_gz(files: &[Files], modified: u64) -> Vec<u8> {
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, content) in files.concat() {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mtime(modified);
        tar.append_data(&mut header, path, content.as_slice()).expect("written");
    }
    tar.into_inner().and_then(GzEncoder::finish).expect("ended")
}

fn write_files(dir: &TestDir, files: &[Files]) {
    for (path, content) in files.concat() {
        let path = dir.path(&path);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        fs::write(path, content).expect("written");
    }
}

/// Runs `grader` with `args`, and asserts that the exit code is `code`. Returns stderr followed by
/// stdout, with the path of `dir` removed.
fn run_for_output(dir: &TestDir, args: &str, code: i32) -> String {
    let finished = grader(dir, args).args(["--progress", "none"]).assert().code(code);
    let output = finished.get_output();
    let text = String::from_utf8_lossy(&[&output.stderr[..], &output.stdout].concat()).into_owned();
    text.replace(&dir.path("").display().to_string(), "")
}

/// Runs `grader` with `args`, and returns the overview lines that are printed before grading
/// starts.
fn run_for_overview(dir: &TestDir, args: &str, code: i32) -> String {
    let output = run_for_output(dir, args, code);
    let lines = output.lines().take_while(|line| !line.contains(" of each test"));
    lines.map(|line| line.to_owned() + "\n").collect()
}

/// Formats each row of the class summary in `class-grades` as a line `id|name|points|reason`. A
/// question mark follows the points of a row that is under review.
fn summary_rows(dir: &TestDir) -> String {
    let summary = read_json(&dir.path("class-grades/summary.json"));
    let format_row = |row: &serde_json::Value| {
        let [id, name, reason] =
            ["id", "name", "reason"].map(|key| row[key].as_str().unwrap_or(""));
        let mark = if row["status"] == "review" { "?" } else { "" };
        format!("{id}|{name}|{}{mark}|{reason}\n", row["score"]["points"])
    };
    let lines: String =
        summary["submissions"].as_array().expect("rows").iter().map(format_row).collect();
    lines.replace(&dir.path("").display().to_string(), "")
}
