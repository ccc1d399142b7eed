//! Tests that a course's settings file is either applied or stops the command, and is never
//! dropped.

use testkit::read;

use crate::TestDir;
use crate::toolkit::{dir_with_toolkit, grader, lib_source, write_submission};

/// Settings under which every run of the fake toolkit fails.
const STRICT: &str = "[limits]\nrpc-limit = 5\n";

#[test]
#[ignore = "slow"]
fn limits_of_a_course_are_applied_or_stop_the_command() {
    let dir = dir_with_toolkit();
    write_submission(&dir.path("course/ann"), "ann", &lib_source("good"));
    let personal = ("course/ann/grader.toml", "count = 2\n");
    let in_parent = ("course/grader.toml", STRICT);
    let in_package = ("course/ann/grader.toml", STRICT);
    let in_starter = ("course/ann/ci/course/grader.toml", STRICT);
    let with_code = (in_starter.0, "[build]\nallow-unsafe = true\n");
    // The files, the current folder, the options, and the exit codes outside and inside CI.
    let cases: [(&[(&str, &str)], _, _, _); 12] = [
        (&[personal], "course/ann", "", [0, 0]),
        (&[("course/grader.toml", "color = 'never'")], "course/ann", "", [0, 0]),
        (&[in_parent], "course/ann", "", [100, 2]),
        (&[in_parent, personal], "course/ann", "", [100, 2]),
        (&[in_parent], "course", "-S ann", [100, 2]),
        (&[in_parent], ".", "-S course/ann", [2, 2]),
        (&[in_parent], "course", "-S ann --config grader.toml", [100, 100]),
        (&[in_parent], "course", "-S ann --config /dev/null", [0, 0]),
        (&[in_package], "course", "-S ann", [2, 2]),
        (&[in_starter, personal], "course/ann", "", [100, 2]),
        (&[in_starter], "course", "-S ann", [2, 2]),
        (&[with_code], "course/ann", "", [2, 2]),
    ];
    for (files, folder, options, codes) in cases {
        for (file, text) in files {
            dir.write(file, text);
        }
        for (ci, code) in ["false", "true"].into_iter().zip(codes) {
            let run = grader(&dir, &format!("run {options}")).current_dir(dir.path(folder));
            let output = run.env("CI", ci).output().expect("started");
            let case = format!("{files:?} in {folder} with `{options}`, CI={ci}: {output:?}");
            assert_eq!(output.status.code(), Some(code), "{case}");
        }
        for (file, _) in files {
            std::fs::remove_file(dir.path(file)).expect("removed");
        }
    }
}

#[test]
fn cluster_command_refuses_a_workflow_that_would_publish_hidden_tests() {
    let dir = TestDir::new();
    dir.write("course.toml", "hidden = ['^part2/']\n");
    let line = "cluster github --shards 2 run --config course.toml";
    dir.plain_grader(line).assert().code(2);
    dir.plain_grader(&format!("{line} --show-hidden")).assert().success();
}

#[test]
fn cluster_workflow_passes_on_the_settings_file_that_was_found() {
    let dir = TestDir::new();
    dir.write("grader.toml", STRICT);
    dir.plain_grader("cluster gitlab --shards 2 -- run").assert().success();
    let workflow = read(&dir.path(".gitlab-ci.yml"));
    for command in ["run", "merge"] {
        assert!(
            workflow.contains(&format!("grader --config grader.toml {command} ")),
            "{workflow}"
        );
    }
}
