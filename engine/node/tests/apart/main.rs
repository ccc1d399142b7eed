//! Tests that two node processes (incarnations) that are forked from one template process cannot
//! exchange information. One incarnation tries to signal the other over each inter-process channel
//! of the operating system.
//!
//! With the isolation that nodes get, the receiver must observe nothing. As a control, the receiver
//! must observe the signal without isolation, unless the template itself has closed the channel.
//!
//! This binary has three roles: the *test*, the *template* process that the test starts, and each
//! *incarnation* that is forked from the template.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "it lives outside every world: it starts processes"
)]

mod channels;
mod lives;

use std::process::ExitCode;

use libtest_mimic::{Arguments, Trial};

use channels::{CHANNELS, Channel};
use lives::{Isolation, TemplateProcess};

fn main() -> ExitCode {
    if let Some(isolation) = Isolation::from_env() {
        return lives::run_template(isolation);
    }
    let trials = CHANNELS.iter().flat_map(|channel| {
        Isolation::ALL.map(|isolation| {
            Trial::test(format!("{isolation}::{}", channel.name), move || {
                let (before, after) = observe_before_and_after(channel, isolation);
                match (channel.is_closed(isolation), before == after) {
                    (true, true) | (false, false) => Ok(()),
                    (true, false) => Err(format!("it learned {after}, after {before}").into()),
                    (false, true) => Err(format!("nothing was told: {before} is all").into()),
                }
            })
        })
    });
    libtest_mimic::run(&Arguments::from_args(), trials.collect()).exit_code()
}

/// Returns the values that the receiving incarnation observes on `channel` before and after the
/// other incarnation sends a signal.
fn observe_before_and_after(channel: &Channel, isolation: Isolation) -> (i64, i64) {
    let mut template = TemplateProcess::start(isolation);
    let (mut sender, mut receiver) = (template.fork_incarnation(), template.fork_incarnation());
    let before = receiver.use_channel(channel.name, false, sender.pid);
    sender.use_channel(channel.name, true, receiver.pid);
    (before, receiver.use_channel(channel.name, false, sender.pid))
}
