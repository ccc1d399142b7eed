//! Parses a table of students, as exported by a course platform or saved from a spreadsheet.
//!
//! | module | purpose |
//! | --- | --- |
//! | `grid` | reads the cells of a CSV file or a workbook |
//! | [`column`](mod@column) | recognizes the column headings |

pub mod column;
mod grid;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};
use protocol::harmless;

use column::Column;
use grid::Grid;
pub use grid::Row;
pub use handin::Points;

/// Maximum number of lines at the top of a file that are searched for the heading line.
const MAX_TITLE_LINES: usize = 20;

/// Labels that mark a line as a summary of the other lines, if they appear in its first non-empty
/// cell.
const SUMMARY_LABELS: [&str; 8] =
    ["Total", "Totals", "Grand Total", "Sum", "Count", "Average", "Mean", "Median"];

/// In a group assignment, Moodle shows this group for each student who is in no group, or in
/// several. One student's upload then appears as the upload of all these students.
pub(crate) const DEFAULT_GROUP: &str = "Default group";

/// A parsed table with one row for each student.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Table {
    /// The column headings, which are all distinct.
    pub headings: Vec<String>,
    /// The recognized meaning of each heading, or `None` if the heading is unknown.
    meanings: Vec<Option<Column>>,
    /// The rows that describe students.
    pub rows: Vec<Row>,
    /// The cells of the line "Points Possible" in a Canvas gradebook. Empty if there is no such
    /// line.
    pub points_possible: Vec<String>,
    /// Whether the table is from a workbook, whose cells may display other values than they store.
    pub(crate) is_workbook: bool,
}

impl Table {
    /// Reads the table in `file`.
    ///
    /// # Errors
    /// Returns a one-line description of the problem, which does not include the file name.
    pub(crate) fn read(file: &Path) -> Result<Self> {
        Self::from_grids(grid::read(file)?)
    }

    /// Creates a table from `headings` and the cells of each of the `lines`.
    pub(crate) fn from_lines(
        headings: &[String],
        lines: impl Iterator<Item = Vec<String>>,
    ) -> Result<Self> {
        let rows = lines.zip(2..).map(|(cells, line)| Row { line, cells });
        let mut table = Self::default();
        table.fill(headings, rows.collect()).map(|()| table)
    }

    /// Creates the table from the best of the `grids`. The line with the most recognized headings,
    /// in any grid, becomes the heading line.
    fn from_grids(mut grids: Vec<Grid>) -> Result<Self> {
        let heading_score = |row: &Row| {
            let meanings: Vec<Column> =
                row.cells.iter().filter_map(|cell| Column::from_heading(cell)).collect();
            // Break ties by the number of filled cells, so that a title line such as "Name" loses
            // against the headings `id,section`.
            let filled = row.cells.iter().filter(|cell| !cell.is_empty()).count();
            meanings
                .iter()
                .any(|column| column.identifies())
                .then_some((meanings.len(), filled.min(2)))
        };
        let lines = grids.iter().enumerate().flat_map(|(grid, candidate)| {
            let top = candidate.rows.iter().take(MAX_TITLE_LINES).enumerate();
            top.filter_map(move |(row, cells)| Some((heading_score(cells)?, (grid, row))))
        });
        let (_, (grid, top)) = lines.min_by(|a, b| b.0.cmp(&a.0)).context(
            "no column identifies the students. Give the column with the students one of the \
             headings `id`, `login`, `email`, `name` or `path`",
        )?;
        let Grid { mut rows, sheet, open_quote } = grids.remove(grid);
        if let Some(line) = open_quote {
            bail!(
                "line {line} has an opening quotation mark without a closing one. Remove the mark, \
                 or add the closing mark"
            );
        }
        let has_students = |grid: &&Grid| {
            grid.rows.iter().take(MAX_TITLE_LINES).any(|row| heading_score(row).is_some())
        };
        let other_sheet = grids.iter().filter(has_students).find_map(|grid| grid.sheet.as_ref());
        if let Some((sheet, other)) = sheet.as_ref().zip(other_sheet) {
            bail!(
                "the sheets {sheet} and {other} both list students, but only one sheet can be \
                 read. Hide the other sheets, or save the right sheet as a CSV file"
            );
        }
        let body = rows.split_off(top + 1);
        let headings = rows.pop().map_or_default(|row| row.cells);
        let mut table = Self { is_workbook: sheet.is_some(), ..Self::default() };
        table.fill(&headings, body)?;
        Ok(table)
    }

