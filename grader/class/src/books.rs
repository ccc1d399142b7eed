//! Reads and stores the ledger, the answers and the facts of a class.

use std::fs;
use std::path::{Path, PathBuf};

use grader_intake::answers::{self, Answers};
use grader_intake::facts::{self, Facts};
use grader_intake::roster::UNPACKED;
use grader_intake::stored;
use grader_intake::unpack::workspace::Workspace;
use grader_ledger::ledger::Ledger;
use reports::Writer;
use reports::class::{self, Class};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::copies::Copies;
use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::plan::{ClassPlan, TAKEN_OVER};

pub(crate) const FILE: &str = "ledger.json";
const SCHEMA: &str = "lab-class-ledger/1";

#[derive(Default, Serialize, Deserialize)]
struct LedgerFile {
    schema: String,
    /// The grades folders of the term's earlier labs, which later calls need not name again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    earlier_labs: Vec<PathBuf>,
    #[serde(default)]
    ledger: Ledger,
}

pub(crate) struct Books {
    pub(crate) ledger: Ledger,
    pub(crate) answers: Answers,
    pub(crate) facts: Facts,
    pub(crate) earlier_labs: Vec<PathBuf>,
}

impl Books {
    /// The books of the class of `plan`, with those of the folders that it takes over or merges.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        plan.take_over.iter().try_for_each(|from| take_over(from, &plan.out))?;
        let LedgerFile { mut ledger, mut earlier_labs, .. } = read(&plan.out)?;
        for folder in plan.take_over.iter().chain(&plan.merge) {
            let other = read(folder)?;
            Copies::new(&plan.out).take_from(folder)?;
            ledger.absorb(other.ledger);
            if earlier_labs.is_empty() {
                earlier_labs = other.earlier_labs;
            }
        }
        if !plan.earlier_labs.is_empty() {
            earlier_labs = plan.earlier_labs.iter().map(|folder| files::absolute(folder)).collect();
        }
        let facts = Facts::read(&plan.out, &plan.merge)?;
        let answers = Answers::read(&plan.out, &plan.merge, &plan.answers)?;
        ledger.download += 1;
        ledger.statements.clone_from(&facts.noted.given);
        ledger.rulings = answers.stored();
        ledger.branch_rulings = answers.branch_rulings();
        Ok(Self { ledger, answers, facts, earlier_labs })
    }

    /// Stores the ledger and the facts in `out`.
    pub(crate) fn keep(&mut self, out: &Path) -> Result<()> {
        let ledger = std::mem::take(&mut self.ledger);
        let file = LedgerFile {
            schema: SCHEMA.to_owned(),
            earlier_labs: self.earlier_labs.clone(),
            ledger,
        };
        let bytes = serde_json::to_vec(&file);
        self.ledger = file.ledger;
        let bytes =
            bytes.map_err(|why| Stop::usage(format!("--earlier: {why}; rename the folder")))?;
        let written = Writer::open(&out.join(FILE)).and_then(|writer| writer.write(&bytes));
        written.map_err(exit::write_failed)?;
        self.facts.noted.given.clone_from(&self.ledger.statements);
        Ok(self.facts.keep()?)
    }
}

/// The ledger in the grades folder `out`, which is empty if there is none.
fn read(out: &Path) -> Result<LedgerFile> {
    let path = out.join(FILE);
    if path.symlink_metadata().is_err() {
        return Ok(LedgerFile::default());
    }
    let bytes =
        files::bytes(&path, JOURNAL_CAP, Links::Followed).map_err(|why| format!("it {why}"));
    let parse = |bytes: Vec<u8>| {
        serde_json::from_str::<LedgerFile>(&grader_intake::files::decoded(&bytes).0)
            .map_err(|why| why.to_string())
    };
    let why = match bytes.and_then(parse) {
        Ok(file) if file.schema != SCHEMA => format!("its schema is not {SCHEMA}"),
        Ok(file) if !file.ledger.is_whole() => "a hand-in in it has no work".to_owned(),
        Ok(file) => return Ok(file),
        Err(why) => protocol::harmless::line(&why),
    };
    Err(Stop::usage(format!(
        "cannot read {}: {why}; restore it, or remove it to forget the work that \
         today's download lacks",
        path.display()
    )))
}

/// Adds the answers and the facts of the class in `from` to those in `out`, which come first. Its
/// summary is copied, so that later calls need no flag.
fn take_over(from: &Path, out: &Path) -> Result<()> {
    let refuse = |why: String| Err(Stop::usage(format!("--take-over: {why}")));
    let shown = from.display();
    let summary = from.join(class::FILE);
    if !summary.is_file() && !from.join(facts::FILE).is_file() {
        return refuse(format!("no class was graded into {shown}; name its earlier --out"));
    }
    if from.canonicalize().ok() == out.canonicalize().ok() {
        return refuse(format!("{shown} is this call's own folder; name another with --out"));
    }
    if let Some(edit) = Workspace::new(&from.join(UNPACKED)).edits().first() {
        return refuse(format!(
            "{} may have been edited; run the command for {shown} once more, which makes a \
             repair of an edit",
            edit.folder.display()
        ));
    }
    for (file, schema) in [(answers::FILE, answers::SCHEMA), (facts::FILE, facts::SCHEMA)] {
        let read = |folder: &Path| {
            stored::read::<Map<String, Value>>(&folder.join(file), schema)
                .map_err(|why| Stop::usage(format!("cannot read {why}; restore it")))
        };
        let mut own = read(out)?;
        let theirs = read(from)?;
        if !theirs.is_empty() {
            add_missing(&mut own, theirs);
            stored::write(&out.join(file), schema, &own)?;
        }
    }
    if summary.is_file() {
        Class::read(from).map_err(|why| Stop::usage(why.to_string()))?;
        let to = out.join(TAKEN_OVER);
        fs::create_dir_all(&to).and_then(|()| fs::copy(summary, to.join(class::FILE))).map_err(
            |error| Stop::new(WRITE_FAILED, format!("cannot write to {}: {error}", to.display())),
        )?;
    }
    Ok(())
}

/// Adds to `own` the fields of `other` that it lacks, at any depth.
fn add_missing(own: &mut Map<String, Value>, other: Map<String, Value>) {
    for (key, value) in other {
        match (own.get_mut(&key), value) {
            (None, value) => drop(own.insert(key, value)),
            (Some(Value::Object(own)), Value::Object(other)) => add_missing(own, other),
            _ => {}
        }
    }
}
