//! The archive from which another machine gets the grader: see `grader/build/all.sh`.

use std::io;
use std::path::Path;

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::build::packaged;
use crate::plan::embedded;
use crate::{cli, terminal};

/// Whether this command is packaged or static, and so made for other machines.
pub(super) fn is_portable() -> bool {
    !packaged::warn_if_lost() && (cfg!(target_feature = "crt-static") || packaged::is_present())
}

/// The toolkit's sources and their commit.
pub(super) fn sources() -> Vec<u8> {
    archive(None).expect("the embedded archive is whole")
}

/// Like [`sources`], with this command if it is portable. Its crates would not fit into a starter.
pub(super) fn with_command() -> Vec<u8> {
    if !is_portable() {
        return sources();
    }
    packaged::write::without_crates().and_then(|command| archive(Some(command))).unwrap_or_else(
        |error| {
            terminal::warn(&format!(
                "cannot copy this command, so other machines build it: {error}"
            ));
            sources()
        },
    )
}

fn archive(command: Option<Vec<u8>>) -> io::Result<Vec<u8>> {
    let commit = cli::commit().map(|commit| ("grader/COMMIT".into(), commit.into()));
    let files: Vec<_> = embedded::files()?.into_iter().chain(commit).collect();
    let sources = files.iter().map(|(path, contents)| (path.as_path(), &contents[..], 0o644));
    let command = command.as_deref().map(|bytes| (Path::new("bin/grader"), bytes, 0o755));
    packed(sources.chain(command))
}

/// A compressed tar of files, each with its path, its contents and its mode.
pub(super) fn packed<'a>(
    files: impl Iterator<Item = (&'a Path, &'a [u8], u32)>,
) -> io::Result<Vec<u8>> {
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::new(2)));
    for (path, contents, mode) in files {
        let mut header = tar::Header::new_ustar();
        header.set_size(contents.len() as u64);
        header.set_mode(mode);
        header.set_mtime(1);
        tar.append_data(&mut header, path, contents)?;
    }
    tar.into_inner()?.finish()
}
