//! Implements `grader test-program`. When a student runs `cargo test`, the crate `labtest` calls
//! this command to get the program that runs the tests.

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use grader_base::cache;
use protocol::test_setup::{LINKED_MARKER, SETUP_MARKER, TestSetup};
use protocol::{Isolation, NODE_MARKER, NodeProgram};

use crate::build::artifacts::BuildFor;
use crate::build::builder::RustBuilder;
use crate::build::rust::Host;
use crate::build::{self, features};
use crate::cli::TestProgramArgs;
use crate::exit::{PASSED, Result, Stop, USAGE};
use crate::files::{self, write_if_changed};
use crate::lab::course;
use crate::machine;
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::Screen;

/// Builds a package, and prints the path of the script that runs the package's tests.
pub(crate) fn build_test_program(args: &TestProgramArgs, mut base: BaseConfig) -> Result<u8> {
    let package = Package::read(&args.path).map_err(Stop::usage)?;
    base.settings.history.off = args.no_history.unwrap_or(base.settings.history.off);
    add_copied_lab(&package, &mut base.settings.build.labs)?;
    let source = Source::Package(package.clone());
    base.add_own_tests(&source)?;
    let wanted_features = features::required_by(&source, &base.settings.build);
    let (wanted_features, interrupt) = (wanted_features.unwrap_or_default(), Interrupt::listen()?);
    let build_for = |scope| {
        build::with_builder(scope, &base, &interrupt, |builder| {
            build_launcher(&package, &base, builder)
        })
    };
    let script = match build_for(BuildFor::OneSubmission(&wanted_features)) {
        // The settings may refer to a suite of a lab that was not built.
        Err(stop) if stop.code == USAGE => build_for(BuildFor::Submissions(&[])),
        result => result,
    }?;
    cache::lend_to_parent(&base.toolkit()?.cache_root());
    Screen::Stdout.command(&format!("{}\n", script.display()))?;
    Ok(PASSED)
}

/// Adds `package` to `labs` if the package contains a copy of a course's lab that `labs` does not
/// list. The tests of that lab then run even without the course's settings.
fn add_copied_lab(package: &Package, labs: &mut Vec<PathBuf>) -> Result<()> {
    if !course::is_lab(&package.path) {
        return Ok(());
    }
    let copies = course::read_crates(&package.path).map_err(Stop::usage)?;
    let mut listed = labs.iter().flat_map(|lab| course::read_crates(lab).unwrap_or_default());
    if !listed.any(|lab_crate| copies.iter().any(|copy| copy.name == lab_crate.name)) {
        labs.push(package.path.clone());
    }
    Ok(())
}

/// Builds the program of `package`, and returns the path of the script that starts the tests.
fn build_launcher(
    package: &Package,
    base: &BaseConfig,
    builder: &RustBuilder<'_>,
) -> Result<PathBuf> {
    let settings = &base.settings;
    let requested = env::var("LAB_ISOLATION").ok().and_then(|text| text.trim().parse().ok());
    let is_joined = requested.or(settings.isolation) == Some(Isolation::None)
        || !builder.artifacts.lacks_suites()?;
    let host = if is_joined { Host::Judge } else { Host::Node };
    let built = builder.prepare_package(package, host)?.program(host)?;
    built.path.parent().into_iter().for_each(cache::hold_until_exit);
    let failure_memory = failure_memory_file(package, base);
    let setup = TestSetup { failure_memory, ..builder.test_setup(&built, host, settings)? };
    let (program, node) = if is_joined {
        (built.path.as_path(), None)
    } else {
        let (path, anew) = (built.path.clone(), builder.settings.may_run_before_main());
        let node = NodeProgram { path, seal: String::new(), locks: None, anew };
        (builder.artifacts.judge()?, Some(node))
    };
    write_launcher(&builder.toolkit.programs_folder(), &setup, program, node.as_ref())
        .map_err(|error| machine::fault("cannot write the script that starts the tests", error))
        .map_err(cache::explain)
}

/// Returns the file that remembers the failed tests of `package`. Returns `None` in CI, and if the
/// history is turned off.
fn failure_memory_file(package: &Package, base: &BaseConfig) -> Option<PathBuf> {
    let store = base.history().ok().filter(|_| !base.settings.history.off && !protocol::is_ci())?;
    Some(store.failure_memory(&package.path).0)
}

/// Writes a script that starts `program` with `setup`, and returns the script's path. `node` hosts
/// the submission if `program` is a judge without the submission.
///
/// The script gets its own folder in `cache_dir`, because a new file in the folder of a program
/// would look like damage. nextest runs this command for many tests at the same time, so the
/// folder's name depends on its contents, and each file appears atomically.
fn write_launcher(
    cache_dir: &Path,
    setup: &TestSetup,
    program: &Path,
    node: Option<&NodeProgram>,
) -> io::Result<PathBuf> {
    let quoted = |text: &str| shlex::try_quote(text).map(String::from).map_err(io::Error::other);
    let setup = serde_json::to_string(setup)?;
    let mut start = format!("exec {} \"$@\"", quoted(&program.to_string_lossy())?);
    if let Some(node) = node {
        start = format!("export {NODE_MARKER}={}\n{start}", quoted(&serde_json::to_string(node)?)?);
    }
    let digest = build::digest_by(|hash| {
        grader_base::interface::add(hash, &setup);
        grader_base::interface::add(hash, &start);
    });
    let folder = cache_dir.join(format!("tests-{digest}"));
    cache::hold_until_exit(&folder);
    fs::create_dir_all(&folder)?;
    let setup_file = folder.join("setup.json");
    write_if_changed(&setup_file, setup)?;
    let text = format!(
        "#!/bin/sh\n\
         export {SETUP_MARKER}={}\n\
         [ -z \"${LINKED_MARKER}\" ] || exec \"${LINKED_MARKER}\" \"$@\"\n\
         {start}\n",
        quoted(&setup_file.to_string_lossy())?
    );
    let script = folder.join("tests");
    files::replace(&script, text.as_bytes(), 0o755)?;
    Ok(script)
}
