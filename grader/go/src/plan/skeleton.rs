//! Finds the files that students must write in a course's unchanged starter code. The instructor
//! can then be told to remove these files.
//!
//! The detection is a guess based on comments. It can therefore cause a warning or a review
//! question for the instructor, but never determines a grade.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use regex_lite::Regex;

use super::syntax::{self, GoFile, TokenKind};
use super::{is_skipped_by_go, is_test};

/// Matches the phrases with which a starter asks students to write code.
static ASKS_FOR_CODE: LazyLock<Regex> = LazyLock::new(|| {
    compile_regex(concat!(
        r"(?i)your [\w ]{0,30}(code|data|definitions|implementation)[\w ]{0,20} here",
        r"|you('ll| will| may)? (have|need) to (add|implement|modify|write)|implement (me|this)",
    ))
});

/// Matches phrases such as `TODO` that may ask students for code. Finished code can contain these
/// phrases too, so this pattern is applied only to packages that the course tests.
static MAY_ASK_FOR_CODE: LazyLock<Regex> =
    LazyLock::new(|| compile_regex(r"\bTODO\b|(?i:not (yet )?implemented|unimplemented)"));

/// Matches the phrases with which a course file tells students not to edit it.
static FORBIDS_EDITING: LazyLock<Regex> = LazyLock::new(|| {
    compile_regex(r"(?i)use the original|(do not|don't) (change|edit|modify) this file")
});

fn compile_regex(pattern: &str) -> Regex {
    Regex::new(pattern).expect("valid")
}

/// Returns whether students may edit `file`, whose contents are `text`. Tester files, vendored
/// files and files that forbid changes are not editable.
pub(super) fn is_editable(file: &Path, text: &str) -> bool {
    let is_tester =
        is_test(file) || GoFile::read(text).imports.iter().any(|import| import.text == "testing");
    !is_skipped_by_go(file) && !is_tester && !FORBIDS_EDITING.is_match(text)
}

/// Returns whether `text`, the source of a file in a tested package, asks students to write code.
pub(super) fn asks_for_code(text: &str) -> bool {
    ASKS_FOR_CODE.is_match(text) || MAY_ASK_FOR_CODE.is_match(text)
}

/// Returns the tokens of the source `text`, for comparing two copies of a file. A switch such as
/// `Debug = true` is normalized to off, because enabling it is not a solution to the lab.
pub(super) fn normalized_tokens(text: &str) -> Vec<&str> {
    let mut code = Vec::new();
    for token in
        syntax::tokenize(text).into_iter().filter(|token| token.kind != TokenKind::StatementEnd)
    {
        let text = match (&code[..], token.text) {
            ([.., "="], "true") => "false",
            ([.., "Debug", "="], "1") => "0",
            (_, text) => text,
        };
        code.push(text);
    }
    code
}

/// Returns advice for the instructor on which Go files in `sources` to remove from the course's
/// folder, because students write these files. `tested` contains the folders of the packages that
/// the course tests.
pub(super) fn removal_advice(
    sources: &BTreeMap<PathBuf, String>,
    tested: &BTreeSet<&Path>,
) -> String {
    let is_tested = |file: &Path| file.parent().is_some_and(|folder| tested.contains(folder));
    let editable = sources.iter().filter(|(file, text)| is_editable(file, text));
    let (starter_files, mut others): (Vec<_>, Vec<_>) = editable.partition(|(file, text)| {
        ASKS_FOR_CODE.is_match(text) || (is_tested(file) && MAY_ASK_FOR_CODE.is_match(text))
    });
    let is_beside_starter = |file: &Path| {
        starter_files.iter().any(|(starter_file, _)| starter_file.parent() == file.parent())
    };
    others.retain(|(file, _)| {
        is_tested(file) && (starter_files.is_empty() || is_beside_starter(file))
    });
    let [starter_files, others] = [starter_files, others].map(|files| {
        files.iter().map(|(file, _)| file.to_string_lossy()).collect::<Vec<_>>().join(", ")
    });
    let files = match (&*starter_files, &*others) {
        ("", "") => String::new(),
        ("", others) => format!(". The files to remove are among the following: {others}"),
        (starter_files, "") => format!(". These files ask students to add code: {starter_files}"),
        (starter_files, others) => {
            format!(
                ". These files ask students to add code: {starter_files}. Students may also change \
                 these files: {others}"
            )
        }
    };
    format!("Remove the files that students write from the course's folder{files}")
}
