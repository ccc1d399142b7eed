//! Finds the program that a command should start on this machine, even if the program has a
//! different name on the student's machine.

use std::env;
use std::ffi::{OsStr, OsString};
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use confine::{Sandbox, walk};
use protocol::NodeCommand;

use crate::machine::tools::Tool;

/// Name of the folder that contains a version manager's shims (wrapper scripts). A shim spawns
/// several processes to find the real program, and a server under test is not allowed to spawn
/// them.
const SHIMS_FOLDER: &str = "shims";

/// The standard command name of the Python interpreter.
pub(crate) const PYTHON: &str = "python3";

/// The spellings of Java's class path option.
pub(crate) const CLASS_PATH_OPTIONS: [&str; 3] = ["-cp", "-classpath", "--class-path"];

/// Name of the file that marks a folder as a Python virtual environment.
pub(super) const VENV_CONFIG_FILE: &str = "pyvenv.cfg";

/// System folders whose programs can be started in every sandbox.
const SYSTEM_FOLDERS: [&str; 2] = ["/usr", "/bin"];

/// A command whose program has been located on this machine.
pub struct ResolvedCommand {
    pub(crate) command: NodeCommand,
    /// The files and folders that the command may read.
    pub readable_paths: Vec<PathBuf>,
    /// The program name as written in the command, if a different program is started instead.
    pub replaced_program: Option<String>,
}

/// Parses the command line `text` with shell quoting rules, and locates its program. The command
/// will be started in `folder`.
///
/// A program name without a path is looked up in `PATH`, and `sandbox` must be able to start the
/// program. `is_from_submission` means that a submission supplied the command, which was therefore
/// written for another machine.
///
/// # Errors
/// Returns a one-line error message if the command is invalid or its program cannot be started.
pub fn resolve_command(
    text: &str,
    folder: &Path,
    is_from_submission: bool,
    sandbox: &Sandbox,
) -> anyhow::Result<ResolvedCommand> {
    resolve_command_in(&search_path(None), text, folder, is_from_submission, sandbox)
}

/// Returns the value of `PATH`, with the folder `first` prepended if it is given.
pub(crate) fn search_path(first: Option<PathBuf>) -> OsString {
    let path = env::var_os("PATH").unwrap_or_default();
    env::join_paths(first.into_iter().chain(env::split_paths(&path))).unwrap_or(path)
}

/// Like [`resolve_command`], but searches the folders in `path` instead of `PATH`.
pub(crate) fn resolve_command_in(
    path: &OsStr,
    text: &str,
    folder: &Path,
    is_from_submission: bool,
    sandbox: &Sandbox,
) -> anyhow::Result<ResolvedCommand> {
    let mut words = split_command(text, is_from_submission)?;
    let first = words
        .first()
        .context("the command is empty. Specify a command, such as `python3 raft.py`")?;
    let interpreter = python_shebang_words(first, folder)?;
    let is_from_submission = is_from_submission || !interpreter.is_empty();
    words.splice(..0, interpreter);
    let program_name = words.remove(0);
    let mut programs = find_candidates(path, &program_name, folder);
    if is_from_submission
        && program_name.contains('/')
        && standard_tool_name(&program_name).is_some()
    {
        // A submission may specify a tool by its path, but that does not give the submission read
        // access to the tool's installation. The tool would then fail to start, so remove such
        // paths from the candidates.
        let is_system_path =
            |path: &PathBuf| SYSTEM_FOLDERS.iter().any(|prefix| path.starts_with(prefix));
        let is_in_venv =
            |path: &Path| path.ancestors().take(3).any(|dir| dir.join(VENV_CONFIG_FILE).exists());
        programs
            .retain(|path| is_system_path(path) || (path.starts_with(folder) && !is_in_venv(path)));
    }
    let exact_count = programs.len();
    let standard_name = standard_tool_name(&program_name).filter(|name| *name != program_name);
    programs.extend(standard_name.iter().flat_map(|name| find_candidates(path, name, folder)));
    let mut programs: Vec<(usize, PathBuf)> = programs.into_iter().enumerate().collect();
    // Prefer `python3` to `python`, because `python` may be Python 2 if both exist.
    let may_be_python2 = |index: usize| index < exact_count && program_name == "python";
    programs.sort_by_key(|(index, file)| (is_shim(file), may_be_python2(*index)));
    let (_, first) =
        programs.first().with_context(|| format!("cannot find the program `{program_name}`"))?;
    let can_start = |(_, path): &&(usize, PathBuf)| !sandbox.has_ids() || sandbox.is_open(path);
    let (index, program) = programs.iter().find(can_start).cloned().with_context(|| {
        format!(
            "the sandbox runs servers as a different user, and that user cannot read `{}`. Make \
             this program and its parent folders readable for all users, or pass `--sandbox off`",
            first.display()
        )
    })?;
    // Drop the version argument of the Windows launcher `py`, as in `py -3 raft.py`.
    if program_name == "py" && words.first().is_some_and(|word| word.starts_with("-3")) {
        words.remove(0);
    }
    let is_looked_up = index >= exact_count || !program_name.contains('/');
    let install_paths =
        installation_paths(&program).filter(|_| is_looked_up || !is_from_submission);
    let extra_paths = install_paths.chain(java_config_folders()).filter(|path| path.exists());
    let readable_paths = [folder.to_owned()].into_iter().chain(extra_paths).collect();
    let command = NodeCommand {
        program,
        arguments: words,
        folder: folder.to_owned(),
        seal: String::new(),
        check_determinism: false,
        implements: Vec::new(),
    };
    Ok(ResolvedCommand {
        command,
        readable_paths,
        replaced_program: (index >= exact_count).then_some(program_name),
    })
}

