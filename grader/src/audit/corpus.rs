//! The entries, as they stand in their folders.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
use confine::files::Links;
use confine::walk;
use reports::audit::AboutVariant;

use super::about::About;
use super::changes::{self, Files};
use super::reference::Reference;
use crate::build::manifest::Manifest;
use crate::lab::{Lab, Labs};
use crate::plan::toolkit::Toolkit;

/// The file with the changes that turn the reference into an entry.
const CHANGES: &str = "changes.toml";
/// The folder with files that take the place of the reference's.
const SOURCES: &str = "src";

/// An entry of the corpus.
#[derive(Debug)]
pub(crate) struct Entry<A> {
    /// The lab that the entry is for.
    pub(crate) lab: &'static Lab,
    /// The entry's description, from its file.
    pub(crate) about: A,
    /// The entry's folder.
    pub(crate) folder: PathBuf,
}

/// The entries of the labs in `toolkit`, lab by lab, by name; and what is wrong with others, a line
/// each.
pub(crate) fn read<A: About>(toolkit: &Toolkit, labs: Labs) -> (Vec<Entry<A>>, Vec<String>) {
    let (mut entries, mut wrong) = (Vec::new(), Vec::new());
    for lab in labs.each() {
        let folder = toolkit.folder_of(lab).join(A::FOLDER);
        match names(&folder) {
            Ok(names) => {
                for name in names {
                    match Entry::read(toolkit, lab, &name, folder.join(&name)) {
                        Ok(entry) => entries.push(entry),
                        Err(why) => wrong.push(format!("{why:#}")),
                    }
                }
            }
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => wrong.push(format!("cannot read {}: {error}", folder.display())),
        }
    }
    (entries, wrong)
}

/// The names in `folder`, sorted.
pub(crate) fn names(folder: &Path) -> io::Result<Vec<String>> {
    let entries = walk::list(folder, Links::Refused);
    entries.map(|entry| Ok(entry?.name().to_string_lossy().into_owned())).collect()
}

impl<A: About> Entry<A> {
    fn read(toolkit: &Toolkit, lab: &'static Lab, name: &str, folder: PathBuf) -> Result<Self> {
        let shown = folder.display();
        ensure!(
            is_name(name),
            "{shown}: a name has only lower-case letters, digits and hyphens, and begins with a \
             letter: `counts-stale-ballots`"
        );
        for file in names(&folder).with_context(|| format!("{shown}: cannot be read"))? {
            let known = [A::FILE, CHANGES, SOURCES].contains(&file.as_str())
                || (A::MAY_BE_PACKAGE && file == Manifest::FILE);
            ensure!(
                known,
                "{shown}: `{file}` does not belong here; only {}, {CHANGES} and {SOURCES} do",
                A::FILE
            );
        }
        let file = folder.join(A::FILE);
        let about = A::read(lab, name, &read_text(&file)?)
            .map_err(|why| anyhow!("{}{why:#}", file.display()))?;
        let has = |file: &str| folder.join(file).exists();
        match (has(Manifest::FILE), has(CHANGES), has(SOURCES)) {
            (true, true, _) => {
                bail!("{shown}: a whole package has no changes.toml; remove one of the two")
            }
            (true, false, false) => bail!("{shown}: a whole package has a folder src"),
            (false, false, false) => match toolkit.breakable(lab.name) {
                Some((breakable, source)) if !A::MAY_BE_PACKAGE => ensure!(
                    has_bug(&source, name),
                    "{shown}: {breakable} has no bug of this name, and there is no changes.toml \
                     and no folder src"
                ),
                _ => bail!(
                    "{shown}: needs a changes.toml or a folder src that says how it differs from \
                     the reference"
                ),
            },
            _ => {}
        }
        Ok(Self { lab, about, folder })
    }

    /// `LAB/NAME`.
    pub(crate) fn name(&self) -> String {
        let name = self.folder.file_name().unwrap_or_default().to_string_lossy();
        format!("{}/{name}", self.lab.name)
    }

    /// Whether it is a package as it stands.
    pub(crate) fn is_package(&self) -> bool {
        A::MAY_BE_PACKAGE && self.folder.join(Manifest::FILE).is_file()
    }

    /// Whether it is a rule that its lab's breakable solution breaks.
    pub(crate) fn is_rule(&self) -> bool {
        [Manifest::FILE, CHANGES, SOURCES].iter().all(|file| !self.folder.join(file).exists())
    }

