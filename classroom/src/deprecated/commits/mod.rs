//! Chooses the commits of each student's repository that are graded.
//!
//! If a late merge joins two branches, the last commit before the due time is graded on each of
//! them. A branch that was squashed, rebased or cherry-picked is treated as merged by the first
//! commit that has all its changes. Where the working tree is graded instead, the row's `commit`
//! names `HEAD`.

mod history;
mod lines;
mod question;
mod times;

use std::collections::BTreeSet;
use std::path::Path;

use reports::class::{HandedIn, Topic};
use reports::score::{Flaky, Scheme};
use reports::unobserved::Unobserved;
use xxhash_rust::xxh3::xxh3_64;

use crate::adjustment::Rules;
use crate::alternatives::{Alternative, Alternatives, Asker, Standing, has_new_doubts};
use crate::entry::{Entry, Graded};
use crate::intake::repository::short;
use crate::intake::upload::Upload;
use crate::review::doubt;
use crate::roster::Intake;
use crate::{Error, Result, names, parallel};
use class_import_export::git::repository::Repository;
use class_import_export::package::finder::{Finder, Found, NoPackage, digest_of};
use history::{Commit, History};

/// Commits that are tried for one line of work: the least late of them, and the last.
const MAX_TRIED: usize = 11;

/// The text of `scheme` in [`Entry::former_digests`]. Version 1.0 has stored hashes of it, so it
/// must not follow a change of the types.
pub fn former_text(scheme: &Scheme) -> String {
    let flaky = match scheme.flaky {
        Flaky::AllOrNothing => "AllOrNothing".to_owned(),
        Flaky::Proportional => "Proportional".to_owned(),
        Flaky::AtLeast(runs) => format!("AtLeast({runs})"),
    };
    let unobserved = match scheme.unobserved {
        Unobserved::Warn => "Warn",
        Unobserved::Withhold => "Withhold",
    };
    let points = format!("suites: {:?}, tests: {:?}", scheme.suites, scheme.tests);
    format!("Scheme {{ flaky: {flaky}, unobserved: {unobserved}, {points} }}")
}

/// Replaces each of `entries` that lies in a repository by its commits. Where nothing is due, or
/// the course says when it was handed in, its files count as they lie. `scheme` is the
/// [`former_text`] of the course's points.
pub fn choose<F: Finder>(
    entries: &mut [Entry<F::Package>],
    intake: &Intake<F>,
    rules: &Rules,
    graded: &dyn Graded,
    scheme: &str,
) -> Result<()> {
    let asker = Asker { answers: &intake.answers, supposed: None };
    let chosen = parallel::map(entries, |it| of_entry(it, intake, rules, graded, scheme, asker));
    for (entry, chosen) in entries.iter_mut().zip(chosen) {
        if let Some(chosen) = chosen? {
            *entry = chosen;
        }
    }
    Ok(())
}

/// The commits of `entry`, if it lies in a repository.
pub(crate) fn of_entry<F: Finder>(
    entry: &Entry<F::Package>,
    intake: &Intake<F>,
    rules: &Rules,
    graded: &dyn Graded,
    scheme: &str,
    asker: Asker<'_>,
) -> Result<Option<Entry<F::Package>>> {
    let Some((folder, inside)) = &entry.repository else { return Ok(None) };
    let is_timed = rules.late.is_some() && rules.submitted(&entry.id).is_none();
    let mut entry = entry.clone();
    let places = (folder.as_path(), inside.as_path());
    let last = graded.row(&entry.id).and_then(|row| row.handed_in.commit.as_deref());
    let chosen = asker.answers.decision(&name(intake, places)).and_then(|it| match &it.2.chosen {
        class_ledger::branch_answer::Line::Branch { commit, .. } => Some(commit.as_str()),
        _ => None,
    });
    let known: Vec<&str> = last.into_iter().chain(chosen).collect();
    match Repository::open(folder).and_then(|it| Ok((History::read(&it, &known)?, it))) {
        Ok((history, repository)) => {
            let chooser = Chooser {
                intake,
                rules,
                asker,
                repository,
                history,
                places,
                is_timed,
                takes_runs: graded.takes_runs(),
                unjoined: Vec::new(),
            };
            chooser.choose(entry, graded, scheme).map(Some)
        }
        Err(error) if is_timed => Err(Error::Machine {
            what: format!("cannot read the repository of student `{}`", entry.id),
            why: format!(
                "{error}. Git is needed to find the last commit before the deadline. Check that \
                 git is installed"
            ),
        }),
        Err(_) => {
            entry.handed_in.notes.push(
                "the repository's branches were not checked, because git could not be run"
                    .to_owned(),
            );
            Ok(Some(entry))
        }
    }
}

