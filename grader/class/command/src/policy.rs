//! Builds the grading rules (`Policy`) of a class from its settings, its student list and its
//! exceptions table.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use class_import_export::exceptions::{self, Exception, Extras};
use class_import_export::lookup::key;
use class_import_export::member::Member;
use class_import_export::roster::Roster;
use class_import_export::{groups, list, names};
use class_ledger::doubt::Doubt;
use class_ledger::hand_in::HandIn;
use class_ledger::ledger::{Ledger, Owner};
use class_ledger::policy::{Policy, Student};
use grader_go::plan::course::Course;
use jiff::Timestamp;
use reports::class::Topic;

use crate::exit::{Result, Stop};
use crate::journal::{self, RecordedGrades};
use crate::plan::ClassPlan;
use crate::regrade::EARLIER_FOLDER;
use crate::state::ClassState;
use crate::{checks, grace, old_classes};

/// Records the current owners of each account in `ledger`. An account is the name under which
/// uploads arrive. `in_download` lists the accounts in the current download from the platform. The
/// other accounts are assigned to their earlier owners in `roster`.
///
/// If there is no student list, a student who was graded before stays in the roster, unless
/// `--accept-missing` was passed.
pub(crate) fn assign_accounts(
    roster: &mut Roster,
    in_download: &BTreeSet<String>,
    ledger: &mut Ledger,
    grades: &RecordedGrades,
    plan: &ClassPlan,
) {
    for name in in_download {
        ledger.accounts.get_mut(name).into_iter().for_each(|account| account.owners.clear());
    }
    let mut member_indices = BTreeMap::new();
    for (index, member) in roster.members.iter().enumerate() {
        member_indices
            .extend(member.listed_as.iter().chain([&member.id]).map(|id| (id.clone(), index)));
        for name in member.accounts.iter().filter(|name| in_download.contains(*name)) {
            let owner = Owner { id: member.id.clone(), listed_as: member.listed_as.clone() };
            ledger.account_mut(name).owners.push(owner);
        }
    }
    let graded_ids: names::Ids<'_> =
        grades.rows().filter(|entry| entry.has_work()).map(|entry| &*entry.row.id).collect();
    for (name, account) in ledger.accounts.iter().filter(|(name, _)| !in_download.contains(*name)) {
        let is_excluded =
            |hand_in: &HandIn| hand_in.is_withdrawn || ledger.ignores_downloads_of(hand_in);
        if ledger.hand_ins([name]).all(is_excluded) {
            continue;
        }
        for Owner { id, listed_as } in &account.owners {
            let mut index =
                member_indices.get(id).or_else(|| member_indices.get(listed_as.as_ref()?)).copied();
            if index.is_none()
                && plan.list.is_none()
                && !plan.accept_missing
                && graded_ids.overlap(id)
            {
                index = Some(*member_indices.entry(id.clone()).or_insert(roster.members.len()));
                roster.members.push(Member { id: id.clone(), ..Member::default() });
            }
            let Some(index) = index.filter(|index| !roster.members[*index].accounts.contains(name))
            else {
                continue;
            };
            if roster.members[index].accounts.is_empty() {
                rename_member(roster, index, id);
            }
            roster.members[index].accounts.push(name.clone());
        }
    }
    for member in roster.members.iter_mut().filter(|_| plan.list.is_none()) {
        // Without a student list, keep the name and columns from the list that was used when the
        // student was graded.
        if let Some(entry) = grades.get(&member.id) {
            member.name = entry.row.name.clone().or(member.name.take());
            member.columns.clone_from(&entry.row.columns);
        }
    }
}

/// Changes the ID of the roster member at `index` back to `id`, under which the student was graded
/// before. A gradebook may already contain `id`, so the student must keep that ID.
pub(crate) fn rename_member(roster: &mut Roster, index: usize, id: &str) {
    let former_id = std::mem::replace(&mut roster.members[index].id, id.to_owned());
    roster.members[index].aliases.insert(key(&former_id));
    for line in
        roster.list.iter_mut().flat_map(|list| &mut list.lines).filter(|line| line.id == former_id)
    {
        id.split('/').next().unwrap_or(id).clone_into(&mut line.id);
    }
}

/// Marks a student's earlier submissions as withdrawn if they are missing from the current
/// download. Skips each student who has a gradable submission in that download.
pub(crate) fn withdraw_missing(members: &[Member], ledger: &mut Ledger) {
    for member in members {
        if ledger.present(&member.accounts).any(|hand_in| hand_in.work().is_package()) {
            continue;
        }
        for name in &member.accounts {
            for hand_in in ledger.account_mut(name).hand_ins.values_mut() {
                hand_in.is_withdrawn = !hand_in.is_present;
            }
        }
    }
}

