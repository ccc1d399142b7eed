//! `grader test-program`, which a package's `cargo test` calls through the crate `labtest`.

use std::collections::BTreeMap;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::{env, io};

use protocol::{Isolation, NODE_MARKER, NodeProgram, SCENARIOS_MARKER};

use crate::build::lock_rules;
use crate::build::prebuilt::BuildFor;
use crate::build::rust::{RustBuilder, locks_of};
use crate::build::{self, features};
use crate::cli::LinkArgs;
use crate::exit::{PASSED, Result, Stop};
use crate::lab::course;
use crate::machine;
use crate::package::Package;
use crate::plan::Base;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::Screen;

/// Builds a package, and prints the path of the program that runs its tests.
pub(crate) fn test_program(args: &LinkArgs, mut base: Base) -> Result<u8> {
    let package = Package::read(&args.path).map_err(Stop::usage)?;
    // As under cargo, the package's copy of a course's lab counts, and needs no settings.
    if course::is_lab(&package.path) {
        let copies = course::crates(&package.path).map_err(Stop::usage)?;
        let is_copied = |own: &course::Crate| copies.iter().any(|copy| copy.name == own.name);
        let labs = &mut base.settings.build.labs;
        let original = labs
            .iter()
            .position(|it| course::crates(it).is_ok_and(|all| all.iter().any(is_copied)));
        labs.truncate(original.unwrap_or(labs.len()));
        labs.push(package.path.clone());
    }
    let source = Source::Package(package.clone());
    base.add_own_tests(&source)?;
    let wanted = features::wanted(&source, &base.settings.build);
    let (wanted, interrupt) = (wanted.unwrap_or_default(), Interrupt::listen()?);
    let program = build::with_builder(BuildFor::One(&wanted), &base, &interrupt, |builder| {
        let is_asked =
            env::var("LAB_ISOLATION").is_ok_and(|text| text.trim().parse() == Ok(Isolation::None));
        let is_joined = is_asked || !builder.artifacts.lacks_suites()?;
        let isolation = if is_joined { Isolation::None } else { Isolation::Full };
        let programs = builder.programs(&package, isolation)?;
        // Only a judge apart from its node is told of locks.
        let may_join = is_asked || !lock_rules::cost_points(&locks_of(&programs.node)?);
        launcher(&programs.node, programs.joined.filter(|_| may_join), builder)
    })?;
    Screen::Stdout.command(&format!("{}\n", program.display()))?;
    Ok(PASSED)
}

/// Returns the path of the test program of `node`: `joined`, or else the judge. The `labtest` of
/// every release expects one path, so a script sets the variables that the program needs.
fn launcher(node: &Path, joined: Option<PathBuf>, builder: &RustBuilder<'_>) -> Result<PathBuf> {
    let own = builder.settings.scenarios().filter(|(id, _)| builder.settings.changes[*id].is_own);
    let own: BTreeMap<_, _> = own.map(|(id, scenario)| (id, scenario.to_string())).collect();
    let mut variables = vec![(SCENARIOS_MARKER, serde_json::to_string(&own))];
    let (program, name) = match joined {
        Some(joined) if own.is_empty() => return Ok(joined),
        Some(joined) => (joined, "joined-tests"),
        None => {
            let locks = Some(locks_of(node)?);
            let anew = builder.settings.may_run_before_main();
            let node = NodeProgram { path: node.to_owned(), seal: String::new(), locks, anew };
            variables.push((NODE_MARKER, serde_json::to_string(&node)));
            (builder.artifacts.judge()?.to_owned(), "tests")
        }
    };
    let script = node.with_file_name(name);
    let write = || -> io::Result<()> {
        let quoted =
            |text: &str| shlex::try_quote(text).map(String::from).map_err(io::Error::other);
        let mut lines = vec!["#!/bin/sh".to_owned()];
        for (name, value) in variables {
            lines.push(format!("export {name}={}", quoted(&value?)?));
        }
        lines.push(format!("exec {} \"$@\"\n", quoted(&program.to_string_lossy())?));
        // nextest does this for many tests at once, so the script appears whole and closed.
        let new = tempfile::NamedTempFile::new_in(node.parent().unwrap_or(node))?.into_temp_path();
        fs::write(&new, lines.join("\n"))?;
        fs::set_permissions(&new, Permissions::from_mode(0o755))?;
        Ok(new.persist(&script)?)
    };
    write().map_err(|error| machine::fault("cannot write the test program", error))?;
    Ok(script)
}
