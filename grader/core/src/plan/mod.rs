//! The plan of a command: raw flags, environment and settings file, resolved in one place.

pub mod command;
pub mod embedded;
mod failed;
pub mod isolation;
pub mod jobs;
pub mod late;
pub mod limits;
pub mod marking;
pub mod search;
pub mod seeds;
pub mod select;
pub mod submission;
pub mod toolkit;
pub mod world;

use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use confine::Sandbox;
use go_labs::build::GoBuilder;
use go_labs::date::StartDate;
use reports::Shard;

use crate::cli::values::{Count, Extent, Seed};
use crate::cli::{GlobalArgs, RunArgs, SubmissionArgs, TestArgs};
use crate::exit::{Result, SETUP, Stop, UNCONFINED};
use crate::files::{absolute, current_folder};
use crate::history::Store;
use crate::lab;
use crate::settings::{Settings, Unnamed};
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, ProgressMode};
use command::Servers;
use jobs::Jobs;
use marking::Marking;
use select::Selection;
use submission::{GoPackage, Source};
use toolkit::Toolkit;
use world::World;

/// The settings that every command needs before it builds.
#[derive(Debug)]
pub struct Base {
    /// The settings file.
    pub settings: Settings,
    /// The sandbox for the submission's processes.
    pub sandbox: Sandbox,
    /// How progress is shown while runs are made.
    pub progress: ProgressMode,
    /// How much of a report is shown.
    pub detail: Detail,
    /// The day on which the simulated clock of a lab in Go begins.
    pub date: StartDate,
    /// Whether a package in Rust is built for a debugger.
    pub for_debugger: bool,
    /// The tests that students do not see, or not yet.
    pub hidden: marking::Patterns,
    /// The current folder when the command began.
    folder: PathBuf,
    /// The toolkit, if it was named.
    named_toolkit: Option<PathBuf>,
    /// The toolkit, once it is found: to check the embedded one means to read all its files.
    toolkit: OnceLock<Result<Toolkit>>,
    /// The folder of the history, if it was named.
    named_history: Option<PathBuf>,
}

impl Base {
    /// Reads the settings file that the flags mean, and finds out how far the machine can confine.
    /// `unnamed` says which files count where none is named.
    pub fn new(args: &GlobalArgs, unnamed: Unnamed) -> Result<Self> {
        let folder = current_folder()?;
        let settings =
            Settings::find(args.config.as_deref(), args.profile.as_deref(), &folder, unnamed)?;
        lab::register(&settings.build.labs)?;
        settings.build.scenarios().try_for_each(|(_, scenario)| lab::check_roles(scenario))?;
        let named_toolkit = args.toolkit.clone().or_else(|| settings.toolkit.clone());
        let sandbox = Sandbox::new(args.sandbox.or(settings.sandbox).unwrap_or_default().into())
            .map_err(|missing| Stop::new(UNCONFINED, missing.to_string()))?;
        let named_history = args.history.clone().or_else(|| settings.history.folder.clone());
        let detail = args.detail();
        let progress = match detail {
            Detail::Failures => ProgressMode::None,
            _ => args.progress.or(settings.progress).unwrap_or_default(),
        };
        if progress == ProgressMode::None {
            terminal::be_quiet();
        }
        let date = StartDate::default();
        Ok(Self {
            hidden: marking::Patterns::ever_hidden(&settings)?,
            settings,
            sandbox,
            progress,
            detail,
            date,
            for_debugger: false,
            folder,
            named_toolkit,
            toolkit: OnceLock::new(),
            named_history,
        })
    }

    /// The toolkit's folder, absolute, if it was named.
    pub(crate) fn named_toolkit(&self) -> Option<PathBuf> {
        self.named_toolkit.as_deref().map(absolute)
    }

    /// The toolkit.
    pub fn toolkit(&self) -> Result<Toolkit> {
        self.toolkit.get_or_init(|| Toolkit::find(self.named_toolkit.as_deref())).clone()
    }

