//! Removes the temporary files and folders that a killed process has left behind.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::Duration;

use confine::owner::Owner;
use confine::place::{is_own_user, temp_folders};
use runner::remove_folder;
use rustix::io::Errno;
use rustix::process::{getpid, test_kill_process};

/// Age at which a file is removed although it is unknown whether its owner still runs.
const MAX_FOREIGN_AGE: Duration = Duration::from_hours(30 * 24);

/// Removes the current user's temporary files whose process has ended. Errors are ignored, because
/// a later command tries again.
pub(crate) fn remove_abandoned() {
    for folder in temp_folders() {
        remove_if(&folder, is_abandoned);
    }
}

/// Removes the temporary files of this process. Call this if the process ends without running its
/// destructors.
pub(crate) fn remove_own() {
    for folder in temp_folders() {
        remove_if(&folder, |owner, _| owner == Owner::Local(getpid()));
    }
}

fn is_abandoned(owner: Owner, age: Duration) -> bool {
    match owner {
        Owner::Local(pid) => test_kill_process(pid) == Err(Errno::SRCH),
        Owner::Foreign => age > MAX_FOREIGN_AGE,
    }
}

/// Removes each of our entries in `folder` for whose owner and age `is_unused` returns `true`.
/// Symlinks are not followed.
fn remove_if(folder: &Path, is_unused: impl Fn(Owner, Duration) -> bool) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let Some(owner) = entry.file_name().to_str().and_then(Owner::from_name) else { continue };
        let Ok(metadata) = entry.metadata() else { continue };
        let age = metadata.modified().ok().and_then(|time| time.elapsed().ok());
        if is_own_user(metadata.uid()) && is_unused(owner, age.unwrap_or_default()) {
            let path = entry.path();
            let _ = if metadata.is_dir() { remove_folder(&path) } else { fs::remove_file(path) };
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;
    use std::time::SystemTime;

    use confine::owner::name_prefix;

    use super::*;

    #[test]
    fn only_folders_of_ended_processes_are_removed() {
        let temp = tempfile::tempdir().unwrap();
        let running = name_prefix("run");
        // The kernel never assigns such a high process ID.
        let ended = running.replace(&format!(".{}.", getpid()), &format!(".{}.", i32::MAX));
        let foreign = format!("run-grader.00000000.{}.", i32::MAX);
        for (name, is_old, is_kept) in [
            (format!("{running}a"), true, true),
            (format!("{ended}a"), false, false),
            (format!("{foreign}a"), false, true),
            (format!("{foreign}b"), true, false),
            ("run-grader.notes".to_owned(), true, true),
        ] {
            let folder = temp.path().join(&name);
            fs::create_dir_all(folder.join("inner")).unwrap();
            if is_old {
                fs::File::open(&folder).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
            }
            remove_if(temp.path(), is_abandoned);
            assert_eq!(folder.exists(), is_kept, "{name}");
        }
        symlink("run-grader.notes", temp.path().join(format!("{ended}link"))).unwrap();
        remove_if(temp.path(), is_abandoned);
        assert!(temp.path().join("run-grader.notes/inner").exists());
    }
}
