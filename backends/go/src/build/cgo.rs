//! Finds the packages of a lab that use cgo.
//!
//! The simulation cannot follow C, so labs are built without it. Such a package then falls back to
//! code in Go, does not compile, or becomes a stub that fails in use, as `go-sqlite3` does.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use confine::walk;
use protocol::{Failure, FailureKind, cut, harmless};
use sha2::{Digest, Sha256};

use super::imports::VENDOR;
use super::lab::{File, Lab};
use super::{GoBuilder, labs, stage};
use crate::cache::{short_name, touch};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::constraints::{is_built, is_built_with_cgo};
use crate::plan::syntax::{GoFile, texts};
use crate::plan::{is_source, is_test};

/// For each package with C that is not Go's own: its import path and its folder.
const FORMAT: &str = "{{if .Error}}error{{else if and .CgoFiles (not .Standard)}}\
                      {{.ImportPath}}\t{{.Dir}}{{end}}";

/// Words, in lower case, by which the errors of a stub say that it is one.
const STUB_WORDS: [&str; 5] = ["cgo", "stub", "support", "implemented", "available"];

/// The packages that use cgo, by import path, each with whether it works without.
#[derive(Debug, Default)]
pub(super) struct Cgo(BTreeMap<String, bool>);

impl Cgo {
    /// Adds `package` if its `sources`, by their paths, use cgo.
    fn add(&mut self, package: &str, sources: &[(&Path, &str)]) {
        let sources = || sources.iter().filter(|(file, _)| !is_test(file));
        if !sources().any(|(file, text)| imports_c(text) && is_built_with_cgo(file, text)) {
            return;
        }
        let in_its_place =
            sources().filter(|(file, text)| is_built(file, text) && !is_built_with_cgo(file, text));
        let strings: Vec<String> =
            in_its_place.map(|(_, text)| texts(text).join(" ").to_lowercase()).collect();
        let is_stub = |strings: &String| STUB_WORDS.iter().any(|word| strings.contains(word));
        let has_fallback = !strings.is_empty() && !strings.iter().any(is_stub);
        self.0.insert(cut(&harmless::line(package)), has_fallback);
    }

    fn broken(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, has_fallback)| !**has_fallback).map(|(package, _)| &**package)
    }

    /// Why a failure of the lab says nothing about the submission, if a package needs cgo.
    pub(super) fn obstacle(&self) -> Option<String> {
        Some(format!(
            "`{}` needs cgo, which grader leaves out, so a failure is not held against you; run \
             such tests with `go test`, or use a package in pure Go",
            self.broken().next()?
        ))
    }

    /// The remark for a report, if any package uses cgo.
    pub(super) fn note(&self) -> Option<String> {
        let package = self.0.keys().next()?;
        let fallback =
            || format!("`{package}` is built without cgo, and uses its code in Go instead");
        Some(self.obstacle().unwrap_or_else(fallback))
    }

    /// The end of all runs of a lab whose build has ended with `stop`, if cgo may be the cause.
    pub(super) fn excuse(&self, stop: &Stop) -> Option<Failure> {
        let message = self.obstacle().filter(|_| !stop.details.contains(": syntax error: "))?;
        let details = labs::compiler_lines(stop);
        Some(Failure { details, ..Failure::new(FailureKind::Undetermined, message) })
    }
}

fn imports_c(text: &str) -> bool {
    text.contains("\"C\"") && GoFile::read(text).imports.iter().any(|import| import.text == "C")
}

impl GoBuilder<'_> {
    /// The packages of `lab` that use cgo. Its modules have been fetched.
    pub(super) fn cgo(&self, lab: &Lab, judge: &Path) -> Result<Cgo> {
        // The race detector needs C anyway, so other modules are whole.
        let has_modules = !lab.foreign.is_empty() && !self.race;
        let mut cgo = if has_modules { self.cgo_in_modules(lab, judge)? } else { Cgo::default() };
        let mut packages = BTreeMap::<&Path, Vec<(&Path, &str)>>::new();
        for (path, File { text, .. }) in &lab.files {
            packages.entry(path.parent().unwrap_or(path)).or_default().push((path, text));
        }
        let vendor = Path::new(&lab.module).join(VENDOR);
        for (package, sources) in packages {
            cgo.add(&package.strip_prefix(&vendor).unwrap_or(package).to_string_lossy(), &sources);
        }
        Ok(cgo)
    }

    /// Finds the packages of other modules that use cgo. The answer is kept, since `go` is slow.
    fn cgo_in_modules(&self, lab: &Lab, judge: &Path) -> Result<Cgo> {
        let key = format!("{:?}", (self.key(), lab.settings.content(), &lab.local, &lab.foreign));
        let folder =
            self.programs()?.join(format!("cgo-{}", short_name(Sha256::new_with_prefix(key))));
        let kept = folder.join("packages.json");
        if let Some(known) =
            fs::read(&kept).ok().and_then(|json| serde_json::from_slice(&json).ok())
        {
            touch(&folder);
            return Ok(Cgo(known));
        }
        let stage = self.stage()?;
        stage::write_module(lab, self, stage.path(), judge, true)
            .map_err(|error| self.failed(&error))?;
        let mut list = self.own_go(&stage.path().join(stage::SOURCES));
        list.args(["list", "-e", "-deps", "-mod=readonly", "-buildvcs=false", "-f"]);
        list.arg(FORMAT).args(&lab.foreign);
        list.envs([("CGO_ENABLED", "1"), ("GOPROXY", "off"), ("GONOPROXY", "none")]);
        let lines = self.lines(&mut list)?;
        let mut cgo = Cgo::default();
        for (package, folder) in lines.iter().filter_map(|line| line.split_once('\t')) {
            let sources = sources_in(folder.as_ref());
            let sources: Vec<_> = sources.iter().map(|(file, text)| (&**file, &**text)).collect();
            cgo.add(package, &sources);
        }
        // Any other line is an error, after which the list may lack packages.
        if lines.len() == cgo.0.len() {
            let json = serde_json::json!(cgo.0).to_string();
            let _ = fs::create_dir_all(&folder).and_then(|()| fs::write(kept, json));
        }
        Ok(cgo)
    }
}

/// The Go files in `folder`, with their texts.
fn sources_in(folder: &Path) -> Vec<(PathBuf, String)> {
    let files = walk::entries(folder).filter(|entry| is_source(&entry.relative));
    let text = |file: &Path| files::text(file, SETTINGS_CAP, Links::Followed).ok();
    files.filter_map(|entry| Some((entry.relative, text(&entry.path)?))).collect()
}
