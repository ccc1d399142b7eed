//! Tests the grade files that are exported for Canvas and Moodle. The tests parse each file by the
//! rules of that platform's importer.

use std::collections::BTreeMap;
use std::fmt::Write;

use snapbox::{assert_data_eq, str};

use super::{
    LATE_SETTINGS, file, package_files, run_for_output, run_for_overview, summary_rows,
    write_files, zip,
};
use crate::toolkit::{dir_with_toolkit, lib_source};
use crate::{TestDir, read};

/// Parses the exported CSV file `file` into rows of cells. Asserts that the file starts with the
/// byte order mark that Excel needs, and that no cell looks like a formula.
pub(super) fn read_export_rows(dir: &TestDir, file: &str) -> Vec<Vec<String>> {
    let text = read(&dir.path("class-grades").join(file));
    let text = text.strip_prefix('\u{feff}').expect("a mark");
    assert!(!text.starts_with('"'), "behind the mark, a quotation mark is malformed");
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
    let lines =
        reader.deserialize().collect::<Result<Vec<Vec<String>>, _>>().expect("of one length");
    assert!(!lines.concat().iter().any(|cell| cell.trim().starts_with(['=', '+', '-', '@'])));
    lines
}

/// Parses `canvas.csv` as Canvas would. Returns the heading of the assignment column and the grades
/// by student ID.
pub(super) fn read_canvas_export(dir: &TestDir) -> (String, BTreeMap<String, f64>) {
    let lines = read_export_rows(dir, "canvas.csv");
    let (assignment, ids) = lines[0].split_last().expect("headings");
    let accepted = [
        "Student,ID,Section",
        "Student,ID,SIS Login ID,Section",
        "Student,ID,SIS User ID,SIS Login ID,Section",
        "Student,ID,SIS User ID,SIS Login ID,Integration ID,Section",
    ];
    assert!(accepted.contains(&&*ids.join(",")), "{ids:?}");
    assert!(lines[1][0].contains("Points Possible"));
    let grade = |line: &Vec<String>| (line[1].clone(), line[ids.len()].parse().expect("a number"));
    (assignment.clone(), lines[2..].iter().map(grade).collect())
}

/// Parses `moodle.csv` as Moodle would, and returns the grades by participant number. Asserts that
/// each grade is between 0 and `max_grade`.
pub(super) fn read_moodle_export(dir: &TestDir, max_grade: f64) -> BTreeMap<u64, f64> {
    let lines = read_export_rows(dir, "moodle.csv");
    let [id, grade, _] = ["Identifier", "Grade", "Last modified (grade)"]
        .map(|heading| lines[0].iter().position(|cell| cell == heading).expect(heading));
    let parse_row = |line: &Vec<String>| {
        let points: f64 = line[grade].parse().expect("a number");
        assert!((0.0..=max_grade).contains(&points));
        // Moodle stores five decimals.
        let points = (points * 1e5).round() / 1e5;
        (line[id]["Participant ".len()..].parse().expect("a number"), points)
    };
    lines[1..].iter().map(parse_row).collect()
}

