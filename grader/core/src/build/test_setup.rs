//! Collects the tests, limits and locks that `cargo test` needs to judge a package as `grader run`
//! does.

use std::collections::BTreeSet;

use protocol::test_setup::{TestOverrides, TestSetup};
use protocol::{Catalogue, Limits, SuiteInfo, SuiteKind};

use super::builder::RustBuilder;
use super::rust::{BuiltProgram, Host};
use super::{Harness, changes};
use crate::exit::{Result, Stop};
use crate::lab::Labs;
use crate::plan::limits::LimitRules;
use crate::plan::select::Selection;
use crate::settings::Settings;

impl RustBuilder<'_> {
    /// Returns the setup of `cargo test` for the package that was linked with `host` into
    /// `program`.
    ///
    /// # Errors
    /// Returns a usage error if `settings` refer to a suite or a test that the judge does not have.
    pub fn test_setup(
        &self,
        program: &BuiltProgram,
        host: Host,
        settings: &Settings,
    ) -> Result<TestSetup> {
        let Harness { mut catalogue, may_share_state, .. } = match host {
            Host::Node => self.isolated_harness(&program.path, program.locks.clone())?,
            Host::Judge => self.linked_harness(program)?,
        };
        // A settings file may also refer to this suite.
        catalogue.suites.push(style::suite::info(style::Rule::default_points));
        let mut adjustments = changes::apply(&mut catalogue, self.settings)?;
        let mut rules = LimitRules::new(Limits::default(), settings);
        rules.set_suite_time_limit(settings.suite_time_limit);
        rules.check(&catalogue)?;
        let required_suites = required_suites(&catalogue, settings)?;
        let is_unbuilt = |id: &&String| catalogue.suites.iter().all(|suite| suite.id != **id);
        let lab_suites = Labs::built_in().iter().flat_map(|lab| &lab.starter.suites);
        let unbuilt_suites = lab_suites.filter(is_unbuilt).cloned().collect();

        let suites = catalogue.suites.into_iter().filter(|suite| suite.kind == SuiteKind::Runs);
        let suites: Vec<SuiteInfo> = suites.map(|suite| rules.apply_to_suite(suite)).collect();
        let ids = || suites.iter().flat_map(|suite| &suite.tests).map(|test| &test.id);
        if protocol::is_ci() && ids().any(|id| self.hidden_tests.is_match(id)) {
            return Err(Stop::usage(
                "the course's settings hide some tests, but `cargo test` would show these tests in \
                 the log of the CI job. Use `grader run` in this job",
            ));
        }
        let overrides = ids().map(|id| {
            let runner::Adjustment { scenario, limits } =
                adjustments.remove(id).unwrap_or_default();
            let overrides =
                TestOverrides { scenario, limits: rules.overrides(id), named_limits: limits };
            (id.clone(), overrides)
        });
        Ok(TestSetup {
            overrides: overrides.collect(),
            suites,
            required_suites,
            unbuilt_suites,
            locks: Some(program.locks.clone()),
            shares_no_state: !may_share_state,
            clock: settings.clock,
            policy: settings.policy,
            isolation: settings.isolation,
            failure_memory: None,
        })
    }
}

/// Returns the IDs of the suites that a package must pass, whether or not it implements them.
///
/// These are the suites that `grader run` selects by default, and the suites of the package's own
/// scenarios.
fn required_suites(catalogue: &Catalogue, settings: &Settings) -> Result<BTreeSet<String>> {
    let has_lab = catalogue.suites.iter().any(|suite| suite.implemented && suite.needs.is_some());
    // For a package without a lab, `cargo test` has one failing test instead of all suites.
    let suites = if has_lab || !settings.suite.is_empty() {
        Selection::new(settings.suite.clone(), &[])?.apply(catalogue)?
    } else {
        Vec::new()
    };
    let own_tests = settings.build.changes.iter().filter(|(_, change)| change.is_from_submission);
    let own_suites = own_tests.filter_map(|(id, _)| Some(id.split_once('/')?.0.to_owned()));
    Ok(suites.into_iter().map(|suite| suite.id).chain(own_suites).collect())
}
