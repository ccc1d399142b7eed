//! The journal of what is done: a line of JSON for each submission, appended as it is graded.
//!
//! The first line says what the class was graded with; grading goes on only with the same. A line
//! counts when it ends: an incomplete one, left by a machine that died, is cut off.
//!
//! The journal of another version of the grader opens too, but takes no new runs: see [`upgrade`].

use std::collections::BTreeMap;
use std::fs::{File, OpenOptions, TryLockError};
use std::io::{self, Seek, SeekFrom, Write};
use std::ops::Deref;
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{Question, Row};
use reports::counts::SuiteCounts;
use reports::terms::{COMPILER, difference, of_the_grader};
use serde::{Deserialize, Serialize};

use super::alternatives::Tried;
use super::grades::Grades;
use super::upgrade;
use crate::exit::{Result, SETUP, Stop, WRITE_FAILED};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::terminal;

/// The schema of the file.
const SCHEMA: &str = "lab-class-journal/2";

/// The terms that a summary depends on. The others matter only for new runs.
const SELECTION: [&str; 6] = ["suite", "test", "count", "explore", "clock", "the course's tests"];

/// The file's name in the folder of the class's reports.
pub const FILE: &str = "journal.jsonl";

/// The seed and the settings that a class is graded with.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Terms {
    /// [`SCHEMA`].
    pub schema: String,
    /// Base seed.
    pub seed: u64,
    /// All else that a row depends on, by the name of the flag or the key.
    pub settings: BTreeMap<String, String>,
    /// Whether a journal was accepted on these terms, so that every further one must have the same.
    #[serde(skip)]
    is_binding: bool,
    /// How the grader that began the class differs from this one, if it does.
    #[serde(skip)]
    other_grader: Option<String>,
}

/// A submission that is done.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Done {
    /// A hash of what was graded: another one, and it is graded again.
    pub(crate) digest: String,
    /// A hash of the points and penalties by which the best of several commits was chosen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) chosen_by: Option<String>,
    /// Results of its runs in numbers: all that its points are made of. Empty where it was not run.
    pub counts: Vec<SuiteCounts>,
    /// A remark on how it was graded, in one line, whatever its points.
    pub(crate) cause: Option<String>,
    /// The doubts that its runs raised, whether they are answered or not.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub questions: Vec<Question>,
    /// The results of the work that other answers would let count.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tried: Vec<Tried>,
    /// Whether the course made an exception for it.
    #[serde(default)]
    pub(crate) is_exception: bool,
    /// Whether a zero is known not to be the machine's fault; earlier versions made no trial.
    #[serde(default)]
    pub(crate) is_verified: bool,
    /// The class's time zone, where anything is due.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) time_zone: Option<String>,
    /// A hash of all that its points and reports are made by: another one, and they are made again.
    pub marked: String,
    /// The submission's row in the summary.
    pub row: Row,
}

/// The file, open and ours alone.
#[derive(Debug)]
pub struct Journal {
    path: PathBuf,
    file: File,
    /// Where the next line goes.
    end: u64,
    grades: Grades,
    /// The terms of the class.
    terms: Terms,
}

impl Terms {
    /// Checks that a class that was graded into `folder` with these terms may go on with `terms`,
    /// which get the seed from here unless one was given. If not, `advice` says what to do.
    fn agree(&self, terms: &mut Self, seed_given: bool, folder: &Path, advice: &str) -> Result<()> {
        let folder = folder.display();
        // To install or remove Rust changes no run of a class that needs none.
        let mut earlier = self.clone();
        if let Some(compiler) =
            self.settings.get(COMPILER).or(terms.settings.get(COMPILER)).cloned()
        {
            for settings in [&mut earlier.settings, &mut terms.settings] {
                settings.entry(COMPILER.to_owned()).or_insert_with(|| compiler.clone());
            }
        }
        if !std::mem::replace(&mut terms.is_binding, true) {
            terms.adopt_grader_of(&earlier);
        }
        if !seed_given {
            terms.seed = self.seed;
        }
        let why = match difference(&earlier.settings, &terms.settings) {
            Some(why) => why,
            None if self.seed != terms.seed => {
                format!("the seed was {} and is {}", self.seed, terms.seed)
            }
            None => return Ok(()),
        };
        Err(Stop::usage(format!(
            "a class was graded into {folder} with other settings: {why}; {advice}"
        )))
    }

