//! Loads and saves the persistent state of a class: the ledger, the instructor's answers and
//! `facts.json`.

use std::fs;
use std::path::Path;

use class_import_export::answers::{self, Answers};
use class_import_export::facts::{self, Facts};
use class_import_export::roster::UNPACKED;
use class_import_export::stored;
use class_import_export::unpack::workspace::Workspace;
use class_ledger::ledger::Ledger;
use jiff::Timestamp;
use reports::Writer;
use reports::class::{self, Class};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::copies::CopyStore;
use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::old_classes;
use crate::plan::{ClassPlan, TAKEN_OVER_FOLDER};
use crate::term::{StoredTerm, Term};

pub(crate) const LEDGER_FILE: &str = "ledger.json";
const SCHEMA: &str = "lab-class-ledger/2";
/// The schema identifier of the ledger files that grader version 1.3 wrote. That version named the
/// stored copies of submissions after their XXH3 hashes.
const SCHEMA_1: &str = "lab-class-ledger/1";

#[derive(Default, Serialize, Deserialize)]
struct LedgerFile {
    schema: String,
    #[serde(flatten)]
    term: StoredTerm,
    #[serde(default)]
    ledger: Ledger,
}

/// The state of a class that is stored in its grades folder between invocations.
pub(crate) struct ClassState {
    pub(crate) ledger: Ledger,
    pub(crate) answers: Answers,
    pub(crate) facts: Facts,
    pub(crate) term: Term,
    /// Whether a ledger file that was read has the format of version 1.3. This includes the files
    /// in the `--take-over` and `--merge` folders.
    pub(crate) is_from_version_1_3: bool,
}

impl ClassState {
    /// Loads the state from the grades folder of `plan`, and adds the state of the folders that
    /// were passed with `--take-over` or `--merge`.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        plan.take_over.iter().try_for_each(|from| take_over_class(from, &plan.out_folder))?;
        let LedgerFile { mut ledger, schema, .. } = read_ledger_file(&plan.out_folder)?;
        let mut is_from_version_1_3 = schema == SCHEMA_1;
        for folder in plan.take_over.iter().chain(&plan.merge) {
            let other_file = read_ledger_file(folder)?;
            is_from_version_1_3 |= other_file.schema == SCHEMA_1;
            CopyStore::new(&plan.out_folder).import_from(folder)?;
            ledger.absorb(other_file.ledger);
        }
        old_classes::convert_ledger(&mut ledger, plan.summary.as_ref());
        let term = Term::open(plan)?;
        let facts = Facts::read(&plan.out_folder, &plan.merge)?;
        let answers = Answers::read(&plan.out_folder, &plan.merge, &plan.answers)?;
        ledger.invocation += 1;
        ledger.statements.clone_from(&facts.contents.given);
        ledger.answers = answers.stored();
        ledger.branch_answers = answers.branch_answers();
        Ok(Self { ledger, answers, facts, term, is_from_version_1_3 })
    }

    /// Writes the ledger to the grades folder `out`, and saves `facts.json`.
    pub(crate) fn save(&mut self, out: &Path) -> Result<()> {
        let ledger = std::mem::take(&mut self.ledger);
        let file = LedgerFile { schema: SCHEMA.to_owned(), term: self.term.stored.clone(), ledger };
        let bytes = serde_json::to_vec(&file);
        self.ledger = file.ledger;
        let bytes = bytes.map_err(|error| {
            Stop::usage(format!(
                "cannot store the path of a folder that was passed with `--earlier`: {error}. \
                 Rename the folder"
            ))
        })?;
        let write_result =
            Writer::open(&out.join(LEDGER_FILE)).and_then(|writer| writer.write(&bytes));
        write_result.map_err(exit::write_failed)?;
        self.facts.contents.given.clone_from(&self.ledger.statements);
        Ok(self.facts.save()?)
    }
}

/// Returns the ledger and the deadline of the class in another grades folder. Returns `None` if the
/// ledger cannot be read, because that must not prevent the grading of this class.
pub(crate) fn read_other_ledger(folder: &Path) -> Option<(Ledger, Option<Timestamp>)> {
    let LedgerFile { mut ledger, term, .. } = read_ledger_file(folder).ok()?;
    old_classes::convert_ledger(&mut ledger, None);
    Some((ledger, term.due))
}

