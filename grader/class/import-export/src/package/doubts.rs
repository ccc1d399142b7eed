//! Collects the uncertain facts about one upload. Each fact is a `Doubt`, which may become a
//! question for the instructor.
//!
//! Only the platform's metadata can prove which of several submissions is the latest. Any other
//! choice between submissions is reported as uncertain. Unreadable files that could contain a
//! solution are reported too.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::path::{Path, PathBuf};

use jiff::Timestamp;
use protocol::harmless;
use reports::class::Topic;
use reports::remarks;

use super::finder::{Finder, Found, question_digest};
use super::search::{Candidate, content_hash};
use super::untested::Untested;
use super::versions::{self, AlternativeVersion};
use crate::stored_keys::{self, UntestedProblem};
use crate::unpack::archive;
use crate::unpack::kind::FileKind;
use crate::unpack::refusal::Refusal;
use crate::upload::{Attempt, Part, Upload};
use crate::{names, platforms};
use class_ledger::doubt::{ACCEPT, Doubt, Role, id_of};
use class_ledger::hand_in::Assumptions;
use handin::folders::is_source;

/// The help text for the answer `accept`, in a question about which of several files or packages to
/// grade.
const KEEP_FIRST_TEXT: &str = "grade the first choice in this list, which is the default";

/// A folder whose name contains one of these words is probably a backup. This affects only which
/// package is graded until the instructor chooses one.
const BACKUP_WORDS: [&str; 6] = ["old", "backup", "bak", "copy", "orig", "original"];

/// Collects questions for the instructor while one upload is read, for example about which of two
/// packages to grade. Each question is a `Doubt`.
pub(crate) struct DoubtCollector<'a, F> {
    finder: &'a F,
    assumptions: &'a Assumptions,
    /// The name of the upload that is being read.
    upload_name: String,
    /// The collected questions for which `assumptions` contains no answer.
    pub(crate) unresolved: Vec<Doubt>,
}

/// A file or package that the instructor can choose for grading.
struct GradingOption {
    name: String,
    /// A hash of the content of the file or package.
    hash: String,
    path: PathBuf,
    /// The modification time of the newest file as a Unix timestamp, or 0 if the time is unknown.
    modified: i64,
    role: Role,
}

impl<'a, F: Finder> DoubtCollector<'a, F> {
    pub(crate) fn new(finder: &'a F, assumptions: &'a Assumptions, upload_name: String) -> Self {
        Self { finder, assumptions, upload_name, unresolved: Vec::new() }
    }

    /// Builds a question that asks the instructor which of the `options` should be graded. The
    /// question offers one answer for each option. The caller must add the answer [`ACCEPT`].
    fn choice_doubt(&self, reason: &str, options: &[GradingOption]) -> Doubt {
        let hashes = options.iter().flat_map(|option| [&*option.name, &option.hash]);
        let facts: Vec<&str> = [&*self.upload_name].into_iter().chain(hashes).collect();
        let mut doubt =
            Doubt::new(Topic::Upload, &facts, &format!("{reason}. Which one should be graded?"));
        let labels = answer_labels(options.iter().map(|option| &option.name));
        for (option, label) in options.iter().zip(labels) {
            let newest =
                Timestamp::from_second(option.modified).ok().filter(|_| option.modified > 0);
            let date = newest
                .map_or_default(|time| time.strftime(", last modified %Y-%m-%d %H:%M").to_string());
            doubt = doubt.with_answer(&label, &format!("grade `{label}`{date}"), option.role);
            doubt.files.push(absolute_path_string(&option.path));
        }
        doubt
    }

    /// Asks which of the `options` should be graded, and returns the index of the chosen option.
    /// The answer comes from `self.assumptions`. If there is no answer, records the question for
    /// the instructor and returns 0.
    fn pick(&mut self, problem_key: &str, reason: &str, options: &[GradingOption]) -> usize {
        let mut doubt = self
            .choice_doubt(reason, options)
            .with_problem_key(problem_key)
            .with_accept("first-choice", KEEP_FIRST_TEXT);
        doubt.choices[0].role = Role::Provisional;
        self.answer_or_record(doubt).filter(|index| *index < options.len()).unwrap_or(0)
    }

    /// Looks up the answer to the question `doubt` in `self.assumptions`, and returns its index
    /// among the possible answers. If there is no answer, records the question for the instructor
    /// and returns `None`.
    fn answer_or_record(&mut self, doubt: Doubt) -> Option<usize> {
        let assumed = self.assumptions.get(&doubt.id).and_then(|answer| doubt.position(answer));
        if assumed.is_none() {
            self.unresolved.push(doubt);
        }
        assumed
    }

