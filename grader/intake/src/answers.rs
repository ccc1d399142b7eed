//! The instructor's answers: those that are stored, and those on the command line.

mod rulings;
mod shared;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Mutex, MutexGuard};

use protocol::{cut, harmless};
use reports::class::{Answer, Question, Topic};
use serde::{Deserialize, Serialize};

use crate::{Error, Result, names, stored};
pub use grader_ledger::doubt::{ACCEPT, id_of};

/// Stands for the id of each open question, before `=accept`.
const ALL: &str = "all";

/// The file with the answers, in the folder of the class's reports.
pub const FILE: &str = "answers.json";
/// The schema of that file.
pub const SCHEMA: &str = "lab-class-answers/1";

/// A question whose id follows from `facts`. They must not depend on the machine or the folder.
pub fn question(topic: Topic, facts: &[&str], text: &str) -> Question {
    let (id, text) = (id_of(facts), harmless::line(&cut(text)));
    Question { id, topic, text, answers: Vec::new(), files: Vec::new(), is_tentative: false }
}

/// The answer `choice`, which has the effect `meaning`.
pub fn answer(choice: &str, meaning: &str) -> Answer {
    Answer { choice: names::plain(choice), meaning: harmless::line(meaning), ..Answer::default() }
}

/// A question that can only be accepted, or else be removed by mending its cause.
pub fn doubt(topic: Topic, facts: &[&str], text: &str, if_accepted: &str) -> Question {
    Question { answers: vec![answer(ACCEPT, if_accepted)], ..question(topic, facts, text) }
}

/// The ids of the parts of questions, by the ids of the questions.
type Parts = BTreeMap<String, BTreeSet<String>>;

/// The state of a question about many rows.
#[derive(Debug)]
#[non_exhaustive]
pub struct Shared {
    /// The answer to each part, if it has one.
    pub choices: Vec<Option<String>>,
    /// The id of the one question that stands for all open parts.
    pub id: String,
}

