//! Reads the teams file (`--groups`) and Canvas's report on late assignments.
//!
//! The grades folder keeps a copy of both files, so that a forgotten option changes no grade.

use std::fs;
use std::path::{Path, PathBuf, absolute};

use class_import_export::late_report::{Lab, LateReport};
use class_import_export::list::List;
use class_import_export::member::Member;
use class_import_export::{groups, names};
use reports::class::Class;
use reports::units::plural;

use crate::exit::{Result, Stop};
use crate::folders::ReportFolders;
use crate::other_folders;
use crate::overview::shown;
use crate::plan::ClassPlan;
use crate::state::ClassState;

const GROUPS_COPY: &str = "copy-of-groups";
const LATE_REPORT_COPY: &str = "copy-of-late-report";

/// The paths of the two files, and the content of the report.
#[derive(Debug, Default)]
pub(crate) struct CanvasFiles {
    pub(crate) groups: Option<PathBuf>,
    /// Whether the teams file equals the copy that an earlier invocation stored.
    are_groups_unchanged: bool,
    /// Whether the instructor passed `--groups none`.
    are_groups_off: bool,
    /// Whether the teams come from the student list of the previous invocation.
    are_groups_kept: bool,
    late_report: Option<PathBuf>,
    pub(crate) late_uploads: Option<LateReport>,
}

impl CanvasFiles {
    /// Locates the two files. `groups` and `late_report` are the paths from the flags or settings,
    /// where the word `none` turns the file off. If a path is not given, searches the grades
    /// `folders`, in order, for a stored copy of the file.
    pub(crate) fn find<'a>(
        groups: Option<PathBuf>,
        late_report: Option<PathBuf>,
        folders: &(impl Iterator<Item = &'a PathBuf> + Clone),
    ) -> Self {
        // A path from the settings starts with the folder of the settings file.
        let is_on = |file: &PathBuf| !file.ends_with("none");
        let find_copy =
            |name| folders.clone().map(|folder| folder.join(name)).find(|copy| copy.is_file());
        let copy = find_copy(GROUPS_COPY);
        let groups = groups.or_else(|| copy.clone());
        let content = |file: Option<&PathBuf>| fs::read(file?).ok();
        Self {
            are_groups_unchanged: content(groups.as_ref()) == content(copy.as_ref()),
            are_groups_off: groups.as_ref().is_some_and(|file| !is_on(file)),
            groups: groups.filter(is_on),
            late_report: late_report.or_else(|| find_copy(LATE_REPORT_COPY)).filter(is_on),
            ..Self::default()
        }
    }

    pub(crate) fn paths(&self) -> impl Iterator<Item = &PathBuf> {
        self.groups.iter().chain(&self.late_report)
    }

    /// Stores the copies in the grades folder `out`, and removes a copy that is not in use.
    pub(crate) fn store(&self, out: &Path) -> Result<()> {
        let folders = ReportFolders::prepare(out)?;
        for (file, name) in [(&self.groups, GROUPS_COPY), (&self.late_report, LATE_REPORT_COPY)] {
            let Some(file) = file else {
                let _ = fs::remove_file(out.join(name));
                continue;
            };
            let content = fs::read(file).map_err(|error| {
                Stop::usage(format!("cannot copy `{}`: {error}", file.display()))
            })?;
            folders.write_bytes(name, &content)?;
        }
        Ok(())
    }

    /// Returns the part of the overview that counts the teams of `list`, and names their source.
    pub(crate) fn describe_teams(&self, list: &List) -> String {
        let count = list.table.groups(names::plain).len();
        let teams = plural(count as u64, "team");
        match &self.groups {
            Some(file) => format!(", {teams} from {}", shown(file)),
            None if self.are_groups_kept => {
                format!(", {teams} from the previous list (`--groups none` drops them)")
            }
            None if count > 0 => format!(", {teams}"),
            None => String::new(),
        }
    }

