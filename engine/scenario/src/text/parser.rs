//! Parses the words of one setting or event in a scenario's text.

use super::ParseError;
use crate::MAX_UNTIL;
use crate::event::{
    Access, Action, Back, Event, Holds, MAX_DRIFT_PERCENT, MAX_SAVES, Messages, Millis, Trigger,
    Victim,
};
use crate::stall::{self, Stall};

/// A parser for one semicolon-separated part of a scenario, which is a setting or an event.
pub(super) struct PartParser<'a> {
    part: &'a str,
    words: std::iter::Peekable<std::str::SplitWhitespace<'a>>,
}

const EXPECTED_ACTION: &str = "one of the actions `submit`, `read`, `write`, `crash`, `restart`, \
    `start`, `disconnect`, `connect`, `partition`, `cut`, `heal`, `hold`, `release`, `discard`, \
    `pause`, `resume`, `clock`, `stall` or `wait`";
pub(super) const EXPECTED_VICTIM: &str = "a server number, or one of the words `leader`, `others`, \
    `all`, `candidate`, `voter`, `refuser`, `follower`, `winner`, `entry-refuser`, \
    `repaired-follower` or `snapshot-installer`";
const EXPECTED_TRIGGER: &str = "one of the words `candidate`, `voter`, `refuser`, `follower`, \
    `winner`, `entry-refuser`, `repaired-follower` or `snapshot-installer`";
pub(super) const SAVER_KEYWORD: &str = "saver";
const EXPECTED_ENDPOINT: &str = "a server number, `leader`, or a client such as `c0`";
const EXPECTED_CLIENT: &str = "a client such as `c0`, or the word `clients` for all clients";
const EXPECTED_SERVER_OR_ALL: &str = "a server number or `all`";
const EXPECTED_SECONDS: &str = "a time in seconds with at most three decimal places";

impl<'a> PartParser<'a> {
    pub(super) fn new(part: &'a str) -> Self {
        Self { part, words: part.split_whitespace().peekable() }
    }

    pub(super) fn invalid_word(&self, word: &str, expected: &str) -> ParseError {
        let (part, expected) = (self.part.to_owned(), expected.to_owned());
        ParseError::Word { word: word.to_owned(), part, expected }
    }

