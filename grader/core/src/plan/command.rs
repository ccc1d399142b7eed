//! Describes a submission in any language by the commands that build and start its servers.

mod files;
pub mod packages;
pub mod program;

use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow, bail, ensure};
use confine::Sandbox;
use serde::Deserialize;

use crate::exit::{MACHINE, Result, Stop};
use crate::files::{Links, SETTINGS_CAP, bytes, decoded};
use crate::lab::{ANY_LANGUAGE_KINDS, Lab, Labs, RAFT};
use crate::machine::tools::Tool;
use crate::package::NODE_MANIFEST;
use crate::settings;

/// Maximum length of a command in `node.toml`, in characters. A build command may list a few
/// hundred source files.
const MAX_COMMAND_CHARS: usize = 10_000;

/// Maximum number of entries in the `implements` list of `node.toml`.
const MAX_CONTRACTS: usize = 100;

/// Describes how to build and start the servers of a submission.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerSpec {
    /// The command that starts one server, in shell syntax.
    pub command: String,
    /// The command that builds the server, if a build is needed.
    pub build: Option<String>,
    /// Absolute path of the submission's folder.
    pub folder: PathBuf,
    /// Whether the commands come from the submission's `node.toml` rather than from the user's
    /// `--node` option.
    pub is_from_manifest: bool,
    /// The kinds of contract that the servers implement.
    pub implements: Vec<String>,
}

/// The contents of a submission's `node.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct NodeManifest {
    command: String,
    build: Option<String>,
    #[serde(default)]
    implements: Vec<String>,
}

impl ServerSpec {
    /// Creates a `ServerSpec` from the `--node` option. `command` is the value of that option, and
    /// starts one server. The command runs in `folder`, which is the submission's folder.
    ///
    /// # Errors
    /// Fails with a one-line message if the folder does not exist or the command is invalid.
    pub(crate) fn from_command(command: &str, folder: &Path, sandbox: &Sandbox) -> Result<Self> {
        let folder = folder.canonicalize().ok().filter(|folder| folder.is_dir());
        let folder = folder.ok_or_else(|| {
            Stop::usage(
                "cannot run the `--node` command, because the submission's folder does not exist. \
                 Pass an existing folder with `-S DIR`",
            )
        })?;
        program::resolve_command(command, &folder, false, sandbox).map_err(|error| {
            match Tool::started_by(command) {
                Some(tool) => {
                    Stop::new(MACHINE, format!("--node: {error:#}")).with_remedy(&tool.advice())
                }
                None => Stop::usage(error.context("--node")),
            }
        })?;
        Ok(Self {
            command: command.to_owned(),
            build: None,
            folder,
            is_from_manifest: false,
            implements: vec![RAFT.to_owned()],
        })
    }

    /// Reads the `node.toml` of the submission in `folder`. Returns `None` if there is no such
    /// file.
    ///
    /// # Errors
    /// Fails if the file is invalid.
    pub fn from_manifest(folder: &Path) -> Option<anyhow::Result<Self>> {
        let file = folder.join(NODE_MANIFEST);
        file.symlink_metadata().ok()?;
        Some(Self::read(folder, &file))
    }

    fn read(folder: &Path, file: &Path) -> anyhow::Result<Self> {
        let shown = file.display();
        let contents = bytes(file, SETTINGS_CAP, Links::Refused)
            .map_err(|error| anyhow!("{shown} {error}"))?;
        Self::parse(&decoded(&contents).0, folder, file)
    }

