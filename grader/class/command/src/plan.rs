//! Resolves the flags, environment variables and settings file of `grader class` into a
//! `ClassPlan`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use class_import_export::exceptions::Exceptions;
use class_import_export::list::List;
use class_import_export::platforms::pattern::NamePattern;
use class_import_export::platforms::{self, Importer};
use class_import_export::unpack::archive;
use class_late_work::lateness::Late;
use class_late_work::time::{self, Calendar};
use class_ledger::policy::Counts;
use grader_core::plan::TestPlan;
use grader_core::plan::scoring::ScoringRules;
use grader_core::plan::select::Coverage;
use grader_go::plan::course::Course;
use jiff::tz::TimeZone;
use protocol::{Catalogue, Isolation};
use reports::Shard;
use reports::class::{Class, Platform};

use crate::canvas_files::CanvasFiles;
use crate::cli::{self, ClassArgs, TestArgs};
use crate::exit::{Result, SETUP, Stop};
use crate::input_paths::InputPaths;
use crate::intake::finder::SubmissionKind;
use crate::lock::FolderLock;
use crate::rulings::RulingArgs;
use crate::settings::Settings;
use crate::workers::DEFAULT_SUBMISSION_TIME;
use crate::{checks, journal};

/// The resolved flags and settings of one `grader class` invocation.
#[derive(Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each bool is an independent option")]
pub struct ClassPlan {
    /// Path of the folder or archive with the submissions, as given on the command line.
    pub(crate) download: PathBuf,
    /// The kind of submission that the lab accepts.
    pub lab: SubmissionKind,
    /// Path of the course's own starter code (the package that students begin with), if one is
    /// configured.
    pub(crate) starter: Option<PathBuf>,
    /// Canonical paths of the course's own files and folders. They may be located among the
    /// submissions.
    pub(crate) course_files: Vec<PathBuf>,
    /// The course's pattern for the file names of uploads, if one is configured.
    pub(crate) pattern: Option<NamePattern>,
    pub(crate) calendar: Calendar,
    pub(crate) late: Option<Late>,
    pub(crate) grace_days: Option<u64>,
    pub(crate) grace_days_per_lab: Option<u64>,
    /// The grades folders of the earlier labs of the semester. The grader reads from them how many
    /// grace days each student has used. If this is `None`, the grader uses the list of folders
    /// that an earlier invocation stored.
    pub(crate) earlier_labs: Option<Vec<PathBuf>>,
    /// Whether the latest or the best version of a student's work is graded. `None` selects the
    /// default rules.
    pub(crate) counts: Option<Counts>,
    pub(crate) branch: Option<String>,
    pub(crate) staff: Vec<String>,
    /// The instructor's answers to questions, from `--answer`.
    pub(crate) answers: Vec<String>,
    /// The students from `--explain`. For each of them, the grader tests and lists every submitted
    /// version.
    pub(crate) explain: Vec<String>,
    /// The instructor's new decisions about which submissions or downloads to grade, from `--use`,
    /// `--ignore` and `--withdraw`.
    pub(crate) rulings: RulingArgs,
    /// Whether this invocation only looks at the download and records nothing (`--no-run`).
    pub(crate) is_preview: bool,
    /// The student list, if one was given or stored by an earlier invocation.
    pub(crate) list: Option<List>,
    pub(crate) canvas_files: CanvasFiles,
    pub(crate) input_paths: InputPaths,
    /// The class summary that the previous invocation wrote.
    pub(crate) summary: Option<Class>,
    /// The learning platforms to which the grades are exported.
    pub(crate) exports: Vec<&'static Importer>,
    /// The assignment in the platform's gradebook that receives the grades, from `--assignment`.
    pub(crate) assignment: Option<String>,
    /// The students to whom grading is restricted, from `--only`.
    pub(crate) only: Vec<String>,
    /// The students whose submissions are tested again, from `--again`.
    pub(crate) regraded_students: Vec<String>,
    /// The students whose submissions are copied for the instructor to edit, from `--repair`.
    pub repair: Vec<String>,
    /// Whether the stored test results may be set aside if their settings differ (`--regrade`).
    pub(crate) may_regrade: bool,
    /// The shard of the class that this invocation grades.
    pub shard: Shard,
    /// Wall-clock seconds that each submission took in an earlier grading, keyed by row ID. They
    /// are used to balance the shards.
    pub(crate) durations_s: BTreeMap<String, f64>,
    /// The grades folders of other machines whose results are merged, from `--merge`.
    pub(crate) merge: Vec<PathBuf>,
    /// A phrase for the user that explains where the time zone of the class comes from.
    pub(crate) zone_source: &'static str,
    /// The instructor's exceptions for individual students, such as extensions and bonuses.
    pub(crate) exceptions: Exceptions,
    /// Whether a submission that is missing from the download is treated as not submitted, even if
    /// it was graded before (`--accept-missing`).
    pub(crate) accept_missing: bool,
    /// The grades folder, to which all reports are written.
    pub out_folder: PathBuf,
    /// Whether `--out` or the settings specify the grades folder.
    pub(crate) is_out_chosen: bool,
    _lock: FolderLock,
    /// The tests to run, the number of runs, and the options for running them.
    pub(crate) tests: TestPlan,
    /// Whether the base seed is fixed. It is fixed if the user specified a seed, or if a shard has
    /// been merged with `--merge`. Otherwise the seed comes from the existing journal, or is random
    /// for a new class.
    pub(crate) seed_given: bool,
    /// The scoring rules, and the tests that are hidden from students.
    pub scoring: ScoringRules,
    /// The maximum score of the lab, if the course states one.
    pub(crate) maximum: Option<f64>,
    /// Whether HTML reports are written in addition to the text reports.
    pub(crate) html: bool,
    /// See [`Self::submission_time`].
    chosen_submission_time: Option<Duration>,
    /// Wall-clock time from the start of the command after which no further submission is started.
    pub(crate) deadline: Option<Duration>,
}

