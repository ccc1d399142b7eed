//! The functions of a Go file with their signatures, by which the lab's parts are recognised.

use std::ops::Range;

use crate::plan::syntax::{Kind, Token};

/// A function or a method with a body.
#[derive(Debug)]
pub(super) struct Function<'a> {
    pub(super) receiver: Option<Parameter<'a>>,
    pub(super) name: &'a str,
    pub(super) signature: Signature<'a>,
    /// The tokens between its braces.
    pub(super) body: &'a [Token<'a>],
    /// The byte after its opening brace.
    pub(super) top: usize,
}

/// The parameters and the results of a function.
#[derive(Debug)]
pub(super) struct Signature<'a> {
    pub(super) parameters: Vec<Parameter<'a>>,
    pub(super) results: Vec<Parameter<'a>>,
    /// The bytes of its only result, where that stands in no brackets.
    pub(super) bare_result: Option<Range<usize>>,
}

/// A receiver, a parameter or a result.
#[derive(Debug)]
pub(super) struct Parameter<'a> {
    pub(super) name: Option<&'a str>,
    /// The parameter's type, without spaces: `[]*labrpc.ClientEnd`.
    pub(super) of: String,
    /// The byte at which it begins.
    pub(super) start: usize,
}

impl Parameter<'_> {
    /// Whether it can hold any value.
    pub(super) fn is_any(&self) -> bool {
        matches!(&*self.of, "any" | "interface{}")
    }
}

impl Function<'_> {
    /// The type that it is a method of, where its receiver is a pointer.
    pub(super) fn owner(&self) -> Option<&str> {
        self.receiver.as_ref()?.of.strip_prefix('*')
    }

    pub(super) fn is_exported(&self) -> bool {
        self.name.starts_with(char::is_uppercase)
    }

    /// Whether its body has these tokens in a row.
    pub(super) fn has(&self, words: &[&str]) -> bool {
        let is_them = |some: &[Token<'_>]| some.iter().zip(words).all(|(it, word)| it.is(word));
        self.body.windows(words.len()).any(is_them)
    }

    /// Whether it has a `return` without a value, outside of the functions in it.
    pub(super) fn has_bare_return(&self) -> bool {
        let mut rest = self.body;
        while let [first, after @ ..] = rest {
            if first.is("return")
                && after.first().is_none_or(|it| it.kind == Kind::End || it.is("}"))
            {
                return true;
            }
            let inner = first.is("func").then(|| signature(after)).flatten();
            rest = inner.and_then(|(_, body)| bracketed(body, "{")).map_or(after, |(_, rest)| rest);
        }
        false
    }
}

/// The functions among the `tokens` of a file. Generic ones are left out.
pub(super) fn functions<'a>(tokens: &'a [Token<'a>]) -> Vec<Function<'a>> {
    let (mut all, mut depth, mut is_first) = (Vec::new(), 0, true);
    for (at, token) in tokens.iter().enumerate() {
        if depth == 0 && is_first && token.is("func") {
            all.extend(function(&tokens[at + 1..]));
        }
        depth += nesting(token);
        is_first = token.kind == Kind::End;
    }
    all
}

/// The function whose declaration goes on with `tokens` after `func`.
fn function<'a>(tokens: &'a [Token<'a>]) -> Option<Function<'a>> {
    let (receiver, rest) = match bracketed(tokens, "(") {
        Some((inside, rest)) => (Some(parameters(inside).pop()?), rest),
        None => (None, tokens),
    };
    let (name, rest) = rest.split_first()?;
    let (signature, rest) = signature(rest)?;
    let (body, _) = bracketed(rest, "{")?;
    Some(Function { receiver, name: name.text, signature, body, top: rest[0].start + 1 })
}

/// The signature that `tokens` begin with, and what follows it.
fn signature<'a>(tokens: &'a [Token<'a>]) -> Option<(Signature<'a>, &'a [Token<'a>])> {
    let (taken, rest) = bracketed(tokens, "(")?;
    let parameters = parameters(taken);
    if let Some((inside, rest)) = bracketed(rest, "(") {
        let results = self::parameters(inside);
        return Some((Signature { parameters, results, bare_result: None }, rest));
    }
    let (mut depth, mut before) = (0, "");
    let (result, rest) = rest.split_at(rest.iter().position(|token| {
        let is_body = token.is("{") && !matches!(before, "interface" | "struct");
        let ends = depth == 0 && (is_body || token.kind == Kind::End || nesting(token) < 0);
        (depth, before) = (depth + nesting(token), token.text);
        ends
    })?);
    let ends = result.first().zip(result.last());
    let bare_result = ends.map(|(first, last)| first.start..last.start + last.text.len());
    let results = result.first().map(|first| unnamed(result, first.start)).into_iter().collect();
    Some((Signature { parameters, results, bare_result }, rest))
}

/// The parameters between a pair of brackets.
fn parameters<'a>(tokens: &[Token<'a>]) -> Vec<Parameter<'a>> {
    let mut depth = 0;
    let items = tokens.split(|token| {
        depth += nesting(token);
        depth == 0 && token.is(",")
    });
    let items: Vec<_> = items.filter(|item| !item.is_empty()).collect();
    if !items.iter().any(|item| has_name(item)) {
        return items.iter().map(|item| unnamed(item, item[0].start)).collect();
    }
    // In `a, b int` a name has the type of the next.
    let mut of: &[Token<'_>] = &[];
    let named = items.iter().rev().map(|item| {
        of = if item.len() > 1 { &item[1..] } else { of };
        Parameter { name: Some(item[0].text), ..unnamed(of, item[0].start) }
    });
    let mut all: Vec<_> = named.collect();
    all.reverse();
    all
}

