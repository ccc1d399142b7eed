//! Finds out, without running a script, which programs it builds and where it gives verdicts.
//!
//! The survey visits every branch, and follows `cd`, loops, functions and literal variables.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use super::syntax::{Kind, Node, Parsed};

/// Stands in a word for a value that only a run can tell.
pub(super) const UNKNOWN: char = '\0';

/// Most nodes that are visited and most bytes of a value, so that no script keeps us busy.
const MAX_STEPS: usize = 100_000;
const MAX_BYTES: usize = 4096;
/// Deepest nesting of nodes, with those of functions.
const MAX_DEPTH: usize = 200;

/// A `go build` of a script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Build {
    pub(super) line: usize,
    /// The statement's working folder, seen from the script's.
    pub(super) folder: PathBuf,
    pub(super) arguments: Vec<String>,
}

/// The findings in one statement at the top of a script.
#[derive(Debug, Default)]
pub(super) struct Findings {
    pub(super) builds: Vec<Build>,
    /// Names of the tests that it gives verdicts on.
    pub(super) names: Vec<String>,
    /// Whether it gives one in the background.
    pub(super) is_in_background: bool,
    /// Seconds of all its `timeout` and `sleep`.
    pub(super) seconds: f64,
    /// Variables that it sets, with a `$`, and files that it writes.
    pub(super) writes: BTreeSet<String>,
    /// Variables and words that it mentions.
    pub(super) reads: BTreeSet<String>,
    /// Whether it leaves the shell in another folder.
    pub(super) moves: bool,
    /// Whether it does more than set up the shell.
    pub(super) acts: bool,
}

/// The state of the shell, as far as the text tells it.
#[derive(Clone, Default)]
struct State<'a> {
    folder: PathBuf,
    variables: BTreeMap<String, String>,
    functions: BTreeMap<&'a str, &'a Node>,
}

#[derive(Default)]
pub(super) struct Survey<'a> {
    state: State<'a>,
    found: Findings,
    /// The kind and line of each verdict, remark and `go build`, by its place in the text.
    pub(super) marks: BTreeMap<usize, (&'static str, usize)>,
    steps: usize,
    depth: usize,
}

/// Commands that only set up the shell, and are repeated for later tests.
const SETUP: [&str; 7] = ["export", "declare", "set", "shopt", "trap", "umask", ":"];

impl<'a> Survey<'a> {
    /// Surveys the next statement at the top of the script.
    pub(super) fn statement(&mut self, statement: &'a Node) -> Parsed<Findings> {
        let folder = self.state.folder.clone();
        self.visit(statement)?;
        self.found.moves = folder != self.state.folder;
        Ok(std::mem::take(&mut self.found))
    }

    fn visit(&mut self, node: &'a Node) -> Parsed<()> {
        self.steps += 1;
        if self.steps > MAX_STEPS || self.depth > MAX_DEPTH {
            return Err((node.line, "its loops or recursive functions are too deep".into()));
        }
        self.depth += 1;
        let (parts, names) = (&node.parts, self.found.names.len());
        match node.kind {
            Kind::Function => drop(self.state.functions.insert(&node.text, &parts[0])),
            Kind::Variable => {
                let name = node.text.trim_start_matches(['#', '!']);
                let name = name.split(|it: char| !it.is_alphanumeric() && it != '_').next();
                self.found.reads.insert(format!("${}", name.unwrap_or_default()));
            }
            Kind::Subshell | Kind::Background | Kind::Pipeline | Kind::Output => {
                parts.iter().try_for_each(|part| self.apart(part))?;
                self.found.acts = true;
                self.found.is_in_background |=
                    node.kind == Kind::Background && self.found.names.len() > names;
            }
            // The first branch is most often the one that is taken.
            Kind::If if parts.len() > 2 => {
                self.visit(&parts[0])?;
                let other = self.state.clone();
                self.visit(&parts[1])?;
                let first = std::mem::replace(&mut self.state, other);
                self.visit(&parts[2])?;
                self.state = first;
            }
            Kind::For => {
                parts[1..].iter().try_for_each(|part| self.visit(part))?;
                for word in self.words(&parts[1..]) {
                    self.assign(&node.text, word);
                    self.visit(&parts[0])?;
                }
            }
            _ => parts.iter().try_for_each(|part| self.visit(part))?,
        }
        match node.kind {
            Kind::Assignment => self.assign(&node.text, self.value(node)),
            Kind::Command => self.command(parts)?,
            Kind::Redirection if node.text.ends_with('>') => {
                self.found.writes.insert(self.value(node));
            }
            Kind::Redirection | Kind::Condition => self.found.reads.extend(self.words(parts)),
            _ => {}
        }
        self.depth -= 1;
        Ok(())
    }

    /// Visits a subshell.
    fn apart(&mut self, node: &'a Node) -> Parsed<()> {
        let state = self.state.clone();
        self.visit(node)?;
        self.state = state;
        Ok(())
    }

    fn assign(&mut self, name: &str, value: String) {
        self.found.writes.insert(format!("${name}"));
        let value = if value.len() > MAX_BYTES { UNKNOWN.into() } else { value };
        self.state.variables.insert(name.to_owned(), value);
    }

