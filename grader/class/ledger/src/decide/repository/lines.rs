//! The lines of work in a repository: the commits that are checked out, the working tree, and other
//! branches and tags.
//!
//! A branch is no line of its own if it was merged in any way, has no new sources, or has only
//! commits that are too late for any points. A commit that has gone from the clone still belongs to
//! its line. If a commit was checked out by its id, later commits count only if they are on time.

use jiff::Timestamp;

use super::frontier::{Join, frontier};
use crate::decide::scenario::{Candidate, Scenario};
use crate::doubt::{BranchRuling, Doubt, Line};
use crate::grade::Need;
use crate::hand_in::{Source, commit_key};
use crate::history::{Branch, Commit, History, local, short};
use crate::penalty::{Cost, When};

/// Other branches and tags that are looked at, the newest first.
pub(super) const MAX_BRANCHES: usize = 10;

/// The answer by which a repository's working tree counts.
pub(super) const FILES: &str = "files";

/// A repository in one scenario.
pub(super) struct Repository<'a> {
    pub(super) history: &'a History,
    pub(super) head: usize,
    /// The folder in it to which the row is confined.
    pub(super) folder: &'a str,
    /// Its working tree.
    pub(super) files: Candidate<'a>,
    /// The commits that an earlier clone had, and this one lacks.
    pub(super) gone: Vec<Candidate<'a>>,
    pub(super) times: Vec<Timestamp>,
    /// Whether the times of commits count.
    pub(super) is_timed: bool,
}

/// One line of work.
#[derive(Clone)]
pub(super) struct LineOfWork<'a> {
    pub(super) line: Line,
    /// The answer that lets it count.
    pub(super) answer: String,
    /// "the branch lab3".
    pub(super) name: String,
    /// The time of its last commit that can count.
    pub(super) time: Option<Timestamp>,
    pub(super) candidates: Vec<Candidate<'a>>,
    /// The digests of its own commits that can count, the least late first.
    pub(super) digests: Vec<String>,
    /// Its last commit, if that is too late for any points.
    pub(super) late_tip: Option<usize>,
    /// Whether today's clone lacks it.
    pub(super) is_gone: bool,
}

/// All lines of a repository, the one that is checked out first.
pub(super) struct Lines<'a> {
    pub(super) all: Vec<LineOfWork<'a>>,
    /// Whether there are more branches than were looked at.
    pub(super) has_more: bool,
}

impl<'a> Repository<'a> {
    pub(super) fn cost(&self, scenario: &Scenario<'_, '_>, at: usize) -> Cost {
        if self.is_timed { scenario.cost(When::At(self.times[at])) } else { Cost::default() }
    }

    /// The name by which rulings know it.
    pub(super) fn name(&self) -> String {
        format!("{}/{}", self.history.name, self.folder)
    }

    /// The commits that have gone from the branch `name`, or else from the one checked out.
    fn gone_from(&self, name: Option<&str>) -> impl Iterator<Item = &Candidate<'a>> {
        self.gone.iter().filter(move |one| branch_of(one).map(local) == name.map(local))
    }
}

impl LineOfWork<'_> {
    pub(super) fn has_solution(&self) -> bool {
        self.candidates.iter().any(|one| one.hand_in.work().is_solution())
    }
}

fn branch_of<'a>(commit: &Candidate<'a>) -> Option<&'a str> {
    if let Source::Commit { branch, .. } = &commit.hand_in.source {
        branch.as_deref()
    } else {
        None
    }
}

fn commit_of<'a>(commit: &Candidate<'a>) -> &'a str {
    commit.hand_in.handed_in.commit.as_deref().unwrap_or_default()
}

