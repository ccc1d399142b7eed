//! Parses the file names of any platform with a pattern such as `{login}_{attempt}_{file}`.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;
use std::sync::LazyLock;

use anyhow::{Result, bail, ensure};
use regex_lite::{Captures, Regex, escape};

use crate::file_name::ParsedName;
use crate::lookup::{key, mailbox};
use crate::platform::Platform;

/// The generic platform, which is used for all file names that are parsed with a pattern.
pub(super) static PLATFORM: Platform = Platform::PLAIN;

/// The platforms that are recognized without configuration, each with the patterns of its file
/// names.
///
/// Autolab first joins the attempt number and the file name with `_`, as in `1_raft_lab_in.tar`. It
/// then inserts the email address before the last two `_`-separated parts, which gives
/// `1_raft_ann@x.edu_lab_in.tar`.
const PRESETS: [(&str, &[&str]); 3] = [
    (
        "Blackboard",
        &[
            "{assignment}_{login}_attempt_%Y-%m-%d-%H-%M-%S_{file}",
            "{assignment}_{login}_poging_%Y-%m-%d-%H-%M-%S_{file}",
        ],
    ),
    (
        "Brightspace",
        &[
            "{id}-{*} - {name} - %b %d, %Y %I%M %p - {file}",
            "{id}-{*} - {name} - %b %d, %Y %I:%M %p - {file}",
            "{id}-{*} - {name} - %d %b %Y %I%M %p - {file}",
            "{id}-{*} - {name} - %d %b, %Y %I%M %p - {file}",
        ],
    ),
    (
        "Autolab",
        &[
            "{email}_{attempt}_{file}",
            "{attempt}_{assignment}_{email}_{file}",
            "{attempt}_{email}_{file}",
        ],
    ),
];

/// The placeholders that a pattern may contain, each with the regular expression that it expands
/// to.
const PLACEHOLDERS: [(&str, &str); 19] = [
    ("{login}", "(?<login>.+?)"),
    ("{email}", r"(?<email>[^\s@]+@[^\s@_]+)"),
    ("{sid}", "(?<sid>.+?)"),
    ("{name}", "(?<name>.+?)"),
    ("{id}", r"(?<id>\d+)"),
    ("{attempt}", r"(?<attempt>\d{1,18})"),
    ("{time}", r"(?<time>.*?\d.*?)"),
    ("{file}", "(?<file>.+)"),
    ("{assignment}", "(?<assignment>.+)"),
    ("{*}", ".*?"),
    ("%Y", r"(?<year>\d{4})"),
    ("%m", r"(?<month>\d\d?)"),
    ("%b", r"(?<month>[A-Za-z]+)\.?"),
    ("%d", r"(?<day>\d\d?)"),
    ("%H", r"(?<hour>\d\d?)"),
    ("%I", r"(?<hour>\d\d?)"),
    ("%M", r"(?<minute>\d\d)"),
    ("%S", r"(?<second>\d\d)"),
    ("%p", "(?<half>[AaPp][Mm])"),
];

/// The placeholders that can identify the owner of a file, in order of preference.
const OWNER_FIELDS: [&str; 5] = ["login", "email", "sid", "id", "name"];

/// A pattern for the file names that a platform generates in its download.
#[derive(Clone, Debug)]
pub struct NamePattern {
    /// The name of this pattern in messages. This is the platform's name for a preset, or else the
    /// pattern text.
    pub(crate) title: String,
    regexes: Vec<Regex>,
}

impl FromStr for NamePattern {
    type Err = anyhow::Error;

    /// Parses `text` as the name of a preset or as a pattern.
    fn from_str(text: &str) -> Result<Self> {
        if let Some(preset) =
            presets().iter().find(|preset| preset.title.eq_ignore_ascii_case(text))
        {
            return Ok(preset.clone());
        }
        ensure!(
            OWNER_FIELDS.iter().any(|field| text.contains(&format!("{{{field}}}"))),
            "expected `blackboard`, `brightspace`, `autolab`, or a pattern that identifies the \
             student with one of the fields {{{}}}",
            OWNER_FIELDS.join("}, {")
        );
        let date = [&["%Y"][..], &["%m", "%b"], &["%d"]];
        let has_any = |codes: &&[&str]| codes.iter().any(|code| text.contains(code));
        ensure!(
            !text.contains('%') || date.iter().all(has_any),
            "a time in the pattern must include the year (%Y), the month (%m or %b) and the day \
             (%d)"
        );
        Ok(Self {
            title: format!("`{}`", protocol::harmless::line(text)),
            regexes: vec![compile(text)?],
        })
    }
}

pub(crate) fn presets() -> &'static [NamePattern] {
    static ALL: LazyLock<Vec<NamePattern>> = LazyLock::new(|| {
        let preset = |(title, forms): &(&str, &[&str])| NamePattern {
            title: (*title).to_owned(),
            regexes: forms.iter().map(|form| compile(form).expect("a valid preset")).collect(),
        };
        PRESETS.iter().map(preset).collect()
    });
    &ALL
}

