//! Finds the files of an untouched hand-out that students write, to tell the course which to take
//! out. It guesses from their comments, so it leads to a warning or a question, never to a grade.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use super::syntax::{self, GoFile, Kind};
use super::{is_foreign, is_test};

/// Words with which a skeleton asks for code.
static ASKS: LazyLock<Regex> = LazyLock::new(|| {
    words(concat!(
        r"(?i)your [\w ]{0,30}(code|data|definitions|implementation)[\w ]{0,20} here",
        r"|you('ll| will| may)? (have|need) to (add|implement|modify|write)|implement (me|this)",
    ))
});

/// Words that do so only in a tested package, since finished code has them, too.
static MAY_ASK: LazyLock<Regex> =
    LazyLock::new(|| words(r"\bTODO\b|(?i:not (yet )?implemented|unimplemented)"));

/// Words with which a file says that it is the course's.
static FORBIDS: LazyLock<Regex> =
    LazyLock::new(|| words(r"(?i)use the original|(do not|don't) (change|edit|modify) this file"));

fn words(pattern: &str) -> Regex {
    Regex::new(pattern).expect("valid")
}

/// Whether students may edit `file`, which has this `text`. A tester or a library is the course's.
pub(super) fn is_editable(file: &Path, text: &str) -> bool {
    let is_tester =
        is_test(file) || GoFile::read(text).imports.iter().any(|import| import.text == "testing");
    !is_foreign(file) && !is_tester && !FORBIDS.is_match(text)
}

/// Whether `text`, a file of a tested package, asks students to write code in it.
pub(super) fn asks_for_code(text: &str) -> bool {
    ASKS.is_match(text) || MAY_ASK.is_match(text)
}

/// The tokens of the source `text`, to compare two copies of a file. A switch such as
/// `Debug = true` is turned off, because turning it on is not work.
pub(super) fn code(text: &str) -> Vec<&str> {
    let mut code = Vec::new();
    for token in syntax::tokens(text).into_iter().filter(|token| token.kind != Kind::End) {
        let text = match (&code[..], token.text) {
            ([.., "="], "true") => "false",
            ([.., "Debug", "="], "1") => "0",
            (_, text) => text,
        };
        code.push(text);
    }
    code
}

/// Says which of `sources`, Go files by path, to take out. The `tested` packages are complete.
pub(super) fn remedy(sources: &BTreeMap<PathBuf, String>, tested: &BTreeSet<&Path>) -> String {
    let is_tested = |file: &Path| file.parent().is_some_and(|folder| tested.contains(folder));
    let open = sources.iter().filter(|(file, text)| is_editable(file, text));
    let (written, mut others): (Vec<_>, Vec<_>) = open.partition(|(file, text)| {
        ASKS.is_match(text) || (is_tested(file) && MAY_ASK.is_match(text))
    });
    let is_beside = |file: &Path| written.iter().any(|(it, _)| it.parent() == file.parent());
    others.retain(|(file, _)| is_tested(file) && (written.is_empty() || is_beside(file)));
    let [written, others] = [written, others].map(|files| {
        files.iter().map(|(file, _)| file.to_string_lossy()).collect::<Vec<_>>().join(", ")
    });
    let files = match (&*written, &*others) {
        ("", "") => String::new(),
        ("", others) => format!(", which are among {others}"),
        (written, "") => format!(". These ask for code: {written}"),
        (written, others) => {
            format!(". These ask for code: {written}. Students may also change {others}")
        }
    };
    format!("take out the files that students write{files}")
}
