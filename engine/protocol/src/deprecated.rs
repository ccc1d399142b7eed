//! Earlier names of public items, which courses' suites may still use.

use crate::Weight;

/// A weight is the same under either of its names.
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
    fn an_earlier_weight_equals_its_successor_and_is_read_back_as_that() {
        for (earlier, now) in [(Least, Light), (Usual, Normal), (Most, Heavy)] {
            assert_eq!(earlier, now);
            let read: Weight = serde_json::from_value(serde_json::json!(earlier)).unwrap();
            assert_eq!(format!("{read:?}"), format!("{now:?}"));
        }
        assert_ne!(Least, Heavy);
    }
}
