//! Examples for repositories. Commits are listed newest first.

use class_late_work::lateness::Late;
use class_ledger::branch_answer::BranchAnswer;
use class_ledger::history::{Branch, History};

use crate::check;
use crate::class::{Class, time, zoned};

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
fn late_commit_is_graded_only_if_better_than_the_last_on_time_commit() {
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
fn grader_asks_the_instructor_about_unreliable_commit_dates() {
    check(&[
        (
            "rebased",
            |class| {
                class.clone_repository(&[("a", 25), ("starter", -99)], |history| {
                    history.commits[0].authored = time(-1);
                });
            },
            "a 0.8, asks written/accept",
        ),
        (
            "squashed",
            |class| {
                class.clone_repository(&[("a", 25), ("starter", -99)], |history| {
                    history.commits[0].is_squash = true;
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
fn grader_asks_whether_a_late_commit_by_another_committer_is_a_squash() {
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
            "a request that one of the staff opened and another merged",
            |class| {
                class.policy.staff = vec!["ta".to_owned()];
                class.clone_repository(&[("b", 25), ("bad", -1), ("starter", -99)], |history| {
                    by_assistant(history);
                    "professor".clone_into(&mut history.commits[0].committer);
                    history.commits[0].committer_email.clear();
                });
            },
            "b 0.8, asks earlier/accept",
        ),
    ]);
}

#[test]
fn grader_asks_whether_an_immediately_merged_late_commit_is_a_squash() {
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
fn grader_selects_one_branch_to_grade_or_asks_the_instructor() {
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

/// Creates a repository from `commits`, and sets `branch` to the branch that ends at `bad`.
fn configured_branch(class: &mut Class, commits: &[(&str, i64)], change: impl Fn(&mut History)) {
    class.policy.branch = Some("lab".to_owned());
    class.clone_repository(commits, |history| {
        let tip = history.position("bad").expect("a commit");
        history.branches.push(Branch { name: "lab".to_owned(), tip, ..Branch::default() });
        change(history);
    });
}

/// The commit `fix` follows the merged branch.
const FIXED: &[(&str, i64)] = &[("fix", -1), ("bad", -2), ("starter", -99)];

/// With [`fork`], the commit `other` is on a third branch.
const FIXED_WITH_OTHER: &[(&str, i64)] =
    &[("other", -1), ("fix", 25), ("bad", -2), ("starter", -99)];

fn fork_other(history: &mut History) {
    fork(history);
    "other".clone_into(&mut history.branches[1].name);
}

#[test]
fn grader_asks_about_fixes_committed_after_the_graded_branch_was_merged() {
    check(&[
        ("a fix", |class| configured_branch(class, FIXED, |_| {}), "bad 0, asks fix/accept"),
        (
            "a fix after a squash",
            |class| {
                let commits = [("fix", -1), ("bad copy", -2), ("bad", -3), ("starter", -99)];
                configured_branch(class, &commits, |history| {
                    history.commits[1].parents = vec![3];
                    history.branches[0].copied_by = Some(1);
                });
            },
            "bad 0, asks fix/accept",
        ),
        (
            "a fix without a deadline",
            |class| {
                class.policy.late = None;
                configured_branch(class, FIXED, |_| {});
            },
            "bad 0, asks fix/accept",
        ),
        (
            "a late fix, and another branch",
            |class| configured_branch(class, FIXED_WITH_OTHER, fork_other),
            "bad 0, asks fix/accept",
        ),
        (
            "a fix that is too late",
            |class| configured_branch(class, &[("fix", 99), ("bad", -2), ("starter", -99)], |_| {}),
            "bad 0",
        ),
        (
            "later work that is no better",
            |class| configured_branch(class, &[("bad2", -1), ("bad", -2), ("starter", -9)], |_| {}),
            "bad 0",
        ),
        (
            "a tag",
            |class| configured_branch(class, FIXED, |history| history.branches[0].is_tag = true),
            "bad 0",
        ),
    ]);
}

/// Answers the question about [`FIXED_WITH_OTHER`] with `choice`.
fn answer_about_fix(class: &mut Class, choice: &str) {
    configured_branch(class, FIXED_WITH_OTHER, fork_other);
    let doubt = class.grade().grades.remove(0).doubts.remove(0);
    let chosen = doubt.line_for(choice).expect("a line");
    let answer = BranchAnswer { chosen, ..*doubt.branch_answer.expect("a doubt about branches") };
    class.ledger.branch_answers.insert(answer.repository.clone(), answer);
}

#[test]
fn unrelated_branches_stay_ignored_after_the_instructor_chooses_a_commit() {
    check(&[
        ("the fix counts", |class| answer_about_fix(class, "fix"), "fix 0.8"),
        ("the branch counts", |class| answer_about_fix(class, "accept"), "bad 0"),
        (
            "the setting has changed since the answer",
            |class| {
                answer_about_fix(class, "fix");
                class.policy.branch = Some("other".to_owned());
            },
            "other 1",
        ),
    ]);
}

#[test]
fn best_commit_is_found_among_more_than_eleven_late_days() {
    let mut class = Class::new();
    class.policy.late = Late::new(Some(zoned(0)), None, Some(5.0)).expect("valid");
    let ids: Vec<String> = (0..15)
        .map(|day| if day == 12 { "good".to_owned() } else { format!("bad{day}") })
        .collect();
    let mut commits: Vec<(&str, i64)> =
        ids.iter().map(String::as_str).zip((0..).step_by(24)).collect();
    commits.reverse();
    class.clone_repository(&commits, |_| {});
    assert_eq!(crate::describe(&class.grade().grades[0]), "good 0.4");
}
