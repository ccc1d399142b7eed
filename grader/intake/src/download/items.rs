//! The files and folders at the top of a download, which is a folder or an archive.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use confine::files::Links;
use confine::walk;

use crate::platforms::pattern::{NamePattern, presets};
use crate::unpack::archive::{self, Failure, Kind};
use crate::unpack::extract::{Extraction, Usage};
use crate::unpack::workspace::{self, Workspace};
use crate::{Error, Result, platforms};
use handin::clutter::is_metadata;

/// Items of one download.
const MAX_ITEMS: usize = 100_000;
/// Folders that may be wrapped around them.
const MAX_WRAPPERS: usize = 3;
/// Files that are looked at to tell whether something is a platform's download.
const SAMPLE: usize = 500;

/// A file or a folder at the top of a download.
#[derive(Debug)]
pub(crate) struct Item {
    /// Its path, in a folder that is canonical.
    pub(crate) path: PathBuf,
    pub(crate) is_folder: bool,
    /// How it came out of the download, if that is an archive.
    pub(crate) extraction: Extraction,
}

impl Item {
    pub(crate) fn name(&self) -> String {
        self.path.file_name().unwrap_or_default().to_string_lossy().into_owned()
    }
}

/// The items of `download`, by name. An archive is unpacked into `workspace`; what belongs to no
/// item and was left out is added to `warnings`.
pub(crate) fn of(
    download: &Path,
    workspace: &Workspace,
    warnings: &mut Vec<String>,
) -> Result<Vec<Item>> {
    let shown = download.display();
    let cannot = |error| Error::input(format!("cannot read the class in {shown}: {error}"));
    let mut folder = download.canonicalize().map_err(cannot)?;
    let mut extractions = BTreeMap::new();
    if !folder.is_dir() {
        if !folder.is_file() {
            return Err(Error::input(format!("{shown} is neither a folder nor an archive")));
        }
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        let place = workspace.part(&format!("download {name}"));
        let (to, unpacked) = place.fill(&workspace::stamp(&folder), |to| unpack(&folder, to))?;
        extractions = unpacked.map_err(|why| Error::input(format!("{shown} {why}")))?;
        let strays = extractions.remove("").unwrap_or_default();
        warnings.extend(strays.notes().map(|note| format!("{shown}: {note}")));
        folder = to;
    }
    let entries = walk::list(&folder, Links::Refused).take(MAX_ITEMS + 1);
    let paths = entries.map(|entry| Ok(entry?.path)).collect::<io::Result<BTreeSet<_>>>();
    let paths = paths.map_err(cannot)?;
    if paths.len() > MAX_ITEMS {
        return Err(Error::input(format!("{shown} has over {MAX_ITEMS} files; split the class")));
    }
    let item = |path: PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        Item {
            extraction: extractions.remove(&*name).unwrap_or_default(),
            is_folder: path.is_dir(),
            path,
        }
    };
    let items: Vec<Item> = paths.into_iter().map(item).collect();
    let lost = extractions.values().flat_map(|it| it.notes().chain(it.refusal.clone()));
    warnings.extend(lost.map(|note| format!("{shown}: {note}")));
    Ok(items)
}

/// Unpacks a download with the limits of one student for each item, so that a bad one costs nobody
/// else anything. Returns the outcomes by the items' names, or why the whole is refused.
fn unpack(file: &Path, to: &Path) -> io::Result<Result<BTreeMap<String, Extraction>, String>> {
    let mut all = BTreeMap::<String, Extraction>::new();
    let unpacked = wrapper(file).and_then(|wrapper| {
        archive::read(file, &mut |entry, content| {
            let path = entry.path.strip_prefix(&wrapper).unwrap_or(&entry.path);
            let top = match path.components().next() {
                Some(Component::Normal(name)) => name.to_string_lossy(),
                _ => "".into(),
            };
            let one = all.entry(top.to_string()).or_insert_with(|| {
                Extraction::new(Usage::default(), !is_named_by_a_platform(&top))
            });
            match one.refusal.is_none().then(|| one.add(entry, path, content, to)) {
                Some(Err(Failure::Refused(why))) => {
                    one.refusal = Some(why);
                    // The item must exist to get its row.
                    let item = to.join(&*top);
                    if !top.is_empty() && item.is_dir() {
                        fs::remove_dir_all(&item)?;
                    }
                    // It may be a file, or have a name that is too long.
                    let _ = fs::create_dir(&item);
                    Ok(())
                }
                other => other.unwrap_or(Ok(())),
            }
        })
    });
    match unpacked {
        Ok(()) => Ok(Ok(all)),
        Err(Failure::Refused(why)) => Ok(Err(why)),
        Err(Failure::Disk(error)) => Err(error),
    }
}

