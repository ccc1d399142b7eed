//! Finds the events in a file: EDN maps or JSON objects, alone or in a list, or lines of a log.

use serde_json::{Deserializer, Value, json};

use crate::event::{Event, TYPES};
use crate::{Malformed, edn};

/// The loggers that print events, in old and in new versions of Jepsen.
const LOGGERS: [&str; 2] = ["jepsen.util", "jepsen.print"];
const LEVELS: [&str; 6] = ["TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL"];
/// The most brackets that may be open at once. The EDN reader needs memory and time for each.
const OPEN_BRACKETS: i64 = 20_000;

/// The clients' events in a file.
#[derive(Default)]
pub(crate) struct Events {
    pub(crate) all: Vec<Event>,
    /// Lines of the nemesis and of other loggers.
    pub(crate) skipped: usize,
}

/// Reads a file in any of the formats.
pub(crate) fn read(text: &str) -> Result<Events, Malformed> {
    let mut text = std::borrow::Cow::from(text.trim_start_matches('\u{feff}'));
    if text.contains('\r') {
        text = text.replace("\r\n", "\n").replace('\r', "\n").into();
    }
    check_nesting(&text)?;
    match events(&text) {
        Err(malformed) if malformed.why == edn::UNKNOWN_SPELLING => events(&edn::respelled(&text)),
        result => result,
    }
}

fn check_nesting(text: &str) -> Result<(), Malformed> {
    let (mut open, mut line) = (0, 1);
    for byte in text.bytes() {
        open += i64::from(b"[({".contains(&byte)) - i64::from(b"])}".contains(&byte));
        line += u64::from(byte == b'\n');
        if open > OPEN_BRACKETS {
            return Err(Malformed { line, why: "values are nested too deeply".to_owned() });
        }
    }
    Ok(())
}

fn events(text: &str) -> Result<Events, Malformed> {
    // A whole `jepsen.log` has messages of many lines, and some of them quote events as maps.
    let is_log = text.lines().any(|line| is_of_jepsen(line) && split_event(line).is_some());
    let (mut events, mut rest, mut line) = (Events::default(), text, 1);
    // Whether a line that no logger has begun may go on with a message, or with an event's error.
    let mut is_in_message = false;
    while !rest.is_empty() {
        let start = rest.trim_start_matches(|it: char| {
            it != '\n' && (it.is_whitespace() || "[](),".contains(it))
        });
        let wrong = |why: String| Malformed { line, why };
        let is_map = start.starts_with(['{', '#']) && !(is_log && is_in_message);
        let (fields, after) = if is_map {
            is_in_message = false;
            map(start).map(|(map, after)| (Some(map), after)).map_err(wrong)?
        } else {
            let (first, after) = start.split_once('\n').unwrap_or((start, ""));
            if first.is_empty() || first.starts_with(';') {
                (rest, line) = (after, line + 1);
                continue;
            }
            let is_other = if is_logged(first) {
                !is_of_jepsen(first) && (is_log || split_event(first).is_none())
            } else {
                is_in_message
                    && event_begins(first) != Some(0)
                    && (is_log || split_event(first).is_none())
            };
            let fields = if is_other { None } else { logged(first).map_err(wrong)? };
            is_in_message = fields.as_ref().is_none_or(|it| !it["error"].is_null());
            (fields, after)
        };
        match fields.map(|fields| Event::new(fields, line)).transpose().map_err(wrong)?.flatten() {
            Some(event) => events.all.push(event),
            None => events.skipped += 1,
        }
        line += rest[..rest.len() - after.len()].matches('\n').count() as u64;
        rest = after;
    }
    Ok(events)
}

/// The EDN map or JSON object with which `text` begins, and the rest.
fn map(text: &str) -> Result<(Value, &str), String> {
    if !text.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"')) {
        return edn::read(text);
    }
    let mut objects = Deserializer::from_str(text).into_iter();
    let object = objects.next().expect("the text has a brace");
    let object = object.map_err(|why| {
        let said = why.to_string();
        format!("it is no JSON object: {}", said.split(" at line ").next().unwrap_or_default())
    })?;
    Ok((object, &text[objects.byte_offset()..]))
}

/// Whether a logger has begun the line, with its level among the first words.
fn is_logged(line: &str) -> bool {
    let level = |word: &str| LEVELS.iter().any(|it| word.trim_start_matches('[').starts_with(it));
    line.split_whitespace().take_while(|word| !word.starts_with(':')).take(4).any(level)
}

fn is_of_jepsen(line: &str) -> bool {
    LOGGERS.iter().any(|logger| line.contains(logger)) && is_logged(line)
}

/// The number of words before a process and a keyword. They begin an event, if only a garbled one.
fn event_begins(line: &str) -> Option<usize> {
    let mut pairs = line.split_whitespace().zip(line.split_whitespace().skip(1));
    pairs.position(|(process, next)| process.parse::<u64>().is_ok() && next.starts_with(':'))
}

/// Splits `PREFIX 3 :ok :read 7` into process, type and the rest.
fn split_event(line: &str) -> Option<(&str, &str, &str)> {
    let (mut rest, mut process) = (line, "");
    while let Some((word, after)) = rest.split_once(char::is_whitespace) {
        let is_type = word.strip_prefix(':').is_some_and(|it| TYPES.contains(&it));
        if is_type && (process.parse::<u64>().is_ok() || process.ends_with("nemesis")) {
            return Some((process, word, after));
        }
        (process, rest) = (word, after.trim_start());
    }
    None
}

/// The fields of an event in a line of a log; none for the nemesis, and for other messages of the
/// logger that prints events.
fn logged(line: &str) -> Result<Option<Value>, String> {
    let Some((process, kind, rest)) = split_event(line) else {
        if is_logged(line) && event_begins(line).is_none() {
            return Ok(None);
        }
        return Err("expected an EDN map, a JSON object, or process, :type, :f and value".into());
    };
    let Ok(process) = process.parse::<u64>() else { return Ok(None) };
    let (f, rest) = edn::read(rest)?;
    let (value, rest) = edn::read(rest)?;
    let error = Some(rest.trim()).filter(|error| !error.is_empty() && !error.starts_with(';'));
    Ok(Some(json!({ "process": process, "type": kind, "f": f, "value": value, "error": error })))
}
