//! Examples for repositories. Commits are listed newest first.

use class_ledger::history::{Branch, History};

use crate::check;
use crate::class::{Class, time};

/// Turns the newest commit into the branch `lab`, which forks from the oldest commit.
fn fork(history: &mut History) {
    history.head = Some(1);
    history.commits[0].parents = vec![history.commits.len() - 1];
    history.branches.push(Branch { name: "lab".to_owned(), ..Branch::default() });
}

fn by_assistant(history: &mut History) {
    "ta".clone_into(&mut history.commits[0].author);
    "ta@example.edu".clone_into(&mut history.commits[0].email);
    committed_by_assistant(history);
}

fn committed_by_assistant(history: &mut History) {
    "ta".clone_into(&mut history.commits[0].committer);
    "ta@example.edu".clone_into(&mut history.commits[0].committer_email);
}

fn committed_by_github(history: &mut History) {
    "GitHub".clone_into(&mut history.commits[0].committer);
    "noreply@github.com".clone_into(&mut history.commits[0].committer_email);
}

/// Turns the newest commit into a merge commit that brings in all commits after the oldest.
fn merge(history: &mut History) {
    history.commits[0].parents = vec![history.commits.len() - 1, 1];
}

#[test]
fn the_best_commit_of_each_day_is_selected() {
    check(&[
        (
            "the last before the deadline",
            |class| {
                class.clone_repository(&[("bad", -1), ("a", -9), ("starter", -99)], |_| {});
            },
            "bad 0",
        ),
        (
            "a late commit that is better",
            |class| {
                class.clone_repository(&[("b", 25), ("bad", -1), ("starter", -99)], |_| {});
            },
            "b 0.8",
        ),
        (
            "a late commit that is no better",
            |class| {
                class.clone_repository(&[("b", 25), ("a", -1), ("starter", -99)], |_| {});
            },
            "a 1",
        ),
        (
            "the working tree without a deadline",
            |class| {
                class.policy.late = None;
                class.clone_repository(&[("bad", 25), ("a", -1)], |_| {});
            },
            "bad 0",
        ),
    ]);
}

#[test]
fn uncertain_dates_are_questioned() {
    check(&[
        (
            "rebased",
            |class| {
                class.clone_repository(&[("a", 25), ("starter", -99)], |history| {
                    history.commits[0].authored = time(-1)
                });
            },
            "a 0.8, asks written/accept",
        ),
        (
            "squashed",
            |class| {
                class.clone_repository(&[("a", 25), ("starter", -99)], |history| {
                    history.commits[0].is_squash = true
                });
            },
            "a 0.8, asks earlier/accept",
        ),
        (
            "dated in the future",
            |class| {
                class.clone_repository(&[("a", 900), ("starter", -99)], |_| {});
            },
            "a 0, asks earlier/accept",
        ),
        (
            "older than its parent",
            |class| {
                class.clone_repository(&[("b", -1), ("bad", 25), ("starter", -99)], |_| {});
            },
            "b 0.8, asks written/later/accept",
        ),
        (
            "rewritten",
            |class| {
                class.clone_repository(&[("a", 1), ("starter", -99)], |_| {});
                class.next_download();
                class.clone_repository(&[("b", -1), ("starter", -99)], |_| {});
            },
            "b 0.9, asks written/accept",
        ),
        (
            "a late stranger",
            |class| {
                class.clone_repository(&[("b", 25), ("bad", -1), ("starter", -99)], by_assistant);
            },
            "b 0.8, asks staff/accept",
        ),
        (
            "the staff",
            |class| {
                class.policy.staff = vec!["ta".to_owned()];
                class.clone_repository(&[("b", 25), ("bad", -1), ("starter", -99)], by_assistant);
            },
            "b 1",
        ),
        (
            "a shallow clone",
            |class| {
                class.clone_repository(&[("a", 1)], |history| history.is_shallow = true);
            },
            "a 0.9, asks accept",
        ),
    ]);
}