impl<'a> Scenario<'_, 'a> {
    /// The commits at these `places`, which lie on `branch`, as hand-ins.
    pub(super) fn open_commits(
        &self,
        repository: &Repository<'a>,
        places: &[usize],
        branch: Option<&str>,
    ) -> Result<Vec<Candidate<'a>>, Vec<Need>> {
        let account = repository.files.account;
        let hand_ins = &self.row.ledger.accounts[account].hand_ins;
        let mut opened = Vec::new();
        let mut needs = Vec::new();
        for &at in places {
            let commit = &repository.history.commits[at].id;
            match hand_ins.get_key_value(&commit_key(commit, repository.folder)) {
                Some((key, hand_in)) if hand_in.is_present => {
                    let when = When::At(repository.times[at]);
                    opened.push(Candidate { when, ..Candidate::new(account, key, hand_in) });
                }
                _ => needs.push(Need::Commit {
                    account: account.to_owned(),
                    commit: commit.clone(),
                    folder: repository.folder.to_owned(),
                    branch: branch.map(str::to_owned),
                }),
            }
        }
        if needs.is_empty() { Ok(opened) } else { Err(needs) }
    }

    /// The lines of `repository`. The one that a `ruling` chose is always among them.
    pub(super) fn lines(
        &self,
        repository: &Repository<'a>,
        ruling: Option<&BranchRuling>,
    ) -> Result<Lines<'a>, Vec<Need>> {
        let history = repository.history;
        // A branch that was ruled on stays a line of its own.
        let is_weighed = |branch: &&Branch| {
            ruling.is_some_and(|ruling| {
                let is_same = |name: &str| local(name) == local(&branch.name);
                ruling.weighed.contains(&history.commits[branch.tip].id)
                    || matches!(&ruling.chosen, Line::Branch { name, .. } if is_same(name))
            })
        };
        let copied = history.branches.iter().filter(|branch| !is_weighed(branch));
        let join = |branch: &Branch| Some(Join { merge: branch.copied_by?, tip: branch.tip });
        let joins: Vec<Join> = copied.filter_map(join).collect();
        let mut head = self.checked_out(repository, &joins)?;
        let mut is_merged = history.ancestors(repository.head);
        for join in &joins {
            let is_joined = history.ancestors(join.tip);
            is_merged.iter_mut().zip(is_joined).for_each(|(merged, joined)| *merged |= joined);
        }
        let chosen = ruling.map(|ruling| &ruling.chosen);
        let deleted = self.deleted_branches(repository, &mut head);
        let files = self.working_tree(repository, &head, ruling);
        let mut lines = Lines {
            all: [head].into_iter().chain(files).collect(),
            has_more: history.has_more_branches,
        };
        let mut seen = Vec::new();
        for (branch, is_chosen) in self.other_branches(repository, &is_merged, chosen) {
            if seen.contains(&branch.tip) {
                continue;
            }
            let own = self.own_places(repository, &branch, &is_merged);
            if own.is_empty() {
                continue;
            }
            if seen.len() == MAX_BRANCHES {
                lines.has_more = true;
                break;
            }
            seen.push(branch.tip);
            let line = self.branch_line(repository, &branch, &own)?;
            if !is_chosen && !self.has_new_work(repository, &line, &lines.all[0], &is_merged)? {
                continue;
            }
            // Of two branches with the same commits that count, the older has the better name.
            match lines.all.iter().skip(1).position(|other| other.answer == line.answer) {
                Some(same) if Some(&lines.all[same + 1].line) == chosen => {}
                Some(same) => lines.all[same + 1] = line,
                None => lines.all.push(line),
            }
        }
        lines.all.extend(deleted);
        Ok(lines)
    }

    /// The line that is checked out.
    fn checked_out(
        &self,
        repository: &Repository<'a>,
        joins: &[Join],
    ) -> Result<LineOfWork<'a>, Vec<Need>> {
        let head = repository.head;
        let name = "the branch that is checked out".to_owned();
        if !repository.is_timed {
            return Ok(LineOfWork {
                line: Line::Head,
                answer: short(&repository.history.commits[head].id).to_owned(),
                name,
                time: Some(repository.times[head]),
                candidates: vec![repository.files.clone()],
                digests: vec![repository.files.digest().to_owned()],
                late_tip: None,
                is_gone: false,
            });
        }
        let joins: Vec<Join> = joins.iter().copied().filter(|join| join.merge < join.tip).collect();
        let places = frontier(repository.history, head, &joins, |at| repository.cost(self, at));
        let own = if places.is_empty() { &[head][..] } else { &places };
        Ok(LineOfWork { name, ..self.line_of(repository, head, &places, own, None)? })
    }

    /// The line of `branch`, whose `own` commits that can count are at these places.
    pub(super) fn branch_line(
        &self,
        repository: &Repository<'a>,
        branch: &Branch,
        own: &[usize],
    ) -> Result<LineOfWork<'a>, Vec<Need>> {
        let places = frontier(repository.history, branch.tip, &[], |at| repository.cost(self, at));
        let commit = repository.history.commits[branch.tip].id.clone();
        Ok(LineOfWork {
            line: Line::Branch { name: branch.name.clone(), commit },
            name: format!("the {} `{}`", if branch.is_tag { "tag" } else { "branch" }, branch.name),
            ..self.line_of(repository, branch.tip, &places, own, Some(&branch.name))?
        })
    }

    /// The line that ends at `tip`, with the commits at `places`, of which some are its `own`.
    fn line_of(
        &self,
        repository: &Repository<'a>,
        tip: usize,
        places: &[usize],
        own: &[usize],
        branch: Option<&str>,
    ) -> Result<LineOfWork<'a>, Vec<Need>> {
        let last = own[own.len() - 1];
        let own = self.open_commits(repository, own, branch)?;
        let mut candidates = self.open_commits(repository, places, None)?;
        let is_replaced = |gone: &Candidate<'_>| {
            let is_later = |one: &Candidate<'_>| one.time() >= gone.time();
            candidates
                .iter()
                .any(|one| is_later(one) && self.cost(one.when) <= self.cost(gone.when))
        };
        let gone = repository.gone_from(branch).filter(|gone| !is_replaced(gone));
        let gone: Vec<_> =
            gone.filter(|gone| self.cost(gone.when).is_accepted()).cloned().collect();
        candidates.extend(gone.into_iter().filter(|_| repository.is_timed));
        Ok(LineOfWork {
            line: Line::Head,
            answer: short(&repository.history.commits[last].id).to_owned(),
            name: String::new(),
            time: Some(repository.times[last]),
            digests: own.iter().map(|one| one.digest().to_owned()).collect(),
            candidates,
            late_tip: (!repository.cost(self, tip).is_accepted()).then_some(tip),
            is_gone: false,
        })
    }

    /// The line of the working tree, if that has changes or was chosen by the `ruling`.
    fn working_tree(
        &self,
        repository: &Repository<'a>,
        head: &LineOfWork<'a>,
        ruling: Option<&BranchRuling>,
    ) -> Option<LineOfWork<'a>> {
        let today = &repository.files;
        let ruling = ruling.filter(|ruling| ruling.chosen == Line::Files);
        let is_chosen = |files: &Candidate<'_>| {
            ruling.is_some_and(|ruling| ruling.weighed.contains(files.digest()))
        };
        let head_id = &repository.history.commits[repository.head].id;
        let committed = head.candidates.iter().find(|one| commit_of(one) == head_id);
        let has_changes = today.hand_in.work().is_package()
            && committed.is_some_and(|commit| {
                commit.digest() != today.digest() || has_new_doubts(today, &head.candidates)
            });
        let mut trees = self.row.hand_ins(today.account, |source| *source == Source::WorkingTree);
        let files =
            if has_changes || is_chosen(today) { today.clone() } else { trees.find(is_chosen)? };
        repository.is_timed.then(|| LineOfWork {
            line: Line::Files,
            answer: FILES.to_owned(),
            name: "the uncommitted files, treated as on time".to_owned(),
            time: None,
            digests: vec![files.digest().to_owned()],
            late_tip: None,
            is_gone: !files.hand_in.is_present,
            candidates: vec![Candidate { when: When::DaysLate(0), ..files }],
        })
    }

    /// The lines of the branches that were deleted. Those that were merged become part of `head`.
    fn deleted_branches(
        &self,
        repository: &Repository<'a>,
        head: &mut LineOfWork<'a>,
    ) -> Vec<LineOfWork<'a>> {
        let history = repository.history;
        let mut names: Vec<&str> = repository.gone.iter().filter_map(branch_of).collect();
        names.retain(|name| {
            history.branches.iter().all(|branch| local(&branch.name) != local(name))
        });
        names.sort_unstable();
        names.dedup();
        let mut lines = Vec::new();
        for name in names {
            let mut commits: Vec<Candidate<'a>> =
                repository.gone_from(Some(name)).cloned().collect();
            commits.retain(|one| !repository.is_timed || self.cost(one.when).is_accepted());
            commits.sort_by_key(Candidate::time);
            let Some(last) = commits.last().cloned() else { continue };
            commits.dedup_by(|later, earlier| {
                let is_same_cost = self.cost(later.when) == self.cost(earlier.when);
                is_same_cost && {
                    earlier.clone_from(later);
                    true
                }
            });
            let is_squash = |one: &Commit| one.is_squash && Some(one.time) >= last.time();
            let squash = history.commits.iter().rposition(is_squash);
            let is_copy =
                |one: &Candidate<'_>| one.digest() == last.digest() && one.time() >= last.time();
            if squash.is_some() || head.candidates.iter().any(is_copy) {
                // The squashed commit is the later one, whatever time it is given.
                let is_earlier = |one: &Candidate<'_>| {
                    squash.is_none_or(|at| self.cost(one.when) < repository.cost(self, at))
                };
                commits.retain(|one| repository.is_timed && is_earlier(one));
                head.candidates.extend(commits);

                continue;
            }
            lines.push(LineOfWork {
                line: Line::Branch { name: name.to_owned(), commit: commit_of(&last).to_owned() },
                answer: short(commit_of(&last)).to_owned(),
                name: format!("the deleted branch `{name}`"),
                time: last.time(),
                digests: commits.iter().map(|one| one.digest().to_owned()).collect(),
                candidates: commits,
                late_tip: None,
                is_gone: true,
            });
        }
        lines
    }

    /// The branches and tags that may be lines, each with whether it is the `chosen` one.
    fn other_branches(
        &self,
        repository: &Repository<'a>,
        is_merged: &[bool],
        chosen: Option<&Line>,
    ) -> Vec<(Branch, bool)> {
        let history = repository.history;
        let kept = chosen.and_then(|chosen| {
            let Line::Branch { name, commit } = chosen else { return None };
            let same = history.branches.iter().find(|branch| local(&branch.name) == local(name));
            let by_commit = || {
                Some(Branch {
                    name: name.clone(),
                    tip: history.position(commit)?,
                    ..Branch::default()
                })
            };
            same.cloned().or_else(by_commit)
        });
        // A tag may mark the work that was handed in, before the student went on.
        let is_line = |branch: &Branch| {
            branch.tip != repository.head && (branch.is_tag || !is_merged[branch.tip])
        };
        let others = history.branches.iter().cloned().map(|branch| (branch, false));
        let all = kept.map(|branch| (branch, true)).into_iter().chain(others);
        let may_be_run = |branch: &Branch| self.row.policy.takes_runs || !is_merged[branch.tip];
        all.filter(|(branch, is_chosen)| is_line(branch) && (*is_chosen || may_be_run(branch)))
            .collect()
    }

    /// The places of the commits of `branch` that can count and are not merged.
    fn own_places(
        &self,
        repository: &Repository<'a>,
        branch: &Branch,
        is_merged: &[bool],
    ) -> Vec<usize> {
        let history = repository.history;
        let mut places = frontier(history, branch.tip, &[], |at| repository.cost(self, at));
        places.retain(|at| !is_merged[*at] || *at == branch.tip);
        if history.is_detached && history.ancestors(branch.tip)[repository.head] {
            places.retain(|at| repository.is_timed && !repository.cost(self, *at).is_late);
        }
        places
    }

    /// Whether `line` has sources that neither `head` nor the commit at which they part had as
    /// early.
    fn has_new_work(
        &self,
        repository: &Repository<'a>,
        line: &LineOfWork<'a>,
        head: &LineOfWork<'a>,
        is_merged: &[bool],
    ) -> Result<bool, Vec<Need>> {
        let history = repository.history;
        let Line::Branch { commit, .. } = &line.line else { return Ok(true) };
        let tip = history.position(commit).filter(|tip| !is_merged[*tip]);
        let is_own = tip.map(|tip| history.ancestors(tip)).unwrap_or_default();
        let fork = (0..is_own.len()).find(|at| is_own[*at] && is_merged[*at]);
        let known =
            [&head.candidates[..], &self.open_commits(repository, fork.as_slice(), None)?].concat();
        let cost = |one: &Candidate<'_>| {
            if repository.is_timed { self.cost(one.when) } else { Cost::default() }
        };
        let is_new = |one: &Candidate<'_>| {
            let is_twin =
                |other: &Candidate<'_>| other.digest() == one.digest() && cost(other) <= cost(one);
            (one.hand_in.work().is_solution() && !known.iter().any(is_twin))
                || has_new_doubts(one, &known)
        };
        Ok(line
            .candidates
            .iter()
            .filter(|one| line.digests.iter().any(|own| own == one.digest()))
            .any(is_new))
    }
}

/// Whether `candidate` has files in doubt that none of `known` has.
fn has_new_doubts(candidate: &Candidate<'_>, known: &[Candidate<'_>]) -> bool {
    let known: Vec<&Doubt> = known.iter().flat_map(file_doubts).collect();
    file_doubts(candidate).any(|doubt| !known.iter().any(|other| other.has_same_problem(doubt)))
}

/// Returns the doubts about the files of `candidate` that the instructor may be asked about.
fn file_doubts<'a>(candidate: &Candidate<'a>) -> impl Iterator<Item = &'a Doubt> + use<'a> {
    let reading = &candidate.hand_in.readings[0];
    reading.doubts.iter().chain(reading.which_work.as_deref()).filter(|doubt| !doubt.is_silent)
}
