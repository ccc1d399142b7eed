//! Truncates the strings and lists in a failure or a record, so that the record stays below its
//! maximum size.

use crate::cut::{TRUNCATION_NOTE_CHARS, cut};
use crate::hint::Hint;
use crate::{Failure, NotObserved, Record, Warning, WarningKind};

/// Number of characters that JSON adds to each line in a list, for the quotes and the comma.
const LINE_OVERHEAD_CHARS: usize = 4;

/// The size limits for a list of lines.
#[derive(Clone, Copy)]
struct ListLimits {
    /// Maximum number of lines, including the truncation note.
    max_lines: usize,
    /// Maximum total number of characters in all lines.
    max_chars: usize,
}

/// The size limits for the details of a failure, and for the list of warnings.
const DETAILS_LIMITS: ListLimits = ListLimits { max_lines: 200, max_chars: 24_000 };

/// Maximum length of the property or the source location in the kind of a warning, in bytes.
const MAX_SUBJECT_BYTES: usize = 200;

/// The size limits for the event history of an exploration run. The toolkit writes this history,
/// not the submission.
const HISTORY_LIMITS: ListLimits = ListLimits { max_lines: 10_000, max_chars: 80_000 };

/// Maximum number of coverage IDs in the record of an exploration run. A typical run has a few
/// hundred.
const MAX_SITUATIONS: usize = 4_000;

/// Truncates each line with [`cut`], and drops the lines that do not fit within `limits`. If lines
/// are dropped, a final note gives their number.
fn cut_lines(lines: &[String], limits: ListLimits) -> Vec<String> {
    let total_lines = lines.len();
    let cost = |line: &String| line.chars().count() + LINE_OVERHEAD_CHARS;
    // Process at most `max_lines` lines, because the rest would be dropped anyway.
    let mut kept_lines: Vec<String> =
        lines.iter().take(limits.max_lines).map(|line| cut(line)).collect();
    let mut chars: usize = kept_lines.iter().map(cost).sum();
    if kept_lines.len() == total_lines && chars <= limits.max_chars {
        return kept_lines;
    }
    while kept_lines.len() >= limits.max_lines || chars > limits.max_chars - TRUNCATION_NOTE_CHARS {
        let Some(last) = kept_lines.pop() else { break };
        chars -= cost(&last);
    }
    kept_lines.push(format!("… [{} lines omitted]", total_lines - kept_lines.len()));
    kept_lines
}

/// Truncates `warnings` like the details of a failure. A warning loses its kind if the kind's
/// subject is too long, or contains a control character, which needs six bytes in JSON.
fn cut_warnings(warnings: Vec<Warning>) -> Vec<Warning> {
    let (messages, kinds): (Vec<_>, Vec<_>) =
        warnings.into_iter().map(|warning| (warning.message, warning.kind)).unzip();
    let fits = |subject: &String| {
        subject.len() <= MAX_SUBJECT_BYTES && !subject.contains(char::is_control)
    };
    let lines = cut_lines(&messages, DETAILS_LIMITS).into_iter().zip(messages).zip(kinds);
    let to_warning = |((line, message), mut kind): ((String, String), Option<WarningKind>)| {
        let is_omission_note = line != cut(&message);
        kind.take_if(|kind| is_omission_note || kind.subject_mut().is_some_and(|text| !fits(text)));
        Warning { message: line, kind }
    };
    lines.map(to_warning).collect()
}

impl Failure {
    /// Returns this failure with all of its strings truncated to a length that fits into a record.
    #[must_use]
    pub fn bounded(self) -> Self {
        let cut_hint = |mut hint: Box<Hint>| {
            hint.sentences.iter_mut().for_each(|sentence| *sentence = cut(sentence));
            hint
        };
        Self {
            kind: self.kind,
            message: cut(&self.message),
            property: self.property.as_deref().map(|name| cut(name).into()),
            step: self.step.as_deref().map(cut),
            location: self.location.as_deref().map(cut),
            details: cut_lines(&self.details, DETAILS_LIMITS),
            hint: self.hint.map(cut_hint),
            detail_hint: self.detail_hint.map(cut_hint),
            key: self.key,
        }
    }
}

