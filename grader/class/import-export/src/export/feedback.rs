//! Packs the students' reports into a zip file that a platform distributes as feedback.
//!
//! Platforms identify the recipient by IDs in the file name. The generated names therefore contain
//! only those IDs, and no text that a person chose. An ID may refer to a whole group, whose members
//! all receive the file. A group receives the [group report](is_shared), but only if all its
//! members are in the export.
//!
//! If the platform accepts feedback without an upload, each student in an assignment for
//! individuals gets an own report. This includes teams that the platform does not know.
//!
//! A student also gets the group report if the members of the group are graded individually, or if
//! the student's upload may belong to a group.
//!
//! Some platforms number groups and students separately, so a group can have the same ID as a
//! student outside the group. Such a group gets no file, because that student might receive the
//! file.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use reports::class::{Class, Line, Origin, Row};

use super::archives::{self, NamedFile};
use crate::files::{self, Links, reports_of};
use crate::lookup::{letters_key, name_keys};
use crate::platform::{FeedbackRecipients, GroupIds, Importer, PlatformId};
use crate::sheet::{Sheet, column_index};
use crate::{names, platforms};

/// File name, without extension, of the report for one student. The file is in the report folder of
/// the student's submission.
pub const OWN_PAGE: &str = "student";
/// File name, without extension, of the report for a whole group. This report omits everything that
/// applies to only one member, such as late penalties and deadline extensions.
pub const GROUP_PAGE: &str = "group";

/// Maximum size in bytes of a report file, including the timeline diagrams of test runs in it.
const MAX_PAGE_BYTES: u64 = 256 << 20;

/// The reasons why a student gets no feedback file.
const PARTNER_UPLOADED: &str = "a partner uploaded the work under the partner's own name, so the \
                                platform sends feedback only to that partner";

/// The feedback files that accompany an export of grades.
#[derive(Debug, Default)]
pub struct Feedback {
    /// The content of the zip file with the feedback, or `None` if no student gets a feedback file.
    pub zip: Option<Vec<u8>>,
    /// The number of students who receive a report from the zip file.
    pub readers: u64,
    /// The number of files in the zip file.
    pub files: u64,
    /// The students who have an exported grade but receive no report, grouped by reason.
    pub left_out: BTreeMap<&'static str, Vec<String>>,
    /// A second CSV file to import, with the grades and the generated comments. It omits the
    /// students in `kept_comments`, so that importing it does not overwrite their comments. `None`
    /// if `kept_comments` is empty, because the main grade file then contains the generated
    /// comments.
    pub worksheet: Option<String>,
    /// The students who already have a comment on the platform that a person wrote or edited. The
    /// export does not replace these comments.
    pub kept_comments: Vec<String>,
}

/// A student whose grade is exported, and who may therefore receive feedback.
pub(crate) struct Recipient<'a> {
    /// The student's line in the student list.
    pub(crate) list_line: &'a Line,
    /// The cells of the student's line in the exported grade file.
    pub(crate) cells: &'a [String],
    /// The platform's ID for the student.
    platform_id: &'a PlatformId,
    /// The student's first row in the grade summary. All rows of this student have the same points.
    pub(crate) row: &'a Row,
}

/// Returns `true` if feedback on the upload of `row` may also reach other students. Such feedback
/// must use the [group report](GROUP_PAGE).
pub fn is_shared(row: &Row) -> bool {
    let Some(origin) = &row.handed_in.origin else { return false };

    let has_other_name = || {
        !name_keys(row.name.as_deref().unwrap_or_default()).contains(&letters_key(&origin.owner))
            || origin.owner.is_empty()
    };
    origin.is_shared
        || row.handed_in.user.is_none()
        || (group_ids(row) == GroupIds::OfMember && has_other_name())
}

fn group_ids(row: &Row) -> GroupIds {
    platforms::for_upload(&row.handed_in).map_or(GroupIds::None, |platform| platform.group_ids)
}

/// The data of an exported grade file: the line for each student, the layout of the table, and the
/// description of the course platform that will import the file.
pub(crate) struct ExportedLines<'a> {
    pub(crate) importer: &'a Importer,
    pub(crate) sheet: &'a Sheet,
    /// The platform's ID for each line of `sheet`.
    pub(crate) platform_ids: &'a [PlatformId],
    /// The cells of each student's line in the grade file.
    pub(crate) cells: &'a [Vec<String>],
}

