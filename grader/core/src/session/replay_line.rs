//! Builds the shell command that replays one run. The command is complete and safe to paste into a
//! shell.
//!
//! The command is built only here and is stored in the report. Each report format shows it either
//! in full or without this machine's paths ([`reports::replay`]). In CI, the stored command already
//! lacks those paths, so that no format can show them.
//!
//! The command includes the settings of the run, even if a value came from a settings file. A
//! replay therefore needs the settings file only for the build. Most flags are omitted if they have
//! their default values. `--date` is not omitted, because its default changes over time.

use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};

use confine::Mode;
use grader_go::date::StartDate;
use protocol::mark::Mark;
use protocol::{Clock, Isolation, Limits, Policy};
use reports::replay;
use scenario::Scenario;

use crate::build::{Harness, backends};
use crate::files::absolute;
use crate::plan::BaseConfig;
use crate::plan::limits::LimitRules;
use crate::plan::submission::Source;

/// The program and settings that are shared by all runs of a session.
#[derive(Clone, Debug)]
pub struct RunOrigin {
    /// The submission or prebuilt harness that was tested.
    source: Source,
    /// The command-line options that specify `source`.
    source_options: Vec<OsString>,
    /// The toolkit that the program was built with, if the user specified a toolkit.
    toolkit: Option<PathBuf>,
    /// The settings file that the build depends on, if any.
    config: Option<PathBuf>,
    /// Whether the replay commands omit the paths of this machine, because the reader will run the
    /// commands on another machine.
    is_portable: bool,
    /// Whether the sandbox was turned off.
    is_sandbox_off: bool,
    /// Whether a warning about the submission fails a run.
    denies_warnings: bool,
    /// The start date of the simulated clock, if that clock has a date.
    date: Option<StartDate>,
    /// Whether each server runs in a separate process during `grader explore`. `None` if the
    /// submission's backend does not have this option.
    pub exploration_isolation: Option<Isolation>,
}

impl RunOrigin {
    /// Collects the settings that are needed to replay runs of `source`.
    pub fn new(source: &Source, harness: &Harness, base: &BaseConfig) -> Self {
        let (toolkit, config) = backends::build_inputs(source, base);
        Self {
            source: source.clone(),
            source_options: base.upload_options.get().cloned().unwrap_or_else(|| source.options()),
            toolkit,
            config: config.map(Path::to_owned),
            is_portable: base.has_remote_readers,
            is_sandbox_off: base.sandbox.mode() == Mode::Off,
            denies_warnings: false,
            date: source.has_date().then_some(base.start_date),
            exploration_isolation: harness
                .isolation
                .map(|isolation| isolation.for_run(false, Clock::Sim)),
        }
    }

    /// Returns the origin of runs that treat warnings as `rules` specifies.
    #[must_use]
    pub fn with_rules(self, rules: &LimitRules) -> Self {
        Self { denies_warnings: rules.denies_warnings, ..self }
    }

    /// Returns the first words of a command line: the program name, `subcommand`, and the options
    /// that specify the submission, toolkit and settings file.
    fn base_words(&self, subcommand: &str) -> Vec<OsString> {
        let invoked_as = std::env::args_os().next().unwrap_or_default();
        let mut words = vec![portable_command(invoked_as.as_ref()), subcommand.into()];
        words.extend(self.source_options.iter().cloned());
        for (name, path) in [("--toolkit", &self.toolkit), ("--config", &self.config)] {
            if let Some(path) = path {
                words.extend([name.into(), path.into()]);
            }
        }
        words
    }

    /// Joins `words` into a command line. If `is_portable` is true, the line omits the paths of
    /// this machine.
    fn line(&self, words: Vec<OsString>) -> String {
        let line = replay::line(words);
        if self.is_portable { replay::elsewhere(&line) } else { line }
    }

    /// Returns the command that repeats the source code check `test`. Returns an empty string if
    /// the submission is not a Rust package.
    pub(crate) fn source_check_command(&self, test: &str) -> String {
        if self.source.package().is_none() {
            return String::new();
        }
        let (suite, _) = test.split_once('/').unwrap_or((test, ""));
        let mut words = self.base_words("run");
        words.extend(["--suite", suite, "--test", test].map(OsString::from));
        self.line(words)
    }
}