impl Shared {
    /// The `rows`, one for each part, whose parts are open.
    pub fn open<T>(&self, rows: impl IntoIterator<Item = T>) -> Vec<T> {
        let parts = rows.into_iter().zip(&self.choices);
        parts.filter(|(_, choice)| choice.is_none()).map(|(row, _)| row).collect()
    }
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Stored {
    /// By the id of the question.
    answers: BTreeMap<String, Record>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    open: Parts,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Record {
    /// The question's text, for a person who reads the file.
    question: String,
    /// The id under which it was shown, together with the questions of other rows.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    asked_as: Option<String>,
    choice: String,
    /// A hash of each student who was on the list when this choice ruled them all out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rests_on: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    decision: Option<grader_ledger::doubt::BranchRuling>,
}

/// The answers that were given in this call and in earlier ones.
#[derive(Debug, Default)]
pub struct Answers {
    stored: BTreeMap<String, Record>,
    /// The questions about many rows that the last call left open.
    open: Parts,
    /// Whether `stored` has answers from other folders, which the class's own file lacks.
    is_merged: bool,
    /// The choices of this call, by the id of their question.
    typed: BTreeMap<String, String>,
    asked: Mutex<Asked>,
}

/// What the questions of one call have made of the answers.
#[derive(Debug, Default)]
struct Asked {
    /// The ids that earlier versions gave a question, by today's id.
    former: BTreeMap<String, BTreeSet<String>>,
    /// Each typed id whose question was asked, with that question if the choice does not fit it.
    typed: BTreeMap<String, Option<Question>>,
    /// The records to be stored, by today's id.
    records: BTreeMap<String, Record>,
    open: Parts,
    /// The only ids that `all` stands for at present, if it does not stand for any.
    shown: Option<BTreeSet<String>>,
}

impl Answers {
    /// Reads the answers in the folder `out` and in those of `merged` shards. Each of `typed` is
    /// `QUESTION=CHOICE`, and overrules them.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>], typed: &[String]) -> Result<Self> {
        let mut this = Self::default();
        for folder in merged {
            this.stored.extend(read(folder.as_ref())?.answers);
        }
        this.is_merged = !this.stored.is_empty();
        let own = read(out)?;
        this.stored.extend(own.answers);
        this.open = own.open;
        for word in typed {
            let pair = word.split_once('=').filter(|(id, choice)| *id != ALL || *choice == ACCEPT);
            let (id, choice) = pair.ok_or_else(|| {
                Error::input(format!(
                    "--answer: expected QUESTION=CHOICE or {ALL}={ACCEPT}, not {word:?}; paste a \
                     line from the list of questions"
                ))
            })?;
            this.typed.insert(id.to_lowercase(), names::plain(choice));
        }
        Ok(this)
    }

    /// Adds `facts` to those on which `question` rests. An answer that version 1.0 stored without
    /// them rests on them from now on.
    #[doc(hidden)]
    pub fn resting_on(&self, question: Question, facts: &[&str]) -> Question {
        let former = question.id.clone();
        let question = Question { id: id_of(&[&[&*former], facts].concat()), ..question };
        self.add_former_id(&question, &former);
        question
    }

    /// Lets an answer to the `former` id of `question`, which an earlier version gave it, count.
    pub fn add_former_id(&self, question: &Question, former: &str) {
        if former != question.id {
            self.asked().former.entry(question.id.clone()).or_default().insert(former.to_owned());
        }
    }

    /// The answer to `question`, which is one of its own choices.
    pub fn choice(&self, question: &Question) -> Option<String> {
        let fits = |choice: &str| question.answers.iter().any(|answer| answer.choice == choice);
        self.choice_if(question, fits, &[])
    }

    /// The answer to `question`, if there is one that `fits`. The choice [`ACCEPT`] rules out the
    /// students `ruled_out`, who are sorted, and holds until there is a new one among them.
    pub(crate) fn choice_if(
        &self,
        question: &Question,
        fits: impl Fn(&str) -> bool,
        ruled_out: &[&str],
    ) -> Option<String> {
        let mut asked = self.asked();
        let former = asked.former.get(&question.id).cloned().unwrap_or_default();
        let ids = || [&question.id].into_iter().chain(&former);
        let rests_on = |choice: &str| {
            let hashes = || ruled_out.iter().map(|student| id_of(&[student])).collect::<Vec<_>>();
            (choice == ACCEPT && !ruled_out.is_empty()).then(|| hashes().join(" "))
        };
        let holds = |record: &&Record| {
            let is_current = |hashes: &String| {
                let known: BTreeSet<&str> = hashes.split(' ').collect();
                let is_known = |student: &&str| known.contains(&*id_of(&[student]));
                // Earlier versions kept one hash of them all.
                let has_all = ruled_out.iter().all(is_known) || *hashes == id_of(ruled_out);
                has_all && !ruled_out.is_empty()
            };
            record.rests_on.as_ref().is_none_or(is_current) && fits(&record.choice)
        };
        let stored = ids().find_map(|id| self.stored.get(id)).filter(holds);
        let own = ids().find_map(|id| self.typed.get_key_value(id));
        let is_shown = asked.shown.as_ref().is_none_or(|all| ids().any(|id| all.contains(id)));
        let all = self.typed.get_key_value(ALL).filter(|_| stored.is_none() && is_shown);
        let choice = match own.or(all) {
            Some((id, typed)) => {
                asked.typed.insert(id.clone(), (!fits(typed)).then(|| question.clone()));
                fits(typed).then(|| typed.clone())?
            }
            None => stored?.choice.clone(),
        };
        let (rests_on, text) = (rests_on(&choice), question.text.clone());
        let asked_as = stored.and_then(|record| record.asked_as.clone());
        let record =
            Record { question: text, asked_as, choice: choice.clone(), rests_on, decision: None };
        asked.records.insert(question.id.clone(), record);
        Some(choice)
    }

    /// The choice that an earlier call stored for `question`, whether it still fits or not.
    pub(crate) fn given(&self, question: &Question) -> Option<&str> {
        self.stored.get(&question.id).map(|record| record.choice.as_str())
    }

    /// Lets a line that answers `question` pass without effect, since no answer matters now.
    #[doc(hidden)]
    pub fn waive(&self, question: &Question) {
        let mut asked = self.asked();
        let former = asked.former.remove(&question.id).unwrap_or_default();
        for id in former.iter().chain([&question.id]).filter(|id| self.typed.contains_key(*id)) {
            asked.typed.insert(id.clone(), None);
        }
    }

    /// Calls `ask` if this call gives any answer. Of the questions that it raises, `all=accept`
    /// answers only those that the instructor was `shown`.
    pub fn ask_again<'a>(&self, shown: impl Iterator<Item = &'a Question>, ask: impl FnOnce()) {
        if !self.typed.is_empty() {
            self.asked().shown = Some(shown.map(|question| question.id.clone()).collect());
            ask();
            self.asked().shown = None;
        }
    }

