//! `grader test-program`, which a package's `cargo test` calls through the crate `labtest`.

use protocol::Isolation;

use crate::build::prebuilt::BuildFor;
use crate::build::{self, features};
use crate::cli::LinkArgs;
use crate::exit::{PASSED, Result, Stop};
use crate::lab::course;
use crate::package::Package;
use crate::plan::Base;
use crate::plan::submission::Source;
use crate::signals::Interrupt;
use crate::terminal::Screen;

/// Links a package with the suites, and prints the path of that program.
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
    let programs = build::with_builder(BuildFor::One(&wanted), &base, &interrupt, |builder| {
        builder.programs(&package, Isolation::None)
    })?;
    let program = programs.joined.expect("runs in one process have it");
    Screen::Stdout.command(&format!("{}\n", program.display()))?;
    Ok(PASSED)
}
