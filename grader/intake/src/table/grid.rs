//! The cells of a CSV file or a workbook, before anybody knows what they mean.

use std::collections::BTreeMap;
use std::io::Cursor;
use std::path::Path;

use anyhow::{Context, Result, anyhow, ensure};
use calamine::{Data, Reader, SheetVisible, Sheets};
use protocol::harmless;

use crate::files::{self, LIST_CAP, Links};

/// One line of the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    /// Number of the line in the file, from 1.
    pub line: u64,
    /// Cells, one for each heading, without spaces around them.
    pub cells: Vec<String>,
}

/// Separators, the one that wins a tie at the front.
const SEPARATORS: [u8; 4] = *b",;\t|";

/// Limits for a table, and for the bytes that a workbook unpacks to.
const MAX_ROWS: usize = 100_000;
const MAX_COLUMNS: usize = 2_000;
const MAX_UNPACKED: u128 = 256 << 20;

/// A line after the last one: if it is no record of its own, a quotation mark has swallowed it.
const END: &str = "\u{1}";

/// One way to read the file: a sheet, or the text with one separator.
#[derive(Debug, Default)]
pub(crate) struct Grid {
    /// The lines that are not empty.
    pub(crate) rows: Vec<Row>,
    /// Name of the sheet, quoted.
    pub(crate) sheet: Option<String>,
    /// The line of a quotation mark that is never closed.
    pub(crate) open_quote: Option<u64>,
}

/// The ways to read `file`, and remarks on it.
pub(crate) fn read(file: &Path) -> Result<(Vec<Grid>, Vec<String>)> {
    let bytes = files::bytes(file, LIST_CAP, Links::Followed).map_err(|why| anyhow!("it {why}"))?;
    if bytes.starts_with(b"PK\x03\x04") || bytes.starts_with(&[0xd0, 0xcf, 0x11, 0xe0]) {
        let advice =
            "it is no workbook that can be read; save it as .xlsx or CSV, with no password";
        return Ok((sheets(&bytes).context(advice)?, Vec::new()));
    }
    let (text, is_guessed) = files::decoded(&bytes);
    let guess = "it is not UTF-8, and is read as Windows-1252; if names look wrong, save it as \
                 \"CSV UTF-8\"";
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    // Some spreadsheets write the separator into a line of its own before the headings.
    let is_hint = text.trim_start_matches('"').starts_with("sep=");
    let text = if is_hint { &text[text.find('\n').unwrap_or(text.len())..] } else { &text };
    ensure!(text.lines().count() <= MAX_ROWS, "it has over {MAX_ROWS} lines; split the class");
    let used = SEPARATORS.into_iter().filter(|it| *it == b',' || text.as_bytes().contains(it));
    let grids = used.map(|separator| separated(text, separator)).collect::<Result<_>>()?;
    Ok((grids, is_guessed.then(|| guess.to_owned()).into_iter().collect()))
}

fn separated(text: &str, separator: u8) -> Result<Grid> {
    let text = format!("{}\n{END}", without_spaces_before_quotes(text, separator.into()));
    let mut reader = csv::ReaderBuilder::new();
    reader.delimiter(separator).has_headers(false).flexible(true);
    let mut grid = Grid::default();
    for record in reader.from_reader(text.as_bytes()).records() {
        let record = record?;
        // A record's position is that of the empty lines before it.
        let (line, start) = record.position().map_or((0, 0), |at| (at.line(), at.byte() as usize));
        let line = line + text[start..].bytes().take_while(|byte| *byte == b'\n').count() as u64;
        if record.iter().next_back().is_some_and(|last| last.ends_with(END)) {
            grid.open_quote = (&record[0] != END).then_some(line);
        } else {
            grid.add(line, record.iter().map(clean).collect())?;
        }
    }
    Ok(grid)
}

/// People type `ann, "Lee, Ann"`, where a parser expects the quotation mark right after the comma.
fn without_spaces_before_quotes(text: &str, separator: char) -> String {
    let (mut plain, mut is_quoted) = (String::with_capacity(text.len()), false);
    for letter in text.chars() {
        if letter == '"' {
            let before = plain.trim_end_matches(' ');
            if !is_quoted && (before.is_empty() || before.ends_with([separator, '\n'])) {
                plain.truncate(before.len());
            }
            is_quoted = !is_quoted;
        }
        plain.push(letter);
    }
    plain
}

/// `cell` without spaces around it, and without the `="…"` that keeps zeros in front in Excel.
fn clean(cell: &str) -> String {
    let cell = cell.trim_matches(|it: char| {
        it.is_whitespace() || matches!(it, '\u{200b}' | '\u{feff}' | '\u{1a}' | '\0')
    });
    cell.strip_prefix("=\"").and_then(|it| it.strip_suffix('"')).unwrap_or(cell).to_owned()
}

impl Grid {
    fn add(&mut self, line: u64, mut cells: Vec<String>) -> Result<()> {
        if let Some(last) = cells.iter().rposition(|cell| !cell.is_empty()) {
            ensure!(last < MAX_COLUMNS, "line {line} has over {MAX_COLUMNS} cells; remove some");
            cells.truncate(MAX_COLUMNS);
            self.rows.push(Row { line, cells });
        }
        Ok(())
    }
}

/// The visible sheets of a workbook.
fn sheets(bytes: &[u8]) -> Result<Vec<Grid>> {
    if let Ok(zip) = zip::ZipArchive::new(Cursor::new(bytes)) {
        let size = zip.decompressed_size().unwrap_or(0);
        ensure!(size <= MAX_UNPACKED, "it unpacks to over {} MiB", MAX_UNPACKED >> 20);
    }
    let mut book = calamine::open_workbook_auto_from_rs(Cursor::new(bytes))?;
    let visible = book.sheets_metadata().iter().filter(|it| it.visible == SheetVisible::Visible);
    let names: Vec<String> = visible.map(|sheet| sheet.name.clone()).collect();
    let sheet = |name: &String| {
        let mut rows = BTreeMap::<u32, Vec<String>>::new();
        let mut put = |(row, column): (u32, u32), value: &Data| {
            let (text, column) = (clean(&shown(value)), column as usize);
            if !text.is_empty() {
                let is_small = column < MAX_COLUMNS && rows.len() < MAX_ROWS;
                ensure!(is_small, "it has over {MAX_ROWS} lines or {MAX_COLUMNS} columns");
                let cells = rows.entry(row).or_default();
                cells.resize(cells.len().max(column + 1), String::new());
                cells[column] = text;
            }
            Ok(())
        };
        if let Sheets::Xlsx(book) = &mut book {
            // Cell by cell: a stray one in the last line would make a range of gigabytes.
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
        rows.into_iter().try_for_each(|(row, cells)| grid.add(u64::from(row) + 1, cells))?;
        Ok(grid)
    };
    names.iter().map(sheet).collect()
}

/// A cell as text; a date at midnight is a date alone.
fn shown(value: &Data) -> String {
    let Data::DateTime(time) = value else { return value.to_string() };
    let (year, month, day, hour, minute, second, milli) = time.to_ymd_hms_milli();
    let date = format!("{year:04}-{month:02}-{day:02}");
    // A count of days is inexact: 23:59 may be stored as 23:58:59.999.
    let seconds = u32::from(hour) * 3600 + u32::from(minute) * 60 + u32::from(second);
    match (seconds + u32::from(milli >= 500)).min(86_399) {
        0 => date,
        all => format!("{date} {:02}:{:02}:{:02}", all / 3600, all / 60 % 60, all % 60),
    }
}
