//! Lists the files that a command line writes, and the files that it may read.

use std::env;
use std::ffi::{OsStr, OsString};
use std::path::PathBuf;

use clap::{Arg, ArgMatches, CommandFactory};
use reports::format::{self, Format};
use reports::{Shard, suggest};

use super::Cli;
use super::flag::variable_for_flag;
use crate::files::absolute;

/// The options other than the report formats whose value is a file or folder that is written.
const OTHER_OUTPUTS: [&str; 4] = ["log", "trace", "part", "logs"];

/// The paths in a command line and in its environment variables.
#[derive(Clone, Debug, Default)]
pub struct CommandPaths {
    /// Name of the subcommand.
    pub(crate) command: String,
    /// Whether the command line is invalid, so that the paths are only a guess.
    pub(crate) is_guess: bool,
    /// The paths that the command writes, each after the name of its option.
    pub(crate) outputs: Vec<(String, PathBuf)>,
    /// The values of all other arguments, each after the name of its argument. Any of these values
    /// may be a file that the command reads.
    pub(crate) inputs: Vec<(String, PathBuf)>,
    /// The shard that `grader run` executes, and the path of its result file.
    pub shard: Option<(Shard, PathBuf)>,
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
        paths.add_shard_files();
        paths
    }

    /// Extracts the paths from an invalid command line of `grader run` or `grader merge`, so that
    /// their old reports can be removed. A missing or unknown command counts as `run`, and a
    /// mistyped option counts as the most similar option. Returns no paths for other commands.
    pub fn from_invalid_line(words: &[OsString]) -> Self {
        let cli = Cli::command();
        let known = words.iter().skip(1).find_map(|word| cli.find_subcommand(word));
        let command = known.map_or("run", clap::Command::get_name).to_owned();
        if command != "run" && command != "merge" {
            return Self::default();
        }
        let commands = cli.find_subcommand(&command).into_iter().chain([&cli]);
        let options: Vec<&str> =
            commands.flat_map(clap::Command::get_arguments).filter_map(Arg::get_long).collect();
        let correct = |word: &OsString| corrected_option(word, &options).unwrap_or(word.clone());
        let words: &[OsString] = &words.iter().map(correct).collect::<Vec<_>>();
        let mut paths = Self { command, is_guess: true, ..Self::default() };
        let formats = format::ALL.iter().map(|format| format.name);
        for name in formats.chain(["config", "profile", "shard", "part"]) {
            let list = if is_output(name) { &mut paths.outputs } else { &mut paths.inputs };
            list.extend(option_value(words, name).map(|value| (name.to_owned(), value)));
        }
        let is_operand = |[previous, _]: &&[OsString; 2]| {
            !previous.to_str().and_then(|word| word.strip_prefix("--")).is_some_and(is_output)
        };
        let operands = words.array_windows().filter(is_operand);
        paths.inputs.extend(operands.map(|[_, word]| (String::new(), word.into())));
        paths.add_shard_files();
        paths
    }

    /// Adds the result file and the log folder of a shard, which need no option.
    fn add_shard_files(&mut self) {
        let shard = self.input("shard").and_then(|shard| shard.to_str()?.parse().ok());
        let Some(shard) = shard.filter(|_| self.command == "run") else { return };
        let file = shard_file(shard, self.output("part"));
        for (option, path) in [("logs", file.with_extension("logs")), ("part", file.clone())] {
            if self.output(option).is_none() {
                self.outputs.push((option.to_owned(), path));
            }
        }
        self.shard = Some((shard, file));
    }

    fn output(&self, name: &str) -> Option<&PathBuf> {
        self.outputs.iter().find(|(id, _)| id == name).map(|(_, path)| path)
    }

    /// Returns the first value of the argument `name`, which must not be an output.
    pub(crate) fn input(&self, name: &str) -> Option<&PathBuf> {
        self.inputs.iter().find(|(id, _)| id == name).map(|(_, path)| path)
    }
}

fn is_output(option: &str) -> bool {
    Format::named(option).is_some() || OTHER_OUTPUTS.contains(&option)
}

/// Returns `word` with its option replaced by the most similar of the long `options`. Returns
/// `None` if `word` resembles no long option.
fn corrected_option(word: &OsStr, options: &[&str]) -> Option<OsString> {
    let option = word.to_str()?.strip_prefix('-')?.trim_prefix('-');
    let (name, value) = option.split_at(option.find('=').unwrap_or(option.len()));
    let name = suggest::most_similar(name, options.iter().copied())?;
    Some(format!("--{name}{value}").into())
}

/// Returns the value of the option `--name` in `words`, or else the value of its environment
/// variable.
fn option_value(words: &[OsString], name: &str) -> Option<PathBuf> {
    let flag = format!("--{name}");
    let attached =
        words.iter().find_map(|word| word.to_str()?.strip_prefix(&flag)?.strip_prefix('='));
    let separate = words.array_windows().find(|[word, _]| *word == *flag).map(|[_, value]| value);
    let separate = separate.filter(|value| !value.as_encoded_bytes().starts_with(b"--"));
    let variable = || env::var_os(variable_for_flag(name));
    attached.map(OsString::from).or(separate.cloned()).or_else(variable).map(PathBuf::from)
}

/// Returns the absolute path of the result file of `shard`. `part` is the value of `--part`.
pub(crate) fn shard_file(shard: Shard, part: Option<&PathBuf>) -> PathBuf {
    let default_name = || format!("part-{}-of-{}.jsonl", shard.number(), shard.total()).into();
    absolute(&part.cloned().unwrap_or_else(default_name))
}
