//! Bytecode for a server in Python, which cannot write any itself.

use std::process::Stdio;

use super::{FOLDER, Start, files_with};
use crate::language::reach;

/// Options that change neither bytecode nor `sys.path`.
const PLAIN: [&str; 2] = ["-u", "-B"];

/// Compiles the sources that the servers import, and their script. Returns Python's arguments.
pub(super) fn arguments(start: &mut Start<'_>) -> Option<Vec<String>> {
    let mut arguments = start.command.arguments.clone();
    let texts = reach::texts(&files_with("py", &start.command.folder).taken);
    let sources = reach::from_commands(&texts, &start.servers.commands().collect::<Vec<_>>());
    let first = arguments.iter_mut().find(|word| !PLAIN.contains(&word.as_str()))?;
    let script = if first.starts_with('-') { "" } else { &**first };
    let main = format!("{FOLDER}/main.pyc");
    let made = start.run(Stdio::null(), |folder| {
        // With these options, no module of the submission can stand in for one of Python's.
        let words = ["-I", "-S", "-c", include_str!("bytecode.py"), folder, script, &main];
        let sources = sources.iter().filter_map(|path| path.to_str());
        words.into_iter().chain(sources).map(str::to_owned).collect()
    })?;
    if made.taken.keys().any(|path| *path == *main) {
        *first = main;
    }
    start.add(made)?;
    Some(arguments)
}