    pub(super) fn next_word(&mut self, expected: &str) -> Result<&'a str, ParseError> {
        self.words.next().ok_or_else(|| ParseError::Missing {
            part: self.part.to_owned(),
            expected: expected.to_owned(),
        })
    }

    pub(super) fn expect_end(&mut self) -> Result<(), ParseError> {
        self.words
            .next()
            .map_or(Ok(()), |word| Err(self.invalid_word(word, "`;` or the end of the scenario")))
    }

    /// Parses a number from 1 to `max`.
    pub(super) fn parse_number(&mut self, max: usize) -> Result<usize, ParseError> {
        let expected = format!("a number from 1 to {max}");
        let word = self.next_word(&expected)?;
        let number = word.parse().ok().filter(|number| (1..=max).contains(number));
        number.ok_or_else(|| self.invalid_word(word, &expected))
    }

    /// Parses the name of a contract or a method.
    pub(super) fn parse_name(&mut self, expected: &str) -> Result<String, ParseError> {
        let word = self.next_word(expected)?;
        let is_name =
            word.chars().all(|character| character.is_alphanumeric() || "-_.".contains(character));
        if is_name { Ok(word.to_owned()) } else { Err(self.invalid_word(word, expected)) }
    }

    /// Consumes the next word if it equals `word`. Returns whether the word was consumed.
    fn consume_word(&mut self, word: &str) -> bool {
        self.words.next_if_eq(&word).is_some()
    }

    /// Parses a keyword that must be listed in `words`, and returns the value that is paired with
    /// it.
    fn parse_keyword<T: Copy>(&mut self, words: &[(&str, T)]) -> Result<T, ParseError> {
        let expected: Vec<String> = words.iter().map(|(word, _)| format!("`{word}`")).collect();
        let expected = expected.join(" or ");
        let word = self.next_word(&expected)?;
        let meaning =
            words.iter().find(|(keyword, _)| *keyword == word).map(|(_, meaning)| *meaning);
        meaning.ok_or_else(|| self.invalid_word(word, &expected))
    }

    pub(super) fn parse_duration(&mut self) -> Result<Millis, ParseError> {
        self.parse_duration_up_to(MAX_UNTIL, "8s")
    }

    fn parse_duration_up_to(&mut self, max: Millis, example: &str) -> Result<Millis, ParseError> {
        let expected = format!("{EXPECTED_SECONDS}, such as `{example}` (the maximum is {max} s)");
        let word = self.next_word(&expected)?;
        let time = parse_seconds(word.trim_suffix('s'));
        time.filter(|time| *time <= max).ok_or_else(|| self.invalid_word(word, &expected))
    }

    pub(super) fn parse_with_unit(&mut self, unit: &str, max: u32) -> Result<u32, ParseError> {
        let expected =
            format!("an integer from 0 to {max} followed by `{unit}`, such as `5{unit}`");
        let word = self.next_word(&expected)?;
        let value = word.strip_suffix(unit).and_then(|digits| digits.parse().ok());
        value.filter(|value| *value <= max).ok_or_else(|| self.invalid_word(word, &expected))
    }

    pub(super) fn parse_event(&mut self) -> Result<Event, ParseError> {
        let word = self.next_word(EXPECTED_SECONDS)?;
        let at = parse_seconds(word).ok_or_else(|| self.invalid_word(word, EXPECTED_SECONDS))?;
        let verb = self.next_word(EXPECTED_ACTION)?;
        let action = match verb {
            "submit" => self.parse_submit()?,
            "crash" | "restart" if self.words.next_if_eq(&SAVER_KEYWORD).is_some() => {
                Action::CrashAfterSave { nth: self.parse_nth_save()?, restarts: verb == "restart" }
            }
            "crash" => Action::Crash(self.parse_victim()?),
            "restart" => Action::Restart(self.parse_victim()?),
            "disconnect" => Action::Disconnect(self.parse_victim()?),
            "start" => Action::Start(self.parse_recovery_target()?),
            "connect" => Action::Connect(self.parse_recovery_target()?),
            "partition" => Action::Partition(self.parse_groups()?),
            "cut" => self.parse_cut()?,
            "heal" => Action::Heal,
            "read" => self.parse_call(Access::Read)?,
            "write" => self.parse_call(Access::Write)?,
            "hold" => Action::Hold(self.parse_message_filter()?),
            "release" => Action::Release(self.parse_holds()),
            "discard" => Action::Discard(self.parse_holds()),
            "pause" => Action::Pause(self.parse_victim()?),
            "resume" => Action::Resume(self.parse_recovery_target()?),
            "clock" => Action::Drift(self.parse_victim()?, self.parse_drift()?),
            "stall" => Action::Stall(self.parse_stall()?),
            "wait" => Action::Wait(self.parse_awaited_trigger()?),
            _ => return Err(self.invalid_word(verb, EXPECTED_ACTION)),
        };
        Ok(Event { at, action })
    }

    fn parse_submit(&mut self) -> Result<Action, ParseError> {
        let to = match self.words.next_if(|word| !word.starts_with('x') || is_role(word)) {
            Some(word) => {
                victim_from_word(word).ok_or_else(|| self.invalid_word(word, EXPECTED_VICTIM))?
            }
            None => Victim::Leader,
        };
        Ok(Action::Submit { to, count: self.parse_count()? })
    }

    fn parse_call(&mut self, access: Access) -> Result<Action, ParseError> {
        let word = self.next_word(EXPECTED_CLIENT)?;
        let client = if word == "clients" { Some(Victim::Clients) } else { client_from_word(word) };
        let client = client.ok_or_else(|| self.invalid_word(word, EXPECTED_CLIENT))?;
        Ok(Action::Call { client, access, count: self.parse_count()? })
    }

    /// Parses an optional repeat count such as `x3`. Returns 1 if there is no count.
    fn parse_count(&mut self) -> Result<u32, ParseError> {
        let Some(word) = self.words.next_if(|word| word.starts_with('x')) else { return Ok(1) };
        let count = word[1..].parse().ok().filter(|count| (1..=1000).contains(count));
        count.ok_or_else(|| self.invalid_word(word, "a repeat count from `x1` to `x1000`"))
    }

    fn parse_message_filter(&mut self) -> Result<Messages, ParseError> {
        let are_replies = self.parse_keyword(&[("requests", false), ("replies", true)])?;
        let mut messages = Messages { are_replies, ..Messages::default() };
        let expected = "`of METHOD`, `from SENDER`, `to RECEIVER` or `for SECONDS`. Each of these \
                        options may appear only once";
        while let Some(word) = self.words.next() {
            match word {
                "of" if messages.method.is_none() => {
                    messages.method =
                        Some(self.parse_name("an RPC method name, such as `InstallSnapshot`")?);
                }
                "from" if messages.from.is_none() => messages.from = Some(self.parse_endpoint()?),
                "to" if messages.to.is_none() => messages.to = Some(self.parse_endpoint()?),
                "for" if messages.during.is_none() => {
                    messages.during = Some(self.parse_duration()?);
                }
                _ => return Err(self.invalid_word(word, expected)),
            }
        }
        Ok(messages)
    }

    /// Parses the words after `stall`, such as `at src/raft.rs:73 up to 0.5s`.
    pub(super) fn parse_stall(&mut self) -> Result<Stall, ParseError> {
        let mut place = None;
        let mut max_duration = None;
        while let Some(word) = self.words.next() {
            match word {
                "at" if place.is_none() => place = Some(self.parse_place()?),
                "up" if max_duration.is_none() => {
                    self.parse_keyword(&[("to", ())])?;
                    max_duration = Some(self.parse_duration_up_to(stall::MAX_DURATION, "0.5s")?);
                }
                _ => {
                    let expected = "`at FILE:LINE` or `up to SECONDS`. Each of these options may \
                                    appear only once";
                    return Err(self.invalid_word(word, expected));
                }
            }
        }
        Ok(Stall { place, max_duration: max_duration.unwrap_or(stall::DEFAULT_DURATION) })
    }

    fn parse_place(&mut self) -> Result<String, ParseError> {
        let expected = "a file and a line number, such as `src/raft.rs:73`";
        let word = self.next_word(expected)?;
        stall::parse_place(word).ok_or_else(|| self.invalid_word(word, expected))
    }

    fn parse_holds(&mut self) -> Holds {
        if self.consume_word("all") { Holds::All } else { Holds::Oldest }
    }

    fn parse_drift(&mut self) -> Result<i32, ParseError> {
        let max = MAX_DRIFT_PERCENT;
        let expected = format!("a clock drift from `-{max}%` to `+{max}%`");
        let word = self.next_word(&expected)?;
        let percent = word.strip_suffix('%').and_then(|digits| digits.parse().ok());
        percent
            .filter(|drift| (-max..=max).contains(drift))
            .ok_or_else(|| self.invalid_word(word, &expected))
    }

    fn parse_nth_save(&mut self) -> Result<u32, ParseError> {
        let Some(word) = self.words.next() else { return Ok(1) };
        let nth = word.parse().ok().filter(|nth| (1..=MAX_SAVES).contains(nth));
        nth.ok_or_else(|| {
            self.invalid_word(
                word,
                &format!(
                    "a number from 1 to {MAX_SAVES}, which is how many times the server saves its \
                     state before the crash"
                ),
            )
        })
    }

    /// Parses the words after `wait`, such as `for voter`.
    fn parse_awaited_trigger(&mut self) -> Result<Trigger, ParseError> {
        self.consume_word("for");
        let word = self.next_word(EXPECTED_TRIGGER)?;
        Trigger::from_word(word).ok_or_else(|| self.invalid_word(word, EXPECTED_TRIGGER))
    }

    fn parse_victim(&mut self) -> Result<Victim, ParseError> {
        let word = self.next_word(EXPECTED_VICTIM)?;
        victim_from_word(word).ok_or_else(|| self.invalid_word(word, EXPECTED_VICTIM))
    }

    /// Parses a word that refers to the leader, to a server by its index, to a client, or to a role
    /// that the lab defines.
    fn parse_endpoint(&mut self) -> Result<Victim, ParseError> {
        let word = self.next_word(EXPECTED_ENDPOINT)?;
        let endpoint = victim_from_word(word).filter(|target| {
            matches!(target, Victim::Leader | Victim::Server(_) | Victim::Role(_))
        });
        endpoint
            .or_else(|| client_from_word(word))
            .ok_or_else(|| self.invalid_word(word, EXPECTED_ENDPOINT))
    }

    fn parse_recovery_target(&mut self) -> Result<Back, ParseError> {
        let Some(word) = self.words.next() else {
            return Ok(Back::Longest);
        };
        match word {
            "all" => Ok(Back::All),
            _ => word
                .parse()
                .map(Back::Server)
                .map_err(|_| self.invalid_word(word, EXPECTED_SERVER_OR_ALL)),
        }
    }

    fn parse_groups(&mut self) -> Result<Vec<Vec<Victim>>, ParseError> {
        let mut groups = vec![vec![self.parse_endpoint()?]];
        while self.words.peek().is_some() {
            if self.words.next_if_eq(&"|").is_some() {
                groups.push(vec![self.parse_endpoint()?]);
            } else if let (Some(group), endpoint) = (groups.last_mut(), self.parse_endpoint()?) {
                group.push(endpoint);
            }
        }
        Ok(groups)
    }

    fn parse_cut(&mut self) -> Result<Action, ParseError> {
        let from = self.parse_endpoint()?;
        let is_both_ways = self.parse_keyword(&[("to", false), ("and", true)])?;
        let to = self.parse_endpoint()?;
        if is_both_ways {
            return Ok(Action::CutBothWays(from, to));
        }
        if self.consume_word("with") {
            self.parse_keyword(&[("replies", ())])?;
            return Ok(Action::CutWithReplies { from, to });
        }
        Ok(Action::Cut { from, to })
    }
}

