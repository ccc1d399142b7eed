//! Tests the different formats in which the submissions of a class arrive, such as platform
//! downloads and plain folders.

use snapbox::{assert_data_eq, str};

use super::{
    LATE_SETTINGS, MANIFEST, file, package_files, run_for_output, run_for_overview, summary_rows,
    tar_gz, write_files, zip,
};
use crate::read;
use crate::toolkit::{dir_with_toolkit, lib_source};

#[test]
fn grader_reads_partners_and_submission_times_from_a_gradescope_export() {
    let dir = dir_with_toolkit();
    let submission = |number: u32, time: &str, people: &[&str]| {
        let person =
            |name: &&str| format!("  - :name: {name} Lee\n    :email: {name}@example.edu\n");
        let people: String = people.iter().map(person).collect();
        format!("submission_{number}:\n  :submitters:\n{people}  :created_at: 2026-12-{time} Z\n")
    };
    let metadata = submission(1, "01 17:34:00.000000000", &["ann", "bob"])
        + &submission(2, "01 10:00:00", &["cy"])
        + &submission(3, "02 05:00:00", &["cy"])
        + &submission(4, "01 10:00:00", &["dee"]);
    let export = zip(&[
        file("assignment_7_export/submission_metadata.yml", metadata),
        package_files("assignment_7_export/submission_1/", "good"),
        package_files("assignment_7_export/submission_2/", "good"),
        file("assignment_7_export/submission_3/lab.zip", zip(&[package_files("raft/", "half")])),
    ]);
    write_files(&dir, &[file("class.zip", export), file("grader.toml", LATE_SETTINGS)]);
    dir.write(
        "roster.csv",
        "First Name,Last Name,SID,Email,Role\n\
         Eve,Oh,5,eve@example.edu,Student\n\
         Bob,Lee,2,BOB@example.edu,Student\nAnn,Lee,1,ann@example.edu,Student\n",
    );
    assert_data_eq!(
        run_for_overview(&dir, "class class.zip --list roster.csv", 124),
        str![[r#"
class.zip: a download from Gradescope, with 3 uploads
roster.csv: 3 students
the deadline is 2026-12-01 23:59 EST, in the zone America/New_York (from the setting `time-zone`)

"#]]
    );
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
eve@example.edu|Eve Oh|0.0|nothing was submitted
bob@example.edu|Bob Lee|4.0|submitted together with ann Lee
ann@example.edu|Ann Lee|4.0|submitted together with bob Lee
cy@example.edu|cy Lee|2.7?|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 00:00 EST, due 2026-12-01 23:59 EST); 2 attempts were uploaded, and the latest is graded
dee@example.edu|dee Lee|0.0?|the folder `submission_4` is missing from the Gradescope export

"#]]
    );
    // Partners share one set of runs, so their reports have the same start time.
    let started = |id: &str| {
        let summary = crate::read_json(&dir.path("class-grades/summary.json"));
        let row =
            summary["submissions"].as_array().expect("rows").iter().find(|row| row["id"] == id);
        let reports = row.expect(id)["reports"].as_str().expect("a folder").to_owned();
        crate::read_json(&dir.path(&format!("class-grades/{reports}/report.json")))["started"]
            .clone()
    };
    assert_eq!(started("ann@example.edu"), started("bob@example.edu"));
    dir.write("ex.csv", "Email,Extension\ncy@example.edu,\"Dec 2, 2026\"\n");
    let again = run_for_output(&dir, "class class.zip --exceptions ex.csv", 124);
    assert!(
        again.contains(", 5 already graded") && summary_rows(&dir).contains("|cy Lee|3.0?|"),
        "{again}"
    );
}

