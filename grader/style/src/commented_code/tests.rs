//! Tests that commented-out code is detected, and that prose is not.

use proptest::prelude::*;

use super::*;
use crate::comments;

/// Returns the first line and the number of lines of each block of commented-out code in `text`.
fn find_blocks(text: &str) -> Vec<(usize, usize)> {
    let groups = group_comments(&comments::extract(text));
    let places = |group: &Vec<CommentLine>| -> Vec<_> {
        code_blocks(group)
            .into_iter()
            .map(|block| (group[block.start].number, block.len()))
            .collect()
    };
    groups.iter().flat_map(places).collect()
}

/// Adds `prefix` to the start of each line of `text`.
fn prefix_lines(prefix: &str, text: &str) -> String {
    text.lines().flat_map(|line| [prefix, line, "\n"]).collect()
}

/// Turns `code` into line comments.
fn comment_out(code: &str) -> String {
    prefix_lines("    // ", code)
}

/// Comments out `code`, and returns the blocks that are detected in the result.
fn blocks_after_commenting(code: &str) -> Vec<(usize, usize)> {
    find_blocks(&comment_out(code))
}

/// Code fragments that must each be detected as a single block.
const CODE_SAMPLES: &[&str] = &[
    "let x = 1;",
    "let Some(leader) = self.leader() else { return };",
    "let term: Term;",
    "self.log.push(entry)",
    "self.log.push(entry);",
    "state.lock().unwrap().term += 1;",
    "term = args.term;",
    "votes += 1;",
    "return;",
    "return Err(Error::Stale)",
    "continue;",
    "apply(entry);",
    "reply?.success.then_some(3)",
    "println!(\"term {}\", self.term);",
    "info!(\"leads\")",
    "vec![1, 2]",
    "assert_eq!(a, b);",
    "use std::collections::HashMap;",
    "pub use log::Log as _;",
    "mod log;",
    "const N: usize = 3;",
    "static LOG: Mutex<Vec<Entry>> = Mutex::new(Vec::new());",
    "struct Entry;",
    "type Term = u64;",
    "#[derive(Debug)]",
    "#![allow(dead_code)]",
    "fn apply(&self);",
    "fn apply(&mut self, entry: Entry) -> bool {",
    "for peer in peers {",
    "} // no words",
    "thread::spawn(move || {",
    "if self.is_leader() {",
    "loop {}",
    ".filter(|peer| peer.alive)",
    ".unwrap()",
    "Role::Leader => 3,",
    "Some(term) => term,",
    "_ => {}",
    "Role::Follower => self.restart_timer(),",
    "pub term: Term,",
    "votes: Vec<bool>,",
    "term: u64,",
    "term: self.term,",
    "reply: Reply::new(),",
    "self.peers.len(),",
    "if x {\n    y\n} else {\n    z\n}",
    "match role {\n    Role::Leader => lead(),\n    _ => follow(),\n}",
    "fn f() -> bool {\n    // why\n    true\n}",
    "let x = peers\n    .iter()\n    .count();",
    "call(\n    a,\n    b,\n);",
    "#[test]\nfn it_works() {\n    assert!(true);\n}",
    "/// Documented.\npub fn f() {}",
    "let text = \"one\ntwo {\n\";\n",
    "let x = 1;\n\nlet y = 2;",
    "if x {\n    y();\n}\n\nz();",
    "impl Drop for Guard {\n    fn drop(&mut self) {}\n}",
    "enum Role {\n    Leader,\n    Follower,\n}",
    "macro_rules! m {\n    () => {};\n}",
    "Term {\n    number: 1,\n};",
];

#[test]
fn commented_out_code_is_detected_as_one_block() {
    for code in CODE_SAMPLES {
        let expected = if code.starts_with('}') { vec![] } else { vec![(1, code.lines().count())] };
        assert_eq!(blocks_after_commenting(code), expected, "{code}");
        let block = format!("/*\n{code}\n*/\n");
        let below = expected.iter().map(|&(line, lines)| (line + 1, lines)).collect::<Vec<_>>();
        assert_eq!(find_blocks(&block), below, "{block}");
    }
}

#[test]
fn commented_out_code_is_detected_between_lines_of_prose() {
    for code in CODE_SAMPLES.iter().filter(|code| !code.starts_with('}')) {
        let text = format!(
            "fn f() {{\n    // This was too slow, in a\n    // word:\n{}",
            comment_out(code)
        );
        let text = text + "    // and that, sadly, was all\n    live();\n}\n";
        assert_eq!(find_blocks(&text), [(4, code.lines().count())], "{text}");
    }
}

#[test]
fn separate_comments_are_not_merged_into_one_code_block() {
    let text =
        "f( // one,\n   2); // f(\n// 3);\n/* let x */\n/* = 3; */\ng(); // let y =\n     // 4;\n";
    assert_eq!(find_blocks(text), [(6, 2)]);
}

