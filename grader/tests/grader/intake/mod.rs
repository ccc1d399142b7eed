//! From a platform's download to its gradebook, through the real command.

mod alternatives;
mod archives;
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

use crate::toolkit::{grader, library};
use crate::{TestDir, read_json};

/// Files: their paths and their contents.
type Files = Vec<(String, Vec<u8>)>;

const MANIFEST: &str = "[package]\nname = 'raft'\nversion = '0.1.0'\nedition = '2024'\n\
                        [dependencies]\ncontracts = { path = 'toolkit/contracts' }\n";

const LATE: &str = "[late]\ndue = 2026-12-01T23:59:00\ntime-zone = 'America/New_York'\n\
                    days = 3\npenalty = 10\n";

fn file(path: &str, content: impl AsRef<[u8]>) -> Files {
    vec![(path.to_owned(), content.as_ref().to_vec())]
}

/// A package in `folder` that gets 4 points if it is `good`, 3 if `half` and 0 if `bad`.
fn package(folder: &str, way: &str) -> Files {
    let sources = file(&format!("{folder}src/lib.rs"), library(way));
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

/// A tar.gz file of `files`, which were changed at the Unix time `modified`.
fn tar(files: &[Files], modified: u64) -> Vec<u8> {
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
    for (path, content) in files.concat() {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mtime(modified);
        tar.append_data(&mut header, path, content.as_slice()).expect("written");
    }
    tar.into_inner().and_then(GzEncoder::finish).expect("ended")
}

fn put(dir: &TestDir, files: &[Files]) {
    for (path, content) in files.concat() {
        let path = dir.path(&path);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        fs::write(path, content).expect("written");
    }
}

/// All that `grader WORDS` prints, which must end with `code`.
fn said(dir: &TestDir, words: &str, code: i32) -> String {
    let done = grader(dir, words).args(["--progress", "none"]).assert().code(code);
    let output = done.get_output();
    let text = String::from_utf8_lossy(&[&output.stderr[..], &output.stdout].concat()).into_owned();
    text.replace(&dir.path("").display().to_string(), "")
}

/// The lines of that which come before the grading.
fn overview(dir: &TestDir, words: &str, code: i32) -> String {
    let said = said(dir, words, code);
    let lines = said.lines().take_while(|line| !line.contains(" of each test"));
    lines.map(|line| line.to_owned() + "\n").collect()
}

/// Id, name, points and reason of each row of the class in `class-grades`; the points of a row
/// under review have a question mark.
fn rows(dir: &TestDir) -> String {
    let summary = read_json(&dir.path("class-grades/summary.json"));
    let line = |row: &serde_json::Value| {
        let [id, name, reason] =
            ["id", "name", "reason"].map(|key| row[key].as_str().unwrap_or(""));
        let mark = if row["status"] == "review" { "?" } else { "" };
        format!("{id}|{name}|{}{mark}|{reason}\n", row["score"]["points"])
    };
    let lines: String = summary["submissions"].as_array().expect("rows").iter().map(line).collect();
    lines.replace(&dir.path("").display().to_string(), "")
}
