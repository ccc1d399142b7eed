//! Analyses a script without running it, to find the programs that it builds and the commands that
//! print verdicts.
//!
//! The analysis visits every branch. It follows `cd`, loops, functions, and variables with literal
//! values.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::budget::Budget;
use super::syntax::{Node, NodeKind, ParseResult};

/// Placeholder character in a word for a value that is known only when the script runs.
pub(super) const UNKNOWN_VALUE: char = '\0';

/// Maximum number of syntax nodes to visit, so that no script can make the analysis run for long.
const MAX_STEPS: usize = 100_000;
/// Maximum total size of the text that the analysis expands or copies, in bytes.
const MAX_EXPANDED_BYTES: usize = 16 << 20;
/// Maximum length of a variable's value that the analysis tracks, in bytes.
const MAX_VALUE_BYTES: usize = 4096;
/// Maximum nesting depth of syntax nodes, including the bodies of called functions.
const MAX_DEPTH: usize = 200;

/// A `go build` command in a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct BuildCommand {
    pub(super) line: usize,
    /// The working directory of the command, relative to the script's folder.
    pub(super) folder: PathBuf,
    pub(super) arguments: Vec<String>,
}

/// The results of analysing one top-level statement of a script.
#[derive(Debug, Default)]
pub(super) struct StatementEffects {
    pub(super) builds: Vec<BuildCommand>,
    /// Names of the tests for which the statement prints a verdict.
    pub(super) test_names: Vec<String>,
    /// Whether the statement prints a verdict from a background job.
    pub(super) has_background_verdict: bool,
    /// Total duration of the statement's `timeout` and `sleep` commands, in seconds.
    pub(super) wait_seconds: f64,
    /// The variables that the statement sets (with a `$` prefix), and the files that it writes.
    pub(super) writes: BTreeSet<String>,
    /// The variables (with a `$` prefix) and the words that the statement uses.
    pub(super) reads: BTreeSet<String>,
    /// Whether the statement changes the shell's working directory.
    pub(super) changes_directory: bool,
    /// Whether the statement does more than configure the shell, for example by running a program.
    pub(super) does_work: bool,
}

/// The state of the shell, as far as it can be determined without running the script.
#[derive(Clone, Default)]
struct ShellState<'a> {
    folder: PathBuf,
    variables: BTreeMap<String, String>,
    functions: BTreeMap<&'a str, &'a Node>,
}

/// Walks the syntax tree of a script, and collects the effects of each top-level statement.
pub(super) struct ScriptAnalyzer<'a> {
    state: ShellState<'a>,
    effects: StatementEffects,
    /// The commands to mark in the script, by byte offset, each with its kind and line number. The
    /// kind is `pass`, `fail`, `remark` or `build`.
    pub(super) marks: BTreeMap<usize, (&'static str, usize)>,
    steps: usize,
    depth: usize,
    budget: Budget,
}

/// Commands that only configure the shell. They are repeated in the scripts of later tests.
const SETUP_COMMANDS: [&str; 7] = ["export", "declare", "set", "shopt", "trap", "umask", ":"];

impl<'a> ScriptAnalyzer<'a> {
    pub(super) fn new() -> Self {
        Self {
            state: ShellState::default(),
            effects: StatementEffects::default(),
            marks: BTreeMap::new(),
            steps: 0,
            depth: 0,
            budget: Budget(MAX_EXPANDED_BYTES),
        }
    }

    /// Analyses the next top-level statement of the script.
    pub(super) fn analyze_statement(
        &mut self,
        statement: &'a Node,
    ) -> ParseResult<StatementEffects> {
        let folder = self.copy_folder(statement.line)?;
        self.visit(statement)?;
        self.effects.changes_directory = folder != self.state.folder;
        Ok(std::mem::take(&mut self.effects))
    }

