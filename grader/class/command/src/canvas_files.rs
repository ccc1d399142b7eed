//! Reads Canvas's roster of groups and its report on late assignments.
//!
//! The grades folder keeps a copy of both files, so that a forgotten option changes no grade.

use std::fs;
use std::path::{Path, PathBuf};

use class_import_export::groups::{self, LostGroups};
use class_import_export::late_report::{Lab, LateReport};
use class_import_export::list::List;
use class_import_export::member::Member;
use reports::class::Question;
use reports::units::plural;

use crate::exit::{Result, Stop};
use crate::folders::ReportFolders;
use crate::plan::ClassPlan;
use crate::state::ClassState;
use crate::terminal;

const GROUPS_COPY: &str = "copy-of-groups";
const LATE_REPORT_COPY: &str = "copy-of-late-report";

/// The paths of the two files, and the content of the report.
#[derive(Debug, Default)]
pub(crate) struct CanvasFiles {
    pub(crate) groups: Option<PathBuf>,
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
        let find = |given: Option<PathBuf>, name: &str| match given {
            Some(file) => Some(file).filter(|file| file.as_os_str() != "none"),
            None => folders.clone().map(|folder| folder.join(name)).find(|copy| copy.is_file()),
        };
        Self {
            groups: find(groups, GROUPS_COPY),
            late_report: find(late_report, LATE_REPORT_COPY),
            late_uploads: None,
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

    /// Returns the lines of the overview that describe the two files.
    pub(crate) fn describe(&self) -> String {
        let groups = self.groups.as_ref().map(|file| (file, "the groups of the students".into()));
        let report = self.late_report.as_ref().zip(self.late_uploads.as_ref().map(describe_report));
        let lines = groups.into_iter().chain(report);
        lines
            .map(|(file, content)| [file.display().to_string(), content].join(": ") + "\n")
            .collect()
    }

    /// Warns about the lines of the report that belong to none of the `members` of the class.
    pub(crate) fn warn_about_unused(&self, members: &[Member]) {
        let unknown = self.late_uploads.as_ref().and_then(|late| late.unknown_students(members));
        if let Some(ids) = unknown {
            terminal::warn(&format!(
                "these students are in the report on late assignments, but not in the class: {ids}"
            ));
        }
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

/// Adds the groups to the student list of `plan`, and reads the report on late assignments. Without
/// a student list, the roster of groups is used as the list.
pub(crate) fn read(plan: &mut ClassPlan) -> Result<()> {
    if let Some(roster) = &plan.canvas_files.groups {
        match &mut plan.list {
            Some(list) => groups::apply_roster(roster, list)?,
            None => plan.list = Some(List::read(roster)?),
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

/// Keeps the groups of the previous student list if the current list has none. Returns the question
/// whether that is right, unless the instructor has answered it.
pub(crate) fn restore_groups(plan: &mut ClassPlan, state: &mut ClassState) -> Option<Question> {
    let previous = plan.summary.as_ref()?.list.as_ref()?;
    match groups::restore(previous, plan.list.as_mut()?, &state.answers)? {
        LostGroups::Kept(question) => question,
        LostGroups::Dropped => {
            state.ledger.forget_teams();
            None
        }
    }
}
