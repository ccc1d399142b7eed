//! `grader link`.

use protocol::harmless;

use crate::cli::LinkArgs;
use crate::exit::{PASSED, Result, Stop};
use crate::package::Package;
use crate::plan::Base;
use crate::scaffold::link;
use crate::terminal::Screen;

/// Makes the link from a package to the toolkit, and corrects the paths of crates that have moved.
pub(crate) fn link(args: &LinkArgs, base: &Base) -> Result<u8> {
    let package = Package::read(&args.path).map_err(Stop::usage)?;
    let toolkit = base.toolkit_to_link()?;
    link::make(&package.path, &toolkit)?;
    let (name, root) = (package.name, toolkit.root().display());
    Screen::Stdout.print(&format!("`{name}` uses the toolkit in {root}\n"))?;
    for (old, new) in link::update_paths(&package.path)? {
        let (old, new) = (harmless::line(&old), harmless::line(&new));
        Screen::Stdout.print(&format!("changed in Cargo.toml: {old} is now {new}\n"))?;
    }
    Ok(PASSED)
}
