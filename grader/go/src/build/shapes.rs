//! Parses the functions of a Go file with their signatures. Other modules use the signatures to
//! recognize the parts of a lab.

use std::ops::Range;

use crate::plan::syntax::{Token, TokenKind};

/// Maximum number of characters that are stored for a type. Many parameters can share one long
/// type, as in `a, b, c T`, and each parameter stores a copy.
const MAX_TYPE_CHARS: usize = 128;

/// A parsed Go function or method that has a body.
#[derive(Debug)]
pub(super) struct Function<'a> {
    pub(super) receiver: Option<Parameter<'a>>,
    pub(super) name: &'a str,
    pub(super) signature: Signature<'a>,
    /// The tokens between the braces of the function body.
    pub(super) body: &'a [Token<'a>],
    /// Byte offset directly after the opening brace of the function body.
    pub(super) body_start: usize,
}

/// The parameters and the results of a function.
#[derive(Debug)]
pub(super) struct Signature<'a> {
    pub(super) parameters: Vec<Parameter<'a>>,
    pub(super) results: Vec<Parameter<'a>>,
    /// Byte range of the result type, if the function has a single result without parentheses.
    pub(super) bare_result: Option<Range<usize>>,
}

/// A receiver, a parameter or a result of a Go function.
#[derive(Debug)]
pub(super) struct Parameter<'a> {
    pub(super) name: Option<&'a str>,
    /// The parameter's type without spaces, such as `[]*labrpc.ClientEnd`. A long type is
    /// truncated after [`MAX_TYPE_CHARS`].
    pub(super) type_name: String,
    /// Byte offset at which the parameter starts in the source file.
    pub(super) start: usize,
}

impl Parameter<'_> {
    /// Returns whether the parameter's type is `any` or `interface{}`.
    pub(super) fn is_any(&self) -> bool {
        matches!(&*self.type_name, "any" | "interface{}")
    }
}

impl Function<'_> {
    /// Returns the name of the receiver's type, or `None` if the function has no pointer receiver.
    pub(super) fn receiver_type(&self) -> Option<&str> {
        self.receiver.as_ref()?.type_name.strip_prefix('*')
    }

    pub(super) fn is_exported(&self) -> bool {
        self.name.starts_with(char::is_uppercase)
    }

    /// Returns whether the function body contains `words` as consecutive tokens.
    pub(super) fn body_contains(&self, words: &[&str]) -> bool {
        let is_match =
            |window: &[Token<'_>]| window.iter().zip(words).all(|(token, word)| token.is(word));
        self.body.windows(words.len()).any(is_match)
    }

    /// Returns whether the function has a `return` without a value. Nested function literals are
    /// ignored.
    pub(super) fn has_bare_return(&self) -> bool {
        let mut rest = self.body;
        while let [first, after @ ..] = rest {
            if first.is("return")
                && after
                    .first()
                    .is_none_or(|token| token.kind == TokenKind::StatementEnd || token.is("}"))
            {
                return true;
            }
            let inner = first.is("func").then(|| parse_signature(after)).flatten();
            rest = inner.map_or(after, |(_, after_signature)| {
                split_brackets(after_signature, "{").map_or(after_signature, |(_, rest)| rest)
            });
        }
        false
    }
}