    fn fill(&mut self, headings: &[String], body: Vec<Row>) -> Result<()> {
        self.set_headings(headings)?;
        let width = headings.len();
        for mut row in body {
            let filled =
                row.cells.iter().rposition(|cell| !cell.is_empty()).map_or(0, |last| last + 1);
            let is_comment = is_comment(&row.cells[0], filled == 1);
            ensure!(
                filled <= width || is_comment,
                "line {} has {filled} cells, but the table has only {width} headings. If a cell \
                 contains the separator (such as a comma), put quotation marks around that cell",
                row.line
            );
            row.cells.resize(width, String::new());
            let has_no_student = self.identifying().all(|index| row.cells[index].is_empty());
            let is_sum = self.is_summary_row(&row);
            if row.cells[0].eq_ignore_ascii_case("Points Possible") {
                self.points_possible = row.cells;
            } else if is_comment
                || is_sum
                || row.cells == headings
                || row.cells.iter().all(|cell| is_canvas_remark(cell))
                || (has_no_student && !self.has_grade_values(&row))
            {
                // The line describes no student.
            } else if has_no_student {
                bail!(
                    "line {} does not identify a student. Fill in the student's ID, login, email \
                     address or name",
                    row.line
                );
            } else {
                self.rows.push(row);
            }
        }
        self.drop_blank_columns(headings);
        Ok(())
    }

    fn set_headings(&mut self, headings: &[String]) -> Result<()> {
        for (index, heading) in headings.iter().enumerate() {
            let (mut name, meaning) = (harmless::line(heading), Column::from_heading(heading));
            let is_taken = self.headings.iter().any(|other| other.eq_ignore_ascii_case(&name));
            ensure!(
                !is_taken || meaning.is_none(),
                "two columns have the heading `{name}`. Remove or rename one of the columns"
            );
            if is_taken || name.is_empty() {
                name = format!("{name}{}(column {})", if is_taken { " " } else { "" }, index + 1);
            }
            self.headings.push(name);
            self.meanings.push(meaning);
        }
        Ok(())
    }

    /// Returns `true` if `row` is a summary line, such as a total. Such a line may have numbers in
    /// its ID columns, because a spreadsheet also sums student numbers.
    fn is_summary_row(&self, row: &Row) -> bool {
        let is_word = |cell: &str| {
            SUMMARY_LABELS.iter().any(|word| word.eq_ignore_ascii_case(cell.trim_end_matches(':')))
        };
        let is_number = |cell: &str| cell.chars().all(|c| c.is_ascii_digit() || ".,".contains(c));
        row.cells.iter().find(|cell| !cell.is_empty()).is_some_and(|first| is_word(first))
            && self
                .identifying()
                .all(|index| is_word(&row.cells[index]) || is_number(&row.cells[index]))
    }

    /// Returns `true` if `row` has a submission time, a due date, points, a bonus or extra grace
    /// days. These values can change a grade.
    fn has_grade_values(&self, row: &Row) -> bool {
        let changes = [Column::Submitted, Column::Due, Column::Points, Column::Bonus];
        changes
            .iter()
            .flat_map(|column| self.all(*column))
            .chain(self.extra_grace_days())
            .chain(self.hand_graded())
            .any(|index| !row.cells[index].is_empty())
    }

    /// Returns the index of the column that gives students more grace days.
    pub(crate) fn extra_grace_days(&self) -> Option<usize> {
        self.headings.iter().position(|heading| column::is_extra_grace_days(heading))
    }

    /// Returns the index of the column with the hand-graded points.
    pub(crate) fn hand_graded(&self) -> Option<usize> {
        self.headings.iter().position(|heading| column::is_hand_graded(heading))
    }

    /// Removes the columns that have no heading and no content. Spreadsheets often leave such
    /// columns behind.
    fn drop_blank_columns(&mut self, headings: &[String]) {
        for index in (0..headings.len()).rev() {
            if headings[index].is_empty() && self.rows.iter().all(|row| row.cells[index].is_empty())
            {
                self.remove_column(index);
            }
        }
    }

