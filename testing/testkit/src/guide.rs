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

/// Returns the text of the manual's page `name`, such as `student.md`. Use this function instead of
/// `include_str!`, so that a change to the page does not recompile the test.
pub fn manual_page(name: &str) -> &'static str {
    let docs = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs");
    crate::read(&docs.join(name)).leak()
}
