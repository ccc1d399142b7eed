//! Tests repairs, which are fixes that course staff make to a student's upload. Also covers edits
//! of unpacked uploads, and regrading with `--regrade`.

use std::fs;
use std::time::Duration;

use snapbox::{assert_data_eq, str};

use super::repositories::add_commits;
use super::review::paste_answer;
use super::{
    Files, LATE_SETTINGS, file, package_files, run_for_output, summary_rows, write_files, zip,
};
use crate::toolkit::{dir_with_toolkit, lib_source};
use crate::{TestDir, read, read_validated_json};

const GRADEBOOK_HEADER: &str = "Student,ID,SIS Login ID,Section,Lab (72)\nPoints Possible,,,,4\n";

fn write_download(dir: &TestDir, uploads: &[Files]) {
    write_files(dir, &[file("class.zip", zip(uploads))]);
}

fn zipped_package(name: &str, outcome: &str) -> Files {
    file(name, zip(&[package_files("lab/", outcome)]))
}

fn overwrite_lib(dir: &TestDir, folder: &str, outcome: &str) {
    write_files(dir, &[file(&format!("class-grades/{folder}/src/lib.rs"), lib_source(outcome))]);
}

#[test]
#[ignore = "slow"]
fn upload_repaired_by_staff_is_graded_until_the_student_resubmits() {
    let dir = dir_with_toolkit();
    let mut uploads = [
        zipped_package("ann_501_9001_lab.zip", "bad"),
        zipped_package("bob_502_9002_lab.zip", "bad"),
        file("cy_503_9003_lab.7z", b"7z\xbc\xaf"),
        zipped_package("dee_504_9004_lab.zip", "good"),
    ];
    write_download(&dir, &uploads);
    assert_data_eq!(
        run_for_output(&dir, "class class.zip --repair 501,503", 0),
        str![[r#"
class.zip: a download from Canvas, with 4 uploads
copied submission `501` to `class-grades/repairs/501`
copied submission `503` to `class-grades/repairs/503`
Edit the files in the repair folder, then run this command again without `--repair`.
To undo a repair, delete its folder.

"#]]
    );
    overwrite_lib(&dir, "repairs/501", "half");
    assert!(run_for_output(&dir, "class class.zip", 124).contains("=no-repair"));
    assert!(dir.path("class-grades/repairs/503/cy_503_9003_lab.7z").is_file());
    write_files(&dir, &[package_files("class-grades/repairs/503/lab/", "good")]);
    uploads[3] = zipped_package("dee_504_9005_lab.zip", "half");
    write_download(&dir, &uploads);
    assert!(
        run_for_output(&dir, "class class.zip --repair 501", 0)
            .contains("`501` already has a repair")
    );
    run_for_output(&dir, "class class.zip", 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
501|ann|3.0|the course staff repaired these files: src/lib.rs
502|bob|0.0|
503|cy|4.0|the course staff repaired these files: lab/Cargo.toml, lab/src/lib.rs
504|dee|3.0|

"#]]
    );
    let summary = read_validated_json(&dir.path("class-grades/summary.json"), "class-1");
    assert_eq!(summary["submissions"][0]["handed_in"]["repaired"][0], "src/lib.rs");
    assert!(read(&dir.path("class-grades/summary.csv")).contains(",reason,repaired\n"));
    let report = read(&dir.path("class-grades/reports/501/student.txt"));
    assert!(report.contains("\nthe course staff repaired these files: src/lib.rs\n"), "{report}");

    uploads[0] = zipped_package("ann_501_9006_lab.zip", "good");
    write_download(&dir, &uploads);
    fs::remove_dir_all(dir.path("class-grades/repairs/503")).expect("removed");
    let asked = run_for_output(&dir, "class class.zip", 124);
    assert!(
        asked.contains("repairs/503` no longer exists, so that repair is no longer used"),
        "{asked}"
    );
    assert!(
        asked.contains("2 questions")
            && asked.contains("(the repaired copy earned 3 of 4 points in the tests)"),
        "{asked}"
    );
    assert!(
        summary_rows(&dir).starts_with("501|ann|4.0?|\n502|bob|0.0|\n503|cy|0.0?|"),
        "{}",
        summary_rows(&dir)
    );
    assert!(
        run_for_output(&dir, "class class.zip --repair 501", 2)
            .contains("your repair of an earlier submission")
    );
    paste_answer(&dir, &asked, "repair", 124);
    assert!(summary_rows(&dir).starts_with(
        "501|ann|3.0|an earlier upload is graded; the course staff repaired these files"
    ));
}

#[test]
#[ignore = "slow"]
fn commit_repaired_by_staff_keeps_the_original_late_penalty() {
    let dir = dir_with_toolkit();
    dir.write("grader.toml", LATE_SETTINGS);
    add_commits(&dir, "ann", &[("01T10:00", "bad"), ("02T09:00", "half")]);
    run_for_output(&dir, "class class", 0);
    run_for_output(&dir, "class class --repair ann", 0);
    assert_eq!(read(&dir.path("class-grades/repairs/ann/src/lib.rs")), lib_source("half"));
    overwrite_lib(&dir, "repairs/ann", "good");
    add_commits(&dir, "ann", &[("09T09:00", "bad")]);
    run_for_output(&dir, "class class", 0);
    assert!(
        summary_rows(&dir).starts_with("ann||3.6|submitted 1 day late"),
        "{}",
        summary_rows(&dir)
    );
}

#[test]
#[ignore = "slow"]
fn grader_saves_edits_that_staff_made_to_unpacked_uploads() {
    let dir = dir_with_toolkit();
    let folder = |name: &str, way| package_files(&format!("{name}_assignsubmission_file/"), way);
    let mut uploads = [
        file("Ann_1_assignsubmission_file/lab.zip", zip(&[package_files("", "bad")])),
        folder("Bob_2", "bad"),
        folder("Cy_3", "bad"),
        folder("Dee_4", "bad"),
        file("notes.txt", "a"),
    ];
    write_download(&dir, &uploads);
    run_for_output(&dir, "class class.zip", 0);
    let top = "submissions/download class.zip";
    overwrite_lib(&dir, "submissions/1/lab.zip", "good");
    overwrite_lib(&dir, &format!("{top}/Bob_2_assignsubmission_file"), "good");
    overwrite_lib(&dir, &format!("{top}/Cy_3_assignsubmission_file"), "good");
    let clutter = format!("class-grades/{top}/Dee_4_assignsubmission_file/__pycache__/a.pyc");
    write_files(&dir, &[file(&clutter, "a"), file(&format!("class-grades/{top}/notes.txt"), "b")]);
    write_files(
        &dir,
        &[file(&format!("class-grades/{top}/Dee_4_assignsubmission_file/Cargo.lock"), "")],
    );
    uploads[2] = folder("Cy_3", "half");
    write_download(&dir, &uploads);
    // A preview unpacks the new download into the edited folders. It must keep the edits for the
    // next invocation, because it may not record a repair itself.
    run_for_output(&dir, "class class.zip --no-run", 0);
    let first = run_for_output(&dir, "class class.zip", 2);
    let both = first.clone() + &run_for_output(&dir, "class class.zip", 124);
    assert_eq!(both.matches("saved the edited files as a repair").count(), 3, "{both}");
    assert!(
        first.contains("the changes to notes.txt in") && first.contains("class-grades/edits/1")
    );
    assert_eq!(read(&dir.path("class-grades/edits/1/notes.txt")), "b");
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
1|Ann|4.0|the course staff repaired these files: src/lib.rs
2|Bob|4.0|the course staff repaired these files: src/lib.rs
3|Cy|3.0?|
4|Dee|0.0|

"#]]
    );

    // A second edit of the unpacked upload does not replace the existing repair.
    overwrite_lib(&dir, "submissions/1/lab.zip", "half");
    assert!(
        run_for_output(&dir, "class class.zip", 2)
            .contains("lab.zip` cannot be graded. The edited files were saved in")
    );
    assert!(summary_rows(&dir).starts_with("1|Ann|4.0|"));
}

/// Waits until a file that is written gets a later timestamp than all existing files. The file
/// system's clock advances in ticks of several milliseconds.
fn wait_for_next_file_timestamp(dir: &TestDir) {
    let now = || {
        let metadata = dir.write("clock", "tick").metadata();
        metadata.and_then(|metadata| metadata.modified()).expect("a time")
    };
    let start = now();
    while now() <= start {
        std::thread::sleep(Duration::from_millis(1));
    }
}

#[test]
fn grader_detects_edits_to_unpacked_uploads_from_file_timestamps() {
    let dir = dir_with_toolkit();
    let starter = [package_files("starter/", "bad"), file("starter/src/more.rs", "")];
    let single = file("bob_502_9002_lib.rs", lib_source("half"));
    write_files(&dir, &starter);
    write_download(&dir, &[zipped_package("ann_501_9001_lab.zip", "bad"), single]);
    // With `--no-run`, `grader` records no inventory of the unpacked files. Earlier versions never
    // recorded an inventory.
    run_for_output(&dir, "class class.zip --starter starter --no-run", 0);
    wait_for_next_file_timestamp(&dir);
    overwrite_lib(&dir, "submissions/501/lab.zip/lab", "good");
    write_files(&dir, &[file("class-grades/submissions/502/files/lib.rs", lib_source("good"))]);
    run_for_output(&dir, "class class.zip --starter starter", 0);
    assert_eq!(summary_rows(&dir).matches("|4.0|").count(), 2, "{}", summary_rows(&dir));
    assert!(!dir.path("class-grades/edits").exists());
}

#[test]
#[ignore = "slow"]
fn merging_a_shard_imports_a_repaired_group_submission_only_once() {
    let dir = dir_with_toolkit();
    let list = file("list.csv", "id,group\nann,red\nbob,red\ncy,\n");
    write_files(
        &dir,
        &[package_files("class/red/", "bad"), package_files("class/cy/", "bad"), list],
    );
    let shard = "class class --list list.csv --seed 1 --shard 1/2 --out shard";
    run_for_output(&dir, &format!("{shard} --repair bob"), 0);
    write_files(&dir, &[file("shard/repairs/bob/src/lib.rs", lib_source("good"))]);
    run_for_output(&dir, shard, 0);
    let merge = "class class --list list.csv --merge shard";
    assert!(run_for_output(&dir, merge, 0).contains(", 3 already graded"));
    let points =
        || summary_rows(&dir).lines().filter_map(|row| row.split('|').nth(2)).collect::<String>();
    assert_eq!(points(), "4.04.00.0");
    overwrite_lib(&dir, "repairs/bob", "half");
    run_for_output(&dir, merge, 0);
    assert_eq!(points(), "3.03.00.0");
    fs::remove_dir_all(dir.path("class-grades/repairs/bob")).expect("removed");
    run_for_output(&dir, merge, 0);
    assert_eq!(points(), "0.00.00.0");
}

#[test]
#[ignore = "slow"]
fn regrading_keeps_earlier_answers_and_staff_repairs() {
    let dir = dir_with_toolkit();
    let list =
        |ann: &str| format!("{GRADEBOOK_HEADER}Ann,1,ann,A,{ann}\nBob,2,bob,A,\nCy,3,cy,A,\n");
    let bob = [package_files("class/bob/first/", "bad"), package_files("class/bob/new/", "half")]
        .concat();
    write_files(
        &dir,
        &[package_files("class/ann/", "bad"), bob, package_files("class/cy/", "good")],
    );
    dir.write("list.csv", &list(""));
    let command = "class class --list list.csv --export canvas";
    // A folder in `repairs` that is named after a row's ID is used as a repair, even without
    // `--repair`.
    write_files(&dir, &[package_files("class-grades/repairs/ann/", "half")]);
    paste_answer(&dir, &run_for_output(&dir, command, 124), "new", 0);
    dir.write("list.csv", &list("3"));
    overwrite_lib(&dir, "repairs/ann", "good");
    let refused = run_for_output(&dir, &format!("{command} --count 2"), 2);
    assert!(refused.contains("add `--regrade`"), "{refused}");
    run_for_output(&dir, &format!("{command} --count 2 --regrade"), 0);
    let export = read(&dir.path("class-grades/canvas.csv"));
    assert!(export.ends_with("ann,A,4\r\nBob,2,bob,A,3\r\nCy,3,cy,A,4\r\n"), "{export:?}");

    fs::remove_dir_all(dir.path("class/cy")).expect("removed");
    let asked = run_for_output(&dir, "class class --regrade", 124);
    assert!(asked.contains("1 question") && asked.contains("no longer contains"), "{asked}");
    run_for_output(&dir, "compare class-grades/earlier class-grades", 0);
}
