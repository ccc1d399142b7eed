//! Reads and appends to the journal of a class. The journal has one JSON line for each test result,
//! and one each time a summary row is written.
//!
//! The first line contains the seed and the settings of the class. Grading can continue only with
//! the same values. A line is valid only if it ends with a newline, so an incomplete line from a
//! machine crash is truncated.
//!
//! A journal from another version of the grader can be opened, but no new test runs are added to
//! it.

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use protocol::harmless;
use reports::class::{Question, Row, Status};
use reports::counts::SuiteCounts;
use reports::terms::{COMPILER, difference, of_the_grader};
use serde::{Deserialize, Serialize};

use crate::exit::{Result, SETUP, Stop, WRITE_FAILED};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::graded_version::GradedVersion;
use crate::stored_keys;
use class_ledger::ledger::TestResult;

/// The schema identifier of the current journal format.
const SCHEMA: &str = "lab-class-journal/2";

/// The schema identifier of the first journal format. In that format, lines have no test counts,
/// and the reports are next to the journal file. When the grader continues such an old journal, it
/// writes the new lines in the current format.
const SCHEMA_1: &str = "lab-class-journal/1";

/// Names of the settings that select the tests and their runs. They affect the class summary, so
/// they must always equal the settings in the journal. The other settings matter only for new test
/// runs, and may differ if another version of the grader created the journal.
const SELECTION_SETTINGS: [&str; 6] =
    ["suite", "test", "count", "explore", "clock", stored_keys::COURSE_TESTS_SETTING];

/// File name of the journal in the grades folder.
pub const JOURNAL_FILE: &str = "journal.jsonl";

/// The seed and the settings that a class is graded with. They are the first line of the journal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct GradingParams {
    /// The schema identifier of the journal, which is [`SCHEMA`] for a new journal.
    pub schema: String,
    /// The base seed of all test runs.
    pub seed: u64,
    /// All settings other than the seed that affect a test result, keyed by the name of the flag or
    /// setting.
    pub settings: BTreeMap<String, String>,
    /// Whether these parameters have already been compared with an existing journal. If so, any
    /// journal that is compared later must come from the same grader version as that first journal.
    #[serde(skip)]
    is_binding: bool,
    /// Describes how the grader that created the journal differs from the running grader. `None` if
    /// there is no difference.
    #[serde(skip)]
    other_grader: Option<String>,
}

/// One line of the journal. It contains the test result of one submission, and the summary row that
/// was last written for that result.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct JournalEntry {
    /// The content digest of the submission. An empty digest is a special marker that discards all
    /// earlier test results of `account`.
    pub(crate) digest: String,
    /// The name under which the submission was uploaded (its account in the ledger). `None` in
    /// lines written by grader version 1.2 or earlier.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) account: Option<String>,
    /// Whether the entry only records a test result and is not displayed as a summary row.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_other: bool,
    /// The pass and fail counts of each suite, from which the points are computed. Empty if the
    /// tests were not run.
    #[serde(default)]
    pub(crate) counts: Vec<SuiteCounts>,
    /// A one-line remark on how the submission was graded, such as a build error or a timeout. The
    /// remark does not depend on the points.
    pub(crate) cause: Option<String>,
    /// The questions for the instructor that the test runs raised, including answered questions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) questions: Vec<Question>,
    /// See [`TestResult::dispute_key`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) dispute_key: Option<String>,
    /// Whether the instructor's exceptions table has an exception for this student.
    #[serde(default)]
    pub(crate) is_exception: bool,
    /// Whether the grader has checked that a zero score was not caused by a fault of the grading
    /// machine. This is `false` in lines from grader versions that lack this check.
    #[serde(default)]
    pub(crate) is_verified: bool,
    /// The time zone of the class. `None` if the class has no due date.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) time_zone: Option<String>,
    /// The line in the row's reports that states which upload or commit was graded. `None` if
    /// nothing was submitted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) graded_version: Option<GradedVersion>,
    /// A hash of the settings and other inputs from which the points and reports were generated. If
    /// the hash changes, the points and reports are regenerated.
    #[serde(default)]
    pub(crate) marked: String,
    pub(crate) row: Row,
}

