//! The files of a submission that are taken: its manifest, and the Rust sources of its library.
//!
//! They are read once, into memory, and never followed out of the package: neither through a
//! symbolic link nor through anything else that is no file.

use std::ffi::OsStr;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use confine::walk::{self, Walk};

use super::manifest::{Manifest, PLAIN, Refusal, inherited_edition, is_plain};
use crate::files::{self, Links, SETTINGS_CAP};

/// The sources of a submission.
#[derive(Clone, Debug)]
pub(crate) struct Sources {
    /// The package's manifest.
    pub(crate) manifest: Manifest,
    /// Files that were taken: their paths relative to the package, and their content; sorted.
    pub(crate) files: Vec<(PathBuf, String)>,
    /// How it wants its sources to be formatted, if it says so; no part of the program.
    pub(crate) rustfmt: Option<String>,
}

/// Files in which a package says how its sources are to be formatted.
const RUSTFMT: [&str; 2] = ["rustfmt.toml", ".rustfmt.toml"];

/// Limits for the sources of a submission: more than any lab needs.
const MAX_FILES: usize = 1000;
const MAX_BYTES: u64 = 8 << 20;
const MAX_DEPTH: usize = 16;
/// Files and folders that are looked at, sources or not.
const MAX_ENTRIES: usize = 10_000;
/// Refusals after which no further files are looked at.
const MAX_REFUSALS: usize = 20;

impl Sources {
    /// Reads the package in `folder`.
    ///
    /// # Errors
    /// All that is refused.
    pub(crate) fn read(folder: &Path) -> Result<Self, Vec<Refusal>> {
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

        let (files, left) = (Vec::new(), Vec::new());
        let mut taker = SourceCollector { folder, files, refusals, left, bytes: 0 };
        let root =
            manifest.library.components().next().map_or("src".as_ref(), |first| first.as_os_str());
        taker.take(Path::new(root));
        let SourceCollector { mut files, mut refusals, left, .. } = taker;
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

struct SourceCollector<'a> {
    folder: &'a Path,
    files: Vec<(PathBuf, String)>,
    refusals: Vec<Refusal>,
    /// Files that cannot be taken, and why. That matters only where a module names it: editors and
    /// other systems leave files behind that cargo never looks at.
    left: Vec<Refusal>,
    bytes: u64,
}

impl SourceCollector<'_> {
    fn refuse(&mut self, file: &Path, why: impl Into<String>) {
        self.refusals.push(Refusal { file: file.to_owned(), line: None, why: why.into() });
    }

    fn leave(&mut self, file: &Path, why: impl Into<String>) {
        self.left.push(Refusal { file: file.to_owned(), line: None, why: why.into() });
    }

    /// Takes the sources below `folder`, which is relative to the package.
    fn take(&mut self, folder: &Path) {
        if !self.folder.join(folder).symlink_metadata().is_ok_and(|found| found.is_dir()) {
            return self.refuse(folder, "this must be a folder of the package, with its sources");
        }
        let (package, root) = (self.folder, self.folder.join(folder));
        let all = Walk::new(&root, Links::Refused).limit(MAX_ENTRIES);
        for entry in all.entering(|entry| !entry.is_hidden() && entry.depth() <= MAX_DEPTH) {
            match entry {
                Ok(entry) => self.take_entry(&folder.join(&entry.relative), &entry),
                Err(cut) if cut.error.kind() == io::ErrorKind::QuotaExceeded => {
                    return self.refuse(Manifest::FILE.as_ref(), cut.error.to_string());
                }
                Err(walk::Unlisted { folder, error }) => {
                    self.refuse(
                        folder.strip_prefix(package).unwrap_or(&folder),
                        unreadable(&error),
                    );
                }
            }
            if self.files.len() > MAX_FILES {
                return self
                    .refuse(Manifest::FILE.as_ref(), format!("more than {MAX_FILES} files"));
            } else if self.refusals.len() >= MAX_REFUSALS {
                return;
            }
        }
    }

    fn take_entry(&mut self, path: &Path, entry: &walk::Entry) {
        if entry.is_hidden() {
            self.leave(path, "the file is hidden; give it a name without a dot in front");
        } else if entry.kind.is_symlink() {
            self.leave(path, "the file is a symbolic link; hand in the file itself");
        } else if entry.kind.is_dir() && entry.depth() > MAX_DEPTH {
            self.refuse(path, "folders are nested too deeply");
        } else if !entry.kind.is_dir() && path.extension() == Some("rs".as_ref()) {
            self.take_file(path);
        }
    }

    fn take_file(&mut self, path: &Path) {
        if !is_plain(path) {
            return self.leave(path, format!("the path of a source file {PLAIN}"));
        }
        match files::text(&self.folder.join(path), MAX_BYTES, Links::Refused) {
            Ok(text) if self.bytes + text.len() as u64 > MAX_BYTES => {
                self.refuse(path, format!("more than {} MiB of sources", MAX_BYTES >> 20));
            }
            Ok(text) => {
                self.bytes += text.len() as u64;
                self.files.push((path.to_owned(), text));
            }
            Err(why) => self.leave(path, format!("the file {why}")),
        }
    }
}

fn unreadable(error: &io::Error) -> String {
    format!("this cannot be read: {error}")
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
