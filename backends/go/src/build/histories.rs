//! Has a tester's checks of linearizability watched by `judge/history`, so that a history which
//! they reject is recorded. All lines keep their numbers.

use std::fmt::Write;
use std::path::Path;

use sha2::{Digest, Sha256};

use super::stage::HARNESS;
use crate::cache::short_name;
use crate::plan::syntax::tokens;

/// Porcupine's package has the second name in MIT's labs of 2018.
const PACKAGES: [&str; 2] = ["porcupine", "linearizability"];
const CHECKS: [&str; 3] = ["CheckOperations", "CheckOperationsTimeout", "CheckOperationsVerbose"];

/// The `text` of `file`, in which each such check is called through a variable of ours.
pub(super) fn watched(file: &Path, text: String) -> String {
    if !text.contains(CHECKS[0]) {
        return text;
    }
    let tokens = tokens(&text);
    let unique = short_name(Sha256::new_with_prefix(file.as_os_str().as_encoded_bytes()));
    let mut changed = text.clone();
    for (number, four) in tokens.windows(4).enumerate().rev() {
        let [before, package, dot, check] = four else { continue };
        let is_of_package = !before.is(".") && PACKAGES.contains(&package.text) && dot.is(".");
        if is_of_package && CHECKS.contains(&check.text) {
            let place = package.start..check.start + check.text.len();
            let variable = format!("graderCheck{unique}{number}");
            let _ = write!(
                changed,
                "\nvar {variable} = {}\nfunc init() {{ graderHistory.Watch(&{variable}, \
                 func(text string) {{ graderNotes.GraderEnter('E', 2, text, nil) }}) }}\n",
                &text[place.clone()]
            );
            changed.replace_range(place, &variable);
        }
    }
    if changed != text {
        let imports =
            format!("; import (graderNotes \"runtime\"; graderHistory \"{HARNESS}/history\")");
        changed.insert_str(tokens[1].start + tokens[1].text.len(), &imports);
    }
    changed
}
