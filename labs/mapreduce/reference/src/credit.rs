//! Implements the `credit` application, which the course assigns. The application reads tables of
//! credit scores. For each agency, it counts the rows with a score above 400 in 2023.

use contracts::mapreduce::{Application, Error, Values, apps::WordCount};
use csv::{ByteRecord, ReaderBuilder};

/// The column names that the header row must contain.
const HEADER: [&str; 4] = ["User ID", "Agency", "Year", "Credit Score"];
const COUNTED_YEAR: i64 = 2023;
/// A row is counted only if its credit score is greater than this threshold.
const SCORE_THRESHOLD: i64 = 400;

/// An application that counts, for each agency, the rows with a credit score above 400 in 2023.
///
/// Each input file is a CSV table (RFC 4180) whose first line is the header
/// `User ID,Agency,Year,Credit Score`. The parser accepts these variations:
///
/// - Lines may end in LF or CRLF, and the last line needs no line ending.
/// - Empty lines are skipped, and an empty file is an empty table.
/// - Fields may be quoted, and may have spaces around them.
/// - The file may start with a byte order mark.
///
/// An invalid row causes an error that contains the file name and the line number.
#[derive(Clone, Copy, Debug, Default)]
pub struct Credit;

impl Application for Credit {
    fn map(
        &self,
        file: &str,
        contents: &str,
        emit: &mut dyn FnMut(&str, &str),
    ) -> Result<(), Error> {
        let contents = contents.trim_prefix('\u{feff}');
        let mut rows =
            ReaderBuilder::new().has_headers(false).flexible(true).from_reader(contents.as_bytes());
        let mut row = ByteRecord::new();
        let mut expects_header = true;
        while rows.read_byte_record(&mut row)? {
            let parsed_agency = parse_fields(&row).and_then(|fields| match fields {
                None => Ok(None),
                Some(fields) if std::mem::take(&mut expects_header) => {
                    check_header(&fields).map(|()| None)
                }
                Some(fields) => agency_to_count(&fields),
            });
            match parsed_agency {
                Ok(Some(agency)) => emit(agency, "1"),
                Ok(None) => {}
                Err(reason) => {
                    let start = row.position().map_or(0, |position| position.byte() as usize);
                    let line = line_number_at(contents, start);
                    return Err(format!("`{file}`, line {line}: {reason}").into());
                }
            }
        }
        Ok(())
    }

    fn reduce(&self, key: &str, values: &mut dyn Values) -> Result<String, Error> {
        WordCount.reduce(key, values)
    }
}

/// Returns the four fields of a row without surrounding whitespace, or `None` if the line is empty.
fn parse_fields(row: &ByteRecord) -> Result<Option<[&str; 4]>, Error> {
    let texts: Result<Vec<&str>, Error> = row.iter().map(parse_field).collect();
    match texts?.as_slice() {
        [""] => Ok(None),
        &[user, agency, year, score] => Ok(Some([user, agency, year, score])),
        fields => {
            Err(format!("expected {} fields in the row, found {}", HEADER.len(), fields.len())
                .into())
        }
    }
}

fn parse_field(bytes: &[u8]) -> Result<&str, Error> {
    let text = std::str::from_utf8(bytes).map_err(|_| "a field is not valid UTF-8")?;
    let trimmed = text.trim();
    // Reject a quote that follows a space. The CSV parser treats such a quote as ordinary text, so
    // a comma between the quotes would end the field.
    if text.starts_with(' ') && trimmed.starts_with('"') {
        return Err(format!(
            "the field `{trimmed}` has a space before its opening quote. Remove the space"
        )
        .into());
    }
    Ok(trimmed)
}

fn check_header(fields: &[&str; 4]) -> Result<(), Error> {
    let is_match = fields.iter().zip(HEADER).all(|(field, name)| field.eq_ignore_ascii_case(name));
    if is_match {
        Ok(())
    } else {
        Err(format!("expected the header row `{}`", HEADER.join(",")).into())
    }
}

/// Validates the fields of a data row. Returns the row's agency if the row must be counted, and
/// `None` otherwise.
fn agency_to_count<'a>(
    &[user, agency, year, score]: &[&'a str; 4],
) -> Result<Option<&'a str>, Error> {
    for (name, field) in [(HEADER[0], user), (HEADER[1], agency)] {
        if field.is_empty() {
            return Err(format!("the field `{name}` is empty").into());
        }
    }
    let year = parse_integer(HEADER[2], year)?;
    let score = parse_integer(HEADER[3], score)?;
    Ok((year == COUNTED_YEAR && score > SCORE_THRESHOLD).then_some(agency))
}

