//! Stores a copy of each submission's files, so that the submission can still be tested after its
//! upload has disappeared from the download.
//!
//! Each file is stored once in `OUT/ledger/files`, and is named after the SHA-256 hash of its
//! content. The list of a submission's files (its manifest) is stored in the same way. The whole
//! class shares these files, so no student must be able to find two contents with the same name.
//! Every file is checked against its name when it is read.
//!
//! To be tested, a copy is restored to `OUT/ledger/work`. Any edit in that folder is undone.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::{Component, Path, PathBuf};
use std::sync::{Mutex, MutexGuard};

use class_import_export::unpack::workspace::Workspace;
use confine::walk;
use grader_base::work::{File, Files, Rules};
use grader_core::plan::submission::Source;
use serde::{Deserialize, Serialize};

use crate::exit::{Result, SETUP, Stop, WRITE_FAILED};
use crate::files::{self, Links};
use crate::folders::LEDGER_FOLDER;
use crate::snapshot::{Snapshot, root_folder};
use crate::{old_classes, terminal};

/// The list of the files in one stored copy of a submission.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Manifest {
    /// Maps the path of each file in the submission to a pair: the name of the stored file (a hash
    /// of its content), and whether the file is executable.
    pub(crate) files: BTreeMap<String, (String, bool)>,
    /// The target of each symlink.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) links: BTreeMap<String, String>,
    /// The package from which the copy was made. `None` if grader version 1.3 stored the copy.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) origin: Option<Origin>,
}

/// Describes the package from which a copy was made.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Origin {
    /// The digest under which the ledger records the package.
    pub(crate) digest: String,
    /// The package's folder within the copy.
    pub(crate) package: String,
    /// Whether the grader rejects the package as invalid before compiling it.
    pub(crate) is_rejected: bool,
}

#[derive(Debug)]
pub(crate) struct CopyStore {
    /// The folder of the stored files.
    pub(crate) folder: PathBuf,
    /// Names of the stored files that are known to be undamaged. This process has either written
    /// each of these files, or verified that the hash of its content equals its name.
    intact_names: Mutex<BTreeSet<String>>,
}

/// Reads the files of the submission `source`. `rules` determines which files are included.
pub(crate) fn read_source_files(source: &Source, rules: Rules<'_>) -> Files {
    let mut files = Files::read(root_folder(source), rules);
    if let Some(servers) = source.servers() {
        servers.add_venv_packages(&mut files);
    }
    files
}

impl CopyStore {
    /// Opens the store of submission copies in the grades folder `out`.
    pub(crate) fn new(out: &Path) -> Self {
        Self { folder: out.join(LEDGER_FOLDER).join("files"), intact_names: Mutex::default() }
    }

    /// Stores the files of the submission `source`, which has this `digest`. Returns the name of
    /// the copy, which `restore` accepts. Replaces any damaged file that the copy needs.
    pub(crate) fn store(&self, source: &Source, digest: &str) -> Result<String> {
        let Snapshot { files, links, package } = Snapshot::from_source(source);
        let text = |path: &Path| path.to_string_lossy().into_owned();
        let mut manifest = Manifest {
            files: BTreeMap::new(),
            links: links.iter().map(|(path, target)| (text(path), text(target))).collect(),
            origin: Some(Origin {
                digest: digest.to_owned(),
                package: text(&package),
                is_rejected: source.is_rejected(),
            }),
        };
        for (path, file) in files.taken {
            manifest.files.insert(text(&path), (self.store_bytes(&file.bytes)?, file.is_program));
        }
        self.store_manifest(&manifest)
    }

    /// Returns whether the copy `name` is undamaged, and was made from a package with this
    /// `digest`. Returns `false` for every copy that grader version 1.3 stored, because such a copy
    /// may contain another student's file.
    pub(crate) fn is_trusted(&self, name: &str, digest: &str) -> bool {
        self.read_manifest(name).is_ok_and(|Manifest { files, origin, .. }| {
            origin.is_some_and(|origin| origin.digest == digest)
                && files.values().all(|(file_name, _)| self.is_intact(file_name))
        })
    }

    /// Checks the files of the copy `name`, and writes them to a separate folder. Returns that
    /// folder and the origin of the copy. Replaces the folder if it exists with other content.
    pub(crate) fn restore(&self, name: &str) -> Result<(PathBuf, Option<Origin>)> {
        let manifest = self.read_manifest(name)?;
        let mut snapshot = Snapshot::default();
        for (path, (file_name, is_program)) in manifest.files {
            let mut file = File::new(self.read(&file_name)?);
            file.is_program = is_program;
            snapshot.files.taken.insert(path.into(), file);
        }
        let links = manifest.links.into_iter();
        snapshot.links = links.map(|(path, target)| (path.into(), target.into())).collect();

        let workspace = self.workspace(name);
        let folder = workspace.path();
        // Several threads may restore the same copy at once. The lock prevents one thread from
        // removing the folder while another thread is filling it.
        let _lock = self.lock();
        if folder.is_dir() && !snapshot.matches(folder) {
            fs::remove_dir_all(folder).map_err(|error| self.write_error(&error))?;
            terminal::warn(&format!(
                "the files in `{}` differed from the submission that was handed in, so `grader` \
                 restores them. To change a submission, use `--repair`",
                folder.display()
            ));
        }
        Ok((workspace.fill(name, |to| snapshot.write(to))?.0, manifest.origin))
    }

