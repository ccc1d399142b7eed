//! Selects the files of a submission that its stored copy needs, and writes them to a folder again.
//!
//! A copy must build and run like the upload. It omits only what no test reads, which is documents
//! and clutter such as build output.

use std::collections::{BTreeMap, BTreeSet};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use std::{fs, io};

use confine::walk::{Entry, Walk};
use grader_base::work::{File, Files, Rules, is_clutter};
use grader_core::plan::submission::Source;
use grader_go::plan::{handed_in, is_source};

use crate::build::manifest::Manifest;
use crate::build::sources::Sources;
use crate::files::{self, Links, SETTINGS_CAP};

/// Extensions of files that are not copied, because no test reads them and they are often large.
const DOCUMENT_EXTENSIONS: [&str; 9] =
    ["pdf", "doc", "docx", "pptx", "png", "jpg", "jpeg", "mp4", "mov"];

/// The placeholder target for a symlink that was broken or pointed outside the submission. No test
/// follows such a symlink, so the stored copy can contain a broken symlink instead.
const MISSING_TARGET: &str = "the target of this link was not handed in";

/// Name of the subfolder into which a Rust package is moved if it inherits its edition from a Cargo
/// workspace. The workspace's `Cargo.toml` is created next to this subfolder.
const WORKSPACE_MEMBER: &str = "package";

/// The content of a submission's copy, in memory. All paths are relative to the copy's folder.
#[derive(Debug, Default)]
pub(crate) struct Snapshot {
    pub(crate) files: Files,
    /// The target of each symlink. Symlinks are not replaced by the files that they point to. A
    /// Rust or Go submission is rejected if a source file is a symlink, and its copy must be
    /// rejected too.
    pub(crate) links: BTreeMap<PathBuf, PathBuf>,
    /// The folder of the package that is tested.
    pub(crate) package: PathBuf,
}

impl Snapshot {
    /// Reads the files of the submission `source`.
    pub(crate) fn from_source(source: &Source) -> Self {
        let root = root_folder(source);
        let package = source.path().strip_prefix(root).unwrap_or(Path::new("")).to_owned();
        let mut snapshot = Self { files: read_needed_files(source), package, ..Self::default() };
        snapshot.keep_links(root);
        if let Some(edition) = source.package().and_then(|package| needed_edition(&package.path)) {
            snapshot.move_into_workspace(&edition);
        }
        snapshot
    }

    /// Restores the symlinks below `root` in the snapshot. Reading the submission followed the
    /// symlinks, so this method removes the files that were reached through a symlink, and records
    /// the symlink instead.
    fn keep_links(&mut self, root: &Path) {
        let paths = self.files.taken.keys().chain(self.files.left_out.keys());
        let is_link = |path: &&Path| !path.as_os_str().is_empty() && root.join(path).is_symlink();
        let links: BTreeSet<PathBuf> = paths
            .filter_map(|path| Some(path.ancestors().filter(is_link).last()?.to_owned()))
            .collect();
        let real_root = root.canonicalize().unwrap_or_else(|_| root.to_owned());
        for link in links {
            let has_files =
                |folder: &Path| self.files.taken.keys().any(|path| path.starts_with(folder));
            let real_path = root.join(&link).canonicalize().ok();
            let inner_path = real_path.as_ref().and_then(|path| path.strip_prefix(&real_root).ok());
            let target = match inner_path.filter(|path| has_files(path)) {
                Some(path) => {
                    let way_up: PathBuf = link.iter().skip(1).map(|_| "..").collect();
                    Path::new(".").join(way_up).join(path)
                }
                // The snapshot does not contain the symlink's target. Keep the files that were read
                // through the symlink, because they would otherwise be lost.
                None if has_files(&link) => continue,
                None => MISSING_TARGET.into(),
            };
            self.files.taken.retain(|path, _| !path.starts_with(&link));
            self.links.insert(link, target);
        }
    }

    /// Moves a Rust package into a subfolder, below a workspace manifest that sets `edition`.
    fn move_into_workspace(&mut self, edition: &str) {
        fn moved<T>(items: BTreeMap<PathBuf, T>) -> BTreeMap<PathBuf, T> {
            let member = Path::new(WORKSPACE_MEMBER);
            items.into_iter().map(|(path, item)| (member.join(path), item)).collect()
        }
        self.files.taken = moved(std::mem::take(&mut self.files.taken));
        self.links = moved(std::mem::take(&mut self.links));
        self.package = WORKSPACE_MEMBER.into();
        let manifest = format!(
            "[workspace]\nmembers = [{WORKSPACE_MEMBER:?}]\n\n[workspace.package]\n\
             edition = {edition:?}\n"
        );
        self.files.taken.insert(Manifest::FILE.into(), File::new(manifest));
    }

