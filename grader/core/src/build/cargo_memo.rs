//! Caches the result of a cargo call until one of cargo's inputs changes. Even a cargo call that
//! has nothing to build takes longer than most tests.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

use serde::Serialize;
use serde::de::DeserializeOwned;
use xxhash_rust::xxh3::xxh3_64;

use crate::memo::Memo;
use crate::plan::toolkit::Toolkit;

/// The [`Memo`] for the result of one cargo command.
pub(super) struct CargoMemo {
    memo: Memo,
    /// Paths of cargo's configuration files and of the compiler. A path is listed even if the file
    /// does not exist.
    config_files: Vec<PathBuf>,
}

impl CargoMemo {
    /// Creates the memo for `command`, which runs in the folder of `toolkit` and uses `compiler`.
    pub(super) fn new(command: &Command, toolkit: &Toolkit, compiler: &Path) -> Self {
        let affects_cargo = |name: &str| {
            ["CARGO", "RUST", "CC", "PATH"].iter().any(|prefix| name.starts_with(prefix))
        };
        let variables = env::vars_os().filter(|(name, _)| affects_cargo(&name.to_string_lossy()));
        let cache_key =
            format!("{command:?} {:?} {}", variables.collect::<BTreeSet<_>>(), compiler.display());
        let home = env::var_os("CARGO_HOME").map(PathBuf::from);
        let home = home.or_else(|| Some(env::home_dir()?.join(".cargo")));
        let config_dirs =
            toolkit.root().ancestors().map(|ancestor| ancestor.join(".cargo")).chain(home);
        let config_files =
            config_dirs.flat_map(|dir| [dir.join("config.toml"), dir.join("config")]);
        let file =
            toolkit.cache_root().join(format!("cargo/{:016x}.json", xxh3_64(cache_key.as_bytes())));
        super::cache::hold_until_exit(&file);
        Self {
            memo: Memo::new(file),
            config_files: config_files.chain([compiler.to_owned()]).collect(),
        }
    }

    /// Returns the cached result, or `None` if there is no entry or a file has changed since it was
    /// stored.
    pub(super) fn load<T: DeserializeOwned>(&self) -> Option<T> {
        self.memo.load()
    }

    /// Caches `answer` until an input or output file changes. The inputs include `manifests` and
    /// the source files that are named in `lists`, which are cargo's dep-info files. Nothing is
    /// cached if the inputs cannot be determined.
    pub(super) fn store(
        &self,
        answer: impl Serialize,
        manifests: Vec<PathBuf>,
        lists: &[PathBuf],
        outputs: Vec<PathBuf>,
    ) {
        let Ok(sources) =
            lists.iter().map(|list| read_dep_info(list)).collect::<io::Result<Vec<_>>>()
        else {
            return;
        };
        let inputs: BTreeSet<PathBuf> = sources
            .into_iter()
            .flatten()
            .chain(manifests)
            .chain(self.config_files.clone())
            .collect();
        self.memo.store(answer, Vec::from_iter(inputs), outputs);
    }
}

/// Returns the source files in cargo's dep-info file `list`, which uses Makefile syntax.
fn read_dep_info(list: &Path) -> io::Result<Vec<PathBuf>> {
    let text = fs::read_to_string(list)?.replace("\\ ", "\0");
    let (_, names) = text.split_once(": ").ok_or(io::ErrorKind::InvalidData)?;
    let files = names.split_whitespace().map(|name| PathBuf::from(name.replace('\0', " ")));
    let require_file = |file: PathBuf| {
        if file.is_absolute() && file.is_file() {
            Ok(file)
        } else {
            Err(io::ErrorKind::NotFound.into())
        }
    };
    files.map(require_file).collect()
}