/// Suffix of the default grades folder. For example, `submissions` is graded into
/// `submissions-grades`.
const DEFAULT_OUT_SUFFIX: &str = "grades";

/// Parses the setting `file-names` in `[class]`. Returns `None` if it is not set.
fn name_pattern(settings: &Settings) -> Result<Option<NamePattern>> {
    let (Some(text), Some(file)) = (&settings.class.file_names, &settings.file) else {
        return Ok(None);
    };
    let pattern = text.parse().map_err(|error| {
        Stop::usage(format!(
            "the setting `file-names` under [class] in `{}` is invalid: {error:#}",
            file.path.display()
        ))
    });
    pattern.map(Some)
}

fn lab_from_settings(settings: &Settings) -> Result<SubmissionKind> {
    Ok(match &settings.go.tests {
        Some(tests) => SubmissionKind::Go(Course::read(tests, &settings.go, None)?),
        None if settings.build.rust_only => SubmissionKind::Rust,
        None => SubmissionKind::Any,
    })
}

/// Returns the folders from `--earlier`, or else from the settings. Returns `None` if neither
/// specifies the earlier labs, and an empty list for `none`.
fn earlier_labs(from_flag: Vec<PathBuf>, settings: &Settings) -> Option<Vec<PathBuf>> {
    let folders = if from_flag.is_empty() { settings.class.earlier.clone()? } else { from_flag };
    Some(if folders == [Path::new("none")] { Vec::new() } else { folders })
}

fn grace_days(
    settings: &Settings,
    has_due: bool,
    earlier_labs: Option<&[PathBuf]>,
    summary: Option<&Class>,
) -> Result<Option<u64>> {
    let days = settings.late.grace_days;
    let needs_days = earlier_labs.is_some_and(|folders| !folders.is_empty())
        || settings.late.grace_days_per_lab.is_some()
        || summary.iter().flat_map(|class| &class.submissions).any(|row| row.grace.is_some());
    if (days.is_some() && !has_due) || (days.is_none() && needs_days) {
        return Err(Stop::usage(
            "grace days need both `due` and `grace-days` under [late] in grader.toml. Add the \
             missing setting. If students may use no grace days in this lab, also set \
             `grace-days-per-lab = 0`",
        ));
    }
    Ok(days)
}

fn maximum(settings: &Settings, exceptions: Option<&Exceptions>) -> Result<Option<f64>> {
    match settings.points.maximum.map(|points| points.0) {
        Some(0.0) => Err(Stop::usage(
            "the setting `maximum` under [points] is 0. Set it to the points that the lab is worth",
        )),
        None if exceptions.is_some_and(Exceptions::has_hand_graded_column) => Err(Stop::usage(
            "the exceptions file has hand-graded points, but the lab's maximum is unknown. Set \
             `maximum` under [points] in grader.toml to the points of the whole lab",
        )),
        maximum => Ok(maximum),
    }
}

