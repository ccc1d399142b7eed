//! A submission in any language: the command that starts one of its servers.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, anyhow, bail, ensure};
use confine::Sandbox;
use confine::walk::{self, Walk};
use protocol::NodeCommand;
use serde::Deserialize;

use crate::exit::{MACHINE, Result, Stop};
use crate::files::{self, Links, SETTINGS_CAP};
use crate::lab::{IN_ANY_LANGUAGE, Lab, Labs, RAFT};
use crate::machine::tools::Tool;
use crate::package::SERVERS;
use crate::settings;

/// The most files of a submission, and the most bytes of all of them.
const MOST_FILES: usize = 10_000;
const MOST_BYTES: u64 = 256 << 20;

/// The folder of a version manager's commands. Each of them starts several processes to find the
/// program that it stands for, which a server may not.
const SHIMS: &str = "shims";

/// How the servers of a submission are started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Servers {
    /// The command that starts one, as a shell reads it.
    pub(crate) command: String,
    /// The command that builds them before that, if one does.
    pub(crate) build: Option<String>,
    /// The submission's folder, absolute.
    pub(crate) folder: PathBuf,
    /// Whether the submission says so itself, in its [`SERVERS`].
    pub(crate) is_own: bool,
    /// Kinds of the contracts that they implement.
    pub(crate) implements: Vec<String>,
}

/// The content of a [`SERVERS`].
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NodeManifest {
    command: String,
    build: Option<String>,
    #[serde(default)]
    implements: Vec<String>,
}

impl Servers {
    /// Servers that the typed `command` starts in `folder`.
    ///
    /// # Errors
    /// One line that names what is wrong with the command.
    pub(crate) fn typed(command: &str, folder: &Path, sandbox: &Sandbox) -> Result<Self> {
        let folder = folder.canonicalize().ok().filter(|folder| folder.is_dir());
        let folder =
            folder.ok_or_else(|| Stop::usage("--node: the submission's folder does not exist"))?;
        resolved(command, &folder, sandbox).map_err(|why| match Tool::started_by(command) {
            Some(tool) => Stop::new(MACHINE, format!("--node: {why:#}; {}", tool.advice())),
            None => Stop::usage(why.context("--node")),
        })?;
        Ok(Self {
            command: command.to_owned(),
            build: None,
            folder,
            is_own: false,
            implements: vec![RAFT.to_owned()],
        })
    }

    /// Servers of the submission in `folder`, if it has a [`SERVERS`].
    ///
    /// # Errors
    /// When that file is not valid.
    pub(crate) fn own(folder: &Path) -> Option<anyhow::Result<Self>> {
        let file = folder.join(SERVERS);
        file.symlink_metadata().ok()?;
        Some(Self::read(folder, &file))
    }

    fn read(folder: &Path, file: &Path) -> anyhow::Result<Self> {
        let shown = file.display();
        let text = files::text(file, SETTINGS_CAP, Links::Refused)
            .map_err(|why| anyhow!("{shown} {why}"))?;
        let NodeManifest { command, build, mut implements } =
            settings::parse(&text).map_err(|wrong| anyhow!("{shown}{wrong:#}"))?;
        let folder = folder.canonicalize().with_context(|| shown.to_string())?;
        let known: Vec<&str> = Labs::all().each().flat_map(Lab::kinds_in_any_language).collect();
        if let Some(unknown) = implements.iter().find(|it| !known.contains(&it.as_str())) {
            bail!(
                "{shown}: `implements` has {unknown:?}; name any of {}, or give the grader.toml of \
                 the lab's course with --config",
                known.join(", ")
            );
        }
        // Raft goes without saying, unless only a course's own contracts are named.
        if implements.is_empty() || implements.iter().any(|it| IN_ANY_LANGUAGE.contains(&&**it)) {
            implements.retain(|kind| kind != RAFT);
            implements.insert(0, RAFT.to_owned());
        }
        Ok(Self { command, build, folder, is_own: true, implements })
    }

    /// The paths of the submission's files; none if they cannot be copied.
    pub(crate) fn files(&self) -> Vec<PathBuf> {
        contents(&self.folder).unwrap_or_default().into_iter().map(|file| file.path).collect()
    }

    /// All that its runs depend on, for a hash.
    pub(crate) fn content(&self) -> Vec<Vec<u8>> {
        let mut content = vec![self.command.clone().into(), format!("{:?}", self.build).into()];
        match contents(&self.folder) {
            Ok(files) => {
                for File { path, bytes, .. } in files {
                    content.extend([path.into_os_string().into_encoded_bytes(), bytes]);
                }
            }
            Err(why) => content.push(format!("{why:#}").into()),
        }
        content
    }
}

/// A file of a submission.
struct File {
    /// Path in the submission's folder.
    path: PathBuf,
    bytes: Vec<u8>,
    is_program: bool,
}

