//! Tests that an upload which has left the download is graded as it was handed in, or not at all.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::PathBuf;

use grader_core::plan::submission::Source;
use reports::class::Status;
use serde_json::Value;

use super::test_class::TestClass;
use crate::copies::CopyStore;
use crate::exit::{CLASS_UNFINISHED, PASSED};
use crate::histories::course::MANIFEST;
use crate::histories::fake_examiner::{library_source, run_plan};
use crate::old_classes::copies::is_xxh3_name;
use crate::snapshot::root_folder;
use crate::state::ClassState;

const SETTINGS: &str = "[late]\ndue = '2026-03-01 23:59'\ntime-zone = 'UTC'\npenalty = 10\n\
                        days = 1\n[class]\nfile-names = '{login}+%Y-%m-%d %H.%M+{file}'\n";

/// The upload that counts. The recorded class of version 1.3 uses the same name.
const ON_TIME: &str = "class/bob+2026-02-28 10.00+lab";
const TOO_LATE: &str = "class/bob+2026-03-09 10.00+lab";
/// These options regrade the folder `new`, because `--vlevel` is a setting of the test runs.
const REGRADE: &str = "--out @/new --regrade --vlevel 1";

/// Regrades a copy of the grades folder `from`, in the folder `new`.
fn regrade_copy(class: &TestClass, from: &str) -> (u8, Vec<Source>) {
    class.copy(from, "new");
    class.run(REGRADE)
}

/// Grades the upload `ON_TIME`, and replaces it by an upload that is too late to count. Returns
/// whether the first upload is rejected before it is compiled.
fn grade_and_replace(class: &TestClass) -> bool {
    let is_rejected = class.run("--out @/grades").1[0].is_rejected();
    fs::rename(class.path(ON_TIME), class.path("removed")).expect("moved");
    class.add_package(TOO_LATE, 9);
    is_rejected
}

fn class_with_stored_upload() -> TestClass {
    let class = TestClass::new(SETTINGS);
    class.add_package(ON_TIME, 1);
    grade_and_replace(&class);
    class
}

/// Returns the path of the stored file that starts with `text`.
fn stored_file(class: &TestClass, text: &str) -> PathBuf {
    let names = class.list("grades/ledger/files").into_iter();
    let mut files = names.map(|name| format!("grades/ledger/files/{name}"));
    class.path(&files.find(|file| class.read(file).starts_with(text)).expect(text))
}

/// Returns the name of the copy of Bob's upload on `day`.
fn copy_name(class: &TestClass, day: &str) -> String {
    let ledger: Value = serde_json::from_str(&class.read("grades/ledger.json")).expect("JSON");
    let hand_ins = ledger["ledger"]["accounts"]["bob"]["hand_ins"].as_object().expect("a map");
    let (_, hand_in) = hand_ins.iter().find(|(key, _)| key.contains(day)).expect(day);
    hand_in["readings"][0]["works"][0]["copy"].as_str().expect("a name").to_owned()
}

fn assert_bob_is_not_graded(class: &TestClass) {
    let (code, tested) = regrade_copy(class, "grades");
    assert_eq!(code, CLASS_UNFINISHED);
    assert!(tested.iter().all(|source| source.path().starts_with(class.path("class"))));
    assert_eq!(class.row("new", "bob"), None);
    let repair = run_plan(class.plan("--out @/new --repair bob"), class).expect_err("no repair");
    assert!(repair.message.contains("download that contains the upload"), "{repair:?}");
}

