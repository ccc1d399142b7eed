//! The commits of a student's repository.
//!
//! Git never opens the student's `.git`, whose settings and hooks can name any program. It works in
//! a folder of ours, with our settings and links to the student's objects and references.

use std::collections::BTreeMap;
use std::io::{self, BufReader, Read};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use confine::children;
use crossbeam_channel::{RecvTimeoutError, bounded};
use jiff::Timestamp;
use rustix::process::{Pid, Signal, kill_process};
use tempfile::TempDir;

use super::archive::{self, Failure};
use super::extract::{Extraction, Usage};
use super::workspace::Workspace;
use crate::Result;
use crate::files::{self, Links, SETTINGS_CAP};

/// Commits that are looked at, and the time that one call of git may take.
const MAX_COMMITS: usize = 100_000;
const TIME: Duration = Duration::from_mins(2);

/// Overrules a `.gitattributes`, so that a commit's files come out as they are stored.
const ATTRIBUTES: &str =
    "* -export-ignore -export-subst -text -eol -ident -filter -working-tree-encoding\n";

/// A repository, opened for reading.
pub(crate) struct Repository {
    git_dir: TempDir,
}

/// A commit of a [`History`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Commit {
    pub(crate) id: String,
    /// The committer's time, or a parent's if that is later: nothing is older than its parent.
    pub(crate) time: Timestamp,
    /// The author's time, which a rebase keeps.
    pub(crate) authored: Timestamp,
    /// The places of its parents in the history.
    pub(crate) parents: Vec<usize>,
}

/// The commits of all references: branches, tags and others.
#[derive(Clone, Debug, Default)]
pub(crate) struct History {
    /// The commits, each before its parents.
    pub(crate) commits: Vec<Commit>,
    /// The place of the commit that is checked out; none if git cannot read it.
    pub(crate) head: Option<usize>,
    /// Whether that commit was checked out by its id, and not as a branch.
    pub(crate) is_detached: bool,
    /// The name and the place of each commit at which a branch ends, or that has a tag.
    pub(crate) branches: Vec<(String, usize)>,
    /// The name and the place of each commit that has a tag.
    pub(crate) tags: Vec<(String, usize)>,
    /// Whether the clone was made without its older commits.
    pub(crate) is_shallow: bool,
}

impl History {
    /// Reads lines with a commit's two times, id and parents, and behind a tab its references.
    fn parse(text: &str) -> Self {
        let lines: Vec<_> = text.lines().filter_map(|line| line.split_once('\t')).collect();
        let ids =
            lines.iter().enumerate().filter_map(|(at, it)| Some((it.0.split(' ').nth(2)?, at)));
        let places: BTreeMap<&str, usize> = ids.collect();
        let mut this = Self::default();
        for (at, (commit, references)) in lines.into_iter().enumerate() {
            let mut words = commit.split(' ');
            let [time, authored] = [words.next(), words.next()].map(|word| {
                word.and_then(|it| Timestamp::from_second(it.parse().ok()?).ok())
                    .unwrap_or(Timestamp::UNIX_EPOCH)
            });
            let id = words.next().unwrap_or_default().to_owned();
            let parents = words.filter_map(|id| places.get(id).copied()).collect();
            this.commits.push(Commit { id, time, authored, parents });
            let references = references.split(", ");
            if let Some(head) = references.clone().find(|it| it.split(' ').next() == Some("HEAD")) {
                (this.head, this.is_detached) = (Some(at), head == "HEAD");
            }
            let is_name =
                |name: &&str| !name.is_empty() && !name.contains(' ') && !name.ends_with("HEAD");
            let tags = references.clone().filter_map(|name| name.strip_prefix("tag: "));
            this.tags.extend(tags.clone().find(is_name).map(|name| (name.to_owned(), at)));
            let branch = references.chain(tags).filter(is_name).find(|name| *name != "grafted");
            this.branches.extend(branch.map(|name| (name.to_owned(), at)));
        }
        this.set_times(|commit| commit.time);
        this
    }

