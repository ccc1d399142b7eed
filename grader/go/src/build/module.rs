//! Parses a lab's `go.mod`, and generates the `go.mod` that is used for the build.
//!
//! The generated file contains only the directives that determine which code is compiled. It never
//! contains `toolchain` or `tool`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::{Path, PathBuf};

use super::imports::{import_to_folder, resolve_relative};
use super::stage::HARNESS_PACKAGE;
use super::toolchain::{format_version, parse_version};

/// Name of the file that defines a Go module.
pub(super) const GO_MOD: &str = "go.mod";
/// Name of the file with the checksums of a module's dependencies.
pub(super) const GO_SUM: &str = "go.sum";

/// Path of the symlink to the grader's harness package, relative to the module in the build folder.
pub(super) const HARNESS_LINK: &str = "../harness";

/// The `go.mod` directives that are copied to the generated `go.mod`.
const COPIED_DIRECTIVES: [&str; 4] = ["exclude", "godebug", "replace", "require"];

/// Maximum number of characters that are stored for the verb of a block. Each line of the block
/// gets a copy of the verb. All valid verbs are shorter.
const MAX_VERB_CHARS: usize = 20;

/// A parsed `go.mod` file, together with its `go.sum`.
#[derive(Clone, Debug, Default)]
pub(super) struct GoMod {
    /// The words of each directive, starting with its verb. Each line of a block is stored as a
    /// separate directive.
    directives: Vec<Vec<String>>,
    /// The text of `go.sum`.
    pub(super) go_sum: String,
    /// Absolute paths of the local folders that `replace` directives refer to.
    pub(super) local_folders: Vec<PathBuf>,
    /// Modules inside the lab, such as modules that students write. Each entry is a module path and
    /// its folder in the lab.
    pub(super) inner_modules: Vec<(String, PathBuf)>,
}

impl GoMod {
    /// Parses the `text` of a `go.mod`. Invalid directives are not rejected here, so that `go` can
    /// report them.
    pub(super) fn parse(text: &str) -> Self {
        let (mut directives, mut block) = (Vec::new(), None);
        for line in text.trim_start_matches('\u{feff}').lines() {
            match (&split_words(line)[..], &block) {
                ([], _) => {}
                ([end], Some(_)) if end == ")" => block = None,
                ([verb, start], None) if start == "(" => {
                    block = Some(verb.chars().take(MAX_VERB_CHARS).collect::<String>());
                }
                ([_, start, end], None) if start == "(" && end == ")" => {}
                (words, _) => directives.push(block.iter().chain(words).cloned().collect()),
            }
        }
        Self { directives, ..Self::default() }
    }

    fn first_arguments(&self, verb: &str) -> impl Iterator<Item = &str> {
        let matching = self.directives.iter().filter(move |words| words[0] == verb);
        matching.filter_map(|words| words.get(1)).map(String::as_str)
    }

    /// Returns the module path, or `None` if the `module` directive is missing or invalid.
    pub(super) fn name(&self) -> Option<String> {
        self.first_arguments("module")
            .next()
            .filter(|path| import_to_folder(path).is_some())
            .map(str::to_owned)
    }

    /// Removes all directives except the `go` version, which is the only module setting that a
    /// student may choose.
    pub(super) fn language_only(mut self) -> Self {
        self.directives.retain(|words| words[0] == "go");
        self
    }

    /// Returns whether the package `import` belongs to a module that this `go.mod` requires.
    pub(super) fn requires(&self, import: &str) -> bool {
        self.first_arguments("require").any(|module| Path::new(import).starts_with(module))
    }

    /// Returns whether this `go.mod` has a `require` directive.
    pub(super) fn requires_any(&self) -> bool {
        self.first_arguments("require").next().is_some()
    }

    /// Resolves the local folders in `replace` directives, relative to `root`, which contains the
    /// `go.mod`.
    ///
    /// `module_folder` is the path of `root` within the course's folder, or `None` if there is no
    /// course folder. A `replace` directive may refer to a folder inside the lab for which the
    /// course provides no module. Students write such a module, so it is added to `inner_modules`.
    pub(super) fn resolve_replacements(&mut self, root: &Path, module_folder: Option<&Path>) {
        for words in self.directives.iter_mut().filter(|words| words[0] == "replace") {
            let [_, module, .., arrow, target] = &mut words[..] else { continue };
            if arrow != "=>" || !target.starts_with(['.', '/']) {
                continue;
            }
            let folder = root.join(&target).canonicalize().ok();
            if let Some(folder) = folder.filter(|folder| folder.join(GO_MOD).is_file()) {
                *target = folder.display().to_string();
                self.local_folders.push(folder);
            } else if let Some(folder_in_lab) =
                module_folder.and_then(|module_folder| resolve_relative(module_folder, target))
            {
                self.inner_modules.push((module.clone(), folder_in_lab));
            }
        }
        let written: BTreeSet<_> = self.inner_modules.iter().map(|(module, _)| module).collect();
        self.directives.retain(|words| !words.get(1).is_some_and(|path| written.contains(path)));
    }

