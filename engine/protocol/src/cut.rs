//! Texts of a submission, made short enough to be written down.
//!
//! A submission may panic with megabytes. Its text is cut where it is first written down, and says
//! how much is missing. Cutting it once more, by the same measure, changes nothing.

use crate::{Failure, Record};

/// Most characters of one text, the note on what was cut included.
const TEXT_CHARS: usize = 2_000;

/// Room for that note.
const NOTE_CHARS: usize = 48;

/// Characters that each line of a list costs besides its own: quotes and a comma in JSON.
const LINE_CHARS: usize = 4;

/// How much of a list of lines is kept.
#[derive(Clone, Copy)]
struct Room {
    /// Lines, the note on what was cut included.
    lines: usize,
    /// Characters of all of them.
    chars: usize,
}

/// Room for a failure's details, and for warnings.
const DETAILS: Room = Room { lines: 200, chars: 24_000 };

/// Room for the history of an exploration, which is ours and not a submission's.
const HISTORY: Room = Room { lines: 10_000, chars: 80_000 };

/// Most situations of an exploration's run; a usual one has some hundred.
const SITUATIONS: usize = 4_000;

/// `text`, cut where it has more than 2 000 characters; a note at its end says how many are
/// missing.
#[must_use]
pub fn cut(text: &str) -> String {
    if text.char_indices().nth(TEXT_CHARS).is_none() {
        return text.to_owned();
    }
    let kept = TEXT_CHARS - NOTE_CHARS;
    let end = text.char_indices().nth(kept).map_or(text.len(), |(end, _)| end);
    format!("{}… [{} characters cut]", &text[..end], text[end..].chars().count())
}

/// As many of these lines as there is room for, each of them [`cut`]; a note at the end says how
/// many are missing.
fn cut_lines(lines: &[String], room: Room) -> Vec<String> {
    let all = lines.len();
    let cost = |line: &String| line.chars().count() + LINE_CHARS;
    // Nobody looks at more lines than there can be.
    let mut kept: Vec<String> = lines.iter().take(room.lines).map(|line| cut(line)).collect();
    let mut chars: usize = kept.iter().map(cost).sum();
    if kept.len() == all && chars <= room.chars {
        return kept;
    }
    while kept.len() >= room.lines || chars > room.chars - NOTE_CHARS {
        let Some(last) = kept.pop() else { break };
        chars -= cost(&last);
    }
    kept.push(format!("… [{} lines cut]", all - kept.len()));
    kept
}

impl Failure {
    /// The same failure with each of its texts cut to a length that can be written down.
    #[must_use]
    pub fn bounded(self) -> Self {
        Self {
            kind: self.kind,
            message: cut(&self.message),
            property: self.property.as_deref().map(|name| cut(name).into()),
            step: self.step.as_deref().map(cut),
            location: self.location.as_deref().map(cut),
            details: cut_lines(&self.details, DETAILS),
        }
    }
}

impl Record {
    /// The same record with each text that a submission can make longer cut: as a line of JSON it
    /// is shorter than [`MAX_RECORD_BYTES`](crate::MAX_RECORD_BYTES), whatever was said.
    #[must_use]
    pub fn bounded(mut self) -> Self {
        self.failure = self.failure.map(Failure::bounded);
        self.warnings = cut_lines(&self.warnings, DETAILS);
        self.history = cut_lines(&self.history, HISTORY);
        self.situations.truncate(SITUATIONS);
        for watched in &mut self.watched {
            watched.not_observed = watched.not_observed.as_deref().map(cut);
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;
    use crate::{Clock, FailureKind, MAX_RECORD_BYTES, PROTOCOL, Verdict, Watched};

    /// Text that is short, long, of many bytes a character, or longer in JSON than it is.
    fn text() -> impl Strategy<Value = String> {
        let piece = prop_oneof!["\\PC{0,12}", "[\\x00-\\x1f\"\\\\]{0,12}", Just("ä🦀".to_owned())];
        (piece, prop_oneof![Just(1_usize), 1..700_usize])
            .prop_map(|(piece, times)| piece.repeat(times))
    }

    fn lines() -> impl Strategy<Value = Vec<String>> {
        (vec(text(), 0..4), prop_oneof![Just(1_usize), 1..80_usize])
            .prop_map(|(lines, times)| vec![lines; times].concat())
    }

    fn record(message: String, details: Vec<String>, more: Vec<String>) -> Record {
        let watched = |reason: &String| Watched {
            violated: false,
            property: "log matching".to_owned(),
            checks: u64::MAX,
            not_observed: Some(reason.clone()),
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
            watched: more.iter().take(16).map(watched).collect(),
            warnings: details.clone(),
            history: details.iter().chain(&more).cloned().collect(),
            leads: [crate::Lead::ForgottenVote].into(),
            situations: vec![u32::MAX; 2 * SITUATIONS],
            failure: Some(Failure {
                property: Some(message.as_str().into()),
                step: Some(message.clone()),
                location: Some(message.clone()),
                details: more,
                ..Failure::new(FailureKind::Panic, message)
            }),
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
        fn what_is_cut_begins_as_it_did_and_counts_what_is_missing(text in text()) {
            let short = cut(&text);
            prop_assert!(short.chars().count() <= TEXT_CHARS);
            prop_assert_eq!(&cut(&short), &short);
            if text.chars().count() <= TEXT_CHARS {
                prop_assert_eq!(short, text);
            } else {
                let (head, note) = short.rsplit_once("… [").expect("a note");
                let cut = note.trim_end_matches(" characters cut]");
                let cut: usize = cut.parse().expect("a number");
                prop_assert!(text.starts_with(head));
                prop_assert_eq!(head.chars().count() + cut, text.chars().count());
            }
        }

        #[test]
        fn a_record_fits_whatever_was_said_and_keeps_its_verdict(
            message in text(),
            details in lines(),
            more in lines(),
        ) {
            let long = record(message, details, more);
            let (verdict, kind) = (long.verdict, FailureKind::Panic);
            let short = long.bounded();
            let bytes = serde_json::to_vec(&short).expect("JSON").len();
            prop_assert!(bytes < MAX_RECORD_BYTES, "{} bytes", bytes);
            let is = (short.verdict, short.failure.as_ref().map(|failure| failure.kind));
            prop_assert_eq!(is, (verdict, Some(kind)));
            prop_assert_eq!(&short.clone().bounded(), &short);
        }
    }

    #[test]
    fn the_worst_of_all_records_fits() {
        let worst = || "\u{1}".repeat(3_000_000);
        let long = record(worst(), vec![worst(); 100], vec!["\u{1}".repeat(1_900); 100]);
        let bytes = serde_json::to_vec(&long.bounded()).expect("JSON").len();
        assert!((MAX_RECORD_BYTES / 2..MAX_RECORD_BYTES).contains(&bytes), "{bytes} bytes");
    }

    #[test]
    fn lines_that_are_missing_are_counted() {
        let many: Vec<String> = (0..1_000).map(|number| format!("line {number}")).collect();
        let kept = cut_lines(&many, DETAILS);
        assert_eq!(kept.len(), 200);
        assert_eq!(kept[198..], ["line 198".to_owned(), "… [801 lines cut]".to_owned()]);
        assert_eq!(cut_lines(&many[..200], DETAILS), many[..200]);
    }
}
