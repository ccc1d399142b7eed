//! Switches a process to an unprivileged user.

use nix::unistd::{Gid, Uid, geteuid, setgroups, setresgid, setresuid};
use rustix::thread::{CapabilitySet, CapabilitySets, set_capabilities};

use crate::Error;

/// Switches to the user and group `id`, and drops all supplementary groups.
///
/// If `id` is `None`, the user does not change, but root drops its capabilities. The
/// [`no_new_privs` flag](rustix::thread::set_no_new_privs) prevents root from regaining them.
pub(super) fn drop_privileges(id: Option<u32>) -> Result<(), Error> {
    match id {
        Some(id) => switch_user(id).map_err(|error| Error::User { id, error: error.into() }),
        None if geteuid().is_root() => {
            let none = CapabilitySet::empty();
            let sets = CapabilitySets { effective: none, permitted: none, inheritable: none };
            set_capabilities(None, sets).map_err(|error| Error::Root(error.into()))
        }
        None => Ok(()),
    }
}

fn switch_user(id: u32) -> nix::Result<()> {
    let (user, group) = (Uid::from_raw(id), Gid::from_raw(id));
    setgroups(&[])?;
    setresgid(group, group, group)?;
    setresuid(user, user, user)
}
