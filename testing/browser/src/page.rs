//! A page in a browser: what a person sees of it and does to it, and what it does behind their
//! back.
//!
//! All of it waits for the browser and panics when the browser does not answer or there is no such
//! element: a test has nothing better to do. Elements are named by CSS selectors.

use std::fs;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use crate::axe;
use crate::chromium::{Chromium, Idle};
use crate::session::{Element, Error, Session};
use crate::tools::BrowserTools;

/// How long [`Page::until`] waits. Busy machines are slow.
const TIMEOUT: Duration = Duration::from_secs(30);
const PAUSE: Duration = Duration::from_millis(50);

/// Window and colours in which a page is shown.
#[derive(Clone, Copy, Debug)]
pub struct Appearance {
    /// Width of the window, in CSS pixels.
    pub width: u32,
    /// Height of the window, in CSS pixels.
    pub height: u32,
    /// Whether the system is set to dark colours.
    pub dark: bool,
}

impl Appearance {
    /// A laptop, light colours.
    pub const LAPTOP: Self = Self { width: 1280, height: 900, dark: false };
    /// A small phone, light colours.
    pub const PHONE: Self = Self { width: 360, height: 740, dark: false };

    /// The same in dark colours.
    #[must_use]
    pub const fn dark(self) -> Self {
        Self { dark: true, ..self }
    }
}

/// An open page, in a browser that has no other.
pub struct Page {
    /// There until the page is closed.
    browser: Option<Chromium>,
    /// Where the browser goes then.
    idle: Idle,
    axe: String,
    /// The URL of the page's own file.
    own: String,
}

impl Drop for Page {
    fn drop(&mut self) {
        // After a failure it may be in any state.
        if let (Some(browser), false) = (self.browser.take(), thread::panicking()) {
            self.idle.give(browser);
        }
    }
}

impl Page {
    /// Opens a file.
    pub fn open(tools: &BrowserTools, file: &Path, look: Appearance) -> Self {
        let file = fs::canonicalize(file).expect("the page's file");
        let own = format!("file://{}", file.display());
        let axe = fs::read_to_string(&tools.axe).expect("axe-core");
        let (browser, idle) = (tools.idle.take(), tools.idle.clone());
        let is_used = browser.is_some();
        let browser = Some(browser.unwrap_or_else(|| Chromium::start(tools)));
        let page = Self { browser, idle, axe, own };
        if is_used {
            page.forget_the_last();
        }
        page.dress(look);
        page.post("/url", json!({"url": page.own}));
        page
    }

    /// Leaves nothing of the page that the browser had before.
    fn forget_the_last(&self) {
        self.post("/url", json!({"url": "about:blank"}));
        self.devtools("Emulation.setScriptExecutionDisabled", json!({"value": false}));
        self.devtools("Browser.resetPermissions", json!({}));
        let stored = json!({"origin": "file://", "storageTypes": "all"});
        self.devtools("Storage.clearDataForOrigin", stored);
        self.log("browser");
        self.log("performance");
    }

    fn session(&self) -> &Session {
        &self.browser.as_ref().expect("it is there until the end").session
    }

    /// Opens the page again, as a browser does whose scripts are turned off.
    pub fn reload_without_scripts(&self) {
        self.devtools("Emulation.setScriptExecutionDisabled", json!({"value": true}));
        self.post("/refresh", json!({}));
    }

    /// Follows a link, returns the text that it leads to, and goes back.
    pub fn visit(&self, selector: &str) -> String {
        self.click(selector);
        let has_left = |page: &Self| text(&page.said(page.session().get("/url"))) != page.own;
        self.until("the link is followed", has_left);
        let found = self.text("body");
        self.post("/back", json!({}));
        found
    }

