//! The command that repeats a run, as a line for a shell.
//!
//! A report has it once, complete: `/opt/grader replay -S /home/me/my-raft --test part2/x --seed 7
//! …`. It works on the machine on which the run was made, from any folder. What is read elsewhere
//! (on a course platform, in a CI log) shows [`elsewhere`]: the same line without the paths of that
//! machine, for the folder of the submission.

use std::ffi::{OsStr, OsString};
use std::fmt::Write;
use std::iter::Peekable;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::slice::Iter;

use protocol::mark::Mark;

use crate::terminal::text::plain;

/// The name of the command, where it is found by its name.
pub const COMMAND: &str = "grader";

/// The option with the mark of the failed run. It comes last in a line.
#[doc(hidden)]
pub const WAS: &str = "--was";

/// Where a starter has its course's settings. That path holds in each student's folder.
#[doc(hidden)]
pub const COURSE_SETTINGS: &str = "ci/course/grader.toml";

/// Options whose values are paths of one machine.
const PLACES: &[&str] =
    &["-S", "--submission", "--tests", "--harness", "--toolkit", "--config", "--history"];

/// `words` as a line that can be pasted into a shell. A word in which something is not a character,
/// or would not be seen, is written as `$'…'`, which `bash`, `zsh` and `ksh` read.
pub fn line<W: AsRef<OsStr>>(words: impl IntoIterator<Item = W>) -> String {
    let words: Vec<String> = words.into_iter().map(|word| quoted(word.as_ref())).collect();
    words.join(" ")
}

/// The words of `line`; none when it is not a line of words alone, because a quotation mark is
/// missing say.
pub fn words(line: &str) -> Option<Vec<OsString>> {
    let mut rest = line.as_bytes().iter().peekable();
    let mut words = Vec::new();
    loop {
        while rest.next_if(|byte| byte.is_ascii_whitespace()).is_some() {}
        if rest.peek().is_none() {
            return Some(words);
        }
        words.push(OsString::from_vec(word(&mut rest)?));
    }
}

/// `line` for the folder of the submission on whatever machine; as it is where it cannot be read.
pub fn elsewhere(line: &str) -> String {
    let Some(words) = words(line) else { return line.to_owned() };
    let mut rest = words.into_iter().skip(1);
    let mut kept = vec![OsString::from(COMMAND)];
    while let Some(word) = rest.next() {
        if PLACES.iter().any(|place| word == *place) {
            if rest
                .next()
                .is_some_and(|path| std::path::Path::new(&path).ends_with(COURSE_SETTINGS))
            {
                kept.extend([word, COURSE_SETTINGS.into()]);
            }
        } else {
            kept.push(word);
        }
    }
    self::line(kept)
}

/// `line` without the submission's path, if that is `folder`, where the line will be typed.
#[doc(hidden)]
pub fn within(line: &str, folder: &std::path::Path) -> String {
    let Some(mut words) = words(line) else { return line.to_owned() };
    if let Some(at) = words.windows(2).position(|pair| pair[0] == "-S" && pair[1] == folder) {
        words.drain(at..at + 2);
    }
    self::line(words)
}

/// Adds to the mark of `line`, if it has one, that `failed` of `runs` runs failed in its way.
pub(crate) fn add_rate(line: &mut String, failed: u64, runs: u64) {
    let Some((start, mark)) = line.rsplit_once(' ') else { return };
    if let Some(mark) = mark.parse::<Mark>().ok().filter(|_| start.ends_with(WAS)) {
        *line = format!("{start} {}", mark.seen_in(failed, runs));
    }
}

/// The command that shrinks the failure which `line` repeats. Only a test of drawn scenarios has
/// one, and only on the simulated clock.
pub(crate) fn shrinking(line: &str) -> Option<String> {
    let words = words(line)?;
    let ([command, _], options) = words.split_first_chunk()?;
    let options = options.as_chunks::<2>().0;
    let value = |name| options.iter().find(|[option, _]| option == name)?[1].to_str();
    if !value("--test")?.ends_with("/drawn-scenarios") || value("--clock") == Some("real") {
        return None;
    }
    // An exploration has one clock, and its own limits.
    let is_kept = |[option, _]: &&[OsString; 2]| {
        option != "--clock" && option != WAS && !option.as_bytes().ends_with(b"-limit")
    };
    let verb = OsString::from("explore");
    // A replay is isolated by default, and an exploration is not.
    let isolated = value("--isolation").is_none().then(|| ["--isolation".into(), "full".into()]);
    let options = options.iter().filter(is_kept).chain(&isolated).flatten();
    Some(self::line([command, &verb].into_iter().chain(options)))
}

fn quoted(word: &OsStr) -> String {
    let text = word.to_str().filter(|text| plain(text) == *text);
    match text.map(shlex::try_quote) {
        Some(Ok(quoted)) => quoted.into_owned(),
        _ => spelt_out(word.as_bytes()),
    }
}