fn client_from_word(word: &str) -> Option<Victim> {
    word.strip_prefix('c')?.parse().ok().map(Victim::Client)
}

/// Returns whether `word` is a valid name for a lab's role.
///
/// A role name starts with a lowercase letter and contains only the letters a to z, digits and
/// hyphens. It must not have another meaning in a scenario.
pub fn is_role(word: &str) -> bool {
    let is_plain = |character: char| {
        character.is_ascii_lowercase() || character.is_ascii_digit() || character == '-'
    };
    let is_taken = ["leader", "others", "all", "clients", SAVER_KEYWORD].contains(&word)
        || Trigger::from_word(word).is_some()
        || word.strip_prefix(['c', 'x']).is_some_and(|rest| rest.parse::<i64>().is_ok());
    word.starts_with(|character: char| character.is_ascii_lowercase())
        && word.chars().all(is_plain)
        && !is_taken
}

fn victim_from_word(word: &str) -> Option<Victim> {
    match word {
        "leader" => Some(Victim::Leader),
        "others" => Some(Victim::Others),
        "all" => Some(Victim::All),
        // Leak the role name, so that `Victim` can be `Copy`. The leak is small, because a process
        // parses few scenarios.
        _ if is_role(word) => Some(Victim::Role(word.to_owned().leak())),
        _ => {
            let trigger = Trigger::from_word(word).map(Victim::Next);
            trigger.or_else(|| word.parse().ok().map(Victim::Server))
        }
    }
}

/// Parses a time in seconds with at most three decimals, such as `1`, `1.5` or `0.512`.
fn parse_seconds(text: &str) -> Option<Millis> {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, "0"));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !is_digits(whole) || !is_digits(decimals) || decimals.len() > 3 {
        return None;
    }
    let millis: u32 = format!("{decimals:0<3}").parse().ok()?;
    whole.parse::<u32>().ok()?.checked_mul(1000)?.checked_add(millis).map(Millis)
}
