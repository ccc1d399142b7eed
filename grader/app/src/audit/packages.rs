//! Generates a Cargo package for each selected entry of the audit corpus. An entry is a solution
//! with a known bug, or a correct variant.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Error};
use protocol::{Catalogue, TestInfo};
use reports::audit::{BugDescription, VariantDescription};
use tempfile::TempDir;
use toml::Table;

use super::changes::SourceFiles;
use super::corpus::{self, Entry};
use super::dependencies;
use super::description::EntryDescription;
use super::plan::AuditPlan;
use super::reference::Reference;
use crate::build::manifest::Manifest;
use crate::exit::{NO_TESTS, Result, SETUP, Stop};
use crate::lab::{Lab, Labs};
use crate::package::Package;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::suggest::hint;

/// The Cargo packages of the entries (known bugs and correct variants) that are selected for an
/// audit.
pub(crate) struct Packages {
    /// The selected entries. The bugs come before the variants.
    pub(crate) entries: Vec<AnyEntry>,
    /// The reference solutions that the entries are based on, keyed by lab name.
    references: BTreeMap<&'static str, Reference>,
    /// The temporary folder that contains the generated packages. It is deleted when this value is
    /// dropped.
    folder: TempDir,
}

/// An entry of the audit corpus, together with the Cargo package that is built for it.
#[derive(Debug)]
pub(crate) struct PackagedEntry<A> {
    /// The lab that the entry is for.
    pub(crate) lab: &'static Lab,
    /// The entry's description, from its `bug.toml` or `variant.toml`.
    pub(crate) description: A,
    /// The Cargo package that contains the entry's code.
    pub(crate) package: Package,
    /// Dependencies of the package that are not available to all submissions. The table is empty if
    /// the package was generated from the reference solution.
    pub(crate) extra_dependencies: Table,
}

/// An audit entry with its package. The entry is either a bug or a correct variant.
#[derive(Debug)]
pub(crate) enum AnyEntry {
    /// A solution with a known fault.
    Bug(PackagedEntry<BugDescription>),
    /// A solution that is known to be correct.
    Variant(PackagedEntry<VariantDescription>),
}

impl<A: EntryDescription> PackagedEntry<A> {
    /// Generates the package of `entry` in `folder`, unless the entry is already a complete
    /// package.
    ///
    /// # Errors
    /// The error message contains the path of the entry's file, and describes the problem.
    pub(crate) fn from_entry(
        entry: Entry<A>,
        toolkit: &Toolkit,
        references: &BTreeMap<&'static str, Reference>,
        folder: &Path,
    ) -> anyhow::Result<Self> {
        let name = entry.folder.file_name().unwrap_or_default();
        let path = folder.join(A::FOLDER).join(entry.lab.name).join(name);
        let name = name.to_string_lossy();
        let (path, extra_dependencies) = if entry.is_package() {
            (entry.folder.clone(), dependencies::extra_dependencies(&entry.folder, toolkit)?)
        } else if entry.is_built_in_bug()
            && let Some((breakable, _)) = toolkit.breakable_solution(entry.lab.name)
        {
            write_files(&path, built_in_bug_files(&name, &breakable))?;
            (path, Table::new())
        } else {
            let reference = &references[entry.lab.name];
            let mut files = entry.sources(reference)?;
            files.push((Manifest::FILE.into(), reference.manifest(&name)));
            write_files(&path, files)?;
            (path, Table::new())
        };
        Ok(Self {
            lab: entry.lab,
            description: entry.description,
            package: Package::read(&path)?,
            extra_dependencies,
        })
    }
}

/// Returns the files of a generated package called `name`. The package wraps `breakable`, a
/// solution with built-in bugs, and enables the bug called `name`.
fn built_in_bug_files(name: &str, breakable: &str) -> SourceFiles {
    let manifest = format!(
        "[package]\nname = {name:?}\nedition = \"2024\"\n\n[dependencies]\ncontracts = \"*\"\n\
         {breakable} = \"*\"\n"
    );
    let library = format!(
        "//! Enables one of the bugs that are built into the crate `{breakable}`.\n\n/// Returns \
         the faulty submission.\npub fn submission() -> contracts::Submission {{\n    \
         {}::submission({name:?})\n}}\n",
        breakable.replace('-', "_")
    );
    vec![(Manifest::FILE.into(), manifest), ("src/lib.rs".into(), library)]
}

