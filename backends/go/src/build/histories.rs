//! Wraps a tester's linearizability checks with the hook in `judge/history`, which records each
//! history that a check rejects. The changes preserve line numbers.

use std::fmt::Write;
use std::path::Path;

use sha2::{Digest, Sha256};

use super::stage::HARNESS_PACKAGE;
use crate::cache::short_name;
use crate::plan::syntax::tokenize;

/// Package names of the Porcupine linearizability checker. MIT's labs of 2018 call the package
/// `linearizability`.
const CHECKER_PACKAGES: [&str; 2] = ["porcupine", "linearizability"];
const CHECK_FUNCTIONS: [&str; 3] =
    ["CheckOperations", "CheckOperationsTimeout", "CheckOperationsVerbose"];

/// Returns the source `text` of `file`, changed so that each linearizability check is called
/// through a generated variable. At startup, `judge/history` wraps the function in that variable.
pub(super) fn instrument_checks(file: &Path, text: String) -> String {
    if !text.contains(CHECK_FUNCTIONS[0]) {
        return text;
    }
    let tokens = tokenize(&text);
    let file_hash = short_name(Sha256::new_with_prefix(file.as_os_str().as_encoded_bytes()));
    let mut new_text = text.clone();
    for (number, window) in tokens.windows(4).enumerate().rev() {
        let [before, package, dot, check] = window else { continue };
        let is_of_package =
            !before.is(".") && CHECKER_PACKAGES.contains(&package.text) && dot.is(".");
        if is_of_package && CHECK_FUNCTIONS.contains(&check.text) {
            let byte_range = package.start..check.start + check.text.len();
            let variable = format!("graderCheck{file_hash}{number}");
            let _ = write!(
                new_text,
                "\nvar {variable} = {}\nfunc init() {{ graderHistory.Watch(&{variable}, \
                 func(text string) {{ graderNotes.GraderEnter('E', 2, text, nil) }}) }}\n",
                &text[byte_range.clone()]
            );
            new_text.replace_range(byte_range, &variable);
        }
    }
    if new_text != text {
        let imports = format!(
            "; import (graderNotes \"runtime\"; graderHistory \"{HARNESS_PACKAGE}/history\")"
        );
        new_text.insert_str(tokens[1].start + tokens[1].text.len(), &imports);
    }
    new_text
}
