//! Texts of events that are fields, `index=5 term=3 command=103`: the value of the last may hold
//! spaces.

use std::fmt;
use std::str::FromStr;

/// The value of a field, and all that comes after it.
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

/// The value of a field that holds no spaces.
pub fn value<T: FromStr>(text: &str, name: &str) -> Option<T> {
    rest(text, name)?.split(' ').next()?.parse().ok()
}

/// A command that a leader has accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Accepted<C> {
    /// Place of the command in the log, from 1.
    pub index: u64,
    /// The leader's term.
    pub term: u64,
    /// The command.
    pub command: C,
}

impl<C: fmt::Display> fmt::Display for Accepted<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index={} term={} command={}", self.index, self.term, self.command)
    }
}

impl<'a> Accepted<&'a str> {
    /// Reads the text of an event; none when a field is missing.
    pub fn read(text: &'a str) -> Option<Self> {
        let (index, term) = (value(text, "index")?, value(text, "term")?);
        Some(Self { index, term, command: rest(text, "command")? })
    }
}

/// A command that a server has applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Applied<C> {
    /// Place of the command in the log, from 1.
    pub index: u64,
    /// The command.
    pub command: C,
}

impl<C: fmt::Display> fmt::Display for Applied<C> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index={} command={}", self.index, self.command)
    }
}

impl<'a> Applied<&'a str> {
    /// Reads the text of an event; none when a field is missing.
    pub fn read(text: &'a str) -> Option<Self> {
        Some(Self { index: value(text, "index")?, command: rest(text, "command")? })
    }
}

/// A request: `to=2`, and then the message as its lab writes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request<M> {
    /// The server that is asked, from 0.
    pub to: usize,
    /// For what.
    pub message: M,
}

impl<M: fmt::Display> fmt::Display for Request<M> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "to={} {}", self.to, self.message)
    }
}

impl<M: FromStr> Request<M> {
    /// Reads the text of an event; none when a field is missing.
    pub fn read(text: &str) -> Option<Self> {
        Some(Self { to: value(text, "to")?, message: text.split_once(' ')?.1.parse().ok()? })
    }
}

/// A request or a reply that is shown as it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Text<'a>(pub &'a str);

impl fmt::Display for Text<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "rpc=other text={}", self.0)
    }
}

impl<'a> Text<'a> {
    /// Reads such a message; none for any other.
    pub fn read(text: &'a str) -> Option<Self> {
        text.strip_prefix("rpc=other text=").map(Self)
    }
}

/// The name and the group of a server or client, in the event that starts it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lane<'a> {
    /// Servers with the same number replicate one log. It is 0 where there is only one group.
    pub group: usize,
    /// What people call it: `server 100/2`, `Coordinator`.
    pub name: &'a str,
}

impl fmt::Display for Lane<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "group={} name={}", self.group, self.name)
    }
}

impl<'a> Lane<'a> {
    /// Reads the text of an event; none when a field is missing.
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
    /// Reads the text of an event.
    pub fn read(text: &'a str) -> Self {
        Self(text.strip_prefix("step ").unwrap_or(text))
    }
}

/// The name of the server with this number, from 0. The labels of its threads begin with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServerName(pub usize);

impl fmt::Display for ServerName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "server {}", self.0)
    }
}

impl ServerName {
    /// The server or client of the thread with this label, `server 2/ticker`; none for a thread of
    /// the test.
    pub fn of_thread(label: &str) -> Option<Self> {
        // A test's own thread may be called `client 2`.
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
        fn what_is_written_is_read(index: u64, term: u64, command: String) {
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
    fn what_lacks_a_field_is_not_read() {
        assert_eq!(Applied::read(""), None);
        assert_eq!(Applied::read("index=x command=1"), None);
        assert_eq!(Accepted::read("index=1 command=1"), None);
    }
}