    fn visit(&mut self, node: &'a Node) -> ParseResult<()> {
        self.steps += 1;
        if self.steps > MAX_STEPS || self.depth > MAX_DEPTH {
            return Err((
                node.line,
                "the script is too complex to analyze. Use fewer nested loops and recursive \
                 functions"
                    .into(),
            ));
        }
        self.budget.spend(node.text.len(), node.line)?;
        self.depth += 1;
        let (parts, verdict_count) = (&node.parts, self.effects.test_names.len());
        match node.kind {
            NodeKind::Function => drop(self.state.functions.insert(&node.text, &parts[0])),
            NodeKind::Variable => {
                let name = node.text.trim_start_matches(['#', '!']);
                let name =
                    name.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next();
                self.effects.reads.insert(format!("${}", name.unwrap_or_default()));
            }
            NodeKind::Subshell | NodeKind::Background | NodeKind::Pipeline | NodeKind::Output => {
                parts.iter().try_for_each(|part| self.visit_in_subshell(part))?;
                self.effects.does_work = true;
                self.effects.has_background_verdict |= node.kind == NodeKind::Background
                    && self.effects.test_names.len() > verdict_count;
            }
            // Visit both branches, but continue with the state after the first branch, because that
            // branch is usually the one that runs.
            NodeKind::If if parts.len() > 2 => {
                self.visit(&parts[0])?;
                let state_before = self.copy_state(node.line)?;
                self.visit(&parts[1])?;
                let state_after_then = std::mem::replace(&mut self.state, state_before);
                self.visit(&parts[2])?;
                self.state = state_after_then;
            }
            NodeKind::For => {
                parts[1..].iter().try_for_each(|part| self.visit(part))?;
                for word in self.expand_words(&parts[1..])? {
                    self.budget.spend(node.text.len(), node.line)?;
                    self.assign(&node.text, word);
                    self.visit(&parts[0])?;
                }
            }
            _ => parts.iter().try_for_each(|part| self.visit(part))?,
        }
        match node.kind {
            NodeKind::Assignment => {
                let value = self.evaluate(node)?;
                self.assign(&node.text, value);
            }
            NodeKind::Command => self.visit_command(parts)?,
            NodeKind::Redirection if node.text.ends_with('>') => {
                let file = self.evaluate(node)?;
                self.effects.writes.insert(file);
            }
            NodeKind::Redirection | NodeKind::Condition => {
                let words = self.expand_words(parts)?;
                self.effects.reads.extend(words);
            }
            _ => {}
        }
        self.depth -= 1;
        Ok(())
    }

    /// Visits `node` in a subshell, and restores the shell's state afterwards.
    fn visit_in_subshell(&mut self, node: &'a Node) -> ParseResult<()> {
        let state = self.copy_state(node.line)?;
        self.visit(node)?;
        self.state = state;
        Ok(())
    }

    fn copy_folder(&mut self, line: usize) -> ParseResult<PathBuf> {
        self.budget.spend(self.state.folder.as_os_str().len(), line)?;
        Ok(self.state.folder.clone())
    }