/// Each example has the files of an upload, and a file that the copy must contain. A text that
/// starts with `->` is the target of a symlink.
#[test]
fn stored_copy_of_an_upload_contains_all_files_needed_for_grading() {
    let rust = [("Cargo.toml", MANIFEST), ("src/lib.rs", "mod target;")];
    let python = [("node.toml", "command = 'python3 raft.py'"), ("raft.py", "import extra\n")];
    let go = [("go.mod", "module lab\n"), ("raft/raft.go", "package raft\n//go:embed a.png\n")];
    let member = MANIFEST.replace("[dependencies]", "edition.workspace = true\n[dependencies]");
    let workspace = [
        ("Cargo.toml", "[workspace]\n[workspace.package]\nedition = '2021'\n"),
        ("raft/Cargo.toml", &member),
        ("raft/src/lib.rs", "// mine"),
    ];
    let javascript = [("node.toml", "command = 'node raft.js'"), ("raft.js", "")];
    let venv = [("env/pyvenv.cfg", ""), ("env/lib/python3.12/site-packages/extra.py", "1\r\n")];
    let examples: [(&[_], &[_], &str); 11] = [
        (&rust, &[("src/target/mod.rs", ""), ("report.pdf", "")], "src/target/mod.rs"),
        (&rust, &[("build.rs", ""), ("report.pdf", "")], "build.rs"),
        (&rust, &[("src/target.rs", "->../real.rs"), ("real.rs", "")], "src/target.rs"),
        (&workspace, &[], "src/lib.rs"),
        (&python, &[("talk.pptx", ""), ("demo.mp4", "")], "raft.py"),
        (&python, &[("data", "->/nowhere"), ("lib/a.py", ""), ("b", "->lib")], "b/a.py"),
        (&python, &[("target/extra.py", ""), ("extra.py", "->target/extra.py")], "extra.py"),
        (&python, &venv, "extra.py"),
        (&javascript, &[("node_modules/a/index.js", "")], "node_modules/a/index.js"),
        (&[("raft.py", "from lab_server import Server, run\nrun(Server)\n")], &[], "node.toml"),
        (&go, &[("raft/a.png", ""), ("raft/util.go", "package raft\n")], "raft/a.png"),
    ];
    for (package, extra_files, needed_file) in examples {
        let class = TestClass::new(SETTINGS);
        let is_go = package == go;
        if is_go {
            class.write("grader.toml", &format!("{SETTINGS}[go]\ntests = 'tests'\n"));
            class.write("tests/go.mod", "module lab\n");
            class.write("tests/raft/raft_test.go", "package raft\nfunc TestA(t *testing.T) {}\n");
            class.write(&format!("{TOO_LATE}/raft/raft.go"), "package raft\n");
        }
        for (file, text) in package.iter().chain(extra_files) {
            let file = format!("{ON_TIME}/{file}");
            match text.strip_prefix("->") {
                Some(target) => symlink(target, class.path(&file)).expect("linked"),
                None => class.write(&file, text),
            }
        }
        let was_rejected = grade_and_replace(&class);
        if is_go {
            // The course now replaces one of the student's files, which changes the digest.
            class.write("tests/raft/util.go", "package raft\n// From the course.\n");
        }
        let (_, tested) = regrade_copy(&class, "grades");
        let is_copy = |source: &&Source| source.path().starts_with(class.path("new/ledger/work"));
        let copy = tested.iter().find(is_copy).unwrap_or_else(|| panic!("{extra_files:?}"));
        assert!(root_folder(copy).join(needed_file).is_file(), "{needed_file}");
        assert_eq!(copy.is_rejected(), was_rejected, "{extra_files:?}");
    }
}

#[test]
fn damaged_copy_of_an_upload_is_not_graded_until_downloaded_again() {
    let damages: [fn(&TestClass); 4] = [
        |class| fs::write(stored_file(class, &library_source(2, 1)), "").expect("written"),
        |class| fs::remove_file(stored_file(class, &library_source(2, 1))).expect("removed"),
        |class| class.write(&format!("grades/ledger/files/{}", copy_name(class, "02-28")), "{}"),
        |class| {
            let ledger = class.read("grades/ledger.json");
            let (right, wrong) = (copy_name(class, "02-28"), copy_name(class, "03-09"));
            class.write("grades/ledger.json", &ledger.replace(&right, &wrong));
        },
    ];
    for damage in damages {
        let class = class_with_stored_upload();
        class.run("--out @/grades");
        damage(&class);
        assert_bob_is_not_graded(&class);

        // The row that has a result is still updated.
        class.write("grader.toml", &format!("{SETTINGS}[points.suites]\ns = 10\n"));
        assert_eq!(class.run("--out @/grades").0, PASSED);
        assert!(class.read("grades/reports/bob/student.txt").contains("10 of 10 points"));

        class.add_package(ON_TIME, 1);
        class.run("--out @/grades");
        class.remove(ON_TIME);
        assert_eq!(regrade_copy(&class, "grades").0, PASSED);
    }
}

