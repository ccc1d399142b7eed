//! Starts browsers and keeps them for reuse, because starting a browser takes longer than testing
//! most pages.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::driver::Driver;
use crate::session::Session;
use crate::tools::BrowserTools;

/// A running browser with its driver and its profile folder. Dropping this value stops the browser.
#[derive(Debug)]
pub(crate) struct Chromium {
    pub(crate) session: Session,
    _driver: Driver,
    _profile: TempDir,
}

/// A pool of running browsers that no page is using.
#[derive(Clone, Debug, Default)]
pub(crate) struct BrowserPool(Arc<Mutex<Vec<Chromium>>>);

impl BrowserPool {
    /// Removes a browser from the pool, or returns `None` if the pool is empty.
    pub(crate) fn take(&self) -> Option<Chromium> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }

    /// Puts `browser` into the pool, so that a later page can reuse it.
    pub(crate) fn put(&self, browser: Chromium) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).push(browser);
    }
}

impl Chromium {
    /// Starts a browser.
    pub(crate) fn start(tools: &BrowserTools) -> Self {
        let profile = tempfile::tempdir().expect("a folder for the browser");
        let driver = Driver::start(tools);
        let session = Session::new(&driver.address(), &capabilities(tools, profile.path()));
        Self { session: session.expect("a browser"), _driver: driver, _profile: profile }
    }
}

/// Returns the `WebDriver` capabilities for a headless browser that has background networking
/// disabled and logs the console messages and requests of its page.
fn capabilities(tools: &BrowserTools, profile: &Path) -> Value {
    let profile = format!("--user-data-dir={}", profile.display());
    let switches = [
        "--headless=new",
        // Disable Chromium's sandbox, because it does not work for root. The tests open only our
        // own pages.
        "--no-sandbox",
        "--disable-dev-shm-usage",
        "--disable-background-networking",
        "--disable-component-update",
        "--no-first-run",
        &profile,
    ];
    json!({
        "browserName": "chrome",
        "pageLoadStrategy": "normal",
        "goog:chromeOptions": {"binary": tools.chromium, "args": switches},
        "goog:loggingPrefs": {"browser": "ALL", "performance": "ALL"},
    })
}
