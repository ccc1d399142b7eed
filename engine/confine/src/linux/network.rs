//! A network of a program's own, with nothing in it but itself.

use std::io;

use nix::sched::CloneFlags;
use rustix::io::{read, write};
use rustix::net::{AddressFamily, SocketType, socket};

use super::namespace;
use crate::Error;

/// Moves this process, which must have one thread, into such a network. Its addresses are those of
/// the loopback interface; no other program has them, not even one that is confined in the same
/// way.
pub(super) fn take_own(changes: bool) -> Result<(), Error> {
    let entered = namespace::enter(CloneFlags::CLONE_NEWNET, changes);
    entered.and_then(|()| switch_on()).map_err(Error::Network)
}

/// Switches the loopback interface on, which has the number 1 in every network (rtnetlink(7)).
fn switch_on() -> io::Result<()> {
    const NEW_LINK: u16 = 16;
    const REQUEST_AND_ANSWER: u16 = 1 | 4;
    const UP: u32 = 1;
    let mut request = [0; 32];
    request[..4].copy_from_slice(&32_u32.to_ne_bytes());
    request[4..6].copy_from_slice(&NEW_LINK.to_ne_bytes());
    request[6..8].copy_from_slice(&REQUEST_AND_ANSWER.to_ne_bytes());
    request[20..24].copy_from_slice(&1_u32.to_ne_bytes());
    // The flags, and which of them change.
    request[24..28].copy_from_slice(&UP.to_ne_bytes());
    request[28..].copy_from_slice(&UP.to_ne_bytes());
    // Without a protocol, it is the one for routes and interfaces.
    let kernel = socket(AddressFamily::NETLINK, SocketType::RAW, None)?;
    write(&kernel, &request)?;
    let mut answer = [0; 64];
    read(&kernel, &mut answer)?;
    let error = i32::from_ne_bytes(answer[16..20].try_into().expect("four bytes"));
    if error == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(-error)) }
}
