//! The one question about a repository's [lines of work](super::lines), and how long its answer
//! holds.
//!
//! A branch that the instructor chose is still graded when it gets new commits. The instructor is
//! asked again only if new work could change the choice, or if the branch is gone. A commit that is
//! too late for any points changes nothing.

use reports::class::{Question, Topic};

use super::Chooser;
use super::lines::{FILES, Line, MAX_BRANCHES, local};
use crate::alternatives::{Alternative, Standing};
use crate::entry::Entry;
use crate::intake::finder::Finder;
use crate::intake::repository::short;
use crate::review::{ACCEPT, answer, id_of, question};
use crate::time;
use class_import_export::upload::Attempt;
use class_ledger::branch_answer::{BranchAnswer as Decision, Line as Chosen};

/// A decision that was made before this call, or by an answer to an earlier version's question.
pub(super) struct Earlier {
    pub(super) decision: Decision,
    /// The id and the choice of its answer; none where it has only commits, and no digests yet.
    answer: Option<(String, String)>,
}

impl<F: Finder> Chooser<'_, F> {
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
            decision.offered.insert(entry.digest.clone());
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
            decision.offered.extend(set().map(|(_, tip)| commits[*tip].id.clone()));
            if let Some((name, tip)) = set().find(|(_, tip)| short(&commits[*tip].id) == choice) {
                let commit = commits[*tip].id.clone();
                decision.chosen = Chosen::Branch { name: name.clone(), commit };
                decision.offered.extend(branches.iter().map(|it| commits[it.1].id.clone()));
                decision.offered.insert(entry.digest.clone());
            }
        }
        (!decision.offered.is_empty()).then_some(decision)
    }

    /// Asks which of `lines` counts, and returns its place. After an `earlier` decision, the line
    /// that was chosen counts, and only work that was not weighed then can raise the question.
    pub(super) fn ask_which(
        &self,
        entry: &mut Entry<F::Package>,
        lines: &[Line],
        earlier: Option<Earlier>,
    ) -> usize {
        let (answers, commits) = (self.asker.answers, &self.history.commits);
        let earlier = earlier.map(|earlier| self.renewed(earlier, lines));
        let (id, Decision { chosen, offered: mut weighed, .. }) = earlier.unwrap_or_default();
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
            Chosen::Files if kept.is_none() && self.is_timed => Some(""),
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
            let decision = Decision { repository, chosen, offered: weighed, ..Decision::default() };
            answers.decide(&asked, &choice, decision);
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
                if line.which == Chosen::Head || decision.offered.contains(tip) {
                    decision.offered.extend(line.keys.iter().cloned());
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
    /// branch that was chosen, and is not there any more; the files have the empty name.
    fn question(&self, lines: &[Line], kept: usize, gone: Option<&str>) -> Question {
        let text = match (gone, &lines[kept].which) {
            (Some(""), _) => {
                "The uncommitted files that you chose for grading have changed. Which version \
                 should be graded now? To keep the earlier grade, set `points` in the exceptions \
                 file."
                    .to_owned()
            }
            (Some(name), _) => format!(
                "The branch `{name}`, which you chose for grading, no longer exists. Which version \
                 should be graded now? To keep the earlier grade, set `points` in the exceptions \
                 file."
            ),
            (None, Chosen::Head) if lines.len() == 2 && lines[1].which == Chosen::Files => {
                "The repository has uncommitted changes. Should the commits or the uncommitted \
                 files be graded?"
                    .to_owned()
            }
            (None, Chosen::Head) => {
                "Another branch or tag contains different work from the checked-out branch. Which \
                 version should be graded?"
                    .to_owned()
            }
            (None, _) => "The repository has new work since you chose which version to grade. \
                          Which version should be graded now?"
                .to_owned(),
        };
        let mut keys: Vec<String> = lines.iter().map(|line| line.keys.concat()).collect();
        keys[1..].sort();
        let facts = [
            &*self.name(),
            "lines",
            &keys.join(" "),
            &gone.map_or_default(|name| format!("gone {name}")),
        ];
        let mut asked = question(Topic::Commit, &facts, &text);
        let words = |line: &Line| {
            let time = self.history.commits[line.counting.1].time;
            let date = time::shown(&time.to_zoned_datetime(self.intake.calendar.zone.clone()));
            match &line.which {
                Chosen::Head => format!("the checked-out branch (committed {date})"),
                Chosen::Files => "the uncommitted files, treated as on time".to_owned(),
                Chosen::Branch { name, .. } => {
                    format!("the {} `{name}` (committed {date})", self.kind(name))
                }
            }
        };
        let others = lines.iter().enumerate().filter(|(at, _)| *at != kept);
        let others = others.map(|(_, it)| answer(&it.choice, &format!("grade {}", words(it))));
        let keep = answer(ACCEPT, &format!("keep grading {}", words(&lines[kept])));
        asked.answers = others.chain([keep]).collect();
        asked.files.push(self.places.0.to_string_lossy().into_owned());
        asked
    }
}

fn named(lines: &[Line], choice: &str) -> Option<usize> {
    lines.iter().position(|line| line.choice == choice)
}
