//! Protections that this machine can enforce; jobs and their commands.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Component, Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Arc;

use rustix::fs::{Gid, Uid, chown};
use thiserror::Error;

use crate::children;
use crate::ids::{IDS, UserId};
use crate::order::{Found, LAUNCH, Order, PROBE};
use crate::place::{self, Placed};
use crate::protection::{Kind, NotInForce, Protection};
use crate::{Limits, Mode, Rules, launcher};

/// A launcher is this very binary, also when its file was replaced meanwhile.
const OWN_BINARY: &str = "/proc/self/exe";

/// The oldest version of landlock's interface that lets a file be moved to another folder.
const MOVES: u32 = 2;

/// The oldest version that lets nobody connect over TCP.
const TCP: u32 = 4;

/// All protections were required, and this machine lacks some.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
#[error("this machine cannot confine a submission as required: {}", .0.join("; "))]
pub struct Unavailable(Vec<String>);

/// Protections that this machine can enforce, found out once by trying them.
#[derive(Clone, Debug)]
pub struct Sandbox(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    mode: Mode,
    found: Found,
    /// For programs and jobs; open to all where jobs have user ids of their own.
    temp: PathBuf,
}

impl Sandbox {
    /// Finds out what this machine can enforce. It takes a few milliseconds.
    ///
    /// # Errors
    /// With [`Mode::Require`], when a protection is missing: one line that names each, and why.
    pub fn new(mode: Mode) -> Result<Self, Unavailable> {
        if mode == Mode::Off {
            return Ok(Self::off());
        }
        let mut inner = Inner { mode, found: probe(), temp: std::env::temp_dir() };
        if let Some(id @ Ok(())) = &mut inner.found.id {
            match place::open_temp() {
                Some(open) => inner.temp = open,
                None => *id = Err(NotInForce::NoOpenFolder),
            }
        }
        let sandbox = Self(Arc::new(inner));
        let missing: Vec<_> =
            sandbox.protections().into_iter().filter_map(Protection::missing).collect();
        match mode {
            Mode::Require if !missing.is_empty() => Err(Unavailable(missing)),
            _ => Ok(sandbox),
        }
    }

    /// No protection at all.
    pub fn off() -> Self {
        let found = Found::nothing(NotInForce::SwitchedOff);
        Self(Arc::new(Inner { mode: Mode::Off, found, temp: std::env::temp_dir() }))
    }

    /// Returns the mode that was asked for.
    pub fn mode(&self) -> Mode {
        self.0.mode
    }

    /// Each protection, and whether it is in force. That of user ids is left out where we are no
    /// root: a job then has our own.
    pub fn protections(&self) -> Vec<Protection> {
        let Inner { mode, found, .. } = &*self.0;
        let launched = match mode {
            Mode::Off => Err(NotInForce::SwitchedOff),
            _ if !launcher::is_ready() => Err(NotInForce::NoLauncher),
            _ => Ok("the launcher".to_owned()),
        };
        let files = found.landlock.as_ref().map(|abi| files(*abi)).map_err(Clone::clone);
        let calls = found.seccomp.clone().map(|()| "seccomp".to_owned());
        let network = match (&found.landlock, &found.seccomp) {
            (Ok(abi), Ok(())) if *abi >= TCP => Ok("seccomp and landlock".to_owned()),
            (_, Ok(())) => Ok("seccomp".to_owned()),
            (Ok(abi), Err(why)) if *abi >= TCP => Err(NotInForce::OnlyTcp(why.clone().into())),
            (_, Err(why)) => Err(why.clone()),
        };
        let clocks = found.seccomp.clone().and_then(|()| found.clocks.clone());
        let id = found.id.clone();
        let id = id.map(|id| id.map(|()| format!("from {} to {}", IDS.start(), IDS.end())));
        let limits = launched.clone().and_then(|_| match id {
            Some(Err(_)) => Err(NotInForce::StaysRoot),
            _ => Ok("rlimits".to_owned()),
        });
        let all = [
            (Kind::Files, Some(files)),
            (Kind::Network, Some(network)),
            (Kind::SystemCalls, Some(calls)),
            (Kind::Clocks, Some(clocks.map(|()| "seccomp and the processor".to_owned()))),
            (Kind::UserId, id),
            (Kind::Limits, Some(limits)),
            (Kind::CleanStart, Some(launched)),
        ];
        let listed = all
            .into_iter()
            .filter_map(|(kind, standing)| standing.map(|standing| Protection { kind, standing }));
        listed.collect()
    }

    /// Whether jobs can have a network of their own.
    ///
    /// # Errors
    /// When the machine refuses it, or nothing is confined.
    pub fn own_network(&self) -> Result<(), NotInForce> {
        self.0.found.network.clone()
    }

