//! Build script that embeds the `lab.toml` and the starter of each built-in lab.
//!
//! The toolkit's archive (`grader/build.rs`) also contains these files. They are embedded
//! separately, because most commands need them, and unpacking the archive takes longer than a run.

use std::collections::BTreeMap;
use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rustc-env=TOOLKIT_OPT_LEVEL={}", env::var("OPT_LEVEL").unwrap_or_default());
    let is_release = env::var("PROFILE").is_ok_and(|profile| profile == "release");
    println!("cargo::rustc-env=TOOLKIT_PROFILE={}", if is_release { "release" } else { "dev" });

    let root = Path::new(&env::var("CARGO_MANIFEST_DIR")?).join("../..");
    let manifest = root.join("Cargo.toml");
    println!("cargo::rerun-if-changed={}", manifest.display());
    let manifest: toml::Table = fs::read_to_string(manifest)?.parse()?;
    let members = manifest["workspace"]["members"].as_array().into_iter().flatten();
    let mut labs = Vec::new();
    for lab in members.filter_map(|member| member.as_str()?.strip_suffix("/api")) {
        let folder = root.join(lab);
        let mut files = BTreeMap::new();
        for path in ["lab.toml", "starter"] {
            println!("cargo::rerun-if-changed={}", folder.join(path).display());
            read_recursively(&folder, path, &mut files)?;
        }
        labs.push(format!("&{:?}", Vec::from_iter(files)));
    }
    let out_dir = PathBuf::from(env::var("OUT_DIR")?);
    Ok(fs::write(out_dir.join("labs.rs"), format!("&[{}]", labs.join(", ")))?)
}

/// Reads the file or folder at `path`, which is relative to `lab`. Adds the path and the text of
/// each file to `files`.
fn read_recursively(
    lab: &Path,
    path: &str,
    files: &mut BTreeMap<String, String>,
) -> io::Result<()> {
    let full_path = lab.join(path);
    if full_path.is_dir() {
        for entry in full_path.read_dir()? {
            read_recursively(lab, &format!("{path}/{}", entry?.file_name().display()), files)?;
        }
    } else {
        files.insert(path.to_owned(), String::from_utf8_lossy(&fs::read(full_path)?).into_owned());
    }
    Ok(())
}
