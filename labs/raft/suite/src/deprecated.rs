//! Deprecated aliases of renamed public items. Test suites written by courses may still use them.

#[doc(hidden)]
#[deprecated = "renamed to `DEFAULT`"]
pub const USUAL: labkit::Suite = crate::DEFAULT;

#[doc(hidden)]
#[deprecated = "renamed to `FORMATTER`"]
pub const WORDS: labkit::cluster::MessageFormatter = crate::FORMATTER;

#[doc(hidden)]
#[deprecated = "renamed to `Incarnation`"]
pub type Life = crate::Incarnation;
