//! Translates the variable `RUST_LOG` into the verbosity of a run's log.

/// The levels of `RUST_LOG`, each with the lowest verbosity that shows its messages.
const LEVELS: [(&str, u8); 6] =
    [("off", 0), ("error", 1), ("warn", 1), ("info", 1), ("debug", 2), ("trace", 3)];

/// The log that `RUST_LOG` asks for.
#[derive(Debug, PartialEq, Eq)]
pub struct RustLog {
    /// The lowest verbosity that shows all requested messages.
    pub vlevel: u8,
    /// A note for the user, if the verbosity also shows other messages.
    pub note: Option<String>,
}

impl RustLog {
    /// Reads the variable. Returns `None` if the variable asks for no messages.
    pub fn from_environment() -> Option<Self> {
        Self::parse(&std::env::var("RUST_LOG").ok()?)
    }

    fn parse(text: &str) -> Option<Self> {
        let text = text.trim().to_ascii_lowercase();
        // A directive without a level is the name of a module, and asks for all its messages.
        let verbosity = |directive: &str| {
            let level = directive.rsplit('=').next().unwrap_or_default().trim();
            LEVELS.iter().find(|(name, _)| *name == level).map_or(3, |(_, vlevel)| *vlevel)
        };
        let directives = text.split(',').filter(|directive| !directive.is_empty());
        let vlevel = directives.map(verbosity).max().filter(|vlevel| *vlevel > 0)?;
        let (shown, _) = LEVELS.iter().rfind(|(_, level)| *level == vlevel)?;
        let note = (text != *shown).then(|| {
            format!(
                "note: `RUST_LOG` is read as `{shown}`. The tests support only the values `info`, \
                 `debug` and `trace`, without module names"
            )
        });
        Some(Self { vlevel, note })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rust_log_selects_the_lowest_verbosity_that_shows_all_requested_messages() {
        let read = |text| RustLog::parse(text).map(|log| (log.vlevel, log.note.is_some()));
        assert_eq!([read(""), read("off"), read("raft=off")], [None; 3]);
        assert_eq!([read("info"), read("DEBUG")], [Some((1, false)), Some((2, false))]);
        assert_eq!(read("warn"), Some((1, true)));
        assert_eq!(read("warn,my_raft::election=debug"), Some((2, true)));
        assert_eq!(read("my_raft"), Some((3, true)));
    }
}
