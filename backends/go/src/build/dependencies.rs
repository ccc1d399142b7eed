//! Copies of the packages that a lab takes from other modules, with loops that count.
//!
//! A checker such as Porcupine computes until its timeout, which would never come if that took no
//! time. Go allows no overlay in its module cache, so the copies replace the modules.

use std::fmt::Write;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::lab::Lab;
use super::module::MODULE;
use super::spins::Spins;
use super::{GoBuilder, loops};
use crate::exit::Result;

/// The folder of a stage with the copies.
pub(super) const COPIES: &str = "dependencies";

/// For each package of another module: the module's path, version and folder, and the package's
/// folder and files.
const FORMAT: &str = "{{with .Module}}{{if not .Main}}{{.Path}}\t{{.Version}}\t{{.Dir}}\t{{$.Dir}}\
    {{range $.GoFiles}}\t{{.}}{{end}}{{range $.CgoFiles}}\t{{.}}{{end}}\
    {{range $.IgnoredGoFiles}}\t{{.}}{{end}}{{range $.EmbedFiles}}\t{{.}}{{end}}\
    {{range $.SFiles}}\t{{.}}{{end}}{{range $.CFiles}}\t{{.}}{{end}}\
    {{range $.HFiles}}\t{{.}}{{end}}{{end}}{{end}}";

impl GoBuilder<'_> {
    /// Makes the module in `sources` use such copies. The modules have been fetched, and checked
    /// against `go.sum`.
    pub(super) fn count_in_dependencies(&self, lab: &Lab, sources: &Path) -> Result<()> {
        let mut list = self.own_go(sources);
        list.args(["list", "-e", "-deps", "-mod=readonly", "-buildvcs=false", "-f", FORMAT]);
        list.args(&lab.foreign).env("GOPROXY", "off").env("GONOPROXY", "none");
        let packages = self.lines(&mut list)?;
        replace(&packages, sources).map_err(|error| self.failed(&error))
    }
}

/// Copies the `packages`, a line of [`FORMAT`] each, and names them in the `go.mod` in `sources`.
fn replace(packages: &[String], sources: &Path) -> io::Result<()> {
    let main = sources.join(MODULE);
    let original = fs::read_to_string(&main)?;
    let mut text = original.clone();
    for line in packages {
        let [module, version, root, folder, files @ ..] = &line.split('\t').collect::<Vec<_>>()[..]
        else {
            continue;
        };
        let directive = format!("replace {module} {version} =>");
        let Ok(inside) = Path::new(folder).strip_prefix(root) else { continue };
        // Two replacements of one version would conflict.
        if root.is_empty() || original.contains(&directive) {
            continue;
        }
        let relative = format!("../{COPIES}/{}", module.replace('/', "+"));
        let copy = sources.join(&relative);
        if !copy.exists() {
            // Modules from before there were any have no such file.
            let own = fs::read(Path::new(root).join(MODULE));
            write(copy.join(MODULE), &own.unwrap_or_else(|_| format!("module {module}\n").into()))?;
            let _ = writeln!(text, "{directive} {relative:?}");
        }
        for file in files.iter().map(Path::new) {
            let mut bytes = fs::read(Path::new(folder).join(file))?;
            if let (true, Ok(source)) = (crate::plan::is_source(file), str::from_utf8(&bytes)) {
                bytes = loops::counted(file, source, &Spins::default()).into();
            }
            write(copy.join(inside).join(file), &bytes)?;
        }
    }
    fs::write(main, text)
}

fn write(file: PathBuf, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(file.parent().unwrap_or(&file))?;
    fs::write(file, bytes)
}