impl JournalEntry {
    /// Creates an entry for the submission with this `digest`, with the given `row` and no test
    /// results.
    pub(crate) fn new(account: &str, digest: &str, row: Row) -> Self {
        Self {
            digest: digest.to_owned(),
            account: Some(account.to_owned()),
            is_other: false,
            counts: Vec::new(),
            cause: None,
            questions: Vec::new(),
            dispute_key: None,
            is_exception: false,
            is_verified: true,
            time_zone: None,
            graded_version: None,
            marked: String::new(),
            row,
        }
    }

    /// Returns whether the row has a submission. An upload that contains no package does not count
    /// as a submission.
    pub(crate) fn has_work(&self) -> bool {
        self.row.status != Status::NoSubmission
    }

    /// Returns whether the score is a zero that a fault of the grading machine may have caused.
    /// This means that `is_verified` is `false`, and that the submission failed to build, failed to
    /// start or ran out of time before any test ran.
    pub(crate) fn is_unverified_zero(&self) -> bool {
        let row = &self.row;
        let did_not_finish =
            matches!(row.status, Status::DoesNotBuild | Status::NoTests | Status::OutOfTime);
        !self.is_verified && did_not_finish && row.runs == 0 && row.score.points <= 0.0
    }

    /// Returns whether the points can be recomputed from this entry. Returns `false` if tests ran
    /// but their counts are missing, because recomputing would then give zero points.
    pub(crate) fn can_be_rescored(&self) -> bool {
        !(self.row.status.has_report() && self.counts.is_empty())
    }

    /// Returns whether both entries come from the same test runs of the same submission.
    pub(crate) fn is_same_result(&self, other: &Self) -> bool {
        let time = |entry: &Self| entry.row.wall_s.to_bits();
        self.account == other.account && self.digest == other.digest && time(self) == time(other)
    }

    pub(crate) fn to_test_result(&self) -> TestResult {
        TestResult {
            status: self.row.status,
            counts: self.counts.clone(),
            questions: self.questions.clone(),
            dispute_key: self.dispute_key.clone(),
        }
    }
}

/// The current rows and test results of a class, as obtained by replaying its journal.
#[derive(Debug, Default)]
pub struct RecordedGrades {
    /// The latest journal entry for each summary row, keyed by row ID.
    rows: BTreeMap<String, Arc<JournalEntry>>,
    /// The latest journal entry for each test result, keyed by account and then by submission
    /// digest.
    results: BTreeMap<String, BTreeMap<String, Arc<JournalEntry>>>,
    pub(crate) is_version_1: bool,
}

impl RecordedGrades {
    /// Returns the latest journal entry for the row `id`.
    pub(crate) fn get(&self, id: &str) -> Option<&JournalEntry> {
        self.rows.get(id).map(|entry| &**entry)
    }

    /// Returns the latest journal entry of every row, ordered by row ID.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &JournalEntry> + Clone {
        self.rows.values().map(|entry| &**entry)
    }

    pub(crate) fn result(&self, account: &str, digest: &str) -> Option<&JournalEntry> {
        self.results.get(account)?.get(digest).map(|entry| &**entry)
    }

    pub(crate) fn results(&self) -> impl Iterator<Item = &JournalEntry> {
        self.results.values().flat_map(BTreeMap::values).map(|entry| &**entry)
    }

    /// Updates the rows and results in memory with one journal entry.
    pub(crate) fn insert(&mut self, entry: JournalEntry) {
        let shared_entry = Arc::new(entry);
        if let Some(account) = shared_entry.account.as_ref().filter(|account| !account.is_empty()) {
            let results = self.results.entry(account.clone()).or_default();
            if shared_entry.digest.is_empty() {
                results.clear();
            } else {
                results.insert(shared_entry.digest.clone(), shared_entry.clone());
            }
        }
        if !shared_entry.is_other {
            self.rows.insert(shared_entry.row.id.clone(), shared_entry);
        }
    }
}

/// The journal file of a class, opened for appending.
#[derive(Debug)]
pub struct Journal {
    path: PathBuf,
    file: File,
    /// Byte offset at which the next line is written.
    end_offset: u64,
    pub(crate) grades: RecordedGrades,
    /// The seed and the settings that the class is graded with.
    params: GradingParams,
}

