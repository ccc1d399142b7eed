//! Lists the compilers and interpreters that are commonly used for servers in other languages.
//!
//! A submission's command may refer to a program that does not exist. If the program is one of
//! these tools, the machine is at fault for not having it. Any other missing program is a mistake
//! in the command.

/// A compiler, an interpreter or a build tool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tool {
    /// Name of the tool's executable.
    pub name: &'static str,
    /// The argument that makes the tool print its version and exit.
    pub version: &'static str,
    /// The tool's language, if the toolkit has a starter package for that language.
    pub language: Option<&'static str>,
}

/// Tools for the languages that have a starter package, and other tools that do not use `--version`
/// to print their version.
const SPECIAL_TOOLS: [Tool; 8] = [
    Tool { name: "python3", version: "--version", language: Some("python") },
    Tool { name: "go", version: "version", language: Some("go") },
    Tool { name: "java", version: "-version", language: Some("java") },
    Tool { name: "javac", version: "-version", language: Some("java") },
    Tool { name: "erl", version: "-version", language: None },
    Tool { name: "kotlinc", version: "-version", language: None },
    Tool { name: "lua", version: "-v", language: None },
    Tool { name: "zig", version: "version", language: None },
];

/// Space-separated names of the other known tools, which all accept `--version`.
const STANDARD_TOOLS: &str = "bash bun c++ cargo cc clang clang++ cmake deno dotnet dune elixir \
                     g++ gcc ghc gradle julia make mvn node npm ocaml perl php racket ruby rustc \
                     scala swiftc tsc";

/// The text that shells, `make` and `env` print after the name of a program that they cannot find.
///
/// They print "Permission denied" if `PATH` contains a folder that they may not enter. This is
/// common if root runs `grader`, because a build then runs as another user.
const NOT_FOUND_SUFFIXES: [&str; 6] = [
    ": not found",
    ": command not found",
    ": No such file",
    "': No such file",
    ": Permission denied",
    "': Permission denied",
];

impl Tool {
    fn all() -> impl Iterator<Item = Self> {
        let standard_tool = |name| Self { name, version: "--version", language: None };
        SPECIAL_TOOLS.into_iter().chain(STANDARD_TOOLS.split(' ').map(standard_tool))
    }

    /// Returns the known tool whose name is the first word of the shell command `command`, if there
    /// is such a tool.
    pub fn started_by(command: &str) -> Option<Self> {
        let program = shlex::split(command)?.into_iter().next()?;
        Self::all().find(|tool| tool.name == program)
    }

    /// Returns the known tools that `output` reports as not found.
    pub fn missed_in(output: &str) -> impl Iterator<Item = Self> {
        Self::all().filter(|tool| {
            output.match_indices(tool.name).any(|(offset, name)| {
                let (before, after) = (&output[..offset], &output[offset + name.len()..]);
                before.ends_with([' ', '\''])
                    && NOT_FOUND_SUFFIXES.iter().any(|suffix| after.starts_with(suffix))
            })
        })
    }

    /// Returns installation advice for the case that this tool is missing or broken.
    pub fn advice(self) -> String {
        match self.language {
            Some(language) => advice(language),
            None => format!("install `{}` and add it to PATH", self.name),
        }
    }
}

/// Returns installation advice for the case that the starter package for `language` does not work.
pub fn advice(language: &str) -> String {
    let (requirement, programs) = match language {
        "python" => ("Python 3.8 or later", "`python3`"),
        "go" => ("Go 1.22 or later", "`go`"),
        "java" => ("a JDK for Java 17 or later", "`java` and `javac`"),
        other => (other, "its programs"),
    };
    let alternative = if language == "go" { ", or run `grader go install`" } else { "" };
    format!("install {requirement} and add {programs} to PATH{alternative}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_compilers_and_interpreters_are_detected_in_error_output() {
        let missing_tools =
            |output| Tool::missed_in(output).map(|tool| tool.name).collect::<Vec<_>>();
        assert_eq!(missing_tools("make: g++: No such file or directory"), ["g++"]);
        assert_eq!(missing_tools("./run.sh: 2: exec: node: not found"), ["node"]);
        assert_eq!(missing_tools("/usr/bin/env: 'ruby': No such file or directory"), ["ruby"]);
        assert_eq!(missing_tools("bash: line 1: gcc: command not found"), ["gcc"]);
        assert_eq!(missing_tools("/bin/sh: 1: g++: Permission denied"), ["g++"]);
        assert_eq!(missing_tools("env: 'ruby': Permission denied"), ["ruby"]);
        for output in ["sh: 1: ./node: not found", "sh: 1: ggo: not found", "a node is down"] {
            assert_eq!(missing_tools(output), [""; 0], "{output}");
        }
    }
}
