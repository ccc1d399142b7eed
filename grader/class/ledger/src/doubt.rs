//! An uncertain fact, and the values that the fact may have.
//!
//! The readers of uploads create doubts too, and the ledger stores those. The doubts that arise
//! while grades are computed are in the module `questions`.

use protocol::{cut, harmless};
use reports::class::{Answer, Question, Topic};
use serde::{Deserialize, Serialize};
use xxhash_rust::xxh3::xxh3_64;

use crate::branch_answer::{BranchAnswer, Line};

/// The answer that confirms the provisional grade. Every question accepts this answer, but shows it
/// under a [name](Choice::name) that says what it does.
pub const ACCEPT: &str = "accept";

/// Computes the ID of a question by hashing the `facts` that the question is about.
pub fn id_of(facts: &[&str]) -> String {
    format!("{:08x}", xxh3_64(facts.join("\0").as_bytes()) >> 32)
}

/// Returns the ID of the question that combines the doubts with these `ids`.
pub fn id_of_all<'a>(ids: impl Iterator<Item = &'a str>) -> String {
    let mut ids: Vec<&str> = ids.collect();
    ids.sort_unstable();
    if let [only] = ids[..] { only.to_owned() } else { id_of(&ids) }
}

/// An uncertain fact.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Doubt {
    /// A hash of the facts that cause the uncertainty. Answers are stored under this ID, so an
    /// answer stops applying when those facts change.
    pub id: String,
    /// The IDs that this doubt had in earlier releases.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_ids: Vec<String>,
    pub topic: Topic,
    pub text: String,
    /// Identifies the underlying problem, so that the same problem is recognized in different
    /// submissions. It is a [stored key](crate::stored_keys), which must never change. `None` in
    /// ledgers of versions up to 1.3, where `text` is the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub problem_key: Option<String>,
    pub choices: Vec<Choice>,
    /// The files that the instructor should look at before answering.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<String>,
    /// If true, the instructor is never asked about this doubt. An existing answer still applies.
    #[serde(default)]
    pub is_silent: bool,
    /// The wording of the question if several students have this doubt.
    #[serde(skip)]
    pub for_many: Option<ForMany>,
    /// The answer to store if the instructor accepts the default branch. For any other choice, the
    /// same answer is stored with its field `chosen` set to [`Choice::line`]. `None` unless the
    /// doubt is about which branch to grade.
    #[serde(skip)]
    pub branch_answer: Option<Box<BranchAnswer>>,
}

/// One possible value of a [`Doubt`].
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Choice {
    /// The word that follows the `=` in `--answer`. Empty if the instructor cannot answer with this
    /// choice, and must correct the files, the settings or the exceptions instead.
    pub answer: String,
    /// A descriptive word that the instructor sees, and may type instead of `answer`. Only `answer`
    /// is stored as the instructor's decision.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// A second word that selects this choice. It is the same for all students who share the
    /// question.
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
    /// Whether this choice selects a set of files that may be incomplete. If these files do not
    /// build, the student's complete work might still get points.
    #[serde(default)]
    pub may_be_incomplete: bool,
    /// The branch, tag or working tree that this choice selects. `None` unless the doubt is about
    /// which branch to grade.
    #[serde(skip)]
    pub line: Option<Line>,
}

impl Choice {
    /// Returns whether this choice is an alternative to the default choice. The student is graded
    /// again with each alternative, to see whether the grade changes.
    pub(crate) fn is_alternative(&self) -> bool {
        matches!(self.role, Role::IfBetter | Role::IfDifferent)
    }

    /// Returns whether both choices select the same value, regardless of their wording.
    fn is_same_as(&self, other: &Self) -> bool {
        self.answer == other.answer
            && self.role == other.role
            && self.may_be_incomplete == other.may_be_incomplete
            && (self.answer == ACCEPT || self.key() == other.key())
    }

    fn key(&self) -> &str {
        self.key.as_ref().unwrap_or(&self.meaning)
    }
}

/// Determines when a [`Choice`] causes a question.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Role {
    /// The choice that is used until the instructor answers.
    #[default]
    Provisional,
    /// A less likely choice, such as an older version. It causes a question only if it would give
    /// a better grade.
    IfBetter,
    /// A choice that is as likely as the provisional one. It causes a question if it would give a
    /// different grade.
    IfDifferent,
    /// A choice that the instructor has already rejected. It causes no question.
    RuledOut,
    /// The choice that keeps a separate row in the summary for each package of an upload. Each of
    /// these rows keeps its own default choice.
    EachItsOwn,
}

/// The wording of a [`Doubt`] that several students have.
#[derive(Clone, Debug, PartialEq)]
pub struct ForMany {
    /// Doubts with the same key are one question. The key includes every fact that `text` mentions.
    pub(crate) key: Vec<String>,
    /// The question, in which `{}` stands for the number of students.
    pub text: String,
    pub(crate) answers: Vec<Answer>,
}

