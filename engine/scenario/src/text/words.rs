//! Reads the words of one setting or event.

use super::ParseError;
use crate::MAX_UNTIL;
use crate::event::{
    Access, Action, Back, Event, Holds, MAX_DRIFT_PERCENT, MAX_SAVES, Messages, Millis, Trigger,
    Victim,
};

/// The words of one part.
pub(super) struct Words<'a> {
    part: &'a str,
    words: std::iter::Peekable<std::str::SplitWhitespace<'a>>,
}

const EVENTS: &str = "`submit`, `read`, `write`, `crash`, `restart`, `start`, `disconnect`, \
                      `connect`, `partition`, `cut`, `heal`, `hold`, `release`, `discard`, \
                      `pause`, `resume` or `clock`";
pub(super) const WHOM: &str = "the number of a server, `leader`, `others`, `all`, `candidate`, \
                               `voter`, `refuser`, `follower` or `winner`";
pub(super) const SAVER: &str = "saver";
const ONE: &str = "the number of a server, `leader`, or a client such as `c0`";
const CLIENT: &str = "a client such as `c0`, or `clients`";
const BACK: &str = "the number of a server or `all`";
const SECONDS: &str = "seconds with at most three decimals";

impl<'a> Words<'a> {
    pub(super) fn new(part: &'a str) -> Self {
        Self { part, words: part.split_whitespace().peekable() }
    }

    pub(super) fn wrong(&self, word: &str, expected: &str) -> ParseError {
        let (part, expected) = (self.part.to_owned(), expected.to_owned());
        ParseError::Word { word: word.to_owned(), part, expected }
    }

