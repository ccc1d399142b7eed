//! Implements `grader audit`, which checks that the suites catch known bugs and accept correct
//! solutions.

use std::time::{Duration, Instant};

use protocol::Clock;
use reports::audit::{self, Audit};
use reports::units::{plural, rounded};

use crate::audit::auditor::EntryAuditor;
use crate::audit::batch::Findings;
use crate::audit::outputs::Outputs;
use crate::audit::packages::{AnyEntry, Packages, write_build_settings};
use crate::audit::plan::AuditPlan;
use crate::audit::previous;
use crate::build::artifacts::{Artifacts, BuildFor};
use crate::build::builder::RustBuilder;
use crate::cli::AuditArgs;
use crate::cli::values::Seed;
use crate::embedded;
use crate::exit::{self, AUDIT_FAILED, PASSED, Result};
use crate::plan::BaseConfig;
use crate::session::metadata;
use crate::signals::Interrupt;
use crate::workers::environment::{Builder, Environment};

/// Runs `grader audit` and returns the exit code.
///
/// Each audit entry is a faulty or a correct solution. This function creates a package for each
/// entry, builds and tests the package, and explores it if requested. It then reports the results.
pub(crate) fn run_audit(args: AuditArgs, base: &BaseConfig) -> Result<u8> {
    let start = Instant::now();
    let no_run = args.no_run;
    let mut plan = AuditPlan::new(args, &base.settings)?;
    let earlier_results = previous::read(&mut plan)?;
    let outputs = Outputs::open(plan.json.as_ref(), plan.html.as_ref())?;
    let toolkit = base.toolkit()?;
    let mut packages = Packages::generate(&plan, &toolkit)?;
    let entry_keys: Vec<_> = packages.entries.iter().map(AnyEntry::key).collect();
    earlier_results.retain_pending(&plan, &mut packages.entries)?;
    let entries = &packages.entries;
    let interrupt = Interrupt::listen()?;

    let settings = packages.build_settings(&base.settings.build, &toolkit)?;
    let breakable = packages.breakable_packages(&toolkit);
    if let Some(folder) = &plan.packages_folder {
        write_build_settings(folder, &settings, &breakable, &toolkit)?;
    }
    let artifacts =
        Artifacts::new(BuildFor::Submissions(&breakable), &toolkit, &settings, &interrupt);
    artifacts.node_side().map_err(|stop| packages.annotate_build_error(stop))?;
    let builder = RustBuilder::quiet(&artifacts, base);
    let catalogue = builder.suites()?;
    packages.check_test_ids(&catalogue)?;
    if no_run {
        return Ok(PASSED);
    }
    let environment = Environment { base, builder: Builder::Rust(builder), interrupt: &interrupt };
    let logs = packages.folder().join("logs");
    let auditor = EntryAuditor { plan: &plan, environment, catalogue: &catalogue, logs: &logs };

    if !entries.is_empty() {
        auditor.check_course()?;
    }
    outputs.screen().print(&format_heading(&plan, entries))?;
    let mut findings = auditor.audit_all(entries);
    auditor.explore_all(entries, &mut findings)?;
    let error_code = findings.first_error_code;
    let is_incomplete = findings.bugs.len() + findings.variants.len() < entries.len();
    findings.merge(earlier_results, &entry_keys);
    let report = build_report(&auditor, is_incomplete, findings, start.elapsed());
    publish_report(&report, &outputs)?;
    let code = error_code.unwrap_or_else(|| exit_code(&plan, &report));
    Ok(interrupt.signal().map_or(code, exit::interrupted))
}

/// Prints the audit report, and writes it to the requested output files.
fn publish_report(report: &Audit, outputs: &Outputs) -> Result<()> {
    let screen = outputs.screen();
    let print_result = screen.print(&format!("\n{}", screen.render_audit(report)));
    outputs.write(report)?;
    print_result
}

/// Returns the line that is printed before the audit starts. The line includes the seed, so that
/// the user knows the seed even if the audit does not finish.
fn format_heading(plan: &AuditPlan, entries: &[AnyEntry]) -> String {
    let bugs = entries.iter().filter(|entry| matches!(entry, AnyEntry::Bug(_))).count();
    let variants = entries.len() - bugs;
    let bound = if plan.exhaustive { "" } else { "at most " };
    format!(
        "auditing {bugs} ({bound}{bug_iterations} per suite) and {variants} ({variant_iterations} \
         per suite), seed {seed}\n",
        bugs = plural(bugs as u64, "bug"),
        bug_iterations = plural(plan.count, "iteration"),
        variants = plural(variants as u64, "correct variant"),
        variant_iterations = plural(plan.variants_count, "iteration"),
        seed = Seed(plan.seed),
    )
}

/// Builds the audit report from `findings`. `wall_time` is the duration of the audit.
/// `is_incomplete` is true if some entries have no result.
fn build_report(
    auditor: &EntryAuditor<'_>,
    is_incomplete: bool,
    findings: Findings,
    wall_time: Duration,
) -> Audit {
    let (plan, Findings { bugs, variants, .. }) = (auditor.plan, findings);
    Audit {
        schema: audit::SCHEMA.to_owned(),
        tool: metadata::tool_info(),
        toolkit: embedded::folder_name(),
        seed: reports::Seed(plan.seed),
        clock: Clock::Sim,
        count: plan.count,
        exhaustive: plan.exhaustive,
        real_count: plan.real_count,
        variants_count: plan.variants_count,
        interrupted: is_incomplete,
        wall_s: rounded(wall_time.as_secs_f64(), 3),
        tests: audit::catches_per_test(&bugs, |lab| {
            let lab = plan.labs.iter().find(|candidate| candidate.name == lab);
            lab.map_or(plan.count, |lab| auditor.iteration_count(lab, plan.count))
        }),
        bugs,
        variants,
    }
}

/// Returns the exit code for an audit report. A shard always exits with 0, because the command that
/// merges the shards decides the verdict.
fn exit_code(plan: &AuditPlan, report: &Audit) -> u8 {
    let has_passed =
        report.missed_bugs().next().is_none() && report.false_alarms().next().is_none();
    if has_passed || plan.is_shard { PASSED } else { AUDIT_FAILED }
}
