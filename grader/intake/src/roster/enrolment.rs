//! The members of a class and their accounts.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use reports::class::{List as StoredList, Question};
use xxhash_rust::xxh3::xxh3_64;

use super::matching::{Author, Match};
use crate::download::Download;
use crate::lookup::{key, mailbox, name_keys};
use crate::member::Member;
use crate::names;
use crate::upload::Upload;

/// Said of a student on the list who has no upload.
pub const ABSENT: &str = "nothing was handed in";

/// The students of a class, and what each has handed in.
#[derive(Debug, Default)]
pub struct Roster {
    /// In the order of the list.
    pub members: Vec<Member>,
    /// The upload of each account that a member has.
    pub inboxes: BTreeMap<String, Inbox>,
    pub download: Download,
    /// The list, for the export of grades.
    pub list: Option<StoredList>,
    /// The columns of the list by which students were found.
    pub matched_by: Vec<String>,
    /// Names of those who handed something in and are not on the list.
    pub unlisted: Vec<String>,
}

/// What today's download has in one account.
#[derive(Clone, Debug)]
pub struct Inbox {
    pub upload: Upload,
    /// The folder that its links may not leave, if the list names it by its path.
    pub root: Option<PathBuf>,
}

/// Members, while they are found.
#[derive(Default)]
pub(super) struct Enrolment {
    pub(super) members: Vec<Member>,
    pub(super) inboxes: BTreeMap<String, Inbox>,
    /// The place of the member of each line of the list.
    pub(super) lines: Vec<usize>,
    pub(super) matched_by: Vec<String>,
    pub(super) unlisted: Vec<String>,
}

impl Enrolment {
    /// The account of `upload`. Two uploads whose names only look the same get two.
    pub(super) fn account(&mut self, upload: &Upload, root: Option<PathBuf>) -> String {
        let first = |upload: &Upload| upload.parts.first().map(|part| part.path.clone());
        let mut name = names::of_path(&upload.name);
        while self.inboxes.get(&name).is_some_and(|known| first(&known.upload) != first(upload)) {
            name.push('\'');
        }
        self.inboxes.entry(name.clone()).or_insert_with(|| Inbox { upload: upload.clone(), root });
        name
    }

    /// The student `id`, who has `upload`.
    pub(super) fn holder(&mut self, id: String, upload: &Upload, root: Option<PathBuf>) -> Member {
        let files = upload.parts.iter().filter_map(|part| part.path.file_name()?.to_str());
        let mut member = Member {
            id,
            aliases: files.map(key).collect(),
            handed_in: upload.handed_in.clone(),
            accounts: vec![self.account(upload, root)],
            places: upload.parts.iter().map(|part| part.path.clone()).collect(),
            ..Member::default()
        };
        member.handed_in.notes.clear();
        member
    }

    /// The student after whom the platform or a folder names the upload of `author`.
    pub(super) fn author(&mut self, author: &Author<'_>, question: Option<&Question>) -> Member {
        let mut member = self.holder(names::of_path(&author.upload.name), author.upload, None);
        member.questions.extend(question.cloned());
        member.is_author = author.upload.people.first() == author.person;
        describe_author(&mut member, author);
        member
    }

    /// The student `id`, who is in the group of `author` or was `found` by the instructor.
    pub(super) fn partner(&mut self, id: String, author: &Author<'_>, found: Match) -> Member {
        let mut member = self.holder(id, author.upload, None);
        let how = if matches!(found, Match::Assigned(_)) { "as" } else { "by the group" };
        member.handed_in.notes.push(format!("handed in {how} {}", author.shown()));
        member
    }

    /// Gives those who look the same ids of their own: a folder may be called as another one is
    /// shown. Two rows of one name would replace each other for ever.
    pub(super) fn tell_apart(&mut self) {
        loop {
            let mut count = BTreeMap::<String, usize>::new();
            for member in &self.members {
                *count.entry(names::seen(&member.id)).or_default() += 1;
            }
            if count.len() == self.members.len() {
                return;
            }
            let mut hashes = BTreeSet::new();
            for member in self.members.iter_mut().filter(|one| count[&names::seen(&one.id)] > 1) {
                let place = member.places.first().map(|place| place.as_os_str().as_bytes());
                let mut hash = xxh3_64(place.unwrap_or_default());
                // Namesakes in one group, or without a submission, have one place.
                while !hashes.insert(hash) {
                    hash = hash.wrapping_add(1);
                }
                member.id = format!("{} #{hash:016x}", member.id);
            }
        }
    }
}

/// Adds to `member` what the platform says about `author`.
pub(super) fn describe_author(member: &mut Member, author: &Author<'_>) {
    let Some(person) = author.person else { return };
    member.id = names::plain(&person.id);
    let partners = author.upload.people.iter().filter(|other| *other != person);
    let partners: Vec<&str> = partners.map(|one| one.name.as_deref().unwrap_or(&one.id)).collect();
    if !partners.is_empty() {
        member.handed_in.notes.push(format!("handed in with {}", partners.join(", ")));
    }
    let ids = [&person.email, &person.number].into_iter().flatten();
    member.aliases.extend(ids.flat_map(|id| [key(id), mailbox(id)]));
    member.aliases.extend(person.name.iter().flat_map(|name| name_keys(name)));
    member.name.clone_from(&person.name);
    member.handed_in.email.clone_from(&person.email);
    member.handed_in.user =
        if person.email.is_some() { person.number.clone() } else { Some(person.id.clone()) };
}

/// Each of `uploads`, which come with their places, once for each student whom it names.
pub(super) fn authors<'a>(uploads: impl Iterator<Item = (usize, &'a Upload)>) -> Vec<Author<'a>> {
    let of_upload = |(at, upload): (usize, &'a Upload)| {
        let people = upload.people.iter().map(Some).chain(upload.people.is_empty().then_some(None));
        people.map(move |person| Author { at, upload, person })
    };
    uploads.flat_map(of_upload).collect()
}
