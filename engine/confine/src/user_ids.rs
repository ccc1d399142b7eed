//! Allocates a separate user ID for each sandboxed job.
//!
//! Linux applies the process limit to all processes of a user, so concurrent jobs need different
//! user IDs. A job also must not own anything that another job leaves behind. The IDs come from a
//! range that systemd's table of user IDs leaves unused.

use std::io::{self, ErrorKind};
use std::ops::RangeInclusive;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};

/// The range of user IDs for sandboxed jobs. No real account should use an ID in this range.
pub(crate) const JOB_USER_IDS: RangeInclusive<u32> = 60_706..=61_183;

/// A user ID that is reserved until this value is dropped. The reservation also applies to the jobs
/// of other processes on this machine.
#[derive(Debug)]
pub(crate) struct UserId {
    id: u32,
    /// A socket whose abstract address locks the user ID. The kernel releases the address when the
    /// owning process exits, even after a crash.
    _lock_socket: UnixDatagram,
}

impl UserId {
    /// Reserves the first free user ID.
    ///
    /// # Errors
    /// Fails if all IDs are in use, or if the socket that locks an ID cannot be bound.
    pub(crate) fn reserve() -> io::Result<Self> {
        for id in JOB_USER_IDS {
            match lock_user_id(id) {
                Ok(socket) => return Ok(Self { id, _lock_socket: socket }),
                Err(error) if error.kind() == ErrorKind::AddrInUse => {}
                Err(error) => return Err(error),
            }
        }
        let (first, last) = (JOB_USER_IDS.start(), JOB_USER_IDS.end());
        Err(io::Error::other(format!(
            "no user ID is free for the sandbox. Other sandboxed jobs are using all IDs from \
             {first} to {last}"
        )))
    }

    pub(crate) fn id(&self) -> u32 {
        self.id
    }
}

fn lock_user_id(id: u32) -> io::Result<UnixDatagram> {
    let address = SocketAddr::from_abstract_name(format!("confine/user/{id}"))?;
    UnixDatagram::bind_addr(&address)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_reservations_get_different_user_ids() {
        let (first, second) = (UserId::reserve().unwrap(), UserId::reserve().unwrap());
        assert_ne!(first.id(), second.id());
        assert!(JOB_USER_IDS.contains(&first.id()) && JOB_USER_IDS.contains(&second.id()));
    }

    #[test]
    fn user_id_is_free_again_after_the_lock_is_dropped() {
        const UNUSED_ID: u32 = 1;
        let socket = lock_user_id(UNUSED_ID).unwrap();
        assert_eq!(lock_user_id(UNUSED_ID).unwrap_err().kind(), ErrorKind::AddrInUse);
        drop(socket);
        // Retry, because a process that another test is spawning has a copy of the socket until it
        // calls `exec`.
        while lock_user_id(UNUSED_ID).is_err() {
            std::thread::yield_now();
        }
    }
}