impl Doubt {
    /// Creates a doubt without choices. Its ID is a hash of `facts`, and answers are stored under
    /// that ID. So `facts` must stay the same between releases, and must not depend on the machine,
    /// on the folder or on the wording of a message.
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
            branch_answer: None,
        }
    }

    /// Adds a choice that the instructor selects by typing `answer`.
    pub fn with_answer(mut self, answer: &str, meaning: &str, role: Role) -> Self {
        self.choices.push(Choice {
            answer: answer.to_owned(),
            meaning: harmless::line(meaning),
            key: Some(String::new()),
            role,
            ..Choice::default()
        });
        self
    }

    /// Adds a choice that is not offered as an answer. It is only tried out, so that the instructor
    /// is asked if the choice would change the grade.
    pub fn with_possibility(self, role: Role) -> Self {
        self.with_answer("", "", role)
    }

    /// Sets the [`name`](Choice::name) of the choice that was added last.
    pub fn named(mut self, name: &str) -> Self {
        self.choices.last_mut().expect("a choice was added").name = Some(name.to_owned());
        self
    }

    /// Adds the provisional choice, which has the answer [`ACCEPT`] and is shown as `name`.
    pub fn with_accept(self, name: &str, meaning: &str) -> Self {
        self.with_answer(ACCEPT, meaning, Role::Provisional).named(name)
    }

    /// Adds the ID that this doubt had in an earlier release, which computed the ID from `facts`.
    /// Answers that were stored under the old ID then still apply.
    pub fn with_former_id(mut self, facts: &[&str]) -> Self {
        self.former_ids.push(id_of(facts));
        self
    }

    /// Sets the [`problem_key`](Self::problem_key). By default, only doubts with the same ID are
    /// about the same problem.
    pub fn with_problem_key(mut self, key: &str) -> Self {
        self.problem_key = Some(harmless::line(&cut(key)));
        self
    }

    /// Merges the doubts of all students that have this `key` into one question with this `text`.
    /// Call this method after adding the choices.
    pub(crate) fn shared_as(mut self, key: &[&str], text: &str) -> Self {
        let key = key.iter().map(|part| (*part).to_owned()).collect();
        let answers = self.question().answers;
        self.for_many = Some(ForMany { key, text: harmless::line(text), answers });
        self
    }

    /// Returns whether both doubts are about the same problem, possibly in different hand-ins.
    pub(crate) fn has_same_problem(&self, other: &Self) -> bool {
        let own_key = self.problem_key.as_ref().unwrap_or(&self.text);
        let other_key = other.problem_key.as_ref().unwrap_or(&other.text);
        own_key == other_key
    }

    /// Returns whether both doubts offer the same choices, regardless of their wording.
    pub(crate) fn has_same_choices(&self, other: &Self) -> bool {
        self.choices.len() == other.choices.len()
            && self.choices.iter().zip(&other.choices).all(|(own, other)| own.is_same_as(other))
    }

    /// Returns the index of the choice that `answer` selects.
    pub fn position(&self, answer: &str) -> Option<usize> {
        if answer.is_empty() {
            return None;
        }
        let has_other_word = |choice: &Choice| {
            [&choice.name, &choice.alias].into_iter().flatten().any(|word| word == answer)
        };
        self.choices.iter().position(|choice| choice.answer == answer || has_other_word(choice))
    }

    /// Returns the branch, tag or working tree that `answer` selects. Returns `None` unless this
    /// doubt is about which branch to grade.
    pub fn line_for(&self, answer: &str) -> Option<Line> {
        self.choices[self.position(answer)?].line.clone()
    }

    /// Converts the doubt to the question that the instructor sees.
    pub fn question(&self) -> Question {
        let answerable = self.choices.iter().filter(|choice| !choice.answer.is_empty());
        let to_answer = |choice: &Choice| Answer {
            name: choice.name.clone(),
            ..answer(&choice.answer, &choice.meaning)
        };
        Question {
            id: self.id.clone(),
            topic: self.topic,
            text: self.text.clone(),
            answers: answerable.map(to_answer).collect(),
            files: self.files.clone(),
            is_tentative: false,
        }
    }
}

/// Creates the answer [`ACCEPT`], which is shown as `name`.
pub(crate) fn accept_answer(name: &str, meaning: &str) -> Answer {
    Answer { name: Some(name.to_owned()), ..answer(ACCEPT, meaning) }
}

pub(crate) fn answer(choice: &str, meaning: &str) -> Answer {
    Answer { choice: choice.to_owned(), meaning: meaning.to_owned(), ..Answer::default() }
}
