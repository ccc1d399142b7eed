//! The questions about one upload.
//!
//! Only the platform can say which of several submissions is the latest. Any other choice is a
//! question, and so is everything that could be work and cannot be read.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{Platform, Question, Topic};
use reports::remarks;

use super::archive;
use super::finder::{Finder, Found};
use super::folders::is_source;
use super::kind::Kind;
use super::search::{Candidate, content_hash};
use super::untested::Untested;
use super::upload::{Attempt, Part, Upload};
use crate::names;
use crate::review::{ACCEPT, Answers, answer, doubt, question};

/// The effect of accepting a choice among candidates.
const KEEP_FIRST: &str = "keep the provisional choice, which is the first above";

/// The choices within one upload.
pub(super) struct Choice<'a, F> {
    pub(super) finder: &'a F,
    pub(super) answers: &'a Answers,
    /// The upload's name.
    pub(super) name: String,
    /// The questions that have no answer yet.
    pub(super) questions: Vec<Question>,
}

impl<F: Finder> Choice<'_, F> {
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

    fn doubt(&mut self, topic: Topic, facts: &str, text: &str) {
        let asked = doubt(topic, &[&self.name, facts], text, "let the score stand");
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
            let has_code = |twin: &&Part| matches!(Kind::of(&twin.path), Kind::Source(_));
            let is_doubt =
                twins.len() > 1 && (is_source(name.as_ref()) || twins.iter().any(has_code));
            let options: Vec<_> = twins.iter().filter(|_| is_doubt).map(option).collect();
            let why = format!("It has {} files that were called `{name}`", twins.len());
            let differ = options.iter().any(|it| it.1 != options[0].1);
            let chosen = differ.then(|| self.pick((Topic::Upload, &why), &options, KEEP_FIRST));
            kept.push(twins[chosen.flatten().unwrap_or(0)].clone());
        }
        kept
    }

    /// The piece of `work` that counts, in an upload whose last attempt is `latest`.
    pub(super) fn among_work(
        &mut self,
        work: &[Candidate<F::Package>],
        latest: Attempt,
        notes: &mut Vec<String>,
    ) -> Option<Candidate<F::Package>> {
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
                work.iter().map(|it| (it.place.name.clone(), it.digest(self.finder))).collect();
            best = &work[self.pick(why, &options, KEEP_FIRST).unwrap_or(0)];
        } else if !is_latest {
            self.doubt(
                Topic::Upload,
                &best.digest(self.finder),
                "The latest attempt has no submission: does an earlier one count?",
            );
        }
        if work.len() > 1 || !is_latest {
            notes.push(format!("of all that was handed in, `{}` counts", best.place.name));
        }
        for guess in &best.finds.guesses {
            let (facts, text) = (
                format!("{guess} {}", best.digest(self.finder)),
                format!("{guess}: is that right?"),
            );
            self.doubt(Topic::Upload, &facts, &text);
        }
        Some(best.clone())
    }

    /// Asks about the `untested` files beside `best`. If that is no work, it also asks about
    /// entries that an archive `has_left_out`, and about the attempts that Canvas leaves out.
    pub(super) fn ask_about_untested(
        &mut self,
        untested: &[Untested],
        best: &Candidate<F::Package>,
        upload: &Upload,
        has_left_out: bool,
    ) {
        let quoted: Vec<String> = untested.iter().map(|file| format!("`{}`", file.name)).collect();
        let listed = remarks::listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>());
        let is_canvas = upload.handed_in.platform == Some(Platform::Canvas);
        let text = match (listed, best.finds.is_work) {
            (Some(files), true) => format!(
                "It has {files}, which could be work and is not tested: does the score stand? If \
                 not, put what counts into the package."
            ),
            (Some(files), false) => {
                format!("No work was found in it, but it has {files}: is it worth nothing?")
            }
            (None, false) if has_left_out => {
                "No work was found in it, but some entries were not unpacked: is it worth nothing?"
                    .to_owned()
            }
            (None, false) if is_canvas => {
                "No work was found in it, but Canvas's download has only the last attempt: is \
                 there none in an earlier one? If there is, add its files to the download."
                    .to_owned()
            }
            (None, _) => return,
        };
        // A commit and its working tree have other files, such as logs, but one question.
        let tested = if best.finds.has_any() { best.digest(self.finder) } else { String::new() };
        let hashes: BTreeSet<String> = untested.iter().map(|file| file.hash.to_string()).collect();
        let content =
            if hashes.is_empty() { upload.content() } else { Vec::from_iter(hashes).join(" ") };
        self.doubt(Topic::Untested, &format!("untested {tested} {content}"), &text);
    }

    pub(super) fn ask_about_failures(&mut self, failures: &[String], upload: &Upload) {
        for failure in failures {
            // The part behind the semicolon is advice for the student.
            let what = failure.rsplit_once("; ").map_or(&**failure, |(what, _)| what);
            let text =
                format!("{what}: can you put its files in its place, or does the score stand?");
            let files = upload.parts.iter().filter_map(|part| part.path.metadata().ok());
            let bytes: u64 = files.filter(Metadata::is_file).map(|file| file.len()).sum();
            let facts = [&*self.name, &format!("{what} {bytes}")];
            let asked = doubt(Topic::Upload, &facts, &text, "let the score stand");
            let asked = self.answers.resting_on(asked, &[&upload.content()]);
            self.answers.settle(asked, &mut self.questions);
        }
    }

    /// Keeps only the chosen one of the packages `found` side by side in `folder`, and returns the
    /// folders of the others.
    pub(super) fn among_packages(
        &mut self,
        folder: &Path,
        found: &mut Vec<Found<F::Package>>,
        has_one_row: bool,
    ) -> Vec<PathBuf> {
        if found.len() == 1 {
            return Vec::new();
        }
        let option = |one: &Found<F::Package>| {
            let inside = names::of_path(one.path.strip_prefix(folder).unwrap_or(&one.path));
            (
                if inside.is_empty() { ".".to_owned() } else { harmless::line(&inside) },
                one.digest(self.finder),
            )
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