    fn remove_column(&mut self, index: usize) {
        self.headings.remove(index);
        self.meanings.remove(index);
        let others = self.rows.iter_mut().map(|row| &mut row.cells);
        let lines = others.chain([&mut self.points_possible]).filter(|cells| !cells.is_empty());
        lines.for_each(|cells| drop(cells.remove(index)));
    }

    /// Returns the index of the column with this `heading`, ignoring case, spaces and punctuation.
    pub(crate) fn named(&self, heading: &str) -> Option<usize> {
        let wanted = column::normalize_heading(heading);
        self.headings.iter().position(|other| column::normalize_heading(other) == wanted)
    }

    /// Fails if the table is Canvas's report on late assignments, which has its own option.
    pub(crate) fn reject_late_report(&self) -> Result<()> {
        ensure!(
            self.named("Assignment Name").and(self.named("Submitted Date")).is_none(),
            "the file is Canvas's report on late assignments. Pass it with `--late-report`"
        );
        Ok(())
    }

    /// Returns the indices of all columns whose heading has the meaning `column`.
    pub(crate) fn all(&self, column: Column) -> impl Iterator<Item = usize> + Clone {
        (0..self.meanings.len()).filter(move |index| self.meanings[*index] == Some(column))
    }

    /// Returns the indices of the columns that identify the student of a row.
    pub(crate) fn identifying(&self) -> impl Iterator<Item = usize> {
        (0..self.meanings.len())
            .filter(|index| self.meanings[*index].is_some_and(Column::identifies))
    }

    /// Returns the index of the column that has exactly the standard heading for `column`.
    pub fn exactly(&self, column: Column) -> Option<usize> {
        self.all(column).find(|index| self.headings[*index].eq_ignore_ascii_case(column.heading()))
    }

    /// Returns the index of the column with the standard heading for `column`. If there is none,
    /// returns the first column with a synonymous heading.
    pub(crate) fn first(&self, column: Column) -> Option<usize> {
        self.exactly(column).or_else(|| self.all(column).next())
    }

    /// Returns the cell of `row` in the [`first`](Self::first) column with the meaning `column`.
    /// Returns `None` if there is no such column or the cell is empty.
    pub(crate) fn cell<'a>(&self, row: &'a Row, column: Column) -> Option<&'a str> {
        self.first(column).map(|index| row.cells[index].as_str()).filter(|cell| !cell.is_empty())
    }

    /// Returns the row indices of each group of students. The map is keyed by the result of calling
    /// `key` on the group's name. Students who share the [`DEFAULT_GROUP`] are not a group.
    pub fn groups(&self, key: fn(&str) -> String) -> BTreeMap<String, Vec<usize>> {
        let mut groups = BTreeMap::<String, Vec<usize>>::new();
        for (line, row) in self.rows.iter().enumerate() {
            let Some(name) = self.cell(row, Column::Group) else { continue };
            if is_group_name(name) {
                groups.entry(key(name)).or_default().push(line);
            }
        }
        groups.retain(|name, lines| lines.len() == 1 || *name != key(DEFAULT_GROUP));
        groups
    }

    /// Replaces the columns for groups with one column `team`. `teams` contains the new cell for
    /// each row. The heading differs from `Group`, which marks a group assignment on Moodle.
    pub fn set_teams(&mut self, teams: Vec<String>) {
        while let Some(index) = self.first(Column::Group) {
            self.remove_column(index);
        }
        self.headings.push("team".to_owned());
        self.meanings.push(Some(Column::Group));
        self.rows.iter_mut().zip(teams).for_each(|(row, team)| row.cells.push(team));
        if !self.points_possible.is_empty() {
            self.points_possible.push(String::new());
        }
    }

    /// Returns the name of the student in `row`, if the row has a name.
    pub(crate) fn name(&self, row: &Row) -> Option<String> {
        let parts = [Column::FirstName, Column::LastName].map(|part| self.cell(row, part));
        let joined = || Some(parts.into_iter().flatten().collect::<Vec<_>>().join(" "));
        let name = self.cell(row, Column::Name).map(str::to_owned).or_else(joined);
        name.filter(|name| !name.is_empty()).map(|name| harmless::line(&name))
    }
}

