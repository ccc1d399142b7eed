//! Earlier names of public items, which courses' suites may still use.

use std::sync::Arc;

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
