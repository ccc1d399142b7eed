//! Resolves the flags, the environment variables and the settings file into the plan of a command.

pub mod command;
pub mod environment;
mod failed;
pub mod finders;
pub mod isolation;
pub mod jobs;
pub mod late;
pub mod limits;
pub mod memory;
mod run;
pub mod scoring;
pub mod search;
pub mod seeds;
pub mod select;
pub mod stored_seeds;
pub mod submission;
mod test_source;
pub mod toolkit;

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use confine::Sandbox;
use etcetera::base_strategy::{BaseStrategy, Xdg};
use grader_base::cache::{self, Cache};
use grader_go::build::GoBuilder;
use grader_go::date::StartDate;
use protocol::{Catalogue, SuiteKind};
use reports::Shard;
use runner::rust_log::RustLog;

use crate::cli::values::{CacheSize, Count, ExploreLimit, Seed};
use crate::cli::{GlobalArgs, SubmissionArgs, TestArgs};
use crate::exit::{Result, SETUP, Stop, UNCONFINED};
use crate::files::{absolute, current_folder};
use crate::history::HistoryStore;
use crate::lab;
use crate::settings::{DiscoveredFiles, Settings};
use crate::signals::Interrupt;
use crate::terminal::{self, Detail, ProgressMode};
use command::ServerSpec;
use environment::RunEnvironment;
use jobs::Jobs;
pub use run::RunPlan;
use select::Selection;
use submission::{GoPackage, Source};
use toolkit::Toolkit;

/// The configuration that every command needs before it builds anything.
#[derive(Debug)]
pub struct BaseConfig {
    /// The contents of the settings file.
    pub settings: Settings,
    /// The sandbox for the submission's processes.
    pub sandbox: Sandbox,
    /// The mode of the sandbox, if an option, a variable or the settings file specifies a mode.
    pub chosen_sandbox_mode: Option<confine::Mode>,
    /// How progress is displayed while tests run.
    pub progress: ProgressMode,
    /// The level of detail of printed reports.
    pub detail: Detail,
    /// The date at which the simulated clock starts for a lab in Go.
    pub start_date: StartDate,
    /// Whether a Rust package is built for use with a debugger.
    pub for_debugger: bool,
    /// Whether the output goes to a CI job. Students may read that output, and they read it on
    /// other machines, where the paths of this machine do not exist.
    pub has_remote_readers: bool,
    /// Whether hidden tests are shown even in a CI job.
    pub shows_hidden: bool,
    /// Patterns for the tests that are hidden from students, permanently or for a time.
    pub hidden_tests: scoring::TestPatterns,
    /// The options that specify the submission as the user gave it, if the submission was unpacked
    /// or completed in the cache. Replay commands use them, because the cache may remove its copy.
    pub upload_options: OnceLock<Vec<OsString>>,
    /// The working directory at the time the command started.
    working_dir: PathBuf,
    /// The toolkit folder from `--toolkit` or the settings file, if one was specified.
    toolkit_override: Option<PathBuf>,
    /// The toolkit, which is located on first use and cached. Verifying the embedded toolkit
    /// requires reading all its files.
    toolkit: OnceLock<Result<Toolkit>>,
    /// The history folder from `--history` or the settings file, if one was specified.
    history_override: Option<PathBuf>,
    /// The size limit of the cache.
    cache_size: CacheSize,
}

impl BaseConfig {
    /// Reads the settings file and detects which sandbox protections the machine supports. Without
    /// `--config`, the parent folders are searched for a settings file. `discovered` specifies
    /// which of the files found there may be used.
    pub fn new(args: &GlobalArgs, discovered: DiscoveredFiles) -> Result<Self> {
        let folder = current_folder()?;
        let settings =
            Settings::find(args.config.as_deref(), args.profile.as_deref(), &folder, discovered)?;
        lab::register(&settings.build.labs)?;
        settings.build.scenarios().try_for_each(|(_, scenario)| lab::check_roles(scenario))?;
        let toolkit_override = args.toolkit.clone().or_else(|| settings.toolkit.clone());
        let sandbox_mode = args.sandbox.or(settings.sandbox);
        let sandbox = Sandbox::new(sandbox_mode.unwrap_or_default().into())
            .map_err(|missing| Stop::new(UNCONFINED, missing.to_string()))?;
        let history_override = args.history.clone().or_else(|| settings.history.folder.clone());
        let detail = args.detail();
        let progress = match detail {
            Detail::Failures => ProgressMode::None,
            _ => args.progress.or(settings.progress).unwrap_or_default(),
        };
        if progress == ProgressMode::None {
            terminal::be_quiet();
        }
        let start_date = StartDate::default();
        Ok(Self {
            cache_size: args.cache_size.or(settings.cache_size).unwrap_or_default(),
            hidden_tests: scoring::TestPatterns::ever_hidden(&settings)?,
            settings,
            sandbox,
            chosen_sandbox_mode: sandbox_mode.map(Into::into),
            progress,
            detail,
            start_date,
            for_debugger: false,
            has_remote_readers: protocol::is_ci(),
            shows_hidden: args.show_hidden,
            upload_options: OnceLock::new(),
            working_dir: folder,
            toolkit_override,
            toolkit: OnceLock::new(),
            history_override,
        })
    }