/// Returns `true` if a line is a comment or a Markdown code fence. `first` is the text of the
/// line's first cell, and `is_alone` means that no other cell is filled. If other cells are filled,
/// a comment must start with `#` and a space, because an ID may also start with `#`.
fn is_comment(first: &str, is_alone: bool) -> bool {
    first.starts_with("# ") || (is_alone && (first.starts_with('#') || first.starts_with("```")))
}

/// Returns `true` if `cell` can be in the line that shows Canvas's posting policy of each
/// assignment.
fn is_canvas_remark(cell: &str) -> bool {
    cell.is_empty() || cell == "Muted" || cell.starts_with("Manual Posting")
}

/// Returns `true` if a `cell` in the group column contains the name of a group. For a student
/// without a group, the cell is blank, or contains a sentence from Moodle that ends with "unable to
/// make submissions".
pub(crate) fn is_group_name(cell: &str) -> bool {
    let letters = crate::lookup::letters_key(cell);
    !letters.is_empty() && !letters.ends_with("unabletomakesubmissions")
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn read(text: impl AsRef<[u8]>) -> Result<Vec<Vec<String>>, String> {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, text).expect("written");
        let table = Table::read(file.path()).map_err(|error| error.to_string())?;
        Ok(std::iter::once(table.headings)
            .chain(table.rows.into_iter().map(|row| row.cells))
            .collect())
    }

    #[test]
    fn parser_reads_the_same_table_from_different_csv_dialects_and_encodings() {
        let wanted = vec![vec!["path", "name"], vec!["a", "Ann, Ø."], vec!["b", "Bob; B."]];
        let plain = "path,name\na,\"Ann, Ø.\"\nb,Bob; B.\n";
        for text in [
            plain,
            "\u{feff}path;name\r\na;Ann, Ø.\r\nb;\"Bob; B.\"\r\n;\r\n",
            "path\tname\ra\tAnn, Ø.\r\rb\tBob; B.\r",
            "sep=;\npath;name\na;Ann, Ø.\nb;\"Bob; B.\"",
            "```\npath|name\na|Ann, Ø.\nb|Bob; B.\nTotal|\n```",
            "Lab 3, section A\nName\n,,\n,path,name,\n,a, \"Ann, Ø.\",\n\
             ,path,name,\n,b\u{a0},Bob; B.",
            "# Exported\npath,name\nPoints Possible,\n=\"a\",\"Ann, Ø.\"\n\
             # left, in May, early\nb,Bob; B.",
        ] {
            assert_eq!(read(text).expect("a table"), wanted, "{text:?}");
        }
        let wide = format!("\u{feff}{plain}");
        for unit in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> = wide.encode_utf16().flat_map(unit).collect();
            assert_eq!(read(bytes).expect("UTF-16"), wanted);
        }
        let latin: Vec<u8> = plain.chars().map(|letter| letter as u8).collect();
        assert_eq!(read(latin).expect("Windows-1252"), wanted);
    }

    #[test]
    fn table_parser_reports_errors_with_line_numbers() {
        for (text, why) in [
            ("", "no column identifies the students"),
            ("room;desk\n", "no column identifies the students"),
            ("path;name\na;b\nc;d;e\n", "line 3 has 3 cells, but the table has only 2 headings"),
            ("sep=;\r\npath;name\r\n\r\nc;d;e\r\n", "line 4 has 3 cells"),
            ("id,name\na,\"Ann\nb,Bob\n", "line 2 has an opening quotation mark"),
            ("id,points\n,5\n", "line 2 does not identify a student"),
            ("id,due,Due\n", "two columns have the heading `Due`"),
        ] {
            let message = read(text).expect_err(text);
            assert!(message.starts_with(why), "{message}");
        }
    }

    proptest! {
        #[test]
        fn table_parser_reads_back_random_cells_written_as_csv(
            cells in prop::collection::vec(prop::collection::vec("x[a-z,;\t\"]{0,6}x", 3), 0..5),
            separator in prop::sample::select(b",;\t|".to_vec()),
        ) {
            let mut writer =
                csv::WriterBuilder::new().delimiter(separator).from_writer(Vec::new());
            writer.write_record(["name", "path", "note"]).unwrap();
            for row in &cells {
                writer.write_record(row).unwrap();
            }
            prop_assert_eq!(&read(writer.into_inner().unwrap()).unwrap()[1..], cells.as_slice());
        }
    }
}
