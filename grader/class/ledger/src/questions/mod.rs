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
//! | [`times`] | submission times and deadlines |
//! | [`grace`] | the grace days that earlier labs have used |
//! | [`commits`] | the dates of commits, and incomplete clones |
//! | [`branches`] | which branch is graded |
//! | [`points`] | manual grades and test results |

pub(crate) mod branches;
pub(crate) mod class;
pub(crate) mod commits;
pub(crate) mod downloads;
pub(crate) mod grace;
pub(crate) mod points;
pub(crate) mod teams;
pub(crate) mod times;
pub(crate) mod work;

use crate::doubt::{Choice, Doubt, Role};

/// A [`Doubt`] in which every choice stands for a value of the type `T`.
pub(crate) struct TypedDoubt<T> {
    pub(crate) doubt: Doubt,
    /// The value of each entry of `doubt.choices`.
    values: Vec<T>,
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

    /// Adds a `value` that the instructor selects by typing `answer`.
    fn with_answer(mut self, value: T, answer: &str, meaning: &str, role: Role) -> Self {
        self.doubt = self.doubt.with_answer(answer, meaning, role);
        self.values.push(value);
        self
    }

    /// Adds a `value` that the instructor cannot answer with. See [`Doubt::with_possibility`].
    fn with_possibility(mut self, value: T, role: Role) -> Self {
        self.doubt = self.doubt.with_possibility(role);
        self.values.push(value);
        self
    }

    /// Adds the provisional `value`, which has the answer `accept`.
    fn with_accept(mut self, value: T, meaning: &str) -> Self {
        self.doubt = self.doubt.with_accept(meaning);
        self.values.push(value);
        self
    }

    /// Returns the choice that was added last, so that its optional fields can be set.
    fn last_choice(&mut self) -> &mut Choice {
        self.doubt.choices.last_mut().expect("a choice was added")
    }

    /// See [`Doubt::shared_as`].
    fn shared_as(mut self, key: &[&str], text: &str) -> Self {
        self.doubt = self.doubt.shared_as(key, text);
        self
    }

    /// Passes the doubt to `choose`, and returns the value of the choice whose index `choose`
    /// returns. If `choose` returns `None`, returns the provisional value.
    pub(crate) fn resolve(self, choose: impl FnOnce(Doubt) -> Option<usize>) -> T {
        let provisional =
            self.doubt.choices.iter().position(|choice| choice.role == Role::Provisional);
        let index = choose(self.doubt).or(provisional);
        self.values[index.expect("every typed doubt has a provisional choice")]
    }
}

impl TypedDoubt<Completeness> {
    /// Creates a doubt that is asked if missing work could improve the grade. `if_accepted`
    /// describes the effect of the answer `accept`.
    fn about_missing_work(doubt: Doubt, if_accepted: &str) -> Self {
        Self::new(doubt)
            .with_possibility(Completeness::WorkIsMissing, Role::IfBetter)
            .with_accept(Completeness::Complete, if_accepted)
    }
}
