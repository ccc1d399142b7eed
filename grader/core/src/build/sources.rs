//! The files of a submission that are taken: its manifest, and the Rust sources of its library.
//!
//! They are read once, into memory, and never followed out of the package: neither through a
//! symbolic link nor through anything else that is no file. The build works on a copy, and writes
//! nothing to the submission's folder.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use backend::work::{Files, LeftOut, Rules};
use confine::files::Unreadable;
use confine::walk::Entry;

use super::manifest::{Manifest, PLAIN, Refusal, inherited_edition, is_plain};
use crate::files::{self, Links, SETTINGS_CAP};

/// The sources of a submission.
#[derive(Clone, Debug)]
pub struct Sources {
    /// The package's manifest.
    pub manifest: Manifest,
    /// Files that were taken: their paths relative to the package, and their content; sorted.
    pub files: Vec<(PathBuf, String)>,
    /// How it wants its sources to be formatted, if it says so; no part of the program.
    pub rustfmt: Option<String>,
}

/// Files in which a package says how its sources are to be formatted.
const RUSTFMT: [&str; 2] = ["rustfmt.toml", ".rustfmt.toml"];

/// Limits for the sources of a submission: more than any lab needs.
const MAX_FILES: usize = 1000;
const MAX_BYTES: u64 = 8 << 20;

impl Sources {
    /// Reads the package in `folder`.
    ///
    /// # Errors
    /// All that is refused.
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
        let (mut files, left) = take(folder, Path::new(root), &mut refusals);
        refusals.extend(left.into_iter().filter(|Refusal { file, .. }| {
            *file == manifest.library || files.iter().any(|(_, text)| names(text, file))
        }));
        if refusals.is_empty() && !files.iter().any(|(file, _)| *file == manifest.library) {
            let library = manifest.library.display().to_string();
            let why = "there is no such file; a submission is a library";
            refusals.push(refusal(&library, why.to_owned()));
        }
        if !refusals.is_empty() {
            return Err(refusals);
        }
        files.push((Manifest::FILE.into(), text));
        files.sort();
        let formatting = |file| files::text(&folder.join(file), SETTINGS_CAP, Links::Refused).ok();
        let rustfmt = RUSTFMT.iter().find_map(formatting);
        Ok(Self { manifest, files, rustfmt })
    }

    /// Writes the files to `folder`.
    ///
    /// # Errors
    /// Those of writing.
    pub(super) fn write(&self, folder: &Path) -> io::Result<()> {
        for (file, text) in &self.files {
            let file = folder.join(file);
            fs::create_dir_all(file.parent().unwrap_or(folder))?;
            fs::write(file, text)?;
        }
        Ok(())
    }
}

/// Files beside the sources that would change how cargo builds the package. Nothing here would obey
/// them, but their author expects it, or hopes for it.
fn forbidden_files(folder: &Path) -> Vec<Refusal> {
    let forbidden = [
        ("build.rs", "build scripts are refused; remove it"),
        (".cargo", "a submission may not change how cargo builds; remove it"),
    ];
    let there = forbidden.iter().filter(|(file, _)| folder.join(file).symlink_metadata().is_ok());
    there
        .map(|(file, why)| Refusal { file: (*file).into(), line: None, why: (*why).into() })
        .collect()
}

/// Whether a source may mean the file as a module of its own.
fn names(text: &str, file: &Path) -> bool {
    let name = |part: Option<&OsStr>| part.unwrap_or_default().to_string_lossy().into_owned();
    let module = match name(file.file_stem()) {
        stem if stem == "mod" => name(file.parent().and_then(Path::file_name)),
        stem => stem,
    };
    text.contains(&format!("mod {module}")) || text.contains(&name(file.file_name()))
}

/// The sources below `root` in the `package`, and the files there that cannot be taken. Such a file
/// matters only where a module names it: editors and other systems leave files behind that cargo
/// never looks at.
fn take(
    package: &Path,
    root: &Path,
    refusals: &mut Vec<Refusal>,
) -> (Vec<(PathBuf, String)>, Vec<Refusal>) {
    let refusal = |file: &Path, why: String| Refusal { file: file.to_owned(), line: None, why };
    let (mut sources, mut left) = (Vec::new(), Vec::new());
    if !package.join(root).symlink_metadata().is_ok_and(|found| found.is_dir()) {
        let why = "this must be a folder of the package, with its sources";
        refusals.push(refusal(root, why.into()));
        return (sources, left);
    }
    let is_rust = |path: &Path| path.extension() == Some("rs".as_ref());
    let takes = |entry: &Entry| {
        (entry.kind.is_dir() && !entry.is_hidden())
            || entry.kind.is_symlink()
            || is_rust(&entry.relative)
    };
    let mut rules = Rules::default();
    (rules.takes, rules.links) = (&takes, Links::Refused);
    (rules.files, rules.bytes) = (MAX_FILES, MAX_BYTES);
    let Files { taken, left_out, .. } = Files::read(&package.join(root), rules);
    let is_full = taken.len() == MAX_FILES;
    for (path, file) in taken {
        let path = root.join(path);
        let is_hidden = path.file_name().is_some_and(|it| it.as_encoded_bytes().starts_with(b"."));
        let why = match String::from_utf8(file.bytes) {
            _ if is_hidden => "the file is hidden; give it a name without a dot in front".into(),
            _ if !is_plain(&path) => format!("the path of a source file {PLAIN}"),
            Err(_) => format!("the file {}", Unreadable::NoText),
            Ok(text) => {
                sources.push((path, text));
                continue;
            }
        };
        left.push(refusal(&path, why));
    }
    for (path, why) in left_out {
        let path: PathBuf = root.join(path).components().collect();
        let past = match why {
            LeftOut::NoRoom if is_rust(&path) && !is_full => {
                format!("more than {} MiB of sources", MAX_BYTES >> 20)
            }
            LeftOut::NoRoom => format!("more than {MAX_FILES} files"),
            _ => {
                left.push(refusal(&path, format!("the file {why}")));
                continue;
            }
        };
        refusals.push(refusal(Manifest::FILE.as_ref(), past));
        break;
    }
    (sources, left)
}

