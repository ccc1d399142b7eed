//! Lists the files that a command line writes, and the files that it may read.

use std::ffi::OsString;
use std::path::PathBuf;

use clap::{ArgMatches, CommandFactory};
use reports::format::Format;

use super::Cli;

/// The options other than the report formats whose value is a file or folder that is written.
const OTHER_OUTPUTS: [&str; 4] = ["log", "trace", "part", "logs"];

/// The paths in a command line and in its environment variables.
#[derive(Clone, Debug, Default)]
pub struct CommandPaths {
    /// Name of the subcommand.
    pub command: String,
    /// Whether the command line is invalid, so that the paths are only a guess.
    pub is_guess: bool,
    /// The paths that the command writes, each after the name of its option.
    pub outputs: Vec<(String, PathBuf)>,
    /// The values of all other arguments, each after the name of its argument. Any of these values
    /// may be a file that the command reads.
    pub inputs: Vec<(String, PathBuf)>,
}

impl CommandPaths {
    pub(super) fn from_matches(matches: &ArgMatches) -> Self {
        let Some((command, matches)) = matches.subcommand() else { return Self::default() };
        let mut paths = Self { command: command.to_owned(), ..Self::default() };
        for id in matches.ids().map(clap::Id::as_str) {
            if !is_output(id) {
                // The values of an argument group are the names of its arguments.
                let is_group = matches!(matches.try_get_one::<clap::Id>(id), Ok(Some(_)));
                let values = matches.get_raw(id).filter(|_| !is_group).into_iter().flatten();
                paths.inputs.extend(values.map(|value| (id.to_owned(), value.into())));
            } else if let Ok(Some(path)) = matches.try_get_one::<PathBuf>(id) {
                paths.outputs.push((id.to_owned(), path.clone()));
            }
        }
        paths
    }

    /// Extracts the paths from an invalid command line of `grader run` or `grader merge`, so that
    /// their old reports can be removed. A missing or unknown command counts as `run`. Returns no
    /// paths for other commands.
    pub fn from_invalid_line(words: &[OsString]) -> Self {
        let cli = Cli::command().ignore_errors(true);
        let known = words.iter().skip(1).find_map(|word| cli.find_subcommand(word));
        let command = known.map_or("run", clap::Command::get_name).to_owned();
        if command != "run" && command != "merge" {
            return Self::default();
        }
        let mut valid_words: Vec<OsString> = vec!["grader".into(), command.into()];
        let mut other_words = Vec::new();
        let mut words = words.iter().skip(1).peekable();
        while let Some(word) = words.next() {
            let option = word.to_str().and_then(|word| word.strip_prefix("--")).unwrap_or_default();
            let (name, value) = option.split_once('=').unzip();
            let name = name.unwrap_or(option);
            if Format::named(name).is_none() && name != "config" && name != "profile" {
                other_words.push((String::new(), value.map_or(word.into(), PathBuf::from)));
            } else if value.is_some() {
                valid_words.push(word.clone());
            } else if let Some(value) =
                words.next_if(|value| !value.as_encoded_bytes().starts_with(b"-"))
            {
                valid_words.extend([word.clone(), value.clone()]);
            }
        }
        let matches = cli.try_get_matches_from(valid_words);
        let mut paths = matches.map_or_default(|matches| Self::from_matches(&matches));
        paths.inputs.extend(other_words);
        Self { is_guess: true, ..paths }
    }

    /// Returns the first value of the argument `name`, which must not be an output.
    pub fn input(&self, name: &str) -> Option<&PathBuf> {
        self.inputs.iter().find(|(id, _)| id == name).map(|(_, path)| path)
    }
}

fn is_output(option: &str) -> bool {
    Format::named(option).is_some() || OTHER_OUTPUTS.contains(&option)
}
