//! Stores a copy of each submission's files, so that the submission can still be tested after its
//! upload has disappeared from the download.
//!
//! Each file is stored once in `OUT/ledger/files`, and is named after the hash of its content. The
//! list of a submission's files is stored in the same way.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};

use backend::work::{File, Files, Rules};
use class_import_export::unpack::workspace::Workspace;
use confine::walk;
use grader_core::plan::submission::Source;
use xxhash_rust::xxh3::xxh3_128;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::LEDGER_FOLDER;

/// Extensions of files that are not copied, because no test reads them and they are often large.
const DOCUMENT_EXTENSIONS: [&str; 9] =
    ["pdf", "doc", "docx", "pptx", "png", "jpg", "jpeg", "mp4", "mov"];

/// Maps the path of each file of a submission to its content hash and to whether it is executable.
type Manifest = BTreeMap<String, (String, bool)>;

#[derive(Debug)]
pub(crate) struct CopyStore {
    folder: PathBuf,
    /// Names of the files that are already stored in `folder`.
    stored_names: Mutex<BTreeSet<String>>,
}

/// Returns the folder that contains all files of the submission `source`. For a lab in Go, this is
/// the root of the module around the package.
pub(crate) fn root_folder(source: &Source) -> &Path {
    source.go_package().and_then(|package| package.root.as_deref()).unwrap_or(source.path())
}

/// Reads the files of the submission `source` that `rules` accept.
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
        let folder = out.join(LEDGER_FOLDER).join("files");
        let stored_names =
            walk::entries(&folder).map(|entry| entry.name().to_string_lossy().into_owned());
        Self { stored_names: Mutex::new(stored_names.collect()), folder }
    }

    /// Stores the files of the submission `source`. Returns the name of the copy, which `restore`
    /// accepts.
    pub(crate) fn store(&self, source: &Source) -> Result<String> {
        let should_copy = |entry: &walk::Entry| {
            let extension = entry.path.extension().unwrap_or_default();
            (Rules::default().takes)(entry)
                && !DOCUMENT_EXTENSIONS
                    .iter()
                    .any(|skipped| extension.eq_ignore_ascii_case(skipped))
        };
        let mut manifest = Manifest::new();
        let mut rules = Rules::default();
        rules.takes = &should_copy;
        for (path, file) in read_source_files(source, rules).taken {
            manifest.insert(
                path.to_string_lossy().into_owned(),
                (self.store_bytes(&file.bytes)?, file.is_program),
            );
        }
        self.store_bytes(&serde_json::to_vec(&manifest).expect("its keys are texts"))
    }

    /// Writes the files of the stored copy `name` to a separate folder, and returns the path of
    /// that folder.
    pub(crate) fn restore(&self, name: &str) -> Result<PathBuf> {
        let read = |name: &str| fs::read(self.folder.join(crate::files::folder_name(name)));
        let fill = |to: &Path| {
            let mut files = Files::default();
            for (path, (hash, is_program)) in serde_json::from_slice::<Manifest>(&read(name)?)? {
                let is_inside = Path::new(&path)
                    .components()
                    .all(|part| matches!(part, std::path::Component::Normal(_)));
                let mut file = File::new(read(&hash)?);
                file.is_program = is_program;
                files.taken.extend(is_inside.then(|| (path.into(), file)));
            }
            files.write(to)
        };
        Ok(Workspace::new(&self.folder.with_file_name("work")).part(name).fill(name, fill)?.0)
    }

    /// Imports the stored submission files from the grades folder `other`.
    pub(crate) fn import_from(&self, other: &Path) -> Result<()> {
        let other = Self::new(other);
        let names = other.stored_names.into_inner().expect("nothing panics under the lock");
        for name in names.iter().filter(|name| !self.folder.join(name).exists()) {
            self.store_bytes(
                &fs::read(other.folder.join(name)).map_err(|error| self.write_error(&error))?,
            )?;
        }
        Ok(())
    }

    fn store_bytes(&self, bytes: &[u8]) -> Result<String> {
        let name = format!("{:032x}", xxh3_128(bytes));
        let mut stored_names = self.stored_names.lock().expect("nothing panics under the lock");
        if stored_names.is_empty() {
            fs::create_dir_all(&self.folder).map_err(|error| self.write_error(&error))?;
        }
        if !stored_names.contains(&name) {
            // Write to a temporary file and rename it, so that a full disk cannot leave a truncated
            // file under the final name.
            let temp_path = self.folder.with_file_name("draft");
            let write_result = fs::write(&temp_path, bytes)
                .and_then(|()| fs::rename(temp_path, self.folder.join(&name)));
            write_result.map_err(|error| self.write_error(&error))?;
            stored_names.insert(name.clone());
        }
        Ok(name)
    }

    fn write_error(&self, error: &io::Error) -> Stop {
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
