//! The plan of `grader class`: flags, environment and settings file, resolved.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use go_labs::plan::course::Course;
use jiff::tz::TimeZone;
use protocol::Isolation;
use reports::Shard;
use reports::class::Class;

use super::Entry;
use super::examiner::Examiner;
use super::grades::Grades;
use super::journal::{self, Done};
use super::take_over;
use crate::cli::ClassArgs;
use crate::cli::values::Span;
use crate::exit::{Result, SETUP, Stop};
use crate::export::gradebooks;
use crate::intake::digests::Digests;
use crate::intake::finder::{Finder, Lab};
use crate::intake::starter::Starters;
use crate::settings::Settings;
use crate::workers::SUBMISSION_TIME;
use classroom::adjustment::Rules;
use classroom::exceptions::{self, Exception, Exceptions};
use classroom::export::Gradebook;
use classroom::facts::Facts;
use classroom::intake::archive;
use classroom::intake::pattern::NamePattern;
use classroom::list::List;
use classroom::names;
use classroom::review::Answers;
use classroom::roster::Intake;
use classroom::table::column::Column;
use classroom::time::{self, Calendar};
use grader_core::plan::TestPlan;
use grader_core::plan::marking::Marking;

/// The plan for a class.
#[derive(Debug)]
pub struct ClassPlan {
    /// The download, and how submissions are found in it.
    pub intake: Intake<Finder>,
    /// The list of its students, if there is one.
    pub list: Option<List>,
    /// The summary that the last call wrote.
    pub summary: Option<Class>,
    /// What the class has noted in earlier calls.
    pub facts: Mutex<Facts>,
    /// The platforms for which grades are written.
    pub(crate) exports: Vec<Gradebook>,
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
    pub earlier: Option<Class>,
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

impl ClassPlan {
    /// Resolves the flags.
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
        let lab = match &settings.go.tests {
            Some(tests) => Lab::Go(Course::read(tests, &settings.go, None)?),
            None if settings.build.rust_only => Lab::Rust,
            None => Lab::Any,
        };
        let starter = args.starter.starter.or_else(|| settings.starter.clone());
        args.take_over.iter().try_for_each(|from| take_over::copy(from, &out))?;
        let earlier = Class::read(&take_over::earlier(&out)).ok();
        let facts = Facts::read(&out, &args.merge)?;
        let (starters, digests) = (Starters::new(starter.as_deref())?, Digests::new(&facts));
        let finder = Finder { lab, starters, digests };
        let file = settings.file.as_ref().map(|file| file.path.clone());
        let own = [&list, &exceptions, &starter, &settings.go.tests, &file];
        let own: Vec<&Path> = own.into_iter().filter_map(Option::as_deref).collect();
        let zones = [&out].into_iter().chain(&args.merge).filter_map(|it| journal::time_zone(it));
        let zones = zones.chain(earlier.iter().filter_map(|class| class.time_zone.clone()));
        let (zone, zone_source) = time_zone(settings, zones)?;
        let calendar = Calendar { zone, order: settings.late.date_order };
        let exceptions =
            exceptions.as_ref().map(|file| Exceptions::read(file, &calendar)).transpose()?;
        let late = settings.late.rules(settings.late.due(&calendar)?)?;
        let mut intake = Intake::new(&args.folder, &out, finder, calendar, &own);
        (intake.pattern, intake.late) = (pattern, late);
        intake.answers = Answers::read(&out, &args.merge, &args.answer)?;
        let remembered =
            || List::remembered(&out).or_else(|| List::remembered(&take_over::earlier(&out)));
        Ok(Self {
            intake,
            list: list.as_deref().map(List::read).transpose()?.or_else(remembered),
            summary: Class::read(&out).ok().or_else(|| earlier.clone()),
            facts: Mutex::new(facts),
            out,
            exports: match args.export.export {
                typed if typed.is_empty() => gradebooks(class.export.as_slice()),
                typed => gradebooks(&typed),
            },
            assignment: args.export.assignment.or_else(|| class.assignment.clone()),
            only: args.only,
            again: args.again,
            repair: args.repair,
            take_over: args.take_over,
            earlier,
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
    pub fn terms(&self, examiner: &dyn Examiner) -> Result<BTreeMap<String, String>> {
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
        let terms = terms.into_iter().chain(shared).chain(examiner.terms()?);
        Ok(reports::terms::from(terms))
    }

    /// What the class has noted.
    pub fn facts(&self) -> MutexGuard<'_, Facts> {
        self.facts.lock().expect("only the main thread takes it")
    }

    /// The name of the class's time zone, where anything is due.
    pub(crate) fn time_zone(&self) -> Option<String> {
        let Intake { late, calendar, .. } = &self.intake;
        late.as_ref().map(|late| time::zone_name(&calendar.zone, late.due.timestamp()))
    }

    /// Returns the rules for all submissions that are there, and for all that were. For those in
    /// `earlier`, what counts is what the list said when they were graded.
    pub fn rules(
        &self,
        entries: &[Entry],
        grades: &Grades,
        earlier: &BTreeSet<String>,
    ) -> Result<Rules> {
        let exceptions = self.checked_exceptions(entries, grades)?;
        let were = grades.all().map(|done| (done.row.id.as_str(), &done.row.columns));
        let are = entries.iter().filter(|entry| !earlier.contains(&entry.id));
        let are = are.map(|entry| (entry.id.as_str(), &entry.columns));
        let Intake { late, calendar, .. } = &self.intake;
        Ok(Rules::new(late.as_ref(), calendar, &exceptions, &were.chain(are).collect())?)
    }

    /// Refuses exceptions for nobody, and the loss of those that were made before.
    fn checked_exceptions(
        &self,
        entries: &[Entry],
        grades: &Grades,
    ) -> Result<BTreeMap<String, Exception>> {
        let id = |done: &'_ Done| done.row.id.clone();
        let mut ids: Vec<String> = entries.iter().map(|entry| entry.id.clone()).collect();
        // Whose folder had several submissions, and has one now, goes by the folder's name.
        let now: names::Ids<'_> = entries.iter().map(|entry| entry.id.as_str()).collect();
        // A student without an upload is called after a column of the list, not always the same.
        let cells: BTreeSet<&String> =
            entries.iter().flat_map(|one| one.columns.values()).collect();
        let is_gone = |done: &&Done| !now.cover(&done.row.id);
        // An answer may also give a student another upload, and so another id.
        let is_listed = |(heading, cell): (&String, &String)| {
            let is_same = |entry: &Entry| entry.columns.get(heading) == Some(cell);
            Column::of(heading) == Some(Column::Id)
                && !cell.is_empty()
                && entries.iter().any(is_same)
        };
        let is_renamed = |done: &&Done| {
            is_gone(done)
                && (cells.contains(&done.row.id) || done.row.columns.iter().any(is_listed))
        };
        ids.extend(grades.all().filter(|done| is_gone(done) && !is_renamed(done)).map(id));
        // The line of a student who has left may stay or go.
        let leavers: Vec<Entry> = self.facts().leavers();
        ids.extend(leavers.iter().map(|leaver| leaver.id.clone()));
        let left: names::Ids<'_> = leavers.iter().map(|leaver| leaver.id.as_str()).collect();
        let mut exceptions = if leavers.is_empty() {
            self.exceptions.by_id(entries, &ids)?
        } else {
            let without_row = leavers.iter().filter(|leaver| !now.overlap(&leaver.id));
            let all: Vec<Entry> = entries.iter().chain(without_row).cloned().collect();
            self.exceptions.by_id(&all, &ids)?
        };
        let had_one =
            |done: &&Done| done.is_exception && (!is_renamed(done) || exceptions.is_empty());
        let taken_over = self.take_over.as_deref().map(journal::peek).transpose()?;
        let all = grades.all().chain(taken_over.iter().flat_map(Grades::all));
        let mut before: Vec<String> = all.filter(had_one).map(id).collect();
        before.sort();
        before.dedup();
        before.retain(|id| !left.cover(id));
        exceptions::check_kept(&exceptions, &before)?;
        for leaver in &leavers {
            exceptions.entry(leaver.id.clone()).or_default();
        }
        Ok(exceptions)
    }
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
