//! A submission in any language: the command that starts one of its servers.

mod files;
pub mod packages;
pub mod program;

use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail, ensure};
use confine::Sandbox;
use confine::walk::Walk;
use serde::Deserialize;

use crate::exit::{MACHINE, Result, Stop};
use crate::files::{Links, SETTINGS_CAP, bytes, decoded};
use crate::lab::{IN_ANY_LANGUAGE, Lab, Labs, RAFT};
use crate::machine::tools::Tool;
use crate::package::SERVERS;
use crate::settings;

/// Characters of a command in a [`SERVERS`]. A build may name a few hundred sources.
const MAX_COMMAND_CHARS: usize = 10_000;

/// Entries of its `implements`.
const MAX_CONTRACTS: usize = 100;

/// How the servers of a submission are started.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Servers {
    /// The command that starts one, as a shell reads it.
    pub command: String,
    /// The command that builds them before that, if one does.
    pub build: Option<String>,
    /// The submission's folder, absolute.
    pub folder: PathBuf,
    /// Whether the submission says so itself, in its [`SERVERS`].
    pub is_own: bool,
    /// Kinds of the contracts that they implement.
    pub implements: Vec<String>,
}

/// The content of a [`SERVERS`].
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NodeManifest {
    command: String,
    build: Option<String>,
    #[serde(default)]
    implements: Vec<String>,
}

impl Servers {
    /// Servers that the typed `command` starts in `folder`.
    ///
    /// # Errors
    /// One line that names what is wrong with the command.
    pub fn typed(command: &str, folder: &Path, sandbox: &Sandbox) -> Result<Self> {
        let folder = folder.canonicalize().ok().filter(|folder| folder.is_dir());
        let folder =
            folder.ok_or_else(|| Stop::usage("--node: the submission's folder does not exist"))?;
        program::resolved(command, &folder, false, sandbox).map_err(
            |why| match Tool::started_by(command) {
                Some(tool) => Stop::new(MACHINE, format!("--node: {why:#}; {}", tool.advice())),
                None => Stop::usage(why.context("--node")),
            },
        )?;
        Ok(Self {
            command: command.to_owned(),
            build: None,
            folder,
            is_own: false,
            implements: vec![RAFT.to_owned()],
        })
    }

    /// Servers of the submission in `folder`, if it has a [`SERVERS`].
    ///
    /// # Errors
    /// When that file is not valid.
    pub fn own(folder: &Path) -> Option<anyhow::Result<Self>> {
        let file = folder.join(SERVERS);
        file.symlink_metadata().ok()?;
        Some(Self::read(folder, &file))
    }

    fn read(folder: &Path, file: &Path) -> anyhow::Result<Self> {
        let shown = file.display();
        let saved =
            bytes(file, SETTINGS_CAP, Links::Refused).map_err(|why| anyhow!("{shown} {why}"))?;
        Self::parse(&decoded(&saved).0, folder, file)
    }

    /// The servers in `folder` by the `text` of the manifest `file`.
    pub fn parse(text: &str, folder: &Path, file: &Path) -> anyhow::Result<Self> {
        let shown = file.display();
        // A command that was pasted from a web page may have no-break spaces.
        let text = &text.replace("\r\n", "\n").replace('\r', "\n").replace('\u{a0}', " ");
        let NodeManifest { command, build, mut implements } =
            settings::parse(text).map_err(|wrong| anyhow!("{shown}{wrong:#}"))?;
        // One character more than the limit is enough for `check_length` to refuse a command.
        let bounded = |text: String| text.chars().take(MAX_COMMAND_CHARS + 1).collect();
        let command = bounded(command);
        let build = build.map(bounded);
        ensure!(
            implements.len() <= MAX_CONTRACTS,
            "{shown}: `implements` has over {MAX_CONTRACTS} entries; name each contract once"
        );
        let folder = folder.canonicalize().with_context(|| shown.to_string())?;
        let known: Vec<&str> = Labs::all().each().flat_map(Lab::kinds_in_any_language).collect();
        if let Some(unknown) = implements.iter().find(|it| !known.contains(&it.as_str())) {
            let unknown = settings::excerpt(unknown);
            bail!(
                "{shown}: `implements` has {unknown:?}; name any of {}, or give the grader.toml of \
                 the lab's course with --config",
                known.join(", ")
            );
        }
        // Raft goes without saying, unless only a course's own contracts are named.
        if implements.is_empty() || implements.iter().any(|it| IN_ANY_LANGUAGE.contains(&&**it)) {
            implements.retain(|kind| kind != RAFT);
            implements.insert(0, RAFT.to_owned());
        }
        Ok(Self { command, build, folder, is_own: true, implements })
    }

