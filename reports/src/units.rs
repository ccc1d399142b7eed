//! Formats numbers for people, usually with three significant digits and a suitable unit.

use protocol::Clock;

use crate::model::Spread;

/// Rounds `number` to `decimals` decimal places.
pub fn rounded(number: f64, decimals: u32) -> f64 {
    let scale = f64::from(10_u32.pow(decimals));
    (number * scale).round() / scale
}

/// Formats a duration in seconds with a suitable unit, such as `350 µs`, `11.2 ms`, `4.10 s`,
/// `2 min 30 s` or `3 h 05 min`.
pub fn duration(seconds: f64) -> String {
    match seconds {
        s if s <= 0.0 => "0 s".to_owned(),
        s if s < 999.5e-6 => format!("{} µs", format_significant(s * 1e6)),
        s if s < 0.9995 => format!("{} ms", format_significant(s * 1e3)),
        s if s < 119.5 => format!("{} s", format_significant(s)),
        s if s < 3_599.5 => {
            let s = s.round() as u64;
            format!("{} min {:02} s", s / 60, s % 60)
        }
        s => {
            let minutes = (s / 60.0).round() as u64;
            format!("{} h {:02} min", count(minutes / 60), minutes % 60)
        }
    }
}

/// Formats a size in bytes with a suitable binary unit, such as `512 B` or `3.10 MiB`.
pub fn bytes(bytes: u64) -> String {
    let (divisor, unit) = binary_unit(bytes);
    if unit == "B" {
        format!("{bytes} B")
    } else {
        format!("{} {unit}", format_significant(bytes as f64 / divisor))
    }
}

/// Selects the smallest binary unit in which `bytes` has at most three digits before the decimal
/// point. Returns the unit's size in bytes and its name.
fn binary_unit(bytes: u64) -> (f64, &'static str) {
    const UNITS: [&str; 6] = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];
    let mut divisor = 1.0;
    for unit in UNITS {
        if bytes as f64 / divisor < 999.5 {
            return (divisor, unit);
        }
        divisor *= 1024.0;
    }
    (divisor, "EiB")
}

/// Formats an integer with spaces as thousands separators, such as `10 432`.
pub fn count(count: u64) -> String {
    let digits = count.to_string();
    let mut spaced = String::with_capacity(digits.len() * 2);
    for (i, digit) in digits.chars().enumerate() {
        if i > 0 && (digits.len() - i).is_multiple_of(3) {
            spaced.push(' ');
        }
        spaced.push(digit);
    }
    spaced
}

/// Describes which clocks the tests use, such as "simulated and real". Falls back to the `session`
/// clock if `test_clocks` is empty.
pub fn clocks(test_clocks: impl IntoIterator<Item = Clock>, session: Clock) -> &'static str {
    let (mut simulated, mut real) = (false, false);
    for clock in test_clocks {
        *match clock {
            Clock::Sim => &mut simulated,
            Clock::Real => &mut real,
        } = true;
    }
    match (simulated, real, session) {
        (true, true, _) => "simulated and real",
        (true, false, _) => Clock::Sim.name(),
        (false, true, _) => Clock::Real.name(),
        (false, false, session) => session.name(),
    }
}

/// Formats a count with a singular or plural noun, such as `1 run` or `50 runs`.
pub fn plural(number: u64, noun: &str) -> String {
    let s = if number == 1 { "" } else { "s" };
    format!("{} {noun}{s}", count(number))
}

/// A minimum, median and maximum, formatted in a common unit. The unit is chosen to suit the
/// maximum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Scaled {
    /// The formatted minimum, without the unit.
    pub(crate) min: String,
    /// The formatted median, without the unit.
    pub(crate) median: String,
    /// The formatted maximum, without the unit.
    pub(crate) max: String,
    /// The unit of the minimum, median and maximum. Empty for plain counts.
    pub(crate) unit: &'static str,
}

