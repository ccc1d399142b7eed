//! The entries that are meant, each made into a package.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use anyhow::{Context, Error};
use protocol::{Catalogue, TestInfo};
use reports::audit::{AboutBug, AboutVariant};
use tempfile::TempDir;
use toml::Table;

use super::about::About;
use super::changes::Files;
use super::corpus::{self, Entry};
use super::dependencies;
use super::plan::AuditPlan;
use super::reference::Reference;
use crate::build::manifest::Manifest;
use crate::exit::{NO_TESTS, Result, SETUP, Stop};
use crate::lab::{Lab, Labs};
use crate::package::Package;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::suggest::hint;

/// All of them.
pub(crate) struct Packages {
    /// The entries: bugs, then variants.
    pub(crate) entries: Vec<AnyEntry>,
    /// The references that they are made of, by lab.
    references: BTreeMap<&'static str, Reference>,
    /// Where they lie, as long as this lives.
    folder: TempDir,
}

/// An entry and its package.
#[derive(Debug)]
pub(crate) struct PackagedEntry<A> {
    /// The lab that the entry is for.
    pub(crate) lab: &'static Lab,
    /// The entry's description.
    pub(crate) about: A,
    /// The entry's package.
    pub(crate) package: Package,
    /// Dependencies of the package that are not common to all submissions; empty if it was made
    /// from the reference.
    pub(crate) brought: Table,
}

/// An entry of either kind.
#[derive(Debug)]
pub(crate) enum AnyEntry {
    /// A faulty solution.
    Bug(PackagedEntry<AboutBug>),
    /// A correct one.
    Variant(PackagedEntry<AboutVariant>),
}

impl<A: About> PackagedEntry<A> {
    /// Makes the package of `entry` in `folder`, unless the entry is one.
    ///
    /// # Errors
    /// A message that names the entry's file and says what is wrong.
    pub(crate) fn of(
        entry: Entry<A>,
        toolkit: &Toolkit,
        references: &BTreeMap<&'static str, Reference>,
        folder: &Path,
    ) -> anyhow::Result<Self> {
        let name = entry.folder.file_name().unwrap_or_default();
        let path = folder.join(A::FOLDER).join(entry.lab.name).join(name);
        let name = name.to_string_lossy();
        let (path, brought) = if entry.is_package() {
            (entry.folder.clone(), dependencies::brought(&entry.folder, toolkit)?)
        } else if entry.is_rule()
            && let Some((breakable, _)) = toolkit.breakable(entry.lab.name)
        {
            write(&path, broken(&name, &breakable))?;
            (path, Table::new())
        } else {
            let reference = &references[entry.lab.name];
            let mut files = entry.sources(reference)?;
            files.push((Manifest::FILE.into(), reference.manifest(&name)));
            write(&path, files)?;
            (path, Table::new())
        };
        Ok(Self { lab: entry.lab, about: entry.about, package: Package::read(&path)?, brought })
    }
}

/// The files of a package `name` that is the package `breakable` with the rule of that name broken.
fn broken(name: &str, breakable: &str) -> Files {
    let manifest = format!(
        "[package]\nname = {name:?}\nedition = \"2024\"\n\n[dependencies]\ncontracts = \"*\"\n\
         {breakable} = \"*\"\n"
    );
    let library = format!(
        "//! `{breakable}` has the bug itself.\n\n/// The submission.\npub fn submission() -> \
         contracts::Submission {{\n    {}::submission({name:?})\n}}\n",
        breakable.replace('-', "_")
    );
    vec![(Manifest::FILE.into(), manifest), ("src/lib.rs".into(), library)]
}

