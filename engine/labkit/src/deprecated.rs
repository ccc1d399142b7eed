//! Defines the deprecated names of public items, which the suites of courses may still use.

#![allow(deprecated, reason = "they are defined here")]

use std::sync::Arc;

use crate::cluster::{
    Cluster, ClusterEvent, Incarnation, MessageFormatter, Objects, ServerId, Servers, StartContext,
};
use crate::player::{Player, Workload};
use crate::{Context, Limit, PropertyCheck, SharedTimeLimit, Suite, Test, threads};

#[doc(hidden)]
#[deprecated = "renamed to `PropertyCheck`"]
pub type Watched = PropertyCheck;

#[doc(hidden)]
#[deprecated = "renamed to `SharedTimeLimit`"]
pub type Together = SharedTimeLimit;

#[doc(hidden)]
#[deprecated = "renamed to `run_concurrently`"]
pub fn at_once<T, N, J>(jobs: impl IntoIterator<Item = (N, J)>) -> Vec<T>
where
    T: Send + 'static,
    N: Into<Arc<str>>,
    J: FnOnce() -> T + Send + 'static,
{
    threads::run_concurrently(jobs)
}

impl Suite {
    #[doc(hidden)]
    #[deprecated = "renamed to `DEFAULT`"]
    pub const USUAL: Self = Self::DEFAULT;
}

impl Test {
    #[doc(hidden)]
    #[deprecated = "renamed to `DEFAULT`"]
    pub const USUAL: Self = Self::DEFAULT;
}

impl Limit {
    #[doc(hidden)]
    #[deprecated = "renamed to `configured`"]
    pub fn own(&self) -> Option<f64> {
        self.configured()
    }
}

impl Context {
    #[doc(hidden)]
    #[deprecated = "renamed to `record_event`"]
    pub fn did(&self, event: impl Into<String>) {
        self.record_event(event);
    }

    #[doc(hidden)]
    #[deprecated = "use `add_coverage`"]
    pub fn got_into(&self, situations: Vec<u32>) {
        self.set_coverage(situations);
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `set_context`"]
    pub fn tell(&self, lines: Vec<String>) {
        self.set_context(lines);
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `set_monitor`"]
    pub fn set_watchers(&self, monitor: impl Fn() -> Vec<PropertyCheck> + Send + Sync + 'static) {
        self.set_monitor(monitor);
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `record_check`"]
    pub fn looked(&self, check: PropertyCheck) {
        self.record_check(check);
    }
}

#[doc(hidden)]
#[deprecated = "renamed to `Incarnation`"]
pub type Life = Incarnation;

#[doc(hidden)]
#[deprecated = "renamed to `StartContext`"]
pub type Birth = StartContext;

#[doc(hidden)]
#[deprecated = "renamed to `MessageFormatter`"]
pub type Words = MessageFormatter;

// `Change` is a separate enum instead of an alias of `ClusterEvent`, because a renamed variant with
// fields cannot have an alias.
#[doc(hidden)]
#[deprecated = "renamed to `ClusterEvent`"]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    Connected(ServerId, bool),
    Reliable(bool),
    Reordering(bool),
    Saved(Incarnation, usize),
    CutOff(Incarnation),
    Struck(Incarnation),
    Ending(Incarnation),
}

impl From<ClusterEvent> for Change {
    fn from(event: ClusterEvent) -> Self {
        match event {
            ClusterEvent::Connected(server, is_connected) => Self::Connected(server, is_connected),
            ClusterEvent::Reliable(is_on) => Self::Reliable(is_on),
            ClusterEvent::Reordering(is_on) => Self::Reordering(is_on),
            ClusterEvent::Saved(incarnation, bytes) => Self::Saved(incarnation, bytes),
            ClusterEvent::CutOff(incarnation) => Self::CutOff(incarnation),
            ClusterEvent::CrashedAfterSave(incarnation) => Self::Struck(incarnation),
            ClusterEvent::Ending(incarnation) => Self::Ending(incarnation),
        }
    }
}

impl<S: Servers> Cluster<S> {
    #[doc(hidden)]
    #[deprecated = "renamed to `heal_links`"]
    pub fn mend(&self) {
        self.heal_links();
    }
}

impl<C: labapi::Contract> Objects<C> {
    #[must_use]
    #[doc(hidden)]
    #[deprecated = "renamed to `with_formatter`"]
    pub fn with_words(self, formatter: MessageFormatter) -> Self {
        self.with_formatter(formatter)
    }
}

impl<S: Servers, W: Workload> Player<'_, S, W> {
    #[doc(hidden)]
    #[deprecated = "renamed to `record_event`"]
    pub fn tell(&self, event: &str) {
        self.record_event(event);
    }
}
