//! Earlier names of public items, which courses' crates may still use.

use crate::{Contract, Instance};

impl<C: Contract> Instance<C> {
    #[doc(hidden)]
    #[deprecated = "renamed to `contract_violated`"]
    pub fn broke(&self, why: &str) -> ! {
        self.contract_violated(why)
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `has_feature`"]
    pub fn has(&self, feature: &str) -> bool {
        self.has_feature(feature)
    }
}
