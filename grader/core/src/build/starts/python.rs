//! Precompiles the bytecode for a Python server, because the server cannot write bytecode files
//! itself.

use std::path::Path;
use std::process::Stdio;

use grader_base::work::Files;

use super::{STARTUP_FOLDER, StartupOptimizer, read_matching_files};
use crate::language::reach;

/// Python options that affect neither the bytecode nor `sys.path`.
const HARMLESS_OPTIONS: [&str; 2] = ["-u", "-B"];

/// Compiles the server's main script and the modules that it imports. Returns the Python arguments
/// that use the bytecode, or `None` if a step fails.
pub(super) fn faster_arguments(optimizer: &mut StartupOptimizer<'_>) -> Option<Vec<String>> {
    let StartupOptimizer { servers, command, program, .. } = *optimizer;
    let mut arguments = command.arguments.clone();
    let script_index =
        arguments.iter().position(|word| !HARMLESS_OPTIONS.contains(&word.as_str()))?;
    let script =
        Some(&*arguments[script_index]).filter(|word| !word.starts_with('-')).unwrap_or("");
    let is_script = |path: &Path| path == command.folder.join(script);
    let files = read_matching_files(&command.folder, "py", is_script);
    let texts = reach::text_files(&files.taken);
    let sources = reach::from_commands(&texts, &servers.commands().collect::<Vec<_>>());
    let main = format!("{STARTUP_FOLDER}/main.pyc");
    let compiled_files = optimizer.run_step(Stdio::null(), &Files::default(), |folder| {
        let words = ["-c", include_str!("bytecode.py"), folder, script, &main];
        let sources = sources.iter().filter_map(|path| path.to_str());
        words.into_iter().chain(sources).map(str::to_owned).collect()
    })?;
    if compiled_files.taken.contains_key(Path::new(&main)) {
        arguments[script_index] = main;
        // Skip the `site` module (`-S`) only if no debugger and no installed package is used,
        // because these may need the code that `site` runs at startup.
        if !optimizer.builder.for_debugger
            && servers.system_packages_note(&files, &program.sources).is_none()
        {
            arguments.insert(0, "-S".into());
        }
    }
    optimizer.add_files(compiled_files)?;
    Some(arguments)
}
