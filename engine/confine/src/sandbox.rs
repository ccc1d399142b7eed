//! Detects the protections that this machine can enforce, and creates sandboxed jobs and their
//! commands.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use rustix::fs::{Gid, Uid, chown};
use thiserror::Error;

use crate::children;
use crate::launch_config::{LAUNCH_FLAG, LaunchConfig, PROBE_FLAG, ProbeResult};
use crate::place::{self, PlacedProgram};
use crate::protection::{Kind, NotInForce, Protection};
use crate::user_ids::{JOB_USER_IDS, UserId};
use crate::{Limits, Mode, Rules, launcher};

/// Path of the current binary. This binary is also the launcher, which applies the sandbox before
/// it starts a program. The path still works if the binary's file has been replaced.
const OWN_BINARY: &str = "/proc/self/exe";

/// The oldest landlock ABI version that allows moving a file to another folder.
const MIN_ABI_FOR_RENAME: u32 = 2;

/// The oldest landlock ABI version that can block TCP connections.
const MIN_ABI_FOR_TCP: u32 = 4;

/// The error for a machine that lacks some protections when all protections are required.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("the sandbox is required, but this machine lacks these protections: {}", .0.join("; "))]
pub struct Unavailable(Vec<String>);

/// The protections that this machine can enforce. They are detected once, by trying each of them.
#[derive(Clone, Debug)]
pub struct Sandbox(Arc<Inner>);

#[derive(Clone, Debug)]
struct Inner {
    mode: Mode,
    /// Whether a job that needs a network may use the machine's network, if the job cannot get a
    /// private network.
    may_share_network: bool,
    features: ProbeResult,
    /// The temporary folder for programs and job files. If jobs have separate user IDs, the folder
    /// is accessible to all users.
    temp: PathBuf,
}

impl Inner {
    fn new(mode: Mode, features: ProbeResult) -> Self {
        Self {
            mode,
            may_share_network: mode != Mode::Require,
            features,
            temp: std::env::temp_dir(),
        }
    }
}

impl Sandbox {
    /// Detects the protections that this machine can enforce. This takes a few milliseconds.
    ///
    /// # Errors
    /// Fails if `mode` is [`Mode::Require`] and a protection is missing. The error is one line that
    /// lists each missing protection with the reason.
    pub fn new(mode: Mode) -> Result<Self, Unavailable> {
        if mode == Mode::Off {
            return Ok(Self::off());
        }
        let mut inner = Inner::new(mode, probe_features());
        if let Some(id @ Ok(())) = &mut inner.features.id {
            match place::find_public_temp() {
                Some(folder) => inner.temp = folder,
                None => *id = Err(NotInForce::NoOpenFolder),
            }
        }
        Self(Arc::new(inner)).require(|_| mode == Mode::Require)
    }

    /// Returns this sandbox for code that must neither read other people's files nor reach the
    /// machine's network.
    ///
    /// # Errors
    /// Fails if the machine cannot protect files or the network.
    pub fn requiring_files_and_network(&self) -> Result<Self, Unavailable> {
        let inner = Inner { may_share_network: false, ..(*self.0).clone() };
        Self(Arc::new(inner)).require(|kind| matches!(kind, Kind::Files | Kind::Network))
    }

    fn require(self, is_required: impl Fn(Kind) -> bool) -> Result<Self, Unavailable> {
        let describe_if_missing = |Protection { kind, status: standing }| {
            let for_builds = if kind == Kind::Files { self.protects_builds() } else { Ok(()) };
            let reason = for_builds.and(standing).err().filter(|_| is_required(kind))?;
            Some(format!("{kind}: {reason}"))
        };
        let missing: Vec<_> =
            self.protections().into_iter().filter_map(describe_if_missing).collect();
        if missing.is_empty() { Ok(self) } else { Err(Unavailable(missing)) }
    }

    /// Returns whether a job may use the machine's network if the job cannot have
    /// [its own](Self::own_network).
    pub fn may_share_network(&self) -> bool {
        self.0.may_share_network
    }

    /// Returns a sandbox with all protections disabled.
    pub fn off() -> Self {
        let features = ProbeResult::unavailable(NotInForce::SwitchedOff);
        Self(Arc::new(Inner::new(Mode::Off, features)))
    }

    /// Returns the mode with which this sandbox was created.
    pub fn mode(&self) -> Mode {
        self.0.mode
    }

