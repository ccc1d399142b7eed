//! Earlier names of public items, which courses' suites may still use. Those of [`Model`]'s methods
//! are in the trait, since a model may define them.

use crate::{History, Model};

impl<M: Model> History<M> {
    #[doc(hidden)]
    #[deprecated = "renamed to `describe_in_past_tense`"]
    pub fn deed(&self, operation: usize) -> String {
        self.describe_in_past_tense(operation)
    }
}

/// Lets a ready model answer under the earlier names, too.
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
