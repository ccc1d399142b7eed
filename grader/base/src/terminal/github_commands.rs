//! Prevents GitHub Actions from interpreting printed text as workflow commands.
//!
//! GitHub Actions scans the output of a step for commands. Human-readable text is therefore
//! enclosed in a `::stop-commands::` block, which ends with a token that cannot be guessed.

use std::env;
use std::sync::LazyLock;

/// The random token that ends a `::stop-commands::` block. It is `None` outside of GitHub Actions.
static STOP_TOKEN: LazyLock<Option<String>> = LazyLock::new(|| {
    let is_github_actions = env::var_os("GITHUB_ACTIONS").is_some_and(|value| value == "true");
    runner::secret::nonce().ok().filter(|_| is_github_actions)
});

/// Encloses `text` in a `::stop-commands::` block when running in GitHub Actions. Otherwise returns
/// `text` unchanged.
pub(super) fn disable_commands(text: &str) -> String {
    match &*STOP_TOKEN {
        Some(token) if !text.is_empty() => wrap_in_stop_block(text, token),
        _ => text.to_owned(),
    }
}

fn wrap_in_stop_block(text: &str, token: &str) -> String {
    let newline = if text.ends_with('\n') { "" } else { "\n" };
    format!("::stop-commands::{token}\n{text}{newline}::{token}::\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stop_commands_block_puts_the_end_token_on_a_separate_line() {
        let expected = "::stop-commands::w\na\n::w::\n";
        assert_eq!(
            (wrap_in_stop_block("a", "w"), wrap_in_stop_block("a\n", "w")),
            (expected.into(), expected.into())
        );
    }
}
