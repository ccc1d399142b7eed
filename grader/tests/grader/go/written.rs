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

#[needs(go)]
#[test]
fn a_forgotten_skeleton_costs_no_points_unseen() {
    let dir = dir();
    let test = "package calc\nimport \"testing\"\n\
                func TestSum(t *testing.T) { if One()+Two() != 3 { t.Fail() } }\n";
    let skeleton = "package calc\n\n// Your code here.\nfunc One() int { return 0 }\n";
    let solved = "package calc\n\n// Your code here.\nfunc One() int { return 1 }\n";
    let handed_out = [("go.mod", "module lab\n"), ("calc/calc_test.go", test)];
    for (folder, one) in [("course", skeleton), ("class/ann", solved), ("class/bob", skeleton)] {
        write(&dir, folder, &handed_out);
        write(&dir, folder, &[("calc/one.go", one)]);
    }
    for folder in ["class/ann", "class/bob"] {
        write(&dir, folder, &[("calc/two.go", "package calc\n\nfunc Two() int { return 2 }\n")]);
    }
    let ended = grader(&dir, "class class --tests course").assert().code(CLASS_UNFINISHED);
    let said = String::from_utf8_lossy(&ended.get_output().stderr).into_owned();
    assert!(said.contains("calc/one.go asks for code, but replaces"), "{said}");
    // Bob has not touched that file, so his 0 is certain.
    let class = Class::read(&dir.path("class-grades")).expect("a summary");
    let [ann, bob] = &class.submissions[..] else { panic!("{class:#?}") };
    assert!(ann.questions[0].text.contains("one.go"), "{ann:#?}");
    assert!(bob.questions.is_empty(), "{bob:#?}");

    fs::remove_file(dir.path("course/calc/one.go")).expect("removed");
    grader(&dir, "class class --tests course --out mended").assert().success();
    let class = Class::read(&dir.path("mended")).expect("a summary");
    let points: Vec<f64> = class.submissions.iter().map(|row| row.score.points).collect();
    assert_eq!(points, [1.0, 0.0]);
}
