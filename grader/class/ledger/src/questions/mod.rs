//! Defines every kind of doubt that arises while grades are computed.
//!
//! Each kind has a function here, which returns a [`TypedDoubt`]. The function specifies the facts
//! that the ID hashes, the wording, and the named choices. The rules in `decide` only determine
//! when a doubt arises and what each choice does.
//!
//! The wording can change freely. **The facts must never change**, because stored answers refer to
//! the ID. `tests/rules/question_ids.rs` pins the IDs.
//!
//! | module | doubts about |
//! | --- | --- |
//! | [`class`] | the class as a whole |
//! | [`work`] | which upload or repair is graded, and whether work is missing |
//! | [`downloads`] | a download that may be wrong or outdated, and new work after a ruling |
//! | [`teams`] | a team that has changed since it submitted work |
//! | [`times`] | submission times |
//! | [`deadline`] | which deadline applies if the course and the platform disagree |
//! | [`grace`] | the grace days that earlier labs have used |
//! | [`commits`] | the dates of commits, and incomplete clones |
//! | [`branches`] | which branch is graded |
//! | [`points`] | manual grades and test results |

pub(crate) mod branches;
pub(crate) mod class;
pub(crate) mod commits;
pub(crate) mod deadline;
pub(crate) mod downloads;
pub(crate) mod grace;
pub(crate) mod points;
pub(crate) mod teams;
pub(crate) mod times;
pub(crate) mod work;

use crate::doubt::{Choice, Doubt, ForMany, Role, accept_answer};

/// A possible question to the instructor (a [`Doubt`]), together with a value of type `T` for each
/// of its choices.
pub(crate) struct TypedDoubt<T> {
    pub(crate) doubt: Doubt,
    /// The value of each entry of `doubt.choices`.
    values: Vec<T>,
}

/// A mistake that raises different kinds of question for different students.
pub(crate) struct Cause {
    /// The merged question, in which `{}` stands for the number of students.
    text: &'static str,
    /// The name and the meaning of the answer that confirms the grades.
    name: &'static str,
    meaning: &'static str,
}

/// Whether all of a student's work could be tested.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Completeness {
    Complete,
    /// The student has other work, which is unavailable or cannot be tested.
    WorkIsMissing,
}

impl<T: Copy> TypedDoubt<T> {
    /// Wraps a `doubt` that has no choices yet.
    fn new(doubt: Doubt) -> Self {
        Self { doubt, values: Vec::new() }
    }

    /// Adds a choice that stands for `value`. The instructor selects the choice by typing the word
    /// in `answer`.
    fn with_answer(mut self, value: T, answer: &str, meaning: &str, role: Role) -> Self {
        self.doubt = self.doubt.with_answer(answer, meaning, role);
        self.values.push(value);
        self
    }

    /// Adds a choice that stands for `value`, but is not offered to the instructor. The choice is
    /// only used to find out whether the grade could change, and thus whether to ask the question.
    fn with_possibility(mut self, value: T, role: Role) -> Self {
        self.doubt = self.doubt.with_possibility(role);
        self.values.push(value);
        self
    }

    /// Adds the default choice, which stands for `value` and is used until the instructor answers.
    /// The instructor confirms this choice with the answer `name`, or with `accept`.
    fn with_accept(mut self, value: T, name: &str, meaning: &str) -> Self {
        self.doubt = self.doubt.with_accept(name, meaning);
        self.values.push(value);
        self
    }

    /// Gives the choice that was added last a descriptive name. See [`Doubt::named`].
    fn named(mut self, name: &str) -> Self {
        self.doubt = self.doubt.named(name);
        self
    }

    /// Returns the choice that was added last, so that its optional fields can be set.
    fn last_choice(&mut self) -> &mut Choice {
        self.doubt.choices.last_mut().expect("a choice was added")
    }

    /// Merges this question with the same question about other students. See [`Doubt::shared_as`].
    fn shared_as(mut self, key: &[&str], text: &str) -> Self {
        self.doubt = self.doubt.shared_as(key, text);
        self
    }

    /// Merges this question with questions of other kinds that have the same `cause`. The merged
    /// question has one answer, which confirms the default choice of each question.
    pub(crate) fn caused_by(mut self, cause: &Cause) -> Self {
        self.last_choice().alias = Some(cause.name.to_owned());
        self.doubt.for_many = Some(ForMany {
            key: vec![cause.name.to_owned()],
            text: cause.text.to_owned(),
            answers: vec![accept_answer(cause.name, cause.meaning)],
        });
        self
    }

    /// Calls `choose` to get the index of the selected choice, and returns the value of that
    /// choice. If `choose` returns `None`, returns the value of the default (provisional) choice.
    pub(crate) fn resolve(self, choose: impl FnOnce(Doubt) -> Option<usize>) -> T {
        let provisional =
            self.doubt.choices.iter().position(|choice| choice.role == Role::Provisional);
        let index = choose(self.doubt).or(provisional);
        self.values[index.expect("every typed doubt has a provisional choice")]
    }
}

impl TypedDoubt<Completeness> {
    /// Creates a question about work that may be missing. The instructor is asked only if the
    /// missing work could improve the grade. `name` and `if_accepted` describe the answer that
    /// confirms the grade.
    fn about_missing_work(doubt: Doubt, name: &str, if_accepted: &str) -> Self {
        Self::new(doubt).with_possibility(Completeness::WorkIsMissing, Role::IfBetter).with_accept(
            Completeness::Complete,
            name,
            if_accepted,
        )
    }
}