/// Creates the folder for `--packages`, and returns its absolute path. An existing folder is
/// refused, so that no file of the user is overwritten.
fn create_new_folder(folder: &Path) -> Result<PathBuf> {
    fs::create_dir(folder).and_then(|()| folder.canonicalize()).map_err(|error| {
        let message = format!(
            "cannot create the folder `{}`: {error}. Give `--packages` a new name in an existing \
             folder",
            folder.display()
        );
        Stop::new(SETUP, message)
    })
}

/// Writes a `grader.toml` into `folder`, so that the packages that the audit has generated there
/// can be built later. The file lists the course's labs and the dependencies in `settings`, and the
/// toolkit packages that `breakable` names. Those toolkit packages contain the built-in bugs.
pub(crate) fn write_build_settings(
    folder: &Path,
    settings: &BuildSettings,
    breakable: &[String],
    toolkit: &Toolkit,
) -> Result<()> {
    let mut dependencies = settings.dependencies.clone();
    for package in breakable {
        let path = toolkit.package_folder(package).to_string_lossy().into_owned();
        let dependency = Table::from_iter([("path".into(), path.into())]);
        dependencies.insert(package.clone(), dependency.into());
    }
    let build = Table::from_iter([("dependencies".into(), dependencies.into())]);
    let labs: Vec<_> = settings.labs.iter().map(|lab| lab.to_string_lossy().into_owned()).collect();
    let text = Table::from_iter([("labs".into(), labs.into()), ("build".into(), build.into())])
        .to_string();
    write_files(folder, vec![("grader.toml".into(), text)])
        .map_err(|error| Stop::new(SETUP, format!("{error:#}")))
}

fn write_files(folder: &Path, files: SourceFiles) -> anyhow::Result<()> {
    for (file, text) in files {
        let file = folder.join(file);
        let result = fs::create_dir_all(file.parent().unwrap_or(folder))
            .and_then(|()| fs::write(&file, text));
        result.with_context(|| format!("cannot write `{}`", file.display()))?;
    }
    Ok(())
}

impl AnyEntry {
    /// Returns a unique key for this entry. The key includes the kind, because a bug and a variant
    /// may have the same name.
    pub(crate) fn key(&self) -> (&'static str, String) {
        let kind = match self {
            Self::Bug(_) => BugDescription::FOLDER,
            Self::Variant(_) => VariantDescription::FOLDER,
        };
        (kind, self.name())
    }

    /// Returns the lab that the entry belongs to.
    pub(crate) fn lab(&self) -> &'static Lab {
        match self {
            Self::Bug(packaged) => packaged.lab,
            Self::Variant(packaged) => packaged.lab,
        }
    }

    /// Returns the entry's full name, in the form `LAB/NAME`.
    pub(crate) fn name(&self) -> String {
        match self {
            Self::Bug(packaged) => {
                format!("{}/{}", packaged.description.lab, packaged.description.name)
            }
            Self::Variant(packaged) => {
                format!("{}/{}", packaged.description.lab, packaged.description.name)
            }
        }
    }

    /// Returns the dependencies of the package that are not available to all submissions. The table
    /// is empty if the package was generated from the reference solution.
    pub(crate) fn extra_dependencies(&self) -> &Table {
        match self {
            Self::Bug(packaged) => &packaged.extra_dependencies,
            Self::Variant(packaged) => &packaged.extra_dependencies,
        }
    }

    /// Returns an error if the entry's description refers to a suite or test that does not exist in
    /// its lab.
    fn check_test_ids(&self, catalogue: &Catalogue) -> Result<()> {
        let (file, suites, tests): (_, Vec<&str>, Vec<&str>) = match self {
            Self::Bug(entry) => {
                let BugDescription { suites, tests, .. } = &entry.description;
                let suites = suites.iter().map(String::as_str).collect();
                (BugDescription::FILE, suites, tests.iter().map(String::as_str).collect())
            }
            Self::Variant(entry) => {
                let skipped = entry.description.skipped.iter().map(|skipped| skipped.what.as_str());
                let (tests, suites) = skipped.partition(|id| id.contains('/'));
                (VariantDescription::FILE, suites, tests)
            }
        };
        let lab_suites = || catalogue.suites.iter().filter(|suite| self.lab().has_suite(suite));
        let known_suites: Vec<&str> = lab_suites().map(|suite| suite.id.as_str()).collect();
        let known_tests: Vec<&str> = lab_suites()
            .flat_map(|suite| &suite.tests)
            .map(|test: &TestInfo| test.id.as_str())
            .collect();
        for (kind, names, known) in [("suite", suites, known_suites), ("test", tests, known_tests)]
        {
            if let Some(unknown) = names.iter().find(|name| !known.contains(name)) {
                let (entry, hint) = (self.name(), hint(unknown, known.iter().copied()));
                return Err(Stop::new(
                    SETUP,
                    format!(
                        "the `{file}` of `{entry}` refers to the {kind} `{unknown}`, but the lab \
                         has no such {kind}{hint}"
                    ),
                ));
            }
        }
        Ok(())
    }
}