/// Builds the grading rules for `members`. The caller must set `full_score` in the result, because
/// the maximum score is not known here.
pub(crate) fn build(
    plan: &ClassPlan,
    members: &[Member],
    state: &mut ClassState,
    grades: &RecordedGrades,
) -> Result<Policy> {
    let students = build_students(plan, members, state, grades)?;
    move_statements_to_current_ids(members, &mut state.ledger);
    old_classes::remember_maxima(&students, grades, &mut state.ledger);
    let groups_doubt =
        plan.canvas_files.groups.as_ref().and_then(|_| groups::contradiction(members));
    let is_roster_trusted = is_roster_trusted(groups_doubt.as_ref(), &state.ledger);
    Ok(Policy {
        scheme: plan.scoring.scheme.clone(),
        full_score: 0.0,
        maximum: plan.maximum,
        has_hand_graded_column: plan.exceptions.has_hand_graded_column(),
        has_group_roster: plan.canvas_files.groups.is_some(),
        late: plan.late.clone(),
        grace_days: plan.grace_days,
        grace_days_per_lab: plan.grace_days_per_lab,
        counts: plan.counts,
        branch: plan.branch.clone(),
        staff: plan.staff.clone(),
        zone: plan.calendar.zone.clone(),
        now: Timestamp::now(),
        downloaded: checks::file_time(&plan.download),
        takes_runs: true,
        accepts_missing: plan.accept_missing,
        has_late_report: plan.canvas_files.late_uploads.is_some(),
        download_doubt: None,
        groups_doubt,
        doubts: skeleton_doubts(plan),
        students: state.ledger.assign_teams(students, is_roster_trusted),
    })
}

/// Collects the rules for each of `members` from the student list, the exceptions table and the
/// earlier labs.
fn build_students(
    plan: &ClassPlan,
    members: &[Member],
    state: &mut ClassState,
    grades: &RecordedGrades,
) -> Result<Vec<Student>> {
    let (exceptions, extras) = checked_exceptions(plan, members, state, grades)?;
    let columns: Vec<_> =
        members.iter().map(|member| (member.id.as_str(), &member.columns)).collect();
    let mut listings =
        list::listings(&columns, &plan.calendar, plan.late.as_ref().map(|late| &late.due))?;
    if let Some(report) = &plan.canvas_files.late_uploads {
        report.complete(members, &mut listings);
    }
    grace::check_setting_is_kept(plan, members, &state.term)?;
    let used_grace = plan.grace_days.map(|_| grace::used_grace_days(members, &mut state.term));
    let mut used_grace = used_grace.transpose()?.unwrap_or_default().into_iter();
    let mut students = Vec::with_capacity(members.len());
    for (member, listing) in members.iter().zip(listings) {
        let id_prefix = format!("{}/", member.id);
        let folder_exceptions =
            exceptions.range(id_prefix.clone()..).map_while(|(id, exception)| {
                Some((id.strip_prefix(&id_prefix)?.to_owned(), exception.clone()))
            });
        let has_clone = member.accounts.iter().any(|name| state.ledger.history(name).is_some());
        let extras = || extras_of(&extras, &member.id);
        students.push(Student {
            id: member.id.clone(),
            accounts: member.accounts.clone(),
            former_accounts: Vec::new(),
            group_name: member.listed_as.as_ref().and_then(|_| list::group_name(&member.columns)),
            group: member.group.clone(),
            aliases: member.aliases.iter().filter(|_| has_clone).cloned().collect(),
            listed_as: member.listed_as.clone(),
            listing,
            exception: exceptions::for_submission(&exceptions, &member.id)
                .cloned()
                .unwrap_or_default(),
            has_exception_line: exceptions::for_submission(&exceptions, &member.id).is_some(),
            exceptions_by_folder: folder_exceptions.collect(),
            grace: used_grace.next().unwrap_or_default(),
            extra_grace_days: extras().filter_map(|extras| extras.grace_days).max(),
            hand_graded: extras().find_map(|extras| extras.hand_graded),
            questions: member.questions.clone(),
        });
    }
    Ok(students)
}

/// The ledger records which submission times and manual grades the instructor has specified for a
/// student. Before the student's first upload, these records were stored under the ID from the
/// student list. This function moves them to the student's current ID.
fn move_statements_to_current_ids(members: &[Member], ledger: &mut Ledger) {
    for member in members {
        let former_id = member.listed_as.as_ref().filter(|id| **id != member.id);
        if let Some(statements) = former_id.and_then(|id| ledger.statements.remove(id)) {
            ledger.statements.entry(member.id.clone()).or_default().extend(statements);
        }
    }
}

/// Returns `false` while a question about the roster of groups is open. No team is recorded from
/// such a roster, so that passing the right roster later does not count as a change of teams.
pub(crate) fn is_roster_trusted(groups_doubt: Option<&Doubt>, ledger: &Ledger) -> bool {
    groups_doubt.is_none_or(|doubt| ledger.answers.contains_key(&doubt.id))
}

/// Returns the entries of `extras` for the student `id`. An entry for one of the student's
/// packages, such as `ann/raft`, also applies to the student.
fn extras_of<'a>(
    extras: &'a BTreeMap<String, Extras>,
    id: &'a str,
) -> impl Iterator<Item = &'a Extras> {
    let entries = extras.iter();
    entries
        .filter(|(name, _)| names::refers_to(name, id) || names::is_in(name, id))
        .map(|entry| entry.1)
}