fn compile(pattern: &str) -> Result<Regex> {
    // Make the `{file}` part optional if it directly follows the timestamp. Folder names and the
    // names of the platform's receipt files end with the timestamp, and have no `{file}` part.
    let head =
        pattern.strip_suffix("{file}").map(|prefix| prefix.trim_end_matches([' ', '-', '_', '.']));
    let head = head.filter(|head| head.chars().nth_back(1) == Some('%'));
    let body = match head {
        Some(head) => {
            let file_part = &pattern[head.len()..];
            format!(r"{}(?:{}|\.\w+)?", translate_to_regex(head)?, translate_to_regex(file_part)?)
        }
        None => translate_to_regex(pattern)?,
    };
    Regex::new(&format!("^{body}$"))
        .or_else(|_| bail!("the pattern contains the same field twice. Use each field only once"))
}

fn translate_to_regex(mut rest: &str) -> Result<String> {
    let mut regex = String::new();
    while let Some(next) = rest.chars().next() {
        let field = PLACEHOLDERS.iter().find(|(field, _)| rest.starts_with(field));
        match (field, next) {
            (Some((_, text)), _) => regex += text,
            (None, '{' | '%') => {
                let known = PLACEHOLDERS.map(|(field, _)| field).join(" ");
                bail!(
                    "the pattern has an unknown field at the start of `{rest}`. The valid fields \
                     are {known}"
                );
            }
            (None, ' ') => regex += "[ \u{a0}\u{202f}]?",
            (None, _) => regex += &escape(&next.to_string()),
        }
        rest = &rest[field.map_or(next.len_utf8(), |(field, _)| field.len())..];
    }
    Ok(regex)
}

impl NamePattern {
    /// Parses each of the `names`, giving `None` for a name that does not match this pattern.
    /// `listed` contains the normalized IDs, logins and email addresses from the student list.
    pub(crate) fn parse_names(
        &self,
        names: &[String],
        listed: &BTreeSet<String>,
    ) -> Vec<Option<ParsedName>> {
        let matches: Vec<_> = names
            .iter()
            .map(|name| self.regexes.iter().find_map(|regex| regex.captures(name)))
            .collect();
        let title = guess_assignment_title(&matches.iter().flatten().collect::<Vec<_>>(), listed);
        matches.iter().map(|captures| Some(to_parsed_name(captures.as_ref()?, title))).collect()
    }
}

/// Guesses the assignment title at the start of the file names, including the `_` or `-` after the
/// title. The split is ambiguous because a login may also contain those characters, as in
/// `Lab_3_ann_lee` with the title `Lab_3_`.
///
/// Tries each possible title, and counts how many of the resulting logins are in the student list
/// `listed`. The title with the highest count wins. On a tie, the title that is shared by more file
/// names wins, and then the longer title.
fn guess_assignment_title<'a>(matches: &[&Captures<'a>], listed: &BTreeSet<String>) -> &'a str {
    let spans = || {
        matches.iter().flat_map(|captures| {
            OWNER_FIELDS.iter().filter_map(|field| title_and_field(captures, field))
        })
    };
    let Some(first) = spans().min_by_key(|(title, _)| title.len()).map(|(title, _)| title) else {
        return "";
    };
    let ends = first.match_indices(['_', '-']).map(|(index, _)| index + 1);
    // Consider an empty title only for patterns with an email address, because the other patterns
    // require a title.
    let empty_title = matches.iter().any(|captures| captures.name("email").is_some()).then_some(0);
    let score = |title: &&str| {
        let owners = || spans().filter_map(|(_, whole)| whole.strip_prefix(title));
        let is_listed = |owner: &&str| {
            [key, mailbox].iter().any(|normalize| listed.contains(&normalize(owner)))
        };
        let has_title = |captures: &&&Captures<'_>| captures.name("assignment").is_some();
        let untitled = matches.len() - matches.iter().filter(has_title).count();
        let sharing = owners().count() + if title.is_empty() { untitled } else { 0 };
        (owners().filter(|_| !listed.is_empty()).filter(is_listed).count(), sharing)
    };
    empty_title
        .into_iter()
        .chain(ends)
        .map(|end| &first[..end])
        .max_by_key(score)
        .unwrap_or_default()
}

/// Returns two slices of the matched file name: the longest possible assignment title, and that
/// title followed by the value of `field`. Returns `None` unless `field` directly follows the
/// title.
fn title_and_field<'a>(captures: &Captures<'a>, field: &str) -> Option<(&'a str, &'a str)> {
    let (whole, title, part) =
        (captures.get(0)?.as_str(), captures.name("assignment")?, captures.name(field)?);
    let is_next = matches!(whole.get(title.end()..part.start()), Some("_" | "-"));
    is_next.then(|| (&whole[title.start()..part.start()], &whole[title.start()..part.end()]))
}

