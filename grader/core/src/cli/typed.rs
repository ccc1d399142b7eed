//! A command line that was typed, taken apart: what somebody else must type to get the same.

use std::ffi::{OsStr, OsString};

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Args, Command, CommandFactory, ValueHint};

use super::{Cli, OutputArgs};

/// The words of a command, by who needs them. What the environment says of the command is among
/// them, since another machine has another one; `--shard` is not, which is each machine's own.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Typed {
    /// Options of every command.
    pub global: Vec<OsString>,
    /// The name of the command, and what it is about.
    pub command: Vec<OsString>,
    /// Options that say where its result goes.
    pub outputs: Vec<OsString>,
    /// The places that they name.
    pub results: Vec<OsString>,
}

impl Typed {
    /// Takes apart a command line, as [`parse`](super::parse) reads it.
    ///
    /// # Errors
    /// As there.
    pub fn read<W>(words: impl IntoIterator<Item = W>) -> Result<Self, clap::Error>
    where
        W: Into<OsString> + Clone,
    {
        let mut cli = Cli::command();
        let matches = cli.try_get_matches_from_mut(words)?;
        Ok(Self::of(&cli, &matches))
    }

    /// Takes apart what `cli` has read.
    pub(super) fn of(cli: &Command, matches: &ArgMatches) -> Self {
        let (name, matches) = matches.subcommand().expect("a command is required");
        let command = cli.find_subcommand(name).expect("it was found");
        let outputs = OutputArgs::augment_args(Command::new(""));
        let is_output = |arg: &Arg| {
            let mut ids = outputs.get_arguments().map(Arg::get_id);
            // Without a place, it says what is kept of each run.
            (takes_values(arg) && ids.any(|id| id == arg.get_id()))
                || ["out", "github"].iter().any(|id| arg.get_id() == id)
        };
        let is_typed = |arg: &&Arg| {
            let id = arg.get_id().as_str();
            let is_off = || matches!(matches.try_get_one::<bool>(id), Ok(Some(false)));
            match matches.value_source(id) {
                _ if id == "shard" => false,
                Some(ValueSource::CommandLine) => true,
                // Others say where things are on this machine.
                Some(ValueSource::EnvVariable) if arg.is_global_set() => {
                    ["profile", "sandbox"].contains(&id)
                }
                Some(ValueSource::EnvVariable) => !is_off(),
                _ => false,
            }
        };
        let mut args: Vec<&Arg> = command.get_arguments().filter(is_typed).collect();
        args.sort_by_key(|arg| matches.index_of(arg.get_id().as_str()));
        let mut typed = Self { command: vec![name.into()], ..Self::default() };
        for arg in args {
            let place = match arg {
                arg if arg.is_global_set() => &mut typed.global,
                arg if is_output(arg) => &mut typed.outputs,
                _ => &mut typed.command,
            };
            place.extend(again(arg, matches));
            if is_output(arg) && arg.get_value_hint() == ValueHint::AnyPath {
                typed.results.extend(values(arg, matches));
            }
        }
        typed
    }
}

/// The words for `arg`, with the long name of an option.
fn again(arg: &Arg, matches: &ArgMatches) -> Vec<OsString> {
    let Some(name) = arg.get_long() else { return values(arg, matches).collect() };
    let name = OsString::from(format!("--{name}"));
    if !takes_values(arg) {
        return vec![name];
    }
    values(arg, matches).flat_map(|value| option(&name, &value)).collect()
}

fn takes_values(arg: &Arg) -> bool {
    arg.get_num_args().is_some_and(|number| number.takes_values())
}

fn values(arg: &Arg, matches: &ArgMatches) -> impl Iterator<Item = OsString> {
    let values = matches.get_raw(arg.get_id().as_str());
    values.into_iter().flatten().map(OsStr::to_owned)
}

/// An option with its value, which may look like an option itself.
fn option(name: &OsStr, value: &OsStr) -> Vec<OsString> {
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

    fn typed(line: &str) -> [String; 3] {
        let words = format!("grader {line}");
        let Typed { global, command, outputs, .. } =
            Typed::read(words.split(' ')).expect("a command");
        [global, command, outputs].map(|words| words.join(OsStr::new(" ")).into_string().unwrap())
    }

    #[test]
    fn words_keep_their_order_and_go_to_who_needs_them() {
        let line = "run part2,4a -S my-raft -n 1_000 --html a.html --config c.toml --github -v";
        let expected = [
            "--config c.toml --verbose",
            "run part2 4a --submission my-raft --count 1_000",
            "--html a.html --github",
        ];
        assert_eq!(typed(line), expected);
        let line = "class all --html --out grades --suite a,b --suite c --test=-x --failfast";
        let expected = [
            "",
            "class all --html --suite a --suite b --suite c --test=-x --fail-fast",
            "--out grades",
        ];
        assert_eq!(typed(line), expected);
    }

    #[test]
    fn what_was_typed_means_the_same_again() {
        let read = |words: Vec<OsString>| {
            Typed::read([vec!["grader".into()], words].concat()).expect("a command").command
        };
        let once = read(["run", "--suite", "a b", "--seed=0x10"].map(OsString::from).into());
        assert_eq!(once, ["run", "--suite", "a b", "--seed", "0x10"]);
        assert_eq!(read(once.clone()), once);
    }
}
