//! Manages the instructor's answers to the review questions that the grader asks about a class. An
//! answer is either stored from an earlier invocation or passed on the command line.

mod doubts;
mod shared;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::{Mutex, MutexGuard};

use protocol::{cut, harmless};
use reports::class::{Answer, Question, Topic};
use serde::{Deserialize, Serialize};

use crate::{Error, Result, names, stored};
pub use class_ledger::doubt::{ACCEPT, id_of};

/// The special question ID in `--answer all=accept`. It stands for all unanswered questions that
/// can be answered with `accept`.
const ALL: &str = "all";

/// Name of the file that stores the answers. The file is in the output folder of the class.
pub const FILE: &str = "answers.json";
/// Schema identifier of the file that stores the answers.
pub const SCHEMA: &str = "lab-class-answers/1";

/// Creates a question for the instructor. Its ID is a hash of the strings in `facts`, which
/// describe what the question is about. These strings must not depend on the machine or on the
/// location of the class folder, because stored answers are looked up by the ID.
pub(crate) fn question(topic: Topic, facts: &[&str], text: &str) -> Question {
    let (id, text) = (id_of(facts), harmless::line(&cut(text)));
    Question { id, topic, text, answers: Vec::new(), files: Vec::new(), is_tentative: false }
}

/// Creates a possible answer to a question. The instructor types `choice` to select the answer, and
/// `meaning` describes its effect.
pub(crate) fn answer(choice: &str, meaning: &str) -> Answer {
    Answer { choice: names::plain(choice), meaning: harmless::line(meaning), ..Answer::default() }
}

/// Creates an answer that is stored as `choice`, and is shown under the more descriptive `name`.
pub fn named_answer(choice: &str, name: &str, meaning: &str) -> Answer {
    Answer { name: Some(name.to_owned()), ..answer(choice, meaning) }
}

/// Creates a question whose only possible answer is `accept`, which is shown as `name`. An
/// instructor who disagrees must instead fix the problem that the question reports.
pub fn confirmation(
    topic: Topic,
    facts: &[&str],
    text: &str,
    name: &str,
    if_accepted: &str,
) -> Question {
    let answers = vec![named_answer(ACCEPT, name, if_accepted)];
    Question { answers, ..question(topic, facts, text) }
}

/// Returns the choice that is stored if the instructor answers `question` with `typed`.
pub fn choice_named<'a>(question: &'a Question, typed: &'a str) -> &'a str {
    let named = question.answers.iter().find(|answer| answer.shown_choice() == typed);
    named.map_or(typed, |answer| &answer.choice)
}

/// Maps the ID of a combined question to the IDs of its parts. A combined question is shown instead
/// of many similar questions (the parts), each of which is about one student.
type PartIdsByQuestion = BTreeMap<String, BTreeSet<String>>;

/// The state of a combined question. If the same question applies to many students, the instructor
/// sees one combined question instead of one question for each student.
#[derive(Debug)]
pub(crate) struct CombinedQuestion {
    /// The chosen answer to each per-student question, or `None` if that question is still open.
    pub(crate) choices: Vec<Option<String>>,
    /// The ID of the combined question. An answer to this ID applies to every student whose own
    /// question is still unanswered.
    pub(crate) id: String,
}

impl CombinedQuestion {
    /// Returns the items of `rows` for the students whose question is still unanswered. `rows` must
    /// have one item for each entry of `choices`, in the same order.
    pub(crate) fn open<T>(&self, rows: impl IntoIterator<Item = T>) -> Vec<T> {
        let parts = rows.into_iter().zip(&self.choices);
        parts.filter(|(_, choice)| choice.is_none()).map(|(row, _)| row).collect()
    }
}

/// The content of the file `answers.json`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct AnswersFile {
    /// The stored answers, keyed by question ID.
    answers: BTreeMap<String, AnswerRecord>,
    /// The unanswered questions that combine similar questions about several students. Maps the ID
    /// of each combined question to the IDs of the individual questions.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    open: PartIdsByQuestion,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct AnswerRecord {
    /// The text of the question, stored for people who read the file.
    question: String,
    /// Similar questions about several students are shown as one combined question. If this
    /// question was shown in that way, this field is the ID of the combined question.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    asked_as: Option<String>,
    choice: String,
    /// The name under which `choice` was offered.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    /// Set only if the instructor answered that an upload belongs to nobody on the student list.
    /// Contains one hash for each student who was on the list at that time, separated by spaces.
    /// The answer expires if a student is added to the list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    rests_on: Option<String>,
    /// The chosen branch, if the question is about the branches of a repository.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    decision: Option<class_ledger::branch_answer::BranchAnswer>,
}