    /// Returns the absolute path of the toolkit folder, if the user specified one.
    pub(crate) fn toolkit_override(&self) -> Option<PathBuf> {
        self.toolkit_override.as_deref().map(absolute)
    }

    /// Returns the toolkit, and locates it on the first call.
    pub fn toolkit(&self) -> Result<Toolkit> {
        let find = || {
            Toolkit::find(self.toolkit_override.as_deref())
                .inspect(|toolkit| cache::select(self.cache(toolkit)))
        };
        self.toolkit.get_or_init(find).clone()
    }

    /// Returns the cache in which `toolkit` and the submissions are built.
    pub fn cache(&self, toolkit: &Toolkit) -> Cache {
        let cache_home = Xdg::new().ok().map(|folders| folders.cache_dir());
        Cache::new(toolkit.target_dir(), cache_home.as_deref(), self.cache_size.0)
    }

    /// Returns the path by which reports and the history identify `source`. Returns `None` for the
    /// toolkit's reference solutions.
    pub(crate) fn reported_path<'a>(&self, source: &'a Source) -> Option<&'a Path> {
        let reference = self.toolkit().ok().and_then(|toolkit| toolkit.reference_folder());
        Some(source.path()).filter(|path| reference.as_deref() != Some(*path))
    }

    /// Returns the toolkit that a student's package should link to.
    pub fn toolkit_to_link(&self) -> Result<Toolkit> {
        Toolkit::find_for_linking(self.toolkit_override.as_deref())
    }

    /// Creates the builder for labs in Go. See [`GoBuilder::new`].
    pub fn go_builder<'a>(
        &self,
        race: bool,
        interrupt: &'a Interrupt,
        show_progress: bool,
    ) -> Result<GoBuilder<'a>> {
        let base = grader_go::settings::Base {
            settings: self.settings.go.clone(),
            allow_unsafe: self.settings.build.allow_unsafe,
            sandbox: self.sandbox.clone(),
            target: self.toolkit()?.cache_root(),
            date: self.start_date,
        };
        Ok(GoBuilder::new(base, race, interrupt, show_progress)?
            .hiding(self.hidden_tests.0.clone()))
    }

    /// Returns the store of past sessions.
    pub fn history(&self) -> Result<HistoryStore> {
        HistoryStore::new(self.history_override.clone(), self.settings.history.retention())
    }

    /// Returns `true` if a later command would use the same history folder without the `--history`
    /// flag.
    pub fn uses_default_history(&self) -> bool {
        let variable = std::env::var_os("GRADER_HISTORY").map(PathBuf::from);
        self.history_override == variable.or_else(|| self.settings.history.folder.clone())
    }

    /// Finds the submission that `args` select. This function does not unpack archives.
    pub fn find_source(&self, args: &SubmissionArgs) -> Result<Source> {
        let source = self.locate_source(args)?;
        let detect_races = args.go.race.unwrap_or(false);
        if let Some(package) = source.go_package() {
            return Ok(GoPackage { race: detect_races, ..package.clone() }.into());
        }
        // Safe Rust has no data races, so `--race` has nothing to add.
        let detect_races = detect_races && source.package().is_none();
        match [(detect_races, "--race"), (args.go.tests.is_some(), "--tests")]
            .iter()
            .find(|(is_set, _)| *is_set)
        {
            None => Ok(source),
            Some((_, flag)) => Err(Stop::usage(format!(
                "`{flag}` works only for a lab in Go, but this submission is not a Go lab. Remove \
                 `{flag}`"
            ))),
        }
    }

    fn locate_source(&self, args: &SubmissionArgs) -> Result<Source> {
        if let Some(file) = &args.harness {
            return Source::from_harness(file);
        }
        let given_path = match (args.reference, &self.settings.proof.reference) {
            (true, None) => return Source::reference(&self.toolkit()?),
            (true, reference) => reference.as_deref(),
            (false, _) => args.submission.as_deref().or(self.settings.submission.as_deref()),
        };
        let folder = current_folder()?;
        let path = folder.join(given_path.unwrap_or(Path::new("")));
        if let Some(text) = args.node.as_deref().or(self.settings.node.as_deref()) {
            return ServerSpec::from_command(text, &path, &self.sandbox).map(Source::Command);
        }
        let rust_only = self.settings.build.rust_only;
        let is_rust = path.join("Cargo.toml").exists();
        let tests = args.go.tests.as_deref().or(self.settings.go.tests.as_deref());
        let servers = ServerSpec::from_manifest(&path).filter(|_| !rust_only || !is_rust);
        // The settings may configure a Go lab even if this submission is not written in Go. In that
        // case, ignore any error from reading the submission as a Go lab.
        let is_not_go_lab = is_rust || (args.go.tests.is_none() && servers.is_some());
        let lab = tests
            .filter(|_| path.is_dir())
            .map(|tests| Source::find_go_upload(&path, tests, &self.settings.go));
        let source = if let Some(lab) = lab.filter(|lab| lab.is_ok() || !is_not_go_lab) {
            lab?
        } else if let Some(servers) = servers {
            servers.map(Source::Command).map_err(Stop::no_package)?
        } else {
            Source::find(given_path, &folder, &self.toolkit()?)?
        };
        if rust_only && source.package().is_none() {
            let path = source.path().display();
            return Err(Stop::no_package(format!(
                "the submission in `{path}` is not written in Rust. This course accepts only Rust, \
                 because its settings contain `rust-only = true`"
            )));
        }
        Ok(source)
    }

    /// Adds the tests that the submission `source` defines in its own settings file. Only call this
    /// from a command that runs the user's own code and awards no points.
    pub fn add_own_tests(&mut self, source: &Source) -> Result<()> {
        for (id, test) in self.settings.author_tests(source.path())? {
            test.scenario.iter().try_for_each(lab::check_roles)?;
            let effective = self.settings.build.changes.entry(id.clone()).or_insert(test.clone());
            if effective.scenario != test.scenario {
                let id = id.escape_debug();
                return Err(Stop::usage(format!(
                    "your own test `{id}` cannot run, because the course's settings already use \
                     this name. Rename your test in your `grader.toml`"
                )));
            }
        }
        Ok(())
    }

    /// Prints why the submission's own tests are not run, if `selection` refers to one of them.
    pub fn hint_at_own_tests(&self, source: &Source, selection: &Selection) {
        let own_tests = self.settings.author_tests(source.path()).unwrap_or_default();
        let mut names = selection.names.iter().chain(&selection.suites);
        if names.any(|name| own_tests.keys().any(|id| id.starts_with(name))) {
            terminal::tell(
                "note: the tests in a submission's own `grader.toml` are skipped outside the \
                 submission's folder, in CI, and when points are awarded. If you trust that file, \
                 pass it with `--config` to run these tests\n",
            );
        }
    }

    /// Adds the tests that match `name` for a replay, if the submission `source` defines them in
    /// its own settings file. Errors in that file are ignored, so that they cannot prevent the
    /// replay of another test.
    pub fn add_matching_own_tests(&mut self, source: &Source, name: &str) {
        let tests = self.settings.author_tests(source.path()).unwrap_or_default();
        for (id, test) in tests.into_iter().filter(|(id, _)| select::name::refers_to(name, id, ""))
        {
            self.settings.build.changes.entry(id).or_insert(test);
        }
    }

    /// Returns `true` if the command was started inside the package of `source`, and not in CI. A
    /// Go module in the `src` subfolder of the working directory also counts.
    pub fn is_started_inside(&self, source: &Source) -> bool {
        let package = crate::package::enclosing_submission(source.path());
        !protocol::is_ci()
            && package.is_some_and(|package| self.working_dir.join("src").starts_with(package))
    }

    /// Returns whether the output must not show the course's hidden tests, because students may
    /// read it.
    pub fn hides_tests(&self) -> bool {
        self.has_remote_readers && !self.shows_hidden && !self.hidden_tests.is_empty()
    }

    /// Returns the patterns of the tests that the output must not show.
    pub fn tests_to_hide(&self) -> scoring::TestPatterns {
        if self.hides_tests() {
            self.hidden_tests.clone()
        } else {
            scoring::TestPatterns::default()
        }
    }
}

