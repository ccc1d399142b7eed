//! The facts on which a class's times, exceptions and exports rest.
//!
//! A table says when work was handed in, but not which work. So the class notes the content that it
//! first saw with each time, and asks when other content comes with the same time.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::ZonedDateTime;
use reports::class::{Class, Question, Topic};

use crate::adjustment::Rules;
use crate::entry::Entry;
use crate::intake::finder::{Found, Gradable, NoPackage};
use crate::lateness::Late;
use crate::review::{Answers, doubt, id_of};
use crate::roster::Roster;
use crate::{Result, time};
pub use class_import_export::facts::{FILE, FormerDigests, SCHEMA};
use class_import_export::member::{AsMember, Member};

/// What a class has noted in earlier calls.
#[derive(Debug, Default)]
pub struct Facts {
    file: class_import_export::facts::Facts,
    /// The ids of the questions whether the list is newer than the download.
    ahead: BTreeSet<String>,
}

impl std::ops::Deref for Facts {
    type Target = class_import_export::facts::Facts;

    fn deref(&self) -> &Self::Target {
        &self.file
    }
}

impl std::ops::DerefMut for Facts {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.file
    }
}

impl Facts {
    /// Reads what the class in the folder `out` and its `merged` shards have noted.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>]) -> Result<Self> {
        Ok(Self {
            file: class_import_export::facts::Facts::read(out, merged)?,
            ahead: BTreeSet::new(),
        })
    }

    /// Notes who has left since the `last` summary, and takes their uploads out of `roster`.
    /// Returns the names of these students and uploads.
    pub fn drop_leavers<S: Gradable>(
        &mut self,
        roster: &mut Roster<S>,
        last: Option<&Class>,
        answers: &Answers,
    ) -> Vec<String> {
        let mut class = class_import_export::roster::Roster {
            members: roster.entries.iter().map(|entry| entry.as_member().into_owned()).collect(),
            list: roster.list.clone(),
            unlisted: std::mem::take(&mut roster.unlisted),
            ..Default::default()
        };
        let dropped = self.file.drop_leavers(
            &mut class,
            last,
            answers,
            &class_ledger::ledger::Ledger::default(),
        );
        let staying: BTreeSet<String> = class.members.into_iter().map(|member| member.id).collect();
        let gone = roster.entries.extract_if(.., |entry| !staying.contains(&entry.student));
        roster.settled.extend(gone.map(|entry| entry.id));
        roster.unlisted = class.unlisted;
        dropped
    }

    /// An entry without a submission for each student who has left.
    pub fn leavers<S: Gradable>(&self) -> Vec<Entry<S>> {
        let entry = |Member { id, name, aliases, .. }| {
            let found = Found { path: PathBuf::from(&id), package: Err(NoPackage(String::new())) };
            Entry { aliases, name, ..Entry::new(id, String::new(), found) }
        };
        self.file.leavers().into_iter().map(entry).collect()
    }

    /// Notes the content of `entries`, and asks about each time and each setting of points that was
    /// given for other content. Call it after commits are chosen, so late ones change nothing.
    pub fn ask<S>(&mut self, entries: &mut [Entry<S>], rules: &Rules, answers: &Answers) {
        self.file.contents.uploads.clear();
        let ids: BTreeSet<String> = entries.iter().map(|entry| entry.id.clone()).collect();
        let has_cost = rules.late.as_ref().is_some_and(Late::has_cost);
        for entry in entries {
            // Before the first upload, the row was called after one of the list's columns.
            for former in entry.columns.values().filter(|cell| !ids.contains(*cell)) {
                if let Some(given) = self.file.contents.given.remove(former) {
                    self.file.contents.given.entry(entry.id.clone()).or_default().extend(given);
                }
            }
            let (content, former) = (entry.basis(), entry.former_basis());
            self.file.renew_digest(&entry.id, &former, &content);
            let given = self.file.contents.given.entry(entry.id.clone()).or_default();
            let submitted = rules.late.as_ref().zip(rules.submitted(&entry.id));
            // A list may be newer than the download; an exception was written for what was there.
            let submitted =
                submitted.filter(|_| entry.package.is_ok() || rules.has_own_time(&entry.id));
            let submitted =
                submitted.map(|(late, at)| at.to_zoned_datetime(late.due.time_zone().clone()));
            let is_ahead = |at: &ZonedDateTime| {
                !rules.has_own_time(&entry.id) && is_ahead(given, at, &content)
            };
            let is_open = submitted.as_ref().filter(|at| is_ahead(at)).is_some_and(|at| {
                let text = "The class list has a later submission time than before, but the \
                            uploaded files are unchanged. The download may be older than the list. \
                            Should the later time be used? To keep the earlier time, set \
                            `submitted` in the exceptions file.";
                let facts = [&*entry.id, &content, &instant(at)];
                let if_accepted =
                    "use the later time, because the student uploaded the same files again";
                let asked = doubt(Topic::Untested, &facts, text, if_accepted);
                answers.add_former_id(&asked, &id_of(&[&entry.id, &former, &time::shown(at)]));
                self.ahead.insert(asked.id.clone());
                answers.settle(asked, &mut entry.questions).is_none()
            });
            let submitted = submitted.filter(|_| !is_open);
            if let Some(at) = &submitted {
                given.insert(local(at), String::new());
            }
            let mut ask = |fact: String, topic, text: String| {
                if *given.entry(fact.clone()).or_insert_with(|| content.clone()) != content {
                    let facts = [&*entry.id, &fact, &content];
                    let asked =
                        doubt(topic, &facts, &text, "apply the same value to the new files");
                    answers.add_former_id(&asked, &id_of(&[&entry.id, &fact, &former]));
                    if topic == Topic::Late && !has_cost {
                        return answers.waive(&asked);
                    }
                    answers.settle(asked, &mut entry.questions);
                }
            };
            if let Some(at) = submitted {
                let text = format!(
                    "The uploaded files have changed, but the submission time is still {}. Does \
                     this time also apply to the new files? If not, download the class list again, \
                     or correct the column `submitted`.",
                    time::shown(&at)
                );
                ask(instant(&at), Topic::Late, text);
            }
            if let Some(points) = rules.decided(&entry.id) {
                let text = format!(
                    "The uploaded files have changed since an exception set the student's points \
                     to {points}. Do these points also apply to the new files? If not, change the \
                     exception."
                );
                ask(format!("points {points}"), Topic::Exception, text);
            }
            if !content.is_empty() {
                self.file.contents.uploads.insert(entry.id.clone(), content);
            }
        }
        self.file.contents.given.retain(|_, given| !given.is_empty());
    }

    /// Whether `question` asks if the list has the time of work that the download lacks.
    pub fn is_ahead(&self, question: &Question) -> bool {
        self.ahead.contains(&question.id)
    }

    /// Whether no upload was ever noted, as in a class of version 1.0.
    pub fn is_new(&self) -> bool {
        self.file.is_new()
    }

    /// The former digests so far, and the folders of reports for which none were ever noted.
    pub fn former_digests(&self) -> (FormerDigests, &[PathBuf]) {
        self.file.former_digests()
    }

    /// Notes all former digests.
    pub fn note_former_digests(&mut self, all: FormerDigests) {
        self.file.note_former_digests(all);
    }

    /// Stores what was noted.
    pub fn keep(&mut self) -> Result<()> {
        self.file.keep()
    }
}

/// The key of a time. The keys of later times sort later.
fn instant(at: &ZonedDateTime) -> String {
    format!("submitted {}", at.timestamp())
}

/// The key of a time as a table has it, which stays when the class's time zone is corrected.
fn local(at: &ZonedDateTime) -> String {
    format!("written {}", at.datetime())
}

/// Whether `at` is a new time for `content`, which was `given` with an earlier one.
fn is_ahead(given: &BTreeMap<String, String>, at: &ZonedDateTime, content: &str) -> bool {
    let mut earlier = given.range("submitted".to_owned()..instant(at));
    let is_known = given.contains_key(&instant(at)) || given.contains_key(&local(at));
    !is_known && earlier.any(|(_, first)| first == content)
}
