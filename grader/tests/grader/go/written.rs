//! Tests Go labs in which students write several packages, such as a service on top of their own
//! Raft.

use std::fs;

use needs::needs;
use reports::class::Class;
use testkit::exit::CLASS_UNFINISHED;

use super::{USAGE, dir_with_go_course, grader, run_and_read_report};
use crate::TestDir;

/// The files that the course provides and that students must not change.
const COURSE_FILES: [(&str, &str); 3] = [
    ("go.mod", "module lab\n"),
    ("raft/config.go", "package raft\n\nfunc Started() int { return Make() }\n"),
    (
        "kv/test_test.go",
        "package kv\nimport (\"lab/raft\"; \"testing\")\n\
         func TestGet(t *testing.T) { if Get() != 7 || raft.Started() != 7 { t.Fatal(Get()) } }\n",
    ),
];

const SUBMISSION_FILES: [(&str, &str); 4] = [
    ("raft/raft.go", "package raft\n\nfunc Make() int { return 7 }\n"),
    ("raft/config.go", "package raft\n\nfunc Started() int { return 8 }\n"),
    ("raft/my_test.go", "package nonsense\n"),
    ("kv/kv.go", "package kv\n\nimport \"lab/raft\"\n\nfunc Get() int { return raft.Make() }\n"),
];

