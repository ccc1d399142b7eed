//! Implements `grader docs`, which builds the API documentation of the toolkit's crates.

use std::path::Path;
use std::process::{Command, Stdio};
use std::{env, fs, io};

use confine::files::Links;
use confine::walk::Walk;

use crate::build::artifacts::{Artifacts, BuildFor};
use crate::build::{features, rustdoc};
use crate::cli::{DOCUMENTED_CRATES, DocsArgs};
use crate::exit::{MACHINE, PASSED, Result, SETUP, Stop, WRITE_FAILED};
use crate::plan::BaseConfig;
use crate::settings::BuildSettings;
use crate::signals::Interrupt;
use crate::terminal::{self, Screen};

/// Builds the documentation of the toolkit's crates, and prints the path of the requested crate's
/// index page. With `--out`, copies the pages to that folder. Otherwise, opens the index page if a
/// browser is available.
pub(crate) fn build_docs(args: &DocsArgs, base: &BaseConfig) -> Result<u8> {
    let write_error = |out: &Path, error: io::Error| {
        let message = format!(
            "cannot write to the folder `{}`: {error}. Choose another folder with `--out`",
            out.display()
        );
        Stop::new(WRITE_FAILED, message)
    };
    let toolkit = base.toolkit()?;
    let index = Path::new(&args.name.replace('-', "_")).join("index.html");
    if !rustdoc::available_crates(&toolkit).contains(&args.name.as_str()) {
        let message = format!(
            "cannot build the documentation of `{}`, because the toolkit does not contain that \
             crate. Open `api/{}` in the release archive, or pass a clone of the repository with \
             `--toolkit DIR`",
            args.name,
            index.display()
        );
        return Err(Stop::new(SETUP, message));
    }
    if let Some(out) = &args.out {
        fs::create_dir_all(out).map_err(|error| write_error(out, error))?;
    }
    let interrupt = Interrupt::listen()?;
    // Use the default settings, which exclude the course's crates. A course author needs the
    // documentation most when those crates do not compile.
    let settings = BuildSettings::default();
    let wanted_features = features::mentioned_in(&DOCUMENTED_CRATES.join(" "));
    let artifacts =
        Artifacts::new(BuildFor::OneSubmission(&wanted_features), &toolkit, &settings, &interrupt);
    let libraries = artifacts.both_sides().map_err(|stop| with_prebuilt_page_hint(stop, &index))?;
    let pages = rustdoc::build_docs(&toolkit, libraries, &interrupt)?;
    let page = args.out.as_ref().unwrap_or(&pages).join(index);
    match &args.out {
        Some(out) => copy_folder(&pages, out).map_err(|error| write_error(out, error))?,
        None => open_in_browser(&page),
    }
    Screen::Stdout.command(&format!("{}\n", page.display()))?;
    Ok(PASSED)
}

/// Adds a hint to the error `stop` if the machine caused the build failure. The hint says that the
/// release archive contains the prebuilt page `index`.
fn with_prebuilt_page_hint(stop: Stop, index: &Path) -> Stop {
    if stop.code != MACHINE {
        return stop;
    }
    let message = format!("cannot build the documentation: {}", stop.message);
    let remedy = format!(
        "you can also open the prebuilt documentation at `api/{}` in the release archive",
        index.display()
    );
    Stop { message, ..stop }.with_remedy(&remedy)
}

/// Opens `page` with `$BROWSER`. If that variable is not set, uses the desktop's default browser,
/// but only if stderr is a terminal and a display is available.
fn open_in_browser(page: &Path) {
    let non_empty_var = |name: &str| env::var_os(name).filter(|value| !value.is_empty());
    if let Some(browser) = non_empty_var("BROWSER") {
        // Wait until the browser exits, because a text browser needs this terminal.
        if let Err(error) = Command::new(&browser).arg(page).status() {
            terminal::warn(&format!(
                "cannot start the browser `{}`, which the environment variable BROWSER specifies: \
                 {error}",
                browser.display()
            ));
        }
    } else if terminal::is_watched()
        && (non_empty_var("DISPLAY").or(non_empty_var("WAYLAND_DISPLAY"))).is_some()
    {
        // Ignore a failure to start `xdg-open`, because the caller prints the page's path anyway.
        let _ =
            Command::new("xdg-open").arg(page).stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    }
}

/// Copies the contents of the folder `from` recursively into the folder `to`.
fn copy_folder(from: &Path, to: &Path) -> io::Result<()> {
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
