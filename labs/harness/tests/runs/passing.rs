//! Tests the rule that `cargo test` and nextest succeed only if every selected test ran and passed.
//!
//! The tests write the setup that `grader` would write for a package.

use std::process::Output;

use libtest_mimic::Trial;
use protocol::test_setup::{SETUP_MARKER, TestOverrides, TestSetup};
use protocol::{Catalogue, Limits, SuiteInfo, TestInfo, Together};
use testkit::Folder;

use crate::check;
use crate::processes::{harness_command, run_harness, stdout_and_stderr};

pub(crate) fn trials() -> Vec<Trial> {
    let mut trials = Vec::from(ENDINGS.map(|ending| {
        let name = format!("passing::exit_code_is_the_same_for_every_selection::{}", ending.id);
        check(name, move || exit_code_is_the_same_for_every_selection(ending))
    }));
    trials.extend([
        check("passing::placeholder_is_described_once", placeholder_is_described_once),
        check("passing::json_format_reports_each_outcome", json_format_reports_each_outcome),
        check("passing::package_without_a_lab_fails", package_without_a_lab_fails),
        check(
            "passing::filter_for_an_unregistered_api_fails",
            filter_for_an_unregistered_api_fails,
        ),
        check("passing::shared_time_limit_adds_up_the_tests", shared_time_limit_adds_up_the_tests),
        check("passing::closed_pipe_fails_without_a_panic", closed_pipe_fails_without_a_panic),
    ]);
    trials
}

/// A test that ends in a certain way.
#[derive(Clone, Copy)]
struct Ending {
    id: &'static str,
    /// The RPC limit in the course's settings.
    rpc_limit: Option<u64>,
    /// A part of the failure's message, or `None` if the test passes.
    failure: Option<&'static str>,
}

const ENDINGS: [Ending; 7] = [
    Ending { id: "tiny/closes-its-streams", rpc_limit: None, failure: None },
    Ending { id: "tiny/sends-too-much", rpc_limit: Some(3), failure: None },
    Ending { id: "tiny/sends-three-rpcs", rpc_limit: Some(2), failure: Some("RPCs") },
    Ending { id: "tiny/fails", rpc_limit: None, failure: Some("expected a leader") },
    Ending { id: "tiny/exits", rpc_limit: None, failure: Some("`exit` with status 0") },
    Ending { id: "tiny/reaches-todo", rpc_limit: None, failure: Some("elect a leader") },
    Ending { id: "other/needs-raft", rpc_limit: None, failure: Some("does not implement") },
];

/// A package's setup, in a file that the harness can read.
struct Package {
    folder: Folder,
}

impl Package {
    /// Creates a package whose tests are `ids`. The course's name for the first test is
    /// `TestFirst`. `change` can modify the setup.
    fn new(ids: &[&str], change: impl FnOnce(&mut TestSetup)) -> Self {
        let list = run_harness(&["list", "--json"], &[]);
        let catalogue: Catalogue = serde_json::from_slice(&list.stdout).unwrap();
        let with_course_name = |test: TestInfo| {
            let course_name = if test.id == ids[0] { "TestFirst" } else { "" }.to_owned();
            TestInfo { course_name, ..test }
        };
        let suites = catalogue.suites.into_iter().map(|suite| {
            let tests = suite.tests.into_iter().filter(|test| ids.contains(&&*test.id));
            SuiteInfo { tests: tests.map(with_course_name).collect(), ..suite }
        });
        let mut setup = TestSetup { suites: suites.collect(), ..TestSetup::default() };
        change(&mut setup);
        let folder = Folder::default();
        folder.write("setup.json", &serde_json::to_string(&setup).unwrap());
        Self { folder }
    }

    fn run(&self, args: &[&str], env: &[(&str, &str)]) -> Output {
        let file = self.folder.path("setup.json");
        run_harness(args, &[env, &[(SETUP_MARKER, file.to_str().unwrap())]].concat())
    }

    /// Runs the tests as `cargo test` does. Returns whether the command succeeded, and its output.
    fn cargo_test(&self, args: &[&str]) -> (bool, String) {
        let output = self.run(args, &[]);
        let (out, err) = stdout_and_stderr(&output);
        let is_success = output.status.success();
        if args.first() != Some(&"run") {
            assert_eq!(out.contains("test result: ok."), is_success, "{args:?}: {out}");
            assert!(out.contains("; 0 ignored;"), "{args:?}: {out}");
        }
        (is_success, out + &err)
    }

    /// Lists the tests and starts a process for each test, as nextest does.
    fn nextest(&self, run_id: &str) -> (bool, String) {
        let env = [("NEXTEST", "1"), ("NEXTEST_RUN_ID", run_id)];
        let (list, _) = stdout_and_stderr(&self.run(&["--list", "--format", "terse"], &env));
        let (mut is_success, mut text) = (true, String::new());
        for name in list.lines().map(|line| line.trim_end_matches(": test")) {
            let output = self.run(&["--exact", name, "--nocapture"], &env);
            let (out, err) = stdout_and_stderr(&output);
            assert!(out.contains("running 1 test\n"), "{name}: {out}");
            is_success &= output.status.success();
            text += &(out + &err);
        }
        (is_success, text)
    }
}

