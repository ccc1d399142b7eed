//! Formats and parses the shell command that repeats a run.
//!
//! A report stores the complete command, such as `/opt/grader replay -S /home/me/my-raft --test
//! part2/x --seed 7 …`. This command works from any folder on the machine that executed the run.
//!
//! Output that is read on other machines (on a course platform or in a CI log) uses [`elsewhere`]
//! to remove the machine-specific paths. The resulting command must be run in the submission's
//! folder.

use std::ffi::{OsStr, OsString};
use std::fmt::Write;
use std::iter::Peekable;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::slice::Iter;

use protocol::LogFocus;
use protocol::mark::Mark;

use crate::terminal::text::plain;

/// Name of the grader's executable, for commands that look it up in `PATH`.
pub const COMMAND: &str = "grader";

/// The option whose value (a `Mark`) describes the original failed run. It is the last option of a
/// replay command.
pub const WAS: &str = "--was";

/// The option of a replay command whose run fails if it has a warning. The option has no value.
pub const DENY_WARNINGS: &str = "--deny-warnings";

/// Relative path of the course's settings file in the starter code. The path is the same in every
/// student's folder.
pub const COURSE_SETTINGS: &str = "ci/course/grader.toml";

/// The command-line options whose values are machine-specific paths.
const PATH_OPTIONS: &[&str] = &[
    "-S",
    "--submission",
    "--tests",
    "--starter",
    "--harness",
    "--toolkit",
    "--config",
    "--history",
];

/// Quotes and joins `words` into a command line that can be pasted into a shell. A word with
/// invalid UTF-8 or invisible characters is written as `$'…'`, which `bash`, `zsh` and `ksh`
/// support.
pub fn line<W: AsRef<OsStr>>(words: impl IntoIterator<Item = W>) -> String {
    let words: Vec<String> = words.into_iter().map(|word| quote_word(word.as_ref())).collect();
    words.join(" ")
}

/// Splits the shell command `line` into unquoted words. Returns `None` if the line cannot be
/// parsed, for example because a closing quote is missing.
pub fn words(line: &str) -> Option<Vec<OsString>> {
    let mut rest = line.as_bytes().iter().peekable();
    let mut words = Vec::new();
    loop {
        while rest.next_if(|byte| byte.is_ascii_whitespace()).is_some() {}
        if rest.peek().is_none() {
            return Some(words);
        }
        words.push(OsString::from_vec(parse_word(&mut rest)?));
    }
}

/// Removes the machine-specific paths from the command `line`, so that it works in the submission's
/// folder on any machine. Returns `line` unchanged if it cannot be parsed.
pub fn elsewhere(line: &str) -> String {
    let Some(words) = words(line) else { return line.to_owned() };
    let mut rest = words.into_iter().skip(1);
    let mut portable = vec![OsString::from(COMMAND)];
    while let Some(word) = rest.next() {
        if PATH_OPTIONS.iter().any(|option| word == *option) {
            if rest
                .next()
                .is_some_and(|path| std::path::Path::new(&path).ends_with(COURSE_SETTINGS))
            {
                portable.extend([word, COURSE_SETTINGS.into()]);
            }
        } else {
            portable.push(word);
        }
    }
    self::line(portable)
}

/// Removes the option `-S folder` from the command `line`. The option is unnecessary if the user
/// runs the command in `folder`.
pub fn within(line: &str, folder: &std::path::Path) -> String {
    let Some(mut words) = words(line) else { return line.to_owned() };
    if let Some(index) = words.windows(2).position(|pair| pair[0] == "-S" && pair[1] == folder) {
        words.drain(index..index + 2);
    }
    self::line(words)
}

/// Returns a short command that replays the same run as `line`, if that run is the failure with
/// this `number` in the latest session. Returns `None` if `line` has an option that a replay does
/// not take from a stored report, because the option can run code.
pub(crate) fn from_history(line: &str, number: Option<usize>) -> Option<String> {
    let words = words(line)?;
    if words.iter().any(|word| word == "--harness" || word == "--config") {
        return None;
    }
    let selection = number.map_or_default(|number| format!(" --failure {number}"));
    Some(self::line(words.get(..2)?) + &selection)
}

/// Returns the options that narrow the log of a replay to `focus`. The times are rounded outwards
/// to milliseconds.
pub(crate) fn log_filter(focus: &LogFocus) -> String {
    const MILLISECOND_NS: u64 = 1_000_000;
    let seconds = |ms: u64| format!("{}.{:03}", ms / 1000, ms % 1000);
    let mut words = Vec::new();
    if !focus.key.is_empty() {
        words.extend(["--key".to_owned(), focus.key.clone()]);
    }
    if focus.to_ns > 0 {
        words.extend(["--from".to_owned(), seconds(focus.from_ns / MILLISECOND_NS)]);
        words.extend(["--to".to_owned(), seconds(focus.to_ns.div_ceil(MILLISECOND_NS))]);
    }
    line(words)
}

