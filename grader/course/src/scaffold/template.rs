//! How a template is filled in.

use minijinja::syntax::SyntaxConfig;
use minijinja::{Environment, UndefinedBehavior, Value};

/// The text of `template` with `values`, which are there for all that it names.
pub(crate) fn render(template: &str, values: Value) -> String {
    try_render(template, values).expect("the templates name what there is")
}

/// Like [`render`], for a template that may be wrong.
pub(super) fn try_render(template: &str, values: Value) -> Result<String, minijinja::Error> {
    let mut engine = Environment::new();
    engine.set_undefined_behavior(UndefinedBehavior::Strict);
    // A tag on a line of its own leaves nothing behind, and a file ends as its template does.
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .lstrip_blocks(true)
        .keep_trailing_newline(true)
        .build();
    engine.set_syntax(syntax.expect("the usual delimiters"));
    engine.render_str(template, values)
}
