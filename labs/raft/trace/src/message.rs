//! Formats and parses the requests and replies of Raft servers as `key=value` fields for the trace.

use std::fmt;
use std::str::FromStr;

use protocol::trace::Text;
use protocol::trace::fields::value;

/// The index and term of a log entry, formatted as `index@term`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Position {
    /// Index of the entry, starting at 1. Index 0 is the position before the first entry.
    pub index: u64,
    /// Term of the entry, or 0 for the position before the first entry.
    pub term: u64,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.index, self.term)
    }
}

impl FromStr for Position {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (index, term) = text.split_once('@').ok_or(())?;
        Ok(Self { index: index.parse().map_err(drop)?, term: term.parse().map_err(drop)? })
    }
}

/// The part of a snapshot that one InstallSnapshot request carries (Figure 13).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Chunk {
    /// Byte offset of the chunk within the snapshot.
    pub offset: u64,
    /// Whether this chunk is the last chunk of the snapshot.
    pub done: bool,
}

/// The contents of a request from one server to another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Message {
    /// A RequestVote request.
    Vote {
        /// The candidate's term.
        term: u64,
        /// Position of the last entry in the candidate's log.
        last: Position,
    },
    /// An AppendEntries request. A request without entries is a heartbeat.
    Append {
        /// The leader's term.
        term: u64,
        /// Position of the entry that precedes the new entries.
        prev: Position,
        /// Number of entries in the request.
        entries: u64,
        /// Position of the last entry in the request. Equals [`prev`](Self::Append::prev) if the
        /// request has no entries.
        last: Position,
        /// The leader's commit index.
        commit: u64,
    },
    /// An InstallSnapshot request. Its reply is recorded as a `Reply::Append`.
    Snapshot {
        /// The leader's term.
        term: u64,
        /// Position of the last entry that the snapshot includes.
        last: Position,
        /// The chunk that the request carries, or `None` if the request carries the whole snapshot.
        chunk: Option<Chunk>,
    },
    /// Any other request, such as PreVote or a method that the submission or another lab defines.
    Other {
        /// Name of the method. A description of the arguments may follow the name.
        method: String,
    },
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Vote { term, last } => write!(f, "rpc=vote term={term} last={last}"),
            Self::Append { term, prev, entries, last, commit } => write!(
                f,
                "rpc=append term={term} prev={prev} entries={entries} last={last} commit={commit}"
            ),
            Self::Snapshot { term, last, chunk } => {
                write!(f, "rpc=snapshot term={term} last={last}")?;
                let Some(Chunk { offset, done }) = chunk else { return Ok(()) };
                write!(f, " offset={offset} done={done}")
            }
            Self::Other { method } => Text(method).fmt(f),
        }
    }
}

impl FromStr for Message {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let parse = || {
            Some(match value::<String>(text, "rpc")?.as_str() {
                "vote" => Self::Vote { term: value(text, "term")?, last: value(text, "last")? },
                "append" => Self::Append {
                    term: value(text, "term")?,
                    prev: value(text, "prev")?,
                    entries: value(text, "entries")?,
                    last: value(text, "last")?,
                    commit: value(text, "commit")?,
                },
                "snapshot" => Self::Snapshot {
                    term: value(text, "term")?,
                    last: value(text, "last")?,
                    chunk: value(text, "offset")
                        .zip(value(text, "done"))
                        .map(|(offset, done)| Chunk { offset, done }),
                },
                _ => Self::Other { method: Text::read(text)?.0.to_owned() },
            })
        };
        parse().ok_or(())
    }
}

/// A request together with its recipient, formatted like `to=2 rpc=vote term=3 last=4@2`.
pub type Request = protocol::trace::Request<Message>;

