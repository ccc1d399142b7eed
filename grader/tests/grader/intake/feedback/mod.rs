//! Tests the feedback files that `grader` exports along with the grades. The tests read these files
//! with models of the Canvas and Moodle importers.

mod importers;
mod names;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;

use snapbox::{assert_data_eq, str};

use super::gradebooks::read_export_rows;
use super::{LATE_SETTINGS, file, package_files, run_for_output, tar_gz, write_files, zip};
use crate::toolkit::{dir_with_toolkit, lib_source};
use crate::{TestDir, read};
use importers::Upload;

fn read_feedback_zip(dir: &TestDir, platform: &str) -> Vec<u8> {
    fs::read(dir.path(&format!("class-grades/{platform}-feedback.zip"))).expect("a zip file")
}

/// Runs `grader` with `args`, and returns the output that follows the line about the exported
/// grades.
fn output_after_export(dir: &TestDir, args: &str, code: i32) -> String {
    let output = run_for_output(dir, args, code);
    let (_, rest) = output.split_once(" to the column ").expect(&output);
    rest.split_once('\n').expect("a line").1.to_owned()
}

#[test]
#[ignore = "slow"]
fn canvas_export_gives_students_only_their_own_feedback() {
    let dir = dir_with_toolkit();
    let (good, half) = (zip(&[package_files("", "good")]), zip(&[package_files("", "half")]));
    let uploads = [
        ("leeann_501", &[501][..], "raft.zip", half.clone()),
        ("team_2_502", &[502, 503], "raft.tar.gz", tar_gz(&[package_files("", "half")], 1)),
        ("foxdee_504", &[504], "lib.rs", lib_source("good").into_bytes()),
        // Students 505 and 506 form a group on Canvas, but are graded individually.
        ("ngeve_505", &[505, 506], "raft.zip", good),
        ("anon_xY3z1", &[507], "raft.zip", half),
    ];
    let mut known = Vec::new();
    for ((owner, members, name, content), id) in uploads.into_iter().zip(9001..) {
        let twin = (members[0] == 505).then_some("okfay_506");
        for owner in twin.into_iter().chain([owner]) {
            write_files(&dir, &[file(&format!("class/{owner}_{id}_{name}"), &content)]);
        }
        known.push(Upload { members: members.to_vec(), id, name: name.to_owned() });
    }
    let gradebook = |of_503: &str| {
        format!(
            "Student,ID,Section,group,Lab (72)\nPoints Possible,,,,20\n\"Lee, Ann\",501,A,,\n\
             \"Oh, Bob\",502,A,Team_2,\n\"Wu, Cy\",503,A,Team_2,{of_503}\n\"Fox, Dee\",504,A,,\n\
             \"Ng, Eve\",505,A,,\n\"Ok, Fay\",506,A,,\n\"Po, Gus\",507,A,,\n\"Ra, Hal\",508,A,,\n"
        )
    };
    write_files(
        &dir,
        &[package_files("starter/", "bad"), file("class/foxdee_504_9100_notes.pdf", "%PDF-1.4")],
    );
    dir.write("grader.toml", "starter = 'starter'\nhidden = ['/two']\n");
    dir.write("ex.csv", "id,bonus,reason\n501,-1,Ann's\n502,-1,Bob's\n505,-1,Eve's\n");
    dir.write("list.csv", &gradebook(""));
    let command = "class class --list list.csv --exceptions ex.csv --export canvas --html";
    run_for_output(&dir, command, 124);
    let inboxes = || {
        importers::deliver_on_canvas(&read_feedback_zip(&dir, "canvas"), &known, &[("xY3z1", 507)])
    };
    assert!(inboxes().into_keys().eq(501..=506), "a row under review gets nothing");
    let held = read(&dir.path("class-grades/reports/anon_xY3z1/student.txt"));
    assert!(held.contains("points for the tests shown in this report, under review\n"), "{held}");

    let summary = crate::read_json(&dir.path("class-grades/summary.json"));
    let question = summary["submissions"][8]["questions"][0]["id"].as_str().expect("a question");
    assert_data_eq!(
        output_after_export(&dir, &format!("{command} --answer {question}=507"), 0),
        str![[r#"
wrote feedback for 7 students to `class-grades/canvas-feedback.zip`. After the grades, upload it with "Re-Upload Submissions"
no feedback file was written for 508: the student has no upload on Canvas to which the feedback could be attached

"#]]
    );
    let here = dir.path("").display().to_string();
    for (student, text) in inboxes() {
        let text = text.replace("&#x2f;", "/").replace("&#x27;", "'");
        assert!(text.contains("s/one") || text.contains("  one "), "{text}");
        assert_eq!(text.contains("<html"), student != 504, "an archive has room for the page");
        assert!(text.contains("together with `--isolation full`"), "{text}");
        assert_eq!(text.contains("Ann's"), student == 501);
        let sandbox_lines = ["sandbox on", "sandbox off", "sandbox incomplete"];
        for secret in ["s/two", "  two ", "Bob's", "Eve's", &here].into_iter().chain(sandbox_lines)
        {
            assert!(!text.contains(secret), "{student} reads {secret}");
        }
    }
    assert_data_eq!(
        inboxes()[&503].split_once("\n\n").expect("a heading").0,
        str![[r#"
your upload: 0 of 1 points for the tests shown in this report, graded
this group report does not include late penalties or exceptions for individual students, so your own grade may differ
"#]]
    );

    let first = read_feedback_zip(&dir, "canvas");
    fs::remove_file(dir.path("class-grades/canvas-feedback.zip")).expect("removed");
    run_for_output(&dir, command, 0);
    assert!(read_feedback_zip(&dir, "canvas") == first, "the same content has the same bytes");

    // `grader` updates the feedback zip when the grades change, even without `--export`.
    dir.write("list.csv", &gradebook("EX"));
    dir.write("ex.csv", "id,bonus,reason\n501,-1,Regraded\n502,-1,Bob's\n505,-1,Eve's\n");
    dir.write(
        "grader.toml",
        "starter = 'starter'\nhidden = ['/two']\n[points]\nsuites = { s = 20 }\n",
    );
    dir.write("class-grades/reports/504/report.json", "damaged");
    let command = "class class --list list.csv --exceptions ex.csv";
    assert_data_eq!(
        output_after_export(&dir, command, 0),
        str![[r#"
no grade was exported for 503: the student is excused on the platform
wrote feedback for 4 students to `class-grades/canvas-feedback.zip`. After the grades, upload it with "Re-Upload Submissions"
no feedback file was written for 502: the file would also reach a group member who is left out of the export
no feedback file was written for 508: the student has no upload on Canvas to which the feedback could be attached
no feedback file was written for 504: the student's report file is missing. To write the report again, run `grader class` with `--again ID`

"#]]
    );
    assert!(inboxes().into_keys().eq([501, 505, 506, 507]) && inboxes()[&501].contains("Regraded"));
    fs::remove_file(dir.path("class-grades/canvas.csv")).expect("removed");
    run_for_output(&dir, command, 0);
    assert!(!dir.path("class-grades/canvas-feedback.zip").exists());
}

#[test]
#[ignore = "slow"]
fn moodle_export_adds_feedback_without_overwriting_manual_comments() {
    let dir = dir_with_toolkit();
    let ways = [("ann", "good"), ("bob", "half"), ("cy", "half")];
    write_files(&dir, &ways.map(|(name, way)| package_files(&format!("class/{name}/"), way)));
    dir.write("grader.toml", &format!("hidden = ['/two']\npoints.maximum = 4\n{LATE_SETTINGS}"));
    let is_first = std::cell::Cell::new(true);
    let mut comments: BTreeMap<u64, String> = (11..=14).map(|id| (id, String::new())).collect();
    let grade = |comments: &mut BTreeMap<u64, String>, exceptions: &str| {
        let mut sheet = "Identifier,Full name,Grade,Maximum grade,Feedback comments\n".to_owned();
        for ((id, comment), name) in comments.iter().zip(["ann", "bob", "cy", "dee"]) {
            let _ = writeln!(sheet, "Participant {id},{name},,100,\"{comment}\"");
        }
        dir.write("sheet.csv", &sheet);
        dir.write("ex.csv", &format!("id,submitted,bonus,reason\ncy,2026-12-01\n{exceptions}"));
        let command = "class class --list sheet.csv --exceptions ex.csv --export moodle";
        if is_first.replace(false) {
            super::review::paste_answer(
                &dir,
                &run_for_output(&dir, command, 124),
                "scale-grades",
                0,
            );
        }
        let output = output_after_export(&dir, command, 0);
        for file in ["moodle-comments.csv", "moodle.csv"] {
            if dir.path("class-grades").join(file).exists() {
                importers::import_comments(&read_export_rows(&dir, file), comments);
            }
        }
        let shown = comments.iter().map(|(id, comment)| format!("{id}: {comment}\n"));
        shown.chain([output]).collect::<String>()
    };
    assert_data_eq!(
        grade(&mut comments, "ann,2026-12-02\nbob,2026-12-01\n"),
        str![[r#"
11: Grade: 90 of 100. Report: 0.9 of 1 points for the work shown in this report, graded; 1 of 1 points for the tests shown in this report, -0.1 for the late penalty; submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 00:00 EST, due 2026-12-01 23:59 EST). [grader dbc4c4]
12: Grade: 75 of 100. Report: 0 of 1 points for the tests shown in this report, graded. [grader 3caada]
13: Grade: 75 of 100. Report: 0 of 1 points for the tests shown in this report, graded. [grader 3caada]
14: Grade: 0 of 100. Report: no points, no submission; nothing was submitted. [grader 11c3b4]
the grades already follow your late rules. Keep "Grade penalties" turned off in Moodle, or late students lose points twice
wrote feedback for 4 students to `class-grades/moodle-feedback.zip`. After the grades, upload it with "Upload multiple feedback files in a zip"

"#]]
    );
    let participants = (11..=14).map(|id| (id, vec![id])).collect();
    let inboxes = importers::deliver_on_moodle(&read_feedback_zip(&dir, "moodle"), &participants);
    for (id, name) in (11..).zip(["ann", "bob", "cy"]) {
        assert_eq!(
            inboxes[&id],
            read(&dir.path(&format!("class-grades/reports/{name}/student.txt")))
        );
    }

    // Simulate three changes on Moodle. The editor wraps the first comment in HTML, a person
    // extends the second comment, and a person writes a new third comment.
    comments.insert(11, format!("<p>{}</p>", comments[&11]));
    comments.insert(12, format!("See me. {}", comments[&12]));
    comments.insert(14, "- ill,\n  excused".to_owned());
    let regraded = "ann,2026-12-01,-1,<b>a</b> & b\nbob,2026-12-01,1\n";
    assert_data_eq!(
        grade(&mut comments, regraded),
        str![[r#"
11: Grade: 75 of 100. Report: 0 of 1 points for the work shown in this report, graded; 1 of 1 points for the tests shown in this report, -1 for the instructor's adjustment; the instructor adjusted the grade by -1: ‹b›a‹/b› ＆ b. [grader 16d5d4]
12: See me. Grade: 75 of 100. Report: 0 of 1 points for the tests shown in this report, graded. [grader 3caada]
13: Grade: 75 of 100. Report: 0 of 1 points for the tests shown in this report, graded. [grader 3caada]
14: - ill,
  excused
the existing comments in Moodle are not replaced for these students: bob (the comment was edited by hand and is now out of date), 14. To add the comments for the other students, import `class-grades/moodle-comments.csv` before you import the grades
wrote feedback for 4 students to `class-grades/moodle-feedback.zip`. After the grades, upload it with "Upload multiple feedback files in a zip"

"#]]
    );
    assert_eq!(read_export_rows(&dir, "moodle.csv").len(), 5, "everybody has a grade");
    comments.values_mut().for_each(String::clear);
    grade(&mut comments, regraded);
    assert!(!dir.path("class-grades/moodle-comments.csv").exists());
    assert!(comments.values().all(|comment| comment.starts_with("Grade: ")));

    // Canvas accepts no feedback files for work that was not submitted through Canvas.
    dir.write(
        "list.csv",
        "Student,ID,Section,Lab (72)\nPoints Possible,,,4\nann,1,A,\nbob,2,A,\ncy,3,A,\n",
    );
    let command = "class class --list list.csv --exceptions ex.csv --export canvas";
    let output = run_for_output(&dir, command, 124);
    assert!(output.contains("delete its outdated file `class-grades/moodle.csv.old`"), "{output}");
    assert!(
        output.contains(
            "no feedback file was written for any student: the student has no upload on Canvas"
        ),
        "{output}"
    );
    for file in ["moodle.csv", "moodle-feedback.zip", "canvas-feedback.zip"] {
        assert!(!dir.path("class-grades").join(file).exists(), "{file}");
    }
}
