//! Finds the program that a command starts here, whatever the student's machine calls it.

use std::env;
use std::ffi::{OsStr, OsString};
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use confine::{Sandbox, walk};
use protocol::NodeCommand;

use crate::machine::tools::Tool;

/// The folder of a version manager's commands. Each of them starts several processes to find the
/// program that it stands for, which a server may not.
const SHIMS: &str = "shims";

/// The name of Python that every machine with it has.
pub(crate) const PYTHON: &str = "python3";

/// The names of Java's option for the class path.
pub(crate) const CLASS_PATH: [&str; 3] = ["-cp", "-classpath", "--class-path"];

/// The file that marks a virtual environment of Python.
pub(super) const VIRTUAL: &str = "pyvenv.cfg";

/// Folders whose programs every sandbox can start.
const SYSTEM: [&str; 2] = ["/usr", "/bin"];

/// A command, as this machine can start it.
pub struct Resolved {
    pub command: NodeCommand,
    /// The places that it may read.
    pub reads: Vec<PathBuf>,
    /// The program that the command names, where another is started in its place.
    pub replaced: Option<String>,
}

/// Reads `text`, the words of a command as a shell reads them, which is started in `folder`. A
/// program without a path is looked up as a shell does, and `sandbox` must be able to start it.
/// A command that `is_own` comes from a submission, and so from another machine.
///
/// # Errors
/// One line that says what is wrong with the command.
pub fn resolved(
    text: &str,
    folder: &Path,
    is_own: bool,
    sandbox: &Sandbox,
) -> anyhow::Result<Resolved> {
    resolved_in(&search_path(None), text, folder, is_own, sandbox)
}

/// The value of `PATH`, with the folder `first` before all others.
pub(crate) fn search_path(first: Option<PathBuf>) -> OsString {
    let path = env::var_os("PATH").unwrap_or_default();
    env::join_paths(first.into_iter().chain(env::split_paths(&path))).unwrap_or(path)
}

/// Like [`resolved`], with `path` in place of `PATH`.
pub(crate) fn resolved_in(
    path: &OsStr,
    text: &str,
    folder: &Path,
    is_own: bool,
    sandbox: &Sandbox,
) -> anyhow::Result<Resolved> {
    let mut words = split(text, is_own)?;
    let first = words.first().context("expected a command, as in 'python3 raft.py'")?;
    let interpreter = python_of(first, folder)?;
    let is_own = is_own || !interpreter.is_empty();
    words.splice(..0, interpreter);
    let named = words.remove(0);
    let mut found = candidates(path, &named, folder);
    if is_own && named.contains('/') && usual_name(&named).is_some() {
        // No installation may be read on a submission's word, so such a path would not start.
        let is_open = |path: &PathBuf| SYSTEM.iter().any(|top| path.starts_with(top));
        let is_virtual = |path: &Path| path.ancestors().take(3).any(|it| it.join(VIRTUAL).exists());
        found.retain(|path| is_open(path) || (path.starts_with(folder) && !is_virtual(path)));
    }
    let own = found.len();
    let usual = usual_name(&named).filter(|usual| *usual != named);
    found.extend(usual.iter().flat_map(|usual| candidates(path, usual, folder)));
    let mut found: Vec<(usize, PathBuf)> = found.into_iter().enumerate().collect();
    // Where there is a `python` beside `python3`, it may be Python 2.
    let is_doubtful = |at: usize| at < own && named == "python";
    let is_shim = |file: &Path| file.parent().is_some_and(|folder| folder.ends_with(SHIMS));
    found.sort_by_key(|(at, file)| (is_shim(file), is_doubtful(*at)));
    let (_, first) = found.first().with_context(|| format!("there is no program `{named}`"))?;
    let starts = |(_, path): &&(usize, PathBuf)| !sandbox.has_ids() || sandbox.is_open(path);
    let (at, program) = found.iter().find(starts).cloned().with_context(|| {
        format!(
            "the sandbox runs servers as another user, who cannot read {}; give others the right \
             to read it, or use --sandbox off",
            first.display()
        )
    })?;
    // Windows's launcher takes the version as its first argument.
    if named == "py" && words.first().is_some_and(|word| word.starts_with("-3")) {
        words.remove(0);
    }
    let is_looked_up = at >= own || !named.contains('/');
    let installed = installation(&program).filter(|_| is_looked_up || !is_own);
    let others = installed.chain(settings_of_java()).filter(|place| place.exists());
    let reads = [folder.to_owned()].into_iter().chain(others).collect();
    let command = NodeCommand {
        program,
        arguments: words,
        folder: folder.to_owned(),
        seal: String::new(),
        check_determinism: false,
        implements: Vec::new(),
    };
    Ok(Resolved { command, reads, replaced: (at >= own).then_some(named) })
}

