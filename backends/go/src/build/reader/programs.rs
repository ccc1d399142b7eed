//! Finds the programs and plugins of a lab that its tests start.
//!
//! No course says which they are, so the texts in the tests' sources do: `"raft1d"` or
//! `"../mrapps/wc.so"` name the files or folders with a `package main` that are called so.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use sha2::{Digest, Sha256};

use super::Reader;
use crate::build::imports::{PROGRAM_FOLDER, beside};
use crate::build::lab::{Executable, File, Wanted, name};
use crate::cache::short_name;
use crate::folders;
use crate::plan::syntax::{GoFile, Kind, texts, tokens};
use crate::plan::{is_foreign, is_test};

/// Deeper folders have no programs.
const MAX_DEPTH: usize = 6;

/// The usual names of a folder for programs, and the most such folders.
const BIN: [&str; 3] = ["bin", "_bin", "build"];
const MAX_FOLDERS: usize = 20;

impl Reader<'_> {
    /// Takes the programs that are named in the files so far, and those that they name in turn.
    pub(super) fn take_named_programs(&mut self) -> Result<()> {
        let mut open = self.all_programs();
        loop {
            let paths = paths_in(self.files.values());
            let folders = self.program_folders(&paths);
            let mut named = Vec::new();
            for one in &open {
                let mut places = self.places_of(one, &paths);
                if !places.is_empty() {
                    let guesses = folders.iter().map(|folder| folder.join(name(&one.output)));
                    places.extend(guesses.filter(|place| !self.has(place)));
                }
                named.extend(places.into_iter().map(|output| Wanted { output, ..one.clone() }));
            }
            if named.is_empty() {
                return Ok(());
            }
            open.retain(|one| named.iter().all(|taken| taken.source != one.source));
            named.into_iter().try_for_each(|wanted| self.take_program(wanted))?;
        }
    }

    /// The folders of the lab in which tests that mention `paths` expect a Makefile to have put
    /// programs: those from which they start one, and those that are called like `bin`.
    fn program_folders(&self, paths: &BTreeSet<String>) -> BTreeSet<PathBuf> {
        let mut folders = BTreeSet::new();
        let commands: Vec<String> =
            self.files.values().flat_map(|file| commands_in(&file.text)).collect();
        // Tests that call `go build` make their folders themselves.
        if commands.iter().any(|command| command == "go") {
            return folders;
        }
        let started = commands.iter().filter_map(|command| Some(command.rsplit_once('/')?.0));
        folders.extend(
            started
                .filter(|path| !matches!(*path, "" | "."))
                .filter_map(|path| beside(&self.inside, path)),
        );
        let is_of_system =
            |path: &str| path.starts_with("/usr/") || matches!(path, "/bin/sh" | "/bin/bash");
        for path in paths.iter().filter(|path| !is_of_system(path)) {
            // The string may be only a part of the path, as in `root + "/bin/" + name`.
            let path = Path::new(path.trim_start_matches("%s").trim_start_matches('/'));
            let is_bin = |folder: &&Path| BIN.iter().any(|bin| folder.ends_with(bin));
            for folder in path.ancestors().filter(is_bin).filter_map(Path::to_str) {
                folders.extend(self.inside.ancestors().filter_map(|from| beside(from, folder)));
            }
        }
        folders.into_iter().take(MAX_FOLDERS).collect()
    }

    /// Where tests that mention `paths` look for the program `one`; nowhere if they do not need it.
    fn places_of(&self, one: &Wanted, paths: &BTreeSet<String>) -> BTreeSet<PathBuf> {
        let called = name(&one.output);
        // As in `app + ".so"`.
        let is_joined = one.is_plugin && paths.iter().any(|path| name(path.as_ref()) == *".so");
        let is_named = |path: &&String| {
            let last = name(path.as_ref());
            let is_source = last == name(&one.source) && last == called.with_extension("go");
            last == called || is_source || (is_joined && last == called.with_extension(""))
        };
        let mut places = BTreeSet::new();
        for path in paths.iter().filter(is_named) {
            places.insert(one.output.clone());
            // A Makefile may put it elsewhere, as in `../bin/server`.
            let is_path = path.contains('/') && name(path.as_ref()) == called;
            let elsewhere = beside(&self.inside, path).filter(|_| is_path && path.starts_with('.'));
            places.extend(elsewhere.filter(|place| !self.has(place)));
        }
        places
    }

    /// All programs and plugins of the lab, each with the place where `go build` leaves it.
    fn all_programs(&self) -> Vec<Wanted> {
        let ours = self.course.keys().filter_map(|file| Some(file.parent()?.to_owned()));
        let mut folders: BTreeSet<PathBuf> = ours.chain([self.inside.clone()]).collect();
        if let Some(root) = &self.package.root {
            let below = folders::below(root, MAX_DEPTH).into_iter();
            folders.extend(below.filter_map(|it| Some(it.strip_prefix(root).ok()?.to_owned())));
        }
        let mut all = Vec::new();
        for folder in folders.into_iter().filter(|folder| !is_foreign(folder)) {
            let files = self.main_files(&folder);
            let has_main = |file: &File| {
                GoFile::read(&file.text).functions.iter().any(|function| function.text == "main")
            };
            let mains = files.values().filter(|file| has_main(file)).count();
            let mut add = |source: PathBuf, called: &Path, is_plugin: bool| {
                let output = folder.join(called);
                let output = if is_plugin { output.with_added_extension("so") } else { output };
                all.push(Wanted { source, output, is_plugin });
            };
            for (file, found) in files.iter().filter(|(_, file)| mains == 0 || has_main(file)) {
                // The other files beside the only `main` belong to it.
                let is_whole = mains == 1 && !super::is_ignored(&found.text);
                let source = if is_whole { folder.clone() } else { folder.join(file) };
                add(source, &file.with_extension(""), mains == 0);
            }
            if mains < 2 && !files.is_empty() && folder != Path::new("") {
                add(folder.clone(), &name(&folder), mains == 0);
            } else if mains == 1 {
                add(folder.clone(), &name(self.module.as_ref()), false);
            }
        }
        all
    }

    /// The files of `folder` with a `package main`: the course's, and the submission's others.
    fn main_files(&self, folder: &Path) -> BTreeMap<PathBuf, File> {
        let own = self.own_files(folder).into_iter();
        let own = own.map(|(file, text)| (file, File { text, is_ours: false }));
        let ours = self.course.iter().filter(|(file, _)| file.parent() == Some(folder));
        let ours =
            ours.map(|(file, text)| (name(file), File { text: text.clone(), is_ours: true }));
        let mut files: BTreeMap<_, _> = own.chain(ours).collect();
        files.retain(|path, file| !is_test(path) && GoFile::read(&file.text).package == "main");
        files
    }

    /// Takes a program, and all that it imports of the lab. Nothing imports it in turn, so it gets
    /// a folder of its own, away from the programs beside it.
    pub(super) fn take_program(&mut self, wanted: Wanted) -> Result<()> {
        let Wanted { source, output, is_plugin } = wanted;
        let is_file = source.extension().is_some_and(|kind| kind == "go");
        let folder = if is_file { source.parent().unwrap_or(Path::new("")) } else { &source };
        let staged = self.home.staged(&source);
        let hash = short_name(Sha256::new_with_prefix(staged.as_os_str().as_encoded_bytes()));
        let package = self.path_of(&folder.join(format!("{PROGRAM_FOLDER}{hash}")));
        let mut files = if is_file { self.main_files(folder) } else { self.files_of(folder) };
        files.retain(|file, _| if is_file { *file == name(&source) } else { !is_test(file) });
        ensure!(!files.is_empty(), "there is no program {}", source.display());
        if is_file {
            let own = self.own_files(folder).remove(&name(&source));
            for file in files.values_mut() {
                if own.as_ref().is_some_and(|own| own.lines().ne(file.text.lines())) {
                    self.changed.insert(source.display().to_string());
                }
                // A file that `go build` is given by name counts whatever its constraints say.
                file.text = file.text.replacen("//go:build ignore", "//", 1);
                file.text = file.text.replacen("// +build ignore", "//", 1);
            }
        }
        self.take(folder, &package, files)?;
        self.programs.push(Executable { package, output, is_plugin });
        Ok(())
    }
}

/// The strings with which the source `text` names a program to start, as in `exec.Command("a/b")`.
fn commands_in(text: &str) -> Vec<String> {
    let tokens = tokens(text);
    let program = |at: usize| match tokens[at].text {
        "Command" | "StartProcess" | "LookPath" => tokens.get(at + 2),
        "CommandContext" => tokens[at..].iter().take(20).skip_while(|token| !token.is(",")).nth(1),
        _ => None,
    };
    let calls = (1..tokens.len()).filter(|at| tokens[*at].is("("));
    let strings = calls.filter_map(|at| program(at - 1)).filter(|token| token.kind == Kind::Text);
    strings.map(|token| token.text.trim_matches(['"', '`']).to_owned()).collect()
}

/// The texts in `files` that may be paths: those without blanks, and the words with a slash in
/// others, which may be commands for a shell.
pub(super) fn paths_in<'a>(files: impl Iterator<Item = &'a File>) -> BTreeSet<String> {
    let mut paths = BTreeSet::new();
    for text in files.flat_map(|file| texts(&file.text)) {
        let words = text.split_whitespace().filter(|word| *word == text || word.contains('/'));
        paths.extend(words.map(str::to_owned));
    }
    paths
}
