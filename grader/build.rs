//! Build script that embeds the toolkit's sources in the `grader` command, so that the command
//! works without a clone of the repository.

#[path = "build/commit.rs"]
mod commit;
#[path = "build/pack.rs"]
mod pack;

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use xxhash_rust::xxh3::xxh3_64;

fn main() -> io::Result<()> {
    let root = Path::new(&env::var("CARGO_MANIFEST_DIR").map_err(io::Error::other)?).join("..");
    let mut pack = pack::Pack::from_workspace(&root)?;
    let commit = commit::short_hash(&root, &mut pack.sources).unwrap_or_default();
    println!("cargo::rustc-env=TOOLKIT_COMMIT={commit}");
    for source in &pack.sources {
        println!("cargo::rerun-if-changed={}", source.display());
    }
    let out_dir = PathBuf::from(env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?);
    let archive = pack.to_archive()?;
    println!("cargo::rustc-env=TOOLKIT_HASH={:016x}", xxh3_64(&archive));
    fs::write(out_dir.join("toolkit.tar.gz"), archive)
}
