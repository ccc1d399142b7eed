//! Keeps the deprecated names of public items, because the crates of courses may still use them.

use crate::{Contract, Instance};

impl<C: Contract> Instance<C> {
    #[doc(hidden)]
    #[deprecated = "renamed to `contract_violated`"]
    pub fn broke(&self, reason: &str) -> ! {
        self.contract_violated(reason)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `has_feature`"]
    pub fn has(&self, feature: &str) -> bool {
        self.has_feature(feature)
    }
}
