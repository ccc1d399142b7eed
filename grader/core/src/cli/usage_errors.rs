//! Converts clap's errors about an invalid command line into one-line messages.

use clap::error::{ContextKind, ContextValue, ErrorKind};

use super::help;
use crate::terminal;

/// Prints an error from `cli::parse` and returns the exit code. An invalid value is reported in one
/// line, because the full usage text would hide the problem.
pub fn report_parse_error(error: &clap::Error) -> u8 {
    match error.kind() {
        ErrorKind::ValueValidation | ErrorKind::InvalidValue | ErrorKind::ArgumentConflict => {
            let problem = describe_invalid_argument(error);
            terminal::complain(&format!("{problem}{}", env_var_suffix(error)));
        }
        ErrorKind::MissingRequiredArgument
        | ErrorKind::MissingSubcommand
        | ErrorKind::InvalidSubcommand
        | ErrorKind::UnknownArgument => {
            terminal::complain(&format!(
                "{}. Run `{} --help` for usage",
                describe_usage_error(error),
                command_name(error)
            ));
        }
        // Ignore a failure to print, because a closed pipe leaves no way to report it.
        _ => drop(error.print()),
    }
    error.exit_code() as u8
}

/// Describes the invalid value or the conflicting arguments in `error`, in one line.
fn describe_invalid_argument(error: &clap::Error) -> String {
    let text = error.to_string();
    let mut line = text.lines().next().unwrap_or_default().trim_start_matches("error: ").to_owned();
    // Replace clap's single quotes with backticks, which all other messages use.
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::PriorArg] {
        if let Some(ContextValue::String(word)) = error.get(kind) {
            line = line.replacen(&format!("'{word}'"), &format!("`{word}`"), 1);
        }
    }
    match (error.get(ContextKind::ValidValue), error.get(ContextKind::PriorArg)) {
        (Some(ContextValue::Strings(valid)), _) if !valid.is_empty() => {
            format!("{line}: expected one of {}", valid.join(", "))
        }
        // If several arguments conflict, clap lists them below the first line.
        (_, Some(ContextValue::Strings(others))) => {
            format!("{} `{}`", line.trim_end_matches(':'), others.join("` or `"))
        }
        _ => line,
    }
}

/// Returns a suffix that names the environment variable from which the invalid value came. Returns
/// an empty string if the value did not come from a variable.
fn env_var_suffix(error: &clap::Error) -> String {
    let text = |kind| error.get(kind).map_or_default(ToString::to_string);
    let (argument, value) = (text(ContextKind::InvalidArg), text(ContextKind::InvalidValue));
    let flag = argument.split_whitespace().next().and_then(|flag| flag.strip_prefix("--"));
    let variable = flag.map(super::flag::variable_for_flag);
    match variable.filter(|name| std::env::var(name).is_ok_and(|actual| actual == value)) {
        Some(name) => format!(" (the value comes from the environment variable {name})"),
        None => String::new(),
    }
}

/// Describes the missing or unexpected argument in `error`, with suggestions if there are any.
fn describe_usage_error(error: &clap::Error) -> String {
    let context_values = |kind| match error.get(kind) {
        Some(ContextValue::Strings(values)) => values.clone(),
        Some(ContextValue::String(value)) => vec![value.clone()],
        _ => Vec::new(),
    };
    let (problem, suggestions) = match error.kind() {
        ErrorKind::MissingSubcommand => return "no command was given".to_owned(),
        ErrorKind::MissingRequiredArgument => {
            let missing = context_values(ContextKind::InvalidArg).join("` and `");
            return format!("this command needs `{missing}`");
        }
        ErrorKind::InvalidSubcommand => {
            let word = context_values(ContextKind::InvalidSubcommand).concat();
            let similar = context_values(ContextKind::SuggestedSubcommand);
            let is_top_level = command_name(error) == "grader";
            let suggestions =
                if is_top_level { help::suggest_commands(&word, similar) } else { similar };
            (format!("there is no command `{word}`"), suggestions)
        }
        _ => {
            let flag = context_values(ContextKind::InvalidArg).concat();
            let suggestions = help::suggest_command_for_flag(&flag).into_iter();
            (
                format!("unexpected argument `{flag}`"),
                suggestions.chain(context_values(ContextKind::SuggestedArg)).collect(),
            )
        }
    };
    if suggestions.is_empty() {
        problem
    } else {
        // Some suggestions already have backticks.
        let names: Vec<&str> = suggestions.iter().map(|name| name.trim_matches('`')).collect();
        format!("{problem} (did you mean `{}`?)", names.join("` or `"))
    }
}

/// Returns the name of the command that `error` refers to, such as `grader new`.
fn command_name(error: &clap::Error) -> String {
    let usage = error.get(ContextKind::Usage).map_or_default(ToString::to_string);
    // Skip the first word, which is "Usage:".
    let words = usage.split_whitespace().skip(1);
    let name: Vec<&str> = words.take_while(|word| !word.starts_with(['-', '<', '['])).collect();
    name.join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::parse;

    #[test]
    fn missing_or_unknown_argument_gives_a_one_line_error() {
        let error_text = |line: &str| {
            let error = parse(line.split(' ')).expect_err("it does not fit");
            format!("{}; {}", describe_usage_error(&error), command_name(&error))
        };
        assert_eq!(error_text("grader new raft"), "this command needs `<PATH>`; grader new");
        assert_eq!(
            error_text("grader run --cuont 5"),
            "unexpected argument `--cuont` (did you mean `--count`?); grader run"
        );
    }

    #[test]
    fn usage_error_quotes_invalid_and_conflicting_arguments() {
        let error_text = |line: &str| {
            describe_invalid_argument(&parse(line.split(' ')).expect_err("the line is invalid"))
        };
        assert_eq!(
            error_text("grader run --count 0"),
            "invalid value `0` for `--count <N>`: expected a whole number, 1 or more"
        );
        assert_eq!(
            error_text("grader run --shard 1/2 --rerun-failed --confirm"),
            "the argument `--shard <K/N>` cannot be used with `--rerun-failed` or `--confirm`"
        );
    }
}
