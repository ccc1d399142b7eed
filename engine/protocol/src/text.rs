//! Clocks and policies as people type them in flags and replay lines.

use std::fmt;
use std::str::FromStr;

use crate::{Clock, Policy};

/// Priority changes of `pct`, unless said otherwise: most races need three or fewer.
const PCT_DEPTH: u32 = 3;
/// Priority changes of `pct` at most: beyond that every step is one.
const PCT_DEPTH_MOST: u32 = 1_000;
/// Steps over which `pct` spreads them, unless said otherwise: about what a test takes.
const PCT_LENGTH: u64 = 10_000;

/// Serializes a policy as its text. Its JSON has a tag inside, which the node protocol cannot read.
pub(crate) mod as_text {
    use serde::{Deserialize, Deserializer, Serializer, de};

    use crate::Policy;

    pub(crate) fn serialize<S: Serializer>(policy: &Policy, to: S) -> Result<S::Ok, S::Error> {
        to.collect_str(policy)
    }

    pub(crate) fn deserialize<'a, D: Deserializer<'a>>(from: D) -> Result<Policy, D::Error> {
        String::deserialize(from)?.parse().map_err(de::Error::custom)
    }
}

/// A clock or a policy that could not be read; says what would be right.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseError(String);

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ParseError {}

impl Clock {
    /// The clock's name in a sentence: the `simulated` clock, the `real` clock.
    pub fn name(self) -> &'static str {
        match self {
            Self::Sim => "simulated",
            Self::Real => "real",
        }
    }
}

impl fmt::Display for Clock {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Sim => "sim",
            Self::Real => "real",
        })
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

    /// Reads `fifo`, `random`, `random:N` (a delay at one point of choice in N, 0 for none) and
    /// `pct` or `pct:D:L` (D changes of priority, 1 to 1 000, spread over the first L steps,
    /// 1 or more).
    fn from_str(text: &str) -> Result<Self, ParseError> {
        let wrong = || {
            ParseError(format!(
                "unknown policy `{text}`: it is `fifo`, `random`, `random:N`, `pct` or \
                 `pct:DEPTH:LENGTH`"
            ))
        };
        let out_of_range = || {
            ParseError(format!(
                "policy `{text}` is out of range: DEPTH is 1 to {PCT_DEPTH_MOST}, LENGTH 1 or more"
            ))
        };
        let mut parts = text.split(':');
        let policy = match (parts.next(), parts.next(), parts.next()) {
            (Some("fifo"), None, _) => Self::Fifo,
            (Some("random"), None, _) => Self::default(),
            (Some("random"), Some(n), None) => {
                Self::Random { delay_one_in: n.parse().map_err(|_| wrong())? }
            }
            (Some("pct"), None, _) => Self::Pct { depth: PCT_DEPTH, length: PCT_LENGTH },
            (Some("pct"), Some(depth), Some(length)) => {
                let depth = depth.parse().map_err(|_| wrong())?;
                let length = length.parse().map_err(|_| wrong())?;
                if !(1..=PCT_DEPTH_MOST).contains(&depth) || length == 0 {
                    return Err(out_of_range());
                }
                Self::Pct { depth, length }
            }
            _ => return Err(wrong()),
        };
        if parts.next().is_some() {
            return Err(wrong());
        }
        Ok(policy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_shown_can_be_read_again() {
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
    fn what_is_wrong_is_refused() {
        for text in ["", "FIFO", "random:", "random:1:2", "pct:1", "pct:1:2:3"] {
            assert!(text.parse::<Policy>().is_err(), "{text}");
        }
        for text in ["pct:0:0", "pct:0:10", "pct:3:0", "pct:1001:10", "pct:4294967295:1"] {
            let why = text.parse::<Policy>().unwrap_err().to_string();
            let expected = "is out of range: DEPTH is 1 to 1000, LENGTH 1 or more";
            assert!(why.contains(expected), "{text}: {why}");
        }
        assert!("virtual".parse::<Clock>().is_err());
    }
}