/// All inputs that determine one run. `Display` formats them as a `grader replay` command.
#[derive(Clone, Debug)]
pub struct ReplayLine<'a> {
    /// The program and settings that are shared by all runs of the session.
    pub origin: &'a RunOrigin,
    /// The test or scenario that the run executes.
    pub target: ReplayTarget<'a>,
    /// Seed of the run.
    pub seed: u64,
    /// Clock of the run.
    pub clock: Clock,
    /// Scheduler policy of the run.
    pub policy: Policy,
    /// Whether each server runs in a separate process. `None` if the submission's backend does not
    /// have this option.
    pub isolation: Option<Isolation>,
    /// Limits that override the test's default limits.
    pub limits: Limits,
    /// A short fingerprint of the run, which lets a replay check that it reproduced the same run.
    pub mark: Mark,
}

/// The test or the scenario that a run executes.
#[derive(Clone, Copy, Debug)]
pub enum ReplayTarget<'a> {
    /// The test with this full ID.
    Test(&'a str),
    /// A scenario of an exploration.
    Scenario(&'a Scenario),
}

impl ReplayLine<'_> {
    /// Returns the command that searches for this run's failure with new seeds. For a test, the
    /// command executes `runs` runs. For a scenario, it explores `lab`.
    pub fn search_command(&self, runs: u64, lab: Option<&str>) -> String {
        let mut words;
        match self.target {
            ReplayTarget::Test(id) => {
                words = self.origin.base_words("run");
                words.extend(["--test", id, "--count", &runs.to_string()].map(OsString::from));
                words.extend(self.shared_options());
            }
            ReplayTarget::Scenario(_) => {
                words = self.origin.base_words("explore");
                words.splice(2..2, lab.map(OsString::from));
            }
        }
        self.origin.line(words)
    }

    fn words(&self) -> Vec<OsString> {
        let mut words = self.origin.base_words("replay");
        let mut option = |name: &str, value: String| words.extend([name.into(), value.into()]);
        match self.target {
            ReplayTarget::Test(id) => option("--test", id.to_owned()),
            ReplayTarget::Scenario(scenario) => option("--scenario", scenario.to_string()),
        }
        option("--seed", self.seed.to_string());
        if let Some(date) = self.origin.date.filter(|_| self.clock == Clock::Sim) {
            option("--date", date.to_string());
        }
        let needs_flag = |isolation: &Isolation| {
            *isolation != Isolation::Full || is_env_var_set("GRADER_ISOLATION")
        };
        if let Some(isolation) = self.isolation.filter(needs_flag) {
            option("--isolation", isolation.to_string());
        }
        words.extend(self.shared_options());
        if !self.mark.is_empty() {
            words.extend([replay::WAS.into(), self.mark.to_string().into()]);
        }
        words
    }

    /// Returns the options that all runs of the test share, such as the clock and the limits.
    fn shared_options(&self) -> Vec<OsString> {
        let mut words = Vec::new();
        let mut option = |name: &str, value: String| words.extend([name.into(), value.into()]);
        if self.clock != Clock::Sim || is_env_var_set("GRADER_CLOCK") {
            option("--clock", self.clock.to_string());
        }
        if self.policy != Policy::default() && self.clock == Clock::Sim {
            option("--policy", self.policy.to_string());
        }
        for (name, value) in self.limits.named_values() {
            option(&format!("--{name}"), value);
        }
        if self.origin.is_sandbox_off {
            option("--sandbox", Mode::Off.to_string());
        }
        if self.origin.denies_warnings {
            words.push(replay::DENY_WARNINGS.into());
        }
        words
    }
}

impl fmt::Display for ReplayLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.origin.line(self.words()))
    }
}

/// Returns whether the environment variable `variable` is set. If it is set, the corresponding flag
/// cannot be omitted, because the variable would override the default.
fn is_env_var_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some()
}

