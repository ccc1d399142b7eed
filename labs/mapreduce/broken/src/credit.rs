//! Implements the `credit` application, which the course assigns.

use contracts::mapreduce::apps::WordCount;
use contracts::mapreduce::{Application, Error, Values};

use crate::rules::rules;

/// An application that counts, for each agency, the good credit scores in 2023.
pub(crate) struct Credit;

impl Application for Credit {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        for (number, row) in contents.lines().enumerate().skip(1) {
            let fields: Vec<&str> = row.split(',').collect();
            let [_, agency, year, score] = fields[..] else {
                return Err(format!("{file}:{}: not four fields", number + 1).into());
            };
            if year == "2023" && (rules().is_good_score)(score.parse()?) {
                emit(agency, "1");
            }
        }
        Ok(())
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        WordCount.reduce(key, values)
    }
}
