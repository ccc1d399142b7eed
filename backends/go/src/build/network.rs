//! The network that a lab's runs get.
//!
//! Most labs that import `net` use only Unix sockets, which are files and need no network. A
//! network of a run's own does no harm, so any such lab gets one where the machine allows it. Only
//! a lab that needs TCP or UDP gets the machine's, and if there is a course, its files decide that.

use std::sync::LazyLock;

use confine::{Mode, Sandbox};
use regex_lite::Regex;

use super::lab::{File, Lab};
use crate::exit::Result;
use crate::machine;
use crate::plan::syntax::{GoFile, words};

/// Names and string literals that a program has only for TCP or UDP.
const OF_PORTS: &str = r#"(?x)
    ^ListenAndServe(TLS)?$
    | ^["`] ( (tcp|udp)[46]? | net/http/httptest | :[0-9]{4,5} ) ["`]$
    | ^["`] (https?://)? (localhost|127\.0\.0\.1|\[::1\]) [:/"`]"#;

/// A remark for reports.
const WITHHELD: &str = "the submission seems to use TCP or UDP, and the course's files do not; \
                        this machine gives a run no network of its own, so it got none";

/// The network of a lab.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Network {
    /// Whether runs may use one.
    pub(super) is_allowed: bool,
    /// A remark for reports, where a submission does not get the one that it seems to want.
    pub(super) note: Option<String>,
}

impl Network {
    /// Decides for `lab`.
    ///
    /// # Errors
    /// When it needs the machine's network, and all protections are required.
    pub(super) fn of(lab: &Lab, sandbox: &Sandbox) -> Result<Self> {
        let users: Vec<&File> = lab.files.values().filter(|file| uses_ports(&file.text)).collect();
        let imports = |file: &File| GoFile::read(&file.text).uses_network();
        let Err(why) = sandbox.own_network() else {
            let is_allowed = !users.is_empty() || lab.files.values().any(imports);
            return Ok(Self { is_allowed, note: None });
        };
        let allowed = Self { is_allowed: true, note: None };
        let is_needed = users.iter().any(|file| file.is_ours || !lab.has_course);
        match sandbox.mode() {
            _ if users.is_empty() => Ok(Self::default()),
            Mode::Off => Ok(allowed),
            _ if !is_needed => Ok(Self { is_allowed: false, note: Some(WITHHELD.to_owned()) }),
            Mode::Auto => Ok(allowed),
            Mode::Require => Err(machine::fault(
                "cannot confine a lab that uses TCP or UDP as required",
                format!("{why}; use another machine, or --sandbox auto"),
            )),
        }
    }
}

/// Whether a Go file seems to use TCP or UDP. Comments do not count: MIT's handouts name TCP there.
pub fn uses_ports(text: &str) -> bool {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| Regex::new(OF_PORTS).expect("valid"));
    // Most words are short names, which need no search.
    let is_candidate = |word: &&str| word.starts_with(['"', '`', 'L']);
    words(text).filter(is_candidate).any(|word| PATTERN.is_match(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_told_from_unix_sockets() {
        for code in [
            r#"net.Listen("tcp", address)"#,
            "const network = `udp4`",
            r#"import "net/http/httptest""#,
            "server.ListenAndServe()",
            r#"Start(fmt.Sprintf("localhost:%d", port))"#,
            r#"Start("127.0.0.1", port)"#,
            r#"Start(":8080")"#,
        ] {
            assert!(uses_ports(code), "{code}");
        }
        for code in [
            "// net.Listen(\"tcp\", \":1234\")\nnet.Listen(\"unix\", name); http.Serve(l, nil)",
            r#"log.Print("no tcp on localhost", ":", tcp)"#,
        ] {
            assert!(!uses_ports(code), "{code}");
        }
    }
}
