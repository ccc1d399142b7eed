//! The plan of `grader class`: flags, environment and settings file, resolved.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use go_labs::plan::course::Course;
use grader_core::plan::TestPlan;
use grader_core::plan::marking::Marking;
use grader_intake::exceptions::Exceptions;
use grader_intake::list::List;
use grader_intake::platforms::pattern::NamePattern;
use grader_intake::platforms::{self, Importer};
use grader_intake::unpack::archive;
use grader_ledger::policy::Counts;
use handin::lateness::Late;
use handin::time::{self, Calendar};
use jiff::tz::TimeZone;
use protocol::Isolation;
use reports::Shard;
use reports::class::Class;

use crate::cli::values::Span;
use crate::cli::{self, ClassArgs};
use crate::exit::{Result, SETUP, Stop};
use crate::intake::finder::Lab;
use crate::journal;
use crate::lock::FolderLock;
use crate::settings::Settings;
use crate::workers::SUBMISSION_TIME;

/// The folder, in that of the class's reports, with the summary of a grading that was taken over.
pub(crate) const TAKEN_OVER: &str = "earlier";

/// The plan for a class.
#[derive(Debug)]
pub struct ClassPlan {
    /// The download, as it was named.
    pub download: PathBuf,
    /// The kind of work that is handed in.
    pub lab: Lab,
    /// The course's own starter.
    pub(crate) starter: Option<PathBuf>,
    /// The course's files and folders, canonical, which may lie among the submissions.
    pub(crate) own_files: Vec<PathBuf>,
    /// The course's pattern for the names of files, if it has one.
    pub(crate) pattern: Option<NamePattern>,
    pub(crate) calendar: Calendar,
    pub(crate) late: Option<Late>,
    pub(crate) grace_days: Option<u64>,
    /// The grades folders of the term's other labs.
    pub(crate) earlier_labs: Vec<PathBuf>,
    pub(crate) counts: Option<Counts>,
    pub(crate) branch: Option<String>,
    pub(crate) staff: Vec<String>,
    /// See `--answer`.
    pub(crate) answers: Vec<String>,
    /// See `--explain`.
    pub(crate) explain: Vec<String>,
    /// The list of its students, if there is one.
    pub list: Option<List>,
    /// The summary that the last call wrote.
    pub summary: Option<Class>,
    /// The platforms for which grades are written.
    pub(crate) exports: Vec<&'static Importer>,
    /// See `--assignment`.
    pub assignment: Option<String>,
    /// See `--only`.
    pub only: Vec<String>,
    /// See `--again`.
    pub again: Vec<String>,
    /// See `--repair`.
    pub repair: Vec<String>,
    /// See `--take-over`.
    pub(crate) take_over: Option<PathBuf>,
    /// The summary of the grading that was taken over, in this call or an earlier one.
    pub(crate) taken_over: Option<Class>,
    /// The part of the class that is graded here.
    pub shard: Shard,
    /// Wall seconds that submissions took before, by their ids, where that is known.
    pub costs: BTreeMap<String, f64>,
    /// Folders with the reports of other machines.
    pub merge: Vec<PathBuf>,
    /// Where the class's time zone comes from, in words.
    pub(crate) zone_source: &'static str,
    /// Exceptions for single submissions.
    pub(crate) exceptions: Exceptions,
    /// Whether submissions that are not there were not handed in, and that replaces earlier grades.
    pub accept_missing: bool,
    /// The folder for the reports.
    pub out: PathBuf,
    _lock: FolderLock,
    /// Which tests, how often and how.
    pub tests: TestPlan,
    /// Whether the base seed was given, and not drawn.
    pub(crate) seed_given: bool,
    /// How points are given, and what students do not see.
    pub marking: Marking,
    /// Whether pages are written, too.
    pub html: bool,
    /// Wall time for the tests of one submission.
    pub submission_time: Duration,
    /// Wall time for all, after which none is begun.
    pub deadline: Option<Duration>,
}

/// Where the reports go, if nobody says otherwise: beside the class.
const OUT: &str = "grades";

/// The pattern that `file-names` in `[class]` sets.
fn name_pattern(settings: &Settings) -> Result<Option<NamePattern>> {
    let (Some(text), Some(file)) = (&settings.class.file_names, &settings.file) else {
        return Ok(None);
    };
    let pattern = text.parse().map_err(|why| {
        Stop::usage(format!("{}: `file-names` in [class]: {why:#}", file.path.display()))
    });
    pattern.map(Some)
}

