//! The file for Canvas's Grades > Import, made from the gradebook that Canvas exported.

use reports::class::{Class, Line, List};
use reports::remarks;

use crate::sheet::{Sheet, maximum, padded, place, with_columns};
use crate::table::column::is_blank;
use crate::{Error, Result};

/// Canvas wants these first, as far as a course uses them.
const FIRST: [&str; 5] = ["Student", "ID", "SIS User ID", "SIS Login ID", "Section"];

pub(crate) fn is_gradebook(list: &List) -> bool {
    ["ID", "Section"].iter().all(|it| place(list, it).is_some())
        && ["Student", "LastName"].iter().any(|it| place(list, it).is_some())
}

pub(crate) fn sheet(class: &Class) -> Result<Sheet> {
    let mut list = class.list.as_ref().filter(|it| is_gradebook(it)).map(padded).ok_or_else(|| {
        Error::input(
            "--export canvas needs to know Canvas's students: export its gradebook, and name that \
             file with `grader class --list`; for repositories, add a column `github` to it",
        )
    })?;
    // Not every Canvas imports the two parts of a name, as it exports them.
    if let (Some(last), Some(first)) = (place(&list, "LastName"), place(&list, "FirstName")) {
        for Line { cells, .. } in &mut list.lines {
            cells[last] = format!("{}, {}", cells[last], cells[first]);
        }
        FIRST[0].clone_into(&mut list.headings[last]);
    }
    let at = assignment(&list, class.assignment.as_deref())?;
    let heading = list.headings[at].clone();
    let maximum = maximum(&list.points_possible[at]).ok_or_else(|| {
        Error::input(format!(
            "--export canvas: the gradebook's line \"Points Possible\" has no maximum for \
             `{heading}`; give the assignment its points, and export the gradebook again"
        ))
    })?;
    let has = |heading| place(&list, heading).is_some();
    let mut kept = FIRST[..2].to_vec();
    // The importer knows the other ids only in this order, and behind both of these.
    if has(FIRST[2]) {
        kept.extend(&FIRST[2..4]);
        kept.extend(["Integration ID", "Root Account"].into_iter().filter(|it| has(it)));
    } else if has(FIRST[3]) {
        kept.push(FIRST[3]);
    }
    let kept = kept.into_iter().chain([FIRST[4]]).map(|it| (it.to_owned(), place(&list, it)));
    let columns: Vec<_> = kept.chain([(heading, Some(at))]).collect();
    let (mut list, grades) = (with_columns(&list, &columns), columns.len() - 1);
    "    Points Possible".clone_into(&mut list.points_possible[0]);
    list.points_possible[grades] = maximum.to_string();
    Ok(Sheet { list, ids: 1, grades, maximum })
}

/// The place of the assignment that is `wanted`. The only one of a gradebook needs no name while it
/// has no grades: with grades, it may be an earlier lab.
fn assignment(list: &List, wanted: Option<&str>) -> Result<usize> {
    // Canvas puts an assignment's id behind its title.
    let title = |at: &usize| {
        let (title, id) = list.headings[*at].strip_suffix(')')?.rsplit_once(" (")?;
        id.parse::<u64>().is_ok().then_some([title, id, &list.headings[*at]])
    };
    let all: Vec<usize> = (0..list.headings.len()).filter(|at| title(at).is_some()).collect();
    let is_open = |at: usize| {
        list.lines
            .iter()
            .all(|it| is_blank(&it.cells[at]) || it.cells[at].eq_ignore_ascii_case("EX"))
    };
    let is_meant = |at: &&usize| match wanted {
        Some(wanted) => title(at).into_iter().flatten().any(|it| it.eq_ignore_ascii_case(wanted)),
        None => all.len() == 1 && is_open(**at),
    };
    if let [at] = all.iter().filter(is_meant).collect::<Vec<_>>()[..] {
        return Ok(*at);
    }
    let names: Vec<String> = all.iter().map(|at| format!("`{}`", list.headings[*at])).collect();
    let names = remarks::listed(&names.iter().map(String::as_str).collect::<Vec<_>>());
    Err(Error::input(match (wanted, names) {
        (_, None) => "--export canvas: the gradebook has no assignment; publish it in Canvas, and \
                      export the gradebook again"
            .to_owned(),
        (Some(wanted), Some(names)) => format!(
            "--assignment: `{wanted}` is not one assignment of the gradebook, which has {names}; \
             name one by its title or its id"
        ),
        (None, Some(names)) => format!(
            "--export canvas needs to know which assignment gets the grades; the gradebook has \
             {names}; name one with --assignment, by its title or its id"
        ),
    }))
}
