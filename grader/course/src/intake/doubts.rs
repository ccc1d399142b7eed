//! Says when a submission may fail to build or start only because of the way that it came here.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use backend::work::{Files, LeftOut, Rules};
use confine::Sandbox;
use confine::files::Unreadable;
use protocol::harmless;

use crate::language::reach::{self, Texts, texts};
use crate::language::syntax::{Syntax, words};
use crate::plan::command::Servers;
use crate::plan::command::packages::python_modules;
use crate::plan::command::program::{is_installed, resolved, split, usual_name};
use crate::plan::submission::Source;
use crate::settings::excerpt;

/// A clause on what may have caused a failure, and one on its remedy.
type Doubt = (String, &'static str);

const INSTALL: &str = "install what it needs, or correct the node.toml";

/// The question about `source`, which does not build or start, if it may do so for its author.
pub fn about_failure(source: &Source, sandbox: &Sandbox) -> Option<String> {
    let of_servers = source.servers().and_then(|servers| {
        let files = servers.files();
        let texts = texts(&files.taken);
        missing_program(servers, &texts, sandbox)
            .or_else(|| missing_import(servers, &files, sandbox))
    });
    let (why, remedy) = unread_file(source).or(of_servers)?;
    let why = harmless::line(&why);
    Some(format!(
        "It does not build or start, and {why}: does the 0 stand? If not, {remedy}, and run the \
         command again."
    ))
}

/// A program that the commands or their scripts name, and that this machine lacks.
fn missing_program(servers: &Servers, files: &Texts, sandbox: &Sandbox) -> Option<Doubt> {
    for command in servers.commands() {
        let program = split(command, true).ok()?.into_iter().next()?;
        let is_in_folder = program.contains('/') && !program.starts_with(['/', '~']);
        let why = match resolved(command, &servers.folder, true, sandbox).map(|it| it.replaced) {
            // These two mean whichever Python there is.
            Ok(Some(named)) if named != "python" && named != "py" && !is_in_folder => {
                Some(format!("this machine's `{}` stood in for `{named}`", usual_name(&named)?))
            }
            Err(_) if !is_in_folder => {
                Some(format!("this machine cannot start `{}`", excerpt(&program)))
            }
            _ => None,
        };
        if let Some(why) = why {
            return Some((why, INSTALL));
        }
    }
    let is_shell = |it: &&str| words(it).any(|word| matches!(word, "sh" | "bash" | "env"));
    let reached = reach::from_commands(files, &servers.commands().collect::<Vec<_>>());
    let scripts = reached.into_iter().filter(|file| Syntax::of(file).is_none());
    let lines =
        scripts.flat_map(|file| files[file].lines()).chain(servers.commands().filter(is_shell));
    let mut names = lines.flat_map(str::split_whitespace).map(|it| it.trim_matches(['"', '\'']));
    let is_missing = |name: &&str| usual_name(name).is_some() && !is_installed(name);
    names.find(is_missing).map(|name| (format!("this machine has no `{name}`"), INSTALL))
}

/// A module or a package that the servers import, and that neither they nor their language have.
fn missing_import(servers: &Servers, files: &Files, sandbox: &Sandbox) -> Option<Doubt> {
    let texts = texts(&files.taken);
    let reached = reach::from_commands(&texts, &servers.commands().collect::<Vec<_>>());
    let places = resolved(&servers.command, &servers.folder, true, sandbox).map(|it| it.reads);
    let of_python = python_modules(&places.unwrap_or_default());
    let mut jars = files.taken.keys().filter(|file| file.extension() == Some("jar".as_ref()));
    let is_used = |jar: &PathBuf| {
        let paths = [jar.clone(), jar.with_file_name("*")];
        paths.iter().any(|it| servers.commands().any(|text| text.contains(&*it.to_string_lossy())))
    };
    let has_jars = jars.any(is_used);
    let own: BTreeSet<PathBuf> = reached
        .iter()
        .flat_map(|file| file.iter())
        .map(|it| Path::new(it).with_extension(""))
        .collect();
    let is_there = |ending: &str, name: &str| match ending {
        "py" => of_python.contains(name) || own.contains(Path::new(name)),
        "java" => {
            has_jars || matches!(name, "java" | "javax" | "jdk") || own.contains(Path::new(name))
        }
        "go" => {
            let is_module = |text: &String| text.contains(&format!("module {name}"));
            !name.contains('.')
                || servers.folder.join("vendor").is_dir()
                || texts.get(Path::new("go.mod")).is_some_and(is_module)
        }
        _ => true,
    };
    let missing = reached.iter().find_map(|file| {
        let syntax = Syntax::of(file)?;
        syntax.libraries(&texts[*file]).find(|name| !is_there(syntax.ending, name))
    })?;
    Some((format!("it imports `{}`, which is not there", excerpt(missing)), "add it to the upload"))
}

/// A file of `source` that only its mode, its size or a link keeps from being read.
fn unread_file(source: &Source) -> Option<Doubt> {
    let read = || Files::read(source.path(), Rules::default());
    let files = source.servers().map_or_else(read, Servers::files_as_saved);
    let (path, why) = files.left_out.iter().find(|(path, why)| match why {
        LeftOut::Unreadable(Unreadable::Refused(_)) => true,
        // In Rust and Go, the student's own run refuses such files, too.
        _ => source.servers().is_some() && Syntax::of(path).is_some(),
    })?;
    let why = format!("`{}` {}", path.display(), why.to_string().split(';').next()?);
    Some((why, "put the file itself there, readable"))
}
