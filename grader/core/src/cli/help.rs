//! Helps people find a command: the groups in `grader --help`, and what a wrong word may mean.

use std::fmt::Write;

use clap::{Command, CommandFactory};

use super::Cli;

const STUDENTS: &[&str] =
    &["new", "run", "watch", "replay", "list", "explore", "check", "docs", "link", "doctor"];
const INSTRUCTORS: &[&str] = &["setup", "class", "audit", "go", "cluster", "merge"];

/// Names that other tools have for our commands.
const SYNONYMS: [(&str, &str); 4] =
    [("test", "run"), ("tests", "run"), ("grade", "class"), ("init", "new")];

/// The command line, with a help that lists the commands by who needs them. Clap has only one list.
pub(super) fn grouped() -> Command {
    let command = Cli::command();
    let (header, literal) = (command.get_styles().get_header(), command.get_styles().get_literal());
    let others = shown(&command).map(Command::get_name);
    let others: Vec<&str> =
        others.filter(|name| !STUDENTS.contains(name) && !INSTRUCTORS.contains(name)).collect();
    let width = shown(&command).map(|one| one.get_name().len()).max().unwrap_or_default();
    let mut text = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (heading, names) in [
        ("Commands for students", STUDENTS),
        ("Commands for instructors", INSTRUCTORS),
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

/// The commands that the unknown command `word` may mean, given those that clap finds `similar`.
pub(super) fn commands_like(word: &str, mut similar: Vec<String>) -> Vec<String> {
    if let Some((_, ours)) = SYNONYMS.iter().find(|(theirs, _)| *theirs == word) {
        return vec![(*ours).to_owned()];
    }
    let command = Cli::command();
    similar.retain(|name| !command.find_subcommand(name).is_some_and(Command::is_hide_set));
    similar
}

/// `flag` with the first command that has it, such as `grader replay --log`.
pub(super) fn with_its_command(flag: &str) -> Option<String> {
    let (long, command) = (flag.strip_prefix("--")?, Cli::command());
    let has = |one: &&Command| {
        one.get_arguments()
            .any(|argument| argument.get_long() == Some(long) && !argument.is_hide_set())
    };
    let owner = shown(&command).find(has)?;
    Some(format!("`grader {} {flag}`", owner.get_name()))
}

fn shown(command: &Command) -> impl Iterator<Item = &Command> {
    command.get_subcommands().filter(|one| !one.is_hide_set())
}
