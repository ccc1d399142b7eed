//! Copies the third-party packages that a lab imports, and instruments their loops so that the
//! loops take simulated time.
//!
//! A checker such as Porcupine computes until its timeout. That timeout would never expire if
//! computing took no simulated time. Go's `-overlay` flag cannot replace files in the module cache,
//! so `replace` directives in `go.mod` point to the copies instead.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::GoBuilder;
use super::inspection::Request;
use super::lab::{Lab, SourceFile};
use super::module::GO_MOD;
use crate::exit::Result;

/// Name of the subfolder of a build folder that contains the copies of third-party modules.
pub(super) const COPIES_FOLDER: &str = "dependencies";

/// Template for `go list -f`. For each third-party package, it prints the module's path, version
/// and folder, followed by the package's folder and files.
const GO_LIST_FORMAT: &str = "{{with .Module}}{{if not .Main}}\
    {{.Path}}\t{{.Version}}\t{{.Dir}}\t{{$.Dir}}\
    {{range $.GoFiles}}\t{{.}}{{end}}{{range $.CgoFiles}}\t{{.}}{{end}}\
    {{range $.IgnoredGoFiles}}\t{{.}}{{end}}{{range $.EmbedFiles}}\t{{.}}{{end}}\
    {{range $.SFiles}}\t{{.}}{{end}}{{range $.CFiles}}\t{{.}}{{end}}\
    {{range $.HFiles}}\t{{.}}{{end}}{{end}}{{end}}";

impl GoBuilder<'_> {
    /// Makes the module in `sources` use copies of its third-party packages, with instrumented
    /// loops. The modules must already be downloaded and verified against `go.sum`.
    pub(super) fn instrument_dependencies(&self, lab: &Lab, sources: &Path) -> Result<()> {
        let mut list_command = self.unsandboxed_go(sources);
        list_command.args([
            "list",
            "-e",
            "-deps",
            "-mod=readonly",
            "-buildvcs=false",
            "-f",
            GO_LIST_FORMAT,
        ]);
        list_command.args(&lab.external_imports).env("GOPROXY", "off").env("GONOPROXY", "none");
        let packages = self.output_lines(&mut list_command)?;
        let io_error = |error| self.build_folder_error(&error);
        let files = replace_with_copies(&packages, sources).map_err(io_error)?;
        let request =
            Request { files: files.iter().collect(), is_seeded: true, ..Request::default() };
        let inspection = self.inspect(&request, &lab.root)?;
        for (path, file) in &files {
            let text = inspection.instrumented(path, &file.text);
            fs::write(sources.join(path), text).map_err(io_error)?;
        }
        Ok(())
    }
}

/// Copies `packages`, and adds `replace` directives for the copies to the `go.mod` in `sources`.
/// Each element of `packages` is a line in [`GO_LIST_FORMAT`]. Returns the copied Go files, by
/// their paths relative to `sources`.
fn replace_with_copies(
    packages: &[String],
    sources: &Path,
) -> io::Result<BTreeMap<PathBuf, SourceFile>> {
    let mut go_files = BTreeMap::new();
    let go_mod_path = sources.join(GO_MOD);
    let original = fs::read_to_string(&go_mod_path)?;
    let mut text = original.clone();
    for line in packages {
        let [module, version, root, folder, files @ ..] = &line.split('\t').collect::<Vec<_>>()[..]
        else {
            continue;
        };
        let directive = format!("replace {module} {version} =>");
        let Ok(path_in_module) = Path::new(folder).strip_prefix(root) else { continue };
        // Skip a module that `go.mod` already replaces, because two replacements of the same
        // version would conflict.
        if root.is_empty() || original.contains(&directive) {
            continue;
        }
        let relative = format!("../{COPIES_FOLDER}/{}", module.replace('/', "+"));
        let copy = sources.join(&relative);
        if !copy.exists() {
            // Generate a `go.mod` if the module has none. Code that is older than Go modules lacks
            // this file.
            let go_mod = fs::read(Path::new(root).join(GO_MOD));
            write_with_parents(
                copy.join(GO_MOD),
                &go_mod.unwrap_or_else(|_| format!("module {module}\n").into()),
            )?;
            let _ = writeln!(text, "{directive} {relative:?}");
        }
        for file in files.iter().map(Path::new) {
            let bytes = fs::read(Path::new(folder).join(file))?;
            let path = Path::new(&relative).join(path_in_module).join(file);
            write_with_parents(sources.join(&path), &bytes)?;
            if let (true, Ok(text)) = (crate::plan::is_source(file), String::from_utf8(bytes)) {
                go_files.insert(path, SourceFile { text, is_from_course: true });
            }
        }
    }
    fs::write(go_mod_path, text)?;
    Ok(go_files)
}

fn write_with_parents(file: PathBuf, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(file.parent().unwrap_or(&file))?;
    fs::write(file, bytes)
}
