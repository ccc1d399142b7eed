//! The process that confines itself and becomes the program.

use std::convert::Infallible;
use std::env::ArgsOs;
use std::ffi::OsString;
use std::os::unix::process::CommandExt;
use std::process::{Command, exit};
use std::sync::atomic::{AtomicBool, Ordering};

use crate::Error;
use crate::order::{LAUNCH, Order, PROBE};

/// Exit status of a launcher that could not do what it was told. The token in its message is what
/// tells it from a program's own.
const REFUSED: i32 = 125;

/// Whether this binary can be a launcher.
static READY: AtomicBool = AtomicBool::new(false);

/// Becomes a confined program if that is what this process was started for. Call it first in
/// `main`: a binary that does not cannot confine anything ([`Sandbox::new`](crate::Sandbox::new)
/// says so).
pub fn launch_if_asked() {
    READY.store(true, Ordering::Relaxed);
    let mut words = std::env::args_os();
    match words.nth(1) {
        Some(word) if word == LAUNCH => launch(words),
        Some(word) if word == PROBE => probe(words),
        _ => {}
    }
}

/// Whether [`launch_if_asked`] was called.
pub(crate) fn is_ready() -> bool {
    READY.load(Ordering::Relaxed)
}

fn launch(mut words: ArgsOs) -> ! {
    let order = read(words.next().unwrap_or_default().as_encoded_bytes());
    let program = words.next().unwrap_or_default();
    let Err(why) = become_confined(&order, program, words);
    refuse(&order, &why)
}

/// Confines this process for good, as the order that came with its
/// [command](crate::Job::command_of_ours) says; or ends it. It must have one thread.
pub fn obey(order: &str) {
    let order = read(order.as_bytes());
    if let Err(why) = confine(&order) {
        refuse(&order, &why);
    }
}

/// Like [`obey`], in a fork of a process that has obeyed the same order with
/// [a fork server's rules](crate::Rules::for_fork_server). It gives up what only the server needs.
pub fn obey_in_fork(order: &str) {
    let order = read(order.as_bytes());
    #[cfg(target_os = "linux")]
    if let Err(why) = crate::linux::confine_fork(&order) {
        refuse(&order, &why);
    }
}

/// Like [`obey`], for a fork server whose forks only take on limits, which is faster. It can then
/// start a process only as its own sibling, which the standard library has no function for.
#[doc(hidden)]
pub fn obey_for_forks(order: &str) {
    obey(order);
    let order = read(order.as_bytes());
    #[cfg(target_os = "linux")]
    if let Err(why) = crate::linux::keep_to_siblings(&order) {
        refuse(&order, &why);
    }
}

fn read(order: &[u8]) -> Order {
    serde_json::from_slice(order).unwrap_or_else(|error| {
        eprintln!("no order to confine a program: {error}");
        exit(REFUSED)
    })
}

fn refuse(order: &Order, why: &Error) -> ! {
    eprintln!("{} {why}", order.token);
    exit(REFUSED)
}

/// Only returns with why it is impossible.
fn become_confined(order: &Order, program: OsString, words: ArgsOs) -> Result<Infallible, Error> {
    crate::inherited::close();
    confine(order)?;
    let error = Command::new(&program).args(words).exec();
    Err(Error::Program { program, error })
}

#[cfg(target_os = "linux")]
fn confine(order: &Order) -> Result<(), Error> {
    crate::linux::confine(order)
}

#[cfg(not(target_os = "linux"))]
fn confine(_order: &Order) -> Result<(), Error> {
    Ok(())
}

fn probe(mut words: ArgsOs) -> ! {
    let id = words.next().and_then(|word| word.to_str()?.parse().ok());
    let found = serde_json::to_string(&try_all(id)).expect("always JSON");
    println!("{found}");
    exit(0)
}

#[cfg(target_os = "linux")]
fn try_all(id: Option<u32>) -> crate::order::Found {
    crate::linux::probe(id)
}

#[cfg(not(target_os = "linux"))]
fn try_all(_id: Option<u32>) -> crate::order::Found {
    crate::order::Found::nothing(crate::protection::NotInForce::OtherSystem)
}
