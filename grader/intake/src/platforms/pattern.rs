//! The file names of any platform, described by a pattern such as `{login}_{attempt}_{file}`.

use std::collections::{BTreeMap, BTreeSet};
use std::str::FromStr;
use std::sync::LazyLock;

use anyhow::{Result, bail, ensure};
use regex_lite::{Captures, Regex, escape};

use crate::file_name::FileName;
use crate::lookup::{key, mailbox};
use crate::platform::Platform;

/// Any platform whose file names a pattern describes.
pub(super) static PLATFORM: Platform = Platform::PLAIN;

/// The platforms that are recognised without a setting, with each form of their names. Autolab puts
/// the address before the last two words of `VERSION_name_of_the_hand-in`.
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

/// The fields of a pattern, and the text that each stands for.
const FIELDS: [(&str, &str); 19] = [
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

/// The fields of which one says whose a file is, the best first.
const OWNERS: [&str; 5] = ["login", "email", "sid", "id", "name"];

/// The names that a platform gives to the files of its download.
#[derive(Clone, Debug)]
pub struct NamePattern {
    /// The platform's name, or the pattern itself.
    pub(crate) title: String,
    forms: Vec<Regex>,
}

impl FromStr for NamePattern {
    type Err = anyhow::Error;

    /// Reads the name of a preset, or a pattern.
    fn from_str(text: &str) -> Result<Self> {
        if let Some(preset) = presets().iter().find(|it| it.title.eq_ignore_ascii_case(text)) {
            return Ok(preset.clone());
        }
        ensure!(
            OWNERS.iter().any(|field| text.contains(&format!("{{{field}}}"))),
            "expected `blackboard`, `brightspace`, `autolab`, or a pattern with one of {{{}}}",
            OWNERS.join("}, {")
        );
        let date = [&["%Y"][..], &["%m", "%b"], &["%d"]];
        let has = |codes: &&[&str]| codes.iter().any(|code| text.contains(code));
        ensure!(!text.contains('%') || date.iter().all(has), "a time needs %Y, %m or %b, and %d");
        Ok(Self {
            title: format!("`{}`", protocol::harmless::line(text)),
            forms: vec![compile(text)?],
        })
    }
}

pub(crate) fn presets() -> &'static [NamePattern] {
    static ALL: LazyLock<Vec<NamePattern>> = LazyLock::new(|| {
        let preset = |(title, forms): &(&str, &[&str])| NamePattern {
            title: (*title).to_owned(),
            forms: forms.iter().map(|form| compile(form).expect("a valid preset")).collect(),
        };
        PRESETS.iter().map(preset).collect()
    });
    &ALL
}

fn compile(pattern: &str) -> Result<Regex> {
    // A folder, or the platform's own note on an attempt, ends with the time.
    let head = pattern.strip_suffix("{file}").map(|it| it.trim_end_matches([' ', '-', '_', '.']));
    let head = head.filter(|head| head.chars().nth_back(1) == Some('%'));
    let body = match head {
        Some(head) => {
            format!(r"{}(?:{}|\.\w+)?", translate(head)?, translate(&pattern[head.len()..])?)
        }
        None => translate(pattern)?,
    };
    Regex::new(&format!("^{body}$")).or_else(|_| bail!("a field stands twice; keep one"))
}

fn translate(mut rest: &str) -> Result<String> {
    let mut regex = String::new();
    while let Some(next) = rest.chars().next() {
        let field = FIELDS.iter().find(|(field, _)| rest.starts_with(field));
        match (field, next) {
            (Some((_, text)), _) => regex += text,
            (None, '{' | '%') => {
                let known = FIELDS.map(|(field, _)| field).join(" ");
                bail!("`{rest}` begins with no field; there are {known}");
            }
            (None, ' ') => regex += "[ \u{a0}\u{202f}]?",
            (None, _) => regex += &escape(&next.to_string()),
        }
        rest = &rest[field.map_or(next.len_utf8(), |(field, _)| field.len())..];
    }
    Ok(regex)
}

impl NamePattern {
    /// The facts in each of `names` that has this pattern. `listed` has the keys of the ids, logins
    /// and addresses on the list.
    pub(crate) fn read(
        &self,
        names: &[String],
        listed: &BTreeSet<String>,
    ) -> Vec<Option<FileName>> {
        let found: Vec<_> =
            names.iter().map(|name| self.forms.iter().find_map(|it| it.captures(name))).collect();
        let title = shared_title(&found.iter().flatten().collect::<Vec<_>>(), listed);
        found.iter().map(|found| Some(facts(found.as_ref()?, title))).collect()
    }
}

