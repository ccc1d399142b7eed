//! Implements `grader test-program`. When a student runs `cargo test`, the crate `labtest` calls
//! this command to get the program that runs the tests.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::{env, io};

use backend::cache;
use protocol::{Isolation, NODE_MARKER, NodeProgram, SCENARIOS_MARKER};

use crate::build::artifacts::BuildFor;
use crate::build::builder::RustBuilder;
use crate::build::lock_rules;
use crate::build::rust::read_found_locks;
use crate::build::{self, features};
use crate::cli::LinkArgs;
use crate::exit::{PASSED, Result, Stop};
use crate::lab::course;
use crate::machine;
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::Screen;

/// Builds a package, and prints the path of the program that runs the package's tests.
pub(crate) fn build_test_program(args: &LinkArgs, mut base: BaseConfig) -> Result<u8> {
    let package = Package::read(&args.path).map_err(Stop::usage)?;
    // If the package contains a copy of a course's lab, use that copy, as cargo does. The lab then
    // does not have to be listed in the settings.
    if course::is_lab(&package.path) {
        let copies = course::read_crates(&package.path).map_err(Stop::usage)?;
        let is_copied =
            |lab_crate: &course::CourseCrate| copies.iter().any(|copy| copy.name == lab_crate.name);
        let labs = &mut base.settings.build.labs;
        let original = labs.iter().position(|lab| {
            course::read_crates(lab).is_ok_and(|crates| crates.iter().any(is_copied))
        });
        labs.truncate(original.unwrap_or(labs.len()));
        labs.push(package.path.clone());
    }
    let source = Source::Package(package.clone());
    base.add_own_tests(&source)?;
    let wanted_features = features::required_by(&source, &base.settings.build);
    let (wanted_features, interrupt) = (wanted_features.unwrap_or_default(), Interrupt::listen()?);
    let program = build::with_builder(
        BuildFor::OneSubmission(&wanted_features),
        &base,
        &interrupt,
        |builder| {
            let wants_single_process = env::var("LAB_ISOLATION")
                .is_ok_and(|text| text.trim().parse() == Ok(Isolation::None));
            let is_joined = wants_single_process || !builder.artifacts.lacks_suites()?;
            let isolation = if is_joined { Isolation::None } else { Isolation::Full };
            let programs = builder.build_programs(&package, isolation)?;
            let executables = programs.single_process.iter().chain([&programs.node]);
            executables.filter_map(|file| file.parent()).for_each(cache::hold_until_exit);
            // If the submission uses locks that the lab penalizes, prefer to run the judge and the
            // submission as separate programs. Only a separate judge receives the list of those
            // locks.
            let may_join = wants_single_process
                || !lock_rules::any_costs_points(&read_found_locks(&programs.node)?);
            create_launcher(&programs.node, programs.single_process.filter(|_| may_join), builder)
        },
    )?;
    cache::lend_to_parent(&base.toolkit()?.cache_root());
    Screen::Stdout.command(&format!("{}\n", program.display()))?;
    Ok(PASSED)
}

/// Returns the path of the program that runs the tests. `node` is the program that hosts the
/// submission. `joined`, if given, runs the tests and the submission in one process. Without
/// `joined`, the judge runs the tests.
///
/// Every released version of `labtest` expects just one path. If the program needs environment
/// variables, this function therefore returns a wrapper script that sets them.
fn create_launcher(
    node: &Path,
    joined: Option<PathBuf>,
    builder: &RustBuilder<'_>,
) -> Result<PathBuf> {
    let own_scenarios = builder
        .settings
        .scenarios()
        .filter(|(id, _)| builder.settings.changes[*id].is_from_submission);
    let own_scenarios: BTreeMap<_, _> =
        own_scenarios.map(|(id, scenario)| (id, scenario.to_string())).collect();
    let mut variables = vec![(SCENARIOS_MARKER, serde_json::to_string(&own_scenarios))];
    let (program, name) = match joined {
        Some(joined) if own_scenarios.is_empty() => return Ok(joined),
        Some(joined) => (joined, "joined-tests"),
        None => {
            let locks = Some(read_found_locks(node)?);
            let anew = builder.settings.may_run_before_main();
            let node = NodeProgram { path: node.to_owned(), seal: String::new(), locks, anew };
            variables.push((NODE_MARKER, serde_json::to_string(&node)));
            (builder.artifacts.judge()?.to_owned(), "tests")
        }
    };
    let script = node.with_file_name(name);
    let write_script = || -> io::Result<()> {
        let quoted =
            |text: &str| shlex::try_quote(text).map(String::from).map_err(io::Error::other);
        let mut lines = vec!["#!/bin/sh".to_owned()];
        for (name, value) in variables {
            lines.push(format!("export {name}={}", quoted(&value?)?));
        }
        lines.push(format!("exec {} \"$@\"\n", quoted(&program.to_string_lossy())?));
        // Write a temporary file and rename it, so that the script is complete and closed when it
        // appears. nextest runs this command for many tests at the same time.
        let temp_path =
            tempfile::NamedTempFile::new_in(node.parent().unwrap_or(node))?.into_temp_path();
        fs::write(&temp_path, lines.join("\n"))?;
        fs::set_permissions(&temp_path, Permissions::from_mode(0o755))?;
        Ok(temp_path.persist(&script)?)
    };
    write_script()
        .map_err(|error| machine::fault("cannot write the script that starts the tests", error))
        .map_err(cache::explain)?;
    Ok(script)
}
