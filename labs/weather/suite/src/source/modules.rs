//! Reads the module tree of a package's library by following its `mod` declarations.

use std::path::{Path, PathBuf};
use std::{fmt, fs};

use syn::{Attribute, Item, ItemMod};

/// A parsed Rust module of the submission's package.
pub(super) struct Module {
    /// The module's path within the package, for example `["bank", "account"]`. Empty for the crate
    /// root.
    pub(super) path: Vec<String>,
    /// The source file that contains the module.
    pub(super) file: PathBuf,
    /// The items of the module, excluding its submodules. Contains an error if the source file
    /// could not be read or parsed.
    pub(super) items: Result<Vec<Item>, UnreadableFile>,
}

/// The error for a source file that could not be read or parsed as Rust.
#[derive(Clone, Debug)]
pub(super) struct UnreadableFile {
    file: PathBuf,
    reason: String,
}

impl fmt::Display for UnreadableFile {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "cannot read `{}`: {}", self.file.display(), self.reason)
    }
}

/// All modules of a package's library crate, except test modules.
pub(super) struct Package {
    pub(super) modules: Vec<Module>,
}

impl Package {
    /// Reads the modules of the package in `folder`, starting at `src/lib.rs`.
    ///
    /// # Errors
    /// Returns an error if `src/lib.rs` cannot be read or parsed. An error in another file is
    /// stored in that file's `Module`. Such an error matters only if the search for locks reaches
    /// that module.
    pub(super) fn read(folder: &Path) -> Result<Self, UnreadableFile> {
        let mut package = Self { modules: Vec::new() };
        let root = folder.join("src/lib.rs");
        let child_dir = folder.join("src");
        package.read_file(&root, Vec::new(), &child_dir);
        match &package.modules[0].items {
            Err(error) if package.modules.len() == 1 => Err(error.clone()),
            _ => Ok(package),
        }
    }

    /// Parses `file`, and adds its module and all submodules. `child_dir` is the directory that
    /// contains the files of the submodules.
    fn read_file(&mut self, file: &Path, path: Vec<String>, child_dir: &Path) {
        match parse_items(file) {
            Ok(items) => self.add_module(file, path, child_dir, items),
            Err(error) => {
                self.modules.push(Module { path, file: file.to_owned(), items: Err(error) });
            }
        }
    }

    fn add_module(&mut self, file: &Path, path: Vec<String>, child_dir: &Path, items: Vec<Item>) {
        let mut own_items = Vec::new();
        for item in items {
            match item {
                Item::Mod(module) if !is_test_only(&module.attrs) => {
                    let mut path = path.clone();
                    path.push(module.ident.to_string());
                    self.add_child(file, path, child_dir, module);
                }
                Item::Mod(_) => {}
                item => own_items.push(item),
            }
        }
        self.modules.push(Module { path, file: file.to_owned(), items: Ok(own_items) });
    }

    fn add_child(&mut self, file: &Path, path: Vec<String>, child_dir: &Path, module: ItemMod) {
        let name = module.ident.to_string();
        let folder = child_dir.join(&name);
        if let Some((_, items)) = module.content {
            return self.add_module(file, path, &folder, items);
        }
        if let Some(explicit_path) = path_attribute(&module.attrs) {
            let file = file.parent().unwrap_or(child_dir).join(explicit_path);
            let child_dir = file.parent().unwrap_or(child_dir).to_owned();
            return self.read_file(&file, path, &child_dir);
        }
        let named_file = child_dir.join(format!("{name}.rs"));
        let mod_file = folder.join("mod.rs");
        let file = if named_file.is_file() { named_file } else { mod_file };
        self.read_file(&file, path, &folder);
    }

    /// Returns the index of the innermost module that contains the item at `path`.
    pub(super) fn find_containing_module(&self, path: &[String]) -> Option<usize> {
        let contains = |module: &Module| path.starts_with(&module.path);
        let candidates = self.modules.iter().enumerate().filter(|(_, module)| contains(module));
        candidates.max_by_key(|(_, module)| module.path.len()).map(|(index, _)| index)
    }
}

/// Reads and parses `file`, and returns its top-level items.
fn parse_items(file: &Path) -> Result<Vec<Item>, UnreadableFile> {
    let unreadable = |reason: String| UnreadableFile { file: file.to_owned(), reason };
    let text = fs::read_to_string(file).map_err(|error| unreadable(error.to_string()))?;
    Ok(syn::parse_file(&text).map_err(|error| unreadable(error.to_string()))?.items)
}

/// Returns whether `attributes` contains `#[test]` or `#[cfg(test)]`.
pub(super) fn is_test_only(attributes: &[Attribute]) -> bool {
    attributes.iter().any(|attribute| {
        attribute.path().is_ident("test")
            || (attribute.path().is_ident("cfg")
                && attribute.parse_args::<syn::Path>().is_ok_and(|path| path.is_ident("test")))
    })
}

/// Returns the file name from a `#[path = "…"]` attribute, or `None` if there is no such attribute.
fn path_attribute(attributes: &[Attribute]) -> Option<String> {
    let attribute = attributes.iter().find(|attribute| attribute.path().is_ident("path"))?;
    let value = &attribute.meta.require_name_value().ok()?.value;
    match value {
        syn::Expr::Lit(syn::ExprLit { lit: syn::Lit::Str(text), .. }) => Some(text.value()),
        _ => None,
    }
}
