//! Reads the raw cells of a CSV file or a workbook, without interpreting them.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::path::Path;

use anyhow::{Context, Result, anyhow, ensure};
use calamine::{Data, Reader, SheetVisible, Sheets};
use protocol::harmless;

use crate::files::{self, Links, MAX_LIST_BYTES};

/// One row of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// The line number of the row in the file, starting at 1.
    pub line: u64,
    /// The cells of the row, one for each heading, with surrounding whitespace removed.
    pub cells: Vec<String>,
}

/// The CSV separators that are tried. If two separators are equally good, the earlier separator is
/// used.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// Maximum number of rows in a table.
const MAX_ROWS: usize = 100_000;
/// Maximum number of columns in a table.
const MAX_COLUMNS: usize = 2_000;
/// Maximum unpacked size of a workbook, in bytes.
const MAX_WORKBOOK_BYTES: u128 = 256 << 20;

/// A marker line that is appended to the CSV text. If the marker is not parsed as a separate
/// record, the file has an unclosed quotation mark.
const END_MARKER: &str = "\u{1}";

/// One possible interpretation of a file as cells. This is either one sheet of a workbook, or the
/// CSV text split with one separator.
#[derive(Debug, Default)]
pub(crate) struct Grid {
    /// The rows that have at least one non-empty cell.
    pub(crate) rows: Vec<Row>,
    /// The name of the workbook sheet, in backticks. `None` for a CSV file.
    pub(crate) sheet: Option<String>,
    /// The line on which a record with an unclosed quotation mark starts, if there is such a
    /// record.
    pub(crate) open_quote: Option<u64>,
}

/// Returns all possible interpretations of `file` as a grid of cells.
pub(crate) fn read(file: &Path) -> Result<Vec<Grid>> {
    let bytes = files::bytes(file, MAX_LIST_BYTES, Links::Followed)
        .map_err(|reason| anyhow!("the file {reason}"))?;
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(&[0xd0, 0xcf, 0x11, 0xe0]) {
        let advice = "cannot open the workbook (save it as .xlsx or CSV, without a password)";
        return read_sheets(&bytes).context(advice);
    }
    let text = files::decoded(&bytes).0.replace("\r\n", "\n").replace('\r', "\n");
    // Skip the line `sep=`, in which some spreadsheets declare the separator before the headings.
    let is_hint = text.trim_start_matches('"').starts_with("sep=");
    let text = if is_hint { &text[text.find('\n').unwrap_or(text.len())..] } else { &text };
    ensure!(
        text.lines().count() <= MAX_ROWS,
        "the file has more than {MAX_ROWS} lines. Split the class into smaller lists"
    );
    let separators =
        SEPARATORS.into_iter().filter(|byte| *byte == b',' || text.as_bytes().contains(byte));
    separators.map(|separator| parse_csv(text, separator)).collect()
}

fn parse_csv(text: &str, separator: u8) -> Result<Grid> {
    let text = format!("{}\n{END_MARKER}", without_spaces_before_quotes(text, separator.into()));
    let mut reader = csv::ReaderBuilder::new();
    reader.delimiter(separator).has_headers(false).flexible(true);
    let mut grid = Grid::default();
    for record in reader.from_reader(text.as_bytes()).records() {
        let record = record?;
        // If empty lines precede the record, the CSV parser reports the position of the first empty
        // line. Add the number of empty lines to get the record's real line number.
        let (line, start) = record
            .position()
            .map_or((0, 0), |position| (position.line(), position.byte() as usize));
        let line = line + text[start..].bytes().take_while(|byte| *byte == b'\n').count() as u64;
        if record.iter().next_back().is_some_and(|last| last.ends_with(END_MARKER)) {
            grid.open_quote = (&record[0] != END_MARKER).then_some(line);
        } else {
            grid.add_row(line, record.iter().map(clean_cell).collect())?;
        }
    }
    Ok(grid)
}

/// Removes the spaces before an opening quotation mark. People type `ann, "Lee, Ann"`, but the CSV
/// parser expects the quotation mark directly after the comma.
fn without_spaces_before_quotes(text: &str, separator: char) -> String {
    let (mut output, mut is_quoted) = (String::with_capacity(text.len()), false);
    for letter in text.chars() {
        if letter == '"' {
            let before = output.trim_end_matches(' ');
            if !is_quoted && (before.is_empty() || before.ends_with([separator, '\n'])) {
                output.truncate(before.len());
            }
            is_quoted = !is_quoted;
        }
        output.push(letter);
    }
    output
}

