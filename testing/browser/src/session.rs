//! A session with the browser's driver, in the words of the W3C's `WebDriver`: each command is an
//! HTTP request with JSON, and so is its answer.
//!
//! The crates `fantoccini` and `thirtyfour` would replace little more than this file. Both are
//! asynchronous, and each adds tokio and some 40 to 50 other crates to the build of the tests.

use std::time::Duration;

use serde_json::{Value, json};
use thiserror::Error;
use ureq::Agent;

/// Key under which an element's name stands: the standard chose it, so that nothing else has it.
const ELEMENT: &str = "element-6066-11e4-a52e-4f735466cecf";

/// A browser that takes longer for a command hangs.
const TIMEOUT: Duration = Duration::from_mins(2);

/// An open session. It ends with its driver.
#[derive(Debug)]
pub(crate) struct Session {
    agent: Agent,
    url: String,
}

/// Why a command was not carried out.
#[derive(Debug, Error)]
pub(crate) enum Error {
    #[error("the driver does not answer: {0}")]
    NoAnswer(#[from] ureq::Error),
    #[error("the driver's answer is no JSON: {0}")]
    NotJson(#[from] serde_json::Error),
    #[error("{0}")]
    Refused(String),
}

/// An element of the page.
pub(crate) struct Element(String);

impl Element {
    /// As it stands among the arguments of a script or the places of a pointer.
    pub(crate) fn to_json(&self) -> Value {
        json!({ ELEMENT: self.0 })
    }
}

impl Session {
    /// Starts a browser with these options, by the driver at the URL `driver`.
    ///
    /// # Errors
    /// When the driver refuses or does not answer, as for every command.
    pub(crate) fn new(driver: &str, capabilities: &Value) -> Result<Self, Error> {
        let config = Agent::config_builder().http_status_as_error(false);
        // The driver is on this machine, whatever proxy the environment names.
        let config = config.timeout_global(Some(TIMEOUT)).proxy(None);
        let agent = config.build().new_agent();
        let mut session = Self { agent, url: format!("{driver}/session") };
        let wanted = json!({"capabilities": {"alwaysMatch": capabilities}});
        let made = session.post("", wanted)?;
        let id = made["sessionId"].as_str().expect("a session has a name");
        session.url = format!("{}/{id}", session.url);
        Ok(session)
    }

    /// Sends a command, such as `/url`.
    pub(crate) fn post(&self, command: &str, body: Value) -> Result<Value, Error> {
        let request = self.agent.post(format!("{}{command}", self.url));
        let request = request.content_type("application/json; charset=utf-8");
        answer(request.send(body.to_string()))
    }

    /// Asks for something, such as `/title`.
    pub(crate) fn get(&self, what: &str) -> Result<Value, Error> {
        answer(self.agent.get(format!("{}{what}", self.url)).call())
    }

    /// The elements that a CSS selector selects.
    pub(crate) fn elements(&self, selector: &str) -> Result<Vec<Element>, Error> {
        let found = self.post("/elements", json!({"using": "css selector", "value": selector}))?;
        let names = found.as_array().into_iter().flatten().filter_map(|of| of[ELEMENT].as_str());
        Ok(names.map(|name| Element(name.to_owned())).collect())
    }

    /// Asks for something of an element: `text`.
    pub(crate) fn get_of(&self, element: &Element, what: &str) -> Result<Value, Error> {
        self.get(&format!("/element/{}/{what}", element.0))
    }

    /// Does something to an element: `click`.
    pub(crate) fn post_to(
        &self,
        element: &Element,
        command: &str,
        body: Value,
    ) -> Result<Value, Error> {
        self.post(&format!("/element/{}/{command}", element.0), body)
    }
}

/// The value that the driver has answered with.
fn answer(answer: Result<ureq::http::Response<ureq::Body>, ureq::Error>) -> Result<Value, Error> {
    /// Bytes; logs of a page with much in it are long.
    const MOST: u64 = 1 << 30;
    let mut answer = answer?;
    let text = answer.body_mut().with_config().limit(MOST).read_to_string()?;
    let mut json: Value = serde_json::from_str(&text)?;
    let value = json["value"].take();
    if answer.status().is_success() {
        Ok(value)
    } else {
        Err(Error::Refused(format!("{}: {}", value["error"], value["message"])))
    }
}