/// Parses the top-level functions and methods in the `tokens` of a file. Generic functions are
/// skipped.
pub(super) fn parse_functions<'a>(tokens: &'a [Token<'a>]) -> Vec<Function<'a>> {
    let (mut functions, mut depth, mut starts_statement) = (Vec::new(), 0, true);
    for (index, token) in tokens.iter().enumerate() {
        if depth == 0 && starts_statement && token.is("func") {
            functions.extend(parse_function(&tokens[index + 1..]));
        }
        depth += depth_change(token);
        starts_statement = token.kind == TokenKind::StatementEnd;
    }
    functions
}

/// Parses a function declaration from `tokens`, which start after the keyword `func`.
fn parse_function<'a>(tokens: &'a [Token<'a>]) -> Option<Function<'a>> {
    let (receiver, rest) = match split_brackets(tokens, "(") {
        Some((inside, rest)) => (Some(parse_parameters(inside).pop()?), rest),
        None => (None, tokens),
    };
    let (name, rest) = rest.split_first()?;
    let (signature, rest) = parse_signature(rest)?;
    let (body, _) = split_brackets(rest, "{")?;
    Some(Function { receiver, name: name.text, signature, body, body_start: rest[0].start + 1 })
}

/// Parses the function signature at the start of `tokens`. Returns the signature and the remaining
/// tokens.
fn parse_signature<'a>(tokens: &'a [Token<'a>]) -> Option<(Signature<'a>, &'a [Token<'a>])> {
    let (parameter_tokens, rest) = split_brackets(tokens, "(")?;
    let parameters = parse_parameters(parameter_tokens);
    if let Some((inside, rest)) = split_brackets(rest, "(") {
        let results = parse_parameters(inside);
        return Some((Signature { parameters, results, bare_result: None }, rest));
    }
    let (mut depth, mut previous) = (0, "");
    let result_end = rest.iter().position(|token| {
        let is_body = token.is("{") && !matches!(previous, "interface" | "struct");
        // A `return` can follow a function type, as in `case func(): return`.
        let ends_statement = token.kind == TokenKind::StatementEnd || token.is("return");
        let is_end = depth == 0 && (is_body || ends_statement || depth_change(token) < 0);
        (depth, previous) = (depth + depth_change(token), token.text);
        is_end
    });
    let (result, rest) = rest.split_at(result_end.unwrap_or(rest.len()));
    let first_and_last = result.first().zip(result.last());
    let bare_result = first_and_last.map(|(first, last)| first.start..last.start + last.text.len());
    let results =
        result.first().map(|first| unnamed_parameter(result, first.start)).into_iter().collect();
    Some((Signature { parameters, results, bare_result }, rest))
}

/// Parses a list of parameters or results. `tokens` does not include the surrounding parentheses.
fn parse_parameters<'a>(tokens: &[Token<'a>]) -> Vec<Parameter<'a>> {
    let mut depth = 0;
    let items = tokens.split(|token| {
        depth += depth_change(token);
        depth == 0 && token.is(",")
    });
    let items: Vec<_> = items.filter(|item| !item.is_empty()).collect();
    if !items.iter().any(|item| has_name(item)) {
        return items.iter().map(|item| unnamed_parameter(item, item[0].start)).collect();
    }
    // Iterate backwards, because in `a, b int` a name without a type takes the type of the next
    // parameter.
    let mut type_tokens: &[Token<'_>] = &[];
    let named_parameters = items.iter().rev().map(|item| {
        type_tokens = if item.len() > 1 { &item[1..] } else { type_tokens };
        Parameter { name: Some(item[0].text), ..unnamed_parameter(type_tokens, item[0].start) }
    });
    let mut parameters: Vec<_> = named_parameters.collect();
    parameters.reverse();
    parameters
}

fn unnamed_parameter<'a>(type_tokens: &[Token<'_>], start: usize) -> Parameter<'a> {
    let letters = type_tokens.iter().flat_map(|token| token.text.chars());
    Parameter { name: None, type_name: letters.take(MAX_TYPE_CHARS).collect(), start }
}

/// Returns whether an `item` of a parameter list consists of a name and a type, rather than only a
/// type.
fn has_name(item: &[Token<'_>]) -> bool {
    let [first, second, rest @ ..] = item else { return false };
    let is_type = matches!(first.text, "chan" | "func" | "interface" | "map" | "struct");
    // `a.B` and `A[int]` are only types, whereas `a ...B` and `a [2]B` are a name followed by a
    // type.
    let continues_type = second.is(".") && !rest.first().is_some_and(|third| third.is("."))
        || second.is("[")
            && split_brackets(&item[1..], "[").is_some_and(|(_, rest)| rest.is_empty());
    first.kind == TokenKind::Word && !is_type && !continues_type
}

/// Splits `tokens`, which must start with the bracket `open`. Returns the tokens inside the
/// brackets and the tokens after the closing bracket.
fn split_brackets<'a, 'b>(
    tokens: &'b [Token<'a>],
    open: &str,
) -> Option<(&'b [Token<'a>], &'b [Token<'a>])> {
    let distance = tokens.first().filter(|first| first.is(open))?.distance_to_sibling();
    let (group, rest) = tokens.split_at_checked(distance)?;
    Some((&group[1..distance - 1], rest))
}