#[test]
fn grader_reads_a_canvas_download_and_exports_grades_for_canvas() {
    let dir = dir_with_toolkit();
    let download = zip(&[
        file("leeann_501_9001_raft.zip", zip(&[package_files("", "bad")])),
        file("leeann_501_9007_raft-1.zip", zip(&[package_files("", "good")])),
        file("müllerjo_LATE_502_9002_lib-2.rs", lib_source("half")),
        file("müllerjo_502_8000_old.zip", zip(&[package_files("", "good")])),
        file("goneguy_599_9003_text.html", ""),
    ]);
    let gradebook = "Student,ID,SIS User ID,SIS Login ID,Section,Lab 1 (71),Lab 2 (72),\
        Current Score\n\
        ,,,,,Manual Posting,,\n    Points Possible,,,,,10.00,20.00,(read only)\n\
        \"Müller, Jo\",502,501,jo,A,7.00,,70\n=cmd(),503,U3,cy,A,,,\n\
        \"Lee, Ann\",501,U1,ann,B,9.00,,90\n\
        Excused,504,U4,dee,B,,EX,\nBy mail,505,U5,eve,B,,18.00,\n";
    let starter = [
        package_files("starter/", "bad"),
        file("grader.toml", format!("starter = 'starter'\n{LATE_SETTINGS}")),
    ];
    write_files(
        &dir,
        &[file("class.zip", download), file("gradebook.csv", gradebook), starter.concat()],
    );
    assert_data_eq!(
        run_for_overview(&dir, "class class.zip --list gradebook.csv", 124),
        str![[r#"
class.zip: a download from Canvas, with 3 uploads
gradebook.csv: 5 students
the deadline is 2026-12-01 23:59 EST, in the zone America/New_York (from the setting `time-zone`)

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
502|Müller, Jo|2.7?|Canvas marks the upload as late but reports no time. The upload is treated as submitted 1 day late, so the late penalty is 10 %; 2 attempts were found, and the latest is graded; these uploaded files were combined with the course's starter code: lib.rs
503|=cmd()|0.0|nothing was submitted
501|Lee, Ann|4.0|
504|Excused|0.0|nothing was submitted
505|By mail|0.0|nothing was submitted
599|goneguy|0.0?|no submission in `class-grades/submissions/599/files`: the folder contains no Rust, Go, Python or Java code

"#]]
    );
    assert_data_eq!(
        run_for_output(&dir, "class class.zip --list gradebook.csv --export canvas", 2),
        str![[r#"
error: --export canvas needs to know which assignment gets the grades. The gradebook contains `Lab 1 (71)`, `Lab 2 (72)`. Pass the assignment's title or ID with --assignment

"#]]
    );
    let output = run_for_output(&dir, "class class.zip --export canvas --assignment 72", 124);
    assert_data_eq!(
        &output[output.find("wrote 1 grade").expect(&output)..],
        str![[r#"
wrote 1 grade to the column `Lab 2 (72)` of `class-grades/canvas.csv`, scaled from a maximum of 4 points to the platform's maximum of 20. Import this file into Canvas
no grade was exported for 1 student: the grade is under review
no grade was exported for 503, 505: an upload without an owner may belong to the student
no grade was exported for 504: the student is excused on the platform
no grade was exported for 599: the student is not on the platform's list
wrote feedback for 1 student to `class-grades/canvas-feedback.zip`. After the grades, upload it with "Re-Upload Submissions"

"#]]
    );
    assert_eq!(read_canvas_export(&dir).1.len(), 1);
    // `grader` remembers the student list and the assignment from the earlier calls.
    let asked = run_for_output(&dir, "class class.zip --answer all=accept", 0);
    assert!(asked.contains("wrote 3 grades to the column"), "{asked}");
    let grades = ["501", "502", "503"].map(str::to_owned).into_iter().zip([20.0, 13.5, 0.0]);
    assert_eq!(read_canvas_export(&dir), ("Lab 2 (72)".to_owned(), grades.collect()));
    assert_data_eq!(
        read(&dir.path("class-grades/canvas.csv")).replace(['\r', '\u{feff}'], ""),
        str![[r#"
Student,ID,SIS User ID,SIS Login ID,Section,Lab 2 (72)
    Points Possible,,,,,20
"Müller, Jo",502,501,jo,A,13.5
'=cmd(),503,U3,cy,A,0
"Lee, Ann",501,U1,ann,B,20

"#]]
    );
    let refused = run_for_output(&dir, "class class.zip --export canvas --assignment Lab", 2);
    assert!(refused.contains("The assignments are `Lab 1 (71)`, `Lab 2 (72)`"), "{refused}");
}

#[test]
#[ignore = "slow"]
fn grader_reads_a_moodle_download_and_exports_grades_for_moodle() {
    let dir = dir_with_toolkit();
    let download = zip(&[
        file("Ann Lee_11_assignsubmission_file_/raft.zip", zip(&[package_files("raft/", "good")])),
        file("Ann Lee_11_assignsubmission_onlinetext_/onlinetext.html", ""),
        package_files("Team A_14_assignsubmission_file/", "half"),
    ]);
    let worksheet = "\u{feff}Identifier,\"Full name\",Group,Grade,\"Maximum grade\",\
        \"Last modified (submission)\",\"Last modified (grade)\",\"Feedback comments\"\n\
        \"Participant 11\",\"Ann Lee\",,,100.00,\"Wednesday, 2 December 2026, 12:10 AM\",-,\n\
        \"Participant 12\",\"Bob Oh\",\"Team A\",,100.00,\
        \"Tuesday, 1 December 2026, 11:59 PM\",-,\n\
        \"Participant 13\",\"Cy Wu\",\"Team A\",,100.00,\"Tuesday, 1 December 2026, 11:59 PM\",-,\n\
        \"Participant 14\",\"Dee Fox\",\"Team B\",,100.00,-,-,\n";
    write_files(
        &dir,
        &[
            file("class/lab3.zip", download),
            file("sheet.csv", worksheet),
            file("grader.toml", LATE_SETTINGS),
        ],
    );
    assert_data_eq!(
        run_for_overview(&dir, "class class --list sheet.csv --export moodle", 0),
        str![[r#"
class: a download from Moodle, with 2 uploads
sheet.csv: 4 students, 2 teams
the deadline is 2026-12-01 23:59 EST, in the zone America/New_York (from the setting `time-zone`)

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
11|Ann Lee|3.6|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 00:10 EST, due 2026-12-01 23:59 EST)
12|Bob Oh|3.0|submitted as a group under the name 14 (Team A)
13|Cy Wu|3.0|submitted as a group under the name 14 (Team A)
14|Dee Fox|0.0|nothing was submitted

"#]]
    );
    assert_eq!(
        read_moodle_export(&dir, 100.0),
        [(11, 90.0), (12, 75.0), (13, 75.0), (14, 0.0)].into()
    );
    // The export is updated when a grade changes. The exported grade is capped, because Moodle
    // rejects grades above its maximum.
    dir.write("ex.csv", "Full name,Bonus\n\"Lee, Ann\",+1\n");
    let asked = run_for_output(&dir, "class class --list sheet.csv --exceptions ex.csv", 124);
    let asked = super::review::paste_answer(&dir, &asked, "scale-grades", 124);
    let capped = super::review::paste_answer(&dir, &asked, "cap-grades", 0);
    for remark in ["Moodle skips the corrected grades of 11 (Ann Lee)", "Keep \"Grade penalties\""]
    {
        assert!(capped.contains(remark), "{capped}");
    }
    assert_eq!(read_moodle_export(&dir, 100.0).get(&11), Some(&100.0));
}

#[test]
fn grader_distinguishes_a_moodle_group_from_a_student_with_the_same_id() {
    let dir = dir_with_toolkit();
    let worksheet = "Identifier,Full name,Group,Grade,Maximum grade\n\
                     Participant 11,Ann Lee,,,4\nParticipant 12,Bob Oh,Team A,,4\n";
    let ann = package_files("class/Ann Lee_11_assignsubmission_file/", "good");
    let team = package_files("class/Team A_11_assignsubmission_file/", "half");
    write_files(&dir, &[ann, team, file("sheet.csv", worksheet)]);
    run_for_output(&dir, "class class --list sheet.csv --export moodle", 0);
    assert_eq!(read_moodle_export(&dir, 4.0), [(11, 4.0), (12, 3.0)].into());
}

/// Writes a Canvas gradebook with three students to `list.csv`. `grades` are their current grades,
/// out of 4 points.
fn write_gradebook(dir: &TestDir, grades: [&str; 3]) {
    let mut text = "Student,ID,Section,Lab (72)\nPoints Possible,,,4\n".to_owned();
    for ((name, id), grade) in [("ann", 501), ("bob", 502), ("cy", 503)].into_iter().zip(grades) {
        let _ = writeln!(text, "{name},{id},A,{grade}");
    }
    dir.write("list.csv", &text);
}

#[test]
#[ignore = "slow"]
fn export_asks_before_overwriting_a_manually_entered_grade() {
    let dir = dir_with_toolkit();
    let ways = [("ann", "good"), ("bob", "half"), ("cy", "half")];
    write_files(&dir, &ways.map(|(name, way)| package_files(&format!("class/{name}/"), way)));
    let command = "class class --list list.csv --export canvas";
    let exported =
        || read_canvas_export(&dir).1.into_iter().map(|(id, grade)| format!("{id}={grade}"));
    let exported = || exported().collect::<Vec<_>>().join(" ");
    write_gradebook(&dir, ["", "", ""]);
    run_for_output(&dir, command, 0);

    write_gradebook(&dir, ["4.00", "3.00", "3.50"]);
    write_files(&dir, &[package_files("class/bob/", "good")]);
    let asked = run_for_output(&dir, command, 124);
    let question =
        "the grade 3.50, which did not come from the last export. Should the new grade 3";
    assert!(asked.replace("\n  ", " ").contains(question), "{asked}");
    assert_eq!(exported(), "501=4 502=4");
    run_for_output(&dir, &format!("{command} --answer all=accept"), 0);
    assert_eq!(exported(), "501=4 502=4 503=3");
    // The answer applies only once. If the same grade is entered by hand again, for example after
    // an appeal, `grader` asks again.
    for (grade, code) in [("3.00", 0), ("3.50", 124), ("3.00", 0)] {
        write_gradebook(&dir, ["4.00", "4.00", grade]);
        run_for_output(&dir, command, code);
    }

    dir.write("ex.csv", "id,points\nbob,40\n");
    let output =
        run_for_output(&dir, &format!("{command} --exceptions ex.csv --answer all=accept"), 124);
    assert!(output.contains("no grade was exported for bob: the grade is far above"), "{output}");
}

#[test]
#[ignore = "slow"]
fn grader_asks_for_confirmation_when_most_students_would_get_zero_points() {
    let dir = dir_with_toolkit();
    write_gradebook(&dir, ["", "", ""]);
    let command = "class class --list list.csv --export canvas";
    let asks = |words: &str, question: &str| {
        let output = run_for_output(&dir, &format!("{command} {words}"), 124);
        assert!(output.contains("1 question for you") && output.contains(question), "{output}");
        read_canvas_export(&dir).1.len()
    };
    write_files(&dir, &[package_files("class/ann/", "good")]);
    assert_eq!(asks("", "2 of 3 students have no submission"), 1);
    write_files(&dir, &[package_files("class/bob/", "good"), package_files("class/cy/", "good")]);
    write_files(&dir, &["bob", "cy"].map(|name| file(&format!("class/{name}/src/lib.rs"), name)));
    assert_eq!(asks("", "2 of 3 students do not build"), 1);
    assert!(
        read(&dir.path("class-grades/reports/bob/student.txt"))
            .contains("these points may still change")
    );
    run_for_output(&dir, &format!("{command} --answer all=accept"), 0);
    assert_eq!(read_canvas_export(&dir).1.len(), 3);
    dir.write("grader.toml", LATE_SETTINGS);
    dir.write("ex.csv", "id,submitted\nann,2027-12-01\nbob,2027-12-01\ncy,2027-12-01\n");
    let output = run_for_output(&dir, &format!("{command} --exceptions ex.csv --no-run"), 124);
    assert!(output.contains("3 of 3 students submitted too late to get any points"), "{output}");
}