impl GradingParams {
    /// Checks that grading of the class in `folder` can continue with the new parameters `params`.
    /// `self` contains the parameters with which the class was graded so far. Copies the seed of
    /// `self` to `params` unless `seed_given` is true. On a mismatch, the error message ends with
    /// `advice`.
    fn check_compatible(
        &self,
        params: &mut Self,
        seed_given: bool,
        folder: &Path,
        advice: &str,
    ) -> Result<()> {
        let folder = folder.display();
        // Ignore the compiler setting if only one of `self` and `params` has it. Installing or
        // removing Rust does not affect a class that does not use Rust.
        let mut earlier = self.clone();
        if let Some(compiler) =
            self.settings.get(COMPILER).or(params.settings.get(COMPILER)).cloned()
        {
            for settings in [&mut earlier.settings, &mut params.settings] {
                settings.entry(COMPILER.to_owned()).or_insert_with(|| compiler.clone());
            }
        }
        if !std::mem::replace(&mut params.is_binding, true) {
            params.adopt_grader_of(&earlier);
        }
        if !seed_given {
            params.seed = self.seed;
        }
        let reason = match difference(&earlier.settings, &params.settings) {
            Some(reason) => reason,
            None if self.seed != params.seed => {
                format!("the seed was {}, but is now {}", self.seed, params.seed)
            }
            None => return Ok(()),
        };
        Err(Stop::usage(format!(
            "the class in `{folder}` was graded with different settings: {reason}. {advice}"
        )))
    }

    /// If `earlier` comes from a different grader, records the difference and adopts all settings
    /// of `earlier` except those in `SELECTION_SETTINGS`.
    fn adopt_grader_of(&mut self, earlier: &Self) {
        self.other_grader = if earlier.schema == self.schema {
            let [earlier_grader, current_grader] =
                [earlier, self].map(|params| of_the_grader(&params.settings));
            // Prefer the version number to a hash, because the version tells the instructor what to
            // install.
            let other_version = earlier_grader
                .get("version")
                .filter(|old| current_grader.get("version") != Some(old));
            other_version
                .map(|version| format!("version {version}"))
                .or_else(|| difference(&earlier_grader, &current_grader))
        } else {
            Some(format!("the grading journal has the format `{}`", earlier.schema))
        };
        if self.other_grader.is_some() {
            let mut current_settings =
                std::mem::replace(&mut self.settings, earlier.settings.clone());
            let selection = SELECTION_SETTINGS
                .map(|key| (key.into(), current_settings.remove(key).unwrap_or_default()));
            self.settings.extend(selection);
            self.schema.clone_from(&earlier.schema);
        }
    }

    /// Creates the parameters for a new journal from `seed` and `settings`.
    pub fn new(seed: u64, settings: BTreeMap<String, String>) -> Self {
        Self { schema: SCHEMA.to_owned(), seed, settings, is_binding: false, other_grader: None }
    }
}

/// The parsed content of a journal file.
struct JournalContent {
    /// The seed and the settings from the first line. `None` if the journal is empty.
    params: Option<GradingParams>,
    grades: RecordedGrades,
    /// Total length of the journal's complete lines, in bytes.
    end_offset: u64,
}

impl JournalContent {
    /// Reads the journal at `path`.
    fn read(path: &Path) -> Result<Self> {
        let bytes = files::bytes(path, JOURNAL_CAP, Links::Followed).map_err(|error| {
            Stop::new(SETUP, format!("the grading journal `{}` {error}", path.display()))
        })?;
        let end_offset = bytes.iter().rposition(|&byte| byte == b'\n').map_or(0, |last| last + 1);
        let damage_error = |line: usize, error: serde_json::Error| {
            let path = path.display();
            Stop::new(
                SETUP,
                format!(
                    "line {line} of the grading journal `{path}` is damaged: {error}. Restore the \
                     file from a backup, or grade the class again into a new folder"
                ),
            )
        };
        let mut lines =
            bytes[..end_offset].split(|&byte| byte == b'\n').filter(|line| !line.is_empty());
        let params = lines.next().map(serde_json::from_slice::<GradingParams>).transpose();
        let params = params.map_err(|error| damage_error(1, error))?;
        let schema = params.as_ref().map_or(SCHEMA, |params| &params.schema);
        if ![SCHEMA, SCHEMA_1].contains(&schema) {
            let (path, schema) = (path.display(), harmless::line(schema));
            return Err(Stop::new(
                SETUP,
                format!(
                    "the grading journal `{path}` has the format `{schema}`, but this version of \
                     `grader` reads only formats up to `{SCHEMA}`. Use a newer version of `grader`"
                ),
            ));
        }
        let mut grades =
            RecordedGrades { is_version_1: schema == SCHEMA_1, ..RecordedGrades::default() };
        for (number, line) in lines.enumerate() {
            grades.insert(
                harmless::from_json(line, &["path"])
                    .map_err(|error| damage_error(number + 2, error))?,
            );
        }
        Ok(Self { params, grades, end_offset: end_offset as u64 })
    }
}