    fn copy_state(&mut self, line: usize) -> ParseResult<ShellState<'a>> {
        let ShellState { folder, variables, functions } = &self.state;
        let variable_bytes: usize =
            variables.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.budget.spend(folder.as_os_str().len() + variable_bytes + functions.len(), line)?;
        Ok(self.state.clone())
    }

    fn assign(&mut self, name: &str, value: String) {
        self.effects.writes.insert(format!("${name}"));
        let value = if value.len() > MAX_VALUE_BYTES { UNKNOWN_VALUE.into() } else { value };
        self.state.variables.insert(name.to_owned(), value);
    }

    fn evaluate(&mut self, node: &Node) -> ParseResult<String> {
        let value: String = match node.kind {
            NodeKind::Bare | NodeKind::Literal => node.text.clone(),
            NodeKind::Variable => {
                self.state.variables.get(&node.text).cloned().unwrap_or_else(|| {
                    let is_unset =
                        node.text.chars().all(|letter| letter.is_alphanumeric() || letter == '_');
                    if is_unset && node.text != "0" { String::new() } else { UNKNOWN_VALUE.into() }
                })
            }
            NodeKind::Output | NodeKind::Unknown => UNKNOWN_VALUE.into(),
            _ => return node.parts.iter().map(|part| self.evaluate(part)).collect(),
        };
        self.budget.spend(value.len(), node.line)?;
        Ok(value)
    }

    fn expand_words(&mut self, words: &[Node]) -> ParseResult<Vec<String>> {
        let is_all_arguments = |part: &Node| part.parts.iter().any(|inner| inner.text == "@");
        let is_split = |part: &Node| part.kind == NodeKind::Variable || is_all_arguments(part);
        let mut fields = Vec::new();
        for word in words {
            let value = self.evaluate(word)?;
            if word.parts.iter().any(is_split) {
                fields.extend(value.split_whitespace().map(str::to_owned));
            } else {
                fields.push(value);
            }
        }
        Ok(fields)
    }

    fn visit_command(&mut self, parts: &'a [Node]) -> ParseResult<()> {
        let Some(first) = parts.iter().position(|part| part.kind != NodeKind::Assignment) else {
            return Ok(());
        };
        let (parts, line) = (&parts[first..], parts[first].line);
        let words = self.expand_words(parts)?;
        let Some((name, arguments)) = words.split_first() else { return Ok(()) };
        if let Some(&body) = self.state.functions.get(name.as_str()) {
            return self.call_function(body, arguments);
        }
        self.effects.reads.extend(words.iter().filter(|_| name != "rm").cloned());
        self.effects.does_work |= !SETUP_COMMANDS.contains(&name.as_str());
        match (name.as_str(), arguments) {
            // Ignore a `cd` to an unknown folder, because it is usually the script's own folder, as
            // in `cd "$(dirname "$0")"`.
            ("cd", [folder]) if !folder.contains(UNKNOWN_VALUE) => self.state.folder.push(folder),
            ("go", [verb, arguments @ ..]) if verb == "build" => {
                let folder = self.copy_folder(line)?;
                let arguments = arguments.to_vec();
                self.effects.builds.push(BuildCommand { line, folder, arguments });
                self.marks.insert(parts[0].byte_range.start, ("build", line));
            }
            ("echo" | "printf", _) => self.visit_echo(parts, arguments)?,
            ("cp" | "mv" | "ln" | "mkdir" | "touch" | "tee", [.., file]) => {
                self.effects.writes.insert(file.clone());
            }
            ("timeout" | "sleep", _) => {
                self.effects.wait_seconds +=
                    arguments.iter().filter_map(|argument| parse_seconds(argument)).sum::<f64>();
            }
            _ => {}
        }
        let needs_compiler = |(index, pair): (usize, &[String])| {
            let is_wrapped = index > 0 && pair[1] == "build";
            pair[0] == "go" && (is_wrapped || matches!(&*pair[1], "run" | "test" | "install"))
        };
        if name != "echo" && words.windows(2).enumerate().any(needs_compiler) {
            return Err((
                line,
                "the Go compiler is not available while a test runs. Build each program with a \
                 plain `go build` command, and then run the built program"
                    .into(),
            ));
        }
        Ok(())
    }

    fn call_function(&mut self, body: &'a Node, arguments: &[String]) -> ParseResult<()> {
        let numbered = (1..10).map(|n| (n.to_string(), arguments.get(n - 1).cloned()));
        let all_arguments = ["@", "*"].map(|name| (name.to_owned(), Some(arguments.join(" "))));
        let mut saved_variables = Vec::new();
        for (name, value) in numbered.chain(all_arguments) {
            let value = value.filter(|value| value.len() <= MAX_VALUE_BYTES).unwrap_or_default();
            let old_value = self.state.variables.insert(name.clone(), value);
            saved_variables.push((name, old_value.unwrap_or_default()));
        }
        self.visit(body)?;
        self.state.variables.extend(saved_variables);
        Ok(())
    }

    /// If the `echo` or `printf` command in `words` prints a line that starts with `--- `, adds the
    /// command to `self.marks`. If the line is a verdict such as `--- NAME test: PASS`, also
    /// records the test's name.
    fn visit_echo(&mut self, words: &[Node], arguments: &[String]) -> ParseResult<()> {
        let is_option = |word: &&String| matches!(word.as_str(), "-e" | "-n" | "--");
        let printed: Vec<_> = arguments.iter().skip_while(is_option).map(String::as_str).collect();
        let (printed, line) = (printed.join(" "), words[0].line);
        let Some(printed) = printed.strip_prefix("--- ") else { return Ok(()) };
        let literal_text: Vec<String> = words.iter().map(literal_text_of).collect();
        let literal_text = literal_text.join(" ");
        let kind = match literal_text.split_once(" test: ").map_or("", |(_, verdict)| verdict) {
            verdict if verdict.starts_with("PASS") => "pass",
            verdict if verdict.starts_with("FAIL") => "fail",
            verdict if verdict.starts_with([UNKNOWN_VALUE, '%']) => {
                return Err((
                    line,
                    "the test's result comes from a variable or a format string. Write PASS or \
                     FAIL literally in the `echo` or `printf` command"
                        .into(),
                ));
            }
            _ => "remark",
        };
        if let Some((name, _)) = printed.split_once(" test: ").filter(|_| kind != "remark") {
            self.effects.test_names.push(name.to_owned());
        }
        self.marks.insert(words[0].byte_range.start, (kind, line));
        Ok(())
    }
}

/// Returns the literal text of `word`. Each variable or substitution is replaced by a placeholder.
fn literal_text_of(word: &Node) -> String {
    match word.kind {
        NodeKind::Bare | NodeKind::Literal => word.text.clone(),
        NodeKind::Word | NodeKind::Quoted => word.parts.iter().map(literal_text_of).collect(),
        _ => UNKNOWN_VALUE.into(),
    }
}

/// Parses a duration such as `45s` or `2m` into seconds.
fn parse_seconds(word: &str) -> Option<f64> {
    let units = [("s", 1.0), ("m", 60.0), ("h", 3600.0), ("", 1.0)];
    let parse_with_unit =
        |(unit, factor)| Some(word.strip_suffix(unit)?.parse::<f64>().ok()? * factor);
    units.into_iter().find_map(parse_with_unit).filter(|seconds| (0.0..1e6).contains(seconds))
}
