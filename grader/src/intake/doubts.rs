//! Says when a submission may fail to build or start only because of the machine that grades it.

use backend::work::{Files, LeftOut, Rules};
use confine::Sandbox;
use confine::files::Unreadable;
use protocol::harmless;

use super::overlay::texts;
use super::reach;
use crate::language::syntax::{Syntax, words};
use crate::plan::command::Servers;
use crate::plan::command::program::{is_installed, resolved, usual_name};
use crate::plan::submission::Source;

/// The question about `source`, which does not build or start, if the machine may be the cause.
pub(crate) fn about_failure(source: &Source, sandbox: &Sandbox) -> Option<String> {
    let why = source.servers().and_then(|it| missing_program(it, sandbox));
    let (why, remedy) = match why {
        Some(why) => (why, "install that program, or correct the node.toml"),
        None => (unread_file(source)?, "put the file itself there, readable"),
    };
    let why = harmless::line(&why);
    Some(format!(
        "It does not build or start, and {why}: does the 0 stand? If not, {remedy}, and run the \
         command again."
    ))
}

/// A clause on a program that the commands or their scripts name, and that this machine lacks.
fn missing_program(servers: &Servers, sandbox: &Sandbox) -> Option<String> {
    for command in servers.commands() {
        let program = shlex::split(command)?.into_iter().next()?;
        let is_in_folder = program.contains('/') && !program.starts_with(['/', '~']);
        match resolved(command, &servers.folder, true, sandbox).map(|it| it.replaced) {
            // These two mean whichever Python there is.
            Ok(Some(named)) if named != "python" && named != "py" => {
                let used = usual_name(&named)?;
                return Some(format!("this machine's `{used}` stood in for `{named}`"));
            }
            Err(_) if !is_in_folder => {
                return Some(format!("this machine cannot start `{program}`"));
            }
            _ => {}
        }
    }
    let files = texts(&servers.files().taken);
    let reached = reach::from_commands(&files, &servers.commands().collect::<Vec<_>>());
    let scripts = reached.into_iter().filter(|file| Syntax::of(file).is_none());
    let lines =
        scripts.flat_map(|file| files[file].lines()).chain(servers.commands().filter(is_shell));
    let mut names = lines.flat_map(str::split_whitespace).map(|it| it.trim_matches(['"', '\'']));
    let is_missing = |name: &&str| usual_name(name).is_some() && !is_installed(name);
    names.find(is_missing).map(|name| format!("this machine has no `{name}`"))
}

/// Whether `command` hands further commands to a shell.
fn is_shell(command: &&str) -> bool {
    words(command).any(|word| word == "sh" || word == "bash" || word == "env")
}

/// A clause on a file of `source` that only its mode, its size or a link keeps from being read.
fn unread_file(source: &Source) -> Option<String> {
    let read = || Files::read(source.path(), Rules::default());
    let files = source.servers().map_or_else(read, Servers::files_as_saved);
    let (path, why) = files.left_out.iter().find(|(path, why)| match why {
        LeftOut::Unreadable(Unreadable::Refused(_)) => true,
        // In Rust and Go, the student's own run refuses such files, too.
        _ => source.servers().is_some() && Syntax::of(path).is_some(),
    })?;
    Some(format!("`{}` {}", path.display(), why.to_string().split(';').next()?))
}
