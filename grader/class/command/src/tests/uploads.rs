//! Uploads and tables that `grader class` must not skip in silence.

use reports::class::Status;

use super::canvas_course::assert_contains;
use super::moodle_course::{MoodleCourse, STUDENTS};

fn course_with_two_uploads() -> MoodleCourse {
    let course = MoodleCourse::new();
    course.write_worksheet(11, &STUDENTS[..3], &[]);
    course.upload("lab", "Ann Lee_11", 2);
    course.upload("lab", "Bob Oh_12", 2);
    course
}

#[test]
fn emptied_or_damaged_upload_is_held_and_called_unreadable() {
    for (file, content) in [("lib.rs", ""), ("raft.py", ""), ("lab.zip", "PK\x03\x04 cut")] {
        let course = course_with_two_uploads();
        course.write(&format!("lab/Cy Wu_13_assignsubmission_file/{file}"), content);
        course.write("lab/Cy Wu_13_assignsubmission_file/report.pdf", "%PDF");
        assert_eq!(course.points("@/lab"), "80 80 ?", "{file}");
        let class = course.try_grade(&course.with_answer("@/lab", "keep-score")).expect("grades");
        if file == "lib.rs" {
            // An empty library is a package, and can be tested.
            continue;
        }
        assert_eq!(class.submissions[2].status, Status::Unreadable, "{file}");
        assert_contains(&course.read("lab-grades/reports/13/student.txt"), "points, unreadable");
    }
}

#[test]
fn loose_python_file_is_an_upload_whatever_its_name() {
    let course = course_with_two_uploads();
    course.write("lab/final.py", "def vote():\n    pass\n");
    let class = course.try_grade("@/lab").expect("grades");
    assert_eq!(class.unmatched, 1);
}

#[test]
fn unpacked_uploads_beside_a_different_download_are_rejected() {
    let course = course_with_two_uploads();
    course.upload("lab/again", "Ann Lee_11", 2);
    course.upload("lab/again", "Bob Oh_12", 2);
    assert_eq!(course.points("@/lab"), "80 80 0");
    course.upload("lab/again", "Bob Oh_12", 1);
    assert_contains(&course.error("@/lab"), "another version of `Bob Oh_12_");
}

#[test]
fn student_with_a_second_account_is_held_until_one_answer() {
    let course = MoodleCourse::new();
    course.write("list.csv", "name,id,sid,login\nAnn Lee,101,9101,ann\nBob Oh,102,9102,bob\n");
    let accounts = [
        ("Ann Lee", 9101, "ann@example.edu", 0),
        ("Ann Lee", 9101, "private@example.com", 2),
        ("Bob Oh", 9102, "bob@example.edu", 1),
    ];
    let mut metadata = Vec::new();
    for (number, (name, sid, email, passes)) in accounts.into_iter().enumerate() {
        metadata.push(format!(
            "submission_{number}:\n  :submitters:\n  - :name: {name}\n    :sid: '{sid}'\n    \
             :email: {email}\n"
        ));
        course.write_package(&format!("lab/submission_{number}"), passes, number);
    }
    course.write("lab/submission_metadata.yml", &metadata.concat());
    assert_eq!(course.points("@/lab"), "? 40 ?");
    assert_eq!(course.points(&course.with_answer("@/lab", "ann@example.edu")), "80 40");
    assert_eq!(course.points("@/lab"), "80 40");
    course.write_package("lab/submission_0", 1, 7);
    assert_eq!(course.points("@/lab"), "? 40");
}

#[test]
fn table_with_values_that_would_be_lost_is_rejected() {
    let course = course_with_two_uploads();
    for (option, table, expected) in [
        ("exceptions", "id,bonus,verlängerung\n11,,2\n", "would be ignored: `verlängerung`"),
        ("exceptions", "id,status,score,of,bonus\n11,graded,70,80,\n", "`status`, `of`"),
        ("exceptions", "id,points\n11,+2\n", "put the number in the column `bonus`"),
        ("list", "id,extention\n11,+2 days\n", "Rename it to `extension`"),
        ("list", "id,team\n11,A\n11,B\n", "lines 2 and 3 give one student different teams"),
    ] {
        course.write("table.csv", table);
        assert_contains(&course.error(&format!("@/lab --{option} @/table.csv")), expected);
    }
    course.write("table.csv", "id,bonus,note: room,unused\n11,-2,4,\n");
    assert_eq!(course.points("@/lab --exceptions @/table.csv"), "78 80 0");
}

#[test]
fn remark_of_most_rows_is_shown_once() {
    let mut class = course_with_two_uploads().try_grade("@/lab").expect("grades");
    for (row, start) in class.submissions.iter_mut().zip(["late; ", ""]) {
        row.handed_in.notes = vec!["a shared remark".to_owned()];
        row.reason = Some(format!("{start}a shared remark"));
    }
    let options = reports::terminal::Options { width: 80, color: false };
    let survey = reports::class::survey::Survey::from_class(&class, |_| None);
    let page = reports::html::class::render(&class, &survey);
    for text in [reports::class::to_text(&class, options), page] {
        assert_eq!(text.matches("a shared remark").count(), 1, "{text}");
        assert_contains(&text, "2 submissions (11, 12): a shared remark");
    }
}