/// The assignment's title with the `_` or `-` behind it, where a login follows that may have those,
/// too: `Lab_3_` of `Lab_3_ann_lee`. It is the one that leaves most logins of the `listed`, or else
/// the longest that most names share.
fn shared_title<'a>(found: &[&Captures<'a>], listed: &BTreeSet<String>) -> &'a str {
    let spans = || found.iter().flat_map(|one| OWNERS.iter().filter_map(|field| span(one, field)));
    let Some(first) = spans().min_by_key(|(title, _)| title.len()).map(|(title, _)| title) else {
        return "";
    };
    let ends = first.match_indices(['_', '-']).map(|(at, _)| at + 1);
    // Only before an address may a title be missing.
    let none = found.iter().any(|one| one.name("email").is_some()).then_some(0);
    let fit = |title: &&str| {
        let owners = || spans().filter_map(|(_, whole)| whole.strip_prefix(title));
        let is_listed = |owner: &&str| [key, mailbox].iter().any(|of| listed.contains(&of(owner)));
        let has_title = |one: &&&Captures<'_>| one.name("assignment").is_some();
        let untitled = found.len() - found.iter().filter(has_title).count();
        let sharing = owners().count() + if title.is_empty() { untitled } else { 0 };
        (owners().filter(|_| !listed.is_empty()).filter(is_listed).count(), sharing)
    };
    none.into_iter().chain(ends).map(|end| &first[..end]).max_by_key(fit).unwrap_or_default()
}

/// If `field` stands right behind the title: the longest text that could be the title, and the text
/// of both.
fn span<'a>(found: &Captures<'a>, field: &str) -> Option<(&'a str, &'a str)> {
    let (whole, title, part) =
        (found.get(0)?.as_str(), found.name("assignment")?, found.name(field)?);
    let is_next = matches!(whole.get(title.end()..part.start()), Some("_" | "-"));
    is_next.then(|| (&whole[title.start()..part.start()], &whole[title.start()..part.end()]))
}

fn facts(found: &Captures<'_>, title: &str) -> FileName {
    let whole = &found[0];
    let mut texts = BTreeMap::new();
    for field in OWNERS {
        let Some(part) = found.name(field) else { continue };
        let longer = span(found, field).and_then(|(_, both)| both.strip_prefix(title));
        texts.insert(field, longer.unwrap_or(part.as_str()).trim().to_owned());
    }
    let text = |field| found.name(field).map(|part| part.as_str().to_owned());
    let written = || {
        let [year, month, day] = ["year", "month", "day"].map(text);
        let [hour, minute, second] =
            ["hour", "minute", "second"].map(|it| text(it).unwrap_or_else(|| "00".to_owned()));
        let half = text("half").unwrap_or_default();
        Some(format!("{}-{}-{} {hour}:{minute}:{second} {half}", year?, month?, day?))
    };
    FileName {
        owner: texts.get("name").cloned(),
        user: OWNERS.iter().find_map(|field| texts.get(field)).cloned().unwrap_or_default(),
        email: texts.get("email").cloned(),
        number: texts.get("login").or(texts.get("sid")).cloned(),
        attempt: text("attempt").and_then(|number| number.parse().ok()).unwrap_or(0),
        time: text("time").or_else(written),
        original: text("file").unwrap_or_else(|| whole.to_owned()),
        ..FileName::of(PLATFORM.id)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use handin::time::{self, Calendar, Meaning};

    fn read(pattern: &str, names: &[&str]) -> Vec<String> {
        let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
        let calendar = Calendar { zone: jiff::tz::TimeZone::UTC, order: None };
        let shown = |it: FileName| {
            let time = it.time.map(|text| text.parse().expect(&text));
            let time = time.map(|it| calendar.resolve(&it, Meaning::Submitted).expect("a time"));
            let (owner, time) = (it.owner.unwrap_or_default(), time.as_ref().map(time::shown));
            format!(
                "{}|{owner}|{}|{}|{}",
                it.user,
                it.attempt,
                time.unwrap_or_default(),
                it.original
            )
        };
        let all = pattern.parse::<NamePattern>().expect(pattern).read(&names, &BTreeSet::new());
        all.into_iter().map(|it| it.map(shown).unwrap_or_default()).collect()
    }

    #[test]
    fn presets_and_patterns_say_whose_a_file_is() {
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
    fn the_title_is_what_all_names_share() {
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
    fn a_wrong_pattern_is_refused() {
        for (pattern, why) in [
            ("sakai", "expected `blackboard`"),
            ("{login}_{try}", "`{try}` begins with no field"),
            ("{login}_{login}", "a field stands twice"),
            ("{login}_%H%M", "a time needs"),
        ] {
            let said = pattern.parse::<NamePattern>().expect_err(pattern).to_string();
            assert!(said.starts_with(why), "{said}");
        }
    }
}