fn exit_code_is_the_same_for_every_selection(Ending { id, rpc_limit, failure }: Ending) {
    let (suite, short_id) = id.split_once('/').unwrap();
    let package = Package::new(&[id, "tiny/passes"], |setup| {
        let limits = Limits { rpcs: rpc_limit, ..Limits::default() };
        setup.overrides.insert(id.into(), TestOverrides { limits, ..TestOverrides::default() });
        setup.required_suites.insert(suite.into());
    });
    let selections: [&[&str]; 10] = [
        &[],
        &[suite],
        &[short_id],
        &["TestFirst"],
        &["tiny/passes", short_id],
        &["--exact", id],
        &["--exact", "TestFirst"],
        &["--skip", "tiny/passes"],
        &["--include-ignored"],
        &["run", "--test", id],
    ];
    let results = selections.map(|args| (format!("{args:?}"), package.cargo_test(args)));
    for (selection, (is_success, text)) in
        results.into_iter().chain([("nextest".to_owned(), package.nextest("1"))])
    {
        assert_eq!(is_success, failure.is_none(), "{selection}: {text}");
        assert!(text.contains(id), "{selection}: {text}");
        assert!(failure.is_none_or(|message| text.contains(message)), "{selection}: {text}");
    }
    let (is_success, text) = package.cargo_test(&["--skip", id]);
    assert!(is_success && text.contains("1 passed"), "{text}");
}

fn placeholder_is_described_once() {
    let package = Package::new(&["tiny/reaches-todo", "tiny/reaches-todo-too"], |_| {});
    let (_, text) = package.cargo_test(&[]);
    assert!(text.contains("0 passed; 2 failed") && !text.contains("replay"), "{text}");
    assert_eq!(text.matches("elect a leader").count(), 1, "{text}");
    let summary = "2 tests failed because code is not implemented yet:\n    labs/harness/tests/";
    assert!(text.contains(summary), "{text}");
}

fn json_format_reports_each_outcome() {
    let package = Package::new(&["tiny/reaches-todo", "tiny/passes"], |_| {});
    let (out, _) = stdout_and_stderr(&package.run(&["--format=json", "--test-threads=1"], &[]));
    let lines = out.lines().map(|line| serde_json::from_str::<serde_json::Value>(line).unwrap());
    let events: Vec<_> = lines.map(|line| line["event"].clone()).collect();
    assert_eq!(events, ["started", "started", "ok", "started", "failed", "failed"], "{out}");
    assert!(out.contains("elect a leader"), "{out}");
}

fn package_without_a_lab_fails() {
    let package = Package::new(&["other/needs-raft"], |_| {});
    for (is_success, text) in [package.cargo_test(&[]), package.nextest("1")] {
        assert!(!is_success && text.contains("does not implement any lab"), "{text}");
    }
    // The filter may be meant for the package's unit tests.
    assert!(package.cargo_test(&["my_unit_test"]).0);
}

fn filter_for_an_unregistered_api_fails() {
    let package = Package::new(&["other/needs-raft", "tiny/passes"], |setup| {
        setup.unbuilt_suites.insert("bank".into());
    });
    for filter in ["other", "needs", "TestFirst", "bank", "bank/few"] {
        let (is_success, text) = package.cargo_test(&["tiny", filter]);
        assert!(!is_success && text.contains("does not implement"), "{filter}: {text}");
    }
    // A filter that matches an implemented test does not select the tests of other labs.
    for args in [&[][..], &["s"]] {
        let (is_success, text) = package.cargo_test(args);
        assert!(is_success && text.contains("1 passed"), "{args:?}: {text}");
    }
}

fn shared_time_limit_adds_up_the_tests() {
    let ids = ["tiny/sleeps-a-second", "tiny/sleeps-a-second-too"];
    for (limit_s, is_enough) in [(1.5, false), (2.5, true)] {
        let package = Package::new(&ids, |setup| {
            setup.suites[0].together = Some(Together { name: "both".into(), limit_s });
        });
        for (is_success, text) in [package.cargo_test(&[]), package.nextest("1")] {
            assert_eq!(is_success, is_enough, "{text}");
            assert_eq!(text.contains("The limit is 1.5 s in total for both"), !is_enough, "{text}");
        }
        // Neither the runs of one test nor the times of separate commands add up.
        let env = [("LAB_COUNT", "3"), ("NEXTEST_RUN_ID", "2")];
        assert!(package.run(&["--exact", ids[0]], &env).status.success());
    }
}

fn closed_pipe_fails_without_a_panic() {
    for args in [&["--exact", "tiny/fails"][..], &["run", "--test", "tiny/fails"]] {
        let (reader, writer) = std::io::pipe().unwrap();
        drop(reader);
        let folder = Folder::default();
        let output = harness_command(&folder).args(args).stdout(writer).output().unwrap();
        let (_, err) = stdout_and_stderr(&output);
        assert!(!output.status.success() && !err.contains("panicked"), "{args:?}: {err}");
    }
}
