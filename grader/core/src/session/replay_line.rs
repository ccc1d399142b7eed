//! The command that repeats one run: complete, and safe to paste into a shell.
//!
//! It is made once, here. Reports carry it, and every format shows it whole or without the paths of
//! this machine ([`reports::replay`]). It holds all that a run depends on, whatever set it: what
//! stood in a settings file, too, so that a replay needs no settings but those of the build. Flags
//! at their defaults are left out, except a date, whose default moves on.

use std::ffi::OsString;
use std::fmt;
use std::path::{Path, PathBuf};

use confine::Mode;
use go_labs::date::StartDate;
use protocol::mark::Mark;
use protocol::{Clock, Isolation, Limits, Policy};
use reports::replay;
use scenario::Scenario;

use crate::build::{Harness, backends};
use crate::files::absolute;
use crate::plan::Base;
use crate::plan::submission::Source;

/// Program and settings that all runs of a session were made with.
#[derive(Clone, Debug)]
pub struct Origin {
    /// Source of the program.
    source: Source,
    /// The toolkit that it was built with, where one was named.
    toolkit: Option<PathBuf>,
    /// The settings file that says what it may be built from, where one does.
    config: Option<PathBuf>,
    /// Whether runs were not to be confined.
    unconfined: bool,
    /// The day on which the simulated clock begins, where it has a date.
    date: Option<StartDate>,
    /// How the runs of an exploration are hosted, if there is a choice.
    pub explored: Option<Isolation>,
}

impl Origin {
    /// The origin of runs of the program from `source`.
    pub fn new(source: &Source, harness: &Harness, base: &Base) -> Self {
        let (toolkit, config) = backends::built_with(source, base);
        Self {
            source: source.clone(),
            toolkit,
            config: config.map(Path::to_owned),
            unconfined: base.sandbox.mode() == Mode::Off,
            date: source.has_date().then_some(base.date),
            explored: harness.isolation.map(|it| it.of_run(false, Clock::Sim)),
        }
    }

    /// The command's name, `verb`, and the options that say where the program comes from.
    fn words(&self, verb: &str) -> Vec<OsString> {
        let typed = std::env::args_os().next().unwrap_or_default();
        let mut words = vec![command(typed.as_ref()), verb.into()];
        words.extend(self.source.options());
        for (name, path) in [("--toolkit", &self.toolkit), ("--config", &self.config)] {
            if let Some(path) = path {
                words.extend([name.into(), path.into()]);
            }
        }
        words
    }

    /// The command that looks at the sources once more, by one test of a suite that reads.
    pub(crate) fn look_again(&self, test: &str) -> String {
        if self.source.package().is_none() {
            return String::new();
        }
        let (suite, _) = test.split_once('/').unwrap_or((test, ""));
        let mut words = self.words("run");
        words.extend(["--suite", suite, "--test", test].map(OsString::from));
        replay::line(words)
    }
}

/// All that one run depends on.
#[derive(Clone, Debug)]
pub struct ReplayLine<'a> {
    /// Program and settings that all runs of its session were made with.
    pub origin: &'a Origin,
    /// The test or the scenario that it runs.
    pub what: ReplayTarget<'a>,
    /// Seed of the run.
    pub seed: u64,
    /// Clock of the run.
    pub clock: Clock,
    /// Policy of the run.
    pub policy: Policy,
    /// How it is hosted; none where there is no choice.
    pub isolation: Option<Isolation>,
    /// Limits that replace the test's own.
    pub limits: Limits,
    /// The mark of the run, by which a replay knows whether it is the same.
    pub mark: Mark,
}

/// The test or the scenario that a run executes.
#[derive(Clone, Copy, Debug)]
pub enum ReplayTarget<'a> {
    /// The test with this full id.
    Test(&'a str),
    /// A scenario of an exploration.
    Scenario(&'a Scenario),
}

impl ReplayLine<'_> {
    /// The command that looks for this run's failure with fresh seeds: in `runs` runs of its test,
    /// or in an exploration of `lab`.
    pub fn search(&self, runs: u64, lab: Option<&str>) -> String {
        let mut words;
        match self.what {
            ReplayTarget::Test(id) => {
                words = self.origin.words("run");
                words.extend(["--test", id, "--count", &runs.to_string()].map(OsString::from));
                words.extend(self.world());
            }
            ReplayTarget::Scenario(_) => {
                words = self.origin.words("explore");
                words.splice(2..2, lab.map(OsString::from));
            }
        }
        replay::line(words)
    }

    fn words(&self) -> Vec<OsString> {
        let mut words = self.origin.words("replay");
        let mut option = |name: &str, value: String| words.extend([name.into(), value.into()]);
        match self.what {
            ReplayTarget::Test(id) => option("--test", id.to_owned()),
            ReplayTarget::Scenario(scenario) => option("--scenario", scenario.to_string()),
        }
        option("--seed", self.seed.to_string());
        if let Some(date) = self.origin.date.filter(|_| self.clock == Clock::Sim) {
            option("--date", date.to_string());
        }
        let is_said =
            |isolation: &Isolation| *isolation != Isolation::Full || is_set("GRADER_ISOLATION");
        if let Some(isolation) = self.isolation.filter(is_said) {
            option("--isolation", isolation.to_string());
        }
        words.extend(self.world());
        if !self.mark.is_empty() {
            words.extend([replay::WAS.into(), self.mark.to_string().into()]);
        }
        words
    }

    /// The options that all runs of the test have in common.
    fn world(&self) -> Vec<OsString> {
        let mut words = Vec::new();
        let mut option = |name: &str, value: String| words.extend([name.into(), value.into()]);
        if self.clock != Clock::Sim || is_set("GRADER_CLOCK") {
            option("--clock", self.clock.to_string());
        }
        if self.policy != Policy::default() && self.clock == Clock::Sim {
            option("--policy", self.policy.to_string());
        }
        if let Some(time_s) = self.limits.time_s {
            option("--time-limit", time_s.to_string());
        }
        if let Some(rpcs) = self.limits.rpcs {
            option("--rpc-limit", rpcs.to_string());
        }
        if let Some(bytes) = self.limits.bytes {
            option("--byte-limit", bytes.to_string());
        }
        if let Some(busy) = self.limits.busy {
            option("--busy-limit", busy.to_string());
        }
        if self.origin.unconfined {
            option("--sandbox", Mode::Off.to_string());
        }
        words
    }
}

