//! Rewrites calls of some standard library functions, so that a lab calls the replacements in
//! `judge/std`.
//!
//! Unlike a patch to the runtime, this works with every clock. Line numbers do not change.

use std::collections::{BTreeMap, BTreeSet};

use super::loops::apply_replacements;
use super::stage::HARNESS_PACKAGE;
use crate::plan::syntax::{GoFile, Token, TokenKind, tokenize};

/// The standard library functions whose calls are redirected, grouped by package.
const REDIRECTED_FUNCTIONS: [(&str, &[&str]); 2] =
    [("log", &["Fatal", "Fatalf", "Fatalln"]), ("runtime", &["Caller"])];

/// The alias under which a rewritten file imports the package `judge/std`.
const REPLACEMENT_ALIAS: &str = "graderStd";

/// Returns the Go source `text` with the calls of `REDIRECTED_FUNCTIONS` redirected to `judge/std`.
/// Skips a declaration in which a variable may shadow the package's name.
pub(super) fn redirect_calls(text: &str) -> String {
    let tokens = tokenize(text);
    let functions_by_package = redirected_imports(text, &tokens);
    let (mut edits, mut dummy_uses) = (Vec::new(), Vec::new());
    for declaration in declarations(&tokens).filter(|_| !functions_by_package.is_empty()) {
        let shadowed_names = possible_variables(declaration);
        for window in declaration.windows(4) {
            let [before, word, dot, function] = window else { continue };
            let name = word.text;
            let is_of_package = dot.is(".") && !before.is(".") && !shadowed_names.contains(name);
            let functions = functions_by_package.get(name).filter(|_| is_of_package);
            if functions.is_some_and(|functions| functions.contains(&function.text)) {
                edits.push((word.start..word.start + name.len(), REPLACEMENT_ALIAS.to_owned()));
                // Add a dummy use of the original function, because Go rejects an unused import.
                dummy_uses.push(format!("\nvar _ = {name}.{}\n", function.text));
            }
        }
    }
    let name = tokens.get(1).filter(|_| tokens[0].is("package") && !edits.is_empty());
    let Some(end) = name.map(|name| name.start + name.text.len()) else { return text.to_owned() };
    edits.push((end..end, format!("; import {REPLACEMENT_ALIAS} \"{HARNESS_PACKAGE}/std\"")));
    dummy_uses.dedup();
    apply_replacements(text, edits) + &dummy_uses.concat()
}

/// Returns the redirected functions of each package that the source `text` imports. The key is the
/// name under which the file imports the package. `tokens` are the tokens of `text`.
fn redirected_imports<'a>(text: &str, tokens: &[Token<'a>]) -> BTreeMap<&'a str, &'a [&'a str]> {
    let imports = GoFile::read(text).imports;
    let redirected = imports.iter().filter_map(|import| {
        let (package, functions) =
            REDIRECTED_FUNCTIONS.into_iter().find(|(package, _)| *package == import.text)?;
        let import_index =
            tokens.partition_point(|token| token.start + 1 < import.byte_range.start);
        let alias = tokens[..import_index]
            .last()
            .filter(|token| token.kind == TokenKind::Word && !token.is("import"));
        Some((alias.map_or(package, |alias| alias.text), functions))
    });
    redirected.collect()
}

/// Splits the `tokens` of a file into its top-level declarations.
fn declarations<'a>(tokens: &'a [Token<'a>]) -> impl Iterator<Item = &'a [Token<'a>]> {
    let mut depth = 0;
    tokens.split(move |token| {
        depth += i32::from(token.is("{") || token.is("("));
        depth -= i32::from(token.is("}") || token.is(")"));
        depth == 0 && token.kind == TokenKind::StatementEnd
    })
}

/// Returns the names in `declaration` that may be variables, and may therefore shadow a package.
fn possible_variables<'a>(declaration: &[Token<'a>]) -> BTreeSet<&'a str> {
    let windows = declaration.windows(3).filter(|window| {
        window[1].kind == TokenKind::Word && !window[0].is(".") && !window[2].is(".")
    });
    windows.map(|window| window[1].text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_calls_to_the_standard_library_are_redirected() {
        let text = "package a\nimport (\"log\"; rt \"runtime\")\n\
                    func a() { log.Fatal(rf.log); rf.log.Fatal(); log.Print(rt.Caller(0)) }\n\
                    func b(log *log.Logger) { log.Fatal(\"log.Fatal\") }\n";
        let expected = "package a; import graderStd \"graderharness/std\"\n\
                        import (\"log\"; rt \"runtime\")\nfunc a() { graderStd.Fatal(rf.log); \
                        rf.log.Fatal(); log.Print(graderStd.Caller(0)) }\n\
                        func b(log *log.Logger) { log.Fatal(\"log.Fatal\") }\n\
                        \nvar _ = log.Fatal\n\nvar _ = rt.Caller\n";
        assert_eq!(redirect_calls(text), expected);
        let other = "package a\nimport \"lab/log\"\nfunc a() { log.Fatal() }\n";
        assert_eq!(redirect_calls(other), other);
    }
}