/// The words of the command `text`. One that `is_own` may have Windows's paths and class paths.
///
/// # Errors
/// When it is no command.
pub fn split(text: &str, is_own: bool) -> anyhow::Result<Vec<String>> {
    let linux = if is_own { with_slashes(text) } else { text.to_owned() };
    let mut words = shlex::split(&linux)
        .with_context(|| format!("a quotation mark is not closed in {text:?}"))?;
    if let Some(first) = words.first().filter(|it| it.contains('=') && !it.contains('/')) {
        bail!("no shell reads the command, so `{first}` sets no variable; write `env` before it");
    }
    for at in 1..words.len() {
        if is_own && CLASS_PATH.contains(&&*words[at - 1]) {
            words[at] = words[at].replace(';', ":").replace('\\', "/");
        }
    }
    Ok(words)
}

/// `text` with `/` between the parts of its paths. Within quotation marks, or beside anything but a
/// name, a backslash is meant for a shell.
fn with_slashes(text: &str) -> String {
    // TOML has read the start of `src\raft.py` as a carriage return.
    let text = text.replace('\r', "\\r").replace('\x08', "\\b").replace('\x0c', "\\f");
    let is_name = |c: char| c.is_alphanumeric() || matches!(c, '.' | '*' | '_');
    let mut quote = None;
    let change = |(at, c): (usize, char)| {
        if c == '"' || c == '\'' {
            quote = if quote == Some(c) { None } else { quote.or(Some(c)) };
        }
        let is_within = || text[..at].ends_with(is_name) && text[at + 1..].starts_with(is_name);
        if c == '\\' && quote.is_none() && is_within() { '/' } else { c }
    };
    text.char_indices().map(change).collect()
}

/// The words of the `#!` line of `program` in `folder`, if it is a script for Python. Its
/// interpreter is then looked up like any other.
fn python_of(program: &str, folder: &Path) -> anyhow::Result<Vec<String>> {
    /// Linux reads no more of that line.
    const LONGEST: u64 = 256;
    let (script, mut head) = (folder.join(program), Vec::new());
    if program.contains('/') && script.is_file() {
        let _ = std::fs::File::open(script).and_then(|it| it.take(LONGEST).read_to_end(&mut head));
    }
    let head = String::from_utf8_lossy(&head);
    let Some((line, _)) = head.strip_prefix("#!").and_then(|it| it.split_once('\n')) else {
        return Ok(Vec::new());
    };
    let is_env = |word: &&str| word.ends_with("/env") || *word == "-S";
    let before: Vec<&str> = line.split_whitespace().skip_while(is_env).collect();
    if before.first().is_some_and(|name| usual_name(name) == Some(PYTHON)) {
        return Ok(before.into_iter().map(str::to_owned).collect());
    } else if line.ends_with('\r') {
        bail!(
            "`{program}` has Windows line ends (CRLF), so its `#!` line names no program; save it \
             with LF line ends"
        );
    }
    Ok(Vec::new())
}

/// The files that `program` may stand for, the first in `path` first.
fn candidates(path: &OsStr, program: &str, folder: &Path) -> Vec<PathBuf> {
    let mut found: Vec<PathBuf> = if program.contains('/') {
        vec![folder.join(program)]
    } else {
        env::split_paths(path).map(|folder| folder.join(program)).collect()
    };
    found.retain(|file| file.is_file());
    found
}

