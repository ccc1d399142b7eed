//! Provides a temporary folder for each test, and helpers that read files.

use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

/// A temporary folder for one test. The folder is deleted when this value is dropped.
#[derive(Debug)]
pub struct Folder(TempDir);

impl Default for Folder {
    fn default() -> Self {
        Self(tempfile::tempdir().expect("a folder"))
    }
}

impl Folder {
    /// Creates a temporary folder in `parent` that other users can read, such as the users that
    /// sandboxed runs switch to.
    pub fn open_in(parent: &Path) -> Self {
        let permissions = Permissions::from_mode(0o755);
        Self(
            tempfile::Builder::new().permissions(permissions).tempdir_in(parent).expect("a folder"),
        )
    }

    /// Returns the path of the temporary folder.
    pub fn root(&self) -> &Path {
        self.0.path()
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
