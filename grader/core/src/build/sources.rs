//! Reads the files that are needed to build a submission: its manifest and the Rust sources of its
//! library.
//!
//! The files are read into memory once. Symlinks and other special files are never followed, so
//! nothing outside of the package is read. The build works on a copy and writes nothing to the
//! submission's folder.

use std::ffi::OsStr;

use std::path::{Path, PathBuf};

use confine::files::Unreadable;
use confine::walk::Entry;
use grader_base::work::{Files, LeftOut, Rules};

use super::manifest::names::{PLAIN_PATH_RULE, is_plain_path};
use super::manifest::{Manifest, Refusal, inherited_edition};
use crate::files::{self, Links, SETTINGS_CAP};

/// The manifest and the source files of a Rust submission.
#[derive(Clone, Debug)]
pub struct Sources {
    /// The package's manifest.
    pub manifest: Manifest,
    /// The accepted files, sorted. Each entry has the path relative to the package, and the file's
    /// content.
    pub files: Vec<(PathBuf, String)>,
    /// The content of the package's rustfmt configuration file, if it has one. It does not affect
    /// the built program.
    pub rustfmt_config: Option<String>,
}

/// The possible names of a package's rustfmt configuration file.
const RUSTFMT_FILES: [&str; 2] = ["rustfmt.toml", ".rustfmt.toml"];

/// Maximum number of source files in a submission. This is more than any lab needs.
const MAX_FILES: usize = 1000;
/// Maximum total size of a submission's source files, in bytes.
const MAX_BYTES: u64 = 8 << 20;

impl Sources {
    /// Reads the manifest and the source files of the package in `folder`.
    ///
    /// # Errors
    /// Returns one `Refusal` for each file or manifest entry that is rejected.
    pub fn read(folder: &Path) -> Result<Self, Vec<Refusal>> {
        let refusal = |file: &str, why: String| Refusal { file: file.into(), line: None, why };
        let text = files::text(&folder.join(Manifest::FILE), SETTINGS_CAP, Links::Refused)
            .map_err(|why| vec![refusal(Manifest::FILE, format!("the file {why}"))])?;
        let parsed = Manifest::parse(&text, inherited_edition(folder));
        let (manifest, mut refusals) = match parsed {
            Ok(manifest) => (Some(manifest), Vec::new()),
            Err(refusals) => (None, refusals),
        };
        refusals.extend(forbidden_files(folder));
        let Some(manifest) = manifest else { return Err(refusals) };

        let root =
            manifest.library.components().next().map_or("src".as_ref(), |first| first.as_os_str());
        let (mut files, skipped) = collect_sources(folder, Path::new(root), &mut refusals);
        refusals.extend(skipped.into_iter().filter(|Refusal { file, .. }| {
            *file == manifest.library || files.iter().any(|(_, text)| may_reference(text, file))
        }));
        if refusals.is_empty() && !files.iter().any(|(file, _)| *file == manifest.library) {
            let library = manifest.library.display().to_string();
            let reason = "this file does not exist. A submission must be a library, and this file \
                          must be the library's root file";
            refusals.push(refusal(&library, reason.to_owned()));
        }
        if !refusals.is_empty() {
            return Err(refusals);
        }
        files.push((Manifest::FILE.into(), text));
        files.sort();
        let read_config = |file| files::text(&folder.join(file), SETTINGS_CAP, Links::Refused).ok();
        let rustfmt_config = RUSTFMT_FILES.iter().find_map(read_config);
        Ok(Self { manifest, files, rustfmt_config })
    }
}

/// Returns an error for each file in `folder` that would change how cargo builds the package. The
/// grader would ignore these files, but rejects them because their author expects them to have an
/// effect.
fn forbidden_files(folder: &Path) -> Vec<Refusal> {
    let forbidden = [
        ("build.rs", "a submission may not have a build script. Remove `build.rs`"),
        (".cargo", "a submission may not change cargo's configuration. Remove the `.cargo` folder"),
    ];
    let existing =
        forbidden.iter().filter(|(file, _)| folder.join(file).symlink_metadata().is_ok());
    existing
        .map(|(file, why)| Refusal { file: (*file).into(), line: None, why: (*why).into() })
        .collect()
}

/// Returns whether the source code `text` may include `file` as a module.
fn may_reference(text: &str, file: &Path) -> bool {
    let name = |part: Option<&OsStr>| part.unwrap_or_default().to_string_lossy().into_owned();
    let module = match name(file.file_stem()) {
        stem if stem == "mod" => name(file.parent().and_then(Path::file_name)),
        stem => stem,
    };
    text.contains(&format!("mod {module}")) || text.contains(&name(file.file_name()))
}

