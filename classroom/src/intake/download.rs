//! A class as its platform delivers it, sorted into an upload for each student or group.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::civil::Date;
use protocol::harmless;
use reports::class::{HandedIn, Platform};

use super::archive;
use super::clutter::is_metadata;
use super::file_names::{FileName, without_copy_number};
use super::finder::Finder;
use super::folders::is_made_by_tools;
use super::gradescope::{self, ExportEntry, METADATA};
use super::items::{self, Item};
use super::pattern::{NamePattern, presets};
use super::upload::{Attempt, Part, Person, Upload};
use super::workspace::Workspace;
use crate::matching;
use crate::table::Table;
use crate::time::{Calendar, Meaning};
use crate::{Error, Result};

/// All that a class handed in.
#[derive(Debug, Default)]
pub struct Download {
    /// The folder that holds it, canonical.
    pub folder: PathBuf,
    /// The uploads, in the order of their files' names.
    pub uploads: Vec<Upload>,
    /// Names of the files and folders that are nobody's, with a reason where it is not plain.
    pub unused: Vec<String>,
    /// Other things that the instructor must know.
    pub warnings: Vec<String>,
    /// The platform whose pattern the names have, where it is none of [`Platform`]'s own.
    pub other_platform: String,
    /// Names of the files that are neither sources nor archives, and may be somebody's yet.
    pub(crate) loose: Vec<String>,
}

/// All that helps to read a download.
pub(crate) struct Hints<'a> {
    /// The course's own files and folders, canonical, which are passed over.
    pub(crate) own: &'a [PathBuf],
    /// The course's pattern for the names of files; without one, the presets are tried.
    pub(crate) pattern: Option<&'a NamePattern>,
    /// How the times in those names are read.
    pub(crate) calendar: &'a Calendar,
    /// Canvas's ids of the students on the list.
    pub(crate) users: BTreeSet<String>,
    /// The list, if there is one.
    pub(crate) table: Option<&'a Table>,
}

impl Download {
    /// Reads the folder or the archive at `path`.
    pub(crate) fn read(
        path: &Path,
        workspace: &Workspace,
        finder: &impl Finder,
        hints: &Hints<'_>,
    ) -> Result<Self> {
        let mut this = Self::default();
        let mut items = items::of(path, workspace, &mut this.warnings)?;
        let folder = items.first().and_then(|item| item.path.parent()).map(Path::to_owned);
        this.folder = folder.or_else(|| path.canonicalize().ok()).unwrap_or_default();
        items.retain(|item| !hints.own.contains(&item.path));
        let items = this.with_inner_downloads(items, workspace)?;
        let metadata = metadata(&items)?;
        let items: Vec<Item> = items.into_iter().filter(|item| item.name() != METADATA).collect();
        let names = this.names(&items, hints)?;
        this.sort(items.into_iter().zip(names), &metadata, finder, hints)?;
        this.add_gradescopes_people(metadata);
        super::origin::note(&mut this.uploads);
        this.warnings.extend(this.advice_on_names());
        Ok(this)
    }

    /// A clause that points to `file-names`, if most uploads have names as an unknown platform
    /// gives them: with a time, several numbers, or an address and more.
    pub fn advice_on_names(&self) -> Option<String> {
        let is_generated = |upload: &&Upload| {
            let name = upload.name.to_string_lossy();
            let numbers = name.split(|c: char| !c.is_ascii_digit()).filter(|run| !run.is_empty());
            let has_address =
                name.split_once('@').is_some_and(|(_, rest)| rest.contains(['_', ' ']));
            upload.handed_in.platform.is_none() && (numbers.count() >= 3 || has_address)
        };
        let generated: Vec<&Upload> = self.uploads.iter().filter(is_generated).collect();
        let first = generated.first().filter(|_| generated.len() * 2 > self.uploads.len())?;
        Some(format!(
            "names such as `{}` seem to come from an unknown platform; describe them with \
             `file-names` below [class] in grader.toml",
            harmless::line(&first.name.to_string_lossy())
        ))
    }

