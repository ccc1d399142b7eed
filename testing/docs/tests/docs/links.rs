//! Links and anchors, and the table of contents.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use crate::files::{pages, root};

/// The links of a page, and the places in it that links can lead to.
#[derive(Debug, Default)]
struct Page {
    /// Targets of its links, as they are written.
    links: Vec<String>,
    /// Anchors of its headings.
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
                Event::End(TagEnd::Heading(_)) => page.add(&heading.take().expect("it began")),
                Event::Text(words) | Event::Code(words) => {
                    if let Some(heading) = &mut heading {
                        heading.push_str(&words);
                    }
                }
                _ => {}
            }
        }
        page
    }

    /// Adds the anchor that GitHub and mdBook give to a heading.
    fn add(&mut self, heading: &str) {
        let kept = |c: &char| c.is_alphanumeric() || matches!(c, '-' | '_');
        let words = heading.to_lowercase().replace(' ', "-");
        let words: String = words.chars().filter(kept).collect();
        let mut anchor = words.clone();
        let mut number = 0;
        while !self.anchors.insert(anchor) {
            number += 1;
            anchor = format!("{words}-{number}");
        }
    }
}

/// Says what is wrong with a link in the page at `path`, if anything is.
fn fault(path: &Path, link: &str) -> Option<String> {
    if link.contains("://") {
        return None;
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { path.to_owned() } else { path.with_file_name(file) };
    let shown = path.strip_prefix(root()).expect("a page of ours").display();
    if !target.exists() {
        return Some(format!("{shown}: {link}: there is no such file"));
    }
    if file.starts_with("../grader/") {
        return Some(format!("{shown}: {link}: in the release archive, `grader` is the command"));
    }
    let leads = anchor.is_empty() || Page::read(&target).anchors.contains(anchor);
    (!leads).then(|| format!("{shown}: {link}: there is no such heading"))
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let pages = pages(root());
    assert!(pages.len() > 20, "only {} pages were found", pages.len());
    let faults: Vec<String> = pages
        .iter()
        .flat_map(|path| Page::read(path).links.into_iter().filter_map(|link| fault(path, &link)))
        .collect();
    assert!(faults.is_empty(), "{faults:#?}");
}

#[test]
fn the_table_of_contents_has_every_page_once() {
    let docs = root().join("docs");
    let contents = docs.join("SUMMARY.md");
    let mut listed = Page::read(&contents).links;
    listed.sort();
    let pages = pages(&docs).into_iter().filter(|path| *path != contents);
    let mut expected: Vec<String> = pages
        .map(|path| path.strip_prefix(&docs).expect("below it").display().to_string())
        .collect();
    expected.sort();
    assert_eq!(listed, expected);
}

#[test]
fn an_anchor_is_the_heading_in_lower_case_without_signs() {
    let page = Page::parse("# The key `fail-fast`: when?\n## Twice\n## Twice\n[a](b.md#c)\n");
    let anchors: Vec<&str> = page.anchors.iter().map(String::as_str).collect();
    assert_eq!(anchors, ["the-key-fail-fast-when", "twice", "twice-1"]);
    assert_eq!(page.links, ["b.md#c"]);
}
