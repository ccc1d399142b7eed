//! Support for Gradescope. A Gradescope export has one folder for each active submission, and a
//! metadata file with the submitters and the time of each submission.

mod metadata;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{self, HandedIn};

use crate::platform::{Identity, IndexFile, Platform};
use crate::unpack::refusal::Refusal;
use crate::upload::{Person, Upload};
use crate::{Error, Result, stored_keys};
use metadata::{ExportEntry, METADATA_FILE};

pub(super) static PLATFORM: Platform = Platform {
    id: class::Platform::Gradescope,
    index_file: Some(IndexFile {
        name: METADATA_FILE,
        folder_number: |name| {
            name.strip_prefix("submission_").filter(|rest| rest.parse::<u64>().is_ok())
        },
        apply: apply_metadata,
    }),
    identity: Identity::Email,
    ..Platform::PLAIN
};

/// Sets the submitters and the submission time of the `uploads` from the metadata in `files`.
///
/// Only the latest submission of each student is used. Removes an upload if all of its submitters
/// have a later submission.
fn apply_metadata(files: &[PathBuf], uploads: &mut Vec<Upload>) -> Result<()> {
    let mut metadata = BTreeMap::new();
    for file in files {
        metadata.extend(metadata::read(file).map_err(|error| {
            let reason = harmless::line(&format!("{error:#}"));
            Error::input(format!(
                "cannot read `{}`: {reason}. Export the submissions from Gradescope again",
                file.display()
            ))
        })?);
    }
    let mut latest = BTreeMap::<String, (_, usize)>::new();
    for (folder, submission) in &metadata {
        for person in submitters(submission) {
            let current = (submission.time, folder.clone());
            let (last, attempts) = latest.entry(person.id).or_insert((current.clone(), 0));
            *last = current.max(last.clone());
            *attempts += 1 + submission.history.len();
        }
    }
    let indices = uploads.iter().enumerate().map(|(index, upload)| (upload.name.clone(), index));
    let indices: BTreeMap<PathBuf, usize> = indices.collect();
    let mut superseded = BTreeSet::new();
    for (folder, submission) in metadata {
        let index = indices.get(Path::new(&folder)).copied().unwrap_or_else(|| {
            let name = harmless::line(&folder);
            let problem = format!("the folder `{name}` is missing from the Gradescope export");
            let refusal = Some(Refusal::new(&stored_keys::missing_folder(&name), &problem, ""));
            uploads
                .push(Upload { rejection_reason: refusal, ..Upload::new(folder.clone().into()) });
            uploads.len() - 1
        });
        let upload = &mut uploads[index];
        upload.people = submitters(&submission);
        let had_people = !upload.people.is_empty();
        upload.people.retain(|person| latest[&person.id].0.1 == folder);
        if had_people && upload.people.is_empty() {
            superseded.insert(upload.name.clone());
        }
        let attempts = upload.people.iter().map(|person| latest[&person.id].1).max();
        let HandedIn { platform, time, notes, .. } = &mut upload.handed_in;
        (*platform, *time) = (Some(PLATFORM.id), submission.time);
        if let Some(attempts @ 2..) = attempts {
            let is_latest = submission.history.iter().all(|other| Some(*other) <= *time);
            let which =
                if is_latest { "latest" } else { "attempt that is marked as active on Gradescope" };
            notes.push(format!("{attempts} attempts were uploaded, and the {which} is graded"));
        }
    }
    uploads.retain(|upload| !superseded.contains(&upload.name));
    Ok(())
}

fn submitters(submission: &ExportEntry) -> Vec<Person> {
    let person = |submitter: &BTreeMap<String, String>| {
        let field = |key: &str| submitter.get(key).map(|text| harmless::line(text));
        let (name, email, school_id) = (field("name"), field("email"), field("sid"));
        let id = email.as_ref().or(school_id.as_ref()).or(name.as_ref())?.clone();
        Some(Person { id, name, email, school_id })
    };
    submission.submitters.iter().filter_map(person).collect()
}