/// Packs the reports for the `recipients` of `export` into a zip file. The reports are read from
/// the output folder `out`.
pub(crate) fn pack(
    export: &ExportedLines<'_>,
    class: &Class,
    recipients: &[Recipient<'_>],
    out: &Path,
) -> Feedback {
    let mut feedback = Feedback::default();
    let mut entries = Vec::new();
    let router = FeedbackRouter::new(export, class, recipients);
    for mut members in router.audiences(recipients).into_values() {
        if let Some(owner) = router.personal_owner(members[0].row) {
            let partners = members.extract_if(.., |member| *member.platform_id != owner);
            let ids: Vec<String> = partners.map(|member| member.list_line.id.clone()).collect();
            if !ids.is_empty() {
                feedback.left_out.entry(PARTNER_UPLOADED).or_default().extend(ids);
            }
            if members.is_empty() {
                continue;
            }
        }
        match router.delivery_for(&members).and_then(|delivery| delivery.files(out)) {
            Ok(files) => {
                entries.extend(files);
                feedback.readers += members.len() as u64;
            }
            Err(reason) => {
                let ids = members.iter().map(|member| member.list_line.id.clone());
                feedback.left_out.entry(reason).or_default().extend(ids);
            }
        }
    }
    feedback.files = entries.len() as u64;
    feedback.zip = (!entries.is_empty()).then(|| archives::zip(&entries));
    feedback
}

impl<'a> ExportedLines<'a> {
    pub(crate) fn recipients(&self, class: &'a Class) -> Vec<Recipient<'a>> {
        let rows: BTreeMap<&str, &Row> =
            class.submissions.iter().map(|row| (&*row.id, row)).collect();
        let id_column = self.sheet.id_column;
        let exported: BTreeMap<_, _> =
            self.cells.iter().map(|cells| (&cells[id_column], cells)).collect();
        let to_recipient = |((list_line, line), platform_id): ((&'a Line, &Line), _)| {
            let (id, cell) = (&*list_line.id, &line.cells[id_column]);
            let candidates = rows.range(id..).take_while(|(other, _)| other.starts_with(id));
            let row = candidates.map(|(_, row)| *row).find(|row| names::is_in(&row.id, id))?;
            Some(Recipient { list_line, cells: exported.get(cell)?, platform_id, row })
        };
        let list_lines = class.list.iter().flat_map(|list| &list.lines);
        let lines = list_lines.zip(&self.sheet.list.lines);
        lines.zip(self.platform_ids).filter_map(to_recipient).collect()
    }
}

/// The platform ID that determines who receives a feedback file.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Audience {
    /// All students who share the upload with this ID.
    Upload(PlatformId),
    /// Only the student with this ID.
    Student(PlatformId),
}

/// Decides how to name each feedback file. The course platform uses the IDs in the file name to
/// deliver the file, so these IDs must reach exactly the right students.
struct FeedbackRouter<'a> {
    importer: &'a Importer,
    /// Whether the assignment may be a group assignment.
    has_groups: bool,
    /// The platform IDs of all students on the platform's student list.
    listed_ids: BTreeSet<&'a PlatformId>,
    /// The summary rows of each upload, keyed by upload ID. Includes rows that are not exported.
    rows_by_upload: BTreeMap<PlatformId, Vec<&'a Row>>,
}

/// Describes one feedback file in the zip file: the report to send, and the file name prefix that
/// identifies the recipients.
struct Delivery<'a> {
    prefix: String,
    row: &'a Row,
    page: &'static str,
    /// The name under which the platform will show the feedback file, if the platform renames it.
    shown_as: Option<&'a str>,
}

impl<'a> FeedbackRouter<'a> {
    fn new(export: &ExportedLines<'a>, class: &'a Class, recipients: &[Recipient<'a>]) -> Self {
        let importer = export.importer;
        let mut router = Self {
            importer,
            has_groups: false,
            listed_ids: export.platform_ids.iter().collect(),
            rows_by_upload: BTreeMap::new(),
        };
        for row in &class.submissions {
            if let Some(upload) = router.upload_id(row) {
                router.rows_by_upload.entry(upload).or_default().push(row);
            }
        }
        router.has_groups = router.is_group_assignment(export, recipients);
        router
    }

    /// Returns whether the platform may treat the assignment as a group assignment. A column for
    /// teams is no proof, because the instructor or `--groups` may have added that column.
    fn is_group_assignment(
        &self,
        export: &ExportedLines<'_>,
        recipients: &[Recipient<'_>],
    ) -> bool {
        let Sheet { list, grade_column, .. } = export.sheet;
        // Moodle puts its own column before the grade (`gradingtable.php` at commit e1db652a).
        if column_index(list, "Group").is_some_and(|column| column < *grade_column) {
            return true;
        }
        // In an assignment for individuals, each upload has the ID of one of its authors.
        let lines: BTreeMap<_, _> = export.platform_ids.iter().zip(&list.lines).collect();
        let has_author_id = |upload: PlatformId| {
            lines.get(&upload).is_some_and(|line| {
                self.rows_by_upload[&upload].iter().any(|row| names::is_in(&row.id, &line.id))
            })
        };
        !recipients.iter().filter_map(|recipient| self.upload_id(recipient.row)).all(has_author_id)
    }

    /// Returns the ID of the upload to which the feedback for `row` must be attached. Returns
    /// `None` if there is no such upload, or if the platform can address the student directly.
    fn addressed_upload(&self, row: &Row) -> Option<PlatformId> {
        self.upload_id(row).filter(|_| self.has_groups || !self.importer.takes_feedback_by_student)
    }

    /// Returns the IDs and names that the course platform gave to the upload in `row`. Returns
    /// `None` unless the upload came from the same platform that will receive the feedback.
    fn origin<'r>(&self, row: &'r Row) -> Option<&'r Origin> {
        row.handed_in
            .origin
            .as_deref()
            .filter(|_| row.handed_in.platform == Some(self.importer.platform))
    }

