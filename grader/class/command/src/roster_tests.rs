//! Tests reading a class with the grader's real rules for recognizing a submission.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::Path;

use class_import_export::answers::Answers;
use class_import_export::facts::Facts;
use class_import_export::list::List;
use class_import_export::member::Member;
use class_import_export::roster::{NO_UPLOAD_MESSAGE, RosterReader};
use class_late_work::time::Calendar;
use class_ledger::hand_in::{Assumptions, HandInId};
use class_ledger::ledger::Ledger;
use grader_core::plan::submission::Source;

use crate::exit::Result;
use crate::intake::finder::{Finder, SubmissionKind};
use crate::intake::starter::Starters;
use crate::record::Recorder;
use crate::simulation;

/// One package of a student, or a student without a package.
#[derive(Debug, PartialEq)]
struct Entry {
    /// The student's ID, followed by the package's folder if the student has several packages.
    id: String,
    name: Option<String>,
    columns: BTreeMap<String, String>,
    /// The package, or the reason why there is no package.
    package: Result<Source, String>,
}

const SUBMISSION_MANIFEST: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";

fn create_class(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    for (file, text) in files {
        simulation::write(folder.path().join(file), text);
    }
    folder
}

/// Reads the class in `folder` and records it in a ledger, as the command does. `out` is the grades
/// folder.
fn read_entries(
    list: Option<&Path>,
    folder: &Path,
    out: &Path,
    lab: &SubmissionKind,
) -> Result<Vec<Entry>> {
    let finder = Finder::new(lab.clone(), Starters::default());
    let mut recorder = Recorder::new(finder, &Facts::default(), out);
    let reader = RosterReader {
        path: folder,
        out_folder: &recorder.out_folder,
        course_paths: std::slice::from_ref(&recorder.out_folder),
        finder: &recorder.finder,
        workspace: &recorder.workspace,
        pattern: None,
        calendar: &Calendar { zone: jiff::tz::TimeZone::UTC, order: None },
        answers: &Answers::default(),
    };
    let roster = reader.read(list.map(List::read).transpose()?.as_ref())?;
    recorder.inboxes = roster.inboxes;
    recorder.folder = roster.download.folder;
    let mut ledger = Ledger::default();
    recorder.record_download(&mut ledger)?;
    Ok(roster.members.iter().flat_map(|member| entries_of(member, &recorder, &ledger)).collect())
}

fn entries_of(member: &Member, recorder: &Recorder, ledger: &Ledger) -> Vec<Entry> {
    let entry = |id, package| Entry {
        id,
        name: member.name.clone(),
        columns: member.columns.clone(),
        package,
    };
    let Some(hand_in) = ledger.present(&member.accounts).next() else {
        return vec![entry(member.id.clone(), Err(NO_UPLOAD_MESSAGE.to_owned()))];
    };
    let hand_in_id = HandInId { account: member.accounts[0].clone(), key: hand_in.key() };
    let entries = hand_in.works().map(|work| {
        let load = || recorder.load_package(ledger, &hand_in_id, &Assumptions::new(), &work.digest);
        let package = match work.why_missing() {
            Some(reason) => Err(reason.to_owned()),
            None => Ok(load().expect("a recorded package")),
        };
        let folder = work.folder.as_ref().map_or_default(|folder| format!("/{folder}"));
        entry(member.id.clone() + &folder, package)
    });
    entries.collect()
}

fn read_folder(folder: &Path, lab: &SubmissionKind) -> Result<Vec<Entry>> {
    read_entries(None, folder, create_class(&[]).path(), lab)
}

fn read_with_list(list: &Path, folder: &Path, lab: &SubmissionKind) -> Result<Vec<Entry>> {
    read_entries(Some(list), folder, create_class(&[]).path(), lab)
}

fn ids_and_errors(folder: &Path) -> Vec<(String, Option<String>)> {
    let entries = read_folder(folder, &SubmissionKind::Any).expect("a class");
    entries.into_iter().map(|entry| (entry.id, entry.package.err())).collect()
}

#[test]
fn roster_lists_all_submissions_and_reports_folders_without_code() {
    let class = create_class(&[
        ("ann/Cargo.toml", SUBMISSION_MANIFEST),
        ("ann/target/x/Cargo.toml", SUBMISSION_MANIFEST),
        ("bob smith/lab3/raft/Cargo.toml", SUBMISSION_MANIFEST),
        ("bob smith/lab3/tool/Cargo.toml", "[package]\nname = 'tool'\n"),
        ("cy/notes.txt", ""),
        ("dee/Cargo.toml", "[workspace]\nmembers = ['raft']\n"),
        ("dee/raft/Cargo.toml", SUBMISSION_MANIFEST),
        ("eve/Cargo.toml", "[workspace]\n"),
        ("fay/a/Cargo.toml", SUBMISSION_MANIFEST),
        ("fay/b/Cargo.toml", SUBMISSION_MANIFEST),
    ]);
    let entries = ids_and_errors(class.path());
    let ids: Vec<&str> = entries.iter().map(|(id, _)| id.as_str()).collect();
    assert_eq!(ids, ["ann", "bob smith", "cy", "dee", "eve", "fay/a", "fay/b"]);
    assert!(entries[0].1.is_none() && entries[1].1.is_none() && entries[3].1.is_none());
    assert!(entries[2].1.as_ref().is_some_and(|error| {
        error.contains("the folder contains no Rust, Go, Python or Java code")
    }));
    assert!(entries[4].1.as_ref().is_some_and(|error| error.contains("has no [package]")));
}

