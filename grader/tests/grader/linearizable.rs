//! Tests of `grader linearizable`, which checks whether a history in one of Jepsen's formats is
//! linearizable.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;
use snapbox::str;

use crate::{TestDir, read};

const STALE_READ_HISTORY: &str = r#"{:process 1, :type :invoke, :f :put, :key "x", :value "a"}
{:process 1, :type :ok, :f :put, :key "x", :value "a"}
{:process :nemesis, :type :info, :f :start, :value [:isolated {"n1" #{"n2"}}]}
{:process 3, :type :invoke, :f :append, :key "y", :value "<b>"}
{:process 1, :type :invoke, :f :append, :key "x", :value "b"}
{:process 1, :type :ok, :f :append, :key "x", :value "b", :time 12}
{:process 2, :type :invoke, :f :get, :key "x", :value nil}
{:process 2, :type :ok, :f :get, :key "x", :value "a"}
"#;

#[test]
fn linearizability_checker_explains_a_stale_read() {
    let dir = TestDir::new();
    for text in [
        STALE_READ_HISTORY.replace('\n', "\r"),
        format!("\u{feff}[{}]", STALE_READ_HISTORY.replace('\n', "\r\n")),
    ] {
        dir.write("h.edn", &text);
        let result = dir.plain_grader("linearizable h.edn --model kv --html h.html").assert();
        result.code(100).stdout_eq(str![[r#"
not linearizable: client 2 read x = "a" in line 8, after client 1's append of "b" had returned in line 6. The read returned an old value, or client 1's put of "a" was applied again
  client 1 put x = "a": called in line 1, returned in line 2
  client 1 appended "b" to x: called in line 5, returned in line 6
  client 2 read x = "a": called in line 7, returned in line 8
  4 operations, including 1 with an unknown outcome. Skipped 1 line from Jepsen's fault injector (nemesis) or from other loggers

"#]]);
    }
    assert!(read(&dir.path("h.html")).contains("data-payload"));
    dir.plain_grader("linearizable h.edn --model kv --steps 1").assert().code(122).stdout_eq(
        "undetermined: the linearizability check needs more than 1 search step. Raise the limit \
         with `--steps`\n...\n",
    );
}

#[test]
fn linearizability_checker_reports_an_append_applied_twice() {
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
    dir.plain_grader("linearizable h.jsonl --model kv").assert().code(100).stdout_eq(str![[r#"
not linearizable: client 0 read x = "aa" in line 4, as if client 0's append of "a" had taken effect more than once
...
"#]]);
}

#[test]
fn checker_verifies_failed_compare_and_swap_calls_only_on_request() {
    let dir = TestDir::new();
    let start = [
        "0 :invoke :write 1",
        "0 :info :write :timed-out",
        "1 :invoke :read nil",
        "1 :ok :read nil",
    ];
    let later = ["1 :invoke :read nil", "1 :ok :read 1", "1 :invoke :cas [1 2]"];
    // The three expected exit codes are for no option, `--check-failed-cas`, and
    // `--check-failed-cas=stale`.
    for (last, codes) in [
        ("1 :ok :cas [1 2]", [0, 0, 0]),
        ("1 :fail :cas [1 2]", [0, 100, 100]),
        ("1 :fail :cas [1 2] :precondition-failed", [0, 100, 0]),
        ("1 :fail :cas [1 2] :stale", [0, 0, 100]),
    ] {
        let lines = start.iter().chain(&later).chain([&last]);
        let lines: Vec<_> = lines
            .map(|line| format!("INFO  jepsen.util - {}", line.replace(" :", "\t:")))
            .collect();
        dir.write("h.log", &lines.join("\n"));
        let options = ["", "--check-failed-cas", "--check-failed-cas=stale"];
        for (option, code) in options.into_iter().zip(codes) {
            dir.plain_grader(&format!("linearizable {option} h.log --model register"))
                .assert()
                .code(code);
        }
    }
}

/// A history of two independent keys, as tuples of process, event type, operation and value. Key 6
/// is never written. The read of key 5 is stale, because it returns the value from before the
/// compare-and-swap.
const TWO_KEY_HISTORY: [(u8, &str, &str, &str); 8] = [
    (0, "invoke", "write", "[5 7]"),
    (0, "ok", "write", "[5 7]"),
    (1, "invoke", "cas", "[5 [7 8]]"),
    (1, "ok", "cas", "[5 [7 8]]"),
    (0, "invoke", "read", "[6 nil]"),
    (0, "ok", "read", "[6 nil]"),
    (0, "invoke", "read", "[5 nil]"),
    (0, "ok", "read", "[5 7]"),
];

/// The first lines of a `jepsen.log`. Some log messages quote events, and the parser must not count
/// these quotes as new events.
const JEPSEN_LOG_HEADER: &str =
    "2026-01-02 03:04:05,000{GMT}\tINFO\t[runner] jepsen.core: Running test:
{:last-op {:process 0, :type :ok, :f :read, :value 1},
 :checker #object[a$b \"0x1\"]}
2026-01-02 03:04:05,001{GMT}\tWARN\t[node n1] my.db: 3 :ok :replies so far
2026-01-02 03:04:05,002{GMT}\tINFO\t[nemesis] jepsen.print: :nemesis\t:info\t:cut\t(n1
";

#[test]
fn checker_finds_the_same_violation_in_every_history_format() {
    let each = |template: &str, between: &str| {
        let event = |(process, kind, f, value): (u8, &str, &str, &str)| {
            let text = template.replace("%p", &process.to_string()).replace("%t", kind);
            text.replace("%f", f).replace("%v", value)
        };
        TWO_KEY_HISTORY.map(event).join(between)
    };
    let edn = "{:process %p, :type :%t, :f :%f, :value %v}";
    let record = r#"#jepsen.history.Op{:time 7N :rate ##Inf :note "\u00e9\f"
                     :process %p :type :%t :f :%f :value %v} ; a comment"#;
    let json = each(r#"{"process":%p,"type":"%t","f":"%f","value":%v}"#, ",");
    let json = json.replace(' ', ",").replace("nil", "null");
    let logged = "2026-01-02 03:04:06,000{GMT}\tINFO\t[worker %p] jepsen.print: %p\t:%t\t:%f\t%v";
    let timeout = "2\t:invoke\t:read\t[5 nil]\n2\t:info\t:read\t[5 nil]\tTimeout\n\tat a.B(B.java)";
    let dir = TestDir::new();
    for (text, place) in [
        (each(edn, "\n"), "line 8"),
        (format!("({})", each(edn, " ")), "event 8"),
        (format!("[\n{}\n]", each(record, "\n")), "line 16"),
        (format!("[{json}]"), "event 8"),
        (format!("[\n{}\n]", json.replace("},", "\n},\n")), "line 16"),
        (format!("{timeout}\n{}", each("%p\t:%t\t:%f\t%v", "\n")), "line 11"),
        (format!("{JEPSEN_LOG_HEADER}{}\n{JEPSEN_LOG_HEADER}", each(logged, "\n")), "line 13"),
    ] {
        dir.write("h", &text);
        let mut packed = GzEncoder::new(Vec::new(), Compression::fast());
        packed.write_all(text.as_bytes()).expect("memory");
        std::fs::write(dir.path("h.gz"), packed.finish().expect("memory")).expect("written");
        for file in ["h", "h.gz"] {
            let result =
                dir.plain_grader(&format!("linearizable {file} --model register")).assert();
            result.code(100).stdout_eq(format!(
                "not linearizable: client 0 read 7 in \"5\" in {place}, after client 1's \
                 compare-and-set from 7 to 8 [..]\n...\n"
            ));
        }
    }
}

#[test]
fn checker_uses_the_initial_register_value_from_the_command_line() {
    let dir = TestDir::new();
    dir.write("h", "0 :invoke :read nil\n0 :ok :read -1\n");
    let result = dir.plain_grader("linearizable h --model register").assert().code(100);
    result.stdout_eq(
        "...\n  the check assumed that each register starts as nil. To use another initial value, \
         pass `--initial [..]\n...\n",
    );
    dir.plain_grader("linearizable h --model register --initial 0").assert().code(100);
    dir.plain_grader("linearizable h --model register --initial -1 --html h.html")
        .assert()
        .success();
    assert!(read(&dir.path("h.html")).contains("--initial=-1"));
    dir.plain_grader("linearizable h --model kv --initial 0").assert().code(2);
}

#[test]
fn checker_reports_undetermined_for_too_many_concurrent_calls() {
    let dir = TestDir::new();
    let all =
        |kind: &'static str| (0..129).map(move |process| format!("{process} :{kind} :write 1"));
    dir.write("h", &all("invoke").chain(all("ok")).collect::<Vec<_>>().join("\n"));
    let result = dir.plain_grader("linearizable h --model register").assert().code(122);
    result.stdout_eq(
        "undetermined: more than 128 completed calls on one key overlap in time, [..]\n...\n",
    );
}

#[test]
fn history_parser_reports_the_line_number_of_a_malformed_line() {
    let dir = TestDir::new();
    let first = STALE_READ_HISTORY.lines().next().expect("a line");
    for (second, expected_error) in [
        (
            "{:process 1, :type :ok",
            "the input ends too early. A closing bracket, a closing quotation mark or a value is \
             missing",
        ),
        (
            "{:process 2, :type :ok, :f :get}",
            "process 2 completes a call, but has no pending `invoke` event",
        ),
        (first, "process 1 invokes a new call, but its call in line 1 has not completed"),
        (
            "{:process 2, :type :invoke, :f :cas, :key 1}",
            "the model `kv` supports only the operations `get`, `put` and `append`",
        ),
        (&"[".repeat(30_000), "the values are nested too deeply"),
        ("{\"process\": 1,}", "the event is not a valid JSON object: trailing comma"),
        (
            "INFO jepsen.util - 2 :invoek :get x",
            "cannot parse this line. Expected an EDN map, [..]",
        ),
        (
            "hello",
            "cannot parse this line. Expected an EDN map, a JSON object, or a Jepsen log line with \
             a process, a `:type`, an `:f` and a value",
        ),
    ] {
        dir.write("h", &format!("{first}\n{second}\n"));
        dir.plain_grader("linearizable h --model kv")
            .assert()
            .code(2)
            .stderr_eq(format!("[..]h: line 2: {expected_error}\n"));
    }
    dir.write("h", "");
    dir.plain_grader("linearizable h --model kv")
        .assert()
        .code(2)
        .stderr_eq("[..]contains no operations[..]\n");
    std::fs::File::create(dir.path("h")).and_then(|file| file.set_len(65 << 20)).expect("a file");
    dir.plain_grader("linearizable h --model kv").assert().code(2).stderr_eq("[..]64 MiB[..]\n");
}
