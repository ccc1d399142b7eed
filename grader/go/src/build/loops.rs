//! Instruments the loops of a lab, so that each iteration takes simulated time on the seeded clock.
//!
//! A call into the runtime is inserted at the start of each loop body. The call is on the line of
//! the opening brace, so line numbers do not change. A loop stays unchanged if its body cannot be
//! identified with certainty.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;

use super::spins::IdleAnalysis;
use crate::plan::syntax::{Token, TokenKind, tokenize, top_level_indices};

const RUNTIME_IMPORT: &str = "; import graderRuntime \"runtime\"";
const COUNT_CALL: &str = " graderRuntime.GraderLoop();";
/// Name of the state variable that is added to unbounded loops and to loops that may busy-wait. The
/// runtime uses the variable to slow down a test's busy clients (see `runtime/pace.go`).
const STATE_VAR: &str = "graderRounds";
/// Go expression for the initial value of a loop's state variable.
const INITIAL_STATE: &str = "(graderRuntime.GraderRounds{})";
/// Go expression for the `Spin` field of [`STATE_VAR`]. The runtime uses this field to detect a
/// loop that busy-waits without side effects (see `runtime/spin.go`).
const SPIN_FIELD: &str = "graderRounds.Spin";
/// The runtime function that is called in each iteration of a bounded loop in a test file (see
/// `runtime/pace.go`).
const FIXED_WORK_CALL: &str = "graderRuntime.GraderCount";

/// File name suffix of a tester's files, such as `kv_test.go`, `test.go` and `kvtest.go`.
const TESTER_SUFFIX: &str = "test.go";

/// Returns the source `text` of `file` with calls into the runtime inserted in each loop.
pub(super) fn instrument(file: &Path, text: &str, spins: &IdleAnalysis<'_>) -> String {
    let tokens = tokenize(text);
    let is_tester = file.to_string_lossy().ends_with(TESTER_SUFFIX);
    let channels = if is_tester { channel_names(&tokens) } else { BTreeSet::new() };
    // Also instrument each `goto`, because it can form a loop.
    let jumps = tokens.iter().filter(|token| token.is("goto"));
    let mut edits: Vec<_> = jumps.map(|keyword| (keyword.start, COUNT_CALL.to_owned())).collect();
    for (index, keyword) in tokens.iter().enumerate().filter(|(_, token)| token.is("for")) {
        let Some((header, brace)) = parse_header(&tokens[index + 1..]) else { continue };
        edits.push((brace.start + 1, COUNT_CALL.to_owned()));
        let header_has = |text| header.iter().any(|token| token.is(text));
        let is_bounded = has_order_comparison(&header);
        let is_paced = !header_has("range") && (!is_bounded || header_has("time"));
        if is_tester && !is_paced && !ranges_over_channel(&header, &channels) {
            edits.extend(fixed_work_calls(file, &tokens[..=index], brace));
        }
        let change_offsets = spins.loop_changes(file, &tokens[index + 1..]);
        let declaration = declare_state_var(keyword.start + keyword.text.len(), &header, brace);
        let Some(declaration) = declaration.filter(|_| is_paced || change_offsets.is_some()) else {
            continue;
        };
        edits.extend(declaration);
        if is_paced {
            // The runtime may pause a tester's loop while the tester sleeps. Exclude a loop whose
            // header uses `time`, because a pause would use up the time until the loop's deadline.
            let may_pause = is_tester && !header_has("time");
            edits.push((brace.start + 1, format!(" {STATE_VAR}.Next({may_pause});")));
        }
        if let Some(change_offsets) = change_offsets {
            edits.push((brace.start + 1, format!(" {SPIN_FIELD}.Next();")));
            edits.extend(
                change_offsets
                    .into_iter()
                    .map(|offset| (offset, format!(" {SPIN_FIELD}.Change();"))),
            );
        }
    }
    let name = tokens.get(1).filter(|_| tokens[0].is("package") && !edits.is_empty());
    let Some(name) = name else { return text.to_owned() };
    edits.push((name.start + name.text.len(), RUNTIME_IMPORT.to_owned()));
    apply_insertions(text, edits)
}

