//! Says when a submission may fail to build or start only because of the way that it came here.

use std::collections::BTreeSet;
use std::path::Path;

use backend::work::{Files, LeftOut, Rules};
use confine::Sandbox;
use confine::files::Unreadable;
use protocol::harmless;

use crate::language::reach::{self, Texts, texts};
use crate::language::syntax::{Syntax, words};
use crate::plan::command::Servers;
use crate::plan::command::program::{is_installed, resolved, split, usual_name};
use crate::plan::submission::Source;

/// A clause on what may have caused a failure, and one on its remedy.
type Doubt = (String, &'static str);

const INSTALL: &str = "install what it needs, or correct the node.toml";

/// Files that list dependencies, which nobody downloads for a submission.
const DEPENDENCIES: [&str; 4] = ["requirements.txt", "Pipfile", "uv.lock", "poetry.lock"];

/// The question about `source`, which does not build or start, if it may do so for its author.
pub(crate) fn about_failure(source: &Source, sandbox: &Sandbox) -> Option<String> {
    let of_servers = source.servers().and_then(|servers| {
        let files = servers.files();
        let texts = texts(&files.taken);
        missing_program(servers, &texts, sandbox).or_else(|| unused_file(servers, &files, &texts))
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
            Ok(Some(named)) if is_in_folder => {
                let top = named.split('/').find(|part| *part != ".")?;
                let is_missing = !servers.folder.join(top).exists();
                is_missing.then(|| format!("`{top}` and its packages were not handed in"))
            }
            // These two mean whichever Python there is.
            Ok(Some(named)) if named != "python" && named != "py" => {
                Some(format!("this machine's `{}` stood in for `{named}`", usual_name(&named)?))
            }
            Err(_) if !is_in_folder => Some(format!("this machine cannot start `{program}`")),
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

/// Dependencies that are missing, or code that the commands do not lead to: a platform may have
/// dropped its folder, or the student's own `node.toml`.
fn unused_file(servers: &Servers, files: &Files, texts: &Texts) -> Option<Doubt> {
    if let Some(list) = DEPENDENCIES.iter().find(|list| texts.contains_key(Path::new(list))) {
        return Some((format!("it has dependencies in `{list}`"), INSTALL));
    }
    let entries: Vec<String> = servers
        .commands()
        .flat_map(|command| split(command, true).unwrap_or_default())
        .flat_map(|word| word.split(':').map(str::to_owned).collect::<Vec<_>>())
        .collect();
    let has = |entry: &str, file: &Path| {
        let entry = Path::new(entry.trim_start_matches("./"));
        entry == file || entry == file.with_file_name("*")
    };
    let is_missing = |entry: &&String| {
        let is_of_system = entry.starts_with("/usr/") && Path::new(entry).exists();
        (entry.ends_with("/*") || Path::new(entry).extension() == Some("jar".as_ref()))
            && !is_of_system
            && !files.taken.keys().any(|file| has(entry, file))
    };
    // Only the compiler's jars must be there before the build.
    let in_build = |entry: &&String| {
        servers.build.as_ref().is_some_and(|it| it.starts_with("javac") && it.contains(&**entry))
    };
    if let Some(entry) = entries.iter().filter(in_build).find(is_missing) {
        return Some((format!("it lacks the library `{entry}`"), INSTALL));
    }
    let reached = reach::from_commands(texts, &servers.commands().collect::<Vec<_>>());
    let mentioned: BTreeSet<&str> = reached.iter().flat_map(|file| words(&texts[*file])).collect();
    let is_mentioned = |file: &Path| {
        file.file_stem().and_then(|stem| stem.to_str()).is_some_and(|stem| mentioned.contains(stem))
    };
    let is_unused = |file: &Path| match file.extension().and_then(|ending| ending.to_str()) {
        Some("jar") => !entries.iter().any(|entry| has(entry, file)),
        // Beside a file that can be the solution, there is a question already.
        _ => Syntax::of(file).zip(texts.get(file)).is_some_and(|(syntax, text)| {
            !reached.contains(file) && !syntax.may_speak(text) && is_mentioned(file)
        }),
    };
    let file = files.taken.keys().find(|file| is_unused(file))?;
    Some((format!("nothing leads to `{}`", file.display()), "put the files where they belong"))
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
