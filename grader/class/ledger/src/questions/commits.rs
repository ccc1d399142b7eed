//! Doubts about the dates of commits, and about incomplete clones.

use jiff::Timestamp;
use reports::class::Topic;

use super::{Completeness, TypedDoubt};
use crate::doubt::{Doubt, Role};
use crate::history::{Commit, short};
use crate::stored_keys;

/// The word that the instructor gives to `--answer` to use the dates that are written in the
/// commits.
const WRITTEN: &str = "written";
/// The word that the instructor gives to `--answer` to use the date of a commit's parent.
const EARLIER: &str = "earlier";

/// Which of git's two dates is used for all commits of a repository.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum DateField {
    Committer,
    Author,
}

/// Creates the question for a `commit` that was rebased or amended after the deadline.
/// `was_written_late` is true if the commit's author date is also after the deadline.
pub(crate) fn rebased(row: &str, commit: &Commit, was_written_late: bool) -> TypedDoubt<DateField> {
    let id = short(&commit.id);
    let written = if was_written_late { "also after the deadline" } else { "before the deadline" };
    let text = format!(
        "Commit {id} was rebased or amended after the deadline. The commit's author date is \
         {written}. Which dates should be used for the late penalty?"
    );
    TypedDoubt::new(Doubt::new(Topic::Commit, &[row, &stored_keys::rebased_commit(id)], &text))
        .with_answer(
            DateField::Author,
            WRITTEN,
            "use the author dates, which show when the commits were first written",
            Role::IfBetter,
        )
        .named("author-dates")
        .with_accept(
            DateField::Committer,
            "committer-dates",
            "use the committer dates, which show when the commits were last changed",
        )
        .shared_as(
            &["rebased"],
            "{} students have commits that were rebased or amended after the deadline. Which dates \
             should be used for the late penalty?",
        )
}

/// Which date is used for the late penalty if a commit's date may be later than the real work: the
/// commit's own date, or the date of its parent.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum CommitDate {
    Own,
    Parent,
}

/// Creates the question for a `commit` whose date is in the future.
pub(crate) fn dated_in_future(repository: &str, commit: &Commit) -> TypedDoubt<CommitDate> {
    let id = short(&commit.id);
    let text = format!(
        "Commit {id} is dated in the future, so the committer's clock was wrong. Which date should \
         be used for the late penalty? To use a date that is not offered, set `submitted` in the \
         `--exceptions` file."
    );
    TypedDoubt::new(Doubt::new(Topic::Commit, &[repository, "future", id], &text))
        .with_answer(
            CommitDate::Parent,
            EARLIER,
            "use the date of the parent commit",
            Role::IfDifferent,
        )
        .named("parent-date")
        .with_accept(
            CommitDate::Own,
            "future-date",
            "use the commit's own date, although that date is in the future",
        )
}

/// The date that is used for a commit that is older than its parent.
#[derive(Clone, Copy)]
pub(crate) enum InvertedDate {
    Own,
    NextCommit,
    LatestAncestor,
}

/// Creates the question for a `commit` that has an earlier date than one of its ancestors.
pub(crate) fn older_than_parent(repository: &str, commit: &Commit) -> TypedDoubt<InvertedDate> {
    let id = short(&commit.id);
    let text = format!(
        "Commit {id} has an earlier date than a commit that precedes it, so a computer's clock was \
         wrong. Which date should be used for the late penalty? To use a date that is not offered, \
         set `submitted` in the `--exceptions` file."
    );
    TypedDoubt::new(Doubt::new(Topic::Commit, &[repository, "clock", id], &text))
        .with_answer(InvertedDate::Own, WRITTEN, "use each commit's own date", Role::IfBetter)
        .named("own-date")
        .with_answer(
            InvertedDate::NextCommit,
            "later",
            "use the date of the next commit, or the current time if there is no next commit",
            Role::IfDifferent,
        )
        .named("next-date")
        .with_accept(
            InvertedDate::LatestAncestor,
            "preceding-date",
            "use the latest date among the preceding commits",
        )
}

/// Creates the question for a `commit` that looks like a squash merge after the deadline. The clone
/// does not contain the original commits, so their dates are unknown.
pub(crate) fn squashed(repository: &str, commit: &Commit) -> TypedDoubt<CommitDate> {
    const ADVICE: &str = "Was the work finished on time, or is it a fix by your staff? To let \
        `grader` check the original commits, fetch them in each clone. For GitHub, run \
        `git fetch origin '+refs/pull/*/head:refs/remotes/pull/*'`. For GitLab, run \
        `git fetch origin '+refs/merge-requests/*/head:refs/remotes/merge-requests/*'`. You can \
        also set `submitted` in the `--exceptions` file.";
    let id = short(&commit.id);
    let text = format!(
        "Commit {id} looks like a pull request or merge request that was squashed after the \
         deadline. The clone does not contain the original commits. {ADVICE}"
    );
    let for_many = format!(
        "{{}} students have commits that look like pull requests or merge requests that were \
         squashed after the deadline. The clones do not contain the original commits. {ADVICE}"
    );
    TypedDoubt::new(Doubt::new(Topic::Commit, &[repository, "squashed", id], &text))
        .with_answer(
            CommitDate::Parent,
            EARLIER,
            "yes, use the date of the last commit before the merge",
            Role::IfBetter,
        )
        .named("date-before-merge")
        .with_accept(CommitDate::Own, "merge-date", "no, use the date of the merge")
        .shared_as(&["squashed"], &for_many)
}