/// Reads the ledger file in the grades folder `out`. Returns an empty ledger if the file does not
/// exist.
fn read_ledger_file(out: &Path) -> Result<LedgerFile> {
    let path = out.join(LEDGER_FILE);
    if path.symlink_metadata().is_err() {
        return Ok(LedgerFile::default());
    }
    let bytes = files::bytes(&path, JOURNAL_CAP, Links::Followed)
        .map_err(|error| format!("the file {error}"));
    let parse = |bytes: Vec<u8>| {
        serde_json::from_str::<LedgerFile>(&class_import_export::files::decoded(&bytes).0)
            .map_err(|error| error.to_string())
    };
    let reason = match bytes.and_then(parse) {
        Ok(file) if ![SCHEMA, SCHEMA_1].contains(&&*file.schema) => {
            format!("the file does not have the expected format `{SCHEMA}`")
        }
        Ok(file) if !file.ledger.is_valid() => {
            "the file contains a damaged entry for a submission".to_owned()
        }
        Ok(file) if file.ledger.invocation == u64::MAX => {
            "the file contains a damaged value for the counter `download`".to_owned()
        }
        Ok(file) => return Ok(file),
        Err(reason) => protocol::harmless::line(&reason),
    };
    Err(Stop::usage(format!(
        "cannot read `{}`: {reason}. Restore the file, or delete it. If you delete the file, \
         `grader` forgets every submission that is not in the current download",
        path.display()
    )))
}

/// Adds the instructor's answers and the contents of `facts.json` from the grades folder `from` to
/// the grades folder `out`. Values that `out` already contains take precedence. Also copies the
/// summary of `from`, so that later invocations do not need `--take-over`.
fn take_over_class(from: &Path, out: &Path) -> Result<()> {
    let refuse = |reason: String| Err(Stop::usage(format!("cannot use `--take-over`: {reason}")));
    let from_path = from.display();
    let summary = from.join(class::FILE);
    if !summary.is_file() && !from.join(facts::FILE).is_file() {
        return refuse(format!(
            "`{from_path}` contains no graded class. Pass the grades folder (`--out`) of the \
             earlier grading"
        ));
    }
    if from.canonicalize().ok() == out.canonicalize().ok() {
        return refuse(format!(
            "`{from_path}` is also the folder that this command writes to. Choose a new folder \
             with `--out`"
        ));
    }
    if let Some(edit) = Workspace::new(&from.join(UNPACKED)).edits().first() {
        return refuse(format!(
            "the unpacked submission in `{}` may have been edited. First repeat the `grader class` \
             command that wrote `{from_path}`, so that any edits are saved as a repair",
            edit.folder.display()
        ));
    }
    for (file, schema) in [(answers::FILE, answers::SCHEMA), (facts::FILE, facts::SCHEMA)] {
        let read = |folder: &Path| {
            stored::read::<Map<String, Value>>(&folder.join(file), schema).map_err(|error| {
                Stop::usage(format!("cannot read {error}. Restore the file from a backup"))
            })
        };
        let mut merged_fields = read(out)?;
        let earlier_fields = read(from)?;
        if !earlier_fields.is_empty() {
            add_missing(&mut merged_fields, earlier_fields);
            stored::write(&out.join(file), schema, &merged_fields)?;
        }
    }
    if summary.is_file() {
        Class::read(from).map_err(|error| Stop::usage(error.to_string()))?;
        let target_folder = out.join(TAKEN_OVER_FOLDER);
        fs::create_dir_all(&target_folder)
            .and_then(|()| fs::copy(summary, target_folder.join(class::FILE)))
            .map_err(|error| {
                Stop::new(
                    WRITE_FAILED,
                    format!(
                        "cannot copy the earlier summary to `{}`: {error}",
                        target_folder.display()
                    ),
                )
            })?;
    }
    Ok(())
}

/// Recursively adds the fields of `source` that are missing from `target`.
fn add_missing(target: &mut Map<String, Value>, source: Map<String, Value>) {
    for (key, value) in source {
        match (target.get_mut(&key), value) {
            (None, value) => drop(target.insert(key, value)),
            (Some(Value::Object(target)), Value::Object(source)) => add_missing(target, source),
            _ => {}
        }
    }
}
