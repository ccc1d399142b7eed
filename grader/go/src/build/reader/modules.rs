//! Determines the Go module of a lab, and resolves imports to the lab's folders or to third-party
//! modules.

use std::path::{Path, PathBuf};

use super::{LabReader, MAX_FILES};
use crate::build::imports::{DEFAULT_MODULE_NAME, import_to_folder, resolve_relative};
use crate::build::module::{GO_MOD, GO_SUM, GoMod};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::is_std_package;
use crate::plan::syntax::GoFile;

/// Maximum length of the import path of a third-party package, in bytes.
const MAX_IMPORT_BYTES: usize = 500;

impl LabReader<'_> {
    /// Determines the lab's module name, and the other modules that the lab may use.
    ///
    /// If the course's tests are used, a student's `go.mod` cannot add dependencies. It sets the Go
    /// version only if the course has no `go.mod`.
    pub(super) fn find_module(&mut self) {
        let course_folder = self.package.course.as_ref().map(|course| &course.folder);
        let read_text = |root: &Path, file: &str, links| {
            files::text(&root.join(file), SETTINGS_CAP, links).ok()
        };
        let trusted_root = course_folder.or(self.package.root.as_ref());
        // Use the nearest folder with a `go.mod`, because a course may have a separate module or
        // GOPATH for each assignment.
        let is_module = |folder: &&Path| {
            trusted_root.is_some_and(|root| root.join(folder).join(GO_MOD).is_file())
        };
        let module_folder =
            self.tested_folder.ancestors().find(is_module).unwrap_or(Path::new("")).to_owned();
        let submitted_root = self.package.root.as_ref().map(|root| root.join(&module_folder));
        let submitted_text =
            submitted_root.and_then(|root| read_text(&root, GO_MOD, Links::Refused));
        let submitted_go_mod = GoMod::parse(&submitted_text.unwrap_or_default());
        self.submitted_module = submitted_go_mod.name();
        let trusted_root = trusted_root.map(|root| root.join(&module_folder));
        let trusted_go_mod = trusted_root
            .as_ref()
            .and_then(|folder| Some((folder, read_text(folder, GO_MOD, Links::Followed)?)));
        self.go_mod =
            trusted_go_mod.map_or(submitted_go_mod.language_only(), |(root, go_mod_text)| {
                let mut module = GoMod::parse(&go_mod_text);
                module.go_sum = read_text(root, GO_SUM, Links::Followed).unwrap_or_default();
                module.resolve_replacements(root, course_folder.map(|_| &*module_folder));
                module
            });
        let gopath = self.tested_folder.ancestors().skip(1).find(|folder| folder.ends_with("src"));
        let mut name = self.go_mod.name();
        if module_folder != Path::new("") {
            let names = [name.take(), self.submitted_module.take()].into_iter().flatten();
            self.go_mod.inner_modules.extend(names.map(|name| (name, module_folder.clone())));
        } else if let Some(gopath) = gopath.filter(|_| name.is_none()) {
            self.go_mod.inner_modules.push((String::new(), gopath.to_owned()));
        }
        let name = name.or_else(|| self.infer_module_name());
        let name = name.or_else(|| self.submitted_module.clone()).filter(|name| !name.is_empty());
        self.module_path = name.unwrap_or_else(|| DEFAULT_MODULE_NAME.to_owned());
    }

    /// Infers the module name from the imports of the tested package. The name is the part of an
    /// import path that precedes a folder of the lab.
    fn infer_module_name(&self) -> Option<String> {
        let submitted_files = self.submitted_sources(&self.tested_folder);
        let course_files = self
            .course_sources
            .iter()
            .filter(|(file, _)| file.parent() == Some(&self.tested_folder));
        let texts = course_files.map(|(_, text)| text).chain(submitted_files.values());
        let imports = texts.flat_map(|text| GoFile::read(text).imports);
        let mut paths = imports.map(|import| import.text).filter(|path| !is_std_package(path));
        let module_prefix = |path: String| {
            let parts: Vec<&str> = path.split('/').collect();
            let folder_start = (0..parts.len()).find(|&start| {
                import_to_folder(&parts[start..].join("/"))
                    .is_some_and(|folder| self.has_sources(&folder))
            });
            let module = folder_start.map(|start| parts[..start].join("/"));
            module.filter(|module| import_to_folder(module).is_some())
        };
        paths.find_map(module_prefix)
    }

    /// Resolves `import`, which appears in a file in `folder`, to a folder in the lab. Returns
    /// `None` if the imported package is not part of the lab.
    pub(super) fn resolve_import(&self, folder: &Path, import: &str) -> Option<PathBuf> {
        if import.starts_with('.') {
            return resolve_relative(folder, import).filter(|target| self.has_sources(target));
        }
        let path = import_to_folder(import).filter(|_| !is_std_package(import))?;
        let vendored = Path::new("vendor").join(&path);
        if self.go_mod.requires(import) {
            // If the course requires the module, use only the course's vendored copy, so that a
            // student cannot replace the module.
            let may_use_vendor =
                self.package.course.is_none() || self.has_course_sources(&vendored);
            return Some(vendored).filter(|folder| may_use_vendor && self.has_sources(folder));
        }
        let strip_module = |module: &String| path.strip_prefix(module).ok().map(Path::to_owned);
        let inner_folders = self.go_mod.inner_modules.iter();
        let inner_folders = inner_folders.filter_map(|(module, folder)| {
            Some(folder.join(strip_module(module)?).components().collect())
        });
        // Also try the module name in the submission's `go.mod`, because a student may have renamed
        // the module.
        let module_folders =
            self.submitted_module.iter().chain([&self.module_path]).filter_map(strip_module);
        // As the last option, treat the import path itself as a folder, because code from before Go
        // modules imports packages by folder name.
        inner_folders
            .chain(module_folders)
            .chain([vendored, path.clone()])
            .find(|folder| self.has_sources(folder))
    }

    /// Returns whether `import` may be a third-party package. The path becomes an argument of
    /// `go list`, so it is rejected if `go` could read it as a flag, a pattern or a file.
    pub(super) fn is_external_import(&self, import: &str) -> bool {
        let has_host = import.split('/').next().is_some_and(|host| host.contains('.'));
        let is_other_module = has_host && !Path::new(import).starts_with(&self.module_path);
        import_to_folder(import).is_some()
            && import.len() <= MAX_IMPORT_BYTES
            && self.external_imports.len() < MAX_FILES
            && import.starts_with(char::is_alphanumeric)
            && !import.contains("...")
            && (self.go_mod.requires(import) || (is_other_module && import.contains('/')))
    }
}