    /// Version 1.1 of the grader asked the instructor to choose among `options`, but the current
    /// version does not show that question. Returns `true` if the instructor answered the old
    /// question.
    fn has_former_answer(&mut self, options: &[GradingOption]) -> bool {
        let mut doubt = self.choice_doubt("", options).with_accept("", "");
        doubt.choices.iter_mut().for_each(|choice| choice.role = Role::IfBetter);
        self.answer_or_record(Doubt { is_silent: true, ..doubt }).is_some()
    }

    /// Removes duplicates from `parts`. If several uploaded files have the same name, only one is
    /// retained. Archives and folders are never removed. If the duplicates are source files with
    /// different content, asks the instructor which one to grade.
    pub(crate) fn without_duplicates(&mut self, parts: &[&Part]) -> Vec<Part> {
        let is_single = |part: &&Part| part.path.is_file() && !archive::is_archive(&part.path);
        let (files, others): (Vec<&Part>, Vec<&Part>) = parts.iter().copied().partition(is_single);
        let mut by_name = BTreeMap::<&str, Vec<&Part>>::new();
        for file in files {
            by_name.entry(&file.name).or_default().push(file);
        }
        let mut unique_parts: Vec<Part> = others.into_iter().cloned().collect();
        for (name, mut duplicates) in by_name {
            duplicates.sort_by_key(|part| u64::MAX - part.rank);
            let option = |part: &&Part| GradingOption {
                name: part.display_name(),
                hash: content_hash(&part.path).to_string(),
                path: part.path.clone(),
                modified: 0,
                role: alternative_role(part.rank == duplicates[0].rank),
            };
            let has_code =
                |part: &&Part| matches!(FileKind::detect(&part.path), FileKind::Source(_));
            let is_uncertain = duplicates.len() > 1
                && (is_source(name.as_ref()) || duplicates.iter().any(has_code));
            let options: Vec<_> = duplicates.iter().filter(|_| is_uncertain).map(option).collect();
            let reason = format!(
                "The upload contains {} files that were submitted under the name `{name}`",
                duplicates.len()
            );
            let differ = options.iter().any(|candidate| candidate.hash != options[0].hash);
            let key = stored_keys::several_files(duplicates.len(), name);
            let chosen = if differ { self.pick(&key, &reason, &options) } else { 0 };
            unique_parts.push(duplicates[chosen].clone());
        }
        unique_parts
    }

    fn grading_options(&self, candidates: &[Candidate<F::Package>]) -> Vec<GradingOption> {
        let sort_key = |candidate: &Candidate<F::Package>| candidate.location.sort_key();
        let to_option = |candidate: &Candidate<F::Package>| GradingOption {
            name: candidate.location.name.clone(),
            hash: candidate.digest(self.finder),
            path: candidate.location.folder.clone(),
            modified: candidate.location.modified,
            role: alternative_role(sort_key(candidate) == sort_key(&candidates[0])),
        };
        candidates.iter().map(to_option).collect()
    }

    /// Returns `true` if the instructor already chose among `candidates` in version 1.1 of the
    /// grader. Unlike the current version, version 1.1 always treated source files that were
    /// uploaded next to a package as a separate solution.
    pub(crate) fn was_chosen_before(&mut self, candidates: &[Candidate<F::Package>]) -> bool {
        self.has_former_answer(&self.grading_options(candidates))
    }

