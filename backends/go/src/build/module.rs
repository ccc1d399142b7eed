//! A lab's `go.mod`, and the one that is written for `go` in its place.
//!
//! Only directives that decide what is compiled are passed on: never `toolchain` or `tool`.

use std::fmt::Write;
use std::path::{Path, PathBuf};

use super::imports::{beside, plain};
use super::stage::HARNESS;
use super::toolchain::{dotted, numbers};

/// The module's file, and the one with the checksums of its dependencies.
pub(super) const MODULE: &str = "go.mod";
pub(super) const SUMS: &str = "go.sum";

/// The link by which the staged module finds our package.
pub(super) const HARNESS_LINK: &str = "../harness";

/// The directives that are passed on as they are.
const KEPT: [&str; 4] = ["exclude", "godebug", "replace", "require"];

/// The directives of a `go.mod`.
#[derive(Clone, Debug, Default)]
pub(super) struct Module {
    /// The words of each directive, its verb first; those of a block one by one.
    directives: Vec<Vec<String>>,
    /// The text of `go.sum`.
    pub(super) sums: String,
    /// Folders that stand in for modules, absolute.
    pub(super) local: Vec<PathBuf>,
    /// Modules within the lab, such as those that students write, and their folders in it.
    pub(super) written: Vec<(String, PathBuf)>,
}

impl Module {
    /// Reads `text`. What `go` would not understand is left for it to say.
    pub(super) fn read(text: &str) -> Self {
        let (mut directives, mut block) = (Vec::new(), None);
        for line in text.trim_start_matches('\u{feff}').lines() {
            match (&words(line)[..], &block) {
                ([], _) => {}
                ([end], Some(_)) if end == ")" => block = None,
                ([verb, start], None) if start == "(" => block = Some(verb.clone()),
                ([_, start, end], None) if start == "(" && end == ")" => {}
                (words, _) => directives.push(block.iter().chain(words).cloned().collect()),
            }
        }
        Self { directives, ..Self::default() }
    }

    fn first_words(&self, verb: &str) -> impl Iterator<Item = &str> {
        let found = self.directives.iter().filter(move |words| words[0] == verb);
        found.filter_map(|words| words.get(1)).map(String::as_str)
    }

    /// The module's path.
    pub(super) fn name(&self) -> Option<String> {
        self.first_words("module").next().filter(|path| plain(path).is_some()).map(str::to_owned)
    }

    /// The module with nothing but the version of the language: all that a student may decide.
    pub(super) fn language_only(mut self) -> Self {
        self.directives.retain(|words| words[0] == "go");
        self
    }

    /// Whether the package `import` belongs to a module that this one requires.
    pub(super) fn requires(&self, import: &str) -> bool {
        self.first_words("require").any(|module| Path::new(import).starts_with(module))
    }

    /// Whether it requires any module.
    pub(super) fn requires_any(&self) -> bool {
        self.first_words("require").next().is_some()
    }

    /// Looks for the folders of `replace` directives from `root`, the folder of the `go.mod`. Where
    /// a course lacks one within the lab, students write that module. `home` is the place of `root`
    /// in the course, if there is one.
    pub(super) fn find_local(&mut self, root: &Path, home: Option<&Path>) {
        for words in self.directives.iter_mut().filter(|words| words[0] == "replace") {
            let [_, module, .., arrow, target] = &mut words[..] else { continue };
            if arrow != "=>" || !target.starts_with(['.', '/']) {
                continue;
            }
            let folder = root.join(&target).canonicalize().ok();
            if let Some(folder) = folder.filter(|folder| folder.join(MODULE).is_file()) {
                *target = folder.display().to_string();
                self.local.push(folder);
            } else if let Some(inside) = home.and_then(|home| beside(home, target)) {
                self.written.push((module.clone(), inside));
            }
        }
        let is_written = |path: &String| self.written.iter().any(|(module, _)| module == path);
        self.directives.retain(|words| !words.get(1).is_some_and(is_written));
    }

