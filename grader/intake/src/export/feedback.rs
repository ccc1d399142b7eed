//! The students' pages, as the zip file that a platform hands out to them.
//!
//! Importers find the reader by numbers in a file's name. So our names hold those numbers and
//! nothing that a person chose. A number may stand for a whole group, whose members all get the
//! file. They get the [group's page](is_shared), and only once all of them are in the export.
//!
//! The group's page is also used where members are graded one by one, and for any upload that may
//! be a group's under a member's id. Where groups are numbered apart from students, a group gets no
//! file if its number is also that of a student outside it, who might get the file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::class::{Class, Line, Origin, Row};

use super::archives::{self, NamedFile};
use crate::files::{self, Links, reports_of};
use crate::lookup::{letters, name_keys};
use crate::platform::{Addressee, GroupIds, Importer};
use crate::sheet::{Sheet, place};
use crate::{names, platforms};

/// The name of a student's own pages in the folder of a row's reports, without an ending.
pub const OWN_PAGE: &str = "student";
/// The name of the pages for a whole group, which have no penalty and no exception.
pub const GROUP_PAGE: &str = "group";

/// Bytes of a page, with all its timelines.
const PAGE_CAP: u64 = 256 << 20;

/// The files that go back to the students with an export.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Feedback {
    /// The zip file; none if it would be empty.
    pub zip: Option<Vec<u8>>,
    /// The number of students who get a page from it.
    pub readers: u64,
    /// The students who have a grade in the export and get no page, by the reason.
    pub left_out: BTreeMap<&'static str, Vec<String>>,
    /// A second worksheet with our comments, if the first cannot have them.
    pub worksheet: Option<String>,
    /// The students whose comment on the platform is somebody else's, and stays.
    pub kept_comments: Vec<String>,
}

/// A student who has a grade in the export.
pub(crate) struct Reader<'a> {
    /// The student's line in the class's list.
    pub(crate) listed: &'a Line,
    /// The student's line in the export.
    pub(crate) cells: &'a [String],
    /// The platform's number for the student.
    number: u64,
    /// The first of the student's rows, which all have the same points.
    pub(crate) row: &'a Row,
}

/// Whether feedback on the upload of `row` may reach others, too, so that it needs a
/// [group's page](GROUP_PAGE).
pub fn is_shared(row: &Row) -> bool {
    let Some(origin) = &row.handed_in.origin else { return false };

    let has_other_name = || {
        !name_keys(row.name.as_deref().unwrap_or_default()).contains(&letters(&origin.owner))
            || origin.owner.is_empty()
    };
    origin.is_shared
        || row.handed_in.user.is_none()
        || (group_ids(row) == GroupIds::OfMember && has_other_name())
}

fn group_ids(row: &Row) -> GroupIds {
    platforms::of(&row.handed_in).map_or(GroupIds::None, |platform| platform.group_ids)
}

/// The lines of an export.
pub(crate) struct Lines<'a> {
    pub(crate) importer: &'a Importer,
    pub(crate) sheet: &'a Sheet,
    /// The cells of each student's line.
    pub(crate) cells: &'a [Vec<String>],
}

/// The pages of the `readers` of `export`, whose reports are in the folder `out`.
pub(crate) fn pack(
    export: &Lines<'_>,
    class: &Class,
    readers: &[Reader<'_>],
    out: &Path,
) -> Feedback {
    let mut feedback = Feedback::default();
    let mut entries = Vec::new();
    let addresses = Addresses::new(export, class, readers);
    for members in addresses.audiences(readers).into_values() {
        match addresses.of(&members).and_then(|address| address.files(out)) {
            Ok(files) => {
                entries.extend(files);
                feedback.readers += members.len() as u64;
            }
            Err(why) => {
                let ids = members.iter().map(|member| member.listed.id.clone());
                feedback.left_out.entry(why).or_default().extend(ids);
            }
        }
    }
    feedback.zip = (!entries.is_empty()).then(|| archives::zip(&entries));
    feedback
}

impl<'a> Lines<'a> {
    pub(crate) fn readers(&self, class: &'a Class) -> Vec<Reader<'a>> {
        let rows: BTreeMap<&str, &Row> =
            class.submissions.iter().map(|row| (&*row.id, row)).collect();
        let ids = self.sheet.ids;
        let exported: BTreeMap<_, _> =
            self.cells.iter().map(|cells| (&cells[ids], cells)).collect();
        let reader = |(listed, line): (&'a Line, &Line)| {
            let (id, cell) = (&*listed.id, &line.cells[ids]);
            let own = rows.range(id..).take_while(|(other, _)| other.starts_with(id));
            let row = own.map(|(_, row)| *row).find(|row| names::is_in(&row.id, id))?;
            Some(Reader { listed, cells: exported.get(cell)?, number: number(cell)?, row })
        };
        let listed = class.list.iter().flat_map(|list| &list.lines);
        listed.zip(&self.sheet.list.lines).filter_map(reader).collect()
    }
}

/// The number in a cell of the platform's ids.
fn number(cell: &str) -> Option<u64> {
    cell.strip_prefix("Participant ").unwrap_or(cell).parse().ok()
}

/// The number that decides who gets a file.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Audience {
    /// All who have the upload with this number.
    Upload(u64),
    /// The student with this number, alone.
    Student(u64),
}

/// All that is known of the numbers by which a platform finds readers.
struct Addresses<'a> {
    importer: &'a Importer,
    /// Whether the assignment may be one for groups.
    has_groups: bool,
    /// The numbers of everybody on the platform's list.
    listed: BTreeSet<u64>,
    /// All rows of each upload, whether they are exported or not.
    rows: BTreeMap<u64, Vec<&'a Row>>,
}

