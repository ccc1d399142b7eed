//! Converts the stored copies of version 1.3, whose files are named by their XXH3 hash.
//!
//! Two different files with the same XXH3 hash are easy to construct, so such a copy may contain
//! another student's file. A converted copy is therefore not trusted either. It is replaced when a
//! download contains the work again, and is tested only if it has the digest in the ledger.
//!
//! The new files are written first, then the ledger, and the old files are deleted last. After a
//! crash, the ledger refers to files that exist, and the next invocation finishes the conversion.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::Path;

use class_ledger::hand_in::HandIn;
use class_ledger::ledger::Ledger;
use xxhash_rust::xxh3::xxh3_128;

use crate::copies::{CopyStore, Manifest};
use crate::exit::Result;
use crate::restore::copy_names;
use crate::state::ClassState;

/// Returns whether `name` looks like an XXH3 hash. Grader version 1.3 used these hashes as the
/// names of the stored files.
pub(crate) fn is_xxh3_name(name: &str) -> bool {
    name.len() == 32 && name.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Returns the hash that the stored file `name` with the content `bytes` must have as its name.
/// Returns `None` unless version 1.3 stored the file.
pub(crate) fn old_hash(name: &str, bytes: &[u8]) -> Option<String> {
    is_xxh3_name(name).then(|| format!("{:032x}", xxh3_128(bytes)))
}

/// Parses `bytes`, the content of the manifest `name`. A manifest of version 1.3 consists only of
/// the map of files. Returns `None` unless that version stored the manifest.
pub(crate) fn parse_old_manifest(name: &str, bytes: &[u8]) -> Option<serde_json::Result<Manifest>> {
    let to_manifest = |files| Manifest { files, ..Manifest::default() };
    is_xxh3_name(name).then(|| serde_json::from_slice(bytes).map(to_manifest))
}

/// Saves `state` to the grades folder `out`. If `store` contains copies of submissions from grader
/// version 1.3, also converts those copies to the current format.
pub(crate) fn convert_and_save(
    store: &CopyStore,
    state: &mut ClassState,
    out: &Path,
) -> Result<()> {
    let old_names: Vec<String> = store.names().filter(|name| is_xxh3_name(name)).collect();
    if !state.is_from_version_1_3 && old_names.is_empty() {
        return state.save(out);
    }
    convert_copies(store, &mut state.ledger)?;
    sync_files(store).map_err(|error| store.write_error(&error))?;
    state.save(out)?;
    // Keep the old files while a damaged copy refers to them. The instructor may still restore the
    // damaged file from a backup.
    let ledger = &state.ledger;
    let mut works = ledger.hand_ins(ledger.accounts.keys()).flat_map(HandIn::works);
    if !works.any(|work| work.copy.as_deref().is_some_and(is_xxh3_name)) {
        for name in old_names {
            let _ = fs::remove_dir_all(store.workspace(&name).path());
            let _ = fs::remove_file(store.folder.join(name));
        }
    }
    Ok(())
}

/// Renames each stored copy of a submission from its XXH3 hash to its SHA-256 hash, and updates the
/// names in `ledger`. A damaged copy keeps its old name.
fn convert_copies(store: &CopyStore, ledger: &mut Ledger) -> Result<()> {
    let mut new_names = BTreeMap::new();
    for account in ledger.accounts.keys() {
        for work in ledger.hand_ins([account]).flat_map(HandIn::works) {
            let Some(old_name) = work.copy.as_ref().filter(|name| is_xxh3_name(name)) else {
                continue;
            };
            let trusted_name = copy_names(ledger, account, &work.digest)
                .find(|name| store.is_trusted(name, &work.digest));
            let new_name = match trusted_name {
                Some(name) => Some(name.clone()),
                None => convert_copy(store, old_name)?,
            };
            // The key includes the digest, because an XXH3 collision can give the copies of two
            // different packages the same old name.
            new_names.insert((account.clone(), work.digest.clone(), old_name.clone()), new_name);
        }
    }
    let recorded_works = ledger.accounts.iter_mut().flat_map(|(name, account)| {
        let readings = account.hand_ins.values_mut().flat_map(|hand_in| &mut hand_in.readings);
        readings.flat_map(|reading| &mut reading.works).map(move |work| (name, work))
    });
    let pinned_works = ledger.pins.values_mut().map(|pin| (&pin.hand_in.account, &mut pin.work));
    for (account, work) in recorded_works.chain(pinned_works) {
        let key = (account.clone(), work.digest.clone(), work.copy.clone().unwrap_or_default());
        if let Some(new_name @ Some(_)) = new_names.get(&key) {
            work.copy.clone_from(new_name);
        }
    }
    Ok(())
}

/// Stores the files of the copy `old_name` under SHA-256 names. Returns the new name of the copy,
/// or `None` if the copy is damaged.
fn convert_copy(store: &CopyStore, old_name: &str) -> Result<Option<String>> {
    let Ok(mut manifest) = store.read_manifest(old_name) else { return Ok(None) };
    for (name, _) in manifest.files.values_mut() {
        let Ok(bytes) = store.read(name) else { return Ok(None) };
        *name = store.store_bytes(&bytes)?;
    }
    store.store_manifest(&manifest).map(Some)
}

/// Flushes the new files (those with SHA-256 names) to disk. The old files are deleted afterwards,
/// so without the flush a power failure could lose both the old and the new files.
fn sync_files(store: &CopyStore) -> io::Result<()> {
    let new_names = store.names().filter(|name| !is_xxh3_name(name));
    let files = new_names.map(|name| store.folder.join(name)).filter(|path| path.is_file());
    let folder = Some(store.folder.clone()).filter(|folder| folder.is_dir());
    files.chain(folder).try_for_each(|path| File::open(path)?.sync_all())
}
