//! Retains the earlier names of public items, because courses' suites may still use them.
//!
//! The earlier names of [`Model`]'s methods are declared in the trait itself, because a model may
//! implement them.

use crate::{History, Model};

impl<M: Model> History<M> {
    #[doc(hidden)]
    #[deprecated = "renamed to `describe_in_past_tense`"]
    pub fn deed(&self, operation: usize) -> String {
        self.describe_in_past_tense(operation)
    }
}

/// Implements the deprecated methods `noun` and `deed` for a built-in model, by forwarding to their
/// replacements.
macro_rules! earlier_model_names {
    () => {
        fn noun(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
            Self::describe_operation(call, answer)
        }

        fn deed(call: &Self::Call, answer: Option<&Self::Answer>) -> String {
            Self::describe_in_past_tense(call, answer)
        }
    };
}

pub(crate) use earlier_model_names;
