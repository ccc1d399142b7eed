//! Describes which upload or commit was graded, for the top of a row's reports.
//!
//! A platform puts the name and the ID of the uploader into the file name. The full name of an
//! upload is therefore shown only to the student who uploaded it.

use class_import_export::member::Member;
use class_late_work::time;
use class_ledger::grade::Grade;
use class_ledger::hand_in::Source;
use class_ledger::history::short;
use class_ledger::penalty::When;
use jiff::Timestamp;
use protocol::{cut, harmless};
use serde::{Deserialize, Serialize};

use crate::class::DecidedClass;

const PREFIX: &str = "Graded version: ";

/// One line that names the graded upload or commit, and gives its time.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct GradedVersion {
    /// The line for the student's and the instructor's reports.
    pub(crate) for_student: String,
    /// The line for a group's report. It contains nothing that applies to only one member, such as
    /// a time from the table of exceptions.
    pub(crate) for_group: String,
}

impl GradedVersion {
    /// Describes the upload or commit on which `grade` is based. Returns `None` if the student
    /// submitted nothing.
    pub(crate) fn from_grade(class: &DecidedClass, grade: &Grade) -> Option<Self> {
        let counted = grade.counted.as_deref()?;
        let hand_in = class.state.ledger.hand_in(&counted.hand_in)?;
        let member = &class.roster.members[grade.student];
        let commit = counted.handed_in.commit.as_deref().map(short);
        let describe = |may_name_uploader: bool| match &hand_in.source {
            Source::Upload { name, .. } => {
                let name = if may_name_uploader { name } else { chosen_file_name(name, member) };
                match name {
                    "" => "your team's upload".to_owned(),
                    name => format!("upload {}", harmless::line(&cut(name))),
                }
            }
            Source::Commit { .. } => format!("commit {}", commit.unwrap_or_default()),
            Source::WorkingTree => "the files in the repository's working tree".to_owned(),
            Source::Repair { .. } => "a copy that the course staff repaired".to_owned(),
        };
        let shown =
            |time: Timestamp| time::shown(&time.to_zoned_datetime(class.policy.zone.clone()));
        let own_time = hand_in.handed_in.time;
        let verb = if commit.is_some() { "committed" } else { "submitted" };
        let time_clause = match (own_time, &hand_in.source) {
            (None, _) => String::new(),
            (Some(time), Source::Repair { .. }) => format!(", of work {verb} {}", shown(time)),
            (Some(time), _) => format!(", {verb} {}", shown(time)),
        };
        let stated_clause = match counted.when {
            When::At(time) if own_time.is_none() => format!(", submitted {}", shown(time)),
            When::At(time) if own_time != Some(time) => {
                format!(", but treated as submitted {}", shown(time))
            }
            _ => String::new(),
        };
        let is_uploader = is_uploader(class, member, &counted.hand_in.account);
        Some(Self {
            for_student: format!("{PREFIX}{}{time_clause}{stated_clause}", describe(is_uploader)),
            for_group: format!("{PREFIX}{}{time_clause}", describe(false)),
        })
    }
}

/// Returns whether the uploads in `account` are filed under the name of `member`, and not under a
/// partner's name.
fn is_uploader(class: &DecidedClass, member: &Member, account: &str) -> bool {
    member.accounts.first().is_some_and(|own| own == account)
        && member.group.as_ref().is_none_or(|group| group.own_accounts > 0)
        && (member.is_author || class.policy.students.indices_for(account).len() == 1)
}

/// Returns the original name of the file that `member` uploaded, without the prefix that the course
/// platform adds. Returns an empty string if the original name is unknown, or if the upload's full
/// `name` does not end with it.
fn chosen_file_name<'a>(name: &str, member: &'a Member) -> &'a str {
    let file_name = member.handed_in.origin.as_ref().map_or("", |origin| &origin.file_name);
    if name.ends_with(file_name) { file_name } else { "" }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use crate::histories::course::MANIFEST;
    use crate::histories::fake_examiner::{FakeExaminer, library_source, parse_plan, run_plan};

    /// Grades a download that contains the same package in each of the `folders`.
    fn grade_class(course: &Path, folders: &[&str], list: &str, settings: &str) {
        let _ = fs::remove_dir_all(course.join("class"));
        for folder in folders {
            let package = course.join("class").join(folder);
            fs::create_dir_all(package.join("src")).expect("created");
            fs::write(package.join("Cargo.toml"), MANIFEST).expect("written");
            fs::write(package.join("src/lib.rs"), library_source(1, 1)).expect("written");
        }
        fs::write(course.join("list.csv"), list).expect("written");
        fs::write(course.join("grader.toml"), settings).expect("written");
        let args = "@/class s --count 1 --seed 1 --html --list @/list.csv --out @/grades";
        let plan = parse_plan(args, course, &course.join("grader.toml")).expect("a plan");
        run_plan(plan, &FakeExaminer).expect("graded");
    }

    /// Returns the second paragraph of the text report `page`, and checks that the HTML has it too.
    fn version_in(course: &Path, page: &str) -> String {
        let read = |extension| {
            let path = course.join(format!("grades/reports/{page}.{extension}"));
            fs::read_to_string(path).expect("a report")
        };
        let line = read("txt").split("\n\n").nth(1).expect("a paragraph").to_owned();
        assert!(read("html").replace("&#x27;", "'").contains(&line), "{line}");
        line
    }

    #[test]
    fn report_for_a_teammate_shows_the_upload_time_but_not_the_file_name() {
        let course = tempfile::tempdir().expect("a folder");
        let settings = "[late]\ndue = '2026-03-01 23:59'\ntime-zone = 'UTC'\n\
                        [class]\nfile-names = '{login}+%Y-%m-%d %H.%M+{file}'\n";
        let list = "login,group\nann,owls\nbob,owls\n";
        grade_class(course.path(), &["ann+2026-03-01 10.00+raft"], list, settings);
        assert_eq!(
            version_in(course.path(), "ann/student"),
            "Graded version: upload ann+2026-03-01 10.00+raft, submitted 2026-03-01 10:00 UTC"
        );
        assert_eq!(
            version_in(course.path(), "bob/student"),
            "Graded version: your team's upload, submitted 2026-03-01 10:00 UTC"
        );
    }

    #[test]
    fn report_shows_the_new_upload_name_when_identical_files_are_resubmitted() {
        let course = tempfile::tempdir().expect("a folder");
        for (folder, file) in [("owls_501_9001_raft", "raft"), ("owls_501_9002_final", "final")] {
            grade_class(course.path(), &[folder], "id,name\n501,Ann Lee\n", "");
            let line = |page| version_in(course.path(), page);
            assert_eq!(line("501/student"), format!("Graded version: upload {folder}"));
            assert_eq!(line("501/group"), format!("Graded version: upload {file}"));
        }
    }
}
