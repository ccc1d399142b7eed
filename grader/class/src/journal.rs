//! The journal: a line of JSON for each result, and for each row whenever it is written.
//!
//! The first line says what the class was graded with; grading goes on only with the same. A line
//! counts when it ends: an incomplete one, left by a machine that died, is cut off.
//!
//! The journal of another version of the grader opens too, but takes no new runs.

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
use grader_ledger::ledger::TestResult;

/// The schema of the file.
const SCHEMA: &str = "lab-class-journal/2";

/// The first schema. Its lines have no counts, and its reports lie beside it. Lines of the current
/// schema are appended to such a journal.
const SCHEMA_1: &str = "lab-class-journal/1";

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

/// The result of one work, as the row that it was last written for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Done {
    /// The digest of the work. An empty one withdraws all results of the account.
    pub(crate) digest: String,
    /// The account in the ledger that has the work. Lines of versions up to 1.2 have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) account: Option<String>,
    /// Whether it is only a result, which no row shows.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_other: bool,
    /// Results of its runs in numbers: all that its points are made of. Empty where it was not run.
    #[serde(default)]
    pub(crate) counts: Vec<SuiteCounts>,
    /// A remark on how it was graded, in one line, whatever its points.
    pub(crate) cause: Option<String>,
    /// The doubts that its runs raised, whether they are answered or not.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) questions: Vec<Question>,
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
    #[serde(default)]
    pub(crate) marked: String,
    pub(crate) row: Row,
}

impl Done {
    /// The line on the work with this `digest`, of which nothing is known but its `row`.
    pub(crate) fn new(account: &str, digest: &str, row: Row) -> Self {
        Self {
            digest: digest.to_owned(),
            account: Some(account.to_owned()),
            is_other: false,
            counts: Vec::new(),
            cause: None,
            questions: Vec::new(),
            is_exception: false,
            is_verified: true,
            time_zone: None,
            marked: String::new(),
            row,
        }
    }

    /// Whether something was handed in.
    pub(crate) fn has_work(&self) -> bool {
        self.row.status != Status::NoSubmission
    }

    /// Whether the machine may have caused this zero: no test was run, and no trial was made.
    pub(crate) fn is_doubtful(&self) -> bool {
        let row = &self.row;
        let is_cut =
            matches!(row.status, Status::DoesNotBuild | Status::NoTests | Status::OutOfTime);
        !self.is_verified && is_cut && row.runs == 0 && row.score.points <= 0.0
    }

    /// Whether the results of its runs are known. Without them, new points would be zero.
    pub(crate) fn can_be_rescored(&self) -> bool {
        !(self.row.status.has_report() && self.counts.is_empty())
    }

    /// Whether `other` rests on the same runs of the same work.
    pub(crate) fn is_same_result(&self, other: &Self) -> bool {
        let time = |done: &Self| done.row.wall_s.to_bits();
        self.account == other.account && self.digest == other.digest && time(self) == time(other)
    }

    pub(crate) fn result(&self) -> TestResult {
        TestResult {
            status: self.row.status,
            counts: self.counts.clone(),
            questions: self.questions.clone(),
        }
    }
}

/// What the lines of a journal amount to.
#[derive(Debug, Default)]
pub struct Grades {
    /// The last line of each row, by its id.
    rows: BTreeMap<String, Arc<Done>>,
    /// The last line of each result, by its account and its digest.
    results: BTreeMap<String, BTreeMap<String, Arc<Done>>>,
    pub(crate) is_version_1: bool,
}

impl Grades {
    /// The row `id` as it was written last.
    pub(crate) fn get(&self, id: &str) -> Option<&Done> {
        self.rows.get(id).map(|done| &**done)
    }

    /// All rows, in the order of their ids.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Done> + Clone {
        self.rows.values().map(|done| &**done)
    }

    pub(crate) fn result(&self, account: &str, digest: &str) -> Option<&Done> {
        self.results.get(account)?.get(digest).map(|done| &**done)
    }

    pub(crate) fn results(&self) -> impl Iterator<Item = &Done> {
        self.results.values().flat_map(BTreeMap::values).map(|done| &**done)
    }

    /// Takes note of a line.
    pub(crate) fn insert(&mut self, done: Done) {
        let done = Arc::new(done);
        if let Some(account) = done.account.as_ref().filter(|account| !account.is_empty()) {
            let results = self.results.entry(account.clone()).or_default();
            if done.digest.is_empty() {
                results.clear();
            } else {
                results.insert(done.digest.clone(), done.clone());
            }
        }
        if !done.is_other {
            self.rows.insert(done.row.id.clone(), done);
        }
    }
}