/// Returns 1 for an opening bracket, -1 for a closing bracket, and 0 for any other token.
fn depth_change(token: &Token<'_>) -> i32 {
    match (token.kind, token.text) {
        (TokenKind::Punctuation, "(" | "[" | "{") => 1,
        (TokenKind::Punctuation, ")" | "]" | "}") => -1,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::syntax::tokenize;

    /// Parses the functions in `text`, and formats each signature with parameters as `name:type`.
    fn describe_functions(text: &str) -> Vec<String> {
        let list = |parameters: &[Parameter<'_>]| {
            let entries = parameters.iter().map(|parameter| {
                format!("{}:{}", parameter.name.unwrap_or_default(), parameter.type_name)
            });
            entries.collect::<Vec<_>>().join(" ")
        };
        let tokens = tokenize(text);
        let describe = |function: &Function<'_>| {
            let Signature { parameters, results, .. } = &function.signature;
            let receiver = list(function.receiver.as_slice());
            format!("({receiver}) {}({}) ({})", function.name, list(parameters), list(results))
        };
        parse_functions(&tokens).iter().map(describe).collect()
    }

    #[test]
    fn signature_parser_distinguishes_parameter_names_from_types() {
        for (text, expected) in [
            ("func (r *R) A(a, b int,\nc ...d.E,\n) {}", "(r:*R) A(a:int b:int c:...d.E) ()"),
            (
                "func (R) A(a.B, chan int, C[int]) error {}",
                "(:R) A(:a.B :chanint :C[int]) (:error)",
            ),
            ("func A(a [2]int, b []*c.D) interface{} {}", "() A(a:[2]int b:[]*c.D) (:interface{})"),
            ("func A(f func(a, b int)) (n int, _ bool) {}", "() A(f:func(a,bint)) (n:int _:bool)"),
            ("func A() map[a]struct{} { f(func() {}) }", "() A() (:map[a]struct{})"),
        ] {
            assert_eq!(describe_functions(text), [expected]);
        }
    }

    #[test]
    fn signature_parser_skips_closures_generics_and_bodyless_functions() {
        let text = "var f = func() {}\ntype T func(int)\nfunc A[T any](a T) {}\nfunc B()\nfunc (";
        assert_eq!(describe_functions(text), [""; 0]);
    }

    #[test]
    fn bare_return_detection_ignores_nested_closures() {
        for (body, is_bare) in [
            ("if a { return }\nreturn 1", true),
            ("go func(a interface{}) { return }(1)\nreturn 1", false),
            ("var f func()\nreturn\n", true),
        ] {
            let text = format!("func A() int {{ {body} }}");
            assert_eq!(parse_functions(&tokenize(&text))[0].has_bare_return(), is_bare, "{body}");
        }
    }

    #[test]
    fn long_type_that_parameters_share_is_truncated() {
        let text = format!("func A(a, b {}) {{}}", "T".repeat(MAX_TYPE_CHARS + 1));
        let stored_type = "T".repeat(MAX_TYPE_CHARS);
        assert_eq!(
            describe_functions(&text),
            [format!("() A(a:{stored_type} b:{stored_type}) ()")]
        );
    }

    #[test]
    fn bare_return_after_a_function_type_is_found() {
        let tokens = tokenize("func A() int { switch a.(type) { case func() func(): return } }");
        assert!(parse_functions(&tokens)[0].has_bare_return());
    }
}
