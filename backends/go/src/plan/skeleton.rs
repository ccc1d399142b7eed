//! Finds the files of an untouched hand-out that students write, to tell the course which to take
//! out. It is a guess from their comments, and decides nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use regex_lite::Regex;

use super::syntax::GoFile;
use super::{is_foreign, is_test};

/// Words with which a skeleton asks for code.
const ASKS: &str = concat!(
    r"(?i)your [\w ]{0,30}(code|data|definitions|implementation)[\w ]{0,20} here",
    r"|you('ll| will| may)? (have|need) to (add|implement|modify|write)|implement (me|this)",
);

/// Words that do so only in a tested package, since finished code has them, too.
const MAY_ASK: &str = r"\bTODO\b|(?i:not (yet )?implemented|unimplemented)";

/// Words with which a file says that it is the course's.
const FORBIDS: &str = r"(?i)use the original|(do not|don't) (change|edit|modify) this file";

/// Says which of `sources`, Go files by path, to take out. The `tested` packages are complete.
pub(super) fn remedy(sources: &BTreeMap<PathBuf, String>, tested: &BTreeSet<&Path>) -> String {
    let [asks, may_ask, forbids] =
        [ASKS, MAY_ASK, FORBIDS].map(|pattern| Regex::new(pattern).expect("valid"));
    let is_tested = |file: &Path| file.parent().is_some_and(|folder| tested.contains(folder));
    let is_tester = |file: &Path, text: &str| {
        is_test(file) || GoFile::read(text).imports.iter().any(|it| it.text == "testing")
    };
    let open = sources.iter().filter(|(file, text)| {
        !is_foreign(file) && !is_tester(file, text) && !forbids.is_match(text)
    });
    let (written, mut others): (Vec<_>, Vec<_>) = open.partition(|(file, text)| {
        asks.is_match(text) || (is_tested(file) && may_ask.is_match(text))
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
