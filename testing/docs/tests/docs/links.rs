//! Tests the links, the anchors and the table of contents of the documentation.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::files::{markdown_files, repository_root};

/// The links and the heading anchors of a Markdown page.
#[derive(Debug, Default)]
struct Page {
    /// The targets of the page's links, as written in the Markdown source.
    links: Vec<String>,
    /// The anchors of the page's headings.
    anchors: BTreeSet<String>,
}

impl Page {
    fn read(path: &Path) -> Self {
        Self::parse(&fs::read_to_string(path).expect("a page"))
    }

    fn parse(text: &str) -> Self {
        let mut page = Self::default();
        let mut heading = None;
        for event in Parser::new_ext(text, Options::ENABLE_TABLES) {
            match event {
                Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                    page.links.push(dest_url.into_string());
                }
                Event::Start(Tag::Heading { .. }) => heading = Some(String::new()),
                Event::End(TagEnd::Heading(_)) => {
                    page.add_anchor(&heading.take().expect("it began"));
                }
                Event::Text(text_part) | Event::Code(text_part) => {
                    if let Some(heading) = &mut heading {
                        heading.push_str(&text_part);
                    }
                }
                _ => {}
            }
        }
        page
    }

    /// Adds the anchor that GitHub and mdBook generate for `heading`.
    fn add_anchor(&mut self, heading: &str) {
        let is_anchor_char = |c: &char| c.is_alphanumeric() || matches!(c, '-' | '_');
        let slug = heading.to_lowercase().replace(' ', "-");
        let slug: String = slug.chars().filter(is_anchor_char).collect();
        let mut anchor = slug.clone();
        let mut number = 0;
        while !self.anchors.insert(anchor) {
            number += 1;
            anchor = format!("{slug}-{number}");
        }
    }
}

/// Checks `link`, which appears in the page at `path`. Returns an error message if the link is
/// broken. External links are not checked.
fn link_error(path: &Path, link: &str) -> Option<String> {
    if link.contains("://") {
        return None;
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { path.to_owned() } else { path.with_file_name(file) };
    let page_name = path.strip_prefix(repository_root()).expect("a page of ours").display();
    if !target.exists() {
        return Some(format!("{page_name}: {link}: there is no such file"));
    }
    if file.starts_with("../grader/") {
        return Some(format!(
            "{page_name}: {link}: in the release archive, `grader` is the command"
        ));
    }
    let is_anchor_valid = anchor.is_empty() || Page::read(&target).anchors.contains(anchor);
    (!is_anchor_valid).then(|| format!("{page_name}: {link}: there is no such heading"))
}

#[test]
fn markdown_links_point_to_existing_files_and_headings() {
    let pages = markdown_files(repository_root());
    assert!(pages.len() > 20, "only {} pages were found", pages.len());
    let faults: Vec<String> = pages
        .iter()
        .flat_map(|path| {
            Page::read(path).links.into_iter().filter_map(|link| link_error(path, &link))
        })
        .collect();
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn table_of_contents_lists_every_page_once() {
    let docs = repository_root().join("docs");
    let contents = docs.join("SUMMARY.md");
    let mut listed = Page::read(&contents).links;
    listed.sort();
    let pages = markdown_files(&docs).into_iter().filter(|path| *path != contents);
    let mut expected: Vec<String> = pages
        .map(|path| path.strip_prefix(&docs).expect("below it").display().to_string())
        .collect();
    expected.sort();
    assert_eq!(listed, expected);
}

#[test]
fn heading_anchors_are_lowercase_without_punctuation() {
    let page = Page::parse("# The key `fail-fast`: when?\n## Twice\n## Twice\n[a](b.md#c)\n");
    let anchors: Vec<&str> = page.anchors.iter().map(String::as_str).collect();
    assert_eq!(anchors, ["the-key-fail-fast-when", "twice", "twice-1"]);
    assert_eq!(page.links, ["b.md#c"]);
}

#[test]
fn paths_in_the_architecture_table_of_features_exist() {
    let page = fs::read_to_string(repository_root().join("ARCHITECTURE.md")).expect("a page");
    let (_, section) = page.split_once("### Where to find a feature").expect("the section");
    let (table, _) = section.split_once("\n#").expect("the next section");
    let code_spans = table.split('`').skip(1).step_by(2);
    let paths: Vec<&str> = code_spans.filter(|code| code.contains('/')).collect();
    let missing: Vec<_> =
        paths.iter().filter(|path| !repository_root().join(path).exists()).collect();
    assert!(!paths.is_empty() && missing.is_empty(), "{missing:?}");
}
