//! Finds the events that the text of a failure cites, so that the page can link to them.
//!
//! A text cites an event by its time (`at 1.25 s`), by a phrase (`server 2 crashed`), or by both.
//! The links are only a convenience. A citation that is not recognized stays plain text.

mod phrases;
mod search;
#[cfg(test)]
mod tests;
mod times;

use std::ops::Range;

use serde::Serialize;

use crate::timeline::Timeline;
use search::{EventSearch, Subject, Target};

/// Maximum number of bytes between a phrase and the time that follows it in the same clause.
const MAX_PHRASE_TIME_GAP: usize = 24;

/// A piece of a line of text, which may be a link into the timeline.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Segment {
    text: String,
    target: Option<Target>,
}

/// A line of text, split into segments.
pub(super) type LinkedLine = Vec<Segment>;

/// A range of bytes in a line, and the place in the timeline that the range cites.
type Link = (Range<usize>, Target);

/// Links the lines of one failure to the failure's timeline. Without a timeline, it adds no links.
pub(super) struct Linker<'a>(Option<EventSearch<'a>>);

impl<'a> Linker<'a> {
    pub(super) fn new(timeline: Option<&'a Timeline>) -> Self {
        Self(timeline.map(EventSearch::new))
    }

    /// Links the citations in `line`, which must be sanitized. Link the details before the message,
    /// because their times tell which event a phrase in the message means.
    pub(super) fn link(&mut self, line: &str) -> LinkedLine {
        split_line(line, self.0.as_mut().map_or_default(|search| find_links(line, search)))
    }
}

/// Returns the links of `line` in any order. They may overlap.
fn find_links(line: &str, search: &mut EventSearch<'_>) -> Vec<Link> {
    let mut phrases = phrases::find(line);
    let mut links = Vec::new();
    for time in times::find(line) {
        let gap = |phrase: &Range<usize>| line.get(phrase.end..time.range.start);
        let position = if time.starts_line {
            let start = line.len() - line[time.range.end..].trim_start().len();
            phrases.iter().position(|phrase| phrase.range.start == start)
        } else {
            phrases.iter().rposition(|phrase| gap(&phrase.range).is_some_and(joins_phrase_and_time))
        };
        let phrase = position.map(|position| phrases.remove(position));
        let nearest = |noun| {
            let before = phrases::named_ids(noun, &line[..time.range.start]).last();
            before.or_else(|| phrases::named_ids(noun, line).next().filter(|_| time.starts_line))
        };
        let subject = Subject { server: nearest("server"), client: nearest("client") };
        let Some(target) = search.at_time(&time, phrase.as_ref(), subject) else { continue };
        let other = phrase.map_or(time.range.clone(), |phrase| phrase.range);
        links.push((time.range.start.min(other.start)..time.range.end.max(other.end), target));
        if time.starts_line {
            // The rest of such a line describes the same event.
            phrases.clear();
        }
    }
    for phrase in phrases {
        links.extend(search.by_phrase(&phrase).map(|target| (phrase.range, target)));
    }
    links
}

fn joins_phrase_and_time(gap: &str) -> bool {
    gap.len() <= MAX_PHRASE_TIME_GAP && gap.ends_with(" at ") && !gap.contains(['.', ',', ';'])
}

/// Splits `line` at `links`. Drops each link that overlaps an earlier link or a backtick span.
fn split_line(line: &str, mut links: Vec<Link>) -> LinkedLine {
    links.sort_by_key(|(range, _)| range.start);
    let is_in_code = |position: usize| line[..position].matches('`').count() % 2 == 1;
    let mut segments = Vec::new();
    let mut done = 0;
    for (range, target) in links {
        if range.start < done || is_in_code(range.start) || is_in_code(range.end) {
            continue;
        }
        segments.push(Segment { text: line[done..range.start].to_owned(), target: None });
        done = range.end;
        segments.push(Segment { text: line[range].to_owned(), target: Some(target) });
    }
    segments.push(Segment { text: line[done..].to_owned(), target: None });
    segments
}
