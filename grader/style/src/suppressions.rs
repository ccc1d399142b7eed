//! Finds attributes that disable a style rule for a whole file or module.
//!
//! An exception for a single item is acceptable if it gives a reason. An exception for a whole
//! module would let a rule pass although the code does not follow it.

use ra_ap_rustc_lexer::TokenKind::{
    Bang, CloseBrace, CloseBracket, CloseParen, OpenBrace, OpenBracket, OpenParen, Pound,
};
use syn::parse::Parser;
use syn::punctuated::Punctuated;
use syn::{Meta, Path, Token};

use crate::comments::{LocatedToken, code_tokens};
use crate::lints::UNUSED_LINTS;
use crate::{Finding, Rule};

/// Returns a finding for each attribute in `file` that disables a rule for a whole file or module.
pub(crate) fn findings(file: &str, text: &str) -> Vec<Finding> {
    let finding = |(rule, line, lint)| Finding {
        rule,
        file: file.to_owned(),
        line,
        column: None,
        message: format!(
            "the lint `{lint}` is disabled for a whole module. Disable the lint only on the items \
             that need an exception, and give a `reason`"
        ),
    };
    let findings =
        module_attributes(text).into_iter().flat_map(|ModuleAttribute { line, text }| {
            let lints = parse_allowed_lints(text).into_iter();
            lints.flat_map(move |lint| {
                affected_rules(&lint).iter().map(move |&rule| (rule, line, lint.clone()))
            })
        });
    let findings = findings.map(finding).collect();
    proc_macro2::extra::invalidate_current_thread_spans();
    findings
}

/// An attribute that applies to a whole file or module.
struct ModuleAttribute<'a> {
    line: usize,
    /// The text between the attribute's square brackets.
    text: &'a str,
}

/// Returns the attributes in `text` that apply to a whole file or module.
///
/// The text is tokenized but not parsed, because deeply nested code in a submission could overflow
/// the parser's stack.
fn module_attributes(text: &str) -> Vec<ModuleAttribute<'_>> {
    let mut attributes = Vec::new();
    let mut pending = Vec::new();
    // For each open brace, whether the brace starts the body of a module.
    let mut open_braces = Vec::new();
    let mut is_module_header = false;
    let mut tokens = code_tokens(text).peekable();
    while let Some(token) = tokens.next() {
        match token.kind {
            Pound => {
                let is_inner = tokens.next_if(|next| next.kind == Bang).is_some();
                let attribute =
                    ModuleAttribute { line: token.line, text: bracketed_text(text, &mut tokens) };
                if !is_inner {
                    pending.push(attribute);
                } else if open_braces.last().is_none_or(|is_module| *is_module) {
                    attributes.push(attribute);
                }
            }
            // Skip a visibility such as `pub(crate)`, which can appear between an attribute and
            // `mod`.
            OpenParen | CloseParen => {}
            _ if ["pub", "crate", "super", "in", "self"].contains(&token.text) => {}
            _ if token.text == "mod" => {
                attributes.append(&mut pending);
                is_module_header = true;
            }
            _ => {
                pending.clear();
                match token.text {
                    "{" => open_braces.push(std::mem::take(&mut is_module_header)),
                    "}" => _ = open_braces.pop(),
                    ";" => is_module_header = false,
                    _ => {}
                }
            }
        }
    }
    attributes
}

/// Returns the text inside the next pair of brackets in `tokens`. Returns an empty string if the
/// text is nested too deeply.
fn bracketed_text<'a>(
    text: &'a str,
    tokens: &mut impl Iterator<Item = LocatedToken<'a>>,
) -> &'a str {
    const MAX_NESTING_DEPTH: usize = 32;
    let (mut depth, mut deepest, mut start) = (0, 0, 0);
    for token in tokens {
        match token.kind {
            OpenParen | OpenBracket | OpenBrace => depth += 1,
            CloseParen | CloseBracket | CloseBrace => depth -= 1,
            _ => {}
        }
        deepest = deepest.max(depth);
        match depth {
            0 if (1..=MAX_NESTING_DEPTH).contains(&deepest) => return &text[start..token.offset],
            0 => break,
            1 if start == 0 => start = token.offset + 1,
            _ => {}
        }
    }
    ""
}