    /// If another grader began a class on the terms `earlier`, takes over all of them except the
    /// selection of tests.
    fn adopt_grader_of(&mut self, earlier: &Self) {
        self.other_grader = if earlier.schema == self.schema {
            let [was, is] = [earlier, self].map(|terms| of_the_grader(&terms.settings));
            // The version says what to install, which a hash does not.
            let other = was.get("version").filter(|old| is.get("version") != Some(old));
            other.map(|version| format!("version {version}")).or_else(|| difference(&was, &is))
        } else {
            Some(format!("its journal is {}", earlier.schema))
        };
        if self.other_grader.is_some() {
            let mut own = std::mem::replace(&mut self.settings, earlier.settings.clone());
            let selection = SELECTION.map(|key| (key.into(), own.remove(key).unwrap_or_default()));
            self.settings.extend(selection);
            self.schema.clone_from(&earlier.schema);
        }
    }

    /// The terms with this seed and these settings.
    pub fn new(seed: u64, settings: BTreeMap<String, String>) -> Self {
        Self { schema: SCHEMA.to_owned(), seed, settings, is_binding: false, other_grader: None }
    }
}

/// The content of a journal.
struct Content {
    /// The terms of the class; none in an empty journal.
    terms: Option<Terms>,
    done: BTreeMap<String, Done>,
    /// Bytes of its whole lines.
    end: u64,
}

impl Content {
    /// Reads the journal at `path`.
    fn read(path: &Path) -> Result<Self> {
        let bytes = files::bytes(path, JOURNAL_CAP, Links::Followed)
            .map_err(|why| Stop::new(SETUP, format!("the journal {} {why}", path.display())))?;
        let end = bytes.iter().rposition(|&byte| byte == b'\n').map_or(0, |last| last + 1);
        let damaged = |line: usize, why: serde_json::Error| {
            let path = path.display();
            Stop::new(SETUP, format!("the journal {path} is damaged in line {line}: {why}"))
        };
        let mut lines = bytes[..end].split(|&byte| byte == b'\n').filter(|line| !line.is_empty());
        let terms = lines.next().map(serde_json::from_slice::<Terms>).transpose();
        let terms = terms.map_err(|why| damaged(1, why))?;
        let schema = terms.as_ref().map_or(SCHEMA, |terms| &terms.schema);
        if ![SCHEMA, upgrade::SCHEMA_1].contains(&schema) {
            let (path, schema) = (path.display(), harmless::line(schema));
            let reads = format!("this version reads up to {SCHEMA}: use a newer version");
            return Err(Stop::new(SETUP, format!("the journal {path} is {schema}, and {reads}")));
        }
        let mut all = BTreeMap::new();
        for (number, line) in lines.enumerate() {
            let done = match harmless::from_json::<Done>(line, &["path"]) {
                Err(_) if schema == upgrade::SCHEMA_1 => upgrade::read_line(line),
                read => read,
            };
            let done = done.map_err(|why| damaged(number + 2, why))?;
            all.insert(done.row.id.clone(), done);
        }
        Ok(Self { terms, done: all, end: end as u64 })
    }
}

/// The time zone of the class that was graded into `folder`, if anything was due.
pub(crate) fn time_zone(folder: &Path) -> Option<String> {
    Content::read(&folder.join(FILE)).ok()?.done.into_values().find_map(|done| done.time_zone)
}

/// The grades in `folder`, for a call that changes none; there need not be a journal.
pub(crate) fn peek(folder: &Path) -> Result<Grades> {
    if !folder.join(FILE).exists() {
        return Ok(Grades::default());
    }
    let Content { terms, done, .. } = Content::read(&folder.join(FILE))?;
    let is_version_1 = terms.is_some_and(|it| it.schema == upgrade::SCHEMA_1);
    Ok(Grades { done, is_version_1, is_closed: false })
}

/// All that another machine graded into `folder`, on the same terms as these. Unless a seed was
/// given, `terms` get the one from there.
///
/// # Errors
/// When there is no journal, or a damaged one, or the terms differ.
pub fn graded(folder: &Path, terms: &mut Terms, seed_given: bool) -> Result<Vec<Done>> {
    let Content { terms: theirs, done, .. } = Content::read(&folder.join(FILE))?;
    if let Some(theirs) = theirs {
        if theirs.schema != SCHEMA {
            let folder = folder.display();
            return Err(Stop::usage(format!(
                "{folder} was graded by a version of the grader that had no shards, and cannot be \
                 merged; open it with --out"
            )));
        }
        let advice = "all shards need the same settings as this call";
        theirs.agree(terms, seed_given, folder, advice)?;
    }
    Ok(done.into_values().collect())
}