impl Packages {
    /// Reads the audit corpus, and generates a package for each selected entry.
    ///
    /// # Errors
    /// Returns an error if, for example, an entry is invalid or no entry is selected.
    pub(crate) fn generate(plan: &AuditPlan, toolkit: &Toolkit) -> Result<Self> {
        let has_corpus = |lab: &Lab| toolkit.lab_folder(lab).join(BugDescription::FOLDER).is_dir();
        if plan.labs.iter().all(|lab| lab.folder.is_none())
            && !Labs::built_in().iter().any(has_corpus)
        {
            let message = "there are no solutions to audit. The folders `bugs` and `variants` \
                           exist only in a git clone of the toolkit. Pass the path of a clone with \
                           `--toolkit DIR`";
            return Err(Stop::new(SETUP, message));
        }
        let folder = tempfile::tempdir().map_err(|error| {
            Stop::new(SETUP, format!("cannot create a temporary folder: {error}"))
        })?;
        let references = read_references(plan, toolkit)?;
        let output = match &plan.packages_folder {
            Some(kept_folder) => create_new_folder(kept_folder)?,
            None => folder.path().to_owned(),
        };
        let mut errors = Vec::new();
        let bugs =
            package_entries::<BugDescription>(plan, toolkit, &references, &output, &mut errors);
        let variants =
            package_entries::<VariantDescription>(plan, toolkit, &references, &output, &mut errors);
        if let Some((last, others)) = errors.split_last() {
            let details: String =
                others.iter().flat_map(|message| [message.as_str(), "\n"]).collect();
            return Err(Stop::new(SETUP, last.clone()).with_details(details));
        }
        let bugs = bugs.into_iter().map(AnyEntry::Bug);
        let entries: Vec<_> = bugs.chain(variants.into_iter().map(AnyEntry::Variant)).collect();
        match &plan.name_filter {
            _ if !entries.is_empty() => Ok(Self { entries, references, folder }),
            Some(only) => Err(Stop::new(
                NO_TESTS,
                format!(
                    "no known bug or correct variant matches `--only {only}`. The pattern is \
                     matched against LAB/NAME"
                ),
            )),
            None => Err(Stop::new(
                NO_TESTS,
                "the selected lab has no solutions to audit in its folders `bugs` and `variants`",
            )),
        }
    }

    /// Returns the temporary folder that contains the generated packages. The audit also writes the
    /// logs of its runs there.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns a copy of `settings` that also contains the extra dependencies of all references and
    /// entries.
    ///
    /// # Errors
    /// Returns an error if two entries, or an entry and a reference solution, need different
    /// versions of the same dependency.
    pub(crate) fn build_settings(
        &self,
        settings: &BuildSettings,
        toolkit: &Toolkit,
    ) -> Result<BuildSettings> {
        let mut settings = settings.clone();
        for reference in self.references.values() {
            settings
                .dependencies
                .extend(reference.extra_dependencies(toolkit).map_err(broken_reference_error)?);
        }
        for entry in &self.entries {
            dependencies::merge(
                &mut settings.dependencies,
                &entry.name(),
                entry.extra_dependencies(),
            )
            .map_err(|error| Stop::new(SETUP, error))?;
        }
        Ok(settings)
    }