    /// Returns the line of the overview that describes the report on late assignments.
    pub(crate) fn describe_late_report(&self) -> String {
        let report = self.late_report.as_ref().zip(self.late_uploads.as_ref());
        report.map_or_default(|(file, report)| {
            format!("{}: {}\n", shown(file), describe_report(report))
        })
    }
}

fn describe_report(report: &LateReport) -> String {
    let Some(title) = &report.assignment else {
        return "no late upload for this lab. If Canvas has a different due date or title for the \
                lab, pass that title with `--assignment`"
            .to_owned();
    };
    let students = plural(report.late_count() as u64, "student");
    let extensions = report.students_with_extension();
    let extensions = extensions.map(|ids| format!("; Canvas has a later due date for {ids}"));
    format!("late uploads of {students} for `{title}`{}", extensions.unwrap_or_default())
}

/// Adds the teams to the student list of `plan`, and reads the report on late assignments. Without
/// a student list, the teams file is used as the list.
pub(crate) fn read(plan: &mut ClassPlan) -> Result<()> {
    if let Some(file) = &plan.canvas_files.groups {
        match &mut plan.list {
            Some(list) => groups::apply_file(file, plan.canvas_files.are_groups_unchanged, list)?,
            None => plan.list = Some(List::read(file)?),
        }
    }
    let Some(file) = &plan.canvas_files.late_report else { return Ok(()) };
    let Some(late) = &plan.late else {
        return Err(Stop::usage(
            "the class has a report on late assignments, but no deadline. Set `due` under [late] \
             in grader.toml, or pass `--late-report none`",
        ));
    };
    let remembered = plan.summary.as_ref().and_then(|class| class.assignment.as_deref());
    let lab = Lab {
        due: &late.due,
        assignment: plan.assignment.as_deref().or(remembered),
        headings: plan.list.as_ref().map_or(&[], |list| &list.table.headings),
    };
    plan.canvas_files.late_uploads = Some(LateReport::read(file, &plan.calendar, lab)?);
    Ok(())
}

/// Keeps the teams of the previous student list if the current list has none, because a new
/// download of the list lacks a column that the instructor added. `--groups none` drops the teams.
pub(crate) fn keep_teams(plan: &mut ClassPlan, state: &mut ClassState) {
    let previous = plan.summary.as_ref().and_then(|class| class.list.as_ref());
    let Some((previous, list)) = previous.zip(plan.list.as_mut()) else { return };
    let files = &mut plan.canvas_files;
    let has_teams = !list.table.groups(names::plain).is_empty();
    if list.is_group_assignment() || (has_teams && !(list.is_stored() && files.are_groups_off)) {
        return;
    }
    let Some(teams) = groups::teams_in(previous, &list.table) else { return };
    if files.are_groups_off || groups::were_denied(&state.answers) {
        list.table.set_teams(vec![String::new(); teams.len()]);
        state.ledger.forget_teams();
    } else {
        list.table.set_teams(teams);
        files.are_groups_kept = true;
    }
}

/// Asks whether the teams were forgotten, for students who only had a team in another lab.
pub(crate) fn check_for_forgotten_teams(
    plan: &ClassPlan,
    state: &ClassState,
    members: &mut [Member],
) {
    let Some(list) = plan.list.as_ref().filter(|_| !groups::were_denied(&state.answers)) else {
        return;
    };
    let in_a_team: Vec<usize> = list.table.groups(names::plain).into_values().flatten().collect();
    let mut folders = other_folders::neighbours(&absolute(&plan.out_folder).unwrap_or_default());
    folders.extend(state.term.other_labs.iter().map(|lab| lab.folder.clone()));
    for folder in folders {
        let other_list = Class::read(&folder).ok().and_then(|class| class.list);
        let teams = other_list.and_then(|other| groups::teams_in(&other, &list.table));
        if let Some(mut teams) = teams {
            for row in &in_a_team {
                teams[*row].clear();
            }
            let name = folder.file_name().unwrap_or_default().to_string_lossy();
            let is_confirmed = plan.canvas_files.are_groups_off;
            groups::ask_about_forgotten_teams(members, &teams, &name, is_confirmed, &state.answers);
        }
    }
}
