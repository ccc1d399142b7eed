//! Tests that Go compiler errors do not reveal the source code of hidden tests.

use needs::needs;

use super::written::write_files;
use super::{BUILD_FAILED, dir_with_go_course, grader};
use crate::read;

#[needs(go)]
#[test]
#[ignore = "slow"]
fn compiler_error_in_a_hidden_test_reveals_only_the_undefined_name() {
    let dir = dir_with_go_course();
    let mixed = "package kv\nimport \"testing\"\nfunc TestGet(t *testing.T) { Get() }\n\
                 func TestMarkerA(t *testing.T) {\nPut(\"marker\")\n}\n";
    let secret = "package kv\nimport \"testing\"\nfunc helper() { Scan(); Put(\"marker\") }\n\
                  func TestMarkerB(t *testing.T) { helper() }\n";
    let tests =
        [("go.mod", "module lab\n"), ("kv/a_test.go", mixed), ("kv/marker_test.go", secret)];
    write_files(&dir, "course", &tests);
    write_files(&dir, "mine", &[("kv/kv.go", "package kv\nfunc Put(key int) {}\n")]);
    dir.write("course.toml", "hidden = ['marker']\n[go]\ntests = 'course'\n");
    let run = grader(&dir, "run -S mine --config course.toml --gradescope results.json");
    run.assert().code(BUILD_FAILED);
    let results = read(&dir.path("results.json"));
    assert!(!results.to_lowercase().contains("marker"), "{results}");
    for shown in ["a_test.go:3:", "undefined: Get", "with this code: undefined: Scan"] {
        assert!(results.contains(shown), "{results}");
    }
}
