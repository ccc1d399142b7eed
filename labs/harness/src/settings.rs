//! Reads the environment variables that configure the `cargo test` front end.

use std::env::VarError;
use std::str::FromStr;

use protocol::mark::Mark;
use protocol::test_setup::TestSetup;
use protocol::{Clock, Isolation, Policy};
use thiserror::Error;

/// The environment variable that sets the seed. The names of the variables also appear in help
/// texts and replay commands.
pub(crate) const SEED_VAR: &str = "LAB_SEED";
pub(crate) const ORIGINAL_RUN_VAR: &str = "LAB_WAS";
pub(crate) const CLOCK_VAR: &str = "LAB_CLOCK";
pub(crate) const POLICY_VAR: &str = "LAB_POLICY";
pub(crate) const ISOLATION_VAR: &str = "LAB_ISOLATION";
pub(crate) const COUNT_VAR: &str = "LAB_COUNT";
pub(crate) const VLEVEL_VAR: &str = "LAB_VLEVEL";
pub(crate) const WARNINGS_VAR: &str = "LAB_WARNINGS";

/// The description of the variables in the output of `cargo test -- --help`.
pub(crate) const VARIABLES_HELP: &str = "\
Environment variables, as in `LAB_COUNT=50 cargo test part2`:
  LAB_COUNT      Run each test this many times, with different seeds
  LAB_SEED       The seed of the first run of each test
  LAB_CLOCK      `sim` or `real`
  LAB_POLICY     How the simulator chooses the next thread, such as `fifo`
  LAB_ISOLATION  `auto`, `full` or `none`
  LAB_VLEVEL     How much to log, from 0 to 11. `RUST_LOG` also works
  LAB_WARNINGS   With `deny`, a run that has a warning fails";

/// Settings that control how `cargo test` runs the tests.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Settings {
    /// Seed of the first run of each test. If `None`, each test gets a new random seed.
    pub(crate) seed: Option<u64>,
    /// The fingerprint of the failed run that is being replayed, from `LAB_WAS`.
    pub(crate) original_run: Option<Mark>,
    /// Whether the tests run on the simulated clock or on the real clock.
    pub(crate) clock: Clock,
    /// The scheduling policy.
    pub(crate) policy: Policy,
    /// Whether each server runs in a separate process.
    pub(crate) isolation: Isolation,
    /// Number of runs of each test, at least 1. `None` if the user has not specified a number.
    pub(crate) count: Option<u64>,
    /// Verbosity of the log, if the user has specified one.
    pub(crate) vlevel: Option<u8>,
    /// Whether warnings make a test fail.
    pub(crate) warnings: WarningPolicy,
}

/// Specifies how to treat a run that passes with warnings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum WarningPolicy {
    /// The test passes, and the warnings are printed.
    #[default]
    Allow,
    /// A warning makes the test fail.
    Deny,
}

impl FromStr for WarningPolicy {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        match text {
            "allow" => Ok(Self::Allow),
            "deny" => Ok(Self::Deny),
            _ => Err(()),
        }
    }
}

/// The error for an environment variable with an invalid value.
#[derive(Debug, PartialEq, Eq, Error)]
pub(crate) enum InvalidVariable {
    #[error("invalid value `{text}` for the environment variable `{name}`: expected {expected}")]
    Value { name: &'static str, text: String, expected: &'static str },
    #[error("the environment variable `{name}` is not valid UTF-8: expected {expected}")]
    NotUnicode { name: &'static str, expected: &'static str },
}

