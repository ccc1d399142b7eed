//! A class as its platform delivers it, sorted into an upload for each student or group.

mod items;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::HandedIn;

use crate::file_name::{FileName, without_copy_number};
use crate::package::finder::Finder;
use crate::platform::{self, GroupIds, Identity, NamedItem};
use crate::platforms::pattern::{NamePattern, presets};
use crate::table::Table;
use crate::unpack::archive;
use crate::unpack::workspace::Workspace;
use crate::upload::{Attempt, Part, Person, Upload};
use crate::{Error, Result, lookup, platforms};
use handin::clutter::is_metadata;
use handin::folders::is_made_by_tools;
use handin::time::{Calendar, Meaning};
use items::Item;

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
    /// The platform whose pattern the names have, where it is none with a module of its own.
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
    /// What the list says about the names.
    pub(crate) list: platform::Hints<'a>,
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
        let (indexes, items): (Vec<Item>, Vec<Item>) =
            items.into_iter().partition(|item| platforms::is_index(&item.name()));
        let names = this.names(&items, hints)?;
        this.sort(items.into_iter().zip(names), finder, hints)?;
        for platform in platforms::ALL {
            if let Some(index) = &platform.index {
                let own = indexes.iter().filter(|item| item.name() == index.file);
                let files: Vec<PathBuf> = own.map(|item| item.path.clone()).collect();
                this.unused.extend((index.apply)(&files, &mut this.uploads)?);
            }
            let is_own = |upload: &&mut Upload| upload.handed_in.platform == Some(platform.id);
            (platform.note_origins)(
                &mut this.uploads.iter_mut().filter(is_own).collect::<Vec<_>>(),
            );
        }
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
        let is_named = |item: &Item| platforms::is_index(&item.name()) || facts(item).is_some();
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
            inner.retain(|it| !is_unpacked || is_new(it) || platforms::is_index(&it.name()));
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
            let column = |at: usize| table.rows.iter().map(move |row| lookup::key(&row.cells[at]));
            table.identifying().flat_map(column).filter(|key| !key.is_empty()).collect()
        };
        let listed = hints.list.table.map(cells).unwrap_or_default();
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
        Ok(read_names(items, &hints.list))
    }

    /// Gives each item to its owner's upload.
    fn sort(
        &mut self,
        items: impl Iterator<Item = (Item, Option<FileName>)>,
        finder: &impl Finder,
        hints: &Hints<'_>,
    ) -> Result<()> {
        let groups =
            hints.list.table.map(|table| table.groups(lookup::letters)).unwrap_or_default();
        let (mut places, mut of_groups) = (BTreeMap::new(), BTreeMap::new());
        for (item, name) in items {
            let is_known = name.is_some() || items::number_in_index(&item.name()).is_some();
            if let Some(why) = why_unused(&item, finder).filter(|_| !is_known) {
                self.leave(&item, why);
                self.loose.extend(item.path.is_file().then(|| item.name()));
                continue;
            }
            if name.as_ref().is_some_and(is_of_test_account) {
                self.leave(&item, " (the platform's test account)");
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
            // Where groups are numbered apart from students, two may have one number.
            let platform = platforms::of(&upload.handed_in);
            let may_be_shared =
                platform.is_some_and(|platform| platform.group_ids == GroupIds::Own);
            let owner =
                upload.people.first().and_then(|it| it.name.clone()).filter(|_| may_be_shared);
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
}

/// The letters of the group in Brightspace's "Group - Member".
fn group_of(upload: &Upload) -> Option<String> {
    let (group, _) = upload.people.first()?.name.as_ref()?.split_once(" - ")?;
    (platforms::of(&upload.handed_in)?.identity == Identity::FileName)
        .then(|| lookup::letters(group))
}

/// The facts in the names of `items`, where a platform has given them.
fn read_names(items: &[Item], hints: &platform::Hints<'_>) -> Vec<Option<FileName>> {
    let read = |item: &Item| NamedItem {
        facts: platforms::read_name(&item.name()),
        is_folder: item.is_folder,
    };
    let mut named: Vec<NamedItem> = items.iter().map(read).collect();
    for platform in platforms::ALL {
        (platform.check_names)(&mut named, hints);
    }
    named.into_iter().map(|item| item.facts).collect()
}

/// The facts in the name of `item`, by itself.
fn facts(item: &Item) -> Option<FileName> {
    read_names(std::slice::from_ref(item), &platform::Hints::default()).remove(0)
}

fn is_of_test_account(name: &FileName) -> bool {
    let owner = name.owner.as_deref().unwrap_or_default();
    platforms::ALL.iter().any(|one| one.id == name.platform && one.test_accounts.contains(&owner))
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
    let FileName {
        platform,
        owner,
        user,
        email,
        number,
        attempt,
        time,
        is_late,
        file_id,
        original,
    } = name;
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
    // A platform that numbers files also numbers those of one name: `raft-1.py`.
    let (name, copy) = without_copy_number(&original, file_id.is_some());
    let attempt = Attempt { number: attempt, time: time.map(|time| time.timestamp()), is_late };
    let rank = file_id.unwrap_or(copy);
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