/// The tests to run, and the options for running them.
#[derive(Clone, Debug)]
pub struct TestPlan {
    /// The selected tests.
    pub selection: Selection,
    /// Number of times to run each test.
    pub count: u64,
    /// The time or run limit of the exploration test, if that test is selected. `None` means the
    /// default duration.
    pub explore: Option<ExploreLimit>,
    /// Whether the session stops at the first failure.
    pub fail_fast: bool,
    /// Number of runs to execute in parallel.
    pub jobs: Jobs,
    /// Base seed, from which the seed of each run is derived.
    pub seed: u64,
    /// The shard that selects which runs this process executes.
    pub shard: Shard,
    /// The conditions under which the tests run, such as the clock, the isolation and the limits.
    pub environment: RunEnvironment,
}

impl TestPlan {
    /// Resolves the test flags and the settings into a plan. A flag overrides the corresponding
    /// setting.
    pub fn new(args: TestArgs, settings: &Settings) -> Result<Self> {
        let mut environment = RunEnvironment::new(&args.world, settings);
        environment
            .limits
            .set_suite_time_limit(args.suite_time_limit.or(settings.suite_time_limit));
        let TestArgs { mut suites, mut patterns, skipped, .. } = args;
        if args.names.is_empty() {
            suites = if suites.is_empty() { settings.suite.clone() } else { suites };
            patterns.extend(settings.test.clone().filter(|_| patterns.is_empty()));
        }
        let explore = args.explore.or(settings.explore);
        let selection = Selection::new(suites, &patterns)?;
        Ok(Self {
            selection: Selection {
                names: args.names,
                skipped,
                includes_exploration: explore.is_some(),
                ..selection
            },
            explore,
            count: args.count.or(settings.count).unwrap_or(Count::ONE).get(),
            fail_fast: !args.no_fail_fast && args.fail_fast.or(settings.fail_fast).unwrap_or(false),
            jobs: Jobs::new(args.batch.jobs.or(settings.jobs))?,
            seed: base_seed(args.batch.seed.or(settings.seed))?,
            shard: Shard::ALL,
            environment,
        })
    }

