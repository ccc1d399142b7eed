//! Determines the students of a class from a student list that specifies the path of each
//! submission.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Component, Path, PathBuf};

use reports::class::Question;

use super::author::Author;
use super::enrolment::{Enrolment, add_author_details, list_authors};
use super::matching::{self, Matches};
use super::owners::OwnerResolver;
use crate::answers::Answers;
use crate::download::Download;
use crate::list::List;
use crate::member::Member;
use crate::table::Row;
use crate::table::column::Column;
use crate::upload::Upload;
use crate::{Result, names};

/// The file or folder that a row of the student list specifies.
struct Target {
    path: PathBuf,
    /// Whether the path in the list only descends from the class folder, unlike `../late`.
    is_inside: bool,
    /// The path as a name for messages and IDs.
    name: String,
}

impl Target {
    /// Resolves the path in `row` against the class `folder`. Returns `None` if `row` has no path.
    fn from_row(list: &List, row: &Row, folder: &Path) -> Option<Self> {
        let written = names::with_slashes(folder, list.table.cell(row, Column::Path)?);
        let is_down = |part| matches!(part, Component::Normal(_) | Component::CurDir);
        let is_inside = Path::new(&written).components().all(is_down);
        let path: PathBuf = names::resolve_path(folder, &written).components().collect();
        let name = names::from_path(path.trim_prefix(folder));
        Some(Self { path, is_inside, name })
    }
}

/// Finds the uploads of a download by their paths.
struct UploadsByPath<'a> {
    download: &'a Download,
    /// The index of each upload, keyed by the path of the upload and by the paths of its parts.
    indices: BTreeMap<PathBuf, usize>,
}

impl<'a> UploadsByPath<'a> {
    fn new(download: &'a Download) -> Self {
        let mut indices = BTreeMap::new();
        for (index, upload) in download.uploads.iter().enumerate() {
            let paths = upload.parts.iter().map(|part| part.path.clone());
            let paths = paths.chain([download.folder.join(&upload.name)]);
            indices.extend(paths.map(|path| (path, index)));
        }
        Self { download, indices }
    }

    /// Returns the index of the upload that contains `path`.
    fn containing(&self, path: &Path) -> Option<usize> {
        path.ancestors().find_map(|folder| self.indices.get(folder).copied())
    }

    fn exists(&self, target: &Target) -> bool {
        self.indices.contains_key(&target.path) || target.path.symlink_metadata().is_ok()
    }

    /// Returns the upload at `target`, and the folder that the upload's symlinks must not leave.
    fn upload_and_root(&self, target: &Target) -> (Upload, PathBuf) {
        let Download { folder, uploads, .. } = self.download;
        let Target { path, is_inside, name } = target;
        // Allow a path outside the class folder only if the student list itself specifies an
        // outside path, such as `../late`. The instructor wrote the list, but a symlink that leads
        // outside may come from a student.
        let real = path.canonicalize().ok().filter(|_| !is_inside);
        let mut upload = match (self.indices.get(path), &real) {
            (Some(index), None) => uploads[*index].clone(),
            _ => Upload::named(name.into(), real.clone().unwrap_or(path.clone())),
        };
        upload.handed_in =
            self.containing(path).map_or_default(|index| uploads[index].handed_in.clone());
        (upload, real.unwrap_or(folder.clone()))
    }
}

