//! Makes a lab call the functions of `judge/std` in place of those of Go's library.
//!
//! This works on every clock, unlike a change to the runtime. All lines keep their numbers.

use super::stage::HARNESS;
use crate::plan::syntax::{GoFile, Kind, Token, tokens};

/// Packages of the library, each with the functions that are redirected.
const REDIRECTED: [(&str, &[&str]); 2] =
    [("log", &["Fatal", "Fatalf", "Fatalln"]), ("runtime", &["Caller"])];

/// The name under which a file imports ours.
const OURS: &str = "graderStd";

/// The `text` of a Go file, with those calls redirected.
pub(super) fn redirected(text: &str) -> String {
    let (tokens, imports) = (tokens(text), GoFile::read(text).imports);
    let (mut edits, mut uses) = (Vec::new(), Vec::new());
    for (package, functions) in REDIRECTED {
        for import in imports.iter().filter(|import| import.text == package) {
            let at = tokens.partition_point(|token| token.start + 1 < import.at.start);
            let alias = tokens[..at].last().filter(|it| it.kind == Kind::Word && !it.is("import"));
            let name = alias.map_or(package, |alias| alias.text);
            for declaration in declarations(&tokens).filter(|it| !may_shadow(it, name)) {
                for four in declaration.windows(4) {
                    let [before, word, dot, function] = four else { continue };
                    let is_of_package = word.is(name) && dot.is(".") && !before.is(".");
                    if is_of_package && functions.contains(&function.text) {
                        edits.push((word.start..word.start + name.len(), OURS.to_owned()));
                        // An import that is no longer used would not compile.
                        uses.push(format!("\nvar _ = {name}.{}\n", function.text));
                    }
                }
            }
        }
    }
    let name = tokens.get(1).filter(|_| tokens[0].is("package") && !edits.is_empty());
    let Some(end) = name.map(|name| name.start + name.text.len()) else { return text.to_owned() };
    edits.push((end..end, format!("; import {OURS} \"{HARNESS}/std\"")));
    edits.sort_by_key(|(range, _)| range.start);
    edits.dedup();
    let mut text = text.to_owned();
    for (range, words) in edits.into_iter().rev() {
        text.replace_range(range, &words);
    }
    uses.dedup();
    text + &uses.concat()
}

/// The tokens of each declaration at the top level of a file.
fn declarations<'a>(tokens: &'a [Token<'a>]) -> impl Iterator<Item = &'a [Token<'a>]> {
    let mut depth = 0;
    tokens.split(move |token| {
        depth += i32::from(token.is("{") || token.is("("));
        depth -= i32::from(token.is("}") || token.is(")"));
        depth == 0 && token.kind == Kind::End
    })
}

/// Whether `declaration` may have a variable that is called like the package `name`.
fn may_shadow(declaration: &[Token<'_>], name: &str) -> bool {
    declaration.windows(3).any(|it| it[1].is(name) && !it[0].is(".") && !it[2].is("."))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_calls_of_the_library_are_redirected() {
        let text = "package a\nimport (\"log\"; rt \"runtime\")\n\
                    func a() { log.Fatal(rf.log); rf.log.Fatal(); log.Print(rt.Caller(0)) }\n\
                    func b(log *log.Logger) { log.Fatal(\"log.Fatal\") }\n";
        let expected = "package a; import graderStd \"graderharness/std\"\n\
                        import (\"log\"; rt \"runtime\")\nfunc a() { graderStd.Fatal(rf.log); \
                        rf.log.Fatal(); log.Print(graderStd.Caller(0)) }\n\
                        func b(log *log.Logger) { log.Fatal(\"log.Fatal\") }\n\
                        \nvar _ = log.Fatal\n\nvar _ = rt.Caller\n";
        assert_eq!(redirected(text), expected);
        let other = "package a\nimport \"lab/log\"\nfunc a() { log.Fatal() }\n";
        assert_eq!(redirected(other), other);
    }
}
