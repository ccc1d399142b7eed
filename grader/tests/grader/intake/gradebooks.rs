//! Exported grades, read by the rules of the platforms' importers.

use std::collections::BTreeMap;

use snapbox::{assert_data_eq, str};

use super::{LATE, file, overview, package, put, rows, said, zip};
use crate::toolkit::{dir_with_toolkit, library};
use crate::{TestDir, read};

/// The lines of an export. Excel needs its mark, and computes none of its cells.
fn lines(dir: &TestDir, file: &str) -> Vec<Vec<String>> {
    let text = read(&dir.path("class-grades").join(file));
    let text = text.strip_prefix('\u{feff}').expect("a mark");
    assert!(!text.starts_with('"'), "behind the mark, a quotation mark is malformed");
    let mut reader = csv::ReaderBuilder::new().has_headers(false).from_reader(text.as_bytes());
    let lines =
        reader.deserialize().collect::<Result<Vec<Vec<String>>, _>>().expect("of one length");
    assert!(!lines.concat().iter().any(|cell| cell.trim().starts_with(['=', '+', '-', '@'])));
    lines
}

/// The assignment that Canvas would fill, and the grades by the students' ids.
fn canvas_imports(dir: &TestDir) -> (String, BTreeMap<String, f64>) {
    let lines = lines(dir, "canvas.csv");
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

/// The grades that Moodle would import, by the participants' numbers.
fn moodle_imports(dir: &TestDir, most: f64) -> BTreeMap<u64, f64> {
    let lines = lines(dir, "moodle.csv");
    let [id, grade, _] = ["Identifier", "Grade", "Last modified (grade)"]
        .map(|heading| lines[0].iter().position(|it| it == heading).expect(heading));
    let read = |line: &Vec<String>| {
        let points = line[grade].parse().expect("a number");
        assert!((0.0..=most).contains(&points));
        (line[id]["Participant ".len()..].parse().expect("a number"), points)
    };
    lines[1..].iter().map(read).collect()
}

#[test]
fn from_canvas_back_to_canvas() {
    let dir = dir_with_toolkit();
    let download = zip(&[
        file("leeann_501_9001_raft.zip", zip(&[package("", "bad")])),
        file("leeann_501_9007_raft-1.zip", zip(&[package("", "good")])),
        file("müllerjo_LATE_502_9002_lib-2.rs", library("half")),
        file("goneguy_599_9003_text.html", ""),
    ]);
    let gradebook = "Student,ID,SIS User ID,SIS Login ID,Section,Lab 1 (71),Lab 2 (72),Current Score\n\
        ,,,,,Manual Posting,,\n    Points Possible,,,,,10.00,20.00,(read only)\n\
        \"Müller, Jo\",502,501,jo,A,7.00,,70\n=cmd(),503,U3,cy,A,,,\n\"Lee, Ann\",501,U1,ann,B,9.00,,90\n";
    let starter =
        [package("starter/", "bad"), file("grader.toml", format!("starter = 'starter'\n{LATE}"))];
    put(&dir, &[file("class.zip", download), file("gradebook.csv", gradebook), starter.concat()]);
    assert_data_eq!(
        overview(&dir, "class class.zip --list gradebook.csv --export canvas"),
        str![[""]]
    );
    assert_data_eq!(rows(&dir), str![[""]]);
    let grades =
        |points: [f64; 3]| ["501", "502", "503"].map(str::to_owned).into_iter().zip(points);
    assert_eq!(canvas_imports(&dir), ("s".to_owned(), grades([4.0, 2.7, 0.0]).collect()));
    assert_data_eq!(
        said(&dir, "report class-grades --export canvas --assignment 72", 0),
        str![[""]]
    );
    assert_eq!(
        canvas_imports(&dir),
        ("Lab 2 (72)".to_owned(), grades([20.0, 13.5, 0.0]).collect())
    );
    assert_data_eq!(
        read(&dir.path("class-grades/canvas.csv")).replace(['\r', '\u{feff}'], ""),
        str![[""]]
    );
    let refused = said(&dir, "report class-grades --export canvas --assignment Lab", 2);
    assert!(refused.contains("which has `Lab 1 (71)`, `Lab 2 (72)`"), "{refused}");
}

#[test]
fn from_moodle_back_to_moodle() {
    let dir = dir_with_toolkit();
    let download = zip(&[
        file("Ann Lee_11_assignsubmission_file_/raft.zip", zip(&[package("raft/", "good")])),
        file("Ann Lee_11_assignsubmission_onlinetext_/onlinetext.html", ""),
        package("Team A_14_assignsubmission_file/", "half"),
    ]);
    let worksheet = "\u{feff}Identifier,\"Full name\",Group,Grade,\"Maximum grade\",\
        \"Last modified (submission)\",\"Last modified (grade)\",\"Feedback comments\"\n\
        \"Participant 11\",\"Ann Lee\",,,100.00,\"Wednesday, 2 December 2026, 12:10 AM\",-,\n\
        \"Participant 12\",\"Bob Oh\",\"Team A\",,100.00,\"Tuesday, 1 December 2026, 11:59 PM\",-,\n\
        \"Participant 13\",\"Cy Wu\",\"Team A\",,100.00,\"Tuesday, 1 December 2026, 11:59 PM\",-,\n\
        \"Participant 14\",\"Dee Fox\",\"Team B\",,100.00,-,-,\n";
    put(
        &dir,
        &[
            file("class/lab3.zip", download),
            file("sheet.csv", worksheet),
            file("grader.toml", LATE),
        ],
    );
    assert_data_eq!(overview(&dir, "class class --list sheet.csv --export moodle"), str![[""]]);
    assert_data_eq!(rows(&dir), str![[""]]);
    assert_eq!(moodle_imports(&dir, 100.0), [(11, 90.0), (12, 75.0), (13, 75.0), (14, 0.0)].into());
    // The export follows the grades, and Moodle takes nothing above its maximum.
    dir.write("ex.csv", "Full name,Points\n\"Lee, Ann\",+1\n");
    let capped = said(&dir, "class class --list sheet.csv --exceptions ex.csv", 0);
    assert!(capped.contains("11 gets 100 points, since Moodle takes no more"), "{capped}");
    assert_eq!(moodle_imports(&dir, 100.0).get(&11), Some(&100.0));
}