    /// Replaces each item that is a platform's download by its own items. Beside items that a
    /// platform has named, it is the archive that they came from, unless it has further students.
    fn with_inner_downloads(&mut self, all: Vec<Item>, workspace: &Workspace) -> Result<Vec<Item>> {
        let is_named = |item: &Item| item.name() == METADATA || facts(item).is_some();
        let owners: BTreeSet<_> = all.iter().filter_map(|it| items::owner(&it.name())).collect();
        let is_unpacked = all.iter().any(is_named);
        let is_whole = |item: &&Item| item.path.is_dir() || archive::is_archive(&item.path);
        let is_alone = all.iter().filter(is_whole).count() == 1;
        let mut items = Vec::new();
        for item in all {
            if is_named(&item)
                || item.path.is_symlink()
                || !items::is_download(&item.path, is_alone)
            {
                items.push(item);
                continue;
            }
            let mut inner = items::of(&item.path, workspace, &mut self.warnings)?;
            let is_new =
                |it: &Item| items::owner(&it.name()).is_some_and(|it| !owners.contains(&it));
            if is_unpacked && !inner.iter().any(is_new) {
                self.leave(&item, " (a download; name it instead of this folder to grade it)");
                continue;
            }
            inner.retain(|it| !is_unpacked || is_new(it) || it.name() == METADATA);
            items.extend(inner);
        }
        Ok(items)
    }

    fn leave(&mut self, item: &Item, why: &str) {
        self.unused.push(format!("{}{why}", harmless::line(&item.name())));
    }

    /// The facts in the name of each item.
    fn names(&mut self, items: &[Item], hints: &Hints<'_>) -> Result<Vec<Option<FileName>>> {
        let texts: Vec<String> = items.iter().map(Item::name).collect();
        let cells = |table: &Table| -> BTreeSet<String> {
            let column =
                |at: usize| table.rows.iter().map(move |row| matching::key(&row.cells[at]));
            table.identifying().flat_map(column).filter(|key| !key.is_empty()).collect()
        };
        let listed = hints.table.map(cells).unwrap_or_default();
        for pattern in hints.pattern.map_or(presets(), std::slice::from_ref) {
            let names = pattern.read(&texts, &listed);
            // One of a class may name a folder by an address and a number.
            let fitting = names.iter().flatten().count();
            if fitting > 0 && (hints.pattern.is_some() || fitting * 3 >= texts.len()) {
                self.other_platform.clone_from(&pattern.title);
                return Ok(names);
            }
        }
        if let (Some(pattern), Some(first)) = (hints.pattern, texts.first()) {
            return Err(Error::input(format!(
                "`file-names` below [class] in grader.toml: no name in the download fits {}, \
                 such as `{}`; correct the pattern",
                pattern.title,
                harmless::line(first)
            )));
        }
        let mut names: Vec<_> =
            items.iter().map(|it| Some(facts(it)?.settled(&hints.users, hints.table))).collect();
        if !are_canvas_names(names.iter().flatten()) {
            let is_canvas = |name: &mut FileName| name.platform == Platform::Canvas;
            for name in &mut names {
                name.take_if(is_canvas);
            }
        }
        Ok(names)
    }

    /// Gives each item to its owner's upload.
    fn sort(
        &mut self,
        items: impl Iterator<Item = (Item, Option<FileName>)>,
        metadata: &BTreeMap<String, ExportEntry>,
        finder: &impl Finder,
        hints: &Hints<'_>,
    ) -> Result<()> {
        let groups = hints.table.map(matching::groups).unwrap_or_default();
        let (mut places, mut of_groups) = (BTreeMap::new(), BTreeMap::new());
        for (item, name) in items {
            let is_known = name.is_some() || metadata.contains_key(&item.name());
            if let Some(why) = why_unused(&item, finder).filter(|_| !is_known) {
                self.leave(&item, why);
                self.loose.extend(item.path.is_file().then(|| item.name()));
                continue;
            }
            let (mut upload, part) = match name {
                Some(name) => named_by_platform(&item, name, hints.calendar)?,
                None => named_by_student(&item),
            };
            // Whichever member hands in for a group on the list, it is an attempt of one upload.
            if let Some(group) = group_of(&upload).filter(|group| groups.contains_key(group)) {
                let name = of_groups.entry(group).or_insert_with(|| upload.name.clone());
                upload.name.clone_from(name);
            }
            // Moodle numbers its groups apart from its participants, so two may have one number.
            let is_moodle = upload.handed_in.platform == Some(Platform::Moodle);
            let owner = upload.people.first().and_then(|it| it.name.clone()).filter(|_| is_moodle);
            let owners: &mut BTreeMap<_, _> =
                places.entry((upload.handed_in.platform, upload.name.clone())).or_default();
            if let Some(owner) = owner.as_ref().filter(|_| !owners.is_empty()) {
                upload.name.as_mut_os_string().push(format!(" {owner}"));
            }
            let at = *owners.entry(owner).or_insert_with(|| {
                self.uploads.push(upload);
                self.uploads.len() - 1
            });
            self.uploads[at].add(part, item.extraction);
        }
        Ok(())
    }

