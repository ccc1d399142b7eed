//! Suggests the most similar valid name for a misspelled name ("did you mean …?").

/// Returns the candidate that is most similar to `wanted`, or `None` if no candidate is similar
/// enough. The first candidate wins a tie.
pub fn most_similar<'a>(
    wanted: &str,
    candidates: impl IntoIterator<Item = &'a str>,
) -> Option<&'a str> {
    let wanted = wanted.to_lowercase();
    let length = wanted.chars().count();
    candidates
        .into_iter()
        // A much shorter name cannot be similar, and comparing a very long name would be slow.
        .filter(|candidate| 2 * candidate.len() >= length)
        .map(|candidate| (similarity(&wanted, &candidate.to_lowercase()), candidate))
        .filter(|(score, _)| *score >= 0.6)
        .min_by(|(a, _), (b, _)| b.total_cmp(a))
        .map(|(_, candidate)| candidate)
}

/// Returns a "did you mean …?" suffix for an error message, with the candidate that is most similar
/// to `wanted`. Returns an empty string if no candidate is similar enough.
pub fn hint<'a>(wanted: &str, candidates: impl IntoIterator<Item = &'a str>) -> String {
    let name = most_similar(wanted, candidates);
    name.map_or_else(String::new, |name| format!(" (did you mean `{name}`?)"))
}

/// Returns the similarity of two names, from 0 to 1. A match with a substring of `candidate` scores
/// almost as high as a full match, because people often type only the part that they remember.
fn similarity(wanted: &str, candidate: &str) -> f64 {
    let full_score = strsim::normalized_damerau_levenshtein(wanted, candidate);
    let length = wanted.chars().count();
    let letters: Vec<char> = candidate.chars().collect();
    let substring_score = letters
        .windows(length.max(4))
        .map(|window| {
            strsim::normalized_damerau_levenshtein(wanted, &window.iter().collect::<String>())
        })
        .fold(0.0, f64::max);
    full_score.max(substring_score * 0.95)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggestion_finds_the_closest_name_for_a_typo() {
        let suites = ["part1", "p2unit", "part2", "labrpc"];
        assert_eq!(most_similar("prt1", suites), Some("part1"));
        assert_eq!(most_similar("LABRCP", suites), Some("labrpc"));
        let tests = ["part2/consensus-no-failure", "part2/re-election"];
        assert_eq!(most_similar("consensos", tests), Some(tests[0]));
        assert_eq!(most_similar("prat", ["part1", "part2", "TestFigure8Part4"]), Some("part1"));
    }

    #[test]
    fn suggestion_is_none_if_no_name_is_similar() {
        assert_eq!(most_similar("mapreduce", ["part1", "part2"]), None);
        assert_eq!(most_similar("", ["part1"]), None);
    }
}
