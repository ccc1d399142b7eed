//! A minimal client for the W3C `WebDriver` protocol. Each command is an HTTP request to the
//! browser's driver. Requests and responses contain JSON.
//!
//! The crates `fantoccini` and `thirtyfour` would replace little more than this file. Both are
//! asynchronous, and each adds tokio and about 40 to 50 other crates to the build of the tests.

use std::time::Duration;

use serde_json::{Value, json};
use thiserror::Error;
use ureq::Agent;

/// The JSON key under which the `WebDriver` standard stores the ID of an element. The value is
/// unusual so that it cannot collide with another key.
const ELEMENT_KEY: &str = "element-6066-11e4-a52e-4f735466cecf";

/// Maximum duration of one command. A browser that takes longer is assumed to hang.
const TIMEOUT: Duration = Duration::from_mins(2);

/// An open `WebDriver` session. The session ends when the driver process exits.
#[derive(Debug)]
pub(crate) struct Session {
    agent: Agent,
    url: String,
}

/// The reason why a `WebDriver` command failed.
#[derive(Debug, Error)]
pub(crate) enum Error {
    #[error("the driver does not answer: {0}")]
    NoAnswer(#[from] ureq::Error),
    #[error("the driver's answer is no JSON: {0}")]
    NotJson(#[from] serde_json::Error),
    #[error("{0}")]
    Refused(String),
}

/// The `WebDriver` ID of an element of the page.
pub(crate) struct Element(String);

impl Element {
    /// Returns the JSON reference to this element, for use as a script argument or as the origin of
    /// a pointer move.
    pub(crate) fn to_json(&self) -> Value {
        json!({ ELEMENT_KEY: self.0 })
    }
}

impl Session {
    /// Asks the driver at the URL `driver_url` to start a browser with the given capabilities.
    ///
    /// # Errors
    /// Fails if the driver rejects the command or does not respond. All other commands can fail in
    /// the same ways.
    pub(crate) fn new(driver_url: &str, capabilities: &Value) -> Result<Self, Error> {
        let config = Agent::config_builder().http_status_as_error(false);
        // Ignore the proxy environment variables, because the driver runs on this machine.
        let config = config.timeout_global(Some(TIMEOUT)).proxy(None);
        let agent = config.build().new_agent();
        let mut session = Self { agent, url: format!("{driver_url}/session") };
        let request_body = json!({"capabilities": {"alwaysMatch": capabilities}});
        let response = session.post("", request_body)?;
        let id = response["sessionId"].as_str().expect("a session has a name");
        session.url = format!("{}/{id}", session.url);
        Ok(session)
    }

    /// Sends a POST command, such as `/url`, and returns its result.
    pub(crate) fn post(&self, command: &str, body: Value) -> Result<Value, Error> {
        let request = self.agent.post(format!("{}{command}", self.url));
        let request = request.content_type("application/json; charset=utf-8");
        parse_response(request.send(body.to_string()))
    }

    /// Sends a GET command, such as `/title`, and returns its result.
    pub(crate) fn get(&self, command: &str) -> Result<Value, Error> {
        parse_response(self.agent.get(format!("{}{command}", self.url)).call())
    }

    /// Returns the elements that match a CSS selector.
    pub(crate) fn elements(&self, selector: &str) -> Result<Vec<Element>, Error> {
        let response =
            self.post("/elements", json!({"using": "css selector", "value": selector}))?;
        let ids = response
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(|element| element[ELEMENT_KEY].as_str());
        Ok(ids.map(|id| Element(id.to_owned())).collect())
    }

    /// Sends a GET command for `element`, such as `text`, and returns its result.
    pub(crate) fn get_for_element(&self, element: &Element, command: &str) -> Result<Value, Error> {
        self.get(&format!("/element/{}/{command}", element.0))
    }

    /// Sends a POST command for `element`, such as `click`, and returns its result.
    pub(crate) fn post_for_element(
        &self,
        element: &Element,
        command: &str,
        body: Value,
    ) -> Result<Value, Error> {
        self.post(&format!("/element/{}/{command}", element.0), body)
    }
}

/// Returns the `value` field of the driver's HTTP response, or an error if the command failed.
fn parse_response(
    response: Result<ureq::http::Response<ureq::Body>, ureq::Error>,
) -> Result<Value, Error> {
    /// Maximum size of a response body. The limit is high because a large page produces long logs.
    const MAX_RESPONSE_BYTES: u64 = 1 << 30;
    let mut response = response?;
    let text = response.body_mut().with_config().limit(MAX_RESPONSE_BYTES).read_to_string()?;
    let mut json: Value = serde_json::from_str(&text)?;
    let value = json["value"].take();
    if response.status().is_success() {
        Ok(value)
    } else {
        Err(Error::Refused(format!("{}: {}", value["error"], value["message"])))
    }
}
