//! The suite `style`: what a submission's sources look like.
//!
//! It reads; it runs neither the submission nor a tool. Whoever grades gives it the [`Sources`] and
//! the [`ToolOutput`] of rustfmt and clippy for them, and gets [`Findings`], with file and line,
//! for each [`Rule`], or the reason why a rule could not be judged.
//!
//! | module | what |
//! | --- | --- |
//! | [`rule`] | the rules: names, descriptions, points |
//! | [`finding`] | a finding, and all that was found |
//! | [`tools`] | how rustfmt and clippy-driver are to be called |
//! | [`lints`] | the lints that are looked for, each with its reason |
//! | `formatting` | where rustfmt would write something else |
//! | [`rustc`] | the form in which rustc and clippy write their messages |
//! | `diagnostics` | messages of clippy, as findings |
//! | `silenced` | attributes that hide a whole module from a rule |
//! | `comments` | the comments of a file, by the compiler's own lexer |
//! | `reminders` | `TODO` and its like, in comments and in code |
//! | `disabled` | code that was commented out |
//! | [`suite`] | the findings as tests of a suite |

mod comments;
mod diagnostics;
mod disabled;
pub mod finding;
mod formatting;
pub mod lints;
mod reminders;
pub mod rule;
pub mod rustc;
mod silenced;
pub mod suite;
pub mod tools;

use std::collections::BTreeMap;
use std::panic::resume_unwind;
use std::thread;

pub use finding::{Finding, Findings};
pub use rule::Rule;

/// The Rust files of a submission: relative path, with `/`, and text.
pub type Sources = BTreeMap<String, String>;

/// Output of the tools for the sources.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolOutput {
    /// For each file, what [`rustfmt`](tools::rustfmt) made of it, or its complaint.
    pub formatted: BTreeMap<String, Result<String, ToolError>>,
    /// The lines that [`clippy`](tools::clippy) wrote to standard error, or why it could not be
    /// run.
    pub diagnostics: Result<String, ToolError>,
}

/// Why a tool has not done its work, in its own words or in the caller's.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolError(pub String);

/// Bytes of stack to look for code in comments with: a parser goes deep.
const STACK_BYTES: usize = 64 << 20;

/// Does `work` on a thread with so much.
fn with_room<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let deep = thread::Builder::new().stack_size(STACK_BYTES).spawn_scoped(scope, work);
        deep.expect("a thread").join().unwrap_or_else(|panic| resume_unwind(panic))
    })
}

/// Judges `sources` by all rules.
pub fn check(sources: &Sources, said: &ToolOutput) -> Findings {
    let mut outcome = Findings::default();
    for (file, text) in sources {
        match said.formatted.get(file) {
            Some(formatted) => outcome.add(formatting::findings(file, text, formatted.as_deref())),
            None => {
                outcome.unknown(Rule::Formatting, &format!("rustfmt was not asked about {file}"));
            }
        }
        let comments = comments::of(text);
        outcome.add(reminders::findings(file, text, &comments));
        outcome.add(with_room(|| disabled::findings(file, &comments)));
        outcome.add(silenced::findings(file, text));
    }
    match said.diagnostics.as_deref().map_err(ToolError::clone).and_then(diagnostics::findings) {
        Ok(findings) => outcome.add(findings),
        Err(ToolError(why)) => {
            for rule in [Rule::Lints, Rule::Unused, Rule::MissingDocs] {
                outcome.unknown(rule, &why);
            }
        }
    }
    outcome.sort();
    outcome
}
