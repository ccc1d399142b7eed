//! The flags of `grader replay --log`.

use std::path::PathBuf;

use anyhow::{Context, Result, bail};
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use reports::trace::model::Level;
use reports::trace::select::Topic;

/// The options that print the log of a replay and filter its events.
#[derive(Clone, Debug, Default, Args)]
pub struct LogArgs {
    /// Show the events of the run, such as its calls, messages and faults
    ///
    /// Use `--log=FILE` to write the log to a file. The log needs the simulated clock, except in
    /// the MapReduce lab.
    #[arg(long, value_name = "FILE", num_args = 0..=1, require_equals = true)]
    #[arg(default_missing_value = "-")]
    pub log: Option<PathBuf>,
    /// Show only these servers, such as `0,2`
    #[arg(long = "server", value_name = "N", requires = "log", value_delimiter = ',')]
    pub servers: Vec<usize>,
    /// Show only the operations, RPCs and commands that mention this key
    ///
    /// The log still shows faults, new leaders and restored snapshots. In a test without a cluster,
    /// KEY can be any whole words of a line, such as `account 3` or `worker 2`.
    #[arg(long, value_name = "KEY", requires = "log", allow_hyphen_values = true)]
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    pub key: Option<String>,
    /// Show only the operations, RPCs and commands of this client
    ///
    /// Use the number that the log shows. Clients are numbered after the servers.
    #[arg(long, value_name = "N", requires = "log")]
    pub client: Option<usize>,
    /// Show only this group of servers and its RPCs, such as `100`
    ///
    /// The first lines of the log list the groups. One word of a group's name is enough.
    #[arg(long, value_name = "NAME", requires = "log")]
    pub group: Option<String>,
    /// Most detailed log level to show [default: debug]
    ///
    /// This applies to the messages that the submission itself logs.
    #[arg(long, requires = "log", value_name = "error|warn|info|debug|trace")]
    #[arg(value_parser = parse_level, hide_possible_values = true)]
    pub level: Option<Level>,
    /// Hide the submission's log messages that have other targets
    ///
    /// In Rust, a message's target is usually the module that logged it, such as `raft::election`.
    /// Printed lines have the target `print`.
    #[arg(long = "target", value_name = "TARGET", requires = "log", value_delimiter = ',')]
    pub targets: Vec<String>,
    /// Start the log at this simulated time, in seconds
    ///
    /// On the screen, a long log normally shows only the part around the failure. Use `--from 0` to
    /// see the whole log.
    #[arg(long, value_name = "SECONDS", requires = "log", allow_hyphen_values = true)]
    #[arg(value_parser = parse_seconds_as_ns)]
    pub from: Option<u64>,
    /// End the log at this simulated time, in seconds
    #[arg(long, value_name = "SECONDS", requires = "log", allow_hyphen_values = true)]
    #[arg(value_parser = parse_seconds_as_ns)]
    pub to: Option<u64>,
    /// Show only these kinds of events
    ///
    /// The kinds are `elections` (roles, terms and votes), `rpcs` (requests and replies), `applies`
    /// (commands that are accepted, committed and applied), `faults` (crashes, disconnections, and
    /// lost or late messages) and `log` (the submission's own log messages).
    #[arg(long, value_name = "TOPIC", requires = "log", value_delimiter = ',')]
    #[arg(value_parser = parse_topic)]
    pub only: Vec<Topic>,
    /// Also show the routine events that are normally hidden
    ///
    /// These events are requests that change nothing, replies that arrive quickly, and the return
    /// of each failed call.
    #[arg(long, requires = "log")]
    pub all: bool,
    /// Width of the log, in characters
    ///
    /// The default is the width of the terminal, or 120 if there is no terminal.
    #[arg(long, value_name = "N", requires = "log", allow_hyphen_values = true)]
    #[arg(value_parser = parse_width)]
    pub width: Option<usize>,
}

/// Parses a finite, non-negative number of seconds and converts it to nanoseconds.
fn parse_seconds_as_ns(text: &str) -> Result<u64> {
    match text.parse::<f64>() {
        Ok(seconds) if seconds.is_finite() && seconds >= 0.0 => Ok((seconds * 1e9).round() as u64),
        _ => bail!("expected a number of seconds, 0 or more"),
    }
}

/// Parses the width of the log, in terminal columns.
fn parse_width(text: &str) -> Result<usize> {
    match text.parse() {
        Ok(columns @ 20..=10_000) => Ok(columns),
        _ => bail!("expected a width from 20 to 10000 characters"),
    }
}

/// Parses the name of a log level, ignoring case.
fn parse_level(text: &str) -> Result<Level> {
    parse_by_name(text, &Level::NAMES)
}

/// Parses the name of an event topic, ignoring case.
fn parse_topic(text: &str) -> Result<Topic> {
    parse_by_name(text, &Topic::NAMES)
}

fn parse_by_name<T: Copy>(text: &str, names: &[(&str, T)]) -> Result<T> {
    let found = names.iter().find(|(name, _)| name.eq_ignore_ascii_case(text));
    found.map(|(_, value)| *value).with_context(|| {
        let names: Vec<&str> = names.iter().map(|(name, _)| *name).collect();
        format!("expected one of {}", names.join(", "))
    })
}
