//! Text for a terminal: style, wrapping, and nothing that the terminal would obey.

use anstyle::{AnsiColor, Style};
pub(crate) use protocol::harmless::line as plain;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Style of a piece of text, by its meaning. The words say it, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TextStyle {
    /// Nothing special.
    Plain,
    /// A heading.
    Bold,
    /// Of less importance.
    Dim,
    /// Passed.
    Good,
    /// Neither good nor bad: flaky, slow, a warning.
    Doubtful,
    /// Failed.
    Bad,
    /// A command to copy.
    Command,
}

/// Writes with or without colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Painter {
    /// Whether to colour.
    pub(crate) color: bool,
}

impl Painter {
    /// `text` in `style`.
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

/// `text` in lines of at most `width` columns (and at least one character), broken at spaces where
/// there are any; lines of its own stay apart.
pub(crate) fn wrap(text: &str, width: usize) -> Vec<String> {
    text.lines().flat_map(|line| wrap_line(plain(line).trim_end(), width)).collect()
}

/// `line`, which is plain, cut to `width` columns with an ellipsis if it is longer.
pub(crate) fn shortened(line: &str, width: usize) -> String {
    if line.width() <= width {
        return line.to_owned();
    }
    format!("{}…", line[..fitting(line, width - 1)].trim_end())
}

/// `text` [wrapped](wrap) into `most` lines, of which the last is cut if there would be more.
pub(crate) fn wrap_at_most(text: &str, width: usize, most: usize) -> Vec<String> {
    let mut lines = wrap(text, width);
    if lines.len() > most {
        let rest = lines.split_off(most.saturating_sub(1)).join(" ");
        lines.push(shortened(&rest, width));
    }
    lines
}

/// The rows that `text` takes in a window `width` columns wide, which breaks longer lines.
pub(crate) fn rows(text: &str, width: usize) -> usize {
    text.lines().map(|line| line.width().div_ceil(width).max(1)).sum()
}

fn wrap_line(line: &str, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut rest = line;
    while rest.width() > width {
        let limit = fitting(rest, width);
        let (end, next) = match rest[..limit].rfind(' ') {
            // Not at the indent: that would give an empty line.
            Some(space) if !rest[..space].trim().is_empty() => (space, space + 1),
            _ => {
                let end = within_word(rest, limit);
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

/// Where a word that is broken at `limit` bytes is really broken: a line that begins with `::`
/// might be obeyed by a CI service.
fn within_word(text: &str, limit: usize) -> usize {
    let places = text.char_indices().map(|(at, _)| at).skip(1).take_while(|&at| at <= limit);
    let good = places.filter(|&at| !text[at..].starts_with("::"));
    good.last().unwrap_or(limit)
}

/// Bytes of the longest start of `text` that takes at most `width` columns, and of at least one
/// character.
fn fitting(text: &str, width: usize) -> usize {
    let mut columns = 0;
    for (at, c) in text.char_indices() {
        columns += c.width().unwrap_or(0);
        if columns > width && at > 0 {
            return at;
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn breaks_at_spaces_and_long_words_anywhere() {
        assert_eq!(wrap("one two three", 8), ["one two", "three"]);
        assert_eq!(wrap("abcdefghij kl", 4), ["abcd", "efgh", "ij", "kl"]);
        assert_eq!(wrap("a\nb", 8), ["a", "b"]);
        assert_eq!(wrap("", 8), Vec::<String>::new());
    }

    #[test]
    fn no_line_begins_as_a_command_where_a_word_is_broken() {
        assert_eq!(wrap("abc::::x", 4), ["ab", "c:::", ":x"]);
        assert_eq!(wrap("abcd::error::x", 4), ["abc", "d::e", "rro", "r::x"]);
    }

    proptest! {
        #[test]
        fn no_line_is_too_long_and_no_word_is_lost(text in "[a-zä日 \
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
