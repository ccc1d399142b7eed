//! The library raft-rs as a server that `grader` can test. All of Raft is the library's.
//!
//! | module | what |
//! | --- | --- |
//! | `lines` | the grader's events and a server's actions |
//! | `server` | gives the library each event, and carries out what it wants done |
//! | `wire` | the library's messages as the RPCs of the paper, which the checkers read |
//! | `storage` | the library's log and state, in the grader's storage |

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
            Event::Init(init) => server.insert(Server::new(init)?).begin()?,
            event => server.as_mut().context("the first event is not `init`")?.handle(event)?,
        };
        for action in actions.iter().chain([&Action::Done]) {
            serde_json::to_writer(&mut output, action)?;
            writeln!(output)?;
        }
        output.flush()?;
    }
    Ok(())
}
