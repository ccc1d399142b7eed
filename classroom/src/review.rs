//! Doubt becomes a question: code that would have to guess asks [`Answers`] instead. It
//! gets the instructor's choice, or goes on with its best guess, and the row waits for an answer.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Mutex;

use protocol::{cut, harmless};
use reports::Writer;
use reports::class::{Answer, Question, Topic};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::files::{self, LIST_CAP, Links};
use crate::{Error, Result, names};

/// The answer that every question takes: the row counts as it is.
pub const ACCEPT: &str = "accept";
/// Stands for the id of each open question, before `=accept`.
const ALL: &str = "all";

/// The file with the answers, in the folder of the class's reports.
const FILE: &str = "answers.json";
const SCHEMA: &str = "lab-class-answers/1";

/// A question whose id follows from `facts`. They must not depend on the machine or the folder.
pub fn question(topic: Topic, facts: &[&str], text: &str) -> Question {
    let hash = xxh3_64(facts.join("\0").as_bytes());
    let text = harmless::line(&cut(text));
    Question { id: format!("{:08x}", hash >> 32), topic, text, answers: Vec::new() }
}

/// The answer `choice`, which has the effect `meaning`.
pub fn answer(choice: &str, meaning: &str) -> Answer {
    Answer { choice: names::plain(choice), meaning: harmless::line(meaning), line: String::new() }
}

/// A question that can only be accepted, or else be removed by mending its cause.
pub fn doubt(topic: Topic, facts: &[&str], text: &str, if_accepted: &str) -> Question {
    Question { answers: vec![answer(ACCEPT, if_accepted)], ..question(topic, facts, text) }
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct Stored {
    schema: String,
    /// By the id of the question.
    answers: BTreeMap<String, Record>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Record {
    /// The question's text, for a person who reads the file.
    question: String,
    choice: String,
}

/// The answers that were given in this call and in earlier ones.
#[derive(Debug, Default)]
pub struct Answers {
    stored: BTreeMap<String, Record>,
    /// Whether `stored` has answers from other folders, which the class's own file lacks.
    is_merged: bool,
    /// The choices of this call, by the id of their question.
    typed: BTreeMap<String, String>,
    /// The questions that were asked and have a typed answer, each with that answer if it fits.
    asked: Mutex<BTreeMap<String, (Question, Option<String>)>>,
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

    /// The answer to `question`, which is one of its own choices.
    pub fn choice(&self, question: &Question) -> Option<String> {
        self.choice_if(question, |choice| question.answers.iter().any(|it| it.choice == choice))
    }

    /// The answer to `question`, if there is one that `fits`.
    pub(crate) fn choice_if(
        &self,
        question: &Question,
        fits: impl Fn(&str) -> bool,
    ) -> Option<String> {
        let stored = self.stored.get(&question.id).map(|it| &it.choice).filter(|it| fits(it));
        let own = self.typed.get(&question.id);
        let Some(typed) = own.or(self.typed.get(ALL).filter(|_| stored.is_none())) else {
            return stored.cloned();
        };
        let choice = fits(typed).then(|| typed.clone());
        let mut asked = self.asked.lock().expect("nothing panics under the lock");
        asked.insert(question.id.clone(), (question.clone(), choice.clone()));
        choice
    }

    /// The answer to `question`. Without one, the question is added to those that are `open`.
    pub(crate) fn settle(&self, question: Question, open: &mut Vec<Question>) -> Option<String> {
        let choice = self.choice(&question);
        if choice.is_none() && !open.contains(&question) {
            open.push(question);
        }
        choice
    }

    /// Stores the answers of this call in the folder `out`. Call it when every question that the
    /// instructor may have seen was asked: `all=accept` does not answer later ones.
    pub fn keep(&mut self, out: &Path) -> Result<()> {
        let asked = std::mem::take(self.asked.get_mut().expect("nothing panics under the lock"));
        for (id, choice) in std::mem::take(&mut self.typed).iter().filter(|(id, _)| *id != ALL) {
            let why = match asked.get(id) {
                Some((_, Some(_))) => continue,
                Some((question, None)) => {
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
        if asked.is_empty() && !self.is_merged {
            return Ok(());
        }
        for (id, (question, choice)) in asked {
            self.stored
                .extend(choice.map(|choice| (id, Record { question: question.text, choice })));
        }
        let stored = Stored { schema: SCHEMA.to_owned(), answers: self.stored.clone() };
        let text = serde_json::to_string_pretty(&stored).expect("answers are always JSON") + "\n";
        // A folder that cannot be made shows in the write.
        let _ = std::fs::create_dir_all(out);
        let written = Writer::open(&out.join(FILE)).and_then(|file| file.write(text.as_bytes()));
        written.map_err(|error| Error::Write(error.to_string()))
    }
}

fn read(folder: &Path) -> Result<BTreeMap<String, Record>> {
    let file = folder.join(FILE);
    if file.symlink_metadata().is_err() {
        return Ok(BTreeMap::new());
    }
    let bytes = files::bytes(&file, LIST_CAP, Links::Followed).map_err(|why| format!("it {why}"));
    let stored = bytes.and_then(|bytes| {
        serde_json::from_str::<Stored>(&files::decoded(&bytes).0).map_err(|why| why.to_string())
    });
    let why = match stored {
        Ok(stored) if stored.schema == SCHEMA => return Ok(stored.answers),
        Ok(_) => format!("its schema is not {SCHEMA}"),
        Err(why) => harmless::line(&why),
    };
    let remedy = "repair it, or remove it to be asked again";
    Err(Error::input(format!("cannot read the answers in {}: {why}; {remedy}", file.display())))
}