impl Scaled {
    /// Formats durations that are given in seconds, using `s`, `ms` or `µs` as the unit.
    pub(crate) fn durations(spread: Spread<f64>) -> Self {
        let (factor, unit) = match spread.max {
            max if max >= 0.9995 => (1.0, "s"),
            max if max >= 999.5e-6 => (1e3, "ms"),
            _ => (1e6, "µs"),
        };
        Self::from_spread(spread, |seconds| seconds * factor, unit)
    }

    /// Formats sizes that are given in bytes, using a binary unit such as `KiB`.
    pub(crate) fn bytes(spread: Spread<u64>) -> Self {
        let (divisor, unit) = binary_unit(spread.max);
        Self::from_spread(spread, |bytes| bytes as f64 / divisor, unit)
    }

    /// Formats counts with all their digits and without a unit.
    pub(crate) fn counts(spread: Spread<u64>) -> Self {
        let Spread { min, median, max } = spread;
        Self { min: count(min), median: count(median), max: count(max), unit: "" }
    }

    fn from_spread<T>(spread: Spread<T>, scale: impl Fn(T) -> f64, unit: &'static str) -> Self {
        let format_value = |raw| {
            let value = scale(raw);
            match value {
                _ if unit == "B" || value == 0.0 => count(value as u64),
                // Use only two decimals for small values, because further digits are insignificant
                // next to the maximum.
                0.005..0.1 => format!("{value:.2}"),
                _ => format_significant(value),
            }
        };
        let (min, median, max) =
            (format_value(spread.min), format_value(spread.median), format_value(spread.max));
        Self { min, median, max, unit }
    }

    /// Returns whether the formatted minimum and maximum are equal.
    pub(crate) fn is_constant(&self) -> bool {
        self.min == self.max
    }

    /// Appends the unit to `number`, if there is a unit.
    fn with_unit(&self, number: &str) -> String {
        if self.unit.is_empty() { number.to_owned() } else { format!("{number} {}", self.unit) }
    }

    /// Returns the median with its unit, such as `4.10 s`.
    pub(crate) fn middle(&self) -> String {
        self.with_unit(&self.median)
    }

    /// Returns the minimum and the maximum without the unit, such as `3.90–4.60`. Returns an empty
    /// string if they are equal.
    pub(crate) fn range(&self) -> String {
        if self.is_constant() { String::new() } else { format!("{}–{}", self.min, self.max) }
    }

    /// Returns the minimum, median and maximum with the unit, such as `3.90/4.10/4.60 s`. Returns a
    /// single value if all three are equal.
    pub(crate) fn all(&self) -> String {
        if self.is_constant() {
            return self.middle();
        }
        self.with_unit(&format!("{}/{}/{}", self.min, self.median, self.max))
    }
}

/// Formats a fraction as a percentage, such as `6 %`, `5.8 %` or `0.0012 %`. Values close to 0 % or
/// 100 % get more decimals, so that they are not rounded to 0 % or 100 %.
pub fn percent(fraction: f64) -> String {
    format!("{} %", percent_number(fraction))
}

/// Formats a fraction like [`percent`], but without the `%` sign.
pub fn percent_number(fraction: f64) -> String {
    let percent = fraction * 100.0;
    // Near 100 %, the distance from 100 % is what matters, so show one significant digit of that
    // distance.
    let is_near_100 = percent > 99.0 && percent < 100.0;
    let decimals =
        if is_near_100 { decimal_places(100.0 - percent, 1) } else { decimal_places(percent, 2) };
    let decimals = decimals.min(12);
    let text = format!("{percent:.decimals$}");
    if text.contains('.') {
        text.trim_end_matches('0').trim_end_matches('.').to_owned()
    } else {
        text
    }
}

/// Formats `x` with three significant digits. Values of 100 or more are rounded to integers.
fn format_significant(x: f64) -> String {
    if x >= 999.5 {
        return count(x.round() as u64);
    }
    let decimals = decimal_places(x, 3);
    format!("{x:.decimals$}")
}

