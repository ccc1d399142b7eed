//! Runs git on a student's repository.
//!
//! Git never opens the student's `.git` folder, because its config and hooks could run any program.
//! Git instead uses a temporary folder with a generated config, and with symlinks to the student's
//! objects and references.

use std::io::{self, BufReader, Read};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use confine::children;
use confine::process_stat::ProcessStat;
use crossbeam_channel::{RecvTimeoutError, bounded};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::Result;
use crate::files::{self, Links, MAX_SMALL_FILE_BYTES};
use crate::unpack::archive::{self, UnpackError};
use crate::unpack::extract::{Extraction, Usage};
use crate::unpack::refusal::Refusal;
use crate::unpack::workspace::Workspace;
use class_ledger::history::short;

/// Git is stopped if it uses no processor time during this much wall-clock time.
const GIT_IDLE_TIMEOUT: Duration = Duration::from_mins(2);
/// Maximum processor time of one git command.
const MAX_GIT_CPU_TIME: Duration = Duration::from_mins(2);

/// Git attributes that override the student's `.gitattributes`, so that the files of a commit are
/// extracted exactly as they are stored.
const ATTRIBUTE_OVERRIDES: &str =
    "* -export-ignore -export-subst -text -eol -ident -filter -working-tree-encoding\n";

/// A student's Git repository, opened for reading.
pub struct Repository {
    git_dir: TempDir,
    /// Whether the repository was cloned with only one branch.
    pub(crate) is_single_branch: bool,
}

/// Returns the root of the nearest Git repository that contains `path`. The search does not go
/// above the folder `top`.
pub(crate) fn find_enclosing(path: &Path, top: &Path) -> Option<PathBuf> {
    let has_history = |folder: &&Path| {
        folder.join(".git").symlink_metadata().is_ok_and(|metadata| metadata.is_dir())
    };
    let ancestors = path.ancestors().take_while(|folder| folder.starts_with(top)).chain([top]);
    ancestors.into_iter().find(has_history).map(Path::to_owned)
}

impl Repository {
    /// Opens the repository whose files are checked out in `folder`.
    pub fn open(folder: &Path) -> io::Result<Self> {
        let (student_dir, git_dir) = (files::absolute(folder).join(".git"), tempfile::tempdir()?);
        let safe_dir = git_dir.path();
        let read_text =
            |name| files::text(&student_dir.join(name), MAX_SMALL_FILE_BYTES, Links::Refused);
        // Skip the entries of the student's `.git` folder that are symlinks. Also skip `objects` if
        // it has an `alternates` file. Either could point to the repository of another student.
        let is_local = |name: &str| {
            student_dir.join(name).symlink_metadata().is_ok_and(|metadata| !metadata.is_symlink())
        };
        for name in ["objects", "refs", "packed-refs", "reftable", "shallow"] {
            if is_local(name) && !(name == "objects" && is_local("objects/info/alternates")) {
                symlink(student_dir.join(name), safe_dir.join(name))?;
            } else if name == "refs" {
                fs::create_dir(safe_dir.join(name))?;
            }
        }
        let mut settings =
            "[core]\nrepositoryformatversion = 1\nbare = true\n[extensions]\n".to_owned();
        if is_local("reftable") {
            settings += "refstorage = reftable\n";
        }
        if read_text("config").is_ok_and(|text| text.contains("objectformat = sha256")) {
            settings += "objectformat = sha256\n";
        }
        fs::write(safe_dir.join("config"), settings)?;
        fs::write(safe_dir.join("HEAD"), read_text("HEAD").unwrap_or_default())?;
        fs::create_dir(safe_dir.join("info"))?;
        fs::write(safe_dir.join("info/attributes"), ATTRIBUTE_OVERRIDES)?;
        let fetches_one = |line: &str| line.contains("fetch = +refs/heads/") && !line.contains('*');
        let is_single_branch = read_text("config")
            .is_ok_and(|text| text.lines().any(fetches_one) && !text.contains("refs/heads/*"));
        Ok(Self { git_dir, is_single_branch })
    }

    /// Returns `true` if the repository is a shallow clone, which lacks the older commits.
    pub(crate) fn is_shallow(&self) -> bool {
        self.git_dir.path().join("shallow").is_symlink()
    }

    /// Extracts the files of `commit` into `workspace`, with the same size limits as for archives.
    ///
    /// Returns the folder with the files. The inner result contains notes about skipped files, or
    /// the reason why nothing was extracted.
    pub fn check_out(
        &self,
        commit: &str,
        workspace: &Workspace,
    ) -> Result<(PathBuf, Result<Vec<String>, String>)> {
        let (folder, extraction) = workspace.part(short(commit)).fill(commit, |to| {
            Extraction::new(Usage::default(), false).run(to, |extraction| {
                let unpack = |output: &mut dyn Read| {
                    let add = &mut |entry: &archive::Entry, content: archive::ContentCopier<'_>| {
                        extraction.add_entry(entry, &entry.path, content, to)
                    };
                    archive::read_tar(output, add)?;
                    Ok(io::copy(output, &mut io::sink()).map(drop)?)
                };
                match self.run_git(&["archive", "--format=tar", commit], unpack)? {
                    (Ok(()), false) => {
                        Err(UnpackError::Refused(Refusal::new("", "cannot be read by git", "")))
                    }
                    (unpacked, _) => unpacked,
                }
            })
        })?;
        let refusal =
            extraction.refusal.as_ref().map(|reason| format!("commit {} {reason}", short(commit)));
        Ok((folder, refusal.map_or_else(|| Ok(extraction.notes().collect()), Err)))
    }

    /// Runs git with `args` and passes its standard output to `read`. Returns the result of `read`,
    /// and whether git succeeded.
    pub(crate) fn run_git<T>(
        &self,
        args: &[&str],
        read: impl FnOnce(&mut dyn Read) -> T,
    ) -> io::Result<(T, bool)> {
        let mut command = Command::new("git");
        command.args(args).current_dir(self.git_dir.path()).env_clear();
        command.envs(env::var_os("PATH").map(|path| ("PATH", path)));
        command.env("GIT_DIR", self.git_dir.path()).env("GIT_NO_REPLACE_OBJECTS", "1");
        command.env("GIT_CONFIG_NOSYSTEM", "1").env("GIT_ATTR_NOSYSTEM", "1");
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null());
        let mut child = children::spawn(&mut command)?;
        let (output, pid) = (child.stdout.take().expect("a pipe"), Pid::from_child(&child));
        let (done_sender, done_receiver) = bounded::<()>(0);
        let value = thread::scope(|scope| {
            // Kill git if it makes no progress, because an object file could be a named pipe on
            // which git blocks forever. A limit on wall-clock time would reject a student's commit
            // on a busy machine.
            scope.spawn(move || {
                let mut previous_cpu_time = Duration::ZERO;
                while done_receiver.recv_timeout(GIT_IDLE_TIMEOUT) == Err(RecvTimeoutError::Timeout)
                {
                    let stat = ProcessStat::for_process(pid);
                    let cpu_time = stat.map_or(Duration::ZERO, |stat| stat.own_cpu_time);
                    if cpu_time == previous_cpu_time || cpu_time > MAX_GIT_CPU_TIME {
                        let _ = kill_process(pid, Signal::KILL);
                    }
                    previous_cpu_time = cpu_time;
                }
            });
            let _done = done_sender;
            read(&mut BufReader::new(output))
        });
        Ok((value, child.wait()?.success()))
    }
}
