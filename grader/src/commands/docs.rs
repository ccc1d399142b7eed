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
use crate::exit::{MACHINE, PASSED, Result, Stop, WRITE_FAILED};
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
    let index = Path::new(&args.name.replace('-', "_")).join("index.html");
    let libraries = artifacts.both_sides().map_err(|stop| with_prebuilt_page(stop, &index))?;
    let pages = rustdoc::pages(&toolkit, libraries, &interrupt)?;
    let page = args.out.as_ref().unwrap_or(&pages).join(index);
    match &args.out {
        Some(out) => copy(&pages, out).map_err(|error| unwritten(out, error))?,
        None => open(&page),
    }
    Screen::Stdout.command(&format!("{}\n", page.display()))?;
    Ok(PASSED)
}

/// If the machine cannot build the libraries, adds that the release archive has the page `index`.
fn with_prebuilt_page(stop: Stop, index: &Path) -> Stop {
    if stop.code != MACHINE {
        return stop;
    }
    let message = format!("cannot build the documentation: {}", stop.message);
    let remedy = format!("or open api/{} in the release archive", index.display());
    Stop { message, ..stop }.with_remedy(&remedy)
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
