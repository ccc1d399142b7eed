//! One student's files and folders, and the submission in them that counts.
//!
//! Only the platform can say which of several is the latest. Any other choice is a question, and so
//! is everything that could be work and cannot be read.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use protocol::harmless;
use reports::class::{HandedIn, Question, Topic};
use reports::remarks;

use super::archive;
use super::extract::Extraction;
use super::finder::{Finder, Found, NoPackage, Submission};
use super::folders::{files_below, is_source};
use super::search::{Candidate, Search, content_hash};
use super::workspace::Workspace;
use crate::lateness::Late;
use crate::review::{ACCEPT, Answers, answer, doubt, question};
use crate::{Result, names};

/// Endings of files that are certainly no program.
const DOCUMENTS: [&str; 11] =
    ["pdf", "doc", "docx", "odt", "pptx", "xlsx", "md", "png", "jpg", "jpeg", "gif"];

/// The effect of accepting a choice among candidates.
const KEEP_FIRST: &str = "keep the provisional choice, which is the first above";

/// All that one student or group handed in.
#[derive(Clone, Debug)]
pub struct Upload {
    /// Its name: the platform's id, or the name of its folder or archive.
    pub name: PathBuf,
    /// Its files and folders.
    pub parts: Vec<Part>,
    /// The students, where the platform names them.
    pub(crate) people: Vec<Person>,
    /// The platform's facts about it.
    pub handed_in: HandedIn,
    /// Why nothing of it can be read.
    pub(super) refusal: Option<String>,
}

/// A file or a folder of an upload.
#[derive(Clone, Debug)]
pub struct Part {
    /// Where it lies.
    pub path: PathBuf,
    /// The name that the student gave it.
    pub(super) name: String,
    pub(super) attempt: Attempt,
    /// A number that is probably higher for a later file: Canvas's id, or that of a copy.
    pub(super) rank: u64,
}

/// The platform's facts about one attempt, by which a later one is greater.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Attempt {
    pub(crate) number: u64,
    pub(crate) time: Option<Timestamp>,
    pub(crate) is_late: Option<bool>,
}

/// A student, as a platform knows them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Person {
    /// The platform's id, or else the address.
    pub(crate) id: String,
    pub(crate) name: Option<String>,
    pub(crate) email: Option<String>,
    /// The school's number or login for the student.
    pub(crate) number: Option<String>,
}

/// All that is needed to open uploads.
#[derive(Debug)]
pub struct Opener<'a, F> {
    /// The rules by which submissions are found.
    pub finder: &'a F,
    /// The answers to earlier questions.
    pub answers: &'a Answers,
    /// The rules for late work, if there are any.
    pub late: Option<&'a Late>,
    /// Whether an upload has one row, however many submissions lie side by side in it.
    pub has_one_row: bool,
}

/// The submissions in an upload.
#[derive(Clone, Debug)]
pub struct Opened<S> {
    /// The folder in which they were found.
    pub folder: PathBuf,
    /// The submissions, or else one entry that says why there is none.
    pub found: Vec<Found<S>>,
    /// Sentences on what was chosen and what was left out.
    pub notes: Vec<String>,
    /// The folders of the submissions beside them that the instructor has ruled out.
    pub(crate) ruled_out: Vec<PathBuf>,
    pub(crate) attempt: Attempt,
    pub(crate) questions: Vec<Question>,
}

impl Part {
    pub(crate) fn new(path: PathBuf) -> Self {
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        Self { path, name, attempt: Attempt::default(), rank: 0 }
    }

    fn shown(&self) -> String {
        names::of_path(self.path.file_name().unwrap_or_default().as_ref())
    }
}

impl Upload {
    /// An upload without any part.
    pub(crate) fn new(name: PathBuf) -> Self {
        let handed_in = HandedIn::default();
        Self { name, parts: Vec::new(), people: Vec::new(), handed_in, refusal: None }
    }

    /// The upload called `name` of the one file or folder at `path`.
    pub fn named(name: PathBuf, path: PathBuf) -> Self {
        Self { parts: vec![Part::new(path)], ..Self::new(name) }
    }

