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
    let values = |argument: Token<'a>| {
        let is_assignment =
            move |window: &&[Token<'_>]| window[0].is(argument.text) && window[1].is("=");
        tokens.windows(3).filter(is_assignment).map(|window| window[2]).chain([argument])
    };
    let arguments = tokens.windows(4).filter(is_getenv_call).flat_map(|call| values(call[2]));
    let strings = arguments.filter(|token| token.kind == TokenKind::StringLiteral);
    strings.map(|token| token.text.trim_matches(['"', '`'])).collect()
}
