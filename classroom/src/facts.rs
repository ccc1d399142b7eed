//! The facts on which a class's times, exceptions and exports rest.
//!
//! A table says when work was handed in, but not which work. So the class notes the content that it
//! first saw with each time, and asks when other content comes with the same time.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use jiff::Zoned;
use reports::class::{Question, Topic};
use serde::{Deserialize, Serialize};

use crate::adjustment::Rules;
use crate::entry::Entry;
use crate::export::Exported;
use crate::lateness::Late;
use crate::leavers::Leaver;
use crate::review::{Answers, doubt, id_of};
use crate::{Error, Result, stored, time};

/// The file, in the folder of the class's reports.
pub const FILE: &str = "facts.json";
/// The schema of that file.
pub const SCHEMA: &str = "lab-class-facts/1";

/// What a class has noted in earlier calls.
#[derive(Debug, Default)]
pub struct Facts {
    /// The folder of the class's reports.
    pub(crate) out: PathBuf,
    pub(crate) noted: Noted,
    /// The content of the file.
    stored: Noted,
    /// The folders among the class's and its shards' that have no [`FormerDigests`] yet.
    unmarked: Vec<PathBuf>,
    /// The ids of the questions whether the list is newer than the download.
    ahead: BTreeSet<String>,
}

/// The digests that an earlier version gave to work, by today's digest and the work's folder.
pub type FormerDigests = BTreeMap<String, BTreeMap<String, String>>;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Noted {
    /// Today's [content](Entry::content) of each row that has any, by its id.
    pub(crate) uploads: BTreeMap<String, String>,
    /// For each row, the content that first came with each time and with each setting of points.
    given: BTreeMap<String, BTreeMap<String, String>>,
    /// The exports, by file and column.
    pub(crate) exports: BTreeMap<String, BTreeMap<String, Exported>>,
    /// The students who have left the list, by their ids.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) left: BTreeMap<String, Leaver>,
    /// None in a class that only version 1.1 or earlier has graded.
    #[serde(skip_serializing_if = "Option::is_none")]
    former_digests: Option<FormerDigests>,
}

impl Facts {
    /// Reads what the class in the folder `out` and its `merged` shards have noted.
    pub fn read(out: &Path, merged: &[impl AsRef<Path>]) -> Result<Self> {
        let read = |folder: &Path| {
            stored::read::<Noted>(&folder.join(FILE), SCHEMA).map_err(|why| {
                let remedy = "restore it, or remove it and check the times and exceptions yourself";
                Error::input(format!("cannot read {why}; {remedy}"))
            })
        };
        let stored = read(out)?;
        let mut noted = stored.clone();
        let mut unmarked = Vec::from_iter(stored.former_digests.is_none().then(|| out.to_owned()));
        for shard in merged {
            let Noted { given, former_digests, .. } = read(shard.as_ref())?;
            unmarked.extend(former_digests.is_none().then(|| shard.as_ref().to_owned()));
            for (today, former) in former_digests.into_iter().flatten() {
                let all = noted.former_digests.get_or_insert_default();
                all.entry(today).or_default().extend(former);
            }
            for (id, mut given) in given {
                let own = noted.given.entry(id).or_default();
                given.append(own);
                *own = given;
            }
        }
        Ok(Self { out: out.to_owned(), noted, stored, unmarked, ahead: BTreeSet::new() })
    }

