//! Finds the commit that the command is built from.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The length of a short commit.
const DIGITS: usize = 12;

/// Returns the short commit of the workspace in `root`, with `-dirty` after uncommitted changes.
/// Adds the files that change with it to `sources`.
pub(crate) fn of(root: &Path, sources: &mut Vec<PathBuf>) -> Option<String> {
    let read = |file: &str| Some(fs::read_to_string(root.join(file)).ok()?.trim().to_owned());
    let git = |words: &str| {
        // With `--git-dir`, a repository around unpacked sources is not taken for ours.
        let mut git = Command::new("git");
        git.args(["--git-dir=.git", "--no-optional-locks"]).args(words.split(' '));
        let said = git.current_dir(root).output().ok().filter(|it| it.status.success())?;
        Some(String::from_utf8_lossy(&said.stdout).trim().to_owned())
    };
    let of_git = git("rev-parse --git-path HEAD --git-path logs/HEAD").unwrap_or_default();
    let files = of_git.lines().chain(["grader/COMMIT"]).map(|file| root.join(file));
    sources.extend(files.filter(|file| file.exists()));
    let found = read("grader/COMMIT")
        .filter(|text| !text.starts_with('$'))
        .or_else(|| git("describe --always --dirty --abbrev=40 --exclude=*"))
        // `cargo install --git` needs no git command.
        .or_else(|| read(&read(".git/HEAD")?.replace("ref: ", ".git/")))?;
    let digits = found.get(..DIGITS).filter(|it| it.bytes().all(|it| it.is_ascii_hexdigit()))?;
    Some(format!("{digits}{}", if found.ends_with("-dirty") { "-dirty" } else { "" }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clone_and_its_archive_name_their_commit_and_a_copy_inside_does_not() {
        let folder = tempfile::tempdir().expect("a folder");
        let script = r#"mkdir -p grader copy/grader archive && git init -q &&
            cp "$0/../.gitattributes" grader &&
            echo '$Format:%H$' | tee grader/COMMIT >copy/grader/COMMIT &&
            git add . && git -c user.name=a -c user.email=a@b commit -qm one && git tag v1 &&
            git archive HEAD | tar x -C archive && git rev-parse HEAD"#;
        let mut shell = Command::new("sh");
        shell.args(["-c", script, env!("CARGO_MANIFEST_DIR")]).current_dir(&folder);
        let head = String::from_utf8(shell.output().expect("a shell").stdout).expect("text");
        let of = |path| of(&folder.path().join(path), &mut Vec::new());
        let head = &head[..DIGITS];
        assert_eq!(
            [of(""), of("archive"), of("copy")],
            [Some(head.into()), Some(head.into()), None]
        );
        fs::remove_dir_all(folder.path().join("copy")).expect("removed");
        assert_eq!(of(""), Some(format!("{head}-dirty")));
    }
}
