//! Builds the help of `grader`, and suggests corrections for unknown commands and flags.

mod layout;
mod option_groups;
mod pages;

use std::fmt::Write;

use clap::{Command, CommandFactory};

use super::Cli;

const STUDENT_COMMANDS: &[&str] =
    &["new", "run", "watch", "replay", "list", "explore", "check", "docs", "link", "doctor"];
const INSTRUCTOR_COMMANDS: &[&str] = &["setup", "class", "audit", "go", "cluster", "merge"];

/// Command names that other tools use, each paired with the equivalent `grader` command.
const SYNONYMS: [(&str, &str); 4] =
    [("test", "run"), ("tests", "run"), ("grade", "class"), ("init", "new")];

/// Returns the clap command with a help template that groups the subcommands by audience. By
/// default, clap prints all subcommands in one list.
pub(super) fn command_with_grouped_help() -> Command {
    let command = layout::arrange_help(Cli::command());
    let (header, literal) = (command.get_styles().get_header(), command.get_styles().get_literal());
    let others = visible_subcommands(&command).map(Command::get_name);
    let others: Vec<&str> = others
        .filter(|name| !STUDENT_COMMANDS.contains(name) && !INSTRUCTOR_COMMANDS.contains(name))
        .collect();
    let width = visible_subcommands(&command)
        .map(|subcommand| subcommand.get_name().len())
        .max()
        .unwrap_or_default();
    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in [
        ("Commands for students", STUDENT_COMMANDS),
        ("Commands for instructors", INSTRUCTOR_COMMANDS),
        ("Other commands", &others),
    ] {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "\n{header}{heading}:{header:#}");
        for name in names {
            let about = command.find_subcommand(name).and_then(Command::get_about);
            let about = about.expect("each command of a group exists and is described");
            let _ = writeln!(text, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    let _ = write!(text, "\n{header}Global options:{header:#}\n{{options}}{{after-help}}");
    command.help_template(text)
}

/// Returns the commands to suggest for the unknown command `word`. `similar` contains clap's own
/// suggestions, which are used unless `word` is one of the `SYNONYMS`.
pub(super) fn suggest_commands(word: &str, mut similar: Vec<String>) -> Vec<String> {
    if let Some((_, our_name)) = SYNONYMS.iter().find(|(synonym, _)| *synonym == word) {
        return vec![(*our_name).to_owned()];
    }
    let command = Cli::command();
    similar.retain(|name| !command.find_subcommand(name).is_some_and(Command::is_hide_set));
    similar
}

/// Finds the first subcommand that accepts `flag`, and returns a suggestion such as
/// `grader replay --log`. Returns `None` if no visible subcommand has the flag.
pub(super) fn suggest_command_for_flag(flag: &str) -> Option<String> {
    let (long, command) = (flag.strip_prefix("--")?, Cli::command());
    let has_flag = |subcommand: &&Command| {
        subcommand
            .get_arguments()
            .any(|argument| argument.get_long() == Some(long) && !argument.is_hide_set())
    };
    let owner = visible_subcommands(&command).find(has_flag)?;
    Some(format!("`grader {} {flag}`", owner.get_name()))
}

fn visible_subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|subcommand| !subcommand.is_hide_set())
}
