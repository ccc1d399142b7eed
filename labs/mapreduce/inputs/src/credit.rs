//! Generates a random CSV table of credit scores.

use std::fmt::Write;

use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

/// The names of the credit agencies that the course uses.
pub const AGENCIES: [&str; 4] = ["Equifax", "Experian", "TransUnion", "Yellow Banana"];

/// Generates a CSV table with the header `User ID,Agency,Year,Credit Score` and `rows` data rows.
/// There is one row for each user, in random order.
///
/// Years range from 2020 to 2025, and about half of them are 2023. Scores range from 300 to 850.
/// Many scores are 400 or 401, because the lab's task counts the scores above 400.
///
/// ```
/// let table = inputs::credit(7, 100);
/// assert_eq!(table.lines().next(), Some("User ID,Agency,Year,Credit Score"));
/// assert_eq!(table.lines().count(), 101);
/// ```
pub fn credit(seed: u64, rows: usize) -> String {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut text = String::from("User ID,Agency,Year,Credit Score\n");
    for user in shuffled_user_ids(rows, &mut rng) {
        let agency = AGENCIES.choose(&mut rng).expect("some agencies");
        let year = if rng.random() { 2023 } else { rng.random_range(2020..=2025) };
        let score = match rng.random_range(0..10) {
            0 => 400,
            1 => 401,
            _ => rng.random_range(300..=850),
        };
        let _ = writeln!(text, "{user},{agency},{year},{score}");
    }
    text
}

/// Returns the numbers from 1 to `rows` in random order.
fn shuffled_user_ids(rows: usize, rng: &mut ChaCha8Rng) -> Vec<usize> {
    use rand::seq::SliceRandom;

    let mut users: Vec<usize> = (1..=rows).collect();
    users.shuffle(rng);
    users
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn same_seed_generates_the_same_credit_table() {
        assert_eq!(credit(3, 500), credit(3, 500));
        assert_ne!(credit(3, 500), credit(4, 500));
    }

    #[test]
    fn generated_credit_table_has_values_in_the_expected_ranges() {
        let table = credit(1, 2000);
        let mut users = BTreeSet::new();
        let (mut years, mut scores) = (BTreeSet::new(), BTreeSet::new());
        for row in table.lines().skip(1) {
            let [user, agency, year, score] =
                row.split(',').collect::<Vec<_>>().try_into().expect("four fields");
            assert!(AGENCIES.contains(&agency), "{row}");
            users.insert(user.parse::<usize>().expect("a number"));
            years.insert(year.parse::<u32>().expect("a year"));
            scores.insert(score.parse::<u32>().expect("a score"));
        }
        assert_eq!(users, (1..=2000).collect());
        assert_eq!(years, (2020..=2025).collect());
        assert!(scores.contains(&400) && scores.contains(&401));
        assert!(scores.first() >= Some(&300) && scores.last() <= Some(&850));
    }

    #[test]
    fn credit_table_with_zero_rows_contains_only_the_header() {
        assert_eq!(credit(1, 0), "User ID,Agency,Year,Credit Score\n");
    }
}
