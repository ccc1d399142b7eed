//! Builds the file for "Upload grading worksheet" in Moodle from the worksheet that Moodle
//! exported.
//!
//! The comments cite files in the folder `mod/assign` of Moodle 5.3, at commit e1db652a.

use reports::class::{Class, List};

use crate::sheet::{Sheet, column_index, padded, parse_max_points, with_columns};
use crate::table::column::is_blank;
use crate::{Error, Result};

/// The columns that Moodle's importer requires, in any position. It ignores unknown columns
/// (`feedback/offline/importgradeslib.php`).
const REQUIRED_COLUMNS: [&str; 3] = ["Identifier", "Grade", "Last modified (grade)"];
pub(super) const COMMENTS_COLUMN: &str = "Feedback comments";
/// The text columns that are omitted from the export, because an import would overwrite their
/// content.
const TEXT_COLUMNS: [&str; 2] = [COMMENTS_COLUMN, "Online text"];

pub(crate) fn is_worksheet(list: &List) -> bool {
    REQUIRED_COLUMNS[..2].iter().all(|heading| column_index(list, heading).is_some())
}

pub(crate) fn build_sheet(class: &Class) -> Result<Sheet> {
    let list = class.list.as_ref().filter(|l| is_worksheet(l)).map(padded).ok_or_else(|| {
        Error::input(
            "--export moodle needs Moodle's grading worksheet as the student list. Set Moodle's \
             language to English, download the assignment's grading worksheet, and pass the file \
             to `grader class --list`",
        )
    })?;
    let column = column_index(&list, "Maximum grade");
    let mut maxima = list.lines.iter().map(|line| parse_max_points(&line.cells[column?]));
    let maximum = maxima.next().flatten().filter(|first| maxima.all(|other| other == Some(*first)));
    let maximum = maximum.ok_or_else(|| {
        Error::input(
            "--export moodle: the worksheet's column `Maximum grade` must contain the same number \
             for all students. Set the assignment's grade type to Point in Moodle, and download \
             the worksheet again",
        )
    })?;
    let all_columns = list.headings.iter().cloned().zip((0..).map(Some));
    let mut columns: Vec<_> =
        all_columns.filter(|(heading, _)| !TEXT_COLUMNS.contains(&heading.as_str())).collect();
    columns.extend(
        column_index(&list, REQUIRED_COLUMNS[2])
            .is_none()
            .then(|| (REQUIRED_COLUMNS[2].to_owned(), None)),
    );
    // A grade cannot be changed if it is locked or overridden in Moodle's gradebook, or if a
    // marking workflow has released it (`gradingtable.php`).
    let locked = column_index(&list, "Grade can be changed").map_or_default(|column| {
        let lines = list.lines.iter().filter(|line| line.cells[column].eq_ignore_ascii_case("No"));
        lines.map(|line| line.id.clone()).collect()
    });
    // A worksheet has no row with the maximum points. An empty list writes no such row.
    let mut list = List { points_possible: Vec::new(), ..with_columns(&list, &columns) };
    let [id_column, grade_column, modified_column] =
        REQUIRED_COLUMNS.map(|heading| column_index(&list, heading).unwrap_or(0));
    // A feedback file makes Moodle create an empty grade that has the time of the submission
    // (`get_user_grade` in `locallib.php`). Moodle would skip a line without a time as outdated. A
    // grade that a person enters has a later time, so Moodle still protects that grade.
    if let Some(submitted_column) = column_index(&list, "Last modified (submission)") {
        for line in list.lines.iter_mut().filter(|line| is_blank(&line.cells[modified_column])) {
            let submitted = line.cells[submitted_column].clone();
            line.cells[modified_column] = submitted;
        }
    }
    Ok(Sheet { list, id_column, grade_column, max_points: maximum, locked })
}
