//! End-to-end tests of the `mapreduce` command. They run real processes, and check the output
//! files, the messages and the exit codes.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "MapReduce lives outside every world"
)]
#![allow(clippy::needless_raw_string_hashes, reason = "snapbox writes its snapshots so")]

mod faults;
mod processes;
mod results;
mod usage;

use std::fs;
use std::ops::Range;
use std::path::Path;

use snapbox::cmd::Command;
use testkit::{Folder, names};

/// A temporary working directory in which one test runs the `mapreduce` command. Job output goes to
/// its subfolder `out`.
struct TestDir(Folder);
testkit::deref_to_folder!(TestDir, 0);

impl TestDir {
    fn new() -> Self {
        let dir = Self(Folder::default());
        fs::create_dir(dir.path("out")).expect("made");
        dir
    }

    /// Writes `count` generated books of at least `bytes` bytes each, and returns their file names
    /// separated by spaces. A long book repeats a shorter text, because generating text is slower
    /// than counting its words.
    fn write_books(&self, count: u64, bytes: usize) -> String {
        const MAX_UNIQUE_BYTES: usize = 50_000;
        let mut names = Vec::new();
        for seed in 0..count {
            let name = format!("book-{seed}.txt");
            let text = inputs::book(seed, bytes.min(MAX_UNIQUE_BYTES));
            self.write(&name, &text.repeat(bytes.div_ceil(MAX_UNIQUE_BYTES)));
            names.push(name);
        }
        names.join(" ")
    }

    /// Builds a `mapreduce` command that runs in this directory. `args` is split at whitespace.
    fn mapreduce(&self, args: &str) -> Command {
        Command::new(program_path()).current_dir(self.root()).args(args.split_whitespace())
    }

    /// Spawns `mapreduce` with `args` in this directory, and returns without waiting for it to
    /// exit.
    fn spawn(&self, args: &str) -> std::process::Child {
        std::process::Command::new(program_path())
            .current_dir(self.root())
            .args(args.split_whitespace())
            .stdout(std::process::Stdio::piped())
            .stderr(std::process::Stdio::piped())
            .spawn()
            .expect("started")
    }

    /// Returns the sorted names of the entries in the `out` folder.
    fn job_files(&self) -> Vec<String> {
        names(&self.path("out"))
    }

    /// Returns the sorted lines of all output files. Panics if the `out` folder contains any other
    /// file.
    fn output_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for name in self.job_files() {
            assert!(name.starts_with("mr-out-"), "{name} is left");
            let text = fs::read_to_string(self.path("out").join(name)).expect("text");
            lines.extend(text.lines().map(str::to_owned));
        }
        lines.sort();
        lines
    }
}

/// Returns a text with one distinct word for each number in `numbers`. Each word is the number with
/// its digits replaced by letters.
fn distinct_words(numbers: Range<u32>) -> String {
    let letter = |digit: char| char::from(digit as u8 - b'0' + b'a');
    numbers
        .flat_map(|n| n.to_string().chars().map(letter).chain([' ']).collect::<Vec<_>>())
        .collect()
}

fn program_path() -> &'static Path {
    Path::new(env!("CARGO_BIN_EXE_mapreduce"))
}
