//! Keeps autograders out of git. An autograder contains the course's hidden tests, and is written
//! into the folder that becomes the students' repository.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use crate::cli::CiService;
use crate::exit::{Result, Stop, WRITE_FAILED};
use crate::files::{self, Links, SETTINGS_CAP};

const IGNORE_FILE: &str = ".gitignore";

const COMMENT: &str = "# An autograder contains the course's tests. Students must not get it.\n";

/// Returns the names of the files and folders that contain the autograders among `services`.
pub fn autograder_names(services: &[CiService]) -> Vec<&'static str> {
    let autograders = services.iter().filter(|service| service.is_autograder());
    autograders.filter_map(|service| service.entry_file().split('/').next()).collect()
}

/// Makes git ignore the autograders called `names` in `folder`, and returns whether the folder's
/// `.gitignore` has changed. Skips an autograder that the user has included with a line `!/NAME`.
///
/// # Errors
/// Fails if git already tracks one of the autograders, because git would then add the next version
/// too. Also fails if the `.gitignore` cannot be changed.
pub fn exclude_from_git(folder: &Path, names: &[&str]) -> Result<bool> {
    if names.is_empty() {
        return Ok(false);
    }
    let file = folder.join(IGNORE_FILE);
    let write_error = |reason: String| {
        let file = file.display();
        Stop::new(WRITE_FAILED, format!("cannot add the autograder to `{file}`: {reason}"))
    };
    // Refuse a symlink, because git does not read a `.gitignore` through a symlink.
    let old_bytes =
        file.symlink_metadata().is_ok().then(|| files::bytes(&file, SETTINGS_CAP, Links::Refused));
    let old_bytes =
        old_bytes.transpose().map_err(|reason| write_error(format!("the file {reason}")))?;
    let old_text = String::from_utf8_lossy(old_bytes.as_deref().unwrap_or_default());
    let lines: Vec<&str> = old_text.lines().map(str::trim_end).collect();
    // A line such as `!*.zip` overrides all patterns above it.
    let final_lines = lines.rsplit(|line| line.starts_with('!')).next().unwrap_or_default();

    let mut patterns = String::new();
    for name in names.iter().filter(|name| !lines.contains(&&*format!("!/{name}"))) {
        reject_tracked(folder, name)?;
        // The `*` covers the new version that `grader setup` writes beside an edited file.
        let name = escape(name);
        let missing = [format!("/{name}"), format!("/{name}.new*")].into_iter();
        let missing = missing.filter(|pattern| !final_lines.contains(&pattern.as_str()));
        patterns.extend(missing.map(|pattern| pattern + "\n"));
    }
    if patterns.is_empty() {
        return Ok(false);
    }
    let gap = if old_text.is_empty() || old_text.ends_with('\n') { "" } else { "\n" };
    let append = || -> io::Result<()> {
        write!(File::options().append(true).create(true).open(&file)?, "{gap}{COMMENT}{patterns}")
    };
    append().map(|()| true).map_err(|error| write_error(error.to_string()))
}

/// Escapes the characters in `name` that have a special meaning in a pattern.
fn escape(name: &str) -> String {
    ["\\", "*", "?", "["]
        .iter()
        .fold(name.to_owned(), |name, special| name.replace(special, &format!("\\{special}")))
}

/// Returns an error if git tracks the file or folder `name` in `folder`.
fn reject_tracked(folder: &Path, name: &str) -> Result<()> {
    let mut git = Command::new("git");
    git.args(["-c", "core.fsmonitor=false", "--literal-pathspecs", "ls-files", "--", name]);
    // The command fails without git or outside a repository. Nothing is tracked in these cases.
    let output = git.current_dir(folder).stdin(Stdio::null()).output();
    if output.ok().is_none_or(|output| output.stdout.is_empty()) {
        return Ok(());
    }
    Err(Stop::usage(format!(
        "git tracks `{}`, so everyone who gets this repository can read the autograder's tests. \
         Run `git rm -r --cached {name}` in that folder, and do not hand out the earlier commits. \
         If students never get this repository, add the line `!/{name}` to its `{IGNORE_FILE}`",
        folder.join(name).display()
    )))
}
