//! Finds the submissions in a folder, in any language that the class accepts.

use std::path::{Path, PathBuf};

use class_import_export::package::finder::{self, SearchResult};
use class_import_export::unpack::workspace::Workspace;
use grader_base::interface::Find;
use grader_go::plan::course::Course;
use grader_go::plan::handed_in;
use protocol::harmless;

use super::starter::{Overlay, Starters};
use super::{modules, overlay, tested_files};
use crate::build;
use crate::build::manifest::Manifest;
use crate::package::{self, NODE_MANIFEST};
use crate::plan::finders::{CommandFinder, RustFinder};
use crate::plan::search::{self, Found};
use crate::plan::submission::Source;
use crate::plan::toolkit;

/// The kind of submission that a class accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum SubmissionKind {
    /// Rust packages, or servers in other languages.
    Any,
    /// Rust packages only.
    Rust,
    /// Go packages that are tested with the course's Go tests.
    Go(Course),
}

impl SubmissionKind {
    /// Returns the course's Go tests, or `None` if the submissions are not Go labs.
    pub fn go_course(&self) -> Option<&Course> {
        if let Self::Go(course) = self { Some(course) } else { None }
    }

    /// Returns the backends that find this kind of submission. If two backends find a submission in
    /// the same folder, the earlier backend takes precedence.
    fn backends(&self) -> Vec<&dyn Find<Source>> {
        match self {
            Self::Any => vec![&CommandFinder, &RustFinder],
            Self::Rust => vec![&RustFinder],
            Self::Go(course) => vec![course],
        }
    }
}

/// Finds the submissions in a folder for `class-import-export`, and combines incomplete
/// submissions with a starter.
pub struct Finder {
    pub(crate) kind: SubmissionKind,
    pub(crate) starters: Starters,
    /// Computes the digest (content hash) that identifies a submission in the records of a class.
    pub digest: Box<dyn Fn(&Source) -> String + Send + Sync>,
    /// Whether a server package inside another server package counts as a submission.
    pub finds_nested_servers: bool,
}

impl finder::Finder for Finder {
    type Package = Source;

    fn is_toolkit(&self, folder: &Path) -> bool {
        toolkit::is_toolkit_copy(folder)
    }

    fn is_submission(&self, folder: &Path) -> bool {
        self.kind.backends().iter().any(|backend| backend.is_submission(folder))
    }

    /// Returns the submissions in `folder`. Unmodified starters are omitted if there are other
    /// submissions.
    fn all(&self, folder: &Path, root: &Path, depth: usize) -> SearchResult<Source> {
        let is_untouched = |candidate: &Found<Source>| {
            candidate.package.as_ref().is_ok_and(|source| self.starters.is_untouched(source))
        };
        let (starters, mut others): (Vec<_>, Vec<_>) =
            self.search_with_backends(folder, root, depth).into_iter().partition(is_untouched);
        // Also search the subfolders of each unmodified starter. The search does not descend into
        // packages, but a student may have put the solution inside the starter.
        for starter in starters.iter().filter(
            |candidate| matches!(&candidate.package, Ok(source) if source.package().is_some()),
        ) {
            let subfolders = search::folders(&starter.path).unwrap_or_default();
            let nested =
                subfolders.iter().flat_map(|folder| self.search_with_backends(folder, root, depth));
            others.extend(
                nested.filter(|candidate| candidate.package.is_ok() && !is_untouched(candidate)),
            );
        }
        // Skip a server package that is nested in another server package. As with Rust packages,
        // the nested package is a backup or an editor's copy of the manifest.
        let is_server =
            |candidate: &&Found<Source>| matches!(&candidate.package, Ok(Source::Command(_)));
        let server_folders: Vec<PathBuf> =
            others.iter().filter(is_server).map(|server| server.path.clone()).collect();
        if !self.finds_nested_servers {
            others.retain(|candidate| {
                let is_inside = candidate
                    .path
                    .ancestors()
                    .skip(1)
                    .any(|ancestor| server_folders.iter().any(|path| path == ancestor));
                !(is_inside && candidate.path.join(NODE_MANIFEST).exists())
            });
        }
        if others.is_empty() {
            return SearchResult { found: starters, is_work: false, notes: Vec::new() };
        }
        let note = |starter: &Found<Source>| {
            let name = starter.path.strip_prefix(folder).unwrap_or(&starter.path);
            let name = harmless::line(&Path::new(".").join(name).to_string_lossy());
            format!(
                "the folder `{name}` is not graded, because it contains only the unmodified \
                 starter code"
            )
        };
        // Treat a package with an invalid manifest as the student's work, so that the student sees
        // the manifest error.
        let is_work = |candidate: &Found<Source>| match &candidate.package {
            Ok(source) => !self.is_partial(source),
            Err(_) => has_manifest(&candidate.path) && self.kind.go_course().is_none(),
        };
        let is_work = others.iter().any(is_work);
        let mut notes: Vec<String> = starters.iter().map(note).collect();
        let is_nested_go_lab = |candidate: &Found<Source>| {
            matches!(&candidate.package, Ok(source) if source.go_package().is_some())
                && candidate.path != folder
        };
        if others.iter().all(is_nested_go_lab) && handed_in::is_package(folder) {
            notes.push(
                "only the Go files in the lab's folder are graded, not the Go files in the \
                 upload's top-level folder"
                    .into(),
            );
        }
        SearchResult { found: others, is_work, notes }
    }

