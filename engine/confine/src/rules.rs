//! Rules for one program.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// Rules for one program. What they do not name is refused, as far as the machine can refuse it.
///
/// A folder stands for all that is below it. A path that does not exist is left out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "five permissions, all independent")]
pub struct Rules {
    /// Paths that may be read.
    #[serde(with = "lossless")]
    pub read: Vec<PathBuf>,
    /// Paths that may be read and executed. The program itself need not be named.
    #[serde(with = "lossless")]
    pub execute: Vec<PathBuf>,
    /// Paths that may be read and changed: written, created, moved, removed. Also, the sockets in
    /// there may be connected to.
    #[serde(with = "lossless")]
    pub write: Vec<PathBuf>,
    /// Whether it may start further processes, and signal them. They are confined like itself.
    pub processes: bool,
    /// Whether it may talk over local sockets, those with a path. Those of a pair, which lead
    /// nowhere else, need no permission. All other sockets are refused in any case.
    pub sockets: bool,
    /// Whether it may use a network: one that has nothing in it but the program itself, where the
    /// [machine gives it one](crate::Sandbox::own_network), and else the machine's.
    pub network: bool,
    /// Whether it may change modes and owners of files by path, as linkers do. Landlock does not
    /// watch over that, so such a program can do it wherever its user can.
    pub modes: bool,
    /// Whether it may change modes and times of its own files by path. Only a user id of its own
    /// tells these from others; without one, such calls succeed and change nothing.
    pub own_modes: bool,
    /// A folder that it finds at [`TEMP`] and at `/var/tmp`, and may change and execute. Other
    /// paths of these rules stay where they are. It is not started where the
    /// [machine cannot do that](crate::Sandbox::can_mount_temp).
    #[serde(with = "lossless::optional")]
    pub temp: Option<PathBuf>,
    /// Resource limits, which the kernel enforces.
    pub limits: Limits,
    /// Environment of the program, all of it.
    #[serde(skip)]
    pub environment: Vec<(OsString, OsString)>,
    /// The folder it starts in; ours when absent.
    #[serde(skip)]
    pub folder: Option<PathBuf>,
}

/// Resource limits of one process. `None` stands for our own limit.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Bytes of addresses that it may reserve, used or not.
    pub address_bytes: Option<u64>,
    /// Processes and threads, in sum, that its user may have besides those that ran before.
    pub processes: Option<u64>,
    /// Bytes of a file that it writes; writing on ends it by SIGXFSZ.
    pub file_bytes: Option<u64>,
    /// Descriptors that it may have open.
    pub open_files: Option<u64>,
    /// Seconds of processor time; then it ends by SIGXCPU.
    pub cpu_s: Option<u64>,
}

/// Where a program finds its [own folder for temporary files](Rules::temp).
pub const TEMP: &str = "/tmp";

/// Programs and libraries of the system. Where they are links, what they lead to is meant.
const SYSTEM: [&str; 7] = ["/usr", "/bin", "/lib", "/lib32", "/lib64", "/nix/store", "/gnu/store"];

/// Where libraries are. Where they are links, what they lead to is meant.
const LIBRARIES: [&str; 8] = [
    "/lib",
    "/lib32",
    "/lib64",
    "/usr/lib",
    "/usr/lib32",
    "/usr/lib64",
    "/nix/store",
    "/gnu/store",
];

/// Paths that the C library and Rust's read: where libraries are, devices that hold nothing, and
/// how many processors there are to use.
const READ: [&str; 7] = [
    "/etc/ld.so.cache",
    "/dev/null",
    "/dev/zero",
    "/dev/random",
    "/dev/urandom",
    "/sys/devices/system/cpu",
    "/sys/fs/cgroup",
];

impl Rules {
    /// Returns the rules for a process whose forks [take on](crate::obey_in_fork) these rules.
    #[must_use]
    pub fn for_fork_server(mut self) -> Self {
        // Rights can only shrink, and each fork has another entry there.
        self.read.push("/proc".into());
        self.for_forks_without_entry()
    }

    /// Like [`for_fork_server`](Self::for_fork_server), for a server that
    /// [confines its forks in advance](crate::obey_for_forks). They cannot read their own entry in
    /// `/proc`.
    #[doc(hidden)]
    #[must_use]
    pub fn for_forks_without_entry(self) -> Self {
        Self { processes: true, limits: Limits { cpu_s: None, ..self.limits }, ..self }
    }

    /// Returns the rules that `program` needs to be started, and nothing else: access to its
    /// libraries.
    pub(crate) fn of_libraries(program: &Path) -> Self {
        let execute = LIBRARIES.iter().map(PathBuf::from).chain([program.to_owned()]);
        Self {
            read: vec!["/etc/ld.so.cache".into(), "/dev/null".into()],
            execute: execute.collect(),
            write: vec!["/dev/null".into()],
            ..Self::default()
        }
    }

    /// Returns the rules for a server in any language that is kept from all others: access to the
    /// system's programs and libraries, and to `folders`. Nothing there says how busy the machine
    /// is.
    pub fn of_server(folders: &[PathBuf]) -> Self {
        let devices = ["/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"];
        Self {
            read: ["/etc/ld.so.cache"].iter().chain(&devices).map(PathBuf::from).collect(),
            execute: SYSTEM.iter().map(PathBuf::from).chain(folders.iter().cloned()).collect(),
            write: vec!["/dev/null".into()],
            ..Self::default()
        }
    }

    /// Returns the rules that nearly every program needs: access to the system's libraries and
    /// programs, to devices that hold nothing, and to its own entry in `/proc`, which is always
    /// granted; to root, without the way to its memory.
    pub fn of_system() -> Self {
        Self {
            read: READ.map(PathBuf::from).into(),
            execute: SYSTEM.map(PathBuf::from).into(),
            write: vec!["/dev/null".into()],
            ..Self::default()
        }
    }
}

/// A path as JSON, whatever its bytes are.
mod lossless {
    use std::ffi::OsString;
    use std::path::PathBuf;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(paths: &[PathBuf], to: S) -> Result<S::Ok, S::Error> {
        let texts: Vec<OsString> = paths.iter().map(|path| path.clone().into()).collect();
        texts.serialize(to)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        from: D,
    ) -> Result<Vec<PathBuf>, D::Error> {
        let texts = Vec::<OsString>::deserialize(from)?;
        Ok(texts.into_iter().map(PathBuf::from).collect())
    }

    pub(super) mod optional {
        use super::{Deserializer, PathBuf, Serializer};

        #[expect(clippy::ref_option, reason = "serde calls it so")]
        pub(crate) fn serialize<S: Serializer>(
            path: &Option<PathBuf>,
            to: S,
        ) -> Result<S::Ok, S::Error> {
            super::serialize(path.as_slice(), to)
        }

        pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
            from: D,
        ) -> Result<Option<PathBuf>, D::Error> {
            Ok(super::deserialize(from)?.pop())
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::ffi::OsStringExt;

    use super::*;

    #[test]
    fn a_path_survives_as_it_is() {
        let odd = PathBuf::from(OsString::from_vec(b"/caf\xe9/ \"\n".to_vec()));
        let rules = Rules { write: vec![odd], processes: true, ..Rules::of_system() };
        let text = serde_json::to_string(&rules).unwrap();
        assert_eq!(serde_json::from_str::<Rules>(&text).unwrap(), rules);
    }
}
