//! The applications that probes run.

use std::hash::{BuildHasher, RandomState};

use mapreduce_api::apps::{Indexer, WordCount};
use mapreduce_api::{Application, Error, Listed, Values};

/// One of the course's applications, with a code behind each value and each result. A code can be
/// computed only with the keys, so a right output shows that somebody has asked for every map and
/// every reduce in it.
///
/// Like any application it is a pure function of its input.
#[derive(Clone)]
pub(crate) struct Keyed {
    pub(crate) of: Of,
    /// Random, and never outside this process.
    pub(crate) keys: RandomState,
    /// How many bytes each result is filled up to with zeros; 0 for as many as it has.
    pub(crate) value_bytes: usize,
}

/// Which application.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Of {
    WordCount,
    Indexer,
}

impl Of {
    fn app(self) -> &'static dyn Application {
        match self {
            Self::WordCount => &WordCount,
            Self::Indexer => &Indexer,
        }
    }
}

impl Application for Keyed {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        self.of.app().map(file, contents, &mut |key, value| {
            let code = self.keys.hash_one((file, key, value));
            emit(key, &format!("{value} {code:016x}"));
        })
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        let mut plain = Vec::new();
        // They come in any order, so that must not matter.
        let mut sum = 0_u64;
        while let Some(value) = values.next() {
            sum = sum.wrapping_add(self.keys.hash_one((key, value)));
            plain.push(value.rsplit_once(' ').map_or(value, |(plain, _)| plain).to_owned());
        }
        let result = self.of.app().reduce(key, &mut Listed::new(&plain))?;
        let result = format!("{result} {:016x}", self.keys.hash_one((key, sum)));
        Ok("0".repeat(self.value_bytes.saturating_sub(result.len())) + &result)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn keyed(of: Of) -> Keyed {
        Keyed { of, keys: RandomState::new(), value_bytes: 0 }
    }

    /// The values of the key `a` in these files.
    fn values(app: &Keyed, files: &[(&str, &str)]) -> Vec<String> {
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

    fn result(app: &Keyed, values: &[String]) -> String {
        app.reduce("a", &mut Listed::new(values)).expect("any values will do")
    }

    #[test]
    fn a_result_is_that_of_the_application_and_a_code() {
        let files = [("one", "a b a"), ("two", "a")];
        for (of, plain) in [(Of::WordCount, "3 "), (Of::Indexer, "2 one,two ")] {
            let app = keyed(of);
            let mut values = values(&app, &files);
            let right = result(&app, &values);
            assert!(right.starts_with(plain) && right.len() == plain.len() + 16, "{right}");
            values.reverse();
            assert_eq!(result(&app, &values), right);
        }
    }

    #[test]
    fn values_that_no_map_gave_have_another_result() {
        let app = keyed(Of::WordCount);
        let values = values(&app, &[("one", "a a")]);
        let made_up = vec!["1 0000000000000000".to_owned(); 2];
        assert_ne!(result(&app, &made_up), result(&app, &values));
        assert_ne!(result(&keyed(Of::WordCount), &values), result(&app, &values));
    }
}
