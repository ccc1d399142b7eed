//! `grader docs`.

use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use confine::files::Links;
use confine::walk::Walk;

use crate::build::artifacts::Artifacts;
use crate::build::prebuilt::BuildFor;
use crate::build::{features, rustdoc};
use crate::cli::{DOCUMENTED, DocsArgs};
use crate::exit::{PASSED, Result, Stop, WRITE_FAILED};
use crate::plan::Base;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};

/// Prints the path of a crate's documentation, and opens it where there is a browser.
pub(crate) fn docs(args: &DocsArgs, base: &Base) -> Result<u8> {
    let unwritten = |out: &Path, error: io::Error| {
        let why = format!("cannot write to {}: {error}; name another --out", out.display());
        Stop::new(WRITE_FAILED, why)
    };
    if let Some(out) = &args.out {
        fs::create_dir_all(out).map_err(|error| unwritten(out, error))?;
    }
    let (toolkit, interrupt) = (base.toolkit()?, Interrupt::listen()?);
    // Without the course's crates: their author needs these pages most when they do not compile.
    let settings = BuildSettings::default();
    let wanted = features::named_in(&DOCUMENTED.join(" "));
    let artifacts = Artifacts::new(BuildFor::One(&wanted), &toolkit, &settings, &interrupt);
    let pages = rustdoc::pages(&toolkit, artifacts.both_sides()?, &interrupt)?;
    let page = args.out.as_ref().unwrap_or(&pages).join(args.name.replace('-', "_"));
    let page = page.join("index.html");
    match &args.out {
        Some(out) => copy(&pages, out).map_err(|error| unwritten(out, error))?,
        None => open(&page),
    }
    Screen::Stdout.command(&format!("{}\n", page.display()))?;
    Ok(PASSED)
}

/// Shows `page` in `$BROWSER`, or else in the desktop's browser if a person is watching.
fn open(page: &Path) {
    let set = |name: &str| env::var_os(name).filter(|value| !value.is_empty());
    if let Some(browser) = set("BROWSER") {
        // It may need this terminal until it ends.
        if let Err(error) = Command::new(&browser).arg(page).status() {
            terminal::warn(&format!("cannot start BROWSER={}: {error}", browser.display()));
        }
    } else if terminal::is_watched() && (set("DISPLAY").or(set("WAYLAND_DISPLAY"))).is_some() {
        // The path is printed in any case.
        let _ =
            Command::new("xdg-open").arg(page).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    }
}

/// Copies all that is in the folder `from` into `to`.
fn copy(from: &Path, to: &Path) -> io::Result<()> {
    fs::create_dir_all(to)?;
    for entry in Walk::new(from, Links::Followed) {
        let entry = entry?;
        if entry.kind.is_dir() {
            fs::create_dir_all(to.join(entry.relative))?;
        } else {
            fs::write(to.join(entry.relative), fs::read(entry.path)?)?;
        }
    }
    Ok(())
}
