//! Tests that the checkers report no violation for a correct Raft in Go that has unusual but
//! harmless habits. The seed of each run selects the habits from `fixtures/go-liberties`.
//!
//! Set `LAB_LIBERTIES=100` for a hundred times as many runs.

use needs::needs;

use super::bugs::{Change, read_changes};
use super::{dir_with_warm_cache, edit_raft_file, grader, run_and_read_report};
use crate::{TestDir, fixture_path, read, read_json};

fn dir_with_habits() -> TestDir {
    let dir = dir_with_warm_cache("list");
    let fixture = fixture_path("go-liberties");
    for Change { file, old, new } in read_changes(&fixture) {
        edit_raft_file(&dir, file.trim_start_matches("raft/"), &[[&old, &new]]);
    }
    for file in ["habits.go", "habits_test.go"] {
        dir.write(&format!("lab/raft/{file}"), &read(&fixture.join(file)));
    }
    dir
}

#[needs(seeded_go)]
#[test]
#[ignore = "slow"]
fn raft_checkers_accept_unusual_but_correct_implementations() {
    let factor = std::env::var("LAB_LIBERTIES").map_or(1, |text| text.parse().expect("a number"));
    let dir = dir_with_habits();
    let runs = 200 * factor;
    let args = format!("explore --runs {runs} --seed 1 --keep-going --no-shrink --json found.json");
    grader(&dir, &args).assert().success();

    // Some habits must stop the checks of entries, and the other habits must not.
    let exploration = read_json(&dir.path("found.json"));
    let properties = exploration["properties"].as_array().expect("a list");
    let log_matching = properties.iter().find(|result| result["property"] == "log matching");
    let checked_runs = log_matching.and_then(|result| result["held"].as_u64()).expect("a count");
    assert!((runs / 4..runs).contains(&checked_runs), "{log_matching:?}");

    let args = format!("--test go/equal-commands --count {} --seed 1", 10 * factor);
    let report = run_and_read_report(&dir, &args, 0).to_string();
    assert!(!report.contains("safety violated"), "{report}");
}
