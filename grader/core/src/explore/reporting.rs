//! Builds the report of an exploration from its findings.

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

use super::findings::{self, Findings, RunFailure};
use super::plan::SearchConfig;
use super::runs::RunSpec;
use super::shrink::ShrinkResult;
use crate::lab::RAFT;
use crate::session::replay_line::{ReplayLine, ReplayTarget, RunOrigin};
use crate::session::{SCENARIO_TEST_ID, metadata};

/// The information in an exploration report that does not come from the runs.
pub struct ReportMetadata<'a> {
    pub submission: SubmissionInfo,
    /// The program and settings that were used for the runs. They are needed to build replay
    /// commands.
    pub origin: &'a RunOrigin,
    /// All settings that determine the runs, keyed by name. Shards can only be merged if these
    /// match.
    pub terms: BTreeMap<String, String>,
    pub sandbox: Sandbox,
    pub started: Timestamp,
    /// Whether a signal interrupted the exploration.
    pub interrupted: bool,
}

/// Builds the report for the `findings` of `search`, before any violation is shrunk. The report
/// includes the data that is needed to merge it with the reports of other shards.
pub fn build_report(
    search: &SearchConfig,
    metadata: ReportMetadata<'_>,
    mut findings: Findings,
) -> Exploration {
    let ReportMetadata { submission, origin, terms, sandbox, started, interrupted } = metadata;
    let (violations, lab) = (findings.take_violations(), search.lab);
    let suites = &lab.starter.suites;
    let suite = suites.iter().find(|suite| *suite == lab.name).or(suites.first());
    let warning = |(warning, runs): (protocol::Warning, u64)| {
        let example = findings.warning_examples.get(&shape(&warning.message));
        let replay = example.map(|(spec, _)| format_replay_command(origin, spec, Mark::default()));
        Warning::new(example.map_or(warning, |(_, example)| example.clone()), runs, replay)
    };
    let report = Exploration {
        schema: SCHEMA.to_owned(),
        tool: metadata::tool_info(),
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
        wall_s: rounded(findings.wall_time.as_secs_f64(), 6),
        virtual_s: rounded(findings.virtual_s, 6),
        mixes: findings.mix_hashes.len() as u64,
        properties: findings.properties.listed(findings.runs - findings.undetermined_runs),
        violations: violations.into_iter().map(|entry| violation_report(origin, entry)).collect(),
        warnings: findings.warnings.listed().into_iter().map(warning).collect(),
        undetermined: Undetermined {
            runs: findings.undetermined_runs,
            messages: findings
                .undetermined_examples
                .iter()
                .map(|run| run.failure.to_string())
                .collect(),
            replay: findings.undetermined_examples.first().map(|run| replay_command(origin, run)),
        },
        sandbox: Some(sandbox),
        part: Some(Part { shard: search.shard, terms, mixes: findings.mix_hashes }),
    };
    Exploration { outcome: report.conclusion(), ..report }
}

/// Builds the report entry for a violation that has not been shrunk yet.
pub(super) fn violation_report(origin: &RunOrigin, found: findings::Violation) -> Violation {
    let findings::Violation { first_run, run_count, first_failure } = found;
    let found = failed_run_report(origin, &first_failure);
    Violation {
        runs: run_count,
        run: first_run,
        reproduced: None,
        found,
        shrunk: None,
        tries: 0,
        shrink_s: 0.0,
    }
}

/// Adds the result of shrinking to the report of a violation.
pub fn add_shrink_result(origin: &RunOrigin, violation: &mut Violation, shrunk: ShrinkResult) {
    violation.reproduced = shrunk.reproduced;
    violation.shrunk = shrunk.smallest.map(|smallest| failed_run_report(origin, &smallest));
    violation.tries = shrunk.tries;
    violation.shrink_s = rounded(shrunk.wall_time.as_secs_f64(), 6);
}

/// Reconstructs a failed run from its entry in a report. The run's record contains only the fields
/// that the report stores.
///
/// # Errors
/// Fails if the scenario cannot be parsed.
pub fn parse_failed_run(entry: &FailedRun) -> Result<RunFailure, ParseError> {
    let scenario = entry.scenario.parse()?;
    let spec = RunSpec { scenario: Arc::new(scenario), seed: entry.seed.0, policy: entry.policy };
    let record = entry.virtual_s.map(|virtual_s| Record {
        virtual_s,
        history: entry.history.clone(),
        trace_hash: entry.trace_hash.clone().unwrap_or_default(),
        ..Record::passed(&Request::new(SCENARIO_TEST_ID, spec.seed, ""))
    });
    Ok(RunFailure { spec, failure: entry.failure.clone(), record })
}

fn failed_run_report(origin: &RunOrigin, failed_run: &RunFailure) -> FailedRun {
    let RunFailure { spec, failure, record } = failed_run;
    let scenario = &spec.scenario;
    let hash = record.as_ref().map(|record| record.trace_hash.clone());
    FailedRun {
        failure: failure.clone(),
        scenario: scenario.to_string(),
        events: scenario.events.len(),
        servers: scenario.servers,
        until_s: f64::from(scenario.until.0) / 1000.0,
        seed: Seed(spec.seed),
        policy: spec.policy,
        history: record.as_ref().map_or_default(|record| record.history.clone()),
        virtual_s: record.as_ref().map(|record| rounded(record.virtual_s, 6)),
        trace_hash: hash.filter(|hash| !hash.is_empty()),
        replay: replay_command(origin, failed_run),
    }
}

pub fn replay_command(origin: &RunOrigin, failed_run: &RunFailure) -> String {
    let hash = failed_run.record.as_ref().map(|record| &*record.trace_hash);
    format_replay_command(origin, &failed_run.spec, Mark::of(hash, Some(&failed_run.failure)))
}

pub(super) fn format_replay_command(origin: &RunOrigin, spec: &RunSpec, mark: Mark) -> String {
    ReplayLine {
        origin,
        target: ReplayTarget::Scenario(&spec.scenario),
        seed: spec.seed,
        clock: Clock::Sim,
        policy: spec.policy,
        isolation: origin.exploration_isolation,
        limits: Limits::default(),
        mark,
    }
    .to_string()
}