/// Returns the calls to insert for a bounded loop in a test file. The calls tell the runtime that
/// the tester does a fixed amount of work, so that no client is paused. `before` contains the
/// file's tokens up to and including the loop's `for`.
fn fixed_work_calls(file: &Path, before: &[Token<'_>], brace: Token<'_>) -> [(usize, String); 2] {
    // If the loop has a label, insert the call before the label, because a label must directly
    // precede its loop.
    let first = match before {
        [.., end, label, colon, _]
            if colon.is(":")
                && !label.is("default")
                && (end.kind == TokenKind::StatementEnd || end.is("{") || end.is(":")) =>
        {
            label
        }
        _ => &before[before.len() - 1],
    };
    // Derive a one-byte loop ID from the file name and the offset. Two loops may get the same ID.
    // This is harmless, because the runtime then only pauses the test's clients a little more or
    // less.
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    let loop_id =
        name.iter().fold(first.start.to_le_bytes()[0], |sum, byte| sum.wrapping_add(*byte));
    [
        (first.start, format!("{FIXED_WORK_CALL}From({loop_id}); ")),
        (brace.start + 1, format!(" {FIXED_WORK_CALL}({loop_id});")),
    ]
}

/// Returns the names that `tokens` may declare as a channel. These are the words that precede the
/// keyword `chan` in a statement.
fn channel_names<'a>(tokens: &[Token<'a>]) -> BTreeSet<&'a str> {
    let statements = tokens.split(|token| token.kind == TokenKind::StatementEnd || token.is("{"));
    let candidates = statements
        .flat_map(|statement| statement.iter().rev().skip_while(|token| !token.is("chan")));
    candidates.filter(|token| token.kind == TokenKind::Word).map(|token| token.text).collect()
}

/// Returns whether the loop `header` contains `<`, `<=`, `>` or `>=`. Each character of an operator
/// is a separate token, so `<-`, `<<` and `>>` must be excluded.
fn has_order_comparison(header: &[Token<'_>]) -> bool {
    let is_one_operator = |first: &Token<'_>, second: &Token<'_>| {
        first.start + 1 == second.start
            && matches!((first.text, second.text), ("<", "-" | "<") | (">", ">"))
    };
    header
        .chunk_by(is_one_operator)
        .any(|operator| matches!(operator, [sign] if sign.is("<") || sign.is(">")))
}

/// Returns whether the loop `header` ranges over one of the variables `channels`. Such a loop is
/// unbounded.
fn ranges_over_channel(header: &[Token<'_>], channels: &BTreeSet<&str>) -> bool {
    header.iter().any(|token| token.is("range"))
        && header.last().is_some_and(|name| channels.contains(name.text))
}

/// Returns `text` with `edits` inserted. Each edit is a byte offset and the string to insert there.
pub(super) fn apply_insertions(text: &str, edits: Vec<(usize, String)>) -> String {
    let edits = edits.into_iter().map(|(offset, insertion)| (offset..offset, insertion));
    apply_replacements(text, edits.collect())
}

/// Returns `text` with `edits` applied. Each edit is a byte range and the string that replaces the
/// range. The ranges must not overlap.
pub(super) fn apply_replacements(text: &str, mut edits: Vec<(Range<usize>, String)>) -> String {
    edits.sort_by_key(|(range, _)| (range.start, range.end));
    let (mut output, mut copied_until) = (String::new(), 0);
    for (range, replacement) in edits {
        output.extend([&text[copied_until..range.start], &replacement]);
        copied_until = range.end;
    }
    output + &text[copied_until..]
}

/// Maximum number of tokens in a loop header.
const MAX_HEADER_TOKENS: usize = 2000;

/// Parses a loop header from `rest`, which starts after `for`. Returns the header's tokens that are
/// outside brackets, and the opening brace of the loop body.
///
/// A brace inside a header belongs to a type or a literal. Go allows such a brace only after
/// `struct`, `interface`, `func` or `[…]`, and not after a plain type name.
pub(super) fn parse_header<'a>(rest: &[Token<'a>]) -> Option<(Vec<Token<'a>>, Token<'a>)> {
    let rest = &rest[..rest.len().min(MAX_HEADER_TOKENS)];
    let mut header = Vec::<Token<'a>>::new();
    // `in_type` is true from the start of a type or a function literal up to the next `{` that
    // opens the literal's value or body. That brace does not open the loop body.
    let mut in_type = false;
    for index in top_level_indices(rest) {
        let token = rest[index];
        let last = header.last();
        if ["for", ")", "]", "}"].iter().any(|text| token.is(text)) {
            return None;
        } else if token.is("{") {
            let is_type_body = last.is_some_and(|last| last.is("struct") || last.is("interface"));
            if !is_type_body && !std::mem::take(&mut in_type) {
                return Some((header, token));
            }
        } else {
            let is_index = last.is_some_and(Token::can_end_statement);
            let starts_type = token.is("func") || token.is("map") || token.is("struct");
            if starts_type || (token.is("[") && !is_index) {
                in_type = true;
            } else if token.is("(") && last.is_some_and(|last| last.kind == TokenKind::Word) {
                // A parenthesis after a type name starts a conversion such as `[]byte(text)`, so no
                // brace of a literal follows.
                in_type &= last.is_some_and(|last| last.is("func"));
            } else if token.kind == TokenKind::StatementEnd && (token.text == "\n" || in_type) {
                return None;
            }
        }
        header.push(token);
        let closing_index = index + token.distance_to_sibling() - 1;
        if closing_index > index {
            header.push(*rest.get(closing_index)?);
        }
    }
    None
}

