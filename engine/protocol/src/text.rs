//! Parses and formats clocks and scheduling policies, as they appear in command-line flags and
//! replay commands.

use std::error::Error;
use std::fmt;
use std::str::FromStr;

use serde::Serialize;

use crate::{Clock, Policy};

/// Default number of priority changes for the `pct` policy. Most races need three or fewer.
const DEFAULT_PCT_DEPTH: u32 = 3;
/// Maximum number of priority changes for the `pct` policy. With more changes, practically every
/// step would change a priority.
const MAX_PCT_DEPTH: u32 = 1_000;
/// Default number of steps over which the `pct` policy spreads its priority changes. This is about
/// the length of a typical test.
const DEFAULT_PCT_LENGTH: u64 = 10_000;

/// Serializes a `Policy` as a string. The derived serde format is internally tagged, which the node
/// protocol's postcard encoding cannot deserialize.
#[cfg(feature = "judge")]
pub(crate) mod as_text {
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::Policy;

    pub(crate) fn serialize<S: Serializer>(
        policy: &Policy,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_str(policy)
    }

    pub(crate) fn deserialize<'a, D: Deserializer<'a>>(
        deserializer: D,
    ) -> Result<Policy, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(de::Error::custom)
    }
}

/// The error for an invalid clock or policy string. The message lists the valid values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseError(String);

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Error for ParseError {}

impl Clock {
    /// Returns the clock's name for use in a sentence, either `simulated` or `real`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sim => "simulated",
            Self::Real => "real",
        }
    }
}

/// Writes the same name as in JSON.
impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl FromStr for Clock {
    type Err = ParseError;

    fn from_str(text: &str) -> Result<Self, ParseError> {
        match text {
            "sim" => Ok(Self::Sim),
            "real" => Ok(Self::Real),
            _ => Err(ParseError(format!("unknown clock `{text}`: expected `sim` or `real`"))),
        }
    }
}

impl fmt::Display for Policy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Fifo => f.write_str("fifo"),
            Self::Random { delay_one_in } => write!(f, "random:{delay_one_in}"),
            Self::Pct { depth, length } => write!(f, "pct:{depth}:{length}"),
        }
    }
}

impl FromStr for Policy {
    type Err = ParseError;

    /// Parses a policy in one of these forms:
    ///
    /// - `fifo`
    /// - `random` or `random:N`, which delays a thread at one in N scheduling points (0 for no
    ///   delays)
    /// - `pct` or `pct:D:L`, which spreads D priority changes (1 to 1000) over the first L steps
    ///   (at least 1)
    fn from_str(text: &str) -> Result<Self, ParseError> {
        let unknown_policy = || {
            ParseError(format!(
                "unknown scheduling policy `{text}`: expected `fifo`, `random`, `random:N`, `pct` \
                 or `pct:DEPTH:LENGTH`"
            ))
        };
        let out_of_range = || {
            ParseError(format!(
                "invalid scheduling policy `{text}`. In `pct:DEPTH:LENGTH`, DEPTH must be between \
                 1 and {MAX_PCT_DEPTH}, and LENGTH must be at least 1"
            ))
        };
        let mut parts = text.split(':');
        let policy = match (parts.next(), parts.next(), parts.next()) {
            (Some("fifo"), None, _) => Self::Fifo,
            (Some("random"), None, _) => Self::default(),
            (Some("random"), Some(n), None) => {
                Self::Random { delay_one_in: n.parse().map_err(|_| unknown_policy())? }
            }
            (Some("pct"), None, _) => {
                Self::Pct { depth: DEFAULT_PCT_DEPTH, length: DEFAULT_PCT_LENGTH }
            }
            (Some("pct"), Some(depth), Some(length)) => {
                let depth = depth.parse().map_err(|_| unknown_policy())?;
                let length = length.parse().map_err(|_| unknown_policy())?;
                if !(1..=MAX_PCT_DEPTH).contains(&depth) || length == 0 {
                    return Err(out_of_range());
                }
                Self::Pct { depth, length }
            }
            _ => return Err(unknown_policy()),
        };
        if parts.next().is_some() {
            return Err(unknown_policy());
        }
        Ok(policy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn policy_and_clock_names_round_trip_through_text() {
        let policies = [
            Policy::Fifo,
            Policy::Random { delay_one_in: 0 },
            Policy::Pct { depth: 3, length: 10_000 },
        ];
        for policy in policies {
            assert_eq!(policy.to_string().parse(), Ok(policy));
        }
        assert_eq!("random".parse(), Ok(Policy::default()));
        assert_eq!("pct".parse(), Ok(Policy::Pct { depth: 3, length: 10_000 }));
        for clock in [Clock::Sim, Clock::Real] {
            assert_eq!(clock.to_string().parse(), Ok(clock));
        }
    }

    #[test]
    fn parser_rejects_invalid_policy_and_clock_names() {
        for text in ["", "FIFO", "random:", "random:1:2", "pct:1", "pct:1:2:3"] {
            assert!(text.parse::<Policy>().is_err(), "{text}");
        }
        for text in ["pct:0:0", "pct:0:10", "pct:3:0", "pct:1001:10", "pct:4294967295:1"] {
            let message = text.parse::<Policy>().unwrap_err().to_string();
            let expected = "DEPTH must be between 1 and 1000, and LENGTH must be at least 1";
            assert!(message.contains(expected), "{text}: {message}");
        }
        assert!("virtual".parse::<Clock>().is_err());
    }
}
