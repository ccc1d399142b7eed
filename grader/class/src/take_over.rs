//! `--take-over`: a regrading begins with all that was decided in an earlier folder of reports.
//!
//! The answers and facts are added to the class's own, and the earlier summary is copied to
//! `OUT/earlier`, so that later calls need no flag. [`repairs`](super::repairs) copies the repairs.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use classroom::entry::Graded;
use classroom::intake::workspace::Workspace;
use classroom::review::doubt;
use classroom::{facts, review, roster, stored};
use reports::class::{self, Class, Row, Status, Topic};
use serde_json::{Map, Value};

use super::Entry;
use super::grades::Grades;
use super::plan::ClassPlan;
use crate::exit::{Result, Stop, WRITE_FAILED};

/// The folder with the summary of the grading that the class in `out` has taken over.
pub(super) fn earlier(out: &Path) -> PathBuf {
    out.join("earlier")
}

/// Adds what the class in `from` has stored to the folder `out`, whose own records come first.
pub(super) fn copy(from: &Path, out: &Path) -> Result<()> {
    let refuse = |why: String| Err(Stop::usage(format!("--take-over: {why}")));
    let (shown, summary) = (from.display(), from.join(class::FILE));
    if !summary.is_file() && !from.join(facts::FILE).is_file() {
        return refuse(format!("no class was graded into {shown}; name its earlier --out"));
    }
    if from.canonicalize().ok() == out.canonicalize().ok() {
        return refuse(format!("{shown} is this call's own folder; name another with --out"));
    }
    if let Some(edit) = Workspace::new(&from.join(roster::UNPACKED)).edits().first() {
        return refuse(format!(
            "{} may have been edited; run the command for {shown} once more, which makes a \
             repair of an edit",
            edit.folder.display()
        ));
    }
    for (file, schema) in [(review::FILE, review::SCHEMA), (facts::FILE, facts::SCHEMA)] {
        let read = |folder: &Path| {
            stored::read::<Map<String, Value>>(&folder.join(file), schema)
                .map_err(|why| Stop::usage(format!("cannot read {why}; restore it")))
        };
        let (mut own, theirs) = (read(out)?, read(from)?);
        if !theirs.is_empty() {
            add_missing(&mut own, theirs);
            stored::write(&out.join(file), schema, &own)?;
        }
    }
    if summary.is_file() {
        Class::read(from).map_err(|why| Stop::usage(why.to_string()))?;
        let to = earlier(out);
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

/// The rows of a class, and those of the earlier grading for students who have none yet. So a
/// commit that was late then keeps its penalty.
pub(super) struct Rows<'a> {
    own: &'a Grades,
    earlier: BTreeMap<&'a str, &'a Row>,
}

impl<'a> Rows<'a> {
    pub(super) fn new(plan: &'a ClassPlan, own: &'a Grades) -> Self {
        let rows = plan.earlier.iter().flat_map(|class| &class.submissions);
        Self { own, earlier: rows.map(|row| (row.id.as_str(), row)).collect() }
    }

    /// Asks about each student whose work was graded earlier, and who has none now. An export
    /// would replace that grade by 0 without a question, since it knows the grade as its own.
    pub(super) fn ask_about_missing(&self, entries: &mut [Entry], plan: &ClassPlan) {
        let has_work = |row: &Row| row.progress() != Status::NoSubmission;
        for entry in entries.iter_mut().filter(|entry| entry.package.is_err()) {
            let earlier = self.earlier.get(&*entry.id).filter(|row| has_work(row));
            let Some(row) = earlier.filter(|_| !plan.accept_missing) else { continue };
            // An upload without work takes the place of a missing one, unless it gets a repair.
            let content = entry.content();
            let is_lost = row.score.points > 0.0 && row.handed_in.repaired.is_empty();
            if (content.is_empty() || is_lost) && !self.own.row(&entry.id).is_some_and(has_work) {
                let text = format!(
                    "It had {} of {} points in the earlier grading, and now it has no work: is \
                     it worth nothing? If not, download again, or give `points` in the exceptions.",
                    row.score.points, row.score.of
                );
                let asked =
                    doubt(Topic::Class, &[&entry.id, "taken over", &content], &text, "it gets 0");
                let is_open = plan.intake.answers.choice(&asked).is_none();
                entry.questions.extend(is_open.then_some(asked));
            }
        }
    }
}

impl Graded for Rows<'_> {
    fn row(&self, id: &str) -> Option<&Row> {
        self.own.row(id).or_else(|| self.earlier.get(id).copied())
    }

    fn takes_runs(&self) -> bool {
        self.own.takes_runs()
    }

    fn rows(&self) -> Vec<&Row> {
        self.own.rows()
    }
}