/// A server's reply to a request, formatted like `rpc=vote term=3 granted=true`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// A reply to RequestVote.
    Vote {
        /// The voter's term.
        term: u64,
        /// Whether the vote is granted.
        granted: bool,
    },
    /// A reply to AppendEntries or InstallSnapshot.
    Append {
        /// The follower's term.
        term: u64,
        /// Whether the follower accepted the request.
        success: bool,
        /// Index from which the leader should continue sending entries, or 0 if the reply contains
        /// no such index.
        next: u64,
    },
    /// Any other reply, with its contents described as text.
    Text(String),
    /// Any other reply whose contents are not described, or an error.
    Other,
}

impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Vote { term, granted } => write!(f, "rpc=vote term={term} granted={granted}"),
            Self::Append { term, success, next } => {
                write!(f, "rpc=append term={term} success={success} next={next}")
            }
            Self::Text(text) => Text(text).fmt(f),
            Self::Other => f.write_str("rpc=other"),
        }
    }
}

impl Reply {
    /// Parses a reply from the text of a trace event. Returns `None` if a field is missing or
    /// invalid.
    pub fn read(text: &str) -> Option<Self> {
        Some(match value::<String>(text, "rpc")?.as_str() {
            "vote" => Self::Vote { term: value(text, "term")?, granted: value(text, "granted")? },
            "append" => Self::Append {
                term: value(text, "term")?,
                success: value(text, "success")?,
                next: value(text, "next")?,
            },
            "other" => {
                Text::read(text).map_or(Self::Other, |Text(reply)| Self::Text(reply.to_owned()))
            }
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn positions() -> impl Strategy<Value = Position> {
        any::<(u64, u64)>().prop_map(|(index, term)| Position { index, term })
    }

    fn messages() -> impl Strategy<Value = Message> {
        let vote =
            (any::<u64>(), positions()).prop_map(|(term, last)| Message::Vote { term, last });
        let append = (any::<(u64, u64, u64)>(), positions(), positions()).prop_map(
            |((term, entries, commit), prev, last)| Message::Append {
                term,
                prev,
                entries,
                last,
                commit,
            },
        );
        let other = any::<String>().prop_map(|method| Message::Other { method });
        let chunks = any::<(u64, bool)>().prop_map(|(offset, done)| Chunk { offset, done });
        let snapshot = (any::<u64>(), positions(), proptest::option::of(chunks))
            .prop_map(|(term, last, chunk)| Message::Snapshot { term, last, chunk });
        prop_oneof![vote, append, snapshot, other]
    }

    fn replies() -> impl Strategy<Value = Reply> {
        let vote = any::<(u64, bool)>().prop_map(|(term, granted)| Reply::Vote { term, granted });
        let append = any::<(u64, bool, u64)>().prop_map(|(term, success, next)| Reply::Append {
            term,
            success,
            next,
        });
        prop_oneof![vote, append, any::<String>().prop_map(Reply::Text), Just(Reply::Other)]
    }

    proptest! {
        #[test]
        fn printed_requests_and_replies_parse_back_to_the_same_value(
            to: usize,
            message in messages(),
            reply in replies(),
        ) {
            let request = Request { to, message };
            prop_assert_eq!(Request::read(&request.to_string()), Some(request));
            prop_assert_eq!(Reply::read(&reply.to_string()), Some(reply));
        }

        #[test]
        fn message_parser_does_not_panic_on_arbitrary_text(text: String) {
            let _ = (Request::read(&text), Reply::read(&text));
        }
    }

    #[test]
    fn messages_are_printed_as_key_value_pairs() {
        let (prev, last) = (Position { index: 4, term: 2 }, Position { index: 5, term: 3 });
        let message = Message::Append { term: 3, prev, entries: 1, last, commit: 4 };
        assert_eq!(
            Request { to: 2, message }.to_string(),
            "to=2 rpc=append term=3 prev=4@2 entries=1 last=5@3 commit=4"
        );
        let reply = Reply::Append { term: 3, success: false, next: 2 };
        assert_eq!(reply.to_string(), "rpc=append term=3 success=false next=2");
    }
}
