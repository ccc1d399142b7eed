//! Tests submitted archives that are damaged, are too large, or contain paths that escape the
//! target folder.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use snapbox::{assert_data_eq, str};
use tar::{EntryType, Header};

use super::{file, package_files, run_for_output, summary_rows, write_files, zip};
use crate::toolkit::dir_with_toolkit;

/// Returns a raw tar header with the given name, entry type and size. The values are not validated.
fn raw_tar_header(name: &str, kind: EntryType, size: u64) -> Vec<u8> {
    let mut header = Header::new_gnu();
    header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
    header.set_entry_type(kind);
    header.set_size(size);
    header.set_link_name("../../../..").expect("short");
    header.set_cksum();
    header.as_bytes().to_vec()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::fast());
    gzip.write_all(bytes).and_then(|()| gzip.finish()).expect("written")
}

/// Returns a zip file with a single entry of 1000 bytes, whose declared uncompressed size is
/// `size`.
fn zip_with_declared_size(size: u32) -> Vec<u8> {
    let mut bytes = zip(&[file("src/lib.rs", [b' '; 1000])]);
    let index = bytes.windows(4).position(|window| window == b"PK\x01\x02").expect("an index");
    bytes[index + 24..index + 28].copy_from_slice(&size.to_le_bytes());
    bytes
}

#[test]
#[ignore = "slow"]
fn damaged_or_malicious_archive_does_not_affect_other_students() {
    let dir = dir_with_toolkit();
    let empty = |name| raw_tar_header(name, EntryType::Regular, 0);
    let outside = dir.path("escaped").display().to_string();
    let link = raw_tar_header("up", EntryType::Symlink, 0);
    let escapes = [link, empty("up/escaped"), empty("../../../../escaped"), empty(&outside)];
    let deep =
        (0..5).fold(zip(&[package_files("", "good")]), |inner, _| zip(&[file("in.zip", inner)]));
    let long_name =
        [raw_tar_header("././@LongLink", EntryType::GNULongName, 1 << 40), vec![b'a'; 2 << 20]];
    let download = zip(&[
        file("clash.zip", zip(&[file("src", ""), package_files("", "good")])),
        file("cut.tar.gz", gzip(&raw_tar_header("a", EntryType::Regular, 5000))),
        file("deep.zip", deep),
        file("escapes.tar", escapes.concat()),
        package_files("good/", "good"),
        file("good/../../../../escaped", ""),
        file("huge.tar.gz", gzip(&raw_tar_header("log", EntryType::Regular, 2 << 30))),
        file("large.zip", zip_with_declared_size(2 << 30)),
        file("lies.zip", zip_with_declared_size(10)),
        file("long.tgz", gzip(&long_name.concat())),
        file("many.tgz", gzip(&empty("target/a").repeat(200_001))),
        file(&format!("steep/{}a", "a/".repeat(50)), ""),
    ]);
    write_files(&dir, &[file("class.zip", download)]);
    run_for_output(&dir, "class class.zip", 124);
    assert_data_eq!(
        summary_rows(&dir),
        str![[r#"
clash||0.0?|`clash.zip` has `src/lib.rs`, which cannot be made (File exists (os error 17)); rename it
cut||0.0?|`cut.tar.gz` cannot be unpacked (a file has another size than its header says); pack it again as a zip or tar.gz file
deep||0.0?|the upload contains more than 4 levels of nested archives; submit all files in a single archive
escapes||0.0?|no submission in `class-grades/submissions/escapes/escapes.tar`: the folder contains no Rust, Go, Python or Java code; links in the archive were not unpacked: `up`
good||4.0|paths that point outside the archive were not unpacked: `good/../../../../escaped`
huge||0.0?|`huge.tar.gz` unpacks to more than 1 GiB; hand in only the sources
large||0.0?|`large.zip` unpacks to more than 1 GiB; hand in only the sources
lies||0.0?|`lies.zip` cannot be unpacked (File is larger than its declared uncompressed size); pack it again as a zip or tar.gz file
long||0.0?|`long.tgz` cannot be unpacked (a header is longer than 1 MiB); pack it again as a zip or tar.gz file
many||0.0?|`many.tgz` unpacks to more than 200000 files; hand in only the sources
steep||0.0?|`steep` has more than 40 folders in each other; use fewer

"#]]
    );
    assert!(!dir.path("escaped").exists() && !dir.path("class-grades/escaped").exists());
}