    /// Notes the content of `entries`, and asks about each time and each setting of points that was
    /// given for other content. Call it after commits are chosen, so late ones change nothing.
    pub fn ask<S>(&mut self, entries: &mut [Entry<S>], rules: &Rules, answers: &Answers) {
        self.noted.uploads.clear();
        let ids: BTreeSet<String> = entries.iter().map(|entry| entry.id.clone()).collect();
        let has_cost = rules.late.as_ref().is_some_and(Late::has_cost);
        for entry in entries {
            // Before the first upload, the row was called after one of the list's columns.
            for former in entry.columns.values().filter(|cell| !ids.contains(*cell)) {
                if let Some(given) = self.noted.given.remove(former) {
                    self.noted.given.entry(entry.id.clone()).or_default().extend(given);
                }
            }
            let (content, former) = (entry.basis(), entry.former_basis());
            let given = self.noted.given.entry(entry.id.clone()).or_default();
            let exports = self.noted.exports.values_mut().flat_map(BTreeMap::values_mut);
            let exported = exports.filter_map(|export| export.uploads.get_mut(&entry.id));
            let all = given.values_mut().chain(exported).filter(|_| former != content);
            for noted in all.filter(|noted| **noted == former) {
                noted.clone_from(&content);
            }
            let submitted = rules.late.as_ref().zip(rules.submitted(&entry.id));
            // A list may be newer than the download; an exception was written for what was there.
            let submitted =
                submitted.filter(|_| entry.package.is_ok() || rules.has_own_time(&entry.id));
            let submitted = submitted.map(|(late, at)| at.to_zoned(late.due.time_zone().clone()));
            let is_ahead =
                |at: &Zoned| !rules.has_own_time(&entry.id) && is_ahead(given, at, &content);
            let is_open = submitted.as_ref().filter(|at| is_ahead(at)).is_some_and(|at| {
                let text = "The list has a later time for it than before, but its files are the \
                            same: is the download as new as the list? To keep the earlier time, \
                            give `submitted` in the exceptions.";
                let facts = [&*entry.id, &content, &instant(at)];
                let if_accepted = "the same files came again, and the later time counts";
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
                    let asked = doubt(topic, &facts, &text, "it holds for the new files, too");
                    answers.add_former_id(&asked, &id_of(&[&entry.id, &fact, &former]));
                    if topic == Topic::Late && !has_cost {
                        return answers.waive(&asked);
                    }
                    answers.settle(asked, &mut entry.questions);
                }
            };
            if let Some(at) = submitted {
                let text = format!(
                    "Its files have changed, but its time is still {}: does that hold? If not, \
                     download the list again, or correct `submitted`.",
                    time::shown(&at)
                );
                ask(instant(&at), Topic::Late, text);
            }
            if let Some(points) = rules.decided(&entry.id) {
                let text = format!(
                    "Its files have changed since an exception set its points to {points}: does \
                     that hold? If not, change the exception."
                );
                ask(format!("points {points}"), Topic::Exception, text);
            }
            if !content.is_empty() {
                self.noted.uploads.insert(entry.id.clone(), content);
            }
        }
        self.noted.given.retain(|_, given| !given.is_empty());
    }

    /// Whether `question` asks if the list has the time of work that the download lacks.
    pub fn is_ahead(&self, question: &Question) -> bool {
        self.ahead.contains(&question.id)
    }

    /// Whether no upload was ever noted, as in a class of version 1.0.
    pub fn is_new(&self) -> bool {
        self.stored.uploads.is_empty()
    }

    /// The former digests so far, and the folders of reports for which none were ever noted.
    pub fn former_digests(&self) -> (FormerDigests, &[PathBuf]) {
        (self.noted.former_digests.clone().unwrap_or_default(), &self.unmarked)
    }

    /// Notes all former digests.
    pub fn note_former_digests(&mut self, all: FormerDigests) {
        self.noted.former_digests = Some(all);
    }

    /// Stores what was noted.
    pub fn keep(&mut self) -> Result<()> {
        if self.noted != self.stored {
            stored::write(&self.out.join(FILE), SCHEMA, &self.noted)?;
            self.stored.clone_from(&self.noted);
        }
        Ok(())
    }
}

/// The key of a time. The keys of later times sort later.
fn instant(at: &Zoned) -> String {
    format!("submitted {}", at.timestamp())
}

/// The key of a time as a table has it, which stays when the class's time zone is corrected.
fn local(at: &Zoned) -> String {
    format!("written {}", at.datetime())
}

/// Whether `at` is a new time for `content`, which was `given` with an earlier one.
fn is_ahead(given: &BTreeMap<String, String>, at: &Zoned, content: &str) -> bool {
    let mut earlier = given.range("submitted".to_owned()..instant(at));
    let is_known = given.contains_key(&instant(at)) || given.contains_key(&local(at));
    !is_known && earlier.any(|(_, first)| first == content)
}
