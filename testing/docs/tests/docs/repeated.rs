//! The parts of pages that the code writes. Each stands between two comments:
//!
//! ```text
//! <!-- from the code: part1 -->
//! …
//! <!-- end -->
//! ```

use std::fs;

use snapbox::Data;
use snapbox::data::DataFormat;

use crate::files::{pages, root};

const BEGIN: &str = "<!-- from the code: ";
const END: &str = "<!-- end -->";

/// The page with the text of each name between its comments.
fn filled(page: &str, mut text_of: impl FnMut(&str) -> String) -> String {
    let mut filled = String::new();
    let mut rest = page;
    while let Some((before, part)) = rest.split_once(BEGIN) {
        let (name, part) = part.split_once(" -->").expect("the comment ends");
        let (_, after) = part.split_once(END).expect("the part ends");
        filled.extend([before, BEGIN, name, " -->\n\n", &text_of(name), "\n", END]);
        rest = after;
    }
    filled + rest
}

/// Text in the code under a name: a suite's id, or `settings`.
fn text_of(name: &str) -> String {
    if name == "settings" {
        return crate::settings::describe();
    }
    let suite = suites::all().iter().find(|suite| suite.id == name);
    crate::suites::describe(suite.unwrap_or_else(|| panic!("there is no suite {name}")))
}

#[test]
fn pages_say_what_the_code_says() {
    let mut missing: Vec<&str> = suites::all().iter().map(|suite| suite.id).collect();
    missing.push("settings");
    for path in pages(&root().join("docs")) {
        let page = filled(&fs::read_to_string(&path).expect("a page"), |name| {
            missing.retain(|id| *id != name);
            text_of(name)
        });
        snapbox::assert_data_eq!(page, Data::read_from(&path, None).raw());
    }
    assert_eq!(missing, [""; 0], "no page has these parts");
}

#[test]
fn a_new_package_names_the_suites_of_the_courses() {
    let of_courses = suites::all().iter().filter(|suite| suite.course != "the toolkit");
    let lines = of_courses.filter_map(|suite| Some(serde_json::json!([suite.id, suite.needs?])));
    let lines: Vec<String> = lines.map(|line| format!("  {line}")).collect();
    let file = root().join("grader/templates/suites.json");
    let expected = Data::read_from(&file, Some(DataFormat::Text)).raw();
    snapbox::assert_data_eq!(format!("[\n{}\n]\n", lines.join(",\n")), expected);
}

#[test]
fn what_people_wrote_around_a_part_stays() {
    let page = "a\n<!-- from the code: x -->\nold\n<!-- end -->\nb\n";
    let expected = "a\n<!-- from the code: x -->\n\nnew x\n\n<!-- end -->\nb\n";
    assert_eq!(filled(page, |name| format!("new {name}\n")), expected);
}
