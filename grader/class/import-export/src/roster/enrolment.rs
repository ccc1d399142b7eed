//! Collects the students of a class and their accounts. An account is the name under which uploads
//! arrive, such as a platform user or a folder.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use reports::class::{List as StoredList, Question};
use xxhash_rust::xxh3::xxh3_64;

use super::author::Author;
use super::matching::LineMatch;
use crate::download::Download;
use crate::lookup::{key, mailbox, name_keys};
use crate::member::Member;
use crate::names;
use crate::upload::Upload;

/// The message that is shown for a listed student who has no upload.
pub const NO_UPLOAD_MESSAGE: &str = "nothing was submitted";

/// The students of a class and their uploads.
#[derive(Debug, Default)]
pub struct Roster {
    /// The students, in the order of the student list.
    pub members: Vec<Member>,
    /// The students' uploads, keyed by account name. An account is the name under which work
    /// arrives: a platform's user, a folder or a repository.
    pub inboxes: BTreeMap<String, Inbox>,
    pub download: Download,
    /// The student list in its stored form, which is needed to export grades.
    pub list: Option<StoredList>,
    /// The IDs and names of the students who uploaded something but are not on the student list.
    pub unlisted: Vec<String>,
}

/// The upload of one account (a platform's user, a folder or a repository) in the current download.
#[derive(Clone, Debug)]
pub struct Inbox {
    pub upload: Upload,
    /// The folder that symlinks in the upload must not leave. Only set if the student list
    /// specifies the paths of the submissions.
    pub root: Option<PathBuf>,
}

/// The students and uploads that have been collected so far while a `Roster` is built.
#[derive(Default)]
pub(super) struct Enrolment {
    pub(super) members: Vec<Member>,
    pub(super) inboxes: BTreeMap<String, Inbox>,
    /// For each row of the student list, the index of its student in `members`.
    pub(super) member_indices: Vec<usize>,
    pub(super) unlisted: Vec<String>,
}

impl Enrolment {
    /// Registers `upload` and returns the name of its account. If a different upload already uses
    /// that account name, an apostrophe is appended to the name.
    pub(super) fn register_account(&mut self, upload: &Upload, root: Option<PathBuf>) -> String {
        let first_path = |upload: &Upload| upload.parts.first().map(|part| part.path.clone());
        let mut name = names::from_path(&upload.name);
        while self
            .inboxes
            .get(&name)
            .is_some_and(|inbox| first_path(&inbox.upload) != first_path(upload))
        {
            name.push('\'');
        }
        self.inboxes.entry(name.clone()).or_insert_with(|| Inbox { upload: upload.clone(), root });
        name
    }

    /// Creates the `Member` for the student `id`, who owns `upload`.
    pub(super) fn new_member(
        &mut self,
        id: String,
        upload: &Upload,
        root: Option<PathBuf>,
    ) -> Member {
        let files = upload.parts.iter().filter_map(|part| part.path.file_name()?.to_str());
        let mut member = Member {
            id,
            aliases: files.map(key).collect(),
            handed_in: upload.handed_in.clone(),
            accounts: vec![self.register_account(upload, root)],
            upload_paths: upload.parts.iter().map(|part| part.path.clone()).collect(),
            ..Member::default()
        };
        member.handed_in.notes.clear();
        member
    }

    /// Creates the `Member` for the student `author`. The platform or the name of the uploaded
    /// folder identifies this student as the owner of the upload.
    pub(super) fn author_member(
        &mut self,
        author: &Author<'_>,
        question: Option<&Question>,
    ) -> Member {
        let mut member =
            self.new_member(names::from_path(&author.upload.name), author.upload, None);
        member.questions.extend(question.cloned());
        member.is_author = author.upload.people.first() == author.person;
        add_author_details(&mut member, author);
        member
    }

    /// Creates the `Member` for the student `id`, who gets the upload of `author`. The student is
    /// either in the author's group or was assigned by the instructor.
    pub(super) fn partner_member(
        &mut self,
        id: String,
        author: &Author<'_>,
        found: LineMatch,
    ) -> Member {
        let mut member = self.new_member(id, author.upload, None);
        let label = author.label().replace("_assignsubmission_file", "");
        member.handed_in.notes.push(if matches!(found, LineMatch::Assigned(_)) {
            format!("submitted under the name {label}")
        } else {
            format!("submitted as a group under the name {label}")
        });
        member
    }

    /// Makes all student IDs distinct, by appending a hash to IDs that look identical on screen.
    /// For example, two folder names may look identical after special characters are escaped.
    ///
    /// The class summary needs a distinct ID for each row. Two rows with the same ID would keep
    /// overwriting each other.
    pub(super) fn disambiguate_ids(&mut self) {
        loop {
            let mut count = BTreeMap::<String, usize>::new();
            for member in &self.members {
                *count.entry(names::as_displayed(&member.id)).or_default() += 1;
            }
            if count.len() == self.members.len() {
                return;
            }
            let mut hashes = BTreeSet::new();
            for member in
                self.members.iter_mut().filter(|entry| count[&names::as_displayed(&entry.id)] > 1)
            {
                let path = member.upload_paths.first().map(|path| path.as_os_str().as_bytes());
                let mut hash = xxh3_64(path.unwrap_or_default());
                // Increment the hash until it is unique. Two students with the same name get the
                // same hash if they share a group's upload, or if neither has a submission.
                while !hashes.insert(hash) {
                    hash = hash.wrapping_add(1);
                }
                member.id = format!("{} #{hash:016x}", member.id);
            }
        }
    }
}

/// Copies the platform's information about `author`, such as the ID, name and email address, into
/// `member`.
pub(super) fn add_author_details(member: &mut Member, author: &Author<'_>) {
    let Some(person) = author.person else { return };
    member.id = names::plain(&person.id);
    let partners = author.upload.people.iter().filter(|other| *other != person);
    let partners: Vec<&str> =
        partners.map(|partner| partner.name.as_deref().unwrap_or(&partner.id)).collect();
    if !partners.is_empty() {
        member.handed_in.notes.push(format!("submitted together with {}", partners.join(", ")));
    }
    let ids = [&person.email, &person.school_id].into_iter().flatten();
    member.aliases.extend(ids.flat_map(|id| [key(id), mailbox(id)]));
    member.aliases.extend(person.name.iter().flat_map(|name| name_keys(name)));
    member.name.clone_from(&person.name);
    member.handed_in.email.clone_from(&person.email);
    member.handed_in.user =
        if person.email.is_some() { person.school_id.clone() } else { Some(person.id.clone()) };
}

/// Lists the authors of the `uploads`, which are given with their indices. An upload has one
/// `Author` for each student who owns it. If its owners are unknown, the upload has a single
/// `Author` whose `person` is `None`.
pub(super) fn list_authors<'a>(
    uploads: impl Iterator<Item = (usize, &'a Upload)>,
) -> Vec<Author<'a>> {
    let upload_authors = |(upload_index, upload): (usize, &'a Upload)| {
        let people = upload.people.iter().map(Some).chain(upload.people.is_empty().then_some(None));
        people.map(move |person| Author { upload_index, upload, person })
    };
    uploads.flat_map(upload_authors).collect()
}
