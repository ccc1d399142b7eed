//! Lets a test read a page, simulate user input, and list the page's errors and network requests.
//!
//! All methods block until the browser responds. They panic if the browser does not respond or if
//! an element does not exist, since a test cannot recover from either. Elements are specified by
//! CSS selectors.

use std::fs;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use crate::axe;
use crate::chromium::{BrowserPool, Chromium};
use crate::session::{Element, Error, Session};
use crate::tools::BrowserTools;

/// Maximum time that [`Page::until`] waits. The timeout is long because busy machines are slow.
const TIMEOUT: Duration = Duration::from_secs(30);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The window size and the colour scheme with which a page is displayed.
#[derive(Clone, Copy, Debug)]
pub struct Appearance {
    /// Width of the window, in CSS pixels.
    pub width: u32,
    /// Height of the window, in CSS pixels.
    pub height: u32,
    /// Whether the system prefers a dark colour scheme.
    pub dark: bool,
    /// Whether the page may scroll smoothly. A smooth scroll still moves the page for a frame after
    /// it is cancelled, so a later click could miss its element.
    pub has_motion: bool,
}

impl Appearance {
    /// A laptop screen with a light colour scheme.
    pub const LAPTOP: Self = Self { width: 1280, height: 900, dark: false, has_motion: false };
    /// A small phone screen with a light colour scheme.
    pub const PHONE: Self = Self { width: 360, height: 740, dark: false, has_motion: false };

    /// Returns this appearance with a dark colour scheme.
    #[must_use]
    pub const fn dark(self) -> Self {
        Self { dark: true, ..self }
    }

    /// Returns this appearance with smooth scrolling.
    #[must_use]
    pub const fn with_motion(self) -> Self {
        Self { has_motion: true, ..self }
    }
}

/// An open page. The page has exclusive use of its browser until it is dropped.
pub struct Page {
    /// The browser that displays the page. This is `Some` until the page is dropped.
    browser: Option<Chromium>,
    /// The pool to which the browser is returned when the page is dropped.
    browser_pool: BrowserPool,
    axe_script: String,
    /// The `file://` URL of the page.
    file_url: String,
}

impl Drop for Page {
    fn drop(&mut self) {
        // Do not reuse the browser after a test failure, because its state is unknown.
        if let (Some(browser), false) = (self.browser.take(), thread::panicking()) {
            self.browser_pool.put(browser);
        }
    }
}

impl Page {
    /// Opens the HTML file `file` in a browser. Reuses an idle browser if there is one.
    pub fn open(tools: &BrowserTools, file: &Path, appearance: Appearance) -> Self {
        let file = fs::canonicalize(file).expect("the page's file");
        let file_url = format!("file://{}", file.display());
        let axe_script = fs::read_to_string(&tools.axe).expect("axe-core");
        let (browser, browser_pool) = (tools.browser_pool.take(), tools.browser_pool.clone());
        let is_reused = browser.is_some();
        let browser = Some(browser.unwrap_or_else(|| Chromium::start(tools)));
        let mut page = Self { browser, browser_pool, axe_script, file_url };
        if is_reused {
            page.reset_browser();
        }
        page.dress(appearance);
        page.post("/url", json!({"url": page.file_url}));
        // The browser escapes some characters of the path, such as spaces.
        let url = json_string(&page.unwrap_response(page.session().get("/url")));
        strip_fragment(&url).clone_into(&mut page.file_url);
        page
    }

    /// Clears the settings, stored data and logs that the previous page left in the browser.
    fn reset_browser(&self) {
        self.post("/url", json!({"url": "about:blank"}));
        self.send_devtools_command("Emulation.setScriptExecutionDisabled", json!({"value": false}));
        self.send_devtools_command("Browser.resetPermissions", json!({}));
        let clear_params = json!({"origin": "file://", "storageTypes": "all"});
        self.send_devtools_command("Storage.clearDataForOrigin", clear_params);
        self.take_log("browser");
        self.take_log("performance");
    }

    fn session(&self) -> &Session {
        &self.browser.as_ref().expect("it is there until the end").session
    }

    /// Reloads the page with JavaScript disabled.
    pub fn reload_without_scripts(&self) {
        self.send_devtools_command("Emulation.setScriptExecutionDisabled", json!({"value": true}));
        self.reload();
    }

    /// Reloads the page.
    pub fn reload(&self) {
        self.post("/refresh", json!({}));
    }

    /// Loads the page afresh, with `fragment` after the `#` of its URL.
    pub fn load_with_fragment(&self, fragment: &str) {
        self.post("/url", json!({"url": "about:blank"}));
        self.post("/url", json!({"url": format!("{}#{fragment}", self.file_url)}));
    }

    /// Navigates to an empty page, and then presses the browser's Back button.
    pub fn leave_and_go_back(&self) {
        self.post("/url", json!({"url": "about:blank"}));
        self.post("/back", json!({}));
    }

