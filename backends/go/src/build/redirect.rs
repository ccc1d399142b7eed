//! Rewrites calls of some standard library functions, so that a lab calls the replacements in
//! `judge/std`.
//!
//! Unlike a patch to the runtime, this works with every clock. Line numbers do not change.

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
    let (tokens, imports) = (tokenize(text), GoFile::read(text).imports);
    let (mut edits, mut dummy_uses) = (Vec::new(), Vec::new());
    for (package, functions) in REDIRECTED_FUNCTIONS {
        for import in imports.iter().filter(|import| import.text == package) {
            let import_index =
                tokens.partition_point(|token| token.start + 1 < import.byte_range.start);
            let alias = tokens[..import_index]
                .last()
                .filter(|token| token.kind == TokenKind::Word && !token.is("import"));
            let name = alias.map_or(package, |alias| alias.text);
            for declaration in
                declarations(&tokens).filter(|declaration| !may_shadow(declaration, name))
            {
                for window in declaration.windows(4) {
                    let [before, word, dot, function] = window else { continue };
                    let is_of_package = word.is(name) && dot.is(".") && !before.is(".");
                    if is_of_package && functions.contains(&function.text) {
                        edits.push((
                            word.start..word.start + name.len(),
                            REPLACEMENT_ALIAS.to_owned(),
                        ));
                        // Add a dummy use of the original function, because Go rejects an unused
                        // import.
                        dummy_uses.push(format!("\nvar _ = {name}.{}\n", function.text));
                    }
                }
            }
        }
    }
    let name = tokens.get(1).filter(|_| tokens[0].is("package") && !edits.is_empty());
    let Some(end) = name.map(|name| name.start + name.text.len()) else { return text.to_owned() };
    edits.push((end..end, format!("; import {REPLACEMENT_ALIAS} \"{HARNESS_PACKAGE}/std\"")));
    edits.sort_by_key(|(range, _)| range.start);
    edits.dedup();
    let mut text = text.to_owned();
    for (range, replacement) in edits.into_iter().rev() {
        text.replace_range(range, &replacement);
    }
    dummy_uses.dedup();
    text + &dummy_uses.concat()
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

/// Returns whether `declaration` may contain a variable that shadows the package `name`.
fn may_shadow(declaration: &[Token<'_>], name: &str) -> bool {
    declaration
        .windows(3)
        .any(|window| window[1].is(name) && !window[0].is(".") && !window[2].is("."))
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
