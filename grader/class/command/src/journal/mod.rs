//! Reads and appends to the journal of a class. The journal has one JSON line for each test result,
//! and one each time a summary row is written.
//!
//! The first line contains the seed and the settings of the class. Grading can continue only with
//! the same values. A line is valid only if it ends with a newline, so an incomplete line from a
//! machine crash is truncated.
//!
//! A journal from another version of the grader can be opened, but no new test runs are added to
//! it.

mod entry;
mod params;

use std::fs::{File, OpenOptions};
use std::io::{self, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

use protocol::harmless;
use serde::Serialize;

use crate::exit::{Result, SETUP, Stop, WRITE_FAILED};
use crate::files::{self, JOURNAL_CAP, Links};
pub use entry::{JournalEntry, RecordedGrades};
pub use params::GradingParams;
use params::{SCHEMA, SCHEMA_1};

/// File name of the journal in the grades folder.
pub const JOURNAL_FILE: &str = "journal.jsonl";

/// The journal file of a class, opened for appending.
#[derive(Debug)]
pub(crate) struct Journal {
    path: PathBuf,
    file: File,
    /// Byte offset at which the next line is written.
    end_offset: u64,
    pub(crate) grades: RecordedGrades,
    /// The seed and the settings that the class is graded with.
    params: GradingParams,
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
        let mut grades = RecordedGrades::default();
        grades.is_version_1 = schema == SCHEMA_1;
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

/// Returns whether the journal in `folder` was written with other settings than `params`, or by
/// another version of the grader.
pub(crate) fn is_outdated(folder: &Path, params: &GradingParams, seed_given: bool) -> Result<bool> {
    let path = folder.join(JOURNAL_FILE);
    let content = path.exists().then(|| JournalContent::read(&path)).transpose()?;
    let Some(stored) = content.and_then(|content| content.params) else { return Ok(false) };
    let mut params = params.clone();
    let is_compatible = stored.check_compatible(&mut params, seed_given, folder, "").is_ok();
    Ok(!is_compatible || params.other_grader.is_some())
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
    pub(crate) fn open(
        folder: &Path,
        params: &mut GradingParams,
        seed_given: bool,
    ) -> Result<Self> {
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
                let advice = "Use the earlier settings. To test the whole class again with the new \
                              settings, add `--regrade`. For another lab, choose another `--out`";
                stored_params.check_compatible(params, seed_given, folder, advice)?;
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
    use reports::class::Row;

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
                "count was \"20\", but is now \"50\". Use the earlier settings. To test the \
                 whole class again with the new settings, add `--regrade`."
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
