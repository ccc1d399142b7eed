//! References in compiled code, and where they were written, according to the compiler's own text
//! of it (LLVM IR, with line tables).
//!
//! A name in a source may stand for anything: a macro, another import or a type parameter decides.
//! In the code, everything has been decided.

use std::collections::HashMap;
use std::io::{self, BufRead};
use std::path::{Path, PathBuf};

/// The code of one library.
#[derive(Debug, Default)]
pub(super) struct Code {
    /// Functions, and data that refers to functions.
    pub(super) items: Vec<Item>,
    places: HashMap<u32, Place>,
    scopes: HashMap<u32, Scope>,
    files: HashMap<u32, PathBuf>,
}

/// A function or a piece of data.
#[derive(Debug)]
pub(super) struct Item {
    /// The item's symbol.
    pub(super) name: String,
    /// Instructions that refer to something, or for which it is known where they were written.
    pub(super) uses: Vec<Use>,
}

/// References of one instruction.
#[derive(Debug)]
pub(super) struct Use {
    /// Symbols.
    pub(super) names: Vec<String>,
    /// The number of its place.
    place: Option<u32>,
}

/// A place in a source; if the function around it was inlined, also the place where it was called.
#[derive(Debug)]
struct Place {
    line: usize,
    scope: u32,
    caller: Option<u32>,
}

/// A function or a block in one.
#[derive(Debug)]
struct Scope {
    file: u32,
    /// The scope around a block.
    parent: Option<u32>,
    /// The name of a function, without those of the modules around it.
    name: String,
}

/// A function that an instruction belongs to, and the place in it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Frame<'a> {
    /// The file that the function was written in.
    pub(super) file: &'a Path,
    /// The line of the instruction, or of the call that it came from.
    pub(super) line: usize,
    /// The function's name.
    pub(super) function: &'a str,
}

impl Code {
    /// Reads the compiler's text.
    ///
    /// # Errors
    /// Those of reading.
    pub(super) fn read(mut text: impl BufRead) -> io::Result<Self> {
        let mut code = Self::default();
        let (mut line, mut is_inside) = (Vec::new(), false);
        while text.read_until(b'\n', &mut line)? > 0 {
            let read = String::from_utf8_lossy(&line);
            if read.starts_with('!') {
                code.note(&read);
            } else if read.starts_with("define ") || read.starts_with('@') {
                is_inside = read.starts_with("define ");
                code.begin(&read);
            } else if read.starts_with('}') {
                is_inside = false;
            } else if is_inside && let Some(item) = code.items.last_mut() {
                item.uses.extend(Use::of(&read));
            }
            line.clear();
        }
        Ok(code)
    }

    /// Begins what this line defines. After the name of a function nothing of interest follows.
    fn begin(&mut self, line: &str) {
        let mut names = names(line).into_iter();
        let Some(name) = names.next() else { return };
        let names: Vec<String> = names.collect();
        let uses = if line.starts_with('@') && !names.is_empty() {
            vec![Use { names, place: None }]
        } else {
            Vec::new()
        };
        self.items.push(Item { name, uses });
    }

    /// Takes in a line such as `!7 = !DILocation(line: 3, column: 9, scope: !5)`.
    fn note(&mut self, line: &str) {
        let Some((number, what)) = line.split_once(" = ") else { return };
        let Ok(number) = number[1..].parse() else { return };
        let what = what.trim_start_matches("distinct ");
        let id = |key| field(what, key).and_then(|value| value.strip_prefix('!')?.parse().ok());
        if what.starts_with("!DILocation(") {
            let line = field(what, "line: ").and_then(|line| line.parse().ok()).unwrap_or(0);
            let Some(scope) = id("scope: ") else { return };
            self.places.insert(number, Place { line, scope, caller: id("inlinedAt: ") });
        } else if what.starts_with("!DIFile(") {
            let path = |key| text(what, key).unwrap_or_default();
            let file = Path::new(path("directory: ")).join(path("filename: "));
            self.files.insert(number, file);
        } else if let Some(file) = id("file: ") {
            let parent = what.starts_with("!DILexicalBlock").then(|| id("scope: ")).flatten();
            let name = text(what, "name: ").unwrap_or_default().to_owned();
            self.scopes.insert(number, Scope { file, parent, name });
        }
    }

    /// The functions that an instruction belongs to, from the one that it stands in now to the one
    /// that it was written in.
    pub(super) fn frames(&self, of: &Use) -> Vec<Frame<'_>> {
        let first = of.place.and_then(|place| self.places.get(&place));
        let outwards = std::iter::successors(first, |place| self.places.get(&place.caller?));
        let mut frames: Vec<Frame<'_>> =
            outwards.filter_map(|place| self.frame(place)).take(MOST_FRAMES).collect();
        frames.reverse();
        frames
    }

    fn frame(&self, place: &Place) -> Option<Frame<'_>> {
        let first = self.scopes.get(&place.scope);
        let up = std::iter::successors(first, |scope| self.scopes.get(&scope.parent?));
        let scope = up.take(MOST_FRAMES).last()?;
        let file = self.files.get(&scope.file)?;
        Some(Frame { file, line: place.line, function: &scope.name })
    }
}

/// No compiler puts so many functions, or blocks, into each other.
const MOST_FRAMES: usize = 1_000;

impl Use {
    /// Symbols that this line of a function refers to, and its place; none if it has neither.
    fn of(line: &str) -> Option<Self> {
        let place = line.rsplit_once("!dbg !").map(|(_, number)| number.trim_end());
        let place = place.and_then(|number| number.split(',').next()?.parse().ok());
        let names = names(line);
        (place.is_some() || !names.is_empty()).then_some(Self { names, place })
    }
}

/// The symbols in a line: `@name` or `@"name"`, and nothing that stands in a text.
fn names(line: &str) -> Vec<String> {
    let mut names = Vec::new();
    let mut is_name = false;
    for (number, part) in line.split('"').enumerate() {
        if number % 2 == 1 {
            names.extend(is_name.then(|| part.to_owned()));
            continue;
        }
        let ends = |c: char| !c.is_ascii_alphanumeric() && !"_.$-".contains(c);
        let plain = part.split('@').skip(1).filter_map(|name| name.split(ends).next());
        names.extend(plain.filter(|name| !name.is_empty()).map(str::to_owned));
        is_name = part.ends_with('@');
    }
    names
}

/// The value under `key`, the last one of that name: texts stand before it.
fn field<'a>(line: &'a str, key: &str) -> Option<&'a str> {
    let (_, value) = line.rsplit_once(key)?;
    value.split([',', ')']).next()
}

/// The text under `key`, the first one of that name.
fn text<'a>(line: &'a str, key: &str) -> Option<&'a str> {
    let (_, value) = line.split_once(key)?;
    value.strip_prefix('"')?.split('"').next()
}