/// Whether a late commit by an unknown author is the work of the student or of the course staff.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Author {
    Student,
    Staff,
}

/// Creates the question for a late `commit` whose author made no commit before the deadline. The
/// author may be a member of the course staff.
pub(crate) fn unknown_author(repository: &str, commit: &Commit) -> TypedDoubt<Author> {
    const QUESTION: &str = "Is this author a member of your course staff? If so, you can also add \
                            the e-mail address to `staff` in the `[class]` table of `grader.toml`.";
    let Commit { id, author, email, .. } = commit;
    let text = format!(
        "The late commit {} was written by {author} <{email}>, who does not appear to be the \
         student. {QUESTION}",
        short(id)
    );
    let for_many = format!(
        "The repositories of {{}} students contain late commits by {author} <{email}>, who does \
         not appear to be one of these students. {QUESTION}"
    );
    TypedDoubt::new(Doubt::new(Topic::Commit, &[repository, "staff", email], &text))
        .with_answer(
            Author::Staff,
            "staff",
            "yes, this author's commits do not make the student's work late",
            Role::IfBetter,
        )
        .with_accept(
            Author::Student,
            "student",
            "no, treat this author's commits as the student's late work",
        )
        .shared_as(&["staff", author, email], &for_many)
}

/// Which dates are used if a student rewrote the git history after a late commit was graded: the
/// dates of the new commits, or the date of the replaced commit.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum RewrittenDates {
    Own,
    OfReplacedCommit,
}

/// Creates the question for a rewritten git history, in which commits with earlier dates have
/// replaced a graded commit. `replaced_at` is the date of the replaced commit.
pub(crate) fn history_rewritten(row: &str, replaced_at: Timestamp) -> TypedDoubt<RewrittenDates> {
    let text = "The repository's history was rewritten after a late commit was graded, and the new \
                commits have earlier dates. Which dates should be used for the late penalty?";
    let facts = [row, &replaced_at.to_string(), stored_keys::REWRITTEN_HISTORY];
    TypedDoubt::new(Doubt::new(Topic::Commit, &facts, text))
        .with_answer(
            RewrittenDates::Own,
            WRITTEN,
            "use the dates that the commits have now",
            Role::IfBetter,
        )
        .named("new-dates")
        .with_accept(
            RewrittenDates::OfReplacedCommit,
            "replaced-dates",
            "treat the new commits as at least as late as the replaced commit",
        )
}

/// Whether a student's files count as on time if the repository has no readable commit.
#[derive(Clone, Copy)]
pub(crate) enum UndatedFiles {
    OnTime,
    TooLate,
}

/// Creates the question for a repository in which git cannot read any commit. `digest` is the hash
/// of the files in the working tree.
pub(crate) fn no_readable_commit(row: &str, digest: &str) -> TypedDoubt<UndatedFiles> {
    let text = "The student's repository contains no readable commit, so the submission time is \
                unknown. Should the files be graded as on time? If not, clone the repository \
                again.";
    TypedDoubt::new(Doubt::new(Topic::Commit, &[row, "gap", digest], text))
        .with_possibility(UndatedFiles::TooLate, Role::IfDifferent)
        .with_accept(UndatedFiles::OnTime, "on-time", "yes, grade the files without a late penalty")
}

/// The way in which a clone is incomplete.
#[derive(Clone, Copy)]
pub(crate) enum PartialClone {
    Shallow,
    SingleBranch,
}

/// Creates the question for an incomplete clone, which may lack the commit that should be graded.
/// `oldest` identifies the oldest commit in the clone.
pub(crate) fn partial_clone(
    row: &str,
    clone: PartialClone,
    oldest: &str,
) -> TypedDoubt<Completeness> {
    let (key, text) = match clone {
        PartialClone::Shallow => (
            "gap",
            "The clone is shallow, so commits from before the deadline may be missing. Should only \
             the available commits be graded? If not, run `git fetch --unshallow` in the clone.",
        ),
        PartialClone::SingleBranch => (
            stored_keys::SINGLE_BRANCH,
            "The clone contains only one branch, and that branch contains no solution. Should only \
             the available commits be graded? If not, clone the repository again without `--depth` \
             and `--single-branch`.",
        ),
    };
    TypedDoubt::about_missing_work(
        Doubt::new(Topic::Commit, &[row, key, oldest], text),
        "available-commits",
        "yes, grade only the commits that the clone contains",
    )
    .shared_as(&["partial-clone", key], text)
}
