//! Makes the loops of a lab count their rounds, so that computing takes time on the seeded clock.
//!
//! Each loop's body begins with a call into the runtime, on the line of its brace: all lines keep
//! their numbers. A loop whose body cannot be told for certain stays as it is.

use std::path::Path;

use super::spins::Spins;
use crate::plan::syntax::{Kind, Token, tokens};

const IMPORT: &str = "; import graderRuntime \"runtime\"";
const COUNT: &str = " graderRuntime.GraderLoop();";
/// The variable of a loop that does not count its rounds, and its first value. By it the runtime
/// paces a test's clients; see `runtime/pace.go`.
const ROUNDS: &str = "graderRounds";
const NO_ROUNDS: &str = "(graderRuntime.GraderRounds{})";
/// The part of that variable by which the runtime knows an idle spin; see `runtime/spin.go`.
const SPIN: &str = "graderRounds.Spin";
/// The call at the top of a tester's loop that counts its rounds; see `runtime/pace.go`.
const WORK: &str = "graderRuntime.GraderCount";

/// How the names of a tester's files end: `kv_test.go`, `test.go`, `kvtest.go`.
const TESTER: &str = "test.go";

/// The `text` of `file`, with the calls.
pub(super) fn counted(file: &Path, text: &str, spins: &Spins<'_>) -> String {
    let tokens = tokens(text);
    let is_tester = file.to_string_lossy().ends_with(TESTER);
    // A jump can make a loop, too.
    let jumps = tokens.iter().filter(|token| token.is("goto"));
    let mut added: Vec<_> = jumps.map(|word| (word.start, COUNT.to_owned())).collect();
    for (at, word) in tokens.iter().enumerate().filter(|(_, token)| token.is("for")) {
        let Some((header, brace)) = header(&tokens[at + 1..]) else { continue };
        added.push((brace.start + 1, COUNT.to_owned()));
        let has = |text| header.iter().any(|token| token.is(text));
        let is_bounded = has("<") || has(">");
        let is_paced = !has("range") && (!is_bounded || has("time"));
        if is_tester && !is_paced && !is_over_channel(&header, &tokens) {
            added.extend(counted_work(file, &tokens[..=at], brace));
        }
        let changes = spins.changes(file, &tokens[at + 1..]);
        let declared = declare_rounds(word.start + word.text.len(), &header, brace);
        let Some(declared) = declared.filter(|_| is_paced || changes.is_some()) else { continue };
        added.extend(declared);
        if is_paced {
            // A pause would take from the time that a loop with a deadline has.
            let rests = is_tester && !has("time");
            added.push((brace.start + 1, format!(" {ROUNDS}.Next({rests});")));
        }
        if let Some(changes) = changes {
            added.push((brace.start + 1, format!(" {SPIN}.Next();")));
            added.extend(changes.into_iter().map(|at| (at, format!(" {SPIN}.Change();"))));
        }
    }
    let name = tokens.get(1).filter(|_| tokens[0].is("package") && !added.is_empty());
    let Some(name) = name else { return text.to_owned() };
    added.push((name.start + name.text.len(), IMPORT.to_owned()));
    inserted(text, added)
}

