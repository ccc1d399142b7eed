//! Tests `Writer`, which writes report files. An unwritable path must be detected before the runs
//! start, and a report file must be either complete or absent.

use std::fs;
use std::os::unix::fs::{FileTypeExt, PermissionsExt, symlink};
use std::path::Path;

use insta::assert_snapshot;
use reports::Writer;

/// Opens `name` in `folder` for writing, and returns the error message with the folder's path
/// replaced by `DIR`.
fn open_error(folder: &Path, name: &str) -> String {
    let error = Writer::open(&folder.join(name)).unwrap_err();
    error.to_string().replace(&folder.display().to_string(), "DIR")
}

fn file_names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).unwrap();
    entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

#[test]
fn report_writer_leaves_no_temporary_files() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("report.json");
    let writer = Writer::open(&path).unwrap();
    assert_eq!(file_names(folder.path()), [""; 0]);
    writer.write(b"one").unwrap();
    writer.write(b"two").unwrap();
    assert_eq!(file_names(folder.path()), ["report.json"]);
    assert_eq!(fs::read(&path).unwrap(), b"two");
}

#[test]
fn opening_the_report_writer_does_not_modify_an_existing_file() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("report.json");
    fs::write(&path, "old").unwrap();
    Writer::open(&path).unwrap();
    assert_eq!(fs::read(&path).unwrap(), b"old");
}

#[test]
fn report_writer_explains_why_a_path_is_not_writable() {
    let folder = tempfile::tempdir().unwrap();
    let folder = folder.path();
    fs::write(folder.join("file"), "").unwrap();
    assert_snapshot!(
        open_error(folder, "no/such/report.json"),
        @"cannot write the report `DIR/no/such/report.json`: the folder `DIR/no/such` does not \
          exist"
    );
    assert_snapshot!(open_error(folder, ""), @"cannot write the report `DIR/`: is a directory");
    assert_snapshot!(
        open_error(folder, "file/report.json"),
        @"cannot write the report `DIR/file/report.json`: Not a directory (os error 20)"
    );
}

#[test]
fn report_writer_treats_a_dash_as_stdout() {
    assert!(Writer::open(Path::new("-")).unwrap().is_stdout());
    assert!(!Writer::open(Path::new("/dev/null")).unwrap().is_stdout());
}

#[test]
fn report_writer_writes_to_a_device_without_replacing_the_device() {
    Writer::open(Path::new("/dev/null")).unwrap().write(b"report").unwrap();
    assert!(fs::metadata("/dev/null").unwrap().file_type().is_char_device());
}

#[test]
fn report_writer_writes_to_the_target_of_a_symlink() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("file");
    let link = folder.path().join("link");
    fs::write(&file, "old").unwrap();
    symlink("file", &link).unwrap();
    Writer::open(&link).unwrap().write(b"new").unwrap();
    assert!(fs::symlink_metadata(&link).unwrap().is_symlink());
    assert_eq!(fs::read(&file).unwrap(), b"new");
}

#[test]
fn report_file_gets_default_permissions_or_keeps_existing_permissions() {
    let folder = tempfile::tempdir().unwrap();
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
    let ours = folder.path().join("ours");
    let other = folder.path().join("other");
    fs::write(&other, "").unwrap();
    Writer::open(&ours).unwrap().write(b"new").unwrap();
    assert_eq!(mode(&ours), mode(&other));
    fs::set_permissions(&other, fs::Permissions::from_mode(0o640)).unwrap();
    Writer::open(&other).unwrap().write(b"new").unwrap();
    assert_eq!(mode(&other), 0o640);
}