    /// Whether no answer is stored.
    pub fn is_empty(&self) -> bool {
        self.stored.is_empty()
    }

    /// Answers `question` with [`ACCEPT`] on the instructor's behalf.
    pub fn accept(&self, question: &Question) {
        let (text, choice) = (question.text.clone(), ACCEPT.to_owned());
        let record = Record { question: text, choice, ..Record::default() };
        self.asked().records.insert(question.id.clone(), record);
    }

    fn asked(&self) -> MutexGuard<'_, Asked> {
        self.asked.lock().expect("nothing panics under the lock")
    }

    /// The answer to `question`. Without one, the question is added to those that are `open`.
    #[doc(hidden)]
    pub fn settle(&self, question: Question, open: &mut Vec<Question>) -> Option<String> {
        let choice = self.choice(&question);
        if choice.is_none() && !open.contains(&question) {
            open.push(question);
        }
        choice
    }

    /// Drops this call's answers to those of the `shown` questions that are no longer asked, and
    /// returns them. One answer can remove the question of another, so a lone answer stays.
    pub fn drop_lapsed<'a>(&mut self, shown: impl Iterator<Item = &'a Question>) -> Vec<String> {
        let used: BTreeSet<String> = self.asked().typed.keys().cloned().collect();
        let lapsed = shown.filter(|question| !used.is_empty() && !used.contains(&question.id));
        let dropped = lapsed.filter_map(|question| self.typed.remove_entry(&question.id));
        dropped.map(|(id, choice)| format!("{id}={choice}")).collect()
    }

    /// Stores the answers of this call in the folder `out`. Call it when every question that the
    /// instructor may have seen was asked: `all=accept` does not answer later ones.
    pub fn keep(&mut self, out: &Path) -> Result<()> {
        let asked = std::mem::take(&mut *self.asked());
        for (id, choice) in std::mem::take(&mut self.typed).iter().filter(|(id, _)| *id != ALL) {
            let is_repeated = |(own, record): (&String, &Record)| {
                (own == id || record.asked_as.as_ref() == Some(id)) && record.choice == *choice
            };
            let why = match asked.typed.get(id) {
                Some(None) => continue,
                // A script may keep a line whose question has gone.
                None if self.stored.iter().any(is_repeated) => continue,
                Some(Some(question)) => {
                    let choices = question.answers.iter().map(|it| format!("`{}`", it.choice));
                    let choices = choices.collect::<Vec<_>>().join(" or ");
                    format!("`{choice}` is no answer to the question {id}; choose {choices}")
                }
                None => format!(
                    "the class has no question `{}`; run the command without --answer to list them",
                    harmless::line(id)
                ),
            };
            return Err(Error::input(format!("--answer: {why}")));
        }
        let before = self.stored.clone();
        for former in asked.former.values().flatten() {
            self.stored.remove(former);
        }
        self.stored.extend(asked.records);
        if self.stored == before && self.open == asked.open && !self.is_merged {
            return Ok(());
        }
        self.open = asked.open;
        stored::write(
            &out.join(FILE),
            SCHEMA,
            &Stored { answers: self.stored.clone(), open: self.open.clone() },
        )
    }
}

fn read(folder: &Path) -> Result<Stored> {
    let read = stored::read::<Stored>(&folder.join(FILE), SCHEMA);
    let remedy = "repair it, or remove it to be asked again";
    read.map_err(|why| Error::input(format!("cannot read the answers in {why}; {remedy}")))
}
