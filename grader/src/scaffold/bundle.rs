//! The archive from which another machine gets the grader: see `grader/build/all.sh`.

use std::fs;
use std::io;

use flate2::Compression;
use flate2::write::GzEncoder;

use super::draft::File;
use crate::build::packaged;
use crate::plan::embedded;
use crate::{cli, terminal};

/// The toolkit's sources and their commit, as an archive at `path`.
pub(super) fn sources(path: &str) -> File {
    File::new(path, archive(None).expect("the embedded archive is whole"))
}

/// Like [`sources`], with this command if it is packaged or static, and so made for other machines.
pub(super) fn with_command(path: &str) -> File {
    if packaged::warn_if_lost() || !(cfg!(target_feature = "crt-static") || packaged::is_present())
    {
        return sources(path);
    }
    match fs::read("/proc/self/exe").and_then(|command| archive(Some(command))) {
        Ok(archive) => File::new(path, archive),
        Err(error) => {
            terminal::warn(&format!(
                "cannot copy this command, so {path} has sources only: {error}"
            ));
            sources(path)
        }
    }
}

fn archive(command: Option<Vec<u8>>) -> io::Result<Vec<u8>> {
    let commit = cli::commit().map(|commit| ("grader/COMMIT".into(), commit.into()));
    let sources = embedded::files()?.into_iter().chain(commit).map(|file| (file, 0o644));
    let command = command.map(|bytes| (("bin/grader".into(), bytes), 0o755));
    let mut tar = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::new(2)));
    for ((path, contents), mode) in sources.chain(command) {
        let mut header = tar::Header::new_ustar();
        header.set_size(contents.len() as u64);
        header.set_mode(mode);
        header.set_mtime(1);
        tar.append_data(&mut header, path, contents.as_slice())?;
    }
    tar.into_inner()?.finish()
}
