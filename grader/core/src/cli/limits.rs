//! The flags that set the limits of a run, such as `--rpc-limit`. There is one flag for each entry
//! in [`protocol::limits`].

use clap::{Arg, ArgMatches, Args, Command, FromArgMatches, value_parser};
use protocol::Limits;
use protocol::limits::{self, Field, RunLimit};

use super::flag::flag_with_variable;
use super::values::{self, Seconds};

/// The limits that the flags and their environment variables set.
#[derive(Clone, Copy, Debug, Default)]
pub struct LimitArgs(pub Limits);

fn limit_flag(limit: &RunLimit) -> Arg {
    let flag = flag_with_variable(limit.name, limit.summary, limit.details);
    // A negative value should get the parser's error message, and not be taken for another flag.
    let flag = flag.allow_hyphen_values(true);
    match limit.field {
        Field::Seconds(_) => flag.value_name("SECONDS").value_parser(value_parser!(Seconds)),
        Field::Count(_) => flag.value_name("N").value_parser(values::parse_amount),
    }
}

impl Args for LimitArgs {
    fn augment_args(command: Command) -> Command {
        command.args(limits::ALL.iter().map(limit_flag))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for LimitArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut given = Limits::default();
        for limit in limits::ALL {
            match limit.field {
                Field::Seconds(field) => {
                    *field(&mut given) =
                        matches.get_one::<Seconds>(limit.name).map(|seconds| seconds.0);
                }
                Field::Count(field) => *field(&mut given) = matches.get_one(limit.name).copied(),
            }
        }
        Ok(Self(given))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0 = Self::from_arg_matches(matches)?.0.or(self.0);
        Ok(())
    }
}