    /// Returns each of the [`local_folders`](Self::local_folders), with the path of the symlink
    /// through which the generated `go.mod` refers to it.
    pub(super) fn local_links(&self) -> impl Iterator<Item = (&Path, String)> {
        self.local_folders
            .iter()
            .enumerate()
            .map(|(index, folder)| (&**folder, format!("../module-{index}")))
    }

    /// Returns the numbers of the Go version in the `go` directive, or `None` if the directive is
    /// missing or invalid.
    pub(super) fn language_version(&self) -> Option<Vec<u32>> {
        self.first_arguments("go").next().map(parse_version).filter(|version| version.len() > 1)
    }

    /// Generates the `go.mod` of the module `name` for a toolchain with `toolchain_version`. If
    /// `with_dependencies` is false, other modules are omitted, so that `go` does not need them.
    ///
    /// The result contains no machine-specific path. `go` stores each `replace` directive in the
    /// executable, so the length of such a path would shift memory addresses and change the
    /// iteration order of maps.
    pub(super) fn generate(
        &self,
        name: &str,
        toolchain_version: &[u32],
        with_dependencies: bool,
    ) -> String {
        let declared_version = self.language_version();
        // Limit the language version to the toolchain's version. No other toolchain is downloaded,
        // and most labs do not need a newer version.
        let language = declared_version
            .as_deref()
            .map_or(toolchain_version, |declared| declared.min(toolchain_version));
        let mut text = format!("module {name:?}\ngo {}\n", format_version(language));
        if declared_version.is_none() && self.first_arguments("godebug").next().is_none() {
            // Use the same `GODEBUG` defaults as `go test` does for a module without a `go`
            // directive.
            text += "godebug default=go1.20\n";
        }
        let is_copied = |verb: &str| {
            COPIED_DIRECTIVES.contains(&verb) && (with_dependencies || verb == "godebug")
        };
        let mut links = BTreeMap::new();
        for (folder, link) in self.local_links() {
            links.entry(folder).or_insert(link);
        }
        let rewrite_word = |word: &String| {
            links.get(Path::new(word)).map_or_else(|| quote_if_needed(word), String::clone)
        };
        for words in self.directives.iter().filter(|words| is_copied(&words[0])) {
            let words: Vec<_> = words.iter().map(rewrite_word).collect();
            let _ = writeln!(text, "{}", words.join(" "));
        }
        let _ = writeln!(
            text,
            "require {HARNESS_PACKAGE} v0.0.0\nreplace {HARNESS_PACKAGE} => {HARNESS_LINK}"
        );
        text
    }

    /// Returns a string with all directives and the text of `go.sum`, for use in a hash.
    pub(super) fn hash_input(&self) -> String {
        format!("{:?}{}", self.directives, self.go_sum)
    }
}

/// Splits a line of `go.mod` into words. Removes quotation marks and a trailing comment.
fn split_words(line: &str) -> Vec<String> {
    let (mut words, mut rest) = (Vec::new(), line.trim_start());
    while let Some(first) = rest.chars().next().filter(|_| !rest.starts_with("//")) {
        let end = match first {
            '"' | '`' => rest[1..].find(first).map(|end| end + 2),
            '(' | ')' => Some(1),
            _ => rest.char_indices().find_map(|(offset, letter)| {
                let is_separator = letter.is_whitespace() || "()".contains(letter);
                (is_separator || rest[offset..].starts_with("//")).then_some(offset)
            }),
        };
        let (word, after) = rest.split_at(end.unwrap_or(rest.len()));
        words.push(word.trim_matches(['"', '`']).to_owned());
        rest = after.trim_start();
    }
    words
}

fn quote_if_needed(word: &str) -> String {
    let is_plain =
        !word.contains(|letter: char| letter.is_whitespace() || "()[]{},'".contains(letter));
    if is_plain { word.to_owned() } else { format!("{word:?}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn generated_directives(text: &str) -> String {
        let text = GoMod::parse(text).generate("lab", &[1, 25, 5], true);
        let harness_lines = "require graderharness v0.0.0\nreplace graderharness => ../harness\n";
        text.strip_prefix("module \"lab\"\n")
            .and_then(|rest| rest.strip_suffix(harness_lines))
            .expect(&text)
            .into()
    }

    #[test]
    fn generated_go_mod_keeps_only_directives_that_affect_the_build() {
        let text = "\u{feff}module x // y\r\ngo 1.22\r\ntoolchain go1.99\r\ntool a.org/t\r\n\
                    require (\r\n\t\"a.org/b\" v1.0.0// indirect\r\n)\r\n\
                    replace a.org/b => ../\r\n";
        assert_eq!(
            generated_directives(text),
            "go 1.22\nrequire a.org/b v1.0.0\nreplace a.org/b => ../\n"
        );
    }

    #[test]
    fn generated_go_mod_caps_the_go_version_at_the_toolchain_version() {
        assert_eq!(generated_directives("go 1.99.1"), "go 1.25.5\n");
        assert_eq!(generated_directives("go what"), "go 1.25.5\ngodebug default=go1.20\n");
    }

    #[test]
    fn long_verb_of_a_block_is_not_copied_in_full_to_each_line() {
        let module = GoMod::parse(&format!("{} (\na\n)", "v".repeat(1000)));
        assert_eq!(module.directives, [["v".repeat(MAX_VERB_CHARS), "a".into()]]);
    }
}
