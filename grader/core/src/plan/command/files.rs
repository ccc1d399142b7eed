//! The files that servers in other languages get: the student's work, freed from what only the
//! student's machine gave it.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use backend::work::{File, Files, Rules, is_clutter};
use confine::walk::Entry;

use super::Servers;
use crate::language::syntax::{Syntax, words};

/// Endings of the files that compilers make of a source with the same stem.
const COMPILED: [&str; 3] = ["class", "o", "pyc"];

/// Endings of scripts for a shell, which need no `#!` line.
const SCRIPTS: [&str; 3] = ["sh", "bash", "mk"];

/// Endings of texts and pictures for people.
const DOCUMENTS: [&str; 6] = ["md", "pdf", "docx", "png", "jpg", "jpeg"];

impl Servers {
    /// The files of the submission, as its servers and its build get them.
    pub fn files(&self) -> Files {
        self.noted_files().0
    }

    /// The [files](Self::files), and a note if some come from a virtual environment.
    pub(crate) fn noted_files(&self) -> (Files, Option<String>) {
        let mut files = self.files_as_saved();
        for (path, file) in &mut files.taken {
            if is_tidied(path, file) {
                let is_program = file.is_program;
                *file = File::new(file.text());
                file.is_program |= is_program;
            }
        }
        if self.build.is_some() {
            self.drop_products(&mut files);
        }
        let note = self.add_packages(&mut files);
        (files, note)
    }

    /// The files that its results depend on. A new report is no change of the work.
    pub fn work(&self) -> Files {
        let mut files = self.files();
        files.taken.retain(|path, _| !has_ending(path, &DOCUMENTS));
        files
    }

    /// The files of the submission with the bytes that they were handed in with.
    pub fn files_as_saved(&self) -> Files {
        let named: BTreeSet<&str> = self.commands().flat_map(words).collect();
        let is_needed = |entry: &Entry| match entry.name().to_str() {
            // Nothing can be downloaded, so a server in JavaScript brings its dependencies.
            Some("node_modules") => {
                named.contains("node") || entry.path.with_file_name("package.json").exists()
            }
            Some(name @ ("target" | "build")) => self.build.is_none() && named.contains(name),
            _ => false,
        };
        let takes = |entry: &Entry| !is_clutter(entry) || is_needed(entry);
        let mut rules = Rules::default();
        rules.takes = &takes;
        Files::read(&self.folder, rules)
    }

    /// Leaves out what the build has made on the student's machine, and makes again.
    fn drop_products(&self, files: &mut Files) {
        let sources = files.taken.iter().filter(|(_, file)| !file.is_binary());
        let sources: Vec<PathBuf> = sources.map(|(path, _)| path.clone()).collect();
        let stems: BTreeSet<&OsStr> = sources.iter().filter_map(|it| it.file_stem()).collect();
        let has_code = sources.iter().any(|path| Syntax::of(path).is_some());
        let outputs = shlex::split(self.build.as_deref().unwrap_or("")).unwrap_or_default();
        let is_product = |path: &Path| {
            // Java calls an inner class `Raft$Entry`.
            let stem = path.file_stem().and_then(|stem| stem.to_str()?.split('$').next());
            let has_source = stem.is_some_and(|stem| stems.contains(OsStr::new(stem)));
            let is_output = |pair: &[String]| pair[0] == "-o" && path.ends_with(&pair[1]);
            (has_ending(path, &COMPILED) && has_source)
                || (has_code && outputs.windows(2).any(is_output))
        };
        files.taken.retain(|path, file| !(file.is_binary() && is_product(path)));
    }
}

/// Whether `file` is a source or a script, which then gets UTF-8 and the line ends of Linux.
fn is_tidied(path: &Path, file: &File) -> bool {
    let is_script =
        file.bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&file.bytes).starts_with(b"#!")
            || has_ending(path, &SCRIPTS)
            || path.ends_with("Makefile");
    // A source in Python may say in which encoding it is.
    let names_encoding = || {
        str::from_utf8(&file.bytes).is_err()
            && file.text().lines().take(2).any(|line| line.contains("coding"))
    };
    (is_script || Syntax::of(path).is_some()) && !file.is_binary() && !names_encoding()
}

fn has_ending(path: &Path, endings: &[&str]) -> bool {
    path.extension().is_some_and(|own| endings.iter().any(|ending| own == *ending))
}