    /// Whether a job under `rules` can have [a `/tmp` of its own](Rules::temp).
    pub fn can_mount_temp(&self, rules: &Rules) -> bool {
        // A path with `..` may lead through folders that the mount hides.
        let is_direct =
            |path: &PathBuf| !path.components().any(|part| part == Component::ParentDir);
        let mut paths = rules.read.iter().chain(&rules.execute).chain(&rules.write);
        self.0.found.temp.is_ok() && paths.all(is_direct)
    }

    /// The folder for files of jobs and for programs that jobs start.
    pub fn temp(&self) -> &Path {
        &self.0.temp
    }

    /// `program` where jobs reach it: a link or a copy, where their user ids do not reach it
    /// itself. It goes when what is returned is dropped.
    ///
    /// # Errors
    /// Those of making the link or the copy.
    pub fn place(&self, program: &Path) -> io::Result<Placed> {
        if self.has_ids() { Placed::open(program, &self.0.temp) } else { Ok(Placed::here(program)) }
    }

    /// A job: what is to run under one user id.
    ///
    /// # Errors
    /// When there is no user id left for it, or no token can be drawn.
    pub fn job(&self) -> io::Result<Job> {
        let id = if self.has_ids() { Some(UserId::take()?) } else { None };
        Ok(Job { sandbox: self.clone(), id, token: token()? })
    }

    /// A job under our own user id: for a program that only that one reaches, as a compiler in
    /// root's home.
    ///
    /// # Errors
    /// When no token can be drawn.
    pub fn own_job(&self) -> io::Result<Job> {
        Ok(Job { sandbox: self.clone(), id: None, token: token()? })
    }

    /// Whether every user reaches the file or the folder at `path`.
    pub fn is_open(&self, path: &Path) -> bool {
        place::is_open(path)
    }

    /// Whether it runs programs as other users.
    pub fn has_ids(&self) -> bool {
        matches!(self.0.found.id, Some(Ok(())))
    }

    /// Whether programs are started by a launcher.
    fn launches(&self) -> bool {
        self.0.mode != Mode::Off && launcher::is_ready()
    }
}

impl Protection {
    fn missing(self) -> Option<String> {
        let Self { kind, standing } = self;
        standing.err().map(|why| format!("{kind}: {why}"))
    }
}

/// By what files are protected.
fn files(abi: u32) -> String {
    match abi {
        ..MOVES => format!("landlock, ABI {abi}, too old to protect runs that write files"),
        _ => format!("landlock, ABI {abi}"),
    }
}

/// Something to run, under a user id of its own where that is possible. The id is free again when
/// this is dropped, so it must outlive what it runs.
#[derive(Debug)]
pub struct Job {
    sandbox: Sandbox,
    id: Option<UserId>,
    token: String,
}

impl Job {
    /// The command that starts `program` under `rules`. Arguments, streams and process group are
    /// for the caller to add; and variables that do not stand in the rules. It must be spawned by
    /// this process, from a thread that lives as long as the program is to.
    pub fn command(&self, program: &Path, rules: &Rules) -> Command {
        let command = match self.order(program, rules) {
            Some(order) => {
                let mut launcher = Command::new(OWN_BINARY);
                launcher.arg(LAUNCH).arg(order).arg(program);
                launcher
            }
            None => Command::new(program),
        };
        surrounded(command, rules)
    }

    /// The same for a program of ours, which needs no launcher: started unconfined, it
    /// [obeys](crate::obey) the order that comes along, before it does anything else. It starts
    /// sooner so.
    pub fn command_of_ours(&self, program: &Path, rules: &Rules) -> (Command, Option<String>) {
        (surrounded(Command::new(program), rules), self.order(program, rules))
    }

    /// The order for a fork that has all else from [its server](crate::obey_for_forks).
    #[doc(hidden)]
    pub fn order_of_limits(&self, limits: Limits) -> Option<String> {
        self.order_of(Rules { limits, ..Rules::default() }, false)
    }

    /// The order to confine `program`; none where nothing is confined.
    fn order(&self, program: &Path, rules: &Rules) -> Option<String> {
        let mut rules = rules.clone();
        rules.execute.push(program.to_owned());
        self.order_of(rules, true)
    }

    fn order_of(&self, mut rules: Rules, is_whole: bool) -> Option<String> {
        if !self.sandbox.launches() {
            return None;
        }
        let Inner { found, .. } = &*self.sandbox.0;
        let foreign = if self.id.is_some() { 0 } else { found.processes + others() };
        rules.limits = rules.limits.beside(foreign);
        let order = Order {
            token: self.token.clone(),
            parent: std::process::id(),
            id: self.id.as_ref().map(UserId::id),
            landlock: is_whole && uses_landlock(found, &rules),
            seccomp: is_whole && found.seccomp.is_ok(),
            own_network: found.network.is_ok(),
            rules,
        };
        Some(serde_json::to_string(&order).expect("always JSON"))
    }

