//! Rewrites the TOML parser's error messages for users, because the original messages refer to Rust
//! types.

use crate::suggest::hint;

/// Converts an error message of the TOML parser into a one-line message for users.
pub(super) fn simplify_error(message: &str) -> String {
    let message = message.lines().collect::<Vec<_>>().join("; ");
    let missing =
        || Some(format!("the required key {} is missing", message.strip_prefix("missing field ")?));
    let simplified =
        reword_unknown_key(&message).or_else(|| reword_wrong_type(&message)).or_else(missing);
    simplified.unwrap_or(message)
}

/// Rewrites a message such as "unknown field `cuont`, expected one of `count`, `seed`". Returns
/// `None` for other kinds of message.
fn reword_unknown_key(message: &str) -> Option<String> {
    let (key, valid_keys) = message.strip_prefix("unknown field `")?.split_once("`, expected ")?;
    let valid_keys: Vec<&str> = valid_keys.split('`').skip(1).step_by(2).collect();
    let is_top_level = valid_keys.contains(&"toolkit");
    let suggestion = match (hint(key, valid_keys.iter().copied()), valid_keys.len()) {
        // A user may expect a limit at the top level, because the limit is also a flag.
        _ if protocol::limits::NAMES.contains(&key) && is_top_level => {
            " (move this key into the `[limits]` table)".to_owned()
        }
        (suggestion, _) if !suggestion.is_empty() => suggestion,
        (_, 0..=MAX_LISTED_KEYS) => format!(" (the valid keys here are {})", valid_keys.join(", ")),
        _ => " (docs/settings.md in the manual lists the keys of each table)".to_owned(),
    };
    let short_key: String = key.chars().take(MAX_KEY_CHARS).collect();
    let ellipsis = if short_key.len() < key.len() { "…" } else { "" };
    Some(format!("unknown key `{short_key}{ellipsis}`{suggestion}"))
}

/// Maximum number of characters of an unknown key that an error message shows.
const MAX_KEY_CHARS: usize = 60;

/// Maximum number of valid keys that an error message lists if no valid key is similar to the
/// unknown key.
const MAX_LISTED_KEYS: usize = 12;

/// Rewrites a message about an invalid type or value, such as
/// `invalid type: string "5", expected u32`. Returns `None` for other kinds of message.
fn reword_wrong_type(message: &str) -> Option<String> {
    let detail = message.strip_prefix("invalid type: ");
    let (_, expected) =
        detail.or(message.strip_prefix("invalid value: "))?.rsplit_once("expected ")?;
    let expected = match expected {
        "a boolean" => "true or false",
        "a string" | "path string" => "text in quotation marks",
        "a sequence" => "a list in brackets, such as [\"a\", \"b\"]",
        "u8" => "a whole number from 0 to 255",
        "u32" | "u64" | "usize" => "a whole number that is 0 or greater",
        "i64" => "a whole number without quotation marks",
        "f64" => "a number without quotation marks",
        other if other.starts_with("struct ") || other == "a map" => "a table of keys and values",
        other => other,
    };
    Some(format!("expected {expected}"))
}

#[cfg(test)]
mod tests {
    use crate::settings::{Settings, parse};

    #[test]
    fn type_error_describes_the_expected_toml_value_in_plain_words() {
        for (line, expected) in [
            ("suite = 'part1'", "a list in brackets, such as [\"a\", \"b\"]"),
            ("fail-fast = 1", "true or false"),
            ("test = 3", "text in quotation marks"),
            ("json = 3", "text in quotation marks"),
            ("vlevel = 300", "a whole number from 0 to 255"),
            ("vlevel = 'x'", "a whole number from 0 to 255"),
            ("count = '5'", "a whole number without quotation marks"),
            ("suite-time-limit = 'x'", "a number without quotation marks"),
            ("points = 3", "a table of keys and values"),
            ("suites = 3", "a table of keys and values"),
            ("profile = { x = 3 }", "a TOML table of settings"),
        ] {
            let message = parse::<Settings>(line).expect_err(line).to_string();
            assert_eq!(message, format!(":1: expected {expected}. The line is `{line}`"));
        }
    }

    #[test]
    fn error_for_an_unknown_key_suggests_valid_keys() {
        let error_for = |text: &str| parse::<Settings>(text).expect_err(text).to_string();
        assert_eq!(
            error_for("xyzzy = 1"),
            ":1: unknown key `xyzzy` (docs/settings.md in the manual lists the keys of each \
             table). The line is `xyzzy = 1`"
        );
        assert_eq!(
            error_for("csv = 'a'\nmarkdwon = 'b'"),
            ":2: unknown key `markdwon` (did you mean `markdown`?). The line is `markdwon = 'b'`"
        );
        assert_eq!(
            error_for("rpc-limit = 9"),
            ":1: unknown key `rpc-limit` (move this key into the `[limits]` table). The line is \
             `rpc-limit = 9`"
        );
        assert_eq!(
            error_for("late = { xyzzy = 1 }"),
            ":1: unknown key `xyzzy` (the valid keys here are due, time-zone, date-order, days, \
             penalty, grace-days, grace-days-per-lab). The line is `late = { xyzzy = 1 }`"
        );
        let in_suite = error_for("[suites.part1]\nmarkdwon = 'b'");
        assert!(
            in_suite.contains("the valid keys here are time-limit")
                && !in_suite.contains("markdown")
        );
    }
}
