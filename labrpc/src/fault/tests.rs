//! Tests the loss rates and delay ranges of both courses, and the rules that every random decision
//! must follow.

use proptest::prelude::*;
use rand::SeedableRng;
use rand_xoshiro::Xoshiro256PlusPlus;

use super::*;

const COURSES: [Knobs; 2] = [Knobs::comp385(), Knobs::cs350()];
const UNRELIABLE: Conditions =
    Conditions { reachable: true, reliable: false, long_delays: false, long_reordering: false };
const SAMPLE_COUNT: u32 = 100_000;

/// Returns the network's decisions for `SAMPLE_COUNT` calls under `conditions`, using a fixed seed.
fn sample_fates(knobs: &Knobs, conditions: Conditions) -> Vec<Fate> {
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(385);
    (0..SAMPLE_COUNT).map(|_| Fate::decide(knobs, conditions, &mut rng)).collect()
}

/// Returns the fraction of `fates` for which `predicate` is true.
fn fraction_matching(fates: &[Fate], predicate: impl Fn(&Fate) -> bool) -> f64 {
    fates.iter().filter(|fate| predicate(fate)).count() as f64 / fates.len() as f64
}

/// Returns the mean of `seconds`. Panics if the iterator is empty.
fn mean(seconds: impl Iterator<Item = f64>) -> f64 {
    let values: Vec<f64> = seconds.collect();
    assert!(!values.is_empty(), "nothing to take the mean of");
    values.iter().sum::<f64>() / values.len() as f64
}

fn assert_near(actual: f64, expected: f64, tolerance: f64) {
    assert!(
        (actual - expected).abs() < tolerance,
        "expected {expected} within {tolerance}, saw {actual}"
    );
}

#[test]
fn unreliable_network_drops_ten_percent_of_requests_and_replies() {
    for knobs in COURSES {
        let fates = sample_fates(&knobs, UNRELIABLE);
        let requests = fraction_matching(&fates, |f| matches!(f, Fate::RequestLost { .. }));
        let replies = fraction_matching(&fates, |f| {
            let lost = ReplyFate::Lost;
            matches!(f, Fate::Delivered { reply, .. } if *reply == lost)
        });
        assert_near(requests, 0.1, 0.005);
        assert_near(replies, 0.9 * 0.1, 0.005);
    }
}

#[test]
fn unreliable_network_delays_requests_by_half_the_maximum_on_average() {
    for (knobs, max_delay) in COURSES.into_iter().zip([0.029, 0.026]) {
        let delays = sample_fates(&knobs, UNRELIABLE).into_iter().map(|fate| match fate {
            Fate::Unreachable { .. } => panic!("the server is reachable"),
            Fate::RequestLost { fails_after } => fails_after.as_secs_f64(),
            Fate::Delivered { after, .. } => after.as_secs_f64(),
        });
        assert_near(mean(delays), max_delay / 2.0, 0.0005);
    }
}

#[test]
fn call_to_an_unreachable_server_fails_after_the_configured_delay() {
    for knobs in COURSES {
        for (long_delays, max_delay) in [(true, 7.0), (false, 0.1)] {
            let no_server = Conditions { reachable: false, long_delays, ..UNRELIABLE };
            let waits = sample_fates(&knobs, no_server).into_iter().map(|fate| match fate {
                Fate::Unreachable { fails_after } => fails_after.as_secs_f64(),
                other => panic!("{other:?} though nobody is there"),
            });
            assert_near(mean(waits), max_delay / 2.0, max_delay / 100.0);
        }
    }
}

#[test]
fn long_reordering_option_delays_two_thirds_of_the_replies() {
    let reordering = Conditions { reliable: true, long_reordering: true, ..UNRELIABLE };
    // The expected mean delay is 0.2 s plus the mean extra delay. The extra delay averages 1 s with
    // `Spread::Uniform`, and 0.5 s with `Spread::Nested`.
    for (knobs, rate, mean_lateness) in [(COURSES[0], 0.66, 1.2), (COURSES[1], 2.0 / 3.0, 0.7)] {
        let fates = sample_fates(&knobs, reordering);
        let late_delays: Vec<f64> = fates
            .iter()
            .map(|fate| match fate {
                Fate::Delivered {
                    after: Duration::ZERO,
                    reply: ReplyFate::Delivered { after },
                } => after.as_secs_f64(),
                other => panic!("{other:?} on a reliable network"),
            })
            .filter(|after| *after > 0.0)
            .collect();
        assert_near(late_delays.len() as f64 / f64::from(SAMPLE_COUNT), rate, 0.005);
        assert!(late_delays.iter().all(|after| (0.2..=2.2).contains(after)));
        assert_near(mean(late_delays.into_iter()), mean_lateness, 0.01);
    }
}

