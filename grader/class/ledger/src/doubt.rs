//! An uncertain fact, with its possible values.

use std::collections::BTreeSet;

use protocol::{cut, harmless};
use reports::class::{Answer, Question, Topic};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

/// The answer that every question takes: the row counts as it is.
pub const ACCEPT: &str = "accept";

/// The id of a question that rests on `facts`.
pub fn id_of(facts: &[&str]) -> String {
    format!("{:08x}", xxh3_64(facts.join("\0").as_bytes()) >> 32)
}

/// The id of the one question that stands for the doubts with these `ids`.
pub fn id_of_all<'a>(ids: impl Iterator<Item = &'a str>) -> String {
    let mut ids: Vec<&str> = ids.collect();
    ids.sort_unstable();
    if let [only] = ids[..] { only.to_owned() } else { id_of(&ids) }
}

/// An uncertain fact.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Doubt {
    /// A hash of the facts that raise it, so that a ruling lapses with them. Stored answers rest on
    /// these facts, so they stay as they are when the text is reworded.
    pub id: String,
    /// The ids that earlier versions gave it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_ids: Vec<String>,
    pub topic: Topic,
    pub text: String,
    /// A [stored key](crate::stored_keys) that is equal for doubts about the same problem in
    /// different hand-ins. `None` in ledgers of versions up to 1.3, where `text` is the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem_key: Option<String>,
    /// Its possible values.
    pub choices: Vec<Choice>,
    /// The files that a person should look at.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// Whether it is never asked. A ruling on it still counts.
    #[serde(default)]
    pub is_silent: bool,
    /// The wording of the question if several students have this doubt. Doubts with the same
    /// `ForMany::key` are combined into one question.
    #[serde(skip)]
    pub for_many: Option<ForMany>,
    /// What a ruling must remember, if the doubt is about the branches of a repository.
    #[serde(skip)]
    pub branches: Option<BranchOffer>,
}

/// One possible value of a [`Doubt`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Choice {
    /// The word behind the `=` of `--answer`. It is empty if only a change of the files or the
    /// exceptions gives this value.
    pub answer: String,
    /// A second word for it, which is the same for all students who share the question.
    #[serde(skip)]
    pub alias: Option<String>,
    pub meaning: String,
    /// A [stored key](crate::stored_keys) that distinguishes choices with the same `answer`. It is
    /// usually empty. `None` in ledgers of versions up to 1.3, where `meaning` is the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<String>,
    /// Whether `meaning` already states the points that the choice gives.
    #[serde(skip)]
    pub states_points: bool,
    pub role: Role,
    /// Whether its files may lack some that they came with, so that a failed build proves nothing.
    #[serde(default)]
    pub may_be_incomplete: bool,
}

impl Choice {
    /// Returns whether both choices select the same value, regardless of their wording.
    fn is_same_as(&self, other: &Self) -> bool {
        let [key, other_key] =
            [self, other].map(|choice| choice.key.as_ref().unwrap_or(&choice.meaning));
        self.answer == other.answer
            && self.role == other.role
            && self.may_be_incomplete == other.may_be_incomplete
            && (self.answer == ACCEPT || key == other_key)
    }
}

/// When a [`Choice`] is worth a question.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The value that counts until there is a ruling.
    Provisional,
    /// A less likely value, such as an older version. It is asked about if it earns more points.
    IfBetter,
    /// A value that is as likely as the provisional one. It is asked about if the grades differ.
    IfDifferent,
    /// A value that the instructor has ruled out before.
    RuledOut,
    /// No value: each of the rows that share the question keeps its own.
    EachItsOwn,
}

/// The wording of a [`Doubt`] that several students have.
#[derive(Clone, Debug, PartialEq)]
pub struct ForMany {
    /// Doubts with the same key are one question. The key includes every fact that `text` mentions.
    pub key: Vec<String>,
    /// The question, in which `{}` stands for the number of students.
    pub text: String,
    pub answers: Vec<Answer>,
}

/// The lines of work among which a [`Doubt`] lets the instructor choose.
#[derive(Clone, Debug, PartialEq)]
pub struct BranchOffer {
    /// The line of each choice that has one, in the order of the choices.
    pub lines: Vec<Line>,
    /// The ruling that accepts the provisional choice.
    pub ruling: BranchRuling,
}

