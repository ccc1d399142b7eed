//! The uploader of a submission, as the platform describes that person.

use crate::platform::{GroupIds, Identity, Platform};
use crate::upload::{Person, Upload};
use crate::{names, platforms, stored_keys};

/// An upload, paired with one of the students that the platform lists as its owners.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Author<'a> {
    /// The index of this upload among all uploads that were downloaded from the platform.
    pub(crate) upload_index: usize,
    pub(crate) upload: &'a Upload,
    pub(crate) person: Option<&'a Person>,
}

impl<'a> Author<'a> {
    /// Returns the platform that the upload came from.
    pub(crate) fn platform(&self) -> Option<&'static Platform> {
        platforms::for_upload(&self.upload.handed_in)
    }

    /// Returns `true` if `identity` is the way in which the upload's platform identifies students,
    /// for example by email address.
    pub(crate) fn is_identified_by(&self, identity: Identity) -> bool {
        self.platform().is_some_and(|platform| platform.identity == identity)
    }

    /// Returns `true` if the upload's platform assigns IDs to group uploads in the given way. For
    /// example, `GroupIds::OfMember` means that a group's upload has the ID of one member.
    pub(crate) fn has_group_ids(&self, ids: GroupIds) -> bool {
        self.platform().is_some_and(|platform| platform.group_ids == ids)
    }

    /// Returns the names under which the author may appear in the student list, as a person or as a
    /// group. The most likely name comes first.
    pub(super) fn candidate_names(&self, folders: &'a [String]) -> Vec<&'a str> {
        let name = self.person.and_then(|person| person.name.as_ref());
        // Also try group names. Brightspace writes "Group - Member" as the name, and Blackboard
        // writes the group in place of the login.
        let group = name.and_then(|name| Some(name.split_once(" - ")?.0));
        let is_from_pattern = self.is_identified_by(Identity::FileName);
        let login =
            self.person.and_then(|person| person.school_id.as_deref()).filter(|_| is_from_pattern);
        name.into_iter().chain(folders).map(String::as_str).chain(group).chain(login).collect()
    }

    /// Returns the author's ID for messages, followed by the author's name if the platform provides
    /// a name.
    pub(crate) fn label(&self) -> String {
        let (id, name) = self.id_and_name();
        name.map_or(id.clone(), |name| format!("{id} ({name})"))
    }

    /// Returns a string that identifies the author in saved files. Unlike the label, its format
    /// must never change (see [`stored_keys`]).
    pub(crate) fn key(&self) -> String {
        let (id, name) = self.id_and_name();
        stored_keys::author(&id, name)
    }

    /// Returns the author's ID, and the author's name unless it equals the ID.
    pub(super) fn id_and_name(&self) -> (String, Option<&str>) {
        let Some(person) = self.person else { return (names::from_path(&self.upload.name), None) };
        let id = names::plain(&person.id);
        let name = person.name.as_deref().filter(|name| *name != id);
        (id, name)
    }
}
