//! `grader test-program`, which a package's `cargo test` calls through the crate `labtest`.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::{env, io};

use protocol::{Isolation, NODE_MARKER, NodeProgram};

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
    let wanted = features::wanted(&Source::Package(package.clone()), &base.settings.build);
    let (wanted, interrupt) = (wanted.unwrap_or_default(), Interrupt::listen()?);
    let program = build::with_builder(BuildFor::One(&wanted), &base, &interrupt, |builder| {
        let is_asked =
            env::var("LAB_ISOLATION").is_ok_and(|text| text.trim().parse() == Ok(Isolation::None));
        let is_joined = is_asked || !builder.artifacts.lacks_suites()?;
        let isolation = if is_joined { Isolation::None } else { Isolation::Full };
        let programs = builder.programs(&package, isolation)?;
        // Only a launcher tells the judge of locks.
        let may_join = is_asked || !lock_rules::cost_points(&locks_of(&programs.node)?);
        programs.joined.filter(|_| may_join).map_or_else(|| launcher(&programs.node, builder), Ok)
    })?;
    Screen::Stdout.command(&format!("{}\n", program.display()))?;
    Ok(PASSED)
}

/// Writes a script that starts the judge as the test program of `node`, and returns its path. The
/// `labtest` of every release expects one path.
fn launcher(node: &Path, builder: &RustBuilder<'_>) -> Result<PathBuf> {
    let (locks, anew) = (Some(locks_of(node)?), builder.settings.may_run_before_main());
    let program = NodeProgram { path: node.to_owned(), seal: String::new(), locks, anew };
    let (judge, script) = (builder.artifacts.judge()?, node.with_file_name("tests"));
    let write = || -> io::Result<()> {
        let quoted =
            |text: &str| shlex::try_quote(text).map(String::from).map_err(io::Error::other);
        let program = quoted(&serde_json::to_string(&program)?)?;
        let judge = quoted(&judge.to_string_lossy())?;
        // nextest does this for many tests at once, so the script appears whole and closed.
        let new = tempfile::NamedTempFile::new_in(node.parent().unwrap_or(node))?.into_temp_path();
        fs::write(
            &new,
            format!("#!/bin/sh\nexport {NODE_MARKER}={program}\nexec {judge} \"$@\"\n"),
        )?;
        fs::set_permissions(&new, Permissions::from_mode(0o755))?;
        Ok(new.persist(&script)?)
    };
    write().map_err(|error| machine::fault("cannot write the test program", error))?;
    Ok(script)
}
