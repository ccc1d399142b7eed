//! Recovers the kinds of warnings. Releases before 2.0 stored only the text of a warning.

use protocol::WarningKind;

use crate::model::Warning;

/// Sets the kind of `warning`, if the warning has none and its message reveals the kind.
pub(super) fn add_kind(warning: &mut Warning) {
    warning.kind = warning.kind.take().or_else(|| infer_kind(&warning.message));
}

/// Returns the kind that the title of `message` names, such as `departure from Figure 2 (log
/// matching)`. A message without such a title is about the last source location that it contains.
fn infer_kind(message: &str) -> Option<WarningKind> {
    let title = message.split_once("): ").map_or("", |(title, _)| title);
    if let Some((_, property)) = title.split_once("departure from Figure 2 (") {
        return Some(WarningKind::Departure(property.to_owned()));
    }
    if let Some(property) = title.strip_prefix("safety violated (") {
        return Some(WarningKind::Violation(property.to_owned()));
    }
    let is_location = |word: &&str| {
        word.split_once(':').is_some_and(|(file, line)| {
            file.contains('.') && line.starts_with(|c: char| c.is_ascii_digit())
        })
    };
    let mut words = message.split(' ').map(|word| word.trim_matches(['(', ')', ',', '.']));
    words.rfind(is_location).map(|location| WarningKind::Location(location.to_owned()))
}

#[cfg(test)]
mod tests {
    use protocol::WarningKind::{Departure, Location, Violation};

    use super::*;

    #[test]
    fn kind_of_an_old_warning_is_its_title_or_its_last_location() {
        for (message, kind) in [
            ("departure from Figure 2 (one vote): at a.rs:1", Some(Departure("one vote".into()))),
            ("safety violated (no gaps): server 1 skips", Some(Violation("no gaps".into()))),
            ("a thread sleeps (at src/a.rs:7:9). Wake it", Some(Location("src/a.rs:7:9".into()))),
            ("ticker waits at a.rs:1:1 for a.rs:8:9", Some(Location("a.rs:8:9".into()))),
            ("server 1 refused (term 3) 50 times", None),
        ] {
            assert_eq!(infer_kind(message), kind, "{message}");
        }
    }
}
