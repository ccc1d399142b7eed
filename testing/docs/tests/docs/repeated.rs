//! The parts of pages that the code writes. Each stands between two comments:
//!
//! ```text
//! <!-- from the code: settings -->
//! …
//! <!-- end -->
//! ```

use std::fs;

use snapbox::Data;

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

/// Text in the code under a name.
fn text_of(name: &str) -> String {
    match name {
        "settings" => crate::settings::describe(),
        "lab" => crate::settings::describe_lab(),
        _ => panic!("the code writes no part `{name}`"),
    }
}

#[test]
fn pages_say_what_the_code_says() {
    let mut missing = vec!["settings", "lab"];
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
    let labs = ["raft", "weather", "bank", "mapreduce"];
    let read = |lab| fs::read_to_string(root().join(format!("labs/{lab}/lab.toml"))).expect(lab);
    let named = labs.map(read).map(|text| text.parse::<toml::Table>().expect("TOML"));
    let named = named.iter().flat_map(|lab| lab["starter"]["suites"].as_array().expect("a list"));
    let of_courses =
        harness::suites().filter(|it| it.course != "the toolkit" && it.needs.is_some());
    let of_courses: Vec<_> = of_courses.map(|suite| Some(suite.id)).collect();
    assert_eq!(named.map(toml::Value::as_str).collect::<Vec<_>>(), of_courses);
}

#[test]
fn what_people_wrote_around_a_part_stays() {
    let page = "a\n<!-- from the code: x -->\nold\n<!-- end -->\nb\n";
    let expected = "a\n<!-- from the code: x -->\n\nnew x\n\n<!-- end -->\nb\n";
    assert_eq!(filled(page, |name| format!("new {name}\n")), expected);
}
