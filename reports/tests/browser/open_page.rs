//! Opens a page for a test, and provides the data that several tests share.

use std::path::{Path, PathBuf};
use std::{env, fs};

use browser::tools::BrowserTools;
use browser::{Appearance, Page};
use reports::html::timelines::Timelines;
use reports::html::{self, Run};
use reports::{Report, Timeline, Trace};
use serde_json::Value;
use tempfile::TempDir;

/// A page that is open in the browser, together with the temporary folder that contains its file.
pub(crate) struct OpenPage {
    page: Page,
    _folder: TempDir,
}

impl std::ops::Deref for OpenPage {
    type Target = Page;

    fn deref(&self) -> &Page {
        &self.page
    }
}

pub(crate) fn open_html(tools: &BrowserTools, html: &str, appearance: Appearance) -> OpenPage {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("report.html");
    fs::write(&file, html).expect("a page");
    OpenPage::new(tools, folder, &file, appearance)
}

impl OpenPage {
    /// Opens `file`, which is in `folder`.
    pub(crate) fn new(
        tools: &BrowserTools,
        folder: TempDir,
        file: &Path,
        appearance: Appearance,
    ) -> Self {
        let page = Self { page: Page::open(tools, file, appearance), _folder: folder };
        page.wait_for_layout();
        page
    }

    /// Asserts that the page made no network requests, logged no console warnings or errors, has no
    /// serious accessibility problems, and needs no horizontal scrolling.
    ///
    /// Also saves a screenshot if the environment variable `LAB_BROWSER_PICTURES` specifies a
    /// folder.
    pub(crate) fn assert_no_problems(&self, name: &str) {
        if let Some(folder) = env::var_os("LAB_BROWSER_PICTURES") {
            self.picture(&Path::new(&folder).join(format!("{name}.png")));
        }
        assert_eq!(self.complaints(), [""; 0], "{name}");
        assert_eq!(self.requests(), [""; 0], "{name}");
        assert_eq!(self.barriers(), [""; 0], "{name}");
        assert!(!self.is_too_wide(), "{name} has to be scrolled sideways");
    }

    /// Waits until the page has its final layout. Only reports and runs load data late.
    pub(crate) fn wait_for_layout(&self) {
        let script = "return !document.querySelector('#runs, .timeline') \
                      || 'ready' in document.body.dataset";
        self.until("the page is ready", |page| page.eval(script) == true);
    }

    /// Waits until the timeline in the element that matches `selector` has been drawn.
    pub(crate) fn wait_for_timeline(&self, selector: &str) {
        let script = format!(
            "const line = document.querySelector('{selector}').timeline; return !!line && \
             line.settled()"
        );
        self.until("the timeline is drawn", |page| page.eval(&script) == Value::Bool(true));
    }

    /// Calls a method of the page's JavaScript timeline object, such as `visible()`, and returns
    /// the result.
    pub(crate) fn call_timeline(&self, call: &str) -> Value {
        self.wait_for_timeline(".timeline");
        self.eval(&format!("return document.querySelector('.timeline').timeline.{call}"))
    }

    /// Returns the length of the time range that the timeline shows, in microseconds.
    pub(crate) fn window_us(&self) -> f64 {
        let window = self.call_timeline("window()");
        window["to_us"].as_f64().expect("a time") - window["from_us"].as_f64().expect("a time")
    }
}

/// Renders `report` as an HTML page without timelines.
pub(crate) fn render_report(report: &Report) -> String {
    html::render(report, &Timelines::default())
}

/// Writes a timeline of `trace` into `folder`, and attaches it to every failure in `report`.
pub(crate) fn with_timeline(mut report: Report, trace: &Trace, folder: &Path) -> Report {
    let file: PathBuf = folder.join("run.timeline");
    fs::write(&file, Timeline::from_trace(trace).to_bytes()).expect("a timeline");
    let tests = report.suites.iter_mut().flat_map(|suite| &mut suite.tests);
    for failure in tests.flat_map(|test| &mut test.failures) {
        failure.timeline = Some(file.to_string_lossy().into_owned());
    }
    report
}

/// A failed run with placeholder details, for tests that check only the timeline.
pub(crate) const FAILED_RUN: Run<'static> = Run {
    title: "part2/x, seed 7",
    outcome: "failed",
    passed: false,
    replay: "grader replay",
    story: &[],
};

/// A string with script injections, markup and control characters. None of it may take effect in an
/// instructor's browser.
pub(crate) const HOSTILE_TEXT: &str = "</script><script>document.title='owned'</script><img src=x \
                       onerror=\"document.title='owned'\"><a href=javascript:alert(1)>x</a> {{ 7 * \
                       7 }} <!-- ]]> \u{1b}[31mred\u{7} \u{202e}backwards `*_[x](javascript:1)";