    /// Writes the files and links into the empty `folder`.
    pub(crate) fn write(&self, folder: &Path) -> io::Result<()> {
        self.files.write(folder)?;
        for (path, target) in &self.links {
            let link = folder.join(path);
            fs::create_dir_all(link.parent().unwrap_or(folder))?;
            symlink(target, link)?;
        }
        Ok(())
    }

    /// Returns whether `folder` contains exactly what [`write`](Self::write) creates.
    pub(crate) fn matches(&self, folder: &Path) -> bool {
        let paths = self.files.taken.keys().chain(self.links.keys());
        let mut expected: BTreeSet<&Path> = paths.flat_map(|path| path.ancestors()).collect();
        expected.remove(Path::new(""));
        let is_unchanged = |entry: &Entry| {
            if let Some(file) = self.files.taken.get(&entry.relative) {
                let bytes = files::bytes(&entry.path, file.bytes.len() as u64, Links::Refused);
                let mode = entry.path.metadata().map_or(0, |data| data.permissions().mode());
                bytes.is_ok_and(|bytes| bytes == file.bytes)
                    && file.is_program == (mode & 0o100 != 0)
            } else if let Some(target) = self.links.get(&entry.relative) {
                entry.path.read_link().is_ok_and(|actual| actual == *target)
            } else {
                entry.kind.is_dir()
            }
        };
        let mut entries = Walk::new(folder, Links::Refused).limit(expected.len() + 1);
        let has_only_expected = entries.all(|entry| {
            entry.is_ok_and(|entry| expected.remove(&*entry.relative) && is_unchanged(&entry))
        });
        has_only_expected && expected.is_empty()
    }
}

/// Returns the folder that contains all files of the submission `source`. For a lab in Go, this is
/// the root of the module around the package.
pub(crate) fn root_folder(source: &Source) -> &Path {
    source.go_package().and_then(|package| package.root.as_deref()).unwrap_or(source.path())
}

/// Reads the files of `source`. Omits files that no test needs, such as PDF documents, images and
/// build output.
fn read_needed_files(source: &Source) -> Files {
    if let Some(servers) = source.servers() {
        // These files include the folders that the server's command needs, such as `node_modules`.
        let mut files = servers.files_as_saved();
        files.taken.retain(|path, _| !is_document(path));
        servers.add_venv_packages(&mut files);
        return files;
    }
    // Always keep the Rust source files. A student's module may be in a folder whose name is
    // normally skipped, such as `target`.
    let rust_sources = source.package().and_then(|package| Sources::read(&package.path).ok());
    let rust_files = rust_sources.iter().flat_map(|sources| &sources.files);
    let rust_paths: BTreeSet<&Path> = rust_files.flat_map(|(path, _)| path.ancestors()).collect();
    let is_go = source.go_package().is_some();
    let read = |keeps_all_files: bool| {
        let is_needed = |entry: &Entry| {
            let is_go_input = || {
                if entry.kind.is_dir() {
                    handed_in::is_package(&entry.path)
                } else {
                    keeps_all_files
                }
            };
            !(is_clutter(entry) || is_document(&entry.path))
                || rust_paths.contains(&*entry.relative)
                || (is_go && !entry.is_hidden() && is_go_input())
        };
        Files::read(root_folder(source), Rules { takes: &is_needed, ..Rules::default() })
    };
    let files = read(false);
    // A Go program can embed any file, and does not compile without that file.
    let embeds = |(path, file): (&PathBuf, &File)| {
        is_go && is_source(path) && file.text().contains("//go:embed")
    };
    if files.taken.iter().any(embeds) { read(true) } else { files }
}

fn is_document(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default();
    DOCUMENT_EXTENSIONS.iter().any(|document| extension.eq_ignore_ascii_case(document))
}

/// Returns the edition that the Rust package in `folder` inherits from a workspace, or `None` if
/// the package does not depend on a workspace.
fn needed_edition(folder: &Path) -> Option<String> {
    let text = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused).ok()?;
    Manifest::parse(&text, None).err()?;
    Some(Sources::read(folder).ok()?.manifest.edition)
}