/// The calls by which the runtime knows that a tester does a fixed amount of work, and so paces
/// nobody. `before` ends with the loop's `for`.
fn counted_work(file: &Path, before: &[Token<'_>], brace: Token<'_>) -> [(usize, String); 2] {
    // A label must stay right before its loop.
    let first = match before {
        [.., end, label, colon, _]
            if colon.is(":")
                && !label.is("default")
                && (end.kind == Kind::End || end.is("{") || end.is(":")) =>
        {
            label
        }
        _ => &before[before.len() - 1],
    };
    // Two loops that share a number can only be paced a little more or less.
    let name = file.file_name().unwrap_or_default().as_encoded_bytes();
    let number =
        name.iter().fold(first.start.to_le_bytes()[0], |sum, byte| sum.wrapping_add(*byte));
    [
        (first.start, format!("{WORK}From({number}); ")),
        (brace.start + 1, format!(" {WORK}({number});")),
    ]
}

/// Whether `header` ranges over a name that `tokens` declare as a channel. Such a loop has no end.
fn is_over_channel(header: &[Token<'_>], tokens: &[Token<'_>]) -> bool {
    let Some(name) = header.last().filter(|last| last.kind == Kind::Word) else { return false };
    let declares = |statement: &[Token<'_>]| {
        let mut rest = statement.iter().skip_while(|token| !token.is(name.text));
        rest.any(|token| token.is("chan"))
    };
    header.iter().any(|token| token.is("range"))
        && tokens.split(|token| token.kind == Kind::End || token.is("{")).any(declares)
}

/// `text` with the `added` words, each at its byte.
pub(super) fn inserted(text: &str, mut added: Vec<(usize, String)>) -> String {
    added.sort_by_key(|(at, _)| *at);
    let (mut changed, mut done) = (String::new(), 0);
    for (at, words) in added {
        changed.extend([&text[done..at], &words]);
        done = at;
    }
    changed + &text[done..]
}

/// Most tokens of a loop's header.
const LONGEST_HEADER: usize = 2000;

/// The tokens of a loop's header that are in no brackets, and the brace of its body. `rest` begins
/// after `for`.
///
/// A brace in a header belongs to a type or a literal, and Go allows those only after `struct`,
/// `interface`, `func` or `[…]` there, not after a type's name alone.
pub(super) fn header<'a>(rest: &[Token<'a>]) -> Option<(Vec<Token<'a>>, Token<'a>)> {
    let (mut header, mut depth) = (Vec::<Token<'a>>::new(), 0_usize);
    // Whether a type has begun whose literal, or a function whose body, is still to come.
    let mut in_type = false;
    for &token in rest.iter().take(LONGEST_HEADER) {
        let last = header.last();
        if depth == 0 && token.is("{") {
            let is_of_type = last.is_some_and(|last| last.is("struct") || last.is("interface"));
            if !is_of_type && !std::mem::take(&mut in_type) {
                return Some((header, token));
            }
        } else if depth == 0 {
            let is_index = last.is_some_and(Token::may_end);
            let is_function = token.is("func") || token.is("map") || token.is("struct");
            if is_function || (token.is("[") && !is_index) {
                in_type = true;
            } else if token.is("(") && last.is_some_and(|last| last.kind == Kind::Word) {
                // A conversion, such as `[]byte(text)`.
                in_type &= last.is_some_and(|last| last.is("func"));
            } else if token.kind == Kind::End && (token.text == "\n" || in_type) {
                return None;
            }
        }
        let opens = ["(", "[", "{"].iter().any(|mark| token.is(mark));
        let closes = [")", "]", "}"].iter().any(|mark| token.is(mark));
        depth = if closes { depth.checked_sub(1)? } else { depth };
        header.extend((depth == 0).then_some(token));
        depth += usize::from(opens);
    }
    None
}

/// The words that give a loop the variable [`ROUNDS`], and their places. Its `header` begins at
/// `start`.
fn declare_rounds(
    start: usize,
    header: &[Token<'_>],
    brace: Token<'_>,
) -> Option<Vec<(usize, String)>> {
    let alone = format!(" {ROUNDS} := {NO_ROUNDS}");
    let Some(end) = header.iter().position(|token| token.kind == Kind::End) else {
        return Some(vec![(start, alone + ";"), (brace.start, ";".to_owned())]);
    };
    if end == 0 {
        return Some(vec![(start, alone)]);
    }
    let (names, values) = header[..end].split_at(header[..end].iter().position(|it| it.is(":"))?);
    let commas = |tokens: &[Token<'_>]| tokens.iter().filter(|token| token.is(",")).count();
    let value = (values[0].start + ":=".len(), format!(" {NO_ROUNDS},"));
    (commas(names) == commas(values)).then(|| vec![(start, format!(" {ROUNDS},")), value])
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `body` as it is compiled in `file`, in short: `#` counts, `R` is the variable and `0R` its
    /// first value.
    fn short(file: &str, body: &str) -> String {
        let text = counted(Path::new(file), &format!("package a\n{body}"), &Spins::default());
        let text = text.replace(COUNT, "#").replace(NO_ROUNDS, "0R").replace(ROUNDS, "R");
        text.replace(IMPORT, "")["package a\n".len()..].to_owned()
    }

    #[test]
    fn the_body_is_told_from_literals_in_the_header() {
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
            assert_eq!(short("a.go", &expected.replace('#', "")), expected);
        }
    }

    #[test]
    fn a_loop_that_does_not_count_its_rounds_gets_a_variable() {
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
            assert_eq!(short(file, header), expected);
        }
    }

    #[test]
    fn a_testers_loop_that_ends_by_itself_is_fixed_work() {
        for (body, expected) in [
            ("for i := 0; i < n; i++ {", "WFrom; for i := 0; i < n; i++ {# W;"),
            ("all: for range n {", "WFrom; all: for range n {# W;"),
            ("case a: for range n {", "case a: WFrom; for range n {# W;"),
            ("default: for range n {", "default: WFrom; for range n {# W;"),
            ("c := make(chan T); for m := range c {", "c := make(chan T); for m := range c {#"),
        ] {
            let text = short("a_test.go", body).replace(WORK, "W");
            let text = regex_lite::Regex::new(r"\(\d+\)").expect("valid").replace_all(&text, "");
            assert_eq!(text, expected);
        }
    }

    #[test]
    fn a_file_gets_the_import_only_with_a_loop() {
        let counted = |text| counted(Path::new("raft.go"), text, &Spins::default());
        assert_eq!(counted("package a // for\n"), "package a // for\n");
        let expected = format!("package a{IMPORT}\nfunc f() {{ for range 2 {{{COUNT}}} }}");
        assert_eq!(counted("package a\nfunc f() { for range 2 {} }"), expected);
    }
}