    /// Sets the size of the window and the colours.
    pub fn dress(&self, look: Appearance) {
        let Appearance { width, height, dark } = look;
        let metrics =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.devtools("Emulation.setDeviceMetricsOverride", metrics);
        let scheme = if dark { "dark" } else { "light" };
        let media = json!({"features": [{"name": "prefers-color-scheme", "value": scheme}]});
        self.devtools("Emulation.setEmulatedMedia", media);
    }

    fn devtools(&self, command: &str, params: Value) {
        self.post("/goog/cdp/execute", json!({"cmd": command, "params": params}));
    }

    /// The answer of the browser.
    fn said<T>(&self, answer: Result<T, Error>) -> T {
        answer.unwrap_or_else(|error| panic!("{}: {error}", self.own))
    }

    fn post(&self, command: &str, body: Value) -> Value {
        self.said(self.session().post(command, body))
    }

    fn element(&self, selector: &str) -> Element {
        let first = self.said(self.session().elements(selector)).into_iter().next();
        first.unwrap_or_else(|| panic!("{}: there is no element {selector}", self.own))
    }

    /// How many elements are seen.
    pub fn count(&self, selector: &str) -> usize {
        let elements = self.said(self.session().elements(selector));
        let is_seen = |element: &&Element| {
            self.said(self.session().get_of(element, "displayed")) == json!(true)
        };
        elements.iter().filter(is_seen).count()
    }

    /// The text of an element as a person sees it: none of what is hidden.
    pub fn text(&self, selector: &str) -> String {
        text(&self.said(self.session().get_of(&self.element(selector), "text")))
    }

    /// The title of the page.
    pub fn title(&self) -> String {
        text(&self.said(self.session().get("/title")))
    }

    /// Clicks an element.
    pub fn click(&self, selector: &str) {
        self.said(self.session().post_to(&self.seen(selector), "click", json!({})));
    }

    /// An element, scrolled into the middle of the window at once.
    fn seen(&self, selector: &str) -> Element {
        const SCROLL: &str = "arguments[0].scrollIntoView({block: 'center', behavior: 'instant'})";
        let element = self.element(selector);
        self.post("/execute/sync", json!({"script": SCROLL, "args": [element.to_json()]}));
        element
    }

    /// Types into an element.
    pub fn type_into(&self, selector: &str, keys: &str) {
        self.said(self.session().post_to(&self.element(selector), "value", json!({"text": keys})));
    }

    /// Presses keys where the focus is.
    pub fn press(&self, keys: &str) {
        let of = |key: char| ["keyDown", "keyUp"].map(|what| json!({"type": what, "value": key}));
        let actions: Vec<Value> = keys.chars().flat_map(of).collect();
        self.act(json!({"type": "key", "id": "keys", "actions": actions}));
    }

    /// Drags the middle of an element by so many pixels, in steps as a hand does.
    pub fn drag(&self, selector: &str, by: (i64, i64)) {
        const STEPS: i64 = 10;
        let to = |origin: Value, (x, y): (i64, i64)| {
            let kind = "pointerMove";
            json!({"type": kind, "duration": 20, "origin": origin, "x": x, "y": y})
        };
        let step = to("pointer".into(), (by.0 / STEPS, by.1 / STEPS));
        let mut actions = vec![
            to(self.seen(selector).to_json(), (0, 0)),
            json!({"type": "pointerDown", "button": 0}),
        ];
        actions.extend((0..STEPS).map(|_| step.clone()));
        actions.push(json!({"type": "pointerUp", "button": 0}));
        self.act(json!({"type": "pointer", "id": "mouse", "actions": actions}));
    }

    /// Does what a device does.
    fn act(&self, device: Value) {
        self.post("/actions", json!({"actions": [device]}));
    }

    /// Runs a script, such as `return document.title`, and returns its result.
    pub fn eval(&self, script: &str) -> Value {
        self.post("/execute/sync", json!({"script": script, "args": []}))
    }

    /// Runs an asynchronous script and returns the value that it hands to `done`, the last of its
    /// arguments.
    pub fn eval_async(&self, script: &str) -> Value {
        self.post("/execute/async", json!({"script": script, "args": []}))
    }

