//! Detects cases in which a submission may work on the student's machine but fails to build or
//! start on the grading machine, for example because a program or an uploaded file is missing.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use confine::Sandbox;
use confine::files::Unreadable;
use grader_base::work::{Files, LeftOut, Rules};
use protocol::harmless;

use crate::language::reach::{self, TextFiles, text_files};
use crate::language::syntax::{Syntax, words};
use crate::plan::command::ServerSpec;
use crate::plan::command::packages::python_modules;
use crate::plan::command::program::{
    is_installed, resolve_command, split_command, standard_tool_name,
};
use crate::plan::submission::Source;
use crate::settings::excerpt;

/// A possible cause of a failure and its remedy, each as a clause for a message.
type CauseAndRemedy = (String, &'static str);

const INSTALL_REMEDY: &str = "install the missing program or correct the submission's node.toml";

/// Returns a question for the course staff about the submission `source`, which does not build or
/// start. The question names a possible cause, such as an unreadable file, a missing program or a
/// missing import. Returns `None` if no such cause is found.
pub fn question_about_failure(source: &Source, sandbox: &Sandbox) -> Option<String> {
    let server_cause = source.servers().and_then(|servers| {
        let files = servers.files();
        let texts = text_files(&files.taken);
        find_missing_program(servers, &texts, sandbox)
            .or_else(|| find_missing_import(servers, &files, sandbox))
    });
    let (cause, remedy) = find_unreadable_file(source).or(server_cause)?;
    let cause = harmless::line(&cause);
    Some(format!(
        "The submission does not build or start, and {cause}. Should the submission get 0 points? \
         If not, {remedy}, and run the command again."
    ))
}

/// Looks for a program that the servers' commands or scripts use, but that is not installed on this
/// machine.
fn find_missing_program(
    servers: &ServerSpec,
    files: &TextFiles,
    sandbox: &Sandbox,
) -> Option<CauseAndRemedy> {
    for command in servers.commands() {
        let program = split_command(command, true).ok()?.into_iter().next()?;
        let is_in_folder = program.contains('/') && !program.starts_with(['/', '~']);
        let cause = match resolve_command(command, &servers.folder, true, sandbox)
            .map(|resolution| resolution.replaced_program)
        {
            // Do not report that another program was run in place of `python` or `py`. These names
            // mean any installed version of Python.
            Ok(Some(requested)) if requested != "python" && requested != "py" && !is_in_folder => {
                Some(format!(
                    "this machine ran `{}` instead of the requested program `{requested}`",
                    standard_tool_name(&requested)?
                ))
            }
            Err(_) if !is_in_folder => {
                Some(format!("this machine cannot start the program `{}`", excerpt(&program)))
            }
            _ => None,
        };
        if let Some(cause) = cause {
            return Some((cause, INSTALL_REMEDY));
        }
    }
    let is_shell =
        |command: &&str| words(command).any(|word| matches!(word, "sh" | "bash" | "env"));
    let reachable = reach::from_commands(files, &servers.commands().collect::<Vec<_>>());
    let scripts = reachable.into_iter().filter(|file| Syntax::for_file(file).is_none());
    let lines =
        scripts.flat_map(|file| files[file].lines()).chain(servers.commands().filter(is_shell));
    let mut names =
        lines.flat_map(str::split_whitespace).map(|word| word.trim_matches(['"', '\'']));
    let is_missing = |name: &&str| standard_tool_name(name).is_some() && !is_installed(name);
    names.find(is_missing).map(|name| {
        (format!("the program `{name}` is not installed on this machine"), INSTALL_REMEDY)
    })
}

/// Looks for a module or package that the servers import, but that neither the submission nor the
/// language's installation provides.
fn find_missing_import(
    servers: &ServerSpec,
    files: &Files,
    sandbox: &Sandbox,
) -> Option<CauseAndRemedy> {
    let texts = text_files(&files.taken);
    let reachable = reach::from_commands(&texts, &servers.commands().collect::<Vec<_>>());
    let readable_paths = resolve_command(&servers.command, &servers.folder, true, sandbox)
        .map(|resolution| resolution.readable_paths);
    let installed_modules = python_modules(&readable_paths.unwrap_or_default());
    let mut jars = files.taken.keys().filter(|file| file.extension() == Some("jar".as_ref()));
    let is_used = |jar: &PathBuf| {
        let paths = [jar.clone(), jar.with_file_name("*")];
        paths
            .iter()
            .any(|path| servers.commands().any(|text| text.contains(&*path.to_string_lossy())))
    };
    let has_jars = jars.any(is_used);
    let own_modules: BTreeSet<PathBuf> = reachable
        .iter()
        .flat_map(|file| file.iter())
        .map(|component| Path::new(component).with_extension(""))
        .collect();
    let is_available = |extension: &str, name: &str| match extension {
        "py" => installed_modules.contains(name) || own_modules.contains(Path::new(name)),
        "java" => {
            has_jars
                || matches!(name, "java" | "javax" | "jdk")
                || own_modules.contains(Path::new(name))
        }
        "go" => {
            let is_module = |text: &String| text.contains(&format!("module {name}"));
            !name.contains('.')
                || servers.folder.join("vendor").is_dir()
                || texts.get(Path::new("go.mod")).is_some_and(is_module)
        }
        _ => true,
    };
    let missing = reachable.iter().find_map(|file| {
        let syntax = Syntax::for_file(file)?;
        syntax.import_roots(&texts[*file]).find(|name| !is_available(syntax.extension, name))
    })?;
    Some((
        format!(
            "the code imports `{}`, which is neither in the upload nor installed",
            excerpt(missing)
        ),
        "add the missing module to the upload",
    ))
}

/// Looks for a file of `source` that could not be read, for example because of its permissions or
/// its size, or because it is a symlink.
fn find_unreadable_file(source: &Source) -> Option<CauseAndRemedy> {
    let read = || Files::read(source.path(), Rules::default());
    let files = source.servers().map_or_else(read, ServerSpec::files_as_saved);
    let (path, reason) = files.left_out.iter().find(|(path, reason)| match reason {
        LeftOut::Unreadable(Unreadable::Refused(_)) => true,
        // A file can also be skipped for a reason other than an I/O error. Report such a file only
        // if it is a source file, and the submission's servers are started by a command. In Rust
        // packages and Go labs, the student's own test run rejects such files too.
        _ => source.servers().is_some() && Syntax::for_file(path).is_some(),
    })?;
    // Keep only the problem, and drop the remedy that may follow it.
    let reason = reason.to_string();
    let problem = reason.split(';').next()?.split(". ").next()?;
    let cause = format!("the file `{}` {problem}", path.display());
    Some((cause, "put a readable copy of the file (not a link) into the upload"))
}