#[test]
fn regrading_discards_edits_to_the_restored_copy_of_an_upload() {
    let class = class_with_stored_upload();
    class.run("--out @/grades");
    let folder = format!("grades/ledger/work/{}", copy_name(&class, "02-28"));
    for file in ["src/lib.rs", "src/added.rs", ".cargo/config.toml"] {
        class.write(&format!("{folder}/{file}"), "// edited");
        let (code, tested) = class.run("--out @/grades --again bob");
        assert_eq!((code, tested[0].path()), (PASSED, &*class.path(&folder)));
        assert_eq!(class.list(&folder), ["Cargo.toml", "src"]);
        assert_eq!(class.list(&format!("{folder}/src")), ["lib.rs"]);
        assert_eq!(class.read(&format!("{folder}/src/lib.rs")), library_source(2, 1));
    }
}

#[test]
fn download_counter_at_u64_max_is_reported_as_damaged() {
    let class = class_with_stored_upload();
    let counter = format!("\"download\":{}", u64::MAX);
    let ledger = class.read("grades/ledger.json").replace("\"download\":1", &counter);
    class.write("grades/ledger.json", &ledger);
    for args in ["--out @/grades", "--out @/new --merge @/grades"] {
        let error = run_plan(class.plan(args), &class).expect_err("refused");
        assert!(error.message.contains("damaged value for the counter"), "{error:?}");
    }
}

fn assert_is_converted(class: &TestClass, out: &str) {
    assert!(class.read(&format!("{out}/ledger.json")).contains("lab-class-ledger/2"));
    let names = class.list(&format!("{out}/ledger/files"));
    assert!(!names.is_empty() && names.iter().all(|name| name.len() == 64), "{names:?}");
    let points = ["ann", "bob", "cy"].map(|id| class.row(out, id).expect(id).score.points);
    assert_eq!(points.map(|points| points > 0.0), [true, true, false]);
    assert_eq!(class.row(out, "cy").expect("a row").status, Status::Unreadable);
}

/// Regrades a copy of the grades folder `from`, and checks that Bob's first upload is tested.
fn assert_stored_upload_is_tested(class: &TestClass, from: &str) {
    let (code, tested) = regrade_copy(class, from);
    assert_eq!(code, PASSED);
    let text = |source: &Source| fs::read_to_string(source.path().join("raft.py")).expect("read");
    assert!(tested.iter().any(|source| text(source).starts_with("# bob 2026-02-28")));
    assert_is_converted(class, "new");
}

#[test]
fn grades_folder_from_version_1_3_is_converted_to_the_current_format() {
    for (args, out) in [("", "grades"), ("--merge @/grades", "merged")] {
        let class = TestClass::from_version_1_3();
        let args = format!("--out @/{out} {args}");
        assert!(ClassState::open(&class.plan(&args)).expect("opened").is_from_version_1_3);
        // The exit code shows that the stored answer still settles the question about `cy`.
        assert_eq!(class.run(&args), (PASSED, Vec::new()));
        assert_is_converted(&class, out);
        let state = ClassState::open(&class.plan(&format!("--out @/{out}"))).expect("opened");
        assert!(!state.is_from_version_1_3);
        assert_stored_upload_is_tested(&class, out);
    }
}

#[test]
fn grades_folder_from_version_1_3_needs_review_if_answers_file_is_deleted() {
    let class = TestClass::from_version_1_3();
    fs::remove_file(class.path("grades/answers.json")).expect("removed");
    assert_eq!(class.run("--out @/grades").0, CLASS_UNFINISHED);
}

