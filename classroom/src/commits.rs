//! Chooses the commits of each student's repository that are graded.

use std::collections::BTreeSet;
use std::path::Path;

use reports::class::{HandedIn, Question, Topic};
use reports::score::{Flaky, Scheme};
use reports::unobserved::Unobserved;
use xxhash_rust::xxh3::xxh3_64;

use crate::adjustment::Rules;
use crate::entry::{Entry, Graded};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::intake::finder::{Finder, Found, NoPackage};
use crate::intake::folders::{files_below, is_source};
use crate::intake::repository::{Commit, History, Repository, short};
use crate::intake::upload::Upload;
use crate::review::{ACCEPT, Answers, answer, doubt};
use crate::roster::Intake;
use crate::{Error, Result, names, parallel};

/// Commits that are tried for one student: the least late of them, and the last.
const MAX_TRIED: usize = 11;
/// Other branches and tags that are looked at, the newest first.
const MAX_BRANCHES: usize = 10;

/// The answer by which a repository's files count as they lie.
const FILES: &str = "files";
/// The answer by which the authors' times of commits count.
const WRITTEN: &str = "written";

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
    let chosen = parallel::map(entries, |entry| {
        let Some((folder, inside)) = &entry.repository else { return Ok(None) };
        let is_timed = rules.late.is_some() && rules.submitted(&entry.id).is_none();
        let mut entry = entry.clone();
        match Repository::open(folder).and_then(|it| Ok((it.history()?, it))) {
            Ok((mut history, repository)) => {
                if is_timed {
                    ask_about_rebase(&mut entry, &mut history, rules, &intake.answers);
                    keep_penalty(&mut entry, &mut history, graded, rules, &intake.answers);
                }
                let places = (folder.as_path(), inside.as_path());
                Chooser { intake, rules, repository, history, places, is_timed }
                    .choose(entry, scheme)
                    .map(Some)
            }
            Err(error) if is_timed => Err(Error::Machine {
                what: format!("cannot read the repository of {}", entry.id),
                why: format!("{error}; git finds the last commit before the due time; install it"),
            }),
            Err(_) => {
                entry
                    .handed_in
                    .notes
                    .push("without git, its branches were not looked at".to_owned());
                Ok(Some(entry))
            }
        }
    });
    for (entry, chosen) in entries.iter_mut().zip(chosen) {
        if let Some(chosen) = chosen? {
            *entry = chosen;
        }
    }
    Ok(())
}

/// Asks which time counts if a commit was written on time, and rebased or amended later.
fn ask_about_rebase<S>(
    entry: &mut Entry<S>,
    history: &mut History,
    rules: &Rules,
    answers: &Answers,
) {
    let Some(head) = history.head else { return };
    let is_late = |time| {
        let handed_in = HandedIn { time: Some(time), ..HandedIn::default() };
        rules.adjustment(&entry.id, &handed_in).days_late != Some(0)
    };
    let own = history.commits.iter().zip(history.ancestors(head)).filter(|it| it.1).map(|it| it.0);
    let mut rebased =
        own.filter(|it| it.authored < it.time && is_late(it.time) && !is_late(it.authored));
    let Some(commit) = rebased.next() else { return };
    let text = format!(
        "Commit {} was written on time, and rebased or amended later: which time counts?",
        short(&commit.id)
    );
    let mut asked = doubt(Topic::Commit, &[&entry.id, &text], &text, "when it was last changed");
    asked.answers.insert(0, answer(WRITTEN, "when it was written"));
    if answers.settle(asked, &mut entry.questions).as_deref() == Some(WRITTEN) {
        history.set_times(|commit| commit.authored);
    }
}

/// The different lines of the source files in `folder`.
fn source_lines(folder: &Path) -> BTreeSet<String> {
    let sources = files_below(folder).into_iter().filter(|file| is_source(file));
    let texts = sources.filter_map(|file| files::text(&file, SETTINGS_CAP, Links::Refused).ok());
    texts.flat_map(|text| text.lines().map(|it| it.trim().to_owned()).collect::<Vec<_>>()).collect()
}

