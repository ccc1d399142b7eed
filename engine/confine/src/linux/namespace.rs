//! Moves a program into private Linux namespaces.

use std::{fs, io};

use nix::sched::{CloneFlags, unshare};
use nix::unistd::{getegid, geteuid};

/// Moves this process into a new namespace of the given `kind`. The process must be
/// single-threaded.
///
/// A user other than root also needs a user namespace, which some machines forbid. The capabilities
/// from a user namespace are lost on `exec`. A process in that namespace cannot switch users, so no
/// user namespace is tried if `switches_user` is true.
pub(super) fn enter(kind: CloneFlags, switches_user: bool) -> io::Result<()> {
    let (user, group) = (geteuid(), getegid());
    match unshare(kind) {
        Ok(()) => Ok(()),
        Err(error) if switches_user => Err(error.into()),
        Err(_) => {
            unshare(CloneFlags::CLONE_NEWUSER | kind)?;
            // Map the current user and group into the new namespace. Without a mapping, the process
            // would run as `nobody` there.
            fs::write("/proc/self/setgroups", "deny")?;
            fs::write("/proc/self/uid_map", format!("{user} {user} 1"))?;
            fs::write("/proc/self/gid_map", format!("{group} {group} 1"))
        }
    }
}
