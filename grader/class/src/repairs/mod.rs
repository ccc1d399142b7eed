//! Repairs. A repair is the instructor's edited copy of an upload, in `OUT/repairs/ID`. It counts
//! in place of that upload, and with its time, for as long as the upload is unchanged.
//!
//! A repair answers the open questions about which of the upload's files are graded. A commit that
//! is too late for any points does not end it. If the student hands in other work, that work is
//! graded and the instructor is asked. The answer `repair` then keeps the repair with the time of
//! the earlier upload, unless an exception has a `submitted` time.
//!
//! A merge copies the shards' repairs into its own folder, and grades the repairs in that folder.
//!
//! | module | what |
//! | --- | --- |
//! | `store` | the folders, and the upload that each rests on |
//! | `begin` | a new repair, from `--repair` or from an edit of an unpacked folder |

mod begin;
mod store;

use std::path::Path;

use classroom::intake::edits::{difference, hashes};
use classroom::intake::finder::Finder;
use classroom::intake::upload::{Opener, Upload};
use classroom::review::{ACCEPT, answer, doubt};
use protocol::harmless;
use reports::class::{Answer, HandedIn, Question, Topic};
use reports::remarks;

use super::Entry;
use super::grades::Grades;
use super::plan::ClassPlan;
use crate::exit::Result;
use crate::terminal;
pub(super) use begin::named as begin;
use grader_core::plan::submission::Source;
use store::{Repair, Repairs};

/// The answer by which a repair counts although the student has handed in again.
const REPAIR: &str = "repair";

/// The digest of each repair that counts, with the place of its entry.
pub(super) type Digests = Vec<(usize, String)>;

/// Puts the repairs in place of the uploads among `entries`, whose commits are chosen. Each entry
/// has the digest of the repaired upload, since questions about its time rest on that. The caller
/// asks those, and then gives it the digest that is returned.
pub(super) fn apply(plan: &ClassPlan, entries: &mut [Entry], grades: &Grades) -> Result<Digests> {
    let mut repairs = Repairs::read(&plan.out)?;
    for other in plan.take_over.iter().chain(&plan.merge) {
        repairs.take_from(other)?;
    }
    begin::by_hand(&mut repairs, plan, entries, grades);
    begin::from_edits(&mut repairs, plan, entries, grades)?;
    let mut digests = Digests::new();
    for (folder, repair) in repairs.each() {
        let rows: Vec<usize> = (0..entries.len())
            .filter(|at| repair.is_of(&entries[*at], plan))
            .filter(|at| digests.iter().all(|(repaired, _)| repaired != at))
            .collect();
        let changed = difference(&repair.files, &hashes(&folder));
        if rows.is_empty() || changed.is_empty() {
            let why = if rows.is_empty() { "no row is left for it" } else { "no file was changed" };
            terminal::warn(&format!("the repair in {} does not count: {why}", folder.display()));
            continue;
        }
        let work = Work::open(plan, &folder, &changed)?;
        for at in rows {
            let entry = &mut entries[at];
            repair.note(entry, grades, plan);
            digests.extend(work.replace(entry, repair, plan).map(|digest| (at, digest)));
        }
    }
    for entry in entries.iter_mut().filter(|entry| entry.package.is_err()) {
        // The earlier grade was for a repair that counts no longer, and no upload went missing.
        let was_repaired =
            grades.get(&entry.id).is_some_and(|done| !done.row.handed_in.repaired.is_empty());
        entry.is_reassigned |= was_repaired && !entry.content().is_empty();
    }
    repairs.keep()?;
    Ok(digests)
}

/// The content of a repair's folder.
struct Work<'a> {
    folder: &'a Path,
    /// The files that differ from the upload's.
    changed: &'a [String],
    /// The submission in it, or why there is none.
    package: Result<Source, String>,
    /// The questions about which of several submissions in it counts.
    questions: Vec<Question>,
}

impl<'a> Work<'a> {
    /// Reads `folder` as an upload, so that single files are laid over the starter.
    fn open(plan: &ClassPlan, folder: &'a Path, changed: &'a [String]) -> Result<Self> {
        let (intake, name) = (&plan.intake, folder.file_name().unwrap_or_default());
        let (finder, answers) = (&intake.finder, &intake.answers);
        let opener = Opener { finder, answers, late: None, has_one_row: true };
        let real = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
        let workspace = intake.workspace.part(&format!("repair of {}", name.display()));
        let mut opened =
            opener.open(&Upload::named(name.into(), real.clone()), &real, &workspace)?;
        let package = opened.found.remove(0).package.map_err(|why| why.0);
        opened.questions.retain(|it| it.topic == Topic::Upload && it.answers.len() > 1);
        Ok(Self { folder, changed, package, questions: opened.questions })
    }

