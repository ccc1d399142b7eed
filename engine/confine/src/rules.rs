//! Defines the permissions and resource limits of a sandboxed program.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};

/// The permissions and resource limits of a sandboxed program. Anything that the rules do not allow
/// is denied, as far as the machine can enforce that.
///
/// A rule for a folder applies to everything below the folder. Paths that do not exist are ignored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "five permissions, all independent")]
pub struct Rules {
    /// Paths that the program may read.
    #[serde(with = "lossless")]
    pub read: Vec<PathBuf>,
    /// Paths that the program may read and execute. The program's own path need not be listed.
    #[serde(with = "lossless")]
    pub execute: Vec<PathBuf>,
    /// Paths in which the program may read, write, create, move and remove files. The program may
    /// also connect to Unix sockets below these paths.
    #[serde(with = "lossless")]
    pub write: Vec<PathBuf>,
    /// Whether the program may start other processes and send signals to them. The new processes
    /// inherit the sandbox.
    pub processes: bool,
    /// Whether the program may use Unix sockets that have a path. Socket pairs need no permission.
    /// Other sockets are denied, except internet sockets if `network` is also set.
    pub sockets: bool,
    /// Whether the program may use a network, which also requires `sockets`. The program gets a
    /// private network if the [machine supports that](crate::Sandbox::own_network), and the
    /// machine's network otherwise. The program can then reach other hosts, because landlock and
    /// seccomp cannot distinguish `localhost` from other addresses.
    pub network: bool,
    /// Whether the program may change file modes and owners by path, as linkers do. Landlock does
    /// not restrict these changes, so the program can change any file that its user can change.
    pub modes: bool,
    /// Whether the program may change the modes and timestamps of its own files by path. This
    /// requires a separate user ID, which distinguishes the program's files from other files.
    /// Without a separate user ID, such calls succeed but have no effect.
    pub own_modes: bool,
    /// A folder to mount at [`TEMP`] and at `/var/tmp`, in which the program may write and execute
    /// files. The other paths in the rules remain visible. The program does not start if the
    /// [machine cannot mount the folder](crate::Sandbox::can_mount_temp).
    #[serde(with = "lossless::optional")]
    pub temp: Option<PathBuf>,
    /// Resource limits, which the kernel enforces.
    pub limits: Limits,
    /// The complete set of environment variables for the program.
    #[serde(skip)]
    pub environment: Vec<(OsString, OsString)>,
    /// Working directory of the program. `None` uses the working directory of this process.
    #[serde(skip)]
    pub folder: Option<PathBuf>,
}

/// Resource limits of one process. A field that is `None` keeps the limit of the current process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Maximum size of the address space in bytes, including memory that is reserved but unused.
    pub address_bytes: Option<u64>,
    /// Maximum total number of processes and threads. If the job has no separate user ID, the limit
    /// is raised to leave room for the user's other processes.
    pub processes: Option<u64>,
    /// Maximum size of a written file, in bytes. A process that writes more is killed by SIGXFSZ.
    pub file_bytes: Option<u64>,
    /// Maximum number of open file descriptors.
    pub open_files: Option<u64>,
    /// Maximum CPU time in seconds. A process that exceeds it is killed by SIGXCPU.
    pub cpu_s: Option<u64>,
}

/// The path at which a program's [private folder for temporary files](Rules::temp) is mounted.
pub const TEMP: &str = "/tmp";

/// Folders that contain the system's programs and libraries. If a path is a symlink, its target is
/// used.
const SYSTEM_FOLDERS: [&str; 7] =
    ["/usr", "/bin", "/lib", "/lib32", "/lib64", "/nix/store", "/gnu/store"];

/// Folders that contain the system's libraries. If a path is a symlink, its target is used.
const LIBRARY_FOLDERS: [&str; 8] = [
    "/lib",
    "/lib32",
    "/lib64",
    "/usr/lib",
    "/usr/lib32",
    "/usr/lib64",
    "/nix/store",
    "/gnu/store",
];

