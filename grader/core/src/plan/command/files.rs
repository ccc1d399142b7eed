//! Collects the files of a submission whose servers are started by a command. Removes some things
//! that are specific to the student's machine, such as build products and Windows line endings.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use confine::walk::Entry;
use grader_base::work::{File, Files, Rules, is_clutter};

use super::ServerSpec;
use crate::language::syntax::{Syntax, words};

/// Extensions of compiler output files that have the same stem as their source file.
const COMPILED_EXTENSIONS: [&str; 3] = ["class", "o", "pyc"];

/// Extensions of shell scripts and makefiles, which are treated as scripts even without a `#!`
/// line.
const SCRIPT_EXTENSIONS: [&str; 3] = ["sh", "bash", "mk"];

/// Extensions of documents and images, which do not affect test results.
const DOCUMENT_EXTENSIONS: [&str; 6] = ["md", "pdf", "docx", "png", "jpg", "jpeg"];

impl ServerSpec {
    /// Returns the submission's files in the form in which they are built and run.
    pub fn files(&self) -> Files {
        self.files_with_note().0
    }

    /// Returns the [files](Self::files), and a note for the student if some were copied from a
    /// Python virtual environment.
    pub(crate) fn files_with_note(&self) -> (Files, Option<String>) {
        let mut files = self.files_as_saved();
        for (path, file) in &mut files.taken {
            if needs_normalizing(path, file) {
                let is_program = file.is_program;
                *file = File::new(file.text());
                file.is_program |= is_program;
            }
        }
        if self.build.is_some() {
            self.remove_build_products(&mut files);
        }
        let note = self.add_venv_packages(&mut files);
        (files, note)
    }

    /// Returns the files that can affect the test results. Documents are excluded, so that editing
    /// a lab report does not change the submission.
    pub(crate) fn relevant_files(&self) -> Files {
        let mut files = self.files();
        files.taken.retain(|path, _| !has_extension(path, &DOCUMENT_EXTENSIONS));
        files
    }

    /// Returns the submission's files with their original, unmodified contents.
    pub fn files_as_saved(&self) -> Files {
        let command_words: BTreeSet<&str> = self.commands().flat_map(words).collect();
        let is_needed = |entry: &Entry| match entry.name().to_str() {
            // Keep `node_modules` for a JavaScript server, because its dependencies cannot be
            // downloaded.
            Some("node_modules") => {
                command_words.contains("node") || entry.path.with_file_name("package.json").exists()
            }
            Some(name @ ("target" | "build")) => {
                self.build.is_none() && command_words.contains(name)
            }
            _ => false,
        };
        let is_included = |entry: &Entry| !is_clutter(entry) || is_needed(entry);
        Files::read(&self.folder, Rules { takes: &is_included, ..Rules::default() })
    }

    /// Removes the binary files that the build created on the student's machine and will create
    /// again.
    fn remove_build_products(&self, files: &mut Files) {
        let sources = files.taken.iter().filter(|(_, file)| !file.is_binary());
        let sources: Vec<PathBuf> = sources.map(|(path, _)| path.clone()).collect();
        let stems: BTreeSet<&OsStr> = sources.iter().filter_map(|path| path.file_stem()).collect();
        let has_code = sources.iter().any(|path| Syntax::for_file(path).is_some());
        let build_words = shlex::split(self.build.as_deref().unwrap_or("")).unwrap_or_default();
        let is_product = |path: &Path| {
            // Ignore the part after `$`, because Java names the file of an inner class like
            // `Raft$Entry`.
            let stem = path.file_stem().and_then(|stem| stem.to_str()?.split('$').next());
            let has_source = stem.is_some_and(|stem| stems.contains(OsStr::new(stem)));
            let is_output = |pair: &[String]| pair[0] == "-o" && path.ends_with(&pair[1]);
            (has_extension(path, &COMPILED_EXTENSIONS) && has_source)
                || (has_code && build_words.windows(2).any(is_output))
        };
        files.taken.retain(|path, file| !(file.is_binary() && is_product(path)));
    }
}

/// Returns whether `file` is a source file or script that should be converted to UTF-8 with LF line
/// endings.
fn needs_normalizing(path: &Path, file: &File) -> bool {
    let is_script =
        file.bytes.strip_prefix(b"\xef\xbb\xbf").unwrap_or(&file.bytes).starts_with(b"#!")
            || has_extension(path, &SCRIPT_EXTENSIONS)
            || path.ends_with("Makefile");
    // A Python source file may declare its own encoding. Such a file must not be converted.
    let declares_encoding = || {
        str::from_utf8(&file.bytes).is_err()
            && file.text().lines().take(2).any(|line| line.contains("coding"))
    };
    (is_script || Syntax::for_file(path).is_some()) && !file.is_binary() && !declares_encoding()
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|actual| extensions.iter().any(|extension| actual == *extension))
}
