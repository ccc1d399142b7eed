//! The work that would count if a question had another answer: a branch, a package, an attempt, or
//! another version of a file.
//!
//! A class grades these alternatives, and asks only if the answer matters. To get one, the upload
//! is read again as if that answer had been given, so its grade is the one that the answer gives.

use std::collections::BTreeSet;
use std::path::PathBuf;

use jiff::Timestamp;
use reports::class::{HandedIn, Question, Topic};

use crate::adjustment::Rules;
use crate::entry::{Entry, Graded};
use crate::intake::finder::Finder;
use crate::lateness::Late;
use crate::review::Answers;
use crate::roster::Intake;
use crate::{Result, commits, parallel};
use class_import_export::upload::{Attempt, Upload};

/// The work that one answer lets count.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Alternative {
    /// The id of the question.
    pub question: String,
    /// The answer; empty for work that no answer lets count.
    pub choice: String,
    /// When the answer matters.
    pub standing: Standing,
    /// Whether files were put in place of others and may lack some that they came with. Then it
    /// proves nothing if the work does not build.
    pub may_be_incomplete: bool,
    /// When the work was handed in; of several commits, the earliest.
    pub(crate) attempt: Attempt,
}

/// How an [`Alternative`] stands to the work that counts without an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Standing {
    /// It is that work.
    Provisional,
    /// Something speaks for that work, such as being the latest. This matters if it gives more.
    Rival,
    /// Nothing speaks for either. This matters if it gives other points.
    Peer,
    /// It has a row of its own, which matters if the other rows have other points.
    OwnRow,
    /// It cannot be run, so it matters if it could give more.
    Unknown,
    /// An earlier answer was given against it.
    Overruled,
}

/// The alternatives to one entry.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Alternatives {
    pub(crate) all: Vec<Alternative>,
    /// The hashes of the files that could be work and are not tested, answered for or not.
    pub(crate) untested: BTreeSet<u64>,
    pub(crate) origin: Option<Box<Origin>>,
    /// A hash of the work that counts without answers, if an answer may have let other work count.
    pub(crate) basis: Option<String>,
    /// The content of a repository's files as they lie, where commits count instead.
    pub(crate) working_tree: Option<String>,
}

/// All that is needed to read an upload again.
#[derive(Clone, Debug)]
pub(crate) struct Origin {
    pub(crate) upload: Upload,
    /// The folder that its links may not leave, if a list named it by its path.
    pub(crate) root: Option<PathBuf>,
    /// The rules by which one of its attempts is too late.
    pub(crate) late: Option<Late>,
    /// Whether an attempt was passed over by these rules.
    pub(crate) has_skipped: bool,
    /// The notes that reading it gave.
    pub(crate) notes: Vec<String>,
}

impl PartialEq for Origin {
    fn eq(&self, other: &Self) -> bool {
        self.upload.name == other.upload.name
    }
}

impl Eq for Origin {}

/// The instructor's answers, and one that is only supposed.
#[derive(Clone, Copy)]
pub(crate) struct Asker<'a> {
    pub(crate) answers: &'a Answers,
    pub(crate) supposed: Option<&'a Alternative>,
}

impl Alternative {
    pub(crate) fn new(question: &Question, choice: &str, standing: Standing) -> Self {
        let (question, choice) = (question.id.clone(), choice.to_owned());
        Self { question, choice, standing, may_be_incomplete: false, attempt: Attempt::default() }
    }

    pub(crate) fn at(self, time: Timestamp) -> Self {
        Self { attempt: Attempt { time: Some(time), ..Attempt::default() }, ..self }
    }

    /// The facts by which it is late.
    pub fn handed_in(&self) -> HandedIn {
        HandedIn { time: self.attempt.time, is_late: self.attempt.is_late, ..HandedIn::default() }
    }
}

impl Alternatives {
    /// The alternatives of all open questions.
    pub fn all(&self) -> &[Alternative] {
        &self.all
    }