    /// Chooses which of the `candidates` to grade, and records a question for the instructor if the
    /// choice is uncertain. `latest` is the student's most recent upload attempt. Returns `None` if
    /// there are no candidates.
    pub(crate) fn choose_candidate<'b>(
        &mut self,
        candidates: &'b [Candidate<F::Package>],
        latest: Attempt,
        notes: &mut Vec<String>,
    ) -> Option<&'b Candidate<F::Package>> {
        let mut best = candidates.first()?;
        let is_latest = best.location.attempt == latest;
        if candidates.len() > 1 {
            let reason = "The upload contains several different versions of the submission";
            let options = self.grading_options(candidates);
            best = &candidates[self.pick(stored_keys::SEVERAL_SUBMISSIONS, reason, &options)];
        }
        if candidates.len() > 1 || !is_latest {
            notes.push(format!(
                "`{}` was chosen for grading from the uploaded files",
                best.location.name
            ));
        }
        Some(best)
    }

    /// Asks the instructor about `all_files`, which the student uploaded but which are not tested.
    /// `best` is the part of the upload that is graded. If the answer in `self.assumptions` is to
    /// test some of these files instead, returns those files.
    ///
    /// If there are no untested files and `best` contains no student work, asks whether the
    /// solution may be somewhere else. It may be in archive entries that were not unpacked
    /// (`has_left_out`), or in an earlier upload that the course platform's download omits.
    pub(crate) fn report_untested<'b>(
        &mut self,
        all_files: &'b [Untested],
        best: &Candidate<F::Package>,
        upload: &Upload,
        has_left_out: bool,
    ) -> Option<AlternativeVersion<'b>> {
        let untested: Vec<&Untested> = all_files.iter().filter(|file| !file.is_unrelated).collect();
        let file_names: Vec<&str> = untested.iter().map(|file| file.name.as_str()).collect();
        // Some platforms provide only the last upload, so an accidental upload can hide an earlier
        // solution. Do not ask about this if the upload contains the unchanged starter code,
        // because such an upload is not an accident.
        let hides_attempts = platforms::for_upload(&upload.handed_in)
            .filter(|platform| platform.hides_attempts && !best.finds.has_any());
        let problem = match (!untested.is_empty(), best.finds.is_work) {
            (true, true) if untested.iter().all(|file| file.is_overwritten) => {
                UntestedProblem::OverwrittenFiles
            }
            (true, true) => UntestedProblem::FilesBesideWork,
            (true, false) => UntestedProblem::FilesWithoutWork,
            (false, false) if has_left_out => UntestedProblem::SkippedEntries,
            (false, false) => UntestedProblem::HiddenAttempts(hides_attempts?.id),
            (false, true) => return None,
        };
        let text = untested_question(problem, &file_names);
        // Compute the question's ID only from the tested code and the untested files. A git commit
        // and its working tree then get the same question, even if other files, such as logs,
        // differ.
        let tested = if best.finds.has_any() { best.digest(self.finder) } else { String::new() };
        let facts = |files: &[&Untested]| {
            let hashes: BTreeSet<String> = files.iter().map(|file| file.hash.to_string()).collect();
            let content =
                if hashes.is_empty() { upload.content() } else { Vec::from_iter(hashes).join(" ") };
            format!("untested {tested} {content}")
        };
        let mut doubt = Doubt::new(Topic::Untested, &[&self.upload_name, &facts(&untested)], &text)
            .with_problem_key(&stored_keys::untested(problem, &file_names));
        if untested.len() < all_files.len() {
            // Versions up to 1.1 of the grader also included irrelevant files in this question,
            // which gave it a different ID. Accept answers to the old ID too.
            let former_facts = facts(&all_files.iter().collect::<Vec<_>>());
            doubt = doubt.with_former_id(&[&self.upload_name, &former_facts]);
        }
        doubt.files = untested.iter().map(|file| absolute_path_string(&file.path)).collect();
        let versions = versions::group_files(&untested);
        let labels = answer_labels(versions.iter().map(|version| &version[0].0.name));
        for (index, (version, label)) in versions.iter().zip(&labels).enumerate() {
            let meaning = format!("test {}", versions::describe(version));
            doubt = doubt.with_answer(label, &meaning, Role::IfBetter);
            doubt.choices[index].key = Some(stored_keys::version_choice(&versions::key(version)));
            doubt.choices[index].may_be_incomplete =
                versions::may_be_incomplete(version, all_files);
        }
        if versions.iter().map(Vec::len).sum::<usize>() < untested.len().max(1) {
            doubt = doubt.with_possibility(Role::IfBetter);
        }
        let chosen =
            self.answer_or_record(doubt.with_accept("keep-score", "keep the current score"))?;
        versions.into_iter().nth(chosen)
    }

    /// Records a question for the instructor about each archive that could not be unpacked.
    pub(crate) fn report_failures(&mut self, failures: &[Refusal], upload: &Upload) {
        for (index, Refusal { key, problem, .. }) in failures.iter().enumerate() {
            let text = format!(
                "Some or all of the upload could not be read: {problem}. Should the upload keep \
                 its current score? If not, download the submissions again. Or run the command \
                 with `--repair` and the student's ID, and put the student's files into the new \
                 repair folder yourself."
            );
            let content = upload.content();
            let facts =
                [&*self.upload_name, stored_keys::NOT_UNPACKED, &index.to_string(), &content];
            let files = upload.parts.iter().filter_map(|part| part.path.metadata().ok());
            let bytes: u64 = files.filter(Metadata::is_file).map(|file| file.len()).sum();
            let oldest_facts = [&*self.upload_name, &format!("{key} {bytes}")];
            let mut doubt = Doubt::new(Topic::Upload, &facts, &text)
                .with_problem_key(&stored_keys::unreadable_upload(key))
                .with_former_id(&[&id_of(&oldest_facts), &content])
                .with_former_id(&oldest_facts)
                .with_possibility(Role::IfBetter)
                .with_accept("keep-score", "keep the current score");
            doubt.files =
                upload.parts.iter().map(|part| absolute_path_string(&part.path)).collect();
            self.answer_or_record(doubt);
        }
    }

    /// Returns a question that asks the instructor which package to grade. `found` contains the
    /// packages in `folder`. Returns `None` unless at least two of the packages differ.
    ///
    /// If all packages except one look like backups, that one becomes the default: it is moved to
    /// the front of `found`, and `have_row_each` is set to false. This is not done if the
    /// instructor has already chosen among these packages in version 1.1 of the grader.
    pub(crate) fn ask_which_package(
        &mut self,
        folder: &Path,
        found: &mut [Found<F::Package>],
        have_row_each: &mut bool,
    ) -> Option<Doubt> {
        found.get(1)?;
        let to_option = |package: &Found<F::Package>| {
            let relative =
                names::from_path(package.path.strip_prefix(folder).unwrap_or(&package.path));
            let name = if relative.is_empty() { ".".to_owned() } else { harmless::line(&relative) };
            let hash = question_digest(package, self.finder);
            GradingOption {
                name,
                hash,
                path: package.path.clone(),
                modified: 0,
                role: Role::IfDifferent,
            }
        };
        let mut options: Vec<_> = found.iter().map(to_option).collect();
        options.iter().find(|option| option.hash != options[0].hash)?;
        let non_backups: Vec<usize> =
            (0..options.len()).filter(|index| !is_backup(&options[*index].name)).collect();
        if let [only] = non_backups[..]
            && !self.has_former_answer(&options)
        {
            found[..=only].rotate_right(1);
            options[..=only].rotate_right(1);
            for option in &mut options {
                option.role = Role::IfBetter;
            }
            // Change the hash, so that the question gets a different ID. Here, the answer `accept`
            // means "grade the first package". Otherwise it means "grade each package separately",
            // and a stored answer must not switch between these meanings.
            options[0].hash.push_str(" first");
            *have_row_each = false;
        }
        let doubt = self
            .choice_doubt(&format!("The upload contains {} packages", found.len()), &options)
            .with_problem_key(&stored_keys::several_packages(found.len()));
        Some(match have_row_each {
            true => doubt
                .with_answer(
                    ACCEPT,
                    "grade each package in its own row of the summary",
                    Role::EachItsOwn,
                )
                .named("separate-rows"),
            false => doubt.with_accept("first-choice", KEEP_FIRST_TEXT),
        })
    }
}