/// Reads the grades from the journal in `folder` without modifying the file. Returns empty grades
/// if there is no journal.
pub(crate) fn read_grades(folder: &Path) -> Result<RecordedGrades> {
    if !folder.join(JOURNAL_FILE).exists() {
        return Ok(RecordedGrades::default());
    }
    Ok(JournalContent::read(&folder.join(JOURNAL_FILE))?.grades)
}

/// Reads the grades that another machine wrote to `folder`, and checks that they were graded with
/// `params`. Copies the seed of that journal to `params` unless `seed_given` is true.
///
/// # Errors
/// Fails if the journal is missing or damaged, or if its seed or settings differ from `params`.
pub(crate) fn read_shard_grades(
    folder: &Path,
    params: &mut GradingParams,
    seed_given: bool,
) -> Result<RecordedGrades> {
    let JournalContent { params: shard_params, grades, .. } =
        JournalContent::read(&folder.join(JOURNAL_FILE))?;
    if let Some(shard_params) = shard_params {
        if shard_params.schema != SCHEMA {
            let folder = folder.display();
            return Err(Stop::usage(format!(
                "cannot merge `{folder}`, because that folder was graded by an old version of \
                 `grader` that did not support shards. To use the folder's grades, pass it with \
                 `--out` instead of `--merge`"
            )));
        }
        let advice = "Grade every shard with the same settings as this `--merge` command";
        shard_params.check_compatible(params, seed_given, folder, advice)?;
    }
    Ok(grades)
}