impl Deref for Journal {
    type Target = Grades;

    fn deref(&self) -> &Grades {
        &self.grades
    }
}

impl Journal {
    /// Opens the journal in `folder`, or begins it with `terms`. The seed of a journal that was
    /// begun before stands, unless `seed_given`; so does its grader. All else must be the same.
    ///
    /// # Errors
    /// When it cannot be read or written, somebody else writes it, it is damaged, or was begun on
    /// other terms.
    pub fn open(folder: &Path, terms: &mut Terms, seed_given: bool) -> Result<Self> {
        let path = folder.join(FILE);
        let cannot = |what: &str, error: io::Error| {
            Stop::new(
                WRITE_FAILED,
                format!("cannot {what} the journal {}: {error}", path.display()),
            )
        };
        let file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)
            .map_err(|error| cannot("write", error))?;
        let shown = folder.display();
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                let why = format!("another grader is writing to {shown}; choose another --out");
                return Err(Stop::usage(why));
            }
            // Some network file systems have no locks.
            Err(TryLockError::Error(error)) => terminal::warn(&format!(
                "cannot lock {shown}: {error}; see to it that no other grader writes there"
            )),
        }
        let mut journal = Self {
            path: path.clone(),
            file,
            end: 0,
            grades: Grades::default(),
            terms: terms.clone(),
        };
        let before = Content::read(&path)?;
        journal.file.set_len(before.end).map_err(|error| cannot("mend", error))?;
        (journal.end, journal.grades.done) = (before.end, before.done);
        if super::recheck::is_all_doubtful(journal.grades.done.values()) {
            journal.grades.done.clear();
        }
        match before.terms {
            Some(before) if !journal.grades.done.is_empty() => {
                let advice = format!("choose another --out (to regrade, add --take-over {shown})");
                before.agree(terms, seed_given, folder, &advice)?;
                journal.terms.clone_from(terms);
                journal.grades.is_version_1 = terms.schema == upgrade::SCHEMA_1;
                journal.grades.is_closed = terms.other_grader.is_some();
                if before.schema == upgrade::SCHEMA_1 {
                    let mut all = journal.grades.done.values_mut();
                    all.try_for_each(|done| upgrade::attach_reports(done, folder))?;
                }
            }
            // Nothing was graded yet, so nothing is bound to any terms.
            _ => {
                journal.end = 0;
                journal.file.set_len(0).map_err(|error| cannot("write", error))?;
                journal.append(terms)?;
                // Its name, too, is on the disk from now on.
                let folder = File::open(folder).and_then(|folder| folder.sync_all());
                folder.map_err(|error| cannot("write", error))?;
            }
        }
        Ok(journal)
    }

    /// How the grader that began the class differs from this one, if it does.
    pub(crate) fn other_grader(&self) -> Option<&str> {
        self.terms.other_grader.as_deref()
    }

    /// The folder of the class's reports.
    pub fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(Path::new("."))
    }

    /// Adds a submission that is done. When this returns, it is on the disk.
    pub fn add(&mut self, done: Done) -> Result<()> {
        self.append(&done)?;
        self.grades.done.insert(done.row.id.clone(), done);
        Ok(())
    }

    /// Says that the submission `id` is to be graded again, although it is as it was.
    pub(crate) fn reopen(&mut self, id: &str) -> Result<()> {
        if self.other_grader().is_some() {
            return Err(Stop::usage(upgrade::needs_runs(self, &[id])));
        }
        match self.grades.done.get(id).cloned() {
            Some(done) => self.add(Done { digest: String::new(), ..done }),
            None => Ok(()),
        }
    }

    fn append(&mut self, line: &impl Serialize) -> Result<()> {
        let mut bytes = serde_json::to_vec(line).expect("a line is always JSON");
        bytes.push(b'\n');
        // From the end of the last whole line, since what a full disk left of one must not stay.
        let written = self.file.seek(SeekFrom::Start(self.end)).and_then(|_| {
            self.file.write_all(&bytes)?;
            self.file.sync_data()
        });
        match written {
            Ok(()) => self.end += bytes.len() as u64,
            Err(error) => {
                let _ = self.file.set_len(self.end);
                let path = self.path.display();
                return Err(Stop::new(
                    WRITE_FAILED,
                    format!("cannot write the journal {path}: {error}"),
                ));
            }
        }
        Ok(())
    }
}