    /// The entry's sources, made from the reference's.
    ///
    /// # Errors
    /// A message that names the entry's file or folder and says what is wrong.
    pub(crate) fn sources(&self, reference: &Reference) -> Result<Files> {
        let mut files = reference.sources.clone();
        if let Some(name) = changed_variant(&self.folder)? {
            let variant = self.folder.join("../..").join(AboutVariant::FOLDER).join(&name);
            ensure!(
                is_name(&name)
                    && variant.is_dir()
                    && !variant.join(Manifest::FILE).exists()
                    && changed_variant(&variant)?.is_none(),
                "{}: `variant` is `{name}`; name a variant of this lab that changes the reference",
                self.folder.join(CHANGES).display()
            );
            change(&variant, &mut files)?;
        }
        change(&self.folder, &mut files)?;
        files.sort();
        ensure!(
            files != reference.sources,
            "{}: it is the reference, unchanged",
            self.folder.display()
        );
        Ok(files)
    }
}

/// The variant that the entry in `folder` is made from; none for the reference.
fn changed_variant(folder: &Path) -> Result<Option<String>> {
    let file = folder.join(CHANGES);
    if !file.exists() {
        return Ok(None);
    }
    changes::variant(&read_text(&file)?).map_err(|why| anyhow!("{}{why:#}", file.display()))
}

/// Applies the changes of the entry in `folder` to `files`, and then lays its sources over them.
fn change(folder: &Path, files: &mut Files) -> Result<()> {
    let file = folder.join(CHANGES);
    if file.exists() {
        let text = read_text(&file)?;
        changes::make(&text, files).map_err(|why| anyhow!("{}{why:#}", file.display()))?;
    }
    if folder.join(SOURCES).is_dir() {
        lay_over(folder, Path::new(SOURCES), files)?;
    }
    Ok(())
}

/// Lays the files below `folder` in `root` over those of the same path.
fn lay_over(root: &Path, folder: &Path, files: &mut Files) -> Result<()> {
    let shown = root.join(folder);
    for name in names(&shown).with_context(|| format!("cannot read {}", shown.display()))? {
        let path = folder.join(name);
        if root.join(&path).is_dir() {
            lay_over(root, &path, files)?;
        } else {
            let text = read_text(&root.join(&path))?;
            files.retain(|(file, _)| *file != path);
            files.push((path, text));
        }
    }
    Ok(())
}

/// Whether the breakable solution in `folder` has a bug of this name: a string literal in
/// `src/bugs.rs` or in a file of `src/bugs`.
fn has_bug(folder: &Path, name: &str) -> bool {
    let (bugs, quoted) = (folder.join("src/bugs"), format!("{name:?}"));
    let modules = names(&bugs).unwrap_or_default().into_iter().map(|file| bugs.join(file));
    let mut files = modules.chain([bugs.with_extension("rs")]);
    files.any(|file| read_text(&file).is_ok_and(|text| text.contains(&quoted)))
}

fn read_text(file: &Path) -> Result<String> {
    fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))
}