#[test]
fn reliable_network_without_delays_uses_no_random_numbers() {
    let perfect = Conditions { reliable: true, ..UNRELIABLE };
    let mut rng = Xoshiro256PlusPlus::seed_from_u64(1);
    let untouched = rng.clone();
    assert_eq!(Fate::decide(&COURSES[0], perfect, &mut rng), Fate::NO_DELAY);
    assert_eq!(rng, untouched);
}

fn any_conditions() -> impl Strategy<Value = Conditions> {
    any::<[bool; 4]>().prop_map(|[reachable, reliable, long_delays, long_reordering]| Conditions {
        reachable,
        reliable,
        long_delays,
        long_reordering,
    })
}

proptest! {
    #[test]
    fn random_losses_and_delays_respect_the_network_settings(
        seed: u64,
        conditions in any_conditions(),
        knobs in prop::sample::select(COURSES.to_vec()),
    ) {
        let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
        match Fate::decide(&knobs, conditions, &mut rng) {
            Fate::Unreachable { fails_after } => {
                prop_assert!(!conditions.reachable);
                prop_assert!(fails_after <= knobs.unreachable_long);
                prop_assert!(conditions.long_delays || fails_after <= knobs.unreachable);
            }
            Fate::RequestLost { fails_after } => {
                prop_assert!(conditions.reachable && !conditions.reliable);
                prop_assert!(fails_after <= knobs.request_delay);
            }
            Fate::Delivered { after, reply } => {
                prop_assert!(conditions.reachable);
                prop_assert!(after <= knobs.request_delay);
                prop_assert!(!conditions.reliable || after.is_zero());
                prop_assert!(!conditions.reliable || reply != ReplyFate::Lost);
                if let ReplyFate::Delivered { after } = reply {
                    let max_delay = knobs.late_reply_least + knobs.late_reply_extra;
                    prop_assert!(after.is_zero() || conditions.long_reordering);
                    let late_range = knobs.late_reply_least..=max_delay;
                    prop_assert!(after.is_zero() || late_range.contains(&after));
                }
            }
        }
    }

    #[test]
    fn same_seed_gives_a_call_the_same_loss_or_delay(seed: u64, conditions in any_conditions()) {
        let decide = || {
            let mut rng = Xoshiro256PlusPlus::seed_from_u64(seed);
            Fate::decide(&Knobs::comp385(), conditions, &mut rng)
        };
        prop_assert_eq!(decide(), decide());
    }
}

#[test]
fn reliable_network_adds_latency_to_requests_and_replies() {
    let [latency_least, latency] = [10, 40].map(Duration::from_millis);
    let knobs = Knobs { latency, latency_least, ..Knobs::comp385() };
    let reliable = Conditions { reliable: true, ..UNRELIABLE };
    let fates = sample_fates(&knobs, reliable);
    let delays = |fate: &Fate| match fate {
        Fate::Delivered { after, reply: ReplyFate::Delivered { after: reply_delay } } => {
            let range = latency_least..=latency;
            assert!(range.contains(after) && range.contains(reply_delay), "{fate:?}");
            (after.as_secs_f64(), reply_delay.as_secs_f64())
        }
        _ => panic!("{fate:?}"),
    };
    let request_mean = mean(fates.iter().map(|fate| delays(fate).0));
    let reply_mean = mean(fates.iter().map(|fate| delays(fate).1));
    assert!(
        (request_mean - 0.025).abs() < 1e-3 && (reply_mean - 0.025).abs() < 1e-3,
        "{request_mean} {reply_mean}"
    );
}
