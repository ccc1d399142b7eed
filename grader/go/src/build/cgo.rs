//! Finds the packages of a lab that use cgo.
//!
//! Labs are built without cgo, because the simulation cannot control C code. A package that uses
//! cgo then falls back to pure Go code, fails to compile, or becomes a stub that fails at run time
//! (as `go-sqlite3` does).

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use confine::walk;
use protocol::{Failure, FailureKind, cut, harmless};
use sha2::{Digest, Sha256};

use super::imports::STAGED_VENDOR_FOLDER;
use super::lab::{Lab, SourceFile};
use super::{GoBuilder, multi_lab, stage};
use crate::cache::{self, short_name};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::constraints::{is_built, is_built_with_cgo};
use crate::plan::syntax::{GoFile, string_literals};
use crate::plan::{is_source, is_test};

/// Template for `go list -f`. It prints the import path and the folder of each package that uses
/// cgo, except in the standard library.
const GO_LIST_FORMAT: &str = "{{if .Error}}error{{else if and .CgoFiles (not .Standard)}}\
                      {{.ImportPath}}\t{{.Dir}}{{end}}";

/// Lowercase words that typically appear in the error messages of a stub for a cgo package.
const STUB_WORDS: [&str; 5] = ["cgo", "stub", "support", "implemented", "available"];

/// The packages that use cgo. Maps each import path to whether the package also works without cgo.
#[derive(Debug, Default)]
pub(super) struct CgoPackages(BTreeMap<String, bool>);

impl CgoPackages {
    /// Adds `package` if it uses cgo. `sources` contains the path and the text of each file of the
    /// package.
    ///
    /// Whether the package works without cgo is a guess, based on the files that Go compiles only
    /// when cgo is off. The package needs cgo if there are no such files, or if their strings
    /// contain one of the [`STUB_WORDS`].
    fn add_if_uses_cgo(&mut self, package: &str, sources: &[(&Path, &str)]) {
        let sources = || sources.iter().filter(|(file, _)| !is_test(file));
        if !sources().any(|(file, text)| imports_c(text) && is_built_with_cgo(file, text)) {
            return;
        }
        let fallback_sources =
            sources().filter(|(file, text)| is_built(file, text) && !is_built_with_cgo(file, text));
        let strings: Vec<String> = fallback_sources
            .map(|(_, text)| string_literals(text).join(" ").to_lowercase())
            .collect();
        let is_stub = |strings: &String| STUB_WORDS.iter().any(|word| strings.contains(word));
        let has_fallback = !strings.is_empty() && !strings.iter().any(is_stub);
        self.0.insert(cut(&harmless::line(package)), has_fallback);
    }

    fn without_fallback(&self) -> impl Iterator<Item = &str> {
        self.0.iter().filter(|(_, has_fallback)| !**has_fallback).map(|(package, _)| &**package)
    }

    /// Returns a message that says why a test failure is not the submission's fault, if a package
    /// needs cgo. Returns `None` if all packages work without cgo.
    pub(super) fn needs_cgo_message(&self) -> Option<String> {
        Some(format!(
            "the package `{}` needs cgo, but `grader` builds without cgo. A failed test therefore \
             does not count against you. Run such tests with `go test`, or use a package written \
             in pure Go",
            self.without_fallback().next()?
        ))
    }

    /// Returns a note for the report, or `None` if no package uses cgo.
    pub(super) fn note(&self) -> Option<String> {
        let package = self.0.keys().next()?;
        let fallback = || {
            format!(
                "`grader` builds without cgo, so the package `{package}` uses its pure Go \
                 implementation"
            )
        };
        Some(self.needs_cgo_message().unwrap_or_else(fallback))
    }

    /// Checks whether the build error `stop` may have occurred because cgo is disabled. If so,
    /// returns a failure of the kind `Undetermined` for all runs of the lab. Otherwise returns
    /// `None`.
    pub(super) fn undetermined_failure(&self, stop: &Stop) -> Option<Failure> {
        let message =
            self.needs_cgo_message().filter(|_| !stop.details.contains(": syntax error: "))?;
        let details = multi_lab::compiler_lines(stop);
        Some(Failure { details, ..Failure::new(FailureKind::Undetermined, message) })
    }
}