/// Enrols the students on a `list` that specifies the path of each student's submission. An upload
/// whose path is not on the list is added only if a listed student has no submission and may be its
/// owner.
pub(super) fn enrol_with_list(
    download: &Download,
    list: &List,
    answers: &Answers,
) -> Result<Enrolment> {
    let folder = &download.folder;
    let table = &list.table;
    let by_path = UploadsByPath::new(download);
    let targets: Vec<_> =
        table.rows.iter().map(|row| Target::from_row(list, row, folder)).collect();
    check_paths(list, &by_path, &targets)?;
    let student_id = |(row, target): (&Row, &Option<Target>)| {
        let name = target.as_ref().map(|target| target.name.clone());
        list.id(row).or(name).unwrap_or_else(|| list.student_id(row, None))
    };
    let students: &Vec<String> = &table.rows.iter().zip(&targets).map(student_id).collect();
    let named: BTreeSet<usize> =
        targets.iter().flatten().filter_map(|target| by_path.containing(&target.path)).collect();
    let uploads = download.uploads.iter().enumerate();
    let others = list_authors(uploads.filter(|(index, _)| !named.contains(index)));
    let mut matches = Matches::find(&list.rows_without_paths(), &others);
    let exists =
        |target: &Option<Target>| target.as_ref().is_some_and(|target| by_path.exists(target));
    let has_path: &Vec<bool> = &targets.iter().map(exists).collect();
    let mut questions = Vec::new();
    if has_path.iter().zip(&matches.lines).any(|(has_path, found)| !has_path && found.is_none()) {
        questions = OwnerResolver { table, students, has_path, authors: &others, answers }
            .resolve_owners(&mut matches);
    }
    let mut class = Enrolment::default();
    for (line, row) in table.rows.iter().enumerate() {
        let mut member = match (matches.lines[line], &targets[line]) {
            (Some(found), _) => {
                let upload = others[found.author()].upload;
                let mut member = member_with_upload(&mut class, upload, folder.clone());
                member.questions.extend(questions.get(found.author()).cloned().flatten());
                member
            }
            (None, Some(target)) => {
                let (upload, root) = by_path.upload_and_root(target);
                member_with_upload(&mut class, &upload, root)
            }
            (None, None) => Member::default(),
        };
        member.id.clone_from(&students[line]);
        member.listed_as = Some(member.id.clone());
        class.member_indices.push(class.members.len());
        class.members.push(list.add_row_details(member, row));
    }
    check_ids_are_unique(list, &class.members)?;
    add_unlisted(&mut class, &others, &matches, &questions, folder);
    Ok(class)
}

/// Registers `upload` in `class`, and returns a member who has that upload. The caller sets the ID.
fn member_with_upload(class: &mut Enrolment, upload: &Upload, root: PathBuf) -> Member {
    let mut member = class.new_member(String::new(), upload, Some(root));
    if let [person] = &upload.people[..] {
        add_author_details(&mut member, &Author { upload_index: 0, upload, person: Some(person) });
    }
    member
}

/// Records the `authors` who match no row of the student list. An author becomes a member only if
/// the author's entry in `questions` is an open question.
fn add_unlisted(
    class: &mut Enrolment,
    authors: &[Author<'_>],
    matches: &Matches,
    questions: &[Option<Question>],
    folder: &Path,
) {
    let taken = matches.matched_authors();
    for (index, author) in authors.iter().enumerate().filter(|(index, _)| !taken.contains(index)) {
        class.unlisted.push(author.label());
        if let Some(question) = questions.get(index).and_then(Option::as_ref) {
            class.register_account(author.upload, Some(folder.to_owned()));
            let member = class.author_member(author, Some(question));
            class.members.push(member);
        }
    }
}

fn check_ids_are_unique(list: &List, members: &[Member]) -> Result<()> {
    let mut ids = BTreeSet::new();
    let Some(other) = members.iter().find(|member| !ids.insert(&member.id)) else { return Ok(()) };
    Err(list.input_error(format!(
        "two submissions have the same ID, `{}`. Give each line a different value in the column \
         `id`",
        other.id
    )))
}

/// Rejects a student list that might assign one student's work to another student. `targets` has
/// one entry for each row of the list.
fn check_paths(list: &List, by_path: &UploadsByPath<'_>, targets: &[Option<Target>]) -> Result<()> {
    let download = by_path.download;
    let paths: Vec<_> = targets.iter().map(|target| Some(&*target.as_ref()?.path)).collect();
    let cell = |row| list.table.cell(row, Column::Path).unwrap_or_default();
    let mut spellings = BTreeMap::new();
    for (row, path) in list.table.rows.iter().zip(&paths).filter(|(_, path)| path.is_some()) {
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
    let uploads: Vec<_> = paths.iter().map(|path| by_path.containing((*path)?)).collect();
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