/// Whether `name` can be that of an entry, and of a package.
fn is_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_lowercase())
        && name.chars().all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-')
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use reports::audit::AboutBug;
    use tempfile::TempDir;

    use super::*;

    fn toolkit() -> Toolkit {
        let root =
            Path::new(env!("CARGO_MANIFEST_DIR")).join("..").canonicalize().expect("a folder");
        let target = root.join("target");
        Toolkit::at(root, target)
    }

    /// Everything that is wrong with the entries of one kind of the corpus as it is, and how many
    /// there are.
    fn of_kind<A: About>() -> (usize, Vec<String>) {
        let toolkit = toolkit();
        let read_one =
            |lab: &'static Lab| (lab.name, Reference::read(&toolkit, lab).expect("a reference"));
        let references: BTreeMap<_, _> = Labs::all().each().map(read_one).collect();
        let (entries, mut wrong) = read::<A>(&toolkit, Labs::all());
        for entry in entries.iter().filter(|entry| !entry.is_package() && !entry.is_rule()) {
            match entry.sources(&references[entry.lab.name]) {
                Ok(files) => wrong.extend(files.iter().filter_map(|file| unreadable(entry, file))),
                Err(why) => wrong.push(format!("{why:#}")),
            }
        }
        (entries.len(), wrong)
    }

    /// Why a file of the entry is no source, if it is none.
    fn unreadable<A>(entry: &Entry<A>, (file, text): &(PathBuf, String)) -> Option<String> {
        let why = syn::parse_file(text).err()?;
        Some(format!("{}: {}: {why}", entry.folder.display(), file.display()))
    }

    #[test]
    fn every_bug_applies_to_the_reference_as_it_is() {
        let (bugs, wrong) = of_kind::<AboutBug>();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
        assert!(bugs > 0, "there are no bugs in the clone");
    }

    #[test]
    fn every_variant_applies_to_the_reference_as_it_is() {
        let (_, wrong) = of_kind::<AboutVariant>();
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }

    const BUG: &str =
        "title = 'T'\nbreaks = 'B'\nsuites = ['bank']\ntests = ['bank/t']\norigin = 'O'";

    /// A toolkit without packages, and with one bug of these files.
    fn corpus(name: &str, files: &[(&str, &str)]) -> (TempDir, Toolkit) {
        let root = tempfile::tempdir().expect("a folder");
        for (file, text) in files {
            let file = root.path().join("labs/bank/bugs").join(name).join(file);
            fs::create_dir_all(file.parent().expect("a folder")).expect("made");
            fs::write(file, text).expect("written");
        }
        let toolkit = Toolkit::at(root.path().to_owned(), root.path().join("target"));
        (root, toolkit)
    }

    /// Messages about that bug, without the folder of the test.
    fn wrong(name: &str, files: &[(&str, &str)]) -> String {
        let (root, toolkit) = corpus(name, files);
        let (entries, wrong) = read::<AboutBug>(&toolkit, Labs::all());
        assert!(entries.is_empty(), "{entries:?}");
        wrong.join("\n").replace(&format!("{}/", root.path().display()), "")
    }

    #[test]
    fn what_is_wrong_with_an_entry_is_said_in_a_line_that_names_its_file() {
        let changes = ("changes.toml", "");
        assert_eq!(
            wrong("Bad_Name", &[("bug.toml", BUG), changes]),
            "labs/bank/bugs/Bad_Name: a name has only lower-case letters, digits and \
             hyphens, and begins with a letter: `counts-stale-ballots`"
        );
        assert_eq!(
            wrong("x", &[("bug.toml", BUG)]),
            "labs/bank/bugs/x: needs a changes.toml or a folder src that says how it differs \
             from the reference"
        );
        assert_eq!(
            wrong("x", &[("bug.toml", BUG), changes, ("notes.md", "")]),
            "labs/bank/bugs/x: `notes.md` does not belong here; only bug.toml, changes.toml and \
             src do"
        );
        assert!(wrong("x", &[changes]).starts_with("cannot read labs/bank/bugs/x/bug.toml: "));
        let typo = BUG.replace("title", "titel");
        assert!(
            wrong("x", &[("bug.toml", &typo), changes])
                .starts_with("labs/bank/bugs/x/bug.toml:1: there is no key `titel` here")
        );
    }

    #[test]
    fn an_entry_without_sources_is_a_bug_of_the_breakable_solution() {
        let (root, toolkit) = corpus("known", &[("bug.toml", BUG)]);
        let breakable = root.path().join("broken-bank");
        fs::create_dir_all(breakable.join("src/bugs")).expect("made");
        fs::write(breakable.join(Manifest::FILE), "").expect("written");
        let says = |bugs: &str| {
            fs::write(breakable.join("src/bugs/mod.rs"), bugs).expect("written");
            read::<AboutBug>(&toolkit, Labs::all()).1.join("\n")
        };
        assert_eq!(says("(\"known\", Rules)"), "");
        assert!(says("(\"unknown\", Rules)").ends_with(
            "/known: broken-bank has no bug of this name, and there is no changes.toml and no \
             folder src"
        ));
    }

    #[test]
    fn an_entry_may_change_a_variant() {
        let change = "variant = 'v'\n[[change]]\nfile = 'src/a.rs'\nold = 'v'\nnew = 'b'\n";
        let (root, toolkit) = corpus("x", &[("bug.toml", BUG), ("changes.toml", change)]);
        let (entries, _) = read::<AboutBug>(&toolkit, Labs::all());
        let made = || entries[0].sources(&Reference::of(vec![("src/a.rs".into(), "a".into())]));
        let why = made().expect_err("no such variant").to_string();
        assert!(why.ends_with("name a variant of this lab that changes the reference"), "{why}");
        let sources = root.path().join("labs/bank/variants/v/src");
        fs::create_dir_all(&sources).expect("made");
        fs::write(sources.join("a.rs"), "a v").expect("written");
        assert_eq!(made().expect("made"), [("src/a.rs".into(), "a b".to_owned())]);
    }

    #[test]
    fn files_are_laid_over_what_the_changes_made() {
        let change = "[[change]]\nfile = 'src/a.rs'\nold = 'a'\nnew = 'b'\n";
        let (_root, toolkit) =
            corpus("x", &[("bug.toml", BUG), ("changes.toml", change), ("src/m/n.rs", "n\n")]);
        let (entries, wrong) = read::<AboutBug>(&toolkit, Labs::all());
        assert!(wrong.is_empty(), "{wrong:?}");
        let files = vec![("src/a.rs".into(), "a\n".into()), ("src/m/n.rs".into(), "m\n".into())];
        let reference = Reference::of(files);
        let made = entries[0].sources(&reference).expect("made");
        let expected: Files =
            vec![("src/a.rs".into(), "b\n".into()), ("src/m/n.rs".into(), "n\n".into())];
        assert_eq!(made, expected);
        let other = Reference::of(expected);
        let why = entries[0].sources(&other).expect_err("another").to_string();
        assert!(
            why.ends_with("/x/changes.toml: change 1 no longer finds its text in src/a.rs"),
            "{why}"
        );
    }
}