impl AnswerRecord {
    fn new(question: &Question, choice: &str) -> Self {
        let offered = question.answers.iter().find(|answer| answer.choice == choice);
        let name = offered.and_then(|answer| answer.name.clone());
        Self { question: question.text.clone(), choice: choice.to_owned(), name, ..Self::default() }
    }
}

/// The instructor's answers from this invocation of the command and from earlier invocations.
#[derive(Debug, Default)]
pub struct Answers {
    /// The answers and the open combined questions that the previous invocation left.
    stored: AnswersFile,
    /// Whether `stored` includes answers from shards, which are parts of the class that were
    /// graded separately. If so, the answers file of the whole class must be rewritten.
    is_merged: bool,
    /// The choices passed with `--answer` in this invocation, keyed by question ID.
    typed_choices: BTreeMap<String, String>,
    question_log: Mutex<QuestionLog>,
}

/// Records the questions that were asked during one invocation of the command, and the answers that
/// were found for them.
#[derive(Debug, Default)]
struct QuestionLog {
    /// Maps the current ID of a question to other IDs under which it can be answered, such as the
    /// ID that an earlier version of the grader gave it.
    former_ids: BTreeMap<String, BTreeSet<String>>,
    /// The IDs from `--answer ID=CHOICE` arguments that matched a question of this invocation. The
    /// value is `None` if `CHOICE` was valid. Otherwise the value is the question, so that the
    /// error message can list the valid choices.
    used_ids: BTreeMap<String, Option<Question>>,
    /// The answers that will be stored, keyed by the current question ID.
    records: BTreeMap<String, AnswerRecord>,
    open_combined_questions: PartIdsByQuestion,
    /// The questions that `--answer all=accept` has answered.
    accepted_by_all: Vec<Question>,
    /// Restricts `--answer all=accept` to the questions with these IDs. If `None`, that argument
    /// applies to all unanswered questions.
    shown_ids: Option<BTreeSet<String>>,
}

