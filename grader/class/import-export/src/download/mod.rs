//! Reads the download of a whole class from a course platform, and splits the download into one
//! upload for each student or group.

mod items;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::HandedIn;

use crate::file_name::{ParsedName, without_copy_number};
use crate::package::finder::Finder;
use crate::platform::{self, GroupIds, Identity, NamedItem};
use crate::platforms::pattern::{NamePattern, presets};
use crate::table::Table;
use crate::unpack::archive;
use crate::unpack::workspace::Workspace;
use crate::upload::{Attempt, Part, Person, Upload};
use crate::{Error, Result, lookup, platforms};
use class_late_work::time::{Calendar, Meaning};
use handin::clutter::is_metadata;
use handin::folders::{is_made_by_tools, is_source};
use items::DownloadItem;

/// All uploads of a class, as downloaded from the course platform.
#[derive(Debug, Default)]
pub struct Download {
    /// The canonical path of the folder that contains the download.
    pub folder: PathBuf,
    /// The uploads, sorted by the names of their files.
    pub uploads: Vec<Upload>,
    /// The name of the course platform, such as Blackboard, if the platform was recognized by a
    /// file name pattern. Empty if no pattern matched. Also empty for platforms that have their own
    /// module in this crate, such as Canvas.
    pub other_platform: String,
    /// The names of the files and folders that belong to no upload. Such a file may still belong to
    /// a student.
    pub(crate) skipped_files: Vec<String>,
}

/// The settings and student list data that are needed to read a download.
pub(crate) struct DownloadHints<'a> {
    /// The canonical paths of the course's files and folders. These paths are skipped.
    pub(crate) course_paths: &'a [PathBuf],
    /// The file name pattern that the course configured. If `None`, the preset patterns are tried.
    pub(crate) pattern: Option<&'a NamePattern>,
    /// The time zone and date order for parsing the times in file names.
    pub(crate) calendar: &'a Calendar,
    /// Information from the student list that helps to parse the file names.
    pub(crate) list: platform::ListHints<'a>,
}

impl Download {
    /// Reads the download at `path`, which is a folder or an archive.
    pub(crate) fn read(
        path: &Path,
        workspace: &Workspace,
        finder: &impl Finder,
        hints: &DownloadHints<'_>,
    ) -> Result<Self> {
        let mut download = Self::default();
        let mut items = items::list(path, workspace)?;
        let folder = items.first().and_then(|item| item.path.parent()).map(Path::to_owned);
        download.folder = folder.or_else(|| path.canonicalize().ok()).unwrap_or_default();
        items.retain(|item| !hints.course_paths.contains(&item.path));
        let items = expand_inner_downloads(items, workspace)?;
        let (indexes, items): (Vec<DownloadItem>, Vec<DownloadItem>) =
            items.into_iter().partition(|item| platforms::is_index_file(&item.name()));
        let names = download.parse_names(&items, hints)?;
        download.assign_to_uploads(items.into_iter().zip(names), finder, hints)?;
        for platform in platforms::ALL {
            if let Some(index) = &platform.index_file {
                let index_items = indexes.iter().filter(|item| item.name() == index.name);
                let files: Vec<PathBuf> = index_items.map(|item| item.path.clone()).collect();
                (index.apply)(&files, &mut download.uploads)?;
            }
            let is_from_platform =
                |upload: &&mut Upload| upload.handed_in.platform == Some(platform.id);
            (platform.set_origins)(
                &mut download.uploads.iter_mut().filter(is_from_platform).collect::<Vec<_>>(),
            );
        }
        Ok(download)
    }

