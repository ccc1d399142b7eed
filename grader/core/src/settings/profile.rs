//! Applies a profile, which is a named group of settings that `--profile NAME` selects. The
//! profile's settings override the other settings in the file.

use std::path::Path;

use toml::{Table, Value};

use super::Settings;
use crate::exit::{Result, Stop};
use crate::suggest::hint;

/// Key of the TOML table that contains the profiles.
pub(super) const PROFILE_KEY: &str = "profile";

/// Top-level keys that a profile may not set. A replay must find the same tests without knowing the
/// profile.
const FORBIDDEN_KEYS: &[&str] = &["build", "labs", PROFILE_KEY];
/// Keys in the table of a suite or test that a profile may not set.
const FORBIDDEN_NESTED_KEYS: &[&str] = &["limits", "scenario"];

/// Applies the profile `name` to the settings in `text`. Returns the merged settings in two forms:
/// parsed, and as TOML text without the profile tables. The caller has already parsed `text` as
/// [`Settings`], so the values in `text` are valid.
///
/// # Errors
/// Returns an error that mentions `file` if the profile does not exist or sets a forbidden key.
pub(super) fn apply_profile(name: &str, text: &str, file: &Path) -> Result<(Settings, String)> {
    let file_error = |message: String| Stop::usage(format!("{}: {message}", file.display()));
    let mut settings: Table =
        text.parse().map_err(|error: toml::de::Error| file_error(error.to_string()))?;
    let mut profiles = match settings.remove(PROFILE_KEY) {
        Some(Value::Table(profiles)) => profiles,
        _ => Table::new(),
    };
    let Some(Value::Table(profile)) = profiles.remove(name) else {
        let names: Vec<&str> = profiles.keys().map(String::as_str).collect();
        let available = match names[..] {
            [] => "This file defines no profiles".to_owned(),
            _ => format!("This file defines these profiles: {}", names.join(", ")),
        };
        let hint = hint(name, names.iter().copied());
        return Err(file_error(format!("there is no profile `{name}`{hint}. {available}")));
    };
    let tables = ["suites", "tests"].iter().filter_map(|key| profile.get(*key)?.as_table());
    let nested_keys =
        tables.flat_map(Table::values).filter_map(Value::as_table).flat_map(Table::keys);
    let nested_keys = nested_keys.filter(|key| FORBIDDEN_NESTED_KEYS.contains(&key.as_str()));
    if let Some(key) = profile
        .keys()
        .filter(|key| FORBIDDEN_KEYS.contains(&key.as_str()))
        .chain(nested_keys)
        .next()
    {
        return Err(file_error(format!(
            "the profile `{name}` sets `{key}`, but this key is not allowed in a profile. Remove \
             `{key}` from the profile"
        )));
    }
    merge(&mut settings, profile);
    let text = settings.to_string();
    Ok((toml::from_str(&text).map_err(|error| file_error(error.message().to_owned()))?, text))
}

/// Merges `overrides` into `base` recursively. Values in `overrides` replace the values in `base`.
fn merge(base: &mut Table, overrides: Table) {
    for (key, value) in overrides {
        match (base.get_mut(&key), value) {
            (Some(Value::Table(base)), Value::Table(overrides)) => merge(base, overrides),
            (_, value) => drop(base.insert(key, value)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::values::Count;

    const SETTINGS_TEXT: &str = "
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

    fn load_profile(name: &str) -> Result<Settings> {
        apply_profile(name, SETTINGS_TEXT, Path::new("grader.toml")).map(|(settings, _)| settings)
    }

    #[test]
    fn profile_overrides_the_top_level_settings() {
        let settings = load_profile("night").expect("a profile");
        assert_eq!(settings.count.map(Count::get), Some(1000));
        assert_eq!(settings.suite, ["part1"]);
        let points = &settings.points.suites;
        assert_eq!((points["part1"].0, points["part2"].0), (10.0, 30.0));
    }

    #[test]
    fn error_for_an_unknown_profile_lists_the_available_profiles() {
        let message = load_profile("nigt").expect_err("unknown").message;
        let expected = "grader.toml: there is no profile `nigt` (did you mean `night`?). This file \
                        defines these profiles: bad, night, worse";
        assert_eq!(message, expected);
        let message = crate::settings::parse::<Settings>("[profile]\nnight = 3\n");
        let message = message.expect_err("wrong").to_string();
        assert!(
            message.ends_with("expected a TOML table of settings. The line is `night = 3`"),
            "{message}"
        );
        let message = load_profile("bad").expect_err("refused").message;
        assert_eq!(
            message,
            "grader.toml: the profile `bad` sets `build`, but this key is not allowed in a \
             profile. Remove `build` from the profile"
        );
        assert!(load_profile("worse").expect_err("refused").message.contains("sets `limits`"));
    }
}