fn lab(settings: &Settings) -> Result<Lab> {
    Ok(match &settings.go.tests {
        Some(tests) => Lab::Go(Course::read(tests, &settings.go, None)?),
        None if settings.build.rust_only => Lab::Rust,
        None => Lab::Any,
    })
}

fn grace_days(settings: &Settings, has_due: bool, earlier_labs: &[PathBuf]) -> Result<Option<u64>> {
    let days = settings.late.grace_days;
    if (days.is_some() && !has_due) || (days.is_none() && !earlier_labs.is_empty()) {
        return Err(Stop::usage(
            "grace days need both `due` and `grace-days` in [late] of grader.toml; set them",
        ));
    }
    Ok(days)
}

impl ClassPlan {
    /// Resolves the flags, and locks the folder for the reports.
    pub fn new(mut args: ClassArgs, settings: &Settings) -> Result<Self> {
        refuse_settings_of(&args.folder, settings)?;
        let class = &settings.class;
        let pattern = name_pattern(settings)?;
        args.tests.explore = args.tests.explore.or(class.explore);
        let seed = args.tests.batch.seed.or(settings.seed);
        let (seed_given, shard) = (seed.is_some(), args.shard.with_seed(seed)?);
        let shard = shard.unwrap_or(Shard::ALL);
        args.tests.names = args.names;
        let mut tests = TestPlan::new(args.tests, settings)?;
        tests.selection.whole_labs = true;
        tests.check_whole()?;
        let marking = Marking::new(settings)?;
        marking.check_count(tests.count)?;
        let span = |span: Span| span.0;
        let exceptions = args.exceptions.or_else(|| class.exceptions.clone());
        let list = args.list.or_else(|| class.list.clone());
        let out = args.out.or_else(|| class.out.clone());
        let out = out.unwrap_or_else(|| beside(&args.folder, shard));
        let lock = FolderLock::take(&out)?;
        let lab = lab(settings)?;
        let starter = args.starter.starter.or_else(|| settings.starter.clone());
        let earlier = args.take_over.clone().unwrap_or_else(|| out.join(TAKEN_OVER));
        let taken_over = Class::read(&earlier).ok();
        let summary = Class::read(&out).ok();
        let file = settings.file.as_ref().map(|file| file.path.clone());
        let own = [&list, &exceptions, &starter, &settings.go.tests, &file];
        let own_files = own
            .into_iter()
            .flatten()
            .chain([&out])
            .filter_map(|path| path.canonicalize().ok())
            .collect();
        let of_journal = |folder: &PathBuf| {
            journal::peek(folder).ok()?.all().find_map(|done| done.time_zone.clone())
        };
        let zones = [&out].into_iter().chain(&args.merge).filter_map(of_journal);
        let zones = zones.chain(taken_over.iter().filter_map(|class| class.time_zone.clone()));
        let (zone, zone_source) = time_zone(settings, zones)?;
        let calendar = Calendar { zone, order: settings.late.date_order };
        let late = settings.late.rules(settings.late.due(&calendar)?)?;
        let due = late.as_ref().map(|late| &late.due);
        let exceptions =
            exceptions.map(|file| Exceptions::read_for(&file, &calendar, due)).transpose()?;
        let remembered = || {
            let own = summary.as_ref().and_then(|class| List::of_summary(class, &out));
            own.or_else(|| List::of_summary(taken_over.as_ref()?, &earlier))
        };
        let earlier_labs =
            if args.earlier.is_empty() { class.earlier.clone() } else { args.earlier };
        let grace_days = grace_days(settings, due.is_some(), &earlier_labs)?;
        Ok(Self {
            _lock: lock,
            download: args.folder,
            lab,
            starter,
            own_files,
            pattern,
            calendar,
            late,
            grace_days,
            earlier_labs,
            counts: class.counts.map(|counts| match counts {
                cli::Counts::Latest => Counts::Latest,
                cli::Counts::Best => Counts::Best,
            }),
            branch: class.branch.clone(),
            staff: class.staff.clone(),
            answers: args.answer,
            explain: args.explain,
            list: list.as_deref().map(List::read).transpose()?.or_else(remembered),
            summary: summary.or_else(|| taken_over.clone()),
            out,
            exports: match args.export.export {
                typed if typed.is_empty() => importers(class.export.as_slice()),
                typed => importers(&typed),
            },
            assignment: args.export.assignment.or_else(|| class.assignment.clone()),
            only: args.only,
            again: args.again,
            repair: args.repair,
            take_over: args.take_over,
            taken_over,
            shard,
            costs: args.costs.map_or_else(|| Ok(BTreeMap::new()), |folder| costs(&folder))?,
            merge: args.merge,
            zone_source,
            exceptions: exceptions.unwrap_or_default(),
            accept_missing: args.accept_missing,
            tests,
            seed_given,
            marking,
            html: args.html.unwrap_or(class.html),
            submission_time: args
                .submission_time
                .or(class.submission_time)
                .map_or(SUBMISSION_TIME, span),
            deadline: args.deadline.or(class.deadline).map(span),
        })
    }

