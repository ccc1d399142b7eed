//! Where the toolkit is: in the workspace that this command was built in, or inside this command.

use std::cell::RefCell;
use std::path::{Path, PathBuf};

use toml::Table;

use super::embedded;
use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::Lab;

/// The toolkit's folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Toolkit {
    root: PathBuf,
    /// Where cargo builds unless it is told otherwise.
    target: PathBuf,
    /// Whether it is the one inside this command.
    pub(crate) is_embedded: bool,
}

impl Toolkit {
    /// The toolkit at `given`. Without that, the workspace that this command was built in, as long
    /// as it still stands there; an installed command brings its own.
    pub fn find(given: Option<&Path>) -> Result<Self> {
        match given.map(Path::to_owned).or_else(workspace_around).or_else(bundle_around) {
            None => Ok(Self { is_embedded: true, ..embedded::unpacked()? }),
            Some(root) => match root.canonicalize() {
                Ok(found) if is_toolkit(&found) => {
                    let target = found.join("target");
                    Ok(Self::at(found, target))
                }
                _ => Err(Stop::new(
                    SETUP,
                    format!(
                        "no toolkit in {}: expected its workspace there, with the package \
                         `harness`; name it with --toolkit DIR or GRADER_TOOLKIT",
                        root.display()
                    ),
                )),
            },
        }
    }

    /// The toolkit that a package is linked to: the one at `given`, or else the one inside this
    /// command. A workspace also holds the reference solutions, which nobody should find behind a
    /// link in a new package.
    pub(crate) fn to_link(given: Option<&Path>) -> Result<Self> {
        if given.is_some() {
            return Self::find(given);
        }
        let toolkit = embedded::unpacked()?;
        if let Ok(command) = std::env::current_exe() {
            // For the crate `labtest`, which looks in `PATH` without it.
            let file = toolkit.root.join("grader.path");
            let _ = files::write_if_changed(&file, command.as_os_str().as_encoded_bytes());
        }
        Ok(toolkit)
    }

    /// The toolkit in `root`, which builds in `target`.
    pub fn at(root: PathBuf, target: PathBuf) -> Self {
        Self { root, target, is_embedded: false }
    }

    /// The toolkit's folder, absolute.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// The folder of one of its packages, where its `Cargo.toml` has it.
    pub fn package(&self, name: &str) -> PathBuf {
        package(&self.root, name)
    }

    /// Whether `folder` is the toolkit's own.
    pub(crate) fn is_at(&self, folder: &Path) -> bool {
        folder.canonicalize().is_ok_and(|folder| folder == self.root)
    }

    /// The reference solutions of all labs, as one submission; only a clone has them.
    pub fn reference(&self) -> Option<PathBuf> {
        Some(self.package("reference")).filter(|folder| folder.join("Cargo.toml").is_file())
    }

    /// The folder of `lab`, with its bugs and variants.
    pub fn folder_of(&self, lab: &Lab) -> PathBuf {
        lab.folder.clone().unwrap_or_else(|| self.root.join("labs").join(lab.name))
    }

    /// The solution of the lab of this name whose rules can be broken, if there is one: package and
    /// folder.
    pub fn breakable(&self, lab: &str) -> Option<(String, PathBuf)> {
        let name = format!("broken-{lab}");
        let folder = self.package(&name);
        folder.join("Cargo.toml").is_file().then_some((name, folder))
    }

    /// Where submissions are built. `labrt` knows a submission's files by this path.
    pub fn programs(&self) -> PathBuf {
        self.target().join("grader/programs")
    }

    /// Where cargo builds: `CARGO_TARGET_DIR`, or else a folder of the toolkit's own. Builds also
    /// respect cargo's setting `build.build-dir`.
    pub fn target(&self) -> PathBuf {
        match std::env::var_os("CARGO_TARGET_DIR") {
            Some(folder) if !folder.is_empty() => {
                std::path::absolute(&folder).unwrap_or_else(|_| folder.into())
            }
            _ => self.target.clone(),
        }
    }
}

/// Whether there is a toolkit in `root`.
pub fn is_toolkit(root: &Path) -> bool {
    ["harness", "contracts"].iter().all(|name| package(root, name).join("Cargo.toml").is_file())
}

/// Whether `root` is a copy of the toolkit, or of a part with its templates.
pub fn is_copy(root: &Path) -> bool {
    root.join("grader/templates").is_dir() || (root.join("engine").is_dir() && is_toolkit(root))
}

/// The folder of a package of the workspace in `root`: what `[workspace.dependencies]` says, so
/// that nobody else has to know it.
pub fn package(root: &Path, name: &str) -> PathBuf {
    // Every command asks several times, and to parse the manifest takes milliseconds.
    thread_local!(static LAST: RefCell<(String, Table)> = RefCell::default());
    let text = files::text(&root.join("Cargo.toml"), SETTINGS_CAP, Links::Followed);
    let text = text.unwrap_or_default();
    LAST.with_borrow_mut(|(last, manifest)| {
        if *last != text {
            (*manifest, *last) = (text.parse().unwrap_or_default(), text);
        }
        let dependencies = manifest.get("workspace").and_then(|all| all.get("dependencies"));
        let path = dependencies.and_then(|all| all.get(name)?.get("path")?.as_str());
        root.join(path.unwrap_or(name))
    })
}

/// The workspace that this command was built in, if the command still lies in it, or is called from
/// there: cargo may build elsewhere.
fn workspace_around() -> Option<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().ok()?;
    let is_inside = |place: std::io::Result<PathBuf>| {
        place.and_then(|place| place.canonicalize()).is_ok_and(|place| place.starts_with(&root))
    };
    let is_here = is_inside(std::env::current_exe()) || is_inside(std::env::current_dir());
    is_here.then_some(root)
}

/// The toolkit into which `grader/build/all.sh` has put this command, which was built elsewhere.
fn bundle_around() -> Option<PathBuf> {
    let command =
        std::env::current_exe().ok().filter(|it| it.ends_with("target/release/grader"))?;
    command.ancestors().nth(3).filter(|root| is_toolkit(root)).map(Path::to_owned)
}