#[test]
#[ignore = "slow"]
fn grader_accepts_a_mix_of_archives_folders_and_source_files() {
    let dir = dir_with_toolkit();
    let nested = zip(&[file("a/in.tar.gz", tar_gz(&[package_files("./lab/raft/", "good")], 1))]);
    let module = lib_source("good").replace("\"good\"", "way::NAME") + "mod way;\n";
    let way = "pub const NAME: &str = \"half\";\n";
    write_files(
        &dir,
        &[
            file(
                "class/ann.ZIP",
                zip(&[file("final.zip", nested), file("__MACOSX/._final.zip", "")]),
            ),
            file("class/bob/lab3a-handin.tar.gz", tar_gz(&[package_files("", "good")], 2000)),
            file("class/bob/lab3b-handin.tar.gz", tar_gz(&[package_files("", "bad")], 1000)),
            file("class/cy/way.rs", way),
            file("class/cy/notes.rs", ""),
            package_files("class/dee/", "bad"),
            file("class/dee.zip", zip(&[package_files("", "good")])),
            file("class/eve.rar", "Rar!"),
            file("class/fay/handout/Cargo.toml", MANIFEST),
            file("class/fay/handout/src/lib.rs", module.replace('\n', "\r\n")),
            file("class/fay/handout/src/way.rs", way.replace("half", "bad")),
            package_files("class/fay/mine/", "good"),
            file("class/fay/mine/backup.zip", "never opened"),
            file(
                "class/gus.zip",
                zip(&[
                    file("raft\\Cargo.toml", MANIFEST),
                    file("raft\\lib.rs", lib_source("good")),
                ]),
            ),
            package_files("class/hal/lab2/", "bad"),
            file("class/hal/lab3.zip", ""),
            file("class/ida/Cargo.toml", MANIFEST),
            file("class/ida/src/lib.rs", &module),
            file("class/ida/src/way.rs", way.replace("half", "bad")),
            file("class/ida/way.rs", way),
            file("class/jo/Cargo.toml", MANIFEST),
            file("class/jo/src/lib.rs", lib_source("good") + "mod way;\n"),
            file("class/lab_3_1001_raft.zip", ""),
            file("class/lab_3_1002_raft.zip", ""),
            file("class/README.txt", ""),
            file("class/__MACOSX/ann/._x", ""),
            file("class/labs/grader/templates/python/node.toml", "command = 'python3 raft.py'"),
            file("starter/Cargo.toml", MANIFEST),
            file("starter/src/lib.rs", &module),
            file("starter/src/way.rs", way.replace("half", "bad")),
        ],
    );
    assert_data_eq!(run_for_overview(&dir, "class class --starter starter --html", 124), str![""]);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann||4.0|
bob||4.0|`lab3a-handin.tar.gz` was chosen for grading from the uploaded files
cy||3.0|these uploaded files were combined with the course's starter code: way.rs; these files were not used, because they are not modules of the crate: notes.rs
dee||0.0?|`dee` was chosen for grading from the uploaded files
eve||0.0?|`eve.rar` is not a zip or tar.gz archive; pack the files as a zip or tar.gz archive
fay||4.0|the folder `./handout` is not graded, because it contains only the unmodified starter code
gus||4.0|these uploaded files were combined with the course's starter code: lib.rs
hal||0.0?|`lab3.zip` is not a zip or tar.gz archive; pack the files as a zip or tar.gz archive
ida||3.0|these uploaded files were combined with the course's starter code: way.rs
jo||4.0|these uploaded files were combined with the course's starter code: src/lib.rs
lab_3_1001_raft||0.0?|`lab_3_1001_raft.zip` is not a zip or tar.gz archive; pack the files as a zip or tar.gz archive
lab_3_1002_raft||0.0?|`lab_3_1002_raft.zip` is not a zip or tar.gz archive; pack the files as a zip or tar.gz archive

"#]]
    );
    for (submission, code) in [("class/ann.ZIP", 0), ("class/cy --starter starter", 100)] {
        run_for_output(&dir, &format!("run -S {submission}"), code);
    }
    let refused = run_for_output(&dir, "run -S class/eve.rar", 2);
    assert_eq!(
        refused,
        "error: `eve.rar` is not a zip or tar.gz archive; pack the files as a zip or tar.gz \
         archive\n"
    );
}

#[test]
fn student_report_shows_name_and_points_but_no_local_paths() {
    let dir = dir_with_toolkit();
    let broken = [
        file("Cargo.toml", MANIFEST),
        file("src/lib.rs", "pub fn submission() -> u32 { \"<b>\" }"),
    ];
    let download = zip(&[
        file("leeann_LATE_501_9001_a.zip", zip(&[package_files("raft/", "half")])),
        file("ohbob_502_9002_a.zip", zip(&broken)),
        file("wucy_503_9003_notes.pdf", "%PDF"),
    ]);
    write_files(&dir, &[file("class.zip", download), file("grader.toml", LATE_SETTINGS)]);
    dir.write("list.csv", "ID,Name\n501,Ann <i>Lée\n502,Bob Oh\n503,Cy Wu\n504,Dee\n");
    run_for_output(&dir, "class class.zip --list list.csv --html --answer all=accept", 0);
    let page = |id: u32| read(&dir.path(&format!("class-grades/reports/{id}/student.html")));
    assert!(page(501).contains("<h1>Ann &lt;i&gt;Lée (501)</h1>"));
    assert!(page(501).contains("</span> 2.7 of 4 points; 1 of 2 tests passed"));
    assert!(page(502).contains("</span> 0 of 4 points; does not build"));
    assert!(page(502).contains("mismatched types") && page(502).contains("&lt;b&gt;"));
    let here = dir.path("").file_name().expect("a name").to_string_lossy().into_owned();
    for id in 501..=504 {
        let text = read(&dir.path(&format!("class-grades/reports/{id}/student.txt")));
        assert!(!text.contains(&here) && !page(id).contains(&here), "{text}");
    }
}

#[test]
fn grader_rejects_a_download_that_would_give_all_students_zero_points() {
    let dir = dir_with_toolkit();
    write_files(
        &dir,
        &[
            file("class/ann/report.pdf", ""),
            file("one.zip", zip(&[package_files("", "good")])),
            file("cut.zip", &zip(&[package_files("ann/", "good")])[..99]),
            file("export/submission_metadata.yml", "submission_1:\n  :created_at: soon\n"),
            package_files("other/ann/", "good"),
            file("list.csv", "login\nbob\ncy\n"),
        ],
    );
    let all =
        ["class", "one.zip", "cut.zip", "export", "other --list list.csv", "other --export moodle"];
    let refusals = all.map(|words| run_for_output(&dir, &format!("class {words}"), 2)).concat();
    assert_data_eq!(
        refusals,
        str![[r#"
error: no student has a submission in `class` (no submission in `class/ann`: the folder contains no Rust, Go, Python or Java code). Pass the download from your course platform, unchanged. To give every student 0 points instead, add `--accept-missing`
error: `one.zip` is a single submission, not a whole class. Pass the folder that contains all students' uploads, or test this one submission with `grader run -S`
error: the download `cut.zip` cannot be unpacked (invalid Zip archive: Could not find EOCD); pack it again as a zip or tar.gz file
error: cannot read `export/submission_metadata.yml`: line 2: expected a date and time such as `2026-03-01 23:59`, or `2026-03-01T23:59-05:00` with a time zone. Export the submissions from Gradescope again
error: very few of the uploads in `other` match a student in the list `list.csv`. Check that both files are from the same course and assignment. Use a student list that contains the students' IDs, logins or email addresses, or add a column `path` to the list. To grade the class anyway, add `--accept-missing`
error: --export moodle needs Moodle's grading worksheet as the student list. Set Moodle's language to English, download the assignment's grading worksheet, and pass the file to `grader class --list`

"#]]
    );
}
