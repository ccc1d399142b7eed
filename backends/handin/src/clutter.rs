//! The files and folders that systems, editors and tools leave beside a student's work.
//!
//! One list serves all languages: a student in Rust may well plot a log in Python. A name that is
//! missing here costs no points, since such a file is only copied and hashed in vain.

use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

use confine::walk;

/// Folders of version control, editors, caches and installed packages.
const FOLDERS: &str = ".git .hg .svn .jj .github .devcontainer .idea .vscode .vs .settings \
    .metadata .history .gradle .cache .direnv .pytest_cache .mypy_cache .ruff_cache .tox .nox \
    .hypothesis .ipynb_checkpoints .virtual_documents .eggs .ropeproject __pycache__ \
    __pypackages__ site-packages htmlcov node_modules target";

/// The tools that read one of these files leave their products in a folder `build` beside it.
const PROJECTS: [&str; 4] = ["setup.py", "pyproject.toml", "build.gradle", "build.gradle.kts"];

/// All that a virtual environment of Python has at its top, but for hidden files.
const ENVIRONMENT: &str = "pyvenv.cfg CACHEDIR.TAG bin etc include lib lib64 man scripts share";

/// Files of version control, editors, debuggers and measurements.
const FILES: &str = ".git .gitignore .gitattributes .classpath .project .coverage .python-version \
    .directory nohup.out coverage.out";

/// Endings of backups, logs and the like. WSL shows Windows's marks on downloads as files.
const ENDINGS: &str =
    "~ .swp .swo .bk .orig .rej .iml .code-workspace .log .prof .hprof :Zone.Identifier";

/// Whether an operating system made a file or a folder of this name.
#[doc(hidden)]
pub fn is_metadata(name: &OsStr) -> bool {
    let name = name.as_bytes();
    name.starts_with(b"._")
        || matches!(name, b"__MACOSX" | b".DS_Store" | b"Thumbs.db" | b"desktop.ini")
}

/// Whether `entry` is no part of anybody's work.
pub fn is_clutter(entry: &walk::Entry) -> bool {
    let name = entry.name().to_string_lossy();
    // Emacs marks an open file with a link `.#name`, and saves it to `#name#`.
    let is_of_emacs = name.starts_with(".#") || (name.starts_with('#') && name.ends_with('#'));
    is_metadata(entry.name())
        || if entry.kind.is_dir() {
            is_folder(&entry.path, entry.name())
        } else {
            is_of_emacs
                || FILES.split(' ').any(|file| name == file)
                || ENDINGS.split(' ').any(|ending| name.ends_with(ending))
        }
}

/// Whether a tool made `folder`, which is called `name`.
#[doc(hidden)]
pub fn is_folder(folder: &Path, name: &OsStr) -> bool {
    let has = |entry: &str| folder.join(entry).symlink_metadata().is_ok();
    let is_part = |entry: walk::Entry| {
        entry.is_hidden() || ENVIRONMENT.split(' ').any(|it| entry.name().eq_ignore_ascii_case(it))
    };
    FOLDERS.split(' ').any(|known| name == known)
        || name.as_bytes().ends_with(b".egg-info")
        || (name == "build" && PROJECTS.iter().any(|file| folder.with_file_name(file).exists()))
        || if has("pyvenv.cfg") {
            // `python3 -m venv .` makes one of the student's own folder.
            walk::entries(folder).all(is_part)
        } else {
            has("conda-meta") || has("CACHEDIR.TAG")
        }
}
