//! Implements `grader link`, which connects a package or a lab to the toolkit on this machine.

use protocol::harmless;

use crate::build::compiler::TOOLCHAIN_FILE;
use crate::cli::LinkArgs;
use crate::exit::{PASSED, Result, Stop};
use crate::lab;
use crate::package::Package;
use crate::plan::BaseConfig;
use crate::scaffold::link;
use crate::terminal::Screen;

/// Creates the link from a package or a lab to the toolkit. For a package, also updates the paths
/// in `Cargo.toml` of toolkit crates that have moved, and a pinned Rust version that is too old.
pub(crate) fn link_to_toolkit(args: &LinkArgs, base: &BaseConfig) -> Result<u8> {
    if args.path.join(lab::LAB_FILE).is_file() {
        let toolkit = base.toolkit_to_link()?;
        link::create_or_replace(&args.path, &toolkit)?;
        let root = toolkit.root().display();
        Screen::Stdout.print(&format!("the lab now uses the toolkit in `{root}`\n"))?;
        return Ok(PASSED);
    }
    let package = Package::read(&args.path).map_err(Stop::usage)?;
    let toolkit = base.toolkit_to_link()?;
    link::create_or_replace(&package.path, &toolkit)?;
    let (name, root) = (package.name, toolkit.root().display());
    Screen::Stdout.print(&format!("the package `{name}` now uses the toolkit in `{root}`\n"))?;
    for (old, new) in link::update_paths(&package.path)? {
        let (old, new) = (harmless::line(&old), harmless::line(&new));
        Screen::Stdout
            .print(&format!("updated a path in `Cargo.toml` from `{old}` to `{new}`\n"))?;
    }
    if let Some((old, new)) = link::update_pinned_rust(&package.path)? {
        Screen::Stdout.print(&format!(
            "updated `{TOOLCHAIN_FILE}` from Rust {old} to {new}, because Rust {old} cannot \
             compile this toolkit\n"
        ))?;
    }
    Ok(PASSED)
}
