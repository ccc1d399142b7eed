//! Tests that `Collector` and `Merge` return the correct pairs for any input and any memory limit.

use std::collections::BTreeMap;
use std::path::Path;

use contracts::mapreduce::{Values, bucket};
use proptest::prelude::*;

use super::collector::Collector;
use super::groups::Groups;
use super::merge::{MAX_FAN_IN, Merge};
use super::run::{RunReader, RunWriter};
use crate::error::Error;
use crate::files::{FileWriter, Segment};

/// Keys with their values. The values are sorted for comparison, because a merge returns them in no
/// particular order.
type GroupedPairs = Vec<(String, Vec<String>)>;

fn read_merged(runs: Vec<Segment>, scratch: &Path) -> GroupedPairs {
    let mut merge = Merge::open(runs, scratch).expect("runs");
    let (mut grouped, mut key) = (Vec::new(), String::new());
    while merge.next_key(&mut key).expect("a run") {
        let mut values = merge.values();
        let mut key_values = Vec::new();
        while let Some(value) = values.next() {
            key_values.push(value.to_owned());
        }
        assert!(values.into_error().is_none());
        key_values.sort();
        grouped.push((key.clone(), key_values));
    }
    grouped
}

fn expected_groups<'a>(pairs: impl IntoIterator<Item = &'a (String, String)>) -> GroupedPairs {
    let mut groups: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (key, value) in pairs {
        groups.entry(key.clone()).or_default().push(value.clone());
    }
    for values in groups.values_mut() {
        values.sort();
    }
    groups.into_iter().collect()
}

/// Returns a collector with a limit of `memory` bytes, to which all `pairs` have been added.
fn filled_collector<'a>(
    pairs: &[(String, String)],
    reduces: u32,
    memory: usize,
    scratch: &'a Path,
    groups: &'a mut Groups,
) -> Collector<'a> {
    groups.push(b"of an earlier task", b"");
    let mut collector = Collector::new(reduces, memory, scratch, groups);
    for (key, value) in pairs {
        collector.push(key, value).expect("room");
    }
    collector
}

/// Collects `pairs` for a single reduce task, and returns the sorted runs.
fn sorted_runs(pairs: &[(String, String)], memory: usize, scratch: &Path) -> Vec<Segment> {
    let mut groups = Groups::default();
    filled_collector(pairs, 1, memory, scratch, &mut groups).into_runs().expect("room")
}

/// Generates key-value pairs. The strings are either arbitrary or chosen from small sets, so that
/// equal keys and values occur often.
fn pairs() -> impl Strategy<Value = Vec<(String, String)>> {
    let text = prop_oneof!["[ab]{0,2}", "(prefix-of-8)?[xy]{0,3}", any::<String>()];
    prop::collection::vec((text.clone(), text), 0..200)
}

proptest! {
    // Run few cases, because each case writes up to a few hundred files.
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn pairs_are_grouped_by_key_with_any_memory_limit(pairs in pairs(), memory in 0_usize..20_000) {
        let folder = tempfile::tempdir().expect("a folder");
        let runs = sorted_runs(&pairs, memory, folder.path());
        prop_assert_eq!(read_merged(runs, folder.path()), expected_groups(&pairs));
    }

    #[test]
    fn each_key_is_written_to_the_file_of_the_correct_reduce_task(
        pairs in pairs(),
        memory in 0_usize..20_000,
        reduces in 1_u32..5,
    ) {
        let folder = tempfile::tempdir().expect("a folder");
        let file = |reduce: u32| folder.path().join(format!("mr-0-{reduce}"));
        let mut groups = Groups::default();
        let collector = filled_collector(&pairs, reduces, memory, folder.path(), &mut groups);
        collector.write_files(file).expect("room");
        for reduce in 0..reduces {
            let task_pairs = pairs.iter().filter(|(key, _)| bucket(key, reduces) == reduce);
            let found = read_merged(vec![Segment::whole_file(file(reduce))], folder.path());
            prop_assert_eq!(found, expected_groups(task_pairs));
        }
    }

}