fn imports_c(text: &str) -> bool {
    text.contains("\"C\"") && GoFile::read(text).imports.iter().any(|import| import.text == "C")
}

impl GoBuilder<'_> {
    /// Finds the packages of `lab` that use cgo. The lab's modules must already be downloaded.
    pub(super) fn find_cgo_packages(&self, lab: &Lab, judge: &Path) -> Result<CgoPackages> {
        // Skip third-party modules if the race detector is enabled, because they are then built
        // with cgo.
        let has_modules = !lab.external_imports.is_empty() && !self.detects_races;
        let mut cgo =
            if has_modules { self.cgo_in_modules(lab, judge)? } else { CgoPackages::default() };
        let mut packages = BTreeMap::<&Path, Vec<(&Path, &str)>>::new();
        for (path, SourceFile { text, .. }) in &lab.files {
            packages.entry(path.parent().unwrap_or(path)).or_default().push((path, text));
        }
        let vendor = Path::new(&lab.module_path).join(STAGED_VENDOR_FOLDER);
        for (package, sources) in packages {
            cgo.add_if_uses_cgo(&package.trim_prefix(&vendor).to_string_lossy(), &sources);
        }
        Ok(cgo)
    }

    /// Finds the packages in third-party modules that use cgo. The result is cached on disk,
    /// because `go list` is slow.
    fn cgo_in_modules(&self, lab: &Lab, judge: &Path) -> Result<CgoPackages> {
        let key = format!(
            "{:?}",
            (
                self.judge_cache_key(),
                lab.go_mod.hash_input(),
                &lab.local_modules_hash,
                &lab.external_imports
            )
        );
        let folder = self
            .programs_folder()?
            .join(format!("cgo-{}", short_name(Sha256::new_with_prefix(key))));
        let _hold = cache::hold(&folder);
        let cache_file = folder.join("packages.json");
        if let Some(cached_packages) =
            fs::read(&cache_file).ok().and_then(|json| serde_json::from_slice(&json).ok())
        {
            return Ok(CgoPackages(cached_packages));
        }
        let stage = self.create_stage()?;
        stage::write_module(lab, self, stage.path(), judge, true)
            .map_err(|error| self.build_folder_error(&error))?;
        let mut list_command = self.unsandboxed_go(&stage.path().join(stage::SOURCES_FOLDER));
        list_command.args(["list", "-e", "-deps", "-mod=readonly", "-buildvcs=false", "-f"]);
        list_command.arg(GO_LIST_FORMAT).args(&lab.external_imports);
        list_command.envs([("CGO_ENABLED", "1"), ("GOPROXY", "off"), ("GONOPROXY", "none")]);
        let lines = self.output_lines(&mut list_command)?;
        let mut cgo = CgoPackages::default();
        for (package, folder) in lines.iter().filter_map(|line| line.split_once('\t')) {
            let sources = read_sources(folder.as_ref());
            let sources: Vec<_> = sources.iter().map(|(file, text)| (&**file, &**text)).collect();
            cgo.add_if_uses_cgo(package, &sources);
        }
        // Cache the result only if each output line was a package. Any other line is an error, and
        // means that the list may be incomplete.
        if lines.len() == cgo.0.len() {
            let json = serde_json::json!(cgo.0).to_string();
            let _ = fs::create_dir_all(&folder).and_then(|()| fs::write(cache_file, json));
        }
        Ok(cgo)
    }
}

/// Returns the name and the text of each Go file in `folder`.
fn read_sources(folder: &Path) -> Vec<(PathBuf, String)> {
    let files = walk::entries(folder).filter(|entry| is_source(&entry.relative));
    let text = |file: &Path| files::text(file, SETTINGS_CAP, Links::Followed).ok();
    files.filter_map(|entry| Some((entry.relative, text(&entry.path)?))).collect()
}