/// Returns the number of decimal places that are needed to show `digits` significant digits of `x`.
fn decimal_places(x: f64, digits: i32) -> usize {
    if x <= 0.0 {
        return 0;
    }
    // Round first, because rounding can add an integer digit. For example, 9.996 becomes 10.0.
    let rounded: f64 = format!("{x:.*e}", (digits - 1) as usize).parse().unwrap_or(x);
    let exponent = rounded.log10().floor() as i32;
    (digits - 1 - exponent).max(0) as usize
}

/// Returns a note that `real` of the `runs` runs used the real clock instead of the simulated
/// clock. Returns `None` if `real` is 0.
pub fn on_real_clock(real: u64, runs: u64) -> Option<String> {
    match real {
        0 => None,
        all if all >= runs => Some("on the real clock".to_owned()),
        some => Some(format!("{} on the real clock", count(some))),
    }
}

/// Returns whether `count` is 0. Used with `skip_serializing_if` to omit zero counts from JSON.
#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
pub(crate) fn is_zero(count: &u64) -> bool {
    *count == 0
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clock_label_lists_both_simulated_and_real_if_both_were_used() {
        use Clock::{Real, Sim};
        assert_eq!(clocks([Sim, Real, Sim], Sim), "simulated and real");
        assert_eq!(clocks([Real], Sim), "real");
        assert_eq!(clocks([Sim], Sim), "simulated");
        assert_eq!(clocks([], Real), "real");
    }

    #[test]
    fn durations_are_formatted_with_a_suitable_unit() {
        assert_eq!(duration(0.0), "0 s");
        assert_eq!(duration(0.000_35), "350 µs");
        assert_eq!(duration(0.011_24), "11.2 ms");
        assert_eq!(duration(0.999_6), "1.00 s");
        assert_eq!(duration(4.1), "4.10 s");
        assert_eq!(duration(99.96), "100 s");
        assert_eq!(duration(150.0), "2 min 30 s");
        assert_eq!(duration(3_599.9), "1 h 00 min");
        assert_eq!(duration(11_100.0), "3 h 05 min");
    }

    #[test]
    fn byte_sizes_are_formatted_with_a_suitable_unit() {
        assert_eq!(bytes(0), "0 B");
        assert_eq!(bytes(999), "999 B");
        assert_eq!(bytes(1_000), "0.977 KiB");
        assert_eq!(bytes(3_250_586), "3.10 MiB");
        assert_eq!(bytes(u64::MAX), "16.0 EiB");
    }

    #[test]
    fn min_median_and_max_are_formatted_with_the_same_unit() {
        let spread = Spread { min: 0.9, median: 1.5, max: 12.0 };
        assert_eq!(Scaled::durations(spread).all(), "0.900/1.50/12.0 s");
        let spread = Spread { min: 0, median: 500, max: 2_048 };
        assert_eq!(Scaled::bytes(spread).all(), "0/0.488/2.00 KiB");
        assert_eq!(Scaled::bytes(spread).range(), "0–2.00");
        let same = Spread { min: 11, median: 11, max: 11 };
        assert_eq!(Scaled::counts(same).all(), "11");
        assert_eq!(Scaled::counts(same).range(), "");
    }

    #[test]
    fn counts_are_formatted_with_thousands_separators() {
        assert_eq!(count(0), "0");
        assert_eq!(count(999), "999");
        assert_eq!(count(10_432), "10 432");
        assert_eq!(count(1_000_000), "1 000 000");
    }

    #[test]
    fn percentages_are_never_rounded_to_0_or_100() {
        assert_eq!(percent(0.0), "0 %");
        assert_eq!(percent(0.06), "6 %");
        assert_eq!(percent(0.058_155_2), "5.8 %");
        assert_eq!(percent(0.165_482), "17 %");
        assert_eq!(percent(0.000_012), "0.0012 %");
        assert_eq!(percent(0.999_95), "99.995 %");
        assert_eq!(percent(0.994_4), "99.4 %");
        assert_eq!(percent(0.999_49), "99.95 %");
        assert_eq!(percent(1.0), "100 %");
    }
}