/// `$'…'`: all that would not be seen as it is becomes an escape. One in octal digits has three of
/// them and ends there, whatever follows.
fn spelt_out(bytes: &[u8]) -> String {
    let mut text = String::from("$'");
    let octal = |text: &mut String, bytes: &[u8]| {
        for byte in bytes {
            // Writing to a string cannot fail.
            let _ = write!(text, "\\{byte:03o}");
        }
    };
    let mut last = None;
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            let mut buffer = [0; 4];
            let encoded = &*c.encode_utf8(&mut buffer);
            // Two of them are a command for some readers.
            let is_doubled = matches!(c, ':' | '#') && last.replace(c) == Some(c);
            last = Some(c);
            match c {
                _ if is_doubled => octal(&mut text, encoded.as_bytes()),
                '\n' => text.push_str("\\n"),
                '\t' => text.push_str("\\t"),
                '\'' | '\\' => text.extend(['\\', c]),
                _ if plain(encoded) == encoded => text.push(c),
                _ => octal(&mut text, encoded.as_bytes()),
            }
        }
        octal(&mut text, chunk.invalid());
    }
    text + "'"
}

/// The bytes of a line that are still to be read.
type Rest<'a> = Peekable<Iter<'a, u8>>;

/// One word, up to a space.
fn word(rest: &mut Rest<'_>) -> Option<Vec<u8>> {
    let mut word = Vec::new();
    while let Some(&byte) = rest.next_if(|byte| !byte.is_ascii_whitespace()) {
        match byte {
            b'\'' => until_quote(rest, &mut word)?,
            b'"' => in_double_quotes(rest, &mut word)?,
            b'$' if rest.next_if(|byte| **byte == b'\'').is_some() => escapes(rest, &mut word)?,
            b'\\' => word.push(*rest.next()?),
            byte => word.push(byte),
        }
    }
    Some(word)
}

/// `…'`
fn until_quote(rest: &mut Rest<'_>, word: &mut Vec<u8>) -> Option<()> {
    loop {
        match *rest.next()? {
            b'\'' => return Some(()),
            byte => word.push(byte),
        }
    }
}

/// `…"`
fn in_double_quotes(rest: &mut Rest<'_>, word: &mut Vec<u8>) -> Option<()> {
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

/// The rest of `$'…'`, with the escapes that [`spelt_out`] writes.
fn escapes(rest: &mut Rest<'_>, word: &mut Vec<u8>) -> Option<()> {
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

    fn bytes(words: &[&[u8]]) -> Vec<OsString> {
        words.iter().map(|word| OsString::from_vec(word.to_vec())).collect()
    }

    #[test]
    fn what_cannot_be_seen_is_spelt_out() {
        let words = bytes(&[b"a b", b"it's", b"", b"two\nlines", b"\xff1", b"\x1b[31m", b"x ::y"]);
        let line = line(&words);
        assert_eq!(line, r#"'a b' "it's" '' $'two\nlines' $'\3771' $'\033[31m' $'x :\072y'"#);
        assert_eq!(self::words(&line), Some(words));
    }

    #[test]
    fn elsewhere_there_are_no_paths() {
        let here = "/opt/grader replay -S '/home/a b' --toolkit /opt/kit --config $'/x\\n' --test \
                    part2/x --seed 7 --clock sim --rpc-limit 9";
        let line = elsewhere(here);
        assert_eq!(line, "grader replay --test part2/x --seed 7 --clock sim --rpc-limit 9");
        assert_eq!(elsewhere("no 'line"), "no 'line");
    }

    #[test]
    fn what_is_no_line_has_no_words() {
        for wrong in ["'", "\"", "$'", "$'\\", "$'\\z'", "$'\\9'", "$'\\777'", "\\"] {
            assert_eq!(words(wrong), None, "{wrong}");
        }
        assert_eq!(words(" "), Some(Vec::new()));
    }

    /// The words of a line, as `bash` reads them.
    fn as_bash_reads(line: &str) -> Vec<OsString> {
        let script = format!("printf '%s\\0' {line}");
        let shell = std::process::Command::new("bash").arg("-c").arg(script).output();
        let printed = shell.expect("a shell").stdout;
        let words: Vec<&[u8]> = printed.split(|byte| *byte == 0).collect();
        bytes(&words[..words.len() - 1])
    }

    proptest! {
        #[test]
        fn any_words_are_read_back(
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
        fn a_shell_reads_the_same_words(
            words in prop::collection::vec("[ -~\n\u{e9}\u{202e}]{0,8}", 1..4)
        ) {
            let words: Vec<OsString> = words.into_iter().map(OsString::from).collect();
            prop_assert_eq!(as_bash_reads(&line(&words)), words);
        }
    }
}
