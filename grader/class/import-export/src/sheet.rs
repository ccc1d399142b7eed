//! Builds the grade table that a platform imports. The table is derived from the platform's student
//! list.

use std::collections::BTreeSet;

use reports::class::{Line, List};
use reports::csv::safe;
use reports::units::rounded;

/// The table that a platform imports, before the grades are filled in.
#[derive(Debug)]
pub(crate) struct Sheet {
    /// The headings of the table, and one line for each student.
    pub(crate) list: List,
    /// Index of the column that contains the platform's student IDs.
    pub(crate) id_column: usize,
    /// Index of the column that contains the grades.
    pub(crate) grade_column: usize,
    /// The maximum points of the assignment on the platform.
    pub(crate) max_points: f64,
    /// The IDs of the lines whose grade the platform does not allow to change.
    pub(crate) locked: BTreeSet<String>,
}

impl Sheet {
    /// Returns the heading of the grade column.
    pub(crate) fn grade_heading(&self) -> &str {
        &self.list.headings[self.grade_column]
    }
}

/// Formats `headings` and `lines` as CSV. The text starts with a byte order mark, which Excel needs
/// to detect UTF-8. The importers of Canvas and Moodle ignore the mark.
pub(crate) fn to_csv<'a>(
    headings: &'a [String],
    lines: impl IntoIterator<Item = &'a Vec<String>>,
) -> String {
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for line in [headings].into_iter().chain(lines.into_iter().map(Vec::as_slice)) {
        let cells = line.iter().map(|cell| if cell == "-" { String::new() } else { safe(cell) });
        writer.write_record(cells).expect("a vector takes everything");
    }
    let bytes = writer.into_inner().expect("a vector takes everything");
    format!("\u{feff}{}", String::from_utf8_lossy(&bytes))
}

/// Formats `points` with at most two decimals, because Canvas and Moodle show no more.
///
/// A tiny amount is added before rounding. A value such as 66.745 may be stored as a slightly
/// smaller float, and must still round up.
pub(crate) fn format_points(points: f64) -> String {
    rounded(points + 1e-9, 2).to_string()
}

pub(crate) fn parse_max_points(cell: &str) -> Option<f64> {
    cell.replace(',', ".").parse().ok().filter(|points: &f64| *points > 0.0 && points.is_finite())
}

pub(crate) fn column_index(list: &List, heading: &str) -> Option<usize> {
    list.headings.iter().position(|candidate| candidate.eq_ignore_ascii_case(heading))
}

/// Returns a copy of `list` in which every line has exactly one cell per heading. The stored list
/// may be irregular if someone edited the summary.
pub(crate) fn padded(list: &List) -> List {
    with_columns(list, &list.headings.iter().cloned().zip((0..).map(Some)).collect::<Vec<_>>())
}

/// Returns a copy of `list` that has only the given `columns`. Each column is a heading and an
/// index into the cells of `list`. A column without a valid index is left empty.
pub(crate) fn with_columns(list: &List, columns: &[(String, Option<usize>)]) -> List {
    let select_cells = |cells: &[String]| {
        let cell = |(_, index): &(String, Option<usize>)| cells.get((*index)?).cloned();
        columns.iter().map(|column| cell(column).unwrap_or_default()).collect()
    };
    let line = |line: &Line| Line { id: line.id.clone(), cells: select_cells(&line.cells) };
    List {
        headings: columns.iter().map(|(heading, _)| heading.clone()).collect(),
        points_possible: select_cells(&list.points_possible),
        lines: list.lines.iter().map(line).collect(),
    }
}
