//! Manages the symlink through which a package finds the toolkit's crates.
//!
//! A package refers to the crates by paths such as `toolkit/engine/contracts`. `toolkit` is a
//! symlink to the toolkit of the locally installed grader, so the package itself is the same on all
//! machines. If a crate has moved since the package was created, its path in `Cargo.toml` is
//! corrected. So is a pinned Rust version that is too old for the crates.

use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::Path;

use reports::Writer;
use toml::{Table, Value};

use crate::build::compiler::{TOOLCHAIN_FILE, is_too_old};
use crate::build::manifest::Manifest;
use crate::build::packaged;
use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::toolkit::{self, Toolkit};

/// File name of the symlink from a package to the toolkit.
const LINK_NAME: &str = "toolkit";

/// Creates the symlink to the toolkit in `package`, replacing an existing symlink.
pub fn create_or_replace(package: &Path, toolkit: &Toolkit) -> Result<()> {
    let link_path = package.join(LINK_NAME);
    let metadata = fs::symlink_metadata(&link_path);
    if metadata.as_ref().is_ok_and(|metadata| !metadata.is_symlink()) {
        let link_path = link_path.display();
        return Err(Stop::usage(format!(
            "cannot create the symbolic link to the toolkit, because `{link_path}` already exists \
             and is not a link. Move or rename `{link_path}`, and run the command again"
        )));
    }
    if fs::read_link(&link_path).is_ok_and(|target| target == toolkit.root()) {
        return Ok(());
    }
    replace(package, toolkit).map_err(|error| {
        Stop::new(
            WRITE_FAILED,
            format!("cannot create the symbolic link `{}`: {error}", link_path.display()),
        )
    })
}

/// Replaces the symlink atomically. The new symlink is created in a temporary folder and then
/// renamed.
fn replace(package: &Path, toolkit: &Toolkit) -> io::Result<()> {
    let folder = tempfile::Builder::new().prefix(".link-").tempdir_in(package)?;
    create(folder.path(), toolkit)?;
    fs::rename(folder.path().join(LINK_NAME), package.join(LINK_NAME))
}

/// Creates the symlink to the toolkit in `package`, which must not have one yet.
pub fn create(package: &Path, toolkit: &Toolkit) -> io::Result<()> {
    symlink(toolkit.root(), package.join(LINK_NAME))
}

/// Updates the paths in the `Cargo.toml` of `package` that point to the old locations of toolkit
/// crates. Also removes the `version` keys next to toolkit paths. All other text is preserved.
/// Returns each replacement as a pair of the old and the new text.
///
/// Symlinks at the old locations would not work, because cargo treats two paths to one crate as two
/// different crates.
pub fn update_paths(package: &Path) -> Result<Vec<(String, String)>> {
    let file = package.join(Manifest::FILE);
    let unreadable = |reason: String| Stop::usage(format!("{} {reason}", file.display()));
    let mut text = files::text(&file, SETTINGS_CAP, Links::Followed)
        .map_err(|error| unreadable(error.to_string()))?;
    let manifest: Table =
        text.parse().map_err(|error| unreadable(format!("is not valid TOML: {error}")))?;
    let workspace = manifest.get("workspace").and_then(|table| table.get("dependencies"));
    let tables = [manifest.get("dependencies"), manifest.get("dev-dependencies"), workspace];
    let mut replacements = Vec::new();
    for (key, dependency) in tables.into_iter().filter_map(|table| table?.as_table()).flatten() {
        let field = |name| dependency.get(name).and_then(Value::as_str);
        let Some(old) = field("path") else { continue };
        // Remove the version that `cargo add` writes next to the path, because cargo would reject
        // newer versions of the toolkit.
        if let Some(version) = field("version").filter(|_| Path::new(old).starts_with(LINK_NAME)) {
            let path = format!("path = \"{old}\"");
            let pinned = format!("version = \"{version}\", {path}");
            if text.contains(&pinned) {
                text = text.replace(&pinned, &path);
                replacements.push((pinned, path));
            }
        }
        let Some(new) = new_crate_path(package, old, field("package").unwrap_or(key)) else {
            continue;
        };
        let updated = replace_string(&text, old, &new);
        if updated != text {
            text = updated;
            replacements.push((old.to_owned(), new));
        }
    }
    if !replacements.is_empty() {
        let result = Writer::open(&file).and_then(|writer| writer.write(text.as_bytes()));
        result.map_err(exit::write_failed)?;
    }
    Ok(replacements)
}

/// Updates the Rust version in the `rust-toolchain.toml` of `package`, if that version cannot
/// compile the toolkit. All other text is preserved. Returns the old and the new version.
///
/// A file that cannot be read stays as it is, because rustup explains what is wrong with it.
pub fn update_pinned_rust(package: &Path) -> Result<Option<(String, &'static str)>> {
    let file = package.join(TOOLCHAIN_FILE);
    let text = files::text(&file, SETTINGS_CAP, Links::Followed).unwrap_or_default();
    let Some(old) = pinned_version_if_too_old(&text) else { return Ok(None) };
    let new = packaged::rust_version_to_install();
    let text = replace_string(&text, &old, new);
    let result = Writer::open(&file).and_then(|writer| writer.write(text.as_bytes()));
    result.map_err(exit::write_failed)?;
    Ok(Some((old, new)))
}

/// Returns the version in the text of a toolchain file, if the toolkit needs a later version.
fn pinned_version_if_too_old(text: &str) -> Option<String> {
    let table: Table = text.parse().ok()?;
    let version = table.get("toolchain")?.get("channel")?.as_str()?;
    is_too_old(version).then(|| version.to_owned())
}

/// Replaces each TOML string `old` in `text`, with either kind of quotes.
fn replace_string(text: &str, old: &str, new: &str) -> String {
    ['"', '\''].iter().fold(text.to_owned(), |text, quote| {
        text.replace(&format!("{quote}{old}{quote}"), &format!("{quote}{new}{quote}"))
    })
}

/// Returns the new path of the toolkit's crate `name`, if the crate is no longer at the path `old`.
/// Both paths are relative to `package`.
fn new_crate_path(package: &Path, old: &str, name: &str) -> Option<String> {
    let has_crate = |folder: &Path| package.join(folder).join(Manifest::FILE).is_file();
    if has_crate(Path::new(old)) {
        return None;
    }
    let toolkit_dir =
        Path::new(old).ancestors().find(|ancestor| toolkit::is_toolkit(&package.join(ancestor)))?;
    let root = package.join(toolkit_dir);
    let new = toolkit_dir.join(toolkit::package_folder(&root, name).strip_prefix(&root).ok()?);
    has_crate(&new).then(|| new.display().to_string())
}