/// Paths that the C library and Rust's standard library read. These are the dynamic linker's cache,
/// devices that store no data, and files that give the number of available CPUs.
const SYSTEM_READ_PATHS: [&str; 7] = [
    "/etc/ld.so.cache",
    "/dev/null",
    "/dev/zero",
    "/dev/random",
    "/dev/urandom",
    "/sys/devices/system/cpu",
    "/sys/fs/cgroup",
];

impl Rules {
    /// Returns the rules for a fork server, which is a process that forks sandboxed child
    /// processes. Each child later [applies](crate::confine_fork) the rules in `self`.
    #[must_use]
    pub fn for_fork_server(mut self) -> Self {
        // Allow reading all of `/proc`. Each child needs its own folder in `/proc`, and a child
        // cannot gain a permission that the fork server lacks.
        self.read.push("/proc".into());
        Self { processes: true, limits: Limits { cpu_s: None, ..self.limits }, ..self }
    }

    /// Returns the minimal rules that allow `program` to start and to load the system's libraries.
    pub(crate) fn minimal_for_program(program: &Path) -> Self {
        let execute = LIBRARY_FOLDERS.iter().map(PathBuf::from).chain([program.to_owned()]);
        Self {
            read: vec!["/etc/ld.so.cache".into(), "/dev/null".into()],
            execute: execute.collect(),
            write: vec!["/dev/null".into()],
            ..Self::default()
        }
    }

    /// Returns the rules for an isolated server that is written in any language. The rules allow
    /// access to the system's programs and libraries, and to `folders`. They exclude the files that
    /// reveal the machine's load.
    pub fn for_server(folders: &[PathBuf]) -> Self {
        let devices = ["/dev/null", "/dev/zero", "/dev/random", "/dev/urandom"];
        Self {
            read: ["/etc/ld.so.cache"].iter().chain(&devices).map(PathBuf::from).collect(),
            execute: SYSTEM_FOLDERS
                .iter()
                .map(PathBuf::from)
                .chain(folders.iter().cloned())
                .collect(),
            write: vec!["/dev/null".into()],
            ..Self::default()
        }
    }

    /// Returns the rules that nearly every program needs. They allow access to the system's
    /// libraries and programs, and to devices such as `/dev/null`.
    ///
    /// The sandbox also lets the program read `/proc/self`. A program that runs as root can read
    /// only a few files there, which do not expose its memory.
    pub fn for_system_programs() -> Self {
        Self {
            read: SYSTEM_READ_PATHS.map(PathBuf::from).into(),
            execute: SYSTEM_FOLDERS.map(PathBuf::from).into(),
            write: vec!["/dev/null".into()],
            ..Self::default()
        }
    }
}

/// Serializes paths without loss, even if they are not valid UTF-8.
mod lossless {
    use std::ffi::OsString;
    use std::path::PathBuf;

    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(
        paths: &[PathBuf],
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        let os_strings: Vec<OsString> = paths.iter().map(|path| path.clone().into()).collect();
        os_strings.serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<PathBuf>, D::Error> {
        let os_strings = Vec::<OsString>::deserialize(deserializer)?;
        Ok(os_strings.into_iter().map(PathBuf::from).collect())
    }

    pub(super) mod optional {
        use super::{Deserializer, PathBuf, Serializer};

        #[expect(clippy::ref_option, reason = "serde calls it so")]
        pub(crate) fn serialize<S: Serializer>(
            path: &Option<PathBuf>,
            serializer: S,
        ) -> Result<S::Ok, S::Error> {
            super::serialize(path.as_slice(), serializer)
        }

        pub(crate) fn deserialize<'de, D: Deserializer<'de>>(
            deserializer: D,
        ) -> Result<Option<PathBuf>, D::Error> {
            Ok(super::deserialize(deserializer)?.pop())
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::ffi::OsStringExt;

    use super::*;

    #[test]
    fn rules_with_a_non_utf8_path_round_trip_through_json() {
        let non_utf8_path = PathBuf::from(OsString::from_vec(b"/caf\xe9/ \"\n".to_vec()));
        let rules =
            Rules { write: vec![non_utf8_path], processes: true, ..Rules::for_system_programs() };
        let text = serde_json::to_string(&rules).unwrap();
        assert_eq!(serde_json::from_str::<Rules>(&text).unwrap(), rules);
    }
}
