//! Reads a hint from a message that was written outside this toolkit.
//!
//! The manual lets a course end a test's message with a sentence that begins with "Look at".
//! Reports of releases before 2.0 store every hint in that form.

use super::{Explanation, Hint};
use crate::{Failure, FailureKey};

/// The words between the facts and the hint of a message. They must not change.
pub(super) const LOOK_AT: &str = ". Look at ";

/// Splits a one-line message at its last "Look at" sentence. The hint names no [`Part`].
///
/// [`Part`]: super::Part
impl<T: Into<String>> From<T> for Explanation {
    fn from(message: T) -> Self {
        let message = message.into();
        match message.rsplit_once(LOOK_AT).filter(|_| !message.contains('\n')) {
            Some((facts, words)) => Self::new(facts, Hint::from_words(words)),
            None => Self::without_hint(message),
        }
    }
}

impl Failure {
    /// Takes a missing key and a missing hint from the message. Call this method once, when the
    /// failure is read from another program or from an old file.
    #[doc(hidden)]
    pub fn complete_from_message(&mut self) {
        if self.key.is_missing() {
            self.key = FailureKey::from_text(&self.message);
        }
        if self.hint.is_none() {
            let Explanation { facts, hint } = std::mem::take(&mut self.message).into();
            (self.message, self.hint) = (facts, hint.map(Box::new));
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn splitting_off_the_hint_keeps_the_text_of_any_message(
            message in "(a|\\. |\n|, at |\\. Look at |the election timer){0,8}",
        ) {
            prop_assert_eq!(Failure::check(&message).full_message(), message);
        }
    }

    #[test]
    fn last_sentence_of_a_course_message_becomes_the_hint() {
        let failure = Failure::check("a message was lost. Look at how you retry RPCs");
        assert_eq!(failure.message, "a message was lost");
        assert_eq!(failure.hint.as_deref(), Some(&Hint::from_words("how you retry RPCs")));
    }
}