    /// Returns each protection with its status. The user ID protection is omitted if it was not
    /// tested, for example because the current user is not root. Jobs then run as the current user.
    pub fn protections(&self) -> Vec<Protection> {
        let Inner { mode, features, .. } = &*self.0;
        let launcher_status = match mode {
            Mode::Off => Err(NotInForce::SwitchedOff),
            _ if !launcher::is_ready() => Err(NotInForce::NoLauncher),
            _ => Ok("the launcher".to_owned()),
        };
        let files = features.landlock.clone().map(|abi| format!("landlock, ABI {abi}"));
        let calls = features.seccomp.clone().map(|()| "seccomp".to_owned());
        let network = match (&features.landlock, &features.seccomp) {
            (Ok(abi), Ok(())) if *abi >= MIN_ABI_FOR_TCP => Ok("seccomp and landlock".to_owned()),
            (_, Ok(())) => Ok("seccomp".to_owned()),
            (Ok(abi), Err(reason)) if *abi >= MIN_ABI_FOR_TCP => {
                Err(NotInForce::OnlyTcp(reason.clone().into()))
            }
            (_, Err(reason)) => Err(reason.clone()),
        };
        let clocks = features.seccomp.clone().and_then(|()| features.clocks.clone());
        let id = features.id.clone();
        let id = id.map(|id| {
            id.map(|()| format!("user IDs {} to {}", JOB_USER_IDS.start(), JOB_USER_IDS.end()))
        });
        let limits = launcher_status.clone().and_then(|_| match id {
            Some(Err(_)) => Err(NotInForce::StaysRoot),
            _ => Ok("rlimits".to_owned()),
        });
        let statuses = [
            (Kind::Files, Some(files)),
            (Kind::Network, Some(network)),
            (Kind::SystemCalls, Some(calls)),
            (
                Kind::Clocks,
                Some(
                    clocks
                        .map(|()| "seccomp, and disabling the CPU's timestamp counter".to_owned()),
                ),
            ),
            (Kind::UserId, id),
            (Kind::Limits, Some(limits)),
            (Kind::CleanStart, Some(launcher_status)),
        ];
        let protections = statuses
            .into_iter()
            .filter_map(|(kind, status)| status.map(|status| Protection { kind, status }));
        protections.collect()
    }

    /// Checks whether the [protection of files](Kind::Files) also applies to programs that write to
    /// a folder, such as compilers.
    ///
    /// # Errors
    /// Fails if the protection is missing, or applies only to programs that write to no folder.
    pub fn protects_builds(&self) -> Result<(), NotInForce> {
        let abi = self.0.features.landlock.clone()?;
        if abi >= MIN_ABI_FOR_RENAME { Ok(()) } else { Err(NotInForce::OldLandlock) }
    }

    /// Checks whether jobs can have a private network namespace.
    ///
    /// # Errors
    /// Fails if the machine does not allow the namespace, or if the sandbox is disabled.
    pub fn own_network(&self) -> Result<(), NotInForce> {
        self.0.features.network.clone()
    }

    /// Returns whether a job with `rules` can have [a private `/tmp`](Rules::temp).
    pub fn can_mount_temp(&self, rules: &Rules) -> bool {
        // Reject paths with `..`, because they may pass through folders that the mount hides.
        let is_direct =
            |path: &PathBuf| !path.components().any(|part| part == Component::ParentDir);
        let mut paths = rules.read.iter().chain(&rules.execute).chain(&rules.write);
        self.0.features.temp.is_ok() && paths.all(is_direct)
    }

    /// Returns the temporary folder for the files of jobs and for the programs that jobs start.
    pub fn temp(&self) -> &Path {
        &self.0.temp
    }

    /// Makes `program` accessible to jobs. If their user IDs cannot access the original path, this
    /// creates a hard link or a copy. The link or copy is removed when the returned value is
    /// dropped.
    ///
    /// # Errors
    /// Fails if the link or the copy cannot be created.
    pub fn place(&self, program: &Path) -> io::Result<PlacedProgram> {
        if self.has_ids() {
            PlacedProgram::make_accessible(program, &self.0.temp)
        } else {
            Ok(PlacedProgram::at_original_path(program))
        }
    }

    /// Creates a job, which runs programs under a separate user ID if the sandbox supports that.
    ///
    /// # Errors
    /// Fails if no user ID can be reserved, or if the job's random token cannot be generated.
    pub fn job(&self) -> io::Result<Job> {
        let id = if self.has_ids() { Some(UserId::reserve()?) } else { None };
        Ok(Job { sandbox: self.clone(), id, token: random_token()? })
    }

