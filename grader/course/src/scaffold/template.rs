//! Renders the Jinja templates of generated files.

use minijinja::syntax::SyntaxConfig;
use minijinja::{Environment, UndefinedBehavior, Value};

/// Renders `template` with `values`. Panics if the template is invalid or uses a variable that
/// `values` does not define.
pub(crate) fn render(template: &str, values: Value) -> String {
    let mut engine = Environment::new();
    engine.set_undefined_behavior(UndefinedBehavior::Strict);
    // Remove the lines that contain only a block tag, and keep the template's trailing newline.
    let syntax = SyntaxConfig::builder()
        .trim_blocks(true)
        .lstrip_blocks(true)
        .keep_trailing_newline(true)
        .build();
    engine.set_syntax(syntax.expect("the usual delimiters"));
    engine.render_str(template, values).expect("the templates name what there is")
}