/// Returns the role of an option that is not graded by default.
fn alternative_role(is_as_likely: bool) -> Role {
    if is_as_likely { Role::IfDifferent } else { Role::IfBetter }
}

/// Returns the text of the question about the untested files `file_names`.
fn untested_question(problem: UntestedProblem, file_names: &[&str]) -> String {
    let quoted: Vec<String> = file_names.iter().map(|name| format!("`{name}`")).collect();
    let files = remarks::listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>());
    let files = files.unwrap_or_default();
    match problem {
        UntestedProblem::OverwrittenFiles => format!(
            "The student wrote code in {files}, but your test folder (--tests) overwrites that \
             code. Should the upload keep its current score? If not, remove your copy of each such \
             file from the test folder, and grade into a new --out folder."
        ),
        UntestedProblem::FilesBesideWork => format!(
            "The upload contains files that may be part of the solution but were not tested: \
             {files}. Should the upload keep its current score? If not, choose the files to test, \
             or fix the upload with `--repair ID`."
        ),
        UntestedProblem::FilesWithoutWork => format!(
            "No solution was found in the upload, but the upload contains files that were not \
             tested: {files}. Should the upload get 0 points? If not, choose the files to test, or \
             fix the upload with `--repair ID`."
        ),
        UntestedProblem::SkippedEntries => {
            "No solution was found in the upload, but some entries of its archive were not \
             unpacked. Should the upload get 0 points?"
                .to_owned()
        }
        UntestedProblem::HiddenAttempts(platform) => format!(
            "No solution was found in the upload, but {platform}'s download contains only the \
             student's last attempt. Should the upload get 0 points? If an earlier attempt on \
             {platform} contains a solution, add that attempt's files to the download."
        ),
    }
}

/// Returns one answer label for each of the `names`. The labels are distinct, and no label equals
/// [`ACCEPT`].
fn answer_labels<'a>(names: impl Iterator<Item = &'a String>) -> Vec<String> {
    let mut labels: Vec<String> = Vec::new();
    for (index, name) in names.map(|name| names::plain(name)).enumerate() {
        let is_taken = name == ACCEPT || labels.contains(&name);
        labels.push(if is_taken { format!("{name} ({})", index + 1) } else { name });
    }
    labels
}

fn is_backup(folder: &str) -> bool {
    let mut words = folder.split(|letter: char| !letter.is_alphabetic());
    words.any(|word| BACKUP_WORDS.iter().any(|backup| word.eq_ignore_ascii_case(backup)))
}

fn absolute_path_string(path: &Path) -> String {
    crate::files::absolute(path).to_string_lossy().into_owned()
}
