//! Finds the external programs and scripts that browser tests need.

use std::env;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};

use thiserror::Error;

use crate::chromium::BrowserPool;

/// The environment variable that makes a missing browser a test failure. CI sets it to `require`,
/// so that browser tests are not skipped.
pub const VARIABLE: &str = "LAB_BROWSER";

/// Instructions for installing the required programs and scripts on Debian.
const INSTALL_HINT: &str = "`apt-get install chromium chromium-driver` and `npm ci --prefix \
                             testing/browser` bring what is missing";

/// The error for a required program or script that is not installed.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("there is no {0}; {INSTALL_HINT}")]
pub struct Missing(String);

/// The paths of the programs and scripts that browser tests need, and a pool of idle browsers.
#[derive(Clone, Debug)]
pub struct BrowserTools {
    pub(crate) chromedriver: PathBuf,
    pub(crate) chromium: PathBuf,
    pub(crate) axe: PathBuf,
    tap_parser: PathBuf,
    pub(crate) browser_pool: BrowserPool,
}

impl BrowserTools {
    /// Finds the programs and scripts that browser tests need.
    ///
    /// # Errors
    ///
    /// Fails if a program or script is missing. The error message names it and explains how to
    /// install it.
    pub fn find() -> Result<Self, Missing> {
        let path = env::var_os("PATH").unwrap_or_default();
        let program =
            |name: &str| find_on_path(&path, name).ok_or_else(|| Missing(format!("`{name}`")));
        let script = |name: &str| {
            let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("node_modules").join(name);
            if file.is_file() { Ok(file) } else { Err(Missing(file.display().to_string())) }
        };
        Ok(Self {
            chromedriver: program("chromedriver")?,
            chromium: program("chromium")?,
            axe: script("axe-core/axe.min.js")?,
            tap_parser: script(".bin/tap-parser")?,
            browser_pool: BrowserPool::default(),
        })
    }

    /// Returns the path of the `tap-parser` script from npm, which is run with `node`.
    pub fn tap_parser(&self) -> &Path {
        &self.tap_parser
    }

    /// Returns whether browser tests must fail, instead of being skipped, if a tool is missing.
    pub fn is_required() -> bool {
        env::var_os(VARIABLE).is_some_and(|value| value == "require")
    }
}

/// Returns the first file called `name` in the folders of `path`, which has the format of `PATH`.
fn find_on_path(path: &OsStr, name: &str) -> Option<PathBuf> {
    env::split_paths(path).map(|folder| folder.join(name)).find(|file| file.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn find_on_path_returns_the_first_matching_program() {
        let folders = [tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap()];
        let path = env::join_paths(folders.iter().map(tempfile::TempDir::path)).unwrap();
        assert_eq!(find_on_path(&path, "chromium"), None);
        let files = folders.each_ref().map(|folder| folder.path().join("chromium"));
        for file in files.iter().rev() {
            std::fs::write(file, "").unwrap();
            assert_eq!(find_on_path(&path, "chromium").as_ref(), Some(file));
        }
    }
}
