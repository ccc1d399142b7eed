//! The form of an entry in the table of limits, and the macro that expands the table.

use super::Limits;
#[cfg(feature = "judge")]
use crate::Record;
use crate::{Failure, FailureKind};

/// The type of a limit on a duration.
pub(super) type Seconds = f64;

/// The type of a limit on a number of things, such as RPCs or bytes.
pub(super) type Count = u64;

/// The definition of one limit of a run.
#[derive(Debug)]
pub struct RunLimit {
    /// The name of the flag and of the setting, such as `rpc-limit`.
    pub name: &'static str,
    /// The first line of the flag's help.
    pub summary: &'static str,
    /// The rest of the flag's help.
    pub details: &'static str,
    /// The field of [`Limits`] that stores the value.
    pub field: Field,
    /// The name of that field, which is also its key in JSON reports.
    pub field_name: &'static str,
    /// The doc comment of that field, for the JSON schema.
    pub field_doc: &'static str,
    /// How a finished run is compared with the limit. `None` if other code enforces the limit.
    pub(super) check: Option<Check>,
}

/// Selects one field of [`Limits`]. The enum is exhaustive, so that the compiler lists the parsers
/// that a new type of value needs.
#[derive(Clone, Copy, Debug)]
pub enum Field {
    /// A positive number of seconds.
    Seconds(fn(&mut Limits) -> &mut Option<Seconds>),
    /// A whole number, which may be 0.
    Count(fn(&mut Limits) -> &mut Option<Count>),
}

/// The rule by which a run fails if a measured value is above a limit.
#[derive(Clone, Copy, Debug)]
pub(super) struct Check {
    /// Returns the measured value of a finished run.
    #[cfg(feature = "judge")]
    pub(super) measure: fn(&Record) -> f64,
    /// The kind of the failure.
    pub(super) kind: FailureKind,
    /// Returns the failure's message for the measured value and the limit.
    pub(super) message: fn(f64, f64) -> String,
}

impl RunLimit {
    /// Returns the value of this limit in `limits`, formatted as on the command line.
    pub fn text(&self, mut limits: Limits) -> Option<String> {
        match self.field {
            Field::Seconds(field) => field(&mut limits).map(|seconds| seconds.to_string()),
            Field::Count(field) => field(&mut limits).map(|count| count.to_string()),
        }
    }

    /// Returns the value of this limit in `limits`, for a comparison with a measured value.
    pub(super) fn number(&self, mut limits: Limits) -> Option<f64> {
        match self.field {
            Field::Seconds(field) => *field(&mut limits),
            Field::Count(field) => field(&mut limits).map(|count| count as f64),
        }
    }

    /// Returns the failure of a run if `used` is above the value of this limit in `limits`.
    pub(super) fn failure(&self, limits: Limits, used: f64) -> Option<Failure> {
        let limit = self.number(limits).filter(|limit| used > *limit)?;
        let Check { kind, message, .. } = self.check?;
        let advice = format!(
            "`--{0}` changes this limit. For grading, the instructor can set `{0}` under \
             `[limits]` in `grader.toml`",
            self.name
        );
        let failure = Failure::new(kind, message(used, limit)).distinguished_by(self.name);
        Some(Failure { details: vec![advice], ..failure })
    }
}

/// Expands the table of limits to the struct `Limits`, and to the constants `ALL`, `NAMES` and
/// `DEFAULTS`. Each entry has the name and the type of a field, its default value, and the
/// remaining fields of [`RunLimit`].
macro_rules! define_limits {
    ($(
        $(#[doc = $doc:literal])+
        $field:ident: $unit:ident {
            name: $name:literal,
            default: $default:expr,
            summary: $summary:literal,
            details: $details:literal,
            check: $check:expr,
        }
    )+) => {
        /// The limits for one run. A field that is `None` falls back to the next source, in this
        /// order: command-line flag, settings file, the test's own limit.
        #[derive(Clone, Copy, Debug, Default, PartialEq, serde::Serialize, serde::Deserialize)]
        #[serde(deny_unknown_fields)]
        pub struct Limits {$(
            $(#[doc = $doc])+
            #[serde(default, skip_serializing_if = "Option::is_none")]
            pub $field: Option<$unit>,
        )+}

        impl Limits {
            /// Returns these limits, with each unset field taken from `fallback`.
            #[must_use]
            pub fn or(self, fallback: Self) -> Self {
                Self { $($field: self.$field.or(fallback.$field)),+ }
            }
        }

        /// The definitions of all limits, in the order in which they are shown and checked.
        pub const ALL: &[RunLimit] = &[$(RunLimit {
            name: $name,
            summary: $summary,
            details: $details,
            field: Field::$unit(|limits| &mut limits.$field),
            field_name: stringify!($field),
            field_doc: concat!($($doc),+),
            check: $check,
        }),+];

        /// The names of the flags and settings of all limits.
        pub const NAMES: &[&str] = &[$($name),+];

        /// The limits that apply unless the user or the test sets another value.
        pub const DEFAULTS: Limits = Limits { $($field: $default),+ };
    };
}

pub(super) use define_limits;
