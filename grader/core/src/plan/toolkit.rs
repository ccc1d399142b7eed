//! Locates the toolkit. It is either the workspace in which `grader` was built, or a copy that is
//! embedded in the `grader` executable.

use std::cell::RefCell;
use std::path::{Path, PathBuf};

use etcetera::base_strategy::{BaseStrategy, Xdg};
use grader_base::cache::storage_error;
use toml::Table;

use crate::embedded;
use crate::exit::{Result, SETUP, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::Lab;

/// The location of the toolkit's source code and of its build output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Toolkit {
    root: PathBuf,
    /// Cargo's target directory, unless `CARGO_TARGET_DIR` overrides it.
    default_target_dir: PathBuf,
    /// Whether this toolkit is the copy that is embedded in the `grader` executable.
    pub(crate) is_embedded: bool,
}

impl Toolkit {
    /// Returns the toolkit at `explicit_root`.
    ///
    /// Without that path, uses the workspace in which `grader` was built, if the executable or the
    /// current directory is inside that workspace. The next choice is a toolkit that contains this
    /// executable as `target/release/grader`. The last choice is the embedded toolkit.
    pub(crate) fn find(explicit_root: Option<&Path>) -> Result<Self> {
        match explicit_root
            .map(Path::to_owned)
            .or_else(enclosing_workspace)
            .or_else(enclosing_bundle)
        {
            None => Ok(Self { is_embedded: true, ..unpack_embedded()? }),
            Some(root) => match root.canonicalize() {
                Ok(real_root) if is_toolkit(&real_root) => {
                    let target = real_root.join("target");
                    Ok(Self::new(real_root, target))
                }
                _ => Err(Stop::new(
                    SETUP,
                    format!(
                        "the folder `{}` does not contain the toolkit (the grader's Cargo \
                         workspace, with the package `harness`). Specify the toolkit's folder with \
                         `--toolkit DIR` or `GRADER_TOOLKIT`",
                        root.display()
                    ),
                )),
            },
        }
    }

    /// Returns the toolkit that the symlink in a new package points to. This is the toolkit at
    /// `explicit_root`, or by default the embedded toolkit.
    ///
    /// The default is not the workspace, because the symlink would expose the reference solutions.
    pub(crate) fn find_for_linking(explicit_root: Option<&Path>) -> Result<Self> {
        if explicit_root.is_some() {
            return Self::find(explicit_root);
        }
        let toolkit = unpack_embedded()?;
        if let Ok(command) = std::env::current_exe() {
            // Record the path of this executable for the crate `labtest`, which otherwise searches
            // `PATH` for `grader`.
            let file = toolkit.root.join("grader.path");
            let _ = files::write_if_changed(&file, command.as_os_str().as_encoded_bytes());
        }
        Ok(toolkit)
    }

    /// Creates a toolkit with its sources in `root` and its cargo target directory in `target`.
    pub fn new(root: PathBuf, target: PathBuf) -> Self {
        Self { root, default_target_dir: target, is_embedded: false }
    }

    /// Returns the absolute path of the toolkit's folder.
    pub fn root(&self) -> &Path {
        &self.root
    }

    /// Returns the folder of the toolkit's package `name`, as specified in the workspace's
    /// `Cargo.toml`.
    pub fn package_folder(&self, name: &str) -> PathBuf {
        package_folder(&self.root, name)
    }

    /// Returns whether `folder` is the toolkit's root folder.
    pub(crate) fn is_root(&self, folder: &Path) -> bool {
        folder.canonicalize().is_ok_and(|folder| folder == self.root)
    }

    /// Returns the folder of the package that combines the reference solutions of all labs. Only a
    /// clone of the repository has this package.
    pub(crate) fn reference_folder(&self) -> Option<PathBuf> {
        Some(self.package_folder("reference")).filter(|folder| folder.join("Cargo.toml").is_file())
    }

    /// Returns the folder of `lab`, which also contains the lab's bugs and variants.
    pub fn lab_folder(&self, lab: &Lab) -> PathBuf {
        lab.folder.clone().unwrap_or_else(|| self.root.join("labs").join(lab.name))
    }

    /// Returns the name and the folder of the package `broken-<lab>`, which is a solution with
    /// selectable bugs. Returns `None` if `lab` has no such package.
    pub fn breakable_solution(&self, lab: &str) -> Option<(String, PathBuf)> {
        let name = format!("broken-{lab}");
        let folder = self.package_folder(&name);
        folder.join("Cargo.toml").is_file().then_some((name, folder))
    }

