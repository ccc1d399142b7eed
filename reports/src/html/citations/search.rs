//! Searches a timeline for the event or the operation that a citation means.

use std::ops::Range;

use serde::Serialize;

use super::phrases::Phrase;
use super::times::CitedTime;
use crate::timeline::{Kind, Timeline};

/// Maximum distance between a cited time and the event that its phrase describes, in addition to
/// the rounding error. A crash during a save enters the trace a few scheduler steps after the save.
const MAX_PHRASE_DISTANCE_US: u64 = 1000;
/// Maximum distance between a time without a phrase and its event. A time that is rounded more
/// coarsely could mean any of many events.
const MAX_TIME_DISTANCE_US: u64 = 500;

/// The place in a timeline that a link selects. A link to a mere moment has neither an event nor an
/// operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Target {
    pub(super) at_us: u64,
    /// Index into the timeline's events.
    pub(super) event: Option<usize>,
    /// Index into the timeline's operations.
    pub(super) operation: Option<usize>,
    /// Whether the text states the time. The timeline starts with a view of such citations.
    pub(super) is_timed: bool,
}

/// The server and the client that a text names next to a time.
#[derive(Clone, Copy)]
pub(super) struct Subject {
    pub(super) server: Option<i32>,
    pub(super) client: Option<i32>,
}

/// Finds the targets of the citations of one failure.
pub(super) struct EventSearch<'a> {
    timeline: &'a Timeline,
    times_us: Vec<u64>,
    /// The events that the failure has cited with their time so far.
    timed_events: Vec<usize>,
}

impl<'a> EventSearch<'a> {
    pub(super) fn new(timeline: &'a Timeline) -> Self {
        let times_us = timeline.events.after_us.iter().scan(timeline.start_us, |now, after_us| {
            *now = now.saturating_add(*after_us);
            Some(*now)
        });
        Self { timeline, times_us: times_us.collect(), timed_events: Vec::new() }
    }

    /// Returns the target of `time`, or `None` if the timeline does not cover that time. `phrase`
    /// describes the event.
    pub(super) fn at_time(
        &mut self,
        time: &CitedTime,
        phrase: Option<&Phrase>,
        Subject { server, client }: Subject,
    ) -> Option<Target> {
        let &Timeline { start_us, end_us, is_in_lines, .. } = self.timeline;
        let covered = start_us..=end_us.saturating_add(time.rounding_us);
        if time.is_line_number != is_in_lines || !covered.contains(&time.at_us) {
            return None;
        }
        let at_us = time.at_us.min(end_us);
        let target = Target { at_us, event: None, operation: None, is_timed: true };
        let described = phrase.and_then(|phrase| {
            let nearby = self.events_near(at_us, time.rounding_us + MAX_PHRASE_DISTANCE_US);
            self.best_match(phrase, nearby, |event| self.times_us[event].abs_diff(at_us))
        });
        let reach_us = time.rounding_us.min(MAX_TIME_DISTANCE_US);
        if described.is_none()
            && let Some((operation, at_us)) = self.operation_near(at_us, reach_us, client)
        {
            return Some(Target { at_us, operation: Some(operation), ..target });
        }
        let event = described.or_else(|| self.event_near(at_us, reach_us, server));
        self.timed_events.extend(event);
        Some(Target { at_us: event.map_or(at_us, |event| self.times_us[event]), event, ..target })
    }

    /// Returns the target of a phrase without a time. If several events fit, prefers the events
    /// that the failure cites with their time, and then the latest event.
    pub(super) fn by_phrase(&self, phrase: &Phrase) -> Option<Target> {
        let latest_first = |event| std::cmp::Reverse(event);
        let timed = self.best_match(phrase, self.timed_events.iter().copied(), latest_first);
        let event =
            timed.or_else(|| self.best_match(phrase, 0..self.times_us.len(), latest_first))?;
        let at_us = self.times_us[event];
        Some(Target { at_us, event: Some(event), operation: None, is_timed: false })
    }

    /// Returns the event with the lowest `rank` among the `candidates` that `phrase` describes.
    fn best_match<Rank: Ord>(
        &self,
        phrase: &Phrase,
        candidates: impl Iterator<Item = usize> + Clone,
        rank: impl Fn(usize) -> Rank,
    ) -> Option<usize> {
        let events = &self.timeline.events;
        phrase.meanings.iter().find_map(|(kinds, words)| {
            let fits = |&event: &usize| {
                let kind = events.kind[event];
                // An action of the test belongs to no server, and names its server in the text.
                kinds.contains(&kind)
                    && (kind == Kind::Driven || events.server[event] == phrase.server)
                    && contains_words(&events.texts[events.text[event] as usize], words)
            };
            candidates.clone().filter(fits).min_by_key(|event| rank(*event))
        })
    }

    fn events_near(&self, at_us: u64, reach_us: u64) -> Range<usize> {
        let first = self.times_us.partition_point(|us| *us < at_us.saturating_sub(reach_us));
        first..self.times_us.partition_point(|us| *us <= at_us + reach_us)
    }

    /// Returns the nearest event of `server` or of the test. Without a `server`, any event fits,
    /// but the test's actions are preferred.
    fn event_near(&self, at_us: u64, reach_us: u64, server: Option<i32>) -> Option<usize> {
        let events = &self.timeline.events;
        let is_action = |event: usize| events.kind[event] == Kind::Driven;
        let is_of_server = |event: usize| server == Some(events.server[event]);
        self.events_near(at_us, reach_us)
            .filter(|&event| server.is_none() || is_of_server(event) || is_action(event))
            .min_by_key(|&event| {
                (!is_of_server(event), !is_action(event), self.times_us[event].abs_diff(at_us))
            })
    }

    /// Returns the operation whose call or return is nearest to `at_us`, and the time of that call
    /// or return. Prefers the operations of `client`, and then those that prove the violation.
    fn operation_near(
        &self,
        at_us: u64,
        reach_us: u64,
        client: Option<i32>,
    ) -> Option<(usize, u64)> {
        let operations = &self.timeline.operations;
        let ends = operations.iter().enumerate().flat_map(|(index, operation)| {
            operation.to_us.into_iter().chain([operation.from_us]).map(move |us| (index, us))
        });
        ends.filter(|(_, us)| us.abs_diff(at_us) <= reach_us).min_by_key(|&(index, us)| {
            let operation = &operations[index];
            let is_of_client = i32::try_from(operation.client).ok() == client;
            (!is_of_client, !operation.is_blamed, us.abs_diff(at_us))
        })
    }
}

/// Returns whether `text` contains `words`, without further digits after a number at their end.
fn contains_words(text: &str, words: &str) -> bool {
    text.match_indices(words).any(|(start, _)| {
        !text[start + words.len()..].starts_with(|next: char| next.is_ascii_digit())
    })
}
