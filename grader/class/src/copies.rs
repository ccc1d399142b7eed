//! A copy of the files of each work, so that it can be run when its upload has gone.
//!
//! Each file is kept once, in `OUT/ledger/files`, under the hash of its content. So is the list of
//! the files of a work.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::{fs, io};

use backend::work::{File, Files, Rules};
use confine::walk;
use grader_core::plan::submission::Source;
use grader_intake::unpack::workspace::Workspace;
use xxhash_rust::xxh3::xxh3_128;

use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::folders::LEDGER;

/// Endings of files that no test reads, and that are often large.
const DOCUMENTS: [&str; 9] = ["pdf", "doc", "docx", "pptx", "png", "jpg", "jpeg", "mp4", "mov"];

/// The hash of each file of a work and whether it is a program, by its path.
type Manifest = BTreeMap<String, (String, bool)>;

#[derive(Debug)]
pub(crate) struct Copies {
    folder: PathBuf,
    /// The names of the files in the folder.
    known: Mutex<BTreeSet<String>>,
}

/// The folder with all the work of `source`. A lab in Go needs the module around its package.
pub(crate) fn top(source: &Source) -> &Path {
    source.go().and_then(|package| package.root.as_deref()).unwrap_or(source.path())
}

/// The files that `source` is made of, as far as `rules` take them.
pub(crate) fn files_of(source: &Source, rules: Rules<'_>) -> Files {
    let mut files = Files::read(top(source), rules);
    if let Some(servers) = source.servers() {
        servers.add_packages(&mut files);
    }
    files
}

impl Copies {
    /// The copies in the grades folder `out`.
    pub(crate) fn new(out: &Path) -> Self {
        let folder = out.join(LEDGER).join("files");
        let known = walk::entries(&folder).map(|entry| entry.name().to_string_lossy().into_owned());
        Self { known: Mutex::new(known.collect()), folder }
    }

    /// Keeps the files of `source`, and returns the name of the copy.
    pub(crate) fn keep(&self, source: &Source) -> Result<String> {
        let takes = |entry: &walk::Entry| {
            let ending = entry.path.extension().unwrap_or_default();
            (Rules::default().takes)(entry)
                && !DOCUMENTS.iter().any(|other| ending.eq_ignore_ascii_case(other))
        };
        let mut manifest = Manifest::new();
        let mut rules = Rules::default();
        rules.takes = &takes;
        for (path, file) in files_of(source, rules).taken {
            manifest.insert(
                path.to_string_lossy().into_owned(),
                (self.add(&file.bytes)?, file.is_program),
            );
        }
        self.add(&serde_json::to_vec(&manifest).expect("its keys are texts"))
    }

    /// Writes the files of the copy `name` to a folder of their own, and returns that.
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

    /// Adds the copies in the grades folder `other`.
    pub(crate) fn take_from(&self, other: &Path) -> Result<()> {
        let other = Self::new(other);
        let names = other.known.into_inner().expect("nothing panics under the lock");
        for name in names.iter().filter(|name| !self.folder.join(name).exists()) {
            self.add(&fs::read(other.folder.join(name)).map_err(|error| self.failure(&error))?)?;
        }
        Ok(())
    }

    fn add(&self, bytes: &[u8]) -> Result<String> {
        let name = format!("{:032x}", xxh3_128(bytes));
        let mut known = self.known.lock().expect("nothing panics under the lock");
        if known.is_empty() {
            fs::create_dir_all(&self.folder).map_err(|error| self.failure(&error))?;
        }
        if !known.contains(&name) {
            // A file that a full disk has cut short must not stand under its name.
            let draft = self.folder.with_file_name("draft");
            let written =
                fs::write(&draft, bytes).and_then(|()| fs::rename(draft, self.folder.join(&name)));
            written.map_err(|error| self.failure(&error))?;
            known.insert(name.clone());
        }
        Ok(name)
    }

    fn failure(&self, error: &io::Error) -> Stop {
        let folder = self.folder.display();
        Stop::new(
            WRITE_FAILED,
            format!("cannot keep a copy of the work in {folder}: {error}; make room there"),
        )
    }
}
