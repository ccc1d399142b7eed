//! The environment variables that a lab's sources read.

use std::collections::BTreeSet;

use super::lab::Lab;
use crate::plan::package::GoPackage;
use crate::plan::syntax::{Kind, Token, tokens};

/// Variables to which the judge gives the same value in every run.
const FIXED: [&str; 9] =
    ["HOME", "LANG", "LOGNAME", "PATH", "PWD", "SHELL", "TMPDIR", "TZ", "USER"];

/// The names of the variables that the sources of `package` read, and that a run does not set. A
/// package that cannot be read has none.
pub fn read_by(package: &GoPackage) -> BTreeSet<String> {
    if !package.labs.is_empty() {
        return package.labs.iter().flat_map(read_by).collect();
    }
    let Ok(lab) = Lab::read(package) else { return BTreeSet::new() };
    let all: Vec<Token<'_>> = lab.files.values().flat_map(|file| tokens(&file.text)).collect();
    names(&all).into_iter().filter(|name| !FIXED.contains(name)).map(str::to_owned).collect()
}

/// The arguments of `Getenv` and `LookupEnv` that are strings, or names that are given a string.
fn names<'a>(tokens: &[Token<'a>]) -> Vec<&'a str> {
    let reads = |call: &&[Token<'_>]| {
        (call[0].is("Getenv") || call[0].is("LookupEnv")) && call[1].is("(") && call[3].is(")")
    };
    let values = |argument: Token<'a>| {
        let assigns = move |three: &&[Token<'_>]| three[0].is(argument.text) && three[1].is("=");
        tokens.windows(3).filter(assigns).map(|three| three[2]).chain([argument])
    };
    let arguments = tokens.windows(4).filter(reads).flat_map(|call| values(call[2]));
    let strings = arguments.filter(|token| token.kind == Kind::Text);
    strings.map(|token| token.text.trim_matches(['"', '`'])).collect()
}
