//! The link through which a package finds the toolkit's crates.
//!
//! A package names them as `toolkit/engine/contracts` and so on. `toolkit` is a link to the toolkit
//! of the grader on the machine at hand, so the package itself is the same on all machines. Where
//! a crate has moved since the package was made, its path in `Cargo.toml` is corrected.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;

use reports::Writer;
use toml::{Table, Value};

use crate::build::manifest::Manifest;
use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::toolkit::{self, Toolkit};

/// Name of the link.
const LINK: &str = "toolkit";

/// Makes the link in `package`; one that is there is replaced.
pub fn make(package: &Path, toolkit: &Toolkit) -> Result<()> {
    let place = package.join(LINK);
    let there = fs::symlink_metadata(&place);
    if there.as_ref().is_ok_and(|there| !there.is_symlink()) {
        let place = place.display();
        return Err(Stop::usage(format!(
            "{place} is not a link; move it away to make room for the link to the toolkit"
        )));
    }
    if fs::read_link(&place).is_ok_and(|there| there == toolkit.root()) {
        return Ok(());
    }
    replace(package, toolkit).map_err(|error| {
        Stop::new(WRITE_FAILED, format!("cannot create the link {}: {error}", place.display()))
    })
}

/// Makes the link elsewhere and moves it to its place, so that there is one all the time.
fn replace(package: &Path, toolkit: &Toolkit) -> io::Result<()> {
    let folder = tempfile::Builder::new().prefix(".link-").tempdir_in(package)?;
    add(folder.path(), toolkit)?;
    fs::rename(folder.path().join(LINK), package.join(LINK))
}

/// Makes the link in a folder that has none.
pub fn add(package: &Path, toolkit: &Toolkit) -> io::Result<()> {
    symlink(toolkit.root(), package.join(LINK))
}

/// Corrects the paths in the `Cargo.toml` of `package` that lead to where an earlier toolkit had
/// its crates, and removes versions beside them. Keeps all other text. Returns each old text with
/// its new one.
///
/// Links at the old places would not do: cargo takes two paths to a crate for two crates.
pub fn update_paths(package: &Path) -> Result<Vec<(String, String)>> {
    let file = package.join(Manifest::FILE);
    let unreadable = |why: String| Stop::usage(format!("{} {why}", file.display()));
    let mut text = files::text(&file, SETTINGS_CAP, Links::Followed)
        .map_err(|why| unreadable(why.to_string()))?;
    let manifest: Table = text.parse().map_err(|why| unreadable(format!("is not TOML: {why}")))?;
    let workspace = manifest.get("workspace").and_then(|table| table.get("dependencies"));
    let tables = [manifest.get("dependencies"), manifest.get("dev-dependencies"), workspace];
    let mut moves = Vec::new();
    for (key, dependency) in tables.into_iter().filter_map(|table| table?.as_table()).flatten() {
        let field = |name| dependency.get(name).and_then(Value::as_str);
        let Some(old) = field("path") else { continue };
        // `cargo add` writes the version beside the path, and cargo then refuses any later one.
        if let Some(version) = field("version").filter(|_| Path::new(old).starts_with(LINK)) {
            let path = format!("path = \"{old}\"");
            let pinned = format!("version = \"{version}\", {path}");
            if text.contains(&pinned) {
                text = text.replace(&pinned, &path);
                moves.push((pinned, path));
            }
        }
        let Some(new) = moved_to(package, old, field("package").unwrap_or(key)) else { continue };
        let updated = ['"', '\''].iter().fold(text.clone(), |text, quote| {
            text.replace(&format!("{quote}{old}{quote}"), &format!("{quote}{new}{quote}"))
        });
        if updated != text {
            text = updated;
            moves.push((old.to_owned(), new));
        }
    }
    if !moves.is_empty() {
        let written = Writer::open(&file).and_then(|writer| writer.write(text.as_bytes()));
        written.map_err(exit::write_failed)?;
    }
    Ok(moves)
}

/// The path to the crate `name`, if `old` leads into a toolkit that has it elsewhere. Both paths
/// are relative to `package`.
fn moved_to(package: &Path, old: &str, name: &str) -> Option<String> {
    let has_crate = |folder: &Path| package.join(folder).join(Manifest::FILE).is_file();
    if has_crate(Path::new(old)) {
        return None;
    }
    let up = Path::new(old).ancestors().find(|up| toolkit::is_toolkit(&package.join(up)))?;
    let root = package.join(up);
    let new = up.join(toolkit::package(&root, name).strip_prefix(&root).ok()?);
    has_crate(&new).then(|| new.display().to_string())
}
