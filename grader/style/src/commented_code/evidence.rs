//! Decides whether text that parses as Rust is really code, or could be prose.
//!
//! Spacing often distinguishes the two. Prose has spaces, as in "see `f (x)`" and "e.g. x", while
//! code has `f(x)` and `e.g`. A function name must therefore directly precede its parentheses, and
//! a method name must directly follow its dot.

use proc_macro2::Span;
use syn::spanned::Spanned;
use syn::{
    Arm, Expr, Field, FieldValue, Item, ItemUse, Local, Macro, MacroDelimiter, Pat, Stmt, Type,
    UseTree, Visibility,
};

/// Returns whether a parsed statement is clearly code rather than prose.
pub(super) fn is_code_statement(statement: &Stmt) -> bool {
    match statement {
        Stmt::Local(Local { pat, init, .. }) => init.is_some() || matches!(pat, Pat::Type(_)),
        Stmt::Item(item) => is_code_item(item),
        Stmt::Expr(expr, semicolon) => is_code_expression(expr, semicolon.is_some()),
        Stmt::Macro(call) => is_code_macro_call(&call.mac),
    }
}

fn is_code_item(item: &Item) -> bool {
    match item {
        // Prose such as "use it;" parses as an import. An import of a single name therefore counts
        // as code only if it has a visibility, such as `pub`.
        Item::Use(ItemUse { tree, vis, .. }) => {
            !matches!(tree, UseTree::Name(_)) || !matches!(vis, Visibility::Inherited)
        }
        Item::Macro(item) => item.ident.is_some() || is_code_macro_call(&item.mac),
        Item::Verbatim(_) => false,
        _ => true,
    }
}

/// Returns whether a parsed expression is clearly code rather than prose. `is_terminated` specifies
/// whether a semicolon or a comma follows the expression.
pub(super) fn is_code_expression(expr: &Expr, is_terminated: bool) -> bool {
    match expr {
        Expr::If(_)
        | Expr::Match(_)
        | Expr::ForLoop(_)
        | Expr::While(_)
        | Expr::Loop(_)
        | Expr::Unsafe(_) => true,
        Expr::Block(block) => block.block.stmts.iter().any(is_code_statement),
        Expr::Async(block) => block.block.stmts.iter().any(is_code_statement),
        Expr::Const(block) => block.block.stmts.iter().any(is_code_statement),
        Expr::TryBlock(block) => block.block.stmts.iter().any(is_code_statement),
        Expr::MethodCall(_) => is_code_chain(expr),
        Expr::Macro(call) => is_code_macro_call(&call.mac),
        Expr::Await(awaited) => is_code_chain(&awaited.base),
        Expr::Try(tried) => is_code_expression(&tried.expr, is_terminated),
        Expr::Binary(binary) => is_terminated && is_assignment(&binary.op),
        Expr::Call(call) => {
            is_terminated && are_adjacent(call.func.span(), call.paren_token.span.open())
        }
        Expr::Return(returned) => {
            is_terminated
                || returned.expr.as_ref().is_some_and(|value| is_code_expression(value, true))
        }
        Expr::Assign(_) | Expr::Break(_) | Expr::Continue(_) => is_terminated,
        Expr::Reference(reference) => is_code_expression(&reference.expr, is_terminated),
        Expr::Struct(literal) => {
            let has_explicit_field = literal.fields.iter().any(|field| field.colon_token.is_some());
            is_terminated && has_explicit_field
        }
        _ => false,
    }
}

fn is_assignment(op: &syn::BinOp) -> bool {
    use syn::BinOp::{
        AddAssign, BitAndAssign, BitOrAssign, BitXorAssign, DivAssign, MulAssign, RemAssign,
        ShlAssign, ShrAssign, SubAssign,
    };
    matches!(
        op,
        AddAssign(_)
            | SubAssign(_)
            | MulAssign(_)
            | DivAssign(_)
            | RemAssign(_)
            | BitAndAssign(_)
            | BitOrAssign(_)
            | BitXorAssign(_)
            | ShlAssign(_)
            | ShrAssign(_)
    )
}

