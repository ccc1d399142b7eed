//! Profiles: settings under a name, for `--profile NAME`. They win over those outside of profiles.

use std::path::Path;

use toml::{Table, Value};

use super::Settings;
use crate::exit::{Result, Stop};
use crate::suggest::hint;

/// Key of the table that holds the profiles.
pub(super) const KEY: &str = "profile";

/// Keys that no profile may set. A replay must find the same tests without being told a profile.
const REFUSED: &[&str] = &["build", "labs", KEY];
/// Keys of one suite or test that a profile may not set.
const REFUSED_INSIDE: &[&str] = &["limits", "scenario"];

/// The settings in `text` with those of the profile `name`, and a text that has only these. `text`
/// was read as [`Settings`] before, so its values are valid.
///
/// # Errors
/// When the file has no such profile, or one sets what it may not. They name `file`.
pub(super) fn with(name: &str, text: &str, file: &Path) -> Result<(Settings, String)> {
    let wrong = |why: String| Stop::usage(format!("{}: {why}", file.display()));
    let mut all: Table = text.parse().map_err(|error: toml::de::Error| wrong(error.to_string()))?;
    let mut profiles = match all.remove(KEY) {
        Some(Value::Table(profiles)) => profiles,
        _ => Table::new(),
    };
    let Some(Value::Table(chosen)) = profiles.remove(name) else {
        let known: Vec<&str> = profiles.keys().map(String::as_str).collect();
        let has = match known[..] {
            [] => "it has none".to_owned(),
            _ => format!("it has {}", known.join(", ")),
        };
        let hint = hint(name, known.iter().copied());
        return Err(wrong(format!("there is no profile `{name}`{hint}; {has}")));
    };
    let tables = ["suites", "tests"].iter().filter_map(|key| chosen.get(*key)?.as_table());
    let inside = tables.flat_map(Table::values).filter_map(Value::as_table).flat_map(Table::keys);
    let inside = inside.filter(|key| REFUSED_INSIDE.contains(&key.as_str()));
    if let Some(key) =
        chosen.keys().filter(|key| REFUSED.contains(&key.as_str())).chain(inside).next()
    {
        return Err(wrong(format!("the profile `{name}` sets `{key}`, which no profile may set")));
    }
    merge(&mut all, chosen);
    let text = all.to_string();
    Ok((all.try_into().map_err(|error| wrong(error.message().to_owned()))?, text))
}

/// Puts `from` over `into`, key by key, also inside of tables.
fn merge(into: &mut Table, from: Table) {
    for (key, value) in from {
        match (into.get_mut(&key), value) {
            (Some(Value::Table(into)), Value::Table(from)) => merge(into, from),
            (_, value) => drop(into.insert(key, value)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::values::Count;

    const FILE: &str = "
        count = 5
        suite = ['part1']
        [points.suites]
        part1 = 10
        part2 = 20
        [profile.night]
        count = 1000
        [profile.night.points.suites]
        part2 = 30
        [profile.bad]
        build.allow-unsafe = true
        [profile.worse]
        suites.part2.limits.tries = 9
    ";

    fn chosen(name: &str) -> Result<Settings> {
        with(name, FILE, Path::new("grader.toml")).map(|(settings, _)| settings)
    }

    #[test]
    fn a_profile_wins_over_the_rest() {
        let settings = chosen("night").expect("a profile");
        assert_eq!(settings.count.map(Count::get), Some(1000));
        assert_eq!(settings.suite, ["part1"]);
        let points = &settings.points.suites;
        assert_eq!((points["part1"].0, points["part2"].0), (10.0, 30.0));
    }

    #[test]
    fn an_unknown_profile_is_named_with_those_that_are_there() {
        let why = chosen("nigt").expect_err("unknown").message;
        let expected = "grader.toml: there is no profile `nigt` (did you mean `night`?); it has \
                        bad, night, worse";
        assert_eq!(why, expected);
        let why = crate::settings::parse::<Settings>("[profile]\nnight = 3\n");
        let why = why.expect_err("wrong").to_string();
        assert!(why.ends_with("expected a table of settings, in `night = 3`"), "{why}");
        let why = chosen("bad").expect_err("refused").message;
        assert_eq!(why, "grader.toml: the profile `bad` sets `build`, which no profile may set");
        assert!(chosen("worse").expect_err("refused").message.contains("sets `limits`"));
    }
}