    /// Gives a file or a folder, not what is in it, to the job's user.
    ///
    /// # Errors
    /// Those of `chown`.
    pub fn give(&self, path: &Path) -> io::Result<()> {
        let Some(id) = self.id.as_ref().map(UserId::id) else { return Ok(()) };
        Ok(chown(path, Some(Uid::from_raw(id)), Some(Gid::from_raw(id)))?)
    }

    /// Why the launcher could not start the program, if that is how it ended: `printed` is all that
    /// came on standard error. Nobody else can say so.
    pub fn refusal<'a>(&self, printed: &'a str) -> Option<&'a str> {
        printed.strip_prefix(&self.token)?.lines().next().map(str::trim)
    }
}

/// `command` with the environment and the folder of `rules`.
fn surrounded(mut command: Command, rules: &Rules) -> Command {
    command.env_clear().envs(rules.environment.iter().map(|(name, value)| (name, value)));
    if let Some(folder) = &rules.folder {
        command.current_dir(folder);
    }
    command
}

/// Processes and threads that other jobs of the same user may have at the same time: there may be
/// several jobs for each core.
fn others() -> u64 {
    /// For each core, several times what the jobs of any suite have.
    const PER_CORE: u64 = 1_000;
    static CORES: std::sync::LazyLock<usize> =
        std::sync::LazyLock::new(|| std::thread::available_parallelism().map_or(1, usize::from));
    PER_CORE * *CORES as u64
}

impl Limits {
    /// These, when `foreign` processes that are not meant count as well.
    fn beside(self, foreign: u64) -> Self {
        Self { processes: self.processes.map(|own| own.saturating_add(foreign)), ..self }
    }
}

/// Whether landlock does a program under `rules` no harm.
fn uses_landlock(found: &Found, rules: &Rules) -> bool {
    let writes = rules.write.iter().any(|path| path.is_dir());
    found.landlock.as_ref().is_ok_and(|abi| *abi >= MOVES || !writes)
}

/// Lets a launcher try.
fn probe() -> Found {
    if !launcher::is_ready() {
        return Found::nothing(NotInForce::NoLauncher);
    }
    let mut command = Command::new(OWN_BINARY);
    command.arg(PROBE).env_clear().stdin(Stdio::null()).stderr(Stdio::null());
    if rustix::process::geteuid().is_root() {
        command.arg(IDS.start().to_string());
    }
    let answer = children::output(&mut command);
    let found = answer.and_then(|answer| Ok(serde_json::from_slice(&answer)?));
    found.unwrap_or_else(|error| Found::nothing(NotInForce::Untested(error.to_string())))
}

/// Draws a token that nobody can guess: 32 hexadecimal digits.
fn token() -> io::Result<String> {
    let mut bytes = [0; 16];
    File::open("/dev/urandom")?.read_exact(&mut bytes)?;
    Ok(format!("{:032x}", u128::from_ne_bytes(bytes)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn landlock(abi: u32) -> Found {
        Found { landlock: Ok(abi), ..Found::nothing(NotInForce::SwitchedOff) }
    }

    #[test]
    fn a_landlock_that_refuses_moves_is_used_where_nothing_is_written() {
        let reads = Rules::of_system();
        let writes = Rules { write: vec![std::env::temp_dir()], ..Rules::of_system() };
        assert!(uses_landlock(&landlock(1), &reads));
        assert!(!uses_landlock(&landlock(1), &writes));
        assert!(uses_landlock(&landlock(2), &writes));
        assert!(!uses_landlock(&Found::nothing(NotInForce::SwitchedOff), &reads));
    }

    #[test]
    fn a_binary_that_is_no_launcher_confines_nothing_and_says_so() {
        // The tests of this library are one.
        let why = Sandbox::new(Mode::Require).unwrap_err().to_string();
        assert!(why.contains("cannot be a launcher"), "{why}");
        let sandbox = Sandbox::new(Mode::Auto).unwrap();
        assert!(sandbox.protections().iter().all(|protection| !protection.in_force()));
        let job = sandbox.job().unwrap();
        let ended = job.command("/bin/true".as_ref(), &Rules::default()).status().unwrap();
        assert!(ended.success());
    }

    #[test]
    fn only_the_launcher_can_refuse() {
        let job = Sandbox::off().job().unwrap();
        let line = format!("{} cannot start it\nmore", job.token);
        assert_eq!(job.refusal(&line), Some("cannot start it"));
        assert_eq!(job.refusal("cannot start it"), None);
        assert_eq!(job.refusal(&format!("a line\n{line}")), None);
    }
}