    /// The [`local`](Self::local) folders, each with the link by which the staged module finds it.
    pub(super) fn links(&self) -> impl Iterator<Item = (&Path, String)> {
        self.local.iter().enumerate().map(|(at, folder)| (&**folder, format!("../module-{at}")))
    }

    /// The version of Go that it asks for.
    pub(super) fn language(&self) -> Option<Vec<u32>> {
        self.first_words("go").next().map(numbers).filter(|said| said.len() > 1)
    }

    /// The `go.mod` of the module `name` for a toolchain of the version `own`. Without
    /// `dependencies`, `go` need not know the modules that it names.
    ///
    /// It names no path of the machine. `go` writes each `replace` into the executable, where its
    /// length would move addresses, and with them the order of maps.
    pub(super) fn text(&self, name: &str, own: &[u32], dependencies: bool) -> String {
        let said = self.language();
        // No other toolchain is fetched, and most labs need nothing of a newer one.
        let language = said.as_deref().map_or(own, |said| said.min(own));
        let mut text = format!("module {name:?}\ngo {}\n", dotted(language));
        if said.is_none() && self.first_words("godebug").next().is_none() {
            // The defaults of `go test` for a lab that names no version.
            text += "godebug default=go1.20\n";
        }
        let is_kept = |verb: &str| KEPT.contains(&verb) && (dependencies || verb == "godebug");
        for words in self.directives.iter().filter(|words| is_kept(&words[0])) {
            let link = |word: &String| self.links().find(|(folder, _)| *folder == Path::new(word));
            let staged = |word| link(word).map_or_else(|| quoted(word), |(_, link)| link);
            let words: Vec<_> = words.iter().map(staged).collect();
            let _ = writeln!(text, "{}", words.join(" "));
        }
        let _ = writeln!(text, "require {HARNESS} v0.0.0\nreplace {HARNESS} => {HARNESS_LINK}");
        text
    }

    /// All that it says, for a hash.
    pub(super) fn content(&self) -> String {
        format!("{:?}{}", self.directives, self.sums)
    }
}

/// The words of a line, without their quotation marks and without a comment.
fn words(line: &str) -> Vec<String> {
    let (mut words, mut rest) = (Vec::new(), line.trim_start());
    while let Some(first) = rest.chars().next().filter(|_| !rest.starts_with("//")) {
        let end = match first {
            '"' | '`' => rest[1..].find(first).map(|end| end + 2),
            '(' | ')' => Some(1),
            _ => {
                let end = rest.find(|letter: char| letter.is_whitespace() || "()".contains(letter));
                end.into_iter().chain(rest.find("//")).min()
            }
        };
        let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
        words.push(word.trim_matches(['"', '`']).to_owned());
        rest = after.trim_start();
    }
    words
}

fn quoted(word: &str) -> String {
    let is_plain =
        !word.contains(|letter: char| letter.is_whitespace() || "()[]{},'".contains(letter));
    if is_plain { word.to_owned() } else { format!("{word:?}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn staged(text: &str) -> String {
        let text = Module::read(text).text("lab", &[1, 25, 5], true);
        let ours = "require graderharness v0.0.0\nreplace graderharness => ../harness\n";
        text.strip_prefix("module \"lab\"\n")
            .and_then(|it| it.strip_suffix(ours))
            .expect(&text)
            .into()
    }

    #[test]
    fn only_what_decides_the_build_is_passed_on() {
        let text = "\u{feff}module x // y\r\ngo 1.22\r\ntoolchain go1.99\r\ntool a.org/t\r\n\
                    require (\r\n\t\"a.org/b\" v1.0.0// indirect\r\n)\r\n\
                    replace a.org/b => ../\r\n";
        assert_eq!(staged(text), "go 1.22\nrequire a.org/b v1.0.0\nreplace a.org/b => ../\n");
    }

    #[test]
    fn the_language_is_no_newer_than_the_toolchain() {
        assert_eq!(staged("go 1.99.1"), "go 1.25.5\n");
        assert_eq!(staged("go what"), "go 1.25.5\ngodebug default=go1.20\n");
    }
}