/// The files in `folder`, except those of Git.
fn contents(folder: &Path) -> anyhow::Result<Vec<File>> {
    let cannot = |place: &Path| format!("cannot read {}", place.display());
    // A build may have put a link in the place of its folder.
    ensure!(!folder.is_symlink(), "{} {}", folder.display(), confine::files::Unreadable::Link);
    let mut entries = Vec::new();
    for entry in Walk::new(folder, Links::Refused).entering(|folder| folder.name() != ".git") {
        let entry = entry.map_err(|why| anyhow!(why.error).context(cannot(&why.folder)))?;
        entries.extend((!entry.kind.is_dir() && entry.name() != ".git").then_some(entry));
        let shown = folder.display();
        ensure!(entries.len() <= MOST_FILES, "there are over {MOST_FILES} files in {shown}");
    }
    // Stored digests have this order.
    entries.sort_by(|a, b| a.relative.cmp(&b.relative));
    let (mut found, mut left) = (Vec::new(), MOST_BYTES);
    for walk::Entry { path, relative, .. } in entries {
        let bytes = files::bytes(&path, left, Links::Refused)
            .map_err(|why| anyhow!("{} {why}", path.display()))?;
        left -= bytes.len() as u64;
        let mode = path.symlink_metadata().with_context(|| cannot(&path))?.permissions().mode();
        found.push(File { path: relative, bytes, is_program: mode & 0o100 != 0 });
    }
    Ok(found)
}

/// Copies the submission in `folder` to `to`, where everybody can read it.
///
/// # Errors
/// One line that names the file that cannot be copied.
pub(crate) fn copy(folder: &Path, to: &Path) -> anyhow::Result<()> {
    for File { path, bytes, is_program } in contents(folder)? {
        let place = to.join(&path);
        let mode = if is_program { 0o755 } else { 0o644 };
        let mut folders = place.ancestors().skip(1).take_while(|folder| *folder != to);
        let open = |folder| fs::set_permissions(folder, fs::Permissions::from_mode(0o755));
        let made = fs::create_dir_all(place.parent().unwrap_or(to))
            .and_then(|()| folders.try_for_each(open))
            .and_then(|()| fs::write(&place, bytes))
            .and_then(|()| fs::set_permissions(&place, fs::Permissions::from_mode(mode)));
        made.with_context(|| format!("cannot copy {}", path.display()))?;
    }
    Ok(())
}

/// Reads `text`, the words of a command as a shell reads them, which is started in `folder`. A
/// program without a path is looked up as a shell does, and `sandbox` must be able to start it.
///
/// # Errors
/// What is wrong with the command.
pub(crate) fn resolved(
    text: &str,
    folder: &Path,
    sandbox: &Sandbox,
) -> anyhow::Result<NodeCommand> {
    let words = shlex::split(text)
        .with_context(|| format!("a quotation mark is not closed in {text:?}"))?;
    let (program, arguments) =
        words.split_first().context("expected a command, as in 'python3 raft.py'")?;
    let mut found: Vec<PathBuf> = if program.contains('/') {
        vec![folder.join(program)]
    } else {
        let path = env::var_os("PATH").unwrap_or_default();
        env::split_paths(&path).map(|folder| folder.join(program)).collect()
    };
    found.retain(|file| file.is_file());
    found.sort_by_key(|file| file.parent().is_some_and(|folder| folder.ends_with(SHIMS)));
    let first = found.first().with_context(|| format!("there is no program `{program}`"))?;
    anyhow::ensure!(
        !has_windows_shebang(first),
        "`{program}` has Windows line ends (CRLF), so its `#!` line names no program; save it with \
         LF line ends"
    );
    let starts = |path: &&PathBuf| !sandbox.has_ids() || sandbox.is_open(path);
    let usable = found.iter().find(starts).with_context(|| {
        format!(
            "the sandbox runs servers as another user, who cannot read {}; give others the right \
             to read it, or use --sandbox off",
            first.display()
        )
    })?;
    Ok(NodeCommand {
        program: usable.clone(),
        arguments: arguments.to_vec(),
        folder: folder.to_owned(),
        seal: String::new(),
        check_determinism: false,
        implements: Vec::new(),
    })
}

/// Whether `script` begins with a `#!` line that ends in a carriage return.
fn has_windows_shebang(script: &Path) -> bool {
    use std::io::{BufRead, BufReader, Read};
    /// Linux reads no more of that line.
    const LONGEST: u64 = 256;
    let mut line = Vec::new();
    let read = fs::File::open(script)
        .and_then(|file| BufReader::new(file.take(LONGEST)).read_until(b'\n', &mut line));
    read.is_ok() && line.starts_with(b"#!") && line.ends_with(b"\r\n")
}

/// Parts of an installation that a program may need, besides the folder with the program itself.
/// Without the last one, a file, Python does not start in a virtual environment.
const INSTALLED: [&str; 7] = ["lib", "lib64", "libexec", "conf", "src", "pkg", "pyvenv.cfg"];