impl Answers {
    /// Reads the stored answers from the output folder `out` and from the folders in `merged`.
    /// Those folders contain the results for parts of the class that were graded separately.
    ///
    /// `typed` contains the values of the `--answer` arguments, in the form `QUESTION=CHOICE`. They
    /// override the stored answers.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>], typed: &[String]) -> Result<Self> {
        let mut answers = Self::default();
        for folder in merged {
            answers.stored.answers.extend(read_answers_file(folder.as_ref())?.answers);
        }
        answers.is_merged = !answers.stored.answers.is_empty();
        let class_file = read_answers_file(out)?;
        answers.stored.answers.extend(class_file.answers);
        answers.stored.open = class_file.open;
        for arg in typed {
            let pair = arg.split_once('=').filter(|(id, choice)| *id != ALL || *choice == ACCEPT);
            let (id, choice) = pair.ok_or_else(|| {
                Error::input(format!(
                    "--answer: expected QUESTION=CHOICE or {ALL}={ACCEPT}, but got {arg:?}. Copy \
                     one of the commands that are printed below each question"
                ))
            })?;
            let choice = names::plain(choice);
            let earlier = answers.typed_choices.insert(id.to_lowercase(), choice.clone());
            if let Some(earlier) = earlier.filter(|earlier| *earlier != choice) {
                return Err(Error::input(format!(
                    "--answer: question {} has two different answers, `{earlier}` and `{choice}`. \
                     Pass only one of them",
                    harmless::line(id)
                )));
            }
        }
        Ok(answers)
    }

    /// Returns `question` with a new ID, which is a hash of the original ID and the strings in
    /// `facts`. Version 1.0 of the grader stored its answer under the original ID. Such an answer
    /// still applies, and is stored again under the new ID.
    pub(crate) fn extend_id(&self, question: Question, facts: &[&str]) -> Question {
        let former_id = question.id.clone();
        let question = Question { id: id_of(&[&[&*former_id], facts].concat()), ..question };
        self.add_former_id(&question, &former_id);
        question
    }

    /// Registers `former` as an alias for the ID of `question`, so that an answer to `former` also
    /// answers `question`. For example, `former` may be the ID that an earlier version of the
    /// grader gave to the question.
    pub(crate) fn add_former_id(&self, question: &Question, former: &str) {
        if former != question.id {
            let mut log = self.lock_log();
            log.former_ids.entry(question.id.clone()).or_default().insert(former.to_owned());
        }
    }

    /// Returns the instructor's answer to `question`, or `None` if no answer matches a choice that
    /// the question offers.
    pub(crate) fn choice(&self, question: &Question) -> Option<String> {
        let is_valid = |choice: &str| question.answers.iter().any(|answer| answer.choice == choice);
        self.choice_if(question, is_valid, &[])
    }

    /// Returns the instructor's answer to `question`, if there is an answer and `is_valid` returns
    /// `true` for it.
    ///
    /// `ruled_out` is for questions about who owns an upload. It is a sorted list of students, and
    /// the answer [`ACCEPT`] confirms that the upload belongs to none of them. A stored `accept`
    /// expires when a student is added to this list.
    pub(crate) fn choice_if(
        &self,
        question: &Question,
        is_valid: impl Fn(&str) -> bool,
        ruled_out: &[&str],
    ) -> Option<String> {
        let mut log = self.lock_log();
        let former_ids = log.former_ids.get(&question.id).cloned().unwrap_or_default();
        let ids = || [&question.id].into_iter().chain(&former_ids);
        let rests_on = |choice: &str| {
            let hashes = || ruled_out.iter().map(|student| id_of(&[student])).collect::<Vec<_>>();
            (choice == ACCEPT && !ruled_out.is_empty()).then(|| hashes().join(" "))
        };
        let still_applies = |record: &&AnswerRecord| {
            let is_current = |hashes: &String| {
                let stored_hashes: BTreeSet<&str> = hashes.split(' ').collect();
                let is_known = |student: &&str| stored_hashes.contains(&*id_of(&[student]));
                // Earlier versions of the grader stored one hash for the whole list of students,
                // instead of one hash per student. Accept that format too.
                let has_all = ruled_out.iter().all(is_known) || *hashes == id_of(ruled_out);
                has_all && !ruled_out.is_empty()
            };
            record.rests_on.as_ref().is_none_or(is_current) && is_valid(&record.choice)
        };
        let stored_record = ids().find_map(|id| self.stored.answers.get(id)).filter(still_applies);
        let typed_by_id = ids().find_map(|id| self.typed_choices.get_key_value(id));
        let is_shown =
            log.shown_ids.as_ref().is_none_or(|shown_ids| ids().any(|id| shown_ids.contains(id)));
        let typed_for_all =
            self.typed_choices.get_key_value(ALL).filter(|_| stored_record.is_none() && is_shown);
        let choice = match typed_by_id.or(typed_for_all) {
            Some((id, typed_choice)) => {
                let typed_choice = choice_named(question, typed_choice);
                if id == ALL && is_valid(typed_choice) {
                    log.accepted_by_all.push(question.clone());
                }
                log.used_ids
                    .insert(id.clone(), (!is_valid(typed_choice)).then(|| question.clone()));
                is_valid(typed_choice).then(|| typed_choice.to_owned())?
            }
            None => stored_record?.choice.clone(),
        };
        let record = AnswerRecord {
            asked_as: stored_record.and_then(|record| record.asked_as.clone()),
            rests_on: rests_on(&choice),
            ..AnswerRecord::new(question, &choice)
        };
        log.records.insert(question.id.clone(), record);
        Some(choice)
    }

    /// Returns the choice that an earlier invocation stored for `question`, even if that choice has
    /// become invalid.
    pub(crate) fn stored_choice(&self, question: &Question) -> Option<&str> {
        self.stored.answers.get(&question.id).map(|record| record.choice.as_str())
    }

    /// Marks `question` as irrelevant. An `--answer` argument for the question is then ignored
    /// instead of being reported as an error.
    pub(crate) fn waive(&self, question: &Question) {
        let mut log = self.lock_log();
        let former_ids = log.former_ids.remove(&question.id).unwrap_or_default();
        let ids = former_ids.iter().chain([&question.id]);
        for id in ids.filter(|id| self.typed_choices.contains_key(*id)) {
            log.used_ids.insert(id.clone(), None);
        }
    }

    /// Lets `--answer` arguments answer the questions of the previous invocation. The callback
    /// `ask` must ask those questions again. It is called only if there is an `--answer` argument.
    ///
    /// While `ask` runs, `--answer all=accept` applies only to the questions in `shown`, which the
    /// instructor has already seen.
    pub fn ask_again<'a>(&self, shown: impl Iterator<Item = &'a Question>, ask: impl FnOnce()) {
        if !self.typed_choices.is_empty() {
            self.lock_log().shown_ids = Some(shown.map(|question| question.id.clone()).collect());
            ask();
            self.lock_log().shown_ids = None;
        }
    }

    /// Returns `true` if no answer is stored.
    pub fn is_empty(&self) -> bool {
        self.stored.answers.is_empty()
    }

    /// Answers `question` with [`ACCEPT`] on the instructor's behalf.
    pub fn accept(&self, question: &Question) {
        let record = AnswerRecord { name: None, ..AnswerRecord::new(question, ACCEPT) };
        self.lock_log().records.insert(question.id.clone(), record);
    }

    /// Returns the ID of the combined question that contained the question `part_id` in the
    /// previous invocation, if an `--answer` argument answers that combined question.
    fn typed_combined_id(&self, part_id: &str) -> Option<&str> {
        let containing = self.stored.open.iter().filter(|(_, parts)| parts.contains(part_id));
        containing.map(|(id, _)| id.as_str()).find(|id| self.typed_choices.contains_key(*id))
    }

    fn lock_log(&self) -> MutexGuard<'_, QuestionLog> {
        self.question_log.lock().expect("nothing panics under the lock")
    }

    /// Returns the answer to `question`. If there is no answer, adds the question to the `open`
    /// questions and returns `None`.
    pub(crate) fn choice_or_add_to_open(
        &self,
        question: Question,
        open: &mut Vec<Question>,
    ) -> Option<String> {
        let choice = self.choice(&question);
        if choice.is_none() && !open.contains(&question) {
            open.push(question);
        }
        choice
    }

    /// Removes and returns the `--answer` arguments whose questions no longer exist. These are the
    /// questions in `shown`, from an earlier invocation, that this invocation did not ask.
    ///
    /// Such an argument is not an error, because another answer may have made its question
    /// unnecessary. If none of the `--answer` arguments matched a question, nothing is removed.
    pub fn drop_lapsed<'a>(&mut self, shown: impl Iterator<Item = &'a Question>) -> Vec<String> {
        let used_ids: BTreeSet<String> = self.lock_log().used_ids.keys().cloned().collect();
        let lapsed =
            shown.filter(|question| !used_ids.is_empty() && !used_ids.contains(&question.id));
        let dropped = lapsed.filter_map(|question| self.typed_choices.remove_entry(&question.id));
        dropped.map(|(id, choice)| format!("{id}={choice}")).collect()
    }

    /// Returns the questions that offered several answers, and that `--answer all=accept` has
    /// answered. Each question has the ID under which the instructor saw it, and appears once.
    pub fn chosen_by_default(&self) -> Vec<Question> {
        let log = self.lock_log();
        let mut by_id = BTreeMap::new();
        for question in log.accepted_by_all.iter().filter(|question| question.answers.len() > 1) {
            let asked_as = log.records.get(&question.id).and_then(|record| record.asked_as.clone());
            let id = asked_as.unwrap_or_else(|| question.id.clone());
            by_id.insert(id.clone(), Question { id, ..question.clone() });
        }
        by_id.into_values().collect()
    }

    /// Stores the answers of this invocation in the output folder `out`.
    ///
    /// Before calling this method, look up the answer to every question that the instructor may
    /// have seen. Afterwards, the `--answer` arguments no longer apply, including
    /// `--answer all=accept`.
    pub fn save(&mut self, out: &Path) -> Result<()> {
        let log = std::mem::take(&mut *self.lock_log());
        for (id, choice) in
            std::mem::take(&mut self.typed_choices).iter().filter(|(id, _)| *id != ALL)
        {
            let is_repeated = |(stored_id, record): (&String, &AnswerRecord)| {
                (stored_id == id || record.asked_as.as_ref() == Some(id))
                    && (record.choice == *choice || record.name.as_ref() == Some(choice))
            };
            let reason = match log.used_ids.get(id) {
                Some(None) => continue,
                // Allow an argument that repeats a stored answer, because a script may still pass
                // the argument after its question has disappeared.
                None if self.stored.answers.iter().any(is_repeated) => continue,
                Some(Some(question)) => {
                    let choices: Vec<&str> =
                        question.answers.iter().map(Answer::shown_choice).collect();
                    let choices = choices.join("` or `");
                    format!("`{choice}` is not a valid answer to question {id}. Choose `{choices}`")
                }
                None => format!(
                    "this class has no question with the ID `{}`. Run the command without --answer \
                     to see the open questions",
                    harmless::line(id)
                ),
            };
            return Err(Error::input(format!("--answer: {reason}")));
        }
        let previous = self.stored.clone();
        for former_id in log.former_ids.values().flatten() {
            self.stored.answers.remove(former_id);
        }
        self.stored.answers.extend(log.records);
        self.stored.open = log.open_combined_questions;
        if self.stored == previous && !self.is_merged {
            return Ok(());
        }
        stored::write(&out.join(FILE), SCHEMA, &self.stored)
    }
}

fn read_answers_file(folder: &Path) -> Result<AnswersFile> {
    let result = stored::read::<AnswersFile>(&folder.join(FILE), SCHEMA);
    let remedy = "Fix the file, or delete it and answer the questions again";
    result.map_err(|reason| {
        Error::input(format!("cannot read the saved answers in {reason}. {remedy}"))
    })
}
