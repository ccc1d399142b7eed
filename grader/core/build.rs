//! Build script that embeds the toolkit's sources in the `grader` command, so that the command
//! works without a clone of the repository.

#[path = "build/commit.rs"]
mod commit;
#[path = "build/pack.rs"]
mod pack;

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use flate2::{Compression, GzBuilder};

fn main() -> io::Result<()> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR").map_err(io::Error::other)?).join("../..");
    let mut pack = pack::Pack::from_workspace(&root)?;
    let commit = commit::short_hash(&root, &mut pack.sources).unwrap_or_default();
    println!("cargo::rustc-env=TOOLKIT_COMMIT={commit}");
    println!("cargo::rustc-env=TOOLKIT_OPT_LEVEL={}", env::var("OPT_LEVEL").unwrap_or_default());
    let is_release = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    println!("cargo::rustc-env=TOOLKIT_PROFILE={}", if is_release { "release" } else { "dev" });
    for source in &pack.sources {
        println!("cargo::rerun-if-changed={}", source.display());
    }
    let out_dir = PathBuf::from(env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?);
    fs::write(out_dir.join("labs.rs"), lab_files_expression(&pack))?;
    fs::write(out_dir.join("toolkit.tar.gz"), create_archive(&pack)?)
}

/// Returns a Rust expression that lists the path and content of each lab's `lab.toml` and starter
/// files.
///
/// These files are embedded separately, because most commands need them and unpacking the archive
/// would take longer than a test run.
fn lab_files_expression(pack: &pack::Pack) -> String {
    let files_of_lab = |folder: &String| {
        let files = pack.files.iter().filter_map(|(path, bytes)| {
            let path = path.strip_prefix(&format!("{folder}/"))?;
            let is_wanted = path == "lab.toml" || path.starts_with("starter/");
            is_wanted.then(|| (path, String::from_utf8_lossy(bytes)))
        });
        format!("&{:?}", files.collect::<Vec<_>>())
    };
    format!("&[{}]", pack.labs.iter().map(files_of_lab).collect::<Vec<_>>().join(", "))
}

/// Returns the files of `pack` as a `.tar.gz` archive. The same files always give the same bytes.
fn create_archive(pack: &pack::Pack) -> io::Result<Vec<u8>> {
    let mut tar = tar::Builder::new(GzBuilder::new().write(Vec::new(), Compression::default()));
    for (path, contents) in &pack.files {
        let mut header = tar::Header::new_ustar();
        header.set_size(contents.len() as u64);
        header.set_mode(0o644);
        header.set_mtime(1);
        tar.append_data(&mut header, path, contents.as_slice())?;
    }
    tar.into_inner()?.finish()
}
