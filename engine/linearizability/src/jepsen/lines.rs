//! Retains the parser of version 0.3. Each line contains one event, as an EDN map, as a JSON object
//! with the same field names, or in the format of Jepsen's text log.
//!
//! Version 0.3 interprets a few fields differently from `grader linearizable`. This module rewrites
//! these fields before the check, so that a course's histories keep their results.

use serde_json::Value;

use super::edn::EdnParser;
use super::{Checked, EVENT_TYPES, Events, Malformed, Registers};

/// The error with which [`check_register`] marks a compare-and-set that found a different value.
const MISMATCH_ERROR: &str = "mismatch";

/// Parses a key/value history with get, put and append operations, and checks it in at most `steps`
/// search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_kv(text: &str, steps: u64) -> Result<Checked, Malformed> {
    let mut events = parse_events(text)?;
    // Ignore the key of a completion, even if it differs from the key of the call.
    for completion in events.all.iter_mut().filter(|event| event.kind != "invoke") {
        if let (None, Some([_, value])) =
            (completion.key.take(), completion.value.as_array().map(Vec::as_slice))
        {
            completion.value = value.clone();
        }
    }
    events.check_kv(steps)
}

/// Parses a register history with read, write and compare-and-set operations, and checks it in at
/// most `steps` search steps.
///
/// # Errors
/// Returns an error if a line is malformed.
pub fn check_register(text: &str, steps: u64) -> Result<Checked, Malformed> {
    let mut events = parse_events(text)?;
    for event in &mut events.all {
        // Only the field `key` of the invocation selects a register. A call without this field gets
        // an empty key, so that its value is not read as a `[key value]` pair.
        event.key = (event.kind == "invoke").then(|| event.key.take().unwrap_or_default());
        // A failed compare-and-set proves that the value was different only if the event has no
        // error. After an error such as a refused connection, no comparison took place.
        let is_mismatch = event.error.is_none() && event.value.is_array();
        event.error = Some(if is_mismatch { MISMATCH_ERROR } else { "other" }.to_owned());
    }
    events.check_register(Registers { initial: None, mismatch: Some(MISMATCH_ERROR) }, steps)
}

fn parse_events(text: &str) -> Result<Events, Malformed> {
    let mut events = Events::default();
    let lines = text.trim_start_matches('\u{feff}').lines().flat_map(|line| line.split('\r'));
    for (line, text) in (1..).zip(lines) {
        // Strip a leading `[`, because the whole history may be enclosed in one vector.
        let text = text.trim().trim_start_matches('[').trim_start();
        if text == "]" || EdnParser(text).is_done() {
            continue;
        }
        let mut fields = parse_fields(text).map_err(|why| Malformed { line, why })?;
        // In version 0.3, an exception does not count as an error.
        if let Some(Value::Object(fields)) = &mut fields {
            fields.remove("exception");
        }
        events.push(fields, line)?;
    }
    Ok(events)
}

/// Parses the fields of a line in any supported format. Returns `Ok(None)` for a line from an
/// unrelated logger.
fn parse_fields(line: &str) -> Result<Option<Value>, String> {
    if line.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"')) {
        let json = serde_json::from_str(line.trim_end_matches([',', ']']));
        return json.map_err(|error| {
            format!("the line is not a valid JSON object (error at column {})", error.column())
        });
    }
    if line.starts_with(['{', '#']) {
        let mut reader = EdnParser(line.trim_end_matches(']'));
        let map = reader.parse_value()?;
        return if reader.is_done() {
            Ok(Some(map))
        } else {
            Err("the line contains more than one EDN value. Put each event on its own line"
                .to_owned())
        };
    }
    let is_type =
        |word: &str| word.strip_prefix(':').is_some_and(|keyword| EVENT_TYPES.contains(&keyword));
    let mut rest = line;
    let mut process = "";
    while let Some((word, after)) = rest.split_once(char::is_whitespace) {
        if is_type(word) {
            let mut reader = EdnParser(after);
            let f = reader.parse_value()?;
            let value = reader.parse_value()?;
            let (process, error) =
                (EdnParser(process).parse_value()?, (!reader.is_done()).then_some(true));
            let fields = serde_json::json!({
                "process": process, "type": word, "f": f, "value": value, "error": error
            });
            return Ok(Some(fields));
        }
        (rest, process) = (after.trim_start(), word);
    }
    let is_logged = ["INFO", "WARN", "DEBUG", "ERROR"].iter().any(|level| line.starts_with(level));
    if is_logged && !line.contains("jepsen.util") {
        return Ok(None);
    }
    Err("cannot parse this line. Expected an EDN map, a JSON object, or a Jepsen log line with a \
         process, a `:type`, an `:f` and a value"
        .to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::CheckResult;

    #[test]
    fn checker_finds_a_stale_read_in_a_jepsen_history() {
        let history = r#"{:process 0, :type :invoke, :f :write, :value 1}
                         {:process 0, :type :ok, :f :write, :value 1}
                         {"process": 1, "type": "invoke", "f": "read"}
                         INFO jepsen.util - 1 :ok :read nil"#;
        let checked = check_register(history, 100).unwrap();
        assert!(matches!(checked.verdict, CheckResult::Violated(_)), "{checked:?}");
        assert!(checked.shown[1].is_blamed);
        assert_eq!(check_kv("\nstray", 100).unwrap_err().line, 2);
    }

    #[test]
    fn key_of_a_completion_is_ignored() {
        let history = "{:process 0, :type :invoke, :f :read, :key 1}
                       {:process 0, :type :ok, :f :read, :key 2}";
        assert_eq!(check_kv(history, 100).unwrap().verdict, CheckResult::Linearizable);
        assert_eq!(check_register(history, 100).unwrap().verdict, CheckResult::Linearizable);
    }

    #[test]
    fn failed_compare_and_set_is_checked_unless_it_has_an_error() {
        let is_linearizable = |fields: &str| {
            let history = format!(
                "{{:process 0, :type :invoke, :f :cas, :value [nil 1]}}
                 {{:process 0, :type :fail, :f :cas, {fields}}}"
            );
            check_register(&history, 100).unwrap().verdict == CheckResult::Linearizable
        };
        assert!(!is_linearizable(":value [nil 1]"));
        assert!(!is_linearizable(":value [nil 1], :exception :refused"));
        assert!(is_linearizable(":value [nil 1], :error :mismatch"));
        assert!(is_linearizable(":value :mismatch"));
    }
}
