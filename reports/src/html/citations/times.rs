//! Finds the moments that a line of text cites, and tells them apart from durations.

use std::ops::Range;
use std::sync::LazyLock;

use regex_lite::{Captures, Regex};

/// Matches a time in seconds, or a line of a history file, with the word before it.
static TIME: LazyLock<Regex> = LazyLock::new(|| {
    let seconds = r"(?<whole>\d{1,9})(\.(?<fraction>\d{1,6}))? s|line (?<line>\d{1,9})";
    Regex::new(&format!(r"(^ *|\b(?<word>[A-Za-z]+) )(?<time>{seconds})\b")).expect("a valid regex")
});

/// A moment of a run, as a text cites it.
pub(super) struct CitedTime {
    /// The position of the number and its unit in the line, in bytes.
    pub(super) range: Range<usize>,
    pub(super) at_us: u64,
    /// The maximum error that rounding has caused, in microseconds.
    pub(super) rounding_us: u64,
    /// Whether the time starts its line, as in a list of events.
    pub(super) starts_line: bool,
    /// Whether the text cites a line of a history file instead of a time.
    pub(super) is_line_number: bool,
}

/// Returns the moments that `line` cites. Durations, such as `within 5 s`, are left out.
pub(super) fn find(line: &str) -> Vec<CitedTime> {
    let mut times: Vec<CitedTime> = Vec::new();
    for found in TIME.captures_iter(line) {
        let word = found.name("word").map(|word| word.as_str().to_lowercase());
        let start = found.get(0).map_or(0, |whole| whole.start());
        let is_moment = match word.as_deref() {
            Some(word) if found.name("line").is_some() => word == "in",
            None | Some("at" | "since" | "from" | "until") => true,
            Some("to" | "and") => times.last().is_some_and(|time| time.range.end + 1 == start),
            Some(_) => false,
        };
        times.extend(parse(&found).filter(|_| is_moment));
    }
    times
}

fn parse(found: &Captures<'_>) -> Option<CitedTime> {
    let fraction = found.name("fraction").map_or("", |digits| digits.as_str());
    let line_number = found.name("line");
    let (at_us, rounding_us) = match line_number {
        // The timeline of a history file has one millisecond for each line.
        Some(number) => (number.as_str().parse::<u64>().ok()? * 1000, 0),
        None => (
            format!("{}{fraction:0<6}", &found["whole"]).parse().ok()?,
            10_u64.pow(6 - fraction.len() as u32).div_ceil(2),
        ),
    };
    Some(CitedTime {
        range: found.name("time")?.range(),
        at_us,
        rounding_us,
        starts_line: found.name("word").is_none(),
        is_line_number: line_number.is_some(),
    })
}