#[cfg(test)]
mod tests {
    use std::os::unix::ffi::OsStrExt;
    use std::os::unix::fs::symlink;

    use super::*;

    /// A package with a library and these further files.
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

    fn refused(folder: &Path) -> String {
        let refusals = Sources::read(folder).expect_err("refused");
        refusals.iter().map(Refusal::to_string).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn only_the_librarys_sources_are_taken() {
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
    fn what_leads_out_of_the_package_is_refused() {
        let folder = package(&[]);
        symlink("/etc/passwd", folder.path().join("src/a.rs")).expect("linked");
        assert_eq!(
            refused(folder.path()),
            "src/a.rs: the file is a symbolic link; hand in the file itself"
        );
        let folder = package(&[]);
        fs::remove_dir_all(folder.path().join("src")).expect("removed");
        symlink("/etc", folder.path().join("src")).expect("linked");
        assert!(refused(folder.path()).starts_with("src: this must be a folder of the package"));
        let folder = package(&[]);
        fs::remove_file(folder.path().join("Cargo.toml")).expect("removed");
        symlink("/etc/passwd", folder.path().join("Cargo.toml")).expect("linked");
        assert!(refused(folder.path()).starts_with("Cargo.toml: the file is a symbolic link"));
    }

    #[test]
    fn what_would_change_the_build_is_refused() {
        let folder = package(&[("build.rs", "fn main() {}"), (".cargo/config.toml", "")]);
        assert_eq!(
            refused(folder.path()),
            "build.rs: build scripts are refused; remove it\n\
             .cargo: a submission may not change how cargo builds; remove it"
        );
    }

    #[test]
    fn what_is_no_plain_text_file_is_refused() {
        let folder = package(&[]);
        fs::write(folder.path().join("src/a.rs"), [0xff, 0xfe]).expect("written");
        assert_eq!(refused(folder.path()), "src/a.rs: the file is not UTF-8 text");
        let path = "#[path = \"@/args.rs\"]\nmod a;";
        let folder = package(&[("src/lib.rs", path), ("src/@/args.rs", "")]);
        let why = format!("src/@/args.rs: the path of a source file {PLAIN}");
        assert_eq!(refused(folder.path()), why);
    }

    #[test]
    fn what_no_module_names_is_passed_over() {
        let folder = package(&[("src/a.rs", ""), ("src/a\nb.rs", ""), ("src/@/args.rs", "")]);
        fs::create_dir(folder.path().join("src/.git")).expect("made");
        let src = folder.path().join("src");
        // As macOS leaves them on other file systems, Emacs while it edits, and old editors.
        fs::write(src.join("._lib.rs"), [0, 5, 0x16, 7, 0xff]).expect("written");
        symlink("me@home.1234", src.join(".#lib.rs")).expect("linked");
        fs::write(src.join("caf\u{e9}.rs"), b"// caf\xe9").expect("written");
        fs::write(src.join(OsStr::from_bytes(b"bad\xff.rs")), "").expect("written");
        let sources = Sources::read(folder.path()).expect("taken");
        let names: Vec<&str> = sources.files.iter().filter_map(|(file, _)| file.to_str()).collect();
        assert_eq!(names, ["Cargo.toml", "src/a.rs", "src/lib.rs"]);
    }

    #[test]
    fn a_package_without_a_library_is_refused() {
        let folder = package(&[("src/main.rs", "")]);
        fs::remove_file(folder.path().join("src/lib.rs")).expect("removed");
        let why = "src/lib.rs: there is no such file; a submission is a library";
        assert_eq!(refused(folder.path()), why);
    }

    #[test]
    fn more_than_a_lab_needs_is_refused() {
        let folder = package(&[]);
        let long = "//".repeat(5 << 20);
        fs::write(folder.path().join("src/a.rs"), long).expect("written");
        assert_eq!(refused(folder.path()), "src/a.rs: the file is longer than 8 MiB");
        let half = "//".repeat(5 << 19);
        let folder = package(&[("src/a.rs", &half), ("src/b.rs", &half)]);
        assert!(refused(folder.path()).ends_with(": more than 8 MiB of sources"));
        let folder = package(&[]);
        for number in 0..MAX_FILES {
            fs::write(folder.path().join(format!("src/m{number}.rs")), "").expect("written");
        }
        assert_eq!(refused(folder.path()), "Cargo.toml: more than 1000 files");
    }
}
