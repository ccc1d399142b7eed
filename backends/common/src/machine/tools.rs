//! The compilers and interpreters that servers in other languages are commonly built with.
//!
//! A command may name a program that is not there. If it is one of these, the machine lacks it;
//! any other name is a mistake in the command.

/// A compiler, an interpreter or a build tool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Tool {
    /// Name of the program.
    pub name: &'static str,
    /// The argument with which it prints its version and ends.
    pub version: &'static str,
    /// Its language, if the toolkit has a starter package in it.
    pub language: Option<&'static str>,
}

/// Tools of the languages that have a starter package, and other tools with an unusual argument.
const SPECIAL: [Tool; 8] = [
    Tool { name: "python3", version: "--version", language: Some("python") },
    Tool { name: "go", version: "version", language: Some("go") },
    Tool { name: "java", version: "-version", language: Some("java") },
    Tool { name: "javac", version: "-version", language: Some("java") },
    Tool { name: "erl", version: "-version", language: None },
    Tool { name: "kotlinc", version: "-version", language: None },
    Tool { name: "lua", version: "-v", language: None },
    Tool { name: "zig", version: "version", language: None },
];

/// Tools that understand `--version`.
const USUAL: &str = "bash bun c++ cargo cc clang clang++ cmake deno dotnet dune elixir g++ gcc ghc \
                     gradle julia make mvn node npm ocaml perl php racket ruby rustc scala swiftc \
                     tsc";

/// How shells, `make` and `env` say that a program is missing, after its name.
const NOT_FOUND: [&str; 4] =
    [": not found", ": command not found", ": No such file", "': No such file"];

impl Tool {
    fn all() -> impl Iterator<Item = Self> {
        let usual = |name| Self { name, version: "--version", language: None };
        SPECIAL.into_iter().chain(USUAL.split(' ').map(usual))
    }

    /// The tool that `command` starts, if it starts one by its name.
    pub fn started_by(command: &str) -> Option<Self> {
        let program = shlex::split(command)?.into_iter().next()?;
        Self::all().find(|tool| tool.name == program)
    }

    /// The tools of which `output` says that they were not found.
    pub fn missed_in(output: &str) -> impl Iterator<Item = Self> {
        Self::all().filter(|tool| {
            output.match_indices(tool.name).any(|(at, name)| {
                let (before, after) = (&output[..at], &output[at + name.len()..]);
                before.ends_with([' ', '\'']) && NOT_FOUND.iter().any(|end| after.starts_with(end))
            })
        })
    }

    /// What to do if it is missing or does not work.
    pub fn advice(self) -> String {
        match self.language {
            Some(language) => advice(language),
            None => format!("install `{}` and have it in PATH", self.name),
        }
    }
}

/// What to do if the starter package in `language` does not work.
pub fn advice(language: &str) -> String {
    let (what, programs) = match language {
        "python" => ("Python 3.8 or later", "`python3`"),
        "go" => ("Go 1.22 or later", "`go`"),
        "java" => ("a JDK for Java 17 or later", "`java` and `javac`"),
        other => (other, "it"),
    };
    let other = if language == "go" { ", or run `grader go install`" } else { "" };
    format!("install {what} and have {programs} in PATH{other}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn missing_tools_are_recognized_in_output() {
        let missed = |output| Tool::missed_in(output).map(|tool| tool.name).collect::<Vec<_>>();
        assert_eq!(missed("make: g++: No such file or directory"), ["g++"]);
        assert_eq!(missed("./run.sh: 2: exec: node: not found"), ["node"]);
        assert_eq!(missed("/usr/bin/env: 'ruby': No such file or directory"), ["ruby"]);
        assert_eq!(missed("bash: line 1: gcc: command not found"), ["gcc"]);
        for output in ["sh: 1: ./node: not found", "sh: 1: ggo: not found", "a node is down"] {
            assert_eq!(missed(output), [""; 0], "{output}");
        }
    }
}
