//! Extracts the events from a history file. The events can be EDN maps or JSON objects, optionally
//! inside a list, or lines of a log.

use serde_json::{Deserializer, Value, json};

use crate::event::{EVENT_TYPES, Events};
use crate::{Malformed, edn};

/// The names of the loggers that print events, in old and in new versions of Jepsen.
const EVENT_LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];
const LOG_LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];
/// Maximum number of brackets that may be open at once. The EDN parser needs memory and time for
/// each open bracket.
const MAX_OPEN_BRACKETS: i64 = 20_000;

/// Parses the contents of a history file in any supported format.
pub(crate) fn read(text: &str) -> Result<Events, Malformed> {
    let mut text = std::borrow::Cow::from(text.trim_start_matches('\u{feff}'));
    if text.contains('\r') {
        text = text.replace("\r\n", "\n").replace('\r', "\n").into();
    }
    check_nesting(&text)?;
    match parse_events(&text) {
        Err(malformed) if malformed.why == edn::UNSUPPORTED_TOKEN => {
            parse_events(&edn::normalize_tokens(&text))
        }
        result => result,
    }
}

fn check_nesting(text: &str) -> Result<(), Malformed> {
    let (mut open, mut line) = (0, 1);
    for byte in text.bytes() {
        open += i64::from(b"[({".contains(&byte)) - i64::from(b"])}".contains(&byte));
        line += u64::from(byte == b'\n');
        if open > MAX_OPEN_BRACKETS {
            return Err(Malformed { line, why: "the values are nested too deeply".to_owned() });
        }
    }
    Ok(())
}

fn parse_events(text: &str) -> Result<Events, Malformed> {
    // Detect a complete `jepsen.log`. Such a log has multi-line messages, and maps that are quoted
    // in these messages must not be parsed as events.
    let is_log = text.lines().any(|line| is_from_event_logger(line) && split_event(line).is_some());
    let (mut events, mut rest, mut line) = (Events::default(), text, 1);
    // Whether a line without a log prefix may be the continuation of a log message or of an event's
    // error.
    let mut is_in_message = false;
    while !rest.is_empty() {
        let start = rest.trim_start_matches(|character: char| {
            character != '\n' && (character.is_whitespace() || "[](),".contains(character))
        });
        let malformed = |why: String| Malformed { line, why };
        let is_map = start.starts_with(['{', '#']) && !(is_log && is_in_message);
        let (fields, after) = if is_map {
            is_in_message = false;
            parse_map(start).map(|(map, after)| (Some(map), after)).map_err(malformed)?
        } else {
            let (first_line, after) = start.split_once('\n').unwrap_or((start, ""));
            if first_line.is_empty() || first_line.starts_with(';') {
                (rest, line) = (after, line + 1);
                continue;
            }
            let is_unrelated = if has_log_level(first_line) {
                !is_from_event_logger(first_line) && (is_log || split_event(first_line).is_none())
            } else {
                is_in_message
                    && find_event_start(first_line) != Some(0)
                    && (is_log || split_event(first_line).is_none())
            };
            let fields =
                if is_unrelated { None } else { parse_log_line(first_line).map_err(malformed)? };
            is_in_message = fields.as_ref().is_none_or(|fields| !fields["error"].is_null());
            (fields, after)
        };
        events.push(fields, line)?;
        line += rest[..rest.len() - after.len()].matches('\n').count() as u64;
        rest = after;
    }
    Ok(events)
}

/// Parses the EDN map or JSON object at the start of `text`. Returns the value and the remaining
/// text.
fn parse_map(text: &str) -> Result<(Value, &str), String> {
    if !text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"')) {
        return edn::read(text);
    }
    let mut objects = Deserializer::from_str(text).into_iter();
    let object = objects.next().expect("the text has a brace");
    let object = object.map_err(|error| {
        let message = error.to_string();
        format!(
            "the event is not a valid JSON object: {}",
            message.split(" at line ").next().unwrap_or_default()
        )
    })?;
    Ok((object, &text[objects.byte_offset()..]))
}

/// Returns whether `line` starts a log message, which means that one of its first words is a log
/// level.
fn has_log_level(line: &str) -> bool {
    let is_level =
        |word: &str| LOG_LEVELS.iter().any(|level| word.trim_start_matches('[').starts_with(level));
    line.split_whitespace().take_while(|word| !word.starts_with(':')).take(4).any(is_level)
}

fn is_from_event_logger(line: &str) -> bool {
    EVENT_LOGGERS.iter().any(|logger| line.contains(logger)) && has_log_level(line)
}

/// Returns the index of the first word in `line` that is a process number followed by a keyword.
/// Such a pair starts an event, although the event may be malformed.
fn find_event_start(line: &str) -> Option<usize> {
    let mut pairs = line.split_whitespace().zip(line.split_whitespace().skip(1));
    pairs.position(|(process, next)| process.parse::<u64>().is_ok() && next.starts_with(':'))
}

/// Splits a log line such as `PREFIX 3 :ok :read 7` into the process, the event type and the rest.
fn split_event(line: &str) -> Option<(&str, &str, &str)> {
    let (mut rest, mut process) = (line, "");
    while let Some((word, after)) = rest.split_once(char::is_whitespace) {
        let is_type = word.strip_prefix(':').is_some_and(|keyword| EVENT_TYPES.contains(&keyword));
        if is_type && (process.parse::<u64>().is_ok() || process.ends_with("nemesis")) {
            return Some((process, word, after));
        }
        (process, rest) = (word, after.trim_start());
    }
    None
}

/// Parses the fields of the event in a log line. Returns `Ok(None)` for a nemesis event, and for a
/// log message that contains no event.
fn parse_log_line(line: &str) -> Result<Option<Value>, String> {
    let Some((process, kind, rest)) = split_event(line) else {
        if has_log_level(line) && find_event_start(line).is_none() {
            return Ok(None);
        }
        return Err("cannot parse this line. Expected an EDN map, a JSON object, or a Jepsen log \
                    line with a process, a `:type`, an `:f` and a value"
            .into());
    };
    let Ok(process) = process.parse::<u64>() else { return Ok(None) };
    let (f, rest) = edn::read(rest)?;
    let (value, rest) = edn::read(rest)?;
    let error = Some(rest.trim()).filter(|error| !error.is_empty() && !error.starts_with(';'));
    Ok(Some(json!({ "process": process, "type": kind, "f": f, "value": value, "error": error })))
}
