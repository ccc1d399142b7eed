//! Namespaces of a program's own.

use std::{fs, io};

use nix::sched::{CloneFlags, unshare};
use nix::unistd::{getegid, geteuid};

/// Moves this process, which must have one thread, into a new namespace of this `kind`.
///
/// Who is not root needs a user namespace for that, which some machines refuse. Rights that come
/// with it end when this process becomes another program. In there, no process `changes` its user.
pub(super) fn enter(kind: CloneFlags, changes: bool) -> io::Result<()> {
    let (user, group) = (geteuid(), getegid());
    match unshare(kind) {
        Ok(()) => Ok(()),
        Err(error) if changes => Err(error.into()),
        Err(_) => {
            unshare(CloneFlags::CLONE_NEWUSER | kind)?;
            // Else it would be nobody in there.
            fs::write("/proc/self/setgroups", "deny")?;
            fs::write("/proc/self/uid_map", format!("{user} {user} 1"))?;
            fs::write("/proc/self/gid_map", format!("{group} {group} 1"))
        }
    }
}
