//! Template data for the header and footer of a page. The header shows the page's subject, the
//! overall result and general remarks.

use serde::Serialize;

use crate::model::Tool;
use crate::plain_text::sanitize_line;

/// Template data for the header at the top of an HTML page.
#[derive(Debug, Serialize)]
pub(super) struct Header {
    /// The kind of page, shown in the top bar, for example `lab report`.
    pub(super) brand: &'static str,
    pub(super) subject: String,
    /// A one-line summary of all verdicts, for example `5 of 7 tests passed, 1 flaky, 1 fail`.
    pub(super) headline: String,
    /// The badge for the worst verdict on the page.
    pub(super) verdict: Badge,
    pub(super) failed: FailedTests,
    pub(super) counts: Vec<VerdictCount>,
    pub(super) facts: Vec<(&'static str, String)>,
    pub(super) remarks: Vec<Remark>,
}

impl Header {
    /// Returns the text for the page's `<title>` element.
    pub(super) fn title(&self) -> String {
        format!("{}: {}", self.subject, self.headline)
    }
}

/// Links to the tests that did not pass, and to the labs that do not build.
#[derive(Debug, Default, Serialize)]
pub(super) struct FailedTests {
    tests: Vec<FailedTest>,
    /// Number of failed tests that are omitted from the list of links.
    more: usize,
}

/// A link to a test that did not pass, or to a lab that does not build.
#[derive(Debug, Serialize)]
pub(super) struct FailedTest {
    /// Full ID of the test, which is also the ID of the test's HTML element.
    pub(super) id: String,
    pub(super) verdict: Badge,
    /// The kind and the location of the test's first failure.
    pub(super) why: Option<String>,
}

impl FailedTests {
    /// Maximum number of links to failed tests, so that the first failure fits on the screen below
    /// the list.
    const MAX_LINKS: usize = 5;

    pub(super) fn from_tests(tests: impl Iterator<Item = FailedTest>) -> Self {
        let mut tests: Vec<FailedTest> = tests.collect();
        let more = tests.len().saturating_sub(Self::MAX_LINKS);
        tests.truncate(Self::MAX_LINKS);
        Self { tests, more }
    }
}

/// A badge that displays a verdict or status as a word, a symbol and a colour.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Badge {
    /// The CSS class suffix, used by styles and filters: `pass`, `flaky`, `fail`, `none` or
    /// `unknown`.
    pub(super) class: &'static str,
    pub(super) symbol: &'static str,
    pub(super) word: &'static str,
}

impl Badge {
    pub(super) const fn pass(word: &'static str) -> Self {
        Self { class: "pass", symbol: "✓", word }
    }

    pub(super) const fn flaky(word: &'static str) -> Self {
        Self { class: "flaky", symbol: "≈", word }
    }

    pub(super) const fn fail(word: &'static str) -> Self {
        Self { class: "fail", symbol: "✗", word }
    }

    pub(super) const fn none(word: &'static str) -> Self {
        Self { class: "none", symbol: "○", word }
    }

    pub(super) const fn unknown(word: &'static str) -> Self {
        Self { class: "unknown", symbol: "?", word }
    }
}

/// The number of items with a given verdict, as text with a badge.
#[derive(Debug, Serialize)]
pub(super) struct VerdictCount {
    pub(super) text: String,
    /// The value of the attribute `data-status` of the counted items. A click on the count shows
    /// only those items.
    pub(super) status: String,
    pub(super) verdict: Badge,
}

/// A general remark that is shown in the page header.
#[derive(Debug, Serialize)]
pub(super) struct Remark {
    /// Whether the remark reports a problem and is therefore highlighted.
    is_bad: bool,
    text: String,
}

impl Remark {
    pub(super) fn new(is_bad: bool, text: &str) -> Self {
        Self { is_bad, text: sanitize_line(text) }
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }
}

/// Template data for the page footer: the tool that wrote the page, and the schema of the data.
#[derive(Debug, Serialize)]
pub(super) struct Footer {
    tool: String,
    schema: String,
}

impl Footer {
    pub(super) fn new(tool: &Tool, schema: &str) -> Self {
        Self { tool: sanitize_line(&tool.to_string()), schema: sanitize_line(schema) }
    }
}