/// The beginning of a name in the zip file, and the pages that go there.
struct Address<'a> {
    prefix: String,
    row: &'a Row,
    page: &'static str,
    /// The name under which the platform will show the file.
    shown_as: Option<&'a str>,
}

impl<'a> Addresses<'a> {
    fn new(export: &Lines<'a>, class: &'a Class, readers: &[Reader<'a>]) -> Self {
        let importer = export.importer;
        let list = &export.sheet.list;
        let listed = list.lines.iter().filter_map(|line| number(&line.cells[export.sheet.ids]));
        let mut this =
            Self { importer, has_groups: false, listed: listed.collect(), rows: BTreeMap::new() };
        let is_not_own = |reader: &Reader<'_>| {
            this.upload(reader.row).is_some_and(|upload| upload != reader.number)
        };
        // A worksheet has the column only for an assignment that groups hand in.
        this.has_groups = place(list, "Group").is_some() || readers.iter().any(is_not_own);
        for row in &class.submissions {
            if let Some(upload) = this.upload(row) {
                this.rows.entry(upload).or_default().push(row);
            }
        }
        this
    }

    /// The origin of `row`, if it came from the platform that gets the feedback.
    fn origin<'r>(&self, row: &'r Row) -> Option<&'r Origin> {
        row.handed_in
            .origin
            .as_deref()
            .filter(|_| row.handed_in.platform == Some(self.importer.platform))
    }

    /// The platform's number for the upload of `row`.
    fn upload(&self, row: &Row) -> Option<u64> {
        (self.importer.upload_number)(self.origin(row)?)
    }

    /// Sorts `readers` by the file that they would get.
    fn audiences<'r>(&self, readers: &'r [Reader<'a>]) -> BTreeMap<Audience, Vec<&'r Reader<'a>>> {
        let mut all = BTreeMap::<_, Vec<_>>::new();
        for reader in readers {
            let upload = self.upload(reader.row).map(Audience::Upload);
            all.entry(upload.unwrap_or(Audience::Student(reader.number))).or_default().push(reader);
        }
        all
    }

    /// The address that reaches `members` and nobody else, or why there is none.
    fn of(&self, members: &[&Reader<'a>]) -> Result<Address<'a>, &'static str> {
        let with_group_page = members.iter().find(|member| is_shared(member.row));
        let row = with_group_page.unwrap_or(&members[0]).row;
        let addressee = Addressee {
            members: members.iter().map(|member| member.number).collect(),
            upload: self.origin(row).zip(self.upload(row)),
            is_from_platform: row.handed_in.platform == Some(self.importer.platform),
            has_groups: self.has_groups,
        };
        let prefix = (self.importer.address)(&addressee);
        let Some((origin, upload)) = addressee.upload else {
            return Ok(Address { prefix: prefix?, row, page: OWN_PAGE, shown_as: None });
        };
        let rows = &self.rows[&upload];
        let is_member = |number| members.iter().any(|member| member.number == number);
        let owner = origin.owner_id.parse::<u64>().ok();
        let has_twin = rows.iter().any(|other| self.origin(other) != Some(origin));
        let is_others = owner.is_some_and(|id| self.listed.contains(&id) && !is_member(id));
        if group_ids(row) == GroupIds::Own && (has_twin || is_others) {
            return Err("the number of the upload is somebody else's, too");
        }
        let is_exported =
            |row: &&Row| members.iter().any(|member| names::is_in(&row.id, &member.listed.id));
        if !rows.iter().all(is_exported) {
            return Err("it would reach a partner who is left out of the export");
        }
        if members.iter().any(|member| member.row.suites != row.suites) {
            return Err("the partners' tests gave different points");
        }
        let page = if members.len() > 1 || is_shared(row) { GROUP_PAGE } else { OWN_PAGE };
        let shown_as = Some(&*origin.file_name).filter(|_| self.importer.renames_feedback);
        Ok(Address { prefix: prefix?, row, page, shown_as })
    }
}

impl Address<'_> {
    /// The entries of the zip file for this address.
    fn files(&self, out: &Path) -> Result<Vec<NamedFile>, &'static str> {
        let read = |ending: &str| {
            let content = page(out, self.row, &format!("{}.{ending}", self.page))?;
            Some(NamedFile { name: format!("feedback.{ending}"), content })
        };
        let text = read("txt").ok_or("the page is missing; `grader class --again ID` writes it")?;
        let files = match self.shown_as {
            Some(name) => vec![archives::opening_as(name, text, || read("html"))],
            None => [text].into_iter().chain(read("html")).collect(),
        };
        let named = |file: NamedFile| NamedFile { name: self.prefix.clone() + &file.name, ..file };
        Ok(files.into_iter().map(named).collect())
    }
}

/// The content of the `file` among the reports on `row`, in the class's folder `out`.
pub(crate) fn page(out: &Path, row: &Row, file: &str) -> Option<Vec<u8>> {
    files::bytes(&out.join(reports_of(&row.id)).join(file), PAGE_CAP, Links::Refused).ok()
}
