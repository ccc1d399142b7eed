//! Finds the Git commit that the `grader` command is built from.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Number of hexadecimal digits in an abbreviated commit hash.
const SHORT_HASH_LEN: usize = 12;

/// Returns the abbreviated commit hash of the workspace in `root`, or `None` if the commit is
/// unknown. The suffix `-dirty` marks uncommitted changes.
///
/// Appends to `sources` the files that change when the commit changes.
pub(crate) fn short_hash(root: &Path, sources: &mut Vec<PathBuf>) -> Option<String> {
    let read = |file: &str| Some(fs::read_to_string(root.join(file)).ok()?.trim().to_owned());
    let git = |arguments: &str| {
        // Pass `--git-dir`, so that Git does not use an unrelated repository in a parent folder of
        // the unpacked sources.
        let mut git = Command::new("git");
        git.args(["--git-dir=.git", "--no-optional-locks"]).args(arguments.split(' '));
        let output =
            git.current_dir(root).output().ok().filter(|output| output.status.success())?;
        Some(String::from_utf8_lossy(&output.stdout).trim().to_owned())
    };
    let git_files = git("rev-parse --git-path HEAD --git-path logs/HEAD").unwrap_or_default();
    let files = git_files.lines().chain(["grader/COMMIT"]).map(|file| root.join(file));
    sources.extend(files.filter(|file| file.exists()));
    let revision = read("grader/COMMIT")
        .filter(|text| !text.starts_with('$'))
        .or_else(|| git("describe --always --dirty --abbrev=40 --exclude=*"))
        // Fall back to reading `.git/HEAD`, because `cargo install --git` also works on a machine
        // without the `git` command.
        .or_else(|| read(&read(".git/HEAD")?.replace("ref: ", ".git/")))?;
    let digits = revision
        .get(..SHORT_HASH_LEN)
        .filter(|prefix| prefix.bytes().all(|byte| byte.is_ascii_hexdigit()))?;
    Some(format!("{digits}{}", if revision.ends_with("-dirty") { "-dirty" } else { "" }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn build_script_finds_the_commit_hash_in_a_git_clone_or_archive() {
        let folder = tempfile::tempdir().expect("a folder");
        let script = r#"mkdir -p grader copy/grader archive && git init -q &&
            cp "$0/../.gitattributes" grader &&
            echo '$Format:%H$' | tee grader/COMMIT >copy/grader/COMMIT &&
            git add . && git -c user.name=a -c user.email=a@b commit -qm one && git tag v1 &&
            git archive HEAD | tar x -C archive && git rev-parse HEAD"#;
        let mut shell = Command::new("sh");
        shell.args(["-c", script, env!("CARGO_MANIFEST_DIR")]).current_dir(&folder);
        let head = String::from_utf8(shell.output().expect("a shell").stdout).expect("text");
        let hash_in = |path| short_hash(&folder.path().join(path), &mut Vec::new());
        let head = &head[..SHORT_HASH_LEN];
        assert_eq!(
            [hash_in(""), hash_in("archive"), hash_in("copy")],
            [Some(head.into()), Some(head.into()), None]
        );
        fs::remove_dir_all(folder.path().join("copy")).expect("removed");
        assert_eq!(hash_in(""), Some(format!("{head}-dirty")));
    }
}