    /// Returns a message that advises the instructor to configure the setting `file-names`. The
    /// message is returned only if most uploads have names that an unknown course platform seems to
    /// have generated. Such a name contains at least three numbers (for example a time), or an
    /// email address followed by more text.
    pub fn advice_on_names(&self) -> Option<String> {
        let is_generated = |upload: &&Upload| {
            let name = upload.name.to_string_lossy();
            let numbers = name.split(|c: char| !c.is_ascii_digit()).filter(|run| !run.is_empty());
            let has_email = name.split_once('@').is_some_and(|(_, rest)| rest.contains(['_', ' ']));
            upload.handed_in.platform.is_none() && (numbers.count() >= 3 || has_email)
        };
        let generated: Vec<&Upload> = self.uploads.iter().filter(is_generated).collect();
        let first = generated.first().filter(|_| generated.len() * 2 > self.uploads.len())?;
        Some(format!(
            "file names such as `{}` seem to come from an unknown course platform. Describe their \
             pattern with `file-names` in the [class] section of grader.toml",
            harmless::line(&first.name.to_string_lossy())
        ))
    }

    /// Parses the name of each item. The result is `None` for an item whose name was not generated
    /// by a platform.
    fn parse_names(
        &mut self,
        items: &[DownloadItem],
        hints: &DownloadHints<'_>,
    ) -> Result<Vec<Option<ParsedName>>> {
        let raw_names: Vec<String> = items.iter().map(DownloadItem::name).collect();
        let id_keys = |table: &Table| -> BTreeSet<String> {
            let column =
                |index: usize| table.rows.iter().map(move |row| lookup::key(&row.cells[index]));
            table.identifying().flat_map(column).filter(|key| !key.is_empty()).collect()
        };
        let listed_keys = hints.list.table.map_or_default(id_keys);
        for pattern in hints.pattern.map_or(presets(), std::slice::from_ref) {
            let names = pattern.parse_names(&raw_names, &listed_keys);
            // Use a preset pattern only if it matches at least a third of the names. A single match
            // may be accidental, because a student may name a folder with an email address and a
            // number.
            let match_count = names.iter().flatten().count();
            if match_count > 0 && (hints.pattern.is_some() || match_count * 3 >= raw_names.len()) {
                self.other_platform.clone_from(&pattern.title);
                return Ok(names);
            }
        }
        if let (Some(pattern), Some(first)) = (hints.pattern, raw_names.first()) {
            return Err(Error::input(format!(
                "no file name in the download matches the pattern {}. For example, the first name \
                 is `{}`. Correct `file-names` in the [class] section of grader.toml",
                pattern.title,
                harmless::line(first)
            )));
        }
        Ok(parse_platform_names(items, &hints.list))
    }

    /// Adds each item to the upload of the student or group that owns the item.
    fn assign_to_uploads(
        &mut self,
        items: impl Iterator<Item = (DownloadItem, Option<ParsedName>)>,
        finder: &impl Finder,
        hints: &DownloadHints<'_>,
    ) -> Result<()> {
        let groups = hints.list.table.map_or_default(|table| table.groups(lookup::letters_key));
        let (mut upload_indices, mut group_uploads) = (BTreeMap::new(), BTreeMap::new());
        for (item, name) in items {
            let is_known = name.is_some() || items::indexed_folder_number(&item.name()).is_some();
            if !is_known && !may_be_upload(&item, finder) {
                self.skipped_files
                    .extend((!is_metadata(item.name().as_ref())).then(|| item.name()));
                continue;
            }
            if name.as_ref().is_some_and(is_from_test_account) {
                continue;
            }
            let (mut upload, part) = match name {
                Some(name) => upload_from_platform_name(&item, name, hints.calendar)?,
                None => upload_from_plain_name(&item),
            };
            // If the student's group is on the student list, merge the uploads of all its members.
            // Each member's upload then counts as one attempt by the group.
            if let Some(group) = group_key(&upload).filter(|group| groups.contains_key(group)) {
                let name = group_uploads.entry(group).or_insert_with(|| upload.name.clone());
                upload.name.clone_from(name);
            }
            // If the platform has separate IDs for groups, a group and a student may have the same
            // ID. The owner's name then distinguishes their uploads.
            let platform = platforms::for_upload(&upload.handed_in);
            let may_be_shared =
                platform.is_some_and(|platform| platform.group_ids == GroupIds::Separate);
            let owner = upload
                .people
                .first()
                .and_then(|person| person.name.clone())
                .filter(|_| may_be_shared);
            let owners: &mut BTreeMap<_, _> =
                upload_indices.entry((upload.handed_in.platform, upload.name.clone())).or_default();
            if let Some(owner) = owner.as_ref().filter(|_| !owners.is_empty()) {
                upload.name.as_mut_os_string().push(format!(" {owner}"));
            }
            let index = *owners.entry(owner).or_insert_with(|| {
                self.uploads.push(upload);
                self.uploads.len() - 1
            });
            self.uploads[index].add(part, item.extraction);
        }
        Ok(())
    }
}

