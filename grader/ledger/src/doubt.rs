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
    /// Its possible values.
    pub choices: Vec<Choice>,
    /// The files that a person should look at.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// Whether it is never asked. A ruling on it still counts.
    #[serde(default)]
    pub is_silent: bool,
    /// Its wording for several students. Doubts with the same wording are one question.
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
    pub role: Role,
    /// Whether its files may lack some that they came with, so that a failed build proves nothing.
    #[serde(default)]
    pub may_be_incomplete: bool,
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
    /// A doubt without choices. Its `facts` must not depend on the machine or the folder.
    pub fn new(topic: Topic, facts: &[&str], text: &str) -> Self {
        Self {
            id: id_of(facts),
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

    /// Makes it one question, with this `text`, for all students who have it.
    pub fn shared_as(mut self, text: &str) -> Self {
        let answers = self.question().answers;
        self.for_many = Some(ForMany { text: harmless::line(text), answers });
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