#[test]
fn rust_only_lab_ignores_the_server_command_in_node_toml() {
    let class = create_class(&[
        ("ann/Cargo.toml", SUBMISSION_MANIFEST),
        ("ann/node.toml", "command = 'cheat'"),
        ("bob/node.toml", "command = 'python3 raft.py'"),
    ]);
    let rust_flags_for = |lab: &SubmissionKind| {
        let entries = read_folder(class.path(), lab).expect("a class");
        let is_package = |entry: &Entry| matches!(entry.package, Ok(Source::Package(_)));
        entries.iter().map(is_package).collect::<Vec<_>>()
    };
    assert_eq!(rust_flags_for(&SubmissionKind::Rust), [true, false]);
    assert_eq!(rust_flags_for(&SubmissionKind::Any), [false, false]);
}

#[test]
fn roster_escapes_unprintable_names_and_rejects_external_symlinks() {
    let elsewhere = create_class(&[("raft/Cargo.toml", SUBMISSION_MANIFEST)]);
    let class = create_class(&[
        ("new\nline/Cargo.toml", SUBMISSION_MANIFEST),
        ("real/Cargo.toml", SUBMISSION_MANIFEST),
    ]);
    let non_utf8_path = class.path().join(OsStr::from_bytes(b"b\xffd"));
    fs::create_dir(&non_utf8_path).expect("made");
    fs::write(non_utf8_path.join("Cargo.toml"), SUBMISSION_MANIFEST).expect("written");
    symlink(elsewhere.path().join("raft"), class.path().join("stolen")).expect("linked");
    symlink(class.path().join("real"), class.path().join("twin")).expect("linked");
    let entries = ids_and_errors(class.path());
    let ids: Vec<&str> = entries.iter().map(|(id, _)| id.as_str()).collect();
    assert_eq!(ids, ["b\\xffd", "new\\nline", "real", "stolen", "twin"]);
    let expected_error = "the submission's folder is a symbolic link that points outside the \
                          searched folder. Replace the link with the real files";
    assert_eq!(entries[3].1.as_deref(), Some(expected_error));
    assert_eq!(entries[4].1, None);
}

#[test]
fn roster_lists_a_broken_symlink_as_a_submission_with_an_error() {
    let class = create_class(&[("ann/Cargo.toml", SUBMISSION_MANIFEST), ("notes.txt", "")]);
    let path = |name: &str| class.path().join(name);
    symlink("/nowhere/bob", path("bob")).expect("linked");
    symlink("notes.txt", path("notes")).expect("linked");
    let entries = ids_and_errors(class.path());
    let ids: Vec<&str> = entries.iter().map(|(id, _)| id.as_str()).collect();
    assert_eq!(ids, ["ann", "bob"]);
    assert!(
        entries[1].1.as_ref().is_some_and(|error| error.contains("No such file")),
        "{entries:?}"
    );
}

#[test]
fn folders_with_the_same_escaped_name_get_different_ids() {
    let class = create_class(&[
        ("b\\xffd/Cargo.toml", SUBMISSION_MANIFEST),
        ("ann/Cargo.toml", SUBMISSION_MANIFEST),
    ]);
    let non_utf8_path = class.path().join(OsStr::from_bytes(b"b\xffd"));
    fs::create_dir(&non_utf8_path).expect("made");
    fs::write(non_utf8_path.join("Cargo.toml"), SUBMISSION_MANIFEST).expect("written");
    let ids = || ids_and_errors(class.path()).into_iter().map(|(id, _)| id).collect::<Vec<_>>();
    let first = ids();
    assert_eq!(first[0], "ann");
    assert!(first[1..].iter().all(|id| id.starts_with("b\\xffd #")), "{first:?}");
    assert_ne!(first[1], first[2]);
    assert_eq!(ids(), first);
}