    /// Adds a part, which came out of the download by `extraction`.
    pub(super) fn add(&mut self, part: Part, extraction: Extraction) {
        self.handed_in.notes.extend(extraction.notes());
        self.refusal = self
            .refusal
            .take()
            .or_else(|| extraction.refusal.map(|why| format!("`{}` {why}", part.shown())));
        self.handed_in.is_late = self.handed_in.is_late.max(part.attempt.is_late);
        self.handed_in.time = self.handed_in.time.max(part.attempt.time);
        self.parts.push(part);
    }
}

impl<F: Finder> Opener<'_, F> {
    /// Finds the submissions of `upload`, and unpacks into `workspace` as much as that takes. Links
    /// are followed as long as they stay in `root`.
    pub fn open(
        &self,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened<F::Submission>> {
        let name = names::of_path(&upload.name);
        let mut choice = Choice { answers: self.answers, name, questions: Vec::new() };
        let mut search = Search::new(self.finder, workspace);
        search.failures.extend(upload.refusal.clone());
        let mut attempts = BTreeMap::<Attempt, Vec<&Part>>::new();
        for part in &upload.parts {
            attempts.entry(part.attempt).or_default().push(part);
        }
        // Some platforms make an attempt of each file, also of a report that follows the work.
        if attempts.len() > 1 && attempts.values().any(|parts| !contents(parts).is_empty()) {
            attempts.retain(|_, parts| !contents(parts).is_empty());
        }
        let latest = attempts.keys().next_back().copied().unwrap_or_default();
        let is_accepted = |it: &Attempt| {
            self.late.zip(it.time).is_none_or(|(late, time)| late.at(time).off < 1.0)
        };
        let has_accepted = attempts.keys().any(is_accepted);
        for (attempt, parts) in attempts.iter().rev().filter(|_| upload.refusal.is_none()) {
            search.add(&choice.without_twins(parts), root)?;
            let has_work = search.work.iter().any(|it| it.place.attempt == *attempt);
            if has_work && (is_accepted(attempt) || !has_accepted) {
                break;
            }
        }
        let mut notes = std::mem::take(&mut search.notes);
        let best = match choice.among_work(&search.work, latest, &mut notes) {
            Some(work) => Some(work),
            None => choice.without_work(&search, !notes.is_empty()),
        };
        if best.as_ref().is_some_and(|it| it.place.is_loose && it.place.attempt == latest) {
            choice.ask_about_earlier_files(&attempts);
        }
        choice.ask_about_failures(&search.failures, upload);
        let attempt = best.as_ref().map_or(latest, |it| it.place.attempt);
        if attempts.len() > 1 && attempt == latest {
            notes.insert(0, format!("of {} attempts, the latest counts", attempts.len()));
        }
        let (folder, mut found) = match best {
            Some(Candidate { place, finds }) if finds.has_any() || search.failures.is_empty() => {
                notes.extend(finds.notes.into_iter().chain(search.failures));
                (place.folder, finds.found)
            }
            _ => {
                let first = upload.parts.first().map(|part| part.path.clone());
                let path = first.unwrap_or_else(|| root.join(&upload.name));
                let package = Err(NoPackage(protocol::cut(&search.failures.join("; "))));
                (path.clone(), vec![Found { path, package }])
            }
        };
        let ruled_out = choice.among_packages(&folder, &mut found, self.has_one_row);
        Ok(Opened { folder, found, notes, ruled_out, attempt, questions: choice.questions })
    }
}

/// The choices within one upload.
struct Choice<'a> {
    answers: &'a Answers,
    /// The upload's name.
    name: String,
    /// The questions that have no answer yet.
    questions: Vec<Question>,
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
    fn without_twins(&mut self, parts: &[&Part]) -> Vec<Part> {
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
    fn among_work<S: Submission>(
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
    fn without_work<F: Finder>(
        &mut self,
        search: &Search<'_, F>,
        has_left_out: bool,
    ) -> Option<Candidate<F::Submission>> {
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
    fn ask_about_earlier_files(&mut self, attempts: &BTreeMap<Attempt, Vec<&Part>>) {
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

    fn ask_about_failures(&mut self, failures: &[String], upload: &Upload) {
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
    fn among_packages<S: Submission>(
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
fn contents(parts: &[&Part]) -> BTreeSet<String> {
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
