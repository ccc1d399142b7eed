//! The kinds of submissions behind the [interface](backend::interface) of backends. That of labs
//! in Go is implemented in their own crate.

use std::ffi::OsString;
use std::ops::Deref;
use std::path::{Path, PathBuf};

use backend::interface::{Build, Buildable, List, add};
use backend::work::{Files, Rules};
use protocol::{Catalogue, Isolation};
use reports::model::TestReport;
use sha2::Sha256;
use xxhash_rust::xxh3::xxh3_64;

use super::go::{GoCourse, WithScenarios};
use super::prebuilt::BuildFor;
use super::rust::RustBuilder;
use super::sources::Sources;
use super::{Harness, Needs, changed, given, is_reference, reference, trial, with_builder};
use crate::exit::{Result, Stop};
use crate::lab;
use crate::machine::tools::Tool;
use crate::package::Package;
use crate::plan::Base;
use crate::plan::command::Servers;
use crate::plan::submission::{Executable, GoPackage, Source, dispatch};
use crate::signals::Interrupt;

/// The builder that all submissions of a class share.
#[allow(clippy::large_enum_variant, reason = "a command has only one")]
pub enum Builder<'a> {
    /// For packages in Rust, and servers in other languages.
    Rust(RustBuilder<'a>),
    /// For labs in Go, with the tests of a course.
    Go(GoCourse<'a>),
}

impl<'a> Deref for Builder<'a> {
    type Target = dyn List + 'a;

    fn deref(&self) -> &Self::Target {
        match self {
            Self::Rust(builder) => builder,
            Self::Go(tests) => tests,
        }
    }
}

/// All that a submission of any kind is built with.
#[derive(Clone, Copy)]
pub struct Tools<'a> {
    pub base: &'a Base,
    pub interrupt: &'a Interrupt,
    /// A builder that is ready. A submission of another kind gets one of its own.
    pub shared: Option<&'a Builder<'a>>,
}

impl<'a> Tools<'a> {
    /// Creates the tools for a single submission.
    pub fn new(base: &'a Base, interrupt: &'a Interrupt) -> Self {
        Self { base, interrupt, shared: None }
    }

    /// See [`Build::build`].
    pub fn build(self, source: &Source, needs: Needs<'_>) -> Result<Harness> {
        if let Some(package) = source.package().filter(|_| self.shared.is_none())
            && is_reference(package, self.base)?
        {
            return reference(None, needs, self.base, self.interrupt);
        }
        dispatch!(source, it => it.with_builder(self, |builder| builder.build(it, needs)))
    }

    /// See [`Build::trial`].
    pub fn trial(self, source: &Source, output: &str) -> Result<()> {
        dispatch!(source, it => it.with_builder(self, |builder| builder.trial(it, output)))
    }

    /// Does `work` with the builder of packages in Rust.
    pub fn rust<T>(self, work: impl FnOnce(&RustBuilder<'_>) -> Result<T>) -> Result<T> {
        match self.shared {
            Some(Builder::Rust(builder)) => work(builder),
            _ => with_builder(BuildFor::Submissions(&[]), self.base, self.interrupt, work),
        }
    }
}

/// The toolkit and the settings file that a replay of `source` must name.
pub(crate) fn built_with<'a>(source: &Source, base: &'a Base) -> Inputs<'a> {
    dispatch!(source, it => it.inputs(base))
}

/// A toolkit and a settings file, each where a build depends on it.
type Inputs<'a> = (Option<PathBuf>, Option<&'a Path>);

/// The builder for a kind of submission, and what that takes from the command.
trait Backend: Sized {
    /// Does `work` with the builder.
    fn with_builder<T>(&self, tools: Tools<'_>, work: impl Work<Self, T>) -> Result<T>;

    /// See [`built_with`].
    fn inputs<'a>(&self, base: &'a Base) -> Inputs<'a>;
}

/// Something that is done with a builder of submissions of the kind `S`.
trait Work<S, T>: FnOnce(&dyn Build<S>) -> Result<T> {}
impl<S, T, F: FnOnce(&dyn Build<S>) -> Result<T>> Work<S, T> for F {}

impl handin::Gradable for Source {
    fn path(&self) -> &Path {
        (**self).path()
    }

    fn digest(found: Result<&Self, &handin::NoPackage>) -> String {
        super::digest(found)
    }
}

impl Backend for GoPackage {
    fn with_builder<T>(&self, tools: Tools<'_>, work: impl Work<Self, T>) -> Result<T> {
        let settings = &tools.base.settings.build;
        let work = |builder| work(&WithScenarios { builder, settings });
        match tools.shared {
            Some(Builder::Go(course)) => work(&course.tests.builder),
            _ => work(&tools.base.go(self.race, tools.interrupt, true)?),
        }
    }

    fn inputs<'a>(&self, base: &'a Base) -> Inputs<'a> {
        (None, base.settings.of_go().or(base.settings.of_course()))
    }
}

impl Backend for Package {
    fn with_builder<T>(&self, tools: Tools<'_>, work: impl Work<Self, T>) -> Result<T> {
        tools.rust(|builder| work(builder))
    }

