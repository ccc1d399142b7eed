//! Records a submission's names for the RPCs of Figure 2 of the Raft paper. The checkers' messages
//! use the standard names, which this module replaces with the submission's names.

use raft_checkers::{APPEND_ENTRIES, INSTALL_SNAPSHOT, REQUEST_VOTE};

use crate::values::strip_service;

const STANDARD_METHODS: [&str; 3] = [REQUEST_VOTE, APPEND_ENTRIES, INSTALL_SNAPSHOT];

/// The submission's name for each of the [`STANDARD_METHODS`], taken from the first call of that
/// method.
#[derive(Debug, Default)]
pub(crate) struct MethodNames([Option<String>; 3]);

impl MethodNames {
    /// Records that the submission's method `actual_name` was interpreted as the standard RPC
    /// `method`.
    pub(crate) fn record(&mut self, method: &str, actual_name: &str) {
        if let Some(index) = STANDARD_METHODS.iter().position(|standard| *standard == method) {
            self.0[index].get_or_insert_with(|| actual_name.chars().take(100).collect());
        }
    }

    /// Returns `text` with the standard RPC names replaced by the submission's names.
    pub(crate) fn substitute(&self, text: &str) -> String {
        let replacements = STANDARD_METHODS
            .iter()
            .zip(&self.0)
            .filter_map(|(method, actual_name)| Some((method, actual_name.as_ref()?)));
        replacements.fold(text.to_owned(), |text, (method, actual_name)| {
            let pieces = text
                .split(method)
                .map(|piece| piece.replace(strip_service(method), strip_service(actual_name)));
            pieces.collect::<Vec<_>>().join(actual_name)
        })
    }
}
