//! Implements the `style` suite, which checks the style of a submission's source code.
//!
//! This crate only reads text, and runs neither the submission nor any tool. The caller passes the
//! [`Sources`] and the [`ToolOutput`] of rustfmt and clippy. The result is a set of [`Findings`].
//! For each [`Rule`], it contains the violations with file and line, or the reason why the rule
//! could not be checked.
//!
//! | module | purpose |
//! | --- | --- |
//! | [`rule`] | defines the rules, with their names, descriptions and points |
//! | [`finding`] | represents a single violation and the set of all violations |
//! | [`tools`] | builds the arguments for rustfmt and clippy-driver |
//! | [`lints`] | lists the enabled lints, each with its reason |
//! | `formatting` | compares the sources with rustfmt's output |
//! | [`rustc`] | defines the JSON format of rustc's and clippy's diagnostics |
//! | `diagnostics` | converts clippy's diagnostics to findings |
//! | `suppressions` | finds attributes that disable a rule for a whole module |
//! | `comments` | extracts the comments of a file with the compiler's lexer |
//! | `todo_markers` | finds `TODO` and similar markers in comments and code |
//! | `commented_code` | finds code that was commented out |
//! | [`suite`] | presents the findings as the tests of a suite |

mod commented_code;
mod comments;
mod diagnostics;
pub mod finding;
mod formatting;
pub mod lints;
pub mod rule;
pub mod rustc;
pub mod suite;
mod suppressions;
mod todo_markers;
pub mod tools;

use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::thread;

pub use finding::{Finding, Findings};
pub use rule::Rule;

/// The Rust files of a submission, as a map from the relative path (with `/` separators) to the
/// file's contents.
pub type Sources = BTreeMap<String, String>;

/// The output of rustfmt and clippy for a submission's sources.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolOutput {
    /// The output of [`rustfmt`](tools::rustfmt) for each file, which is the formatted text or an
    /// error.
    pub formatted: BTreeMap<String, Result<String, ToolError>>,
    /// The standard error output of [`clippy`](tools::clippy), or the reason why clippy could not
    /// be run.
    pub diagnostics: Result<String, ToolError>,
}

/// The reason why rustfmt or clippy failed. The message comes from the tool or from its caller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolError(pub String);

/// Stack size in bytes of the thread that looks for code in comments. The parser recurses deeply.
const PARSER_STACK_BYTES: usize = 64 << 20;

/// Runs `work` on a new thread with a stack that is large enough for the Rust parser.
fn with_large_stack<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let handle =
            thread::Builder::new().stack_size(PARSER_STACK_BYTES).spawn_scoped(scope, work);
        handle.expect("a thread").join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

/// Checks `sources` against all style rules, using the given output of rustfmt and clippy.
pub fn check(sources: &Sources, tool_output: &ToolOutput) -> Findings {
    let mut outcome = Findings::default();
    for (file, text) in sources {
        match tool_output.formatted.get(file) {
            Some(formatted) => outcome.add(formatting::findings(file, text, formatted.as_deref())),
            None => {
                outcome.mark_unchecked(
                    Rule::Formatting,
                    &format!("rustfmt was not run on the file `{file}`"),
                );
            }
        }
        let comments = comments::extract(text);
        outcome.add(todo_markers::findings(file, text, &comments));
        outcome.add(with_large_stack(|| commented_code::findings(file, &comments)));
        outcome.add(suppressions::findings(file, text));
    }
    match tool_output
        .diagnostics
        .as_deref()
        .map_err(ToolError::clone)
        .and_then(diagnostics::findings)
    {
        Ok(findings) => outcome.add(findings),
        Err(ToolError(reason)) => {
            for rule in [Rule::Lints, Rule::Unused, Rule::MissingDocs] {
                outcome.mark_unchecked(rule, &reason);
            }
        }
    }
    outcome.sort();
    outcome
}