    /// All that runs depend on besides the submission and the seed, in words. What they are worth
    /// may change.
    pub(crate) fn terms(
        &self,
        of_builder: Vec<(&'static str, String)>,
    ) -> BTreeMap<String, String> {
        let TestPlan { selection, count, explore, world, .. } = &self.tests;
        let test = selection.test.as_ref().map_or_else(String::new, ToString::to_string);
        let terms = [
            ("version", env!("CARGO_PKG_VERSION").to_owned()),
            ("suite", [&selection.suites[..], &selection.names].concat().join(", ")),
            ("test", test),
            ("count", count.to_string()),
            ("explore", explore.map_or_else(String::new, |extent| extent.to_string())),
            ("clock", world.clock.to_string()),
            ("policy", world.policy.to_string()),
            ("limits", world.limits.to_string()),
            ("vlevel", world.vlevel.to_string()),
            ("submission-time", humantime::format_duration(self.submission_time).to_string()),
        ];
        let shared = (world.isolation != Isolation::Full)
            .then(|| ("isolation", world.isolation.to_string()));
        let terms = terms.into_iter().chain(shared).chain(of_builder);
        reports::terms::from(terms)
    }

    /// The name of the class's time zone, where anything is due.
    pub(crate) fn time_zone(&self) -> Option<String> {
        let Self { late, calendar, .. } = self;
        late.as_ref().map(|late| time::zone_name(&calendar.zone, late.due.timestamp()))
    }
}

/// The platforms that a flag or a setting names.
pub fn importers(named: &[cli::Gradebook]) -> Vec<&'static Importer> {
    let is_named = |importer: &&Importer| named.iter().any(|name| name.is_called(importer.name));
    platforms::importers().into_iter().filter(is_named).collect()
}

/// The time zone of a class that was graded in the first of `zones`, and the words for its source.
fn time_zone(
    settings: &Settings,
    mut zones: impl Iterator<Item = String>,
) -> Result<(TimeZone, &'static str)> {
    if let Some(zone) = &settings.late.time_zone {
        return Ok((zone.0.clone(), "as `time-zone` says"));
    }
    let Some(name) = zones.next() else {
        return Ok((TimeZone::system(), "this machine's; `time-zone` below [late] sets another"));
    };
    let zone = time::zone(&name).map_err(|_| {
        Stop::new(SETUP, format!("the class's time zone {name} is unknown here; install tzdata"))
    })?;
    Ok((zone, "as when the class was first graded"))
}

/// Refuses a settings file that was found below the folder of the class: somebody who is graded may
/// have written it.
fn refuse_settings_of(class: &Path, settings: &Settings) -> Result<()> {
    let Some(found) = settings.file.as_ref().filter(|file| !file.is_named) else {
        return Ok(());
    };
    let class = class.canonicalize().unwrap_or_else(|_| class.to_owned());
    let folder = found.path.parent().unwrap_or(Path::new(""));
    if folder == class || !folder.starts_with(&class) {
        return Ok(());
    }
    let (file, class) = (found.path.display(), class.display());
    Err(Stop::usage(format!(
        "{file} lies in the class in {class}, so somebody who is graded may have written it; \
         start in a folder of yours, or name a settings file with --config"
    )))
}

/// Wall seconds of each submission in the grading whose reports are in `folder`.
fn costs(folder: &Path) -> Result<BTreeMap<String, f64>> {
    let earlier = Class::read(folder).map_err(|why| Stop::usage(why.to_string()))?;
    Ok(earlier.submissions.into_iter().map(|row| (row.id, row.wall_s)).collect())
}

/// Beside the class, not in it: there it would be taken for a submission.
fn beside(class: &Path, shard: Shard) -> PathBuf {
    let class = std::path::absolute(class).unwrap_or_else(|_| class.to_owned());
    let name = class.file_name().unwrap_or_default().to_string_lossy().into_owned();
    let name = archive::stem(&name).filter(|_| class.is_file()).unwrap_or(&name);
    let part = match shard {
        Shard::ALL => String::new(),
        _ => format!("-{}-of-{}", shard.number(), shard.of()),
    };
    class.with_file_name(format!("{name}-{OUT}{part}"))
}
