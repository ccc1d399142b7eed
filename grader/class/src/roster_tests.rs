//! Classes that are read with the grader's own rules for what a submission is. They go through the
//! released interface of `classroom`, which uses the same readers as the command.

#![allow(deprecated, reason = "the released interface must keep working")]

use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;

use crate::exit::Result;
use crate::intake::digests::Digests;
use crate::intake::finder::{Finder, Lab};
use crate::intake::starter::Starters;
use classroom::list::List;
use classroom::roster::{Intake, Roster};
use classroom::time::Calendar;
use grader_core::plan::submission::Source;
use std::path::Path;

type Entry = classroom::entry::Entry<Source>;

/// Where no class lies.
const NOWHERE: &str = "/nowhere";
const SUBMISSION: &str = "[package]\nname = 'raft'\n[dependencies]\ncontracts = '1'\n";

fn class(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    for (file, text) in files {
        let path = folder.path().join(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        fs::write(path, text).expect("written");
    }
    folder
}

fn read(list: Option<&Path>, folder: &Path, out: &Path, lab: &Lab) -> Result<Vec<Entry>> {
    let finder =
        Finder { lab: lab.clone(), starters: Starters::default(), digests: Digests::default() };
    let list = list.map(List::read).transpose()?;
    let calendar = Calendar { zone: jiff::tz::TimeZone::UTC, order: None };
    let intake = Intake::new(folder, out, finder, calendar, &[]);
    Ok(Roster::read(&intake, list.as_ref())?.entries)
}

fn of_folder(folder: &Path, out: &Path, lab: &Lab) -> Result<Vec<Entry>> {
    read(None, folder, out, lab)
}

fn of_list(list: &Path, folder: &Path, lab: &Lab) -> Result<Vec<Entry>> {
    read(Some(list), folder, NOWHERE.as_ref(), lab)
}

fn found(folder: &Path) -> Vec<(String, Option<String>)> {
    let entries = of_folder(folder, NOWHERE.as_ref(), &Lab::Any).expect("a class");
    entries.into_iter().map(|entry| (entry.id, entry.package.err().map(|why| why.0))).collect()
}

#[test]
fn every_submission_is_found_and_every_folder_without_one() {
    let class = class(&[
        ("ann/Cargo.toml", SUBMISSION),
        ("ann/target/x/Cargo.toml", SUBMISSION),
        ("bob smith/lab3/raft/Cargo.toml", SUBMISSION),
        ("bob smith/lab3/tool/Cargo.toml", "[package]\nname = 'tool'\n"),
        ("cy/notes.txt", ""),
        ("dee/Cargo.toml", "[workspace]\nmembers = ['raft']\n"),
        ("dee/raft/Cargo.toml", SUBMISSION),
        ("eve/Cargo.toml", "[workspace]\n"),
        ("fay/a/Cargo.toml", SUBMISSION),
        ("fay/b/Cargo.toml", SUBMISSION),
    ]);
    let found = found(class.path());
    let ids: Vec<&str> = found.iter().map(|(id, _)| id.as_str()).collect();
    assert_eq!(ids, ["ann", "bob smith", "cy", "dee", "eve", "fay/a", "fay/b"]);
    assert!(found[0].1.is_none() && found[1].1.is_none() && found[3].1.is_none());
    assert!(found[2].1.as_ref().is_some_and(|why| why.contains("it has no code")));
    assert!(found[4].1.as_ref().is_some_and(|why| why.contains("has no [package]")));
}

#[test]
fn where_only_rust_counts_a_command_for_servers_does_not() {
    let class = class(&[
        ("ann/Cargo.toml", SUBMISSION),
        ("ann/node.toml", "command = 'cheat'"),
        ("bob/node.toml", "command = 'python3 raft.py'"),
    ]);
    let of = |lab: &Lab| {
        let entries = of_folder(class.path(), NOWHERE.as_ref(), lab).expect("a class");
        let package = |entry: &Entry| matches!(entry.package, Ok(Source::Package(_)));
        entries.iter().map(package).collect::<Vec<_>>()
    };
    assert_eq!(of(&Lab::Rust), [true, false]);
    assert_eq!(of(&Lab::Any), [false, false]);
}

#[test]
fn odd_names_are_shown_plainly_and_links_out_are_refused() {
    let elsewhere = class(&[("raft/Cargo.toml", SUBMISSION)]);
    let class = class(&[("new\nline/Cargo.toml", SUBMISSION), ("real/Cargo.toml", SUBMISSION)]);
    let odd = class.path().join(OsStr::from_bytes(b"b\xffd"));
    fs::create_dir(&odd).expect("made");
    fs::write(odd.join("Cargo.toml"), SUBMISSION).expect("written");
    symlink(elsewhere.path().join("raft"), class.path().join("stolen")).expect("linked");
    symlink(class.path().join("real"), class.path().join("twin")).expect("linked");
    let found = found(class.path());
    let ids: Vec<&str> = found.iter().map(|(id, _)| id.as_str()).collect();
    assert_eq!(ids, ["b\\xffd", "new\\nline", "real", "stolen", "twin"]);
    let out = "is a symbolic link out of the folder of the submissions";
    assert_eq!(found[3].1.as_deref(), Some(out));
    assert_eq!(found[4].1, None);
}

#[test]
fn whose_link_leads_nowhere_has_a_row() {
    let class = class(&[("ann/Cargo.toml", SUBMISSION), ("notes.txt", "")]);
    let path = |name: &str| class.path().join(name);
    symlink("/nowhere/bob", path("bob")).expect("linked");
    symlink("notes.txt", path("notes")).expect("linked");
    let found = found(class.path());
    let ids: Vec<&str> = found.iter().map(|(id, _)| id.as_str()).collect();
    assert_eq!(ids, ["ann", "bob"]);
    assert!(found[1].1.as_ref().is_some_and(|why| why.contains("No such file")), "{found:?}");
}

#[test]
fn two_that_print_alike_are_told_apart() {
    let class = class(&[("b\\xffd/Cargo.toml", SUBMISSION), ("ann/Cargo.toml", SUBMISSION)]);
    let odd = class.path().join(OsStr::from_bytes(b"b\xffd"));
    fs::create_dir(&odd).expect("made");
    fs::write(odd.join("Cargo.toml"), SUBMISSION).expect("written");
    let ids = || found(class.path()).into_iter().map(|(id, _)| id).collect::<Vec<_>>();
    let first = ids();
    assert_eq!(first[0], "ann");
    assert!(first[1..].iter().all(|id| id.starts_with("b\\xffd #")), "{first:?}");
    assert_ne!(first[1], first[2]);
    assert_eq!(ids(), first);
}

#[test]
#[ignore = "slow"]
fn nothing_in_a_folder_keeps_a_class_waiting() {
    let class = class(&[
        ("pipe/x", ""),
        ("endless/x", ""),
        ("sparse/x", ""),
        ("odd/Cargo.toml", "[package]\nname = 'a\0'\n"),
        ("summary.csv/Cargo.toml", SUBMISSION),
        ("journal.jsonl/x", ""),
    ]);
    let manifest = |of: &str| class.path().join(of).join("Cargo.toml");
    crate::make_pipe(&manifest("pipe"));
    symlink("/dev/zero", manifest("endless")).expect("linked");
    let sparse = fs::File::create(manifest("sparse")).expect("made");
    sparse.set_len(3 << 30).expect("sparse");
    let found = found(class.path());
    let why = |of: &str| {
        let (_, why) = found.iter().find(|(id, _)| id == of).expect(of);
        why.clone().unwrap_or_default()
    };
    for (of, reason) in [
        ("pipe", "its Cargo.toml is not a regular file"),
        ("endless", "its Cargo.toml is a symbolic link; hand in the file itself"),
        ("sparse", "its Cargo.toml is longer than 1 MiB"),
        ("odd", "its Cargo.toml is not valid"),
        ("journal.jsonl", "it has no code"),
    ] {
        assert!(why(of).contains(reason), "{of}: {}", why(of));
    }
    assert_eq!(why("summary.csv"), "");
    assert_eq!(found.len(), 6);
}

#[test]
fn a_list_names_its_submissions_and_whose_they_are() {
    let class = class(&[
        ("a/Cargo.toml", SUBMISSION),
        ("list.csv", "name,path,email\n\"Ann, A.\",a,ann@x\nBob,b,bob@x\n"),
        ("semicolons.csv", "name;path;email\nAnn, A.;a;ann@x\nBob;b;bob@x\n"),
        ("twice.csv", "path\na\na\n"),
        ("none.csv", "room\na\n"),
    ]);
    let list = |file: &str| of_list(&class.path().join(file), class.path(), &Lab::Any);
    let entries = list("list.csv").expect("a list");
    assert_eq!(entries[0].name.as_deref(), Some("Ann, A."));
    assert_eq!(entries[0].columns["email"], "ann@x");
    assert!(entries[0].package.is_ok() && entries[1].package.is_err());
    assert_eq!(list("semicolons.csv").expect("a list"), entries);
    assert!(
        list("twice.csv").expect_err("twice").message.ends_with("two submissions are called a")
    );
    assert!(list("none.csv").expect_err("none").message.contains("no column says whose"));
}

#[test]
fn who_has_no_id_in_the_list_is_called_like_the_folder() {
    let class = class(&[("list.csv", "path,id\nann,17\ndee,\n")]);
    let entries = of_list(&class.path().join("list.csv"), class.path(), &Lab::Any).expect("a list");
    assert_eq!((&*entries[0].id, &*entries[1].id), ("17", "dee"));
}

#[test]
fn who_looks_like_another_has_a_name_of_its_own_and_reports_have_none() {
    let class = class(&[
        ("ann/Cargo.toml", SUBMISSION),
        ("ann /Cargo.toml", SUBMISSION),
        ("a\u{200d}nn/Cargo.toml", SUBMISSION),
        (".hidden/Cargo.toml", SUBMISSION),
        (".git/config", ""),
        ("grades/reports/ann/report.txt", ""),
    ]);
    let out = class.path().join("grades");
    let entries = of_folder(class.path(), &out, &Lab::Any).expect("a class");
    let ids: Vec<String> = entries.into_iter().map(|entry| entry.id).collect();
    assert_eq!(ids.len(), 4, "{ids:?}");
    assert_eq!(ids.iter().filter(|id| id.contains(" #")).count(), 3, "{ids:?}");
    assert!(ids.contains(&".hidden".to_owned()), "{ids:?}");
    let inside = of_folder(class.path(), class.path(), &Lab::Any).expect_err("among them");
    assert!(inside.message.ends_with("name another folder with --out"), "{}", inside.message);
}

#[test]
fn a_folder_that_is_no_class_is_refused() {
    let one = class(&[("Cargo.toml", SUBMISSION)]);
    assert!(
        of_folder(one.path(), NOWHERE.as_ref(), &Lab::Any)
            .expect_err("one")
            .message
            .contains("is a submission itself")
    );
    let empty = class(&[]);
    assert!(
        of_folder(empty.path(), NOWHERE.as_ref(), &Lab::Any)
            .expect_err("empty")
            .message
            .contains("there are no submissions in")
    );
    let gone = empty.path().join("gone");
    assert!(
        of_folder(&gone, NOWHERE.as_ref(), &Lab::Any)
            .expect_err("gone")
            .message
            .contains("cannot read the class")
    );
}
