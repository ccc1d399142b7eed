//! Repairs of uploads, edits of their unpacked copies, and regradings that take them over.

use std::fs;

use snapbox::{assert_data_eq, str};

use super::repositories::commit;
use super::review::paste;
use super::{Files, LATE, file, package, put, rows, said, zip};
use crate::toolkit::{dir_with_toolkit, library};
use crate::{TestDir, read, read_valid};

const LIST: &str = "Student,ID,SIS Login ID,Section,Lab (72)\nPoints Possible,,,,4\n";

fn download(dir: &TestDir, uploads: &[Files]) {
    put(dir, &[file("class.zip", zip(uploads))]);
}

fn zipped(name: &str, way: &str) -> Files {
    file(name, zip(&[package("lab/", way)]))
}

fn edit(dir: &TestDir, folder: &str, way: &str) {
    put(dir, &[file(&format!("class-grades/{folder}/src/lib.rs"), library(way))]);
}

#[test]
#[ignore = "slow"]
fn a_repair_counts_until_the_student_hands_in_again_or_it_is_deleted() {
    let dir = dir_with_toolkit();
    let mut uploads = [
        zipped("ann_501_9001_lab.zip", "bad"),
        zipped("bob_502_9002_lab.zip", "bad"),
        file("cy_503_9003_lab.7z", b"7z\xbc\xaf"),
        zipped("dee_504_9004_lab.zip", "good"),
    ];
    download(&dir, &uploads);
    assert_data_eq!(
        said(&dir, "class class.zip --repair 501,503", 0),
        str![[r#"
class.zip: a download from Canvas, with 4 uploads
the work of 501 was copied to class-grades/repairs/501
the work of 503 was copied to class-grades/repairs/503
Edit the files there, and run this command again without --repair.
To withdraw a repair, delete its folder.

"#]]
    );
    edit(&dir, "repairs/501", "half");
    assert!(said(&dir, "class class.zip", 124).contains("503 does not count: no file was changed"));
    assert!(dir.path("class-grades/repairs/503/cy_503_9003_lab.7z").is_file());
    put(&dir, &[package("class-grades/repairs/503/lab/", "good")]);
    uploads[3] = zipped("dee_504_9005_lab.zip", "half");
    download(&dir, &uploads);
    assert!(said(&dir, "class class.zip --repair 501", 0).contains("501 has a repair already"));
    said(&dir, "class class.zip", 0);
    assert_data_eq!(
        rows(&dir),
        str![[r#"
501|ann|3.0|repaired by the course: src/lib.rs
502|bob|0.0|
503|cy|4.0|repaired by the course: lab/Cargo.toml, lab/src/lib.rs
504|dee|3.0|

"#]]
    );
    let summary = read_valid(&dir.path("class-grades/summary.json"), "class-1");
    assert_eq!(summary["submissions"][0]["handed_in"]["repaired"][0], "src/lib.rs");
    assert!(read(&dir.path("class-grades/summary.csv")).contains(",reason,repaired\n"));
    let report = read(&dir.path("class-grades/reports/501/student.txt"));
    assert!(report.contains("\nrepaired by the course: src/lib.rs\n"), "{report}");

    uploads[0] = zipped("ann_501_9006_lab.zip", "good");
    download(&dir, &uploads);
    fs::remove_dir_all(dir.path("class-grades/repairs/503")).expect("removed");
    let asked = said(&dir, "class class.zip", 124);
    assert!(asked.contains("repairs/503 is gone, so that repair is withdrawn"), "{asked}");
    assert!(asked.contains("2 questions") && asked.contains("(it had 3 of 4 points)"), "{asked}");
    assert!(rows(&dir).starts_with("501|ann|4.0?|\n502|bob|0.0|\n503|cy|0.0?|"), "{}", rows(&dir));
    assert!(said(&dir, "class class.zip --repair 501", 2).contains("a repair of earlier work"));
    paste(&dir, &asked, "repair", 124);
    assert!(rows(&dir).starts_with("501|ann|3.0|an earlier upload counts, repaired by the course"));
}

#[test]
#[ignore = "slow"]
fn the_repair_of_a_commit_keeps_its_penalty_and_survives_a_push_that_is_too_late() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE);
    commit(&dir, "ann", &[("01T10:00", "bad"), ("02T09:00", "half")]);
    said(&dir, "class class", 0);
    said(&dir, "class class --repair ann", 0);
    assert_eq!(read(&dir.path("class-grades/repairs/ann/src/lib.rs")), library("half"));
    edit(&dir, "repairs/ann", "good");
    commit(&dir, "ann", &[("09T09:00", "bad")]);
    said(&dir, "class class", 0);
    assert!(rows(&dir).starts_with("ann||3.6|handed in 1 day late"), "{}", rows(&dir));
}

#[test]
#[ignore = "slow"]
fn an_edit_of_an_unpacked_copy_becomes_a_repair_or_is_kept() {
    let dir = dir_with_toolkit();
    let folder = |name: &str, way| package(&format!("{name}_assignsubmission_file/"), way);
    let mut uploads = [
        file("Ann_1_assignsubmission_file/lab.zip", zip(&[package("", "bad")])),
        folder("Bob_2", "bad"),
        folder("Cy_3", "bad"),
        folder("Dee_4", "bad"),
        file("notes.txt", "a"),
    ];
    download(&dir, &uploads);
    said(&dir, "class class.zip", 0);
    let top = "submissions/download class.zip";
    edit(&dir, "submissions/1/lab.zip", "good");
    edit(&dir, &format!("{top}/Bob_2_assignsubmission_file"), "good");
    edit(&dir, &format!("{top}/Cy_3_assignsubmission_file"), "good");
    let clutter = format!("class-grades/{top}/Dee_4_assignsubmission_file/__pycache__/a.pyc");
    put(&dir, &[file(&clutter, "a"), file(&format!("class-grades/{top}/notes.txt"), "b")]);
    put(&dir, &[file(&format!("class-grades/{top}/Dee_4_assignsubmission_file/Cargo.lock"), "")]);
    uploads[2] = folder("Cy_3", "half");
    download(&dir, &uploads);
    // This call meets the edits only as it refills the folders.
    let first = said(&dir, "class class.zip --no-run", 124);
    assert_eq!(first.matches("that is now a repair").count(), 3, "{first}");
    assert!(first.contains("the edit of notes.txt in") && first.contains("class-grades/edits/1"));
    assert_eq!(read(&dir.path("class-grades/edits/1/notes.txt")), "b");
    said(&dir, "class class.zip", 124);
    assert_data_eq!(
        rows(&dir),
        str![[r#"
1|Ann|4.0|repaired by the course: src/lib.rs
2|Bob|4.0|repaired by the course: src/lib.rs
3|Cy|3.0?|
4|Dee|0.0|

"#]]
    );

    // A second edit does not replace the repair.
    edit(&dir, "submissions/1/lab.zip", "half");
    assert!(said(&dir, "class class.zip", 124).contains("lab.zip does not count, and is kept in"));
    assert!(rows(&dir).starts_with("1|Ann|4.0|"));
}

#[test]
fn an_edit_is_found_by_its_time_in_a_folder_without_an_inventory() {
    let dir = dir_with_toolkit();
    let starter = [package("starter/", "bad"), file("starter/src/more.rs", "")];
    let single = file("bob_502_9002_lib.rs", library("half"));
    put(&dir, &starter);
    download(&dir, &[zipped("ann_501_9001_lab.zip", "bad"), single]);
    // Like all calls of earlier versions, this one takes no inventory.
    said(&dir, "class class.zip --starter starter --no-run", 0);
    edit(&dir, "submissions/501/lab.zip/lab", "good");
    put(&dir, &[file("class-grades/submissions/502/files/lib.rs", library("good"))]);
    let taking = "class class.zip --out later --take-over class-grades";
    assert!(said(&dir, taking, 2).contains("may have been edited; run the command for"));
    said(&dir, "class class.zip --starter starter", 0);
    assert_eq!(rows(&dir).matches("|4.0|").count(), 2, "{}", rows(&dir));
    assert!(!dir.path("class-grades/edits").exists());
}

#[test]
#[ignore = "slow"]
fn a_group_has_one_repair_which_a_merge_takes_from_a_shard_once() {
    let dir = dir_with_toolkit();
    let list = file("list.csv", "id,group\nann,red\nbob,red\ncy,\n");
    put(&dir, &[package("class/red/", "bad"), package("class/cy/", "bad"), list]);
    let shard = "class class --list list.csv --seed 1 --shard 1/2 --out shard";
    said(&dir, &format!("{shard} --repair bob"), 0);
    put(&dir, &[file("shard/repairs/bob/src/lib.rs", library("good"))]);
    said(&dir, shard, 0);
    let merge = "class class --list list.csv --merge shard";
    assert!(said(&dir, merge, 0).contains("3 of them graded before"));
    let points = || rows(&dir).lines().filter_map(|row| row.split('|').nth(2)).collect::<String>();
    assert_eq!(points(), "4.04.00.0");
    edit(&dir, "repairs/bob", "half");
    said(&dir, merge, 0);
    assert_eq!(points(), "3.03.00.0");
    fs::remove_dir_all(dir.path("class-grades/repairs/bob")).expect("removed");
    said(&dir, merge, 0);
    assert_eq!(points(), "0.00.00.0");
}

#[test]
#[ignore = "slow"]
fn a_regrading_takes_over_answers_repairs_and_exports() {
    let dir = dir_with_toolkit();
    let list = |ann: &str| format!("{LIST}Ann,1,ann,A,{ann}\nBob,2,bob,A,\nCy,3,cy,A,\n");
    let bob = [package("class/bob/first/", "bad"), package("class/bob/new/", "half")].concat();
    put(&dir, &[package("class/ann/", "bad"), bob, package("class/cy/", "good")]);
    dir.write("list.csv", &list(""));
    let command = "class class --list list.csv --export canvas";
    // A folder that is named after a row is a repair, too.
    put(&dir, &[package("class-grades/repairs/ann/", "half")]);
    paste(&dir, &said(&dir, command, 124), "new", 0);
    dir.write("list.csv", &list("3"));
    edit(&dir, "repairs/ann", "good");
    let refused = said(&dir, &format!("{command} --count 2"), 2);
    assert!(refused.contains("add --take-over class-grades"), "{refused}");
    said(&dir, &format!("{command} --count 2 --out later --take-over class-grades"), 0);
    let export = read(&dir.path("later/canvas.csv"));
    assert!(export.ends_with("ann,A,4\r\nBob,2,bob,A,3\r\nCy,3,cy,A,4\r\n"), "{export:?}");

    fs::remove_dir_all(dir.path("class/cy")).expect("removed");
    let asked = said(&dir, "class class --out last --take-over later --no-run", 124);
    assert!(asked.contains("1 question") && asked.contains("It had 4 of 4 points"), "{asked}");
    assert!(said(&dir, "class class --take-over nowhere", 2).contains("no class was graded into"));
}