/// Expands nested downloads. If one of the `top_items` is itself a download from a course platform,
/// it is replaced with the files and folders inside it.
///
/// If other top-level items already have names that a platform generated, the nested download has
/// probably been unpacked there already. In that case, its files are added only for students who
/// have no top-level item. Fails if its other files differ from the top-level items.
fn expand_inner_downloads(
    top_items: Vec<DownloadItem>,
    workspace: &Workspace,
) -> Result<Vec<DownloadItem>> {
    let has_platform_name = |item: &DownloadItem| {
        platforms::is_index_file(&item.name()) || parse_single_name(item).is_some()
    };
    let owners: BTreeSet<_> =
        top_items.iter().filter_map(|item| items::owner_id(&item.name())).collect();
    let is_unpacked = top_items.iter().any(has_platform_name);
    let is_container = |item: &&DownloadItem| item.path.is_dir() || archive::is_archive(&item.path);
    let is_alone = top_items.iter().filter(is_container).count() == 1;
    let (downloads, mut items): (Vec<_>, Vec<_>) = top_items.into_iter().partition(|item| {
        !has_platform_name(item)
            && !item.path.is_symlink()
            && items::is_download(&item.path, is_alone)
    });
    for download in downloads {
        let mut inner = items::list(&download.path, workspace)?;
        if is_unpacked {
            let hashes: BTreeSet<String> = items.iter().map(DownloadItem::content_hash).collect();
            let is_known = |entry: &DownloadItem| {
                items::owner_id(&entry.name()).map(|owner| owners.contains(&owner))
            };
            let mut repeated = inner.iter().filter(|entry| is_known(entry) == Some(true));
            if let Some(entry) = repeated.find(|entry| !hashes.contains(&entry.content_hash())) {
                return Err(Error::input(format!(
                    "the download `{}` is next to unpacked uploads, and contains another version \
                     of `{}`. Pass only the newest download",
                    harmless::line(&download.name()),
                    harmless::line(&entry.name())
                )));
            }
            let has_new = inner.iter().any(|entry| is_known(entry) == Some(false));
            inner.retain(|entry| {
                is_known(entry) == Some(false)
                    || (has_new && platforms::is_index_file(&entry.name()))
            });
        }
        items.extend(inner);
    }
    Ok(items)
}

/// Returns the normalized name of the group that made `upload`. The platform Brightspace gives the
/// owner of a group's upload as `Group - Member`. Returns `None` if the owner's name has another
/// form.
fn group_key(upload: &Upload) -> Option<String> {
    let (group, _) = upload.people.first()?.name.as_ref()?.split_once(" - ")?;
    (platforms::for_upload(&upload.handed_in)?.identity == Identity::FileName)
        .then(|| lookup::letters_key(group))
}

/// Parses the names of `items` in the formats of the supported platforms. The result is `None` for
/// a name that no platform generated.
fn parse_platform_names(
    items: &[DownloadItem],
    hints: &platform::ListHints<'_>,
) -> Vec<Option<ParsedName>> {
    let parse = |item: &DownloadItem| NamedItem {
        parsed: platforms::parse_name(&item.name()),
        is_folder: item.is_folder,
    };
    let mut named_items: Vec<NamedItem> = items.iter().map(parse).collect();
    for platform in platforms::ALL {
        (platform.check_names)(&mut named_items, hints);
    }
    named_items.into_iter().map(|item| item.parsed).collect()
}