    fn inputs<'a>(&self, base: &'a Base) -> Inputs<'a> {
        (base.named_toolkit(), base.settings.of_build())
    }
}

impl Buildable for Package {
    fn path(&self) -> &Path {
        &self.path
    }

    fn hash(&self, hash: &mut Sha256) {
        let Ok(sources) = Sources::read(&self.path) else {
            return Files::read(&self.path, Rules::default()).add_to(hash);
        };
        for (file, text) in &sources.files {
            add(hash, file.as_os_str().as_encoded_bytes());
            add(hash, text);
        }
        add(hash, sources.rustfmt.unwrap_or_default());
    }

    fn former_hash(&self, hash: &mut Sha256) {
        match Sources::read(&self.path) {
            Err(refusals) => refusals.iter().for_each(|one| add(hash, one.to_string())),
            Ok(_) => self.hash(hash),
        }
    }
}

impl Build<Package> for RustBuilder<'_> {
    /// Adds the suite that only reads the package's sources. `auto` becomes `full` where runs in
    /// one process would wait for a build.
    fn build(&self, package: &Package, Needs { isolation, .. }: Needs<'_>) -> Result<Harness> {
        let would_wait = isolation == Isolation::Auto && self.artifacts.lacks_suites()?;
        let isolation = if would_wait { Isolation::Full } else { isolation };
        let mut harness = self.hosted(&self.programs(package, isolation)?, isolation)?;
        harness.catalogue.suites.push(style::suite::info(style::Rule::default_points));
        Ok(harness)
    }

    fn trial(&self, _: &Package, _: &str) -> Result<()> {
        trial::rust(self)
    }
}

impl List for RustBuilder<'_> {
    fn suites(&self) -> Result<Catalogue> {
        self.suites()
    }

    fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        self.terms()
    }

    fn folder(&self) -> Option<&Path> {
        None
    }

    fn definition(&self, test: &TestReport) -> (Vec<(PathBuf, String)>, String) {
        let files = self.settings.labs.iter().flat_map(|folder| {
            let files = lab::course::files(folder).unwrap_or_default().into_iter();
            files.map(|(file, text)| (folder.join(file), text))
        });
        (files.collect(), format!("id: {:?}", test.short_id()))
    }
}

impl Backend for Servers {
    fn with_builder<T>(&self, tools: Tools<'_>, work: impl Work<Self, T>) -> Result<T> {
        tools.rust(|builder| work(builder))
    }

    fn inputs<'a>(&self, base: &'a Base) -> Inputs<'a> {
        (base.named_toolkit(), base.settings.of_course())
    }
}

impl Buildable for Servers {
    fn path(&self) -> &Path {
        &self.folder
    }

    fn hash(&self, hash: &mut Sha256) {
        add(hash, &self.command);
        add(hash, format!("{:?} {:?}", self.build, self.implements));
        self.work().add_to(hash);
    }

    fn former_hash(&self, hash: &mut Sha256) {
        add(hash, &self.command);
        add(hash, format!("{:?}", self.build));
        let parts = self.former_files().unwrap_or_else(|why| vec![format!("{why:#}").into()]);
        for part in parts {
            add(hash, part);
        }
    }

    fn options(&self) -> Vec<OsString> {
        let node = ["--node".into(), (&self.command).into()].into_iter().filter(|_| !self.is_own);
        ["-S".into(), (&self.folder).into()].into_iter().chain(node).collect()
    }

    fn explains(&self, stop: &Stop) -> bool {
        !stop.details.is_empty() && Tool::missed_in(&stop.details).next().is_none()
    }
}

impl Build<Servers> for RustBuilder<'_> {
    fn build(&self, servers: &Servers, _: Needs<'_>) -> Result<Harness> {
        self.judge_of(servers)
    }

    fn trial(&self, servers: &Servers, output: &str) -> Result<()> {
        trial::like(servers, output, self)
    }
}

impl Backend for Executable {
    fn with_builder<T>(&self, tools: Tools<'_>, work: impl Work<Self, T>) -> Result<T> {
        work(&tools)
    }

    fn inputs<'a>(&self, base: &'a Base) -> Inputs<'a> {
        (None, base.settings.of_course())
    }
}

impl Buildable for Executable {
    fn path(&self) -> &Path {
        &self.0
    }

    fn hash(&self, hash: &mut Sha256) {
        add(hash, format!("{:?}", std::fs::read(&self.0).map(|content| xxh3_64(&content))));
    }

    fn options(&self) -> Vec<OsString> {
        vec!["--harness".into(), (&self.0).into()]
    }
}

impl Build<Executable> for Tools<'_> {
    fn build(&self, Executable(program): &Executable, needs: Needs<'_>) -> Result<Harness> {
        let isolation = Some(needs.isolation).filter(|it| *it != Isolation::Full);
        let harness = given(program, &self.base.sandbox, self.interrupt)?;
        changed(Harness { isolation, ..harness }, &self.base.settings.build)
    }

    /// It was built elsewhere, and has no language.
    fn trial(&self, _: &Executable, _: &str) -> Result<()> {
        Ok(())
    }
}