    fn value(&self, node: &Node) -> String {
        match node.kind {
            Kind::Bare | Kind::Literal => node.text.clone(),
            Kind::Variable => self.state.variables.get(&node.text).cloned().unwrap_or_else(|| {
                let is_unset = node.text.chars().all(|it| it.is_alphanumeric() || it == '_');
                if is_unset && node.text != "0" { String::new() } else { UNKNOWN.into() }
            }),
            Kind::Output | Kind::Unknown => UNKNOWN.into(),
            _ => node.parts.iter().map(|part| self.value(part)).collect(),
        }
    }

    fn words(&self, words: &[Node]) -> Vec<String> {
        let fields = |word: &Node| {
            let is_all = |part: &Node| part.parts.iter().any(|inner| inner.text == "@");
            if word.parts.iter().any(|part| part.kind == Kind::Variable || is_all(part)) {
                self.value(word).split_whitespace().map(str::to_owned).collect()
            } else {
                vec![self.value(word)]
            }
        };
        words.iter().flat_map(fields).collect()
    }

    fn command(&mut self, parts: &'a [Node]) -> Parsed<()> {
        let Some(first) = parts.iter().position(|part| part.kind != Kind::Assignment) else {
            return Ok(());
        };
        let (parts, line) = (&parts[first..], parts[first].line);
        let words = self.words(parts);
        let Some((name, arguments)) = words.split_first() else { return Ok(()) };
        if let Some(&body) = self.state.functions.get(name.as_str()) {
            return self.call(body, arguments);
        }
        self.found.reads.extend(words.iter().filter(|_| name != "rm").cloned());
        self.found.acts |= !SETUP.contains(&name.as_str());
        match (name.as_str(), arguments) {
            // An unknown folder is most often the script's own: `cd "$(dirname "$0")"`.
            ("cd", [folder]) if !folder.contains(UNKNOWN) => self.state.folder.push(folder),
            ("go", [verb, arguments @ ..]) if verb == "build" => {
                let (folder, arguments) = (self.state.folder.clone(), arguments.to_vec());
                self.found.builds.push(Build { line, folder, arguments });
                self.marks.insert(parts[0].at.start, ("build", line));
            }
            ("echo" | "printf", _) => self.echo(parts, arguments)?,
            ("cp" | "mv" | "ln" | "mkdir" | "touch" | "tee", [.., file]) => {
                self.found.writes.insert(file.clone());
            }
            ("timeout" | "sleep", _) => {
                self.found.seconds += arguments.iter().filter_map(|it| seconds(it)).sum::<f64>();
            }
            _ => {}
        }
        let compiles = |(at, pair): (usize, &[String])| {
            let is_wrapped = at > 0 && pair[1] == "build";
            pair[0] == "go" && (is_wrapped || matches!(&*pair[1], "run" | "test" | "install"))
        };
        if name != "echo" && words.windows(2).enumerate().any(compiles) {
            return Err((
                line,
                "a run has no compiler; make programs with a plain `go build`".into(),
            ));
        }
        Ok(())
    }

    fn call(&mut self, body: &'a Node, arguments: &[String]) -> Parsed<()> {
        let numbered = (1..10).map(|n| (n.to_string(), arguments.get(n - 1).cloned()));
        let all = ["@", "*"].map(|name| (name.to_owned(), Some(arguments.join(" "))));
        let mut outer = Vec::new();
        for (name, value) in numbered.chain(all) {
            let value = value.filter(|value| value.len() <= MAX_BYTES).unwrap_or_default();
            let hidden = self.state.variables.insert(name.clone(), value);
            outer.push((name, hidden.unwrap_or_default()));
        }
        self.visit(body)?;
        self.state.variables.extend(outer);
        Ok(())
    }

    /// Marks the command with these `words` if it prints `--- NAME test: PASS`, or `--- …`.
    fn echo(&mut self, words: &[Node], arguments: &[String]) -> Parsed<()> {
        let is_option = |word: &&String| matches!(word.as_str(), "-e" | "-n" | "--");
        let said: Vec<_> = arguments.iter().skip_while(is_option).map(String::as_str).collect();
        let (said, line) = (said.join(" "), words[0].line);
        let Some(said) = said.strip_prefix("--- ") else { return Ok(()) };
        let written: Vec<String> = words.iter().map(as_written).collect();
        let written = written.join(" ");
        let kind = match written.split_once(" test: ").map_or("", |(_, verdict)| verdict) {
            verdict if verdict.starts_with("PASS") => "pass",
            verdict if verdict.starts_with("FAIL") => "fail",
            verdict if verdict.starts_with([UNKNOWN, '%']) => {
                return Err((line, "its verdict is computed; write PASS or FAIL itself".into()));
            }
            _ => "remark",
        };
        if let Some((name, _)) = said.split_once(" test: ").filter(|_| kind != "remark") {
            self.found.names.push(name.to_owned());
        }
        self.marks.insert(words[0].at.start, (kind, line));
        Ok(())
    }
}

/// A word's own text, with none of a variable's.
fn as_written(word: &Node) -> String {
    match word.kind {
        Kind::Bare | Kind::Literal => word.text.clone(),
        Kind::Word | Kind::Quoted => word.parts.iter().map(as_written).collect(),
        _ => UNKNOWN.into(),
    }
}

/// The seconds of a duration such as `45s`.
fn seconds(word: &str) -> Option<f64> {
    let units = [("s", 1.0), ("m", 60.0), ("h", 3600.0), ("", 1.0)];
    let read = |(unit, factor)| Some(word.strip_suffix(unit)?.parse::<f64>().ok()? * factor);
    units.into_iter().find_map(read).filter(|seconds| (0.0..1e6).contains(seconds))
}