fn parse_integer(name: &str, field: &str) -> Result<i64, Error> {
    let to_message =
        |_| format!("the field `{name}` must be an integer, but its value is `{field}`");
    Ok(field.parse().map_err(to_message)?)
}

/// Returns the 1-based line number of the row that starts at byte offset `start`. Skips any empty
/// lines at that offset.
fn line_number_at(text: &str, start: usize) -> usize {
    let bytes = text.as_bytes();
    let newline_bytes =
        bytes[start..].iter().take_while(|byte| matches!(byte, b'\r' | b'\n')).count();
    let before = &bytes[..start + newline_bytes];
    let line_ends = (0..before.len()).filter(|&offset| match before[offset] {
        b'\n' => true,
        b'\r' => before.get(offset + 1) != Some(&b'\n'),
        _ => false,
    });
    1 + line_ends.count()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    fn count_by_agency(table: &str) -> Result<BTreeMap<String, u64>, String> {
        let mut counts = BTreeMap::new();
        let mut count = |agency: &str, _: &str| *counts.entry(agency.to_owned()).or_default() += 1;
        Credit.map("t.csv", table, &mut count).map_err(|error| error.to_string())?;
        Ok(counts)
    }

    fn expected_counts<const N: usize>(counts: [(&str, u64); N]) -> BTreeMap<String, u64> {
        counts.into_iter().map(|(agency, count)| (agency.to_owned(), count)).collect()
    }

    #[test]
    fn credit_app_counts_scores_above_400_in_2023_by_agency() {
        let table = "User ID,Agency,Year,Credit Score\n\
                     1,Equifax,2023,401\n2,Equifax,2023,400\n\
                     3,Equifax,2022,800\n4,Experian,2023,850\n";
        assert_eq!(count_by_agency(table), Ok(expected_counts([("Equifax", 1), ("Experian", 1)])));
    }

    #[test]
    fn csv_parser_accepts_quotes_crlf_and_blank_lines() {
        let table = "\u{feff}user id, agency , year,credit score\r\n\r\n   \r\n\
                     1, Yellow Banana ,2023, 660 \r\n\
                     2,\"Yellow, \"\"Banana\"\"\",2023,\"660\"\r\n\
                     3,\"Two\r\nlines\",2023,660\r\n\n4,Equifax,2023,660";
        let expected = expected_counts([
            ("Yellow Banana", 1),
            ("Yellow, \"Banana\"", 1),
            ("Two\r\nlines", 1),
            ("Equifax", 1),
        ]);
        assert_eq!(count_by_agency(table), Ok(expected));
        assert_eq!(count_by_agency(""), Ok(expected_counts([])));
        assert_eq!(count_by_agency("\n\n"), Ok(expected_counts([])));
        assert_eq!(count_by_agency("User ID,Agency,Year,Credit Score"), Ok(expected_counts([])));
    }

    #[test]
    fn csv_parser_reports_the_line_number_of_an_invalid_row() {
        let count_rows =
            |rows: &str| count_by_agency(&format!("User ID,Agency,Year,Credit Score\n{rows}"));
        for (rows, reason) in [
            (
                "1,Equifax,2023,660\n2,Equifax,2023\n",
                "line 3: expected 4 fields in the row, found 3",
            ),
            ("\r\n\r\n1,Equifax,2023,660,9", "line 4: expected 4 fields in the row, found 5"),
            (
                "1,\"a\nb\",2023,660\n2,Equifax,2023,high",
                "line 4: the field `Credit Score` must be an integer, but its value is `high`",
            ),
            ("1,Equifax,,660", "line 2: the field `Year` must be an integer, but its value is ``"),
            ("1,,2023,660", "line 2: the field `Agency` is empty"),
            (
                "1, \"Yellow\",2023,660",
                "line 2: the field `\"Yellow\"` has a space before its opening quote. Remove the \
                 space",
            ),
            (
                "1,\"Equifax,2023,660\n2,Equifax,2023,660\n",
                "line 2: expected 4 fields in the row, found 2",
            ),
        ] {
            assert_eq!(count_rows(rows), Err(format!("`t.csv`, {reason}")), "{rows:?}");
        }
        let header = "`t.csv`, line 1: expected the header row `User ID,Agency,Year,Credit Score`";
        assert_eq!(count_by_agency("1,Equifax,2023,660\n"), Err(header.to_owned()));
    }
}