/// Where the system keeps the settings of each Java. Its compiler does not start without them.
fn settings_of_java() -> impl Iterator<Item = PathBuf> {
    let is_java = |entry: &walk::Entry| entry.name().as_encoded_bytes().starts_with(b"java");
    walk::entries("/etc").filter(is_java).map(|entry| entry.path)
}

/// The places that `command` may read, which was read from `text`: its own, those with which its
/// program is installed, and settings of the system. A path in a submission could name the
/// installation that it wants to read, so there only a program that was looked up has one; and a
/// home is none.
pub(crate) fn folders(command: &NodeCommand, text: &str, is_own: bool) -> Vec<PathBuf> {
    let first = shlex::split(text).and_then(|words| words.into_iter().next());
    let is_path = first.is_none_or(|program| program.contains('/'));
    let links = [Some(command.program.clone()), command.program.canonicalize().ok()];
    let home = env::home_dir().unwrap_or_default();
    let installed = links.into_iter().flatten().filter_map(|program| {
        let folder = program.parent().filter(|folder| folder.ends_with("bin"))?;
        let prefix = folder.parent().filter(|prefix| !home.starts_with(prefix))?;
        Some((folder.to_owned(), prefix.to_owned()))
    });
    let installed = installed.filter(|_| !(is_own && is_path));
    let installed = installed.flat_map(|(programs, prefix)| {
        [programs].into_iter().chain(INSTALLED.map(|part| prefix.join(part)))
    });
    let others = installed.chain(settings_of_java()).filter(|place| place.exists());
    [command.folder.clone()].into_iter().chain(others).collect()
}

#[cfg(test)]
mod tests {
    use confine::Mode;

    use super::*;

    fn wrong(text: &str) -> String {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        Servers::typed(text, Path::new("."), &sandbox).expect_err(text).message
    }

    #[test]
    fn a_command_is_read_as_a_shell_reads_it() {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        let command = resolved("sh -c 'a  b'", Path::new("."), &sandbox).expect("a command");
        assert!(command.program.ends_with("sh") && command.program.is_absolute());
        assert_eq!(command.arguments, ["-c", "a  b"]);
    }

    #[test]
    fn a_command_that_cannot_be_started_is_named() {
        assert_eq!(wrong("no-such-program x"), "--node: there is no program `no-such-program`");
        assert_eq!(wrong("./no x"), "--node: there is no program `./no`");
        assert_eq!(wrong(" "), "--node: expected a command, as in 'python3 raft.py'");
        assert_eq!(wrong("sh 'x"), "--node: a quotation mark is not closed in \"sh 'x\"");
    }

    #[test]
    fn a_submission_says_how_it_is_built_and_started() {
        let folder = tempfile::tempdir().expect("a folder");
        let own = |text: &str| {
            fs::write(folder.path().join(SERVERS), text).expect("written");
            Servers::own(folder.path()).expect("a file")
        };
        assert!(Servers::own(folder.path()).is_none());
        let servers = own("build = 'go build'\ncommand = './raft'\n").expect("valid");
        assert_eq!((&*servers.command, servers.build.as_deref()), ("./raft", Some("go build")));
        let why = own("command = './raft'\nread = ['/']\n").expect_err("no such key").to_string();
        assert!(why.contains("node.toml:2: there is no key `read` here"), "{why}");
        let why = own("build = 'make'\n").expect_err("none").to_string();
        assert!(why.contains("the key `command` is missing"), "{why}");
    }

    #[test]
    fn a_submission_does_not_choose_what_it_reads() {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        let elsewhere = tempfile::tempdir().expect("a folder");
        let part = |name: &str| elsewhere.path().join(name);
        fs::create_dir_all(part("bin")).expect("made");
        fs::create_dir_all(part("src")).expect("made");
        fs::write(part("bin/x"), "").expect("written");
        let text = part("bin/x").display().to_string();
        let command = resolved(&text, Path::new("/mine"), &sandbox).expect("a command");
        let mut its_own = folders(&command, &text, true);
        its_own.retain(|folder| !folder.starts_with("/etc"));
        assert_eq!(its_own, [Path::new("/mine")]);
        assert!(folders(&command, &text, false).contains(&part("src")));
    }

    #[test]
    fn a_copy_has_no_links() {
        let (from, to) = (tempfile::tempdir().expect("one"), tempfile::tempdir().expect("two"));
        fs::create_dir_all(from.path().join("a/.git")).expect("made");
        fs::write(from.path().join("a/.git/x"), "").expect("written");
        fs::write(from.path().join("a/raft.py"), "x").expect("written");
        copy(from.path(), to.path()).expect("copied");
        assert_eq!(fs::read_to_string(to.path().join("a/raft.py")).expect("there"), "x");
        assert!(!to.path().join("a/.git").exists());
        std::os::unix::fs::symlink("/etc/passwd", from.path().join("b")).expect("linked");
        let why = copy(from.path(), to.path()).expect_err("a link").to_string();
        assert!(why.ends_with("b is a symbolic link; hand in the file itself"), "{why}");
    }
}