    pub(super) fn next(&mut self, expected: &str) -> Result<&'a str, ParseError> {
        self.words.next().ok_or_else(|| ParseError::Missing {
            part: self.part.to_owned(),
            expected: expected.to_owned(),
        })
    }

    pub(super) fn end(&mut self) -> Result<(), ParseError> {
        self.words.next().map_or(Ok(()), |word| Err(self.wrong(word, "nothing more")))
    }

    /// A number from 1 to `most`.
    pub(super) fn number(&mut self, most: usize) -> Result<usize, ParseError> {
        let expected = format!("a number from 1 to {most}");
        let word = self.next(&expected)?;
        let number = word.parse().ok().filter(|number| (1..=most).contains(number));
        number.ok_or_else(|| self.wrong(word, &expected))
    }

    /// The name of a contract or a method.
    pub(super) fn name(&mut self, expected: &str) -> Result<String, ParseError> {
        let word = self.next(expected)?;
        let is_name = word.chars().all(|it| it.is_alphanumeric() || "-_.".contains(it));
        if is_name { Ok(word.to_owned()) } else { Err(self.wrong(word, expected)) }
    }

    /// Takes the next word if it is `word`, and says whether it was.
    fn has(&mut self, word: &str) -> bool {
        self.words.next_if_eq(&word).is_some()
    }

    /// The meaning of the next word, which must be one of `words`.
    fn one_of<T: Copy>(&mut self, words: &[(&str, T)]) -> Result<T, ParseError> {
        let expected: Vec<String> = words.iter().map(|(word, _)| format!("`{word}`")).collect();
        let expected = expected.join(" or ");
        let word = self.next(&expected)?;
        let meaning = words.iter().find(|(known, _)| *known == word).map(|(_, meaning)| *meaning);
        meaning.ok_or_else(|| self.wrong(word, &expected))
    }

    pub(super) fn until(&mut self) -> Result<Millis, ParseError> {
        let expected = format!("{SECONDS}, up to {MAX_UNTIL}: `8s`");
        let word = self.next(&expected)?;
        let time = seconds(word.strip_suffix('s').unwrap_or(word));
        time.filter(|time| *time <= MAX_UNTIL).ok_or_else(|| self.wrong(word, &expected))
    }

    pub(super) fn figure(&mut self, unit: &str, most: u32) -> Result<u32, ParseError> {
        let expected = format!("a whole number from 0 to {most} with its unit: `5{unit}`");
        let word = self.next(&expected)?;
        let figure = word.strip_suffix(unit).and_then(|digits| digits.parse().ok());
        figure.filter(|figure| *figure <= most).ok_or_else(|| self.wrong(word, &expected))
    }

    pub(super) fn event(&mut self) -> Result<Event, ParseError> {
        let word = self.next(SECONDS)?;
        let at = seconds(word).ok_or_else(|| self.wrong(word, SECONDS))?;
        let verb = self.next(EVENTS)?;
        let action = match verb {
            "submit" => self.submit()?,
            "crash" | "restart" if self.words.next_if_eq(&SAVER).is_some() => {
                Action::CrashAfterSave { nth: self.nth_save()?, restarts: verb == "restart" }
            }
            "crash" => Action::Crash(self.victim()?),
            "restart" => Action::Restart(self.victim()?),
            "disconnect" => Action::Disconnect(self.victim()?),
            "start" => Action::Start(self.back()?),
            "connect" => Action::Connect(self.back()?),
            "partition" => Action::Partition(self.groups()?),
            "cut" => self.cut()?,
            "heal" => Action::Heal,
            "read" => self.call(Access::Read)?,
            "write" => self.call(Access::Write)?,
            "hold" => Action::Hold(self.messages()?),
            "release" => Action::Release(self.holds()),
            "discard" => Action::Discard(self.holds()),
            "pause" => Action::Pause(self.victim()?),
            "resume" => Action::Resume(self.back()?),
            "clock" => Action::Drift(self.victim()?, self.drift()?),
            _ => return Err(self.wrong(verb, EVENTS)),
        };
        Ok(Event { at, action })
    }

    fn submit(&mut self) -> Result<Action, ParseError> {
        let to = match self.words.next_if(|word| !word.starts_with('x') || is_role(word)) {
            Some(word) => victim(word).ok_or_else(|| self.wrong(word, WHOM))?,
            None => Victim::Leader,
        };
        Ok(Action::Submit { to, count: self.count()? })
    }

    fn call(&mut self, access: Access) -> Result<Action, ParseError> {
        let word = self.next(CLIENT)?;
        let client = if word == "clients" { Some(Victim::Clients) } else { client(word) };
        let client = client.ok_or_else(|| self.wrong(word, CLIENT))?;
        Ok(Action::Call { client, access, count: self.count()? })
    }

    /// `x3`; 1 if there is none.
    fn count(&mut self) -> Result<u32, ParseError> {
        let Some(word) = self.words.next_if(|word| word.starts_with('x')) else { return Ok(1) };
        let count = word[1..].parse().ok().filter(|count| (1..=1000).contains(count));
        count.ok_or_else(|| self.wrong(word, "how often, from `x1` to `x1000`"))
    }

    fn messages(&mut self) -> Result<Messages, ParseError> {
        let are_replies = self.one_of(&[("requests", false), ("replies", true)])?;
        let mut messages = Messages { are_replies, ..Messages::default() };
        let expected = "`of METHOD`, `from SENDER`, `to RECEIVER` or `for SECONDS`, each once";
        while let Some(word) = self.words.next() {
            match word {
                "of" if messages.method.is_none() => {
                    messages.method = Some(self.name("a method: `InstallSnapshot`")?);
                }
                "from" if messages.from.is_none() => messages.from = Some(self.one()?),
                "to" if messages.to.is_none() => messages.to = Some(self.one()?),
                "for" if messages.during.is_none() => messages.during = Some(self.until()?),
                _ => return Err(self.wrong(word, expected)),
            }
        }
        Ok(messages)
    }

    fn holds(&mut self) -> Holds {
        if self.has("all") { Holds::All } else { Holds::Oldest }
    }

    fn drift(&mut self) -> Result<i32, ParseError> {
        let most = MAX_DRIFT_PERCENT;
        let expected = format!("a drift from `-{most}%` to `+{most}%`");
        let word = self.next(&expected)?;
        let percent = word.strip_suffix('%').and_then(|digits| digits.parse().ok());
        percent.filter(|it| (-most..=most).contains(it)).ok_or_else(|| self.wrong(word, &expected))
    }

    fn nth_save(&mut self) -> Result<u32, ParseError> {
        let Some(word) = self.words.next() else { return Ok(1) };
        let nth = word.parse().ok().filter(|nth| (1..=MAX_SAVES).contains(nth));
        nth.ok_or_else(|| self.wrong(word, &format!("the number of a save, from 1 to {MAX_SAVES}")))
    }

    fn victim(&mut self) -> Result<Victim, ParseError> {
        let word = self.next(WHOM)?;
        victim(word).ok_or_else(|| self.wrong(word, WHOM))
    }

    /// A single server, a client or a role.
    fn one(&mut self) -> Result<Victim, ParseError> {
        let word = self.next(ONE)?;
        let one = victim(word)
            .filter(|it| matches!(it, Victim::Leader | Victim::Server(_) | Victim::Role(_)));
        one.or_else(|| client(word)).ok_or_else(|| self.wrong(word, ONE))
    }

    fn back(&mut self) -> Result<Back, ParseError> {
        let Some(word) = self.words.next() else {
            return Ok(Back::Longest);
        };
        match word {
            "all" => Ok(Back::All),
            _ => word.parse().map(Back::Server).map_err(|_| self.wrong(word, BACK)),
        }
    }

    fn groups(&mut self) -> Result<Vec<Vec<Victim>>, ParseError> {
        let mut groups = vec![vec![self.one()?]];
        while self.words.peek().is_some() {
            if self.words.next_if_eq(&"|").is_some() {
                groups.push(vec![self.one()?]);
            } else if let (Some(group), one) = (groups.last_mut(), self.one()?) {
                group.push(one);
            }
        }
        Ok(groups)
    }

    fn cut(&mut self) -> Result<Action, ParseError> {
        let from = self.one()?;
        let is_both_ways = self.one_of(&[("to", false), ("and", true)])?;
        let to = self.one()?;
        if is_both_ways {
            return Ok(Action::CutBothWays(from, to));
        }
        if self.has("with") {
            self.one_of(&[("replies", ())])?;
            return Ok(Action::CutWithReplies { from, to });
        }
        Ok(Action::Cut { from, to })
    }
}

