//! The ports of the machine's network, which one run has at a time.
//!
//! The lock is an abstract socket. It holds for all users, reaches exactly as far as the network
//! does, and goes when its holder ends, however that happens.

use std::io::{self, ErrorKind};
use std::os::unix::net::UnixDatagram;
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::CancelToken;

/// How often to ask for a lock.
const PAUSE: Duration = Duration::from_millis(5);

/// Longest wait: many runs on the real clock. The holder may be a process that was suspended.
const PATIENCE: Duration = Duration::from_mins(30);

/// The ports, until this is dropped.
pub(crate) struct Ports {
    _lock: Option<UnixDatagram>,
}

impl Ports {
    /// Waits until no other run on this machine has them, or `cancel` says so.
    pub(crate) fn take(cancel: &CancelToken) -> io::Result<Self> {
        // Without this one, a process that makes run after run would keep all others waiting.
        let _next = lock("next", cancel)?;
        Ok(Self { _lock: lock("now", cancel)? })
    }
}

/// Takes the lock `name`; none where the system has no such locks, or after `cancel`.
fn lock(name: &str, cancel: &CancelToken) -> io::Result<Option<UnixDatagram>> {
    let start = Instant::now();
    while !cancel.is_cancelled() {
        match try_lock(name) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => sleep(PAUSE),
            taken => return taken,
        }
        if start.elapsed() > PATIENCE {
            let why = "another grader keeps this machine's network; end it, or let it go on";
            return Err(io::Error::other(why));
        }
    }
    Ok(None)
}

#[cfg(target_os = "linux")]
fn try_lock(name: &str) -> io::Result<Option<UnixDatagram>> {
    use std::os::linux::net::SocketAddrExt;
    use std::os::unix::net::SocketAddr;

    let address = SocketAddr::from_abstract_name(format!("runner/ports/{name}"))?;
    UnixDatagram::bind_addr(&address).map(Some)
}

#[cfg(not(target_os = "linux"))]
fn try_lock(_name: &str) -> io::Result<Option<UnixDatagram>> {
    Ok(None)
}