/// Whether this machine has a program called `name`, other than a version manager's stand-in.
pub fn is_installed(name: &str) -> bool {
    let is_shim = |file: &PathBuf| file.parent().is_some_and(|folder| folder.ends_with(SHIMS));
    !candidates(&search_path(None), name, Path::new("/")).iter().all(is_shim)
}

/// The name in `PATH` of the tool that `program` means: `python3` for `.venv/bin/python`.
pub fn usual_name(program: &str) -> Option<&'static str> {
    let name = program.rsplit('/').next()?.trim_end_matches(".exe");
    let is_number = |c: char| c.is_ascii_digit() || c == '.';
    let version = ["python", "pypy", "py"].iter().find_map(|start| name.strip_prefix(start));
    if version.is_some_and(|it| it.chars().all(is_number) && !it.starts_with('2')) {
        return Some(PYTHON);
    }
    // A program in the submission may be called like a tool.
    let is_elsewhere = program.starts_with(['/', '~']) || !program.contains('/');
    Tool::started_by(name).filter(|_| is_elsewhere).map(|tool| tool.name)
}

/// Parts of an installation that a program may need, besides the folder with the program itself.
/// Without the last one, a file, Python does not start in a virtual environment.
const INSTALLED: [&str; 7] = ["lib", "lib64", "libexec", "conf", "src", "pkg", VIRTUAL];

/// The places with which `program` is installed. A home is no installation.
fn installation(program: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let links = [Some(program.to_owned()), program.canonicalize().ok()];
    let home = env::home_dir().unwrap_or_default();
    let installed = links.into_iter().flatten().filter_map(move |program| {
        let folder = program.parent().filter(|folder| folder.ends_with("bin"))?;
        let prefix = folder.parent().filter(|prefix| !home.starts_with(prefix))?;
        Some([folder.to_owned()].into_iter().chain(INSTALLED.map(|part| prefix.join(part))))
    });
    installed.flatten()
}

/// Where the system keeps the settings of each Java. Its compiler does not start without them.
fn settings_of_java() -> impl Iterator<Item = PathBuf> {
    let is_java = |entry: &walk::Entry| entry.name().as_encoded_bytes().starts_with(b"java");
    walk::entries("/etc").filter(is_java).map(|entry| entry.path)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use confine::Mode;

    use super::*;

    fn resolve(text: &str, folder: &Path, is_own: bool) -> Resolved {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        resolved(text, folder, is_own, &sandbox).expect("a command")
    }

    #[test]
    fn a_command_is_read_as_a_shell_reads_it() {
        let Resolved { command, .. } = resolve("sh -c 'a  b'", Path::new("."), true);
        assert!(command.program.ends_with("sh") && command.program.is_absolute());
        assert_eq!(command.arguments, ["-c", "a  b"]);
    }

    #[test]
    fn a_submission_does_not_choose_what_it_reads() {
        let elsewhere = tempfile::tempdir().expect("a folder");
        let part = |name: &str| elsewhere.path().join(name);
        fs::create_dir_all(part("bin")).expect("made");
        fs::create_dir_all(part("src")).expect("made");
        for name in ["bin/x", "bin/sh", "bin/python3"] {
            fs::write(part(name), "").expect("written");
            let text = part(name).display().to_string();
            let reads = |is_own| resolve(&text, Path::new("/mine"), is_own).reads;
            assert!(reads(true).iter().all(|place| !place.starts_with(elsewhere.path())));
            assert!(reads(false).contains(&part("src")));
        }
    }

    #[test]
    fn a_tool_is_known_under_the_names_of_other_machines() {
        for name in ["python", "py", "python3.13", "pypy3", ".venv/bin/python", "python.exe"] {
            assert_eq!(usual_name(name), Some(PYTHON), "{name}");
        }
        assert_eq!(usual_name("/opt/homebrew/bin/java"), Some("java"));
        for name in ["python2.7", "pyhton3", "./node", "bin/go", "./server"] {
            assert_eq!(usual_name(name), None, "{name}");
        }
    }
}