/// A student who replaces a late commit by one with an earlier time keeps the penalty, unless the
/// instructor lifts it.
fn keep_penalty<S>(
    entry: &mut Entry<S>,
    history: &mut History,
    graded: &dyn Graded,
    rules: &Rules,
    answers: &Answers,
) {
    let Some(row) = graded.row(&entry.id) else { return };
    let HandedIn { commit: Some(graded), time, not_before, branch, .. } = &row.handed_in else {
        return;
    };
    let Some(head) = history.head else { return };
    let is_own = history.ancestors(head);
    // A commit of another branch was graded because the instructor chose that branch.
    let mut kept = history.commits.iter().zip(is_own).filter(|(_, own)| *own || branch.is_some());
    let is_gone = kept.all(|(commit, _)| commit.id != *graded);
    let Some(floor) = not_before.or(time.filter(|_| is_gone)) else { return };
    let handed_in = HandedIn { time: Some(floor), ..HandedIn::default() };
    if rules.adjustment(&entry.id, &handed_in).days_late == Some(0) {
        return;
    }
    let text = "Its history was rewritten after a late commit was graded: which time counts?";
    let facts = [&*entry.id, &floor.to_string(), text];
    let mut asked = doubt(Topic::Commit, &facts, text, "that of the late commit, or a later one");
    asked.answers.insert(0, answer(WRITTEN, "those that the commits have now"));
    if answers.settle(asked, &mut entry.questions).as_deref() != Some(WRITTEN) {
        for commit in &mut history.commits {
            commit.time = commit.time.max(floor);
        }
        entry.handed_in.not_before = Some(floor);
        let note = "its history was rewritten after a late commit was graded, whose time stands";
        entry.handed_in.notes.push(note.to_owned());
    }
}

/// The choice within one repository.
struct Chooser<'a, F> {
    intake: &'a Intake<F>,
    rules: &'a Rules,
    repository: Repository,
    history: History,
    /// The repository's folder, and the folder in it to which the row is confined.
    places: (&'a Path, &'a Path),
    /// Whether the times of commits count.
    is_timed: bool,
}