/// Gives each option that has no flag in `args` its value from the `settings`.
fn with_defaults(mut args: ClassArgs, settings: &Settings) -> ClassArgs {
    let class = &settings.class;
    args.tests.explore = args.tests.explore.or(class.explore);
    args.exceptions = args.exceptions.or_else(|| class.exceptions.clone());
    args.list = args.list.or_else(|| class.list.clone());
    args.out = args.out.or_else(|| class.out.clone());
    args.groups = args.groups.or_else(|| class.groups.clone());
    args.late_report = args.late_report.or_else(|| class.late_report.clone());
    args.starter.starter = args.starter.starter.or_else(|| settings.starter.clone());
    if args.export.is_empty() {
        args.export.extend(class.export);
    }
    args.assignment = args.assignment.or_else(|| class.assignment.clone());
    args.submission_time = args.submission_time.or(class.submission_time);
    args.deadline = args.deadline.or(class.deadline);
    args
}

/// Returns the plan for the tests that `names` selects, and the rules for their points.
fn tests_and_scoring(
    mut args: TestArgs,
    names: Vec<String>,
    settings: &Settings,
) -> Result<(TestPlan, ScoringRules)> {
    args.names = names;
    let mut tests = TestPlan::new(args, settings)?;
    tests.selection.coverage = Coverage::ForPoints;
    tests.reject_fail_fast()?;
    let scoring = ScoringRules::new(settings)?;
    scoring.check_run_count(tests.count)?;
    Ok((tests, scoring))
}

/// Returns the canonical paths of the course's own files and folders that exist. `input_paths` are
/// the paths that a flag can specify.
fn course_files(
    input_paths: [&Option<PathBuf>; 3],
    settings: &Settings,
    canvas_files: &CanvasFiles,
    out: &PathBuf,
) -> Vec<PathBuf> {
    let settings_file = settings.file.as_ref().map(|file| &file.path);
    let paths = input_paths.into_iter().flatten().chain(&settings.go.tests).chain(settings_file);
    paths.chain(canvas_files.paths()).chain([out]).flat_map(fs::canonicalize).collect()
}

impl ClassPlan {
    /// Combines the flags with the settings, and locks the grades folder.
    pub fn new(args: ClassArgs, settings: &Settings) -> Result<Self> {
        reject_student_settings(&args.folder, settings)?;
        let mut args = with_defaults(args, settings);
        let class = &settings.class;
        let pattern = name_pattern(settings)?;
        let seed = args.tests.batch.seed.or(settings.seed);
        let shard = args.shard.validated_shard(seed)?.unwrap_or(Shard::ALL);
        let is_preview = args.tests.no_run && args.repair.is_empty();
        let out = args.out.clone().unwrap_or_else(|| default_out_folder(&args.folder, shard));
        let lock = FolderLock::acquire(&out)?;
        let input_paths = InputPaths::complete(&mut args, &out);
        if !is_preview {
            crate::export::mark_as_outdated(&out)?;
        }
        reject_overlooked_files(&args, settings)?;
        let (tests, scoring) = tests_and_scoring(args.tests, args.names, settings)?;
        let canvas_files = CanvasFiles::find(
            args.groups,
            args.late_report,
            &[&out].into_iter().chain(&args.merge),
        );
        let lab = lab_from_settings(settings)?;
        let summary = Class::read(&out).ok();
        let stored_list = || List::from_summary(summary.as_ref()?, &out);
        let list = args.list.as_deref().map(List::read).transpose()?.or_else(stored_list);
        let own_files = [&args.list, &args.exceptions, &args.starter.starter];
        let course_files = course_files(own_files, settings, &canvas_files, &out);
        let folders = [&out].into_iter().chain(&args.merge);
        let (calendar, zone_source) = resolve_calendar(settings, folders, summary.as_ref())?;
        let late = settings.late.rules(settings.late.resolve_due(&calendar)?)?;
        let due = late.as_ref().map(|late| &late.due);
        let exceptions =
            args.exceptions.map(|file| Exceptions::read(&file, &calendar, due)).transpose()?;
        let earlier_labs = earlier_labs(args.earlier, settings);
        let grace_days =
            grace_days(settings, due.is_some(), earlier_labs.as_deref(), summary.as_ref())?;
        Ok(Self {
            _lock: lock,
            download: args.folder,
            lab,
            starter: args.starter.starter,
            course_files,
            pattern,
            calendar,
            late,
            grace_days,
            grace_days_per_lab: settings.late.grace_days_per_lab,
            earlier_labs,
            counts: class.counts.map(selection_rule),
            branch: class.branch.clone(),
            staff: class.staff.clone(),
            answers: args.answer,
            explain: args.explain,
            rulings: RulingArgs::new(args.use_submission, args.ignore, args.withdraw),
            is_preview,
            list,
            summary,
            canvas_files,
            input_paths,
            out_folder: out,
            is_out_chosen: args.out.is_some(),
            exports: importers(&args.export),
            assignment: args.assignment,
            only: args.only,
            regraded_students: args.again,
            repair: args.repair,
            may_regrade: args.regrade,
            shard,
            durations_s: args.costs.as_deref().map(read_durations).transpose()?.unwrap_or_default(),
            merge: args.merge,
            zone_source,
            maximum: maximum(settings, exceptions.as_ref())?,
            exceptions: exceptions.unwrap_or_default(),
            accept_missing: args.accept_missing,
            tests,
            seed_given: seed.is_some(),
            scoring,
            html: args.html.unwrap_or(class.html),
            chosen_submission_time: args.submission_time.map(|span| span.0),
            deadline: args.deadline.map(|span| span.0),
        })
    }