/// Parses the name of a single `item`, without using the other items or the student list.
fn parse_single_name(item: &DownloadItem) -> Option<ParsedName> {
    parse_platform_names(std::slice::from_ref(item), &platform::ListHints::default()).remove(0)
}

fn is_from_test_account(name: &ParsedName) -> bool {
    let owner = name.owner.as_deref().unwrap_or_default();
    platforms::ALL
        .iter()
        .any(|platform| platform.id == name.platform && platform.test_accounts.contains(&owner))
}

/// Returns whether `item` can be a student's work.
fn may_be_upload(item: &DownloadItem, finder: &impl Finder) -> bool {
    let path = &item.path;
    let name = path.file_name().unwrap_or_default();
    let is_grades_folder = || {
        ["journal.jsonl", "summary.json"].iter().all(|file| path.join(file).is_file())
            && path.join("reports").is_dir()
    };
    match () {
        () if is_metadata(name) => false,
        // The item is a link that was not unpacked, or whose target may be on a disk that is not
        // mounted.
        () if !path.exists() => true,
        () if !path.is_dir() => archive::is_archive(path) || is_source(path),
        () => !(is_made_by_tools(path, name) || finder.is_toolkit(path) || is_grades_folder()),
    }
}

/// Creates an `Upload` for `item`, and the `Part` that represents `item` within the upload. `name`
/// contains the information that the course platform encoded in the item's file name.
fn upload_from_platform_name(
    item: &DownloadItem,
    name: ParsedName,
    calendar: &Calendar,
) -> Result<(Upload, Part)> {
    let ParsedName {
        platform,
        owner,
        user_id,
        email,
        school_id,
        attempt,
        time,
        is_late,
        file_id,
        original,
    } = name;
    let time = time.map(|text| calendar.resolve(&text.parse()?, Meaning::Submitted)).transpose();
    let time = time.map_err(|reason| {
        Error::input(format!(
            "cannot read the submission time in the file name `{}`: {reason}",
            harmless::line(&item.name())
        ))
    })?;
    let [name, email, school_id] =
        [owner, email, school_id].map(|field| field.map(|text| harmless::line(&text)));
    let person = Person { id: user_id.clone(), name, email, school_id };
    let handed_in = HandedIn { platform: Some(platform), ..HandedIn::default() };
    let upload = Upload { people: vec![person], handed_in, ..Upload::new(user_id.into()) };
    // A platform that assigns file IDs, such as Canvas, also renames a file if the student uploads
    // the same name again: `raft.py` becomes `raft-1.py`. Remove that suffix.
    let (name, copy_number) = without_copy_number(&original, file_id.is_some());
    let attempt = Attempt { number: attempt, time: time.map(|time| time.timestamp()), is_late };
    let rank = file_id.unwrap_or(copy_number);
    // The platform Blackboard adds a receipt to each upload. The receipt is a text file. Unlike the
    // names of uploaded files, its name does not end with a name that the student chose.
    let is_text = item.path.extension().is_some_and(|ending| ending == "txt");
    let is_receipt = is_text && original == item.name();
    Ok((upload, Part { name, attempt, rank, is_receipt, ..Part::new(item.path.clone()) }))
}

/// Creates an `Upload` for `item`, and the `Part` that represents `item` within the upload. This
/// function is for names that no course platform generated. The upload is named after the folder,
/// or after the file without its extension.
fn upload_from_plain_name(item: &DownloadItem) -> (Upload, Part) {
    let part = Part::new(item.path.clone());
    if !item.path.is_file() {
        return (Upload::new(item.path.file_name().unwrap_or_default().into()), part);
    }
    let (name, rank) = without_copy_number(&item.name(), false);
    let stem = archive::stem(&name).or(name.rsplit_once('.').map(|(stem, _)| stem));
    let stem = stem.filter(|stem| !stem.is_empty()).unwrap_or(&name);
    (Upload::new(stem.into()), Part { name: name.clone(), rank, ..part })
}
