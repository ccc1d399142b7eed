//! Doubt becomes a question: code that would have to guess asks [`Answers`] instead. It
//! gets the instructor's choice, or goes on with its best guess, and the row waits for an answer.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Mutex, MutexGuard};

use protocol::{cut, harmless};
use reports::class::{Answer, Question, Topic};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::{Error, Result, names, stored};

/// The answer that every question takes: the row counts as it is.
pub const ACCEPT: &str = "accept";
/// Stands for the id of each open question, before `=accept`.
const ALL: &str = "all";

/// The file with the answers, in the folder of the class's reports.
const FILE: &str = "answers.json";
const SCHEMA: &str = "lab-class-answers/1";

/// A question whose id follows from `facts`. They must not depend on the machine or the folder.
pub fn question(topic: Topic, facts: &[&str], text: &str) -> Question {
    let (id, text) = (id_of(facts), harmless::line(&cut(text)));
    Question { id, topic, text, answers: Vec::new(), files: Vec::new(), is_tentative: false }
}

fn id_of(facts: &[&str]) -> String {
    format!("{:08x}", xxh3_64(facts.join("\0").as_bytes()) >> 32)
}

/// The answer `choice`, which has the effect `meaning`.
pub fn answer(choice: &str, meaning: &str) -> Answer {
    Answer { choice: names::plain(choice), meaning: harmless::line(meaning), ..Answer::default() }
}

/// A question that can only be accepted, or else be removed by mending its cause.
pub fn doubt(topic: Topic, facts: &[&str], text: &str, if_accepted: &str) -> Question {
    Question { answers: vec![answer(ACCEPT, if_accepted)], ..question(topic, facts, text) }
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Stored {
    /// By the id of the question.
    answers: BTreeMap<String, Record>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Record {
    /// The question's text, for a person who reads the file.
    question: String,
    choice: String,
    /// A hash of the facts on which this choice rests, besides those of its question.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rests_on: Option<String>,
}

/// The answers that were given in this call and in earlier ones.
#[derive(Debug, Default)]
pub struct Answers {
    stored: BTreeMap<String, Record>,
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
}

impl Answers {
    /// Reads the answers in the folder `out` and in those of `merged` shards. Each of `typed` is
    /// `QUESTION=CHOICE`, and overrules them.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>], typed: &[String]) -> Result<Self> {
        let mut this = Self::default();
        for folder in merged {
            this.stored.extend(read(folder.as_ref())?);
        }
        this.is_merged = !this.stored.is_empty();
        this.stored.extend(read(out)?);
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
    pub(crate) fn resting_on(&self, question: Question, facts: &[&str]) -> Question {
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

    /// The answer to `question`, if there is one that `fits`. The choice [`ACCEPT`] also rests on
    /// `accepted_facts`.
    pub(crate) fn choice_if(
        &self,
        question: &Question,
        fits: impl Fn(&str) -> bool,
        accepted_facts: &[&str],
    ) -> Option<String> {
        let mut asked = self.asked();
        let former = asked.former.get(&question.id).cloned().unwrap_or_default();
        let ids = || [&question.id].into_iter().chain(&former);
        let rests_on = |choice: &str| {
            (choice == ACCEPT && !accepted_facts.is_empty()).then(|| id_of(accepted_facts))
        };
        let holds = |record: &&Record| {
            let is_current =
                record.rests_on.is_none() || record.rests_on == rests_on(&record.choice);
            is_current && fits(&record.choice)
        };
        let stored = ids().find_map(|id| self.stored.get(id)).filter(holds);
        let own = ids().find_map(|id| self.typed.get_key_value(id));
        let choice = match own.or(self.typed.get_key_value(ALL).filter(|_| stored.is_none())) {
            Some((id, typed)) => {
                asked.typed.insert(id.clone(), (!fits(typed)).then(|| question.clone()));
                fits(typed).then(|| typed.clone())?
            }
            None => stored?.choice.clone(),
        };
        let (rests_on, text) = (rests_on(&choice), question.text.clone());
        let record = Record { question: text, choice: choice.clone(), rests_on };
        asked.records.insert(question.id.clone(), record);
        Some(choice)
    }

    /// Whether no answer is stored.
    pub fn is_empty(&self) -> bool {
        self.stored.is_empty()
    }

    /// Answers `question` with [`ACCEPT`] on the instructor's behalf.
    pub fn accept(&self, question: &Question) {
        let (text, choice) = (question.text.clone(), ACCEPT.to_owned());
        let record = Record { question: text, choice, rests_on: None };
        self.asked().records.insert(question.id.clone(), record);
    }

    fn asked(&self) -> MutexGuard<'_, Asked> {
        self.asked.lock().expect("nothing panics under the lock")
    }

    /// The answer to `question`. Without one, the question is added to those that are `open`.
    pub(crate) fn settle(&self, question: Question, open: &mut Vec<Question>) -> Option<String> {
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
            let why = match asked.typed.get(id) {
                Some(None) => continue,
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
        if self.stored == before && !self.is_merged {
            return Ok(());
        }
        stored::write(&out.join(FILE), SCHEMA, &Stored { answers: self.stored.clone() })
    }
}

fn read(folder: &Path) -> Result<BTreeMap<String, Record>> {
    let read = stored::read::<Stored>(&folder.join(FILE), SCHEMA);
    let remedy = "repair it, or remove it to be asked again";
    read.map(|stored| stored.answers)
        .map_err(|why| Error::input(format!("cannot read the answers in {why}; {remedy}")))
}