/// Returns a `Doubt` (a possible question for the instructor) for each skeleton file in the test
/// folder of a Go course. A skeleton file contains unimplemented code that students should write.
/// Such a file replaces every student's code or conflicts with it, so all grades are uncertain.
pub(crate) fn skeleton_doubts(plan: &ClassPlan) -> Vec<Doubt> {
    let labs = plan.lab.go_course().map_or_default(Course::each);
    let doubt = |(file, content): (std::path::PathBuf, String)| {
        let file = file.to_string_lossy();
        let text = format!(
            "Your folder of tests contains `{file}`, a skeleton file that students are supposed to \
             complete. Your file replaces each student's own version. Should your file be used for \
             every student? If not, remove the file from your folder of tests, and grade into a \
             new folder with `--out`."
        );
        Doubt::new(Topic::Class, &["skeleton", &file, &content], &text)
            .with_accept("use-my-file", "use your file instead of each student's own version")
    };
    labs.iter().flat_map(Course::skeletons).map(doubt).collect()
}

/// Returns the exceptions that the instructor has granted to students (such as a later due date),
/// and the other values in the table, both keyed by row ID. Fails if an exception matches no
/// student, or if an exception that was applied earlier is missing.
fn checked_exceptions(
    plan: &ClassPlan,
    members: &[Member],
    state: &ClassState,
    grades: &RecordedGrades,
) -> Result<(BTreeMap<String, Exception>, BTreeMap<String, Extras>)> {
    let current_ids: names::Ids<'_> = members.iter().map(|member| &*member.id).collect();
    let leavers = state.facts.leavers();
    let leaver_ids: names::Ids<'_> = leavers.iter().map(|leaver| &*leaver.id).collect();
    let mut ids: Vec<String> =
        members.iter().chain(&leavers).map(|member| member.id.clone()).collect();
    for member in members {
        let works = state.ledger.hand_ins(&member.accounts).flat_map(HandIn::works);
        let folders = works.filter_map(|work| work.folder.as_ref());
        ids.extend(folders.map(|folder| format!("{}/{folder}", member.id)));
    }
    // The exceptions table may also refer to a summary row that no longer exists. Leave out such a
    // row if its ID is now another name (an alias) of a current student.
    let gone_ids: Vec<&String> =
        grades.rows().map(|entry| &entry.row.id).filter(|id| !current_ids.cover(id)).collect();
    let is_alias = |id: &&String| members.iter().any(|member| member.aliases.contains(&key(id)));
    ids.extend(gone_ids.into_iter().filter(|id| !is_alias(id)).cloned());
    let without_row = leavers.iter().filter(|leaver| !current_ids.overlap(&leaver.id));
    let students: Cow<'_, [Member]> = if leavers.is_empty() {
        members.into()
    } else {
        members.iter().chain(without_row).cloned().collect()
    };
    let (exceptions, extras) = plan.exceptions.by_id(&students, &ids)?;
    if plan.grace_days.is_none() && extras.values().any(|extras| extras.grace_days > Some(0)) {
        return Err(Stop::usage(
            "the exceptions file gives extra grace days, but the class has no grace days. Set \
             `grace-days` under [late] in grader.toml. The value may be 0",
        ));
    }
    let has_time = |exception: &Exception| exception.due.is_some() || exception.submitted.is_some();
    if plan.late.is_none() && exceptions.values().any(has_time) {
        return Err(Stop::usage(
            "the exceptions file has a column `due` or `submitted`, but the class has no deadline. \
             Set `due` under [late] in grader.toml, or remove that column",
        ));
    }
    let before_regrade = journal::read_grades(&plan.out_folder.join(EARLIER_FOLDER))?;
    let not_regraded = before_regrade.rows().filter(|entry| grades.get(&entry.row.id).is_none());
    let earlier_entries = grades.rows().chain(not_regraded);
    let exception_ids =
        earlier_entries.filter(|entry| entry.is_exception).map(|entry| &entry.row.id);
    let previous_ids = plan
        .summary
        .as_ref()
        .map(|class| class.submissions.iter().map(|row| &*row.id).collect::<names::Ids<'_>>());
    // Fail if an exception that was applied earlier has disappeared from the exceptions table.
    // Check only the students who had a row in the previous summary, so that a student who left the
    // class and later returned is not checked.
    let had_row =
        |id: &str| previous_ids.as_ref().is_none_or(|previous_ids| previous_ids.cover(id));
    let is_needed = |id: &&String| {
        had_row(id) && !leaver_ids.cover(id) && (current_ids.cover(id) || exceptions.is_empty())
    };
    let required_ids: BTreeSet<String> = exception_ids.filter(is_needed).cloned().collect();
    exceptions::check_none_removed(&exceptions, &Vec::from_iter(required_ids))?;
    Ok((exceptions, extras))
}
