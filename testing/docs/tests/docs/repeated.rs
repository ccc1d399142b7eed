//! Tests that the generated sections of the documentation match the code. Each generated section is
//! enclosed by two HTML comments:
//!
//! ```text
//! <!-- from the code: settings -->
//! …
//! <!-- end -->
//! ```

use std::fs;

use snapbox::Data;

use crate::files::{markdown_files, repository_root};

const BEGIN_MARKER: &str = "<!-- from the code: ";
const END_MARKER: &str = "<!-- end -->";

/// Returns `page` with the content of each generated section replaced by `generate(name)`.
fn fill_sections(page: &str, mut generate: impl FnMut(&str) -> String) -> String {
    let mut output = String::new();
    let mut rest = page;
    while let Some((before, part)) = rest.split_once(BEGIN_MARKER) {
        let (name, part) = part.split_once(" -->").expect("the comment ends");
        let (_, after) = part.split_once(END_MARKER).expect("the part ends");
        output.extend([before, BEGIN_MARKER, name, " -->\n\n", &generate(name), "\n", END_MARKER]);
        rest = after;
    }
    output + rest
}

/// Generates the content of the documentation section `name` from the code.
fn generate_section(name: &str) -> String {
    match name {
        "settings" => crate::settings::describe_settings(),
        "limits" => crate::settings::describe_limits(),
        "counts" => crate::counts::describe_labs(),
        "totals" => crate::counts::describe_totals(),
        "lab" => crate::settings::describe_lab(),
        _ => panic!("the code writes no part `{name}`"),
    }
}

#[test]
fn generated_sections_of_the_manual_match_the_code() {
    let mut missing = vec!["settings", "lab", "limits", "counts", "totals"];
    let readme = repository_root().join("README.md");
    for path in markdown_files(&repository_root().join("docs")).into_iter().chain([readme]) {
        let page = fill_sections(&fs::read_to_string(&path).expect("a page"), |name| {
            missing.retain(|id| *id != name);
            generate_section(name)
        });
        snapbox::assert_data_eq!(page, Data::read_from(&path, None).raw());
    }
    assert_eq!(missing, [""; 0], "no page has these parts");
}

#[test]
fn lab_toml_files_list_all_course_suites_for_the_starters() {
    let labs = ["raft", "weather", "bank", "mapreduce"];
    let read = |lab| {
        fs::read_to_string(repository_root().join(format!("labs/{lab}/lab.toml"))).expect(lab)
    };
    let named = labs.map(read).map(|text| text.parse::<toml::Table>().expect("TOML"));
    let named = named.iter().flat_map(|lab| lab["starter"]["suites"].as_array().expect("a list"));
    let of_courses =
        harness::suites().filter(|suite| suite.course != "the toolkit" && suite.needs.is_some());
    let of_courses: Vec<_> = of_courses.map(|suite| Some(suite.id)).collect();
    assert_eq!(named.map(toml::Value::as_str).collect::<Vec<_>>(), of_courses);
}

#[test]
fn regenerating_a_section_preserves_the_surrounding_text() {
    let page = "a\n<!-- from the code: x -->\nold\n<!-- end -->\nb\n";
    let expected = "a\n<!-- from the code: x -->\n\nnew x\n\n<!-- end -->\nb\n";
    assert_eq!(fill_sections(page, |name| format!("new {name}\n")), expected);
}