/// A choice among the lines of work in one repository. Unlike other rulings, it outlives the id of
/// its question: it holds until there is work that was not weighed for it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct BranchRuling {
    /// The name of the repository.
    pub repository: String,
    pub chosen: Line,
    /// The digests and the last commits of all that there was to choose from.
    pub weighed: BTreeSet<String>,
}

/// A line of work in a repository.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Line {
    /// The commits that are checked out.
    #[default]
    Head,
    /// The working tree.
    Files,
    /// Another branch or a tag, and its last commit.
    Branch { name: String, commit: String },
}

impl Doubt {
    /// Creates a doubt without choices. Its ID hashes the `facts`, so they must never change. They
    /// must not depend on the machine, on the folder or on the wording of a message.
    pub fn new(topic: Topic, facts: &[&str], text: &str) -> Self {
        let id = id_of(facts);
        Self {
            problem_key: Some(id.clone()),
            id,
            former_ids: Vec::new(),
            topic,
            text: harmless::line(&cut(text)),
            choices: Vec::new(),
            files: Vec::new(),
            is_silent: false,
            for_many: None,
            branches: None,
        }
    }

    /// Adds the value that `answer` gives.
    pub fn or(mut self, answer: &str, meaning: &str, role: Role) -> Self {
        self.choices.push(Choice {
            answer: answer.to_owned(),
            alias: None,
            meaning: harmless::line(meaning),
            key: Some(String::new()),
            states_points: false,
            role,
            may_be_incomplete: false,
        });
        self
    }

    /// Adds a value that no answer gives.
    pub fn or_else(self, role: Role) -> Self {
        self.or("", "", role)
    }

    /// Adds the provisional value, with the answer [`ACCEPT`].
    pub fn or_accept(self, meaning: &str) -> Self {
        self.or(ACCEPT, meaning, Role::Provisional)
    }

    /// Lets an answer count that an earlier version stored for a question with these `facts`.
    pub fn formerly(mut self, facts: &[&str]) -> Self {
        self.former_ids.push(id_of(facts));
        self
    }

    /// Sets the [`problem_key`](Self::problem_key). By default, only doubts with the same ID are
    /// about the same problem.
    pub fn with_problem_key(mut self, key: &str) -> Self {
        self.problem_key = Some(harmless::line(&cut(key)));
        self
    }

    /// Returns whether both doubts are about the same problem, possibly in different hand-ins.
    pub(crate) fn has_same_problem(&self, other: &Self) -> bool {
        let [key, other_key] =
            [self, other].map(|doubt| doubt.problem_key.as_ref().unwrap_or(&doubt.text));
        key == other_key
    }

    /// Returns whether both doubts offer the same choices, regardless of their wording.
    pub(crate) fn has_same_choices(&self, other: &Self) -> bool {
        self.choices.len() == other.choices.len()
            && self.choices.iter().zip(&other.choices).all(|(own, other)| own.is_same_as(other))
    }

    /// Merges the doubts of all students that have this `key` into one question with this `text`.
    pub fn shared_as(mut self, key: &[&str], text: &str) -> Self {
        let key = key.iter().map(|part| (*part).to_owned()).collect();
        let answers = self.question().answers;
        self.for_many = Some(ForMany { key, text: harmless::line(text), answers });
        self
    }

    /// The place of the choice that `answer` names.
    pub fn position(&self, answer: &str) -> Option<usize> {
        let is_named = |choice: &Choice| {
            !answer.is_empty()
                && (choice.answer == answer || choice.alias.as_deref() == Some(answer))
        };
        self.choices.iter().position(is_named)
    }

    /// The doubt as a person is asked about it.
    pub fn question(&self) -> Question {
        let named = self.choices.iter().filter(|choice| !choice.answer.is_empty());
        Question {
            id: self.id.clone(),
            topic: self.topic,
            text: self.text.clone(),
            answers: named.map(|choice| answer(&choice.answer, &choice.meaning)).collect(),
            files: self.files.clone(),
            is_tentative: false,
        }
    }
}

pub(crate) fn answer(choice: &str, meaning: &str) -> Answer {
    Answer { choice: choice.to_owned(), meaning: meaning.to_owned(), ..Answer::default() }
}