impl Drop for Journal {
    /// Closing the file is not enough: a process that another thread starts at this moment has it
    /// open, and thereby locked, until it executes its program.
    fn drop(&mut self) {
        let _ = self.file.unlock();
    }
}

#[cfg(test)]
mod tests {
    use reports::class::{Status, TestCounts};
    use reports::score::Score;

    use super::*;

    fn done(id: &str, digest: &str) -> Done {
        let row = Row {
            id: id.into(),
            name: None,
            columns: BTreeMap::new(),
            path: String::new(),
            handed_in: reports::class::HandedIn::default(),
            status: Status::Graded,
            provisional: None,
            questions: Vec::new(),
            is_outdated: false,
            unrounded: None,
            reason: None,
            score: Score::default(),
            earned: None,
            days_late: None,
            suites: Vec::new(),
            tests: TestCounts::default(),
            runs: 0,
            failed_runs: 0,
            flaky: Vec::new(),
            confinement: None,
            notes: Vec::new(),
            wall_s: 0.0,
            reports: String::new(),
        };
        Done {
            digest: digest.into(),
            chosen_by: None,
            counts: Vec::new(),
            cause: None,
            questions: Vec::new(),
            tried: Vec::new(),
            is_exception: false,
            is_verified: true,
            time_zone: None,
            marked: String::new(),
            row,
        }
    }

    fn terms(seed: u64, count: &str) -> Terms {
        Terms::new(seed, [("count".to_owned(), count.to_owned())].into())
    }

    fn open(folder: &Path) -> Journal {
        Journal::open(folder, &mut terms(1, "20"), true).expect("open")
    }