/// Returns a name for `grader` that works in any folder. This is the absolute path if `grader` was
/// invoked by a path, and the plain command name if the shell found it in `PATH`.
fn portable_command(invoked_as: &Path) -> OsString {
    let is_path = invoked_as.components().count() > 1;
    if is_path { absolute(invoked_as).into() } else { replay::COMMAND.into() }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    use protocol::limits::{self, Field};

    use super::*;
    use crate::cli::values::Seed;
    use crate::cli::{self, Command, ReplayArgs, SandboxMode};
    use crate::package::Package;

    fn origin(source: Source) -> RunOrigin {
        RunOrigin {
            source_options: source.options(),
            source,
            toolkit: None,
            config: None,
            is_portable: false,
            is_sandbox_off: false,
            denies_warnings: false,
            exploration_isolation: None,
            date: None,
        }
    }

    fn replay_line<'a>(origin: &'a RunOrigin, target: ReplayTarget<'a>) -> ReplayLine<'a> {
        ReplayLine {
            origin,
            target,
            seed: u64::MAX,
            clock: Clock::Sim,
            policy: Policy::default(),
            isolation: None,
            limits: Limits::default(),
            mark: "3fa91c".parse().expect("a mark"),
        }
    }

    fn parse_replay_line(line: &str) -> (cli::GlobalArgs, ReplayArgs) {
        let words = replay::words(line).expect("a shell line");
        let cli = cli::parse(words).expect("valid");
        let Command::Replay(args) = cli.command else { panic!("not a replay: {line}") };
        (cli.global, args)
    }

    #[test]
    fn printed_replay_command_parses_back_to_the_same_options() {
        let odd_path = Path::new(OsStr::from_bytes(b"/home/a student's/\xff\n")).to_owned();
        let package = Package { name: "me".to_owned(), path: odd_path.clone() };
        let origin = RunOrigin {
            toolkit: Some("/opt/the toolkit".into()),
            config: Some("/course/grader.toml".into()),
            is_sandbox_off: true,
            denies_warnings: true,
            ..origin(Source::Package(package))
        };
        let mut limits = Limits::default();
        for (limit, index) in limits::ALL.iter().zip(0..) {
            match limit.field {
                Field::Seconds(field) => *field(&mut limits) = Some(0.1),
                Field::Count(field) => *field(&mut limits) = Some(u64::MAX - index),
            }
        }
        let policy = Policy::Pct { depth: 2, length: 9 };
        let line =
            ReplayLine { policy, limits, ..replay_line(&origin, ReplayTarget::Test("part2/x")) };
        let (global, args) = parse_replay_line(&line.to_string());
        assert_eq!(global.sandbox, Some(SandboxMode::Off));
        assert_eq!((global.toolkit, global.config), (origin.toolkit, origin.config));
        assert_eq!(args.submission.submission, Some(odd_path));
        assert_eq!(args.test.as_deref(), Some("part2/x"));
        assert_eq!(args.seed, Some(Seed(u64::MAX)));
        assert_eq!((args.world.clock, args.world.policy), (None, Some(policy)));
        assert_eq!(args.was, "3fa91c".parse().ok());
        assert_eq!(args.world.limits.0, limits);
        assert_eq!(args.world.deny_warnings, Some(true));
    }

    #[test]
    fn replay_command_makes_a_relative_program_path_absolute() {
        assert_eq!(portable_command(Path::new("grader")), "grader");
        assert_eq!(portable_command(Path::new("/opt/grader")), "/opt/grader");
        let absolute_path = absolute(Path::new("target/release/grader"));
        assert!(absolute_path.is_absolute());
        assert_eq!(portable_command(Path::new("target/release/grader")), absolute_path);
    }

    #[test]
    fn replay_command_quotes_a_scenario_as_a_single_argument() {
        let origin = origin(Source::Harness(crate::plan::submission::Executable("/it".into())));
        let scenario: Scenario =
            "servers 5; until 3s; 1 partition 0 | 1; 2 heal".parse().expect("a scenario");
        let (_, args) =
            parse_replay_line(&replay_line(&origin, ReplayTarget::Scenario(&scenario)).to_string());
        assert_eq!(args.scenario, Some(scenario));
        assert_eq!(args.submission.harness.as_deref(), Some(Path::new("/it")));
    }
}