    /// Gives each commit its `time`, or a parent's if that is later.
    pub(crate) fn set_times(&mut self, time: fn(&Commit) -> Timestamp) {
        for at in (0..self.commits.len()).rev() {
            let parents = self.commits[at].parents.iter().map(|it| self.commits[*it].time);
            self.commits[at].time = parents.fold(time(&self.commits[at]), Timestamp::max);
        }
    }

    /// For each commit, whether it is the one at `tip` or an ancestor of it.
    pub(crate) fn ancestors(&self, tip: usize) -> Vec<bool> {
        let mut is_ancestor = vec![false; self.commits.len()];
        is_ancestor[tip] = true;
        for (at, commit) in self.commits.iter().enumerate() {
            if is_ancestor[at] {
                commit.parents.iter().for_each(|parent| is_ancestor[*parent] = true);
            }
        }
        is_ancestor
    }
}

/// The repository that `place` lies in, as far up as `top`.
pub(crate) fn around(place: &Path, top: &Path) -> Option<PathBuf> {
    let has_history = |up: &&Path| up.join(".git").symlink_metadata().is_ok_and(|it| it.is_dir());
    let ups = place.ancestors().take_while(|up| up.starts_with(top)).chain([top]);
    ups.into_iter().find(has_history).map(Path::to_owned)
}

impl Repository {
    /// Opens the repository whose files are checked out in `folder`.
    pub(crate) fn open(folder: &Path) -> io::Result<Self> {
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
        Ok(Self { git_dir })
    }

    /// Reads the history, which is empty if git cannot. It has the commits `known` as long as git
    /// keeps them, although their branch was deleted.
    pub(crate) fn history(&self, known: &[&str]) -> io::Result<History> {
        let is_id = |id: &&&str| id.len() >= 40 && id.bytes().all(|it| it.is_ascii_hexdigit());
        let known = ["--ignore-missing"].iter().chain(known.iter().filter(is_id));
        let most = format!("--max-count={MAX_COMMITS}");
        let log = ["log", "--date-order", "--format=%ct %at %H %P%x09%D", &most, "HEAD"];
        // A branch that is broken must not hide the one that is checked out.
        let all =
            ["--decorate-refs=HEAD", "--decorate-refs=refs/", "--exclude=refs/notes/*", "--all"];
        let most: Vec<&str> = all.iter().chain(known).copied().collect();
        for branches in [&most[..], &all, &["--branches", "--remotes"], &[]] {
            let (bytes, is_whole) = self.git(&[&log[..], branches].concat(), |output| {
                let mut bytes = Vec::new();
                output.read_to_end(&mut bytes).map(|_| bytes)
            })?;
            let history = History::parse(&String::from_utf8_lossy(&bytes?));
            if is_whole && history.head.is_some() {
                let is_shallow = self.git_dir.path().join("shallow").is_symlink();
                return Ok(History { is_shallow, ..history });
            }
        }
        Ok(History::default())
    }

    /// Writes the files of `commit` to `workspace`, within the limits for archives. Returns their
    /// folder, and notes on them or why there are none.
    pub(crate) fn check_out(
        &self,
        commit: &Commit,
        workspace: &Workspace,
    ) -> Result<(PathBuf, Result<Vec<String>, String>)> {
        let (folder, done) = workspace.part(short(&commit.id)).fill(&commit.id, |to| {
            Extraction::new(Usage::default(), false).run(to, |done| {
                let unpack = |output: &mut dyn Read| {
                    let add = &mut |entry: &archive::Entry, content: archive::Content<'_>| {
                        done.add(entry, &entry.path, content, to)
                    };
                    archive::read_tar(output, add)?;
                    Ok(io::copy(output, &mut io::sink()).map(drop)?)
                };
                match self.git(&["archive", "--format=tar", &commit.id], unpack)? {
                    (Ok(()), false) => Err(Failure::Refused("cannot be read by git".to_owned())),
                    (unpacked, _) => unpacked,
                }
            })
        })?;
        let refusal =
            done.refusal.as_ref().map(|why| format!("commit {} {why}", short(&commit.id)));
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

/// A commit's id as people quote it.
pub fn short(id: &str) -> &str {
    id.get(..10).unwrap_or(id)
}