/// Prose comments that must not be detected as code. Most of them come from this repository and its
/// dependencies.
const PROSE_SAMPLES: &[&str] = &[
    "Containers may forbid it; then there is nothing to show.",
    "binom.test(failed, runs, alternative = \"less\" or \"greater\")$conf.int",
    "A leader holds no elections; stepping down wakes this thread.",
    "Nobody reads the log; that is no reason to end a run.",
    "SAFETY: `sigaction` is plain data for which all zeroes are valid; the handler has the",
    "SAFETY: see above; the code is part of every `siginfo_t`.",
    "Figure 8: in (c) the entry of term 2 is on a majority, and must not be committed.",
    "Receiver's rule 1 (§5.1): an old leader's request changes nothing.",
    "1 - ALPHA^(1/n), without losing digits when n is large.",
    "prev, new entries, log afterwards; before it is 1 1 2 2",
    "own entries is on a majority. Only this leader makes entries of its term; what it has sent",
    "As in `pub(crate)`, which mentions nothing.",
    "log, prev, hint: cases (a) to (f) of Figure 7 and the borders",
    "10 % of the requests are lost, then 10 % of the replies; each bound is 5 deviations off.",
    "`use std;` and the like mean themselves.",
    "SAFETY: same as in writev()",
    "The original header is called \"net/if.h\".",
    "     000001: \\x00-\\xFF => 0",
    "Existing key (update)",
    "See https://sourceware.org/bugzilla/show_bug.cgi?id=16437",
    "https://github.com/rust-lang/libc/issues/1848",
    "(-9999-01-01) corresponds also to the minimum possible combination",
    "BorrowedFd. (Lifetime: PollFd > BorrowedFd)",
    "This is never called because the iterator is empty:",
    "Map high_bit = 1 (EMPTY or DELETED) to 1111_1111",
    "unnamed: addrlen = sizeof(sa_family_t)",
    "u32::MAX.",
    "  M - match state (may be accelerated)",
    "to valid data returned by recvmsg(2)",
    "ptr::read the value out of a ManuallyDrop<Self>",
    "The mode.bits() cast is only lossless on some OSes",
    "Note that (?P<middle>.) is a different way to spell the same thing.",
    "NOTE(2023-03-21): See the corresponding test in 'crate::ast::tests'",
    "N.B. Overflow only occurs here on 16-bit (or smaller) platforms,",
    "(x+)?, which preserves the correct preference order.",
    "first match state ID always corresponds to dfa.special.min_match.",
    "     000002: union(03, 04)",
    "     000001: 61 => 02",
    "    >000000: 61 => 01",
    "man page:",
    "bind().  However, Linux adds a trailing NUL, even if one was not",
    "to the caller. (i.e., We implement poisoning.)",
    "DecimalDigit :: one of",
    "as *mut _ should be ptr::without_provenance_mut but our MSRV does not allow it.",
    "ever reaches the limit. So the call depth can never exceed u32::MAX.",
    "than 'end', where 'end <= haystack.len()'. In the unrolled loop",
    "e.g. f(x)",
    "i.e. wait (for the reply)",
    "done; never;",
    "done;",
    "use it;",
    "return",
    "wait; then return",
    "leader => follower",
    "leader => follower, candidate => leader",
    "rate = failed / runs",
    "max(a, b)",
    "self.term",
    "the lock (of the server) is held",
    "see f (x);",
    "Note: this",
    "note: see below,",
    "term: the leader's, never ours",
    "Entry { term, index }",
    "{ min, median, max }",
    "{ term }",
    "[0, 1, 2]",
    "(a, b)",
    "1..n",
    "0",
    "\"a text\";",
    "x",
    "a < b && c;",
    "!important",
    "wow! (really)",
    "|state| of a server",
    "&self",
    "'a: 'b",
    "? what now",
    "* a point",
    "- another",
    "1. first",
    "a. first (of all)",
    "# Heading",
    "#1234",
    "#[see the paper]: it says so",
    "============================",
    "----- messages -----",
    "~~~",
    "}",
    "});",
    "let us see;",
    "let it go",
    "if a server crashes { or hangs }",
    "for each peer",
    "while true",
    "match the logs",
    "fn of the term",
    "type of entry",
    "async code",
    "unsafe",
    "loop",
    "do ... while",
    "<https://raft.github.io>",
    "Ok(())",
    "Leader,",
    "größer als 3; daher",
    "…",
];

#[test]
fn prose_is_not_reported_as_commented_out_code() {
    for words in PROSE_SAMPLES {
        assert!(find_blocks(&format!("// {words}\n")).is_empty(), "{words}");
        assert!(find_blocks(&format!("/* {words} */\n")).is_empty(), "{words}");
    }
    let all = comment_out(&PROSE_SAMPLES.join("\n"));
    assert!(find_blocks(&all).is_empty(), "{:?}", find_blocks(&all));
}

