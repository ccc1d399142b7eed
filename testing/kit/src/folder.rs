//! The files of one test.

use std::fs::{self, Permissions};
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

/// A folder of its own for one test, which is removed with this value.
#[derive(Debug)]
pub struct Folder(TempDir);

impl Default for Folder {
    fn default() -> Self {
        Self(tempfile::tempdir().expect("a folder"))
    }
}

impl Folder {
    /// A folder in `place` that other users can enter, such as those that runs have.
    pub fn open_in(place: &Path) -> Self {
        let open = Permissions::from_mode(0o755);
        Self(tempfile::Builder::new().permissions(open).tempdir_in(place).expect("a folder"))
    }

    /// The folder's own path.
    pub fn root(&self) -> &Path {
        self.0.path()
    }

    /// The path of `file` in it.
    pub fn path(&self, file: &str) -> PathBuf {
        self.root().join(file)
    }

    /// Writes `file` and the folders above it, and returns its path.
    pub fn write(&self, file: &str, contents: &(impl AsRef<[u8]> + ?Sized)) -> PathBuf {
        let path = self.prepare(file);
        fs::write(&path, contents).expect("written");
        path
    }

    /// Writes an executable script. Another process does it: a process that another test starts
    /// would inherit our descriptor, and nobody can start a file that is open for writing.
    pub fn write_program(&self, file: &str, script: &str) -> PathBuf {
        let path = self.prepare(file);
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

    fn prepare(&self, file: &str) -> PathBuf {
        let path = self.path(file);
        fs::create_dir_all(path.parent().expect("a folder")).expect("made");
        path
    }
}

/// The text of `file`.
pub fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

/// The sorted names in `folder`; none if it does not exist.
pub fn names(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let mut names: Vec<String> =
        entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    names
}

/// Gives a type that starts one command the methods of the [`Folder`] in its `$field`.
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