/// Parses the text between an attribute's brackets, and returns the lints that the attribute
/// disables.
fn parse_allowed_lints(attribute_text: &str) -> Vec<String> {
    let meta = |input: syn::parse::ParseStream<'_>| input.parse::<Meta>();
    meta.parse_str(attribute_text).map_or_else(|_| Vec::new(), |meta| allowed_lints(&meta))
}

/// Returns the lints that an attribute allows or expects. Attributes under `cfg_attr(test, …)` are
/// ignored.
fn allowed_lints(meta: &Meta) -> Vec<String> {
    let Meta::List(list) = meta else { return Vec::new() };
    let Ok(inner) = list.parse_args_with(Punctuated::<Meta, Token![,]>::parse_terminated) else {
        return Vec::new();
    };
    if list.path.is_ident("cfg_attr") {
        let in_tests = inner.first().is_some_and(|cfg| cfg.path().is_ident("test"));
        return inner.iter().skip(1).filter(|_| !in_tests).flat_map(allowed_lints).collect();
    }
    if !list.path.is_ident("allow") && !list.path.is_ident("expect") {
        return Vec::new();
    }
    inner
        .iter()
        .filter(|meta| matches!(meta, Meta::Path(_)))
        .map(|meta| path_to_string(meta.path()))
        .collect()
}

fn path_to_string(path: &Path) -> String {
    let segments: Vec<String> =
        path.segments.iter().map(|segment| segment.ident.to_string()).collect();
    segments.join("::")
}

/// Returns the rules that cannot be checked in code that allows `lint`.
fn affected_rules(lint: &str) -> &'static [Rule] {
    match lint {
        "warnings" => &[Rule::Lints, Rule::Unused, Rule::MissingDocs],
        "clippy::all"
        | "clippy::style"
        | "clippy::correctness"
        | "clippy::suspicious"
        | "clippy::complexity"
        | "clippy::perf"
        | "clippy::pedantic"
        | "clippy::restriction"
        | "clippy::nursery"
        | "nonstandard_style" => &[Rule::Lints],
        "missing_docs" => &[Rule::MissingDocs],
        lint if lint == "unused" || UNUSED_LINTS.contains(&lint) => &[Rule::Unused],
        _ => &[],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rules_and_lines(text: &str) -> Vec<(Rule, usize)> {
        findings("a.rs", text).into_iter().map(|finding| (finding.rule, finding.line)).collect()
    }

    #[test]
    fn module_wide_allow_attribute_is_reported() {
        let text = r#"
#![allow(dead_code, missing_docs, reason = "later")]
#[cfg_attr(debug_assertions, allow(clippy::all))]
mod a;
mod b {
    #![expect(unused, reason = "later")]
}
"#;
        let expected =
            [(Rule::Unused, 2), (Rule::MissingDocs, 2), (Rule::Lints, 3), (Rule::Unused, 6)];
        assert_eq!(rules_and_lines(text), expected);
        let all = rules_and_lines("#![allow(warnings)]");
        assert_eq!(all, [(Rule::Lints, 1), (Rule::Unused, 1), (Rule::MissingDocs, 1)]);
    }

    #[test]
    fn allow_attribute_for_one_item_or_one_lint_is_accepted() {
        let text = r#"
#![allow(clippy::module_name_repetitions, reason = "they read well")]
#![cfg_attr(test, allow(dead_code))]
#[allow(dead_code, reason = "the tests read it")]
fn f() {}
mod a;
fn g() {
    #![allow(unused, reason = "one variable is only for debugging")]
}
#[derive(Debug)]
struct Allow;
"#;
        assert_eq!(rules_and_lines(text), []);
        assert_eq!(rules_and_lines(&format!("#![a{}] fn (", "(".repeat(100_000))), []);
    }
}
