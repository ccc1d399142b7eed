//! Earlier names of public items, which courses' suites may still use.

#[doc(hidden)]
#[deprecated = "renamed to `DEFAULT`"]
pub const USUAL: labkit::Suite = crate::DEFAULT;

#[doc(hidden)]
#[deprecated = "renamed to `FORMATTER`"]
pub const WORDS: labkit::cluster::MessageFormatter = crate::FORMATTER;

#[doc(hidden)]
#[deprecated = "renamed to `Incarnation`"]
pub type Life = crate::Incarnation;