/// The folders that lie around all items of an archive, such as `assignment_1_export`.
fn wrapper(file: &Path) -> Result<PathBuf, Failure> {
    // The names at each depth; they are those in one folder as long as each depth has only one.
    let mut names: [BTreeSet<OsString>; MAX_WRAPPERS + 1] = Default::default();
    archive::read(file, &mut |entry, _| {
        let parts = entry.path.components().map_while(|part| match part {
            Component::Normal(name) if !is_metadata(name) => Some(name),
            _ => None,
        });
        for (known, name) in names.iter_mut().zip(parts) {
            if known.len() <= MAX_ITEMS && !known.contains(name) {
                known.insert(name.to_owned());
            }
        }
        if names[0].len() > MAX_ITEMS {
            return Err(Failure::Refused(format!("has over {MAX_ITEMS} files; split the class")));
        }
        Ok(())
    })?;
    let is_of_a_package = |name: &OsString| {
        let is_source = Path::new(name).extension().is_some_and(|it| it == "rs" || it == "go");
        let is_part = ["Cargo.toml", "node.toml", "go.mod", "src", ".git"].map(OsStr::new);
        (is_source || is_part.contains(&name.as_os_str()))
            && !is_named_by_a_platform(&name.to_string_lossy())
    };
    let wraps = |pair: &&[BTreeSet<OsString>]| {
        let is_item = pair[0].iter().any(|name| is_named_by_a_platform(&name.to_string_lossy()));
        pair[0].len() == 1
            && !is_item
            && !pair[1].is_empty()
            && !pair[1].iter().any(is_of_a_package)
    };
    Ok(names.windows(2).take_while(wraps).filter_map(|pair| pair[0].first()).collect())
}

/// The student whose item a platform would call `name`.
pub(crate) fn owner(name: &str) -> Option<String> {
    let number = number_in_index(name);
    let read = |preset: &NamePattern| preset.read(&[name.to_owned()], &BTreeSet::new()).remove(0);
    let by_preset = || presets().iter().find_map(read);
    number.map(str::to_owned).or_else(|| Some(platforms::read_name(name).or_else(by_preset)?.user))
}

/// The number in `name`, if a platform's index would describe a folder of that name.
pub(crate) fn number_in_index(name: &str) -> Option<&str> {
    let mut indexes = platforms::ALL.iter().filter_map(|platform| platform.index.as_ref());
    indexes.find_map(|index| (index.number_in)(name))
}

fn is_named_by_a_platform(name: &str) -> bool {
    platforms::is_index(name) || owner(name).is_some()
}

/// Whether the folder or zip file at `path` is a platform's download, and no student's work. One
/// that `is_alone` may be for a single student.
pub(crate) fn is_download(path: &Path, is_alone: bool) -> bool {
    let mut paths: Vec<PathBuf> = Vec::new();
    if path.is_dir() {
        paths.extend(walk::entries(path).take(SAMPLE).map(|entry| entry.relative));
    } else if archive::is_archive(path) && archive::is_zip(path) {
        // The listing ends early, by a refusal, where it is long enough or a student's.
        let _ = archive::read(path, &mut |entry, _| {
            if entry.kind == Kind::File && !entry.path.iter().any(is_metadata) {
                paths.push(entry.path.clone());
            }
            let is_enough = paths.len() >= SAMPLE
                || paths.last().is_some_and(|last| platforms_name(last).is_none());
            if is_enough { Err(Failure::Refused(String::new())) } else { Ok(()) }
        });
    }
    paths.retain(|path| !path.iter().any(is_metadata));
    let names: Option<Vec<String>> = paths.iter().map(|path| platforms_name(path)).collect();
    let names = names.unwrap_or_default();
    let owners: BTreeSet<String> = names.iter().filter_map(|name| owner(name)).collect();
    let is_plain = is_alone && path.is_file() && !owners.is_empty();
    is_plain || owners.len() > 1 || names.iter().any(|name| platforms::is_index(name))
}

/// The name that a platform gave to the first or the second part of `path`.
fn platforms_name(path: &Path) -> Option<String> {
    let names = path.iter().take(2).map(|name| name.to_string_lossy().into_owned());
    names.into_iter().find(|name| is_named_by_a_platform(name))
}
