//! Provides a temporary folder for each test, and helpers that read files.

use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use tempfile::{Builder, TempDir};

use crate::campaign;

/// The start of the name of each temporary folder. A caller's `TMPDIR` may contain a space, so all
/// tests work with such a path.
const NAME_PREFIX: &str = "t ";

/// A temporary folder for one test. The folder is deleted when this value is dropped.
#[derive(Debug)]
pub struct Folder {
    temp: TempDir,
    /// Number of commands that have been given a seed.
    commands: AtomicU64,
}

impl Default for Folder {
    fn default() -> Self {
        Self::create(&mut Builder::new(), &std::env::temp_dir())
    }
}

impl Folder {
    /// Creates a temporary folder in `parent` that other users can read, such as the users that
    /// sandboxed runs switch to.
    pub fn open_in(parent: &Path) -> Self {
        Self::create(Builder::new().permissions(Permissions::from_mode(0o755)), parent)
    }

    fn create(builder: &mut Builder<'_, '_>, parent: &Path) -> Self {
        let temp = builder.prefix(NAME_PREFIX).tempdir_in(parent).expect("a folder");
        Self { temp, commands: AtomicU64::new(0) }
    }

    /// Replaces the environment of `command`, so that the settings of a developer or a CI service
    /// cannot affect the test. Temporary files and the history of `grader` stay in this folder.
    ///
    /// Each command gets a different seed in place of a random seed. The sequence of these seeds is
    /// the same whenever the test runs.
    pub fn isolate<'a>(&self, command: &'a mut Command) -> &'a mut Command {
        // The odd factor spreads consecutive numbers over all 64 bits.
        let number = campaign::seed().wrapping_add(self.commands.fetch_add(1, Relaxed));
        let seed = number.wrapping_mul(0x9e37_79b9_7f4a_7c15);
        command
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap_or_default())
            .env("TMPDIR", self.root())
            .env("GRADER_HISTORY", self.path("history"))
            .env(campaign::SEED_VAR, seed.to_string())
    }

    /// Returns the path of the temporary folder.
    pub fn root(&self) -> &Path {
        self.temp.path()
    }

    /// Returns the path of `file` inside the temporary folder.
    pub fn path(&self, file: &str) -> PathBuf {
        self.root().join(file)
    }

    /// Writes `file`, creating its parent folders if needed, and returns its path.
    pub fn write(&self, file: &str, contents: &(impl AsRef<[u8]> + ?Sized)) -> PathBuf {
        let path = self.create_parent_folders(file);
        fs::write(&path, contents).expect("written");
        path
    }

    /// Writes an executable script, and returns its path.
    ///
    /// A subprocess writes the file. Otherwise a process that another test spawns could inherit the
    /// open file descriptor, and Linux refuses to execute a file that is open for writing.
    pub fn write_program(&self, file: &str, script: &str) -> PathBuf {
        let path = self.create_parent_folders(file);
        let mut writer = Command::new("sh")
            .args(["-c", "cat > \"$0\" && chmod 755 \"$0\""])
            .arg(&path)
            .stdin(Stdio::piped())
            .spawn()
            .expect("a shell");
        writer.stdin.take().expect("a pipe").write_all(script.as_bytes()).expect("written");
        assert!(writer.wait().expect("ended").success());
        path
    }

    fn create_parent_folders(&self, file: &str) -> PathBuf {
        let path = self.path(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        path
    }
}

/// Returns the contents of `file` as a string.
pub fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// Returns the sorted names of the entries in `folder`. Returns an empty list if the folder does
/// not exist.
pub fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names: Vec<String> =
        entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

/// Implements `Deref` for `$type`, so that it has the methods of the [`Folder`] in its field
/// `$field`.
#[macro_export]
macro_rules! deref_to_folder {
    ($type:ty, $field:tt) => {
        impl std::ops::Deref for $type {
            type Target = $crate::Folder;

            fn deref(&self) -> &Self::Target {
                &self.$field
            }
        }
    };
}
