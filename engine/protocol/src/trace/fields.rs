//! Formats and parses event texts that consist of `name=value` fields, such as
//! `index=5 term=3 command=103`. Only the value of the last field may contain spaces.

use std::fmt;
use std::str::FromStr;

/// Returns everything after `name=` in `text`, or `None` if there is no such field. Use this for
/// the last field, whose value may contain spaces.
pub fn rest<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    let mut text = text;
    loop {
        let (key, value) = text.split_once('=')?;
        if key == name {
            return Some(value);
        }
        (_, text) = value.split_once(' ')?;
    }
}

/// Parses the value of the field `name`, up to the next space. Returns `None` if the field is
/// missing or invalid.
pub fn value<T: FromStr>(text: &str, name: &str) -> Option<T> {
    rest(text, name)?.split(' ').next()?.parse().ok()
}

/// A command that a leader has accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Accepted<C> {
    /// The command's index in the log, starting at 1.
    pub index: u64,
    /// The leader's term.
    pub term: u64,
    /// The command that the leader accepted.
    pub command: C,
}

impl<C: fmt::Display> fmt::Display for Accepted<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index={} term={} command={}", self.index, self.term, self.command)
    }
}

impl<'a> Accepted<&'a str> {
    /// Parses the text of an `Accept` event. Returns `None` if a field is missing or invalid.
    pub fn read(text: &'a str) -> Option<Self> {
        let (index, term) = (value(text, "index")?, value(text, "term")?);
        Some(Self { index, term, command: rest(text, "command")? })
    }
}

/// A command that a server has applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Applied<C> {
    /// The command's index in the log, starting at 1.
    pub index: u64,
    /// The command that the server applied.
    pub command: C,
}

impl<C: fmt::Display> fmt::Display for Applied<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index={} command={}", self.index, self.command)
    }
}

impl<'a> Applied<&'a str> {
    /// Parses the text of an `Apply` event. Returns `None` if a field is missing or invalid.
    pub fn read(text: &'a str) -> Option<Self> {
        Some(Self { index: value(text, "index")?, command: rest(text, "command")? })
    }
}

/// The text of a `Request` event. It consists of the receiver, such as `to=2`, followed by the
/// message as formatted by the lab.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request<M> {
    /// The zero-based ID of the server that receives the request.
    pub to: usize,
    /// The content of the request.
    pub message: M,
}

impl<M: fmt::Display> fmt::Display for Request<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "to={} {}", self.to, self.message)
    }
}

impl<M: FromStr> Request<M> {
    /// Parses the text of a `Request` event. Returns `None` if a field is missing or invalid.
    pub fn read(text: &str) -> Option<Self> {
        Some(Self { to: value(text, "to")?, message: text.split_once(' ')?.1.parse().ok()? })
    }
}

/// The text of a request or reply that has no structured format and is displayed verbatim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Text<'a>(pub &'a str);

impl fmt::Display for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "rpc=other text={}", self.0)
    }
}

impl<'a> Text<'a> {
    /// Parses a message that starts with `rpc=other text=`. Returns `None` for any other message.
    pub fn read(text: &'a str) -> Option<Self> {
        text.strip_prefix("rpc=other text=").map(Self)
    }
}

/// The name and the group of a server or client, as written in the text of its `Start` event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lane<'a> {
    /// The index of the server's group. Servers in the same group replicate the same log. The index
    /// is 0 if there is only one group.
    pub group: usize,
    /// The display name of the server or client, such as `server 100/2` or `Coordinator`.
    pub name: &'a str,
}

impl fmt::Display for Lane<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "group={} name={}", self.group, self.name)
    }
}

impl<'a> Lane<'a> {
    /// Parses the text of a `Start` event. Returns `None` if a field is missing or invalid.
    pub fn read(text: &'a str) -> Option<Self> {
        Some(Self { group: value(text, "group")?, name: rest(text, "name")? })
    }
}

/// The step that a test has reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Step<'a>(pub &'a str);

impl fmt::Display for Step<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "step {}", self.0)
    }
}

impl<'a> Step<'a> {
    /// Parses the text of a `Step` event.
    pub fn read(text: &'a str) -> Self {
        Self(text.trim_prefix("step "))
    }
}

/// Formats a zero-based server ID as a name, such as `server 2`. The labels of the server's threads
/// start with this name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServerName(pub usize);

impl fmt::Display for ServerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "server {}", self.0)
    }
}

impl ServerName {
    /// Parses the server or client ID from a thread label such as `server 2/ticker`. Returns `None`
    /// for a thread of the test.
    pub fn of_thread(label: &str) -> Option<Self> {
        // Require a `/` after a client's name, because a thread of the test may also be called
        // `client 2`.
        let client = || label.split_once('/')?.0.strip_prefix("client ");
        label.split('/').next()?.strip_prefix("server ").or_else(client)?.parse().ok().map(Self)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn trace_fields_round_trip_through_text(index: u64, term: u64, command: String) {
            let command = command.as_str();
            let accepted = Accepted { index, term, command };
            let text = accepted.to_string();
            prop_assert_eq!(Accepted::read(&text), Some(accepted));
            let applied = Applied { index, command };
            let text = applied.to_string();
            prop_assert_eq!(Applied::read(&text), Some(applied));
            let lane = Lane { group: index as usize, name: command };
            let text = lane.to_string();
            prop_assert_eq!(Lane::read(&text), Some(lane));
            let text = Step(command).to_string();
            prop_assert_eq!(Step::read(&text), Step(command));
            let server = ServerName(index as usize);
            prop_assert_eq!(ServerName::of_thread(&format!("{server}/{command}")), Some(server));
        }
    }

    #[test]
    fn parser_rejects_missing_or_invalid_trace_fields() {
        assert_eq!(Applied::read(""), None);
        assert_eq!(Applied::read("index=x command=1"), None);
        assert_eq!(Accepted::read("index=1 command=1"), None);
    }
}
