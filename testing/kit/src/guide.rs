//! Extracts the example commands from a page of the manual.

/// Returns the commands in the `console` blocks of `page`, each with its expected output lines.
/// Skips output lines that are abbreviated or contain a seed.
pub fn commands(page: &str) -> Vec<(&str, Vec<&str>)> {
    let blocks = page.split("```console\n").skip(1).filter_map(|rest| rest.split("```").next());
    let mut commands: Vec<(&str, Vec<&str>)> = Vec::new();
    for line in blocks.flat_map(str::lines) {
        match line.strip_prefix("$ ") {
            Some(command) => commands.push((command.split(" #").next().unwrap_or(command), vec![])),
            None if line.contains('…') || line.contains("; seed ") => {}
            None => commands.last_mut().expect("a command").1.push(line),
        }
    }
    assert!(commands.len() > 2, "{commands:?}");
    commands
}