    /// Says who handed in each folder of Gradescope's export, and when. Of a student's several
    /// submissions, the latest counts.
    fn add_gradescopes_people(&mut self, metadata: BTreeMap<String, ExportEntry>) {
        let mut latest = BTreeMap::<String, (_, usize)>::new();
        for (folder, submission) in &metadata {
            for person in people(submission) {
                let this = (submission.time, folder.clone());
                let (last, attempts) = latest.entry(person.id).or_insert((this.clone(), 0));
                *last = this.max(last.clone());
                *attempts += 1 + submission.history.len();
            }
        }
        let places = self.uploads.iter().enumerate().map(|(at, it)| (it.name.clone(), at));
        let places: BTreeMap<PathBuf, usize> = places.collect();
        let mut earlier = BTreeSet::new();
        for (folder, submission) in metadata {
            let at = places.get(Path::new(&folder)).copied().unwrap_or_else(|| {
                let refusal = Some(format!("the export has no folder {}", harmless::line(&folder)));
                self.uploads.push(Upload { refusal, ..Upload::new(folder.clone().into()) });
                self.uploads.len() - 1
            });
            let upload = &mut self.uploads[at];
            upload.people = people(&submission);
            let had_people = !upload.people.is_empty();
            upload.people.retain(|person| latest[&person.id].0.1 == folder);
            if had_people && upload.people.is_empty() {
                self.unused.push(format!("{} (an earlier attempt)", harmless::line(&folder)));
                earlier.insert(upload.name.clone());
            }
            let attempts = upload.people.iter().map(|person| latest[&person.id].1).max();
            let HandedIn { platform, time, notes, .. } = &mut upload.handed_in;
            (*platform, *time) = (Some(Platform::Gradescope), submission.time);
            if let Some(attempts @ 2..) = attempts {
                let is_latest = submission.history.iter().all(|other| Some(*other) <= *time);
                let which = if is_latest { "latest" } else { "one marked active on Gradescope" };
                notes.push(format!("of {attempts} attempts, the {which} counts"));
            }
        }
        self.uploads.retain(|upload| !earlier.contains(&upload.name));
    }
}

/// The letters of the group in Brightspace's "Group - Member".
fn group_of(upload: &Upload) -> Option<String> {
    let (group, _) = upload.people.first()?.name.as_ref()?.split_once(" - ")?;
    (upload.handed_in.platform == Some(Platform::Other)).then(|| matching::letters(group))
}

fn people(submission: &ExportEntry) -> Vec<Person> {
    let person = |submitter: &BTreeMap<String, String>| {
        let of = |key: &str| submitter.get(key).map(|text| harmless::line(text));
        let (name, email, number) = (of("name"), of("email"), of("sid"));
        let id = email.as_ref().or(number.as_ref()).or(name.as_ref())?.clone();
        Some(Person { id, name, email, number })
    };
    submission.submitters.iter().filter_map(person).collect()
}

/// The submissions that Gradescope's metadata among `items` describes.
fn metadata(items: &[Item]) -> Result<BTreeMap<String, ExportEntry>> {
    let mut all = BTreeMap::new();
    for item in items.iter().filter(|item| item.name() == METADATA) {
        all.extend(gradescope::read(&item.path).map_err(|why| {
            let (file, why) = (item.path.display(), harmless::line(&format!("{why:#}")));
            Error::input(format!("cannot read {file}: {why}; export the submissions again"))
        })?);
    }
    Ok(all)
}

/// The facts in the name of `item`. People, too, call a folder `lab_3_2_final`.
fn facts(item: &Item) -> Option<FileName> {
    FileName::read(&item.name()).filter(|name| {
        name.platform != Platform::Canvas || has_long_ids(name) || !item.path.is_dir()
    })
}