pub(super) fn write_files(dir: &TestDir, folder: &str, files: &[(&str, &str)]) {
    for (file, text) in files {
        let path = dir.path(folder).join(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        fs::write(path, text).expect("written");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn submission_can_contain_several_student_written_packages() {
    let dir = dir_with_go_course();
    write_files(&dir, "course", &COURSE_FILES);
    write_files(&dir, "mine", &SUBMISSION_FILES);
    // The course's `raft` package lacks `Make`, so `grader` infers that students write that package
    // too.
    dir.write("grader.toml", "[go]\ntests = 'course'\n");
    let report = run_and_read_report(&dir, "-S mine", 0);
    let note = "changes to these files were ignored, because the grader uses the course's \
                versions: raft/config.go";
    assert_eq!(report["notes"][0], note, "{report:#}");
    // Only the compiler can detect a missing variable, so here `grader` cannot infer that students
    // write the `raft` package.
    write_files(
        &dir,
        "course",
        &[("raft/config.go", "package raft\nfunc Started() int { return (n) }\n")],
    );
    let failed = grader(&dir, "class . --out grades").assert().code(USAGE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(stderr.contains("add `written = [\"raft\"]` under [go]"), "{stderr}");
    write_files(&dir, "course", &COURSE_FILES);
    dir.write("grader.toml", "[go]\ntests = 'course'\nwritten = ['raft']\n");
    // `grader` must reject a starter file in the course's folder, because that file would replace
    // the student's solution.
    write_files(
        &dir,
        "course",
        &[("raft/raft.go", "package raft\n\nfunc Make() int { return 0 }\n")],
    );
    let failed = grader(&dir, "class . --out grades").assert().code(USAGE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "the package `raft` as written by students, but the course's folder contains the \
             complete package"
        ),
        "{stderr}"
    );
}

/// Users may pass the folder of the tested package to `--tests`, as they do with `-S`.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn class_command_rejects_a_test_folder_that_lacks_an_imported_package() {
    let dir = dir_with_go_course();
    write_files(&dir, "course", &COURSE_FILES);
    write_files(&dir, "mine", &SUBMISSION_FILES);
    let failed = grader(&dir, "class . --tests course/kv --out grades").assert().code(USAGE);
    let stderr = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(
        stderr.contains(
            "import the package `lab/raft`, which is not in their folder. Use --tests with the \
             parent folder"
        ),
        "{stderr}"
    );
}

/// Writes the Go lab `calc` to `folder`. The lab consists of one test file and the files in
/// `sources`.
fn write_calc_lab(dir: &TestDir, folder: &str, sources: &[(&str, &str)]) {
    let test = "package calc\nimport \"testing\"\n\
                func TestSum(t *testing.T) { if One()+Two() != 3 { t.Fail() } }\n";
    write_files(dir, folder, &[("go.mod", "module lab\n"), ("calc/calc_test.go", test)]);
    for (name, code) in sources {
        write_files(
            dir,
            folder,
            &[(&format!("calc/{name}"), &format!("package calc\n\n{code}\n"))],
        );
    }
}

const ONE_SOURCE: (&str, &str) = ("one.go", "func One() int { return 1 }");
const TWO_SOURCE: (&str, &str) = ("two.go", "func Two() int { return 2 }");

/// Reads the class summary in `folder`. Returns each student's points and the texts of the open
/// questions.
fn points_and_questions(dir: &TestDir, folder: &str) -> Vec<(f64, Vec<String>)> {
    let rows = Class::read(&dir.path(folder)).expect("a summary").submissions.into_iter();
    rows.map(|row| {
        (row.score.points, row.questions.into_iter().map(|question| question.text).collect())
    })
    .collect()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn all_grades_need_review_if_the_course_folder_contains_starter_code() {
    let dir = dir_with_go_course();
    write_calc_lab(
        &dir,
        "course",
        &[("one.go", "// TODO: implement\nfunc One() int { return 0 }")],
    );
    write_calc_lab(&dir, "class/ann", &[ONE_SOURCE, TWO_SOURCE]);
    // Bob renamed `one.go`, so the course's skeleton file conflicts with his code.
    write_calc_lab(&dir, "class/bob", &[("first.go", ONE_SOURCE.1), TWO_SOURCE]);
    let ended = grader(&dir, "class class --tests course").assert().code(CLASS_UNFINISHED);
    let stderr = String::from_utf8_lossy(&ended.get_output().stderr).into_owned();
    assert!(stderr.contains("calc/one.go` looks like starter code, but it replaces"), "{stderr}");
    let held = points_and_questions(&dir, "class-grades");
    let is_held = |(_, asked): &(f64, Vec<String>)| {
        asked.len() == 1
            && asked[0]
                .contains("`calc/one.go`, a skeleton file that students are supposed to complete")
    };
    assert!(held.len() == 2 && held.iter().all(is_held), "{held:#?}");
    // If the course wants to keep the skeleton file, the instructor needs to confirm that only
    // once.
    grader(&dir, "class class --tests course --answer all=accept").assert().success();
    grader(&dir, "class class --tests course").assert().success();

    fs::remove_file(dir.path("course/calc/one.go")).expect("removed");
    grader(&dir, "class class --tests course --out mended").assert().success();
    assert_eq!(points_and_questions(&dir, "mended"), [(1.0, vec![]), (1.0, vec![])]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn grade_needs_review_if_a_course_file_overwrites_student_code() {
    let dir = dir_with_go_course();
    write_calc_lab(&dir, "course", &[("util.go", "const Debug = false")]);
    let helper = "const Debug = false\n\nfunc One() int { return 1 }";
    write_calc_lab(&dir, "class/ann", &[("util.go", helper), TWO_SOURCE]);
    // Bob changed only a debug flag in the replaced file, so the replacement did not cause his
    // failure.
    let wrong = ("one.go", "func One() int { return 7 }");
    write_calc_lab(
        &dir,
        "class/bob",
        &[("util.go", "/* Mine. */ const Debug = true"), wrong, TWO_SOURCE],
    );
    grader(&dir, "class class --tests course").assert().code(CLASS_UNFINISHED);
    let [ann, bob] = &points_and_questions(&dir, "class-grades")[..] else {
        panic!("two students")
    };
    assert!(ann.1[0].contains("util.go`, but your test folder (--tests) overwrites"), "{ann:?}");
    assert_eq!(*bob, (0.0, vec![]));
}