/// Creates a repository with one late commit, which contains the solution.
fn late_commit(class: &mut Class, change: impl Fn(&mut History)) {
    class.clone_repository(&[("a", 25), ("starter", -99)], change);
}

/// Creates a repository with one late commit that a merge commit brings in at the same time.
fn merged_late_commit(class: &mut Class, change: impl Fn(&mut History)) {
    class.clone_repository(&[("merge", 25), ("a", 25), ("starter", -99)], |history| {
        merge(history);
        change(history);
    });
}

#[test]
fn a_late_commit_by_another_committer_may_be_a_squash() {
    check(&[
        ("an ordinary commit", |class| late_commit(class, |_| {}), "a 0.8"),
        ("an edit on GitHub's website", |class| late_commit(class, committed_by_github), "a 0.8"),
        (
            "the student's second address",
            |class| late_commit(class, |history| history.commits[0].committer_email.push('2')),
            "a 0.8",
        ),
        (
            "fast-forwarded by the staff",
            |class| {
                class.policy.staff = vec!["ta".to_owned()];
                late_commit(class, committed_by_assistant);
            },
            "a 0.8, asks earlier/accept",
        ),
        (
            "rebased by the staff",
            |class| {
                late_commit(class, |history| {
                    committed_by_assistant(history);
                    history.commits[0].authored = time(-1);
                });
            },
            "a 0.8, asks written/accept",
        ),
        (
            "a fix that one of the staff wrote and another committed",
            |class| {
                class.policy.staff = vec!["ta".to_owned()];
                class.clone_repository(&[("b", 25), ("bad", -1), ("starter", -99)], |history| {
                    by_assistant(history);
                    "professor".clone_into(&mut history.commits[0].committer);
                    history.commits[0].committer_email.clear();
                });
            },
            "b 1",
        ),
    ]);
}

#[test]
fn a_late_commit_that_was_merged_immediately_may_be_a_squash() {
    check(&[
        (
            "merged immediately",
            |class| merged_late_commit(class, |_| {}),
            "merge 0.8, asks earlier/accept",
        ),
        (
            "the work was on time",
            |class| {
                merged_late_commit(class, |_| {});
                class.answer("earlier");
            },
            "a 1",
        ),
        (
            "merged an hour later",
            |class| merged_late_commit(class, |history| history.commits[0].time = time(26)),
            "merge 0.8",
        ),
        ("merged on GitHub", |class| merged_late_commit(class, committed_by_github), "merge 0.8"),
        (
            "merged by `git pull`",
            |class| merged_late_commit(class, |history| history.commits[0].parents.reverse()),
            "merge 0.8",
        ),
        (
            "the branch still ends with the commit",
            |class| {
                let branch = Branch { name: "lab".to_owned(), tip: 1, ..Branch::default() };
                merged_late_commit(class, |history| history.branches.push(branch.clone()));
            },
            "merge 0.8",
        ),
        (
            "merged with another commit",
            |class| {
                let commits = [("merge", 25), ("a", 25), ("bad", 25), ("starter", -99)];
                class.clone_repository(&commits, merge);
            },
            "merge 0.8",
        ),
    ]);
}

#[test]
fn one_branch_is_selected() {
    check(&[
        (
            "another branch is better",
            |class| {
                class.clone_repository(&[("b", -1), ("bad", -2), ("starter", -99)], fork);
            },
            "bad 0, asks b/accept",
        ),
        (
            "another branch is no better",
            |class| {
                class.clone_repository(&[("b", -1), ("a", -2), ("starter", -99)], fork);
            },
            "a 1",
        ),
        (
            "only the starter is checked out",
            |class| {
                class.clone_repository(&[("b", -1), ("starter", -99)], fork);
            },
            "b 1",
        ),
        (
            "the configured branch",
            |class| {
                class.policy.branch = Some("lab".to_owned());
                class.clone_repository(&[("bad", -1), ("a", -2), ("starter", -99)], fork);
            },
            "bad 0",
        ),
    ]);
}