    /// Returns the name and the value of each setting that affects the test runs, except for the
    /// submission and the seed. The points of the tests are not included, because a change of
    /// points needs no new runs.
    pub(crate) fn run_settings(
        &self,
        build_settings: Vec<(&'static str, String)>,
    ) -> BTreeMap<String, String> {
        let TestPlan { selection, count, explore, environment, .. } = &self.tests;
        let settings = [
            ("version", env!("CARGO_PKG_VERSION").to_owned()),
            ("suite", [&selection.suites[..], &selection.names].concat().join(", ")),
            ("test", selection.describe_patterns()),
            ("count", count.to_string()),
            ("explore", explore.map_or_else(String::new, |extent| extent.to_string())),
            ("clock", environment.clock.to_string()),
            ("policy", environment.policy.to_string()),
            ("limits", environment.limits.to_string()),
            ("vlevel", environment.vlevel.to_string()),
        ];
        let isolation = (environment.isolation != Isolation::Full)
            .then(|| ("isolation", environment.isolation.to_string()));
        let settings = settings.into_iter().chain(isolation).chain(build_settings);
        reports::terms::from(settings)
    }

    /// Returns the wall-clock time limit for the tests of one submission.
    pub(crate) fn submission_time(&self, catalogue: &Catalogue) -> Duration {
        let default = || self.tests.generous_time(catalogue).max(DEFAULT_SUBMISSION_TIME);
        self.chosen_submission_time.unwrap_or_else(default)
    }

    /// Returns the name of the time zone of the class, or `None` if the class has no due date.
    pub(crate) fn time_zone(&self) -> Option<String> {
        let Self { late, calendar, .. } = self;
        late.as_ref().map(|late| time::zone_name(&calendar.zone, late.due.timestamp()))
    }
}

fn selection_rule(setting: cli::UploadSelection) -> Counts {
    match setting {
        cli::UploadSelection::Latest => Counts::Latest,
        cli::UploadSelection::Best => Counts::Best,
    }
}

/// Returns the time zone with which the class in the grades folder `folder` was graded.
fn recorded_zone(folder: &Path) -> Option<String> {
    journal::read_grades(folder).ok()?.rows().find_map(|entry| entry.time_zone.clone())
}

/// Returns the importers for the platforms in `gradebooks`, which come from a flag or a setting.
fn importers(gradebooks: &[cli::Gradebook]) -> Vec<&'static Importer> {
    let importer = |gradebook: &cli::Gradebook| match gradebook {
        cli::Gradebook::Canvas => const { platforms::importer(Platform::Canvas) },
        cli::Gradebook::Moodle => const { platforms::importer(Platform::Moodle) },
    };
    let mut importers: Vec<_> = gradebooks.iter().map(importer).collect();
    importers.sort_by_key(|importer| importer.name);
    importers.dedup_by_key(|importer| importer.name);
    importers
}