    /// The toolkit that a package is linked to.
    pub fn toolkit_to_link(&self) -> Result<Toolkit> {
        Toolkit::to_link(self.named_toolkit.as_deref())
    }

    /// Creates the builder of labs in Go; see [`GoBuilder::new`].
    pub fn go<'a>(
        &self,
        race: bool,
        interrupt: &'a Interrupt,
        shows: bool,
    ) -> Result<GoBuilder<'a>> {
        let base = go_labs::settings::Base {
            settings: self.settings.go.clone(),
            allow_unsafe: self.settings.build.allow_unsafe,
            sandbox: self.sandbox.clone(),
            target: self.toolkit()?.target().join("grader"),
            date: self.date,
        };
        Ok(GoBuilder::new(base, race, interrupt, shows)?.hiding(self.hidden.0.clone()))
    }

    /// The store of past sessions.
    pub fn history(&self) -> Result<Store> {
        Store::new(self.named_history.clone(), self.settings.history.keep())
    }

    /// Whether a later command finds the same history without `--history`.
    pub fn has_usual_history(&self) -> bool {
        let variable = std::env::var_os("GRADER_HISTORY").map(PathBuf::from);
        self.named_history == variable.or_else(|| self.settings.history.folder.clone())
    }

    /// The submission, where it needs no unpacking.
    pub fn source(&self, args: &SubmissionArgs) -> Result<Source> {
        let source = self.named_source(args)?;
        let races = args.go.race.unwrap_or(false);
        if let Some(package) = source.go() {
            return Ok(GoPackage { race: races, ..package.clone() }.into());
        }
        match [(races, "--race"), (args.go.tests.is_some(), "--tests")].iter().find(|(is, _)| *is) {
            None => Ok(source),
            Some((_, flag)) => Err(Stop::usage(format!("{flag} is only for labs in Go"))),
        }
    }

    fn named_source(&self, args: &SubmissionArgs) -> Result<Source> {
        if let Some(file) = &args.harness {
            return Source::harness(file);
        }
        let given = match (args.reference, &self.settings.proof.reference) {
            (true, None) => return Source::reference(&self.toolkit()?),
            (true, named) => named.as_deref(),
            (false, _) => args.submission.as_deref().or(self.settings.submission.as_deref()),
        };
        let folder = current_folder()?;
        let place = folder.join(given.unwrap_or(Path::new("")));
        if let Some(text) = args.node.as_deref().or(self.settings.node.as_deref()) {
            return Servers::typed(text, &place, &self.sandbox).map(Source::Command);
        }
        let rust_only = self.settings.build.rust_only;
        let is_rust = place.join("Cargo.toml").exists();
        let tests = args.go.tests.as_deref().or(self.settings.go.tests.as_deref());
        let servers = Servers::own(&place).filter(|_| !rust_only || !is_rust);
        // The settings may be for a lab in Go, and this something else.
        let is_other = is_rust || (args.go.tests.is_none() && servers.is_some());
        let lab = tests
            .filter(|_| place.is_dir())
            .map(|tests| Source::handed_in(&place, tests, &self.settings.go));
        let source = if let Some(lab) = lab.filter(|lab| lab.is_ok() || !is_other) {
            lab?
        } else if let Some(servers) = servers {
            servers.map(Source::Command).map_err(Stop::no_package)?
        } else {
            Source::find(given, &folder, &self.toolkit()?)?
        };
        if rust_only && source.package().is_none() {
            let place = source.path().display();
            return Err(Stop::no_package(format!(
                "the submission in {place} is not in Rust, but the settings say `rust-only`"
            )));
        }
        Ok(source)
    }

    /// Adds the tests that the author of `source` keeps in it. Only a command that runs a person's
    /// own code and gives no points may call this.
    pub fn add_own_tests(&mut self, source: &Source) -> Result<()> {
        for (id, test) in self.settings.own_tests(source.path())? {
            test.scenario.iter().try_for_each(lab::check_roles)?;
            let in_force = self.settings.build.changes.entry(id.clone()).or_insert(test.clone());
            if in_force.scenario != test.scenario {
                let id = id.escape_debug();
                terminal::warn(&format!(
                    "your own test `{id}` is left out: the course uses that name"
                ));
            }
        }
        Ok(())
    }

    /// Says why the tests that the author of `source` keeps do not run, if `selection` names one.
    pub fn hint_at_own_tests(&self, source: &Source, selection: &Selection) {
        let own = self.settings.own_tests(source.path()).unwrap_or_default();
        let mut names = selection.names.iter().chain(&selection.suites);
        if names.any(|name| own.keys().any(|id| id.starts_with(name))) {
            terminal::tell(
                "note: a submission's own tests run only in its folder, without points and outside \
                 of CI; elsewhere, name its grader.toml with --config if you trust it\n",
            );
        }
    }

    /// Adds the test `id` for a replay, if the author of `source` keeps it. No fault in that file
    /// stops the replay of another test.
    pub fn add_own_test(&mut self, source: &Source, id: &str) {
        let test = self.settings.own_tests(source.path()).ok().and_then(|mut all| all.remove(id));
        if let Some(test) = test {
            self.settings.build.changes.entry(id.to_owned()).or_insert(test);
        }
    }

    /// Whether a person has typed the command inside of `source`. A module in Go may lie in `src`.
    pub fn is_in(&self, source: &Source) -> bool {
        let package = crate::package::around(source.path());
        !protocol::is_ci()
            && package.is_some_and(|package| self.folder.join("src").starts_with(package))
    }

    /// Tells a student of the course's tests in the current folder, if no settings add any.
    pub fn hint_at_course(&self) {
        const FILE: &str = reports::replay::COURSE_SETTINGS;
        let is_chosen = self.settings.file.as_ref().is_some_and(|file| file.is_named);
        if !is_chosen && !self.settings.build.has_course() && self.folder.join(FILE).is_file() {
            terminal::tell(&format!(
                "note: for your course's own tests and limits, add --config {FILE}\n"
            ));
        }
    }

    /// Warns where somebody may believe that settings beside the submission count, and they do not.
    pub fn hint_at_settings(&self, source: &Source) {
        let Some(package) = source.package() else { return };
        let Some(beside) = Settings::nearest(&package.path) else { return };
        let in_use = self.settings.file.as_ref();
        let in_use = in_use.and_then(|file| file.path.canonicalize().ok());
        if beside.canonicalize().ok() != in_use && package.path != self.folder {
            let beside = beside.display();
            terminal::warn(&format!(
                "{beside} is not used: settings are looked up from the current folder; \
                 to use it, name it with --config"
            ));
        }
    }
}

