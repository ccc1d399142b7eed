//! Reads the audit corpus, which has one folder for each known faulty solution (bug) and each known
//! correct solution (variant).

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
use confine::files::Links;
use confine::walk;
use reports::audit::VariantDescription;

use super::changes::{self, SourceFiles};
use super::description::EntryDescription;
use super::reference::Reference;
use crate::build::manifest::Manifest;
use crate::lab::{Lab, Labs};
use crate::plan::toolkit::Toolkit;

/// Name of the file that lists how a corpus entry differs from the reference solution.
const CHANGES_FILE: &str = "changes.toml";
/// Name of a subfolder of a corpus entry. Its files replace the files of the reference solution.
const SOURCES_FOLDER: &str = "src";

/// One faulty or correct solution in the audit corpus. `A` is the type of its description.
#[derive(Debug)]
pub(crate) struct Entry<A> {
    /// The lab that the entry is for.
    pub(crate) lab: &'static Lab,
    /// The entry's description, from its `bug.toml` or `variant.toml`.
    pub(crate) description: A,
    /// The folder that contains the entry's files.
    pub(crate) folder: PathBuf,
}

/// Reads all corpus entries of the kind `A` for `labs`, ordered by lab and then by name. Also
/// returns a one-line error message for each invalid entry.
pub(crate) fn read<A: EntryDescription>(
    toolkit: &Toolkit,
    labs: Labs,
) -> (Vec<Entry<A>>, Vec<String>) {
    let (mut entries, mut errors) = (Vec::new(), Vec::new());
    for lab in labs.iter() {
        let folder = toolkit.lab_folder(lab).join(A::FOLDER);
        match list_names(&folder) {
            Ok(names) => {
                for name in names {
                    match Entry::read(toolkit, lab, &name, folder.join(&name)) {
                        Ok(entry) => entries.push(entry),
                        Err(error) => errors.push(format!("{error:#}")),
                    }
                }
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => {
                errors.push(format!("cannot read the folder `{}`: {error}", folder.display()));
            }
        }
    }
    (entries, errors)
}

/// Returns the sorted names of the files and subfolders in `folder`.
pub(crate) fn list_names(folder: &Path) -> io::Result<Vec<String>> {
    let entries = walk::list(folder, Links::Refused);
    entries.map(|entry| Ok(entry?.name().to_string_lossy().into_owned())).collect()
}

impl<A: EntryDescription> Entry<A> {
    fn read(toolkit: &Toolkit, lab: &'static Lab, name: &str, folder: PathBuf) -> Result<Self> {
        let display_path = folder.display();
        ensure!(
            is_valid_name(name),
            "the name of the folder `{display_path}` is not valid. Use only lower-case letters, \
             digits and hyphens, and start with a letter, as in `counts-stale-ballots`"
        );
        for file in list_names(&folder)
            .with_context(|| format!("cannot read the folder `{display_path}`"))?
        {
            let is_allowed = [A::FILE, CHANGES_FILE, SOURCES_FOLDER].contains(&file.as_str())
                || (A::MAY_BE_PACKAGE && file == Manifest::FILE);
            let manifest = if A::MAY_BE_PACKAGE { ", `Cargo.toml`" } else { "" };
            ensure!(
                is_allowed,
                "unexpected file `{file}` in `{display_path}`. Remove the file, because this \
                 folder may contain only `{}`{manifest}, `{CHANGES_FILE}` and `{SOURCES_FOLDER}`",
                A::FILE
            );
        }
        let file = folder.join(A::FILE);
        let description = A::read(lab, name, &read_text(&file)?)
            .map_err(|error| anyhow!("{}{error:#}", file.display()))?;
        let has = |file: &str| folder.join(file).exists();
        match (has(Manifest::FILE), has(CHANGES_FILE), has(SOURCES_FOLDER)) {
            (true, true, _) => {
                bail!(
                    "`{display_path}` contains both `Cargo.toml` and `changes.toml`. Keep \
                     `Cargo.toml` if the folder is a complete package, or `changes.toml` if the \
                     folder modifies the reference solution"
                )
            }
            (true, false, false) => bail!(
                "`{display_path}` contains a `Cargo.toml`, but no `src` folder. Add the package's \
                 source files in `src`"
            ),
            (false, false, false) => match toolkit.breakable_solution(lab.name) {
                Some((breakable, source)) if !A::MAY_BE_PACKAGE => ensure!(
                    has_bug(&source, name),
                    "`{display_path}` contains no code for the bug, and the package `{breakable}` \
                     has no built-in bug called `{name}`. Add a `changes.toml` or a `src` folder \
                     with the faulty code"
                ),
                _ => bail!(
                    "`{display_path}` contains no changes to the reference solution. Add a \
                     `changes.toml` or a `src` folder with the changed code"
                ),
            },
            _ => {}
        }
        Ok(Self { lab, description, folder })
    }

    /// Returns the entry's full name, in the form `LAB/NAME`.
    pub(crate) fn name(&self) -> String {
        let name = self.folder.file_name().unwrap_or_default().to_string_lossy();
        format!("{}/{name}", self.lab.name)
    }

    /// Returns whether the entry is a complete package with its own `Cargo.toml`.
    pub(crate) fn is_package(&self) -> bool {
        A::MAY_BE_PACKAGE && self.folder.join(Manifest::FILE).is_file()
    }

    /// Returns whether the entry has no sources and no changes. Such an entry refers to a bug that
    /// is built into the lab's breakable solution. That solution has bugs that can be switched on
    /// by name.
    pub(crate) fn is_built_in_bug(&self) -> bool {
        [Manifest::FILE, CHANGES_FILE, SOURCES_FOLDER]
            .iter()
            .all(|file| !self.folder.join(file).exists())
    }

    /// Returns the entry's source files, which result from applying its changes to the sources of
    /// `reference`.
    ///
    /// # Errors
    /// The error message contains the path of the entry's file or folder, and describes the
    /// problem.
    pub(crate) fn sources(&self, reference: &Reference) -> Result<SourceFiles> {
        let mut files = reference.sources.clone();
        if let Some(name) = read_base_variant(&self.folder)? {
            let variant = self.folder.join("../..").join(VariantDescription::FOLDER).join(&name);
            ensure!(
                is_valid_name(&name)
                    && variant.is_dir()
                    && !variant.join(Manifest::FILE).exists()
                    && read_base_variant(&variant)?.is_none(),
                "{}: `variant = \"{name}\"` is not valid. Specify a folder in this lab's \
                 `variants` folder. That variant must be based directly on the reference solution, \
                 and must not have its own `Cargo.toml`",
                self.folder.join(CHANGES_FILE).display()
            );
            apply_entry(&variant, &mut files)?;
        }
        apply_entry(&self.folder, &mut files)?;
        files.sort();
        ensure!(
            files != reference.sources,
            "the changes in `{}` have no effect: the resulting code is identical to the reference \
             solution",
            self.folder.display()
        );
        Ok(files)
    }
}

/// Returns the name of the variant that the entry in `folder` is based on, or `None` if it is based
/// on the reference solution.
fn read_base_variant(folder: &Path) -> Result<Option<String>> {
    let file = folder.join(CHANGES_FILE);
    if !file.exists() {
        return Ok(None);
    }
    changes::base_variant(&read_text(&file)?)
        .map_err(|error| anyhow!("{}{error:#}", file.display()))
}

/// Applies the `changes.toml` of the entry in `folder` to `files`, and then copies the entry's
/// `src` files over them.
fn apply_entry(folder: &Path, files: &mut SourceFiles) -> Result<()> {
    let file = folder.join(CHANGES_FILE);
    if file.exists() {
        let text = read_text(&file)?;
        changes::apply(&text, files).map_err(|error| anyhow!("{}{error:#}", file.display()))?;
    }
    if folder.join(SOURCES_FOLDER).is_dir() {
        overlay_folder(folder, Path::new(SOURCES_FOLDER), files)?;
    }
    Ok(())
}

/// Recursively adds the files in `root/folder` to `files`, replacing any file that has the same
/// path.
fn overlay_folder(root: &Path, folder: &Path, files: &mut SourceFiles) -> Result<()> {
    let full_path = root.join(folder);
    for name in list_names(&full_path)
        .with_context(|| format!("cannot read the folder `{}`", full_path.display()))?
    {
        let path = folder.join(name);
        if root.join(&path).is_dir() {
            overlay_folder(root, &path, files)?;
        } else {
            let text = read_text(&root.join(&path))?;
            files.retain(|(file, _)| *file != path);
            files.push((path, text));
        }
    }
    Ok(())
}

/// Returns whether the breakable solution in `folder` has a built-in bug called `name`. The name
/// must appear as a string literal in `src/bugs.rs` or in a file in `src/bugs`.
fn has_bug(folder: &Path, name: &str) -> bool {
    let (bugs, quoted) = (folder.join("src/bugs"), format!("{name:?}"));
    let modules = list_names(&bugs).unwrap_or_default().into_iter().map(|file| bugs.join(file));
    let mut files = modules.chain([bugs.with_extension("rs")]);
    files.any(|file| read_text(&file).is_ok_and(|text| text.contains(&quoted)))
}

fn read_text(file: &Path) -> Result<String> {
    fs::read_to_string(file).with_context(|| format!("cannot read `{}`", file.display()))
}

/// Returns whether `name` is valid as the name of an entry and of its package.
fn is_valid_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use reports::audit::BugDescription;
    use tempfile::TempDir;

    use super::*;

    fn toolkit() -> Toolkit {
        let root =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("a folder");
        let target = root.join("target");
        Toolkit::new(root, target)
    }

    /// Checks all entries of the kind `A` in the real corpus. Returns the number of entries and the
    /// error messages.
    fn check_entries<A: EntryDescription>() -> (usize, Vec<String>) {
        let toolkit = toolkit();
        let read_one =
            |lab: &'static Lab| (lab.name, Reference::read(&toolkit, lab).expect("a reference"));
        let references: BTreeMap<_, _> = Labs::all().iter().map(read_one).collect();
        let (entries, mut errors) = read::<A>(&toolkit, Labs::all());
        for entry in entries.iter().filter(|entry| !entry.is_package() && !entry.is_built_in_bug())
        {
            match entry.sources(&references[entry.lab.name]) {
                Ok(files) => {
                    errors.extend(files.iter().filter_map(|file| syntax_error(entry, file)));
                }
                Err(error) => errors.push(format!("{error:#}")),
            }
        }
        (entries.len(), errors)
    }

    /// Returns an error message if a source file of `entry` is not valid Rust syntax.
    fn syntax_error<A>(entry: &Entry<A>, (file, text): &(PathBuf, String)) -> Option<String> {
        let error = syn::parse_file(text).err()?;
        Some(format!("{}: {}: {error}", entry.folder.display(), file.display()))
    }

    #[test]
    fn every_bug_patch_applies_to_the_current_reference_solution() {
        let (bugs, wrong) = check_entries::<BugDescription>();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        assert!(bugs > 0, "there are no bugs in the clone");
    }

    #[test]
    fn every_variant_patch_applies_to_the_current_reference_solution() {
        let (_, wrong) = check_entries::<VariantDescription>();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }

    const BUG_TOML: &str =
        "title = 'T'\nbreaks = 'B'\nsuites = ['bank']\ntests = ['bank/t']\norigin = 'O'";

    /// Creates a toolkit folder that has no packages, and one bug entry `name` that consists of
    /// `files`.
    fn toolkit_with_bug(name: &str, files: &[(&str, &str)]) -> (TempDir, Toolkit) {
        let root = tempfile::tempdir().expect("a folder");
        for (file, text) in files {
            let file = root.path().join("labs/bank/bugs").join(name).join(file);
            fs::create_dir_all(file.parent().expect("a folder")).expect("made");
            fs::write(file, text).expect("written");
        }
        let toolkit = Toolkit::new(root.path().to_owned(), root.path().join("target"));
        (root, toolkit)
    }

    /// Returns the error messages for a bug entry `name` that consists of `files`, with the
    /// temporary folder removed from all paths.
    fn errors_for(name: &str, files: &[(&str, &str)]) -> String {
        let (root, toolkit) = toolkit_with_bug(name, files);
        let (entries, errors) = read::<BugDescription>(&toolkit, Labs::all());
        assert!(entries.is_empty(), "{entries:?}");
        errors.join("\n").replace(&format!("{}/", root.path().display()), "")
    }

    #[test]
    fn error_for_an_invalid_bug_folder_includes_the_path() {
        let changes = ("changes.toml", "");
        assert_eq!(
            errors_for("Bad_Name", &[("bug.toml", BUG_TOML), changes]),
            "the name of the folder `labs/bank/bugs/Bad_Name` is not valid. Use only lower-case \
             letters, digits and hyphens, and start with a letter, as in `counts-stale-ballots`"
        );
        assert_eq!(
            errors_for("x", &[("bug.toml", BUG_TOML)]),
            "`labs/bank/bugs/x` contains no changes to the reference solution. Add a \
             `changes.toml` or a `src` folder with the changed code"
        );
        assert_eq!(
            errors_for("x", &[("bug.toml", BUG_TOML), changes, ("notes.md", "")]),
            "unexpected file `notes.md` in `labs/bank/bugs/x`. Remove the file, because this \
             folder may contain only `bug.toml`, `changes.toml` and `src`"
        );
        assert!(
            errors_for("x", &[changes]).starts_with("cannot read `labs/bank/bugs/x/bug.toml`: ")
        );
        let typo = BUG_TOML.replace("title", "titel");
        assert!(
            errors_for("x", &[("bug.toml", &typo), changes])
                .starts_with("labs/bank/bugs/x/bug.toml:1: unknown key `titel`")
        );
    }

    #[test]
    fn bug_folder_without_code_must_name_a_built_in_bug() {
        let (root, toolkit) = toolkit_with_bug("known", &[("bug.toml", BUG_TOML)]);
        let breakable = root.path().join("broken-bank");
        fs::create_dir_all(breakable.join("src/bugs")).expect("made");
        fs::write(breakable.join(Manifest::FILE), "").expect("written");
        let errors_with = |bugs: &str| {
            fs::write(breakable.join("src/bugs/mod.rs"), bugs).expect("written");
            read::<BugDescription>(&toolkit, Labs::all()).1.join("\n")
        };
        assert_eq!(errors_with("(\"known\", Rules)"), "");
        assert!(errors_with("(\"unknown\", Rules)").ends_with(
            "/known` contains no code for the bug, and the package `broken-bank` has no built-in \
             bug called `known`. Add a `changes.toml` or a `src` folder with the faulty code"
        ));
    }

    #[test]
    fn bug_patch_can_apply_to_a_variant_of_the_reference_solution() {
        let change = "variant = 'v'\n[[change]]\nfile = 'src/a.rs'\nold = 'v'\nnew = 'b'\n";
        let (root, toolkit) =
            toolkit_with_bug("x", &[("bug.toml", BUG_TOML), ("changes.toml", change)]);
        let (entries, _) = read::<BugDescription>(&toolkit, Labs::all());
        let apply =
            || entries[0].sources(&Reference::from_sources(vec![("src/a.rs".into(), "a".into())]));
        let message = apply().expect_err("no such variant").to_string();
        assert!(
            message.ends_with(
                "Specify a folder in this lab's `variants` folder. That variant must be based \
                 directly on the reference solution, and must not have its own `Cargo.toml`"
            ),
            "{message}"
        );
        let sources = root.path().join("labs/bank/variants/v/src");
        fs::create_dir_all(&sources).expect("made");
        fs::write(sources.join("a.rs"), "a v").expect("written");
        assert_eq!(apply().expect("made"), [("src/a.rs".into(), "a b".to_owned())]);
    }

    #[test]
    fn bug_folder_can_both_patch_and_replace_source_files() {
        let change = "[[change]]\nfile = 'src/a.rs'\nold = 'a'\nnew = 'b'\n";
        let (_root, toolkit) = toolkit_with_bug(
            "x",
            &[("bug.toml", BUG_TOML), ("changes.toml", change), ("src/m/n.rs", "n\n")],
        );
        let (entries, errors) = read::<BugDescription>(&toolkit, Labs::all());
        assert!(errors.is_empty(), "{errors:?}");
        let files = vec![("src/a.rs".into(), "a\n".into()), ("src/m/n.rs".into(), "m\n".into())];
        let reference = Reference::from_sources(files);
        let sources = entries[0].sources(&reference).expect("made");
        let expected: SourceFiles =
            vec![("src/a.rs".into(), "b\n".into()), ("src/m/n.rs".into(), "n\n".into())];
        assert_eq!(sources, expected);
        let other = Reference::from_sources(expected);
        let message = entries[0].sources(&other).expect_err("another").to_string();
        assert!(
            message.ends_with(
                "/x/changes.toml: cannot apply change 1 to `src/a.rs`: the file does not contain \
                 the text in `old`. Update `old` to match the current code"
            ),
            "{message}"
        );
    }
}
