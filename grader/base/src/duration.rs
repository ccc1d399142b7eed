//! Parses and formats durations with units, such as `500ms` or `1h 30m`.

use std::time::Duration;

use jiff::SpanRelativeTo;
use jiff::fmt::friendly::{SpanParser, SpanPrinter};

/// Parses a duration with units. A day has 24 hours. Returns `None` if `text` is invalid or
/// negative, or if it uses months or years, whose length varies.
pub fn parse(text: &str) -> Option<Duration> {
    let span = SpanParser::new().parse_span(text).ok()?;
    span.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?.try_into().ok()
}

/// Formats `duration` so that [`parse`] accepts the result. The largest unit is the hour.
pub fn format(duration: Duration) -> String {
    SpanPrinter::new().unsigned_duration_to_string(&duration)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parse_accepts_short_and_long_units() {
        for (text, milliseconds, formatted) in [
            ("500ms", 500, "500ms"),
            ("60s", 60_000, "1m"),
            ("1.5s", 1_500, "1s 500ms"),
            ("10m", 600_000, "10m"),
            ("10 min", 600_000, "10m"),
            ("5400s", 5_400_000, "1h 30m"),
            ("1h30m", 5_400_000, "1h 30m"),
            ("2 hours", 7_200_000, "2h"),
            ("1day 2h", 93_600_000, "26h"),
        ] {
            let duration = Duration::from_millis(milliseconds);
            assert_eq!(parse(text), Some(duration), "{text}");
            assert_eq!(format(duration), formatted);
            assert_eq!(parse(formatted), Some(duration));
        }
    }

    #[test]
    fn parse_rejects_negative_and_ambiguous_durations() {
        for text in ["", "10", "-5s", "5s ago", "1month", "1M", "1y", "10 parsecs"] {
            assert_eq!(parse(text), None, "{text}");
        }
    }
}
