//! The members of a class whose list says where each submission lies.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::enrolment::{Enrolment, authors, describe_author};
use super::matching::{self, Author, Matches};
use super::owners::Owners;
use crate::answers::Answers;
use crate::download::Download;
use crate::list::List;
use crate::member::Member;
use crate::table::Row;
use crate::table::column::Column;
use crate::upload::Upload;
use crate::{Result, names};

/// The students on `list`, with the submissions that it names by their paths. Other uploads are
/// added only while they may be those of a student who has none.
pub(super) fn with_list(download: &Download, list: &List, answers: &Answers) -> Result<Enrolment> {
    let Download { folder, uploads, .. } = download;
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
    check_paths(list, download, &paths, around)?;
    let named: BTreeSet<usize> = given.iter().flatten().filter_map(|it| around(&it.0)).collect();
    let others = authors(uploads.iter().enumerate().filter(|(at, _)| !named.contains(at)));
    let mut matches = Matches::of(&list.without_paths(), &others);
    let is_there =
        |(path, _): &(PathBuf, bool)| places.contains_key(path) || path.symlink_metadata().is_ok();
    let has_path: &Vec<bool> = &given.iter().map(|it| it.as_ref().is_some_and(is_there)).collect();
    let mut questions = Vec::new();
    if has_path.iter().zip(&matches.lines).any(|(has_path, found)| !has_path && found.is_none()) {
        let student = |(row, given): (&Row, &Option<(PathBuf, bool)>)| {
            let name =
                given.as_ref().map(|it| names::of_path(it.0.strip_prefix(folder).unwrap_or(&it.0)));
            list.id(row).or(name).unwrap_or_else(|| list.student(row, None))
        };
        let students: &Vec<String> = &list.table.rows.iter().zip(&given).map(student).collect();
        let table = &list.table;
        questions =
            Owners { table, students, has_path, authors: &others, answers }.settle(&mut matches);
    }
    let mut class = Enrolment::default();
    for ((row, given), found) in list.table.rows.iter().zip(&given).zip(&matches.lines) {
        let name = given
            .as_ref()
            .map(|(path, _)| names::of_path(path.strip_prefix(folder).unwrap_or(path)));
        let id = list.id(row).or(name.clone()).unwrap_or_else(|| list.student(row, None));
        let source = match (given, found) {
            (_, Some(found)) => Some((others[found.author()].upload.clone(), folder.clone())),
            (Some((path, is_inside)), None) => {
                // A path out of the class is meant by the list's author; a link, by a student.
                let real = path.canonicalize().ok().filter(|_| !is_inside);
                let mut upload = match (places.get(path), &real) {
                    (Some(at), None) => uploads[*at].clone(),
                    _ => Upload::named(
                        name.unwrap_or_default().into(),
                        real.clone().unwrap_or(path.clone()),
                    ),
                };
                upload.handed_in =
                    around(path).map(|at| uploads[at].handed_in.clone()).unwrap_or_default();
                Some((upload, real.unwrap_or(folder.clone())))
            }
            (None, None) => None,
        };
        let mut member = Member::default();
        if let Some((upload, root)) = source {
            member = class.holder(String::new(), &upload, Some(root));
            if let [person] = &upload.people[..] {
                describe_author(
                    &mut member,
                    &Author { at: 0, upload: &upload, person: Some(person) },
                );
            }
            member.questions.extend(found.and_then(|found| questions.get(found.author())?.clone()));
        }
        class.lines.push(class.members.len());
        class
            .members
            .push(list.describe(Member { listed_as: Some(id.clone()), id, ..member }, row));
    }
    let mut ids = BTreeSet::new();
    if let Some(twin) = class.members.iter().find(|member| !ids.insert(&member.id)) {
        return Err(list.wrong(format!("two submissions are called {}", twin.id)));
    }
    let taken = matches.taken();
    for (at, author) in others.iter().enumerate().filter(|(at, _)| !taken.contains(at)) {
        class.unlisted.push(author.shown());
        if let Some(question) = questions.get(at).and_then(Option::as_ref) {
            class.account(author.upload, Some(folder.clone()));
            let member = class.author(author, Some(question));
            class.members.push(member);
        }
    }
    class.matched_by = ["`path`".to_owned()].into_iter().chain(matches.by).collect();
    Ok(class)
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
