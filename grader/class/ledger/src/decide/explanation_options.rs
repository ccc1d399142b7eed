//! Builds the options with which the instructor can make or withdraw a ruling about a hand-in.

use reports::class::RulingOption;

use super::candidate::Candidate;
use super::row::RowContext;
use crate::download;
use crate::hand_in::Kind;
use crate::policy::Student;

/// Returns the command-line options that `--explain` suggests for the hand-in `candidate`, such as
/// `--use` and `--ignore`. `is_graded` is true if the student's grade comes from this hand-in.
pub(super) fn list(
    row: &RowContext<'_>,
    candidate: &Candidate<'_>,
    is_graded: bool,
) -> Vec<RulingOption> {
    let ledger = row.ledger;
    let hand_in = candidate.hand_in;
    let label = hand_in.label(candidate.account);
    let own = [row.student];
    let mut downloads: Vec<usize> =
        hand_in.downloads.iter().filter_map(|id| ledger.download_index(id)).collect();
    downloads.sort_unstable();
    let first_download = downloads.first().map(|index| download::label(*index));

    if ledger.ignore_order(candidate.account, hand_in).is_some() {
        return vec![for_students("withdraw your ruling", "--withdraw", &own, &label)];
    }
    if let Some(download) = first_download.as_ref().filter(|_| ledger.ignores_downloads_of(hand_in))
    {
        return vec![RulingOption::new("use that download again", &["--withdraw", download])];
    }
    let mut options = Vec::new();
    let (chosen_for, not_chosen_for): (Vec<&Student>, Vec<&Student>) =
        team(row).into_iter().partition(|student| {
            ledger.choice_for(student).is_some_and(|(id, _)| candidate.has_id(id))
        });
    if chosen_for.iter().any(|student| student.id == row.student.id) {
        options.push(for_students("withdraw your choice", "--withdraw", &chosen_for, &label));
    } else if !is_graded && candidate.kind() != Kind::Repair && hand_in.work().is_package() {
        // Suggest `--use` for the whole team only if the hand-in is the current team's own work.
        // Otherwise the student has probably changed teams, and the partners keep their grades.
        let is_of_team = row.relation(candidate) == super::teams::Relation::Own;
        let students = if is_of_team { &not_chosen_for[..] } else { &own };
        let purpose =
            if students.len() > 1 { "grade it for the whole team" } else { "grade it instead" };
        options.push(for_students(purpose, "--use", students, &label));
    }
    options.push(for_students("ignore it", "--ignore", &own, &label));
    // Ignoring the only download would leave nothing to grade.
    if let Some(download) = first_download.filter(|_| ledger.downloads.len() > 1) {
        let purpose = "ignore the whole download in which it first appeared";
        options.push(RulingOption::new(purpose, &["--ignore", &download]));
    }
    options
}

/// Returns the student of `row`, followed by the student's current partners.
fn team<'a>(row: &RowContext<'a>) -> Vec<&'a Student> {
    let mut team = vec![row.student];
    if let Some(account) = row.student.accounts.first() {
        let members = row.policy.students.of_account(account);
        team.extend(members.filter(|member| member.id != row.student.id));
    }
    team
}

/// Creates an option that repeats `flag` for each of `students`, as in `--use ann=1a2b3c4d`.
fn for_students(purpose: &str, flag: &str, students: &[&Student], label: &str) -> RulingOption {
    let values: Vec<String> =
        students.iter().map(|student| format!("{}={label}", student.id)).collect();
    let words: Vec<&str> = values.iter().flat_map(|value| [flag, value]).collect();
    RulingOption::new(purpose, &words)
}