    /// Returns the names of the toolkit's breakable solutions for the audited labs. These packages
    /// contain built-in bugs that entries can enable.
    pub(crate) fn breakable_packages(&self, toolkit: &Toolkit) -> Vec<String> {
        let breakable = |lab: &&str| toolkit.breakable_solution(lab).map(|(package, _)| package);
        self.references.keys().filter_map(breakable).collect()
    }

    /// Adds the names of the audit entries that have extra dependencies to the build error `stop`.
    /// The error may come from one of those dependencies, even if its message blames another
    /// library.
    pub(crate) fn annotate_build_error(&self, stop: Stop) -> Stop {
        let with_extras =
            self.entries.iter().filter(|entry| !entry.extra_dependencies().is_empty());
        let names: Vec<String> = with_extras.map(AnyEntry::name).collect();
        if names.is_empty() {
            return stop;
        }
        let message = format!(
            "{1}. This error may be caused by the extra dependencies of these audited solutions: \
             {0}",
            names.join(", "),
            stop.message
        );
        Stop { message, ..stop }
    }

    /// Returns an error if the description of any entry refers to a suite or test that does not
    /// exist.
    pub(crate) fn check_test_ids(&self, catalogue: &Catalogue) -> Result<()> {
        self.entries.iter().try_for_each(|entry| entry.check_test_ids(catalogue))
    }
}

/// Reads the reference solution of each lab that has a selected entry, keyed by lab name. Other
/// labs are skipped, so that their dependencies need not be built.
fn read_references(
    plan: &AuditPlan,
    toolkit: &Toolkit,
) -> Result<BTreeMap<&'static str, Reference>> {
    let has_entries = |lab: &Lab| {
        [BugDescription::FOLDER, VariantDescription::FOLDER].iter().any(|kind| {
            let names = corpus::list_names(&toolkit.lab_folder(lab).join(kind)).unwrap_or_default();
            names.iter().any(|name| plan.is_selected(&format!("{}/{name}", lab.name)))
        })
    };
    let labs = plan.labs.iter().filter(|lab| has_entries(lab));
    labs.map(|lab| Reference::read(toolkit, lab).map(|reference| (lab.name, reference)))
        .collect::<Result<_, _>>()
        .map_err(broken_reference_error)
}

/// Generates the packages of the selected entries of the kind `A`. Appends a message to `errors`
/// for each invalid entry.
fn package_entries<A: EntryDescription>(
    plan: &AuditPlan,
    toolkit: &Toolkit,
    references: &BTreeMap<&'static str, Reference>,
    folder: &Path,
    errors: &mut Vec<String>,
) -> Vec<PackagedEntry<A>> {
    let (entries, read_errors) = corpus::read::<A>(toolkit, plan.labs);
    errors.extend(read_errors);
    let mut packaged = Vec::new();
    for entry in entries.into_iter().filter(|entry| plan.is_selected(&entry.name())) {
        match PackagedEntry::from_entry(entry, toolkit, references, folder) {
            Ok(entry) => packaged.push(entry),
            Err(error) => errors.push(format!("{error:#}")),
        }
    }
    packaged
}

fn broken_reference_error(error: Error) -> Stop {
    Stop::new(SETUP, error.context("cannot load the toolkit's reference solutions"))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::{Cli, Command};
    use crate::settings::Settings;

    /// Checks the whole corpus, because the end-to-end tests of the command build only a few
    /// entries.
    #[test]
    fn all_audit_packages_are_generated_without_dependency_conflicts() {
        let Command::Audit(args) = Cli::parse_from(["grader", "audit"]).command else { panic!() };
        let plan = AuditPlan::new(args, &Settings::default()).expect("a plan");
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
        let toolkit = Toolkit::new(root.clone(), root.join("target"));
        let packages = Packages::generate(&plan, &toolkit).expect("entries that fit");
        let settings =
            packages.build_settings(&BuildSettings::default(), &toolkit).expect("no conflict");
        assert!(["raft", "kv-raft"].iter().all(|name| settings.dependencies.contains_key(*name)));
    }
}
