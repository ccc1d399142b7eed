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
use super::inspection::Request;
use super::lab::{Lab, SourceFile};
use super::{GoBuilder, multi_lab, stage};
use crate::cache::{self, short_name};
use crate::exit::{Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::is_source;

/// Template for `go list -f`. It prints the import path and the folder of each package that uses
/// cgo, except in the standard library.
const GO_LIST_FORMAT: &str = "{{if .Error}}error{{else if and .CgoFiles (not .Standard)}}\
                      {{.ImportPath}}\t{{.Dir}}{{end}}";

/// The packages that use cgo. Maps each import path to whether the package also works without cgo.
#[derive(Debug, Default)]
pub(super) struct CgoPackages(BTreeMap<String, bool>);

impl CgoPackages {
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

impl GoBuilder<'_> {
    /// Finds the packages of `lab` that use cgo. The lab's modules must already be downloaded.
    pub(super) fn find_cgo_packages(&self, lab: &Lab, judge: &Path) -> Result<CgoPackages> {
        // Skip third-party modules if the race detector is enabled, because they are then built
        // with cgo.
        let has_modules = !lab.external_imports.is_empty() && !self.detects_races;
        let mut cgo =
            if has_modules { self.cgo_in_modules(lab, judge)? } else { CgoPackages::default() };
        let vendor = format!("{}/{STAGED_VENDOR_FOLDER}/", lab.module_path);
        for (package, has_fallback) in &lab.inspection.cgo_packages {
            cgo.0.insert(cut(&harmless::line(package.trim_prefix(&vendor))), *has_fallback);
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
        let packages = lines.iter().filter_map(|line| line.split_once('\t'));
        let files: Vec<_> =
            packages.flat_map(|(package, folder)| read_sources(package, folder)).collect();
        let request = Request {
            files: files.iter().map(|(path, file)| (path, file)).collect(),
            ..Request::default()
        };
        let cgo = CgoPackages(self.inspect(&request, &lab.root)?.cgo_packages);
        // Cache the result only if each output line was a package. Any other line is an error, and
        // means that the list may be incomplete.
        if lines.len() == cgo.0.len() {
            let json = serde_json::json!(cgo.0).to_string();
            let _ = fs::create_dir_all(&folder).and_then(|()| fs::write(cache_file, json));
        }
        Ok(cgo)
    }
}

/// Reads the Go files of `package` from `folder`. Each returned path consists of the package's
/// import path and the file name.
fn read_sources(package: &str, folder: &str) -> Vec<(PathBuf, SourceFile)> {
    let entries = walk::entries(folder).filter(|entry| is_source(&entry.relative));
    let sources = entries.filter_map(|entry| {
        let text = files::text(&entry.path, SETTINGS_CAP, Links::Followed).ok()?;
        Some((Path::new(package).join(entry.relative), SourceFile { text, is_from_course: true }))
    });
    sources.collect()
}
