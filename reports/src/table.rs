//! Formats text tables with aligned columns.

use unicode_width::UnicodeWidthStr;

use crate::terminal::text::{Painter, TextStyle};

/// Number of spaces between two columns.
const COLUMN_GAP: usize = 2;

/// The placeholder text for a table cell that has no value.
pub(crate) const EMPTY_CELL: &str = "–";

/// The horizontal alignment of a table column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Align {
    /// Left-aligned, which is used for text.
    Left,
    /// Right-aligned, which is used for numbers.
    Right,
}

/// A table cell, which consists of text and a style.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cell {
    text: String,
    style: TextStyle,
}

impl Cell {
    /// Creates a cell that displays `text` in `style`.
    pub(crate) fn new(text: impl Into<String>, style: TextStyle) -> Self {
        Self { text: text.into(), style }
    }
}

impl<T: Into<String>> From<T> for Cell {
    fn from(text: T) -> Self {
        Self::new(text, TextStyle::Plain)
    }
}

#[derive(Clone, Debug)]
enum Row {
    /// A normal row with one cell for each column.
    Cells(Vec<Cell>),
    /// A row with a single cell that may span all columns. The cell does not affect the column
    /// widths.
    Span(Cell),
}

/// A text table with a header line and aligned columns.
#[derive(Clone, Debug, Default)]
pub(crate) struct Table {
    columns: Vec<(String, Align)>,
    rows: Vec<Row>,
}

impl Table {
    /// Creates an empty table from the heading and the alignment of each column.
    pub(crate) fn new<H: Into<String>>(columns: impl IntoIterator<Item = (H, Align)>) -> Self {
        let columns = columns.into_iter().map(|(heading, align)| (heading.into(), align)).collect();
        Self { columns, rows: Vec::new() }
    }

    /// Appends a row. Panics unless `cells` contains exactly one cell for each column.
    pub(crate) fn push_row(&mut self, cells: Vec<Cell>) {
        assert_eq!(
            cells.len(),
            self.columns.len(),
            "a table row must have exactly one cell for each column"
        );
        self.rows.push(Row::Cells(cells));
    }

    /// Appends a row with a single cell that may span all columns.
    pub(crate) fn push_span(&mut self, cell: impl Into<Cell>) {
        self.rows.push(Row::Span(cell.into()));
    }

    /// Removes the columns in which every cell is empty or `EMPTY_CELL`.
    pub(crate) fn without_empty_columns(mut self) -> Self {
        let rows = self.rows.iter_mut().filter_map(|row| match row {
            Row::Cells(cells) => Some(cells),
            Row::Span(_) => None,
        });
        let mut rows: Vec<&mut Vec<Cell>> = rows.collect();
        for column in (0..self.columns.len()).rev() {
            if rows.iter().all(|cells| matches!(&*cells[column].text, "" | EMPTY_CELL)) {
                self.columns.remove(column);
                for cells in &mut rows {
                    cells.remove(column);
                }
            }
        }
        self
    }

    /// Returns the display width of the table, in terminal columns.
    pub(crate) fn width(&self) -> usize {
        let columns = self.column_widths().iter().map(|width| width + COLUMN_GAP).sum::<usize>();
        let spans = self.rows.iter().map(|row| match row {
            Row::Cells(_) => 0,
            Row::Span(cell) => cell.text.width(),
        });
        spans.max().unwrap_or(0).max(columns.saturating_sub(COLUMN_GAP))
    }

    /// Renders the table as lines of text, starting with the header line.
    pub(crate) fn lines(&self, painter: Painter) -> Vec<String> {
        let headings =
            self.columns.iter().map(|(heading, _)| Cell::new(heading, TextStyle::Dim)).collect();
        let widths = self.column_widths();
        std::iter::once(&Row::Cells(headings))
            .chain(&self.rows)
            .map(|row| match row {
                Row::Cells(cells) => self.render_row(cells, &widths, painter),
                Row::Span(cell) => painter.paint(cell.style, &cell.text),
            })
            .collect()
    }

    fn column_widths(&self) -> Vec<usize> {
        let mut widths: Vec<usize> =
            self.columns.iter().map(|(heading, _)| heading.width()).collect();
        for row in &self.rows {
            if let Row::Cells(cells) = row {
                for (width, cell) in widths.iter_mut().zip(cells) {
                    *width = (*width).max(cell.text.width());
                }
            }
        }
        widths
    }

    /// Renders one row, with each cell padded to the width of its column. The line has no trailing
    /// spaces.
    fn render_row(&self, cells: &[Cell], widths: &[usize], painter: Painter) -> String {
        let mut line = String::new();
        let mut pending_spaces = 0;
        for ((cell, width), (_, align)) in cells.iter().zip(widths).zip(&self.columns) {
            let padding = width - cell.text.width();
            let (before, after) = match align {
                Align::Left => (0, padding),
                Align::Right => (padding, 0),
            };
            pending_spaces += before;
            if !cell.text.is_empty() {
                line.extend(std::iter::repeat_n(' ', pending_spaces));
                line.push_str(&painter.paint(cell.style, &cell.text));
                pending_spaces = 0;
            }
            pending_spaces += after + COLUMN_GAP;
        }
        line
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn table_aligns_text_left_and_numbers_right() {
        let mut table = Table::new([("name", Align::Left), ("n", Align::Right), ("", Align::Left)]);
        table.push_row(vec!["größer".into(), "7".into(), "".into()]);
        table.push_span("a line of its own");
        table.push_row(vec!["b".into(), "1 000".into(), "x".into()]);
        let lines = table.lines(Painter { color: false });
        assert_eq!(
            lines,
            ["name        n", "größer      7", "a line of its own", "b       1 000  x"]
        );
        assert_eq!(table.width(), 17);
    }

    #[test]
    fn table_omits_empty_columns() {
        let mut table = Table::new(["a", "b", "c"].map(|heading| (heading, Align::Left)));
        table.push_span("x");
        table.push_row(vec!["1".into(), EMPTY_CELL.into(), EMPTY_CELL.into()]);
        table.push_row(vec!["2".into(), EMPTY_CELL.into(), "3".into()]);
        let lines = table.without_empty_columns().lines(Painter { color: false });
        assert_eq!(lines, ["a  c", "x", "1  –", "2  3"]);
    }

    #[test]
    fn colour_codes_do_not_change_table_alignment() {
        let mut table = Table::new([("a", Align::Right), ("b", Align::Right)]);
        table.push_row(vec![Cell::new("1", TextStyle::Bad), "22".into()]);
        let plain = table.lines(Painter { color: false });
        let coloured = table.lines(Painter { color: true });
        assert!(coloured[1].contains('\u{1b}'));
        assert_eq!(anstream::adapter::strip_str(&coloured[1]).to_string(), plain[1]);
    }
}
