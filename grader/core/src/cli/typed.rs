//! Splits a parsed command line into groups of arguments, so that the same command can be run again
//! on another machine.

use std::ffi::{OsStr, OsString};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, CommandFactory, ValueHint};

use super::{Cli, OutputArgs};

/// The arguments of a `grader` command, grouped by purpose.
///
/// Options that were set through environment variables are included as flags, because another
/// machine has a different environment. The environment variables for global options that describe
/// this machine are left out. `--shard` is also left out, because it differs for each machine.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct CommandLineParts {
    /// The global options, which every subcommand accepts.
    pub global: Vec<OsString>,
    /// The name of the subcommand, followed by its arguments except the output options.
    pub command: Vec<OsString>,
    /// The options that specify where the command writes its results.
    pub output_options: Vec<OsString>,
    /// The paths that are given as values of the output options.
    pub output_paths: Vec<OsString>,
}

impl CommandLineParts {
    /// Parses a command line and the environment variables, and splits the arguments into groups.
    ///
    /// # Errors
    /// Returns clap's error if the command line is invalid.
    pub fn parse<W>(words: impl IntoIterator<Item = W>) -> Result<Self, clap::Error>
    where
        W: Into<OsString> + Clone,
    {
        let mut cli = Cli::command();
        let matches = cli.try_get_matches_from_mut(words)?;
        Ok(Self::from_matches(&cli, &matches))
    }

    /// Splits the parsed arguments in `matches` into the fields of `CommandLineParts`.
    pub(super) fn from_matches(cli: &Command, matches: &ArgMatches) -> Self {
        let (name, matches) = matches.subcommand().expect("a command is required");
        let command = cli.find_subcommand(name).expect("it was found");
        let outputs = OutputArgs::augment_args(Command::new(""));
        let is_output = |arg: &Arg| {
            let mut ids = outputs.get_arguments().map(Arg::get_id);
            // An option without a value, such as `--html` of `grader class`, does not count as an
            // output. It selects what is stored for each run.
            (takes_values(arg) && ids.any(|id| id == arg.get_id()))
                || ["out", "github"].iter().any(|id| arg.get_id() == id)
        };
        let is_forwarded = |arg: &&Arg| {
            let id = arg.get_id().as_str();
            let is_off = || matches!(matches.try_get_one::<bool>(id), Ok(Some(false)));
            match matches.value_source(id) {
                _ if id == "shard" => false,
                Some(ValueSource::CommandLine) => true,
                // Of the environment variables for global options, forward only these two. The
                // other variables describe this machine, such as its paths.
                Some(ValueSource::EnvVariable) if arg.is_global_set() => {
                    ["profile", "sandbox"].contains(&id)
                }
                Some(ValueSource::EnvVariable) => !is_off(),
                _ => false,
            }
        };
        let mut args: Vec<&Arg> = command.get_arguments().filter(is_forwarded).collect();
        args.sort_by_key(|arg| matches.index_of(arg.get_id().as_str()));
        let mut parts = Self { command: vec![name.into()], ..Self::default() };
        for arg in args {
            let group = match arg {
                arg if arg.is_global_set() => &mut parts.global,
                arg if is_output(arg) => &mut parts.output_options,
                _ => &mut parts.command,
            };
            group.extend(words_for_arg(arg, matches));
            if is_output(arg) && arg.get_value_hint() == ValueHint::AnyPath {
                parts.output_paths.extend(raw_values(arg, matches));
            }
        }
        parts
    }
}

/// Returns the command-line words that reproduce `arg`. An option is written with its long name.
fn words_for_arg(arg: &Arg, matches: &ArgMatches) -> Vec<OsString> {
    let Some(name) = arg.get_long() else { return raw_values(arg, matches).collect() };
    let name = OsString::from(format!("--{name}"));
    if !takes_values(arg) {
        return vec![name];
    }
    raw_values(arg, matches).flat_map(|value| option_words(&name, &value)).collect()
}

fn takes_values(arg: &Arg) -> bool {
    arg.get_num_args().is_some_and(|number| number.takes_values())
}

fn raw_values(arg: &Arg, matches: &ArgMatches) -> impl Iterator<Item = OsString> {
    let values = matches.get_raw(arg.get_id().as_str());
    values.into_iter().flatten().map(OsStr::to_owned)
}

/// Returns the command-line words for an option and its value. Uses the form `--name=value` if the
/// value starts with a dash, so that the value is not parsed as an option.
fn option_words(name: &OsStr, value: &OsStr) -> Vec<OsString> {
    if value.as_encoded_bytes().starts_with(b"-") {
        let mut word = name.to_owned();
        word.push("=");
        word.push(value);
        return vec![word];
    }
    vec![name.to_owned(), value.to_owned()]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn split_command_line(line: &str) -> [String; 3] {
        let words = format!("grader {line}");
        let CommandLineParts { global, command, output_options, .. } =
            CommandLineParts::parse(words.split(' ')).expect("a command");
        [global, command, output_options]
            .map(|words| words.join(OsStr::new(" ")).into_string().unwrap())
    }

    #[test]
    fn command_line_is_split_into_global_command_and_output_arguments() {
        let line = "run part2,4a -S my-raft -n 1_000 --html a.html --config c.toml --github -v";
        let expected = [
            "--config c.toml --verbose",
            "run part2 4a --submission my-raft --count 1_000",
            "--html a.html --github",
        ];
        assert_eq!(split_command_line(line), expected);
        let line = "class all --html --out grades --suite a,b --suite c --test=-x --failfast";
        let expected = [
            "",
            "class all --html --suite a --suite b --suite c --test=-x --fail-fast",
            "--out grades",
        ];
        assert_eq!(split_command_line(line), expected);
    }

    #[test]
    fn normalized_command_line_is_unchanged_when_parsed_again() {
        let read = |words: Vec<OsString>| {
            CommandLineParts::parse([vec!["grader".into()], words].concat())
                .expect("a command")
                .command
        };
        let once = read(["run", "--suite", "a b", "--seed=0x10"].map(OsString::from).into());
        assert_eq!(once, ["run", "--suite", "a b", "--seed", "0x10"]);
        assert_eq!(read(once.clone()), once);
    }
}
