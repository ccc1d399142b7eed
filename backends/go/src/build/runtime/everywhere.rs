//! Compiles our Go code with each supported Go for each processor. `.ci/go-versions` runs it.
//!
//! CI applies our changes to the runtime for each combination of Go version and processor. It
//! compiles each version for only one processor, alternating between the two. `LAB_FULL=1` compiles
//! all combinations.

use std::process::Command;

use super::{ARCH, RELEASES, Runtime, Toolchain};
use crate::build::stage::{HARNESS, SOURCES};
use crate::build::{install, judge, library};

#[test]
#[ignore = "needs each supported Go: .ci/go-versions"]
fn the_runtime_and_the_judge_compile() {
    let mut errors = Vec::new();
    for (index, release) in RELEASES.iter().enumerate() {
        let go = install::place(release).expect("a home").join("bin/go");
        let toolchain = Toolchain::of_any_version(&go).expect("it is installed");
        for (turn, arch) in ["arm64", "amd64"].into_iter().enumerate() {
            let said = if testkit::campaign::is_full() || turn == index % 2 {
                compile(&toolchain, arch).err()
            } else {
                Runtime::changed(&toolchain, arch).err()
            };
            errors.extend(said.map(|why| format!("{} for {arch}: {why:#}", toolchain.version)));
        }
    }
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

fn compile(toolchain: &Toolchain, arch: &str) -> anyhow::Result<()> {
    let stage = tempfile::tempdir()?;
    let stage = stage.path();
    let runtime = Runtime::changed(toolchain, arch)?;
    runtime.write(stage)?;
    judge::write(stage)?;
    let changed = runtime.files.keys().filter_map(|file| Some(file.rsplit_once('/')?.0));
    // This one is the same on all processors, and its imports would take most of the time. The
    // tests of each version compile it.
    let changed = changed.filter(|package| *package != "net/rpc");
    let mut go = Command::new(toolchain.program());
    go.arg("build").args(runtime.arguments(toolchain, stage, stage)?);
    go.args(changed).arg(".").current_dir(stage.join(SOURCES).join(HARNESS));
    go.envs(library::VARIABLES).envs([("GOARCH", arch), ("CGO_ENABLED", "0")]);
    // The tests have compiled one already. Unoptimized, the others take a quarter less time.
    if toolchain.version != format!("go{}", install::VERSION) || arch != ARCH {
        go.env("GOFLAGS", "-trimpath '-gcflags=all=-dwarf=false -N -l -B' -buildvcs=false");
    }
    let answer = go.env_remove("GOROOT").output()?;
    anyhow::ensure!(answer.status.success(), "{}", String::from_utf8_lossy(&answer.stderr));
    Ok(())
}