impl fmt::Display for ReplayLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&replay::line(self.words()))
    }
}

/// Whether `variable` is set here. It would then take the place of a flag that is left out.
fn is_set(variable: &str) -> bool {
    std::env::var_os(variable).is_some()
}

/// This command, as it can be typed again in any folder: by its path, or by its name where the
/// shell found it.
fn command(typed: &Path) -> OsString {
    let is_path = typed.components().count() > 1;
    if is_path { absolute(typed).into() } else { replay::COMMAND.into() }
}

#[cfg(test)]
mod tests {
    use std::ffi::OsStr;
    use std::os::unix::ffi::OsStrExt;

    use super::*;
    use crate::cli::values::{Seconds, Seed};
    use crate::cli::{self, Command, ReplayArgs, SandboxMode};
    use crate::package::Package;

    fn origin(source: Source) -> Origin {
        Origin {
            source,
            toolkit: None,
            config: None,
            unconfined: false,
            explored: None,
            date: None,
        }
    }

    fn line<'a>(origin: &'a Origin, what: ReplayTarget<'a>) -> ReplayLine<'a> {
        ReplayLine {
            origin,
            what,
            seed: u64::MAX,
            clock: Clock::Sim,
            policy: Policy::default(),
            isolation: None,
            limits: Limits::default(),
            mark: "3fa91c".parse().expect("a mark"),
        }
    }

    fn read(line: &str) -> (cli::GlobalArgs, ReplayArgs) {
        let words = replay::words(line).expect("a shell line");
        let cli = cli::parse(words).expect("valid");
        let Command::Replay(args) = cli.command else { panic!("not a replay: {line}") };
        (cli.global, args)
    }

    #[test]
    fn reads_back_as_the_same_run() {
        let odd = Path::new(OsStr::from_bytes(b"/home/a student's/\xff\n")).to_owned();
        let package = Package { name: "me".to_owned(), path: odd.clone() };
        let origin = Origin {
            toolkit: Some("/opt/the toolkit".into()),
            config: Some("/course/grader.toml".into()),
            unconfined: true,
            ..origin(Source::Package(package))
        };
        let limits = Limits { time_s: Some(0.1), rpcs: Some(7), bytes: Some(8), busy: Some(0) };
        let policy = Policy::Pct { depth: 2, length: 9 };
        let line = ReplayLine { policy, limits, ..line(&origin, ReplayTarget::Test("part2/x")) };
        let (global, args) = read(&line.to_string());
        assert_eq!(global.sandbox, Some(SandboxMode::Off));
        assert_eq!((global.toolkit, global.config), (origin.toolkit, origin.config));
        assert_eq!(args.submission.submission, Some(odd));
        assert_eq!(args.test.as_deref(), Some("part2/x"));
        assert_eq!(args.seed, Some(Seed(u64::MAX)));
        assert_eq!((args.world.clock, args.world.policy), (None, Some(policy)));
        assert_eq!(args.was, "3fa91c".parse().ok());
        assert_eq!(args.world.time_limit, Some(Seconds(0.1)));
        assert_eq!((args.world.rpc_limit, args.world.byte_limit), (Some(7), Some(8)));
        assert_eq!(args.world.busy_limit, Some(0));
    }

    #[test]
    fn the_command_is_found_from_any_folder() {
        assert_eq!(command(Path::new("grader")), "grader");
        assert_eq!(command(Path::new("/opt/grader")), "/opt/grader");
        let here = absolute(Path::new("target/release/grader"));
        assert!(here.is_absolute());
        assert_eq!(command(Path::new("target/release/grader")), here);
    }

    #[test]
    fn a_scenario_is_one_word() {
        let origin = origin(Source::Harness(crate::plan::submission::Executable("/it".into())));
        let scenario: Scenario =
            "servers 5; until 3s; 1 partition 0 | 1; 2 heal".parse().expect("a scenario");
        let (_, args) = read(&line(&origin, ReplayTarget::Scenario(&scenario)).to_string());
        assert_eq!(args.scenario, Some(scenario));
        assert_eq!(args.submission.harness.as_deref(), Some(Path::new("/it")));
    }
}
