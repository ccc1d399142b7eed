//! Detects environment variables that look like a misspelled variable of an option.

use clap::{Command, CommandFactory};
use reports::suggest;

use super::Cli;
use crate::terminal;

const PREFIX: &str = "GRADER_";

/// The variables that belong to no option, without the prefix.
const OTHER_NAMES: [&str; 3] = ["GO", "RESTARTED", "STARTED_BY_WATCH"];

/// Prints a warning for each unknown variable whose name resembles a variable of `grader`. This is
/// not an error, because a user's script may have its own variables with the same prefix.
pub fn warn_of_misspelled_variables() {
    let set_names: Vec<String> = std::env::vars_os()
        .filter_map(|(variable, _)| Some(variable.to_str()?.strip_prefix(PREFIX)?.to_owned()))
        .collect();
    if set_names.is_empty() {
        return;
    }
    let command = Cli::command();
    let known_names = [option_names(&command), OTHER_NAMES.into()].concat();
    for name in set_names.iter().filter(|name| !known_names.contains(&name.as_str())) {
        if let Some(similar) = suggest::most_similar(name, known_names.iter().copied()) {
            terminal::warn(&format!(
                "the variable `{PREFIX}{name}` is ignored, because `grader` has no such option \
                 (did you mean `{PREFIX}{similar}`?)"
            ));
        }
    }
}

/// Returns the variables of the options of `command` and of its subcommands, without the prefix.
fn option_names(command: &Command) -> Vec<&str> {
    let variables = command.get_arguments().filter_map(|option| option.get_env()?.to_str());
    let names = variables.filter_map(|variable| variable.strip_prefix(PREFIX));
    names.chain(command.get_subcommands().flat_map(option_names)).collect()
}
