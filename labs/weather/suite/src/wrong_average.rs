//! Explains a wrong average. The test computes what common mistakes would report for the same
//! answers, and names a mistake only if its result equals the reported value.

use protocol::hint::{Explanation, Part};

/// Two averages count as equal if they differ by less than this value.
const TOLERANCE: f64 = 1e-6;
/// Maximum number of answers that are listed in one line of a failure's details.
const MAX_LISTED_ANSWERS: usize = 12;

/// The temperature that one station returned for one batch.
#[derive(Clone, Copy, Debug)]
pub(super) struct StationAnswer {
    pub(super) station: usize,
    pub(super) batch: usize,
    pub(super) value: f64,
}

/// The answers that an aggregator had received when it reported a batch.
#[derive(Debug, Default)]
pub(super) struct BatchAnswers {
    /// The number of stations that the aggregator queries.
    pub(super) station_count: usize,
    /// The answers for this batch that the average must include.
    pub(super) in_time: Vec<StationAnswer>,
    /// The answers for this batch that the average may include, because the exact end of the batch
    /// is not known.
    pub(super) optional: Vec<StationAnswer>,
    /// The answers for earlier batches that arrived too late, after the previous batch had ended.
    pub(super) late: Vec<StationAnswer>,
    /// The answers for earlier batches that arrived in time for those batches.
    pub(super) earlier: Vec<StationAnswer>,
}

impl BatchAnswers {
    /// Returns a hint to append to the failure's message, if a common mistake would produce the
    /// `reported` average. Otherwise returns an empty explanation. Each mistake is tried both
    /// without and with the `optional` answers.
    pub(super) fn explain(&self, reported: f64) -> Explanation {
        let with_optional = [&*self.in_time, &self.optional].concat();
        let mut counted = [&self.in_time, &with_optional].into_iter();
        counted.find_map(|in_time| self.find_mistake(in_time, reported)).unwrap_or_default()
    }

    /// Describes a common mistake that would produce the `reported` average. `in_time` contains the
    /// answers that a correct average includes.
    fn find_mistake(&self, in_time: &[StationAnswer], reported: f64) -> Option<Explanation> {
        let Self { station_count, late, earlier, .. } = self;
        let total = sum(in_time);
        let count = in_time.len() as f64;
        let average_with =
            |others: &[StationAnswer]| (total + sum(others)) / (count + others.len() as f64);
        let is_reported = |value: f64| (value - reported).abs() < TOLERANCE;
        // Check whether the average omits exactly one answer. Skip this check if there are many
        // answers, because omitting one of them could give the reported value by chance.
        let lacks_one_answer = in_time.len() <= MAX_LISTED_ANSWERS
            && in_time.iter().any(|answer| is_reported((total - answer.value) / (count - 1.0)));
        let (fact, hint) = if !late.is_empty() && is_reported(average_with(late)) {
            (
                "also counts the late answers for earlier batches",
                Part::ReceivingAnswers
                    .advise("the code that receives an answer, which must check its `batch`"),
            )
        } else if count > 0.0 && total > 0.0 && is_reported(total / *station_count as f64) {
            (
                "is the sum divided by the number of all stations",
                Part::Averaging.advise(
                    "the divisor, which must be the number of answers that arrived in time",
                ),
            )
        } else if !earlier.is_empty() && is_reported(average_with(earlier)) {
            (
                "also counts the answers of all earlier batches",
                Part::StartingBatches
                    .advise("the start of a batch, which must reset the sum and the count"),
            )
        } else if count > 0.0
            && total + sum(earlier) > total
            && is_reported((total + sum(earlier)) / count)
        {
            (
                "has the temperatures of all earlier batches in its sum",
                Part::StartingBatches.advise("the start of a batch, which must reset the sum"),
            )
        } else if !earlier.is_empty()
            && total > 0.0
            && is_reported(total / (count + earlier.len() as f64))
        {
            (
                "has the answers of all earlier batches in its count",
                Part::StartingBatches.advise("the start of a batch, which must reset the count"),
            )
        } else if lacks_one_answer {
            (
                "leaves out one answer that arrived in time",
                Part::ReceivingAnswers
                    .advise("the code that receives an answer, also if two answers arrive at once"),
            )
        } else {
            return None;
        };
        Some(Explanation::new(format!(". The reported value {fact}"), hint))
    }

    /// Returns the lines that list the answers, for the failure's details.
    pub(super) fn details(&self) -> Vec<String> {
        let describe =
            |StationAnswer { station, value, .. }| format!("{value} from station {station}");
        let late = list(&self.late, |StationAnswer { station, batch, value }| {
            format!("{value} from station {station} for batch {batch}")
        });
        let mut lines = vec![format!("answers that must count: {}", list(&self.in_time, describe))];
        if !self.optional.is_empty() {
            lines.push(format!("answers that may count: {}", list(&self.optional, describe)));
        }
        if !self.late.is_empty() {
            lines.push(format!("late answers that must be ignored: {late}"));
        }
        lines
    }
}

fn sum(answers: &[StationAnswer]) -> f64 {
    answers.iter().map(|answer| answer.value).sum()
}

fn list(answers: &[StationAnswer], describe: fn(StationAnswer) -> String) -> String {
    let listed: Vec<_> = answers.iter().copied().take(MAX_LISTED_ANSWERS).map(describe).collect();
    match answers.len() - listed.len() {
        _ if listed.is_empty() => "none".to_owned(),
        0 => listed.join(", "),
        more => format!("{}, and {more} more", listed.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn wrong_average_is_explained_only_by_a_mistake_that_gives_that_value() {
        let answers = |batch, values: &[f64]| {
            let answer = |(station, &value)| StationAnswer { station, batch, value };
            values.iter().enumerate().map(answer).collect()
        };
        let answers = BatchAnswers {
            station_count: 10,
            in_time: answers(1, &[10.0, 20.0, 61.0]),
            optional: Vec::new(),
            late: answers(0, &[99.0]),
            earlier: answers(0, &[3.0, 4.0]),
        };
        for (reported, fact) in [
            (190.0 / 4.0, "late answers"),
            (9.1, "number of all stations"),
            (98.0 / 5.0, "also counts the answers of all earlier batches"),
            (98.0 / 3.0, "in its sum"),
            (91.0 / 5.0, "in its count"),
            (15.0, "leaves out one answer"),
        ] {
            let explanation = answers.explain(reported);
            assert!(explanation.facts.contains(fact), "{reported}: {explanation}");
        }
        assert_eq!(answers.explain(12.345), Explanation::default());
        assert_eq!(answers.explain(f64::NAN), Explanation::default());
    }
}