/// The plan of `grader run`.
#[derive(Debug)]
pub struct Plan {
    /// Source of the program that makes the runs.
    pub source: Source,
    /// The tests to run, how often and how.
    pub tests: TestPlan,
    /// How points are given.
    pub marking: Marking,
    /// File for the runs of a shard, where not all are made here.
    pub part: Option<PathBuf>,
    /// Folder for the logs of failing runs, if one was named.
    pub logs: Option<PathBuf>,
    /// Wall time for all but the build of the toolkit; none for as long as it takes.
    pub session_time: Option<Duration>,
    /// Whether the session is kept in the history.
    pub is_kept: bool,
    /// Whether all is built, and nothing run.
    pub no_run: bool,
    /// Whether frequent failures are tried on the real clock.
    pub confirms: bool,
    /// Remarks on how the submission was put together from what was handed in.
    pub notes: Vec<String>,
}

/// The tests to run, how often and how.
#[derive(Clone, Debug)]
pub struct TestPlan {
    /// The selected tests.
    pub selection: Selection,
    /// Runs of each test.
    pub count: u64,
    /// How long is explored where that is meant; none for the usual time.
    pub explore: Option<Extent>,
    /// Whether the first failure ends everything.
    pub fail_fast: bool,
    /// Runs at a time.
    pub jobs: Jobs,
    /// Base seed.
    pub seed: u64,
    /// The part of the runs that is made here.
    pub shard: Shard,
    /// The world in which tests run.
    pub world: World,
}