/// Trims `cell`, and removes the `="…"` wrapper that preserves leading zeros in Excel.
fn clean_cell(cell: &str) -> String {
    let cell = cell.trim_matches(|c: char| {
        c.is_whitespace() || matches!(c, '\u{200b}' | '\u{feff}' | '\u{1a}' | '\0')
    });
    cell.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"')).unwrap_or(cell).to_owned()
}

impl Grid {
    fn add_row(&mut self, line: u64, mut cells: Vec<String>) -> Result<()> {
        if let Some(last) = cells.iter().rposition(|cell| !cell.is_empty()) {
            ensure!(
                last < MAX_COLUMNS,
                "line {line} has more than {MAX_COLUMNS} cells. Remove the columns that you do not \
                 need"
            );
            cells.truncate(MAX_COLUMNS);
            self.rows.push(Row { line, cells });
        }
        Ok(())
    }
}

/// Reads the visible sheets of the workbook in `bytes`.
fn read_sheets(bytes: &[u8]) -> Result<Vec<Grid>> {
    if let Ok(zip) = zip::ZipArchive::new(Cursor::new(bytes)) {
        let size = zip.decompressed_size().unwrap_or(0);
        ensure!(
            size <= MAX_WORKBOOK_BYTES,
            "the unpacked workbook is larger than the limit of {} MiB",
            MAX_WORKBOOK_BYTES >> 20
        );
    }
    let mut book = calamine::open_workbook_auto_from_rs(Cursor::new(bytes))?;
    let visible =
        book.sheets_metadata().iter().filter(|sheet| sheet.visible == SheetVisible::Visible);
    let names: Vec<String> = visible.map(|sheet| sheet.name.clone()).collect();
    let sheet = |name: &String| {
        let mut rows = BTreeMap::<u32, Vec<String>>::new();
        let mut put = |(row, column): (u32, u32), value: &Data| {
            let (text, column) = (clean_cell(&cell_text(value)), column as usize);
            if !text.is_empty() {
                let is_small = column < MAX_COLUMNS && rows.len() < MAX_ROWS;
                ensure!(
                    is_small,
                    "a sheet has more than {MAX_ROWS} rows or more than {MAX_COLUMNS} columns"
                );
                let cells = rows.entry(row).or_default();
                cells.resize(cells.len().max(column + 1), String::new());
                cells[column] = text;
            }
            Ok(())
        };
        if let Sheets::Xlsx(book) = &mut book {
            // Read cell by cell instead of as a range, because one stray cell in the last row would
            // make the range take gigabytes of memory.
            let mut cells = book.worksheet_cells_reader(name).ok();
            while let Some(cell) =
                cells.as_mut().map_or(Ok(None), calamine::XlsxCellReader::next_cell)?
            {
                put(cell.get_position(), &cell.get_value().clone().into())?;
            }
        } else {
            let range = book.worksheet_range(name)?;
            let (top, left) = range.start().unwrap_or_default();
            for (row, column, value) in range.used_cells() {
                put((top + row as u32, left + column as u32), value)?;
            }
        }
        let mut grid =
            Grid { sheet: Some(format!("`{}`", harmless::line(name))), ..Grid::default() };
        rows.into_iter().try_for_each(|(row, cells)| grid.add_row(u64::from(row) + 1, cells))?;
        Ok(grid)
    };
    names.iter().map(sheet).collect()
}

/// Formats a workbook cell as text. A time at midnight is formatted as a date only.
fn cell_text(value: &Data) -> String {
    let Data::DateTime(time) = value else { return value.to_string() };
    let (year, month, day, hour, minute, second, milli) = time.to_ymd_hms_milli();
    let date = format!("{year:04}-{month:02}-{day:02}");
    // Round to the nearest second, because a workbook stores a time as an inexact number of days.
    // For example, 23:59 may be stored as 23:58:59.999.
    let seconds = u32::from(hour) * 3600 + u32::from(minute) * 60 + u32::from(second);
    match (seconds + u32::from(milli >= 500)).min(86_399) {
        0 => date,
        total => format!("{date} {:02}:{:02}:{:02}", total / 3600, total / 60 % 60, total % 60),
    }
}
