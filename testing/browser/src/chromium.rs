//! A running browser, which shows one page after the other: to start one takes longer than most
//! pages are looked at.

use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::driver::Driver;
use crate::session::Session;
use crate::tools::BrowserTools;

/// The browser, with its driver and its profile. It ends with this value.
#[derive(Debug)]
pub(crate) struct Chromium {
    pub(crate) session: Session,
    _driver: Driver,
    _profile: TempDir,
}

/// Browsers that nobody uses at the moment.
#[derive(Clone, Debug, Default)]
pub(crate) struct Idle(Arc<Mutex<Vec<Chromium>>>);

impl Idle {
    /// One that nobody uses.
    pub(crate) fn take(&self) -> Option<Chromium> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner).pop()
    }

    /// Leaves a browser to the next page.
    pub(crate) fn give(&self, browser: Chromium) {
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

/// A headless browser that talks to nobody and keeps a log of what its page does.
fn capabilities(tools: &BrowserTools, profile: &Path) -> Value {
    let profile = format!("--user-data-dir={}", profile.display());
    let switches = [
        "--headless=new",
        // Its own sandbox does not work for root, and nothing foreign is shown.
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
