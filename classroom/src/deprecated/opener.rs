//! The submission that counts in one upload, by the instructor's answers.

use std::path::{Path, PathBuf};

use class_import_export::answers::Answers;
use class_import_export::package::finder::{Finder, Found, digest_of};
use class_import_export::package::reader::{Reader, UploadContents};
use class_import_export::unpack::workspace::Workspace;
use class_import_export::upload::{Attempt, Upload};
use class_ledger::doubt::{Doubt, Role};
use class_ledger::hand_in::Assumptions;
use reports::class::{Question, Topic};
use xxhash_rust::xxh3::xxh3_64;

use crate::Result;
use crate::alternatives::{Alternative, Alternatives, Asker, Standing};
use crate::lateness::Late;

/// All that is needed to open uploads.
#[derive(Debug)]
pub struct Opener<'a, F> {
    /// The rules by which submissions are found.
    pub finder: &'a F,
    /// The answers to earlier questions.
    pub answers: &'a Answers,
    /// The rules for late work, if there are any.
    pub late: Option<&'a Late>,
    /// Whether an upload has one row, however many submissions lie side by side in it.
    pub has_one_row: bool,
}

/// The submissions in an upload.
#[derive(Clone, Debug)]
pub struct Opened<S> {
    /// The folder in which they were found.
    pub folder: PathBuf,
    /// The submissions, or else one entry that says why there is none.
    pub found: Vec<Found<S>>,
    /// Sentences on what was chosen and what was left out.
    pub notes: Vec<String>,
    /// The folders of the submissions beside them that the instructor has ruled out.
    pub(crate) ruled_out: Vec<PathBuf>,
    pub(crate) attempt: Attempt,
    /// For each of `found`, the folder of its repository and its place as it was handed in.
    pub(crate) repositories: Vec<Option<(PathBuf, PathBuf)>>,
    /// Whether a later attempt was too late to count.
    pub(crate) has_skipped: bool,
    /// The doubts about the choice that the instructor has not settled yet.
    pub questions: Vec<Question>,
    pub(crate) alternatives: Alternatives,
}

impl<F: Finder> Opener<'_, F> {
    /// Finds the submissions of `upload`, and unpacks into `workspace` as much as that takes. Links
    /// are followed as long as they stay in `root`.
    pub fn open(
        &self,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened<F::Package>> {
        self.open_with(Asker { answers: self.answers, supposed: None }, upload, root, workspace)
    }

    /// Like [`open`](Self::open), with the answers of `asker`.
    pub(crate) fn open_with(
        &self,
        asker: Asker<'_>,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened<F::Package>> {
        let attempts = upload.after_each_attempt();
        let is_accepted = |opened: &Opened<F::Package>| {
            self.late.zip(opened.attempt.time).is_none_or(|(late, time)| late.at(time).off < 1.0)
        };
        let mut opened = self.open_attempt(asker, upload, root, workspace)?;
        let mut which = "latest";
        for (number, earlier) in
            attempts.iter().enumerate().rev().skip(1).filter(|_| !is_accepted(&opened))
        {
            let other = self.open_attempt(
                asker,
                earlier,
                root,
                &workspace.part(&format!("attempt {number}")),
            )?;
            if is_accepted(&other) && other.found[0].package.is_ok() {
                which = "latest attempt that can still earn points";
                opened = Opened { has_skipped: true, ..other };
                break;
            }
        }
        if attempts.len() > 1 {
            opened.notes.insert(
                0,
                format!("{} attempts were uploaded, and the {which} is graded", attempts.len()),
            );
        }
        Ok(opened)
    }

    /// Opens the last attempt of `upload`.
    fn open_attempt(
        &self,
        asker: Asker<'_>,
        upload: &Upload,
        root: &Path,
        workspace: &Workspace,
    ) -> Result<Opened<F::Package>> {
        let mut assumptions = Assumptions::new();
        let mut basis = None;
        let contents = loop {
            let reader = Reader {
                finder: self.finder,
                assumptions: &assumptions,
                has_one_row: self.has_one_row,
            };
            let contents = reader.read(upload, root, workspace)?;
            let answered = |doubt: &Doubt| Some((doubt.id.clone(), answer(asker, doubt)?));
            let Some((id, answer)) = contents.doubts.iter().find_map(answered) else {
                break contents;
            };
            let first = &contents.found[0];
            basis = basis.or_else(|| first.package.is_ok().then(|| digest_of(first, self.finder)));
            assumptions.insert(id, answer);
        };
        let mut repositories: Vec<_> =
            (0..contents.found.len()).map(|at| contents.repository(upload, at)).collect();
        let UploadContents {
            folder,
            mut found,
            attempt,
            notes,
            mut doubts,
            which_package,
            has_row_each,
            ..
        } = contents;
        let given = which_package.as_ref().and_then(|doubt| doubt.position(&answer(asker, doubt)?));
        let chosen = given.filter(|at| *at < found.len()).or((!has_row_each).then_some(0));
        let mut ruled_out = Vec::new();
        if let Some(chosen) = chosen {
            repositories = vec![repositories.swap_remove(chosen)];
            let only = vec![found.remove(chosen)];
            ruled_out =
                std::mem::replace(&mut found, only).into_iter().map(|one| one.path).collect();
        }
        doubts.retain(|doubt| !doubt.is_silent);
        let untested = doubts.iter().filter(|doubt| doubt.topic == Topic::Untested);
        let untested = untested.map(|doubt| xxh3_64(doubt.text.as_bytes())).collect();
        let mut all: Vec<Alternative> =
            doubts.iter().flat_map(|doubt| alternatives(doubt, attempt)).collect();
        if let Some(doubt) = which_package.filter(|_| given.is_none()) {
            let standing = |at, own| match at {
                _ if has_row_each => Standing::OwnRow,
                0 => Standing::Provisional,
                _ => own,
            };
            let packages = alternatives(&doubt, attempt).into_iter().enumerate();
            all.extend(
                packages
                    .map(|(at, one)| Alternative { standing: standing(at, one.standing), ..one }),
            );
            doubts.push(doubt);
        }
        Ok(Opened {
            folder,
            found,
            notes,
            ruled_out,
            attempt,
            repositories,
            has_skipped: false,
            questions: doubts.iter().map(Doubt::question).collect(),
            alternatives: Alternatives { all, untested, basis, ..Alternatives::default() },
        })
    }
}

/// The answer that `asker` has for `doubt`.
fn answer(asker: Asker<'_>, doubt: &Doubt) -> Option<String> {
    let shown_as = (!doubt.is_silent).then_some(doubt.id.as_str());
    asker.supposed(&doubt.question()).or_else(|| asker.answers.answer_to(doubt, shown_as))
}

/// The work that the answers to `doubt` would let count, which came with `attempt`.
fn alternatives(doubt: &Doubt, attempt: Attempt) -> Vec<Alternative> {
    let choices = doubt.choices.iter().filter(|choice| choice.answer != crate::review::ACCEPT);
    let alternative = |choice: &class_ledger::doubt::Choice| {
        let standing = match choice.role {
            _ if choice.answer.is_empty() => Standing::Unknown,
            Role::IfBetter => Standing::Rival,
            Role::IfDifferent => Standing::Peer,
            _ => Standing::Provisional,
        };
        let plain = Alternative::new(&doubt.question(), &choice.answer, standing);
        Alternative { attempt, may_be_incomplete: choice.may_be_incomplete, ..plain }
    };
    choices.map(alternative).collect()
}