    /// Creates a job that runs under the current user ID. Use it for a program that only the
    /// current user can access, such as a compiler in root's home folder.
    ///
    /// # Errors
    /// Fails if the job's random token cannot be generated.
    pub fn own_job(&self) -> io::Result<Job> {
        Ok(Job { sandbox: self.clone(), id: None, token: random_token()? })
    }

    /// Returns whether every user can access `path`. A file must be readable and executable, and a
    /// folder must be traversable.
    pub fn is_open(&self, path: &Path) -> bool {
        place::is_accessible(path)
    }

    /// Returns whether this sandbox runs jobs under separate user IDs.
    pub fn has_ids(&self) -> bool {
        matches!(self.0.features.id, Some(Ok(())))
    }

    /// Returns whether programs are started through the launcher, which applies the sandbox.
    fn uses_launcher(&self) -> bool {
        self.0.mode != Mode::Off && launcher::is_ready()
    }
}

/// A group of programs that run in the sandbox, under a separate user ID if possible. Dropping the
/// job releases the user ID, so the job must outlive its processes.
#[derive(Debug)]
pub struct Job {
    sandbox: Sandbox,
    id: Option<UserId>,
    token: String,
}

impl Job {
    /// Returns a command that starts `program` in the sandbox with `rules`. The caller adds the
    /// arguments, the standard streams, the process group and any further environment variables.
    ///
    /// This process must spawn the command itself. The spawning thread must outlive the program,
    /// because the program is killed when that thread exits.
    pub fn command(&self, program: &Path, rules: &Rules) -> Command {
        let command = match self.config_for_program(program, rules) {
            Some(config) => {
                let mut launcher = Command::new(OWN_BINARY);
                launcher.arg(LAUNCH_FLAG).arg(config).arg(program);
                launcher
            }
            None => Command::new(program),
        };
        with_env_and_folder(command, rules)
    }

    /// Returns a command that starts one of the toolkit's trusted programs, and the sandbox
    /// configuration to pass to that program. The configuration is `None` if programs are not
    /// confined.
    ///
    /// The program starts unconfined, and must [apply](crate::confine_self) the configuration
    /// before it does anything else. This is faster than starting a launcher.
    pub fn trusted_command(&self, program: &Path, rules: &Rules) -> (Command, Option<String>) {
        (with_env_and_folder(Command::new(program), rules), self.config_for_program(program, rules))
    }

    /// Returns the JSON configuration that confines `program`, or `None` if programs are not
    /// confined.
    fn config_for_program(&self, program: &Path, rules: &Rules) -> Option<String> {
        if !self.sandbox.uses_launcher() {
            return None;
        }
        let mut rules = rules.clone();
        rules.execute.push(program.to_owned());
        let Inner { features, .. } = &*self.sandbox.0;
        let other_processes =
            if self.id.is_some() { 0 } else { features.processes + other_jobs_allowance() };
        rules.limits = rules.limits.plus_processes(other_processes);
        let config = LaunchConfig {
            token: self.token.clone(),
            parent: std::process::id(),
            id: self.id.as_ref().map(UserId::id),
            landlock: uses_landlock(features, &rules),
            seccomp: features.seccomp.is_ok(),
            own_network: features.network.is_ok(),
            rules,
        };
        Some(serde_json::to_string(&config).expect("always JSON"))
    }

    /// Makes the job's user the owner of a file or folder. The contents of a folder keep their
    /// owner.
    ///
    /// # Errors
    /// Fails if `chown` fails.
    pub fn transfer_ownership(&self, path: &Path) -> io::Result<()> {
        let Some(id) = self.id.as_ref().map(UserId::id) else { return Ok(()) };
        Ok(chown(path, Some(Uid::from_raw(id)), Some(Gid::from_raw(id)))?)
    }

    /// Returns the launcher's error message if the launcher failed to start the program. `stderr`
    /// must begin with the first line of the process's standard error output. The program cannot
    /// fake this message, because the message starts with a secret token.
    pub fn refusal<'a>(&self, stderr: &'a str) -> Option<&'a str> {
        stderr.strip_prefix(&self.token)?.lines().next().map(str::trim)
    }
}

/// Sets the environment variables and the working directory of `command` from `rules`.
fn with_env_and_folder(mut command: Command, rules: &Rules) -> Command {
    command.env_clear().envs(rules.environment.iter().map(|(name, value)| (name, value)));
    if let Some(folder) = &rules.folder {
        command.current_dir(folder);
    }
    command
}

