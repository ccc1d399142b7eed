//! The plan of `grader class`: flags, environment and settings file, resolved.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

use reports::Shard;
use reports::class::Class;

use super::adjustment::{self, Adjustment, Late};
use super::exceptions::{self, Exception};
use super::journal::{Done, Journal};
use super::names;
use super::roster::{Entry, Lab};
use crate::cli::ClassArgs;
use crate::cli::values::Span;
use crate::exit::{Result, Stop};
use crate::plan::TestPlan;
use crate::plan::go::course::Course;
use crate::plan::marking::Marking;
use crate::settings::Settings;
use crate::workers::environment::Builder;

/// The plan for a class.
#[derive(Debug)]
pub(crate) struct ClassPlan {
    /// The folder with the submissions.
    pub(crate) folder: PathBuf,
    /// The lab that the class has handed in.
    pub(crate) lab: Lab,
    /// The list that names them, if there is one.
    pub(crate) list: Option<PathBuf>,
    /// See `--only`.
    pub(crate) only: Vec<String>,
    /// See `--again`.
    pub(crate) again: Vec<String>,
    /// The part of the class that is graded here.
    pub(crate) shard: Shard,
    /// Wall seconds that submissions took before, by their ids, where that is known.
    pub(crate) costs: BTreeMap<String, f64>,
    /// Folders with the reports of other machines.
    pub(crate) merge: Vec<PathBuf>,
    /// The rules for late work.
    pub(crate) late: Option<Late>,
    /// Exceptions for single submissions, by their names.
    pub(crate) exceptions: BTreeMap<String, Exception>,
    /// Whether submissions that are not there were not handed in, and that replaces earlier grades.
    pub(crate) accept_missing: bool,
    /// The folder for the reports.
    pub(crate) out: PathBuf,
    /// Which tests, how often and how.
    pub(crate) tests: TestPlan,
    /// Whether the base seed was given, and not drawn.
    pub(crate) seed_given: bool,
    /// How points are given, and what students do not see.
    pub(crate) marking: Marking,
    /// Whether pages are written, too.
    pub(crate) html: bool,
    /// Wall time for the tests of one submission.
    pub(crate) submission_time: Duration,
    /// Wall time for all, after which none is begun.
    pub(crate) deadline: Option<Duration>,
}

/// Wall time for one submission, if nobody says otherwise.
const SUBMISSION_TIME: Duration = Duration::from_mins(10);

/// Where the reports go, if nobody says otherwise: beside the class.
const OUT: &str = "grades";

impl ClassPlan {
    /// Resolves the flags.
    pub(crate) fn new(mut args: ClassArgs, settings: &Settings) -> Result<Self> {
        refuse_settings_of(&args.folder, settings)?;
        let class = &settings.class;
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
        Ok(Self {
            out: args
                .out
                .or_else(|| class.out.clone())
                .unwrap_or_else(|| beside(&args.folder, shard)),
            folder: args.folder,
            lab: match &settings.go.tests {
                Some(tests) => Lab::Go(Course::read(tests, &settings.go, None)?),
                None if settings.build.rust_only => Lab::Rust,
                None => Lab::Any,
            },
            list: args.list.or_else(|| class.list.clone()),
            only: args.only,
            again: args.again,
            shard,
            costs: args.costs.map_or_else(|| Ok(BTreeMap::new()), |folder| costs(&folder))?,
            merge: args.merge,
            late: Late::new(&settings.late)?,
            exceptions: exceptions
                .map_or_else(|| Ok(BTreeMap::new()), |file| exceptions::read(&file))?,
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
    pub(crate) fn terms(&self, builder: &Builder<'_>) -> Result<BTreeMap<String, String>> {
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
        let terms = terms.into_iter().chain(builder.terms()?);
        Ok(terms.map(|(key, value)| (key.to_owned(), value)).collect())
    }

    /// Returns the adjustments of the points of all submissions that are there, and of all that
    /// were. For those in `earlier`, what counts is what the list said when they were graded.
    pub(crate) fn adjustments(
        &self,
        entries: &[Entry],
        journal: &Journal,
        earlier: &BTreeSet<String>,
    ) -> Result<BTreeMap<String, Adjustment>> {
        self.check_exceptions(entries, journal)?;
        let were = journal.all().map(|done| (done.row.id.as_str(), &done.row.columns));
        let are = entries.iter().filter(|entry| !earlier.contains(&entry.id));
        let are = are.map(|entry| (entry.id.as_str(), &entry.columns));
        adjustment::all(self.late.as_ref(), &self.exceptions, &were.chain(are).collect())
    }

    /// Refuses exceptions for nobody, and the loss of those that were made before.
    fn check_exceptions(&self, entries: &[Entry], journal: &Journal) -> Result<()> {
        let id = |done: &'_ Done| done.row.id.clone();
        let mut ids: Vec<String> = entries.iter().map(|entry| entry.id.clone()).collect();
        // Whose folder had several submissions, and has one now, goes by the folder's name.
        let now: names::Ids<'_> = entries.iter().map(|entry| entry.id.as_str()).collect();
        let has_name = |done: &&Done| !now.cover(&done.row.id);
        ids.extend(journal.all().filter(has_name).map(id));
        exceptions::check_known(&self.exceptions, &ids)?;
        let before: Vec<String> = journal.all().filter(|done| done.is_exception).map(id).collect();
        exceptions::check_kept(&self.exceptions, &before)
    }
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
    let part = match shard {
        Shard::ALL => String::new(),
        _ => format!("-{}-of-{}", shard.number(), shard.of()),
    };
    class.with_file_name(format!("{name}-{OUT}{part}"))
}