    /// Refuses a command that is too long.
    pub(crate) fn check_length(&self) -> anyhow::Result<()> {
        for (key, text) in [("command", Some(&self.command)), ("build", self.build.as_ref())] {
            ensure!(
                !self.is_own || text.is_none_or(|text| text.chars().count() <= MAX_COMMAND_CHARS),
                "`{key}` has over {MAX_COMMAND_CHARS} characters; put it into a script"
            );
        }
        Ok(())
    }

    /// The command that builds them, if there is one, and the one that starts them.
    pub fn commands(&self) -> impl Iterator<Item = &str> {
        self.build.iter().chain([&self.command]).map(String::as_str)
    }

    /// The paths and bytes that version 1.1 hashed, or the error that it hashed in their place.
    pub fn former_files(&self) -> anyhow::Result<Vec<Vec<u8>>> {
        let mut entries = Vec::new();
        for entry in Walk::new(&self.folder, Links::Refused).entering(|it| it.name() != ".git") {
            let cannot = |folder: &Path| format!("cannot read {}", folder.display());
            let entry = entry.map_err(|why| anyhow!(why.error).context(cannot(&why.folder)))?;
            entries.extend((!entry.kind.is_dir() && entry.name() != ".git").then_some(entry));
            ensure!(
                entries.len() <= 10_000,
                "there are over 10000 files in {}",
                self.folder.display()
            );
        }
        entries.sort_by(|a, b| a.relative.cmp(&b.relative));
        let (mut parts, mut room) = (Vec::new(), 256 << 20);
        for entry in entries {
            let content = bytes(&entry.path, room, Links::Refused)
                .map_err(|why| anyhow!("{} {why}", entry.path.display()))?;
            room -= content.len() as u64;
            parts.extend([entry.relative.into_os_string().into_encoded_bytes(), content]);
        }
        Ok(parts)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use confine::Mode;

    use super::*;

    fn wrong(text: &str) -> String {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        Servers::typed(text, Path::new("."), &sandbox).expect_err(text).message
    }

    #[test]
    fn a_command_that_cannot_be_started_is_named() {
        assert_eq!(wrong("no-such-program x"), "--node: there is no program `no-such-program`");
        assert_eq!(wrong("./no x"), "--node: there is no program `./no`");
        assert_eq!(wrong(" "), "--node: expected a command, as in 'python3 raft.py'");
        assert_eq!(wrong("sh 'x"), "--node: a quotation mark is not closed in \"sh 'x\"");
    }

    #[test]
    fn a_submission_says_how_it_is_built_and_started() {
        let folder = tempfile::tempdir().expect("a folder");
        let own = |text: &str| {
            fs::write(folder.path().join(SERVERS), text).expect("written");
            Servers::own(folder.path()).expect("a file")
        };
        assert!(Servers::own(folder.path()).is_none());
        let servers = own("build = 'go build'\ncommand = './raft'\n").expect("valid");
        assert_eq!((&*servers.command, servers.build.as_deref()), ("./raft", Some("go build")));
        assert_eq!(own("build = 'go\u{a0}build'\rcommand = './raft'\r").expect("valid"), servers);
        let why = own("command = './raft'\nread = ['/']\n").expect_err("no such key").to_string();
        assert!(why.contains("node.toml:2: there is no key `read` here"), "{why}");
        let why = own("build = 'make'\n").expect_err("none").to_string();
        assert!(why.contains("the key `command` is missing"), "{why}");
    }
}