#[test]
fn detector_ignores_doc_comments_and_string_literals() {
    let text = "/// let x = 1;\n//! let x = 1;\n/** let x = 1; */\nfn f() { \"// let x = 1;\" }\n";
    assert_eq!(find_blocks(text), []);
}

/// Checks that unusual comments neither overflow the stack nor take minutes to check.
#[test]
#[ignore = "slow"]
fn detector_handles_huge_or_deeply_nested_comments() {
    let many = 20_000;
    let patterns = [
        "(",
        "[{(",
        "a = ",
        "return ",
        "else if x {} ",
        "|x| ",
        "!!",
        "- ",
        "&",
        "a.b().",
        "if x { ",
        "x as ",
        "Vec<",
        "a::",
        "{}",
        "#[a] ",
        "'a: ",
        "\"",
        "r#\"",
        "/*",
        "x; ",
        "f( ",
        "let x = ",
    ];
    for pattern in patterns {
        for joined in [pattern.repeat(many), format!("{pattern}\n").repeat(many / 400)] {
            let text = comment_out(&joined);
            crate::with_large_stack(|| find_blocks(&text));
            let block = format!("/* {joined} */");
            crate::with_large_stack(|| find_blocks(&block));
        }
    }
}

fn any_name() -> impl Strategy<Value = String> {
    prop::sample::select(vec!["x", "term", "self.log", "peers", "commit_index", "reply"])
        .prop_map(str::to_owned)
}

/// Generates the source text of a random expression.
fn any_expression() -> impl Strategy<Value = String> {
    let leaf = prop_oneof![
        any_name(),
        (0..99_u32).prop_map(|n| n.to_string()),
        Just("\"a b\"".to_owned())
    ];
    leaf.prop_recursive(3, 12, 3, |inner| {
        let arguments = prop::collection::vec(inner.clone(), 0..3);
        prop_oneof![
            (any_name(), arguments.clone())
                .prop_map(|(f, args)| format!("{f}.call({})", args.join(", "))),
            arguments.prop_map(|args| format!("make({})", args.join(", "))),
            (inner.clone(), inner.clone()).prop_map(|(a, b)| format!("{a} + {b}")),
            inner.clone().prop_map(|a| format!("Some({a})")),
            inner.clone().prop_map(|a| format!("vec![{a}]")),
            inner.prop_map(|a| format!("|y| {{\n    {a}\n}}")),
        ]
    })
}

/// Generates the source text of a random statement or item.
fn any_code() -> impl Strategy<Value = String> {
    let simple = prop_oneof![
        any_expression().prop_map(|a| format!("let x = {a};")),
        (any_name(), any_expression()).prop_map(|(x, a)| format!("{x} = {a};")),
        any_expression().prop_map(|a| format!("return {a};")),
        any_expression().prop_map(|a| format!("self.apply({a});")),
        any_expression().prop_map(|a| format!("debug!(\"{{}}\", {a});")),
    ];
    simple.prop_recursive(3, 24, 4, |inner| {
        let body = prop::collection::vec(inner, 1..4)
            .prop_map(|lines| prefix_lines("    ", &lines.join("\n")));
        prop_oneof![
            (any_expression(), body.clone())
                .prop_map(|(a, body)| format!("if {a} == 1 {{\n{body}}}")),
            (any_name(), body.clone()).prop_map(|(x, body)| format!("for p in {x} {{\n{body}}}")),
            (any_expression(), body.clone()).prop_map(|(a, body)| format!(
                "match {a} {{\n    1 => {{\n{body}    }}\n    _ => {{}}\n}}"
            )),
            body.clone().prop_map(|body| format!("fn f(&self) -> u32 {{\n{body}}}")),
            body.clone()
                .prop_map(|body| format!("impl Server {{\n    fn f() {{\n{body}    }}\n}}")),
            body.prop_map(|body| format!("labrt::thread::spawn(move || {{\n{body}}});")),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(128))]

    #[test]
    fn random_commented_out_code_is_detected(pieces in prop::collection::vec(any_code(), 1..4)) {
        let code = pieces.join("\n");
        let lines = code.lines().count();
        let text = format!("fn live() {{\n    // It was like this.\n{}}}\n", comment_out(&code));
        prop_assert_eq!(find_blocks(&text), [(3, lines)], "{}", text);
        let block = format!("fn live() {{\n    /* {code}\n    */\n}}\n");
        prop_assert_eq!(find_blocks(&block), [(2, lines)], "{}", block);
    }

    #[test]
    fn detector_never_panics_on_arbitrary_comments(text in "(// [a-z(){};=.\"'! ]{0,40}\n){0,8}") {
        find_blocks(&text);
    }
}