/// Splits the command line `text` into words. If `is_from_submission` is set, Windows paths and
/// class paths are converted to their Linux form.
///
/// # Errors
/// Returns an error if a quotation mark is not closed, or if the command starts with a variable
/// assignment.
pub fn split_command(text: &str, is_from_submission: bool) -> anyhow::Result<Vec<String>> {
    let linux_text = if is_from_submission { with_forward_slashes(text) } else { text.to_owned() };
    let mut words = shlex::split(&linux_text).with_context(|| {
        format!(
            "the command {text:?} contains a quotation mark that is not closed. Add the closing \
             quotation mark"
        )
    })?;
    if let Some(first) = words.first().filter(|word| word.contains('=') && !word.contains('/')) {
        bail!(
            "the command does not run in a shell, so `{first}` does not set an environment \
             variable. Start the command with `env {first}` instead"
        );
    }
    for index in 1..words.len() {
        if is_from_submission && CLASS_PATH_OPTIONS.contains(&&*words[index - 1]) {
            words[index] = words[index].replace(';', ":").replace('\\', "/");
        }
    }
    Ok(words)
}

/// Replaces the backslashes in the Windows paths of `text` with `/`.
///
/// A backslash is replaced only if it is outside quotation marks and between two file name
/// characters. Any other backslash is treated as a shell escape.
fn with_forward_slashes(text: &str) -> String {
    // Undo TOML escapes. For example, TOML parses the `\r` in `src\raft.py` as a carriage return.
    let text = text.replace('\r', "\\r").replace('\x08', "\\b").replace('\x0c', "\\f");
    let is_name_char = |c: char| c.is_alphanumeric() || matches!(c, '.' | '*' | '_');
    let mut quote = None;
    let convert_char = |(offset, c): (usize, char)| {
        if c == '"' || c == '\'' {
            quote = if quote == Some(c) { None } else { quote.or(Some(c)) };
        }
        let is_in_path = || {
            text[..offset].ends_with(is_name_char) && text[offset + 1..].starts_with(is_name_char)
        };
        if c == '\\' && quote.is_none() && is_in_path() { '/' } else { c }
    };
    text.char_indices().map(convert_char).collect()
}

/// Returns the words of the `#!` line if `program`, relative to `folder`, is a Python script.
/// Otherwise returns an empty list. The caller looks up the interpreter like any other program.
fn python_shebang_words(program: &str, folder: &Path) -> anyhow::Result<Vec<String>> {
    /// Maximum number of bytes of a `#!` line that Linux reads.
    const MAX_SHEBANG: u64 = 256;
    let (script, mut head) = (folder.join(program), Vec::new());
    if program.contains('/') && script.is_file() {
        let _ = std::fs::File::open(script)
            .and_then(|file| file.take(MAX_SHEBANG).read_to_end(&mut head));
    }
    let head = String::from_utf8_lossy(&head);
    let Some((line, _)) = head.strip_prefix("#!").and_then(|rest| rest.split_once('\n')) else {
        return Ok(Vec::new());
    };
    let is_env = |word: &&str| word.ends_with("/env") || *word == "-S";
    let words: Vec<&str> = line.split_whitespace().skip_while(is_env).collect();
    if words.first().is_some_and(|name| standard_tool_name(name) == Some(PYTHON)) {
        return Ok(words.into_iter().map(str::to_owned).collect());
    } else if line.ends_with('\r') {
        bail!(
            "the script `{program}` has Windows line endings (CRLF), so Linux cannot find the \
             program in its `#!` line. Save the script with LF line endings"
        );
    }
    Ok(Vec::new())
}

/// Returns the existing files that `program` can refer to, in the order of the folders in the
/// search path `path`.
fn find_candidates(path: &OsStr, program: &str, folder: &Path) -> Vec<PathBuf> {
    let mut programs: Vec<PathBuf> = if program.contains('/') {
        vec![folder.join(program)]
    } else {
        env::split_paths(path).map(|folder| folder.join(program)).collect()
    };
    programs.retain(|file| file.is_file());
    programs
}