impl Journal {
    /// Opens the journal in `folder`, or creates it with `params`.
    ///
    /// If the journal already contains valid grades, `params` adopts the journal's seed unless
    /// `seed_given` is true, and the settings must match. If another version of the grader created
    /// the journal, only the settings that select the tests and their runs must match. A journal
    /// without valid grades is restarted with `params`.
    ///
    /// # Errors
    /// Fails if the journal cannot be read or written, is damaged, or was created with different
    /// settings.
    pub fn open(folder: &Path, params: &mut GradingParams, seed_given: bool) -> Result<Self> {
        let path = folder.join(JOURNAL_FILE);
        let io_error = |action: &str, error: io::Error| {
            Stop::new(
                WRITE_FAILED,
                format!("cannot {action} the grading journal `{}`: {error}", path.display()),
            )
        };
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)
            .map_err(|error| io_error("write", error))?;
        let out = folder.display();
        let mut journal = Self {
            path: path.clone(),
            file,
            end_offset: 0,
            grades: RecordedGrades::default(),
            params: params.clone(),
        };
        let content = JournalContent::read(&path)?;
        journal.file.set_len(content.end_offset).map_err(|error| io_error("truncate", error))?;
        journal.end_offset = content.end_offset;
        // The journal has no grade worth keeping if every submission got 0 points, and a broken
        // grading machine may have caused all these results.
        let handed_in = || content.grades.rows().filter(|entry| entry.has_work());
        let is_all_unverified =
            handed_in().next().is_some() && handed_in().all(JournalEntry::is_unverified_zero);
        let has_lines = content.grades.rows().chain(content.grades.results()).next().is_some();
        let grades = content.grades;
        match content.params {
            Some(stored_params) if has_lines && !is_all_unverified => {
                let advice = format!(
                    "Use the earlier settings, or choose a new folder with `--out`. To regrade \
                     this class in the new folder, also add `--take-over {out}`"
                );
                stored_params.check_compatible(params, seed_given, folder, &advice)?;
                journal.params.clone_from(params);
                journal.grades = grades;
            }
            // The journal has no valid grade yet, so restart it with the current seed and settings.
            _ => {
                journal.end_offset = 0;
                journal.file.set_len(0).map_err(|error| io_error("write", error))?;
                journal.append(params)?;
                // Sync the folder, so that the journal's directory entry also survives a crash.
                let folder = File::open(folder).and_then(|folder| folder.sync_all());
                folder.map_err(|error| io_error("write", error))?;
            }
        }
        Ok(journal)
    }

    /// Returns a description of how the grader that created the journal differs from the running
    /// grader, or `None` if there is no difference.
    pub(crate) fn other_grader(&self) -> Option<&str> {
        self.params.other_grader.as_deref()
    }

    /// Returns the length of the journal in bytes.
    pub(crate) fn length(&self) -> u64 {
        self.end_offset
    }

    /// Appends `entry` to the journal, and syncs the file to disk before returning.
    pub(crate) fn add(&mut self, entry: JournalEntry) -> Result<()> {
        self.append(&entry)?;
        self.grades.insert(entry);
        Ok(())
    }

    fn append(&mut self, line: &impl Serialize) -> Result<()> {
        let mut bytes = serde_json::to_vec(line).expect("a line is always JSON");
        bytes.push(b'\n');
        // Seek to the end of the last complete line, to overwrite any partial line that a full disk
        // left behind.
        let write_result = self.file.seek(SeekFrom::Start(self.end_offset)).and_then(|_| {
            self.file.write_all(&bytes)?;
            self.file.sync_data()
        });
        match write_result {
            Ok(()) => self.end_offset += bytes.len() as u64,
            Err(error) => {
                let _ = self.file.set_len(self.end_offset);
                let path = self.path.display();
                return Err(Stop::new(
                    WRITE_FAILED,
                    format!("cannot write the grading journal `{path}`: {error}"),
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample_entry(id: &str, digest: &str) -> JournalEntry {
        JournalEntry::new(id, digest, Row::new(id))
    }

    fn sample_params(seed: u64, count: &str) -> GradingParams {
        GradingParams::new(seed, [("count".to_owned(), count.to_owned())].into())
    }

    fn open(folder: &Path) -> Journal {
        Journal::open(folder, &mut sample_params(1, "20"), true).expect("open")
    }

    #[test]
    fn reopened_journal_returns_the_latest_entry_for_each_student() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path()).add(sample_entry("ann", "1")).expect("written");
        open(folder.path()).add(sample_entry("bob", "1")).expect("written");
        open(folder.path()).add(sample_entry("ann", "2")).expect("written");
        let journal = open(folder.path());
        let digests: Vec<&str> = journal.grades.rows().map(|entry| entry.digest.as_str()).collect();
        assert_eq!(digests, ["2", "1"]);
        assert!(journal.grades.get("bob").is_some() && journal.grades.get("cy").is_none());
        assert!(journal.grades.result("ann", "1").is_some(), "an earlier result stays");
    }

    #[test]
    fn journal_discards_an_incomplete_last_line_after_a_crash() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path()).add(sample_entry("ann", "1")).expect("written");
        let path = folder.path().join(JOURNAL_FILE);
        let one_entry = std::fs::read(&path).expect("read");
        open(folder.path()).add(sample_entry("bob", "1")).expect("written");
        let two_entries = std::fs::read(&path).expect("read");
        for cut in one_entry.len()..two_entries.len() {
            std::fs::write(&path, &two_entries[..cut]).expect("written");
            let mut journal = open(folder.path());
            assert!(journal.grades.get("ann").is_some() && journal.grades.get("bob").is_none());
            journal.add(sample_entry("bob", "1")).expect("written");
            drop(journal);
            assert_eq!(std::fs::read(&path).expect("read"), two_entries);
        }
        // The journal must also open if the machine crashed before the first line was complete.
        std::fs::write(&path, &two_entries[..10]).expect("written");
        assert!(open(folder.path()).grades.get("ann").is_none());
    }

    #[test]
    fn opening_the_journal_reports_changed_settings_and_damaged_lines() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path()).add(sample_entry("ann", "1")).expect("written");
        let error_message = |params: &mut GradingParams, seed_given| {
            Journal::open(folder.path(), params, seed_given).expect_err("refused").message
        };
        let count = error_message(&mut sample_params(1, "50"), true);
        assert!(
            count.contains(
                "count was \"20\", but is now \"50\". Use the earlier settings, or choose a new \
                 folder with `--out`"
            ),
            "{count}"
        );
        assert!(
            error_message(&mut sample_params(2, "20"), true)
                .contains("the seed was 1, but is now 2")
        );
        let mut new_params = sample_params(2, "20");
        Journal::open(folder.path(), &mut new_params, false).expect("the old seed stands");
        assert_eq!(new_params.seed, 1);
        let path = folder.path().join(JOURNAL_FILE);
        let text = std::fs::read_to_string(&path).expect("read");
        std::fs::write(&path, text + "{}\n").expect("written");
        let damage = error_message(&mut sample_params(1, "20"), true);
        assert!(damage.starts_with("line 3 of the grading journal"), "{damage}");
        assert!(damage.contains("is damaged"), "{damage}");
    }

    #[test]
    fn journal_in_a_newer_format_is_rejected_and_left_unchanged() {
        let folder = tempfile::tempdir().expect("a folder");
        let text = "{\"schema\":\"lab-class-journal/3\",\"seed\":1,\"settings\":{}}\n{}\n";
        std::fs::write(folder.path().join(JOURNAL_FILE), text).expect("written");
        let error =
            Journal::open(folder.path(), &mut sample_params(1, "20"), true).expect_err("newer");
        assert!(error.message.ends_with("Use a newer version of `grader`"), "{error:?}");
        assert_eq!(std::fs::read_to_string(folder.path().join(JOURNAL_FILE)).expect("read"), text);
    }

    #[test]
    fn shards_graded_with_different_compilers_cannot_be_merged() {
        let with_compiler =
            |compiler: &str| GradingParams::new(1, [("compiler".into(), compiler.into())].into());
        let shard = |compiler| {
            let folder = tempfile::tempdir().expect("a folder");
            let mut journal =
                Journal::open(folder.path(), &mut with_compiler(compiler), true).expect("open");
            journal.add(sample_entry("ann", "1")).expect("written");
            folder
        };
        let (old, new, out) = (shard("old"), shard("new"), tempfile::tempdir().expect("a folder"));
        let mut params = with_compiler("new");
        read_shard_grades(old.path(), &mut params, true).expect("a shard of the old grader");
        read_shard_grades(new.path(), &mut params, true).expect_err("shards of two graders");
        Journal::open(new.path(), &mut params, true).expect_err("into a class of the new one");
        let mut merged =
            Journal::open(out.path(), &mut params, true).expect("into an empty folder");
        assert!(merged.other_grader().is_some());
        merged.add(sample_entry("ann", "1")).expect("written");
        drop(merged);
        let reopened = Journal::open(out.path(), &mut with_compiler("new"), true).expect("open");
        assert_eq!(reopened.other_grader(), Some("the compiler was \"old\", but is now \"new\""));
    }

    #[test]
    fn grading_settings_cannot_change_after_the_first_journal_entry() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path());
        Journal::open(folder.path(), &mut sample_params(2, "50"), true).expect("other terms");
        let journal = Journal::open(folder.path(), &mut sample_params(2, "50"), true);
        journal.expect("the same").add(sample_entry("ann", "1")).expect("written");
        Journal::open(folder.path(), &mut sample_params(1, "20"), true).expect_err("other terms");
    }

    #[test]
    fn opening_the_journal_rejects_a_named_pipe_without_blocking() {
        let folder = tempfile::tempdir().expect("a folder");
        crate::create_fifo(&folder.path().join(JOURNAL_FILE));
        let error =
            Journal::open(folder.path(), &mut sample_params(1, "20"), true).expect_err("a pipe");
        assert!(error.message.ends_with("journal.jsonl` is not a regular file"), "{error:?}");
    }
}