    /// Waits until `condition` holds.
    pub fn until(&self, what: &str, condition: impl Fn(&Self) -> bool) {
        let start = Instant::now();
        while !condition(self) {
            assert!(start.elapsed() < TIMEOUT, "{}: not within {TIMEOUT:?}: {what}", self.own);
            thread::sleep(PAUSE);
        }
    }

    /// Lets the page read and write the clipboard, as a person who was asked. It is empty then.
    pub fn allow_clipboard(&self) {
        let permissions = json!({"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]});
        self.devtools("Browser.grantPermissions", permissions);
        let empty = "const done = arguments[arguments.length - 1]; \
                     navigator.clipboard.writeText('').then(done, done)";
        self.eval_async(empty);
    }

    /// The text in the clipboard.
    pub fn clipboard(&self) -> String {
        let script = "const done = arguments[arguments.length - 1]; \
             navigator.clipboard.readText().then(done, error => done('unreadable: ' + error));";
        self.eval_async(script).as_str().unwrap_or_default().to_owned()
    }

    /// Warnings and errors in the browser's console since the last look.
    pub fn complaints(&self) -> Vec<String> {
        let is_complaint = |line: &&Value| line["level"] == "WARNING" || line["level"] == "SEVERE";
        let log = self.log("browser");
        log.iter().filter(is_complaint).map(|line| text(&line["message"])).collect()
    }

    /// A log of the browser since the last look: `browser` or `performance`.
    fn log(&self, name: &str) -> Vec<Value> {
        let log = self.post("/se/log", json!({"type": name}));
        log.as_array().cloned().unwrap_or_default()
    }

    /// The URLs that the page has asked for since the last look, but for its own file and what is
    /// in it.
    pub fn requests(&self) -> Vec<String> {
        let log = self.log("performance");
        let requests = log.iter().filter_map(|line| Request::of(&text(&line["message"])));
        // The browser's own start page asks for a lot.
        let by_page = requests.filter(|request| file_of(&request.page) == self.own);
        let urls = by_page.map(|request| request.url);
        let is_inside = |url: &String| {
            let inside = ["data:", "blob:", "about:"];
            file_of(url) == self.own || inside.iter().any(|scheme| url.starts_with(scheme))
        };
        urls.filter(|url| !is_inside(url)).collect()
    }

    /// Serious barriers for people with disabilities in the page as it is now.
    pub fn barriers(&self) -> Vec<String> {
        if self.eval("return !window.axe") == json!(true) {
            self.eval(&self.axe);
        }
        axe::serious(&self.eval_async(axe::RUN))
    }

    /// Whether the page as a whole has to be scrolled sideways.
    pub fn is_too_wide(&self) -> bool {
        let script = "return document.documentElement.scrollWidth > window.innerWidth";
        self.eval(script) == Value::Bool(true)
    }

    /// Saves a screenshot as PNG, for people to look at.
    pub fn picture(&self, file: &Path) {
        let picture = text(&self.said(self.session().get("/screenshot")));
        let png = BASE64_STANDARD.decode(picture).expect("a picture");
        fs::write(file, png).expect("written");
    }
}

/// A text in an answer of the driver.
fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Something that a page asked for.
struct Request {
    url: String,
    /// The URL of the page.
    page: String,
}

impl Request {
    /// The request that an event of the browser's protocol tells of.
    fn of(event: &str) -> Option<Self> {
        let event: Value = serde_json::from_str(event).ok()?;
        let event = &event["message"];
        if event["method"] != "Network.requestWillBeSent" {
            return None;
        }
        let params = &event["params"];
        let [url, page] = [&params["request"]["url"], &params["documentURL"]];
        Some(Self { url: url.as_str()?.to_owned(), page: page.as_str()?.to_owned() })
    }
}

/// The URL without the place in the page.
fn file_of(url: &str) -> &str {
    url.split('#').next().unwrap_or_default()
}