    /// Parses `text`, the contents of the manifest `file`, for the submission in `folder`.
    pub fn parse(text: &str, folder: &Path, file: &Path) -> anyhow::Result<Self> {
        let shown = file.display();
        // Normalize line endings and no-break spaces. A command that was pasted from a web page may
        // contain no-break spaces.
        let text = &text.replace("\r\n", "\n").replace('\r', "\n").replace('\u{a0}', " ");
        let NodeManifest { command, build, mut implements } =
            settings::parse(text).map_err(|error| anyhow!("{shown}{error:#}"))?;
        // Truncate each command to one character more than the limit, which is enough for
        // `check_length` to reject it.
        let truncate = |text: String| text.chars().take(MAX_COMMAND_CHARS + 1).collect();
        let command = truncate(command);
        let build = build.map(truncate);
        ensure!(
            implements.len() <= MAX_CONTRACTS,
            "{shown}: the list `implements` has more than {MAX_CONTRACTS} entries. Remove the \
             duplicate and unused entries"
        );
        let folder = folder.canonicalize().with_context(|| shown.to_string())?;
        let known_kinds: Vec<&str> =
            Labs::all().iter().flat_map(Lab::kinds_in_any_language).collect();
        if let Some(unknown) = implements.iter().find(|kind| !known_kinds.contains(&kind.as_str()))
        {
            let unknown = settings::excerpt(unknown);
            bail!(
                "{shown}: the list `implements` contains the unknown value {unknown:?}. The known \
                 values are {}. If your course wrote its own lab, pass the course's `grader.toml` \
                 with `--config`",
                known_kinds.join(", ")
            );
        }
        // Put the Raft contract first in the list, even if `node.toml` omits it. The exception is a
        // list that contains only contracts that the course defines.
        if implements.is_empty()
            || implements.iter().any(|kind| ANY_LANGUAGE_KINDS.contains(&&**kind))
        {
            implements.retain(|kind| kind != RAFT);
            implements.insert(0, RAFT.to_owned());
        }
        Ok(Self { command, build, folder, is_from_manifest: true, implements })
    }

    /// Returns an error if a command from `node.toml` is longer than `MAX_COMMAND_CHARS`.
    pub(crate) fn check_length(&self) -> anyhow::Result<()> {
        for (key, text) in [("command", Some(&self.command)), ("build", self.build.as_ref())] {
            ensure!(
                !self.is_from_manifest
                    || text.is_none_or(|text| text.chars().count() <= MAX_COMMAND_CHARS),
                "the value of `{key}` is longer than {MAX_COMMAND_CHARS} characters. Move the long \
                 command into a script"
            );
        }
        Ok(())
    }

    /// Returns the build command, if there is one, followed by the command that starts a server.
    pub fn commands(&self) -> impl Iterator<Item = &str> {
        self.build.iter().chain([&self.command]).map(String::as_str)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use confine::Mode;

    use super::*;

    fn error_message(text: &str) -> String {
        let sandbox = Sandbox::new(Mode::Off).expect("none");
        ServerSpec::from_command(text, Path::new("."), &sandbox).expect_err(text).message
    }

    #[test]
    fn invalid_node_command_gives_an_error_that_explains_the_problem() {
        assert_eq!(
            error_message("no-such-program x"),
            "--node: cannot find the program `no-such-program`"
        );
        assert_eq!(error_message("./no x"), "--node: cannot find the program `./no`");
        assert_eq!(
            error_message(" "),
            "--node: the command is empty. Specify a command, such as `python3 raft.py`"
        );
        assert_eq!(
            error_message("sh 'x"),
            "--node: the command \"sh 'x\" contains a quotation mark that is not closed. Add the \
             closing quotation mark"
        );
    }

    #[test]
    fn node_toml_specifies_the_build_and_start_commands() {
        let folder = tempfile::tempdir().expect("a folder");
        let parse = |text: &str| {
            fs::write(folder.path().join(NODE_MANIFEST), text).expect("written");
            ServerSpec::from_manifest(folder.path()).expect("a file")
        };
        assert!(ServerSpec::from_manifest(folder.path()).is_none());
        let servers = parse("build = 'go build'\ncommand = './raft'\n").expect("valid");
        assert_eq!((&*servers.command, servers.build.as_deref()), ("./raft", Some("go build")));
        assert_eq!(parse("build = 'go\u{a0}build'\rcommand = './raft'\r").expect("valid"), servers);
        let message =
            parse("command = './raft'\nread = ['/']\n").expect_err("no such key").to_string();
        assert!(message.contains("node.toml:2: unknown key `read`"), "{message}");
        let message = parse("build = 'make'\n").expect_err("none").to_string();
        assert!(message.contains("the required key `command` is missing"), "{message}");
    }
}
