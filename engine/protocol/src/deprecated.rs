//! Supports the deprecated names of public items, which the suites of courses may still use.

use crate::Weight;

/// Treats each deprecated variant of `Weight` as equal to its replacement.
impl PartialEq for Weight {
    fn eq(&self, other: &Self) -> bool {
        let rank = |weight: &Self| match weight {
            Self::Light | Self::Least => 0,
            Self::Normal | Self::Usual => 1,
            Self::Heavy | Self::Most => 2,
        };
        rank(self) == rank(other)
    }
}

#[cfg(test)]
mod tests {
    use crate::Effort::{Least, Most, Usual};
    use crate::Weight::{self, Heavy, Light, Normal};

    #[test]
    fn deprecated_weight_variants_equal_the_new_variants() {
        for (deprecated, replacement) in [(Least, Light), (Usual, Normal), (Most, Heavy)] {
            assert_eq!(deprecated, replacement);
            let parsed: Weight = serde_json::from_value(serde_json::json!(deprecated)).unwrap();
            assert_eq!(format!("{parsed:?}"), format!("{replacement:?}"));
        }
        assert_ne!(Least, Heavy);
    }
}
