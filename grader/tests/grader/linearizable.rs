//! `grader linearizable`.

use snapbox::str;

use crate::{TestDir, read};

const STALE: &str = r#"{:process 1, :type :invoke, :f :put, :key "x", :value "a"}
{:process 1, :type :ok, :f :put, :key "x", :value "a"}
{:process :nemesis, :type :info, :f :start, :value [:isolated {"n1" #{"n2"}}]}
{:process 3, :type :invoke, :f :append, :key "y", :value "<b>"}
{:process 1, :type :invoke, :f :append, :key "x", :value "b"}
{:process 1, :type :ok, :f :append, :key "x", :value "b", :time 12}
{:process 2, :type :invoke, :f :get, :key "x", :value nil}
{:process 2, :type :ok, :f :get, :key "x", :value "a"}
"#;

#[test]
fn a_stale_read_is_explained_and_drawn() {
    let dir = TestDir::new();
    for text in [STALE.replace('\n', "\r"), format!("\u{feff}[{}]", STALE.replace('\n', "\r\n"))] {
        dir.write("h.edn", &text);
        let said = dir.bare("linearizable h.edn --model kv --html h.html").assert();
        said.code(100).stdout_eq(str![[r#"
not linearizable: client 2 read x = "a" in line 8, after client 1's append of "b" had returned in line 6
  client 1 appended "b" to x: called in line 5, returned in line 6
  client 2 read x = "a": called in line 7, returned in line 8
  4 operations, 1 with an unknown outcome; skipped 1 line of the nemesis or other loggers

"#]]);
    }
    assert!(read(&dir.path("h.html")).contains("data-payload"));
    dir.bare("linearizable h.edn --model kv --steps 1").assert().code(122);
}

#[test]
fn a_repeated_append_is_named() {
    let dir = TestDir::new();
    let lines = [
        ("invoke", "append", "a"),
        ("ok", "append", "a"),
        ("invoke", "get", ""),
        ("ok", "get", "aa"),
    ];
    let lines = lines.map(|(kind, f, value)| {
        format!(r#"{{"process":0,"type":"{kind}","f":"{f}","key":"x","value":"{value}"}}"#)
    });
    dir.write("h.jsonl", &lines.join("\n"));
    dir.bare("linearizable h.jsonl --model kv").assert().code(100).stdout_eq(str![[r#"
not linearizable: client 0 read x = "aa" in line 4, as if client 0's append of "a" took effect more than once
...
"#]]);
}

#[test]
fn unknown_outcomes_may_take_effect_late_and_failed_comparisons_count() {
    let dir = TestDir::new();
    let start = [
        "0 :invoke :write 1",
        "0 :info :write :timed-out",
        "1 :invoke :read nil",
        "1 :ok :read nil",
    ];
    let later = ["1 :invoke :read nil", "1 :ok :read 1", "1 :invoke :cas [1 2]"];
    for (last, code) in
        [("1 :ok :cas [1 2]", 0), ("1 :fail :cas [1 2]", 100), ("1 :fail :cas [1 2] :refused", 0)]
    {
        let lines = start.iter().chain(&later).chain([&last]);
        let lines: Vec<_> =
            lines.map(|it| format!("INFO  jepsen.util - {}", it.replace(" :", "\t:"))).collect();
        dir.write("h.log", &lines.join("\n"));
        dir.bare("linearizable h.log --model register").assert().code(code);
    }
}

#[test]
fn a_malformed_line_is_refused_with_its_number() {
    let dir = TestDir::new();
    let first = STALE.lines().next().expect("a line");
    for (second, why) in [
        ("{:process 1, :type :ok", "the line ends before `}`"),
        ("{:process 2, :type :ok, :f :get}", "process 2 has invoked nothing"),
        (first, "process 1 has not completed its call in line 1"),
        (
            "{:process 2, :type :invoke, :f :cas, :key 1}",
            "the model `kv` has only get, put and append",
        ),
        ("hello", "expected an EDN map, a JSON object, or process, :type, :f and value"),
    ] {
        dir.write("h", &format!("{first}\n{second}\n"));
        dir.bare("linearizable h --model kv")
            .assert()
            .code(2)
            .stderr_eq(format!("[..]h: line 2: {why}\n"));
    }
    dir.write("h", "");
    dir.bare("linearizable h --model kv").assert().code(2).stderr_eq("[..]has no operations[..]\n");
    std::fs::File::create(dir.path("h")).and_then(|it| it.set_len(65 << 20)).expect("a file");
    dir.bare("linearizable h --model kv").assert().code(2).stderr_eq("[..]64 MiB[..]\n");
}