/// Returns the calendar of the class, and a phrase that explains where its time zone comes from.
/// The grades `folders` and the previous `summary` may have recorded a time zone.
fn resolve_calendar<'a>(
    settings: &Settings,
    folders: impl Iterator<Item = &'a PathBuf>,
    summary: Option<&Class>,
) -> Result<(Calendar, &'static str)> {
    let zones = folders.filter_map(|folder| recorded_zone(folder));
    let zones = zones.chain(summary.and_then(|class| class.time_zone.clone()));
    let (zone, source) = resolve_time_zone(settings, zones)?;
    Ok((Calendar { zone, order: settings.late.date_order }, source))
}

/// Returns the time zone of the class and a phrase that explains its source. The `time-zone`
/// setting has priority, then the first of the previously recorded `zones`, then the system's time
/// zone.
fn resolve_time_zone(
    settings: &Settings,
    mut zones: impl Iterator<Item = String>,
) -> Result<(TimeZone, &'static str)> {
    if let Some(zone) = &settings.late.time_zone {
        return Ok((zone.0.clone(), "from the setting `time-zone`"));
    }
    let Some(name) = zones.next() else {
        return Ok((
            TimeZone::system(),
            "this machine's time zone; to change it, set `time-zone` under [late] in grader.toml",
        ));
    };
    let zone = time::zone(&name).map_err(|_| {
        Stop::new(
            SETUP,
            format!(
                "this machine does not know the class's time zone `{name}`. Install the package \
                 `tzdata`"
            ),
        )
    })?;
    Ok((zone, "the time zone that was used when the class was first graded"))
}

/// Fails if the instructor has saved a file that the command would not read.
fn reject_overlooked_files(args: &ClassArgs, settings: &Settings) -> Result<()> {
    let usual = settings.file.as_ref().map(|file| file.path.with_file_name("exceptions.csv"));
    if let Some(file) = usual.filter(|file| args.exceptions.is_none() && file.is_file()) {
        return Err(Stop::usage(format!(
            "the file `{}` would be ignored. Pass the file with `--exceptions`, or set \
             `exceptions` under [class] in grader.toml. If the file is for another lab, rename it",
            file.display()
        )));
    }
    let mut downloads = [&args.folder].into_iter().chain(&args.list).chain(&args.late_report);
    downloads.try_for_each(|file| checks::check_is_newest(file))
}

/// Fails if the settings file was found automatically in a subfolder of the submissions folder
/// `class`, because a student may have written that file.
fn reject_student_settings(class: &Path, settings: &Settings) -> Result<()> {
    let Some(settings_file) = settings.file.as_ref().filter(|file| !file.is_explicit) else {
        return Ok(());
    };
    let class = class.canonicalize().unwrap_or_else(|_| class.to_owned());
    let folder = settings_file.path.parent().unwrap_or(Path::new(""));
    if folder == class || !folder.starts_with(&class) {
        return Ok(());
    }
    let (file, class) = (settings_file.path.display(), class.display());
    Err(Stop::usage(format!(
        "the settings file `{file}` is inside the folder of submissions `{class}`, so a student \
         may have written the file. Run `grader` from a folder of your own, or pass your settings \
         file with `--config`"
    )))
}

/// Reads the wall-clock seconds that each submission took from the summary in the grades folder
/// `folder`.
fn read_durations(folder: &Path) -> Result<BTreeMap<String, f64>> {
    let summary = Class::read(folder).map_err(|error| Stop::usage(error.to_string()))?;
    Ok(summary.submissions.into_iter().map(|row| (row.id, row.wall_s)).collect())
}

/// Returns the default grades folder. It is next to the submissions folder `class`, because a
/// folder inside `class` would be mistaken for a submission.
pub(crate) fn default_out_folder(class: &Path, shard: Shard) -> PathBuf {
    let class = std::path::absolute(class).unwrap_or_else(|_| class.to_owned());
    let name = class.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let name = archive::stem(&name).filter(|_| class.is_file()).unwrap_or(&name);
    let shard_suffix = match shard {
        Shard::ALL => String::new(),
        _ => format!("-{}-of-{}", shard.number(), shard.total()),
    };
    class.with_file_name(format!("{name}-{DEFAULT_OUT_SUFFIX}{shard_suffix}"))
}
