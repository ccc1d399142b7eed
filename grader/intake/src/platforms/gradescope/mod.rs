//! Gradescope. Its export has a folder for each active submission, and a file that says whose each
//! one is and when it came.

mod metadata;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use protocol::harmless;
use reports::class::{self, HandedIn};

use crate::platform::{Identity, Index, Platform};
use crate::upload::{Person, Upload};
use crate::{Error, Result};
use metadata::{ExportEntry, METADATA};

pub(super) static PLATFORM: Platform = Platform {
    id: class::Platform::Gradescope,
    index: Some(Index {
        file: METADATA,
        number_in: |name| {
            name.strip_prefix("submission_").filter(|rest| rest.parse::<u64>().is_ok())
        },
        apply: add_people,
    }),
    identity: Identity::Email,
    ..Platform::PLAIN
};

/// Says who handed in each of `uploads`, and when, by the metadata in `files`. A student's active
/// submission is the latest. Returns the names of those that are nobody's active one.
fn add_people(files: &[PathBuf], uploads: &mut Vec<Upload>) -> Result<Vec<String>> {
    let mut metadata = BTreeMap::new();
    for file in files {
        metadata.extend(metadata::read(file).map_err(|why| {
            let why = harmless::line(&format!("{why:#}"));
            Error::input(format!(
                "cannot read {}: {why}; export the submissions again",
                file.display()
            ))
        })?);
    }
    let mut latest = BTreeMap::<String, (_, usize)>::new();
    for (folder, submission) in &metadata {
        for person in people(submission) {
            let this = (submission.time, folder.clone());
            let (last, attempts) = latest.entry(person.id).or_insert((this.clone(), 0));
            *last = this.max(last.clone());
            *attempts += 1 + submission.history.len();
        }
    }
    let places = uploads.iter().enumerate().map(|(at, it)| (it.name.clone(), at));
    let places: BTreeMap<PathBuf, usize> = places.collect();
    let mut unused = Vec::new();
    let mut earlier = BTreeSet::new();
    for (folder, submission) in metadata {
        let at = places.get(Path::new(&folder)).copied().unwrap_or_else(|| {
            let refusal = Some(format!("the export has no folder {}", harmless::line(&folder)));
            uploads.push(Upload { refusal, ..Upload::new(folder.clone().into()) });
            uploads.len() - 1
        });
        let upload = &mut uploads[at];
        upload.people = people(&submission);
        let had_people = !upload.people.is_empty();
        upload.people.retain(|person| latest[&person.id].0.1 == folder);
        if had_people && upload.people.is_empty() {
            unused.push(format!("{} (an earlier attempt)", harmless::line(&folder)));
            earlier.insert(upload.name.clone());
        }
        let attempts = upload.people.iter().map(|person| latest[&person.id].1).max();
        let HandedIn { platform, time, notes, .. } = &mut upload.handed_in;
        (*platform, *time) = (Some(PLATFORM.id), submission.time);
        if let Some(attempts @ 2..) = attempts {
            let is_latest = submission.history.iter().all(|other| Some(*other) <= *time);
            let which = if is_latest { "latest" } else { "one marked active on Gradescope" };
            notes.push(format!("of {attempts} attempts, the {which} counts"));
        }
    }
    uploads.retain(|upload| !earlier.contains(&upload.name));
    Ok(unused)
}

fn people(submission: &ExportEntry) -> Vec<Person> {
    let person = |submitter: &BTreeMap<String, String>| {
        let of = |key: &str| submitter.get(key).map(|text| harmless::line(text));
        let (name, email, number) = (of("name"), of("email"), of("sid"));
        let id = email.as_ref().or(number.as_ref()).or(name.as_ref())?.clone();
        Some(Person { id, name, email, number })
    };
    submission.submitters.iter().filter_map(person).collect()
}