fn write(folder: &Path, files: Files) -> anyhow::Result<()> {
    for (file, text) in files {
        let file = folder.join(file);
        let written = fs::create_dir_all(file.parent().unwrap_or(folder))
            .and_then(|()| fs::write(&file, text));
        written.with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(())
}

impl AnyEntry {
    /// A key that no other entry has: a bug and a variant may have the same name.
    pub(crate) fn key(&self) -> (&'static str, String) {
        let kind = match self {
            Self::Bug(_) => AboutBug::FOLDER,
            Self::Variant(_) => AboutVariant::FOLDER,
        };
        (kind, self.name())
    }

    /// The lab that the entry is for.
    pub(crate) fn lab(&self) -> &'static Lab {
        match self {
            Self::Bug(packaged) => packaged.lab,
            Self::Variant(packaged) => packaged.lab,
        }
    }

    /// `LAB/NAME`.
    pub(crate) fn name(&self) -> String {
        match self {
            Self::Bug(packaged) => format!("{}/{}", packaged.about.lab, packaged.about.name),
            Self::Variant(packaged) => format!("{}/{}", packaged.about.lab, packaged.about.name),
        }
    }

    /// Dependencies of the package that are not common to all submissions; empty if it was made
    /// from the reference.
    pub(crate) fn brought(&self) -> &Table {
        match self {
            Self::Bug(packaged) => &packaged.brought,
            Self::Variant(packaged) => &packaged.brought,
        }
    }

    /// Refuses names of suites and tests that do not exist.
    fn check(&self, catalogue: &Catalogue) -> Result<()> {
        let (file, suites, tests): (_, Vec<&str>, Vec<&str>) = match self {
            Self::Bug(entry) => {
                let AboutBug { suites, tests, .. } = &entry.about;
                let suites = suites.iter().map(String::as_str).collect();
                (AboutBug::FILE, suites, tests.iter().map(String::as_str).collect())
            }
            Self::Variant(entry) => {
                let skipped = entry.about.skipped.iter().map(|skipped| skipped.what.as_str());
                let (tests, suites) = skipped.partition(|what| what.contains('/'));
                (AboutVariant::FILE, suites, tests)
            }
        };
        let its = || catalogue.suites.iter().filter(|suite| self.lab().has(suite));
        let known_suites: Vec<&str> = its().map(|suite| suite.id.as_str()).collect();
        let known_tests: Vec<&str> =
            its().flat_map(|suite| &suite.tests).map(|test: &TestInfo| test.id.as_str()).collect();
        for (what, names, known) in [("suite", suites, known_suites), ("test", tests, known_tests)]
        {
            if let Some(unknown) = names.iter().find(|name| !known.contains(name)) {
                let (entry, hint) = (self.name(), hint(unknown, known.iter().copied()));
                return Err(Stop::new(
                    SETUP,
                    format!("{file} of {entry} names an unknown {what}, `{unknown}`{hint}"),
                ));
            }
        }
        Ok(())
    }
}

impl Packages {
    /// Reads the corpus and makes the packages.
    ///
    /// # Errors
    /// When an entry is not as it must be, or none is meant.
    pub(crate) fn make(plan: &AuditPlan, toolkit: &Toolkit) -> Result<Self> {
        let has_corpus = |lab: &Lab| toolkit.folder_of(lab).join(AboutBug::FOLDER).is_dir();
        if plan.labs.each().all(|lab| lab.folder.is_none())
            && !Labs::built_in().each().any(has_corpus)
        {
            let message = "only a clone of the toolkit has `bugs` and `variants`; name one with \
                           --toolkit DIR";
            return Err(Stop::new(SETUP, message));
        }
        let folder = tempfile::tempdir()
            .map_err(|error| Stop::new(SETUP, format!("cannot create a folder: {error}")))?;
        let references = references(plan, toolkit)?;
        let mut wrong = Vec::new();
        let bugs = packages::<AboutBug>(plan, toolkit, &references, folder.path(), &mut wrong);
        let variants =
            packages::<AboutVariant>(plan, toolkit, &references, folder.path(), &mut wrong);
        if let Some((last, others)) = wrong.split_last() {
            let details: String = others.iter().flat_map(|one| [one.as_str(), "\n"]).collect();
            return Err(Stop::new(SETUP, last.clone()).with_details(details));
        }
        let bugs = bugs.into_iter().map(AnyEntry::Bug);
        let entries: Vec<_> = bugs.chain(variants.into_iter().map(AnyEntry::Variant)).collect();
        match &plan.only {
            _ if !entries.is_empty() => Ok(Self { entries, references, folder }),
            Some(only) => {
                Err(Stop::new(NO_TESTS, format!("no entry of the corpus matches `{only}`")))
            }
            None => Err(Stop::new(NO_TESTS, "the corpus has no entry for that lab")),
        }
    }

