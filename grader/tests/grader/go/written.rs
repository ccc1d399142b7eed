//! A lab in which students write several packages: a service on their own Raft.

use std::fs;

use needs::needs;
use reports::class::Class;
use testkit::exit::CLASS_UNFINISHED;

use super::{USAGE, dir, grader, reported};
use crate::TestDir;

/// What the course hands out, and does not let anybody change.
const COURSE: [(&str, &str); 3] = [
    ("go.mod", "module lab\n"),
    ("raft/config.go", "package raft\n\nfunc Started() int { return Make() }\n"),
    (
        "kv/test_test.go",
        "package kv\nimport (\"lab/raft\"; \"testing\")\n\
         func TestGet(t *testing.T) { if Get() != 7 || raft.Started() != 7 { t.Fatal(Get()) } }\n",
    ),
];

const SUBMISSION: [(&str, &str); 4] = [
    ("raft/raft.go", "package raft\n\nfunc Make() int { return 7 }\n"),
    ("raft/config.go", "package raft\n\nfunc Started() int { return 8 }\n"),
    ("raft/my_test.go", "package nonsense\n"),
    ("kv/kv.go", "package kv\n\nimport \"lab/raft\"\n\nfunc Get() int { return raft.Make() }\n"),
];

pub(super) fn write(dir: &TestDir, folder: &str, files: &[(&str, &str)]) {
    for (file, text) in files {
        let path = dir.path(folder).join(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        fs::write(path, text).expect("written");
    }
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn students_may_write_several_packages() {
    let dir = dir();
    write(&dir, "course", &COURSE);
    write(&dir, "mine", &SUBMISSION);
    // The course's `raft` lacks `Make`, so students write that package, too.
    dir.write("grader.toml", "[go]\ntests = 'course'\n");
    let report = reported(&dir, "-S mine", 0);
    let note = "the course's files are used in place of changed ones: raft/config.go";
    assert_eq!(report["notes"][0], note, "{report:#}");
    // That a variable is missing does not show before the compiler is asked.
    write(
        &dir,
        "course",
        &[("raft/config.go", "package raft\nfunc Started() int { return (n) }\n")],
    );
    let failed = grader(&dir, "class . --out grades").assert().code(USAGE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("add `written = [\"raft\"]` to [go]"), "{said}");
    write(&dir, "course", &COURSE);
    dir.write("grader.toml", "[go]\ntests = 'course'\nwritten = ['raft']\n");
    // What was handed out to begin with would count in place of what became of it.
    write(&dir, "course", &[("raft/raft.go", "package raft\n\nfunc Make() int { return 0 }\n")]);
    let failed = grader(&dir, "class . --out grades").assert().code(USAGE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(said.contains("have the whole package `raft`"), "{said}");
}

/// People name the folder with the tests, as with `-S`.
#[needs(go)]
#[test]
#[ignore = "slow"]
fn tests_without_the_packages_that_they_import_are_refused() {
    let dir = dir();
    write(&dir, "course", &COURSE);
    write(&dir, "mine", &SUBMISSION);
    let failed = grader(&dir, "class . --tests course/kv --out grades").assert().code(USAGE);
    let said = String::from_utf8_lossy(&failed.get_output().stderr).into_owned();
    assert!(
        said.contains("import `lab/raft`, which is not there; name the folder above"),
        "{said}"
    );
}

/// Writes the lab `calc` to `folder`, with the files `own` beside its test.
fn write_calc(dir: &TestDir, folder: &str, own: &[(&str, &str)]) {
    let test = "package calc\nimport \"testing\"\n\
                func TestSum(t *testing.T) { if One()+Two() != 3 { t.Fail() } }\n";
    write(dir, folder, &[("go.mod", "module lab\n"), ("calc/calc_test.go", test)]);
    for (name, code) in own {
        write(dir, folder, &[(&format!("calc/{name}"), &format!("package calc\n\n{code}\n"))]);
    }
}

const ONE: (&str, &str) = ("one.go", "func One() int { return 1 }");
const TWO: (&str, &str) = ("two.go", "func Two() int { return 2 }");

/// The points of each student in `folder`, with the texts of the open questions.
fn results(dir: &TestDir, folder: &str) -> Vec<(f64, Vec<String>)> {
    let rows = Class::read(&dir.path(folder)).expect("a summary").submissions.into_iter();
    rows.map(|row| (row.score.points, row.questions.into_iter().map(|asked| asked.text).collect()))
        .collect()
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn a_forgotten_skeleton_puts_every_grade_under_review() {
    let dir = dir();
    write_calc(&dir, "course", &[("one.go", "// TODO: implement\nfunc One() int { return 0 }")]);
    write_calc(&dir, "class/ann", &[ONE, TWO]);
    // Bob has renamed the file, so the skeleton collides with his code.
    write_calc(&dir, "class/bob", &[("first.go", ONE.1), TWO]);
    let ended = grader(&dir, "class class --tests course").assert().code(CLASS_UNFINISHED);
    let said = String::from_utf8_lossy(&ended.get_output().stderr).into_owned();
    assert!(said.contains("calc/one.go asks for code, but replaces"), "{said}");
    let held = results(&dir, "class-grades");
    let is_held = |(_, asked): &(f64, Vec<String>)| {
        asked.len() == 1 && asked[0].contains("`calc/one.go`, which asks for code")
    };
    assert!(held.len() == 2 && held.iter().all(is_held), "{held:#?}");
    // A course that means it says so once.
    grader(&dir, "class class --tests course --answer all=accept").assert().success();
    grader(&dir, "class class --tests course").assert().success();

    fs::remove_file(dir.path("course/calc/one.go")).expect("removed");
    grader(&dir, "class class --tests course --out mended").assert().success();
    assert_eq!(results(&dir, "mended"), [(1.0, vec![]), (1.0, vec![])]);
}

#[needs(go)]
#[test]
#[ignore = "slow"]
fn code_that_a_file_of_the_course_replaces_costs_no_points_unseen() {
    let dir = dir();
    write_calc(&dir, "course", &[("util.go", "const Debug = false")]);
    let helper = "const Debug = false\n\nfunc One() int { return 1 }";
    write_calc(&dir, "class/ann", &[("util.go", helper), TWO]);
    // Bob has only turned a switch, so his mistake is his own.
    let wrong = ("one.go", "func One() int { return 7 }");
    write_calc(&dir, "class/bob", &[("util.go", "/* Mine. */ const Debug = true"), wrong, TWO]);
    grader(&dir, "class class --tests course").assert().code(CLASS_UNFINISHED);
    let [ann, bob] = &results(&dir, "class-grades")[..] else { panic!("two students") };
    assert!(ann.1[0].contains("util.go`, but your folder of tests replaces"), "{ann:?}");
    assert_eq!(*bob, (0.0, vec![]));
}