/// Records in the command's `--was` value that `failed` of `runs` runs had this failure. Does
/// nothing if `line` does not end with that option.
pub(crate) fn add_failure_rate(line: &mut String, failed: u64, runs: u64) {
    change_mark(line, |mark| mark.seen_in(failed, runs));
}

/// Applies `change` to the command's `--was` value. Does nothing if `line` does not end with that
/// option.
pub(crate) fn change_mark(line: &mut String, change: impl FnOnce(Mark) -> Mark) {
    let Some((start, mark)) = line.rsplit_once(' ') else { return };
    if let Some(mark) = mark.parse::<Mark>().ok().filter(|_| start.ends_with(WAS)) {
        *line = format!("{start} {}", change(mark));
    }
}

/// Converts the replay command `line` into the `explore` command that shrinks the same failure.
/// Returns `None` unless the test is a `drawn-scenarios` test on the simulated clock. Also returns
/// `None` if warnings are denied, because `grader explore` does not shrink a run with a warning.
pub(crate) fn shrink_command(line: &str) -> Option<String> {
    let words = words(line).filter(|words| words.iter().all(|word| word != DENY_WARNINGS))?;
    let ([command, _], options) = words.split_first_chunk()?;
    let options = options.as_chunks::<2>().0;
    let value = |name| options.iter().find(|[option, _]| option == name)?[1].to_str();
    if !value("--test")?.ends_with("/drawn-scenarios") || value("--clock") == Some("real") {
        return None;
    }
    // Drop the clock and limit options, because an exploration supports only one clock and sets its
    // limits itself.
    let is_kept = |[option, _]: &&[OsString; 2]| {
        option != "--clock" && option != WAS && !option.as_bytes().ends_with(b"-limit")
    };
    let subcommand = OsString::from("explore");
    // Add `--isolation full` if no isolation is specified, because that is the default for `replay`
    // but not for `explore`.
    let isolation_args =
        value("--isolation").is_none().then(|| ["--isolation".into(), "full".into()]);
    let options = options.iter().filter(is_kept).chain(&isolation_args).flatten();
    Some(self::line([command, &subcommand].into_iter().chain(options)))
}

fn quote_word(word: &OsStr) -> String {
    let text = word.to_str().filter(|text| plain(text) == *text);
    match text.map(shlex::try_quote) {
        Some(Ok(quoted)) => quoted.into_owned(),
        _ => quote_with_escapes(word.as_bytes()),
    }
}

/// Quotes `bytes` as `$'…'`, and escapes all invisible characters and invalid bytes. Octal escapes
/// always have three digits, so a following digit cannot become part of the escape.
fn quote_with_escapes(bytes: &[u8]) -> String {
    let mut text = String::from("$'");
    let push_octal = |text: &mut String, bytes: &[u8]| {
        for byte in bytes {
            // The result is ignored, because writing to a `String` cannot fail.
            let _ = write!(text, "\\{byte:03o}");
        }
    };
    let mut last = None;
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            let mut buffer = [0; 4];
            let encoded = &*c.encode_utf8(&mut buffer);
            // Escape the second character of `::` and `##`, because some programs that read logs
            // treat these sequences as commands.
            let is_doubled = matches!(c, ':' | '#') && last.replace(c) == Some(c);
            last = Some(c);
            match c {
                _ if is_doubled => push_octal(&mut text, encoded.as_bytes()),
                '\n' => text.push_str("\\n"),
                '\t' => text.push_str("\\t"),
                '\'' | '\\' => text.extend(['\\', c]),
                _ if plain(encoded) == encoded => text.push(c),
                _ => push_octal(&mut text, encoded.as_bytes()),
            }
        }
        push_octal(&mut text, chunk.invalid());
    }
    text + "'"
}

/// An iterator over the bytes of a command line that have not been parsed yet.
type RemainingBytes<'a> = Peekable<Iter<'a, u8>>;

/// Parses one shell word, up to the next unquoted whitespace. Returns `None` if a quote or an
/// escape is malformed.
fn parse_word(rest: &mut RemainingBytes<'_>) -> Option<Vec<u8>> {
    let mut word = Vec::new();
    while let Some(&byte) = rest.next_if(|byte| !byte.is_ascii_whitespace()) {
        match byte {
            b'\'' => parse_single_quoted(rest, &mut word)?,
            b'"' => parse_double_quoted(rest, &mut word)?,
            b'$' if rest.next_if(|byte| **byte == b'\'').is_some() => {
                parse_dollar_quoted(rest, &mut word)?;
            }
            b'\\' => word.push(*rest.next()?),
            byte => word.push(byte),
        }
    }
    Some(word)
}

