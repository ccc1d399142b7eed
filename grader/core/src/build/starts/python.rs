//! Bytecode for a server in Python, which cannot write any itself.

use std::path::Path;
use std::process::Stdio;

use backend::work::Files;

use super::{FOLDER, Start, files_in};
use crate::language::reach;

/// Options that change neither bytecode nor `sys.path`.
const PLAIN: [&str; 2] = ["-u", "-B"];

/// Compiles the sources that the servers import, and their script. Returns Python's arguments.
pub(super) fn arguments(start: &mut Start<'_>) -> Option<Vec<String>> {
    let Start { servers, command, program, .. } = *start;
    let mut arguments = command.arguments.clone();
    let first = arguments.iter().position(|word| !PLAIN.contains(&word.as_str()))?;
    let script = Some(&*arguments[first]).filter(|word| !word.starts_with('-')).unwrap_or("");
    let is_script = |path: &Path| path == command.folder.join(script);
    let files = files_in(&command.folder, "py", is_script);
    let texts = reach::texts(&files.taken);
    let sources = reach::from_commands(&texts, &servers.commands().collect::<Vec<_>>());
    let main = format!("{FOLDER}/main.pyc");
    let made = start.run(Stdio::null(), &Files::default(), |folder| {
        let words = ["-c", include_str!("bytecode.py"), folder, script, &main];
        let sources = sources.iter().filter_map(|path| path.to_str());
        words.into_iter().chain(sources).map(str::to_owned).collect()
    })?;
    if made.taken.contains_key(Path::new(&main)) {
        arguments[first] = main;
        // A debugger or an installed package may need the code that `site` runs for it.
        if !start.builder.for_debugger
            && servers.machines_packages(&files, &program.sources).is_none()
        {
            arguments.insert(0, "-S".into());
        }
    }
    start.add(made)?;
    Some(arguments)
}
