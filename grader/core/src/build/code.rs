//! Parses the compiler's LLVM IR with line tables, to find symbol references and their source
//! locations.
//!
//! The source code alone is not enough, because macros, imports and type parameters can change what
//! a name refers to. In the IR, all names are resolved.

use std::collections::HashMap;
use std::io::{self, BufRead};
use std::path::{Path, PathBuf};

/// The parsed LLVM IR of one library.
#[derive(Debug, Default)]
pub(super) struct IrModule {
    /// The library's functions, and the global data that can refer to functions.
    pub(super) items: Vec<Item>,
    locations: HashMap<u32, Location>,
    scopes: HashMap<u32, Scope>,
    files: HashMap<u32, PathBuf>,
}

/// A function or a global data item in the LLVM IR.
#[derive(Debug)]
pub(super) struct Item {
    /// The symbol name of the function or data item.
    pub(super) name: String,
    /// The item's instructions that refer to a symbol or have a known source location.
    pub(super) instructions: Vec<Instruction>,
}

/// An LLVM instruction, reduced to the symbols that it refers to and its source location.
#[derive(Debug)]
pub(super) struct Instruction {
    /// The symbols that the instruction refers to.
    pub(super) symbols: Vec<String>,
    /// The metadata ID of the instruction's source location, if known.
    location_id: Option<u32>,
}

/// A source location from the debug information. If the enclosing function was inlined, `caller` is
/// the ID of the call's location.
#[derive(Debug)]
struct Location {
    line: usize,
    scope: u32,
    caller: Option<u32>,
}

/// A function or a block inside a function, from the debug information.
#[derive(Debug)]
struct Scope {
    file: u32,
    /// The ID of the enclosing scope, if this scope is a block.
    parent: Option<u32>,
    /// The function's name without its module path, if this scope is a function.
    name: String,
}

/// One level of an instruction's inlined call stack, given as a function and a line in that
/// function.
#[derive(Clone, Copy, Debug)]
pub(super) struct Frame<'a> {
    /// The source file that defines the function.
    pub(super) file: &'a Path,
    /// The source line of the instruction, or of the inlined call that contains the instruction.
    pub(super) line: usize,
    /// The function's name.
    pub(super) function: &'a str,
}

impl IrModule {
    /// Parses LLVM IR in text form.
    ///
    /// # Errors
    /// Fails if `text` cannot be read.
    pub(super) fn read(mut text: impl BufRead) -> io::Result<Self> {
        let mut code = Self::default();
        let (mut line, mut is_in_function) = (Vec::new(), false);
        while text.read_until(b'\n', &mut line)? > 0 {
            let line_text = String::from_utf8_lossy(&line);
            if line_text.starts_with('!') {
                code.parse_metadata(&line_text);
            } else if line_text.starts_with("define ") || line_text.starts_with('@') {
                is_in_function = line_text.starts_with("define ");
                code.start_item(&line_text);
            } else if line_text.starts_with('}') {
                is_in_function = false;
            } else if is_in_function && let Some(item) = code.items.last_mut() {
                item.instructions.extend(Instruction::parse(&line_text));
            }
            line.clear();
        }
        Ok(code)
    }

    /// Starts a new item for the function or global data that `line` defines. For a function, the
    /// rest of the line after its name is ignored.
    fn start_item(&mut self, line: &str) {
        let mut names = parse_symbols(line).into_iter();
        let Some(name) = names.next() else { return };
        let names: Vec<String> = names.collect();
        let uses = if line.starts_with('@') && !names.is_empty() {
            vec![Instruction { symbols: names, location_id: None }]
        } else {
            Vec::new()
        };
        self.items.push(Item { name, instructions: uses });
    }