proptest! {
    #[test]
    fn sorted_file_reader_returns_the_data_that_was_written(
        groups in prop::collection::btree_map(
            any::<String>(),
            prop::collection::vec((any::<String>(), 1..=u64::MAX), 0..5),
            0..20,
        ),
    ) {
        let folder = tempfile::tempdir().expect("a folder");
        let mut output = FileWriter::create(folder.path().join("run")).expect("a file");
        let mut writer = RunWriter(&mut output);
        for (key, values) in &groups {
            writer.begin_key(key.as_bytes()).expect("room");
            for (value, count) in values {
                writer.write_value(value.as_bytes(), *count).expect("room");
            }
            writer.end_key().expect("room");
        }
        let segment = Segment::whole_file(output.finish().expect("room"));
        let mut run = RunReader::open(segment).expect("a run");
        for (key, values) in &groups {
            prop_assert!(run.next_key().expect("a key"));
            prop_assert_eq!(run.key(), key);
            for (value, count) in values {
                prop_assert_eq!(run.next_value().expect("a value"), Some(*count));
                prop_assert_eq!(run.value(), value);
            }
            prop_assert_eq!(run.next_value().expect("an end"), None);
        }
        prop_assert!(!run.next_key().expect("an end"));
    }

    /// Reading a file with arbitrary bytes may return keys or an error, but must not panic.
    #[test]
    fn sorted_file_reader_does_not_panic_on_arbitrary_bytes(
        bytes in prop::collection::vec(any::<u8>(), 0..60),
    ) {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("run");
        std::fs::write(&path, bytes).expect("written");
        let mut run = RunReader::open(Segment::whole_file(path)).expect("a file");
        while let Ok(true) = run.next_key() {}
    }
}

#[test]
fn merge_handles_more_files_than_the_open_file_limit() {
    let folder = tempfile::tempdir().expect("a folder");
    let mut pairs = Vec::new();
    let mut all_runs = Vec::new();
    for number in 0..=2 * MAX_FAN_IN {
        let run_pairs =
            vec![("all".to_owned(), number.to_string()), (number.to_string(), "x".to_owned())];
        let scratch = folder.path().join(number.to_string());
        std::fs::create_dir(&scratch).expect("made");
        all_runs.extend(sorted_runs(&run_pairs, 1 << 20, &scratch));
        pairs.extend(run_pairs);
    }
    assert_eq!(all_runs.len(), 2 * MAX_FAN_IN + 1);
    assert_eq!(read_merged(all_runs, folder.path()), expected_groups(&pairs));
}

#[test]
fn sort_limits_the_number_of_temporary_files() {
    let folder = tempfile::tempdir().expect("a folder");
    let pairs: Vec<_> =
        (0..3 * MAX_FAN_IN).map(|number| (format!("{}", number % 7), number.to_string())).collect();
    // With a memory limit of 0, every pair causes a spill.
    let runs = sorted_runs(&pairs, 0, folder.path());
    assert!(runs.len() <= MAX_FAN_IN, "{}", runs.len());
    let files = std::fs::read_dir(folder.path()).expect("a folder").count();
    assert!(files <= MAX_FAN_IN, "{files}");
    assert_eq!(read_merged(runs, folder.path()), expected_groups(&pairs));
}

#[test]
fn merge_skips_unread_values_when_moving_to_the_next_key() {
    let folder = tempfile::tempdir().expect("a folder");
    let pairs: Vec<_> = ["a", "a", "b"].map(|key| (key.to_owned(), "v".to_owned())).into();
    let runs = sorted_runs(&pairs, 0, folder.path());
    let mut merge = Merge::open(runs, folder.path()).expect("runs");
    let mut key = String::new();
    let mut keys = Vec::new();
    while merge.next_key(&mut key).expect("a run") {
        keys.push(key.clone());
    }
    assert_eq!(keys, ["a", "b"]);
}

#[test]
fn merge_returns_an_error_for_a_truncated_file() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("run");
    // The file contains the key `k` and the value `v` with count 2. The file is truncated where the
    // next count should be.
    std::fs::write(&path, b"\x01k\x02\x01v").expect("written");
    let mut merge = Merge::open(vec![Segment::whole_file(path)], folder.path()).expect("a run");
    assert!(merge.next_key(&mut String::new()).expect("a key"));
    let mut values = merge.values();
    assert_eq!(values.next(), Some("v"));
    assert_eq!(values.next(), Some("v"));
    assert_eq!(values.next(), None);
    let error = values.into_error().expect("an error");
    assert!(matches!(error, Error::Damaged { .. }), "{error}");
}
