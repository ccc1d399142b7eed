//! Applies `--use`, `--ignore` and `--withdraw` to the ledger, and prints the rulings in force.
//!
//! A value is either a download, such as `download-2`, or a hand-in, such as `ann=1a2b3c4d`.
//! Rulings about downloads are applied first, because they determine which students have rows.

use std::collections::BTreeSet;
use std::fmt::Write;

use class_late_work::time::shown;
use class_ledger::grade::Need;
use class_ledger::hand_in::{HandIn, HandInId, Kind, Source};
use class_ledger::ledger::Ledger;
use class_ledger::policy::Student;
use class_ledger::ruling::Order;
use class_ledger::{describe_download, download};
use jiff::Timestamp;
use protocol::harmless;
use reports::replay;

use crate::class::DecidedClass;
use crate::exit::{Result, Stop};
use crate::plan::ClassPlan;
use crate::row_lookup::{find_row_ids, named_rows};

/// Minimum number of characters that identify a commit. This is the length of git's short IDs.
const MIN_COMMIT_CHARS: usize = 7;

/// The values of `--use`, `--ignore` and `--withdraw`. With these options, the instructor makes or
/// cancels a ruling (a decision about which submission or download to grade).
#[derive(Debug, Default)]
pub(crate) struct RulingArgs {
    uses: Vec<String>,
    ignores: Vec<String>,
    withdrawals: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Action {
    Use,
    Ignore,
    Withdraw,
}

impl Action {
    fn flag(self) -> &'static str {
        match self {
            Self::Use => "--use",
            Self::Ignore => "--ignore",
            Self::Withdraw => "--withdraw",
        }
    }

    fn error(self, value: &str, problem: &str) -> Stop {
        Stop::usage(format!("cannot apply `{} {}`: {problem}", self.flag(), harmless::line(value)))
    }
}

impl RulingArgs {
    pub(crate) fn new(uses: Vec<String>, ignores: Vec<String>, withdrawals: Vec<String>) -> Self {
        Self { uses, ignores, withdrawals }
    }

    /// Returns each command-line value together with its option (`--withdraw`, `--ignore` or
    /// `--use`). The `--withdraw` values come first, so that one command can cancel an earlier
    /// decision and make a new one.
    fn values(&self) -> impl Iterator<Item = (Action, &str)> {
        let by_action = [
            (Action::Withdraw, &self.withdrawals),
            (Action::Ignore, &self.ignores),
            (Action::Use, &self.uses),
        ];
        by_action
            .into_iter()
            .flat_map(|(action, values)| values.iter().map(move |value| (action, value.as_str())))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.values().next().is_none()
    }
}

/// Applies each value of `--ignore` and `--withdraw` that refers to a whole download, such as
/// `download-2`. Skips values of the form `STUDENT=SUBMISSION`. Fails on any other value, and on a
/// download that is passed to `--use`.
pub(crate) fn apply_to_downloads(plan: &ClassPlan, ledger: &mut Ledger) -> Result<()> {
    let now = Timestamp::now();
    for (action, value) in plan.rulings.values().filter(|(_, value)| !value.contains('=')) {
        for label in value.split(',').map(str::trim) {
            let Some(index) = download::parse_label(label).filter(|_| action != Action::Use) else {
                let download = if action == Action::Use { "" } else { " or `download-N`" };
                let problem = format!(
                    "expected `STUDENT=SUBMISSION`{download}. Add `--explain STUDENT` to your \
                     usual command to see the possible values"
                );
                return Err(action.error(value, &problem));
            };
            let Some(id) = ledger.downloads.get(index).map(|download| download.id.clone()) else {
                let problem =
                    format!("there is no such download. {}", list_downloads(plan, ledger));
                return Err(action.error(label, &problem));
            };
            if action == Action::Ignore {
                ledger.rule_ignore_download(index, now);
            } else if !ledger.withdraw(now, |order| *order == Order::IgnoreDownload(id.clone())) {
                return Err(action.error(label, "that download is not ignored"));
            }
        }
    }
    Ok(())
}

/// Returns a sentence that lists the downloads of the class.
pub(crate) fn list_downloads(plan: &ClassPlan, ledger: &Ledger) -> String {
    let mut downloads = Vec::new();
    for (index, download) in ledger.downloads.iter().enumerate() {
        downloads.push(describe_download(index, download, &plan.calendar.zone));
    }
    if downloads.is_empty() {
        return "No download has been graded into this grades folder yet".to_owned();
    }
    format!("The grades folder has recorded {}", harmless::line(&downloads.join(", ")))
}

