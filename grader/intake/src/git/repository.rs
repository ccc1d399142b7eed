//! Runs git on a student's repository.
//!
//! Git never opens the student's `.git`, whose settings and hooks can name any program. It works in
//! a folder of ours, with our settings and links to the student's objects and references.

use std::io::{self, BufReader, Read};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use confine::children;
use crossbeam_channel::{RecvTimeoutError, bounded};
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use crate::Result;
use crate::files::{self, Links, SETTINGS_CAP};
use crate::unpack::archive::{self, Failure};
use crate::unpack::extract::{Extraction, Usage};
use crate::unpack::workspace::Workspace;
use grader_ledger::history::short;

/// The time that one call of git may take.
const TIME: Duration = Duration::from_mins(2);

/// Overrules a `.gitattributes`, so that a commit's files come out as they are stored.
const ATTRIBUTES: &str =
    "* -export-ignore -export-subst -text -eol -ident -filter -working-tree-encoding\n";

/// A repository, opened for reading.
pub struct Repository {
    git_dir: TempDir,
    /// Whether it was cloned without its other branches.
    pub(crate) is_single_branch: bool,
}

/// The repository that `place` lies in, as far up as `top`.
pub(crate) fn around(place: &Path, top: &Path) -> Option<PathBuf> {
    let has_history = |up: &&Path| up.join(".git").symlink_metadata().is_ok_and(|it| it.is_dir());
    let ups = place.ancestors().take_while(|up| up.starts_with(top)).chain([top]);
    ups.into_iter().find(has_history).map(Path::to_owned)
}

impl Repository {
    /// Opens the repository whose files are checked out in `folder`.
    pub fn open(folder: &Path) -> io::Result<Self> {
        let (theirs, git_dir) = (files::absolute(folder).join(".git"), tempfile::tempdir()?);
        let ours = git_dir.path();
        let text = |name| files::text(&theirs.join(name), SETTINGS_CAP, Links::Refused);
        // Through a link or a list of other stores, these could be another student's.
        let is_own =
            |name: &str| theirs.join(name).symlink_metadata().is_ok_and(|it| !it.is_symlink());
        for name in ["objects", "refs", "packed-refs", "reftable", "shallow"] {
            if is_own(name) && !(name == "objects" && is_own("objects/info/alternates")) {
                symlink(theirs.join(name), ours.join(name))?;
            } else if name == "refs" {
                fs::create_dir(ours.join(name))?;
            }
        }
        let mut settings =
            "[core]\nrepositoryformatversion = 1\nbare = true\n[extensions]\n".to_owned();
        if is_own("reftable") {
            settings += "refstorage = reftable\n";
        }
        if text("config").is_ok_and(|text| text.contains("objectformat = sha256")) {
            settings += "objectformat = sha256\n";
        }
        fs::write(ours.join("config"), settings)?;
        fs::write(ours.join("HEAD"), text("HEAD").unwrap_or_default())?;
        fs::create_dir(ours.join("info"))?;
        fs::write(ours.join("info/attributes"), ATTRIBUTES)?;
        let fetches_one = |line: &str| line.contains("fetch = +refs/heads/") && !line.contains('*');
        let is_single_branch = text("config")
            .is_ok_and(|text| text.lines().any(fetches_one) && !text.contains("refs/heads/*"));
        Ok(Self { git_dir, is_single_branch })
    }

    /// Whether it was cloned without its older commits.
    pub(crate) fn is_shallow(&self) -> bool {
        self.git_dir.path().join("shallow").is_symlink()
    }

    /// Writes the files of `commit` to `workspace`, within the limits for archives. Returns their
    /// folder, and notes on them or why there are none.
    pub fn check_out(
        &self,
        commit: &str,
        workspace: &Workspace,
    ) -> Result<(PathBuf, Result<Vec<String>, String>)> {
        let (folder, done) = workspace.part(short(commit)).fill(commit, |to| {
            Extraction::new(Usage::default(), false).run(to, |done| {
                let unpack = |output: &mut dyn Read| {
                    let add = &mut |entry: &archive::Entry, content: archive::Content<'_>| {
                        done.add(entry, &entry.path, content, to)
                    };
                    archive::read_tar(output, add)?;
                    Ok(io::copy(output, &mut io::sink()).map(drop)?)
                };
                match self.git(&["archive", "--format=tar", commit], unpack)? {
                    (Ok(()), false) => Err(Failure::Refused("cannot be read by git".to_owned())),
                    (unpacked, _) => unpacked,
                }
            })
        })?;
        let refusal = done.refusal.as_ref().map(|why| format!("commit {} {why}", short(commit)));
        Ok((folder, refusal.map_or_else(|| Ok(done.notes().collect()), Err)))
    }

    /// Returns what `read` makes of git's output, and whether git succeeded.
    pub(crate) fn git<T>(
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
        let (done, is_done) = bounded::<()>(0);
        let value = thread::scope(|scope| {
            // An object may be a pipe that nobody writes to.
            scope.spawn(move || {
                if is_done.recv_timeout(TIME) == Err(RecvTimeoutError::Timeout) {
                    let _ = kill_process(pid, Signal::KILL);
                }
            });
            let _done = done;
            read(&mut BufReader::new(output))
        });
        Ok((value, child.wait()?.success()))
    }
}
