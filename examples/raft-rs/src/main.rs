//! Wraps the library raft-rs in a server that `grader` can test. The library provides the whole
//! Raft algorithm.
//!
//! | module | purpose |
//! | --- | --- |
//! | `lines` | the JSON lines: events from the grader, and actions of the server |
//! | `server` | passes each event to the library, and turns the library's output into actions |
//! | `wire` | converts the library's messages to the paper's RPCs, which the checkers read |
//! | `storage` | persists the library's log and state in the grader's storage |

mod lines;
mod server;
mod storage;
mod wire;

use std::io::{self, BufWriter, Write};

use anyhow::{Context, Result};

use crate::lines::{Action, Event};
use crate::server::Server;

fn main() -> Result<()> {
    let mut output = BufWriter::new(io::stdout().lock());
    let mut server = None;
    for line in io::stdin().lines() {
        let actions = match serde_json::from_str(&line?)? {
            Event::Init(init) => server.insert(Server::new(init)?).handle_init()?,
            event => server
                .as_mut()
                .context("the first event from the grader must be `init`")?
                .handle(event)?,
        };
        for action in actions.iter().chain([&Action::Done]) {
            serde_json::to_writer(&mut output, action)?;
            writeln!(output)?;
        }
        output.flush()?;
    }
    Ok(())
}