/// Returns an error if the instructor has excluded the current download from grading with
/// `--ignore`. Otherwise returns `None`.
pub(crate) fn refuse_ignored_download(plan: &ClassPlan, ledger: &Ledger) -> Option<Stop> {
    let index = ledger.download_index(&ledger.current_download)?;
    let label = download::label(index);
    ledger.ignores_download(&ledger.current_download).then(|| {
        Stop::usage(format!(
            "`{}` is {label}, which is ignored by your ruling, so no grade was updated. Run the \
             command again with the correct download. To grade this download after all, add \
             `--withdraw {label}`",
            plan.download.display()
        ))
    })
}

/// Applies each value of `--use`, `--ignore` and `--withdraw` that refers to one submission, such
/// as `ann=1a2b3c4d`. Returns whether there was such a value.
pub(crate) fn apply_to_hand_ins(class: &mut DecidedClass) -> Result<bool> {
    let plan = class.plan.clone();
    let mut chosen = Vec::new();
    let mut has_any = false;
    for (action, value) in plan.rulings.values() {
        let Some((names, label)) = value.rsplit_once('=') else { continue };
        has_any = true;
        for index in find_students(class, action, names)? {
            let student = class.policy.students[index].clone();
            let id = find_hand_in(class, &student, &label.trim().to_lowercase())?;
            let result = id.and_then(|id| {
                let is_other = |(other, other_id): &(usize, _)| *other == index && *other_id != id;
                if action == Action::Use && chosen.iter().any(is_other) {
                    let problem = "another `--use` chooses a different submission for this \
                                   student. Pass only one of them";
                    return Err(problem.to_owned());
                }
                chosen.extend((action == Action::Use).then(|| (index, id.clone())));
                apply(action, &student, &id, &mut class.state.ledger)
            });
            result.map_err(|problem| action.error(value, &problem))?;
        }
    }
    choose_for_partners(class, &chosen);
    Ok(has_any)
}

/// Returns the indices of the students that `names` refers to.
fn find_students(class: &DecidedClass, action: Action, names: &str) -> Result<BTreeSet<usize>> {
    let grades = &class.decision.grades;
    let rows = named_rows(grades, &class.roster.members);
    let ids = find_row_ids(action.flag(), &[names.to_owned()], &rows)?;
    Ok(grades.iter().filter(|grade| ids.contains(&grade.row)).map(|grade| grade.student).collect())
}

/// Finds the submission of `student` that has the short ID `label`. `label` can also be the ID of
/// any commit in the student's git repository. The inner error explains why no submission was
/// found.
fn find_hand_in(
    class: &mut DecidedClass,
    student: &Student,
    label: &str,
) -> Result<Result<HandInId, String>> {
    if let Some(id) = find_recorded(&class.state.ledger, student, label) {
        return Ok(Ok(id));
    }
    if let Some(need) = find_commit(&class.state.ledger, student, label) {
        class.recorder.record_needed(&[&need].into(), &mut class.state.ledger)?;
    }
    Ok(find_recorded(&class.state.ledger, student, label).ok_or_else(|| {
        format!(
            "the student has no submission or commit with that ID. Add `{}` to your usual command \
             to see the student's submissions",
            replay::line(["--explain", &student.id])
        )
    }))
}

fn find_recorded(ledger: &Ledger, student: &Student, label: &str) -> Option<HandInId> {
    let mut found = Vec::new();
    for (name, account) in ledger.accounts_of(student) {
        for (key, hand_in) in &account.hand_ins {
            let commit =
                hand_in.handed_in.commit.as_ref().filter(|_| hand_in.kind() == Kind::Commit);
            if hand_in.label(name) == label || commit.is_some_and(|id| is_abbreviation(label, id)) {
                let id = HandInId { account: name.clone(), key: key.clone() };
                found.push((hand_in.is_present, id));
            }
        }
    }
    // If an older grader version graded the class, the ledger may contain the same commit twice.
    // Prefer the entry that is present in the current download.
    found.into_iter().max().map(|(_, id)| id)
}

/// Returns a request to read the commit `label` from one of the student's clones.
fn find_commit(ledger: &Ledger, student: &Student, label: &str) -> Option<Need> {
    for (name, account) in ledger.accounts_of(student) {
        let mut commits = account.history.iter().flat_map(|history| &history.commits);
        let Some(commit) = commits.find(|commit| is_abbreviation(label, &commit.id)) else {
            continue;
        };
        let folder = ledger.present([name]).find_map(graded_folder).unwrap_or_default();
        let (account, commit) = (name.clone(), commit.id.clone());
        return Some(Need::Commit { account, commit, folder, branch: None });
    }
    None
}

