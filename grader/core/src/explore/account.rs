//! The report of an exploration.

use std::collections::BTreeMap;
use std::sync::Arc;

use jiff::Timestamp;
use protocol::mark::Mark;
use protocol::{Clock, Limits, Record, Request};
use reports::exploration::{
    Conclusion, Exploration, FailedRun, Part, SCHEMA, Undetermined, Violation,
};
use reports::groups::shape;
use reports::model::Warning;
use reports::units::rounded;
use reports::{Sandbox, Seed, SubmissionInfo};
use scenario::ParseError;

use super::drawn::DrawnRun;
use super::findings::{self, Ended, Findings};
use super::plan::Search;
use super::shrink::Shrunk;
use crate::lab::RAFT;
use crate::session::replay_line::{Origin, ReplayLine, ReplayTarget};
use crate::session::{EXPLORE, about};

/// Facts about an exploration besides its runs and its findings.
pub struct About<'a> {
    pub submission: SubmissionInfo,
    /// Program and settings that the runs were made with, for replay lines.
    pub origin: &'a Origin,
    /// All that the runs follow from, each under its name.
    pub terms: BTreeMap<String, String>,
    pub sandbox: Sandbox,
    pub started: Timestamp,
    /// Whether a signal ended it.
    pub interrupted: bool,
}

/// The report of what `search` brought, before anything is made smaller: a part, that it can be
/// joined with others.
pub fn account(search: &Search, about: About<'_>, mut findings: Findings) -> Exploration {
    let About { submission, origin, terms, sandbox, started, interrupted } = about;
    let (violations, lab) = (findings.violations(), search.lab);
    let suites = &lab.starter.suites;
    let suite = suites.iter().find(|suite| *suite == lab.name).or(suites.first());
    let warning = |(message, runs): (String, u64)| {
        let example = findings.examples.get(&shape(&message));
        let replay = example.map(|(drawn, _)| line(origin, drawn, Mark::default()));
        Warning { message: example.map_or(message, |(_, words)| words.clone()), runs, replay }
    };
    let found = Exploration {
        schema: SCHEMA.to_owned(),
        tool: about::tool(),
        submission,
        seed: Seed(search.seed),
        started,
        outcome: Conclusion::Undetermined,
        interrupted,
        servers: search.options.servers.clone(),
        suite: suite.filter(|_| lab.name != RAFT).cloned(),
        policy: search.policy,
        runs: findings.runs,
        commits: findings.commits,
        wall_s: rounded(findings.wall.as_secs_f64(), 6),
        virtual_s: rounded(findings.virtual_s, 6),
        mixes: findings.mixes.len() as u64,
        properties: findings.properties.listed(findings.runs - findings.undetermined),
        violations: violations.into_iter().map(|found| violation(origin, found)).collect(),
        warnings: findings.warnings.listed().into_iter().map(warning).collect(),
        undetermined: Undetermined {
            runs: findings.undetermined,
            messages: findings.unjudged.iter().map(|ended| ended.failure.to_string()).collect(),
            replay: findings.unjudged.first().map(|ended| replay(origin, ended)),
        },
        sandbox: Some(sandbox),
        part: Some(Part { shard: search.shard, terms, mixes: findings.mixes }),
    };
    Exploration { outcome: found.conclusion(), ..found }
}

/// The report of a violation, as it was found.
pub(super) fn violation(origin: &Origin, found: findings::Violation) -> Violation {
    let findings::Violation { run, runs, ended } = found;
    let found = case(origin, &ended);
    Violation { runs, run, reproduced: None, found, shrunk: None, tries: 0, shrink_s: 0.0 }
}

/// Adds the result of shrinking to the report of a violation.
pub fn add_shrunk(origin: &Origin, violation: &mut Violation, shrunk: Shrunk) {
    violation.reproduced = shrunk.reproduced;
    violation.shrunk = shrunk.smallest.map(|smallest| case(origin, &smallest));
    violation.tries = shrunk.tries;
    violation.shrink_s = rounded(shrunk.wall.as_secs_f64(), 6);
}

/// The run that a report tells of, with all of its record that the report has.
///
/// # Errors
/// When its scenario is none.
pub fn told(case: &FailedRun) -> Result<Ended, ParseError> {
    let scenario = case.scenario.parse()?;
    let drawn = DrawnRun { scenario: Arc::new(scenario), seed: case.seed.0, policy: case.policy };
    let record = case.virtual_s.map(|virtual_s| Record {
        virtual_s,
        history: case.history.clone(),
        trace_hash: case.trace_hash.clone().unwrap_or_default(),
        ..Record::passed(&Request::new(EXPLORE, drawn.seed, ""))
    });
    Ok(Ended { drawn, failure: case.failure.clone(), record })
}

fn case(origin: &Origin, ended: &Ended) -> FailedRun {
    let Ended { drawn, failure, record } = ended;
    let scenario = &drawn.scenario;
    let hash = record.as_ref().map(|record| record.trace_hash.clone());
    FailedRun {
        failure: failure.clone(),
        scenario: scenario.to_string(),
        events: scenario.events.len(),
        servers: scenario.servers,
        until_s: f64::from(scenario.until.0) / 1000.0,
        seed: Seed(drawn.seed),
        policy: drawn.policy,
        history: record.as_ref().map(|record| record.history.clone()).unwrap_or_default(),
        virtual_s: record.as_ref().map(|record| rounded(record.virtual_s, 6)),
        trace_hash: hash.filter(|hash| !hash.is_empty()),
        replay: replay(origin, ended),
    }
}

pub fn replay(origin: &Origin, ended: &Ended) -> String {
    let hash = ended.record.as_ref().map(|record| &*record.trace_hash);
    line(origin, &ended.drawn, Mark::of(hash, Some(&ended.failure)))
}

pub(super) fn line(origin: &Origin, drawn: &DrawnRun, mark: Mark) -> String {
    ReplayLine {
        origin,
        what: ReplayTarget::Scenario(&drawn.scenario),
        seed: drawn.seed,
        clock: Clock::Sim,
        policy: drawn.policy,
        isolation: origin.explored,
        limits: Limits::default(),
        mark,
    }
    .to_string()
}
