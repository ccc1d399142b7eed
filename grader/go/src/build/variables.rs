//! Finds the environment variables that a lab's sources read.

use std::collections::BTreeSet;

use super::lab::Lab;
use crate::plan::package::GoPackage;
use crate::plan::syntax::{Token, TokenKind, tokenize};

/// Environment variables that the judge itself sets for a test. It sets `LANG` and `TZ` only in
/// seeded runs.
const FIXED_VARIABLES: [&str; 9] =
    ["HOME", "LANG", "LOGNAME", "PATH", "PWD", "SHELL", "TMPDIR", "TZ", "USER"];

/// Returns the names of the environment variables that the sources of `package` read, except the
/// variables that the judge sets. Returns an empty set if the package cannot be read.
pub fn read_by(package: &GoPackage) -> BTreeSet<String> {
    if !package.labs.is_empty() {
        return package.labs.iter().flat_map(read_by).collect();
    }
    let Ok(lab) = Lab::read(package) else { return BTreeSet::new() };
    let all_tokens: Vec<Token<'_>> =
        lab.files.values().flat_map(|file| tokenize(&file.text)).collect();
    getenv_arguments(&all_tokens)
        .into_iter()
        .filter(|name| !FIXED_VARIABLES.contains(name))
        .map(str::to_owned)
        .collect()
}

/// Returns the variable names that are passed to `Getenv` or `LookupEnv`. An argument is recognized
/// if it is a string literal, or an identifier to which a string literal is assigned with `=`.
fn getenv_arguments<'a>(tokens: &[Token<'a>]) -> Vec<&'a str> {
    let is_getenv_call = |call: &&[Token<'_>]| {
        (call[0].is("Getenv") || call[0].is("LookupEnv")) && call[1].is("(") && call[3].is(")")
    };
    let arguments = || tokens.windows(4).filter(is_getenv_call).map(|call| call[2]);
    let identifiers = arguments().filter(|argument| argument.kind == TokenKind::Word);
    let identifiers: BTreeSet<&str> = identifiers.map(|identifier| identifier.text).collect();
    let assignments = tokens
        .windows(3)
        .filter(|window| window[1].is("=") && identifiers.contains(window[0].text));
    let values = assignments.map(|window| window[2]).chain(arguments());
    let strings = values.filter(|token| token.kind == TokenKind::StringLiteral);
    strings.map(|token| token.text.trim_matches(['"', '`'])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn getenv_arguments_lists_an_assigned_name_once_for_repeated_calls() {
        let tokens = tokenize(r#"a = "A"; b = "B"; Getenv(a); Getenv(a); LookupEnv("C")"#);
        assert_eq!(getenv_arguments(&tokens), ["A", "C"]);
    }
}