/// Parses the rest of a single-quoted string, and appends its content to `word`. Returns `None` if
/// the closing quote is missing.
fn parse_single_quoted(rest: &mut RemainingBytes<'_>, word: &mut Vec<u8>) -> Option<()> {
    loop {
        match *rest.next()? {
            b'\'' => return Some(()),
            byte => word.push(byte),
        }
    }
}

/// Parses the rest of a double-quoted string, and appends its content to `word`. Returns `None` if
/// the closing quote is missing.
fn parse_double_quoted(rest: &mut RemainingBytes<'_>, word: &mut Vec<u8>) -> Option<()> {
    loop {
        match *rest.next()? {
            b'"' => return Some(()),
            b'\\' => match *rest.next()? {
                byte @ (b'$' | b'`' | b'"' | b'\\') => word.push(byte),
                byte => word.extend([b'\\', byte]),
            },
            byte => word.push(byte),
        }
    }
}

/// Parses the rest of a `$'…'` string, and appends its content to `word`. Only the escapes that
/// [`quote_with_escapes`] writes are supported.
fn parse_dollar_quoted(rest: &mut RemainingBytes<'_>, word: &mut Vec<u8>) -> Option<()> {
    loop {
        match *rest.next()? {
            b'\'' => return Some(()),
            b'\\' => match *rest.next()? {
                b'n' => word.push(b'\n'),
                b't' => word.push(b'\t'),
                byte @ (b'\'' | b'\\') => word.push(byte),
                first @ b'0'..=b'7' => {
                    let digits = [first, *rest.next()?, *rest.next()?];
                    let digits = str::from_utf8(&digits).ok()?;
                    word.push(u8::from_str_radix(digits, 8).ok()?);
                }
                _ => return None,
            },
            byte => word.push(byte),
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn os_strings(words: &[&[u8]]) -> Vec<OsString> {
        words.iter().map(|word| OsString::from_vec(word.to_vec())).collect()
    }

    #[test]
    fn shell_quoting_escapes_control_characters_and_invalid_utf8() {
        let words =
            os_strings(&[b"a b", b"it's", b"", b"two\nlines", b"\xff1", b"\x1b[31m", b"x ::y"]);
        let line = line(&words);
        assert_eq!(line, r#"'a b' "it's" '' $'two\nlines' $'\3771' $'\033[31m' $'x :\072y'"#);
        assert_eq!(self::words(&line), Some(words));
    }

    #[test]
    fn replay_command_for_another_machine_omits_local_paths() {
        let local_line = "/opt/grader replay -S '/home/a b' --toolkit /opt/kit --config $'/x\\n' \
                    --test part2/x --seed 7 --clock sim --rpc-limit 9";
        let line = elsewhere(local_line);
        assert_eq!(line, "grader replay --test part2/x --seed 7 --clock sim --rpc-limit 9");
        assert_eq!(elsewhere("no 'line"), "no 'line");
    }

    #[test]
    fn command_line_parser_rejects_unclosed_quotes_and_invalid_escapes() {
        for malformed in ["'", "\"", "$'", "$'\\", "$'\\z'", "$'\\9'", "$'\\777'", "\\"] {
            assert_eq!(words(malformed), None, "{malformed}");
        }
        assert_eq!(words(" "), Some(Vec::new()));
    }

    /// Runs `bash` to split `line` into words.
    fn split_with_bash(line: &str) -> Vec<OsString> {
        let script = format!("printf '%s\\0' {line}");
        let shell = std::process::Command::new("bash").arg("-c").arg(script).output();
        let stdout = shell.expect("a shell").stdout;
        let words: Vec<&[u8]> = stdout.split(|byte| *byte == 0).collect();
        os_strings(&words[..words.len() - 1])
    }

    proptest! {
        #[test]
        fn any_arguments_round_trip_through_shell_quoting(
            words in prop::collection::vec(
                prop_oneof![
                    prop::collection::vec(1u8.., 0..12),
                    "[ :#a-z\\[]{0,12}".prop_map(String::into_bytes),
                ],
                1..5,
            )
        ) {
            let words: Vec<OsString> = words.into_iter().map(OsString::from_vec).collect();
            let line = line(&words);
            prop_assert_eq!(plain(&line), line.as_str());
            prop_assert_eq!(&protocol::harmless::line(&line), &line);
            prop_assert_eq!(self::words(&line), Some(words));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]
        #[test]
        fn bash_parses_a_quoted_command_into_the_original_arguments(
            words in prop::collection::vec("[ -~\n\u{e9}\u{202e}]{0,8}", 1..4)
        ) {
            let words: Vec<OsString> = words.into_iter().map(OsString::from).collect();
            prop_assert_eq!(split_with_bash(&line(&words)), words);
        }
    }
}