    /// Returns the root folder of the [build cache](grader_base::cache) for this toolkit.
    pub fn cache_root(&self) -> PathBuf {
        self.target_dir().join("grader")
    }

    /// Returns the folder in which submissions are built. `labrt` recognizes a submission's files
    /// by this path.
    pub fn programs_folder(&self) -> PathBuf {
        self.cache_root().join("programs")
    }

    /// Returns cargo's target directory, which is `CARGO_TARGET_DIR` if set and the toolkit's
    /// default otherwise. Builds also respect cargo's setting `build.build-dir`.
    pub fn target_dir(&self) -> PathBuf {
        match std::env::var_os("CARGO_TARGET_DIR") {
            Some(folder) if !folder.is_empty() => {
                std::path::absolute(&folder).unwrap_or_else(|_| folder.into())
            }
            _ => self.default_target_dir.clone(),
        }
    }
}

/// Unpacks the embedded toolkit and returns it.
///
/// Every call checks the metadata of all files, and restores damaged or missing files.
fn unpack_embedded() -> Result<Toolkit> {
    let folders = Xdg::new().map_err(|_| {
        let message = "cannot choose a folder to unpack the toolkit into, because `HOME` is not \
                       set. Set `HOME`, or pass the folder of an existing toolkit with `--toolkit \
                       DIR`";
        Stop::new(SETUP, message)
    })?;
    let name = embedded::folder_name();
    let root = folders.data_dir().join("grader").join(&name);
    embedded::unpack(&root).map_err(|error| {
        if let Some(stop) = storage_error("data folder", &root, "XDG_DATA_HOME", &error) {
            return stop;
        }
        let root = root.display();
        let advice = "Give the current user permission to write to that folder, or set \
                      `XDG_DATA_HOME` to another folder";
        Stop::new(SETUP, format!("cannot unpack the toolkit to `{root}`: {error}. {advice}"))
    })?;
    Ok(Toolkit::new(root, folders.cache_dir().join("grader").join(name)))
}

/// Returns whether `root` is the root folder of a toolkit.
pub fn is_toolkit(root: &Path) -> bool {
    ["harness", "contracts"]
        .iter()
        .all(|name| package_folder(root, name).join("Cargo.toml").is_file())
}

/// Returns whether `root` is a copy of the toolkit, or a partial copy that contains the toolkit's
/// templates.
pub fn is_toolkit_copy(root: &Path) -> bool {
    root.join("grader/templates").is_dir() || (root.join("engine").is_dir() && is_toolkit(root))
}

/// Returns the folder of the package `name` in the workspace at `root`. The path is read from
/// `[workspace.dependencies]`, so that no other code needs to hard-code it.
pub fn package_folder(root: &Path, name: &str) -> PathBuf {
    // Cache the parsed manifest, because every command calls this function several times and
    // parsing takes milliseconds.
    thread_local!(static MANIFEST_CACHE: RefCell<(String, Table)> = RefCell::default());
    let text = files::text(&root.join("Cargo.toml"), SETTINGS_CAP, Links::Followed);
    let text = text.unwrap_or_default();
    MANIFEST_CACHE.with_borrow_mut(|(cached_text, manifest)| {
        if *cached_text != text {
            (*manifest, *cached_text) = (text.parse().unwrap_or_default(), text);
        }
        let dependencies =
            manifest.get("workspace").and_then(|workspace| workspace.get("dependencies"));
        let path = dependencies.and_then(|table| table.get(name)?.get("path")?.as_str());
        root.join(path.unwrap_or(name))
    })
}

/// Returns the workspace in which `grader` was built, if the executable or the current directory is
/// inside that workspace. The current directory is checked too, because cargo's target directory
/// may be elsewhere.
fn enclosing_workspace() -> Option<PathBuf> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().ok()?;
    let is_inside = |path: std::io::Result<PathBuf>| {
        path.and_then(|path| path.canonicalize()).is_ok_and(|path| path.starts_with(&root))
    };
    let is_in_workspace = is_inside(std::env::current_exe()) || is_inside(std::env::current_dir());
    is_in_workspace.then_some(root)
}

/// Returns the toolkit that contains this executable at `target/release/grader`. The script
/// `grader/build/all.sh` puts an executable that was built elsewhere at that path.
fn enclosing_bundle() -> Option<PathBuf> {
    let command = std::env::current_exe()
        .ok()
        .filter(|executable| executable.ends_with("target/release/grader"))?;
    command.ancestors().nth(3).filter(|root| is_toolkit(root)).map(Path::to_owned)
}