    /// Clicks the link `selector`, reads the text of the target page, and navigates back. Returns
    /// that text.
    pub fn visit(&self, selector: &str) -> String {
        self.click(selector);
        let has_left = |page: &Self| {
            json_string(&page.unwrap_response(page.session().get("/url"))) != page.file_url
        };
        self.until("the link is followed", has_left);
        let target_text = self.text("body");
        self.post("/back", json!({}));
        target_text
    }

    /// Sets the window size, the colour scheme and the preference for motion.
    pub fn dress(&self, appearance: Appearance) {
        let Appearance { width, height, dark, has_motion } = appearance;
        let metrics =
            json!({"width": width, "height": height, "deviceScaleFactor": 1, "mobile": false});
        self.send_devtools_command("Emulation.setDeviceMetricsOverride", metrics);
        let scheme = if dark { "dark" } else { "light" };
        let motion = if has_motion { "no-preference" } else { "reduce" };
        let media = json!({"features": [
            {"name": "prefers-color-scheme", "value": scheme},
            {"name": "prefers-reduced-motion", "value": motion},
        ]});
        self.send_devtools_command("Emulation.setEmulatedMedia", media);
    }

    fn send_devtools_command(&self, command: &str, params: Value) {
        self.post("/goog/cdp/execute", json!({"cmd": command, "params": params}));
    }

    /// Unwraps a response of the browser. On an error, panics with the URL of the page.
    fn unwrap_response<T>(&self, response: Result<T, Error>) -> T {
        response.unwrap_or_else(|error| panic!("{}: {error}", self.file_url))
    }

    fn post(&self, command: &str, body: Value) -> Value {
        self.unwrap_response(self.session().post(command, body))
    }

    fn element(&self, selector: &str) -> Element {
        let first = self.unwrap_response(self.session().elements(selector)).into_iter().next();
        first.unwrap_or_else(|| panic!("{}: there is no element {selector}", self.file_url))
    }

    /// Returns the number of visible elements that match `selector`.
    pub fn count(&self, selector: &str) -> usize {
        let elements = self.unwrap_response(self.session().elements(selector));
        let is_visible = |element: &&Element| {
            self.unwrap_response(self.session().get_for_element(element, "displayed"))
                == json!(true)
        };
        elements.iter().filter(is_visible).count()
    }

    /// Returns the visible text of the first element that matches `selector`.
    pub fn text(&self, selector: &str) -> String {
        json_string(
            &self.unwrap_response(self.session().get_for_element(&self.element(selector), "text")),
        )
    }

    /// Returns the title of the page.
    pub fn title(&self) -> String {
        json_string(&self.unwrap_response(self.session().get("/title")))
    }

    /// Clicks the first element that matches `selector`.
    pub fn click(&self, selector: &str) {
        self.unwrap_response(self.session().post_for_element(
            &self.scroll_into_view(selector),
            "click",
            json!({}),
        ));
    }

    /// Scrolls an element to the middle of the window, without animation, and returns the element.
    fn scroll_into_view(&self, selector: &str) -> Element {
        const SCROLL: &str = "arguments[0].scrollIntoView({block: 'center', behavior: 'instant'})";
        let element = self.element(selector);
        self.post("/execute/sync", json!({"script": SCROLL, "args": [element.to_json()]}));
        element
    }

    /// Types `keys` into the first element that matches `selector`.
    pub fn type_into(&self, selector: &str, keys: &str) {
        self.unwrap_response(self.session().post_for_element(
            &self.element(selector),
            "value",
            json!({"text": keys}),
        ));
    }

    /// Presses and releases each key in `keys`. The focused element receives the events.
    pub fn press(&self, keys: &str) {
        let key_events = |key: char| {
            ["keyDown", "keyUp"].map(|event_type| json!({"type": event_type, "value": key}))
        };
        let actions: Vec<Value> = keys.chars().flat_map(key_events).collect();
        self.perform_actions(json!({"type": "key", "id": "keys", "actions": actions}));
    }

    /// Moves the mouse to the centre of the first element that matches `selector`.
    pub fn hover(&self, selector: &str) {
        let origin = self.scroll_into_view(selector).to_json();
        let actions = [json!({"type": "pointerMove", "origin": origin, "x": 0, "y": 0})];
        self.perform_actions(json!({"type": "pointer", "id": "mouse", "actions": actions}));
    }

    /// Drags an element from its centre by `offset` pixels. The mouse moves in small steps, as with
    /// a real user.
    pub fn drag(&self, selector: &str, offset: (i64, i64)) {
        const STEPS: i64 = 10;
        let move_to = |origin: Value, (x, y): (i64, i64)| {
            let kind = "pointerMove";
            json!({"type": kind, "duration": 20, "origin": origin, "x": x, "y": y})
        };
        let step = move_to("pointer".into(), (offset.0 / STEPS, offset.1 / STEPS));
        let mut actions = vec![
            move_to(self.scroll_into_view(selector).to_json(), (0, 0)),
            json!({"type": "pointerDown", "button": 0}),
        ];
        actions.extend((0..STEPS).map(|_| step.clone()));
        actions.push(json!({"type": "pointerUp", "button": 0}));
        self.perform_actions(json!({"type": "pointer", "id": "mouse", "actions": actions}));
    }

