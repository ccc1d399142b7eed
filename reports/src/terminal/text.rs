//! Styles and wraps text for a terminal, and sanitizes it so that it contains no control sequences.

use anstyle::{AnsiColor, Style};
pub(crate) use protocol::harmless::line as plain;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// The semantic style of a piece of terminal text. The text must convey the same meaning without
/// colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TextStyle {
    /// Normal text without any styling.
    Plain,
    /// Bold text, for headings.
    Bold,
    /// Dimmed text, for less important information.
    Dim,
    /// Green text, for a pass.
    Good,
    /// Yellow text, for a flaky test, a slow suite or a warning.
    Doubtful,
    /// Red text, for a failure.
    Bad,
    /// Cyan text, for a command that the user can copy.
    Command,
}

/// Applies text styles as ANSI escape codes if colour is enabled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Painter {
    /// Whether to emit ANSI colour codes.
    pub(crate) color: bool,
}

impl Painter {
    /// Returns `text` with the escape codes for `style`, or unchanged if colour is disabled.
    pub(crate) fn paint(self, style: TextStyle, text: &str) -> String {
        let ansi = match style {
            TextStyle::Plain => Style::new(),
            TextStyle::Bold => Style::new().bold(),
            TextStyle::Dim => Style::new().dimmed(),
            TextStyle::Good => AnsiColor::Green.on_default(),
            TextStyle::Doubtful => AnsiColor::Yellow.on_default().bold(),
            TextStyle::Bad => AnsiColor::Red.on_default().bold(),
            TextStyle::Command => AnsiColor::Cyan.on_default(),
        };
        if self.color { format!("{ansi}{text}{ansi:#}") } else { text.to_owned() }
    }
}

/// Sanitizes `text` and wraps it into lines of at most `width` columns, breaking at spaces if
/// possible. Existing line breaks are preserved. A wrapped line contains at least one character,
/// even if that character is wider than `width`.
pub(crate) fn wrap(text: &str, width: usize) -> Vec<String> {
    text.lines().flat_map(|line| wrap_line(plain(line).trim_end(), width)).collect()
}

/// Truncates `line` to `width` columns, with an ellipsis if it was too long. `line` must already be
/// sanitized.
pub(crate) fn truncate_to_width(line: &str, width: usize) -> String {
    if line.width() <= width {
        return line.to_owned();
    }
    format!("{}…", line[..fitting_prefix_len(line, width - 1)].trim_end())
}

/// [Wraps](wrap) `text` into at most `max_lines` lines. If the text needs more lines, the last line
/// is truncated.
pub(crate) fn wrap_at_most(text: &str, width: usize, max_lines: usize) -> Vec<String> {
    let mut lines = wrap(text, width);
    if lines.len() > max_lines {
        let rest = lines.split_off(max_lines.saturating_sub(1)).join(" ");
        lines.push(truncate_to_width(&rest, width));
    }
    lines
}

/// Returns the number of rows that `text` occupies in a terminal that is `width` columns wide and
/// wraps longer lines.
pub(crate) fn count_rows(text: &str, width: usize) -> usize {
    text.lines().map(|line| line.width().div_ceil(width).max(1)).sum()
}

fn wrap_line(line: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut rest = line;
    // Measure only as much of the remaining text as fits on one line. Measuring all of the
    // remaining text for each line would take quadratic time.
    loop {
        let limit = fitting_prefix_len(rest, width);
        if limit == rest.len() && rest.width() <= width {
            break;
        }
        let (end, next) = match rest[..limit].rfind(' ') {
            // Do not break inside the indentation, because that would produce an empty line.
            Some(space) if !rest[..space].trim().is_empty() => (space, space + 1),
            _ => {
                let end = word_break_offset(rest, limit);
                (end, end)
            }
        };
        lines.push(rest[..end].trim_end().to_owned());
        rest = rest[next..].trim_start();
    }
    if !rest.is_empty() || lines.is_empty() {
        lines.push(rest.to_owned());
    }
    lines
}

/// Returns the byte offset, at most `limit`, at which to break a long word. Avoids starting the
/// next line with `::`, because a CI service might interpret that line as a command.
fn word_break_offset(text: &str, limit: usize) -> usize {
    let offsets =
        text.char_indices().map(|(offset, _)| offset).skip(1).take_while(|&offset| offset <= limit);
    let safe_offsets = offsets.filter(|&offset| !text[offset..].starts_with("::"));
    safe_offsets.last().unwrap_or(limit)
}

/// Returns the length in bytes of the longest prefix of `text` that fits into `width` columns. The
/// prefix includes at least the first character.
fn fitting_prefix_len(text: &str, width: usize) -> usize {
    let mut columns = 0;
    for (offset, c) in text.char_indices() {
        columns += c.width().unwrap_or(0);
        if columns > width && offset > 0 {
            return offset;
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn wrap_breaks_at_spaces_and_splits_long_words() {
        assert_eq!(wrap("one two three", 8), ["one two", "three"]);
        assert_eq!(wrap("abcdefghij kl", 4), ["abcd", "efgh", "ij", "kl"]);
        assert_eq!(wrap("a\nb", 8), ["a", "b"]);
        assert_eq!(wrap("", 8), Vec::<String>::new());
    }

    #[test]
    fn wrap_never_starts_a_line_with_a_github_actions_command() {
        assert_eq!(wrap("abc::::x", 4), ["ab", "c:::", ":x"]);
        assert_eq!(wrap("abcd::error::x", 4), ["abc", "d::e", "rro", "r::x"]);
    }

    /// With quadratic wrapping, this test would take minutes.
    #[test]
    fn wrap_handles_a_line_of_several_megabytes() {
        for piece in ["word ", "wwwww", ":::::"] {
            let lines = wrap(&piece.repeat(400_000), 20);
            assert!(lines.len() >= 100_000, "{piece}");
            assert!(lines.iter().all(|line| line.len() <= 20), "{piece}");
        }
    }

    proptest! {
        #[test]
        fn wrap_respects_the_width_without_losing_text(text in "[a-zä日 \
                                                            ]{0,200}", width in 2_usize..40) {
            let lines = wrap(&text, width);
            for line in &lines {
                prop_assert!(line.width() <= width, "{line:?}");
            }
            let letters = |text: &str| text.replace(' ', "");
            prop_assert_eq!(letters(&lines.concat()), letters(&text));
        }
    }
}