fn client(word: &str) -> Option<Victim> {
    word.strip_prefix('c')?.parse().ok().map(Victim::Client)
}

/// Whether a lab can call a role `word`: it has a to z, digits and hyphens, begins with a letter,
/// and has no other meaning in a scenario.
pub fn is_role(word: &str) -> bool {
    let is_plain = |it: char| it.is_ascii_lowercase() || it.is_ascii_digit() || it == '-';
    let is_taken = ["leader", "others", "all", "clients", SAVER].contains(&word)
        || Trigger::ALL.iter().any(|trigger| trigger.who() == word)
        || word.strip_prefix(['c', 'x']).is_some_and(|rest| rest.parse::<i64>().is_ok());
    word.starts_with(|it: char| it.is_ascii_lowercase()) && word.chars().all(is_plain) && !is_taken
}

fn victim(word: &str) -> Option<Victim> {
    match word {
        "leader" => Some(Victim::Leader),
        "others" => Some(Victim::Others),
        "all" => Some(Victim::All),
        // A process reads few scenarios, and a victim stays `Copy`.
        _ if is_role(word) => Some(Victim::Role(word.to_owned().leak())),
        _ => {
            let trigger =
                Trigger::ALL.into_iter().find(|trigger| trigger.who() == word).map(Victim::Next);
            trigger.or_else(|| word.parse().ok().map(Victim::Server))
        }
    }
}

/// "1", "1.5", "0.512".
fn seconds(text: &str) -> Option<Millis> {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, "0"));
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
    if !digits(whole) || !digits(decimals) || decimals.len() > 3 {
        return None;
    }
    let millis: u32 = format!("{decimals:0<3}").parse().ok()?;
    whole.parse::<u32>().ok()?.checked_mul(1000)?.checked_add(millis).map(Millis)
}
