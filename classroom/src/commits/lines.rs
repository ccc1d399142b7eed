//! The lines of work in a repository: the commits that are checked out, the files as they lie, and
//! other branches and tags. One question asks which of them counts.

use reports::class::{Question, Topic};

use super::{Chooser, merged};
use crate::alternatives::{Alternative, Standing, has_new_doubts};
use crate::entry::Entry;
use crate::intake::finder::Finder;
use crate::intake::repository::short;
use crate::intake::upload::Attempt;
use crate::review::decisions::{Chosen, Decision};
use crate::review::{ACCEPT, answer, id_of, question};
use crate::{Result, time};

/// Other branches and tags that are looked at, the newest first.
const MAX_BRANCHES: usize = 10;

/// The answer by which a repository's files count as they lie.
const FILES: &str = "files";

/// One line of work.
struct Line {
    which: Chosen,
    /// The answer that lets it count.
    choice: String,
    /// The place of its last commit.
    tip: usize,
    /// The places of its earliest and its latest own commit that count.
    counting: (usize, usize),
    /// A hash of each of its own versions that count, the least late first.
    keys: Vec<String>,
    can_run: bool,
}

/// A decision that was made before this call, or by an answer to an earlier version's question.
pub(super) struct Earlier {
    decision: Decision,
    /// The id and the choice of its answer; none where it has only commits, and no digests yet.
    answer: Option<(String, String)>,
}

