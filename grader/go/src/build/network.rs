//! Decides whether the runs of a lab get network access.
//!
//! Most labs that import `net` use only Unix sockets, which are files and need no network. But a
//! private network is harmless, so each lab that imports `net` gets one if the machine supports
//! private networks.
//!
//! On other machines, only a lab that needs TCP or UDP can get the machine's network. If the
//! course's tests are used and the sandbox is on, the lab gets that network only if the course's
//! own files use TCP or UDP.

use std::sync::LazyLock;

use confine::{Mode, Sandbox};
use regex_lite::Regex;

use super::lab::{Lab, SourceFile};
use crate::exit::{Result, Stop, UNCONFINED};
use crate::plan::syntax::{GoFile, words_and_literals};

/// Regular expression for identifiers and string literals that show that a program uses TCP or UDP.
const TCP_UDP_PATTERN: &str = r#"(?x)
    ^ListenAndServe(TLS)?$
    | ^["`] ( (tcp|udp)[46]? | net/http/httptest | :[0-9]{4,5} ) ["`]$
    | ^["`] (https?://)? (localhost|127\.0\.0\.1|\[::1\]) [:/"`]"#;

/// The note that is added to a report if a submission seems to need a network but does not get
/// access.
const NO_NETWORK_NOTE: &str = "the tests ran without a network, although the submission seems to \
    use TCP or UDP. The course's files do not use TCP or UDP, and this machine cannot create a \
    private network for each run";

/// The decision about network access for the runs of a lab.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct NetworkAccess {
    /// Whether runs may use a network.
    pub(super) is_allowed: bool,
    /// A note for the report, if the submission seems to need a network but does not get access.
    pub(super) note: Option<String>,
}

impl NetworkAccess {
    /// Decides whether the runs of `lab` may use a network.
    ///
    /// # Errors
    /// Fails if the lab needs the machine's network, but the sandbox does not allow that.
    pub(super) fn for_lab(lab: &Lab, sandbox: &Sandbox) -> Result<Self> {
        let port_users: Vec<&SourceFile> =
            lab.files.values().filter(|file| uses_ports(&file.text)).collect();
        let imports_net = |file: &SourceFile| GoFile::read(&file.text).uses_network();
        let Err(reason) = sandbox.own_network() else {
            let is_allowed = !port_users.is_empty() || lab.files.values().any(imports_net);
            return Ok(Self { is_allowed, note: None });
        };
        let allowed = Self { is_allowed: true, note: None };
        let is_needed = port_users.iter().any(|file| file.is_from_course || !lab.has_course);
        match sandbox.mode() {
            _ if port_users.is_empty() => Ok(Self::default()),
            Mode::Off => Ok(allowed),
            _ if !is_needed => {
                Ok(Self { is_allowed: false, note: Some(NO_NETWORK_NOTE.to_owned()) })
            }
            _ if sandbox.may_share_network() => Ok(allowed),
            _ => Err(Stop::new(
                UNCONFINED,
                format!(
                    "the lab uses TCP or UDP, but {reason}. A submission could therefore reach \
                     other hosts. Use another machine, or pass `--sandbox auto`"
                ),
            )),
        }
    }
}

/// Returns whether the Go source `text` seems to use TCP or UDP. Comments are ignored, because
/// MIT's starters mention TCP in comments.
pub fn uses_ports(text: &str) -> bool {
    static PATTERN: LazyLock<Regex> = LazyLock::new(|| Regex::new(TCP_UDP_PATTERN).expect("valid"));
    // Skip the regular expression for words that cannot match. Most words are short identifiers.
    let is_candidate = |word: &&str| word.starts_with(['"', '`', 'L']);
    words_and_literals(text).filter(is_candidate).any(|word| PATTERN.is_match(word))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_detection_distinguishes_tcp_and_udp_from_unix_sockets() {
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
