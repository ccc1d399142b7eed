//! Parses the text of a comment as different kinds of Rust fragments, such as statements or match
//! arms.

use proc_macro2::TokenStream;
use syn::parse::{ParseStream, Parser};
use syn::punctuated::Punctuated;
use syn::{Arm, Attribute, Block, Expr, Field, FieldValue, Result, Stmt, Token, TraitItem};

use super::evidence;

/// Returns whether all of `text` is a Rust fragment that is clearly code rather than prose.
pub(super) fn is_code(text: &str) -> bool {
    let Ok(tokens) = text.parse::<TokenStream>() else { return false };
    if tokens.is_empty() {
        return false;
    }
    let parses = |parser: FragmentParser| parser(tokens.clone()).is_some_and(|certain| certain);
    FRAGMENT_PARSERS.into_iter().any(parses)
        || text.trim_start().starts_with('.') && is_chain_continuation(text)
}

/// A parser for one kind of Rust fragment. It returns `None` if the tokens are not of that kind.
/// Otherwise, it returns whether the fragment is clearly code rather than prose.
type FragmentParser = fn(TokenStream) -> Option<bool>;

const FRAGMENT_PARSERS: [FragmentParser; 7] = [
    try_statements,
    try_match_arms,
    try_list_element,
    try_attributes,
    try_struct_fields,
    try_field_values,
    try_trait_items,
];

/// Parses `tokens` as statements or items. Only the first statement decides whether the text is
/// code, because text that starts as prose is prose.
fn try_statements(tokens: TokenStream) -> Option<bool> {
    let statements: Vec<Stmt> = Block::parse_within.parse2(tokens).ok()?;
    statements.first().map(evidence::is_code_statement)
}

/// Parses `tokens` as match arms, and returns whether the first arm is clearly code.
fn try_match_arms(tokens: TokenStream) -> Option<bool> {
    let arms: Vec<Arm> = parse_all.parse2(tokens).ok()?;
    arms.first().map(evidence::is_code_arm)
}

/// Parses `tokens` as an expression followed by a comma, such as a function argument. Returns
/// whether the expression is clearly code.
fn try_list_element(tokens: TokenStream) -> Option<bool> {
    let parse = |input: ParseStream<'_>| {
        let expression: Expr = input.parse()?;
        input.parse::<Token![,]>()?;
        Ok(expression)
    };
    parse.parse2(tokens).ok().map(|expression| evidence::is_code_expression(&expression, true))
}

/// Parses `tokens` as attributes without the item that they apply to. Any attribute is treated as
/// code.
fn try_attributes(tokens: TokenStream) -> Option<bool> {
    let inner = Attribute::parse_inner.parse2(tokens.clone());
    let attributes = inner.or_else(|_| Attribute::parse_outer.parse2(tokens)).ok()?;
    Some(!attributes.is_empty())
}

/// Parses `tokens` as struct field declarations, and returns whether the first field is clearly
/// code.
fn try_struct_fields(tokens: TokenStream) -> Option<bool> {
    let fields = Punctuated::<Field, Token![,]>::parse_terminated_with;
    let parse = |input: ParseStream<'_>| fields(input, Field::parse_named);
    let fields = parse.parse2(tokens).ok()?;
    let has_trailing_comma = fields.trailing_punct();
    fields
        .first()
        .map(|field| evidence::is_code_field(field, has_trailing_comma || fields.len() > 1))
}

/// Parses `tokens` as the field initializers of a struct literal, and returns whether they are
/// clearly code.
fn try_field_values(tokens: TokenStream) -> Option<bool> {
    let fields = Punctuated::<FieldValue, Token![,]>::parse_terminated.parse2(tokens).ok()?;
    let has_trailing_comma = fields.trailing_punct();
    fields.first().map(|field| has_trailing_comma && evidence::is_code_field_value(field))
}

/// Parses `tokens` as trait items, and returns whether the first item is a function with or without
/// a body.
fn try_trait_items(tokens: TokenStream) -> Option<bool> {
    let members: Vec<TraitItem> = parse_all.parse2(tokens).ok()?;
    members.first().map(|member| matches!(member, TraitItem::Fn(_)))
}

/// Returns whether `text` continues a chain of method calls, as `.unwrap()` does.
fn is_chain_continuation(text: &str) -> bool {
    let chain = format!("it{}", text.trim().trim_end_matches([',', ';']));
    let parsed = syn::parse_str::<Expr>(&chain);
    parsed.is_ok_and(|chain| evidence::is_code_expression(&chain, false))
}

fn parse_all<T: syn::parse::Parse>(input: ParseStream<'_>) -> Result<Vec<T>> {
    let mut items = Vec::new();
    while !input.is_empty() {
        items.push(input.parse()?);
    }
    Ok(items)
}
