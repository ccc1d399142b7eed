//! The rows of a class whose list says where each submission lies.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::{Intake, Roster, absent, asking, authors, entries, of_author};
use crate::entry::Entry;
use crate::intake::download::Download;
use crate::intake::finder::{Finder, Gradable};
use crate::intake::upload::{Opened, Upload};
use crate::list::List;
use crate::matching::{self, Author, Matches};
use crate::owners::Owners;
use crate::table::Row;
use crate::table::column::Column;
use crate::{Result, names, parallel};

impl<S: Gradable> Roster<S> {
    /// Adds the submissions that the list names by their paths. Other uploads are added only while
    /// they may be those of a student who has none. Returns the place of each line's entry.
    pub(super) fn add_by_paths(
        &mut self,
        intake: &Intake<impl Finder<Package = S>>,
        list: &List,
    ) -> Result<Vec<usize>> {
        let Download { folder, uploads, .. } = &self.download;
        let mut places = BTreeMap::new();
        for (at, upload) in uploads.iter().enumerate() {
            let paths = upload.parts.iter().map(|part| part.path.clone());
            places.extend(paths.chain([folder.join(&upload.name)]).map(|path| (path, at)));
        }
        let given = |row: &Row| {
            let path = names::with_slashes(folder, list.table.cell(row, Column::Path)?);
            let is_down = |part| matches!(part, Component::Normal(_) | Component::CurDir);
            let is_inside = Path::new(&path).components().all(is_down);
            Some((names::folder(folder, &path).components().collect::<PathBuf>(), is_inside))
        };
        let given: Vec<Option<(PathBuf, bool)>> = list.table.rows.iter().map(given).collect();
        let around = |path: &Path| path.ancestors().find_map(|up| places.get(up).copied());
        let paths: Vec<_> = given.iter().map(|given| Some(&*given.as_ref()?.0)).collect();
        check_paths(list, &self.download, &paths, around)?;
        let named: BTreeSet<usize> =
            given.iter().flatten().filter_map(|it| around(&it.0)).collect();
        let others = authors(uploads.iter().enumerate().filter(|(at, _)| !named.contains(at)));
        let mut matches = Matches::of(&list.without_paths(), &others);
        let is_there = |(path, _): &(PathBuf, bool)| {
            places.contains_key(path) || path.symlink_metadata().is_ok()
        };
        let has_path: &Vec<bool> =
            &given.iter().map(|it| it.as_ref().is_some_and(is_there)).collect();
        let mut questions = Vec::new();
        if has_path.iter().zip(&matches.lines).any(|(has_path, found)| !has_path && found.is_none())
        {
            let student = |(row, given): (&Row, &Option<(PathBuf, bool)>)| {
                let name = given
                    .as_ref()
                    .map(|it| names::of_path(it.0.strip_prefix(folder).unwrap_or(&it.0)));
                list.id(row).or(name).unwrap_or_else(|| list.student(row, None))
            };
            let students: &Vec<String> = &list.table.rows.iter().zip(&given).map(student).collect();
            let (table, answers) = (&list.table, &intake.answers);
            questions = Owners { table, students, has_path, authors: &others, answers }
                .settle(&mut matches);
        }
        let lines: Vec<_> = list.table.rows.iter().zip(&given).zip(&matches.lines).collect();
        let listed = parallel::map(&lines, |&((row, given), found)| {
            let (upload, root, name) = match (given, found) {
                (_, Some(found)) => {
                    let name = given
                        .as_ref()
                        .map(|it| names::of_path(it.0.strip_prefix(folder).unwrap_or(&it.0)));
                    let name = name.unwrap_or_else(|| list.student(row, None));
                    (others[found.author()].upload.clone(), folder.clone(), name)
                }
                (Some((path, is_inside)), None) => {
                    let name = names::of_path(path.strip_prefix(folder).unwrap_or(path));
                    // A path out of the class is meant by the list's author; a link, by a student.
                    let real = path.canonicalize().ok().filter(|_| !is_inside);
                    let mut upload = match (places.get(path), &real) {
                        (Some(at), None) => uploads[*at].clone(),
                        _ => {
                            Upload::named(name.clone().into(), real.clone().unwrap_or(path.clone()))
                        }
                    };
                    let platforms = around(path).map(|at| uploads[at].handed_in.clone());
                    upload.handed_in = platforms.unwrap_or_default();
                    (upload, real.unwrap_or(folder.clone()), name)
                }
                (None, None) => {
                    return Ok(list.describe(absent(list.student(row, None), folder), row));
                }
            };
            let opened = Opened { ruled_out: Vec::new(), ..intake.open(&upload, Some(&root))? };
            let student = list.id(row).unwrap_or(name);
            let mut entry = entries(&upload, opened, folder, &intake.finder).remove(0);
            if let [person] = &upload.people[..] {
                entry = of_author(&entry, &Author { at: 0, upload: &upload, person: Some(person) });
            }
            let entry = asking(entry, found.and_then(|it| questions.get(it.author())?.as_ref()));
            Ok(list
                .describe(Entry { id: student.clone(), student, former: Vec::new(), ..entry }, row))
        });
        self.entries = listed.into_iter().collect::<Result<_>>()?;
        let mut ids = BTreeSet::new();
        if let Some(twin) = self.entries.iter().find(|entry| !ids.insert(&entry.id)) {
            return Err(list.wrong(format!("two submissions are called {}", twin.id)));
        }
        let (lines, taken) = ((0..self.entries.len()).collect(), matches.taken());
        for (at, author) in others.iter().enumerate().filter(|(at, _)| !taken.contains(at)) {
            self.unlisted.push(author.shown());
            if let Some(question) = questions.get(at).and_then(Option::as_ref) {
                let opened =
                    Opened { ruled_out: Vec::new(), ..intake.open(author.upload, Some(folder))? };
                let entry =
                    of_author(&entries(author.upload, opened, folder, &intake.finder)[0], author);
                self.entries.push(asking(entry, Some(question)));
            }
        }
        self.matched_by = ["`path`".to_owned()].into_iter().chain(matches.by).collect();
        Ok(lines)
    }
}

/// Refuses a list that may give one student's work to another. `paths` has the place that each
/// line's path leads to, and `around` finds the upload in which such a place lies.
fn check_paths(
    list: &List,
    download: &Download,
    paths: &[Option<&Path>],
    around: impl Fn(&Path) -> Option<usize>,
) -> Result<()> {
    let cell = |row| list.table.cell(row, Column::Path).unwrap_or_default();
    let mut spellings = BTreeMap::new();
    for (row, path) in list.table.rows.iter().zip(paths).filter(|(_, path)| path.is_some()) {
        let written = names::plain(&names::with_slashes(&download.folder, cell(row)));
        let written = download.folder.join(written);
        let (first, spelling) = spellings.entry(path).or_insert((row, written.clone()));
        if *spelling != written {
            let (one, other) = (names::plain(cell(first)), names::plain(cell(row)));
            return Err(list.wrong(format!(
                "lines {} and {} have the paths `{one}` and `{other}`, but there is only one such \
                 submission; correct one of them",
                first.line, row.line
            )));
        }
    }
    let uploads: Vec<_> = paths.iter().map(|path| path.and_then(&around)).collect();
    let authors = authors(download.uploads.iter().enumerate());
    matching::crossed_path(&list.table, &authors, &uploads).map_or(Ok(()), |[row, owner]| {
        Err(list.wrong(format!(
            "line {} names two students: its path `{}` is the upload of the student in line {}; \
             correct the line, or rename the upload",
            row.line,
            names::plain(cell(row)),
            owner.line
        )))
    })
}
