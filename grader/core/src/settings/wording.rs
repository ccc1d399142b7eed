//! What is wrong with a TOML file, in the words of its readers. The parser speaks of its own types.

use crate::suggest::hint;

/// The parser's message, in one line.
pub(super) fn plain(message: &str) -> String {
    let message = message.lines().collect::<Vec<_>>().join("; ");
    let missing =
        || Some(format!("the key {} is missing", message.strip_prefix("missing field ")?));
    let told = unknown_key(&message).or_else(|| wrong_type(&message)).or_else(missing);
    told.unwrap_or(message)
}

/// From "unknown field `cuont`, expected one of `count`, `seed`".
fn unknown_key(message: &str) -> Option<String> {
    let (key, known) = message.strip_prefix("unknown field `")?.split_once("`, expected ")?;
    let mut known: Vec<&str> = known.split('`').skip(1).step_by(2).collect();
    let is_top_level = known.contains(&"limits");
    if is_top_level {
        known.extend(reports::format::ALL.iter().map(|format| format.name));
    }
    let meant = match (hint(key, known.iter().copied()), known.len()) {
        _ if OF_LIMITS.contains(&key) && is_top_level => {
            "; it belongs in the table [limits]".to_owned()
        }
        (meant, _) if !meant.is_empty() => meant,
        (_, 0..=FEW) => format!("; there are {}", known.join(", ")),
        _ => String::new(),
    };
    let shown: String = key.chars().take(SHOWN).collect();
    let rest = if shown.len() < key.len() { "…" } else { "" };
    Some(format!("there is no key `{shown}{rest}` here{meant}"))
}

/// Keys that have a flag of the same name, and a table of their own in the file.
const OF_LIMITS: &[&str] = &["time-limit", "rpc-limit", "byte-limit", "busy-limit"];

/// Most characters of a key that are shown.
const SHOWN: usize = 60;

/// Most keys that are listed where none is like the one that was written.
const FEW: usize = 12;

/// From "invalid type: string \"5\", expected u32".
fn wrong_type(message: &str) -> Option<String> {
    let wrong = message.strip_prefix("invalid type: ");
    let (_, expected) =
        wrong.or(message.strip_prefix("invalid value: "))?.rsplit_once("expected ")?;
    let expected = match expected {
        "a boolean" => "true or false",
        "a string" | "path string" => "text in quotation marks",
        "a sequence" => "a list in brackets, such as [\"a\", \"b\"]",
        "u8" => "a whole number from 0 to 255",
        "u32" | "u64" | "usize" => "a whole number, 0 or more",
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
    fn a_wrong_type_is_told_in_the_words_of_toml() {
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
            ("profile = { x = 3 }", "a table of settings"),
        ] {
            let wrong = parse::<Settings>(line).expect_err(line).to_string();
            assert_eq!(wrong, format!(":1: expected {expected}, in `{line}`"));
        }
    }

    #[test]
    fn an_unknown_key_is_told_with_what_is_there() {
        let wrong = |text: &str| parse::<Settings>(text).expect_err(text).to_string();
        assert_eq!(wrong("xyzzy = 1"), ":1: there is no key `xyzzy` here, in `xyzzy = 1`");
        assert_eq!(
            wrong("csv = 'a'\nmarkdwon = 'b'"),
            ":2: there is no key `markdwon` here (did you mean `markdown`?), in `markdwon = 'b'`"
        );
        assert_eq!(
            wrong("rpc-limit = 9"),
            ":1: there is no key `rpc-limit` here; it belongs in the table [limits], in \
             `rpc-limit = 9`"
        );
        assert_eq!(
            wrong("late = { xyzzy = 1 }"),
            ":1: there is no key `xyzzy` here; there are due, time-zone, date-order, days, \
             penalty, grace-days, in \
             `late = { xyzzy = 1 }`"
        );
    }
}