    /// Performs the `WebDriver` actions of one input device, such as the keyboard or the mouse.
    fn perform_actions(&self, device: Value) {
        self.post("/actions", json!({"actions": [device]}));
    }

    /// Runs a script, such as `return document.title`, and returns its result.
    pub fn eval(&self, script: &str) -> Value {
        self.post("/execute/sync", json!({"script": script, "args": []}))
    }

    /// Runs an asynchronous script. Returns the value that the script passes to the callback
    /// `done`, which is the script's last argument.
    pub fn eval_async(&self, script: &str) -> Value {
        self.post("/execute/async", json!({"script": script, "args": []}))
    }

    /// Waits until `condition` returns `true`. Panics with `description` after a timeout.
    pub fn until(&self, description: &str, condition: impl Fn(&Self) -> bool) {
        let start = Instant::now();
        while !condition(self) {
            assert!(
                start.elapsed() < TIMEOUT,
                "{}: not within {TIMEOUT:?}: {description}",
                self.file_url
            );
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Grants the page permission to read and write the clipboard, and then clears the clipboard.
    pub fn allow_clipboard(&self) {
        let permissions = json!({"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]});
        self.send_devtools_command("Browser.grantPermissions", permissions);
        let clear_script = "const done = arguments[arguments.length - 1]; \
                     navigator.clipboard.writeText('').then(done, done)";
        self.eval_async(clear_script);
    }

    /// Returns the text in the clipboard.
    pub fn clipboard(&self) -> String {
        let script = "const done = arguments[arguments.length - 1]; \
             navigator.clipboard.readText().then(done, error => done('unreadable: ' + error));";
        self.eval_async(script).as_str().unwrap_or_default().to_owned()
    }

    /// Returns the warnings and errors that were logged to the browser's console since the previous
    /// call.
    pub fn complaints(&self) -> Vec<String> {
        let is_complaint = |line: &&Value| line["level"] == "WARNING" || line["level"] == "SEVERE";
        let log = self.take_log("browser");
        log.iter().filter(is_complaint).map(|line| json_string(&line["message"])).collect()
    }

    /// Returns the entries that were added to a browser log since that log was last read. `name` is
    /// `browser` or `performance`.
    fn take_log(&self, name: &str) -> Vec<Value> {
        let log = self.post("/se/log", json!({"type": name}));
        log.as_array().cloned().unwrap_or_default()
    }

    /// Returns the URLs that the page has requested since the previous call. Omits the page's own
    /// file and `data:`, `blob:` and `about:` URLs.
    pub fn requests(&self) -> Vec<String> {
        let log = self.take_log("performance");
        let requests =
            log.iter().filter_map(|line| Request::from_event(&json_string(&line["message"])));
        // Filter by page, because the browser's start page also makes many requests.
        let page_requests =
            requests.filter(|request| strip_fragment(&request.page_url) == self.file_url);
        let urls = page_requests.map(|request| request.url);
        let is_internal = |url: &String| {
            let internal_schemes = ["data:", "blob:", "about:"];
            strip_fragment(url) == self.file_url
                || internal_schemes.iter().any(|scheme| url.starts_with(scheme))
        };
        urls.filter(|url| !is_internal(url)).collect()
    }

    /// Returns the serious accessibility violations that axe-core finds in the current state of the
    /// page.
    pub fn barriers(&self) -> Vec<String> {
        if self.eval("return !window.axe") == json!(true) {
            self.eval(&self.axe_script);
        }
        axe::serious_violations(&self.eval_async(axe::RUN_SCRIPT))
    }

    /// Returns whether the page is wider than the window, so that the user must scroll
    /// horizontally.
    pub fn is_too_wide(&self) -> bool {
        let script = "return document.documentElement.scrollWidth > window.innerWidth";
        self.eval(script) == Value::Bool(true)
    }

    /// Saves a PNG screenshot to `file`, for manual inspection.
    pub fn picture(&self, file: &Path) {
        let picture = json_string(&self.unwrap_response(self.session().get("/screenshot")));
        let png = BASE64_STANDARD.decode(picture).expect("a picture");
        fs::write(file, png).expect("written");
    }
}

/// Returns the string in a JSON response of the driver, or an empty string if `value` is not a
/// string.
fn json_string(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// A network request that a page made.
struct Request {
    url: String,
    /// The URL of the page that made the request.
    page_url: String,
}

impl Request {
    /// Parses an event from the browser's performance log. Returns `None` if the event is not a
    /// request.
    fn from_event(event: &str) -> Option<Self> {
        let event: Value = serde_json::from_str(event).ok()?;
        let event = &event["message"];
        if event["method"] != "Network.requestWillBeSent" {
            return None;
        }
        let params = &event["params"];
        let [url, page_url] = [&params["request"]["url"], &params["documentURL"]];
        Some(Self { url: url.as_str()?.to_owned(), page_url: page_url.as_str()?.to_owned() })
    }
}

/// Returns `url` without its fragment (the part from `#` on).
fn strip_fragment(url: &str) -> &str {
    url.split('#').next().unwrap_or_default()
}
