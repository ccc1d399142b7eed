//! Restores a package from its stored copy, and checks that it is the package that was handed in.

use class_import_export::package::finder::Finder as _;
use class_ledger::hand_in::HandIn;
use class_ledger::ledger::Ledger;
use grader_core::plan::submission::Source as Package;
use grader_go::plan::handed_in::DEPTH;

use crate::build;
use crate::copies::Origin;
use crate::exit::{Result, SETUP, Stop};
use crate::record::Recorder;

/// Returns the names of the stored copies of one package. The package has this `digest`, and was
/// submitted under `account`.
pub(crate) fn copy_names<'a>(
    ledger: &'a Ledger,
    account: &'a str,
    digest: &'a str,
) -> impl Iterator<Item = &'a String> {
    let works = ledger.hand_ins([account]).flat_map(HandIn::works);
    works.filter(move |work| work.digest == digest).filter_map(|work| work.copy.as_ref())
}

/// Restores the package with this `digest` from the first usable copy that is stored for `account`.
/// Fails if there is no copy, or if every copy is damaged or contains another package.
pub(crate) fn restore_package(
    recorder: &Recorder,
    ledger: &Ledger,
    account: &str,
    digest: &str,
) -> Result<Package> {
    let mut first_error = None;
    for name in copy_names(ledger, account, digest) {
        match restore_copy(recorder, name, digest) {
            Ok(package) => return Ok(package),
            Err(stop) => first_error = first_error.or(Some(stop)),
        }
    }
    Err(first_error.unwrap_or_else(|| {
        Stop::new(
            SETUP,
            "the submission's files are no longer in the download. Put the files back, and run the \
             command again",
        )
    }))
}

fn restore_copy(recorder: &Recorder, name: &str, digest: &str) -> Result<Package> {
    let (folder, origin) = recorder.copies.restore(name)?;
    let is_original = |package: &Package| match &origin {
        Some(origin) => {
            origin.digest == digest
                && package.path() == folder.join(&origin.package)
                && (may_have_other_digest(package, origin) || has_digest(recorder, package, digest))
        }
        // Grader version 1.3 stored this copy. After a hash collision, the copy may contain another
        // student's file, so the digest of the restored package must be checked.
        None => has_digest(recorder, package, digest),
    };
    // Do not add the starter code to the restored files. The copy already includes the starter
    // files that the package needed, and the starter code may have changed since then.
    let found = recorder.finder.all(&folder, &folder, DEPTH).found;
    found.into_iter().flat_map(|found| found.package).find(is_original).ok_or_else(|| {
        Stop::new(
            SETUP,
            format!(
                "the upload is no longer in the download, and `grader` cannot confirm that the \
                 stored copy in `{}` is what was handed in. Run the command once with a download \
                 that contains the upload, or set the grade in the column `points` of the \
                 exceptions file",
                folder.display()
            ),
        )
    })
}

/// Returns whether `digest` is the digest of `package`. Also accepts the digest that grader version
/// 1.1 or earlier computed for the package.
fn has_digest(recorder: &Recorder, package: &Package, digest: &str) -> bool {
    let current = build::digest(package);
    current == digest || recorder.old_digests.has_legacy_digest(&current, digest)
}

/// Returns whether the restored `package` may be tested even if its digest differs from the digest
/// in `origin`. Each stored file is named after its SHA-256 hash, which already proves that the
/// restored files are the files that were stored.
///
/// A correct copy can have another digest for these reasons:
///
/// - The digest of a server or of a rejected package covers files that the copy omits, such as
///   videos and files over the size limit.
/// - The packages of a Python virtual environment are ordinary files in the copy, so their line
///   endings are normalized.
/// - The digest of a Go lab depends on which files the course's tests replace.
///
/// None of this applies to a valid Rust package. A copy must also be rejected if and only if the
/// original was.
fn may_have_other_digest(package: &Package, origin: &Origin) -> bool {
    let must_have_same_digest = package.package().is_some() && !origin.is_rejected;
    !must_have_same_digest && package.is_rejected() == origin.is_rejected
}
