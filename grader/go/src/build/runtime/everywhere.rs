//! Tests that our Go code compiles with each supported Go version and processor. `.ci/go-versions`
//! runs this test.
//!
//! The test applies the runtime patches for each combination of Go version and processor. By
//! default, it compiles each version for only one processor, and alternates between the two
//! processors. With `LAB_FULL=1`, it compiles all combinations.

use std::process::Command;

use super::{ARCH, PatchedRuntime, RELEASES, Toolchain};
use crate::build::stage::{HARNESS_PACKAGE, SOURCES_FOLDER};
use crate::build::{install, judge, library};

#[test]
#[ignore = "needs every supported Go version, so run it with `.ci/go-versions`"]
fn patched_runtime_compiles_with_every_supported_go_version() {
    let mut errors = Vec::new();
    for (index, release) in RELEASES.iter().enumerate() {
        let go = install::install_folder(release).expect("a home").join("bin/go");
        let toolchain = Toolchain::query_any_version(&go).expect("it is installed");
        for (arch_index, arch) in ["arm64", "amd64"].into_iter().enumerate() {
            let error = if testkit::campaign::is_full() || arch_index == index % 2 {
                compile(&toolchain, arch).err()
            } else {
                PatchedRuntime::patch(&toolchain, arch).err()
            };
            errors
                .extend(error.map(|error| format!("{} for {arch}: {error:#}", toolchain.version)));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn compile(toolchain: &Toolchain, arch: &str) -> anyhow::Result<()> {
    let stage = tempfile::tempdir()?;
    let stage = stage.path();
    let runtime = PatchedRuntime::patch(toolchain, arch)?;
    runtime.write(stage)?;
    judge::write_sources(stage)?;
    let patched_packages = runtime.files.keys().filter_map(|file| Some(file.rsplit_once('/')?.0));
    // Skip `net/rpc`, because it is the same on all processors and its imports would take most of
    // the time. The tests for each Go version compile it.
    let patched_packages = patched_packages.filter(|package| *package != "net/rpc");
    let mut go = Command::new(toolchain.program());
    go.arg("build").args(runtime.build_arguments(toolchain, stage, stage)?);
    go.args(patched_packages)
        .args([".", "./inspector"])
        .current_dir(stage.join(SOURCES_FOLDER).join(HARNESS_PACKAGE));
    go.envs(library::VARIABLES).envs([("GOARCH", arch), ("CGO_ENABLED", "0")]);
    // The other tests have already compiled the default combination. Disable optimization for all
    // other combinations, which saves a quarter of the time.
    if toolchain.version != format!("go{}", install::VERSION) || arch != ARCH {
        go.env("GOFLAGS", "-trimpath '-gcflags=all=-dwarf=false -N -l -B' -buildvcs=false");
    }
    let output = go.env_remove("GOROOT").output()?;
    anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}