impl Settings {
    /// Reads the settings by calling `get_var`, which is `std::env::var` except in tests. The
    /// variables override the course's settings in `setup`.
    ///
    /// # Errors
    /// Returns an error if a variable has an invalid value.
    pub(crate) fn read(
        get_var: impl Fn(&str) -> Result<String, VarError>,
        setup: &TestSetup,
    ) -> Result<Self, InvalidVariable> {
        let settings = Self {
            seed: parse(&get_var, SEED_VAR, "a number from 0 to 2^64 - 1")?,
            original_run: parse(
                &get_var,
                ORIGINAL_RUN_VAR,
                "the fingerprint of a failed run, such as `3fa91c:1/50`. Copy the value from the \
                 replay command",
            )?,
            clock: parse(&get_var, CLOCK_VAR, "`sim` or `real`")?
                .or(setup.clock)
                .unwrap_or(Clock::Sim),
            policy: parse(
                &get_var,
                POLICY_VAR,
                "`fifo`, `random`, `random:N`, `pct` or `pct:DEPTH:LENGTH`",
            )?
            .or(setup.policy)
            .unwrap_or_default(),
            isolation: parse(&get_var, ISOLATION_VAR, "`auto`, `full` or `none`")?
                .or(setup.isolation)
                .unwrap_or_default(),
            count: parse(&get_var, COUNT_VAR, EXPECTED_COUNT)?,
            vlevel: parse(&get_var, VLEVEL_VAR, "a number from 0 to 255")?,
            warnings: parse(&get_var, WARNINGS_VAR, "`allow` or `deny`")?.unwrap_or_default(),
        };
        if settings.count == Some(0) {
            return Err(InvalidVariable::Value {
                name: COUNT_VAR,
                text: "0".into(),
                expected: EXPECTED_COUNT,
            });
        }
        Ok(settings)
    }

    /// Returns the number of runs of each test.
    pub(crate) fn runs(self) -> u64 {
        self.count.unwrap_or(1)
    }
}

const EXPECTED_COUNT: &str = "the number of runs, which must be at least 1";

fn parse<T: FromStr>(
    get_var: impl Fn(&str) -> Result<String, VarError>,
    name: &'static str,
    expected: &'static str,
) -> Result<Option<T>, InvalidVariable> {
    match get_var(name) {
        Ok(text) => match text.trim().parse() {
            Ok(value) => Ok(Some(value)),
            Err(_) => Err(InvalidVariable::Value { name, text, expected }),
        },
        Err(VarError::NotPresent) => Ok(None),
        Err(VarError::NotUnicode(_)) => Err(InvalidVariable::NotUnicode { name, expected }),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(name: &str, value: &str) -> Result<Settings, InvalidVariable> {
        Settings::read(
            |requested| {
                if requested == name { Ok(value.into()) } else { Err(VarError::NotPresent) }
            },
            &TestSetup::default(),
        )
    }

    #[test]
    fn settings_default_to_one_run_on_the_simulated_clock() {
        let settings = read("", "").unwrap();
        assert_eq!(settings.seed, None);
        assert_eq!(settings.clock, Clock::Sim);
        assert_eq!(settings.runs(), 1);
    }

    #[test]
    fn settings_are_parsed_from_environment_variables() {
        assert_eq!(read(SEED_VAR, "12").unwrap().seed, Some(12));
        assert_eq!(read(CLOCK_VAR, "real").unwrap().clock, Clock::Real);
        assert_eq!(read(POLICY_VAR, "fifo").unwrap().policy, Policy::Fifo);
        assert_eq!(read(COUNT_VAR, "50").unwrap().count, Some(50));
        assert_eq!(read(VLEVEL_VAR, "11").unwrap().vlevel, Some(11));
        assert_eq!(read(WARNINGS_VAR, "deny").unwrap().warnings, WarningPolicy::Deny);
    }

    #[test]
    fn error_for_an_invalid_setting_names_the_variable_and_value() {
        let error = read(COUNT_VAR, "0").unwrap_err().to_string();
        assert_eq!(
            error,
            "invalid value `0` for the environment variable `LAB_COUNT`: expected the number of \
             runs, which must be at least 1"
        );
        let error = read(CLOCK_VAR, "virtual").unwrap_err().to_string();
        assert_eq!(
            error,
            "invalid value `virtual` for the environment variable `LAB_CLOCK`: expected `sim` or \
             `real`"
        );
        let error = read(WARNINGS_VAR, "1").unwrap_err().to_string();
        assert_eq!(
            error,
            "invalid value `1` for the environment variable `LAB_WARNINGS`: expected `allow` or \
             `deny`"
        );
    }
}