impl<F: Finder> Chooser<'_, F> {
    fn choose(&self, mut entry: Entry<F::Package>, scheme: &str) -> Result<Entry<F::Package>> {
        let Some(head) = self.history.head else {
            if self.is_timed {
                entry
                    .handed_in
                    .notes
                    .push("its repository has no commit that can be read".to_owned());
                let text = "Its repository has no commit that can be read: can you clone it again?";
                self.ask(&mut entry, "", text, "its files count, as on time");
            }
            return Ok(entry);
        };
        entry.handed_in.commit = Some(self.history.commits[head].id.clone());
        let mut versions =
            if self.is_timed { self.versions(&mut entry, head)? } else { Vec::new() };
        if let Some((name, tip)) = self.other_branch(&mut entry, head, &versions)? {
            entry.handed_in.notes.push(format!("of the branch {name}"));
            entry.handed_in.branch = Some(name.to_owned());
            versions = self.versions(&mut entry, tip)?;
        }
        if versions.is_empty() {
            return Ok(entry);
        }
        let mut questions = entry.questions;
        for question in versions.iter_mut().flat_map(|it| std::mem::take(&mut it.questions)) {
            if !questions.contains(&question) {
                questions.push(question);
            }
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
        Ok(Entry { later: versions, questions, ..first })
    }

    /// Asks `text` about `entry`, which can only be accepted.
    fn ask(&self, entry: &mut Entry<F::Package>, commit: &str, text: &str, if_accepted: &str) {
        let asked = doubt(Topic::Commit, &[&entry.id, commit, text], text, if_accepted);
        let asked = self.intake.answers.resting_on(asked, &[&entry.content()]);
        self.intake.answers.settle(asked, &mut entry.questions);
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
        found.sort_by(|(a, _), (b, _)| a.0.total_cmp(&b.0).then(a.1.cmp(&b.1)));
        if found.len() > MAX_TRIED {
            found.drain(MAX_TRIED - 1..found.len() - 1);
        }
        found.into_iter().map(|(_, at)| at).collect()
    }

    /// `entry` as it was at each commit up to `tip` that is worth a try. Returns none where its
    /// files count as they lie.
    fn versions(
        &self,
        entry: &mut Entry<F::Package>,
        tip: usize,
    ) -> Result<Vec<Entry<F::Package>>> {
        let History { commits, head, is_shallow, .. } = &self.history;
        let mut places = self.candidates(&entry.id, tip);
        let mut notes = Vec::new();
        if places.is_empty() {
            places.push(tip);
        } else if !places.contains(&tip) {
            notes
                .push(format!("commit {} is too late to give any points", short(&commits[tip].id)));
        }
        let mut own = commits.iter().zip(self.history.ancestors(tip)).filter(|it| it.1);
        let is_cut = |(it, _): (&Commit, bool)| it.parents.is_empty() && self.cost(&entry.id, it).1;
        if *is_shallow && own.any(is_cut) {
            let text = "The clone lacks the history before the due time: can you run `git fetch \
                        --unshallow` in it?";
            self.ask(entry, &commits[tip].id, text, "the commits that it has count");
        }
        let mut versions: Vec<Entry<F::Package>> = Vec::new();
        for at in places {
            let mut version = self.version(entry, &commits[at])?;
            if let Err(why) = &version {
                let text =
                    format!("Its {why}: can you clone it again, whole and without a filter?");
                self.ask(entry, "", &text, "let the score stand");
            }
            if Some(at) == *head
                && entry.package.is_ok()
                && version.as_ref().is_ok_and(|it| it.digest != entry.digest)
            {
                notes.push(
                    "its files have changes that are not committed, and not graded".to_owned(),
                );
                if self.prefers_files(entry) {
                    return Ok(Vec::new());
                }
            }
            let Ok(version) = &mut version else { continue };
            // The same sources again, or none, cannot give more.
            let is_new = versions.iter().all(|earlier| earlier.digest != version.digest);
            if versions.is_empty() || (is_new && version.package.is_ok()) {
                versions.retain(|earlier| earlier.package.is_ok());
                versions.push(version.clone());
            }
        }
        if versions.is_empty() {
            // No commit can be read, so the files stand in for the last one.
            entry.handed_in.time = Some(commits[tip].time);
        }
        for version in &mut versions {
            version.handed_in.notes.extend(notes.iter().cloned());
        }
        Ok(versions)
    }

    /// Asks whether files that differ from the last commit count in its place.
    fn prefers_files(&self, entry: &mut Entry<F::Package>) -> bool {
        let text =
            "Its files have changes that are not committed: do the commits count, or the files?";
        let mut asked =
            doubt(Topic::Commit, &[&entry.id, &entry.digest], text, "grade the commits");
        asked.answers.insert(0, answer(FILES, "grade the files, as on time"));
        let prefers =
            self.intake.answers.settle(asked, &mut entry.questions).as_deref() == Some(FILES);
        if prefers {
            entry.handed_in.is_late = Some(false);
        }
        prefers
    }

    /// Asks about references with work that `head` lacks, whose `versions` are graded. Returns the
    /// name and the end of the branch that the instructor chose.
    fn other_branch(
        &self,
        entry: &mut Entry<F::Package>,
        head: usize,
        versions: &[Entry<F::Package>],
    ) -> Result<Option<(&str, usize)>> {
        let History { commits, branches, is_detached, .. } = &self.history;
        let is_merged = self.history.ancestors(head);
        let graded = versions.first().unwrap_or(entry);
        let graded_commit =
            commits.iter().find(|it| Some(&it.id) == graded.handed_in.commit.as_ref());
        let graded_commit = graded_commit.unwrap_or(&commits[head]);
        // Rivals are later or have more work. The untested ones only have some that is their own.
        let (mut rivals, mut untested) = (Vec::new(), Vec::new());
        for (count, (name, tip)) in branches.iter().filter(|it| !is_merged[it.1]).enumerate() {
            let branch = (name.as_str(), *tip);
            let is_own = self.history.ancestors(*tip);
            let best = self.candidates(&entry.id, *tip).into_iter().find(|at| !is_merged[*at]);
            // Whoever checks out an earlier commit by its id has chosen already.
            let Some(best) = best.filter(|_| !(*is_detached && is_own[head])) else { continue };
            let version = (count < MAX_BRANCHES).then(|| self.version(entry, &commits[best]));
            let Some(Ok(version)) = version.transpose()? else {
                untested.push(branch);
                continue;
            };
            let fork = (0..commits.len()).find(|at| is_own[*at] && is_merged[*at]);
            let fork =
                fork.map(|at| self.version(entry, &commits[at])).transpose()?.and_then(Result::ok);
            let cost = self.cost(&entry.id, &commits[best]);
            let is_as_early = |it: &&Entry<F::Package>| {
                self.rules.adjustment(&it.id, &it.handed_in).off <= cost.0
            };
            let mut known = versions.iter().filter(is_as_early).chain([graded]).chain(&fork);
            if version.package.is_err() || known.any(|it| it.digest == version.digest) {
                let asked = || versions.iter().chain([&*entry]).chain(&fork);
                let is_new = |new: &Question| asked().all(|other| !other.questions.contains(new));
                untested.extend(version.questions.iter().any(is_new).then_some(branch));
                continue;
            }
            let is_later = commits[best].time > graded_commit.time
                && cost <= self.cost(&entry.id, graded_commit);
            // An older branch is a leftover, unless more was written on it than since it forked.
            let common = fork.as_ref().map(|it| source_lines(&it.path)).unwrap_or_default();
            let (own, others_lines) = (source_lines(&version.path), source_lines(&graded.path));
            let only_in = |these: &BTreeSet<String>, those| {
                these.difference(those).filter(|it| !common.contains(*it)).count()
            };
            let added = only_in(&own, &others_lines);
            if is_later || added >= only_in(&others_lines, &own) {
                rivals.push(branch);
            } else if added > 0 {
                untested.push(branch);
            }
        }
        let chosen = self.among_branches(entry, Topic::Commit, rivals);
        Ok(chosen.or_else(|| self.among_branches(entry, Topic::Untested, untested)))
    }

    /// Asks whether one of the `others`, each a name and the place of its end, counts.
    fn among_branches<'b>(
        &self,
        entry: &mut Entry<F::Package>,
        topic: Topic,
        others: Vec<(&'b str, usize)>,
    ) -> Option<(&'b str, usize)> {
        if others.is_empty() {
            return None;
        }
        let commits = &self.history.commits;
        let choice = |tip: usize| short(&commits[tip].id);
        let facts: Vec<&str> =
            [&*entry.id].into_iter().chain(others.iter().map(|it| choice(it.1))).collect();
        let text = "Another branch has work that the one which is checked out lacks: which counts?";
        let grade =
            |(name, tip): &(&str, usize)| answer(choice(*tip), &format!("grade the branch {name}"));
        let kept = answer(ACCEPT, "keep the branch that is checked out");
        let answers = others.iter().map(grade).chain([kept]).collect();
        let asked = Question { answers, ..doubt(topic, &facts, text, "") };
        let head = self.history.head.map_or("", |head| &commits[head].id);
        let asked = self.intake.answers.resting_on(asked, &[head]);
        let chosen = self.intake.answers.settle(asked, &mut entry.questions);
        others.into_iter().find(|(_, tip)| Some(choice(*tip)) == chosen.as_deref())
    }

    /// `entry` as it was at `commit`, with the questions on that commit alone; or why the commit
    /// cannot be read.
    fn version(
        &self,
        entry: &Entry<F::Package>,
        commit: &Commit,
    ) -> Result<Result<Entry<F::Package>, NoPackage>> {
        let (folder, inside) = self.places;
        let class = self.intake.path.canonicalize().unwrap_or_default();
        let owner = folder.strip_prefix(class).unwrap_or(folder);
        let workspace = self.intake.workspace.part(&names::of_path(owner));
        let (files, checked_out) = self.repository.check_out(commit, &workspace)?;
        let notes = match checked_out {
            Ok(notes) => notes,
            Err(why) => return Ok(Err(NoPackage(why))),
        };
        let workspace = workspace.part(&format!("{} {}", short(&commit.id), inside.display()));
        let upload = Upload::named(owner.to_owned(), files.join(inside).components().collect());
        let mut opened = self.intake.opener(true).open(&upload, &files, &workspace)?;
        let mut handed_in = entry.handed_in.clone();
        let new: Vec<String> = notes.into_iter().chain(opened.notes).collect();
        handed_in.notes.retain(|note| !new.contains(note));
        handed_in.notes.extend(new);
        handed_in.notes.insert(0, format!("commit {}", short(&commit.id)));
        (handed_in.commit, handed_in.time) = (Some(commit.id.clone()), Some(commit.time));
        let found: Found<F::Package> = opened.found.remove(0);
        let Entry { path, package, digest, .. } =
            Entry::new(String::new(), found.digest(&self.intake.finder), found);
        let questions = opened.questions;
        Ok(Ok(Entry { path, package, digest, handed_in, questions, ..entry.clone() }))
    }
}