impl Plan {
    /// Resolves the flags.
    pub fn new(mut args: RunArgs, source: Source, base: &Base, gives_points: bool) -> Result<Self> {
        let settings = &base.settings;
        let is_own = isolation::is_own(&source, &args.submission, settings);
        args.tests.names = args.names;
        let no_run = args.tests.no_run;
        let shard = args.shard.with_seed(args.tests.batch.seed.or(settings.seed))?;
        let mut tests = if args.rerun_failed {
            failed::select(args.tests, &source, base)?
        } else {
            TestPlan::new(args.tests, settings)?
        };
        tests.shard = shard.unwrap_or(Shard::ALL);
        tests.selection.whole_labs = gives_points;
        let marking = Marking::new(settings)?;
        // With one run of each test, all are first runs.
        let has_more = tests.count > 1 || tests.explore.is_some();
        if is_own && has_more && !gives_points && !marking.is_set && shard.is_none() {
            tests.world.trust();
        }
        isolation::check(tests.world.isolation, &source)?;
        let part = |shard: Shard| {
            let usual = || format!("part-{}-of-{}.jsonl", shard.number(), shard.of()).into();
            absolute(&args.part.unwrap_or_else(usual))
        };
        Ok(Self {
            source,
            marking,
            tests,
            part: shard.map(part),
            logs: args.logs.or_else(|| settings.logs.clone()),
            session_time: args.session_time.or(settings.session_time).map(|time| time.0),
            is_kept: !args.no_history.unwrap_or(settings.history.off),
            no_run,
            notes: Vec::new(),
            confirms: args.confirm || gives_points,
        })
    }
}

impl TestPlan {
    /// Resolves the flags.
    pub fn new(args: TestArgs, settings: &Settings) -> Result<Self> {
        let mut world = World::new(&args.world, settings);
        world.limits.limit_suites(args.suite_time_limit.or(settings.suite_time_limit));
        let (mut suites, mut test) = (args.suites, args.test);
        if args.names.is_empty() {
            suites = if suites.is_empty() { settings.suite.clone() } else { suites };
            test = test.or_else(|| settings.test.clone());
        }
        let explore = args.explore.or(settings.explore);
        let selection = Selection::new(suites, test.as_deref())?;
        Ok(Self {
            selection: Selection { names: args.names, explores: explore.is_some(), ..selection },
            explore,
            count: args.count.or(settings.count).unwrap_or(Count::ONE).get(),
            fail_fast: !args.no_fail_fast && args.fail_fast.or(settings.fail_fast).unwrap_or(false),
            jobs: Jobs::new(args.batch.jobs.or(settings.jobs))?,
            seed: base_seed(args.batch.seed.or(settings.seed))?,
            shard: Shard::ALL,
            world,
        })
    }

    /// Refuses to grade a part only: after the first failure, nothing would be known of the rest.
    pub fn check_whole(&self) -> Result<()> {
        if self.fail_fast {
            let why = "points are given for all tests; leave out --failfast, or `fail-fast` in \
                       grader.toml";
            return Err(Stop::usage(why));
        }
        Ok(())
    }
}

/// The base seed: the one given, or a fresh one of at most ten digits, which people copy.
pub fn base_seed(given: Option<Seed>) -> Result<u64> {
    match given {
        Some(Seed(seed)) => Ok(seed),
        None => runner::secret::seed()
            .map(|seed| seed >> 32)
            .map_err(|error| Stop::new(SETUP, format!("cannot draw a fresh seed: {error}"))),
    }
}
