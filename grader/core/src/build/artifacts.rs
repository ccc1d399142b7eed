//! The judge and the libraries of a command, each built only when it is first needed.
//!
//! With a [packaged] judge, servers in other languages need no cargo, and isolated runs in Rust
//! need only the node's side. With packaged crates, nothing needs cargo. Without either, cargo
//! builds both sides at once.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;
use std::time::Duration;

use reports::terms::COMPILER;
use xxhash_rust::xxh3::xxh3_64;

use super::cargo::{self, Built};
use super::compiler::{self, Compiler};
use super::prebuilt::{BuildFor, HARNESS, Prebuilt, SUITES_COST, Sides};
use super::{features, packaged};
use crate::exit::Result;
use crate::files::write_if_changed;
use crate::plan::embedded;
use crate::plan::toolkit::Toolkit;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;

/// What one command takes from the toolkit. A failed build is not tried again.
pub struct Artifacts<'a> {
    pub(super) whose: BuildFor<'a>,
    pub(super) toolkit: &'a Toolkit,
    pub(super) settings: &'a BuildSettings,
    pub(super) interrupt: &'a Interrupt,
    /// The packaged judge, if it can serve this course.
    packaged: Option<&'static Path>,
    compiler: OnceLock<Result<Compiler>>,
    crates: OnceLock<Option<Built>>,
    node_side: OnceLock<Result<Prebuilt>>,
    both_sides: OnceLock<Result<Prebuilt>>,
}

impl<'a> Artifacts<'a> {
    /// Unpacks the packaged judge, if there is one, and builds nothing.
    pub fn new(
        whose: BuildFor<'a>,
        toolkit: &'a Toolkit,
        settings: &'a BuildSettings,
        interrupt: &'a Interrupt,
    ) -> Self {
        let packaged = if settings.changes_judge() { None } else { packaged::judge(toolkit) };
        let (compiler, crates, node_side, both_sides) = Default::default();
        Self {
            whose,
            toolkit,
            settings,
            interrupt,
            packaged,
            compiler,
            crates,
            node_side,
            both_sides,
        }
    }

    /// Whether the judge came with the command, and so has all our labs.
    pub fn is_packaged(&self) -> bool {
        self.packaged.is_some()
    }

    /// The executable that judges isolated runs.
    pub fn judge(&self) -> Result<&Path> {
        match self.packaged {
            Some(judge) => Ok(judge),
            None => Ok(&self.both_sides()?.suites().judge),
        }
    }

    pub(super) fn compiler(&self) -> Result<&Compiler> {
        once(&self.compiler, || compiler::find(self.toolkit))
    }

    /// Whether the toolkit's usual crates are all that is needed.
    pub(super) fn takes_packaged_crates(&self) -> bool {
        matches!(self.whose, BuildFor::Submissions([]) | BuildFor::One(_))
            && self.settings.dependencies.is_empty()
    }

    /// The packaged crates, if they serve this course and fit this compiler.
    pub(super) fn packaged_crates(&self) -> Option<&Built> {
        let find = || packaged::crates::find(self.toolkit, self.compiler().ok()?);
        self.crates.get_or_init(|| self.takes_packaged_crates().then(find)?).as_ref()
    }

    /// Whether cargo has been started for this toolkit before.
    fn has_used_cargo(&self) -> bool {
        features::list_of(self.toolkit).exists()
    }

    /// Whether the node's side is probably built.
    pub(super) fn has_node_side(&self) -> bool {
        self.node_side.get().is_some()
            || self.record().is_ok_and(|record| lost_in(&record).exists())
    }

    /// Whether the libraries for a submission in Rust are there without a first build by cargo.
    pub fn has_libraries(&self) -> bool {
        self.has_used_cargo() || self.packaged_crates().is_some()
    }

    /// The libraries for a submission's isolated runs.
    pub fn node_side(&self) -> Result<&Prebuilt> {
        if !self.is_packaged() {
            return self.both_sides();
        }
        once(&self.node_side, || Prebuilt::build(self, Sides::Node))
    }

    /// Those libraries and the [suites](Prebuilt::suites), for runs in one process.
    pub fn both_sides(&self) -> Result<&Prebuilt> {
        once(&self.both_sides, || {
            let prebuilt = Prebuilt::build(self, Sides::Both)?;
            let is_compiled = self.is_packaged() && self.packaged_crates().is_none();
            if let Some((labs, _)) = prebuilt.inputs_of(HARNESS).filter(|_| is_compiled) {
                // Without the record, small sessions stay isolated.
                let record = self.record()?;
                let _ = write_if_changed(&record, labs.join("\n"));
                let _ = fs::remove_file(lost_in(&record));
            }
            Ok(prebuilt)
        })
    }

    /// Whether runs in one process would wait for a build that isolated runs do not need.
    pub fn lacks_suites(&self) -> Result<bool> {
        if !self.is_packaged() || self.packaged_crates().is_some() {
            return Ok(false);
        }
        let Ok(built) = fs::read_to_string(self.record()?) else { return Ok(true) };
        let is_built = |lab: &str| built.lines().any(|line| line == lab);
        Ok(!features::labs_in(self.whose.wanted()).all(is_built))
    }

    /// Adds `lost` to the wall time that isolated runs have cost for the lack of the suites.
    /// Returns whether that is by now more than their build takes. So nobody waits more than twice
    /// as long as with the best choice in hindsight.
    pub(super) fn suites_pay_after(&self, lost: Duration) -> Result<bool> {
        let file = lost_in(&self.record()?);
        let before = fs::read_to_string(&file).ok().and_then(|text| text.parse().ok());
        let all = lost.saturating_add(Duration::from_millis(before.unwrap_or_default()));
        // Without the file, only this session counts.
        let _ = write_if_changed(&file, all.as_millis().to_string());
        Ok(all > cargo::wall_time(SUITES_COST))
    }

    /// The file that lists the labs whose suites today's compiler has built.
    fn record(&self) -> Result<PathBuf> {
        let compiler = self.compiler()?.tool("rustc").metadata().and_then(|file| file.modified());
        let key = xxh3_64(format!("{} {compiler:?}", embedded::name()).as_bytes());
        Ok(self.toolkit.target().join(format!("grader/suites-{key:016x}")))
    }

    /// The versions that a grade depends on. A machine without Rust has no term for its compiler.
    pub(super) fn terms(&self) -> Result<Vec<(&'static str, String)>> {
        let version = self.compiler().and_then(Compiler::version);
        let (version, content) = match self.packaged {
            Some(_) => (version.ok(), embedded::name()),
            None => (Some(version?), self.both_sides()?.content()?),
        };
        let compiler = version.map(|version| (COMPILER, version));
        Ok(compiler.into_iter().chain([("the toolkit's content", content)]).collect())
    }

    /// The wall time that cargo has taken so far.
    pub(super) fn time(&self) -> Duration {
        let built = [&self.node_side, &self.both_sides].into_iter().filter_map(OnceLock::get);
        built.flatten().map(|prebuilt| prebuilt.time).sum()
    }
}

/// The file beside `record` with the milliseconds that the lack of the suites has cost.
fn lost_in(record: &Path) -> PathBuf {
    record.with_extension("lost")
}

fn once<T>(cell: &OnceLock<Result<T>>, make: impl FnOnce() -> Result<T>) -> Result<&T> {
    cell.get_or_init(make).as_ref().map_err(Clone::clone)
}
