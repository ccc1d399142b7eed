//! A submission's package, as far as its `Cargo.toml` says what it is.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
pub use handin::NoPackage;
use protocol::{cut, harmless};

use crate::files::{self, Links, SETTINGS_CAP};

/// The file in which a submission in any language says how its servers are started.
pub const SERVERS: &str = "node.toml";

/// A submission's package.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Package {
    /// Name of the package in its `Cargo.toml`.
    pub name: String,
    /// Folder of the package, absolute.
    pub path: PathBuf,
}

impl Package {
    /// The package in the folder `path`, or whose `Cargo.toml` is `path`.
    pub fn read(path: &Path) -> Result<Self> {
        let folder = match path.file_name() {
            Some(file) if file == "Cargo.toml" => path.parent().unwrap_or(path),
            _ => path,
        };
        let none_in = |folder: &Path| format!("no submission in {}", folder.display());
        let path = folder.canonicalize().with_context(|| none_in(folder))?;
        let manifest = Manifest::read(&path).with_context(|| none_in(&path))?;
        let Some(name) = manifest.name().map(|name| cut(&harmless::line(&cut(name)))) else {
            let none = none_in(&path);
            bail!("{none}: its Cargo.toml has no [package]; name the package's own folder");
        };
        ensure!(
            manifest.is_submission(),
            "`{name}` in {} is not a submission: it does not depend on `contracts`; a submission \
             is a library with `pub fn submission() -> contracts::Submission`",
            path.display()
        );
        Ok(Self { name, path })
    }
}

/// The submission's package that `folder` lies in: the nearest one upwards, itself included. Each
/// Go module may be a submission, and so is what says how its servers are started.
pub fn around(folder: &Path) -> Option<&Path> {
    let has = |up: &Path, file: &str| up.join(file).symlink_metadata().is_ok();
    let mut all = folder.ancestors();
    all.find(|up| may_be_submission(up) || has(up, "go.mod") || has(up, SERVERS))
}

/// Whether the package in `folder` is a submission, or may be one: its `Cargo.toml` cannot be read.
pub fn may_be_submission(folder: &Path) -> bool {
    match Manifest::read(folder) {
        Ok(found) => found.is_submission(),
        Err(_) => folder.join("Cargo.toml").symlink_metadata().is_ok(),
    }
}

/// A `Cargo.toml`, as far as it matters here.
struct Manifest(toml::Table);

impl Manifest {
    /// The one in `folder`.
    fn read(folder: &Path) -> Result<Self> {
        let text = files::text(&folder.join("Cargo.toml"), SETTINGS_CAP, Links::Refused)
            .map_err(|why| anyhow!("its Cargo.toml {why}"))?;
        text.parse().map(Self).map_err(|error: toml::de::Error| {
            let line = files::line_at(&text, error.span().map_or(0, |span| span.start));
            let why = cut(&harmless::line(&cut(error.message())));
            anyhow!("its Cargo.toml is not valid: line {line}: {why}")
        })
    }

    /// The package's name.
    fn name(&self) -> Option<&str> {
        self.0.get("package")?.get("name")?.as_str()
    }

    /// Whether it depends on the contracts.
    fn is_submission(&self) -> bool {
        let Some(dependencies) = self.0.get("dependencies").and_then(toml::Value::as_table) else {
            return false;
        };
        dependencies.iter().any(|(key, dependency)| {
            let renamed = dependency.get("package").and_then(toml::Value::as_str);
            renamed.unwrap_or(key) == "contracts"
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
    fn a_go_module_may_be_a_submission() {
        let folder = tempfile::tempdir().expect("a folder");
        let package = folder.path().join("raft");
        std::fs::create_dir(&package).expect("made");
        assert_eq!(around(&package), None);
        std::fs::write(folder.path().join("go.mod"), "module lab\n").expect("written");
        assert_eq!(around(&package), Some(folder.path()));
    }

    #[test]
    fn a_submission_depends_on_the_contracts() {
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
