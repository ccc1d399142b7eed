//! Gives a program a private network that contains no other programs.

use std::io;

use nix::sched::CloneFlags;
use rustix::io::{read, write};
use rustix::net::{AddressFamily, SocketType, socket};

use super::namespace;
use crate::Error;

/// Moves this process into a new network namespace that has only a loopback interface. No other
/// program can reach that interface, not even another confined program. The process must be
/// single-threaded.
pub(super) fn enter_private_network(switches_user: bool) -> Result<(), Error> {
    let result = namespace::enter(CloneFlags::CLONE_NEWNET, switches_user);
    result.and_then(|()| enable_loopback()).map_err(Error::Network)
}

/// Enables the loopback interface, which has index 1 in every network namespace. See rtnetlink(7)
/// for the message format.
fn enable_loopback() -> io::Result<()> {
    const RTM_NEWLINK: u16 = 16;
    const REQUEST_WITH_ACK: u16 = 1 | 4;
    const IFF_UP: u32 = 1;
    let mut request = [0; 32];
    request[..4].copy_from_slice(&32_u32.to_ne_bytes());
    request[4..6].copy_from_slice(&RTM_NEWLINK.to_ne_bytes());
    request[6..8].copy_from_slice(&REQUEST_WITH_ACK.to_ne_bytes());
    request[20..24].copy_from_slice(&1_u32.to_ne_bytes());
    // Set the interface flags, and then the mask of the flags to change.
    request[24..28].copy_from_slice(&IFF_UP.to_ne_bytes());
    request[28..].copy_from_slice(&IFF_UP.to_ne_bytes());
    // The default netlink protocol is `NETLINK_ROUTE`, which manages routes and interfaces.
    let netlink = socket(AddressFamily::NETLINK, SocketType::RAW, None)?;
    write(&netlink, &request)?;
    let mut response = [0; 64];
    read(&netlink, &mut response)?;
    let error = i32::from_ne_bytes(response[16..20].try_into().expect("four bytes"));
    if error == 0 { Ok(()) } else { Err(io::Error::from_raw_os_error(-error)) }
}