    /// Parses and stores a metadata line such as `!7 = !DILocation(line: 3, column: 9, scope: !5)`.
    fn parse_metadata(&mut self, line: &str) {
        let Some((number, node)) = line.split_once(" = ") else { return };
        let Ok(number) = number[1..].parse() else { return };
        let node = node.trim_start_matches("distinct ");
        let id =
            |key| field_value(node, key).and_then(|value| value.strip_prefix('!')?.parse().ok());
        if node.starts_with("!DILocation(") {
            let line = field_value(node, "line: ").and_then(|line| line.parse().ok()).unwrap_or(0);
            let Some(scope) = id("scope: ") else { return };
            self.locations.insert(number, Location { line, scope, caller: id("inlinedAt: ") });
        } else if node.starts_with("!DIFile(") {
            let path = |key| string_field(node, key).unwrap_or_default();
            let file = Path::new(path("directory: ")).join(path("filename: "));
            self.files.insert(number, file);
        } else if let Some(file) = id("file: ") {
            let parent = node.starts_with("!DILexicalBlock").then(|| id("scope: ")).flatten();
            let name = string_field(node, "name: ").unwrap_or_default().to_owned();
            self.scopes.insert(number, Scope { file, parent, name });
        }
    }

    /// Returns the inlined call stack of `instruction`. The first frame is the compiled function
    /// that contains the instruction. The last frame is the function in whose source the
    /// instruction was written.
    pub(super) fn frames(&self, instruction: &Instruction) -> Vec<Frame<'_>> {
        let innermost = instruction.location_id.and_then(|id| self.locations.get(&id));
        let call_chain =
            std::iter::successors(innermost, |location| self.locations.get(&location.caller?));
        let mut frames: Vec<Frame<'_>> = call_chain
            .filter_map(|location| self.frame(location))
            .take(MAX_NESTING_DEPTH)
            .collect();
        frames.reverse();
        frames
    }

    fn frame(&self, location: &Location) -> Option<Frame<'_>> {
        let first = self.scopes.get(&location.scope);
        let enclosing_scopes =
            std::iter::successors(first, |scope| self.scopes.get(&scope.parent?));
        let scope = enclosing_scopes.take(MAX_NESTING_DEPTH).last()?;
        let file = self.files.get(&scope.file)?;
        Some(Frame { file, line: location.line, function: &scope.name })
    }
}

/// Maximum nesting depth of inlined functions or blocks that is followed. Real compiler output does
/// not reach this depth.
const MAX_NESTING_DEPTH: usize = 1_000;

impl Instruction {
    /// Parses the referenced symbols and the source location from one line of a function body.
    /// Returns `None` if the line has neither.
    fn parse(line: &str) -> Option<Self> {
        let location = line.rsplit_once("!dbg !").map(|(_, number)| number.trim_end());
        let location = location.and_then(|number| number.split(',').next()?.parse().ok());
        let names = parse_symbols(line);
        (location.is_some() || !names.is_empty())
            .then_some(Self { symbols: names, location_id: location })
    }
}

/// Returns the symbols in a line of LLVM IR, which are written as `@name` or `@"name"`. The content
/// of string literals is ignored.
fn parse_symbols(line: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut is_name = false;
    for (index, part) in line.split('"').enumerate() {
        if index % 2 == 1 {
            names.extend(is_name.then(|| part.to_owned()));
            continue;
        }
        let is_terminator = |c: char| !c.is_ascii_alphanumeric() && !"_.$-".contains(c);
        let unquoted_names =
            part.split('@').skip(1).filter_map(|name| name.split(is_terminator).next());
        names.extend(unquoted_names.filter(|name| !name.is_empty()).map(str::to_owned));
        is_name = part.ends_with('@');
    }
    names
}

/// Returns the value after the last occurrence of `key` in a metadata line. The last occurrence is
/// used because string values come earlier in the line and could contain `key`.
fn field_value<'a>(line: &'a str, key: &str) -> Option<&'a str> {
    let (_, value) = line.rsplit_once(key)?;
    value.split([',', ')']).next()
}

/// Returns the quoted string after the first occurrence of `key` in a metadata line.
fn string_field<'a>(line: &'a str, key: &str) -> Option<&'a str> {
    let (_, value) = line.split_once(key)?;
    value.strip_prefix('"')?.split('"').next()
}