    fn digest(&self, source: &Source) -> String {
        (self.digest)(source)
    }

    fn tested_files(&self, source: &Source) -> Vec<PathBuf> {
        tested_files::tested_paths(source)
    }

    fn overwritten_files(&self, source: &Source) -> Vec<PathBuf> {
        tested_files::overwritten_paths(source)
    }

    fn is_auxiliary(&self, file: &Path, top: &Path) -> bool {
        tested_files::is_auxiliary(file, top)
    }

    fn is_starter_file(&self, file: &Path, top: &Path) -> bool {
        let ancestors = file.ancestors().skip(1).take_while(|ancestor| ancestor.starts_with(top));
        let found = ancestors.flat_map(|ancestor| self.search_with_backends(ancestor, top, 1));
        let mut starters = found
            .filter_map(|candidate| candidate.package.ok())
            .filter(|candidate| self.starters.is_untouched(candidate));
        self.starters.is_provided_file(file)
            || starters
                .any(|starter| tested_files::tested_paths(&starter).iter().any(|path| path == file))
    }

    fn overlay_on_starter(
        &self,
        folder: &Path,
        finds: &SearchResult<Source>,
        workspace: &Workspace,
    ) -> class_import_export::Result<Option<SearchResult<Source>>> {
        let combined = self
            .combine_with_starter(folder, finds)
            .map(|overlay| overlay.write(workspace))
            .transpose()?;
        Ok(combined.map(|(folder, note)| SearchResult {
            found: self.search_with_backends(&folder, &folder, 1),
            is_work: true,
            notes: vec![note],
        }))
    }
}

impl Finder {
    pub fn new(kind: SubmissionKind, starters: Starters) -> Self {
        Self { kind, starters, digest: Box::new(build::digest), finds_nested_servers: false }
    }

    /// Returns whether `source` is a starter in which no source file was changed.
    pub fn is_starter(&self, source: &Source) -> bool {
        self.starters.is_untouched(source)
    }

    fn search_with_backends(&self, folder: &Path, root: &Path, depth: usize) -> Vec<Found<Source>> {
        let mut submissions: Vec<Found<Source>> = Vec::new();
        for backend in self.kind.backends() {
            let is_new = |candidate: &Found<Source>| {
                submissions.iter().all(|other| other.path != candidate.path)
            };
            let mut found = backend.all(folder, root, depth);
            found.retain(|candidate| {
                submissions.is_empty() || (candidate.package.is_ok() && is_new(candidate))
            });
            submissions.extend(found);
        }
        submissions
    }

    /// Combines the student's files in `folder` with a starter, to form a complete package. `finds`
    /// is the result of searching `folder`. Returns `None` if `finds` already contains a complete
    /// package by the student, or if no starter fits.
    fn combine_with_starter(&self, folder: &Path, finds: &SearchResult<Source>) -> Option<Overlay> {
        let untouched: Vec<&Path> = match &finds.found[..] {
            _ if folder.is_symlink() || finds.is_work => return None,
            [Found { package: Ok(source), path }] if self.is_partial(source) => {
                let rust_overlay = || modules::combine_with_starter(path, &[], &self.starters);
                return self.add_missing_files(source).or_else(rust_overlay);
            }
            _ if self.kind.go_course().is_some() => return None,
            [Found { package: Err(_), path }] if path.join(Manifest::FILE).exists() => return None,
            [Found { package: Err(_), .. }] => Vec::new(),
            candidates => candidates.iter().map(|candidate| candidate.path.as_path()).collect(),
        };
        let server_overlay = || overlay::combine_with_starter(folder, &untouched, &self.starters);
        modules::combine_with_starter(folder, &untouched, &self.starters)
            .or_else(|| (self.kind == SubmissionKind::Any).then(server_overlay)?)
    }

    /// Adds the missing starter files to `source`, if it is a Go lab or has a `node.toml`. Returns
    /// `None` for other kinds of submission, if no starter fits, or if nothing needs to change.
    fn add_missing_files(&self, source: &Source) -> Option<Overlay> {
        match source {
            Source::Command(servers) if servers.is_from_manifest => {
                overlay::complete_servers(servers, &self.starters)
            }
            Source::Go(package) => {
                overlay::complete_go_lab(package, self.starters.go_lab_starter()?)
            }
            _ => None,
        }
    }

    /// Returns whether `source` lacks files that the starter provides.
    pub(super) fn is_partial(&self, source: &Source) -> bool {
        match source.package() {
            Some(package) => modules::is_partial(&package.path, &self.starters),
            None => self.add_missing_files(source).is_some(),
        }
    }
}

/// Returns whether `folder` contains the manifest of a submission, even an invalid one.
fn has_manifest(folder: &Path) -> bool {
    package::may_be_submission(folder) || folder.join(NODE_MANIFEST).symlink_metadata().is_ok()
}
