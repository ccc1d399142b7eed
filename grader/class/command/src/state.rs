//! Loads and saves the persistent state of a class: the ledger, the instructor's answers and
//! `facts.json`.

use std::path::Path;

use class_import_export::answers::Answers;
use class_import_export::facts::Facts;
use class_ledger::ledger::Ledger;
use jiff::Timestamp;
use reports::Writer;
use serde::{Deserialize, Serialize};

use crate::copies::CopyStore;
use crate::exit::{self, Result, Stop};
use crate::files::{self, JOURNAL_CAP, Links};
use crate::old_classes;
use crate::plan::ClassPlan;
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
    /// in the `--merge` folders.
    pub(crate) is_from_version_1_3: bool,
}

impl ClassState {
    /// Loads the state from the grades folder of `plan`, and adds the state of the folders that
    /// were passed with `--merge`.
    pub(crate) fn open(plan: &ClassPlan) -> Result<Self> {
        let LedgerFile { mut ledger, schema, .. } = read_ledger_file(&plan.out_folder)?;
        let mut is_from_version_1_3 = schema == SCHEMA_1;
        for folder in &plan.merge {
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
