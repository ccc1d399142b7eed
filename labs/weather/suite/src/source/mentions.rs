//! Collects the imports and paths that appear in a module's source, without resolving them.

use std::collections::BTreeMap;

use proc_macro2::{TokenStream, TokenTree};
use syn::spanned::Spanned;
use syn::visit::{self, Visit};
use syn::{Item, ItemFn, ItemMod, ItemUse, Macro, Path, UseTree};

use super::modules::is_test_only;

/// The segments of a Rust path, and the number of the source line on which the path appears.
pub(super) type PathWithLine = (Vec<String>, usize);

/// The imports and paths that appear in the source of one module.
#[derive(Default)]
pub(super) struct Mentions {
    /// Maps each imported name to the path in its `use` declaration.
    pub(super) imports: BTreeMap<String, Vec<String>>,
    /// The path prefixes of glob imports, such as `std::sync` for `use std::sync::*`.
    pub(super) globs: Vec<Vec<String>>,
    /// All paths that appear in the module, including the paths in `use` declarations.
    pub(super) paths: Vec<PathWithLine>,
    /// The name that each import introduces, by the import's index in `paths`.
    pub(super) imported_names: BTreeMap<usize, String>,
}

impl Mentions {
    /// Collects the imports and paths in `items` and in all code nested inside them.
    pub(super) fn from_items(items: &[Item]) -> Self {
        let mut mentions = Self::default();
        for item in items {
            mentions.visit_item(item);
        }
        mentions
    }

    fn add_use_tree(&mut self, prefix: &[String], tree: &UseTree) {
        let prefixed = |name: &dyn ToString| [prefix, &[name.to_string()]].concat();
        let line = tree.span().start().line;
        match tree {
            UseTree::Path(path) => self.add_use_tree(&prefixed(&path.ident), &path.tree),
            UseTree::Name(name) if name.ident == "self" => {
                self.add_import(prefix.last().cloned(), prefix.to_vec(), line);
            }
            UseTree::Name(name) => {
                self.add_import(Some(name.ident.to_string()), prefixed(&name.ident), line);
            }
            UseTree::Rename(rename) => {
                let path =
                    if rename.ident == "self" { prefix.to_vec() } else { prefixed(&rename.ident) };
                self.add_import(Some(rename.rename.to_string()), path, line);
            }
            UseTree::Glob(_) => {
                self.globs.push(prefix.to_vec());
                self.paths.push((prefixed(&"*"), line));
            }
            UseTree::Group(group) => {
                for tree in &group.items {
                    self.add_use_tree(prefix, tree);
                }
            }
        }
    }

    fn add_import(&mut self, name: Option<String>, path: Vec<String>, line: usize) {
        self.imported_names.extend(name.clone().map(|name| (self.paths.len(), name)));
        self.paths.push((path.clone(), line));
        self.imports.extend(name.map(|name| (name, path)));
    }

    /// Collects the paths in the arguments of a macro call. The arguments need not be valid Rust,
    /// so this method scans their tokens for identifiers joined by `::`.
    fn scan_tokens(&mut self, tokens: TokenStream) {
        let mut path: PathWithLine = PathWithLine::default();
        let mut colons = 0;
        for token in tokens {
            match token {
                TokenTree::Ident(ident) => {
                    if colons != 2 {
                        self.finish_path(&mut path);
                        path.1 = ident.span().start().line;
                    }
                    path.0.push(ident.to_string());
                    colons = 0;
                }
                TokenTree::Punct(punct) if punct.as_char() == ':' => colons += 1,
                TokenTree::Group(group) => {
                    self.finish_path(&mut path);
                    self.scan_tokens(group.stream());
                    colons = 0;
                }
                TokenTree::Punct(_) | TokenTree::Literal(_) => {
                    self.finish_path(&mut path);
                    colons = 0;
                }
            }
        }
        self.finish_path(&mut path);
    }

    fn finish_path(&mut self, path: &mut PathWithLine) {
        let finished_path = std::mem::take(path);
        if !finished_path.0.is_empty() {
            self.paths.push(finished_path);
        }
    }
}

impl<'ast> Visit<'ast> for Mentions {
    fn visit_item_use(&mut self, item: &'ast ItemUse) {
        self.add_use_tree(&[], &item.tree);
    }

    fn visit_path(&mut self, path: &'ast Path) {
        let segments = path.segments.iter().map(|segment| segment.ident.to_string()).collect();
        self.paths.push((segments, path.span().start().line));
        visit::visit_path(self, path);
    }

    fn visit_macro(&mut self, call: &'ast Macro) {
        self.scan_tokens(call.tokens.clone());
        visit::visit_macro(self, call);
    }

    fn visit_item_mod(&mut self, module: &'ast ItemMod) {
        if !is_test_only(&module.attrs) {
            visit::visit_item_mod(self, module);
        }
    }

    fn visit_item_fn(&mut self, function: &'ast ItemFn) {
        if !is_test_only(&function.attrs) {
            visit::visit_item_fn(self, function);
        }
    }
}