/// Whether names that look like Canvas's are. Otherwise `lee_2026_12_lab.zip` and
/// `kim_2026_12_lab.zip` would be two attempts of one student.
fn are_canvas_names<'a>(names: impl Iterator<Item = &'a FileName>) -> bool {
    let names: Vec<&FileName> = names.filter(|name| name.platform == Platform::Canvas).collect();
    let (mut owners, mut files) = (BTreeMap::new(), BTreeMap::new());
    // An id has one owner, and a file one name, whether it is unpacked or not.
    let are_ids = names.iter().all(|name| {
        let stem = archive::stem(&name.original).unwrap_or(&name.original);
        *owners.entry(&name.user).or_insert(&name.owner) == &name.owner
            && (name.rank == 0 || *files.entry((&name.user, name.rank)).or_insert(stem) == stem)
    });
    let is_date = |name: &&FileName| {
        name.user.len() == 8 && name.user.starts_with("20") && name.user.parse::<Date>().is_ok()
    };
    // One student's files have ids of a real Canvas, which numbers those that have one name.
    let originals: BTreeSet<&String> = names.iter().map(|name| &name.original).collect();
    let is_one_student = names.len() == 1
        || (names.iter().all(|name| has_long_ids(name)) && names.len() <= originals.len() + 1);
    are_ids && !names.iter().all(is_date) && (owners.len() > 1 || is_one_student)
}

fn has_long_ids(name: &FileName) -> bool {
    name.user.len() >= 3 && name.rank >= 100
}

/// Why `item` is nobody's work, if it is not.
fn why_unused(item: &Item, finder: &impl Finder) -> Option<&'static str> {
    let path = &item.path;
    let name = path.file_name().unwrap_or_default();
    let is_source = path.extension().is_some_and(|kind| kind == "rs" || kind == "go");
    match () {
        () if is_metadata(name) => Some(""),
        // A link that leads nowhere is somebody's: perhaps a disk is missing.
        () if !path.exists() => None,
        () if !path.is_dir() => (!archive::is_archive(path) && !is_source).then_some(""),
        () if is_made_by_tools(path, name) => Some(""),
        () if finder.is_toolkit(path) => Some(" (a copy of the toolkit)"),
        () => {
            let is_graded =
                ["journal.jsonl", "summary.json"].iter().all(|it| path.join(it).is_file());
            (is_graded && path.join("reports").is_dir()).then_some(" (grades)")
        }
    }
}

fn named_by_platform(item: &Item, name: FileName, calendar: &Calendar) -> Result<(Upload, Part)> {
    let FileName { platform, owner, user, email, number, attempt, time, is_late, rank, original } =
        name;
    let time = time.map(|text| calendar.resolve(&text.parse()?, Meaning::Submitted)).transpose();
    let time = time.map_err(|why| {
        Error::input(format!(
            "cannot read the time in the name `{}`: {why}",
            harmless::line(&item.name())
        ))
    })?;
    let [name, email, number] = [owner, email, number].map(|it| it.map(|it| harmless::line(&it)));
    let person = Person { id: user.clone(), name, email, number };
    let handed_in = HandedIn { platform: Some(platform), ..HandedIn::default() };
    let upload = Upload { people: vec![person], handed_in, ..Upload::new(user.into()) };
    let is_canvas = platform == Platform::Canvas;
    let (name, copy) = without_copy_number(&original, is_canvas);
    // Canvas's download has one attempt. Only the mark tells apart those of two downloads.
    let attempt = Attempt {
        number: attempt,
        time: time.map(|time| time.timestamp()),
        is_late: is_canvas.then_some(is_late),
    };
    let rank = if is_canvas { rank } else { copy };
    // Blackboard's receipt has no name of the student's behind the time.
    let is_text = item.path.extension().is_some_and(|ending| ending == "txt");
    let is_receipt = is_text && original == item.name();
    Ok((upload, Part { path: item.path.clone(), name, attempt, rank, is_receipt }))
}

/// A folder is its student's name, and so is a file without its ending.
fn named_by_student(item: &Item) -> (Upload, Part) {
    let part = Part::new(item.path.clone());
    if !item.path.is_file() {
        return (Upload::new(item.path.file_name().unwrap_or_default().into()), part);
    }
    let (name, rank) = without_copy_number(&item.name(), false);
    let stem = archive::stem(&name).or(name.rsplit_once('.').map(|(stem, _)| stem));
    let stem = stem.filter(|stem| !stem.is_empty()).unwrap_or(&name);
    (Upload::new(stem.into()), Part { name: name.clone(), rank, ..part })
}
