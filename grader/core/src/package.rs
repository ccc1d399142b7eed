//! Identifies the Rust package of a submission from its `Cargo.toml`.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
pub use handin::NoPackage;
use protocol::{cut, harmless};

use crate::files::{self, Links, SETTINGS_CAP};

/// Name of the file that specifies how to start the servers of a submission in any language.
pub const NODE_MANIFEST: &str = "node.toml";

/// The Rust package of a submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Package {
    /// Name of the package in its `Cargo.toml`.
    pub name: String,
    /// Absolute path of the package's folder.
    pub path: PathBuf,
}

impl Package {
    /// Reads the package at `path`, which is either the package's folder or its `Cargo.toml`.
    pub fn read(path: &Path) -> Result<Self> {
        let folder = match path.file_name() {
            Some(file) if file == "Cargo.toml" => path.parent().unwrap_or(path),
            _ => path,
        };
        let not_found_message = |folder: &Path| format!("no submission in `{}`", folder.display());
        let path = folder.canonicalize().with_context(|| not_found_message(folder))?;
        let manifest = Manifest::read(&path).with_context(|| not_found_message(&path))?;
        let Some(name) = manifest.name().map(|name| cut(&harmless::line(&cut(name)))) else {
            let message = not_found_message(&path);
            bail!(
                "{message}: the folder's Cargo.toml has no [package] section. Specify the folder \
                 of the submission's package instead"
            );
        };
        ensure!(
            manifest.is_submission(),
            "the package `{name}` in `{}` is not a submission, because it does not depend on the \
             crate `contracts`. A submission is a library that depends on `contracts` and exports \
             `pub fn submission() -> contracts::Submission`",
            path.display()
        );
        Ok(Self { name, path })
    }
}

/// Returns the nearest submission folder that contains `folder`, which may be `folder` itself. Any
/// Go module and any folder with a `node.toml` is also treated as a submission.
pub fn enclosing_submission(folder: &Path) -> Option<&Path> {
    let has_file = |ancestor: &Path, file: &str| ancestor.join(file).symlink_metadata().is_ok();
    let mut ancestors = folder.ancestors();
    ancestors.find(|ancestor| {
        may_be_submission(ancestor)
            || has_file(ancestor, "go.mod")
            || has_file(ancestor, NODE_MANIFEST)
    })
}

/// Returns whether the package in `folder` is a submission. Also returns `true` if its `Cargo.toml`
/// exists but cannot be read.
pub fn may_be_submission(folder: &Path) -> bool {
    match Manifest::read(folder) {
        Ok(manifest) => manifest.is_submission(),
        Err(_) => folder.join("Cargo.toml").symlink_metadata().is_ok(),
    }
}

/// A parsed `Cargo.toml`. Unlike `build::manifest`, this type does not validate the manifest. A
/// package with forbidden keys must still be found, so that its build can report these keys.
struct Manifest(toml::Table);

impl Manifest {
    /// Reads and parses the `Cargo.toml` in `folder`.
    fn read(folder: &Path) -> Result<Self> {
        let text = files::text(&folder.join("Cargo.toml"), SETTINGS_CAP, Links::Refused)
            .map_err(|reason| anyhow!("the file Cargo.toml {reason}"))?;
        text.parse().map(Self).map_err(|error: toml::de::Error| {
            let line = files::line_at(&text, error.span().map_or(0, |span| span.start));
            let reason = cut(&harmless::line(&cut(error.message())));
            anyhow!("Cargo.toml has an error on line {line}: {reason}")
        })
    }

    /// Returns the package name, or `None` if the manifest has no `package.name`.
    fn name(&self) -> Option<&str> {
        self.0.get("package")?.get("name")?.as_str()
    }

    /// Returns whether the package depends on the `contracts` crate, which makes it a submission.
    fn is_submission(&self) -> bool {
        let Some(dependencies) = self.0.get("dependencies").and_then(toml::Value::as_table) else {
            return false;
        };
        dependencies.iter().any(|(key, dependency)| {
            let package_name = dependency.get("package").and_then(toml::Value::as_str);
            package_name.unwrap_or(key) == "contracts"
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn manifest(text: &str) -> Manifest {
        Manifest(text.parse().expect("valid"))
    }

    #[test]
    fn go_module_is_recognized_as_a_submission() {
        let folder = tempfile::tempdir().expect("a folder");
        let package = folder.path().join("raft");
        std::fs::create_dir(&package).expect("made");
        assert_eq!(enclosing_submission(&package), None);
        std::fs::write(folder.path().join("go.mod"), "module lab\n").expect("written");
        assert_eq!(enclosing_submission(&package), Some(folder.path()));
    }

    #[test]
    fn only_packages_that_depend_on_the_contracts_crate_are_submissions() {
        let plain = "[package]\nname = 'me'\n[dependencies]\ncontracts.workspace = true";
        assert!(manifest(plain).is_submission());
        assert_eq!(manifest(plain).name(), Some("me"));
        assert!(
            manifest("[dependencies]\nc = { package = 'contracts', path = '.' }").is_submission()
        );
        assert!(!manifest("[dependencies]\nserde = '1'").is_submission());
        assert!(!manifest("[workspace]\nmembers = []").is_submission());
        assert!(!manifest("[dependencies]\ncontracts = { package = 'other' }").is_submission());
    }
}
