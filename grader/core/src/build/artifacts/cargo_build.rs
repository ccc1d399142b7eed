//! Builds the toolkit's libraries and its judge with cargo.

use std::path::PathBuf;
use std::time::Duration;

use super::{Artifacts, BuildFor};
use crate::build::cargo::BuildRequest;
use crate::build::features::FeatureSelection;
use crate::build::libraries::pin_executable;
use crate::build::lock_file::LockFile;
use crate::build::manifest::Manifest;
use crate::build::names::{HARNESS, NODE, REFERENCE, SHARED_FEATURES, SUBMISSION_DEPS};
use crate::build::prebuilt::{BuildScope, BuiltCrates};
use crate::build::{extra_libraries, packaged};
use crate::exit::{Result, Stop};
use crate::machine;

/// Estimated CPU time to build the node's libraries on a slow machine.
const NODE_BUILD_CPU_TIME: Duration = Duration::from_mins(4);

/// Estimated additional CPU time to build the suites on a slow machine.
pub(super) const SUITES_BUILD_CPU_TIME: Duration = Duration::from_mins(3);

/// The packages of one cargo build.
struct PackageSelection {
    /// Path of the `Cargo.toml` of the package that was generated for the course's
    /// `[build.dependencies]`. `None` if the toolkit's own workspace is built.
    generated_manifest: Option<PathBuf>,
    /// Names of the packages to build.
    packages: Vec<String>,
    /// Names of additional crates from the toolkit's workspace that submissions may depend on.
    extra_packages: Vec<String>,
}

impl PackageSelection {
    /// Selects the packages that `scope` needs. Generates the package for the course's
    /// `[build.dependencies]`, if the toolkit's workspace does not provide these dependencies.
    fn new(artifacts: &Artifacts<'_>, scope: BuildScope) -> Result<Self> {
        let Artifacts { build_for, toolkit, settings, .. } = *artifacts;
        let (main_package, mut extra_packages) = match build_for {
            BuildFor::Submissions(extra_packages) => (SUBMISSION_DEPS, extra_packages.to_vec()),
            BuildFor::OneSubmission(_) => (SUBMISSION_DEPS, Vec::new()),
            BuildFor::Reference(_) => (REFERENCE, Vec::new()),
        };
        let mut packages = match scope {
            BuildScope::Node => vec![main_package, NODE, SHARED_FEATURES],
            BuildScope::NodeAndSuites | BuildScope::NodeAndJudge => vec![main_package, HARNESS],
        };
        let mut generated_manifest = None;
        // The reference solutions alone need none of the libraries that submissions may use.
        if main_package != REFERENCE || !settings.labs.is_empty() {
            packages.extend((main_package != SUBMISSION_DEPS).then_some(SUBMISSION_DEPS));
            if let Some(members) = extra_libraries::provided_by_workspace(toolkit, settings) {
                extra_packages.extend(members);
            } else {
                generated_manifest =
                    Some(extra_libraries::write_package(toolkit, settings, &extra_packages)?);
                packages.push(extra_libraries::PACKAGE_NAME);
            }
        }
        // Skip names in `extra_packages` that are not toolkit packages. They are dependencies of
        // `shared-features`, which cargo builds anyway.
        let members = extra_packages.iter().filter(|name| toolkit.package_folder(name).is_dir());
        let packages = packages.into_iter().map(str::to_owned).chain(members.cloned()).collect();
        Ok(Self { generated_manifest, packages, extra_packages })
    }
}

/// Runs cargo to build the parts of the toolkit that `scope` selects, unless they are up to date.
pub(super) fn run(artifacts: &Artifacts<'_>, scope: BuildScope) -> Result<BuiltCrates> {
    let Artifacts { build_for, toolkit, settings, interrupt, .. } = *artifacts;
    let PackageSelection { generated_manifest, packages, extra_packages } =
        PackageSelection::new(artifacts, scope)?;
    let wanted = build_for.required_features().filter(|_| settings.dependencies.is_empty());
    let selection = FeatureSelection::new(wanted, &packages, toolkit).unwrap_or_default();
    let compiler = artifacts.compiler()?;
    let request = BuildRequest {
        description: &match scope {
            BuildScope::Node => "the runtime and network libraries".to_owned(),
            BuildScope::NodeAndSuites | BuildScope::NodeAndJudge => selection.description(),
        },
        manifest: generated_manifest.clone().unwrap_or_else(|| toolkit.root().join(Manifest::FILE)),
        packages,
        only_libraries: scope == BuildScope::NodeAndSuites,
        features: selection.features.as_deref(),
        toolkit,
        toolchain: compiler.rustup_name,
        estimated_cpu_time: match scope {
            BuildScope::Node => NODE_BUILD_CPU_TIME,
            _ if artifacts.has_node_side() => SUITES_BUILD_CPU_TIME,
            _ => NODE_BUILD_CPU_TIME + SUITES_BUILD_CPU_TIME,
        },
        advice: &|| {
            artifacts
                .can_use_packaged_crates()
                .then(|| packaged::crates::compiler_switch_hint(compiler))?
        },
    };
    let to_error = |reason| match generated_manifest {
        None => machine::fault("cannot build the grader's own libraries (the toolkit)", reason),
        Some(_) => Stop::usage(format!(
            "cannot build the crates that grader.toml lists in [build.dependencies]: {reason}"
        )),
    };
    let result = request.run_if_stale(&compiler.tool("rustc"), interrupt, to_error);
    // If Rust is too old, cargo prints hundreds of lines, and no remedy.
    let mut outputs = result.or_else(|stop| compiler.check_version().and(Err(stop)))?;
    // Pin the executables while `selection` still holds its lock. The lock ensures that no other
    // grader process has overwritten them since this build.
    for (_, program) in &mut outputs.executables {
        *program = pin_executable(program, &toolkit.cache_root()).map_err(|error| {
            machine::fault("cannot save a copy of the compiled test program", error)
        })?;
    }
    let lock = LockFile::read(&request.manifest.with_file_name("Cargo.lock"))?;
    Ok(BuiltCrates { outputs, lock, extra_packages })
}