/// Returns how many processes and threads to allow for concurrent jobs of the same user. There may
/// be several such jobs for each core.
fn other_jobs_allowance() -> u64 {
    /// Number of processes and threads to allow per core. This is several times the number that the
    /// jobs of any suite use.
    const PROCESSES_PER_CORE: u64 = 1_000;
    static CORES: std::sync::LazyLock<usize> =
        std::sync::LazyLock::new(|| std::thread::available_parallelism().map_or(1, usize::from));
    PROCESSES_PER_CORE * *CORES as u64
}

impl Limits {
    /// Raises the process limit by `other_processes`, because the kernel also counts the user's
    /// unrelated processes.
    fn plus_processes(self, other_processes: u64) -> Self {
        Self {
            processes: self.processes.map(|limit| limit.saturating_add(other_processes)),
            ..self
        }
    }
}

/// Returns whether landlock is available and can be used with `rules`. Old landlock versions forbid
/// moving files, so they are not used for a program that writes to a folder.
fn uses_landlock(features: &ProbeResult, rules: &Rules) -> bool {
    let writes = rules.write.iter().any(|path| path.is_dir());
    features.landlock.as_ref().is_ok_and(|abi| *abi >= MIN_ABI_FOR_RENAME || !writes)
}

/// Starts this binary as a subprocess that tests which sandbox features the machine supports.
fn probe_features() -> ProbeResult {
    if !launcher::is_ready() {
        return ProbeResult::unavailable(NotInForce::NoLauncher);
    }
    let mut command = Command::new(OWN_BINARY);
    command.arg(PROBE_FLAG).env_clear().stdin(Stdio::null()).stderr(Stdio::null());
    if rustix::process::geteuid().is_root() {
        command.arg(JOB_USER_IDS.start().to_string());
    }
    let output = children::capture_stdout(&mut command);
    let features = output.and_then(|output| Ok(serde_json::from_slice(&output)?));
    features
        .unwrap_or_else(|error| ProbeResult::unavailable(NotInForce::Untested(error.to_string())))
}

/// Generates an unguessable random token of 32 hexadecimal digits.
fn random_token() -> io::Result<String> {
    let mut bytes = [0; 16];
    File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(format!("{:032x}", u128::from_ne_bytes(bytes)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn features_with_landlock(abi: u32) -> ProbeResult {
        ProbeResult { landlock: Ok(abi), ..ProbeResult::unavailable(NotInForce::SwitchedOff) }
    }

    #[test]
    fn sandbox_uses_landlock_version_1_only_for_read_only_rules() {
        let reads = Rules::for_system_programs();
        let writes = Rules { write: vec![std::env::temp_dir()], ..Rules::for_system_programs() };
        assert!(uses_landlock(&features_with_landlock(1), &reads));
        assert!(!uses_landlock(&features_with_landlock(1), &writes));
        assert!(uses_landlock(&features_with_landlock(2), &writes));
        assert!(!uses_landlock(&ProbeResult::unavailable(NotInForce::SwitchedOff), &reads));
    }

    #[test]
    fn required_protection_of_files_is_missing_with_landlock_version_1() {
        let require_files = |abi| {
            let inner = Inner::new(Mode::Require, features_with_landlock(abi));
            Sandbox(Arc::new(inner)).require(|kind| kind == Kind::Files)
        };
        let message = require_files(1).unwrap_err().to_string();
        assert!(message.contains("files: builds") && message.contains("Linux 5.19"), "{message}");
        assert!(require_files(2).is_ok());
    }

    #[test]
    fn sandbox_reports_no_protections_if_the_launcher_is_unavailable() {
        // The test binary of this library does not call `launch_if_asked`, so it cannot be a
        // launcher.
        let message = Sandbox::new(Mode::Require).unwrap_err().to_string();
        assert!(message.contains("cannot start sandboxed programs"), "{message}");
        let sandbox = Sandbox::new(Mode::Auto).unwrap();
        assert!(sandbox.protections().iter().all(|protection| !protection.in_force()));
        let job = sandbox.job().unwrap();
        let status = job.command("/bin/true".as_ref(), &Rules::default()).status().unwrap();
        assert!(status.success());
    }

    #[test]
    fn launcher_error_is_recognized_only_with_the_job_token() {
        let job = Sandbox::off().job().unwrap();
        let line = format!("{} cannot start it\nmore", job.token);
        assert_eq!(job.refusal(&line), Some("cannot start it"));
        assert_eq!(job.refusal("cannot start it"), None);
        assert_eq!(job.refusal(&format!("a line\n{line}")), None);
    }
}