/// Returns whether `file` is a shim of a version manager. See [`SHIMS_FOLDER`].
fn is_shim(file: &Path) -> bool {
    file.parent().is_some_and(|folder| folder.ends_with(SHIMS_FOLDER))
}

/// Returns whether `PATH` contains a program called `name`. Shims of version managers are ignored.
pub fn is_installed(name: &str) -> bool {
    !find_candidates(&search_path(None), name, Path::new("/")).iter().all(|file| is_shim(file))
}

/// Returns the standard command name of the tool that `program` refers to, for example `python3`
/// for `.venv/bin/python`. Returns `None` if `program` is not a known tool.
pub fn standard_tool_name(program: &str) -> Option<&'static str> {
    let name = program.rsplit('/').next()?.trim_end_matches(".exe");
    let is_version_char = |c: char| c.is_ascii_digit() || c == '.';
    let version = ["python", "pypy", "py"].iter().find_map(|prefix| name.strip_prefix(prefix));
    if version.is_some_and(|digits| digits.chars().all(is_version_char) && !digits.starts_with('2'))
    {
        return Some(PYTHON);
    }
    // A relative path refers to a program in the submission, which may have the same name as a
    // tool.
    let is_external = program.starts_with(['/', '~']) || !program.contains('/');
    Tool::started_by(name).filter(|_| is_external).map(|tool| tool.name)
}

/// Files and folders that an installed program may need next to its `bin` folder. Python does not
/// start in a virtual environment without `VENV_CONFIG_FILE`.
const INSTALLATION_ENTRIES: [&str; 7] =
    ["lib", "lib64", "libexec", "conf", "src", "pkg", VENV_CONFIG_FILE];

/// Returns the paths that belong to the installation of `program`. The user's home directory is
/// never treated as an installation.
fn installation_paths(program: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let program_paths = [Some(program.to_owned()), program.canonicalize().ok()];
    let home = env::home_dir().unwrap_or_default();
    let paths = program_paths.into_iter().flatten().filter_map(move |program| {
        let folder = program.parent().filter(|folder| folder.ends_with("bin"))?;
        let prefix = folder.parent().filter(|prefix| !home.starts_with(prefix))?;
        Some(
            [folder.to_owned()]
                .into_iter()
                .chain(INSTALLATION_ENTRIES.map(|part| prefix.join(part))),
        )
    });
    paths.flatten()
}

/// Returns the Java configuration folders in `/etc`. The Java compiler does not start without them.
fn java_config_folders() -> impl Iterator<Item = PathBuf> {
    let is_java = |entry: &walk::Entry| entry.name().as_encoded_bytes().starts_with(b"java");
    walk::entries("/etc").filter(is_java).map(|entry| entry.path)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use confine::Mode;

    use super::*;

    fn resolve(text: &str, folder: &Path, is_from_submission: bool) -> ResolvedCommand {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        resolve_command(text, folder, is_from_submission, &sandbox).expect("a command")
    }

    #[test]
    fn command_is_split_into_arguments_with_shell_quoting_rules() {
        let ResolvedCommand { command, .. } = resolve("sh -c 'a  b'", Path::new("."), true);
        assert!(command.program.ends_with("sh") && command.program.is_absolute());
        assert_eq!(command.arguments, ["-c", "a  b"]);
    }

    #[test]
    fn command_from_a_submission_cannot_make_extra_folders_readable() {
        let installation = tempfile::tempdir().expect("a folder");
        let path_to = |name: &str| installation.path().join(name);
        fs::create_dir_all(path_to("bin")).expect("made");
        fs::create_dir_all(path_to("src")).expect("made");
        for name in ["bin/x", "bin/sh", "bin/python3"] {
            fs::write(path_to(name), "").expect("written");
            let text = format!("'{}'", path_to(name).display());
            let reads = |is_from_submission| {
                resolve(&text, Path::new("/mine"), is_from_submission).readable_paths
            };
            assert!(reads(true).iter().all(|path| !path.starts_with(installation.path())));
            assert!(reads(false).contains(&path_to("src")));
        }
    }

    #[test]
    fn alternative_names_and_paths_of_python_and_java_are_recognized() {
        for name in ["python", "py", "python3.13", "pypy3", ".venv/bin/python", "python.exe"] {
            assert_eq!(standard_tool_name(name), Some(PYTHON), "{name}");
        }
        assert_eq!(standard_tool_name("/opt/homebrew/bin/java"), Some("java"));
        for name in ["python2.7", "pyhton3", "./node", "bin/go", "./server"] {
            assert_eq!(standard_tool_name(name), None, "{name}");
        }
    }
}