fn unnamed<'a>(of: &[Token<'_>], start: usize) -> Parameter<'a> {
    Parameter { name: None, of: of.iter().map(|token| token.text).collect(), start }
}

/// Whether an item of a list of parameters is a name and a type.
fn has_name(item: &[Token<'_>]) -> bool {
    let [first, second, rest @ ..] = item else { return false };
    let is_type = matches!(first.text, "chan" | "func" | "interface" | "map" | "struct");
    // `a.B` and `A[int]` are types, but `a ...B` and `a [2]B` are not.
    let goes_on = second.is(".") && !rest.first().is_some_and(|third| third.is("."))
        || second.is("[") && bracketed(&item[1..], "[").is_some_and(|(_, of)| of.is_empty());
    first.kind == Kind::Word && !is_type && !goes_on
}

/// The tokens inside the bracket that `tokens` begin with, if that is `open`, and those after it.
fn bracketed<'a, 'b>(
    tokens: &'b [Token<'a>],
    open: &str,
) -> Option<(&'b [Token<'a>], &'b [Token<'a>])> {
    tokens.first().filter(|first| first.is(open))?;
    let mut depth = 0;
    let end = tokens.iter().position(|token| {
        depth += nesting(token);
        depth == 0
    })?;
    Some((&tokens[1..end], &tokens[end + 1..]))
}

/// 1 for a bracket that opens, -1 for one that closes, else 0.
fn nesting(token: &Token<'_>) -> i32 {
    match (token.kind, token.text) {
        (Kind::Mark, "(" | "[" | "{") => 1,
        (Kind::Mark, ")" | "]" | "}") => -1,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::plan::syntax::tokens;

    /// The functions of `text`, with a colon between each name and its type.
    fn read(text: &str) -> Vec<String> {
        let list = |all: &[Parameter<'_>]| {
            let each = all.iter().map(|it| format!("{}:{}", it.name.unwrap_or_default(), it.of));
            each.collect::<Vec<_>>().join(" ")
        };
        let tokens = tokens(text);
        let told = |it: &Function<'_>| {
            let Signature { parameters, results, .. } = &it.signature;
            let receiver = list(it.receiver.as_slice());
            format!("({receiver}) {}({}) ({})", it.name, list(parameters), list(results))
        };
        functions(&tokens).iter().map(told).collect()
    }

    #[test]
    fn names_are_told_from_types() {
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
            assert_eq!(read(text), [expected]);
        }
    }

    #[test]
    fn what_is_no_plain_function_is_left_out() {
        let text = "var f = func() {}\ntype T func(int)\nfunc A[T any](a T) {}\nfunc B()\nfunc (";
        assert_eq!(read(text), [""; 0]);
    }

    #[test]
    fn a_bare_return_counts_only_in_the_function_itself() {
        for (body, is_bare) in [
            ("if a { return }\nreturn 1", true),
            ("go func(a interface{}) { return }(1)\nreturn 1", false),
            ("var f func()\nreturn\n", true),
        ] {
            let text = format!("func A() int {{ {body} }}");
            assert_eq!(functions(&tokens(&text))[0].has_bare_return(), is_bare, "{body}");
        }
    }
}
