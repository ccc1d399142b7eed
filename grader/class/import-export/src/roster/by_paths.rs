//! Determines the students of a class from a student list that specifies the path of each
//! submission.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use super::enrolment::{Enrolment, add_author_details, list_authors};
use super::matching::{self, Author, Matches};
use super::owners::OwnerResolver;
use crate::answers::Answers;
use crate::download::Download;
use crate::list::List;
use crate::member::Member;
use crate::table::Row;
use crate::table::column::Column;
use crate::upload::Upload;
use crate::{Result, names};

/// Enrols the students on a `list` that specifies the path of each student's submission. An upload
/// whose path is not on the list is added only if a listed student has no submission and may be its
/// owner.
pub(super) fn enrol_with_list(
    download: &Download,
    list: &List,
    answers: &Answers,
) -> Result<Enrolment> {
    let Download { folder, uploads, .. } = download;
    let mut indices = BTreeMap::new();
    for (at, upload) in uploads.iter().enumerate() {
        let paths = upload.parts.iter().map(|part| part.path.clone());
        indices.extend(paths.chain([folder.join(&upload.name)]).map(|path| (path, at)));
    }
    let resolve = |row: &Row| {
        let path = names::with_slashes(folder, list.table.cell(row, Column::Path)?);
        let is_down = |part| matches!(part, Component::Normal(_) | Component::CurDir);
        let is_inside = Path::new(&path).components().all(is_down);
        Some((names::folder(folder, &path).components().collect::<PathBuf>(), is_inside))
    };
    let targets: Vec<Option<(PathBuf, bool)>> = list.table.rows.iter().map(resolve).collect();
    let upload_at = |path: &Path| path.ancestors().find_map(|dir| indices.get(dir).copied());
    let paths: Vec<_> = targets.iter().map(|target| Some(&*target.as_ref()?.0)).collect();
    check_paths(list, download, &paths, upload_at)?;
    let named: BTreeSet<usize> =
        targets.iter().flatten().filter_map(|path| upload_at(&path.0)).collect();
    let others = list_authors(uploads.iter().enumerate().filter(|(at, _)| !named.contains(at)));
    let mut matches = Matches::find(&list.rows_without_paths(), &others);
    let exists =
        |(path, _): &(PathBuf, bool)| indices.contains_key(path) || path.symlink_metadata().is_ok();
    let has_path: &Vec<bool> =
        &targets.iter().map(|path| path.as_ref().is_some_and(exists)).collect();
    let mut questions = Vec::new();
    if has_path.iter().zip(&matches.lines).any(|(has_path, found)| !has_path && found.is_none()) {
        let student = |(row, target): (&Row, &Option<(PathBuf, bool)>)| {
            let name = target
                .as_ref()
                .map(|path| names::of_path(path.0.strip_prefix(folder).unwrap_or(&path.0)));
            list.id(row).or(name).unwrap_or_else(|| list.student_id(row, None))
        };
        let students: &Vec<String> = &list.table.rows.iter().zip(&targets).map(student).collect();
        let table = &list.table;
        questions = OwnerResolver { table, students, has_path, authors: &others, answers }
            .resolve_owners(&mut matches);
    }
    let mut class = Enrolment::default();
    for ((row, target), found) in list.table.rows.iter().zip(&targets).zip(&matches.lines) {
        let name = target
            .as_ref()
            .map(|(path, _)| names::of_path(path.strip_prefix(folder).unwrap_or(path)));
        let id = list.id(row).or(name.clone()).unwrap_or_else(|| list.student_id(row, None));
        let source = match (target, found) {
            (_, Some(found)) => Some((others[found.author()].upload.clone(), folder.clone())),
            (Some((path, is_inside)), None) => {
                // Allow a path outside the class folder only if the student list itself specifies
                // an outside path, such as `../late`. The instructor wrote the list, but a symlink
                // that leads outside may come from a student.
                let real = path.canonicalize().ok().filter(|_| !is_inside);
                let mut upload = match (indices.get(path), &real) {
                    (Some(at), None) => uploads[*at].clone(),
                    _ => Upload::named(
                        name.unwrap_or_default().into(),
                        real.clone().unwrap_or(path.clone()),
                    ),
                };
                upload.handed_in =
                    upload_at(path).map(|at| uploads[at].handed_in.clone()).unwrap_or_default();
                Some((upload, real.unwrap_or(folder.clone())))
            }
            (None, None) => None,
        };
        let mut member = Member::default();
        if let Some((upload, root)) = source {
            member = class.new_member(String::new(), &upload, Some(root));
            if let [person] = &upload.people[..] {
                add_author_details(
                    &mut member,
                    &Author { upload_index: 0, upload: &upload, person: Some(person) },
                );
            }
            member.questions.extend(found.and_then(|found| questions.get(found.author())?.clone()));
        }
        class.member_indices.push(class.members.len());
        class
            .members
            .push(list.add_row_details(Member { listed_as: Some(id.clone()), id, ..member }, row));
    }
    let mut ids = BTreeSet::new();
    if let Some(other) = class.members.iter().find(|member| !ids.insert(&member.id)) {
        return Err(list.input_error(format!(
            "two submissions have the same ID, `{}`. Give each line a different value in the \
             column `id`",
            other.id
        )));
    }
    let taken = matches.matched_authors();
    for (at, author) in others.iter().enumerate().filter(|(at, _)| !taken.contains(at)) {
        class.unlisted.push(author.label());
        if let Some(question) = questions.get(at).and_then(Option::as_ref) {
            class.register_account(author.upload, Some(folder.clone()));
            let member = class.author_member(author, Some(question));
            class.members.push(member);
        }
    }
    let other_columns = matches.matched_by.iter().map(ToString::to_string);
    class.matched_by = ["`path`".to_owned()].into_iter().chain(other_columns).collect();
    Ok(class)
}

/// Rejects a student list that might assign one student's work to another student.
///
/// `paths` contains the resolved path for each row of the list. `upload_at` returns the index of
/// the upload that contains a path.
fn check_paths(
    list: &List,
    download: &Download,
    paths: &[Option<&Path>],
    upload_at: impl Fn(&Path) -> Option<usize>,
) -> Result<()> {
    let cell = |row| list.table.cell(row, Column::Path).unwrap_or_default();
    let mut spellings = BTreeMap::new();
    for (row, path) in list.table.rows.iter().zip(paths).filter(|(_, path)| path.is_some()) {
        let written = names::plain(&names::with_slashes(&download.folder, cell(row)));
        let written = download.folder.join(written);
        let (first, spelling) = spellings.entry(path).or_insert((row, written.clone()));
        if *spelling != written {
            let (one, other) = (names::plain(cell(first)), names::plain(cell(row)));
            return Err(list.input_error(format!(
                "lines {} and {} have the paths `{one}` and `{other}`, but both paths refer to the \
                 same submission. Correct one of the paths",
                first.line, row.line
            )));
        }
    }
    let uploads: Vec<_> = paths.iter().map(|path| path.and_then(&upload_at)).collect();
    let authors = list_authors(download.uploads.iter().enumerate());
    matching::find_misdirected_path(&list.table, &authors, &uploads).map_or(
        Ok(()),
        |[row, owner]| {
            Err(list.input_error(format!(
                "line {} has the path `{}`, but that upload belongs to the student in line {}. \
                 Correct the path, or rename the upload",
                row.line,
                names::plain(cell(row)),
                owner.line
            )))
        },
    )
}
