//! Scenarios in words, and how they are read.
//!
//! ```text
//! servers 5; latency 2ms; delay 27ms; loss 10%; reply-loss 5%; late 60%; hangs; apply 300ms;
//! until 8s;
//! 0.5 submit; 0.52 submit all x3; 0.9 crash leader; 1.2 restart others; 1.25 start; 1.3 start 2;
//! 2 disconnect 0; 2.5 connect all; 3 partition leader 1 | 2; 3.5 cut 0 to leader; 4 heal
//! ```
//!
//! Parts are separated by semicolons and may stand in any order. A part that begins with a number
//! is an event, at that many seconds. `submit` alone goes to the leader; `start` and `connect`
//! alone mean the server that has been away the longest. `restart voter` waits for the next server
//! that votes, and restarts it at once. `crash saver 2` waits for the first server that saves
//! twice. `docs/explore.md` has every word.

mod display;
mod words;

use std::str::FromStr;

use thiserror::Error;

pub use self::words::is_role;
use self::words::{WHOM, Words};
use crate::event::{Event, Millis, Victim};
use crate::network::{MAX_MS, Network};
use crate::{MAX_CLIENTS, MAX_EVENTS, MAX_SERVERS, MAX_VALUE_BYTES, Scenario};

/// A scenario that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum ParseError {
    /// A word is wrong.
    #[error("`{word}` in `{part}`: expected {expected}")]
    Word {
        /// The word; empty where one is missing.
        word: String,
        /// The part in which it stands.
        part: String,
        /// Description of what would be right.
        expected: String,
    },
    /// A part ends too early.
    #[error("`{part}` ends too early: expected {expected}")]
    Missing {
        /// The part.
        part: String,
        /// Description of what should follow.
        expected: String,
    },
    /// A part that must be there is not.
    #[error("a scenario needs `{0}`")]
    Lacks(&'static str),
    /// A setting stands there twice.
    #[error("`{0}` stands there twice")]
    Twice(String),
    /// An event names a server that there is not.
    #[error("`{part}`: there is no server {server}; with {servers} servers the last is \
             {}", servers - 1)]
    NoSuchServer {
        /// The event.
        part: String,
        /// The number in it.
        server: usize,
        /// How many servers there are.
        servers: usize,
    },
    /// An event names a client that there is not.
    #[error("`{part}` needs `clients {needed}` or more; the first client is `c0`")]
    NoSuchClient {
        /// The event.
        part: String,
        /// How many clients it needs.
        needed: usize,
    },
    /// An event comes too late.
    #[error("`{part}` comes after the end of the safety phase, `until {until}s`")]
    TooLate {
        /// The event.
        part: String,
        /// The end.
        until: Millis,
    },
    /// Too many events.
    #[error("{0} events are too many: {MAX_EVENTS} at most")]
    TooMany(usize),
}

impl FromStr for Scenario {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        let mut reader = Settings::default();
        let mut events = Vec::new();
        for part in text.split(';').map(str::trim).filter(|part| !part.is_empty()) {
            let mut words = Words::new(part);
            if part.starts_with(|first: char| first.is_ascii_digit()) {
                events.push((words.event()?, part));
            } else {
                reader.take(&mut words)?;
            }
            words.end()?;
        }
        let servers = reader.servers.ok_or(ParseError::Lacks("servers N"))?;
        let until = reader.until.ok_or(ParseError::Lacks("until SECONDS"))?;
        if events.len() > MAX_EVENTS {
            return Err(ParseError::TooMany(events.len()));
        }
        for (event, part) in &events {
            check(event, part, servers, reader.clients, until)?;
        }
        let mut events: Vec<Event> = events.into_iter().map(|(event, _)| event).collect();
        events.sort_by_key(|event| event.at);
        let Settings { contract, clients, value_bytes, network, apply_ms, snapshots, .. } = reader;
        Ok(Self {
            contract,
            servers,
            clients,
            value_bytes,
            network,
            apply_ms,
            snapshots,
            until,
            events,
        })
    }
}

impl Scenario {
    /// Checks that it names no role but these. Only its lab knows them, so reading accepts any.
    ///
    /// # Errors
    /// For the first event with another role.
    #[doc(hidden)]
    pub fn check_roles(&self, roles: &[&str]) -> Result<(), ParseError> {
        let is_unknown = |it: &Victim| matches!(it, Victim::Role(role) if !roles.contains(role));
        for event in &self.events {
            if let Some(unknown) = event.action.victims().into_iter().find(is_unknown) {
                let own = roles.iter().rev();
                let expected = own.fold(WHOM.to_owned(), |rest, role| format!("`{role}`, {rest}"));
                let (word, part) = (unknown.to_string(), event.to_string());
                return Err(ParseError::Word { word, part, expected });
            }
        }
        Ok(())
    }
}

fn check(
    event: &Event,
    part: &str,
    servers: usize,
    clients: usize,
    until: Millis,
) -> Result<(), ParseError> {
    if let Some(server) = event.action.servers().into_iter().find(|server| *server >= servers) {
        return Err(ParseError::NoSuchServer { part: part.to_owned(), server, servers });
    }
    if !event.action.fits(servers, clients) {
        let needed = event.action.clients().into_iter().max().unwrap_or(0).saturating_add(1);
        return Err(ParseError::NoSuchClient { part: part.to_owned(), needed });
    }
    if event.at > until {
        return Err(ParseError::TooLate { part: part.to_owned(), until });
    }
    Ok(())
}

/// Settings of a scenario: everything beside its events.
#[derive(Default)]
struct Settings<'a> {
    contract: Option<String>,
    servers: Option<usize>,
    clients: usize,
    value_bytes: u32,
    until: Option<Millis>,
    network: Network,
    apply_ms: u32,
    snapshots: u32,
    seen: Vec<&'a str>,
}

impl<'a> Settings<'a> {
    fn take(&mut self, words: &mut Words<'a>) -> Result<(), ParseError> {
        let name = words.next("a setting")?;
        if self.seen.contains(&name) {
            return Err(ParseError::Twice(name.to_owned()));
        }
        self.seen.push(name);
        match name {
            "contract" => self.contract = Some(words.name("the kind of a contract: `kv`")?),
            "servers" => self.servers = Some(words.number(MAX_SERVERS)?),
            "clients" => self.clients = words.number(MAX_CLIENTS)?,
            "values" => self.value_bytes = words.figure("B", MAX_VALUE_BYTES)?,
            "until" => self.until = Some(words.until()?),
            "latency" => self.network.latency_ms = words.figure("ms", MAX_MS)?,
            "delay" => self.network.delay_ms = words.figure("ms", MAX_MS)?,
            "loss" => self.network.loss = words.figure("%", 100)?,
            "reply-loss" => self.network.reply_loss = words.figure("%", 100)?,
            "late" => self.network.late = words.figure("%", 100)?,
            "duplicate" => self.network.duplicate = words.figure("%", 100)?,
            "hangs" => self.network.hangs = true,
            "snapshots" => {
                let expected = "the number of commands between two snapshots";
                let word = words.next(expected)?;
                self.snapshots = word.parse().map_err(|_| words.wrong(word, expected))?;
            }
            "apply" => self.apply_ms = words.figure("ms", MAX_MS)?,
            _ => {
                return Err(words.wrong(
                    name,
                    "`servers`, `clients`, `contract`, `latency`, `delay`, `loss`, `reply-loss`, \
                     `late`, `duplicate`, `hangs`, `apply`, `snapshots`, `values`, `until`, or a \
                     time and an event",
                ));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests;