/// The file, open for writing.
#[derive(Debug)]
pub struct Journal {
    path: PathBuf,
    file: File,
    /// Where the next line goes.
    end: u64,
    pub(crate) grades: Grades,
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
    grades: Grades,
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
        if ![SCHEMA, SCHEMA_1].contains(&schema) {
            let (path, schema) = (path.display(), harmless::line(schema));
            let reads = format!("this version reads up to {SCHEMA}: use a newer version");
            return Err(Stop::new(SETUP, format!("the journal {path} is {schema}, and {reads}")));
        }
        let mut grades = Grades { is_version_1: schema == SCHEMA_1, ..Grades::default() };
        for (number, line) in lines.enumerate() {
            grades.insert(
                harmless::from_json(line, &["path"]).map_err(|why| damaged(number + 2, why))?,
            );
        }
        Ok(Self { terms, grades, end: end as u64 })
    }
}

/// The grades in `folder`, for a call that changes none; there need not be a journal.
pub(crate) fn peek(folder: &Path) -> Result<Grades> {
    if !folder.join(FILE).exists() {
        return Ok(Grades::default());
    }
    Ok(Content::read(&folder.join(FILE))?.grades)
}

/// All that another machine graded into `folder`, on the same terms as these. Unless a seed was
/// given, `terms` get the one from there.
///
/// # Errors
/// When there is no journal, or a damaged one, or the terms differ.
pub(crate) fn graded(folder: &Path, terms: &mut Terms, seed_given: bool) -> Result<Grades> {
    let Content { terms: theirs, grades, .. } = Content::read(&folder.join(FILE))?;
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
    Ok(grades)
}

impl Journal {
    /// Opens the journal in `folder`, or begins it with `terms`. The seed of a journal that was
    /// begun before stands, unless `seed_given`; so does its grader. All else must be the same.
    ///
    /// # Errors
    /// When it cannot be read or written, it is damaged, or was begun on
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
        let mut journal = Self {
            path: path.clone(),
            file,
            end: 0,
            grades: Grades::default(),
            terms: terms.clone(),
        };
        let before = Content::read(&path)?;
        journal.file.set_len(before.end).map_err(|error| cannot("mend", error))?;
        journal.end = before.end;
        // If a broken machine may have failed the whole class, it has no grade to keep.
        let handed_in = || before.grades.all().filter(|done| done.has_work());
        let is_void = handed_in().next().is_some() && handed_in().all(Done::is_doubtful);
        let has_lines = before.grades.all().chain(before.grades.results()).next().is_some();
        let grades = before.grades;
        match before.terms {
            Some(before) if has_lines && !is_void => {
                let advice = format!("choose another --out (to regrade, add --take-over {shown})");
                before.agree(terms, seed_given, folder, &advice)?;
                journal.terms.clone_from(terms);
                journal.grades = grades;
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

    /// The bytes of its lines.
    pub(crate) fn length(&self) -> u64 {
        self.end
    }

    /// Adds a line. When this returns, it is on the disk.
    pub(crate) fn add(&mut self, done: Done) -> Result<()> {
        self.append(&done)?;
        self.grades.insert(done);
        Ok(())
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

#[cfg(test)]
mod tests {
    use super::*;

    fn done(id: &str, digest: &str) -> Done {
        Done::new(id, digest, Row::new(id))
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
        let digests: Vec<&str> = journal.grades.all().map(|done| done.digest.as_str()).collect();
        assert_eq!(digests, ["2", "1"]);
        assert!(journal.grades.get("bob").is_some() && journal.grades.get("cy").is_none());
        assert!(journal.grades.result("ann", "1").is_some(), "an earlier result stays");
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
            assert!(journal.grades.get("ann").is_some() && journal.grades.get("bob").is_none());
            journal.add(done("bob", "1")).expect("written");
            drop(journal);
            assert_eq!(std::fs::read(&path).expect("read"), longer);
        }
        // Also where it died before the first line was whole.
        std::fs::write(&path, &longer[..10]).expect("written");
        assert!(open(folder.path()).grades.get("ann").is_none());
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
}
