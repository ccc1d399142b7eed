//! Earlier names of public items, which courses' suites may still use.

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
    pub fn did(&self, what: impl Into<String>) {
        self.record_event(what);
    }

    #[doc(hidden)]
    #[deprecated = "use `add_coverage`"]
    pub fn got_into(&self, situations: Vec<u32>) {
        self.set_coverage(situations);
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `set_context`"]
    pub fn tell(&self, account: Vec<String>) {
        self.set_context(account);
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `set_monitor`"]
    pub fn set_watchers(&self, watchers: impl Fn() -> Vec<PropertyCheck> + Send + Sync + 'static) {
        self.set_monitor(watchers);
    }

    #[doc(hidden)]
    #[deprecated = "renamed to `record_check`"]
    pub fn looked(&self, watched: PropertyCheck) {
        self.record_check(watched);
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

// A variant with fields can have no alias, so this is a type of its own.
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
            ClusterEvent::Connected(server, is) => Self::Connected(server, is),
            ClusterEvent::Reliable(is) => Self::Reliable(is),
            ClusterEvent::Reordering(is) => Self::Reordering(is),
            ClusterEvent::Saved(of, bytes) => Self::Saved(of, bytes),
            ClusterEvent::CutOff(of) => Self::CutOff(of),
            ClusterEvent::CrashedAfterSave(of) => Self::Struck(of),
            ClusterEvent::Ending(of) => Self::Ending(of),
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
    pub fn with_words(self, words: MessageFormatter) -> Self {
        self.with_formatter(words)
    }
}

impl<S: Servers, W: Workload> Player<'_, S, W> {
    #[doc(hidden)]
    #[deprecated = "renamed to `record_event`"]
    pub fn tell(&self, what: &str) {
        self.record_event(what);
    }
}