/// The repository's `folder`, relative to that of the class.
fn owner<'a, F>(intake: &Intake<F>, folder: &'a Path) -> &'a Path {
    folder.strip_prefix(intake.path.canonicalize().unwrap_or_default()).unwrap_or(folder)
}

/// The name by which decisions know a folder `inside` of a repository.
fn name<F>(intake: &Intake<F>, (folder, inside): (&Path, &Path)) -> String {
    names::of_path(&owner(intake, folder).join(inside))
}

/// The choice within one repository.
struct Chooser<'a, F> {
    intake: &'a Intake<F>,
    rules: &'a Rules,
    asker: Asker<'a>,
    repository: Repository,
    history: History,
    /// The repository's folder, and the folder in it to which the row is confined.
    places: (&'a Path, &'a Path),
    /// Whether the times of commits count.
    is_timed: bool,
    /// Whether other work can still be graded. If not, a tag would only hold a settled row.
    takes_runs: bool,
    /// The places of the commits that count without the branches that were squashed or rebased.
    unjoined: Vec<usize>,
}

/// A clone that lacks something.
#[derive(Clone, Copy)]
enum Gap<'a> {
    Commits,
    /// The history before this commit.
    History(&'a Commit),
    /// The files of a commit, for this reason.
    Files(&'a NoPackage),
}

impl<F: Finder> Chooser<'_, F> {
    fn choose(
        mut self,
        mut entry: Entry<F::Package>,
        graded: &dyn Graded,
        scheme: &str,
    ) -> Result<Entry<F::Package>> {
        let Some(head) = self.history.head else {
            if self.is_timed {
                let note = "the repository has no readable commit";
                entry.handed_in.notes.push(note.to_owned());
                self.ask(&mut entry, Gap::Commits);
            }
            return Ok(entry);
        };
        if self.is_timed {
            times::ask_about_rebase(&mut entry, &mut self.history, self.rules, self.asker);
        }
        let earlier = self.earlier_decision(&entry, head);
        let last = graded.row(&entry.id).and_then(|row| row.handed_in.commit.as_deref());
        let unjoined = self.candidates(&entry.id, head);
        self.join_merged(head, last, earlier.as_ref());
        if self.candidates(&entry.id, head) != unjoined {
            self.unjoined = unjoined;
        }
        if self.is_timed {
            times::keep_penalty(&mut entry, &mut self.history, graded, self.rules, self.asker);
        }
        entry.handed_in.commit = Some(self.history.commits[head].id.clone());
        let mut versions = self.line_that_counts(&mut entry, head, earlier)?;
        if versions.is_empty() {
            return Ok(entry);
        }
        take_questions(&mut entry, &versions);
        // A commit with earlier sources, or with none, cannot give more.
        let mut digests = BTreeSet::new();
        versions.retain(|version| digests.insert(version.digest.clone()));
        if versions.iter().any(|version| version.package.is_ok()) {
            versions.retain(|version| version.package.is_ok());
        } else {
            versions.truncate(1);
        }
        let mut first = versions.remove(0);
        if !versions.is_empty() {
            let hash = |text: String| format!("{:016x}", xxh3_64(text.as_bytes()));
            let terms = |version: &Entry<F::Package>| {
                let off = self.rules.adjustment(&version.id, &version.handed_in).off;
                (version.digest.clone(), version.handed_in.commit.clone(), off)
            };
            let all: Vec<_> = [&first].into_iter().chain(&versions).map(terms).collect();
            let schemes = [scheme, &former_text(&Scheme::default())];
            first.former_digests = schemes.map(|scheme| hash(format!("{all:?} {scheme}"))).into();
            let sources =
                all.into_iter().map(|(digest, commit, _)| digest + &commit.unwrap_or_default());
            first.digest = hash(sources.collect());
        }
        let working_tree = Some(entry.content());
        let alternatives = Alternatives { basis: None, working_tree, ..entry.alternatives };
        let questions = entry.questions;
        Ok(Entry { later: versions, questions, alternatives, ..first })
    }

    /// Asks about a `gap`. Up to version 1.1, the id was made of the text and of all files.
    fn ask(&self, entry: &mut Entry<F::Package>, gap: Gap<'_>) {
        let (commit, text, if_accepted) = match gap {
            Gap::Commits => (
                "",
                "Its repository has no commit that can be read: can you clone it again?".into(),
                "grade the files in the working tree as on time",
            ),
            Gap::History(tip) => (
                &*tip.id,
                "The clone lacks the history before the due time: can you run `git fetch \
                 --unshallow` in it?"
                    .into(),
                "use only the commits that the clone contains",
            ),
            Gap::Files(why) => (
                "",
                format!("Its {why}: can you clone it again, whole and without a filter?"),
                "keep the current score",
            ),
        };
        let answers = self.asker.answers;
        let former = doubt(Topic::Commit, &[&entry.id, commit, &text], &text, if_accepted);
        let first = former.id.clone();
        let former = answers.resting_on(former, &[&entry.content()]);
        // A commit that is too late changes the files, and nothing of the gap.
        let fact = match gap {
            Gap::Commits => entry.content(),
            Gap::History(_) => self.history.commits.last().map_or_default(|it| it.id.clone()),
            Gap::Files(why) => why.0.split(' ').nth(1).unwrap_or_default().to_owned(),
        };
        let asked = doubt(Topic::Commit, &[&entry.id, "gap", &fact], &text, if_accepted);
        answers.add_former_id(&asked, &first);
        answers.add_former_id(&asked, &former.id);
        if !matches!(gap, Gap::Commits) {
            entry.alternatives.all.push(Alternative::new(&asked, "", Standing::Unknown));
        }
        answers.settle(asked, &mut entry.questions);
    }

    /// The part of the points that `commit` loses, and whether it is late.
    fn cost(&self, id: &str, commit: &Commit) -> (f64, bool) {
        if !self.is_timed {
            return (0.0, false);
        }
        let handed_in = HandedIn { time: Some(commit.time), ..HandedIn::default() };
        let adjustment = self.rules.adjustment(id, &handed_in);
        (adjustment.off, adjustment.days_late != Some(0))
    }

    /// The places of the commits up to `tip` that can give points and that no commit of the same
    /// cost descends from, the least late first. A late merge leaves several that are on time.
    fn candidates(&self, id: &str, tip: usize) -> Vec<usize> {
        let commits = &self.history.commits;
        // For each commit that was reached, the least cost of its children.
        let mut least: Vec<Option<(f64, bool)>> = vec![None; commits.len()];
        least[tip] = Some((1.0, false));
        let mut found = Vec::new();
        for (at, commit) in commits.iter().enumerate() {
            let Some(above) = least[at] else { continue };
            let cost = if above == (0.0, false) { above } else { self.cost(id, commit) };
            if cost < above {
                found.push((cost, at));
            }
            let cost = if cost < above { cost } else { above };
            for parent in &commit.parents {
                least[*parent] = Some(least[*parent].filter(|other| *other < cost).unwrap_or(cost));
            }
        }
        // A branch that was squashed late must not hide what was checked out at the due time.
        for at in self.unjoined.iter().filter(|_| Some(tip) == self.history.head) {
            let cost = self.cost(id, &commits[*at]);
            if cost < (1.0, false) && found.iter().all(|it| it.1 != *at) {
                found.push((cost, *at));
            }
        }
        found.sort_by(|(a, _), (b, _)| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1)));
        if found.len() > MAX_TRIED {
            found.drain(MAX_TRIED - 1..found.len() - 1);
        }
        found.into_iter().map(|(_, at)| at).collect()
    }

    /// `entry` as it was at each commit up to `tip` that is worth a try. Returns none where its
    /// files count as they lie, since no commit can be read.
    fn versions(
        &self,
        entry: &mut Entry<F::Package>,
        tip: usize,
    ) -> Result<Vec<Entry<F::Package>>> {
        let class_ledger::history::History { commits, is_shallow, .. } = &*self.history;
        let mut places = self.candidates(&entry.id, tip);
        let mut notes = Vec::new();
        if places.is_empty() {
            places.push(tip);
        } else if !places.contains(&tip) {
            notes
                .push(format!("commit {} is too late to earn any points", short(&commits[tip].id)));
        }
        let mut own = commits.iter().zip(self.history.ancestors(tip)).filter(|it| it.1);
        let is_cut = |(it, _): (&Commit, bool)| it.parents.is_empty() && self.cost(&entry.id, it).1;
        if *is_shallow && own.any(is_cut) {
            self.ask(entry, Gap::History(&commits[tip]));
        }
        let mut versions = Vec::new();
        for at in places {
            match self.version(entry, &commits[at])? {
                Ok(mut version) => {
                    version.handed_in.notes.extend(notes.iter().cloned());
                    versions.push(version);
                }
                Err(why) => self.ask(entry, Gap::Files(&why)),
            }
        }
        if versions.is_empty() {
            entry.handed_in.time = Some(commits[tip].time);
        }
        Ok(versions)
    }

    /// `entry` as it was at `commit`, with the questions on that commit alone; or why the commit
    /// cannot be read.
    fn version(
        &self,
        entry: &Entry<F::Package>,
        commit: &Commit,
    ) -> Result<Result<Entry<F::Package>, NoPackage>> {
        let (owner, inside) = (owner(self.intake, self.places.0), self.places.1);
        let workspace = self.intake.workspace.part(&names::of_path(owner));
        let (files, checked_out) = self.repository.check_out(&commit.id, &workspace)?;
        let notes = match checked_out {
            Ok(notes) => notes,
            Err(why) => return Ok(Err(NoPackage(why))),
        };
        let name = format!("{} {}", short(&commit.id), inside.display());
        let workspace = workspace.part(&self.asker.folder(&name));
        let upload = Upload::named(owner.to_owned(), files.join(inside).components().collect());
        let opener = self.intake.opener(true);
        let mut opened = opener.open_with(self.asker, &upload, &files, &workspace)?;
        let mut handed_in = entry.handed_in.clone();
        let new: Vec<String> = notes.into_iter().chain(opened.notes).collect();
        handed_in.notes.retain(|note| !new.contains(note));
        handed_in.notes.extend(new);
        handed_in.notes.insert(0, format!("commit {}", short(&commit.id)));
        (handed_in.commit, handed_in.time) = (Some(commit.id.clone()), Some(commit.time));
        let found: Found<F::Package> = opened.found.remove(0);
        let Entry { path, package, digest, .. } =
            Entry::new(String::new(), digest_of(&found, &self.intake.finder), found);
        let all = opened.alternatives.all.into_iter().map(|it| it.at(commit.time)).collect();
        let (questions, alternatives) =
            (opened.questions, Alternatives { all, ..opened.alternatives });
        Ok(Ok(Entry { path, package, digest, handed_in, questions, alternatives, ..entry.clone() }))
    }
}

/// Gives `entry` the questions about the files of its `versions`, in place of those about its
/// files as they lie. A file that lies aside in several commits is asked about once.
fn take_questions<S>(entry: &mut Entry<S>, versions: &[Entry<S>]) {
    let Alternatives { all, untested, .. } = &mut entry.alternatives;
    let is_of_files =
        |id: &str| all.iter().any(|it| it.question == id && it.standing != Standing::OwnRow);
    entry.questions.retain(|it| match it.topic {
        Topic::Upload | Topic::Untested => !is_of_files(&it.id),
        _ => true,
    });
    all.retain(|one| entry.questions.iter().any(|it| it.id == one.question));
    untested.clear();
    for (at, version) in versions.iter().enumerate() {
        let is_new = at == 0 || has_new_doubts(version, versions[..at].iter());
        for question in version.questions.iter().filter(|it| is_new || it.topic != Topic::Untested)
        {
            if entry.questions.iter().all(|it| it.id != question.id) {
                let own = version.alternatives.all.iter().filter(|it| it.question == question.id);
                all.extend(own.cloned());
                entry.questions.push(question.clone());
            }
        }
        untested.extend(&version.alternatives.untested);
    }
}