/// Reads the source files below `root` in `package`. Returns the accepted files, and an error for
/// each skipped file. Errors that always reject the submission, such as too many files, are added
/// to `refusals`.
///
/// A skipped file only matters if a module refers to it, because editors and operating systems
/// leave files behind that cargo never reads.
fn collect_sources(
    package: &Path,
    root: &Path,
    refusals: &mut Vec<Refusal>,
) -> (Vec<(PathBuf, String)>, Vec<Refusal>) {
    let refusal = |file: &Path, why: String| Refusal { file: file.to_owned(), line: None, why };
    let (mut sources, mut skipped) = (Vec::new(), Vec::new());
    if !package.join(root).symlink_metadata().is_ok_and(|metadata| metadata.is_dir()) {
        let reason = "the library's source folder is missing, or is a file or a symbolic link. Put \
                      the source files in a regular folder with this name";
        refusals.push(refusal(root, reason.into()));
        return (sources, skipped);
    }
    let is_rust = |path: &Path| path.extension() == Some("rs".as_ref());
    let should_read = |entry: &Entry| {
        (entry.kind.is_dir() && !entry.is_hidden())
            || entry.kind.is_symlink()
            || is_rust(&entry.relative)
    };
    let mut rules = Rules::default();
    (rules.takes, rules.links) = (&should_read, Links::Refused);
    (rules.files, rules.bytes) = (MAX_FILES, MAX_BYTES);
    let Files { taken, left_out, .. } = Files::read(&package.join(root), rules);
    let is_full = taken.len() == MAX_FILES;
    for (path, file) in taken {
        let path = root.join(path);
        let is_hidden =
            path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."));
        let reason = match String::from_utf8(file.bytes) {
            _ if is_hidden => {
                "the grader does not compile hidden files. Rename the file so that its name does \
                 not begin with a dot"
                    .into()
            }
            _ if !is_plain_path(&path) => format!("the path of a source file {PLAIN_PATH_RULE}"),
            Err(_) => format!("the file {}", Unreadable::NoText),
            Ok(text) => {
                sources.push((path, text));
                continue;
            }
        };
        skipped.push(refusal(&path, reason));
    }
    for (path, reason) in left_out {
        let path: PathBuf = root.join(path).components().collect();
        let limit_message = match reason {
            LeftOut::NoRoom if is_rust(&path) && !is_full => {
                format!(
                    "the submission's source files are larger than the limit of {} MiB in total. \
                     Remove the source files that you do not need",
                    MAX_BYTES >> 20
                )
            }
            LeftOut::NoRoom => format!(
                "the submission's source folder exceeds the limit of {MAX_FILES} files. Remove the \
                 files that you do not need"
            ),
            LeftOut::Unreadable(_) => {
                skipped.push(refusal(&path, format!("the file {reason}")));
                continue;
            }
        };
        refusals.push(refusal(Manifest::FILE.as_ref(), limit_message));
        break;
    }
    (sources, skipped)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::ffi::OsStrExt;
    use std::os::unix::fs::symlink;

    use super::*;

    /// Creates a temporary package with a library and the additional `files`.
    fn package(files: &[(&str, &str)]) -> tempfile::TempDir {
        let folder = tempfile::tempdir().expect("a folder");
        let manifest = ("Cargo.toml", "[package]\nname = 'me'\nedition = '2024'\n");
        for (file, text) in [manifest, ("src/lib.rs", "mod a;")].iter().chain(files) {
            let path = folder.path().join(file);
            fs::create_dir_all(path.parent().expect("a folder")).expect("made");
            fs::write(path, text).expect("written");
        }
        folder
    }

    fn error_text(folder: &Path) -> String {
        let refusals = Sources::read(folder).expect_err("refused");
        refusals.iter().map(Refusal::to_string).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn source_reader_collects_only_the_manifest_and_library_sources() {
        let folder = package(&[
            ("src/a.rs", ""),
            ("src/b/c.rs", ""),
            ("src/notes.txt", "x"),
            ("tests/suites.rs", ""),
            ("benches/b.rs", ""),
            ("target/x.rs", ""),
        ]);
        let sources = Sources::read(folder.path()).expect("taken");
        let names: Vec<&str> = sources.files.iter().filter_map(|(file, _)| file.to_str()).collect();
        assert_eq!(names, ["Cargo.toml", "src/a.rs", "src/b/c.rs", "src/lib.rs"]);
    }

    #[test]
    fn source_reader_rejects_symlinks() {
        let folder = package(&[]);
        symlink("/etc/passwd", folder.path().join("src/a.rs")).expect("linked");
        assert_eq!(
            error_text(folder.path()),
            "src/a.rs: the file is a symbolic link, which is not allowed. Replace the link with \
             the actual file or folder"
        );
        let folder = package(&[]);
        fs::remove_dir_all(folder.path().join("src")).expect("removed");
        symlink("/etc", folder.path().join("src")).expect("linked");
        assert!(error_text(folder.path()).starts_with(
            "src: the library's source folder is missing, or is a file or a symbolic link"
        ));
        let folder = package(&[]);
        fs::remove_file(folder.path().join("Cargo.toml")).expect("removed");
        symlink("/etc/passwd", folder.path().join("Cargo.toml")).expect("linked");
        assert!(error_text(folder.path()).starts_with("Cargo.toml: the file is a symbolic link"));
    }

    #[test]
    fn source_reader_rejects_build_scripts_and_cargo_config() {
        let folder = package(&[("build.rs", "fn main() {}"), (".cargo/config.toml", "")]);
        assert_eq!(
            error_text(folder.path()),
            "build.rs: a submission may not have a build script. Remove `build.rs`\n.cargo: a \
             submission may not change cargo's configuration. Remove the `.cargo` folder"
        );
    }

    #[test]
    fn source_reader_rejects_invalid_utf8_and_unsafe_paths() {
        let folder = package(&[]);
        fs::write(folder.path().join("src/a.rs"), [0xff, 0xfe]).expect("written");
        assert_eq!(error_text(folder.path()), "src/a.rs: the file is not valid UTF-8 text");
        let path = "#[path = \"@/args.rs\"]\nmod a;";
        let folder = package(&[("src/lib.rs", path), ("src/@/args.rs", "")]);
        let reason = format!("src/@/args.rs: the path of a source file {PLAIN_PATH_RULE}");
        assert_eq!(error_text(folder.path()), reason);
    }

    #[test]
    fn source_reader_skips_invalid_files_that_no_module_uses() {
        let folder = package(&[("src/a.rs", ""), ("src/a\nb.rs", ""), ("src/@/args.rs", "")]);
        fs::create_dir(folder.path().join("src/.git")).expect("made");
        let src = folder.path().join("src");
        // Create files like those left behind by macOS on foreign file systems, by Emacs during
        // editing, and by old editors.
        fs::write(src.join("._lib.rs"), [0, 5, 0x16, 7, 0xff]).expect("written");
        symlink("me@home.1234", src.join(".#lib.rs")).expect("linked");
        fs::write(src.join("caf\u{e9}.rs"), b"// caf\xe9").expect("written");
        fs::write(src.join(OsStr::from_bytes(b"bad\xff.rs")), "").expect("written");
        let sources = Sources::read(folder.path()).expect("taken");
        let names: Vec<&str> = sources.files.iter().filter_map(|(file, _)| file.to_str()).collect();
        assert_eq!(names, ["Cargo.toml", "src/a.rs", "src/lib.rs"]);
    }

    #[test]
    fn source_reader_rejects_a_package_without_a_library() {
        let folder = package(&[("src/main.rs", "")]);
        fs::remove_file(folder.path().join("src/lib.rs")).expect("removed");
        let reason = "src/lib.rs: this file does not exist. A submission must be a library, and \
                      this file must be the library's root file";
        assert_eq!(error_text(folder.path()), reason);
    }

    #[test]
    fn source_reader_enforces_limits_on_file_size_and_count() {
        let folder = package(&[]);
        let long = "//".repeat(5 << 20);
        fs::write(folder.path().join("src/a.rs"), long).expect("written");
        assert_eq!(
            error_text(folder.path()),
            "src/a.rs: the file is larger than the size limit of 8 MiB"
        );
        let half = "//".repeat(5 << 19);
        let folder = package(&[("src/a.rs", &half), ("src/b.rs", &half)]);
        assert!(error_text(folder.path()).ends_with(
            ": the submission's source files are larger than the limit of 8 MiB in total. Remove \
             the source files that you do not need"
        ));
        let folder = package(&[]);
        for number in 0..MAX_FILES {
            fs::write(folder.path().join(format!("src/m{number}.rs")), "").expect("written");
        }
        assert_eq!(
            error_text(folder.path()),
            "Cargo.toml: the submission's source folder exceeds the limit of 1000 files. Remove \
             the files that you do not need"
        );
    }
}