/// Returns the insertions that declare [`STATE_VAR`] in a loop `header`, which begins at the byte
/// offset `start`. Returns `None` if the variable cannot be added to the header's init statement.
fn declare_state_var(
    start: usize,
    header: &[Token<'_>],
    brace: Token<'_>,
) -> Option<Vec<(usize, String)>> {
    let declaration = format!(" {STATE_VAR} := {INITIAL_STATE}");
    let Some(end) = header.iter().position(|token| token.kind == TokenKind::StatementEnd) else {
        return Some(vec![(start, declaration + ";"), (brace.start, ";".to_owned())]);
    };
    if end == 0 {
        return Some(vec![(start, declaration)]);
    }
    let (names, values) =
        header[..end].split_at(header[..end].iter().position(|token| token.is(":"))?);
    let commas = |tokens: &[Token<'_>]| tokens.iter().filter(|token| token.is(",")).count();
    let equals_sign = values.get(1).filter(|token| token.is("="))?;
    let value = (equals_sign.start + 1, format!(" {INITIAL_STATE},"));
    (commas(names) == commas(values)).then(|| vec![(start, format!(" {STATE_VAR},")), value])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Instruments `body` as the contents of `file`, and abbreviates the result. `#` replaces the
    /// counting call, `R` the state variable, and `0R` its initial value.
    fn abbreviated_output(file: &str, body: &str) -> String {
        let text =
            instrument(Path::new(file), &format!("package a\n{body}"), &IdleAnalysis::default());
        let text =
            text.replace(COUNT_CALL, "#").replace(INITIAL_STATE, "0R").replace(STATE_VAR, "R");
        text.replace(RUNTIME_IMPORT, "")["package a\n".len()..].to_owned()
    }

    #[test]
    fn instrumentation_finds_the_loop_body_despite_braces_in_the_header() {
        for expected in [
            "for i := 0; i < n; i++ {# for all[i] < m[T{1}] {# f() } }",
            "for _, x := range []int{1, 2} {# f(x) }",
            "for _, x := range [][2]a.T{{1, 2}} {#}",
            "for _, x := range map[string][]*T{`{`: nil} {#}",
            "for _, x := range []struct{ a int }{\n{1},\n} {#}",
            "for _, x := range []interface{}{1} {#}",
            "for _, x := range []byte(text) {#}",
            "for _, x := range rf.log[1:] {#}",
            "for _, x := range f()[1:] {#}",
            "for x := range func(yield func(int) bool) { for range 2 {#} } {#}",
            "for func() int { return 1 }() < n {#}",
            "x := `for {`; _ = \"for {\" /* for { */",
        ] {
            assert_eq!(abbreviated_output("a.go", &expected.replace('#', "")), expected);
        }
    }

    #[test]
    fn instrumentation_adds_a_state_variable_to_open_ended_loops() {
        for (file, header, expected) in [
            ("a.go", "for {", "for R := 0R; ;{# R.Next(false);"),
            ("kvtest.go", "for !done() {", "for R := 0R; !done() ;{# R.Next(true);"),
            ("a_test.go", "for ; ok; n++ {", "for R := 0R ; ok; n++ {# R.Next(true);"),
            ("a.go", "for i, j := 0, 1; ; {", "for R, i, j := 0R, 0, 1; ; {# R.Next(false);"),
            ("test.go", "for time.F() < d {", "for R := 0R; time.F() < d ;{# R.Next(false);"),
            ("a.go", "for x, ok := next(); ok; {", "for x, ok := next(); ok; {#"),
            ("a.go", "for x = 0; ; {", "for x = 0; ; {#"),
            ("a.go", "again: goto again", "again: #goto again"),
            (
                "a.go",
                "for a < b { if c { a++ } }",
                "for R := 0R; a < b ;{# R.Spin.Next(); if c { R.Spin.Change(); a++ } }",
            ),
        ] {
            assert_eq!(abbreviated_output(file, header), expected);
        }
    }

    #[test]
    fn instrumentation_marks_bounded_loops_in_test_files_as_fixed_work() {
        for (body, expected) in [
            ("for i := 0; i < n; i++ {", "WFrom; for i := 0; i < n; i++ {# W;"),
            ("all: for range n {", "WFrom; all: for range n {# W;"),
            ("case a: for range n {", "case a: WFrom; for range n {# W;"),
            ("default: for range n {", "default: WFrom; for range n {# W;"),
            ("c := make(chan T); for m := range c {", "c := make(chan T); for m := range c {#"),
        ] {
            let text = abbreviated_output("a_test.go", body).replace(FIXED_WORK_CALL, "W");
            let text = regex_lite::Regex::new(r"\(\d+\)").expect("valid").replace_all(&text, "");
            assert_eq!(text, expected);
        }
    }

    #[test]
    fn receive_or_shift_in_a_loop_header_is_not_taken_for_a_bound() {
        for (header, is_bounded) in [
            ("for <-more {", false),
            ("for !<-done {", false),
            ("for n := 1 << 10; ; <-replies {", false),
            ("for n := size; n != 0; n >>= 1 {", false),
            ("for i := 0; i < 1<<10; i++ {", true),
            ("for i := 0; i < <-sizes; i++ {", true),
            ("for i := n; i >= 0; i-- {", true),
            ("for i := n; i>-1; i-- {", true),
            ("for i := -9; i < -1; i++ {", true),
        ] {
            let text = abbreviated_output("a_test.go", header);
            assert_eq!(text.contains(FIXED_WORK_CALL), is_bounded, "{text}");
            assert_eq!(text.contains("R.Next(true)"), !is_bounded, "{text}");
        }
    }

    #[test]
    fn instrumentation_adds_the_runtime_import_only_to_files_with_loops() {
        let instrumented = |text| instrument(Path::new("raft.go"), text, &IdleAnalysis::default());
        assert_eq!(instrumented("package a // for\n"), "package a // for\n");
        let expected =
            format!("package a{RUNTIME_IMPORT}\nfunc f() {{ for range 2 {{{COUNT_CALL}}} }}");
        assert_eq!(instrumented("package a\nfunc f() { for range 2 {} }"), expected);
    }

    #[test]
    fn loop_whose_init_statement_has_a_lone_colon_gets_no_state_variable() {
        assert_eq!(abbreviated_output("a.go", "for :é; {"), "for :é; {#");
    }

    #[test]
    fn loop_header_that_contains_another_for_keyword_is_not_instrumented() {
        assert_eq!(abbreviated_output("a.go", "for for range n {"), "for for range n {#");
    }
}