/// If `hand_in` is a commit, returns which folder within the repository is graded.
fn graded_folder(hand_in: &HandIn) -> Option<String> {
    if let Source::Commit { folder, .. } = &hand_in.source { Some(folder.clone()) } else { None }
}

fn is_abbreviation(label: &str, commit: &str) -> bool {
    label.len() >= MIN_COMMIT_CHARS && commit.starts_with(label)
}

/// Applies `--use`, `--ignore` or `--withdraw` to the submission `id` of `student`. On failure,
/// returns the reason as a message for the instructor.
fn apply(
    action: Action,
    student: &Student,
    id: &HandInId,
    ledger: &mut Ledger,
) -> Result<(), String> {
    let now = Timestamp::now();
    let hand_in = ledger.hand_in(id).expect("the hand-in was just found");
    match action {
        Action::Use if ledger.ignores(&id.account, hand_in) => {
            return Err("that submission is ignored. Withdraw that ruling first, with the option \
                        that `--explain` shows"
                .to_owned());
        }
        Action::Use if hand_in.kind() == Kind::Repair => {
            return Err(
                "that ID belongs to a repair. Choose the submission that you repaired, and \
                        the repair is graded in its place"
                    .to_owned(),
            );
        }
        Action::Use => ledger.rule_use(student, id, now),
        Action::Ignore => ledger.rule_ignore(student, id, now),
        Action::Withdraw => {
            let covering = ledger.ignore_order(&id.account, hand_in).cloned();
            let exists = ledger.withdraw(now, |order| match order {
                Order::Use { hand_in, .. } => hand_in == id,
                Order::Ignore { hand_ins, .. } => {
                    hand_ins.contains(id) || Some(order) == covering.as_ref()
                }
                Order::IgnoreDownload(_) => false,
            });
            if !exists {
                return Err("you have made no ruling about that submission".to_owned());
            }
        }
    }
    Ok(())
}

/// Applies each `chosen` submission to the partners who were graded on the same submission as the
/// student. `chosen` contains pairs of a student's index and a submission. A partner who has an
/// entry in `chosen` keeps that entry.
fn choose_for_partners(class: &mut DecidedClass, chosen: &[(usize, HandInId)]) {
    let DecidedClass { decision, policy, state, .. } = class;
    let graded = |student: usize| {
        let grade = decision.grades.iter().find(|grade| grade.student == student)?;
        Some(&grade.counted.as_ref()?.hand_in)
    };
    for (index, id) in chosen {
        for &partner in policy.students.indices_for(&id.account) {
            let has_own_choice = chosen.iter().any(|(other, _)| *other == partner);
            if !has_own_choice && graded(partner) == graded(*index) {
                state.ledger.rule_use(&policy.students[partner], id, Timestamp::now());
            }
        }
    }
}

/// Returns one line for each `--use` or `--ignore` decision of the instructor that still applies.
/// Each line includes the `--withdraw` option that cancels the decision.
pub(crate) fn describe_all(plan: &ClassPlan, ledger: &Ledger) -> String {
    let zone = &plan.calendar.zone;
    let label = |id: &HandInId| ledger.hand_in(id).map(|hand_in| hand_in.label(&id.account));
    let mut text = String::new();
    for ruling in ledger.rulings.iter().filter(|ruling| ruling.withdrawn_at.is_none()) {
        let (effect, value) = match &ruling.order {
            Order::Use { student, hand_in, .. } => {
                let label = label(hand_in).unwrap_or_default();
                (format!("grade {label} for `{}`", student.id), format!("{}={label}", student.id))
            }
            Order::Ignore { student, hand_ins } => {
                let label = hand_ins.first().and_then(label).unwrap_or_default();
                (format!("ignore {label} of `{}`", student.id), format!("{}={label}", student.id))
            }
            Order::IgnoreDownload(id) => {
                let Some(index) = ledger.download_index(id) else { continue };
                let download = describe_download(index, &ledger.downloads[index], zone);
                (format!("ignore {download}"), download::label(index))
            }
        };
        let line = format!(
            "your ruling of {}: {effect}. To withdraw it, add `{}`",
            shown(&ruling.made_at.to_zoned_datetime(zone.clone())),
            replay::line(["--withdraw", &value])
        );
        let _ = writeln!(text, "{}", harmless::line(&line));
    }
    text
}
