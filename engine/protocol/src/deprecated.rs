//! Earlier names of public items, which courses' suites may still use.

#![allow(non_upper_case_globals, reason = "the constants stand in for variants")]

use crate::Weight;

#[doc(hidden)]
#[deprecated = "renamed to `labkit::Weight`"]
pub type Effort = Weight;

impl Weight {
    #[doc(hidden)]
    #[deprecated = "renamed to `Light`"]
    pub const Least: Self = Self::Light;
    #[doc(hidden)]
    #[deprecated = "renamed to `Normal`"]
    pub const Usual: Self = Self::Normal;
    #[doc(hidden)]
    #[deprecated = "renamed to `Heavy`"]
    pub const Most: Self = Self::Heavy;
}
