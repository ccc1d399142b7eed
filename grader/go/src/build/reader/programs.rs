//! Finds the programs and plugins of a lab that its tests start.
//!
//! Courses do not list these programs, so they are inferred from the string literals in the test
//! sources. For example, `"raft1d"` or `"../mrapps/wc.so"` selects the file or folder with that
//! name that contains a `package main`.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use sha2::{Digest, Sha256};

use super::LabReader;
use super::sources::has_ignore_constraint;
use crate::build::imports::{PROGRAM_FOLDER_PREFIX, resolve_relative};
use crate::build::lab::{Executable, ProgramSpec, SourceFile, base_name};
use crate::cache::short_name;
use crate::folders;
use crate::plan::syntax::{GoFile, TokenKind, string_literals, tokenize};
use crate::plan::{is_skipped_by_go, is_test};

/// Maximum folder depth to search for programs.
const MAX_DEPTH: usize = 6;

/// Common names of folders that contain built programs.
const BIN_FOLDER_NAMES: [&str; 3] = ["bin", "_bin", "build"];
/// Maximum number of additional folders in which the built programs are made available.
const MAX_FOLDERS: usize = 20;

impl LabReader<'_> {
    /// Adds each program that a string literal in the lab's files mentions. Repeats the search,
    /// because an added program may mention further programs.
    pub(super) fn add_mentioned_programs(&mut self) -> Result<()> {
        let mut candidates = self.all_programs();
        loop {
            let paths = mentioned_paths(self.files.values());
            let folders = self.program_folders(&paths);
            let mut mentioned = Vec::new();
            for candidate in &candidates {
                let mut outputs = self.expected_outputs(candidate, &paths);
                if !outputs.is_empty() {
                    let guesses =
                        folders.iter().map(|folder| folder.join(base_name(&candidate.output)));
                    outputs.extend(guesses.filter(|output| !self.has_sources(output)));
                }
                mentioned.extend(
                    outputs.into_iter().map(|output| ProgramSpec { output, ..candidate.clone() }),
                );
            }
            if mentioned.is_empty() {
                return Ok(());
            }
            candidates
                .retain(|candidate| mentioned.iter().all(|added| added.source != candidate.source));
            mentioned.into_iter().try_for_each(|program| self.add_program(program))?;
        }
    }

    /// Returns the folders of the lab in which the tests may expect programs that a Makefile
    /// builds. These are the folders from which the tests start a program, and the folders in
    /// `paths` with a name such as `bin`.
    fn program_folders(&self, paths: &BTreeSet<String>) -> BTreeSet<PathBuf> {
        let mut folders = BTreeSet::new();
        let commands: Vec<String> =
            self.files.values().flat_map(|file| started_commands(&file.text)).collect();
        // Return no folders if the tests run `go`, because such tests create their output folders
        // themselves.
        if commands.iter().any(|command| command == "go") {
            return folders;
        }
        let command_folders =
            commands.iter().filter_map(|command| Some(command.rsplit_once('/')?.0));
        folders.extend(
            command_folders
                .filter(|path| !matches!(*path, "" | "."))
                .filter_map(|path| resolve_relative(&self.tested_folder, path)),
        );
        let is_system_path =
            |path: &str| path.starts_with("/usr/") || matches!(path, "/bin/sh" | "/bin/bash");
        for path in paths.iter().filter(|path| !is_system_path(path)) {
            // Remove a leading `%s` or `/`, because the string may be only part of a path, as in
            // `root + "/bin/" + name`.
            let path = Path::new(path.trim_start_matches("%s").trim_start_matches('/'));
            let is_bin = |folder: &&Path| BIN_FOLDER_NAMES.iter().any(|bin| folder.ends_with(bin));
            for folder in path.ancestors().filter(is_bin).filter_map(Path::to_str) {
                folders.extend(
                    self.tested_folder
                        .ancestors()
                        .filter_map(|ancestor| resolve_relative(ancestor, folder)),
                );
            }
        }
        folders.into_iter().take(MAX_FOLDERS).collect()
    }

    /// Returns the paths at which the tests may look for `program`, given the `paths` that their
    /// sources mention. The result is empty if the tests do not need the program.
    fn expected_outputs(
        &self,
        program: &ProgramSpec,
        paths: &BTreeSet<String>,
    ) -> BTreeSet<PathBuf> {
        let program_name = base_name(&program.output);
        // A test may build the file name of a plugin by concatenation, as in `app + ".so"`.
        let is_joined =
            program.is_plugin && paths.iter().any(|path| base_name(path.as_ref()) == *".so");
        let mentions_program = |path: &&String| {
            let last = base_name(path.as_ref());
            let is_source =
                last == base_name(&program.source) && last == program_name.with_extension("go");
            last == program_name
                || is_source
                || (is_joined && last == program_name.with_extension(""))
        };
        let mut outputs = BTreeSet::new();
        for path in paths.iter().filter(mentions_program) {
            outputs.insert(program.output.clone());
            // Also use the mentioned path itself, because a Makefile may put the program into
            // another folder, as in `../bin/server`.
            let is_path = path.contains('/') && base_name(path.as_ref()) == program_name;
            let mentioned_path = resolve_relative(&self.tested_folder, path)
                .filter(|_| is_path && path.starts_with('.'));
            outputs.extend(mentioned_path.filter(|output| !self.has_sources(output)));
        }
        outputs
    }

    /// Returns all programs and plugins in the lab, each with the output path that `go build` would
    /// use.
    fn all_programs(&self) -> Vec<ProgramSpec> {
        let course_folders =
            self.course_sources.keys().filter_map(|file| Some(file.parent()?.to_owned()));
        let mut folders: BTreeSet<PathBuf> =
            course_folders.chain([self.tested_folder.clone()]).collect();
        if let Some(root) = &self.package.root {
            let subfolders = folders::below(root, MAX_DEPTH).into_iter();
            folders.extend(
                subfolders.filter_map(|folder| Some(folder.strip_prefix(root).ok()?.to_owned())),
            );
        }
        let mut programs = Vec::new();
        for folder in folders.into_iter().filter(|folder| !is_skipped_by_go(folder)) {
            let files = self.main_files(&folder);
            let has_main = |file: &SourceFile| {
                GoFile::read(&file.text).functions.iter().any(|function| function.text == "main")
            };
            let main_count = files.values().filter(|file| has_main(file)).count();
            let mut add = |source: PathBuf, program_name: &Path, is_plugin: bool| {
                let output = folder.join(program_name);
                let output = if is_plugin { output.with_added_extension("so") } else { output };
                programs.push(ProgramSpec { source, output, is_plugin });
            };
            for (file, source_file) in
                files.iter().filter(|(_, file)| main_count == 0 || has_main(file))
            {
                // If a folder has only one `main` function, all files in the folder belong to that
                // program. The exception is a `main` file with an `ignore` constraint, which is
                // built alone.
                let is_whole_folder = main_count == 1 && !has_ignore_constraint(&source_file.text);
                let source = if is_whole_folder { folder.clone() } else { folder.join(file) };
                add(source, &file.with_extension(""), main_count == 0);
            }
            if main_count < 2 && !files.is_empty() && folder != Path::new("") {
                add(folder.clone(), &base_name(&folder), main_count == 0);
            } else if main_count == 1 {
                add(folder.clone(), &base_name(self.module_path.as_ref()), false);
            }
        }
        programs
    }

    /// Returns the non-test files in `folder` that declare `package main`. Course files take
    /// precedence over submitted files.
    fn main_files(&self, folder: &Path) -> BTreeMap<PathBuf, SourceFile> {
        let submitted_files = self.submitted_sources(folder).into_iter();
        let submitted_files =
            submitted_files.map(|(file, text)| (file, SourceFile { text, is_from_course: false }));
        let course_files =
            self.course_sources.iter().filter(|(file, _)| file.parent() == Some(folder));
        let course_files = course_files.map(|(file, text)| {
            (base_name(file), SourceFile { text: text.clone(), is_from_course: true })
        });
        let mut files: BTreeMap<_, _> = submitted_files.chain(course_files).collect();
        files.retain(|path, file| !is_test(path) && GoFile::read(&file.text).package == "main");
        files
    }

    /// Adds `program` and all packages of the lab that it imports. The program is moved to a
    /// generated folder, which separates it from other programs in its source folder. This is safe
    /// because no package imports a program.
    pub(super) fn add_program(&mut self, program: ProgramSpec) -> Result<()> {
        let ProgramSpec { source, output, is_plugin } = program;
        let is_file = source.extension().is_some_and(|extension| extension == "go");
        let folder = if is_file { source.parent().unwrap_or(Path::new("")) } else { &source };
        let staged_source = self.base_folder.staged_path(&source);
        let hash =
            short_name(Sha256::new_with_prefix(staged_source.as_os_str().as_encoded_bytes()));
        let package = self.import_path_of(&folder.join(format!("{PROGRAM_FOLDER_PREFIX}{hash}")));
        let mut files = if is_file { self.main_files(folder) } else { self.select_files(folder) };
        files.retain(|file, _| if is_file { *file == base_name(&source) } else { !is_test(file) });
        ensure!(!files.is_empty(), "cannot find the Go program `{}`", source.display());
        if is_file {
            let submitted_text = self.submitted_sources(folder).remove(&base_name(&source));
            for file in files.values_mut() {
                if submitted_text.as_ref().is_some_and(|text| text.lines().ne(file.text.lines())) {
                    self.replaced_files.insert(source.display().to_string());
                }
                // Disable the build constraints, because `go build` disregards them for a file
                // that is specified by name. Stored hashes depend on the removal of `ignore`.
                for prefix in ["//go:build ignore", "//go:build", "// +build ignore", "// +build"] {
                    file.text = file.text.replacen(prefix, "//", 1);
                }
            }
        }
        self.add_package(folder, &package, files)?;
        self.programs.push(Executable { package, output, is_plugin });
        Ok(())
    }
}

/// Returns the string literals in the Go source `text` that specify a program to start, as in
/// `exec.Command("a/b")`.
fn started_commands(text: &str) -> Vec<String> {
    let tokens = tokenize(text);
    let program = |index: usize| match tokens[index].text {
        "Command" | "StartProcess" | "LookPath" => tokens.get(index + 2),
        "CommandContext" => {
            tokens[index..].iter().take(20).skip_while(|token| !token.is(",")).nth(1)
        }
        _ => None,
    };
    let calls = (1..tokens.len()).filter(|index| tokens[*index].is("("));
    let strings = calls
        .filter_map(|index| program(index - 1))
        .filter(|token| token.kind == TokenKind::StringLiteral);
    strings.map(|token| token.text.trim_matches(['"', '`']).to_owned()).collect()
}

/// Returns the string literals in `files` that may be paths. A literal with whitespace may be a
/// shell command, so only its words that contain a slash are returned.
pub(super) fn mentioned_paths<'a>(files: impl Iterator<Item = &'a SourceFile>) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for text in files.flat_map(|file| string_literals(&file.text)) {
        let words = text.split_whitespace().filter(|word| *word == text || word.contains('/'));
        paths.extend(words.map(str::to_owned));
    }
    paths
}
