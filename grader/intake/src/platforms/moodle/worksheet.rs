//! The file for Moodle's "Upload grading worksheet", made from the worksheet that Moodle wrote.

use reports::class::{Class, List};

use crate::sheet::{Sheet, maximum, padded, place, with_columns};
use crate::{Error, Result};

/// The importer wants these somewhere.
const NEEDED: [&str; 3] = ["Identifier", "Grade", "Last modified (grade)"];
pub(super) const COMMENTS: &str = "Feedback comments";
/// The columns that an import would change, too.
const TEXTS: [&str; 2] = [COMMENTS, "Online text"];

pub(crate) fn is_worksheet(list: &List) -> bool {
    NEEDED[..2].iter().all(|it| place(list, it).is_some())
}

pub(crate) fn sheet(class: &Class) -> Result<Sheet> {
    let list = class.list.as_ref().filter(|it| is_worksheet(it)).map(padded).ok_or_else(|| {
        Error::input(
            "--export moodle needs to know Moodle's participants: download the assignment's \
             grading worksheet, in English, and name that file with `grader class --list`",
        )
    })?;
    let column = place(&list, "Maximum grade");
    let mut maxima = list.lines.iter().map(|line| maximum(&line.cells[column?]));
    let maximum = maxima.next().flatten().filter(|first| maxima.all(|it| it == Some(*first)));
    let maximum = maximum.ok_or_else(|| {
        Error::input(
            "--export moodle: the worksheet has no single `Maximum grade`; give the assignment the \
             grade type Point, and download the worksheet again",
        )
    })?;
    let kept = list.headings.iter().cloned().zip((0..).map(Some));
    let mut columns: Vec<_> = kept.filter(|(it, _)| !TEXTS.contains(&it.as_str())).collect();
    columns.extend(place(&list, NEEDED[2]).is_none().then(|| (NEEDED[2].to_owned(), None)));
    let list = List { points_possible: Vec::new(), ..with_columns(&list, &columns) };
    let [ids, grades] = [NEEDED[0], NEEDED[1]].map(|it| place(&list, it).unwrap_or(0));
    Ok(Sheet { list, ids, grades, maximum })
}
