//! Questions about the times of commits.

use reports::class::{HandedIn, Topic};

use super::history::History;
use crate::adjustment::Rules;
use crate::alternatives::{Alternative, Asker, Standing};
use crate::entry::{Entry, Graded};
use crate::intake::repository::short;
use crate::review::{answer, doubt};

/// The answer by which the authors' times of commits count.
const WRITTEN: &str = "written";

/// Parts of the ids of two questions. Stored answers rest on them, so they stay as they are when
/// the questions are reworded.
const REBASED: &str = "was written on time, and rebased or amended later: which time counts?";
const REWRITTEN: &str =
    "Its history was rewritten after a late commit was graded: which time counts?";

/// Asks which time counts if a commit was written on time, and rebased or amended later.
pub(super) fn ask_about_rebase<S>(
    entry: &mut Entry<S>,
    history: &mut History,
    rules: &Rules,
    asker: Asker<'_>,
) {
    let Some(head) = history.head else { return };
    let is_late = |time| {
        let handed_in = HandedIn { time: Some(time), ..HandedIn::default() };
        rules.adjustment(&entry.id, &handed_in).days_late != Some(0)
    };
    let own = history.commits.iter().zip(history.ancestors(head)).filter(|it| it.1).map(|it| it.0);
    let mut rebased =
        own.filter(|it| it.authored < it.time && is_late(it.time) && !is_late(it.authored));
    let Some(commit) = rebased.next() else { return };
    let text = format!(
        "Commit {} was written before the deadline, but was rebased or amended after the deadline. \
         Which time should be used as the submission time?",
        short(&commit.id)
    );
    let facts = [&*entry.id, &format!("Commit {} {REBASED}", short(&commit.id))];
    let mut asked =
        doubt(Topic::Commit, &facts, &text, "use the time when the commit was last changed");
    asked.answers.insert(0, answer(WRITTEN, "use the time when the commit was first written"));
    let written = Alternative::new(&asked, WRITTEN, Standing::Rival).at(commit.authored);
    entry.alternatives.all.push(written);
    if asker.settle(asked, &mut entry.questions).as_deref() == Some(WRITTEN) {
        history.set_times(|commit| commit.authored);
    }
}

/// A student who replaces a late commit by one with an earlier time keeps the penalty, unless the
/// instructor lifts it.
pub(super) fn keep_penalty<S>(
    entry: &mut Entry<S>,
    history: &mut History,
    graded: &dyn Graded,
    rules: &Rules,
    asker: Asker<'_>,
) {
    let Some(row) = graded.row(&entry.id) else { return };
    let HandedIn { commit: Some(graded), time, not_before, branch, .. } = &row.handed_in else {
        return;
    };
    let Some(head) = history.head else { return };
    let is_own = history.ancestors(head);
    // A commit of another branch was graded because the instructor chose that branch.
    let mut kept = history.commits.iter().zip(is_own).filter(|(_, own)| *own || branch.is_some());
    let is_gone = kept.all(|(commit, _)| commit.id != *graded);
    let Some(floor) = not_before.or(time.filter(|_| is_gone)) else { return };
    let handed_in = HandedIn { time: Some(floor), ..HandedIn::default() };
    if rules.adjustment(&entry.id, &handed_in).days_late == Some(0) {
        return;
    }
    let text = "The repository's history was rewritten after a late commit had been graded. Which \
                time should be used as the submission time?";
    let facts = [&*entry.id, &floor.to_string(), REWRITTEN];
    let mut asked = doubt(
        Topic::Commit,
        &facts,
        text,
        "use the time of the late commit, or a later time if the new commits are later",
    );
    asked.answers.insert(0, answer(WRITTEN, "use the times that the commits have now"));
    entry.alternatives.all.push(Alternative::new(&asked, WRITTEN, Standing::Rival));
    if asker.settle(asked, &mut entry.questions).as_deref() != Some(WRITTEN) {
        for commit in &mut history.commits {
            commit.time = commit.time.max(floor);
        }
        entry.handed_in.not_before = Some(floor);
        let note = "the Git history was rewritten after a late commit was graded, so the late \
                    commit's time still applies";
        entry.handed_in.notes.push(note.to_owned());
    }
}