impl Record {
    /// Truncates every string in this record whose length a submission can influence. The result is
    /// always shorter than [`MAX_RECORD_BYTES`](crate::MAX_RECORD_BYTES) as a line of JSON.
    #[must_use]
    pub fn bounded(mut self) -> Self {
        self.failure = self.failure.map(Failure::bounded);
        self.final_failure = self.final_failure.map(|failure| Box::new(failure.bounded()));
        // `log_focus` filters the log by a key. Drop the filter if its key is too long, because a
        // truncated key would match no event.
        self.log_focus.take_if(|focus| cut(&focus.key) != focus.key);
        self.warnings = cut_warnings(self.warnings);
        self.history = cut_lines(&self.history, HISTORY_LIMITS);
        self.situations.truncate(MAX_SITUATIONS);
        self.measurements.truncate(crate::Measurement::MAX_PER_TEST);
        let reasons = self.watched.iter_mut().filter_map(|watched| watched.not_observed.as_mut());
        reasons.filter_map(NotObserved::custom_text_mut).for_each(|text| *text = cut(text));
        self
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::{Clock, FailureKind, MAX_RECORD_BYTES, PROTOCOL, Verdict, Watched};

    /// Generates short and long strings, including multi-byte characters and characters that JSON
    /// must escape.
    fn arb_text() -> impl Strategy<Value = String> {
        let piece = prop_oneof!["\\PC{0,12}", "[\\x00-\\x1f\"\\\\]{0,12}", Just("ä🦀".to_owned())];
        (piece, prop_oneof![Just(1_usize), 1..700_usize])
            .prop_map(|(piece, times)| piece.repeat(times))
    }

    fn arb_lines() -> impl Strategy<Value = Vec<String>> {
        (vec(arb_text(), 0..4), prop_oneof![Just(1_usize), 1..80_usize])
            .prop_map(|(lines, times)| vec![lines; times].concat())
    }

    fn record(message: String, details: Vec<String>, extra_lines: Vec<String>) -> Record {
        let watched = |reason: &String| Watched {
            violated: false,
            property: "log matching".to_owned(),
            checks: u64::MAX,
            not_observed: Some(reason.clone().into()),
            avoidable: true,
        };
        Record {
            protocol: PROTOCOL,
            nonce: "0".repeat(64),
            test: "part2/consensus-no-failure".to_owned(),
            seed: u64::MAX,
            clock: Clock::Sim,
            verdict: Verdict::Fail,
            cause: Some(crate::Cause::Refused),
            is_replacement: true,
            is_unsupported: true,
            keeps_points: true,
            was_paced: true,
            watched: extra_lines.iter().take(16).map(watched).collect(),
            warnings: details
                .iter()
                .map(|text| Warning::at("a".repeat(MAX_SUBJECT_BYTES), text))
                .collect(),
            history: details.iter().chain(&extra_lines).cloned().collect(),
            measurements: vec![
                crate::Measurement {
                    name: "a".repeat(80),
                    value: f64::MAX,
                    limit: f64::MAX
                };
                2 * crate::Measurement::MAX_PER_TEST
            ],
            leads: [crate::Lead::ForgottenVote].into(),
            situations: vec![u32::MAX; 2 * MAX_SITUATIONS],
            failure: Some(Failure {
                property: Some(message.as_str().into()),
                step: Some(message.clone()),
                location: Some(message.clone()),
                details: extra_lines,
                ..Failure::new(FailureKind::Panic, message)
            }),
            // Only the grader sets this field, after it has received the record.
            final_failure: None,
            log_focus: None,
            virtual_s: f64::MAX,
            wall_s: f64::MAX,
            cpu_s: f64::MAX,
            servers: u32::MAX,
            rpcs: u64::MAX,
            bytes: u64::MAX,
            commits: u64::MAX,
            lacks_log: true,
            steps: u64::MAX,
            trace_hash: "0".repeat(16),
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(64))]

        #[test]
        fn truncated_run_record_fits_the_size_limit_with_the_same_verdict(
            message in arb_text(),
            details in arb_lines(),
            more in arb_lines(),
        ) {
            let long = record(message, details, more);
            let (verdict, kind) = (long.verdict, FailureKind::Panic);
            let short = long.bounded();
            let bytes = serde_json::to_vec(&short).expect("JSON").len();
            prop_assert!(bytes < MAX_RECORD_BYTES, "{} bytes", bytes);
            let actual = (short.verdict, short.failure.as_ref().map(|failure| failure.kind));
            prop_assert_eq!(actual, (verdict, Some(kind)));
            prop_assert_eq!(&short.clone().bounded(), &short);
        }
    }

    #[test]
    fn worst_case_run_record_fits_the_size_limit_after_truncation() {
        let worst = || "\u{1}".repeat(3_000_000);
        let long = record(worst(), vec![worst(); 100], vec!["\u{1}".repeat(1_900); 100]);
        let bytes = serde_json::to_vec(&long.bounded()).expect("JSON").len();
        assert!((MAX_RECORD_BYTES / 2..MAX_RECORD_BYTES).contains(&bytes), "{bytes} bytes");
    }

    #[test]
    fn truncated_list_shows_the_number_of_omitted_lines() {
        let many: Vec<String> = (0..1_000).map(|number| format!("line {number}")).collect();
        let kept_lines = cut_lines(&many, DETAILS_LIMITS);
        assert_eq!(kept_lines.len(), 200);
        assert_eq!(kept_lines[198..], ["line 198".to_owned(), "… [801 lines omitted]".to_owned()]);
        assert_eq!(cut_lines(&many[..200], DETAILS_LIMITS), many[..200]);
    }
}