    /// Takes note that a repair counts in place of the upload, which `is_current` or not. To read
    /// the upload again says nothing about the repair.
    pub fn set_repaired(&mut self, is_current: bool) {
        self.all.retain(|it| is_current && it.standing != Standing::OwnRow);
        self.all.iter_mut().for_each(|it| it.standing = Standing::Unknown);
        self.basis.take_if(|_| !is_current);
    }
}

impl Asker<'_> {
    /// The supposed answer, if it is one to `question`.
    pub(crate) fn supposed(&self, question: &Question) -> Option<String> {
        self.supposed.filter(|it| it.question == question.id).map(|it| it.choice.clone())
    }

    /// See [`Answers::settle`].
    pub(crate) fn settle(&self, question: Question, open: &mut Vec<Question>) -> Option<String> {
        self.supposed(&question).or_else(|| self.answers.settle(question, open))
    }

    /// The name of a folder for `name` that the work under other answers does not share.
    pub(crate) fn folder(&self, name: &str) -> String {
        match self.supposed {
            Some(it) => format!("{name} if {} {}", it.question, it.choice),
            None => name.to_owned(),
        }
    }
}

/// `entry` as it would be with the answer of `alternative`.
pub fn suppose<F: Finder>(
    entry: &Entry<F::Package>,
    alternative: &Alternative,
    intake: &Intake<F>,
    rules: &Rules,
    graded: &dyn Graded,
) -> Result<Entry<F::Package>> {
    let asker = Asker { answers: &intake.answers, supposed: Some(alternative) };
    let origin = entry.alternatives.origin.as_ref().expect("an entry with alternatives has one");
    let read = intake.read_again(entry, origin, asker)?;
    Ok(commits::of_entry(&read, intake, rules, graded, "", asker)?.unwrap_or(read))
}

/// Whether `other` has an open question about files that are in none of `known`.
pub fn has_new_doubts<'a, S: 'a>(
    other: &Entry<S>,
    known: impl Iterator<Item = &'a Entry<S>> + Clone,
) -> bool {
    let is_known = |hash| known.clone().any(|it| it.alternatives.untested.contains(hash));
    let has_new_files = !other.alternatives.untested.iter().all(is_known);
    // With other files in one package, a question has another id, and still the same choices.
    let choices = |it: &Question| it.answers.iter().map(|it| it.choice.clone()).collect::<Vec<_>>();
    let is_asked = |new: &Question| {
        let mut asked = known.clone().flat_map(|it| &it.questions);
        asked.any(|it| it.id == new.id || (it.answers.len() > 1 && choices(it) == choices(new)))
    };
    other.questions.iter().any(|question| match question.topic {
        Topic::Untested => has_new_files,
        Topic::Upload => !is_asked(question),
        _ => false,
    })
}

/// Reads an upload again if an attempt was too late by the class's due time, while `rules` have
/// another due time for its student, or say when the student handed in.
pub fn apply_own_times<F: Finder>(
    entries: &mut [Entry<F::Package>],
    intake: &Intake<F>,
    rules: &Rules,
) -> Result<()> {
    let has_skipped = |entry: &&mut Entry<F::Package>| {
        entry.alternatives.origin.as_ref().is_some_and(|origin| origin.has_skipped)
    };
    let mut entries: Vec<_> = entries.iter_mut().filter(has_skipped).collect();
    let read = parallel::map(&entries, |entry| {
        let late = rules.late_for(&entry.id).filter(|_| rules.submitted(&entry.id).is_none());
        let origin = entry.alternatives.origin.as_deref().filter(|origin| origin.late != late);
        let asker = Asker { answers: &intake.answers, supposed: None };
        origin.map(|it| intake.read_again(entry, &Origin { late, ..it.clone() }, asker))
    });
    for (entry, read) in entries.iter_mut().zip(read) {
        if let Some(read) = read.transpose()? {
            **entry = read;
        }
    }
    Ok(())
}