impl<F: Finder> Chooser<'_, F> {
    fn name(&self) -> String {
        super::name(self.intake, self.places)
    }

    /// The name and the end of each branch that is not merged into `head`, the newest first.
    fn unmerged(&self, head: usize) -> Vec<(String, usize)> {
        let is_merged = self.history.ancestors(head);
        self.history.branches.iter().filter(|it| !is_merged[it.1]).cloned().collect()
    }

    pub(super) fn earlier_decision(
        &self,
        entry: &Entry<F::Package>,
        head: usize,
    ) -> Option<Earlier> {
        let answers = self.asker.answers;
        let stored = answers.decision(&self.name()).map(|(id, choice, decision)| Earlier {
            decision: decision.clone(),
            answer: Some((id.to_owned(), choice.to_owned())),
        });
        let may_have_former = answers.has_typed() || (stored.is_none() && !answers.is_empty());
        let former = may_have_former.then(|| self.former_decision(entry, head, stored.is_some()));
        former.flatten().map(|decision| Earlier { decision, answer: None }).or(stored)
    }

    /// The decision that answers to the questions of version 1.1 amount to. That version asked
    /// about the files, and about one or two sets of branches, whose ends made the question's id.
    fn former_decision(
        &self,
        entry: &Entry<F::Package>,
        head: usize,
        only_typed: bool,
    ) -> Option<Decision> {
        let (answers, commits) = (self.asker.answers, &self.history.commits);
        let given = |id: &str| if only_typed { answers.typed(id) } else { answers.former(id) };
        let mut decision = Decision { repository: self.name(), ..Decision::default() };
        if let Some(choice) = given(&id_of(&[&entry.id, &entry.digest])) {
            decision.weighed.insert(entry.digest.clone());
            decision.chosen = if choice == FILES { Chosen::Files } else { Chosen::Head };
        }
        let branches = self.unmerged(head);
        let branches = &branches[..branches.len().min(MAX_BRANCHES)];
        for set in 1..1_usize << branches.len() {
            let set =
                || branches.iter().enumerate().filter(|it| set >> it.0 & 1 == 1).map(|it| it.1);
            let ends = set().map(|(_, tip)| short(&commits[*tip].id));
            let first = id_of(&[&*entry.id].into_iter().chain(ends).collect::<Vec<_>>());
            let Some(choice) =
                given(&id_of(&[&first, &commits[head].id])).or_else(|| given(&first))
            else {
                continue;
            };
            decision.weighed.extend(set().map(|(_, tip)| commits[*tip].id.clone()));
            if let Some((name, tip)) = set().find(|(_, tip)| short(&commits[*tip].id) == choice) {
                let commit = commits[*tip].id.clone();
                decision.chosen = Chosen::Branch { name: name.clone(), commit };
                decision.weighed.extend(branches.iter().map(|it| commits[it.1].id.clone()));
                decision.weighed.insert(entry.digest.clone());
            }
        }
        (!decision.weighed.is_empty()).then_some(decision)
    }

    /// Makes each branch whose changes were all made up to `head`, too, a parent of the commit that
    /// completed them, as a merge would have. A branch that was decided on stays as it is. The
    /// commit that was graded `last` stands for its branch, which a merge may have deleted.
    pub(super) fn join_merged(
        &mut self,
        head: usize,
        last: Option<&str>,
        earlier: Option<&Earlier>,
    ) {
        let tips = self.unmerged(head).into_iter().take(MAX_BRANCHES).map(|(_, tip)| tip);
        let last = self.history.commits.iter().position(|commit| Some(&*commit.id) == last);
        for tip in tips.chain(last) {
            let id = &self.history.commits[tip].id;
            if earlier.is_some_and(|it| it.decision.weighed.contains(id))
                || self.history.ancestors(head)[tip]
            {
                continue;
            }
            match merged::by(&self.repository, &self.history, head, tip) {
                Some(merge) if merge < tip => self.history.commits[merge].parents.push(tip),
                // The branch has only repeated what was there before.
                Some(_) => self.history.branches.retain(|it| it.1 != tip),
                None => {}
            }
        }
    }

    /// The versions of the line of work that counts; none if that is the files as they lie.
    pub(super) fn line_that_counts(
        &self,
        entry: &mut Entry<F::Package>,
        head: usize,
        earlier: Option<Earlier>,
    ) -> Result<Vec<Entry<F::Package>>> {
        let commits = &self.history.commits;
        let mut versions = if self.is_timed { self.versions(entry, head)? } else { Vec::new() };
        let counted = if versions.is_empty() { std::slice::from_ref(&*entry) } else { &versions };
        let place = |version: &Entry<F::Package>| {
            let is_it = |at: &usize| Some(&commits[*at].id) == version.handed_in.commit.as_ref();
            (0..commits.len()).find(is_it).unwrap_or(head)
        };
        let counting = (place(&counted[0]), place(&counted[counted.len() - 1]));
        let mut lines = vec![Line {
            which: Chosen::Head,
            choice: short(&commits[counting.1].id).to_owned(),
            tip: head,
            counting,
            keys: counted.iter().map(|version| version.digest.clone()).collect(),
            can_run: true,
        }];
        let at_head = versions.iter().find(|it| it.handed_in.commit == entry.handed_in.commit);
        let has_changes = entry.package.is_ok()
            && at_head.is_some_and(|it| {
                it.digest != entry.digest || has_new_doubts(entry, versions.iter())
            });
        if has_changes {
            let (choice, keys) = (FILES.to_owned(), vec![entry.digest.clone()]);
            lines.push(Line { which: Chosen::Files, choice, keys, ..lines[0] });
        }
        let chosen = earlier.as_ref().map(|it| &it.decision.chosen);
        let mut branches = self.branches(entry, head, counted, chosen)?;
        lines.append(&mut branches);
        let line = &lines[self.ask_which(entry, &lines, earlier)];
        match &line.which {
            Chosen::Head if has_changes => {
                let note = "its files have changes that are not committed, and not graded";
                versions.iter_mut().for_each(|it| it.handed_in.notes.push(note.to_owned()));
                Ok(versions)
            }
            Chosen::Head => Ok(versions),
            Chosen::Files => {
                entry.handed_in.is_late = Some(false);
                Ok(Vec::new())
            }
            Chosen::Branch { name, .. } => {
                entry.handed_in.notes.push(format!("of the branch {name}"));
                entry.handed_in.branch = Some(name.clone());
                self.versions(entry, line.tip)
            }
        }
    }

    /// The branches with work that can count and that the versions `counted` of `head` lack, and
    /// the one that was `chosen`.
    fn branches(
        &self,
        entry: &Entry<F::Package>,
        head: usize,
        counted: &[Entry<F::Package>],
        chosen: Option<&Chosen>,
    ) -> Result<Vec<Line>> {
        let (commits, is_merged) = (&self.history.commits, self.history.ancestors(head));
        let mut branches = self.unmerged(head);
        let chosen = self.end_of(chosen, &branches).filter(|(_, tip)| !is_merged[*tip]);
        branches.retain(|it| chosen.as_ref().is_none_or(|chosen| chosen.1 != it.1));
        let mut lines: Vec<Line> = Vec::new();
        let is_kept = |count: usize| count == 0 && chosen.is_some();
        let mut read = 0;
        for (count, (name, tip)) in chosen.iter().cloned().chain(branches).enumerate() {
            let is_own = self.history.ancestors(tip);
            let mut places = self.candidates(&entry.id, tip);
            places.retain(|at| !is_merged[*at]);
            // Whoever checks out an earlier commit by its id has chosen already.
            if places.is_empty() || (self.history.is_detached && is_own[head]) {
                continue;
            }
            read += 1;
            let mut own = Vec::new();
            for at in places.iter().filter(|_| read <= MAX_BRANCHES) {
                own.extend(self.version(entry, &commits[*at])?.ok());
            }
            let can_run = own.len() == places.len();
            if can_run && !is_kept(count) {
                let fork = (0..commits.len()).find(|at| is_own[*at] && is_merged[*at]);
                let fork = fork.map(|at| self.version(entry, &commits[at])).transpose()?;
                let fork = fork.and_then(Result::ok);
                let known = || counted.iter().chain(&fork);
                let off = |it: &Entry<F::Package>| self.rules.adjustment(&it.id, &it.handed_in).off;
                let is_new = |version: &Entry<F::Package>| {
                    let mut as_early = known().filter(|it| off(it) <= off(version));
                    (version.package.is_ok() && as_early.all(|it| it.digest != version.digest))
                        || has_new_doubts(version, known())
                };
                if !own.iter().any(is_new) {
                    continue;
                }
            }
            let counting = (places[0], places[places.len() - 1]);
            let choice = short(&commits[counting.1].id).to_owned();
            let keys = if can_run {
                own.into_iter().map(|version| version.digest).collect()
            } else {
                vec![commits[counting.1].id.clone()]
            };
            let which = Chosen::Branch { name, commit: commits[tip].id.clone() };
            let line = Line { which, choice, tip, counting, keys, can_run };
            // Of two branches with the same commits that count, the older has the better name.
            match lines.iter().position(|other| other.choice == line.choice) {
                Some(0) if chosen.is_some() => {}
                Some(same) => lines[same] = line,
                None => lines.push(line),
            }
        }
        Ok(lines)
    }

    /// The name and today's end of the branch that was `chosen`, which may have moved.
    fn end_of(
        &self,
        chosen: Option<&Chosen>,
        branches: &[(String, usize)],
    ) -> Option<(String, usize)> {
        let Some(Chosen::Branch { name, commit }) = chosen else { return None };
        let same = branches.iter().find(|(other, _)| local(other) == local(name)).cloned();
        same.or_else(|| {
            Some((name.clone(), self.history.commits.iter().position(|it| it.id == *commit)?))
        })
    }

    /// Asks which of `lines` counts, and returns its place. After an `earlier` decision, the line
    /// that was chosen counts, and only work that was not weighed then can raise the question.
    fn ask_which(
        &self,
        entry: &mut Entry<F::Package>,
        lines: &[Line],
        earlier: Option<Earlier>,
    ) -> usize {
        let (answers, commits) = (self.asker.answers, &self.history.commits);
        let earlier = earlier.map(|earlier| self.renewed(earlier, lines));
        let (id, Decision { chosen, mut weighed, .. }) = earlier.unwrap_or_default();
        let kept = lines.iter().position(|line| match (&chosen, &line.which) {
            (Chosen::Files, Chosen::Files) => weighed.contains(&line.keys[0]),
            (Chosen::Branch { name, .. }, Chosen::Branch { name: own, .. }) => {
                local(name) == local(own)
            }
            _ => false,
        });
        let gone = match &chosen {
            Chosen::Branch { name, commit } if kept.is_none() => {
                commits.iter().all(|it| it.id != *commit).then_some(name.as_str())
            }
            _ => None,
        };
        if lines.len() == 1 && gone.is_none() {
            return 0;
        }
        let kept = kept.unwrap_or(0);
        let asked = self.question(lines, kept, gone);
        if let Some(choice) = self.asker.supposed(&asked) {
            return named(lines, &choice).unwrap_or(kept);
        }
        let is_weighed = |line: &Line| line.keys.iter().all(|key| weighed.contains(key));
        let holds = gone.is_none() && is_weighed(&lines[kept]);
        let is_overruled = |line: &Line| holds && is_weighed(line);
        let is_settled =
            holds && lines.iter().enumerate().all(|it| it.0 == kept || is_overruled(it.1));
        if is_settled && (id == asked.id || answers.typed(&asked.id).is_none()) {
            return kept;
        }
        if let Some(choice) = answers.choice(&asked) {
            let at = named(lines, &choice).unwrap_or(kept);
            for line in lines {
                weighed.extend(line.keys.iter().chain([&commits[line.tip].id]).cloned());
            }
            let (repository, chosen) = (self.name(), lines[at].which.clone());
            answers.decide(&asked, &choice, Decision { repository, chosen, weighed });
            return at;
        }
        for (at, line) in lines.iter().enumerate() {
            let standing = match () {
                () if at == kept => Standing::Provisional,
                () if is_overruled(line) => Standing::Overruled,
                () if line.can_run => Standing::Rival,
                () => Standing::Unknown,
            };
            let alternative = Alternative::new(&asked, &line.choice, standing);
            let on_time = Attempt { is_late: Some(false), ..Attempt::default() };
            entry.alternatives.all.push(match line.which {
                Chosen::Files => Alternative { attempt: on_time, ..alternative },
                _ => alternative.at(commits[line.counting.0].time),
            });
        }
        entry
            .alternatives
            .all
            .extend(gone.map(|_| Alternative::new(&asked, "", Standing::Unknown)));
        entry.questions.push(asked);
        kept
    }

    /// The `earlier` decision among `lines` as it stands in this call, with the id of its answer.
    /// A line that was shown for that id still changes it.
    fn renewed(&self, earlier: Earlier, lines: &[Line]) -> (String, Decision) {
        let (answers, Earlier { mut decision, answer }) = (self.asker.answers, earlier);
        let mut asked = self.question(lines, 0, None);
        let choice = if let Some((id, stored)) = answer {
            asked.id = id;
            let is_changed = answers.typed(&asked.id).is_some_and(|typed| typed != stored);
            let Some(choice) = is_changed.then(|| answers.choice(&asked)).flatten() else {
                return (asked.id, decision);
            };
            decision.chosen = lines[named(lines, &choice).unwrap_or(0)].which.clone();
            choice
        } else {
            for line in lines.iter().filter(|line| line.which != Chosen::Files) {
                let tip = &self.history.commits[line.tip].id;
                if line.which == Chosen::Head || decision.weighed.contains(tip) {
                    decision.weighed.extend(line.keys.iter().cloned());
                }
            }
            asked.id = id_of(&[&decision.repository]);
            let chosen = lines.iter().skip(1).find(|line| line.which == decision.chosen);
            chosen.map_or(ACCEPT, |line| &line.choice).to_owned()
        };
        answers.decide(&asked, &choice, decision.clone());
        (asked.id, decision)
    }

    /// The question about `lines`, of which that at `kept` counts so far. `gone` is the name of a
    /// branch that was chosen, and is not there any more.
    fn question(&self, lines: &[Line], kept: usize, gone: Option<&str>) -> Question {
        let text = match (gone, &lines[kept].which) {
            (Some(name), _) => format!(
                "The branch {name}, which you chose, is gone: what counts now? To keep its grade, \
                 give `points` in the exceptions."
            ),
            (None, Chosen::Head) if lines.len() == 2 && lines[1].which == Chosen::Files => {
                "Its files have changes that are not committed: do the commits count, or the files?"
                    .to_owned()
            }
            (None, Chosen::Head) => {
                "Another branch has work that the one which is checked out lacks: which counts?"
                    .to_owned()
            }
            (None, _) => {
                "It has new work since you chose what counts: which counts now?".to_owned()
            }
        };
        let mut keys: Vec<String> = lines.iter().map(|line| line.keys.concat()).collect();
        keys[1..].sort();
        let facts = [&*self.name(), "lines", &keys.join(" "), gone.unwrap_or_default()];
        let mut asked = question(Topic::Commit, &facts, &text);
        let words = |line: &Line| {
            let time = self.history.commits[line.counting.1].time;
            let date = time::shown(&time.to_zoned(self.intake.calendar.zone.clone()));
            match &line.which {
                Chosen::Head => format!("the branch that is checked out, of {date}"),
                Chosen::Files => "the files that are not committed, as on time".to_owned(),
                Chosen::Branch { name, .. } => format!("the branch {name}, of {date}"),
            }
        };
        let others = lines.iter().enumerate().filter(|(at, _)| *at != kept);
        let others = others.map(|(_, it)| answer(&it.choice, &format!("grade {}", words(it))));
        let keep = answer(ACCEPT, &format!("keep {}", words(&lines[kept])));
        asked.answers = others.chain([keep]).collect();
        asked.files.push(self.places.0.to_string_lossy().into_owned());
        asked
    }
}

fn named(lines: &[Line], choice: &str) -> Option<usize> {
    lines.iter().position(|line| line.choice == choice)
}

/// The name of a branch without that of the repository from which it was cloned.
fn local(name: &str) -> &str {
    name.strip_prefix("origin/").unwrap_or(name)
}
