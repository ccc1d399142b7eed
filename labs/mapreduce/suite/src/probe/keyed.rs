//! Wraps the course's applications so that their output contains codes that only the judge can
//! compute.

use std::hash::{BuildHasher, RandomState};

use mapreduce_api::apps::{Indexer, WordCount};
use mapreduce_api::{Application, Error, Listed, Values};

/// One of the course's applications, with a hash code appended to each emitted value and each
/// result.
///
/// The codes can be computed only with the secret `hash_keys`. A correct output therefore proves
/// that the workers requested every map and reduce call from the judge. Like any application, this
/// wrapper is a pure function of its input.
#[derive(Clone)]
pub(crate) struct KeyedApp {
    pub(crate) kind: AppKind,
    /// Random keys for the hash codes. The keys never leave the judge's process.
    pub(crate) hash_keys: RandomState,
    /// Minimum length of each reduce result in bytes. A shorter result is padded with leading
    /// zeros. 0 disables the padding.
    pub(crate) value_bytes: usize,
}

/// Selects one of the course's MapReduce applications.
#[derive(Clone, Copy, Debug)]
pub(crate) enum AppKind {
    WordCount,
    Indexer,
}

impl AppKind {
    fn app(self) -> &'static dyn Application {
        match self {
            Self::WordCount => &WordCount,
            Self::Indexer => &Indexer,
        }
    }
}

impl Application for KeyedApp {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        self.kind.app().map(file, contents, &mut |key, value| {
            let code = self.hash_keys.hash_one((file, key, value));
            emit(key, &format!("{value} {code:016x}"));
        })
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        let mut plain_values = Vec::new();
        // Combine the hashes with a sum, because the values arrive in any order and the code must
        // not depend on that order.
        let mut sum = 0_u64;
        while let Some(value) = values.next() {
            sum = sum.wrapping_add(self.hash_keys.hash_one((key, value)));
            plain_values.push(
                value.rsplit_once(' ').map_or(value, |(plain_value, _)| plain_value).to_owned(),
            );
        }
        let result = self.kind.app().reduce(key, &mut Listed::new(&plain_values))?;
        let result = format!("{result} {:016x}", self.hash_keys.hash_one((key, sum)));
        Ok("0".repeat(self.value_bytes.saturating_sub(result.len())) + &result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keyed_app(kind: AppKind) -> KeyedApp {
        KeyedApp { kind, hash_keys: RandomState::new(), value_bytes: 0 }
    }

    /// Runs the map function on `files`, and returns the values that it emits for the key `a`.
    fn values_of_key_a(app: &KeyedApp, files: &[(&str, &str)]) -> Vec<String> {
        let mut values = Vec::new();
        for (file, text) in files {
            let mut emit = |key: &str, value: &str| {
                if key == "a" {
                    values.push(value.to_owned());
                }
            };
            app.map(file, text, &mut emit).expect("any text will do");
        }
        values
    }

    fn reduce_key_a(app: &KeyedApp, values: &[String]) -> String {
        app.reduce("a", &mut Listed::new(values)).expect("any values will do")
    }

    #[test]
    fn application_wrapper_appends_a_keyed_hash_to_the_reduce_result() {
        let files = [("one", "a b a"), ("two", "a")];
        for (kind, expected_prefix) in
            [(AppKind::WordCount, "3 "), (AppKind::Indexer, "2 one,two ")]
        {
            let app = keyed_app(kind);
            let mut values = values_of_key_a(&app, &files);
            let result = reduce_key_a(&app, &values);
            assert!(
                result.starts_with(expected_prefix) && result.len() == expected_prefix.len() + 16,
                "{result}"
            );
            values.reverse();
            assert_eq!(reduce_key_a(&app, &values), result);
        }
    }

    #[test]
    fn forged_map_values_change_the_reduce_result() {
        let app = keyed_app(AppKind::WordCount);
        let values = values_of_key_a(&app, &[("one", "a a")]);
        let forged_values = vec!["1 0000000000000000".to_owned(); 2];
        assert_ne!(reduce_key_a(&app, &forged_values), reduce_key_a(&app, &values));
        assert_ne!(
            reduce_key_a(&keyed_app(AppKind::WordCount), &values),
            reduce_key_a(&app, &values)
        );
    }
}