    /// Lets it count for `entry`, unless there is a doubt. Returns its digest if it counts.
    fn replace(&self, entry: &mut Entry, repair: &Repair, plan: &ClassPlan) -> Option<String> {
        let upload = entry.content();
        if upload.is_empty() {
            // The question about a missing submission covers the repair's grade, too.
            return None;
        }
        let is_current = upload == repair.upload;
        if !is_current && !self.is_preferred(entry, repair, plan) {
            return None;
        }
        let source = match &self.package {
            Ok(source) => source,
            Err(why) => {
                let text = format!(
                    "Its repair has no work to grade ({why}): can you mend {}, or delete it?",
                    self.folder.display()
                );
                let facts = [&*entry.id, &upload, REPAIR, &format!("{:?}", hashes(self.folder))];
                self.ask(entry, doubt(Topic::Upload, &facts, &text, "grade the upload"), plan);
                return None;
            }
        };
        if is_current {
            entry.handed_in = version_at(entry, &repair.handed_in).handed_in.clone();
            entry.questions.retain(|question| !repair.settles.contains(&question.id));
        } else {
            repair.restore_time(entry, plan);
        }
        entry.questions.extend(self.questions.iter().cloned());
        let is_earlier = !is_current && !repair.upload.is_empty();
        let which = if is_earlier { "an earlier upload counts, " } else { "" };
        let note = format!("{which}repaired by the course: {}", listed(self.changed));
        entry.handed_in.notes.push(note);
        entry.handed_in.repaired = self.changed.iter().map(|path| harmless::line(path)).collect();
        (entry.path, entry.package) = (source.path().to_owned(), Ok(source.clone()));
        entry.digest.clone_from(&repair.upload);
        entry.former_digests.clear();
        entry.later.clear();
        entry.alternatives.set_repaired(is_current);
        Some(plan.intake.finder.digest(source))
    }

    /// Asks whether the repair counts in place of the other work that `entry` has now.
    fn is_preferred(&self, entry: &mut Entry, repair: &Repair, plan: &ClassPlan) -> bool {
        let text = if repair.upload.is_empty() {
            "Its unpacked work was edited, and may have been handed in again since: which counts?"
        } else {
            "It was repaired, and other work has been handed in since: which counts?"
        };
        // Partners get one question.
        let name = self.folder.file_name().unwrap_or_default().to_string_lossy();
        let facts = [REPAIR, &name, &repair.upload, &entry.content()];
        let mut asked = doubt(Topic::Upload, &facts, text, "grade today's upload");
        let points = repair.score.map(|it| format!(" (it had {} of {} points)", it.points, it.of));
        let meaning = format!("grade the repair, with its own time{}", points.unwrap_or_default());
        let path = Some(self.folder.to_string_lossy().into_owned());
        asked.answers.insert(0, Answer { path, ..answer(REPAIR, &meaning) });
        let choice = self.ask(entry, asked, plan);
        if choice.as_deref() == Some(ACCEPT) {
            let (folder, id) = (self.folder.display(), &entry.id);
            terminal::warn(&format!("{folder} is for earlier work of {id}; you may delete it"));
        }
        choice.as_deref() == Some(REPAIR)
    }

    /// The answer to `asked`. Without one, the question holds `entry`.
    fn ask(&self, entry: &mut Entry, asked: Question, plan: &ClassPlan) -> Option<String> {
        let choice = plan.intake.answers.choice(&asked);
        let files = vec![self.folder.to_string_lossy().into_owned()];
        entry.questions.extend(choice.is_none().then_some(Question { files, ..asked }));
        choice
    }
}

/// The version of `entry` at the commit of `handed_in`, or else its first.
fn version_at<'a>(entry: &'a Entry, handed_in: &HandedIn) -> &'a Entry {
    entry.later.iter().find(|later| later.handed_in.commit == handed_in.commit).unwrap_or(entry)
}

/// The first few of `paths`, for a message.
fn listed(paths: &[String]) -> String {
    let paths: Vec<&str> = paths.iter().map(String::as_str).collect();
    harmless::line(&remarks::listed(&paths).unwrap_or_default())
}