#[test]
fn importing_a_version_1_3_grades_folder_leaves_the_original_unchanged() {
    let class = TestClass::from_version_1_3();
    let state = || (class.read("grades/ledger.json"), class.list("grades/ledger/files"));
    let before = state();
    assert_eq!(class.run("--out @/merged --merge @/grades").0, PASSED);
    assert_stored_upload_is_tested(&class, "merged");
    assert_eq!(state(), before);
    let store = CopyStore::new(&class.path("grades"));
    store.restore(&copy_name(&class, "02-28")).expect("a copy with an old name");
}

#[test]
fn conversion_of_an_old_grades_folder_resumes_after_a_crash() {
    for was_ledger_saved in [false, true] {
        let (class, before) = (TestClass::from_version_1_3(), TestClass::from_version_1_3());
        class.run("--out @/grades");
        let names = before.list("grades/ledger/files").into_iter();
        let old_files = names.map(|name| format!("grades/ledger/files/{name}"));
        for file in old_files.chain((!was_ledger_saved).then(|| "grades/ledger.json".to_owned())) {
            class.write(&file, &before.read(&file));
        }
        class.run("--out @/grades");
        assert_is_converted(&class, "grades");
        assert_stored_upload_is_tested(&class, "grades");
    }
}

#[test]
fn damaged_upload_stored_by_version_1_3_is_converted_after_being_fixed() {
    let class = TestClass::from_version_1_3();
    let file = stored_file(&class, "# bob 2026-02-28");
    let backup = fs::read(&file).expect("read");
    fs::write(&file, "").expect("written");
    assert_eq!(class.run("--out @/grades").0, PASSED);
    assert!(is_xxh3_name(&copy_name(&class, "02-28")));
    assert_bob_is_not_graded(&class);
    fs::write(&file, backup).expect("written");
    assert_stored_upload_is_tested(&class, "grades");
}

/// After a collision, a copy of version 1.3 has other content than the upload, although every file
/// matches its name. The test creates that state by letting the copy refer to Ann's file.
#[test]
fn grader_detects_a_hash_collision_in_an_upload_stored_by_version_1_3() {
    let class = TestClass::from_version_1_3();
    let name_of =
        |text| stored_file(&class, text).file_name().expect("a name").display().to_string();
    let old_name = copy_name(&class, "02-28");
    let manifest = class.read(&format!("grades/ledger/files/{old_name}"));
    let manifest = manifest.replace(&name_of("# bob 2026-02-28"), &name_of("# ann"));
    let new_name = format!("{:032x}", xxhash_rust::xxh3::xxh3_128(manifest.as_bytes()));
    class.write(&format!("grades/ledger/files/{new_name}"), &manifest);
    let ledger = class.read("grades/ledger.json");
    class.write("grades/ledger.json", &ledger.replace(&old_name, &new_name));
    assert_bob_is_not_graded(&class);

    // A download that contains the upload replaces the converted copy.
    for file in ["node.toml", "lab_server.py", "raft.py"] {
        let text = class.read(&format!("grades/ledger/work/{old_name}/{file}"));
        class.write(&format!("{ON_TIME}/{file}"), &text);
    }
    class.run("--out @/grades");
    class.remove(ON_TIME);
    assert_stored_upload_is_tested(&class, "grades");
}

#[test]
fn regrading_tests_the_class_once_and_keeps_the_old_results() {
    let class = TestClass::new("");
    class.add_package("class/ann", 1);
    class.add_package("class/bob", 2);
    class.run("");
    let old_report = class.read("class-grades/reports/ann/report.json");
    let refusal = run_plan(class.plan("--vlevel 1"), &class).expect_err("other settings");
    assert!(refusal.message.contains("add `--regrade`"), "{refusal:?}");
    for (args, test_count) in
        [("--regrade", 0), ("--regrade --vlevel 1", 2), ("--regrade --vlevel 1", 0)]
    {
        let (code, tested) = class.run(args);
        assert_eq!((code, tested.len()), (PASSED, test_count), "{args}");
    }
    assert_eq!(class.read("class-grades/earlier/reports/ann/report.json"), old_report);
    assert!(class.row("class-grades/earlier", "bob").is_some());
    class.run("--regrade");
    assert_eq!(class.read("class-grades/earlier/earlier/reports/ann/report.json"), old_report);
}
