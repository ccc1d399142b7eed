//! Gives one run at a time exclusive use of the machine's network ports.
//!
//! The lock is an abstract Unix socket. Such a socket is visible to all users in the same network
//! namespace. The kernel releases it when the owning process exits, even after a crash.

use std::io::{self, ErrorKind};
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::thread::sleep;
use std::time::{Duration, Instant};

use crate::CancelToken;

/// Delay between two attempts to acquire the lock on the network ports.
const RETRY_INTERVAL: Duration = Duration::from_millis(5);

/// Maximum time to wait for the lock, which is enough for many real-clock runs. A limit is needed
/// because the lock's owner may be a suspended process.
const LOCK_TIMEOUT: Duration = Duration::from_mins(30);

/// A guard that reserves the machine's network ports until it is dropped.
pub(crate) struct PortsGuard {
    _lock: Option<UnixDatagram>,
}

impl PortsGuard {
    /// Waits until no other run on this machine uses the network ports, and reserves them. Returns
    /// early if `cancel` is triggered.
    pub(crate) fn acquire(cancel: &CancelToken) -> io::Result<Self> {
        // Take the `next` lock first, so that a process that starts many runs in a row cannot
        // starve other processes.
        let _next = lock("next", cancel)?;
        Ok(Self { _lock: lock("now", cancel)? })
    }
}

/// Waits for the lock called `name` and acquires it. Returns `None` if `cancel` is triggered.
fn lock(name: &str, cancel: &CancelToken) -> io::Result<Option<UnixDatagram>> {
    let address = SocketAddr::from_abstract_name(format!("runner/ports/{name}"))?;
    let start = Instant::now();
    while !cancel.is_cancelled() {
        match UnixDatagram::bind_addr(&address) {
            Err(error) if error.kind() == ErrorKind::AddrInUse => sleep(RETRY_INTERVAL),
            result => return result.map(Some),
        }
        if start.elapsed() > LOCK_TIMEOUT {
            let minutes = LOCK_TIMEOUT.as_secs() / 60;
            let message = format!(
                "another `grader` process is using this machine's network ports, and did not \
                 release them within {minutes} minutes. Stop that process, or resume it if it is \
                 suspended"
            );
            return Err(io::Error::other(message));
        }
    }
    Ok(None)
}
