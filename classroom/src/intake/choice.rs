//! The questions about one upload.
//!
//! Only the platform can say which of several submissions is the latest. Any other choice is a
//! question, and so is everything that could be work and cannot be read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{Question, Topic};
use reports::remarks;

use super::archive;
use super::finder::{Finder, Found, Gradable};
use super::folders::{files_below, is_source};
use super::search::{Candidate, Search, content_hash};
use super::upload::{Attempt, Part, Upload};
use crate::names;
use crate::review::{ACCEPT, Answers, answer, doubt, question};

/// Endings of files that are certainly no program.
const DOCUMENTS: [&str; 11] =
    ["pdf", "doc", "docx", "odt", "pptx", "xlsx", "md", "png", "jpg", "jpeg", "gif"];

/// The effect of accepting a choice among candidates.
const KEEP_FIRST: &str = "keep the provisional choice, which is the first above";

/// The choices within one upload.
pub(super) struct Choice<'a> {
    pub(super) answers: &'a Answers,
    /// The upload's name.
    pub(super) name: String,
    /// The questions that have no answer yet.
    pub(super) questions: Vec<Question>,
}

impl Choice<'_> {
    /// Asks which of `options` counts: each is a name and a hash of its content. Returns the place
    /// of the one that was chosen, and none where all stays as it is.
    fn pick(
        &mut self,
        (topic, why): (Topic, &str),
        options: &[(String, String)],
        kept: &str,
    ) -> Option<usize> {
        let mut labels: Vec<String> = Vec::new();
        for (at, (name, _)) in options.iter().enumerate() {
            let is_taken = name == ACCEPT || labels.contains(name);
            labels.push(if is_taken { format!("{name} ({})", at + 1) } else { name.clone() });
        }
        let hashes = options.iter().flat_map(|(name, hash)| [name.as_str(), hash]);
        let facts: Vec<&str> = [&*self.name].into_iter().chain(hashes).collect();
        let mut asked = question(topic, &facts, &format!("{why}: which one counts?"));
        asked.answers = labels.iter().map(|it| answer(it, &format!("grade `{it}`"))).collect();
        asked.answers.push(answer(ACCEPT, kept));
        let choices: Vec<String> = asked.answers.iter().map(|it| it.choice.clone()).collect();
        let choice = self.answers.settle(asked, &mut self.questions)?;
        choices[..labels.len()].iter().position(|it| *it == choice)
    }

    fn doubt(&mut self, facts: &str, text: &str) {
        let asked = doubt(Topic::Upload, &[&self.name, facts], text, "let the score stand");
        self.answers.settle(asked, &mut self.questions);
    }

    /// `parts` with only one of the single files that have the same name.
    pub(super) fn without_twins(&mut self, parts: &[&Part]) -> Vec<Part> {
        let is_single = |it: &&Part| it.path.is_file() && !archive::is_archive(&it.path);
        let (files, others): (Vec<&Part>, Vec<&Part>) = parts.iter().copied().partition(is_single);
        let mut by_name = BTreeMap::<&str, Vec<&Part>>::new();
        for file in files {
            by_name.entry(&file.name).or_default().push(file);
        }
        let mut kept: Vec<Part> = others.into_iter().cloned().collect();
        for (name, mut twins) in by_name {
            twins.sort_by_key(|it| u64::MAX - it.rank);
            let option = |it: &&Part| (it.shown(), content_hash(&it.path).to_string());
            let is_doubt = twins.len() > 1 && is_source(name.as_ref());
            let options: Vec<_> = twins.iter().filter(|_| is_doubt).map(option).collect();
            let why = format!("It has {} files that were called `{name}`", twins.len());
            let differ = options.iter().any(|it| it.1 != options[0].1);
            let chosen = differ.then(|| self.pick((Topic::Upload, &why), &options, KEEP_FIRST));
            kept.push(twins[chosen.flatten().unwrap_or(0)].clone());
        }
        kept
    }

    /// The piece of `work` that counts, in an upload whose last attempt is `latest`.
    pub(super) fn among_work<S: Gradable>(
        &mut self,
        work: &[Candidate<S>],
        latest: Attempt,
        notes: &mut Vec<String>,
    ) -> Option<Candidate<S>> {
        let mut best = work.first()?;
        let is_latest = best.place.attempt == latest;
        if work.len() > 1 {
            let why = match work.iter().filter(|it| it.place.attempt == latest).count() {
                1 => (
                    Topic::Time,
                    "The latest attempt is too late for any points, an earlier one not",
                ),
                _ => (Topic::Upload, "It has several submissions that differ"),
            };
            let options: Vec<_> =
                work.iter().map(|it| (it.place.name.clone(), it.digest())).collect();
            best = &work[self.pick(why, &options, KEEP_FIRST).unwrap_or(0)];
        } else if !is_latest {
            self.doubt(
                &best.digest(),
                "The latest attempt has no submission: does an earlier one count?",
            );
        }
        if work.len() > 1 || !is_latest {
            notes.push(format!("of all that was handed in, `{}` counts", best.place.name));
        }
        for guess in &best.finds.guesses {
            self.doubt(&format!("{guess} {}", best.digest()), &format!("{guess}: is that right?"));
        }
        Some(best.clone())
    }

    /// A starter as it is, or else the innermost complaint. Either costs all points, so it stands
    /// only if nothing else in the upload can be work. `has_left_out` says that some entries of an
    /// archive were not unpacked.
    pub(super) fn without_work<F: Finder>(
        &mut self,
        search: &Search<'_, F>,
        has_left_out: bool,
    ) -> Option<Candidate<F::Package>> {
        let rest = &search.rest;
        let best = rest.iter().rfind(|it| it.finds.has_any()).or(rest.last())?;
        let mut unread = Vec::new();
        for it in rest.iter().filter(|it| !it.finds.has_any() || search.has_single_files(it)) {
            let folder = &it.place.folder;
            let files =
                if folder.is_symlink() { vec![folder.clone()] } else { files_below(folder) };
            let is_given = |file: &PathBuf| {
                let mut starters = it.finds.found.iter().filter(|one| one.package.is_ok());
                starters.any(|one| file.starts_with(one.path.join("src")))
            };
            let shown = |file: PathBuf| match file.strip_prefix(folder) {
                Ok(inside) if inside != Path::new("") => names::of_path(inside),
                _ => it.place.name.clone(),
            };
            unread
                .extend(files.into_iter().filter(|it| may_be_work(it) && !is_given(it)).map(shown));
        }
        // A file in Rust is the likeliest one to be work.
        unread.sort_by_key(|name| !is_source(name.as_ref()));
        let quoted: Vec<String> = unread.iter().map(|name| format!("`{name}`")).collect();
        let listed = remarks::listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>());
        let what = listed.or(has_left_out.then(|| "entries that were not unpacked".to_owned()));
        if let Some(what) = what {
            let text = format!("No work was found in it, but it has {what}: is it worth nothing?");
            self.doubt(&unread.join("\0"), &text);
        }
        Some(best.clone())
    }

    /// Asks whether the single files of the latest attempt are all, if earlier ones have others.
    pub(super) fn ask_about_earlier_files(&mut self, attempts: &BTreeMap<Attempt, Vec<&Part>>) {
        // Each attempt on Canvas is whole.
        let mut all =
            attempts.iter().filter(|(it, _)| it.is_late.is_none()).map(|it| contents(it.1));
        let latest = all.next_back().unwrap_or_default();
        let others: BTreeSet<String> = all.flatten().filter(|it| !latest.contains(it)).collect();
        let others =
            others.iter().filter(|it| is_source(it.as_ref()) || archive::stem(it).is_some());
        if let Some(others) = remarks::listed(&others.map(String::as_str).collect::<Vec<_>>()) {
            let text = format!(
                "The latest attempt has single files, and only earlier ones have {others}: does \
                 it count alone? If not, put all that counts into the latest attempt."
            );
            self.doubt(&text, &text);
        }
    }

    pub(super) fn ask_about_failures(&mut self, failures: &[String], upload: &Upload) {
        for failure in failures {
            let size = |part: &Part| part.path.metadata().ok().filter(std::fs::Metadata::is_file);
            let bytes: u64 = upload.parts.iter().filter_map(size).map(|it| it.len()).sum();
            // The part behind the semicolon is advice for the student.
            let what = failure.rsplit_once("; ").map_or(&**failure, |(what, _)| what);
            let text =
                format!("{what}: can you put its files in its place, or does the score stand?");
            self.doubt(&format!("{what} {bytes}"), &text);
        }
    }

    /// Keeps only the chosen one of the packages `found` side by side in `folder`, and returns the
    /// folders of the others.
    pub(super) fn among_packages<S: Gradable>(
        &mut self,
        folder: &Path,
        found: &mut Vec<Found<S>>,
        has_one_row: bool,
    ) -> Vec<PathBuf> {
        if found.len() == 1 {
            return Vec::new();
        }
        let option = |one: &Found<S>| {
            let inside = names::of_path(one.path.strip_prefix(folder).unwrap_or(&one.path));
            (if inside.is_empty() { ".".to_owned() } else { harmless::line(&inside) }, one.digest())
        };
        let options: Vec<_> = found.iter().map(option).collect();
        let why = format!("It has {} packages", found.len());
        let kept = if has_one_row { KEEP_FIRST } else { "keep a row for each" };
        let differ = options.iter().any(|it| it.1 != options[0].1);
        let chosen = differ.then(|| self.pick((Topic::Upload, &why), &options, kept)).flatten();
        let Some(chosen) = chosen.or(has_one_row.then_some(0)) else { return Vec::new() };
        let chosen = found.remove(chosen);
        std::mem::replace(found, vec![chosen]).into_iter().map(|one| one.path).collect()
    }
}

/// The names of the files in `parts` that could be work, archives included.
pub(super) fn contents(parts: &[&Part]) -> BTreeSet<String> {
    let files = |part: &&Part| match files_below(&part.path) {
        _ if part.path.is_file() => vec![(part.path.clone(), part.name.clone())],
        files => files.into_iter().map(|it| (it.clone(), Part::new(it).name)).collect(),
    };
    let files = parts.iter().flat_map(files);
    files
        .filter(|(file, _)| may_be_work(file) || archive::is_archive(file))
        .map(|it| it.1)
        .collect()
}

/// Whether `file` is there and could be a program, or lead to one. Archives were looked into.
fn may_be_work(file: &Path) -> bool {
    let ending = file.extension().unwrap_or_default().to_ascii_lowercase();
    file.symlink_metadata().is_ok_and(|it| {
        let is_known = DOCUMENTS.iter().any(|it| ending == *it) || archive::is_archive(file);
        !it.is_file() || (it.len() > 0 && !is_known)
    })
}