    /// Returns the time or the number of runs for the exploration test, which searches for bugs
    /// with random faults. Returns `None` if that test is not among the selected tests of
    /// `catalogue`.
    pub fn exploration_limit(&self, catalogue: &Catalogue) -> Option<ExploreLimit> {
        let suites = self.selection.apply(catalogue).unwrap_or_default();
        let explores = suites.iter().any(|suite| suite.kind == SuiteKind::Explores);
        explores.then(|| self.explore.unwrap_or(ExploreLimit::DEFAULT))
    }

    /// Returns a time in which even a slow correct solution finishes the selected tests of
    /// `catalogue`.
    pub fn generous_time(&self, catalogue: &Catalogue) -> Duration {
        /// This is about twice the time that a run of the slowest suite takes in Java.
        const SECONDS_PER_RUN: u64 = 10;
        let time_for = |runs: u64| Duration::from_secs(runs.saturating_mul(SECONDS_PER_RUN));
        let suites = self.selection.apply(catalogue).unwrap_or_default();
        let tests: u64 = suites.iter().map(|suite| suite.tests.len() as u64).sum();
        let exploration = self.exploration_limit(catalogue).map_or_default(|limit| match limit {
            ExploreLimit::Time(time) => time,
            ExploreLimit::Runs(runs) => time_for(runs),
        });
        time_for(tests.saturating_mul(self.count)).saturating_add(exploration)
    }

    /// Returns an error if the exploration alone would use up `time_limit`, the time for all tests.
    /// `option` is the name of the option that sets this limit.
    pub fn check_time_limit(
        &self,
        catalogue: &Catalogue,
        time_limit: Duration,
        option: &str,
    ) -> Result<()> {
        match self.exploration_limit(catalogue) {
            Some(ExploreLimit::Time(time)) if time >= time_limit => {
                let [time, time_limit] = [time, time_limit].map(grader_base::duration::format);
                Err(Stop::usage(format!(
                    "the exploration takes {time}, but `{option}` allows only {time_limit} for \
                     all tests together, so the exploration could never finish. Lower `explore`, \
                     or raise `{option}`"
                )))
            }
            _ => Ok(()),
        }
    }

    /// Returns an error if fail-fast is enabled. Points need the results of all tests, but
    /// fail-fast skips the tests after the first failure.
    pub fn reject_fail_fast(&self) -> Result<()> {
        if self.fail_fast {
            let message = "cannot stop at the first failure, because awarding points needs the \
                           results of all tests. Remove `--fail-fast` from the command, or \
                           `fail-fast` from `grader.toml`";
            return Err(Stop::usage(message));
        }
        Ok(())
    }
}

/// Returns the verbosity that `RUST_LOG` asks for, if `source` is a Rust package.
pub fn rust_log_level(source: &Source) -> Option<u8> {
    let RustLog { vlevel, note } = source.package().and(RustLog::from_environment())?;
    note.inspect(|note| terminal::tell(&format!("{note}\n")));
    Some(vlevel)
}

/// Returns the specified base seed, or generates a random one. A generated seed has at most ten
/// digits, so that it is easy to copy.
pub fn base_seed(specified: Option<Seed>) -> Result<u64> {
    match specified {
        Some(Seed(seed)) => Ok(seed),
        None => runner::secret::default_seed()
            .map(|seed| seed & u64::from(u32::MAX))
            .map_err(|error| Stop::new(SETUP, format!("cannot generate a random seed: {error}"))),
    }
}
