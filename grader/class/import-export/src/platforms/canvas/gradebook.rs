//! Builds the file for "Grades > Import" in Canvas from the gradebook that Canvas exported.

use std::collections::BTreeSet;

use reports::class::{Class, Line, List};
use reports::remarks;

use crate::sheet::{Sheet, column_index, padded, parse_max_points, with_columns};
use crate::table::column::is_blank;
use crate::{Error, Result};

/// The first columns of a file that Canvas imports. Each column is required if the course's
/// gradebook has it.
const LEADING_COLUMNS: [&str; 5] = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"];

pub(crate) fn is_gradebook(list: &List) -> bool {
    ["ID", "Section"].iter().all(|heading| column_index(list, heading).is_some())
        && ["Student", "LastName"].iter().any(|heading| column_index(list, heading).is_some())
}

pub(crate) fn build_sheet(class: &Class) -> Result<Sheet> {
    let mut list =
        class.list.as_ref().filter(|l| is_gradebook(l)).map(padded).ok_or_else(|| {
            Error::input(
                "--export canvas needs the Canvas gradebook as the student list. Export the \
                 gradebook from Canvas, and pass the file to `grader class --list`. If you grade \
                 repositories, add a column `github` with the students' GitHub names",
            )
        })?;
    // Join the first and last name into one column. Some Canvas installations export them
    // separately but cannot import that format.
    if let (Some(last), Some(first)) =
        (column_index(&list, "LastName"), column_index(&list, "FirstName"))
    {
        for Line { cells, .. } in &mut list.lines {
            cells[last] = format!("{}, {}", cells[last], cells[first]);
        }
        LEADING_COLUMNS[0].clone_into(&mut list.headings[last]);
    }
    let index = assignment_column(&list, class.assignment.as_deref())?;
    let heading = list.headings[index].clone();
    let maximum = parse_max_points(&list.points_possible[index]).ok_or_else(|| {
        Error::input(format!(
            "--export canvas: the gradebook's line \"Points Possible\" has no maximum for the \
             assignment `{heading}`. Set the assignment's points in Canvas, and export the \
             gradebook again"
        ))
    })?;
    let has = |heading| column_index(&list, heading).is_some();
    let mut headings = LEADING_COLUMNS[..2].to_vec();
    // Keep the ID columns in this order. Canvas recognizes `Integration ID` and `Root Account` only
    // if they follow both `SIS User ID` and `SIS Login ID`.
    if has(LEADING_COLUMNS[2]) {
        headings.extend(&LEADING_COLUMNS[2..4]);
        headings
            .extend(["Integration ID", "Root Account"].into_iter().filter(|heading| has(heading)));
    } else if has(LEADING_COLUMNS[3]) {
        headings.push(LEADING_COLUMNS[3]);
    }
    let id_columns = headings
        .into_iter()
        .chain([LEADING_COLUMNS[4]])
        .map(|heading| (heading.to_owned(), column_index(&list, heading)));
    let columns: Vec<_> = id_columns.chain([(heading, Some(index))]).collect();
    let (mut list, grade_column) = (with_columns(&list, &columns), columns.len() - 1);
    "    Points Possible".clone_into(&mut list.points_possible[0]);
    list.points_possible[grade_column] = maximum.to_string();
    Ok(Sheet { list, id_column: 1, grade_column, max_points: maximum, locked: BTreeSet::new() })
}

/// Returns the title and the ID of the assignment in a gradebook's `heading`, and the heading
/// itself. Canvas appends the ID of an assignment to its title, in parentheses.
fn assignment_labels(heading: &str) -> Option<[&str; 3]> {
    let (title, id) = heading.strip_suffix(')')?.rsplit_once(" (")?;
    id.parse::<u64>().is_ok().then_some([title, id, heading])
}

/// Returns the title of the assignment whose title, ID or heading is `name`. `headings` are the
/// headings of the gradebook.
pub(crate) fn title<'a>(headings: &'a [String], name: &'a str) -> &'a str {
    let mut assignments = headings.iter().filter_map(|heading| assignment_labels(heading));
    let has_name = |labels: &[&str; 3]| labels.iter().any(|label| label.eq_ignore_ascii_case(name));
    assignments.find(has_name).map_or(name, |[title, ..]| title)
}

/// Returns the column index of the `wanted` assignment.
///
/// `wanted` may be `None` if the gradebook has only one assignment and that assignment has no
/// grades yet. An assignment with grades is never chosen automatically, because it may belong to an
/// earlier lab.
fn assignment_column(list: &List, wanted: Option<&str>) -> Result<usize> {
    let title = |index: &usize| assignment_labels(&list.headings[*index]);
    let columns: Vec<usize> =
        (0..list.headings.len()).filter(|index| title(index).is_some()).collect();
    let is_ungraded = |index: usize| {
        list.lines.iter().all(|line| {
            is_blank(&line.cells[index]) || line.cells[index].eq_ignore_ascii_case("EX")
        })
    };
    let is_wanted = |index: &&usize| match wanted {
        Some(wanted) => {
            title(index).into_iter().flatten().any(|label| label.eq_ignore_ascii_case(wanted))
        }
        None => columns.len() == 1 && is_ungraded(**index),
    };
    if let [index] = columns.iter().filter(is_wanted).collect::<Vec<_>>()[..] {
        return Ok(*index);
    }
    let names: Vec<String> =
        columns.iter().map(|index| format!("`{}`", list.headings[*index])).collect();
    let names = remarks::listed(&names.iter().map(String::as_str).collect::<Vec<_>>());
    Err(Error::input(match (wanted, names) {
        (_, None) => "--export canvas: the gradebook contains no assignment. Publish the \
                      assignment in Canvas, and export the gradebook again"
            .to_owned(),
        (Some(wanted), Some(names)) => format!(
            "--assignment: `{wanted}` does not match exactly one assignment in the gradebook. The \
             assignments are {names}. Specify an assignment by its title or ID"
        ),
        (None, Some(names)) => format!(
            "--export canvas needs to know which assignment gets the grades. The gradebook \
             contains {names}. Pass the assignment's title or ID with --assignment"
        ),
    }))
}
