//! Tests that a distributed job produces the same output as a sequential job, for many kinds of
//! input.

use snapbox::str;

use crate::{TestDir, distinct_words};

/// Runs a job sequentially and then with three workers. Asserts that both outputs are equal, and
/// returns the output lines.
fn run_both_ways(dir: &TestDir, args: &str) -> Vec<String> {
    dir.mapreduce(&format!("sequential --output out {args}"))
        .assert()
        .success()
        .stdout_eq("")
        .stderr_eq("");
    assert_eq!(dir.job_files(), ["mr-out-0"]);
    let expected = dir.output_lines();
    dir.mapreduce(&format!("run --workers 3 --output out {args}"))
        .assert()
        .success()
        .stdout_eq("")
        .stderr_eq("");
    let files: Vec<_> = (0..10).map(|reduce| format!("mr-out-{reduce}")).collect();
    assert_eq!(dir.job_files(), files);
    assert_eq!(dir.output_lines(), expected);
    expected
}

#[test]
fn distributed_output_matches_sequential_output_for_books() {
    let dir = TestDir::new();
    let books = dir.write_books(5, 40_000);
    assert!(run_both_ways(&dir, &format!("--app wc {books}")).len() > 1000);
    assert!(run_both_ways(&dir, &format!("--app indexer {books}")).len() > 1000);
}

#[test]
fn word_count_handles_more_words_than_fit_in_memory() {
    let dir = TestDir::new();
    dir.write("one.txt", &distinct_words(0..30_000));
    dir.write("two.txt", &distinct_words(20_000..50_000));
    let output = run_both_ways(&dir, "--app wc --memory 1MiB one.txt two.txt");
    assert_eq!(output.len(), 50_000);
    assert_eq!(output.iter().filter(|line| line.ends_with(" 2")).count(), 10_000);
}

#[test]
fn jobs_handle_crlf_unicode_and_empty_input_files() {
    let dir = TestDir::new();
    dir.write("crlf.txt", "one two\r\ntwo\r\n");
    dir.write("empty.txt", "");
    dir.write("open.txt", "two");
    dir.write("odd.txt", "\u{feff}naïve Ελλάδα\0x \u{1F600}漢字\n\n\n");
    let output = run_both_ways(&dir, "--app wc crlf.txt empty.txt open.txt odd.txt open.txt");
    assert_eq!(output, ["naïve 1", "one 1", "two 4", "x 1", "Ελλάδα 1", "漢字 1"]);
    let output = run_both_ways(&dir, "--app indexer crlf.txt empty.txt open.txt open.txt");
    assert_eq!(output, ["one 1 crlf.txt", "two 3 crlf.txt,open.txt,open.txt"]);
}

#[test]
fn job_with_only_an_empty_input_produces_empty_output() {
    let dir = TestDir::new();
    dir.write("empty.txt", "");
    assert_eq!(run_both_ways(&dir, "--app wc empty.txt"), [""; 0]);
}

#[test]
fn credit_job_handles_csv_files_with_crlf_or_quotes() {
    let dir = TestDir::new();
    dir.write("a.csv", &inputs::credit(1, 200));
    dir.write("b.csv", &inputs::credit(2, 200).replace('\n', "\r\n"));
    dir.write("c.csv", "User ID,Agency,Year,Credit Score\n1,\"Yellow, \"\"Banana\"\"\",2023,401");
    dir.write("d.csv", "");
    let output = run_both_ways(&dir, "--app credit a.csv b.csv c.csv d.csv");
    assert_eq!(output.len(), inputs::credit::AGENCIES.len() + 1);
    assert!(output.contains(&"Yellow, \"Banana\" 1".to_owned()), "{output:?}");
}

#[test]
fn job_accepts_a_file_name_with_a_leading_dash_and_a_space() {
    let dir = TestDir::new();
    dir.write("-a b-.txt", "word");
    let job = |words: &str| dir.mapreduce(words).args(["--", "-a b-.txt"]);
    job("run --app indexer --output out").assert().success();
    assert_eq!(dir.output_lines(), ["word 1 -a b-.txt"]);
}

#[test]
fn keep_option_preserves_intermediate_files() {
    let dir = TestDir::new();
    dir.write("one.txt", "a b");
    dir.mapreduce("run --app wc --keep --reduces 2 --output out one.txt").assert().success();
    assert_eq!(dir.job_files(), ["mr-0-0", "mr-0-1", "mr-out-0", "mr-out-1"]);
    // The next job must not mistake the retained intermediate files for its own.
    dir.write("one.txt", "c");
    dir.mapreduce("run --app wc --reduces 1 --output out one.txt").assert().success();
    assert_eq!(dir.output_lines(), ["c 1"]);
}

#[test]
fn socket_may_have_a_long_folder_path_but_not_a_long_file_name() {
    let dir = TestDir::new();
    let deep = "x".repeat(150);
    std::fs::create_dir(dir.path(&deep)).expect("made");
    dir.write("one.txt", "a b");
    dir.mapreduce(&format!("run --app wc --output {deep} one.txt")).assert().success();
    let long = format!("run --app wc --output out --socket out/{deep} one.txt");
    dir.mapreduce(&long).assert().code(1).stderr_eq(str![[r#"
error: cannot create the socket `out/xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx`: path must be shorter than SUN_LEN

"#]]);
    assert_eq!(dir.job_files(), [""; 0]);
}

#[test]
fn bench_command_prints_measurements_as_json() {
    let dir = TestDir::new();
    let bench =
        dir.mapreduce("bench --megabytes 1 --files 3 --rounds 2").env("TMPDIR", dir.path("out"));
    let done = bench.assert().success().stderr_eq("");
    let figures: serde_json::Value =
        serde_json::from_slice(&done.get_output().stdout).expect("JSON");
    for key in ["mr_wc_vs_sequential", "mr_wc_mb_s"] {
        assert!(figures[key].as_f64() > Some(0.0), "{figures}");
    }
    assert_eq!(dir.job_files(), [""; 0]);
}