    /// The folder with the packages and all that is made of them.
    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// `settings` with all dependencies of references and entries that are not common to all
    /// submissions.
    ///
    /// # Errors
    /// When two of them want different versions.
    pub(crate) fn settings(
        &self,
        settings: &BuildSettings,
        toolkit: &Toolkit,
    ) -> Result<BuildSettings> {
        let mut settings = settings.clone();
        for reference in self.references.values() {
            settings
                .dependencies
                .extend(reference.uncommon(toolkit).map_err(references_are_broken)?);
        }
        for entry in &self.entries {
            dependencies::add(&mut settings.dependencies, &entry.name(), entry.brought())
                .map_err(|why| Stop::new(SETUP, why))?;
        }
        Ok(settings)
    }

    /// The packages of the toolkit whose rules entries may break.
    pub(crate) fn breakable(&self, toolkit: &Toolkit) -> Vec<String> {
        let breakable = |lab: &&str| toolkit.breakable(lab).map(|(package, _)| package);
        self.references.keys().filter_map(breakable).collect()
    }

    /// When an added library does not build, it need not be what the message says: entries bring
    /// more along.
    pub(crate) fn blame(&self, stop: Stop) -> Stop {
        let brings = self.entries.iter().filter(|entry| !entry.brought().is_empty());
        let names: Vec<String> = brings.map(AnyEntry::name).collect();
        if names.is_empty() {
            return stop;
        }
        let message = format!("with the dependencies of {}, {}", names.join(", "), stop.message);
        Stop { message, ..stop }
    }

    /// Refuses names of suites and tests that do not exist.
    pub(crate) fn check(&self, catalogue: &Catalogue) -> Result<()> {
        self.entries.iter().try_for_each(|entry| entry.check(catalogue))
    }
}

/// The references of the labs with entries that are meant, by name: what others depend on need not
/// be built.
fn references(plan: &AuditPlan, toolkit: &Toolkit) -> Result<BTreeMap<&'static str, Reference>> {
    let has_entries = |lab: &Lab| {
        [AboutBug::FOLDER, AboutVariant::FOLDER].iter().any(|kind| {
            let names = corpus::names(&toolkit.folder_of(lab).join(kind)).unwrap_or_default();
            names.iter().any(|name| plan.is_meant(&format!("{}/{name}", lab.name)))
        })
    };
    let labs = plan.labs.each().filter(|lab| has_entries(lab));
    labs.map(|lab| Reference::read(toolkit, lab).map(|reference| (lab.name, reference)))
        .collect::<Result<_, _>>()
        .map_err(references_are_broken)
}

/// The entries of one kind; what is wrong with others is added to `wrong`.
fn packages<A: About>(
    plan: &AuditPlan,
    toolkit: &Toolkit,
    references: &BTreeMap<&'static str, Reference>,
    folder: &Path,
    wrong: &mut Vec<String>,
) -> Vec<PackagedEntry<A>> {
    let (entries, bad) = corpus::read::<A>(toolkit, plan.labs);
    wrong.extend(bad);
    let mut packaged = Vec::new();
    for entry in entries.into_iter().filter(|entry| plan.is_meant(&entry.name())) {
        match PackagedEntry::of(entry, toolkit, references, folder) {
            Ok(one) => packaged.push(one),
            Err(why) => wrong.push(format!("{why:#}")),
        }
    }
    packaged
}

fn references_are_broken(why: Error) -> Stop {
    Stop::new(SETUP, why.context("the toolkit's reference solutions are broken"))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::cli::{Cli, Command};
    use crate::settings::Settings;

    /// The tests through the command build only a few entries, so they cannot see this.
    #[test]
    fn the_whole_corpus_fits_the_references_and_agrees_on_libraries() {
        let Command::Audit(args) = Cli::parse_from(["grader", "audit"]).command else { panic!() };
        let plan = AuditPlan::new(args, &Settings::default()).expect("a plan");
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let toolkit = Toolkit::at(root.clone(), root.join("target"));
        let packages = Packages::make(&plan, &toolkit).expect("entries that fit");
        let settings = packages.settings(&BuildSettings::default(), &toolkit).expect("no conflict");
        assert!(["raft", "kv-raft"].iter().all(|name| settings.dependencies.contains_key(*name)));
    }
}
