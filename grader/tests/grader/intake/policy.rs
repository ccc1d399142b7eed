//! Tests course-wide grading settings: which upload is graded, which branch is graded, and the
//! grace days for a term.

use std::fs::{self, File};

use snapbox::{assert_data_eq, str};

use super::repositories::{add_commits, run_git};
use super::review::unwrap_lines;
use super::{LATE_SETTINGS, package_files, run_for_output, summary_rows, write_files};
use crate::toolkit::dir_with_toolkit;
use crate::{TestDir, read};

#[test]
#[ignore = "slow"]
fn grader_uses_the_latest_or_best_team_upload_as_configured() {
    let dir = dir_with_toolkit();
    let uploads = [
        ("ann+2026-12-01 10.00", "good"),
        ("bob+2026-12-02 10.00", "half"),
        ("ann+2026-12-09 10.00", "bad"),
    ];
    write_files(
        &dir,
        &uploads.map(|(name, way)| package_files(&format!("class/{name}+raft/"), way)),
    );
    let names =
        format!("{LATE_SETTINGS}[class]\nfile-names = '{{login}}+%Y-%m-%d %H.%M+{{file}}'\n");
    dir.write("grader.toml", &names);
    dir.write("list.csv", "login,email,group\nann,al@u.edu,one\nbob,al@v.edu,one\n");
    let command = "class class --list list.csv --exceptions ex.csv --html";
    dir.write("ex.csv", "login,due\nbob,+1.5 days\n");
    assert!(run_for_output(&dir, command, 2).contains("expected an extension such as `+2 days`"));
    dir.write("ex.csv", "login,due\nbob,+2 days\n");
    run_for_output(&dir, &format!("{command} --answer all=accept"), 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann||2.7|submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 10:00 EST, due 2026-12-01 23:59 EST); 3 uploads from the team were found, and the latest upload that is early enough to get points is graded
bob||3.0|3 uploads from the team were found, and the latest upload that is early enough to get points is graded

"#]]
    );

    assert!(
        run_for_output(&dir, &format!("{command} --explain ann"), 0)
            .contains("too late to get any points")
    );
    assert_data_eq!(
        run_for_output(&dir, "report class-grades --explain ann", 0),
        str![[r#"
ann: 2.7 of 4 points, graded
  submitted 1 day late, so the late penalty is 10 % (submitted 2026-12-02 10:00 EST, due 2026-12-01 23:59 EST); 3
  uploads from the team were found, and the latest upload that is early enough to get points is graded
- upload ann+2026-12-01 10.00+raft
    2026-12-01 10:00 EST, on time; 4 points
    not used for the grade: a later submission is graded instead
    to grade it for the whole team: --use 'ann=[..]' --use 'bob=[..]'
    to ignore it: --ignore 'ann=[..]'
* upload bob+2026-12-02 10.00+raft
    2026-12-02 10:00 EST, 1 day late; 2.7 points (3 before the late penalty)
    used for the grade: this is the latest submission that can get points
    to ignore it: --ignore 'ann=[..]'
- upload ann+2026-12-09 10.00+raft
    2026-12-09 10:00 EST, 8 days late; 0 points
    not used for the grade: this submission is too late to get any points
    to grade it for the whole team: --use 'ann=[..]' --use 'bob=[..]'
    to ignore it: --ignore 'ann=[..]'
To overrule a decision, add its option to your usual `grader class` command once.

"#]]
    );
    let page = read(&dir.path("class-grades/index.html"));
    assert!(page.contains("id=\"hand-ins\"") && page.contains("too late to get any points"));
    assert!(
        run_for_output(&dir, "report class-grades --explain AL@v.edu", 0)
            .starts_with("bob: 3 of 4")
    );
    assert!(
        run_for_output(&dir, "report class-grades --explain al", 2)
            .contains("matches both `ann` and `bob`")
    );
    assert_data_eq!(
        run_for_output(&dir, "report class-grades --explain anne", 2),
        str![[r#"
error: `--explain` refers to `anne`, but the class has no student or submission with that name (did you mean `ann`?)

"#]]
    );

    dir.write("grader.toml", &format!("{names}counts = 'best'\n"));
    run_for_output(&dir, command, 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann||4.0|3 uploads from the team were found, and the best is graded
bob||4.0|3 uploads from the team were found, and the best is graded

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn grader_uses_the_configured_branch_including_late_commits_by_staff() {
    let dir = dir_with_toolkit();
    for student in ["ann", "bob"] {
        add_commits(&dir, student, &[("01T08:00", "half")]);
        run_git(&dir, student, "checkout -q -b lab3", "01T08:00");
        add_commits(&dir, student, &[("01T09:00", if student == "ann" { "good" } else { "bad" })]);
        if student == "bob" {
            write_files(&dir, &[package_files("class/bob/", "good")]);
            // With equal dates, a commit of another author would look like a squash on GitLab.
            let fix = "commit -q -a -m x --author=T<ta@example.edu> --date=2026-12-03T08:00-05:00";
            run_git(&dir, student, fix, "03T09:00");
        }
        run_git(&dir, student, "checkout -q -", "01T09:00");
    }
    dir.write("grader.toml", LATE_SETTINGS);
    let asked = unwrap_lines(&run_for_output(&dir, "class class", 124));
    assert!(asked.contains("set `branch` in the `[class]` table"), "{asked}");
    let policy = "[class]\nbranch = 'lab3'\nstaff = ['ta@example.edu']\n";
    dir.write("grader.toml", &format!("{LATE_SETTINGS}{policy}"));
    run_for_output(&dir, "class class", 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann||4.0|commit f69e6c0f24; the graded commit is from the branch `lab3`
bob||4.0|commit cdef71dfaa; the graded commit is from the branch `lab3`

"#]]
    );
}

#[test]
#[ignore = "slow"]
fn late_penalty_applies_when_staff_or_a_teammate_commits_the_late_work() {
    let dir = dir_with_toolkit();
    for student in ["ann", "bob"] {
        add_commits(&dir, student, &[("01T07:00", "bad"), ("01T08:00", "half")]);
    }
    run_git(&dir, "ann", "checkout -q -b lab3", "01T08:00");
    add_commits(&dir, "ann", &[("02T20:00", "good")]);
    run_git(&dir, "ann", "checkout -q -", "03T09:00");
    run_git(&dir, "ann", "merge -q --squash lab3", "03T09:00");
    run_git(&dir, "ann", "commit -q -m Lab(#1) --author=T<ta@example.edu>", "20T09:00");
    write_files(&dir, &[package_files("class/bob/", "good")]);
    // With equal dates, a commit of another author would look like a squash on GitLab.
    let commit = "commit -q -a -m x --author=C<7+cy@users.example> --date=2026-12-02T19:00-05:00";
    run_git(&dir, "bob", commit, "02T20:00");
    dir.write("grader.toml", &format!("{LATE_SETTINGS}[class]\nstaff = ['ta@example.edu']\n"));
    dir.write("list.csv", "login,group\nann,\nbob,one\ncy,one\n");
    run_for_output(&dir, "class class --list list.csv", 0);
    assert_eq!(row_points(&dir), ["3.6"; 3]);
}

#[test]
#[ignore = "slow"]
fn grader_asks_only_about_uncertain_submission_times_from_moodle() {
    let dir = dir_with_toolkit();
    let upload = |name: &str| format!("class/{name}_assignsubmission_file/");
    let names = ["Ann Lee_11", "Bob Ohm_12", "Cy Ray_13", "Dee Fox_14"];
    for (name, way) in names.into_iter().zip(["good", "half", "half", "half"]) {
        write_files(&dir, &[package_files(&(upload(name) + "lab/"), way)]);
    }
    let worksheet = |of_cy: &str, remarks: [&str; 2]| {
        let [cy_remark, dee_remark] = remarks;
        let text = format!(
            "Identifier,Full name,Group,Status,Last modified (submission)\n\
             Participant 11,Ann Lee,one,Submitted for grading,2026-12-01 10:00\n\
             Participant 12,Bob Ohm,one,Submitted for grading,2026-12-01 10:00\n\
             Participant 13,Cy Ray,two,Submitted for grading{cy_remark},{of_cy}\n\
             Participant 14,Dee Fox,six,Submitted for grading{dee_remark},2026-12-02 10:00\n"
        );
        dir.write("list.csv", &text);
    };
    dir.write("grader.toml", LATE_SETTINGS);
    worksheet("2026-12-02 10:00", ["", ""]);
    let asked = unwrap_lines(&run_for_output(&dir, "class class --list list.csv", 124));
    assert!(asked.contains("2 questions for you"), "{asked}");
    assert!(
        asked.contains("which upload is the latest") && asked.contains("Which deadline applies?"),
        "{asked}"
    );
    run_for_output(&dir, "class class --list list.csv --answer all=accept", 0);

    // Cy adds `report.pdf` to the upload. The new file explains one change of the submission time,
    // so `grader` asks only about the second change.
    dir.write(&(upload("Cy Ray_13") + "report.pdf"), "%PDF-1.4");
    worksheet("2026-12-02 11:00", [" - 11 hours 1 min late", " - 10 hours 1 min late"]);
    run_for_output(&dir, "class class --list list.csv", 0);
    assert_eq!(row_points(&dir), ["4.0", "4.0", "2.7", "2.7"]);
    worksheet("2026-12-02 12:00", [" - 12 hours 1 min late", " - 10 hours 1 min late"]);
    assert!(
        run_for_output(&dir, "class class --list list.csv", 124)
            .contains("is now later than before")
    );
}

/// Returns the points of each row of the class summary.
fn row_points(dir: &TestDir) -> Vec<String> {
    summary_rows(dir).lines().filter_map(|row| row.split('|').nth(2)).map(str::to_owned).collect()
}

#[test]
#[ignore = "slow"]
fn unused_grace_days_carry_over_to_the_next_lab() {
    let dir = dir_with_toolkit();
    for lab in ["lab1", "class"] {
        write_files(
            &dir,
            &["ann", "bob"].map(|name| package_files(&format!("{lab}/{name}/"), "good")),
        );
    }
    dir.write("class/ann/src/lib.rs", &(crate::toolkit::lib_source("good") + "// Lab 2\n"));
    dir.write("grader.toml", &format!("{LATE_SETTINGS}grace-days = 3\n"));
    dir.write("ex1.csv", "id,submitted\nann,2026-12-03 10:00\n");
    dir.write("ex2.csv", "id,submitted\nann,2026-12-03 11:00\nbob,2026-12-02 10:00\n");
    let first = "class lab1 --exceptions ex1.csv --earlier none";
    let second = "class class --exceptions ex2.csv";
    run_for_output(&dir, first, 0);
    run_for_output(&dir, &format!("{second} --earlier lab1-grades"), 0);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
ann||3.6|submitted 2 days late, which uses 1 grace day, and the penalty for the remaining late days is 10 % (submitted 2026-12-03 11:00 EST, due 2026-12-01 23:59 EST)
bob||4.0|submitted 1 day late, which uses 1 grace day (submitted 2026-12-02 10:00 EST, due 2026-12-01 23:59 EST)

"#]]
    );
    let days = || {
        let mut table = csv::Reader::from_path(dir.path("class-grades/summary.csv")).expect("CSV");
        let headings = table.headers().expect("headings").clone();
        let used =
            headings.iter().position(|heading| heading == "grace_days_used").expect("a column");
        let rows = table.records().map(|row| row.expect("a row"));
        rows.map(|row| format!("{} used, {} left", &row[used], &row[used + 1])).collect::<Vec<_>>()
    };
    assert_eq!(days(), ["1 used, 0 left", "1 used, 2 left"]);
    let report = read(&dir.path("class-grades/reports/bob/student.txt"));
    assert!(report.contains("1 used") && report.contains("2 left"), "{report}");

    dir.write("ex1.csv", "id,submitted,due\nann,2026-12-03 10:00,+2 days\n");
    run_for_output(&dir, first, 0);
    assert!(run_for_output(&dir, second, 0).contains("ann (2 used instead of 1)"));
    assert!(summary_rows(&dir).starts_with("ann||4.0|"));
    assert_eq!(days(), ["2 used, 1 left", "1 used, 2 left"]);

    assert_data_eq!(
        run_for_output(&dir, &format!("{second} --earlier lab0-grades"), 2),
        str![[r#"
error: cannot use a folder that was passed with `--earlier`: the class summary `lab0-grades/summary.json` cannot be read: No such file or directory (os error 2). Pass the grades folders of this semester's earlier labs

"#]]
    );
    run_for_output(&dir, second, 0);
}

#[test]
#[ignore = "slow"]
fn late_squash_merge_needs_review_if_the_original_commits_are_unknown() {
    let dir = dir_with_toolkit();
    for student in ["ann", "bob"] {
        add_commits(&dir, student, &[("01T08:00", "bad")]);
        run_git(&dir, student, "checkout -q -b lab3", "01T08:00");
        add_commits(&dir, student, &[("02T09:00", "good")]);
        run_git(&dir, student, "checkout -q -", "01T08:00");
    }
    let squash = |student| {
        let steps = ["merge -q --squash lab3", "commit -q --no-edit", "branch -q -D lab3"];
        for words in steps {
            run_git(&dir, student, words, "04T09:00");
        }
    };
    dir.write("grader.toml", &format!("{LATE_SETTINGS}[class]\nbranch = 'lab3'\n"));
    squash("ann");
    run_for_output(&dir, "class class", 124);
    squash("bob");
    run_for_output(&dir, "class class", 124);
    let rows = summary_rows(&dir);
    assert!(rows.starts_with("ann||2.8?|") && rows.contains("bob||3.6|"), "{rows}");
}

#[test]
fn grader_writes_nothing_if_the_grades_folder_is_locked() {
    let dir = dir_with_toolkit();
    write_files(&dir, &[package_files("class/ann/", "good")]);
    fs::create_dir(dir.path("class-grades")).expect("a folder");
    let lock = File::create(dir.path("class-grades/.lock")).expect("a file");
    lock.lock().expect("locked");
    assert_data_eq!(
        run_for_output(&dir, "class class --no-run", 2),
        str![[r#"
error: another `grader` process is writing to the folder `class-grades`. Wait until that process finishes, or choose a different folder with `--out`

"#]]
    );
    assert_eq!(fs::read_dir(dir.path("class-grades")).expect("listed").count(), 1);
}