    /// Returns the workspace into which the copy `name` is restored.
    pub(crate) fn workspace(&self, name: &str) -> Workspace {
        Workspace::with_shared_toolkit(&self.folder.with_file_name("work")).part(name)
    }

    /// Imports the stored files from the grades folder `other`, under the same names. Skips a
    /// damaged file, which is reported later if a submission needs it.
    pub(crate) fn import_from(&self, other: &Path) -> Result<()> {
        let other = Self::new(other);
        for name in other.names().filter(|name| !self.is_intact(name)) {
            if let Ok(bytes) = other.read(&name) {
                self.write(&name, &bytes)?;
            }
        }
        Ok(())
    }

    /// Returns the names of all stored files.
    pub(crate) fn names(&self) -> impl Iterator<Item = String> {
        walk::entries(&self.folder).map(|entry| entry.name().to_string_lossy().into_owned())
    }

    pub(crate) fn read_manifest(&self, name: &str) -> Result<Manifest> {
        let bytes = self.read(name)?;
        let manifest = old_classes::parse_old_manifest(name, &bytes)
            .unwrap_or_else(|| serde_json::from_slice(&bytes));
        let is_inside = |path: &String| {
            Path::new(path).components().all(|part| matches!(part, Component::Normal(_)))
        };
        let is_valid =
            |manifest: &Manifest| manifest.files.keys().chain(manifest.links.keys()).all(is_inside);
        let error = || self.read_error(name, "is not a valid list of files");
        manifest.ok().filter(is_valid).ok_or_else(error)
    }

    pub(crate) fn store_manifest(&self, manifest: &Manifest) -> Result<String> {
        self.store_bytes(&serde_json::to_vec(manifest).expect("its keys are texts"))
    }

    /// Reads the stored file `name`. Fails if the hash of the file's content is not equal to
    /// `name`.
    pub(crate) fn read(&self, name: &str) -> Result<Vec<u8>> {
        let bytes = files::bytes(&self.path(name), Rules::default().bytes, Links::Followed)
            .map_err(|error| self.read_error(name, &error.to_string()))?;
        let hash = old_classes::old_hash(name, &bytes).unwrap_or_else(|| files::sha256_hex(&bytes));
        if hash == name { Ok(bytes) } else { Err(self.read_error(name, "has been changed")) }
    }

    /// Stores `bytes`, and returns the name of the file.
    pub(crate) fn store_bytes(&self, bytes: &[u8]) -> Result<String> {
        let name = files::sha256_hex(bytes);
        if !self.is_intact(&name) {
            self.write(&name, bytes)?;
        }
        Ok(name)
    }

    fn is_intact(&self, name: &str) -> bool {
        if self.lock().contains(name) {
            return true;
        }
        let is_intact = self.read(name).is_ok();
        self.lock().extend(is_intact.then(|| name.to_owned()));
        is_intact
    }

    fn write(&self, name: &str, bytes: &[u8]) -> Result<()> {
        let mut intact_names = self.lock();
        // Write to a temporary file and rename it, so that a full disk cannot leave a truncated
        // file under the final name.
        let try_write = || -> io::Result<()> {
            fs::create_dir_all(&self.folder)?;
            let mut builder = tempfile::Builder::new();
            let builder = builder.permissions(Permissions::from_mode(0o666));
            let temp_file = builder.tempfile_in(self.folder.with_file_name(""))?;
            fs::write(&temp_file, bytes)?;
            Ok(temp_file.into_temp_path().persist(self.path(name))?)
        };
        try_write().map_err(|error| self.write_error(&error))?;
        intact_names.insert(name.to_owned());
        Ok(())
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.join(files::folder_name(name))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.intact_names.lock().expect("nothing panics under the lock")
    }

    fn read_error(&self, name: &str, problem: &str) -> Stop {
        Stop::new(
            SETUP,
            format!(
                "the upload is no longer in the download, and its stored copy is damaged: the file \
                 `{}` {problem}. Restore that file from a backup, or run the command once with a \
                 download that contains the upload",
                self.path(name).display()
            ),
        )
    }

    pub(crate) fn write_error(&self, error: &io::Error) -> Stop {
        let folder = self.folder.display();
        Stop::new(
            WRITE_FAILED,
            format!(
                "cannot store a copy of a submission in `{folder}`: {error}. Check that the disk \
                 has free space"
            ),
        )
    }
}