/// Returns whether a chain of method calls and field accesses has no space after its dots, as is
/// usual in code.
fn is_code_chain(expr: &Expr) -> bool {
    let mut rest = expr;
    loop {
        rest = match rest {
            Expr::MethodCall(call) if are_adjacent(call.dot_token.span(), call.method.span()) => {
                &call.receiver
            }
            Expr::Field(field) if are_adjacent(field.dot_token.span(), field.member.span()) => {
                &field.base
            }
            Expr::Await(awaited) => &awaited.base,
            Expr::Try(tried) => &tried.expr,
            Expr::MethodCall(_) | Expr::Field(_) => return false,
            _ => return true,
        }
    }
}

fn is_code_macro_call(call: &Macro) -> bool {
    let open = match &call.delimiter {
        MacroDelimiter::Paren(paren) => paren.span.open(),
        MacroDelimiter::Bracket(bracket) => bracket.span.open(),
        // Do not check the spacing before a brace, because macro calls with braces usually have a
        // space after the `!`.
        MacroDelimiter::Brace(_) => call.bang_token.span(),
    };
    let bang = call.bang_token.span();
    are_adjacent(call.path.span(), bang)
        && (open.start() == bang.start() || are_adjacent(bang, open))
}

/// Returns whether a parsed match arm is clearly code. Prose such as "leader => follower" is
/// rejected.
pub(super) fn is_code_arm(arm: &Arm) -> bool {
    let has_code_pattern =
        matches!(arm.pat, Pat::TupleStruct(_) | Pat::Struct(_) | Pat::Wild(_) | Pat::Or(_))
            || matches!(&arm.pat, Pat::Path(path) if path.path.segments.len() > 1);
    let has_block_body = matches!(&*arm.body, Expr::Block(_));
    has_block_body
        || is_code_expression(&arm.body, arm.comma.is_some())
        || (has_code_pattern && arm.comma.is_some())
}

/// Returns whether a parsed struct field declaration is clearly code rather than prose.
/// `is_terminated` specifies whether a comma follows the field.
pub(super) fn is_code_field(field: &Field, is_terminated: bool) -> bool {
    const BASIC_TYPES: [&str; 16] = [
        "bool", "char", "f32", "f64", "i8", "i16", "i32", "i64", "i128", "isize", "u8", "u16",
        "u32", "u64", "usize", "String",
    ];
    let has_code_type = match &field.ty {
        Type::Path(path) => path.path.segments.last().is_some_and(|last| {
            !last.arguments.is_none() || BASIC_TYPES.iter().any(|plain| last.ident == plain)
        }),
        Type::Reference(_) | Type::Array(_) | Type::Slice(_) | Type::Ptr(_) => true,
        _ => false,
    };
    let is_on_one_line = field.span().start().line == field.ty.span().start().line;
    !matches!(field.vis, Visibility::Inherited)
        || (is_terminated && has_code_type && is_on_one_line)
}

/// Returns whether a parsed field initializer, such as `term: self.term`, is clearly code rather
/// than prose.
pub(super) fn is_code_field_value(field: &FieldValue) -> bool {
    let Some(colon) = &field.colon_token else { return false };
    // Require the value on the same line as the colon. Otherwise, prose that ends with a colon and
    // the code below it would parse as one field.
    let is_on_one_line = colon.span().end().line == field.expr.span().start().line;
    let has_field_name = is_on_one_line && are_adjacent(field.member.span(), colon.span());
    let is_field_access = matches!(&field.expr, Expr::Field(_)) && is_code_chain(&field.expr);
    has_field_name && (is_field_access || is_code_expression(&field.expr, true))
}

/// Returns whether the span `after` starts exactly where the span `before` ends.
fn are_adjacent(before: Span, after: Span) -> bool {
    before.end() == after.start()
}