    /// Returns the platform's ID for the upload in `row`.
    fn upload_id(&self, row: &Row) -> Option<PlatformId> {
        (self.importer.upload_id)(self.origin(row)?)
    }

    /// Returns the platform ID of the student who made the upload in `row`, if the platform regards
    /// it as that student's personal upload. Partners then cannot get feedback on the upload.
    fn personal_owner(&self, row: &Row) -> Option<PlatformId> {
        let rows = &self.rows_by_upload[&self.upload_id(row)?];
        let is_personal =
            group_ids(row) == GroupIds::OfMember && rows.iter().any(|row| !is_shared(row));
        (self.importer.parse_id)(&self.origin(row)?.owner_id).filter(|_| is_personal)
    }

    /// Groups the `recipients` by the feedback file that they would receive.
    fn audiences<'r>(
        &self,
        recipients: &'r [Recipient<'a>],
    ) -> BTreeMap<Audience, Vec<&'r Recipient<'a>>> {
        let mut audiences = BTreeMap::<_, Vec<_>>::new();
        for recipient in recipients {
            let upload = self.addressed_upload(recipient.row).map(Audience::Upload);
            audiences
                .entry(upload.unwrap_or_else(|| Audience::Student(recipient.platform_id.clone())))
                .or_default()
                .push(recipient);
        }
        audiences
    }

    /// Returns a `Delivery` that reaches exactly the given `members`, or the reason why no such
    /// delivery is possible.
    fn delivery_for(&self, members: &[&Recipient<'a>]) -> Result<Delivery<'a>, &'static str> {
        let with_group_page = members.iter().find(|member| is_shared(member.row));
        let row = with_group_page.unwrap_or(&members[0]).row;
        let upload_id = self.addressed_upload(row);
        let upload = self.origin(row).zip(upload_id.as_ref());
        let recipients = FeedbackRecipients {
            student_ids: members.iter().map(|member| member.platform_id).collect(),
            upload,
            is_from_platform: row.handed_in.platform == Some(self.importer.platform),
            has_groups: self.has_groups,
        };
        let prefix = (self.importer.feedback_prefix)(&recipients);
        let Some((origin, upload)) = upload else {
            return Ok(Delivery { prefix: prefix?, row, page: OWN_PAGE, shown_as: None });
        };
        let rows = &self.rows_by_upload[upload];
        let is_member = |id: &PlatformId| members.iter().any(|member| member.platform_id == id);
        let owner = (self.importer.parse_id)(&origin.owner_id);
        let has_duplicate_id = rows.iter().any(|other| self.origin(other) != Some(origin));
        let is_outsider_id =
            owner.is_some_and(|id| self.listed_ids.contains(&id) && !is_member(&id));
        if group_ids(row) == GroupIds::Separate && (has_duplicate_id || is_outsider_id) {
            return Err("the platform uses this upload's ID for another student or group too, so \
                        the file could reach the wrong person");
        }
        let is_exported =
            |row: &&Row| members.iter().any(|member| names::is_in(&row.id, &member.list_line.id));
        if self.personal_owner(row).is_none() && !rows.iter().all(is_exported) {
            return Err("the file would also reach a group member who is left out of the export");
        }
        if members.iter().any(|member| member.row.suites != row.suites) {
            return Err("a group shares one feedback file, but the members got different points \
                        from the tests");
        }
        let page = if members.len() > 1 || is_shared(row) { GROUP_PAGE } else { OWN_PAGE };
        let shown_as = self.importer.renames_feedback.then_some(&*origin.file_name);
        Ok(Delivery { prefix: prefix?, row, page, shown_as })
    }
}

impl Delivery<'_> {
    /// Reads the report, and returns the entries to add to the zip file for these recipients.
    fn files(&self, out: &Path) -> Result<Vec<NamedFile>, &'static str> {
        let read = |extension: &str| {
            let content = read_page(out, self.row, &format!("{}.{extension}", self.page))?;
            Some(NamedFile { name: format!("feedback.{extension}"), content })
        };
        let text = read("txt").ok_or(
            "the student's report file is missing. To write the report again, run `grader class` \
             with `--again ID`",
        )?;
        let files = match self.shown_as {
            Some(name) => vec![archives::pack_to_match_name(name, text, || read("html"))],
            None => [text].into_iter().chain(read("html")).collect(),
        };
        let add_prefix =
            |file: NamedFile| NamedFile { name: self.prefix.clone() + &file.name, ..file };
        Ok(files.into_iter().map(add_prefix).collect())
    }
}

/// Reads the report `file` of the submission in `row`. `out` is the output folder of the class.
pub(crate) fn read_page(out: &Path, row: &Row, file: &str) -> Option<Vec<u8>> {
    files::bytes(&out.join(reports_of(&row.id)).join(file), MAX_PAGE_BYTES, Links::Refused).ok()
}
