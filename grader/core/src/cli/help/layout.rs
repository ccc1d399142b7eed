//! Arranges the help of each command. `-h` shows the common options, and `--help` shows all
//! options. Both group the options by task, and end with examples.

use std::fmt::Write;

use clap::builder::{StyledStr, Styles};
use clap::{Arg, ArgAction, Command};

use super::option_groups::OPTION_GROUPS;
use super::pages::{HELP_PAGES, HelpPage, PLAIN_PAGE};

/// Heading of the options that every command has.
const GLOBAL_HEADING: &str = "Global options";

/// The global options that `-h` shows.
const COMMON_GLOBAL_OPTIONS: [&str; 2] = ["verbose", "quiet"];

/// Groups the options under headings and adds examples, in the help of every subcommand. `command`
/// is the top-level command.
pub(super) fn arrange_help(command: Command) -> Command {
    // Replace clap's own help flag, which would be listed before all groups.
    let help_flag = Arg::new("help")
        .short('h')
        .long("help")
        .action(ArgAction::Help)
        .global(true)
        .help("Print this summary; --help lists all options")
        .long_help("Print this help; -h prints a summary")
        .help_heading(GLOBAL_HEADING)
        .display_order(usize::MAX);
    command
        .mut_args(|option| {
            let is_common = COMMON_GLOBAL_OPTIONS.contains(&option.get_id().as_str());
            move_env_var_to_long_help(option).hide_short_help(!is_common)
        })
        .disable_help_flag(true)
        .arg(help_flag)
        .mut_subcommands(arrange_subcommand)
}

fn arrange_subcommand(mut command: Command) -> Command {
    let page = HELP_PAGES.iter().find(|page| page.command == command.get_name());
    let page = page.unwrap_or(&PLAIN_PAGE);
    for (position, (heading, name)) in grouped_options(&command, page).into_iter().enumerate() {
        let is_common = page.common_options.is_none_or(|common| common.contains(&name));
        let Some(id) = find_option(&command, name).map(|option| option.get_id().clone()) else {
            continue;
        };
        // `mut_arg` moves the option to the end of clap's list. clap prints the headings in the
        // order of that list, so this loop also sorts the headings.
        command = command.mut_arg(id, |option| {
            move_env_var_to_long_help(option)
                .help_heading(heading)
                .display_order(position)
                .hide_short_help(!is_common)
        });
    }
    if !page.examples.is_empty() {
        let examples = format_examples(page, command.get_styles());
        command = command.after_help(examples);
    }
    command.mut_subcommands(arrange_subcommand)
}

/// Returns the heading and the long name of each option of `command`, in the order of the help.
fn grouped_options(command: &Command, page: &HelpPage) -> Vec<(&'static str, &'static str)> {
    let mut options: Vec<(&str, &str)> = Vec::new();
    for (heading, names) in page.own_group.iter().chain(OPTION_GROUPS) {
        for name in *names {
            let is_placed = options.iter().any(|(_, placed)| placed == name);
            if !is_placed && find_option(command, name).is_some() {
                options.push((heading, name));
            }
        }
    }
    options
}

fn find_option<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|option| option.get_long() == Some(name))
}

/// Mentions the option's environment variable only in `--help`, so that `-h` stays short.
fn move_env_var_to_long_help(option: Arg) -> Arg {
    let Some(variable) = option.get_env() else { return option };
    let help = option.get_long_help().or(option.get_help()).cloned().unwrap_or_default();
    let long_help = format!("{help}\n\n[env: {}]", variable.display());
    option.long_help(long_help).hide_env(true)
}

fn format_examples(page: &HelpPage, styles: &Styles) -> StyledStr {
    let header = styles.get_header();
    let literal = styles.get_literal();
    let mut text = format!("{header}Examples:{header:#}");
    for (description, line) in page.examples {
        // Writing to a string cannot fail.
        let _ = write!(text, "\n  {description}:\n    {literal}{line}{literal:#}");
    }
    text.into()
}

#[cfg(test)]
mod tests {
    use super::super::command_with_grouped_help;
    use super::*;

    /// Returns the visible subcommands, with the global options added to each.
    fn subcommands() -> Vec<Command> {
        let mut command = command_with_grouped_help();
        command.build();
        let is_visible = |command: &&Command| !command.is_hide_set();
        command.get_subcommands().filter(is_visible).cloned().collect()
    }

    #[test]
    fn short_help_of_every_subcommand_fits_in_45_lines() {
        for command in subcommands() {
            let help = command.term_width(100).render_help().to_string();
            assert!(help.lines().count() <= 45, "{help}");
        }
    }

    #[test]
    fn every_visible_option_has_a_help_heading() {
        for command in subcommands() {
            let options = command.get_arguments().filter(|option| !option.is_positional());
            for option in options.filter(|option| !option.is_hide_set()) {
                assert!(option.get_help_heading().is_some(), "{command}: {option}");
            }
        }
    }

    #[test]
    fn help_pages_use_only_existing_options_and_valid_examples() {
        let command = command_with_grouped_help();
        for page in HELP_PAGES {
            let subcommand = command.find_subcommand(page.command).expect(page.command);
            let own_options = page.own_group.map(|(_, names)| names);
            for name in own_options.into_iter().chain(page.common_options).flatten() {
                assert!(find_option(subcommand, name).is_some(), "{subcommand}: --{name}");
            }
            for (_, line) in page.examples {
                let words = reports::replay::words(line).expect(line);
                assert_eq!(words[1], page.command);
                crate::cli::parse(words).expect(line);
            }
        }
    }
}
