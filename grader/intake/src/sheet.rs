//! The table that a platform imports, made from its own list.

use reports::class::{Line, List};
use reports::csv::safe;
use reports::units::rounded;

/// The file without its grades.
#[derive(Debug)]
pub(crate) struct Sheet {
    /// The headings, and a line for each student.
    pub(crate) list: List,
    /// Places of the columns for the platform's ids and for the grades.
    pub(crate) ids: usize,
    pub(crate) grades: usize,
    /// The platform's maximum for the assignment.
    pub(crate) maximum: f64,
}

impl Sheet {
    /// The heading of the grades.
    pub(crate) fn column(&self) -> &str {
        &self.list.headings[self.grades]
    }
}

/// The file: UTF-8 with the mark by which Excel knows it, and which both importers pass over.
pub(crate) fn text<'a>(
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

/// Points with at most two decimals, which is all that either platform shows. A product such as
/// 66.745 may be stored as a little less, and must still round up.
pub(crate) fn number(points: f64) -> String {
    rounded(points + 1e-9, 2).to_string()
}

pub(crate) fn maximum(cell: &str) -> Option<f64> {
    cell.replace(',', ".").parse().ok().filter(|points: &f64| *points > 0.0 && points.is_finite())
}

pub(crate) fn place(list: &List, heading: &str) -> Option<usize> {
    list.headings.iter().position(|own| own.eq_ignore_ascii_case(heading))
}

/// `list` with a cell for each heading, whoever has edited the summary.
pub(crate) fn padded(list: &List) -> List {
    with_columns(list, &list.headings.iter().cloned().zip((0..).map(Some)).collect::<Vec<_>>())
}

/// `list` with only these `columns`; one that it lacks is empty.
pub(crate) fn with_columns(list: &List, columns: &[(String, Option<usize>)]) -> List {
    let cells = |cells: &[String]| {
        let cell = |(_, at): &(String, Option<usize>)| cells.get((*at)?).cloned();
        columns.iter().map(|column| cell(column).unwrap_or_default()).collect()
    };
    let line = |line: &Line| Line { id: line.id.clone(), cells: cells(&line.cells) };
    List {
        headings: columns.iter().map(|(heading, _)| heading.clone()).collect(),
        points_possible: cells(&list.points_possible),
        lines: list.lines.iter().map(line).collect(),
    }
}