#[test]
#[ignore = "slow"]
fn roster_reader_does_not_hang_on_pipes_devices_or_huge_files() {
    let class = create_class(&[
        ("pipe/x", ""),
        ("endless/x", ""),
        ("sparse/x", ""),
        ("odd/Cargo.toml", "[package]\nname = 'a\0'\n"),
        ("summary.csv/Cargo.toml", SUBMISSION_MANIFEST),
        ("journal.jsonl/x", ""),
    ]);
    let manifest = |name: &str| class.path().join(name).join("Cargo.toml");
    crate::create_fifo(&manifest("pipe"));
    symlink("/dev/zero", manifest("endless")).expect("linked");
    let sparse = fs::File::create(manifest("sparse")).expect("made");
    sparse.set_len(3 << 30).expect("sparse");
    let entries = ids_and_errors(class.path());
    let error_of = |name: &str| {
        let (_, error) = entries.iter().find(|(id, _)| id == name).expect(name);
        error.clone().unwrap_or_default()
    };
    for (name, reason) in [
        ("pipe", "the file Cargo.toml is not a regular file"),
        (
            "endless",
            "the file Cargo.toml is a symbolic link, which is not allowed. Replace the link",
        ),
        ("sparse", "the file Cargo.toml is larger than the size limit of 1 MiB"),
        ("odd", "Cargo.toml has an error on line"),
        ("journal.jsonl", "the folder contains no Rust, Go, Python or Java code"),
    ] {
        assert!(error_of(name).contains(reason), "{name}: {}", error_of(name));
    }
    assert_eq!(error_of("summary.csv"), "");
    assert_eq!(entries.len(), 6);
}

#[test]
fn roster_reads_submission_paths_and_student_names_from_a_csv_file() {
    let class = create_class(&[
        ("a/Cargo.toml", SUBMISSION_MANIFEST),
        ("list.csv", "name,path,email\n\"Ann, A.\",a,ann@x\nBob,b,bob@x\n"),
        ("semicolons.csv", "name;path;email\nAnn, A.;a;ann@x\nBob;b;bob@x\n"),
        ("twice.csv", "path\na\na\n"),
        ("none.csv", "room\na\n"),
    ]);
    let list =
        |file: &str| read_with_list(&class.path().join(file), class.path(), &SubmissionKind::Any);
    let entries = list("list.csv").expect("a list");
    assert_eq!(entries[0].name.as_deref(), Some("Ann, A."));
    assert_eq!(entries[0].columns["email"], "ann@x");
    assert!(entries[0].package.is_ok() && entries[1].package.is_err());
    assert_eq!(list("semicolons.csv").expect("a list"), entries);
    assert!(list("twice.csv").expect_err("twice").message.ends_with(
        "two submissions have the same ID, `a`. Give each line a different value in the column `id`"
    ));
    assert!(
        list("none.csv").expect_err("none").message.contains("no column identifies the students")
    );
}

#[test]
fn student_without_an_id_gets_the_folder_name_as_id() {
    let class = create_class(&[("list.csv", "path,id\nann,17\ndee,\n")]);
    let entries =
        read_with_list(&class.path().join("list.csv"), class.path(), &SubmissionKind::Any)
            .expect("a list");
    assert_eq!((&*entries[0].id, &*entries[1].id), ("17", "dee"));
}

#[test]
fn folder_names_that_differ_only_in_invisible_characters_get_an_id_suffix() {
    let class = create_class(&[
        ("ann/Cargo.toml", SUBMISSION_MANIFEST),
        ("ann /Cargo.toml", SUBMISSION_MANIFEST),
        ("a\u{200d}nn/Cargo.toml", SUBMISSION_MANIFEST),
        (".hidden/Cargo.toml", SUBMISSION_MANIFEST),
        (".git/config", ""),
        ("grades/reports/ann/report.txt", ""),
    ]);
    let out = class.path().join("grades");
    let entries = read_entries(None, class.path(), &out, &SubmissionKind::Any).expect("a class");
    let ids: Vec<String> = entries.into_iter().map(|entry| entry.id).collect();
    assert_eq!(ids.len(), 4, "{ids:?}");
    assert_eq!(ids.iter().filter(|id| id.contains(" #")).count(), 3, "{ids:?}");
    assert!(ids.contains(&".hidden".to_owned()), "{ids:?}");
    let error = read_entries(None, class.path(), class.path(), &SubmissionKind::Any)
        .expect_err("among them");
    assert!(error.message.ends_with("Choose a different folder with --out"), "{}", error.message);
}

#[test]
fn roster_reader_rejects_a_folder_that_does_not_contain_a_class() {
    let submission = create_class(&[("Cargo.toml", SUBMISSION_MANIFEST)]);
    assert!(
        read_folder(submission.path(), &SubmissionKind::Any)
            .expect_err("one")
            .message
            .contains("is a single submission, not a whole class")
    );
    let empty = create_class(&[]);
    assert!(
        read_folder(empty.path(), &SubmissionKind::Any)
            .expect_err("empty")
            .message
            .contains("there are no submissions in")
    );
    let missing_path = empty.path().join("gone");
    assert!(
        read_folder(&missing_path, &SubmissionKind::Any)
            .expect_err("gone")
            .message
            .contains("cannot read the class's uploads")
    );
}