    #[test]
    fn what_was_done_last_is_found_again() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path()).add(done("ann", "1")).expect("written");
        open(folder.path()).add(done("bob", "1")).expect("written");
        open(folder.path()).add(done("ann", "2")).expect("written");
        let journal = open(folder.path());
        let digests: Vec<&str> = journal.all().map(|done| done.digest.as_str()).collect();
        assert_eq!(digests, ["2", "1"]);
        assert!(journal.get("bob").is_some() && journal.get("cy").is_none());
    }

    #[test]
    fn half_a_line_is_cut_off_wherever_the_machine_died() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path()).add(done("ann", "1")).expect("written");
        let path = folder.path().join(FILE);
        let whole = std::fs::read(&path).expect("read");
        open(folder.path()).add(done("bob", "1")).expect("written");
        let longer = std::fs::read(&path).expect("read");
        for cut in whole.len()..longer.len() {
            std::fs::write(&path, &longer[..cut]).expect("written");
            let mut journal = open(folder.path());
            assert!(journal.get("ann").is_some() && journal.get("bob").is_none());
            journal.add(done("bob", "1")).expect("written");
            drop(journal);
            assert_eq!(std::fs::read(&path).expect("read"), longer);
        }
        // Also where it died before the first line was whole.
        std::fs::write(&path, &longer[..10]).expect("written");
        assert!(open(folder.path()).get("ann").is_none());
    }

    #[test]
    fn other_terms_and_damage_are_named() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path()).add(done("ann", "1")).expect("written");
        let refused = |terms: &mut Terms, seed_given| {
            Journal::open(folder.path(), terms, seed_given).expect_err("refused").message
        };
        let count = refused(&mut terms(1, "50"), true);
        assert!(count.contains("count was \"20\" and is \"50\"; choose another --out"), "{count}");
        assert!(refused(&mut terms(2, "20"), true).contains("the seed was 1 and is 2"));
        let mut fresh = terms(2, "20");
        Journal::open(folder.path(), &mut fresh, false).expect("the old seed stands");
        assert_eq!(fresh.seed, 1);
        let path = folder.path().join(FILE);
        let text = std::fs::read_to_string(&path).expect("read");
        std::fs::write(&path, text + "{}\n").expect("written");
        assert!(refused(&mut terms(1, "20"), true).contains("is damaged in line 3"));
    }

    #[test]
    fn a_newer_journal_is_named_as_such_and_stays_as_it_is() {
        let folder = tempfile::tempdir().expect("a folder");
        let text = "{\"schema\":\"lab-class-journal/3\",\"seed\":1,\"settings\":{}}\n{}\n";
        std::fs::write(folder.path().join(FILE), text).expect("written");
        let refused = Journal::open(folder.path(), &mut terms(1, "20"), true).expect_err("newer");
        assert!(refused.message.ends_with("use a newer version"), "{refused:?}");
        assert_eq!(std::fs::read_to_string(folder.path().join(FILE)).expect("read"), text);
    }

    #[test]
    fn version_1_may_grade_a_student_who_had_no_submission() {
        let folder = tempfile::tempdir().expect("a folder");
        for (reports, text) in [("reports/ann", "no submission"), ("ann", "does not build")] {
            std::fs::create_dir_all(folder.path().join(reports)).expect("made");
            std::fs::write(folder.path().join(reports).join("report.txt"), text).expect("written");
        }
        // With a run, since a class of nothing but unverified zeros is graded anew.
        let status = Status::DoesNotBuild;
        let row = Row { reports: "ann".into(), status, runs: 1, ..done("ann", "").row };
        let head = Terms { schema: upgrade::SCHEMA_1.into(), ..terms(1, "20") };
        let (head, line) =
            (serde_json::json!(head), serde_json::json!({"digest": "1", "row": row}));
        std::fs::write(folder.path().join(FILE), format!("{head}\n{line}\n")).expect("written");
        open(folder.path());
        let report = std::fs::read_to_string(folder.path().join("reports/ann/report.txt"));
        assert_eq!(report.expect("linked"), "does not build");
    }

    #[test]
    fn shards_of_another_grader_are_merged_only_with_each_other() {
        let of = |compiler: &str| Terms::new(1, [("compiler".into(), compiler.into())].into());
        let shard = |compiler| {
            let folder = tempfile::tempdir().expect("a folder");
            let mut journal = Journal::open(folder.path(), &mut of(compiler), true).expect("open");
            journal.add(done("ann", "1")).expect("written");
            folder
        };
        let (old, new, out) = (shard("old"), shard("new"), tempfile::tempdir().expect("a folder"));
        let mut terms = of("new");
        graded(old.path(), &mut terms, true).expect("a shard of the old grader");
        graded(new.path(), &mut terms, true).expect_err("shards of two graders");
        Journal::open(new.path(), &mut terms, true).expect_err("into a class of the new one");
        let mut merged = Journal::open(out.path(), &mut terms, true).expect("into an empty folder");
        assert!(merged.other_grader().is_some());
        merged.add(done("ann", "1")).expect("written");
        drop(merged);
        let again = Journal::open(out.path(), &mut of("new"), true).expect("open");
        assert_eq!(again.other_grader(), Some("compiler was \"old\" and is \"new\""));
    }

    #[test]
    fn terms_bind_once_something_is_graded() {
        let folder = tempfile::tempdir().expect("a folder");
        open(folder.path());
        Journal::open(folder.path(), &mut terms(2, "50"), true).expect("other terms");
        let journal = Journal::open(folder.path(), &mut terms(2, "50"), true);
        journal.expect("the same").add(done("ann", "1")).expect("written");
        Journal::open(folder.path(), &mut terms(1, "20"), true).expect_err("other terms");
    }

    #[test]
    fn what_is_no_journal_keeps_nobody_waiting() {
        let folder = tempfile::tempdir().expect("a folder");
        crate::make_pipe(&folder.path().join(FILE));
        let refused = Journal::open(folder.path(), &mut terms(1, "20"), true).expect_err("a pipe");
        assert!(refused.message.ends_with("journal.jsonl is not a regular file"), "{refused:?}");
    }

    #[test]
    fn two_graders_do_not_write_one_journal() {
        let folder = tempfile::tempdir().expect("a folder");
        let _first = open(folder.path());
        let second = Journal::open(folder.path(), &mut terms(1, "20"), true);
        assert!(second.expect_err("locked").message.starts_with("another grader is writing to"));
    }

    #[test]
    fn it_is_free_once_it_is_dropped_whoever_has_the_file() {
        let folder = tempfile::tempdir().expect("a folder");
        let journal = open(folder.path());
        // As in a process that is being started.
        let _inherited = journal.file.try_clone().expect("the same open file");
        drop(journal);
        open(folder.path());
    }
}
