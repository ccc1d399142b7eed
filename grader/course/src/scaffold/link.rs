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
use toml_edit::{DocumentMut, Item, TableLike};

use crate::build::compiler::{TOOLCHAIN_FILE, is_too_old};
use crate::build::manifest::Manifest;
use crate::build::packaged;
use crate::exit::{self, Result, Stop, WRITE_FAILED};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::plan::toolkit::{self, Toolkit};

/// File name of the symlink from a package to the toolkit.
const LINK_NAME: &str = "toolkit";

/// The keys that lead to each table of dependencies in a `Cargo.toml`.
const DEPENDENCY_TABLES: [&[&str]; 3] =
    [&["dependencies"], &["dev-dependencies"], &["workspace", "dependencies"]];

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

/// Replaces the symlink atomically.
fn replace(package: &Path, toolkit: &Toolkit) -> io::Result<()> {
    let mut builder = tempfile::Builder::new();
    let link = builder.prefix(".link-").make_in(package, |path| symlink(toolkit.root(), path))?;
    Ok(link.persist(package.join(LINK_NAME))?)
}

/// Creates the symlink to the toolkit in `package`, which must not have one yet.
pub fn create(package: &Path, toolkit: &Toolkit) -> io::Result<()> {
    symlink(toolkit.root(), package.join(LINK_NAME))
}

/// Updates the paths in the `Cargo.toml` of `package` that point to the old locations of toolkit
/// crates. Also removes the `version` keys next to toolkit paths. Comments and layout are
/// preserved. Returns each replacement as a pair of the old and the new text.
///
/// Symlinks at the old locations would not work, because cargo treats two paths to one crate as two
/// different crates.
pub fn update_paths(package: &Path) -> Result<Vec<(String, String)>> {
    let file = package.join(Manifest::FILE);
    let unreadable = |reason: String| Stop::usage(format!("{} {reason}", file.display()));
    let text = files::text(&file, SETTINGS_CAP, Links::Followed)
        .map_err(|error| unreadable(error.to_string()))?;
    let mut manifest: DocumentMut =
        text.parse().map_err(|error| unreadable(format!("is not valid TOML: {error}")))?;
    let mut replacements = Vec::new();
    for keys in DEPENDENCY_TABLES {
        let Some(table) = table_at(&mut manifest, keys) else { continue };
        for (key, dependency) in table.iter_mut() {
            if let Some(dependency) = dependency.as_table_like_mut() {
                replacements.extend(update_dependency(package, key.get(), dependency));
            }
        }
    }
    if !replacements.is_empty() {
        write(&file, &manifest)?;
    }
    Ok(replacements)
}

/// Updates the `dependency` that has this `key` in the manifest of `package`. Returns each
/// replacement as a pair of the old and the new text.
fn update_dependency(
    package: &Path,
    key: &str,
    dependency: &mut dyn TableLike,
) -> Vec<(String, String)> {
    let field = |name| dependency.get(name).and_then(Item::as_str).map(str::to_owned);
    let Some(old) = field("path") else { return Vec::new() };
    let (version, name) = (field("version"), field("package"));
    let mut replacements = Vec::new();
    // Remove the version that `cargo add` writes next to the path, because cargo would reject newer
    // versions of the toolkit.
    if let Some(version) = version.filter(|_| Path::new(&old).starts_with(LINK_NAME)) {
        dependency.remove("version");
        let path = format!("path = \"{old}\"");
        replacements.push((format!("version = \"{version}\", {path}"), path));
    }
    if let Some(new) = new_crate_path(package, &old, name.as_deref().unwrap_or(key)) {
        set_string(dependency, "path", &new);
        replacements.push((old, new));
    }
    replacements
}

/// Updates the Rust version in the `rust-toolchain.toml` of `package`, if that version cannot
/// compile the toolkit. Comments and layout are preserved. Returns the old and the new version.
///
/// A file that cannot be read stays as it is, because rustup explains what is wrong with it.
pub fn update_pinned_rust(package: &Path) -> Result<Option<(String, &'static str)>> {
    let file = package.join(TOOLCHAIN_FILE);
    let text = files::text(&file, SETTINGS_CAP, Links::Followed).unwrap_or_default();
    let Ok(mut document) = text.parse::<DocumentMut>() else { return Ok(None) };
    let Some(toolchain) = table_at(&mut document, &["toolchain"]) else { return Ok(None) };
    let pinned = toolchain.get("channel").and_then(Item::as_str).map(str::to_owned);
    let Some(old) = pinned.filter(|version| is_too_old(version)) else { return Ok(None) };
    let new = packaged::rust_version_to_install();
    set_string(toolchain, "channel", new);
    write(&file, &document)?;
    Ok(Some((old, new)))
}

/// Returns the nested table to which `keys` lead, if `document` contains that table.
fn table_at<'a>(document: &'a mut DocumentMut, keys: &[&str]) -> Option<&'a mut dyn TableLike> {
    let root = document.as_item_mut().as_table_like_mut()?;
    keys.iter().try_fold(root, |table, key| table.get_mut(key)?.as_table_like_mut())
}

/// Replaces the value of `key` in `table` with `text`. Keeps the comment and the spaces around the
/// value.
fn set_string(table: &mut dyn TableLike, key: &str, text: &str) {
    if let Some(value) = table.get_mut(key).and_then(Item::as_value_mut) {
        let decor = value.decor().clone();
        *value = text.into();
        *value.decor_mut() = decor;
    }
}

fn write(file: &Path, document: &DocumentMut) -> Result<()> {
    let result =
        Writer::open(file).and_then(|writer| writer.write(document.to_string().as_bytes()));
    result.map_err(exit::write_failed)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn version_is_removed_from_toolkit_dependencies_in_every_spelling() {
        let manifest = |inline: &str, line: &str| {
            format!(
                "[dependencies]\n\
                 labrt = {{ {inline}path = 'toolkit/engine/labrt' }} # The runtime.\n\
                 own = {{ version = '1', path = 'own' }}\n\
                 \n\
                 [dev-dependencies.labrpc]\n\
                 path = \"toolkit/labrpc\"\n\
                 {line}"
            )
        };
        let package = tempfile::tempdir().expect("a folder");
        let file = package.path().join(Manifest::FILE);
        fs::write(&file, manifest("version = '0.1.0', ", "version = '0.1.0'\n")).expect("written");
        assert_eq!(update_paths(package.path()).expect("updated").len(), 2);
        assert_eq!(fs::read_to_string(&file).expect("read"), manifest("", ""));
        assert_eq!(update_paths(package.path()).expect("read"), []);
    }
}