fn to_parsed_name(captures: &Captures<'_>, title: &str) -> ParsedName {
    let whole = &captures[0];
    let mut texts = BTreeMap::new();
    for field in OWNER_FIELDS {
        let Some(part) = captures.name(field) else { continue };
        let longer =
            title_and_field(captures, field).and_then(|(_, both)| both.strip_prefix(title));
        texts.insert(field, longer.unwrap_or(part.as_str()).trim().to_owned());
    }
    let text = |field| captures.name(field).map(|part| part.as_str().to_owned());
    let time_from_parts = || {
        let [year, month, day] = ["year", "month", "day"].map(text);
        let [hour, minute, second] = ["hour", "minute", "second"]
            .map(|field| text(field).unwrap_or_else(|| "00".to_owned()));
        let half = text("half").unwrap_or_default();
        Some(format!("{}-{}-{} {hour}:{minute}:{second} {half}", year?, month?, day?))
    };
    let user_id = OWNER_FIELDS.iter().find_map(|field| texts.get(field));
    ParsedName {
        platform: PLATFORM.id,
        owner: texts.get("name").cloned(),
        user_id: user_id.cloned().unwrap_or_default(),
        email: texts.get("email").cloned(),
        school_id: texts.get("login").or(texts.get("sid")).cloned(),
        attempt: text("attempt").and_then(|number| number.parse().ok()).unwrap_or(0),
        time: text("time").or_else(time_from_parts),
        original: text("file").unwrap_or_else(|| whole.to_owned()),
        ..ParsedName::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use class_late_work::time::{self, Calendar, Meaning};

    fn read(pattern: &str, names: &[&str]) -> Vec<String> {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let calendar = Calendar { zone: jiff::tz::TimeZone::UTC, order: None };
        let format_name = |parsed: ParsedName| {
            let time = parsed.time.map(|text| text.parse().expect(&text));
            let time =
                time.map(|moment| calendar.resolve(&moment, Meaning::Submitted).expect("a time"));
            let (owner, time) = (parsed.owner.unwrap_or_default(), time.as_ref().map(time::shown));
            format!(
                "{}|{owner}|{}|{}|{}",
                parsed.user_id,
                parsed.attempt,
                time.unwrap_or_default(),
                parsed.original
            )
        };
        let results =
            pattern.parse::<NamePattern>().expect(pattern).parse_names(&names, &BTreeSet::new());
        results.into_iter().map(|parsed| parsed.map_or_default(format_name)).collect()
    }

    #[test]
    fn file_name_patterns_extract_the_student_and_the_submission_time() {
        let at = "attempt_2026-03-01-20-11-05";
        assert_eq!(
            read(
                "blackboard",
                &[&format!("Lab_3_ann_lee_{at}_a_b.zip"), &format!("Lab_3_bo_{at}.txt")]
            ),
            [
                "ann_lee||0|2026-03-01 20:11:05 UTC|a_b.zip".to_owned(),
                format!("bo||0|2026-03-01 20:11:05 UTC|Lab_3_bo_{at}.txt")
            ]
        );
        let names = [
            "40-25 - Mary-Ann Lee - Mar 1, 2026 926 PM - a.zip",
            "41-25 - Oh Bo 1017- Nov 13, 2026 12:26 AM - a.zip",
            "index.html",
        ];
        assert_eq!(
            read("brightspace", &names),
            [
                "40|Mary-Ann Lee|0|2026-03-01 21:26 UTC|a.zip",
                "41|Oh Bo 1017|0|2026-11-13 00:26 UTC|a.zip",
                ""
            ]
        );
        assert_eq!(
            read("autolab", &["a_1@x.edu_12_in.zip", "2_b@x.edu_my_lab.zip"]),
            ["a_1@x.edu||12||in.zip", "b@x.edu||2||my_lab.zip"]
        );
        assert_eq!(
            read("{login}+{time}.zip", &["ann+1797915540.zip"]),
            ["ann||0|2026-12-22 04:59 UTC|ann+1797915540.zip"]
        );
    }

    #[test]
    fn file_name_parser_separates_the_assignment_title_from_the_login() {
        let users = |pattern, names: &[&str]| -> Vec<String> {
            let user = |facts: String| facts.split('|').next().unwrap_or_default().to_owned();
            read(pattern, names).into_iter().map(user).collect()
        };
        let names =
            ["a_x", "b_x"].map(|login| format!("L_3_{login}_poging_2026-03-01-20-11-05.txt"));
        assert_eq!(users("blackboard", &[&names[0], &names[1]]), ["a_x", "b_x"]);
        for title in ["", "raft_", "my_raft_"] {
            for logins in [["a@x.edu", "b_c@x.edu"], ["a_c@x.edu", "b_c@x.edu"]] {
                let names = logins.map(|login| format!("1_{title}{login}_lab_in.tar"));
                assert_eq!(users("autolab", &[&names[0], &names[1]]), logins);
            }
        }
    }

    #[test]
    fn parser_rejects_an_invalid_file_name_pattern() {
        for (pattern, why) in [
            ("sakai", "expected `blackboard`"),
            ("{login}_{try}", "the pattern has an unknown field at the start of `{try}`"),
            ("{login}_{login}", "the pattern contains the same field twice"),
            ("{login}_%H%M", "a time in the pattern must include"),
        ] {
            let message = pattern.parse::<NamePattern>().expect_err(pattern).to_string();
            assert!(message.starts_with(why), "{message}");
        }
    }
}
